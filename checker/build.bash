# shellcheck shell=bash
# The part of the launcher that only a checkout has. Sets $jar, and builds it if it is older than the sources.
# Through the link dev/pagetwin-dev that is the maintainers' program, which has more commands.
# With --engine spark it runs what "mvn -B -Pspark -DskipTests package" has built, if that is there.

# What was built with Spark stands beside it, and Spark's own jars are where a file says.
profile=
spark_classpath=$root/checker/spark/target/spark.classpath
previous=
for argument in "$@"; do
  case "$previous $argument" in
    "--engine spark" | *" --engine=spark") [[ -f "$spark_classpath" ]] && profile=-Pspark ;;
  esac
  previous=$argument
done

modules=(spec impl checker/{core,models,wasm,kernel,report,run,linux,cli})
main=dev.pagetwin.checker.cli.Main
run=$root/checker/target/run
if [[ -n "$dev" ]]; then
  modules+=(checker/dev)
  main=dev.pagetwin.checker.dev.DevMain
  run=$root/checker/dev/target/run
fi

version=$(sed -n 's|^  <version>\(.*\)</version>|\1|p' "$root/pom.xml")
jar=$run/pagetwin.jar
[[ -z "$profile" ]] || jar=$root/checker/spark/target/pagetwin-spark-$version-all.jar

# Directories count too, so that a deleted or renamed file is noticed. Tests do not: they are not in the jar.
is_stale() {
  local newer module sources=("$root"/{,checker/}pom.xml)
  [[ -f "$jar" ]] || return 0
  for module in "${modules[@]}" ${profile:+checker/spark}; do sources+=("$root/$module"/{pom.xml,src/main}); done
  newer=$(find "${sources[@]}" -newer "$jar" -print 2>/dev/null)
  [[ -n "$newer" ]]
}

# Compiles, and nothing else: proofs, tests and rules belong to mvn verify. The jar gets the date of the file named, the
# start of the build, so that a source edited meanwhile is newer.
make_jar() {
  local maven=org.apache.maven.plugins:maven module jars=() parts=$((${#modules[@]} + 3))
  # Without it some Mavens end with escape characters.
  export MAVEN_OPTS="${MAVEN_OPTS:-} -Djansi.noreset=true"
  # Java takes the home directory from the passwd file, where a container's user may have none.
  [[ ${HOME:-} == /* && $HOME != *[[:space:]]* ]] && MAVEN_OPTS="-Duser.home=$HOME $MAVEN_OPTS"
  if [[ -n "$profile" ]]; then
    mvn -B -DskipTests "$profile" package && touch -r "$1" "$jar"
    return
  fi
  mvn -B -pl "${modules[${#modules[@]} - 1]}" -am -Dlauncher.classpath=true -Djar.directory=target/launcher -Dlint=-Xlint:none \
    "$maven-resources-plugin:resources" "$maven-compiler-plugin:compile" "$maven-jar-plugin:jar" || return
  echo "[INFO] Building pagetwin jar [$parts/$parts]"
  rm -rf "$run"
  mkdir -p "$run"
  for module in "${modules[@]}"; do jars+=("$root/$module/target/launcher/pagetwin-${module##*/}-$version.jar"); done
  "$java" "${quick[@]}" -cp "$root/checker/cli/target/classes" dev.pagetwin.checker.cli.RunJar \
    "$run/new.jar" "$main" "${jars[@]}" &&
    touch -r "$1" "$run/new.jar" && mv "$run/new.jar" "$run/pagetwin.jar"
}

# Tells how far the build is whenever that changes, and every four seconds.
watch() {
  local log=$1 maven=$2 part now files begun=$SECONDS told=0 before=
  while kill -0 "$maven" 2>/dev/null; do
    part=$(sed -n 's/^\[INFO\] Building pagetwin \([a-z]*\) .*\[\(.*\)\/\(.*\)\].*/\1, \2 of \3/p' "$log" | tail -n 1)
    now=$((SECONDS - begun))
    if [[ "$part" != "$before" || $((now - told)) -ge 4 ]]; then
      files=$(grep -c 'Downloaded from' "$log")
      echo "pagetwin: $now s, building ${part:-(Maven starts)}, $files files downloaded" >&2
      told=$now before=$part
    fi
    sleep 0.3
  done
}

# Ends a build, and with it the program, as it would end itself.
interrupted() {
  kill -- "-$1" 2>/dev/null
  wait "$1" 2>/dev/null
  rm -f "$2" "$3"
  echo "pagetwin: interrupted while building; nothing was done" >&2
  exit 3
}

build() {
  echo "pagetwin: first run or changed sources: building, which takes a minute or so" >&2
  command -v mvn >/dev/null || die "cannot build: no mvn on PATH"
  local start log maven
  { start=$(mktemp) && log=$(mktemp); } || die "cannot create a temporary file"
  trap 'interrupted "$maven" "$start" "$log"' INT TERM HUP
  # A process group of its own, so that all of it can be ended.
  set -m
  (cd "$root" && make_jar "$start" </dev/null >"$log" 2>&1) &
  set +m
  maven=$!
  watch "$log" "$maven"
  if ! wait "$maven"; then
    grep -E '^\[(ERROR|WARNING)\]|rror' "$log" | head -n 40 >&2
    rm -f "$start" "$log"
    die "the build failed; see above, or run: mvn -B verify"
  fi
  trap - INT TERM HUP
  rm -f "$start" "$log"
}

if is_stale; then
  # One build at a time; who had to wait looks again.
  exec 9<"$root/pom.xml"
  if command -v flock >/dev/null; then
    until flock -w 4 9; do echo "pagetwin: waiting for another pagetwin, which builds" >&2; done
  fi
  if is_stale; then build; fi
  exec 9<&-
fi

if [[ -n "$profile" ]]; then
  # What Spark needs on Java 17 and later, as its own launcher says.
  opens=(java.lang java.lang.invoke java.lang.reflect java.io java.net java.nio java.util java.util.concurrent
    java.util.concurrent.atomic jdk.internal.ref sun.nio.ch sun.nio.cs sun.security.action)
  opens=("${opens[@]/#/--add-opens=java.base/}")
  # Much of Spark runs often enough to be compiled by the slow compiler, and not often enough to gain by it; and a
  # level touches much new memory.
  tuning=(-XX:+UseParallelGC -XX:Tier4InvocationThreshold=50000 -XX:Tier4MinInvocationThreshold=20000
    -XX:Tier4CompileThreshold=100000)
  huge=/sys/kernel/mm/transparent_hugepage/enabled
  if [[ -r $huge && $(<$huge) != *"[never]"* ]]; then tuning+=(-XX:+UseTransparentHugePages); fi
  # shellcheck disable=SC2086 # the options are separated by spaces
  exec "$java" "${tuning[@]}" "${opens[@]/%/=ALL-UNNAMED}" "-Dpagetwin.root=$root" ${PAGETWIN_JAVA_OPTS:-} \
    -cp "$jar:${dev:+$root/checker/dev/target/classes:}$(<"$spark_classpath")" "$main" "$@"
fi
