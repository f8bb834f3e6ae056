#!/bin/bash
# source.sh TREE [ROUNDS]: compares the cost of a design in the kernel's C with the same design in Java.
#   TREE: Linux 6.12, as from `pagetwin setup --tree`.
#   ROUNDS: alternating runs of each; the median is reported. Default: 3.
#   PAGETWIN: the launcher. Default: checker/pagetwin.
# CPU seconds are of whole processes, start-up and compilation included. The last figure is a cold run to a verdict.
set -u
here=$(cd "$(dirname "$0")" && pwd)
(($# > 0)) || { echo "source.sh: found no argument, expected TREE [ROUNDS]" >&2; exit 2; }
tree=$1
rounds=${2:-3}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
store=$tree/arch/arm64/mm/mteswap.c
tables=$tree/arch/arm64/mm/contpte.c

took() { # FILE ARGUMENTS...: adds the CPU seconds of a run to the file
  local to=$1 seconds
  shift
  seconds=$({ TIMEFORMAT='%U %S'; time "${PAGETWIN:-$here/../pagetwin}" "$@" --quiet >"$work/said" 2>&1; } 2>&1)
  if ! grep -qE '^(PASS|INCONCLUSIVE)' "$work/said"; then
    echo "source.sh: pagetwin $*: $(tail -1 "$work/said" | cut -c1-200)" >&2
    exit 2
  fi
  awk '{ print $1 + $2 }' <<<"$seconds" >>"$to"
}

median() { sort -n "$1" | awk '{ a[NR] = $1 } END { print a[int((NR + 1) / 2)] }'; }

pair() { # NAME FILE ARGUMENTS...: a row
  local name=$1 file=$2 java c
  shift 2
  rm -f "$work/java" "$work/c"
  for ((i = 0; i < rounds; i++)); do
    took "$work/java" "$@" || exit 2
    took "$work/c" "$@" --source "$file" || exit 2
  done
  java=$(median "$work/java") c=$(median "$work/c")
  awk -v n="$name" -v j="$java" -v c="$c" 'BEGIN { printf "%-32s %8.1f %8.1f %6.2f\n", n, j, c, c / j }'
}

echo "load before: $(cut -d' ' -f1-3 /proc/loadavg)"
printf '%-32s %8s %8s %6s\n' '' 'Java, s' 'C, s' ratio
# What a design in Java replays first is not compared.
mkdir "$work/one"
cp "$here"/../../counterexamples/contpte/fold-ignores-siblings.cex "$work/one"
lockstep=(check --steps 600000 --counterexamples "$work/one")
pair 'mteswap.c, random lockstep' "$store" "${lockstep[@]}" --preset fork+swapoff --preset tiny-swap
pair 'contpte.c, random lockstep' "$tables" "${lockstep[@]}" --preset tiny-contpte-mprotect --preset contpte+fork
pair 'mteswap.c, exhaustive' "$store" explore --preset fork+swapoff --preset tiny-swap
pair 'contpte.c, exhaustive' "$tables" explore --preset tiny-contpte-mprotect --preset contpte+fork
TIMEFORMAT='from nothing to a verdict: %R s'
time "${PAGETWIN:-$here/../pagetwin}" check --source "$store" --quiet
echo "load after: $(cut -d' ' -f1-3 /proc/loadavg)"
