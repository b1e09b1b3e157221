# The formatter and Error Prone. To be sourced after quick.sh, in the project's directory.
# shellcheck disable=SC2046,SC2086 # names of modules have no spaces

# In files that came after this commit, Error Prone's warnings are failures like its errors.
strict_since=1b6affc
# Not what goes against the habits of this code, or asks for Guava.
unwanted="-Xep:FutureReturnValueIgnored:OFF -Xep:MissingSummary:OFF -Xep:OperatorPrecedence:OFF -Xep:StringSplitter:OFF"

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

check_workflows() {
  local program=$cache/actionlint/bin/actionlint
  if [ -x "$program" ] || quietly "$logs/actionlint.log" "Fetching actionlint into $cache" from_conda_forge "$cache/actionlint" actionlint; then
    step "the GitHub workflow passes actionlint" "$program" .github/workflows/*.yml || true
  else
    skip actionlint "install micromamba, with which it is fetched"
  fi
}

# lints COMMAND...: of the files that it prints.
lints() {
  local names
  names=$("$@" | sed 's|.*/||; s|\.java$||' | paste -s -d '|' -)
  if quietly "$logs/format.log" "Checking the formatting" \
    mvn -B -pl '!ha-bom,!ha-bom/libraries' -DspotlessFiles=".*/($names|package-info).java" spotless:check; then
    pass "formatting"
  else
    fail "formatting; see $logs/format.log, and run: mvn spotless:apply -pl '!ha-bom,!ha-bom/libraries'"
  fi
  examine "$@"
}
