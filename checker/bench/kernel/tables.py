#!/usr/bin/env python3
"""tables.py DIR: writes the tables of README.md from the outputs in DIR. The page names each file and its command."""
import collections
import pathlib
import sys

HERE = pathlib.Path(__file__).parent
MARK = '<!-- tables.py writes the rest. -->\n'
FILES = 'memory rmap swapfile mremap madvise migrate mteswap contpte huge_memory shmem userfaultfd'.split()


def rows(path):
    return [line.split('\t') for line in path.read_text().splitlines() if line[:1].isdigit() and '\t' in line]


def by_number(path):
    return {number: rest for number, *rest in rows(path)}


def found_in(run):
    return {number: row for number, row in run.items() if row[1] != 'missed'}


def joined(results, first, second):
    """The second run searched again for some that the first had missed. The seconds add up."""
    earlier = by_number(results / first)
    return earlier | {number: [int(earlier[number][0]) + int(seconds), title] for number, (seconds, title) in by_number(results / second).items()}


def table(heading, body):
    return '\n'.join('| ' + ' | '.join(map(str, row)) + ' |' for row in [heading, ['---'] * len(heading), *body])


def share(found, numbers):
    count = len(set(found) & set(numbers))
    return f'{count} of {len(numbers)} ({100 * count // len(numbers)} %)'


def fixes(results):
    listed, needs = by_number(HERE / 'fixes.tsv'), by_number(HERE / 'needs.tsv')
    unaimed, peers = found_in(by_number(results / 'fixes')), by_number(results / 'peers-fixes')
    found = found_in(joined(results, 'fixes', 'aimed'))
    aimed = by_number(results / 'aimed')
    own = [number for number, row in listed.items() if row[3] == 'yes']
    yield '## Real fixes'
    yield (f'pagetwin finds **{share(found, listed)}**. Of those by which a program loses or misreads its own\n'
           f'data it finds {share(found, own)}. The peers together find {len(peers)}.\n'
           f'{len(unaimed)} were found with no hint, and {len(found) - len(unaimed)} among the {len(aimed)} at whose lines the search was then aimed.')
    reasons = collections.Counter(needs[number][0].split(';')[0] for number in listed if number not in found)
    yield table(['reason for a miss', 'fixes'], reasons.most_common())
    yield table(['', 'fixed in', 'title', 'own data', 'result'], [
        [number, version, f'`{title}`', own_data,
         (f'**found** after {found[number][0]} s' if number in found else 'missed: ' + (needs[number][0] if status == 'switched' else status))
         + (' (aimed)' if number in aimed else '')]
        for number, (version, title, _, own_data, status) in listed.items()])


def mutants(results):
    yield '## Mutants'
    listed, ran = by_number(HERE / 'mutants.tsv'), joined(results, 'mutants', 'survivors')
    found, peers = found_in(ran), by_number(results / 'peers-mutants')
    harmful = [number for number, row in listed.items() if row[1] in ('visible', 'leak')]
    sample = [number for number in harmful if int(number) <= 20]
    yield (f'Of the mutants that a program can see or that leak, pagetwin kills **{share(found, harmful)}**.\n'
           f'Among the first 20 it kills {share(found, sample)}, and the peers {share(peers, sample)}, failed boots included.')
    yield table(['', 'not killed', 'CPU s', 'class', 'effect'], [
        [number, f'`{mutation}`', ran.get(number, ['not run'])[0], kind, effect]
        for number, (mutation, kind, effect) in listed.items() if number not in found])


def coverage(results):
    runs = {}
    for name in 'guided', 'unguided':
        for seconds, file, ran, lines in rows(results / name):
            runs.setdefault(name, {}).setdefault(seconds, {})[file] = int(ran), int(lines)
    yield '## Line coverage'
    for name in 'guided', 'unguided':
        totals = [f'{sum(ran for ran, _ in files.values()):,} after {seconds} s' for seconds, files in runs.get(name, {}).items()]
        yield f'Lines of mm that ran, {name}: {"; ".join(totals)}.'
    for seconds, files in list(runs.get('guided', {}).items())[-1:]:
        yield table(['file', f'% after {seconds} CPU s'], [
            [f'`{file}`', 100 * ran // lines]
            for file, (ran, lines) in files.items() if pathlib.Path(file).stem in FILES])


if len(sys.argv) != 2:
    print(__doc__, file=sys.stderr)
    sys.exit(2)
page = HERE / 'README.md'
parts = [part for section in (coverage, mutants, fixes) for part in section(pathlib.Path(sys.argv[1]))]
page.write_text(page.read_text().split(MARK)[0] + MARK + '\n' + '\n\n'.join(parts) + '\n')
