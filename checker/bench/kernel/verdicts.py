#!/usr/bin/env python3
"""Gives each mutant of mutants.tsv, or each fix of fixes.tsv taken back, to `check --linux --fail-fast` as a patch of its own.

Prints the number, what became of it, the CPU seconds, the commit of pagetwin and the reason. Without numbers it takes all fixes, or all
mutants that are classed as visible or leaking. TREE is Linux 6.12.122, and is not modified.
  PAGETWIN  the command. Default: checker/pagetwin.
"""
import argparse
import difflib
import json
import os
import random
import re
import shlex
import subprocess
import tempfile
from pathlib import Path

import mutate
import unfix

HERE = Path(__file__).resolve().parent
FOUND_BY_90AA1BE7 = set('10 19 20 24 32 36 52 59 75 81 85 89 90 94 100 104 106 114 115 119 130'.split())


def mutant(tree, mutation):
    file, line, kind = re.fullmatch(r'(\S+):(\d+) \w+: (.*)', mutation).groups()
    old = (tree / file).read_text()
    site = next(site for site in mutate.sites(file, old) if site.line == int(line) and site.kind == kind)
    code = old[site.start:site.end]
    new = old[:site.start] + (f'(!{code})' if kind == mutate.NEGATED else '(void)0') + old[site.end:]
    return ''.join(difflib.unified_diff(old.splitlines(True), new.splitlines(True), f'a/{file}', f'b/{file}'))


def verdict(tree, diff, directory):
    command = shlex.split(os.environ.get('PAGETWIN', '')) or [HERE.parent.parent / 'pagetwin']
    run = subprocess.run([*command, 'check', '--linux', tree, '--patch', '-', '--fail-fast', '--threads', '1', '--json',
                          '--out', directory],
                         input=diff, capture_output=True, text=True, check=False)
    if not run.stdout:
        return f'exit {run.returncode}', run.stderr.strip().splitlines()[-1]
    (directory / 'report.json').write_text(run.stdout)
    report = json.loads(run.stdout)
    changes = [change for change in report.get('exploration', {}).get('behaviourChanges', []) if change['ranPatch']]
    if run.returncode == 1:
        return 'failed', report['because']
    if changes:
        return 'changed', '; '.join(change['observable'] for change in changes)
    return ('inconclusive', report['because']) if run.returncode else ('missed', 'PASS')


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('tree', type=Path)
    parser.add_argument('numbers', nargs='*')
    parser.add_argument('--fixes', type=Path, metavar='OLD', help='take back fixes; OLD is the tree of Linux 6.12.107')
    parser.add_argument('--tuning', action='store_true', help='only the fixes on which the search was tuned')
    parser.add_argument('--keep', type=Path, help='a directory for the reports. They may hold security bugs')
    options = parser.parse_intermixed_args()
    table = 'fixes.tsv' if options.fixes else 'mutants.tsv'
    rows = {row[0]: row for row in (line.split('\t') for line in (HERE / table).read_text().splitlines() if line[0] != '#')}
    for unknown in set(options.numbers) - set(rows):
        parser.error(f'found {unknown}, expected a number of {table}')
    numbers = options.numbers or [row[0] for row in rows.values() if options.fixes or row[2] in ('visible', 'leak')]
    commit = subprocess.run(['git', '-C', HERE, 'describe', '--always', '--dirty', '--abbrev=8'], capture_output=True, text=True, check=False).stdout.strip()
    with tempfile.TemporaryDirectory() as temporary:
        for number in (number for number in numbers if not options.tuning or number in tuning_set(rows)):
            directory = (options.keep or Path(temporary)) / number
            directory.mkdir(parents=True, exist_ok=True)
            diff = unfix.patch(options.fixes, options.tree, rows[number][3]) if options.fixes else mutant(options.tree, rows[number][1])
            start = sum(os.times()[2:4])
            result, why = verdict(options.tree, diff, directory)
            print(number, result, round(sum(os.times()[2:4]) - start), commit, why, sep='\t', flush=True)


def tuning_set(numbers):
    """Thirty are drawn. The others are there so that the search loses nothing that the random one found."""
    return set(random.Random(1).sample(list(numbers), 30)) | FOUND_BY_90AA1BE7


if __name__ == '__main__':
    main()
