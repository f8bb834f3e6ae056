#!/usr/bin/env bash
# build.sh RUN TREE DIR [cold] [edit]: the CPU time of `check --linux` against a prototype that runs plain kbuild.
#   RUN       the prototype's run.sh. It reads OUT, PATCH and QEMU.
#   DIR       keeps a copy of TREE, the prototype's build and all output, so that `edit` can be repeated alone
#   cold      a first build and one boot. Needs a new DIR, and no build of this release in pagetwin's cache.
#   edit      from a changed line in mteswap.c to the default verdict with coverage; then the same patch again
#   PAGETWIN  the program (default: checker/pagetwin)
# Exit code: 0 if the targets are met, 1 if any is missed, 2 if a measurement failed.
set -eu
here=$(dirname "$(realpath "$0")")
refuse() { echo "build.sh: $1" >&2 && exit 2; }
(($# >= 3)) || refuse "found $# arguments, expected RUN TREE DIR [cold] [edit]"
run=$1 tree=$(realpath "$2") work=$(realpath -m "$3") parts=${*:4} missed=0
file=arch/arm64/mm/mteswap.c
pagetwin=("${PAGETWIN:-$here/../pagetwin}" check --linux "$tree" --out "$work" --seed "$RANDOM" --progress plain --verbose)
prototype=(env "OUT=$work/prototype" bash "$run" "$work/tree")
TIMEFORMAT='%U %S'

measure() { # NAME PATTERN COMMAND...: the output must have the pattern
  { time "${@:3}" >"$work/$1.log" 2>&1 || true; } 2>"$work/$1.time"
  grep -qE "$2" "$work/$1.log" || refuse "$work/$1.log: found no line with '$2'"
}

row() { # NAME TARGET
  paste "$work/$1"-{pagetwin,prototype}.time | awk -v name="$1" -v target="$2" '{
    ratio = ($1 + $2) / ($3 + $4)
    printf "%-5s pagetwin %4.0f CPU s, prototype %4.0f CPU s: %.2f times (target %s)\n", name, $1 + $2, $3 + $4, ratio, target
    exit ratio > target }' || missed=1
}

cold() {
  [[ ! -e $work/tree ]] || refuse "$work: found an earlier build, expected a new directory"
  mkdir -p "$work/one"
  cp "$here/../../counterexamples/mte/unuse-forgets-restore.cex" "$work/one"
  cp -a "$tree" "$work/tree"
  measure cold-pagetwin '^build +[0-9]{3,} files' "${pagetwin[@]}" --steps 1 --counterexamples "$work/one"
  measure cold-prototype '^END' "${prototype[@]}" programs=1
  row cold 0.6
}

change() { # A harmless line that no cache has seen.
  sed "/^\tmte_save_page_tags/a\\\tWARN_ON(jiffies == $(date +%s%N)UL);" "$tree/$file" >"$work/tree/$file"
  ! diff -u --label "a/$file" --label "b/$file" "$tree/$file" "$work/tree/$file" >"$work/edit.diff" ||
    refuse "$tree/$file: found no call of mte_save_page_tags"
}

edit() {
  [[ -d $work/prototype ]] || refuse "$work: found no build, expected an earlier run with cold"
  local patched=("${pagetwin[@]}" --patch "$work/edit.diff") ran='1 of 1 changed line ran'
  # The base is searched once for each build, with the first patch.
  change
  measure base "$ran" "${patched[@]}" --steps 1
  awk '{ printf "base  pagetwin %4.0f CPU s for a first patch with --steps 1; not in the next row\n", $1 + $2 }' "$work/base.time"
  change
  measure edit-pagetwin "$ran" "${patched[@]}"
  measure edit-prototype "'ran': 1" env "PATCH=$work/edit.diff" "${prototype[@]}"
  row edit 1.5
  measure same '^build ' "${patched[@]}" --steps 1
  sed -n 's/^build */same patch again: /p' "$work/same.log"
  grep -q '^build  *0 files compiled' "$work/same.log" || missed=1
}

for part in ${parts:-cold edit}; do
  [[ $part == cold || $part == edit ]] || refuse "found $part, expected cold or edit"
  "$part"
done
exit $missed
