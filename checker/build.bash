# shellcheck shell=bash
# The part of the launcher that only a checkout has. Sets $jar, and builds it if it is older than the sources.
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

module=checker/cli
jar=$root/$module/target/pagetwin.jar
if [[ -n "$profile" ]]; then
  module=checker/spark
  jar=$root/$module/target/pagetwin-spark.jar
fi

# Directories count too, so that a deleted or renamed file is noticed. Tests do not: they are not in the jar.
# A Maven that was killed may have left half a jar, which Java cannot open.
is_stale() {
  [[ ! -f "$jar" || -n $(find "$root"/{.,spec,impl,checker,checker/*}/{pom.xml,src/main} -newer "$jar" \
    ! -path "$root/checker/example/*" -print -quit 2>/dev/null) ]] ||
    ! "$java" "${quick[@]}" --dry-run -jar "$jar" &>/dev/null
}

# The jar gets the date of the file named, the start of the build, so that a source edited meanwhile is newer.
make_jar() {
  # Without it some Mavens end with escape characters.
  export MAVEN_OPTS="${MAVEN_OPTS:-} -Djansi.noreset=true"
  # Java takes the home directory from the passwd file, where a container's user may have none.
  [[ ${HOME:-} == /* && $HOME != *[[:space:]]* ]] && MAVEN_OPTS="-Duser.home=$HOME $MAVEN_OPTS"
  # Maven would overwrite the jar under a pagetwin that still runs.
  rm -f "$jar"
  mvn -B -Pquick '-P!full' ${profile:+"$profile"} -pl "$module" -am package && touch -r "$1" "$jar"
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
    --enable-native-access=ALL-UNNAMED -Dsun.misc.unsafe.memory.access=allow \
    -cp "$jar:$(<"$spark_classpath")" dev.pagetwin.checker.cli.Main "$@"
fi
