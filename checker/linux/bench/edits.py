"""Turns the edits of a case into a patch series. The tree is only read."""
import collections
import difflib
import hashlib
import itertools
import re

import csource
import revert
from cases import BadInput

# One diff for each patch, and the final text of each changed file.
Series = collections.namedtuple('Series', 'diffs files')


def substitute(text, function, pattern, replacement, count=1):
    start, end = csource.find_function(text, function).span() if function else (0, len(text))
    changed, matches = re.subn(pattern, replacement, text[start:end], count=count)
    if not matches:
        raise BadInput(f'found no {pattern} in {function or "the file"}, expected a match')
    return text[:start] + changed + text[end:]


def splice(text, function, offset, length, replacement):
    start, end = csource.find_function(text, function).span()
    if not 0 <= offset <= offset + length <= end - start:
        raise BadInput(f'found {length} characters at {offset}, expected them within the {end - start} of {function}')
    match = re.compile('(?s).*').match(text, start + offset, start + offset + length)
    return text[:match.start()] + match.expand(replacement) + text[match.end():]


def filler(caller, count):
    """Functions of eleven lines each. All run, in chains of ten, and their caller warns."""
    steps = ''.join(f'static noinline void step{n}(u8 *tags)\n{{\n' + f'\tbarrier_data(tags + {n});\n' * 6
                    + (f'\tstep{n - 1}(tags);\n' if n % 10 else '\tbarrier();\n') + '}\n\n' for n in range(count))
    calls = ''.join(f'\tstep{n}(tags);\n' for n in range(9, count, 10))
    return f'{steps}void {caller}(void *tags)\n{{\n{calls}\tWARN_ON(tags);\n}}\n'


def edited(text, operation, arguments):
    match operation, *arguments:
        case 'sub', str(function), str(pattern), str(replacement):
            return substitute(text, function, pattern, replacement)
        case 'sub-all', str(function), str(pattern), str(replacement):
            return substitute(text, function, pattern, replacement, count=0)
        case 'insert', str(function), str(statement):
            return substitute(text, function, r'\{\n', rf'{{\n\t{statement}\n')
        case 'delete', str(function), str(start):
            return substitute(text, function, rf'\t+{start}[^;]*;\n', '')
        case 'splice', str(function), int(offset), int(length), str(replacement):
            return splice(text, function, offset, length, replacement)
        case 'create' | 'append', str(more):
            return text + more
        case 'filler', str(caller), int(count):
            return text + filler(caller, count)
    raise BadInput(f'found {operation} with {arguments}, expected an edit that the head of cases.toml lists')


def diff(file, old, new):
    head = f'diff --git a/{file} b/{file}\n' + ('' if old else 'new file mode 100644\n')
    return head + ''.join(difflib.unified_diff(
        old.splitlines(True), new.splitlines(True), f'a/{file}' if old else '/dev/null', f'b/{file}'))


def apply_patch(edits, files, tree, old_tree):
    """Updates `files`, and returns the diff."""
    before, reverts = {}, []

    def current(file):
        return files[file] if file in files else csource.read(tree / file)

    def write(file, text):
        if text == current(file):
            raise BadInput(f'{file}: found the same text after the edit, expected a change')
        before.setdefault(file, current(file))
        files[file] = text

    for edit in edits:
        match edit:
            case 'revert', str(file), str(function), *parts:
                reverts.append((file, function, parts))
            case operation, str(file), *arguments:
                if operation == 'create':
                    files[file] = ''
                write(file, edited(current(file), operation, arguments))
            case _:
                raise BadInput(f'found {edit}, expected an operation and a file')
    for file, text in revert.revert(old_tree, current, reverts).items():
        write(file, text)
    return ''.join(diff(file, old, files[file]) for file, old in before.items())


def digest(diffs):
    """Of the added and deleted lines only, so that it holds in any tree where the edit is the same."""
    return hashlib.sha256('\n'.join(re.findall(r'(?m)^[-+].*', ''.join(diffs))).encode()).hexdigest()[:8]


def series(case, tree, old_tree=None):
    files = {}
    groups = itertools.groupby(case.edits, lambda edit: edit == ['next-patch'])
    try:
        diffs = [apply_patch(edits, files, tree, old_tree) for separator, edits in groups if not separator]
    except re.error as error:
        raise BadInput(f'{case.name}: found {error}, expected a regular expression and its replacement')
    except BadInput as error:
        raise BadInput(f'{case.name}: {error}')
    if case.digest not in ('', digest(diffs)):
        raise BadInput(f'{case.name}: found digest {digest(diffs)}, expected {case.digest}: the edit differs here')
    return Series(diffs, files)
