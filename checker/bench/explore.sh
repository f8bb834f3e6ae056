#!/bin/bash
# explore.sh OLD NEW [PAIRS [PRESET...]]: compares the CPU time that two builds need to exhaust presets.
#   OLD, NEW: the launchers, such as ../before/checker/pagetwin and checker/pagetwin
#   PAIRS: runs of each build on each preset. Default: 3.
#   PRESET: default: tiny-contpte-dontfork, tiny-three and tiny-large.
# The two runs of a pair start together, so that they meet the same load. Stops if the builds differ in states per level
# or steps per operation. CPU seconds are medians of whole processes, start-up included. The ratio is the median of the
# pairs, with minimum and maximum.
set -eu
if [ $# -lt 2 ]; then
  sed -n '2,8s/^# //p' "$0" >&2
  exit 2
fi
old=$1 new=$2 pairs=${3:-3}
shift $(($# < 3 ? 2 : 3))
[ $# -gt 0 ] || set -- tiny-contpte-dontfork tiny-three tiny-large
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
TIMEFORMAT='%U %S'

explore() { # BUILD PRESET NAME: writes the counts that it reports, and adds its CPU seconds to a file
  local out=$work/$3
  { time "$1" explore --preset "$2" --json --quiet >"$out.json" 2>"$out.err"; } 2>"$out.time" ||
    { cat "$out.err" >&2; echo "explore.sh: $1 did not pass $2" >&2; exit 1; }
  python3 -c 'import json, sys; row = json.load(sys.stdin)["presets"][0]
print(row["states"], row["transitions"], row["levels"], row["taken"])' <"$out.json" >"$out"
  awk '{print $1 + $2}' "$out.time" >>"$out.times"
}

median() { sort -n | awk '{a[NR] = $1} END {printf "%.2f\n", (a[int((NR + 1) / 2)] + a[int(NR / 2) + 1]) / 2}'; }

row() { printf '%-22s %9s %12s %9s %9s   %s\n' "$@"; }

# A launcher may have to build first.
"$old" --version >/dev/null
"$new" --version >/dev/null

echo "load before: $(cut -d' ' -f1-3 /proc/loadavg)"
row preset states transitions "old CPU s" "new CPU s" "new/old"
for preset in "$@"; do
  rm -f "$work"/*.times
  for ((i = 0; i < pairs; i++)); do
    explore "$old" "$preset" old &
    # In a subshell, or its time would include that of the other run.
    (explore "$new" "$preset" new)
    wait $!
    diff "$work/old" "$work/new" >&2 || { echo "explore.sh: the two do not count the same in $preset" >&2; exit 1; }
  done
  paste "$work/old.times" "$work/new.times" | awk '{printf "%.2f\n", $2 / $1}' | sort -n >"$work/ratios"
  read -r states transitions _ <"$work/new"
  row "$preset" "$states" "$transitions" "$(median <"$work/old.times")" \
    "$(median <"$work/new.times")" "$(median <"$work/ratios") ($(head -n 1 "$work/ratios") to $(tail -n 1 "$work/ratios"))"
done
echo "load after: $(cut -d' ' -f1-3 /proc/loadavg)"
