#!/usr/bin/env bash
# build.sh TREE DIR [cold] [edit]: the CPU time of `check --linux`.
#   DIR       keeps all output, so that `edit` can be repeated alone
#   cold      a first build and one boot. Needs no build of this release in pagetwin's cache.
#   edit      from a changed line in mteswap.c to the default verdict with coverage; then the same patch again
#   PAGETWIN  the program (default: checker/pagetwin)
# Exit code: 0, or 1 if an unchanged patch compiled a file, 2 if a measurement failed.
set -eu
here=$(dirname "$(realpath "$0")")
refuse() { echo "build.sh: $1" >&2 && exit 2; }
(($# >= 2)) || refuse "found $# arguments, expected TREE DIR [cold] [edit]"
tree=$(realpath "$1") work=$(realpath -m "$2") parts=${*:3} status=0
mkdir -p "$work/one"
file=arch/arm64/mm/mteswap.c
pagetwin=("${PAGETWIN:-$here/../pagetwin}" check --linux "$tree" --out "$work" --seed "$RANDOM" --progress plain --verbose)
TIMEFORMAT='%U %S'

measure() { # NAME PATTERN COMMAND...: the output must have the pattern
  { time "${@:3}" >"$work/$1.log" 2>&1 || true; } 2>"$work/$1.time"
  grep -qE "$2" "$work/$1.log" || refuse "$work/$1.log: found no line with '$2'"
}

row() { # NAME
  awk -v name="$1" '{ printf "%-5s %4.0f CPU s\n", name, $1 + $2 }' "$work/$1.time"
}

cold() {
  cp "$here/../../counterexamples/mte/unuse-forgets-restore.cex" "$work/one"
  measure cold '^build +[0-9]{3,} files' "${pagetwin[@]}" --steps 1 --counterexamples "$work/one"
  row cold
}

change() { # A harmless line that no cache has seen.
  sed "/^\tmte_save_page_tags/a\\\tWARN_ON(jiffies == $(date +%s%N)UL);" "$tree/$file" >"$work/edited.c"
  ! diff -u --label "a/$file" --label "b/$file" "$tree/$file" "$work/edited.c" >"$work/edit.diff" ||
    refuse "$tree/$file: found no call of mte_save_page_tags"
}

edit() {
  local patched=("${pagetwin[@]}" --patch "$work/edit.diff") ran='1 of 1 changed line ran'
  # The base is mapped once for each build, with the first patch.
  change
  measure base "$ran" "${patched[@]}"
  awk '{ printf "base  %4.0f CPU s for a first patch; not in the next row\n", $1 + $2 }' "$work/base.time"
  change
  measure edit "$ran" "${patched[@]}"
  row edit
  measure same '^build ' "${patched[@]}" --steps 1
  sed -n 's/^build */same patch again: /p' "$work/same.log"
  grep -q '^build  *0 files compiled' "$work/same.log" || status=1
}

for part in ${parts:-cold edit}; do
  [[ $part == cold || $part == edit ]] || refuse "found $part, expected cold or edit"
  "$part"
done
exit $status
