#!/usr/bin/env python3
"""trials.sh TREE [CASE...]: checks the verdict of `check --linux` on wrong and harmless patches to Linux 6.12.

The patches are made at run time, and reach pagetwin in different forms. TREE is not modified.
  PAGETWIN  the command. Default: checker/pagetwin.
  PREBUILD  if set, each case's kernels are built first, so that its time leaves the builds out.
  KEEP      a directory that keeps each case's patches and output. Default: a temporary one.
Exit code: 0 if every verdict is right, 1 if any is wrong, 2 for bad input.
"""
import collections
import difflib
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

MTESWAP = 'arch/arm64/mm/mteswap.c'


def refuse(message):
    print(f'trials.sh: {message}', file=sys.stderr)
    sys.exit(2)


# An edit is a path and a function from the old text to the new one. A patch is a list of edits.
def edit(path, function, pattern, replacement):
    def apply(text):
        body = re.search(rf'(?ms)^((?:\w[^\n]*)?\b{function}[(,][^;{{]*\{{.*?^}}|SYM_FUNC_START\({function}\).*?SYM_FUNC_END)', text)
        changed, count = re.subn(pattern, replacement, body[0] if body else '', count=1)
        if not count:
            refuse(f'{path}: found no {pattern} in {function}, expected the code of Linux 6.12')
        return text[:body.start()] + changed + text[body.end():]
    return [(path, apply)]


def append(path, more):
    return [(path, lambda text: text + more)]


def drop(path, function, call):
    return edit(path, function, rf'\t+{call}[^;]*;\n', '')


def first(path, function, statement):
    return edit(path, function, r'\{\n', rf'{{\n\t{statement}\n')


def after_saving(statement):
    """TAGS stands for the buffer."""
    return edit(MTESWAP, 'mte_save_tags', r'mte_save_page_tags\(.*, (\w+)\);', r'\g<0>\n\t' + statement.replace('TAGS', r'\1'))


def include(header):
    return [(MTESWAP, lambda text: text.replace('>\n\n', f'>\n#include {header}\n\n', 1))]


def new_file(name, code, option=None):
    prototypes = ''.join(line + ';\n' for line in re.findall(r'(?m)^void .*', code))
    edits = (append(f'arch/arm64/mm/{name}.h', prototypes)
             + append(f'arch/arm64/mm/{name}.c', f'#include <linux/string.h>\n#include <linux/xarray.h>\n#include "{name}.h"\n\n{code}')
             + append('arch/arm64/mm/Makefile', f'obj-{f"$(CONFIG_{option})" if option else "y"} += {name}.o\n'))
    return edits + (append('arch/arm64/Kconfig', f'\nconfig {option}\n\tbool "Build {name}.c"\n\tdepends on ARM64_MTE\n') if option else [])


COMPRESSION = '''void *mte_pack(const u8 *tags, size_t size)
{
	u8 first = tags[0];

	if (memchr_inv(tags, first, size))
		return NULL;
	return xa_mk_value(first);
}

void *mte_unpack(void *packed, u8 *tags, size_t size)
{
	return memset(tags, xa_to_value(packed), size);
}
'''


def series(size):
    """Uniform tags are kept in the XArray entry itself. A size below MTE_PAGE_TAG_STORAGE is the bug."""
    pack = f'''if (IS_ENABLED(CONFIG_ARM64_MTE_PACK)) {{
		void *packed = mte_pack(TAGS, {size});

		if (packed) {{
			kfree(TAGS);
			TAGS = packed;
		}}
	}}'''
    restore = r'mte_restore_page_tags\((.*), (\w+)\);'
    unpack = r'''u8 plain[MTE_PAGE_TAG_STORAGE] __aligned(8);

		if (IS_ENABLED(CONFIG_ARM64_MTE_PACK) && xa_is_value(\2))
			\2 = mte_unpack(\2, plain, sizeof(plain));
		\g<0>'''
    return [new_file('mtepack', COMPRESSION, 'ARM64_MTE_PACK'),
            include('"mtepack.h"') + after_saving(pack) + edit(MTESWAP, 'mte_restore_tags', restore, unpack)
            + edit(MTESWAP, 'mte_free_tag_storage', r'kfree(\(\w+\));', r'if (!xa_is_value\1)\n\t\t\g<0>'),
            edit(MTESWAP, 'mte_restore_tags', restore, r'if (\2 == plain && !plain[0])\n\t\t\tmte_clear_page_tags(\1);\n\t\telse\n\t\t\t\g<0>')]


def knob(statement):
    """A sysfs switch that is off by default, in front of a statement that follows the saving of tags."""
    code = '''static DEFINE_STATIC_KEY_FALSE(trial_key);

static bool trial_on(void)
{
	return static_branch_unlikely(&trial_key);
}

static ssize_t trial_show(struct kobject *object, struct kobj_attribute *attribute, char *text)
{
	return sysfs_emit(text, "%d\\n", trial_on());
}

static ssize_t trial_store(struct kobject *object, struct kobj_attribute *attribute, const char *text, size_t size)
{
	if (text[0] != '1')
		return -EINVAL;
	static_branch_enable(&trial_key);
	return size;
}

static struct kobj_attribute trial_attribute = __ATTR_RW(trial);

static int __init trial_init(void)
{
	return sysfs_create_file(mm_kobj, &trial_attribute.attr);
}
late_initcall(trial_init);

'''
    return (after_saving(f'if (trial_on())\n\t\t{statement}')
            + [(MTESWAP, lambda text: text.replace('>\n\n', f'>\n#include <linux/kobject.h>\n\n{code}', 1))])


def many_functions(count):
    """Eleven lines each. All run, and their caller warns."""
    steps = ''.join(f'static noinline void step{n}(u8 *tags)\n{{\n' + f'\tbarrier_data(tags + {n});\n' * 6
                    + (f'\tstep{n - 1}(tags);\n' if n % 10 else '\tbarrier();\n') + '}\n\n' for n in range(count))
    calls = ''.join(f'\tstep{n}(tags);\n' for n in range(9, count, 10))
    return (new_file('mtesteps', f'{steps}void mte_steps(void *tags)\n{{\n{calls}\tWARN_ON(tags);\n}}\n')
            + include('"mtesteps.h"') + after_saving('mte_steps(TAGS);'))


UNUSED = '''void mte_used(void *tags)
{
	barrier_data(tags);
}

#ifdef CONFIG_ARM64_MTE
void mte_unused(void *tags)
{
	memset(tags, 0, 1);
}
#else
static int mte_stub(void)
{
	return 0;
}
#endif
'''
WIPE = 'memset(TAGS, 0, MTE_PAGE_TAG_STORAGE);'
KNOB_ON = ['--set', '/sys/kernel/mm/trial=1']
LATE_RESTORE = edit('mm/memory.c', 'do_swap_page', r'(?s)(\tarch_swap_restore[^;]*;\n)(.*?folio_free_swap\(\w+\);\n)', r'\2\1')
REMARK = first(MTESWAP, 'mte_save_tags', '/* A remark. */')
# After a cgroup's own reclaim, some more from all of them.
GLOBAL_RECLAIM = edit('mm/memcontrol.c', 'memory_reclaim', r'\treclaim_options\s*=[^;]*;\n',
                      r'\g<0>\ttry_to_free_mem_cgroup_pages(root_mem_cgroup, 64, GFP_KERNEL, reclaim_options, NULL);\n')
FEW_CHANGES = r'PASS: .* [123] behaviour change'
NO_CHANGE = r'lines? ran.*PASS: .* no behaviour change'
BY_A_PROGRAM = r'written to \S+\.cex'

# The expected exit code, a pattern that the output must have, the form of the input, and the patches.
Case = collections.namedtuple('Case', 'code says form patches command options', defaults=['check', []])
CASES = {
    'pageout': Case(1, BY_A_PROGRAM, 'diff', [edit('mm/vmscan.c', 'pageout', r'folio_clear_dirty_for_io\(\w+\)', r'\g<0> && false')]),
    'migrate': Case(1, 'FAIL', 'stdin', [edit('mm/migrate.c', '__migrate_folio', r'folio_mc_copy\(.*\)', '0')]),
    'alloc': Case(1, BY_A_PROGRAM, 'latin1', [edit('mm/page_alloc.c', 'post_alloc_hook', r'tag_clear_highpage\(.*\)', 'barrier()')]),
    'zswap': Case(1, BY_A_PROGRAM, 'mbox', [drop('mm/zswap.c', 'zswap_load', 'folio_mark_dirty')]),
    'assembly': Case(1, 'lost tags', 'directory', [edit('arch/arm64/lib/mte.S', 'mte_restore_page_tags', r'(stgm\s+)\w+', r'\1xzr')]),
    'tlb': Case(1, 'FAIL', 'diff', [edit('mm/pgtable-generic.c', 'ptep_clear_flush', r'flush_tlb_page\(.*\)', 'barrier()')]),
    'leak': Case(1, 'leaked kmalloc', 'diff', [edit(MTESWAP, 'mte_invalidate_tags', 'mte_free_tag_storage', '(void)')]),
    'late-restore': Case(1, 'lost tags', 'diff', [LATE_RESTORE]),
    'late-restore-replay': Case(1, 'lost tags', 'diff', [LATE_RESTORE], 'replay'),
    'rss': Case(1, 'MM_ANONPAGES', 'diff', [drop('mm/memory.c', 'do_swap_page', r'add_mm_counter\(.*MM_ANONPAGES')]),
    'wipe': Case(1, 'ARM64_MTE_WIPE.*lost tags', 'mbox', [
        new_file('mtewipe', 'void mte_wipe(void *tags, size_t size)\n{\n\tmemset(tags, 0, size);\n}\n', 'ARM64_MTE_WIPE')
        + include('"mtewipe.h"') + after_saving('if (IS_ENABLED(CONFIG_ARM64_MTE_WIPE))\n\t\tmte_wipe(TAGS, MTE_PAGE_TAG_STORAGE);')]),
    'syntax': Case(2, r'mm/hugetlb\.c:\d+:\d+: error', 'diff', [first('mm/hugetlb.c', 'hugetlb_fault', 'int = ;')]),
    'rename': Case(0, 'PASS: .* no behaviour change', 'latin1', [[('mm/swapfile.c', lambda text: re.sub(r'\bunuse_pte\b', 'unuse_one_pte', text))]]),
    'empty-function': Case(0, NO_CHANGE, 'directory', [
        new_file('mtenote', 'void mte_note(void)\n{\n}\n'), include('"mtenote.h"') + after_saving('mte_note();')]),
    'lib-helper': Case(0, NO_CHANGE, 'stdin', [after_saving('if (!memchr_inv(TAGS, 0, MTE_PAGE_TAG_STORAGE))\n\t\tcpu_relax();')]),
    'free-on-read': Case(0, FEW_CHANGES, 'diff', [edit('mm/memory.c', 'should_try_to_free_swap', r'\(\w+ & FAULT_FLAG_WRITE\) && ', '')]),
    'copy-swap-cache': Case(0, FEW_CHANGES, 'diff', [
        first('mm/memory.c', 'wp_can_reuse_anon_folio', 'if (unlikely(folio_test_swapcache(folio)))\n\t\treturn false;')]),
    'comment': Case(0, 'no code changed', 'mbox', [first(MTESWAP, 'mte_save_tags', f'/* Remark {n}. */') for n in range(3)]),
    'driver': Case(3, 'none of the changed code is built.*--config FILE with .*CONFIG_DUMMY=y', 'diff', [first('drivers/net/dummy.c', 'dummy_xmit', 'cpu_relax();')]),
    'unreached': Case(3, r'function sys_getpriority\(\) never ran', 'diff', [first('kernel/sys.c', 'getpriority', 'cpu_relax();')]),
    'knob': Case(3, r'if \(trial_on\(\)\).*--set \S+/trial=.*the new knob trial guards', 'diff', [knob(WIPE)]),
    'knob-set': Case(1, 'lost tags', 'diff', [knob(WIPE)], options=KNOB_ON),
    'knob-harmless': Case(0, 'lines ran', 'diff', [knob('cpu_relax();')], options=KNOB_ON),
    'knob-refused': Case(2, 'EINVAL', 'diff', [knob(WIPE)], options=['--set', '/sys/kernel/mm/trial=maybe']),
    'unused-function': Case(3, r'other architecture: arch/x86.*function mte_unused\(\) never ran', 'diff', [
        new_file('mteused', UNUSED) + include('"mteused.h"') + after_saving('mte_used(TAGS);')
        + first('arch/x86/mm/pgtable.c', 'pte_alloc_one', 'cpu_relax();')], options=['--verbose']),
    'one-of-four': Case(3, r'last condition that ran: \S+ if \(jiffies == 1\).*only 1 of 4 changed lines ran', 'diff', [
        after_saving(f'if (jiffies == 1) {{\n\t\t{WIPE}\n\t\tcpu_relax();\n\t\tcond_resched();\n\t}}')]),
    'placeholder': Case(1, r'1 of 1 changed line ran.*ran in this program: mm/swapfile\.c:\d+ in unuse_pte', 'diff', [
        edit('mm/swapfile.c', 'unuse_pte', r'arch_swap_restore[^;]*;', '(void)0;')]),
    'large': Case(1, r'mte_steps\S+ arch/arm64/mm/mtesteps\.c:\d+.*ran in this program: step0\(\)', 'diff', [many_functions(1000)]),
    'boot': Case(1, r'ksm_init\S+ mm/ksm\.c:\d+.*First failing patch: 1/2.*report: \S+boot\.txt', 'mbox', [first('mm/ksm.c', 'ksm_init', 'BUG_ON(PAGE_SIZE);'), REMARK]),
    'lost-feature': Case(1, 'only without the patch.*First failing patch: 2/2', 'mbox', [
        REMARK, edit('mm/ksm.c', 'ksm_init', r'sysfs_create_group\(.*\)', r'jiffies ? 0 : \g<0>')]),
    'first-word': Case(1, 'lost data', 'diff', [edit('mm/page_io.c', 'is_folio_zero_filled', r'pos = 0', 'pos = 1')]),
    'page-leak': Case(1, 'leaked unaccounted memory', 'diff', [drop('mm/mincore.c', 'mincore', 'free_page')]),
    'vma-leak': Case(1, 'leaked vm_area_struct', 'diff', [drop('mm/vma.c', '__split_vma', 'vm_area_free')]),
    # Released kernels leak this counter too. The case also applies to Linux 7.
    'commit-leak': Case(1, 'leaked committed memory', 'diff', [[('mm/mprotect.c', lambda text: text.replace('vm_unacct_memory(nrpages)', 'barrier()'))]]),
    'smart-scan': Case(0, 'lines? ran', 'diff', [edit('mm/ksm.c', 'should_skip_rmap_item', r'ksm_pages_skipped\+\+;', r'\g<0>\n\tcpu_relax();')]),
    'kmem': Case(0, 'lines? ran', 'diff', [first('mm/memcontrol.c', '__memcg_kmem_charge_page', 'cpu_relax();')]),
    'global-reclaim': Case(0, 'lines? ran', 'diff', [GLOBAL_RECLAIM]),
    'series': Case(0, 'ARM64_MTE_PACK.*lines ran', 'directory', series('MTE_PAGE_TAG_STORAGE')),
    'series-bug': Case(1, 'First failing patch: 2/3', 'mbox', series('MTE_PAGE_TAG_STORAGE / 2')),
}


def convert(replacement):
    """In place of the flush that folding and unfolding need."""
    return edit('arch/arm64/mm/contpte.c', 'contpte_convert', r'__flush_tlb_range\((.*), addr, (.*), 3\);', replacement)


def breach(rule, function, why, patch):
    """No program can see these under QEMU. The report must have the rule, the place of the store, and what was wrong."""
    return Case(1, rf'FAIL: {rule} in \w+.* {function}\S* (\(P\) )?\S+\.c:\d+.*{why}', 'diff', [patch])


GENERIC = 'mm/pgtable-generic.c'
TOO_EARLY = '(BreakBeforeMake|NoStaleTranslation)'
CASES |= {
    'contpte-no-flush': breach(TOO_EARLY, 'contpte_convert', 'no TLBI follows', convert('(void)vma;')),
    'contpte-first-page': breach(TOO_EARLY, 'contpte_convert', 'does not cover it', convert(r'__flush_tlb_range(\1, start_addr + PAGE_SIZE, \2, 3);')),
    'contpte-level': breach(TOO_EARLY, 'contpte_convert', 'another level', convert(r'__flush_tlb_range(\1, addr, \2, 2);')),
    'contpte-no-dsb': breach(TOO_EARLY, 'contpte_convert', 'no DSB after', convert(r'__flush_tlb_range_nosync(\1, addr, \2, 3);')),
    'contpte-plain-store': breach('NoLostDirtyBit', 'contpte_convert', '', edit(
        'arch/arm64/mm/contpte.c', 'contpte_convert', r'__ptep_get_and_clear\(.*\);',
        '__ptep_get(ptep);\n\n\t\tpage_table_check_pte_clear(mm, ptent);\n\t\t__pte_clear(mm, addr, ptep);')),
    'pmd-no-flush': breach(TOO_EARLY, 'pmdp_invalidate', 'no TLBI follows', drop(GENERIC, 'pmdp_invalidate', 'flush_pmd_tlb_range')),
    'collapse-last-level': breach(TOO_EARLY, 'pmdp_collapse_flush', 'spares the walk caches', edit(
        GENERIC, 'pmdp_collapse_flush', r'flush_tlb_range\((.*)\);', r'__flush_tlb_range(\1, PAGE_SIZE, true, TLBI_TTL_UNKNOWN);')),
    'ksmd-no-flush': breach(TOO_EARLY, 'write_protect_page', 'the thread sleeps', edit(
        'mm/ksm.c', 'write_protect_page', r'ptep_clear_flush\(vma,', 'ptep_get_and_clear(mm,')),
    'moved-table': breach(TOO_EARLY, 'move_normal_pmd', 'does not cover it', edit(
        'mm/mremap.c', 'move_normal_pmd', r'(?s)(\tpmd_clear\(old_pmd\);\n)(.*?)\tflush_tlb_range\((.*?)PMD_SIZE', r'\2\1\tflush_tlb_range(\3PAGE_SIZE')),
    'local-flush': breach(TOO_EARLY, 'ptep_clear_flush', 'spares the other CPU', edit(
        GENERIC, 'ptep_clear_flush', r'flush_tlb_page\(.*\)', 'local_flush_tlb_all()')),
}


def explore(code, says, patch, *options):
    return Case(code, says, 'diff', [patch], 'explore', list(options))


def only(*roots):
    return [word for root in roots for word in ('--root', root)]


# A harmless patch that moves every call against the timer tick and the scheduler.
DELAYS = sum((first(path, function, 'for (int turn = 0; turn < 300; turn++)\n\t\tcpu_relax();') for path, function in [
    ('mm/memory.c', 'handle_mm_fault'), ('mm/memory.c', 'unmap_page_range'), ('mm/vmscan.c', 'pageout'), ('mm/madvise.c', 'do_madvise')]), [])
CASES |= {
    **{f'{name}-strict': CASES[name]._replace(code=1, says='FAIL: .*behaviour change', options=['--no-functional-change'])
       for name in ('free-on-read', 'copy-swap-cache')},
    'delays': Case(0, NO_CHANGE, 'diff', [DELAYS]),
    'explore-zswap': explore(1, 'wrong data|lost data', CASES['zswap'].patches[0], *only('anon-zswap')),
    'explore-vma-leak': explore(1, 'leaked vm_area_struct', CASES['vma-leak'].patches[0], '--depth', '1', *only('anon')),
    'explore-wrprotect': explore(0, 'dearer fork', edit(
        'arch/arm64/mm/contpte.c', 'contpte_wrprotect_ptes', r'(?s)contpte_try_unfold_partial.*;',
        'for (; nr; nr--, ptep++, addr += PAGE_SIZE) {\n\t\tcontpte_try_unfold_partial(mm, addr, ptep, 1);\n'
        '\t\t__wrprotect_ptes(mm, addr, ptep, 1);\n\t}'), '--depth', '1'),
    'explore-free-dirty': explore(0, 'changed after madvise.free', edit(
        'arch/arm64/mm/contpte.c', 'contpte_clear_young_dirty_ptes', r'/ PAGE_SIZE', r'\g<0> - 1'), '--depth', '1', *only('cont')),
    'explore-untagging': explore(0, 'move_pages status .* is EFAULT', edit(
        'mm/migrate.c', 'do_pages_stat_array', r'untagged_addr_remote\(mm, (\S+)\)', r'\1'), '--depth', '1', *only('cont')),
    'explore-offset': explore(0, 'result of mmap is 0, was EOVERFLOW', edit(
        'mm/mmap.c', 'file_mmap_ok', r'>> PAGE_SHIFT', r'\g<0> && jiffies == 1'), '--depth', '1', *only('shmem')),
}


def tagged(path, function, pattern, statement):
    """Adds a statement after a line. It spares the executor's own pages, which have no tags."""
    return edit(path, function, pattern + r'.*\n', rf'\g<0>\tif (vma->vm_flags & VM_MTE) {{\n\t\t{statement}\n\t}}\n')


def new_page(statement):
    return tagged(MEMORY, 'do_anonymous_page', r'\tset_ptes\(', statement)


def in_fork(function, pattern, replacement):
    return edit(MEMORY, function, pattern, replacement.replace('TAGGED', '(src_vma->vm_flags & VM_MTE)'))


# One seeded bug for each invariant and further rule. explore stops at the call that breaks it, before a process can notice.
MEMORY = 'mm/memory.c'
CASES |= {name: explore(1, f'FAIL: {name}', patch, *only(root)) for name, root, patch in [
    ('ExposedTagsAreValid', 'anon', new_page('clear_bit(PG_mte_tagged, &folio->flags);\n\t\tclear_bit(PG_mte_lock, &folio->flags);')),
    ('NoLeakedTagStorage', 'cont', drop('mm/swapfile.c', 'swap_range_free', 'arch_swap_invalidate_page')),
    ('FreePageHasNoState', 'anon', edit('mm/page_alloc.c', 'free_pages_prepare', r'(?m)^(\tpage->flags &= )(~\w+);', r'\1\2 | BIT(PG_mte_tagged);')),
    ('MappedPageIsAllocated', 'anon-untagged', edit(MEMORY, 'do_anonymous_page', r'\tset_ptes\(.*\n',
                                                    r'\g<0>\tif (addr == SZ_4G) {\n\t\tlru_add_drain();\n\t\tfolio_ref_dec(folio);\n\t}\n')),
    ('WritablePageHasOneOwner', 'anon', in_fork('__copy_present_ptes', r'wrprotect_ptes\(', r'if (!TAGGED)\n\t\t\t\g<0>')),
    ('WritableMeansExclusive', 'anon', new_page('ClearPageAnonExclusive(&folio->page);')),
    ('ExclusivePageHasOneOwner', 'anon-swapped', in_fork('copy_nonpresent_pte', r'pte_swp_exclusive\(orig_pte\)', r'\g<0> && !TAGGED')),
    ('PinnedPageIsExclusive', 'anon', in_fork('copy_present_ptes', r'\tfolio_get\(folio\);\n',
                                              r'\g<0>\tif (TAGGED && folio_test_anon(folio))\n\t\tClearPageAnonExclusive(page);\n')),
    ('SwapEntrySlotIsInUse', 'anon', edit('mm/rmap.c', 'try_to_unmap_one', r'swap_duplicate\(entry\) < 0', 'false')),
    ('CachedSlotIsInUse', 'anon', new_page('folio->swap = swp_entry(0, 77);\n\t\tfolio_set_swapcache(folio);')),
    ('SlotInUseIsReferenced', 'anon-swapped', drop(MEMORY, 'zap_pte_range', 'free_swap_and_cache_nr')),
    ('SwapCountMatchesEntries', 'anon-swapped', in_fork('copy_nonpresent_pte', r'swap_duplicate\(entry\) < 0', r'\g<0> || swap_duplicate(entry) < 0')),
    ('MapcountMatchesMappings', 'anon', new_page('atomic_inc(&folio->_mapcount);')),
    ('RefcountMatchesReferences', 'anon-swapcache', in_fork('copy_present_ptes', r'\tfolio_get\(folio\);', r'\tif (!TAGGED)\n\t\g<0>')),
    ('ContpteBlockIsOneFolio', 'cont-untagged', edit('arch/arm64/mm/contpte.c', '__contpte_try_fold', r'if \((folio_start > .*)\)', r'if ((\1) && !jiffies)')),
    ('ContpteBlockIsUniform', 'cont-untagged', edit('arch/arm64/mm/contpte.c', 'contpte_set_ptes', r'\t\t__set_ptes\(mm, addr, ptep, pte, nr\);\n',
                                                    r'\g<0>\t\tif (pte_cont(pte) && pte_dirty(pte))\n\t\t\t__set_pte(ptep, clear_pte_bit(pte, __pgprot(PTE_UXN)));\n')),
    ('PmdMapsOneFolio', 'thp', edit('mm/huge_memory.c', '__do_huge_pmd_anonymous_page', r'\t\tset_pmd_at\(.*\n',
                                    r'\g<0>\t\tclear_compound_head(page + HPAGE_PMD_NR - 1);\n')),
    ('ShmemSlotHasOneUser', 'anon', edit('mm/rmap.c', 'try_to_unmap_one', r'swap_duplicate\(entry\) < 0', '(swap_shmem_alloc(entry, 1), false)')
     + edit('mm/rmap.c', 'try_to_unmap_one', r'pte_swp_mkexclusive', '')),
    ('SlotHasOnePage', 'anon-swapcache', edit(MEMORY, 'wp_page_copy', r'\t\tfolio_add_lru_vma\(.*\n',
                                              r'\g<0>\t\tif (old_folio && folio_test_swapcache(old_folio)) {\n\t\t\tnew_folio->swap = old_folio->swap;\n'
                                              r'\t\t\tfolio_set_swapcache(new_folio);\n\t\t}\n')),
    ('NoReuseBeforeFlush', 'anon', edit('mm/mmu_gather.c', '__tlb_remove_folio_pages_size', r'\tbatch = tlb->active;',
                                        r'\tif (nr_pages == 1 && !delay_rmap) {\n\t\tfree_page_and_swap_cache(page);\n'
                                        r'\t\t__free_page(alloc_page(GFP_ATOMIC | __GFP_MOVABLE | __GFP_ZERO));\n\t\treturn false;\n\t}\n\g<0>')),
    ('TagsBeforeMapping', 'anon', new_page('mte_clear_page_tags(folio_address(folio));')),
]}

# A wrong read names the invariant for where its page was.
CASES |= {name: explore(1, rf'FAIL: .*\({name}\)', patch, *only(root)) for name, root, patch in [
    ('ProgramReadsItsData', 'anon', CASES['migrate'].patches[0]),
    ('ProgramReadsItsTags', 'anon', edit('arch/arm64/mm/copypage.c', 'copy_highpage', r'(mte_copy_page_tags\(kto), kfrom', r'\1, kto')),
    ('SharedPteMapsFilePage', 'shmem', edit('mm/migrate.c', '__migrate_folio', r'folio_mc_copy\(.*\)', r'folio_test_anon(src) ? \g<0> : 0')),
    ('ZeroPageReadsZero', 'anon-untagged', edit('mm/migrate.c', 'remove_migration_pte', r'rmap_walk_arg->map_unused_to_zeropage', 'pvmw.address == SZ_4G && folio_test_anon(folio)')
     + edit('mm/migrate.c', 'try_to_map_unused_to_zeropage', r'!pages_identical\(.*\)\)', 'false)')),
    ('NoLostData', 'anon', CASES['pageout'].patches[0]),
    ('NoLostTags', 'anon', CASES['assembly'].patches[0]),
    ('EmptyEntryReadsZero', 'anon', edit(MEMORY, 'do_anonymous_page', r'my_zero_pfn\(.*\)(?=,)', r'addr == SZ_4G ? PHYS_PFN(__pa_symbol(handle_mm_fault)) : \g<0>')),
]}


def shared(name, path):
    return [(path, lambda text: text.replace('#include "internal.h"\n', f'#include "internal.h"\nint {name};\n', 1))]


def steps(*statements):
    """With a moment between them in which a thread can be preempted."""
    return ';\n\tfor (int turn = 0; turn < 20; turn++)\n\t\tcpu_relax();\n\t'.join(statements) + ';'


def race(says, patch, before=''):
    """The shrunk program must have a race, and at most 10 calls. `before` must be in the summary."""
    return Case(1, rf'{before}FAIL: {says}(?!.* 11 \S+ mm=).* race=\d', 'diff', [patch], options=['--verbose'] if before else [])


NOT_BY_CHANCE = 'random programs, because of --fail-fast.*'
CASES |= {
    'race-cow': race('', edit(MEMORY, 'wp_page_copy', r'pte_same\(.*orig_pte\)', r'(\g<0> || jiffies)'), NOT_BY_CHANCE),
    'race-first-touch': race('', edit(MEMORY, 'do_anonymous_page', r'(?<=&& )vmf_pte_changed\(\w+\)', r'\g<0> && !jiffies')),
    'late-tags': Case(1, 'TagsBeforeMapping', 'diff', [first(MEMORY, 'do_swap_page', 'u8 late[MTE_PAGE_TAG_STORAGE];\n\tstruct page *late_page = NULL;')
                           + edit(MEMORY, 'do_swap_page', r'\tupdate_mmu_cache_range.*\n', r'\g<0>\tif (exclusive && page_mte_tagged(page)) {\n'
                                  r'\t\tget_page(late_page = page);\n\t\tmte_save_page_tags(page_address(page), late);\n'
                                  r'\t\tmte_clear_page_tags(page_address(page));\n\t}\n')
                           + edit(MEMORY, 'do_swap_page', r'(?m)^out:', r'\tif (late_page) {\n\t\tmte_restore_page_tags(page_address(late_page), late);\n'
                                  r'\t\tput_page(late_page);\n\t}\n\g<0>')]),
    'race-late-flush': race('NoReuseBeforeFlush', edit(
        'mm/mremap.c', 'move_ptes', r'(?s)(\tif \(force_flush\)\n[^;]*;\n)(.*)(\treturn err;)', r'\2\1\3')),
    'race-leak': race('leaked', edit('mm/swap_state.c', '__read_swap_cache_async', r'!\(\*new_page_allocated\)', '!result')),
    'kswapd-tags': Case(1, 'lost tags.* kswapd', 'diff', [first(MTESWAP, 'mte_save_tags', 'if (current_is_kswapd())\n\t\treturn 0;')]),
    'guest-tags': Case(1, r'lost tags.* guest\.stg', 'diff', [edit('arch/arm64/kvm/mmu.c', 'sanitise_mte_tags', r'set_page_mte_tagged\(page\)', 'clear_bit(PG_mte_lock, &page->flags)')]),
    'race-two-preemptions': race('WARNING', shared('trial_phase', 'mm/mlock.c') + first('mm/mlock.c', 'munlock', steps('WRITE_ONCE(trial_phase, 1)', 'WARN_ON(xchg(&trial_phase, 0) == 2)'))
                                 + first('mm/mlock.c', 'do_mlock', steps('cmpxchg(&trial_phase, 1, 2)', 'cmpxchg(&trial_phase, 2, 1)'))),
    # Only a race gets a whole folio there. The pages that stay in the hole are zeroed, so every read is right.
    'race-hole': Case(0, r'changed when \S+ interrupts .*(st_blocks|SEEK_HOLE|mincore)', 'diff', [edit(
        'mm/truncate.c', 'truncate_inode_partial_folio', r'length == folio_size\(folio\)',
        r'\g<0> && (!folio_test_large(folio) || page_mte_tagged(&folio->page))')]),
    'oom': Case(0, 'result of memory-hog is ENOMEM, was 0', 'diff', [edit(
        'mm/page_alloc.c', '__alloc_pages_slowpath', r'\tpage = __alloc_pages_direct_reclaim',
        r'\tif (!order && (gfp_mask & __GFP_MOVABLE))\n\t\t__alloc_pages_may_oom(gfp_mask, order, ac, &did_some_progress);\n\g<0>')]),
    # kswapd spins whenever the process under pressure sleeps.
    'throttled-reclaim': Case(0, 'lines? ran', 'diff', [first('mm/vmscan.c', 'shrink_inactive_list', 'if (!current_is_kswapd() && !cgroup_reclaim(sc))\n\t\tusleep_range(200, 300);')]),
    'direct-io': Case(1, r'direct\.read', 'diff', [edit('lib/iov_iter.c', 'iov_iter_extract_user_pages', r'== ITER_DEST', r'\g<0> && !jiffies')]),
    'ext4-punch': Case(1, 'file=disk.* (punch|madvise.remove)', 'diff', [edit('fs/ext4/inode.c', 'ext4_punch_hole', r'ext4_zero_partial_blocks\([^;]*', '0')]),
    'zram-writeback': Case(1, r'data.* zram\.writeback', 'diff', [edit('drivers/block/zram/zram_drv.c', 'read_from_bdev_async', r'entry \*', '(entry + 1) *')]),
    'hwpoison': Case(1, 'hwpoison', 'diff', [edit('mm/rmap.c', 'try_to_unmap_one', r'\t\t\t\tdec_mm_counter\(mm, mm_counter\(folio\)\);\n', '')]),
    'use-after-free': Case(1, 'memory corruption', 'diff', [edit('mm/mincore.c', 'mincore', r'\tfree_page\(.*\n', r'\g<0>\ttmp[100] = 0;\n')]),
    'vma-after-free': Case(1, 'BUG vm_area_struct .*: Object corrupt', 'diff', [edit('mm/vma.c', 'remove_vma', r'__vm_area_free\(vma\);', r'__vm_area_free(vma), vma->vm_pgoff = 0;')]),
    'layout': Case(0, 'layout .*CONFIG_ARM64_VA_BITS_48=y', 'diff', [edit('mm/memory.c', 'free_pud_range', r'\tp4d_clear\(p4d\);\n', r'\g<0>\tcpu_relax();\n')]),
    'atomic-sleep': Case(1, 'sleeping function called', 'diff', [first(MTESWAP, 'mte_invalidate_tags', 'might_sleep();')]),
}


def model(function, pattern, replacement, code=1, says='FAIL: '):
    return Case(code, says, 'diff', [edit('arch/arm64/mm/contpte.c', function, pattern, replacement)])


# The model's seeded contpte bugs, where contpte.c has a place for them.
PARTIAL = r'\tcontpte_try_unfold_partial.*\n'
AGEING = r'\t__clear_young_dirty_ptes\(.*'
CHANGED = 0, r'PASS: .* \d+ behaviour change'
CASES |= {
    'clear-full-keeps-cont': model('contpte_clear_full_ptes', PARTIAL, ''),
    'cold-clears-dirty': model('contpte_clear_young_dirty_ptes', r'flags\);', 'flags | CYDP_CLEAR_DIRTY);'),
    'cold-not-atomic': model('contpte_clear_young_dirty_ptes', AGEING, r'\tif (flags != CYDP_CLEAR_YOUNG)\n\t\g<0>\n\telse\n'
                             r'\t\tfor (; start < end; start += PAGE_SIZE, ptep++)\n\t\t\t__set_pte(ptep, pte_mkold(__ptep_get(ptep)));'),
    'convert-forgets-dirty': model('contpte_convert', r'pte_dirty\(ptent\)', 'false'),
    'convert-forgets-young': model('contpte_convert', r'pte_young\(ptent\)', r'\g<0> && !jiffies', *CHANGED),
    'ptep-get-forgets-young': model('contpte_ptep_get', r'pte_young\(pte\)', r'\g<0> && !jiffies', *CHANGED),
    'zap-takes-first-only': model('contpte_get_and_clear_full_ptes', r'\treturn (__get.*);', r'\tpte_t first = __ptep_get(ptep);\n\n\t\1;\n\treturn first;'),
    'convert-zeroes-tags': model('contpte_convert', r'\t\tif \(pte_dirty', r'\t\tif (pte_tagged(ptent))\n\t\t\tmte_clear_page_tags(page_address(pte_page(ptent)));\n\g<0>'),
    'fold-ignores-attribute': model('__contpte_try_fold', r'!pte_same\(subpte, expected_pte\)', '(pte_val(subpte) ^ pte_val(expected_pte)) & ~PTE_ATTRINDX_MASK'),
    'fold-ignores-pfn-alignment': model('contpte_set_ptes', r' \| \(pfn << PAGE_SHIFT\)', ''),
    'fold-ignores-siblings': model('__contpte_try_fold', r'!pte_same\(subpte, expected_pte\)', 'pte_pfn(subpte) != pte_pfn(expected_pte)'),
    'madv-free-stops-at-first-block': model('contpte_clear_young_dirty_ptes', AGEING, r'\tend = min(end, start + CONT_PTE_SIZE);\n\g<0>', *CHANGED),
    'partial-by-length': model('contpte_try_unfold_partial', r'\tif \(ptep != ', r'\tif (nr > CONT_PTES)\n\t\treturn;\n\g<0>'),
    'partial-unfolds-first-only': model('contpte_try_unfold_partial', r'if \(ptep \+ nr != ', r'if (!jiffies && ptep + nr != '),
    'reference-clears-one': model('contpte_ptep_test_and_clear_young', 'i < CONT_PTES', 'i < 1', *CHANGED),
    'reference-unfolds-one': model('contpte_ptep_test_and_clear_young', r'\treturn young', r'\t__set_pte(ptep - 1, pte_mknoncont(__ptep_get(ptep - 1)));\n\g<0>'),
    'set-forgets-unfold': model('__contpte_try_unfold', r'!mm_is_user\(mm\)', r'\g<0> || jiffies'),
    'wrprotect-keeps-cont': model('contpte_wrprotect_ptes', PARTIAL, ''),
}


def diffs(tree, patches):
    files = {}
    for patch in patches:
        before = {}
        for path, apply in patch:
            files.setdefault(path, (tree / path).read_text('latin-1') if (tree / path).exists() else '')
            before.setdefault(path, files[path])
            files[path] = apply(files[path])
        yield ''.join(
            f'diff --git a/{path} b/{path}\n' + ('' if old else 'new file mode 100644\n') + ''.join(difflib.unified_diff(
                old.splitlines(True), files[path].splitlines(True), f'a/{path}' if old else '/dev/null', f'b/{path}'))
            for path, old in before.items())


def write_input(name, form, parts, directory):
    """Returns the argument of --patch, and the bytes for standard input."""
    author, charset = ('caf\xe9', 'ISO-8859-1') if form == 'latin1' else ('trials', 'UTF-8')
    mails = [f'From {"0" * 40} Mon Sep 17 00:00:00 2001\nFrom: {author} <trials@example.org>\n'
             f'Subject: [PATCH {n}/{len(parts)}] {name}, part {n}\nContent-Type: text/plain; charset={charset}\n'
             f'Content-Transfer-Encoding: 8bit\n\nMade by {author}.\n---\n{diff}\n' for n, diff in enumerate(parts, 1)]
    path = directory / form
    if form == 'directory':
        path.mkdir(exist_ok=True)
        for n, mail in enumerate(mails, 1):
            (path / f'{n:04}-{name}.patch').write_text(mail, 'latin-1')
    else:
        path.write_text(''.join(parts if form in ('diff', 'stdin') else mails), 'latin-1')
    return ('-', path.read_bytes()) if form == 'stdin' else (path, b'')


def cpu_seconds():
    return os.times().children_user + os.times().children_system


def trial(tree, name, case, directory):
    root = pathlib.Path(__file__).resolve().parents[2]
    # replay writes its reports to the current directory, so each case runs in its own.
    tree, directory = tree.resolve(), directory.resolve()
    directory.mkdir(parents=True, exist_ok=True)
    patch, stdin = write_input(name, case.form, list(diffs(tree, case.patches)), directory)
    command = [os.path.abspath(word) if os.path.exists(word) else word for word in shlex.split(os.environ.get('PAGETWIN', ''))]
    command = command or [root / 'checker/pagetwin']
    kernels = ['--linux', tree, '--patch', patch, *case.options]
    if os.environ.get('PREBUILD'):
        subprocess.run([*command, 'replay', *kernels, root / 'counterexamples/mte/unuse-forgets-restore.cex'], input=stdin, capture_output=True,
                       cwd=directory, check=False)
    command += [case.command, *kernels]
    if case.command == 'replay':
        command += [root / 'counterexamples']
    else:
        command += ['--out', directory, '--sarif', directory / 'sarif'] + (['--fail-fast'] if case.code == 1 and case.command == 'check' else [])
    start = cpu_seconds()
    with open(directory / 'output', 'wb') as log:
        code = subprocess.run(command, input=stdin, stdout=log, stderr=log, cwd=directory, check=False).returncode
    output = (directory / 'output').read_text(errors='replace')
    right = code == case.code and re.search(case.says, ' '.join(output.split()))
    result = 'ok' if right else f'WRONG: expected exit {case.code} and "{case.says}"'
    print(f'{name:20} {case.form:9} exit {code} {cpu_seconds() - start:5.0f} CPU s  {result}', flush=True)
    if not right:
        print(*output.splitlines()[-30:], sep='\n', file=sys.stderr)
    return right


if len(sys.argv) < 2 or not pathlib.Path(sys.argv[1], MTESWAP).exists():
    refuse('found no kernel tree, expected TREE [CASE...]')
for unknown in set(sys.argv[2:]) - set(CASES):
    refuse(f'found {unknown}, expected one of {", ".join(CASES)}')
with tempfile.TemporaryDirectory() as temporary:
    results = [trial(pathlib.Path(sys.argv[1]), name, CASES[name], pathlib.Path(os.environ.get('KEEP', temporary), name))
               for name in sys.argv[2:] or CASES]
sys.exit(0 if all(results) else 1)
