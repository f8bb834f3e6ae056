# shellcheck shell=bash
# The part of the launcher that only a checkout has. Sets $jar, and brings it up to date with the sources.
# The jar has the first program, or both if $linux is set. With --engine spark it has that engine too.
#
# After an edit within methods, javac compiles the edited packages into the jar. Any other change may affect classes
# whose source is unchanged, so Maven rebuilds the changed modules and those that depend on them.

# The launcher has its own copy of the jar, dated to the start of its build. It cannot tell which sources another one
# has.
own=$root/target/launcher
first_modules=(spec impl checker/{common,memory,model,design,reviews,cli})
linux_modules=(checker/linux/{common,litmus,csource,qemu,cli})
# The starts of the last Maven builds that had those modules.
first_build=$own/maven-started linux_build=$own/maven-started-linux

modules=("${first_modules[@]}")
other_inputs=(pom.xml checker/pom.xml checker/docs/model-checked.tsv counterexamples)
if [[ -n $linux ]]; then
  modules+=("${linux_modules[@]}")
  other_inputs+=(checker/linux/{pom.xml,counterexamples})
fi
profiles='quick,!full'
spark_classpath=$root/checker/spark/target/spark.classpath
spark=
if [[ " $* " =~ \ --engine[\ =]spark\  ]]; then
  spark=yes profiles+=,spark
  modules+=(checker/spark ${linux:+checker/linux/spark})
fi
jar=$own/pagetwin${linux:+-linux}${spark:+-spark}.jar

# A directory that is moved into place keeps the dates of all that it holds.
source_inodes() { (cd "$root" && ls -id "${modules[@]/%//src/main}" 2>/dev/null); }

# Gives a file the date and the source directories of the start of this build.
stamp() { cp "$work/inodes" "$1.inodes" && touch -r "$work/started" "$1"; }

# Prints the inputs of the jar that have changed since a file was stamped. A deleted file shows as its directory.
# This goes by the time of the last status change, which also moves when an old copy of a file is put back.
changed_since() (
  cd "$root" || exit
  find "${other_inputs[@]}" "${modules[@]/%//pom.xml}" "${modules[@]/%//src/main}" \
    \( -name '.*' -o -name '*~' -o -name '#*' -o -path counterexamples/fixed \) -prune \
    -o -cnewer "$1" -print 2>/dev/null
  source_inodes | grep -vxFf "$1.inodes" | sed 's/^ *[0-9]* //'
)

is_built() { [[ -f $jar && -f $jar.inodes && (-z $spark || -f $spark_classpath) ]]; }

jdk() { "${real_java%/java}/$1" "${quick[@]/#/-J}" "${@:2}"; }

compile_error() {
  echo "pagetwin: the sources do not compile; see above" >&2
  exit "$bad_input"
}

# Prints all that the classes below a directory show to other classes: their signatures and their constants.
signatures() (
  cd "$1" || exit
  # shellcheck disable=SC2046 # the name of a class has no space
  jdk javap -constants $(find . -name '*.class' ! -name package-info.class ! -name '*$[0-9]*' | sort) |
    grep -vF -e 'static {};' -e '$assertionsDisabled'
)

# Compiles the edited packages into the jar. Fails, and leaves the jar as it is, if that would not be enough.
update_with_javac() {
  local path packages=() classpath=$jar
  [[ -x ${real_java}c ]] && is_built || return
  while IFS= read -r path; do
    [[ $path == */src/main/java/* ]] || return
    if [[ -d $root/$path ]]; then
      packages+=("$path")
    elif grep -q @interface "$root/$path"; then
      # The retention of an annotation is compiled into its users, and is no part of its signature.
      return 1
    else
      packages+=("${path%/*}")
    fi
  done < <(changed_since "$jar")
  ((${#packages[@]})) || return

  mkdir "$work/old" "$work/new"
  (cd "$root" && find "${packages[@]}" -type f -name '[!.]*.java' | sort -u) >"$work/sources"
  [[ -s $work/sources ]] || return
  # Only a build of the whole module can seal Op across its chapters. An edit in a package above Op also lists it.
  ! grep -q '/spec/op/Op\.java$' "$work/sources" || return
  [[ -z $spark ]] || classpath+=:$(<"$spark_classpath")
  echo "pagetwin: compiling the edited sources" >&2
  (cd "$root" && jdk javac --release 25 -g -parameters -proc:none -nowarn -cp "$classpath" \
    -d "$work/new" "@$work/sources") >&2 || compile_error

  (cd "$work/old" && jdk jar -xf "$jar" "${packages[@]##*/src/main/java/}") || return
  [[ $(signatures "$work/old" 2>&1) == "$(signatures "$work/new")" ]] || return
  if [[ -d $work/new/dev/pagetwin/spec/op || -d $work/new/dev/pagetwin/spec/core ]]; then
    # The browsable specification quotes these sources.
    mkdir "$work/new/spec-site" && cp -R "$root"/spec/src/main/java/dev/pagetwin/spec/{core,op} "$work/new/spec-site" || return
  fi
  cp "$jar" "$work/jar" && jdk jar -uf "$work/jar" -C "$work/new" . && install_jar "$work/jar"
}

# A pagetwin that still runs keeps the old jar, and a source that was edited during the build is newer than this one.
install_jar() { cp "$1" "$jar.new" && stamp "$jar.new" && mv -f "$jar.new" "$jar" && mv -f "$jar.new.inodes" "$jar.inodes"; }

# has_changed STAMP PATH...: whether an input at or below one of the paths has changed since a Maven build, or none has
# run.
has_changed() {
  local changed path
  [[ -f $1.inodes ]] || return 0
  changed=$(changed_since "$1")
  for path in "${@:2}"; do
    [[ $'\n'$changed/ != *$'\n'"$path"[/$'\n']* ]] || return 0
  done
  return 1
}

# Maven goes by modification times, and rebuilds dependants only if it compiles what they depend on in the same run.
delete_changed_classes() {
  local module
  for module in "${first_modules[@]}"; do
    if has_changed "$first_build" "$module"; then rm -rf "${root:?}/$module/target/classes"; fi
  done
  # Maven keeps the copy of a deleted resource.
  if has_changed "$first_build" counterexamples; then rm -rf "$root/checker/model/target/classes/counterexamples"; fi
  rm -rf "$root/checker/cli/target/classes/spec-site"

  # A build of another jar may have compiled a change of the first program, and left out the modules below.
  [[ -z $spark ]] || rm -rf "$root/checker/spark/target/classes"
  [[ -n $linux ]] || return 0
  for module in "${linux_modules[@]}"; do
    if has_changed "$linux_build" "$module" "${first_modules[@]}"; then rm -rf "${root:?}/$module/target/classes"; fi
  done
  if has_changed "$linux_build" checker/linux/counterexamples; then rm -rf "$root/checker/linux/qemu/target/classes/checker"; fi
}

maven() {
  # Java takes the home directory from the passwd file, where a container's user may have none.
  [[ ${HOME:-} == /* && $HOME != *[[:space:]]* ]] && export MAVEN_OPTS="-Duser.home=$HOME ${MAVEN_OPTS:-}"
  cd "$root" && mvn -B "-P$profiles" -pl "$1" -am package
}

# Tells how far the build is whenever that changes, and every four seconds.
watch() {
  local log=$1 maven=$2 part now files begun=$SECONDS told=0 before=
  while kill -0 "$maven" 2>/dev/null; do
    part=$(sed -n 's/^\[INFO\] Building pagetwin \([a-z-]*\) .*\[\(.*\)\/\(.*\)\].*/\1, \2 of \3/p' "$log" | tail -n 1)
    now=$((SECONDS - begun))
    if [[ "$part" != "$before" || $((now - told)) -ge 4 ]]; then
      files=$(grep -c 'Downloaded from' "$log")
      echo "pagetwin: $now s, building ${part:-(Maven starts)}, $files files downloaded" >&2
      told=$now before=$part
    fi
    sleep 0.3
  done
}

build_with_maven() {
  local last_module=${modules[${#modules[@]} - 1]} log=$work/log
  command -v mvn >/dev/null || die "cannot build: no mvn on PATH; install Maven 3.10 or later"
  if [[ $(mvn --version 2>&1) =~ Apache\ Maven\ (3\.[0-9]\.[0-9]+) ]]; then
    die "cannot build: Maven ${BASH_REMATCH[1]} is too old; set PATH to Maven 3.10 or later"
  fi
  echo "pagetwin: building with Maven, which takes up to a minute or so" >&2
  delete_changed_classes
  : >"$log"
  # A process group of its own, so that all of it can be ended.
  set -m
  maven "$last_module" </dev/null >"$log" 2>&1 &
  set +m
  maven_process=$!
  watch "$log" "$maven_process"
  if ! wait "$maven_process"; then
    grep -E '^\[(ERROR|WARNING)\]|rror' "$log" | head -n 40 >&2
    ! grep -q 'COMPILATION ERROR' "$log" || compile_error
    die "the build failed; see above, or run: mvn -B verify"
  fi
  install_jar "$root/$last_module/target/${jar##*/}" || die "cannot write $jar"
  stamp "$first_build"
  [[ -z $linux ]] || stamp "$linux_build"
}

# Ends a build, and with it the program, as it would end itself.
interrupted() {
  [[ -z ${maven_process:-} ]] || { kill -- "-$maven_process" && wait "$maven_process"; } 2>/dev/null
  echo "pagetwin: interrupted while building; nothing was done" >&2
  exit 3
}

is_current() { is_built && [[ -z $(changed_since "$jar") ]]; }

if ! is_current; then
  # One build at a time; who had to wait looks again.
  exec 9<"$root/pom.xml"
  if command -v flock >/dev/null; then
    until flock -w 4 9; do echo "pagetwin: waiting for another pagetwin, which builds" >&2; done
  fi
  if ! is_current; then
    { mkdir -p "$own" && work=$(mktemp -d "$own/work.XXXXXX") && touch "$work/started"; } || die "cannot write to $own"
    source_inodes >"$work/inodes"
    trap 'rm -rf "$work"' EXIT
    trap interrupted INT TERM HUP
    update_with_javac || build_with_maven
    # shellcheck disable=SC2034 # the launcher reads it
    just_built=yes
    rm -rf "$work"
    trap - EXIT INT TERM HUP
  fi
  exec 9<&-
fi

if [[ -n $spark ]]; then
  program=("@$root/checker/spark/jvm.options" -cp "$jar:$(<"$spark_classpath")" dev.pagetwin.checker.cli.Main)
fi
