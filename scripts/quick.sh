# ./verify --quick, and Error Prone for both runs. To be sourced after tests.sh, in the project's directory.
# shellcheck disable=SC2046,SC2086 # names of modules have no spaces

# In files that came after this commit, Error Prone's warnings are failures like its errors.
strict_since=1b6affc
# Not what goes against the habits of this code, or asks for Guava.
unwanted="-Xep:FutureReturnValueIgnored:OFF -Xep:MissingSummary:OFF -Xep:OperatorPrecedence:OFF -Xep:StringSplitter:OFF"

# Those that are looked at.
chosen=$(modules)
named=

# choose MODULE: it and those that use it.
choose() {
  local before='' names
  named=$1
  chosen=$(modules | grep -xF -e "$1" -e "examples/$1") || bad_option "there is no module '$1': write one of" $(modules)
  until [ "$chosen" = "$before" ]; do
    before=$chosen
    names=$(sed 's|$|/pom.xml|' <<<"$chosen" | xargs sed -n 's|^  <artifactId>\(.*\)<.*|\1|p' | paste -s -d '|' -)
    chosen=$(modules | sed 's|$|/pom.xml|' | xargs grep -lE "<artifactId>($names)</artifactId>" | sed 's|/pom.xml$||')
  done
}

# Prints the tests that start a process or a ZooKeeper server, by themselves or by what they use.
tests_with_servers() {
  find $(modules) -path '*/src/test/*.java' -exec awk '
    FNR == 1 {
      module = substr(FILENAME, 1, index(FILENAME, "/src/"))
      class = FILENAME; gsub(/^.*\/|\.java$/, "", class); class = module class
      file[class] = FILENAME
    }
    /new (ProcessBuilder|(Testing|Consul|Kubernetes)Server)\(/ { starts[class] = 1 }
    {
      count = split($0, words, /[^A-Za-z0-9_]+/)
      for (i = 1; i <= count; i++) if (words[i] ~ /^[A-Z]/) uses[class, module words[i]] = 1
    }
    END {
      do {
        more = 0
        for (use in uses) {
          split(use, two, SUBSEP)
          if (two[2] in starts && !(two[1] in starts)) more = starts[two[1]] = 1
        }
      } while (more)
      for (class in starts) if (file[class] ~ /Test\.java$/) print file[class]
    }' {} +
}

# name_the_formatter LOG: the command that Spotless suggests does not find it from ha-bom.
name_the_formatter() { ! grep -q 'spotless:apply' "$1" || say "  to mend the formatting, run: mvn spotless:apply -pl '!ha-bom,!ha-bom/libraries'"; }

quick_build() {
  remove_old_reports
  step "formatting and compiler lints" quietly "$logs/build.log" "Compiling" \
    mvn -B -T2 -Denforcer.skip -pl "$(paste -s -d , - <<<"$chosen")" -am spotless:check test-compile "${class_path_goal[@]}" ||
    { name_the_formatter "$logs/build.log"; summary; } || exit 1
}

# quick_lane NAME CLASSES
quick_lane() {
  [ -z "$2" ] || run_built_tests "$1" surefire:test@default-test -DexcludedGroups=slow \
    -pl "$(sed 's|/src/.*||' <<<"$2" | sort -u | paste -s -d , -)" -am <<<"$2"
}

# All tests but those with servers or the tag "slow". Many wait, so several lanes run at once.
quick_tests() {
  local servers classes
  servers=$(tests_with_servers)
  note about "no test that starts servers or processes: $(wc -l <<<"$servers") classes are left to ./verify"
  classes=$(find $chosen -path '*/src/test/*Test.java' | grep -vxF "$servers") || true
  [ -z "$named" ] || grep -qE "(^|/)$named/" <<<"$classes" || note about "no test of $named itself: all of them need a server"
  if grep -qE "$of_simulator" <<<"$classes"; then
    grep -E "$of_simulator" <<<"$classes" | simulator_tests 200 -DexcludedGroups=slow &
  else
    note about "no seeds: the simulator does not use $named"
  fi
  quick_lane core "$(grep -E '^ha-(core|postgres)/' <<<"$classes")" &
  quick_lane testkit "$(grep '^ha-testkit/' <<<"$classes" | grep -Ev "$of_simulator")" &
  quick_lane others "$(grep -Ev '^ha-(core|postgres|testkit)/' <<<"$classes")"
  wait
  note_test_results
}

class_path_of_all() {
  {
    modules | sed 's|$|/target/classes|; p; s|classes$|test-classes|'
    find $(modules) -path '*/target/class-path' -exec awk 1 {} + | tr : '\n' | sort -u
  } | paste -s -d : -
}

fetch_error_prone() {
  mvn -B -N -Perror-prone dependency:build-classpath -Dmdep.outputFile="$PWD/$logs/error-prone"
}

# error_prone FLAGS FILES OPTION...: examines them, as a compiler that writes no classes.
error_prone() {
  local flags=$1 files=$2 access=() package
  shift 2
  [ -s "$files" ] || return 0
  for package in api file main model parser processing tree util; do
    access+=("-J--add-exports=jdk.compiler/com.sun.tools.javac.$package=ALL-UNNAMED")
  done
  for package in code comp; do access+=("-J--add-opens=jdk.compiler/com.sun.tools.javac.$package=ALL-UNNAMED"); done
  "${java}c" -J-XX:+UseSerialGC -J-XX:TieredStopAtLevel=1 -J-XX:ReservedCodeCacheSize=200m -J-Xms1g -J-XX:+UseTransparentHugePages \
    "${access[@]}" --release 17 -proc:none -Xmaxerrs 1000 \
    -XDcompilePolicy=simple --should-stop=ifError=FLOW --should-stop=ifNoError=FLOW "$@" \
    -processorpath "$(cat "$logs/error-prone")" -Xplugin:"ErrorProne $flags" -cp "$(class_path_of_all)" @"$files"
}

# A file that was only moved is not new. Without -l0, git stops looking for moves when there are many.
new_files() {
  git diff -M -l0 --diff-filter=A --name-only "$strict_since" -- '*.java' && git ls-files -o --exclude-standard -- '*.java'
}

all_sources() { find $chosen -path '*/src/*.java' ! -name package-info.java; }

# changed_sources [COMMIT]: those that differ from it, else from the upstream branch, or without one from the last
# commit. All where git does not know.
changed_sources() {
  local changed
  if changed=$(git diff --name-only "${1:-$(git merge-base HEAD '@{upstream}' || say HEAD)}" -- && git ls-files -o --exclude-standard); then
    all_sources | grep -xF "$changed" || true
  else
    all_sources
  fi 2>/dev/null
}

# examine COMMAND...: with Error Prone, the files that it prints.
examine() {
  local all=$logs/error-prone-files new=$logs/error-prone-new status=0 version
  "$@" >"$all"
  if [ ! -s "$all" ]; then
    note about "no Error Prone: no source has changed"
    return 0
  fi
  version=$(sed -n 's|.*<error-prone.version>\(.*\)</.*|\1|p' pom.xml)
  if ! grep -qsF "error_prone_core-$version.jar" "$logs/error-prone" && ! quietly "$logs/error-prone.log" "Fetching Error Prone" fetch_error_prone; then
    skip "Error Prone" "it cannot be fetched"
    return 0
  fi
  if ! new_files >"$new" 2>/dev/null; then
    say "  commit $strict_since is not in this clone: all files count as old, and warnings about them as nothing"
    : >"$new"
  fi
  grep -vxFf "$new" "$all" >"$all-old" || true
  grep -xFf "$new" "$all" >"$all-new" || true
  error_prone -XepDisableAllWarnings "$all-old" 2>&1 | tee "$logs/error-prone.log" || status=1
  error_prone "$unwanted" "$all-new" -Werror 2>&1 | tee -a "$logs/error-prone.log" || status=1
  if [ "$status" -ne 0 ]; then
    fail "Error Prone, whose warnings count in new files; see $logs/error-prone.log"
    return 0
  fi
  pass "Error Prone on $(wc -l <"$all") files, $(wc -l <"$all-new") of them new"
}

# quick [MODULE]
quick() {
  [ $# -eq 0 ] || choose "${1%/}"
  begin
  require_java_and_maven
  part "formatting and lints" quick_build
  part "tests" quick_tests &
  local testing=$!
  beside "Error Prone" "examine changed_sources" >"$logs/quick-error-prone.log"
  wait "$testing" || fail "the tests: they ended with $?"
  wait
  cat "$logs/quick-error-prone.log"
  summary
}
