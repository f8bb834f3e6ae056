"""Makes the patch that takes back one fix of fixes.tsv, from the trees of Linux 6.12.107 and 6.12.122."""
import collections
import difflib
import re
import sys

import switches


def skip(statement):
    return rf'{statement}[^;]*;', ';'


# Where a hunk mixes several changes, or the function is new: a pattern, and the replacement of its matches.
EDITS = {
    'all-modes': (r'wake_userfault', r'if (userfaultfd_missing(vma)) \g<0>'),
    'anon-lock': (r'vma->anon_vma', 'NULL'),
    'body': (r'(?m)^\{', '{ return;'),
    'dirty': (r'!unfalloc(?= &&)', '0'),
    'f-pos': (r'FMODE_ATOMIC_POS', '0'),
    'forced': (r'(?<=\|\| )shmem_huge_force', '0'),
    'inode': (r'file_inode.*operations', '(file->f_mapping && shmem_mapping(file->f_mapping))'),
    'late-rmap': (r'flush_needed(?=\) \{)', '0'),
    'late-unlock': skip(r'spin_unlock(?=.*\s*out:)'),
    'length': (r'(?<=return )move_hugetlb', r'(int)\g<0>'),
    'mapped': (r'!folio_mapped\S*', '1'),
    'markers': (r'non_swap_entry\(\w+\)', '0'),
    'merge-warning': skip(r'VM_WARN_ON_ONCE'),
    'merged-source': (r'\w+->vm_start == ', r'new_vma != vma && \g<0>'),
    'offset': skip(r'\w+->vm_pgoff = '),
    'pmd-dirty': skip(r'folio_mark_dirty'),
    'pool-size': (r'!adjust_surplus', '1'),
    'rollback': (r'(?<=\()unfalloc(?= \|\|)', '0'),
    'seals': (r'SHMEM_I.*seals', '0'),
    'self-merge': (r'(?<=&& )keep_source', '0'),
    'sharing': (r'want_pmd_share\(.*?\)', '0'),
    'surplus': skip(r'adjust_surplus = true'),
    'truncated': (r'\w+->mapping != [\w>-]+', '0'),
    'uffd-merge': (r'vma_has_uffd\w+\(\w+\)', '0'),
    'uffd-wp': (r'pte_uffd_wp\(\w+\)', '0'),
    'uptodate': (r'folio_test_uptodate\(\w+\)', '1'),
    'vma-lock': skip(r'vma_start_write'),
    'workingset': skip(r'mapping_set_update'),
}


def read(path):
    """The file without comments, each line in its place."""
    if not path.is_file():
        sys.exit(f'{path}: found no file, expected a source file of Linux')
    return re.sub(r'(?s)("(?:\\.|[^"\\\n])*")|[ \t]*/\*.*?\*/', lambda m: m[1] or '\n' * m[0].count('\n'), path.read_text())


def definition(text, name):
    """A function's lines that are not blank, as (number, text)."""
    match = switches.find_function(text, name) or re.search(rf'(?ms)^SYSCALL_DEFINE\d\({name},.*?^}}', text)
    if not match:
        sys.exit(f'found no function {name}, expected the code of Linux 6.12.107 and 6.12.122')
    before, lines = text[:match.start()].split('\n')[:-1], match[0].split('\n')
    if re.fullmatch(r'\w[\w *]*', before[-1]):  # the return type has its own line
        lines.insert(0, before.pop())
    return [(number, line) for number, line in enumerate(lines, len(before) + 1) if line.strip()]


def texts(lines):
    return [line for _, line in lines]


def hunks(old, new):
    return [hunk for kind, *hunk in difflib.SequenceMatcher(None, old, new, False).get_opcodes() if kind != 'equal']


def reverted(old, new, parts):
    """The lines of a function without the fix. Parts are described in fixes.tsv."""
    lines, changes = list(new), hunks(old, new)
    ordinals = range(1, len(changes) + 1) if parts == ['all'] else sorted(int(part) for part in parts if part.isdigit())
    if max(ordinals, default=0) > len(changes):
        sys.exit(f'{new[0]}: found {len(changes)} hunks, expected at least {max(ordinals)}')
    for old_start, old_end, start, end in (changes[ordinal - 1] for ordinal in reversed(ordinals)):
        lines[start:end] = old[old_start:old_end]
    text = '\n'.join(lines)
    for pattern, replacement in (EDITS[part] for part in parts if part in EDITS):
        text, count = re.subn(pattern, replacement, text)
        if not count:
            sys.exit(f'{new[0]}: found no {pattern}, expected the code of Linux 6.12.122')
    return text.split('\n')


def removed_functions(old, new):
    names = set(re.findall(r'(?m)^\w[\w *]*[ *](\w+)\([^;{]*\n\{', old)) - set(re.findall(r'\w+', new))
    return {name: re.sub(r'^(?!static)', 'static ', '\n'.join(texts(definition(old, name)))) for name in names}


def unfixed(old, new, functions, removed):
    """The lines of the file `new` without the fix. Other lines keep their comments, so the patch is as small as the fix."""
    old_code, code, lines = read(old), read(new), new.read_text().split('\n')
    helpers = {}
    for function, name in sorted(((definition(code, name), name) for name in functions), reverse=True):
        parts = functions[name]
        before = definition(old_code, name) if set(parts) - set(EDITS) else function
        wanted = reverted(texts(before), texts(function), parts)
        for start, end, wanted_start, wanted_end in reversed(hunks(texts(function), wanted)):
            first = function[start][0] - 1
            lines[first:function[end - 1][0] if end > start else first] = wanted[wanted_start:wanted_end]
        for call in set(re.findall(r'(\w+)\(', ' '.join(wanted))) & set(removed):
            helpers[call] = removed[call]
    # Before the file's first changed function, which was edited last.
    lines[function[0][0] - 1:function[0][0] - 1] = [line for name in sorted(helpers) for line in helpers[name].split('\n')]
    return lines


def patch(old, new, changes):
    """`changes` is that column of fixes.tsv."""
    files = collections.defaultdict(dict)
    for change in changes.split():
        file, function, parts = f'{change}:all'.split(':')[:3]
        files[file][function] = parts.split(',')
    removed = {name: code for file in files for name, code in removed_functions(read(old / file), read(new / file)).items()}
    return ''.join(line for file, functions in files.items() for line in difflib.unified_diff(
        (new / file).read_text().splitlines(True), '\n'.join(unfixed(old / file, new / file, functions, removed)).splitlines(True),
        f'a/{file}', f'b/{file}'))
