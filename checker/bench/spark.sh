#!/bin/bash
# spark.sh [BOUNDS]: the peers' model on threads and on Spark within one process, in one run, as one table.
#   BOUNDS: M,V,F,S,T; 3,2,3,3,3 (8,755,526 states) if not given
# Each row is a whole process, start-up included, with two threads. On a machine that is not quiet, CPU seconds are what
# to compare. Build before: mvn -B -Pspark -DskipTests package
# Exits with 1 if a run fails, or if the runs count different states or transitions.
set -euo pipefail
bounds=${1:-3,2,3,3,3}
checker=$(cd "$(dirname "$0")/.." && pwd)
spark=$checker/spark/target
classes=$spark/pagetwin-spark.jar:$spark/test-classes:$checker/model/target/test-classes
peers=dev.pagetwin.checker.model.explore.engine.peers
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

die() {
  echo "spark.sh: $2" >&2
  exit "$1"
}

[[ $bounds =~ ^[1-9](,[1-9]){4}$ ]] || die 2 "found $bounds, expected bounds such as 3,2,3,3,2"
[[ -f $spark/spark.classpath && -d $spark/test-classes ]] || die 2 "found no classes; run mvn -B -Pspark -DskipTests package"
# The flags that the launcher has for a search.
eval "$(grep '^search+\?=' "$checker/pagetwin")"

row() { printf '%-24s %9s %9s %7s %12s %13s %8s\n' "$@"; }

measured() { # LABEL COMMAND...
  local label=$1 user system wall rss cpu counts
  shift
  /usr/bin/time -f '%U %S %e %M' -o "$work/time" "$@" > "$work/out" 2> "$work/err" ||
    die 1 "$label failed: $(tail -n 30 "$work/err")"
  counts=$(sed -n 's/.*: EXHAUSTED states=\([0-9]*\) transitions=\([0-9]*\).*/\1 \2/p' "$work/out")
  [[ -n $counts ]] || die 1 "$label: found '$(head -n 1 "$work/out")', expected an exhausted search"
  [[ $counts == "${first_counts:=$counts}" ]] || die 1 "$label: found $counts states and transitions, expected $first_counts"
  read -r user system wall rss < "$work/time"
  cpu=$(awk "BEGIN {printf \"%.2f\", $user + $system}")
  base=${base:-$cpu}
  row "$label" "$cpu" "$wall" $((rss / 1024)) "${counts% *}" "${counts#* }" "$(awk "BEGIN {printf \"%.1f\", $cpu / $base}")"
}

on_spark() { # LABEL SHARDS
  # shellcheck disable=SC2154 # eval has set it
  measured "$1" java "${search[@]}" -Xmx3g "@$checker/spark/jvm.options" \
    -cp "$classes:$(<"$spark/spark.classpath")" \
    dev.pagetwin.checker.spark.PeerOnSpark "$bounds" 0 none 'local[2]' "$2"
}

echo "bounds $bounds; load before: $(cut -d' ' -f1-3 /proc/loadavg)"
row "" "CPU s" "wall" "MiB" "states" "transitions" "of ours"
measured "threads" java -XX:+UseSerialGC -Xmx3g -cp "$classes" "$peers.PeerMain" "$bounds" 0 none 2
on_spark "Spark, 2 shards" 2
on_spark "Spark, 4 shards" 4
echo "load after: $(cut -d' ' -f1-3 /proc/loadavg)"
