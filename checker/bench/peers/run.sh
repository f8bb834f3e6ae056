#!/bin/bash
# run.sh [BOUNDS]: explores one model with pagetwin's engine, SPIN and TLC, and prints TSV.
#   BOUNDS: address spaces, pages, folios, slots and tags. Default: 3,2,3,3,2.
#   CLASSES in the environment: the class path, if not that of mvn -pl checker/model -am test-compile.
# Needs Debian's spin, gcc, python3 and time. Maven fetches TLC.
# Each row is a whole process, start-up included. SPIN's leaves out spin and gcc, which generate its verifier.
# Exits with 1 if a tool finds a violation, or if the tools count different states.
set -euo pipefail
tlatools=de.hhu.stups:tlatools:1.1.0
bounds=${1:-3,2,3,3,2}
here=$(cd "$(dirname "$0")" && pwd)
classes=${CLASSES:-$here/../../common/target/classes:$here/../../model/target/classes:$here/../../model/target/test-classes}
ours=(java -XX:+UseSerialGC -Xmx400m -cp "$classes" dev.pagetwin.checker.model.explore.engine.peers.PeerMain)

die() {
  echo "run.sh: $2" >&2
  exit "$1"
}

[[ $bounds =~ ^[1-9](,[1-9]){4}$ ]] || die 2 "found $bounds, expected bounds such as 3,2,3,3,2"
for tool in spin gcc python3 time mvn; do
  type -P "$tool" >/dev/null || die 2 "found no $tool, expected it on PATH"
done
"${ours[@]}" 2,2,2,2,2 0 none 1 &>/dev/null || die 2 "found no classes; run mvn -pl checker/model -am test-compile"
IFS=, read -r M V F S T <<<"$bounds"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

declare -A counted
# measure TOOL SYMMETRY PATTERN COMMAND...: PATTERN matches the number of states in the command's output.
measure() {
  local tool=$1 symmetry=$2 pattern=$3 states tick=0
  shift 3
  command time -f '%U %S %M' -o usage "$@" >output 2>&1 &
  while kill -0 $! 2>/dev/null; do
    ((tick++ % 5)) || echo "run.sh: $SECONDS s, $tool, symmetry $symmetry" >&2
    sleep 1
  done
  # SPIN exits with 0 after a violation.
  if ! wait $! || grep -qE 'errors: [1-9]|^Error:' output; then die 1 "$tool failed: $(tail -n 20 output)"; fi
  states=$(grep -oP "$pattern" output | tail -n 1) || die 1 "$tool: found no number of states in: $(tail -n 20 output)"
  [[ $states == "${counted[$symmetry]:=$states}" ]] || die 1 "$tool: found $states states, expected ${counted[$symmetry]}"
  awk -v OFS='\t' -v row="$tool\t$bounds\t$symmetry\t$states" '{print row, $1 + $2, int($3 / 1024)}' usage
}

tlc() {
  cat >MteSwap.cfg <<END
SPECIFICATION Spec
CONSTANTS MM = {$(seq -s, -f m%g "$M")} VA = {$(seq -s, -f v%g "$V")} T = $T None = None Bug = 0
  Folio = {$(seq -s, -f f%g "$F")} Slot = {$(seq -s, -f s%g "$S")}
INVARIANTS TagsKept RefsAgree NoLeak
CHECK_DEADLOCK FALSE
${2:-}
END
  measure "TLC (tlatools ${tlatools##*:})" "$1" '\d+(?= distinct states found)' \
    java -XX:+UseParallelGC -Xmx8g -XX:MaxDirectMemorySize=8g -cp tlatools-*.jar tlc2.TLC -workers 2 -fp 0 -metadir "$1" MteSwap.tla
}

echo "run.sh: fetching TLC, and compiling SPIN's verifier" >&2
mvn -q -B dependency:copy -Dartifact=$tlatools -DoutputDirectory=. >&2
cp "$here/MteSwap.tla" .
python3 "$here/promela.py" "$M" "$V" "$F" "$S" "$T" >model.pml
spin -a model.pml >&2
gcc -O2 -w -DMEMLIM=20000 -DSAFETY -o pan pan.c

printf 'tool\tbounds\tsymmetry\tstates\tcpu_s\tpeak_mib\n'
measure pagetwin none 'states=\K\d+' "${ours[@]}" "$bounds" 0 none 2
# A hash table with two to four slots for each state, and a stack that a path through all states would fit.
bits=$(python3 -c "print((2 * ${counted[none]}).bit_length())")
measure "SPIN $(spin -V | cut -d' ' -f3)" none '\d+(?= states, stored)' ./pan "-m${counted[none]}" "-w$bits"
tlc none
measure pagetwin all 'states=\K\d+' "${ours[@]}" "$bounds" 0 all 2
tlc all 'SYMMETRY Symm'
