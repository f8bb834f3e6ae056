"""Reverts a fix by comparing functions with an older tree, since Debian's packages have no commits."""
import collections
import difflib
import re

import csource
from cases import BadInput


def definition(code, name):
    """A function's lines that are not blank, as (number, text)."""
    match = csource.find_function(code, name)
    before, lines = code[:match.start()].split('\n')[:-1], match[0].split('\n')
    if before and re.fullmatch(r'\w[\w *]*', before[-1]):  # The return type has its own line.
        lines.insert(0, before.pop())
    return [(number, line) for number, line in enumerate(lines, len(before) + 1) if line.strip()]


def texts(lines):
    return [line for _, line in lines]


def hunks(old, new):
    return [hunk for kind, *hunk in difflib.SequenceMatcher(None, old, new, False).get_opcodes() if kind != 'equal']


def revert_function(old_code, name, fixed, parts):
    """The lines of a function without the fix."""
    lines = list(fixed)
    ordinals = sorted(part for part in parts if isinstance(part, int))
    if ordinals or not parts:
        old = texts(definition(old_code, name))
        changes = hunks(old, fixed)
        if len(changes) < max(ordinals, default=1):
            raise BadInput(f'{name}: found {len(changes)} hunks, expected at least {max(ordinals, default=1)}')
        for old_start, old_end, start, end in reversed([changes[n - 1] for n in ordinals] or changes):
            lines[start:end] = old[old_start:old_end]
    text = '\n'.join(lines)
    for part in parts:
        match part:
            case [str(pattern), str(replacement)]:
                text, count = re.subn(pattern, replacement, text)
                if not count:
                    raise BadInput(f'{name}: found no {pattern}, expected a match')
            case _ if part not in ordinals or part < 1:
                raise BadInput(f"{name}: found {part!r}, expected a hunk's ordinal or [PATTERN, REPLACEMENT]")
    return text.split('\n')


def removed_functions(old_code, code):
    names = set(re.findall(r'(?m)^\w[\w *]*[ *](\w+)\([^;{]*\n\{', old_code)) - set(re.findall(r'\w+', code))
    return {name: re.sub(r'^(?!static)', 'static ', '\n'.join(texts(definition(old_code, name)))) for name in names}


def revert_file(old_code, text, functions, removed):
    """Other lines keep their comments, so the patch is as small as the fix."""
    code, lines, called = csource.uncommented(text), text.split('\n'), set()
    definitions = sorted((definition(code, name), name) for name in functions)
    for function, name in reversed(definitions):
        wanted = revert_function(old_code, name, texts(function), functions[name])
        for start, end, wanted_start, wanted_end in reversed(hunks(texts(function), wanted)):
            first = function[start][0] - 1
            lines[first:function[end - 1][0] if end > start else first] = wanted[wanted_start:wanted_end]
        called.update(re.findall(r'(\w+)\(', ' '.join(wanted)))
    # Removed functions that the old code calls go before the first changed function.
    top = min(function[0][0] for function, _ in definitions) - 1
    lines[top:top] = [removed[name] for name in sorted(called & set(removed))]
    return '\n'.join(lines)


def revert(old_tree, current, edits):
    """The new text of each file. `current` gives a file's text, and `edits` are (file, function, parts)."""
    files = collections.defaultdict(dict)
    for file, function, parts in edits:
        files[file][function] = parts
    old = {file: csource.uncommented(csource.read(old_tree / file)) for file in files}
    removed = {}
    for file in files:
        removed |= removed_functions(old[file], csource.uncommented(current(file)))
    return {file: revert_file(old[file], current(file), functions, removed) for file, functions in files.items()}
