#!/usr/bin/env bash
# seeded.sh IMAGE [NUMBER...]: searches for each bug of seed-bugs.py from nothing, and fails if one is missed.
#   IMAGE     a kernel built from the seeded tree, with the config of `pagetwin setup --kconfig`
#   PAGETWIN  the program (default: checker/pagetwin);  SEED (default: random);  OUT keeps the counterexamples
# A row gives the CPU seconds of the whole command, the calls left after shrinking, and the failure.
set -u
here=$(dirname "$(realpath "$0")")
image=${1:?usage: seeded.sh IMAGE [NUMBER...]}
shift
out=${OUT:-$(mktemp -d)}
TIMEFORMAT='%U %S'
missed=0
for bug in ${*:-$(seq 17)}; do
  mkdir -p "$out/$bug"
  # No file about SPARC runs on this kernel, so the search gets no help from the committed counterexamples.
  { time "${PAGETWIN:-$here/../../pagetwin}" check --kernel "$image" --append "seeded_bug=$bug" --seed "${SEED:-$RANDOM}" \
    --steps 250000 --threads 2 --fail-fast --counterexamples "$here/../../../counterexamples/adi" \
    --baseline "$here/../../../counterexamples/known/6.12.txt" --out "$out/$bug" >"$out/$bug/log" 2>&1; } 2>"$out/$bug/time"
  file=$(sed -n 's/^written to //p' "$out/$bug/log" | head -n 1)
  printf '%2d %4.0f s  ' "$bug" "$(awk '{ print $1 + $2 }' "$out/$bug/time")"
  # A find counts only if the same kernel passes the program with the bug turned off.
  if [[ -n $file ]] && "${PAGETWIN:-$here/../../pagetwin}" replay --kernel "$image" "$file" >/dev/null 2>&1; then
    printf '%3d calls  %s\n' "$(grep -cE '^ *[0-9]+  ' "$file")" "$(sed -n 's/^failure *//p' "$file")"
  else
    echo "missed: see $out/$bug/log"
    missed=1
  fi
done
exit $missed
