#!/usr/bin/env python3
"""Put mechanical mutants into a copy of Linux, each behind its switch, and list them.

They are drawn uniformly from the statements and the conditions of `if` and `while` that start on a line that ran.
Left out: declarations, assertions, logging, trace points, __init code, and the `return` that ends a function.
"""
import argparse
import collections
import random
import re
from pathlib import Path

import switches

FILES = r'mm/[\w-]+\.c|arch/arm64/(mm/(mteswap|contpte|copypage)|kernel/mte)\.c'
NOT_CODE = r'''(?ms)/\*.*?\*/|//[^\n]*|"(\\.|[^"\\])*"|'(\\.|[^'\\])*'|^[ \t]*#(\\\n|[^\n])*'''
FUNCTION = r'(?ms)^(?P<head>\w[^;{}]*\))\s*\{$(?P<body>.*?)^}'
DECLARATION = r'(?!return\b|goto\b)\w+[\s*]+\w|\w+ \(\*|[A-Z_]*(DEFINE|DECLARE|LIST_HEAD|_STATE|_ITERATOR)\w*(?<!INIT_LIST_HEAD)\(|guard\('
DIAGNOSTIC = r'\b(\w*(BUG|WARN|assert|ASSERT|lockdep)\w*|might_\w+|printk\w*|pr_\w+|dump_\w+|trace_\w+)\('
DROPPED, NEGATED = 'statement dropped', 'condition negated'
Site = collections.namedtuple('Site', 'file line function kind start end')


def lines_run(lcov, files=FILES):
    lines = collections.defaultdict(set)
    for file, record in re.findall(r'(?ms)^SF:(\S+)(.*?)^end_of_record', lcov.read_text()):
        if re.fullmatch(files, file):
            lines[file].update(map(int, re.findall(r'(?m)^DA:(\d+),[1-9]', record)))
    return lines


def closing(code, start):
    """The position after the bracket that closes the one at start."""
    depth = 0
    for bracket in re.compile(r'[(){}]').finditer(code, start):
        depth += 1 if bracket[0] in '({' else -1
        if not depth:
            return bracket.end()
    return len(code)


def mutations(code, at, end):
    """Yield the kind, start and end of each possible mutation of a function's body."""
    between = re.compile(r'([\s{};]|(else|do|fallthrough)\b|case\b[^:]*:|\w+:)*')
    while (start := between.match(code, at).end()) < end:
        if head := re.compile(r'(if|while|for|switch|scoped_guard|\w*for_?each\w*|for_next\w*)\s*(?=\()').match(code, start):
            at = closing(code, head.end())
            if head[1] in ('if', 'while'):
                yield NEGATED, head.end(), at
            continue
        at = start
        while at < end and code[at] != ';':
            at = closing(code, at) if code[at] in '({' else at + 1
        last_return = re.match(r'return\b', code[start:at]) and not code[at + 1:end].strip()
        if not last_return and not re.match(DECLARATION, code[start:at]):
            yield DROPPED, start, at


def sites(file, text):
    code = re.sub(NOT_CODE, lambda match: re.sub('.', ' ', match[0]), text)
    for function in re.finditer(FUNCTION, code):
        if not re.search(r'\b__(mem)?init\b', function['head']):
            name = re.search(r'(?:SYSCALL_DEFINE\d\()?(\w+)\s*[(,]', function['head'])[1]
            for kind, start, end in mutations(code, *function.span('body')):
                if not re.search(DIAGNOSTIC, code[start:end]):
                    yield Site(file, code.count('\n', 0, start) + 1, name, kind, start, end)


def mutated(text, site, number):
    old = text[site.start:site.end]
    new = f'(seeded({number}) ^ !!{old})' if site.kind == NEGATED else f'if (seeded({number})) {{}} else {old}'
    return text[:site.start] + new + text[site.end:]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('tree', type=Path)
    parser.add_argument('lcov', type=Path, help='line coverage, with paths relative to the tree')
    parser.add_argument('seed', type=int)
    parser.add_argument('count', type=int, nargs='?', default=100)
    options = parser.parse_args()
    lines = lines_run(options.lcov)
    texts = {file: (options.tree / file).read_text() for file in sorted(lines)}
    if any(switches.DECLARATION in text for text in texts.values()):
        parser.error(f'{options.tree}: found switches, expected an unchanged copy of Linux')
    candidates = [site for file, text in texts.items() for site in sites(file, text) if site.line in lines[file]]
    if not 0 < options.count <= min(len(candidates), switches.LIMIT):
        parser.error(f'count: found {options.count}, expected 1 to {switches.LIMIT}, '
                     f'and at most the {len(candidates)} candidates of {options.lcov}')
    # Numbered as drawn, so that the first N are a uniform sample too.
    drawn = {site: number for number, site in enumerate(random.Random(options.seed).sample(candidates, options.count), 1)}
    for site in sorted(drawn, key=lambda site: -site.start):
        texts[site.file] = mutated(texts[site.file], site, drawn[site])
    switches.add_parameter(options.tree)
    for site, number in drawn.items():
        switches.write(options.tree / site.file, switches.declared(texts[site.file]))
        print(number, f'{site.file}:{site.line} {site.function}: {site.kind}', 'switched', sep='\t')


if __name__ == '__main__':
    main()
