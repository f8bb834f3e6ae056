#!/bin/bash
# fuzz.sh [TARGET...] [RUNS]: coverage-guided fuzzing of pagetwin's parsers.
#   TARGET: such as cex or replay. Default: all. RUNS: inputs for each target. Default: 1000000.
# The seed corpus is checker/cli/src/test/resources/fuzz and pagetwin's own output. A crash stops its target and saves
# the input beside the log. "fuzz.sh crash TARGET FILE" adds it to the corpus, which the tests replay.
# "fuzz.sh keep TARGET..." replaces the committed corpus with the last run's smallest inputs that added coverage.
# KEEP=yes resumes from the last run's corpus. One thread, 1 GB of heap. Inputs are never executed. Writes only to
# checker/cli/target/fuzz and one temporary directory in memory.
# The harness limits the CPU time of an input; the fuzzer's own timeout is 300 s.
set -u
checker=$(cd "$(dirname "$0")/.." && pwd)
cd "$checker/.." || exit 2
if ! mvn -q -B '-Pfuzz,!full' -pl checker/cli -am process-test-classes >&2; then
  echo "fuzz.sh: cannot build" >&2
  exit 2
fi
classes="$checker/cli/target/test-classes:$checker/cli/target/classes:$(cat "$checker/cli/target/fuzz.classpath")" || exit 2
work="$checker/cli/target/fuzz"
root="-Dpagetwin.root=$checker/.."
corpus() { java -cp "$classes" "$root" dev.pagetwin.checker.cli.fuzz.FuzzCorpus "$@"; }
known=$(corpus targets) || exit 2
if [[ -z $known ]]; then
  echo "fuzz.sh: found no target, expected at least one" >&2
  exit 2
fi

mode=run
runs=1000000
targets=()
for word in "$@"; do
  case "$word" in
    keep) mode=keep ;;
    crash) corpus crash "$2" "$3"; exit ;;
    [0-9]*) runs=$word ;;
    *)
      if ! grep -q "^$word " <<<"$known"; then
        echo "fuzz.sh: found '$word', expected some of: $(cut -d' ' -f1 <<<"$known" | paste -sd' ')" >&2
        exit 2
      fi
      targets+=("$word") ;;
  esac
done
[ ${#targets[@]} -gt 0 ] || read -ra targets <<<"$(cut -d' ' -f1 <<<"$known" | paste -sd' ')"

jazzer() { # TARGET OPTION...
  local target=$1
  shift
  java -Xmx1g -Xss2m -XX:+UseSerialGC -XX:+EnableDynamicAgentLoading -cp "$classes" "$root" \
    "-Dpagetwin.fuzz=$target" com.code_intelligence.jazzer.Jazzer \
    --target_class=dev.pagetwin.checker.cli.fuzz.Fuzzer '--instrumentation_includes=dev.pagetwin.**' \
    "--reproducer_path=$work/$target" "-artifact_prefix=$work/$target/" -timeout=300 -rss_limit_mb=3000 \
    "-max_len=$(grep "^$target " <<<"$known" | cut -d' ' -f2)" "$@"
}

if [ "$mode" = keep ]; then
  for target in "${targets[@]}"; do
    corpus pack "$target" "$work/$target/corpus" || exit 2
    echo "$target: the smallest of $(find "$work/$target/corpus" -type f | wc -l) inputs"
  done
  exit 0
fi

row() { printf '%-11s %10s %10s %7s %9s %11s %9s %9s %9s %7s\n' "$@"; }
row target inputs read edges features "new inputs" slowest memory largest crashes
failed=0
for target in "${targets[@]}"; do
  [ "${KEEP:-}" = yes ] || rm -rf "${work:?}/$target"
  mkdir -p "$work/$target"
  corpus unpack "$target" "$work/$target/corpus" || exit 2
  log="$work/$target/log"
  jazzer "$target" "-runs=$runs" -seed=1 -print_final_stats=1 "$work/$target/corpus" >"$log" 2>&1
  status=$?
  said=$(grep -a '^fuzzed ' "$log" | tail -1)
  of() { grep -ao "$1 [0-9]*" <<<"$said" | grep -o '[0-9]*$'; }
  last=$(grep -aE '^#[0-9]+.* cov: ' "$log" | tail -1)
  crashes=$(find "$work/$target" -maxdepth 1 \( -name 'crash-*' -o -name 'timeout-*' -o -name 'oom-*' \) | wc -l)
  if [[ $status != 0 || $crashes != 0 || $(of inputs) != [1-9]* || -z $last ]]; then
    echo "fuzz.sh: $target crashed or measured nothing; see $log" >&2
    failed=1
  fi
  row "$target" "$(of inputs)" "$(of read)" "$(grep -o 'cov: [0-9]*' <<<"$last" | cut -d' ' -f2)" \
    "$(grep -o 'ft: [0-9]*' <<<"$last" | cut -d' ' -f2)" \
    "$(grep -a 'stat::new_units_added' "$log" | grep -o '[0-9]*$')" "$(of slowest) ms" "$(of memory) KB" \
    "$(of largest) B" "$crashes"
done
exit $failed
