#!/usr/bin/env python3
"""seed-bugs.py TREE: seeds bugs into a copy of Linux 6.12, and prints their numbers and names.

One build has them all; the boot parameter seeded_bug=LIST turns some on. Files are replaced, so TREE may be made of hard links.
seed-bugs.py --diff TREE NUMBER...: leaves TREE as it is, and prints a patch that seeds only those bugs.
"""
import difflib
import pathlib
import re
import sys
import tempfile

import switches

HOME = 'arch/arm64/mm/mteswap.c'  # Of the bitmap that bug 2 needs.


def skip(call):
    """The statement that starts with this is left out."""
    return rf'(?m)^(\t+)({call}[^;]*;)', r'\1do { if (!BUG_IS_ON) \2 } while (0);'


def instead(expression, other):
    return expression, rf'(BUG_IS_ON ? ({other}) : (\g<0>))'


def after(call, statement):
    return rf'{call}[^;]*;', rf'\g<0> if (BUG_IS_ON) {statement};'


def beside_another_fault(statement):
    """A fault in an MTE mapping runs this if another one is under way. The statement may set `result`."""
    return 'mm/memory.c', 'handle_mm_fault', *instead(r'__handle_mm_fault\([^)]*\)', (
        '{ static atomic_t faults; int mte = !!(vma->vm_flags & VM_MTE); vm_fault_t result = 0; '
        f'if (atomic_add_return(mte, &faults) > 1 && mte) {statement}; '
        r'result = result ?: \g<0>; atomic_sub(mte, &faults); result; }'))


# A name, then for each change its file, its function, a pattern and the replacement of the pattern's first match.
BUGS = [
    ('unuse_pte restores no tags', ('mm/swapfile.c', 'unuse_pte', *skip('arch_swap_restore'))),
    ('zap leaks the saved tags',
     ('arch/arm64/mm/mteswap.c', 'mte_invalidate_tags', r'\{', '{ if (BUG_IS_ON && test_and_clear_bit(offset & 0xffff, seeded_zapped)) return;'),
     ('mm/swapfile.c', 'free_swap_and_cache_nr', r'\{', '{ if (BUG_IS_ON) set_bit(swp_offset(entry) & 0xffff, seeded_zapped);')),
    ('mremap does not unfold contpte blocks',
     ('mm/mremap.c', 'move_ptes', *instead(r'ptep_get_and_clear\(.*\)', r'pte_mknoncont(__\g<0>)'))),
    ('shrink_folio_list takes dirtiness from before the unmapping',
     ('mm/vmscan.c', 'shrink_folio_list', r'try_to_unmap\(.*;',
      r'{ bool was = folio_test_dirty(folio); \g<0> if (BUG_IS_ON && !was && !folio_mapped(folio)) folio_clear_dirty(folio); }')),
    ("mte.S leaves a page's first tags uncleared",
     ('arch/arm64/lib/mte.S', 'mte_clear_page_tags', r'(?m)^1:', r'ldr_l x9, seeded_bugs; tbz x9, BUG_NUMBER, 1f; add x0, x0, x1\n1:')),
    ('post_alloc_hook marks pages as tagged without clearing',
     ('mm/page_alloc.c', 'post_alloc_hook', *instead(r'tag_clear_highpage(\(.*\))', r'clear_highpage\1, try_page_mte_tagging\1, set_page_mte_tagged\1'))),
    ('no TLB flush in mprotect', ('mm/mprotect.c', 'change_pte_range', *skip('tlb_flush_pte_range'))),
    ('no TLB flush in fork', ('kernel/fork.c', 'dup_mmap', *skip('flush_tlb_mm'))),
    ('no TLB flush in UFFDIO_MOVE',
     ('mm/userfaultfd.c', 'move_present_pte', *instead(r'ptep_clear_flush\(\w+(.*\))', r'ptep_get_and_clear(mm\1'))),
    ('UFFDIO_MOVE drops the dirty bit', ('mm/userfaultfd.c', 'move_present_pte', *skip(r'\w+ = pte_mkdirty'))),
    ('zswap_load leaves the folio clean', ('mm/zswap.c', 'zswap_load', *skip('folio_mark_dirty'))),
    ('zswap keeps old entries', ('mm/zswap.c', 'zswap_invalidate', r'\{', '{ if (BUG_IS_ON) return;'),
     ('mm/zswap.c', 'zswap_store', *instead(r'xa_erase\(.*\)', 'NULL'))),
    ('UFFDIO_MOVE leaves the old index in a folio of the swap cache', ('mm/userfaultfd.c', 'move_swap_pte', *skip(r'\w+->index'))),
    ('contpte_convert does not gather dirty bits', ('arch/arm64/mm/contpte.c', 'contpte_convert', *skip(r'\w+ = pte_mkdirty'))),
    ('race: wp_page_copy does not check the PTE again', ('mm/memory.c', 'wp_page_copy', *instead(r'pte_same\(.*orig_pte\)', '1'))),
    ('race: do_swap_page restores tags after it has mapped and unlocked',
     ('mm/memory.c', 'do_swap_page', r'\{', '{ u8 late[MTE_PAGE_TAG_STORAGE]; struct page *late_page = NULL;'),
     ('mm/memory.c', 'do_swap_page', *after('update_mmu_cache_range', 'if (exclusive && page_mte_tagged(page)) { get_page(late_page = page); '
                                            'mte_save_page_tags(page_address(page), late); mte_clear_page_tags(page_address(page)); }')),
     ('mm/memory.c', 'do_swap_page', r'(?m)^out:', 'if (late_page) { mte_restore_page_tags(page_address(late_page), late); put_page(late_page); }\nout:')),
    ('race: do_anonymous_page does not check the PTE again',
     ('mm/memory.c', 'do_anonymous_page', *instead(r'(?<=&& )vmf_pte_changed\(\w+\)', '0'))),
    # From 18 on: the cases of `changes.sh fixes` that one build can hold. Its swapoff case is number 1.
    ('do_swap_page restores no tags', ('mm/memory.c', 'do_swap_page', *skip('arch_swap_restore'))),
    ('copy_highpage tags every copy', ('arch/arm64/mm/copypage.c', 'copy_highpage', *instead(r'page_mte_tagged\(from\)', '1'))),
    ('mlock loses its place', ('mm/mlock.c', 'apply_vma_lock_flags', *skip(r'\w+ = vma_iter_end'))),
    ('mprotect loses its place', ('mm/mprotect.c', 'do_mprotect_pkey', *skip(r'\w+ = vma_iter_end'))),
    ('a merged VMA keeps its offset', ('mm/vma.c', 'vma_merge_existing_range', *instead(r'(?<=- )pglen', '0'))),
    ('a merged VMA gets no anon_vma',
     ('mm/vma.c', 'vma_merge_existing_range', *instead(r'(dup_anon_vma\()(next, )(vma, )(.*\))', r'\1\3\2\4'))),
    ('the swap cache bypass claims no slot', ('mm/memory.c', 'do_swap_page', *instead(r'swapcache_prepare\([^)]*\)', '0')),
     ('mm/memory.c', 'do_swap_page', *skip('need_clear_cache'))),
    ('a slot stays in the zeromap', ('mm/page_io.c', 'swap_writepage', *skip('swap_zeromap_folio_clear'))),
    ('__split_vma moves the iterator', ('mm/vma.c', '__split_vma', *skip('vma_prev'))),
    ('copy_highpage warns', ('arch/arm64/mm/copypage.c', 'copy_highpage', *instead(r'try_page_mte_tagging\(to\)', r'WARN_ON_ONCE(!\g<0>)'))),
    ('__access_remote_tags warns', ('arch/arm64/kernel/mte.c', '__access_remote_tags', *instead(r'is_zero_page\(\w+\)', '0'))),
    ('migration updates too few entries', ('mm/migrate.c', '__folio_migrate_mapping', *instead(r'(?<=entries = )nr', '1'))),
    ('a split drops the tags of zero-filled pages',
     ('mm/migrate.c', 'try_to_map_unused_to_zeropage', *instead(r'pages_identical.*0\)\)', '!memchr_inv(page_address(page), 0, PAGE_SIZE)'))),
    ('page_vma_mapped_walk ends early',
     ('mm/page_vma_mapped.c', 'page_vma_mapped_walk', r'if \(\S+ & PVMW_MIGRATION\)', r'if (BUG_IS_ON) \g<0> return not_found(pvmw); \g<0>')),
    ('madvise_free_pte_range skips a check', ('mm/madvise.c', 'madvise_free_pte_range', *instead(r'folio_test_ksm\(\w+\)', '0'))),
    # From 33 on: bugs for repeat.py. It leaves out 39, which stops the boot, and 41, which changes no data.
    ('mincore leaks its buffer', ('mm/mincore.c', 'mincore', *skip('free_page'))),
    ('munmap leaks committed memory', ('mm/vma.c', 'vms_complete_munmap_vmas', *skip('vm_unacct_memory'))),
    ('all saved tags leak', ('arch/arm64/mm/mteswap.c', 'mte_invalidate_tags', *skip('mte_free_tag_storage'))),
    ('mprotect warns of a swap entry',
     ('mm/mprotect.c', 'change_pte_range', *after('swp_entry_t entry', 'WARN_ON(!non_swap_entry(entry))'))),
    ('swap-out saves no tags', ('arch/arm64/mm/mteswap.c', 'mte_save_tags', r'\{', '{ if (BUG_IS_ON) return 0;')),
    ('copy_highpage copies no tags', ('arch/arm64/mm/copypage.c', 'copy_highpage', *skip('mte_copy_page_tags'))),
    ('copy_highpage clears the copy', ('arch/arm64/mm/copypage.c', 'copy_highpage', *after(r'copy_page\(', 'clear_page(kto)'))),
    ('swap-out takes every page for zeros', ('mm/page_io.c', 'is_folio_zero_filled', r'\{', '{ if (BUG_IS_ON) return true;')),
    ('mincore counts every unmapped page as resident',
     ('mm/mincore.c', '__mincore_unmapped_range', *instead(r'(?<=\] = )0', '1'))),
    ('race: the second of two faults gets SIGBUS', beside_another_fault('result = VM_FAULT_SIGBUS')),
    ('race: the second of two faults zaps its page',
     beside_another_fault('zap_page_range_single(vma, address & PAGE_MASK, PAGE_SIZE, NULL)')),
]


def seed(path, function, pattern, replacement, number):
    text = path.read_text()
    body = switches.find_function(text, function)
    replacement = replacement.replace('BUG_IS_ON', 'seeded(BUG_NUMBER)').replace('BUG_NUMBER', str(number))
    changed, count = re.subn(pattern, replacement, body[0] if body else '', count=1)
    if not count:
        sys.exit(f'{path}: found no {pattern} in {function}, expected the code of Linux 6.12')
    text = text[:body.start()] + changed + text[body.end():]
    switches.write(path, switches.declared('extern unsigned long seeded_zapped[]; ' + text) if path.suffix == '.c' else text)


def seed_all(tree, numbers):
    for number in numbers:
        for file, *change in BUGS[number - 1][1:]:
            seed(tree / file, *change, number)
    switches.write(tree / HOME, (tree / HOME).read_text() + 'unsigned long seeded_zapped[1024];\n')
    switches.add_parameter(tree)


def print_diff(tree, numbers):
    files = {HOME, 'mm/Makefile'} | {change[0] for number in numbers for change in BUGS[number - 1][1:]}
    old = {file: (tree / file).read_text() for file in files}
    with tempfile.TemporaryDirectory() as directory:
        copy = pathlib.Path(directory)
        for file, text in old.items():
            (copy / file).parent.mkdir(parents=True, exist_ok=True)
            (copy / file).write_text(text)
        seed_all(copy, numbers)
        for file in sorted(files | {'mm/seeded.c'}):
            sys.stdout.writelines(difflib.unified_diff(
                old.get(file, '').splitlines(True), (copy / file).read_text().splitlines(True),
                f'a/{file}' if file in old else '/dev/null', f'b/{file}'))


if sys.argv[1] == '--diff':
    print_diff(pathlib.Path(sys.argv[2]), [int(number) for number in sys.argv[3:]])
else:
    seed_all(pathlib.Path(sys.argv[1]), range(1, len(BUGS) + 1))
    for number, (name, *_) in enumerate(BUGS, 1):
        print(number, name)
