#!/usr/bin/env python3
"""tables.py DIR: writes those tables of README.md whose outputs are in DIR. The page names each file and its command."""
import collections
import pathlib
import re
import sys

import verdicts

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
    listed, needs, ran = by_number(HERE / 'fixes.tsv'), by_number(HERE / 'needs.tsv'), by_number(results / 'fixes')
    commits = {row[2] for row in ran.values()}
    if len(commits) != 1 or set(ran) != set(listed):
        sys.exit(f'{results / "fixes"}: found {len(ran)} fixes from {len(commits)} commits, expected {len(listed)} from one')
    failed, changed = ({number for number, row in ran.items() if row[0] == result} for result in ('failed', 'changed'))
    need = {number: row[0].split(';')[0] for number, row in needs.items()}
    tuned = verdicts.tuning_set(listed)
    groups = {'all': set(listed), 'a program loses or misreads its own data': {number for number, row in listed.items() if row[3] == 'yes'},
              'races that 90aa1be7 missed': {number for number in listed if need[number] == 'race'} - verdicts.FOUND_BY_90AA1BE7,
              'found by 90aa1be7': verdicts.FOUND_BY_90AA1BE7, 'tuned on': tuned, 'not tuned on': set(listed) - tuned}
    yield '## Real fixes'
    yield f'From commit {commits.pop()}. Each fix was taken back alone, and checked once. A behaviour change counts if its program runs the reverted lines.'
    yield table(['fixes', 'FAIL', 'only a behaviour change', 'either'], [
        [name, share(failed, numbers), len(changed & numbers), share(failed | changed, numbers)] for name, numbers in groups.items()])
    missed = [number for number in listed if number not in failed | changed]
    yield table(['class of a miss', 'fixes', 'of those, INCONCLUSIVE'], [
        [name, count, sum(need[number] == name and ran[number][0] != 'missed' for number in missed)]
        for name, count in collections.Counter(need[number] for number in missed).most_common()])
    texts = {'failed': '**FAIL**', 'changed': '**behaviour change**', 'missed': 'missed: {}'}
    yield table(['', 'fixed in', 'title', 'own data', 'result', 'CPU s'], [
        [number, version, f'`{title}`', own_data, texts.get(ran[number][0], 'missed, INCONCLUSIVE: {}').format(need[number]), ran[number][1]]
        for number, (version, title, _, own_data) in listed.items()])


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
page, results = HERE / 'README.md', pathlib.Path(sys.argv[1])
prose, tables = page.read_text().split(MARK)
sections = {text.split('\n')[0]: text.strip() for text in re.split(r'(?m)^(?=## )', tables) if text.strip()}
for section, name in (coverage, 'guided'), (mutants, 'mutants'), (fixes, 'fixes'):
    if (results / name).exists():
        parts = list(section(results))
        sections[parts[0]] = '\n\n'.join(parts)
page.write_text(prose + MARK + '\n' + '\n\n'.join(sections.values()) + '\n')
