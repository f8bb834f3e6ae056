#!/usr/bin/env python3
"""unfix.py OLD NEW TREE: takes back the fixes of fixes.tsv, and prints the number, title, status and lines of each.

OLD is Linux 6.12.107, NEW is 6.12.122, and TREE is a copy of NEW, which may be made of hard links. The boot parameter
seeded_bug=LIST chooses the fixes to go without. A function gets a variant NAME_without_N for each subset of its fixes, and
calls the right one on entry. Line numbers in warnings and debug information remain those of NEW.
"""
import collections
import difflib
import itertools
import pathlib
import re
import sys

import switches


def skip(statement):
    return rf'{statement}[^;]*;', r'do { if (!UNFIXED) \g<0> } while (0);'


def instead(expression, other):
    return expression, rf'(UNFIXED ? ({other}) : (\g<0>))'


# Where a hunk mixes several changes, or the function is new: a pattern, and the replacement of its matches.
EDITS = {
    'all-modes': (r'wake_userfault', r'if (!UNFIXED || userfaultfd_missing(vma)) \g<0>'),
    'anon-lock': instead(r'vma->anon_vma', 'NULL'),
    'body': (r'(?m)^\{', '{ if (UNFIXED) return;'),
    'dirty': instead(r'!unfalloc(?= &&)', '0'),
    'f-pos': instead(r'FMODE_ATOMIC_POS', '0'),
    'forced': instead(r'(?<=\|\| )shmem_huge_force', '0'),
    'inode': instead(r'file_inode.*operations', 'file->f_mapping && shmem_mapping(file->f_mapping)'),
    'late-rmap': instead(r'flush_needed(?=\) \{)', '0'),
    'late-unlock': skip(r'spin_unlock(?=.*\s*out:)'),
    'length': (r'return (move_hugetlb[^;]*;)', r'{ long moved = \1 return UNFIXED ? (int)moved : moved; }'),
    'mapped': instead(r'!folio_mapped\S*', '1'),
    'markers': instead(r'non_swap_entry\(\w+\)', '0'),
    'merge-warning': skip(r'VM_WARN_ON_ONCE'),
    'merged-source': (r'\w+->vm_start == ', r'!(UNFIXED && new_vma == vma) && \g<0>'),
    'offset': skip(r'\w+->vm_pgoff = '),
    'pmd-dirty': skip(r'folio_mark_dirty'),
    'pool-size': instead(r'!adjust_surplus', '1'),
    'rollback': instead(r'(?<=\()unfalloc(?= \|\|)', '0'),
    'seals': instead(r'SHMEM_I.*seals', '0'),
    'self-merge': instead(r'(?<=&& )keep_source', '0'),
    'sharing': instead(r'want_pmd_share\(.*?\)', '0'),
    'surplus': skip(r'adjust_surplus = true'),
    'truncated': instead(r'\w+->mapping != [\w>-]+', '0'),
    'uffd-merge': instead(r'vma_has_uffd\w+\(\w+\)', '0'),
    'uffd-wp': instead(r'pte_uffd_wp\(\w+\)', '0'),
    'uptodate': instead(r'folio_test_uptodate\(\w+\)', '1'),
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


def chosen_hunks(old, new, parts):
    hunks = [hunk for kind, *hunk in difflib.SequenceMatcher(None, texts(old), texts(new), False).get_opcodes() if kind != 'equal']
    ordinals = {int(part) for part in parts if part.isdigit()}
    if max(ordinals, default=1) > len(hunks):
        sys.exit(f'{new[0][1]}: found {len(hunks)} hunks, expected at least {max(ordinals, default=1)}')
    return [hunk for ordinal, hunk in enumerate(hunks, 1) if 'all' in parts or ordinal in ordinals]


def revert(old, new, parts):
    lines = list(new)
    for old_start, old_end, start, end in reversed(chosen_hunks(old, new, parts)):
        lines[start:end] = [(new[start][0], line) for line in texts(old[old_start:old_end])]
    return lines


def places(old_text, new_text, name, parts):
    """FIRST:LAST of each change, with a line of context."""
    new = definition(new_text, name)
    text = '\n'.join(texts(new))
    spans = [hunk[2:] for hunk in chosen_hunks(definition(old_text, name), new, parts)] if set(parts) - set(EDITS) else []
    spans += [(text.count('\n', 0, match.start()), text.count('\n', 0, match.end()) + 1)
              for part in parts if part in EDITS for match in re.finditer(EDITS[part][0], text)]
    return [f'{new[max(start - 1, 0)][0]}:{new[min(end, len(new) - 1)][0]}' for start, end in spans]


def render(lines, fixes):
    """The signature and the body, with the named edits made and the lines numbered."""
    text = '\n'.join(texts(lines))
    for fix, parts in fixes.items():
        for pattern, replacement in (EDITS[part] for part in parts if part in EDITS):
            text, count = re.subn(pattern, replacement.replace('UNFIXED', f'seeded({fix})'), text)
            if not count:
                sys.exit(f'fix {fix}: found no {pattern}, expected the code of Linux 6.12.122')
    signature, body = text.split('\n{', 1)
    body = body.split('\n')
    return signature, ''.join(f'\n#line {number}\n{line}' for (number, _), line in zip(lines[-len(body):], body))


def static(code):
    return code if code.startswith('static') else 'static ' + code


def switch(name, old_text, new, fixes):
    """The variants of a function, then the function itself."""
    signature, body = render(new, fixes)
    arguments = ', '.join(re.findall(r'(\w+)[,)]', signature.replace('(void)', '')))
    with_hunks = [fix for fix, parts in fixes.items() if set(parts) - set(EDITS)]
    start, variants, calls = f'#line {new[0][0]}\n', '', ''
    for size in range(len(with_hunks), 0, -1):  # largest first, since the first subset that is on wins
        for subset in itertools.combinations(with_hunks, size):
            variant = '_'.join((name, 'without', *subset))
            head, rest = render(revert(definition(old_text, name), new, [part for fix in subset for part in fixes[fix]]), fixes)
            variants += f'{start}{static(head).replace(name + "(", variant + "(")} {{{rest}\n'
            calls += f' if ({" && ".join(f"seeded({fix})" for fix in subset)}) return {variant}({arguments});'
    return f'{variants}{start}{signature} {{{calls}{body}'


def removed_functions(old, new):
    names = set(re.findall(r'(?m)^\w[\w *]*[ *](\w+)\([^;{]*\n\{', old)) - set(re.findall(r'\w+', new))
    return {name: static('\n'.join(texts(definition(old, name)))) + '\n' for name in sorted(names)}


def unfix(old, new, functions, removed):
    lines, missing = new.split('\n'), dict(removed)
    result, done = ['#ifndef SEEDED', '#define SEEDED', switches.DECLARATION, '#endif', '#line 1'], 0
    for function, name in sorted((definition(new, name), name) for name in functions):
        code = switch(name, old, function, functions[name])
        helpers = [missing.pop(call) for call in re.findall(r'(\w+)\(', code) if call in missing]
        result += [*lines[done:function[0][0] - 1], *helpers, code]
        done = function[-1][0]
    return '\n'.join(result + lines[done:])


def main(old, new, tree):
    table = pathlib.Path(__file__).with_name('fixes.tsv').read_text()
    rows = [line.split('\t') for line in table.splitlines() if not line.startswith('#')]
    files = collections.defaultdict(dict)
    for number, _, _, changes, _, status in rows:
        for change in changes.split() if status == 'switched' else []:
            file, function, parts = f'{change}:all'.split(':')[:3]
            files[file].setdefault(function, {})[number] = parts.split(',')
    sources = {file: (read(old / file), read(new / file)) for file in files}
    removed = {name: code for pair in sources.values() for name, code in removed_functions(*pair).items()}
    for file, functions in files.items():
        switches.write(tree / file, unfix(*sources[file], functions, removed))
    switches.add_parameter(tree)
    for number, _, title, _, _, status in rows:
        lines = [f'{file}:{place}' for file, functions in files.items() for name, fixes in functions.items() if number in fixes
                 for place in places(*sources[file], name, fixes[number])]
        print(number, title, status, ' '.join(lines), sep='\t')


if __name__ == '__main__':
    if len(sys.argv) != 4:
        sys.exit('usage: unfix.py OLD NEW TREE')
    main(*map(pathlib.Path, sys.argv[1:]))
