#!/bin/bash
# interrupt.sh TREE CACHE [KILLS [SEED]]: kills a rebuild of two small files at random moments, by SIGKILL and by SIGINT
# in turn, and compares the Image of each rerun with that of an undisturbed build. Nothing boots, and TREE is not
# modified. No other command should build in CACHE meanwhile. If CLASSPATH is set, it replaces this checkout's classes.
# Job control gives each build a process group. If this script runs in the background, a build would ignore SIGINT.
set -eum
if [[ $# -lt 2 || ! ${3:-1} =~ ^[1-9][0-9]*$ ]]; then
  echo "interrupt.sh: found '$*', expected a tree, a cache and a positive number of kills" >&2
  exit 2
fi
tree=$(realpath "$1") cache=$(realpath "$2") kills=${3:-20}
RANDOM=${4:-1}
here=$(dirname "$0")
CLASSPATH=${CLASSPATH:-$("$here/../../bench/classpath.sh" "$here")}
export CLASSPATH
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
rebuild=(env --default-signal=INT java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 dev.pagetwin.checker.linux.bench.Rebuild "$cache" "$tree" "$work/patch")

# Each file gains a variable that no cached kernel has, so a stale object shows in the Image.
for name in msync mincore; do
  file=mm/$name.c
  { cat "$tree/$file" && echo "long interrupted_$name = $(date +%s%N);"; } |
    diff -u --label "a/$file" --label "b/$file" "$tree/$file" - >>"$work/patch" || true
done

# Runs a build to its end, and sets compiled and image.
build() {
  "${rebuild[@]}" >"$work/out" 2>"$work/log" || { tail -n 50 "$work/log" >&2 && exit 1; }
  read -r compiled image <"$work/out"
}

# Makes the next build start from the base's objects again.
forget() {
  rm -rf "${image%/Image}" "$cache"/builds/workspaces/*/sets/series/lineage
}

# Sets duration to the milliseconds of an undisturbed build.
time_build() {
  local start
  start=$(date +%s%3N)
  build
  duration=$(($(date +%s%3N) - start))
}

time_build
if ((compiled > 10)); then
  echo "the base had to be built first"
  forget
  time_build
fi
if ((compiled == 0)); then
  echo "interrupt.sh: found a build that compiles nothing, expected the two changed files" >&2
  exit 1
fi
cp "$image" "$work/Image"

landed=0 differing=0 after_start=0
while ((landed < kills)); do
  forget
  delay=$((duration * RANDOM / 32768))
  "${rebuild[@]}" >"$work/out" 2>"$work/log" &
  sleep "${delay}e-3"
  # A terminal sends SIGINT to the whole group. SIGKILL takes only the JVM, and leaves its children behind.
  if ((landed % 2)); then signal=INT victim=-$!; else signal=KILL victim=$!; fi
  kill -s "$signal" -- "$victim" 2>/dev/null || true
  wait $! 2>/dev/null || true
  if [[ -s $work/out ]]; then
    # The build had finished, so this attempt does not count.
    duration=$delay
    continue
  fi
  phase=$(sed -n 's/^[0-9.,]* s: //p' "$work/log" | tail -n 1)
  [[ -z $phase ]] || after_start=$((after_start + 1))
  build
  result=same
  cmp -s "$image" "$work/Image" || result=DIFFERENT differing=$((differing + 1))
  landed=$((landed + 1))
  printf 'SIG%-4s at %6d of %d ms (%s): %d files compiled, %s Image\n' \
    "$signal" "$delay" "$duration" "${phase:-starting}" "$compiled" "$result"
done
forget
echo "$((kills - differing)) of $kills reruns gave the undisturbed build's Image"
if ((after_start == 0)); then
  echo "interrupt.sh: found that each kill came before the build began, expected one during it" >&2
  exit 1
fi
((differing == 0))
