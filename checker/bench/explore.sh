#!/bin/bash
# explore.sh OLD NEW [PAIRS [PRESET:DEPTH...]]: compares the speed of two builds in alternating runs of explore.
#   OLD, NEW: the launchers, such as ../before/checker/pagetwin and checker/pagetwin
#   PAIRS: runs of each build on each preset. Default: 5.
#   PRESET:DEPTH: the depth is in steps. Default: small-unuse, small-range, small-protect and tiny-contpte-swap.
#   JIT compilation dominates a shallow search, so use a deep one to measure the cost of a step.
# Stops if the builds differ in states per level or steps per operation. CPU seconds are medians of whole processes,
# start-up included. The ratio is the median of the pairs, with minimum and maximum.
set -eu
if [ $# -lt 2 ]; then
  sed -n '2,8s/^# //p' "$0" >&2
  exit 2
fi
old=$1 new=$2 pairs=${3:-5}
shift $(($# < 3 ? 2 : 3))
[ $# -gt 0 ] || set -- small-unuse:20 small-range:18 small-protect:20 tiny-contpte-swap:40
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
TIMEFORMAT='%U %S'

explore() { # BUILD PRESET DEPTH NAME: writes what it reports, and adds its CPU seconds to a file
  local status=0
  { time "$1" explore --preset "$2" --depth "$3" --json --quiet >"$work/json" 2>"$work/err" || status=$?; } 2>"$work/time"
  case $status in 0 | 3) ;; *) cat "$work/err" >&2; echo "explore.sh: $1 ended with $status" >&2; exit 1 ;; esac
  sed -n '/"states":/,/}/p' "$work/json" >"$work/$4" # to the last count of "taken"
  awk '{print $1 + $2}' "$work/time" >>"$work/$4.times"
}

median() { sort -n | awk '{a[NR] = $1} END {printf "%.2f\n", (a[int((NR + 1) / 2)] + a[int(NR / 2) + 1]) / 2}'; }

row() { printf '%-20s %5s %9s %12s %9s %9s   %s\n' "$@"; }

echo "load before: $(cut -d' ' -f1-3 /proc/loadavg)"
row preset steps states transitions "old CPU s" "new CPU s" "new/old"
for what in "$@"; do
  preset=${what%:*} depth=${what#*:}
  rm -f "$work"/*.times
  for ((i = 0; i < pairs; i++)); do
    explore "$old" "$preset" "$depth" old
    explore "$new" "$preset" "$depth" new
    diff "$work/old" "$work/new" >&2 || { echo "explore.sh: the two do not count the same in $preset" >&2; exit 1; }
  done
  paste "$work/old.times" "$work/new.times" | awk '{printf "%.2f\n", $2 / $1}' | sort -n >"$work/ratios"
  count() { sed -n "s/^ *\"$1\": \([0-9]*\),*$/\1/p" "$work/json" | head -n 1; }
  row "$preset" "$depth" "$(count states)" "$(count transitions)" "$(median <"$work/old.times")" \
    "$(median <"$work/new.times")" "$(median <"$work/ratios") ($(head -n 1 "$work/ratios") to $(tail -n 1 "$work/ratios"))"
done
echo "load after: $(cut -d' ' -f1-3 /proc/loadavg)"
