# Runs test classes with Maven and notes their results. To be sourced after reports.sh, in the project's directory.
# shellcheck disable=SC2046,SC2086 # names of modules have no spaces

most_unsteady=5
# Set by --long.
long=
of_simulator='^ha-testkit/.*/sim/'

modules() { sed -n 's|.*<module>\(.*\)</module>.*|\1|p' pom.xml | grep -v '^ha-bom'; }

test_classes() { find $(modules) -path '*/src/test/java/*' \( -name '*Test.java' -o -name '*EndToEnd.java' \); }

# Prints "CLASS[#METHOD+METHOD...] REASON" for the tests that this run leaves to --long.
long_tests() {
  [ -n "$long" ] || awk '
    function flush() { if (test) print test why }
    /^[A-Z]/ { flush(); test = $1; joint = "#"; $1 = ""; why = $0; next }
    /^ +[a-z]/ { test = test joint $1; joint = "+" }
    END { flush() }' scripts/long-tests.txt
}

# left_to_long WHAT WHY
left_to_long() { note skipped "$1: left to ./verify --long, since $2"; }

note_long_tests() {
  local test why classes source name
  classes=$(test_classes)
  while read -r test why; do
    source=$(grep -m 1 "/${test%#*}.java$" <<<"$classes") || true
    for name in ${test//[#+]/ }; do
      # A method may be inherited from another class of the package.
      grep -qswE "(class|void) $name" "${source%/*}"/*.java ||
        fail "scripts/long-tests.txt: there is no test $name; remove its line"
    done
    left_to_long "${test//+/, }" "$why"
  done < <(long_tests)
}

# Has Maven write each module's class path to target/class-path.
class_path_goal=(dependency:build-classpath -Dmdep.outputFile=target/class-path)

# Builds everything once, so that no module's tests wait for those of the modules that it uses.
build_with_tests() {
  remove_old_reports
  if quietly "$logs/build.log" "Building, the tests too" build_everything -DskipTests package "${class_path_goal[@]}"; then
    pass "the build with its rules: compiler lints, dependencies"
  else
    fail "the build; see $logs/build.log"
    summary || exit 1
  fi
}

# Maven's output, reduced to what shows progress.
maven_progress() {
  awk '
    /Running .*EndToEnd/ { sub(/^.*Running /, ""); print "    running " $0; fflush() }
    /Tests run: .* -- in / {
      line = $0
      gsub(/\033\[[0-9;]*m/, "", line)
      count = line; sub(/^.*Tests run: /, "", count); sub(/,.*/, "", count)
      time = line; sub(/^.*Time elapsed: /, "", time); sub(/ s.*/, "", time)
      name = line; sub(/^.* -- in /, "", name); sub(/^io\.matriarch\./, "", name)
      printf "    %4d tests %8s s  %s%s\n", count, time, name, (line ~ /FAIL/ ? "  FAILED" : ""); fflush()
    }
    /^\[ERROR\]/ && errors++ < 40 { print "  " $0; fflush() }'
}

# run_tests NAME MAVEN-ARGUMENT...: runs the test classes whose sources the input names. Fails if Maven does;
# failed tests are in the reports.
run_tests() {
  local name=$1 log=$logs/tests-$1.log left_out=$logs/tests-$1.left-out classes tested status=0
  shift
  classes=$(cat)
  tested=$(sed 's|/src/.*||' <<<"$classes" | sort -u)
  # Surefire's usual pattern for inner classes is not among these: beside names of methods, it drops @Nested tests.
  # So an inner class whose name ends in Test would run in every lane.
  test_classes | grep -vxF "$classes" | sed 's|.*/src/test/java/||' >"$left_out"
  long_tests | sed 's| .*||; s|^|**/|' >>"$left_out"
  mvn -B -Denforcer.skip -Dmaven.test.failure.ignore=true -Dsurefire.rerunFailingTestsCount=1 \
    -Dsurefire.excludesFile="$PWD/$left_out" -DtempDir="surefire-$name" ${long:+-Dlong=true} "$@" 2>&1 </dev/null |
    tee "$log" | maven_progress || status=$?
  each "note time" < <(times_of_modules "$name" "$log" $tested)
  # Maven ignores a test process that died as it does a failed test, but no report tells of it.
  if grep -qE 'forked VM terminated|error in the forked process|timeout in the fork' "$log"; then status=1; fi
  [ "$status" -eq 0 ] || fail "the tests ($name) did not run to their end; see $log"
  return "$status"
}

# run_built_tests NAME MAVEN-ARGUMENT...: the same without writing a class, so that several can run at once.
# The empty phase "compile" only tells Maven where the modules' classes are.
run_built_tests() {
  run_tests "$1" -Dmaven.main.skip -Dmaven.resources.skip compile "${@:2}" || return 0
  grep -q 'Tests run: [1-9]' "$logs/tests-$1.log" || fail "no test ($1) ran; see $logs/tests-$1.log"
}

# simulator_tests SEEDS MAVEN-ARGUMENT...: all in one process, which runs long enough for the optimizing compiler to
# pay, unless that inlines as much as it likes.
simulator_tests() {
  run_built_tests simulator surefire:test@default-test -pl ha-testkit -am -Dtest.classes.at.once=2 -Dsim.seeds="$1" \
    -Dtest.compiler='-XX:MaxInlineLevel=6 -XX:FreqInlineSize=100 -XX:InlineSmallCode=1000' "${@:2}"
  each "note about" < <(sed -n 's/.*SimSmokeTest - simulator: /the simulator: /p' "$logs/tests-simulator.log")
}

# Only what this kind of machine cannot offer may be skipped where everything must run, and the kit's
# newer rules for the model stores of ha-testkit.
skipped_test() {
  case $1 in
    *": not on this kind of machine"* | *": not in this clone"*) note skipped "$1" ;;
    io.matriarch.testkit.*": the fixture does not declare edition"*) note skipped "$1" ;;
    *) skip "${1%%: *}" "${1#*: }" ;;
  esac
}

note_test_results() {
  local counts
  read -r -a counts <<<"$(count_tests)"
  note tests "${counts[0]}"
  each fail < <(tests_with 'failure|error')
  each skipped_test < <(tests_with skipped)
  each "note unsteady" < <(failed_once)
  [ "$(noted unsteady | wc -l)" -le "$most_unsteady" ] || fail "more than $most_unsteady tests had to be run again"
  each "note kit" < <(conformance_table)
  each "note slow" < <(slowest_tests 20)
  note about "$((counts[0] + counts[1])) tests of the modules"
}
