#!/bin/bash
# changes.sh lines|fixes [TREE]: mutates the kernel's C in one place at a time and checks that pagetwin detects it.
#   lines: one line of mteswap.c or contpte.c, twenty in all, which are checked as files (--source) for 25 s each.
#   fixes: what fixes since 6.1 have brought is taken out again, and the tree is checked (--linux) for 2 minutes each.
#   TREE: a kernel's, of 6.12. Without, for lines: what `pagetwin-dev sources 6.12` has put into the cache.
#   PAGETWIN: the program. Without: checker/pagetwin.
#   ONLY: words of the fixes that are to be tried. Without: all.
# A change is a place and what happens there: see change.awk. The tree stays as it is. Seconds are those of the whole command.
# Exit code: 0 if every change is caught, 1 if any is missed, 2 for bad input.
set -u
here=$(cd "$(dirname "$0")" && pwd)
what=${1:-lines}
tree=${2:-${PAGETWIN_KERNEL_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/pagetwin/kernel}/sources/6.12}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
caught=0
all=0
missed=0
# The one change that may be missed: a swap device's saved tags are freed with their slots before this line can run.
equivalent='mteswap.c: drop mte_invalidate_tags_area: __xa_erase'

change() { # FILE HOW FUNCTION WORDS: in a copy of the file
  mkdir -p "$work/a/${1%/*}" "$work/b/${1%/*}"
  [[ -f $work/b/$1 ]] || cp "$tree/$1" "$work/a/$1" && cp -n "$tree/$1" "$work/b/$1"
  awk -v how="$2" -v fn="$3" -v at="$4" -f "$here/change.awk" "$work/b/$1" >"$work/changed" || exit 2
  mv "$work/changed" "$work/b/$1"
}

judge() { # TITLE OPTIONS...: a row
  local begun=$SECONDS title=$1 code
  shift
  "${PAGETWIN:-$here/../pagetwin}" check --linux "$tree" --out "$work" "$@" >"$work/said" 2>&1
  code=$?
  all=$((all + 1))
  # What was so before the change says nothing.
  if ((code == 1)) && grep -q '^FAIL: ' "$work/said" && ! grep -q 'Before the patch: FAIL' "$work/said"; then
    caught=$((caught + 1))
  elif ((code == 0)) && [[ $title == "$equivalent" ]]; then
    title+=" (equivalent to the original)"
  else
    missed=$((missed + 1))
    title+=" (MISSED)"
  fi
  printf '%3d s  %s\n       %s\n' $((SECONDS - begun)) "$title" \
    "$(sed -nE '/^(PASS|FAIL|INCONCLUSIVE): /h; //!H; ${x; s/\n/ /g; s/; see .*//; p}' "$work/said" | cut -c1-200)"
  rm -rf "${work:?}"/*
}

lines() {
  while read -r file how function words; do
    change "arch/arm64/mm/$file" "$how" "$function" "$words"
    judge "$file: $how $function: $words" --for 25s --source "$work/b/arch/arm64/mm/$file"
  done <<'LIST'
mteswap.c drop mte_save_tags mte_save_page_tags
mteswap.c turn mte_save_tags page_mte_tagged
mteswap.c drop mte_save_tags free_tag_storage(ret)
mteswap.c drop mte_restore_tags mte_restore_page_tags
mteswap.c swap mte_restore_tags mte_restore_page_tags
mteswap.c turn mte_restore_tags try_page_mte_tagging
mteswap.c drop mte_invalidate_tags free_tag_storage
mteswap.c drop mte_invalidate_tags_area __xa_erase
mteswap.c turn arch_prepare_to_swap err)
mteswap.c drop arch_swap_restore entry.val
contpte.c drop contpte_convert __flush_tlb_range
contpte.c drop contpte_convert pte_mkdirty
contpte.c turn __contpte_try_fold folio_start >
contpte.c drop contpte_convert pte_young
contpte.c drop contpte_ptep_get pte_mkdirty
contpte.c drop contpte_ptep_test_and_clear_young __ptep_test_and_clear_young
contpte.c drop contpte_get_and_clear_full_ptes try_unfold_partial
contpte.c drop contpte_wrprotect_ptes __wrprotect_ptes
contpte.c drop contpte_clear_young_dirty_ptes __clear_young_dirty_ptes
contpte.c turn contpte_ptep_set_access_flags pte_write
LIST
}

fixes() {
  local title= file how function words
  while read -r file how function words; do
    if [[ $file == "#" ]]; then
      title="$how $function $words"
    elif [[ $title != *"${ONLY:-}"* ]]; then
      continue
    elif [[ -n $file ]]; then
      change "$file" "$how" "$function" "$words"
    else
      (cd "$work" && diff -ru a b) >"$work/taken.patch"
      judge "$title" --for 2m --fail-fast --patch "$work/taken.patch"
    fi
  done <<'LIST'
# a fault restores the tags of a page that it brings back
mm/memory.c drop do_swap_page arch_swap_restore

# swapoff restores them, too
mm/swapfile.c drop unuse_pte arch_swap_restore

# a copy of a page without tags has none either
arch/arm64/mm/copypage.c say copy_highpage page_mte_tagged(from) => true

# a page is locked while it gets its first tags
arch/arm64/kernel/mte.c say mte_sync_tags try_page_mte_tagging(page) => !page_mte_tagged(page)

# a page is flagged when it has its first tags, not before
arch/arm64/kernel/mte.c swap mte_sync_tags mte_clear_page_tags

# mlock goes on behind the VMA that it has changed
mm/mlock.c drop apply_vma_lock_flags vma_iter_end

# mprotect goes on behind the VMA that it has changed
mm/mprotect.c drop do_mprotect_pkey vma_iter_end

# a VMA that takes in one before it begins where that one began
mm/vma.c say vma_merge_existing_range next->vm_pgoff - pglen => next->vm_pgoff

# a VMA that takes in a part of the one before it finds the pages of that, too
mm/vma.c say vma_merge_existing_range dup_anon_vma(next, vma, => dup_anon_vma(vma, next,

# a fault that reads past the swap cache claims the slot
mm/memory.c say do_swap_page swapcache_prepare(entry, nr_pages) => false
mm/memory.c say do_swap_page need_clear_cache = true => need_clear_cache = false

# a slot that had zeroes forgets them when something else is written
mm/page_io.c drop swap_writepage swap_zeromap_folio_clear

# a VMA that is cut leaves the iterator at the part that was meant
mm/vma.c say __split_vma vma_prev(vmi) => (void)0

# a page that was read and belongs to nobody yet can be moved
include/linux/mm.h say folio_expected_ref_count folio_test_swapcache(folio) => (folio_test_anon(folio) && folio_test_swapcache(folio))

# contpte: fix set_access_flags() no-op check for SMMU/ATS faults
arch/arm64/mm/contpte.c say contpte_ptep_set_access_flags contpte_all_subptes_match_access_flags(ptep, entry) => pte_val(pte_mknoncont(ptep_get(ptep))) == pte_val(entry)

# arm64: mte: Do not warn if the page is already tagged in copy_highpage()
arch/arm64/mm/copypage.c say copy_highpage try_page_mte_tagging(to) => WARN_ON_ONCE(!try_page_mte_tagging(to))

# arm64: mte: Allow PTRACE_PEEKMTETAGS access to the zero page
arch/arm64/kernel/mte.c say __access_remote_tags is_zero_page(page) => false

# mm: migrate high-order folios in swap cache correctly
mm/migrate.c say __folio_migrate_mapping entries = nr => entries = 1

# mm/thp: fix MTE tag mismatch when replacing zero-filled subpages
mm/migrate.c say try_to_map_unused_to_zeropage pages_identical(page, ZERO_PAGE(0)) => !memchr_inv(page_address(page), 0, PAGE_SIZE)

# mm/page_vma_mapped: continue past nonmatching huge PMDs
mm/page_vma_mapped.c say page_vma_mapped_walk if (pvmw->flags & PVMW_MIGRATION) => if (pvmw->flags & PVMW_MIGRATION) return not_found(pvmw); if (0)

# MADV_FREE passes over a page of KSM's, into which others may still be merged
mm/madvise.c say madvise_free_pte_range folio_test_ksm(folio) => false

LIST
}

case $what in
  lines | fixes) "$what" ;;
  *) echo "changes.sh: found $what, expected lines or fixes" >&2; exit 2 ;;
esac
((all > 0)) || { echo "changes.sh: ONLY: found '${ONLY:-}', expected part of a fix's title" >&2; exit 2; }
echo "$caught of $all caught"
((missed == 0))
