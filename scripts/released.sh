# The versions that users have: what was compiled against one runs with today's, and its clusters can be
# upgraded (VERSIONING.md). To be sourced after fetch.sh and consumer.sh, in the project's directory.

# Their commits.
released=(1b6affc 18f683e f63307b 3efb9341 a9497adf 33453669 017a2056)

japicmp=1.1.0

# Today's compiler and Maven object to more than those of a released version's time.
lenient=(-Denforcer.skip -Dmaven.compiler.failOnWarning=false)

released_folder() { say "$cache/released-$1"; }

in_this_clone() { git cat-file -e "$1^{commit}" 2>/dev/null; }

# build_released COMMIT FOLDER: the jars of its modules and the distribution of its nodes, built apart
# from this build; the folder appears only when it is complete.
build_released() {
  local new=$2.new module build server=ha-server
  rm -rf "$new" && mkdir -p "$new/source" "$new/jars" || return 1
  git archive --output="$new/source.tar" "$1" && tar -xf "$new/source.tar" -C "$new/source" || return 1
  [ -d "$new/source/$server" ] || server=examples/launcher
  (
    cd "$new/source" || exit 1
    build=(mvn -B -Dmaven.test.skip=true -Dspotless.check.skip=true "${lenient[@]}"
      -pl "$(published_modules | paste -s -d ,),$server" package)
    "${build[@]}" -o || "${build[@]}" || exit 1
    for module in $(published_libraries); do
      cp "$module/target/$module-$(project_version).jar" "$new/jars/$module.jar" || exit 1
    done
  ) || return 1
  mv "$new/source/$server/target/matriarch" "$new/source/VERSIONING.md" "$new" || return 1
  rm -rf "$new/source" "$new/source.tar" "$2" && mv "$new" "$2"
}

# Of the project in this directory. The commits before 0.2.0 have it in their POM.
project_version() { sed -n 's|^-Drevision=||p; s|^  <version>\([0-9].*\)</version>|\1|p' .mvn/maven.config pom.xml; }

# ensure_released LOG: builds each once, and tells the tests the folders, with colons between them.
ensure_released() {
  local commit folder
  MATRIARCH_RELEASED=
  for commit in "${released[@]}"; do
    folder=$(released_folder "$commit")
    if [ ! -d "$folder" ] && in_this_clone "$commit"; then
      quietly "$1" "Building the released version $commit, once" build_released "$commit" "$folder" || true
    fi
    [ ! -d "$folder" ] || MATRIARCH_RELEASED+=${MATRIARCH_RELEASED:+:}$folder
  done
  export MATRIARCH_RELEASED
}

# build_released_package COMMIT FOLDER: adds that version's .deb to the folder, as matriarch.deb.
build_released_package() {
  local source=$2/source
  rm -rf "$source" && mkdir "$source" && git archive "$1" | tar -x -C "$source" || return 1
  MAVEN_ARGS="${MAVEN_ARGS:-} ${lenient[*]}" "$source/deploy/deb/build" && mv "$source"/target/matriarch_*.deb "$2/matriarch.deb" && rm -rf "$source"
}

# The program that compares jars, with its libraries.
fetch_japicmp() {
  local new=$cache/japicmp-$japicmp.new
  rm -rf "$new" && mkdir -p "$new" || return 1
  cat >"$new/pom.xml" <<XML
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.matriarch</groupId>
  <artifactId>japicmp-libraries</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>com.github.siom79.japicmp</groupId>
      <artifactId>japicmp</artifactId>
      <version>$japicmp</version>
    </dependency>
  </dependencies>
</project>
XML
  mvn -B -f "$new/pom.xml" -DincludeScope=runtime -DoutputDirectory="$new" \
    org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies &&
    mv "$new" "$cache/japicmp-$japicmp"
}

# promised_packages FOLDER: API and SPI, then or now, and the conformance kit.
promised_packages() {
  say io.matriarch.testkit.tck
  say io.matriarch.testkit.store
  # shellcheck disable=SC2016 # the backquotes are Markdown
  sed -n 's/^| `\([a-z.]*\)` | \(API\|SPI\) |.*/\1/p' VERSIONING.md "$1/VERSIONING.md" | sort -u
}

# breaks FOLDER LOG: a line for each thing that a program compiled against this version misses in
# today's jars, or cannot be compiled with. Fails if they cannot be compared.
breaks() {
  local jar module today old='' new='' status=0
  for jar in "$1"/jars/*.jar; do old+="$jar;"; done
  # Those of today's modules, too: a class may have moved to one that the old module brings.
  for module in $({ basename -s .jar "$1"/jars/*.jar && published_libraries; } | sort -u); do
    today=$module/target/$module-$(project_version).jar
    if [ -e "$today" ]; then new+="$today;"; else say "$module: there is no $today"; fi
  done
  "$java" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$cache/japicmp-$japicmp/*" japicmp.JApiCmp -o "${old%;}" -n "${new%;}" \
    --include "$(promised_packages "$1" | paste -s -d ';')" --include-exclusively --ignore-missing-classes \
    --only-modified --error-on-binary-incompatibility --error-on-source-incompatibility >"$2" 2>&1 || status=$?
  [ "$status" -ne 0 ] || return 0
  grep '^E: There is at least one incompatibility: ' "$2" |
    sed 's/^E: [^:]*: //; s/:\([A-Z_]*\)\(,\|$\)/: \1\n/g' | sed '/^$/d'
}

# For each version: nothing that was compiled against it breaks.
compare_with_released() {
  local commit folder log found line
  if [ ! -d "$cache/japicmp-$japicmp" ] &&
    ! quietly "$logs/japicmp.log" "Fetching japicmp $japicmp" fetch_japicmp; then
    skip "comparison with released versions" "there is no japicmp in $cache"
    return 0
  fi
  for commit in "${released[@]}"; do
    folder=$(released_folder "$commit")
    log=$logs/released-$commit.log
    if [ -d "$folder" ]; then
      if ! found=$(breaks "$folder" "$log"); then
        fail "today's jars cannot be compared with those of $commit; see $log"
      elif [ -z "$found" ]; then
        pass "what was compiled against $commit compiles and links with today's jars"
      else
        while IFS= read -r line; do fail "broken since $commit: $line"; done <<<"$found"
      fi
    elif in_this_clone "$commit"; then
      fail "the released version $commit cannot be built; see $logs/released.log"
    else
      note skipped "comparison with the released version $commit: not in this clone"
    fi
  done
}
