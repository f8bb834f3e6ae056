#!/usr/bin/env python3
"""Gives each mutant of mutants.tsv to `check --linux --fail-fast` as a patch of its own, and prints what became of it.

Without numbers it takes all that are classed as visible or leaking. TREE is Linux 6.12.122, and is not modified.
  PAGETWIN  the command. Default: checker/pagetwin.
"""
import argparse
import difflib
import json
import os
import re
import shlex
import subprocess
import tempfile
from pathlib import Path

import mutate

HERE = Path(__file__).resolve().parent


def patch(tree, mutation):
    file, line, kind = re.fullmatch(r'(\S+):(\d+) \w+: (.*)', mutation).groups()
    old = (tree / file).read_text()
    site = next(site for site in mutate.sites(file, old) if site.line == int(line) and site.kind == kind)
    code = old[site.start:site.end]
    new = old[:site.start] + (f'(!{code})' if kind == mutate.NEGATED else '(void)0') + old[site.end:]
    return ''.join(difflib.unified_diff(old.splitlines(True), new.splitlines(True), f'a/{file}', f'b/{file}'))


def verdict(tree, diff, directory):
    command = shlex.split(os.environ.get('PAGETWIN', '')) or [HERE.parent.parent / 'pagetwin']
    run = subprocess.run([*command, 'check', '--linux', tree, '--patch', '-', '--fail-fast', '--json', '--out', directory],
                         input=diff, capture_output=True, text=True, check=False)
    if not run.stdout:
        return f'exit {run.returncode}', run.stderr.strip().splitlines()[-1]
    (directory / 'report.json').write_text(run.stdout)
    report = json.loads(run.stdout)
    changes = report.get('exploration', {}).get('behaviourChanges', [])
    if run.returncode == 1:
        return 'failed', report['because']
    if changes:
        return 'changed', '; '.join(change['observable'] for change in changes)
    return 'missed', report['because'] if run.returncode else 'PASS'


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('tree', type=Path)
    parser.add_argument('numbers', nargs='*')
    parser.add_argument('--keep', type=Path, help='a directory for the reports')
    options = parser.parse_args()
    rows = {row[0]: row for row in (line.split('\t') for line in (HERE / 'mutants.tsv').read_text().splitlines() if line[0] != '#')}
    for unknown in set(options.numbers) - set(rows):
        parser.error(f'found {unknown}, expected a number of mutants.tsv')
    with tempfile.TemporaryDirectory() as temporary:
        for number in options.numbers or [row[0] for row in rows.values() if row[2] in ('visible', 'leak')]:
            directory = (options.keep or Path(temporary)) / number
            directory.mkdir(parents=True, exist_ok=True)
            start = sum(os.times()[2:4])
            result, why = verdict(options.tree, patch(options.tree, rows[number][1]), directory)
            print(number, rows[number][1], result, round(sum(os.times()[2:4]) - start), why, sep='\t', flush=True)


if __name__ == '__main__':
    main()
