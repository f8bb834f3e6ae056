#!/usr/bin/env bash
# throughput.sh [VERSION]: steps per CPU second on one stock kernel, JVM and boots included.
#   PAGETWIN  the program (default: checker/pagetwin);  STEPS is the budget
set -eu
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
TIMEFORMAT='%R %U %S'
common=(--kernel "${1:-6.12}" --seed "$RANDOM" --out "$work" --progress none)

measure() { # NAME COMMAND...: a row of name, steps, wall seconds and CPU seconds
  { time "${@:2}" "${common[@]}" >"$work/log" 2>&1 || true; } 2>"$work/time"
  steps=$(grep -oE '[0-9,]+ (steps in|calls of)' "$work/log" | tail -n 1 | tr -dc 0-9)
  awk -v name="$1" -v steps="${steps:?$(cat "$work/log")}" '{ print name, steps, $1, $2 + $3 }' "$work/time"
}

for guests in 1 2; do
  measure "$guests-guest" "${PAGETWIN:-$here/../pagetwin}" check --steps "${STEPS:-200000}" --threads $guests
done >"$work/rows"
awk '{ cpu[NR] = $2 / $4; wall[NR] = $2 / $3
       printf "%-9s %7d steps %4.0f s %4.0f CPU s %5.0f steps per CPU s\n", $1, $2, $3, $4, cpu[NR] }
     END { printf "%.2f times the throughput on two cores\n", wall[2] / wall[1] }' \
  "$work/rows"
