#!/usr/bin/env python3
"""Gives each mutant of mutants.tsv, or each fix of fixes.tsv taken back, to `check --linux --fail-fast` as a patch of its own.

Prints the number, the result, the CPU seconds, the last commit that changed pagetwin itself, and the reason. Without numbers it takes all
fixes, or all mutants that are classed as visible or leaking. TREE is Linux 6.12.122, and is not modified.
  PAGETWIN  the command. Default: checker/pagetwin.
"""
import argparse
import concurrent.futures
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
# All that a verdict depends on.
PRODUCT = [':/*/src/main/*', ':/counterexamples/*.cex', ':/counterexamples/known', ':/checker/pagetwin']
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
        return f'exit {run.returncode}', run.stderr.strip().split('\n')[-1]
    (directory / 'report.json').write_text(run.stdout)
    report = json.loads(run.stdout)
    changes = [change for change in report.get('exploration', {}).get('behaviourChanges', []) if change['ranPatch']]
    if run.returncode == 1:
        return 'failed', report['because']
    if changes:
        # The rows are published, so they quote no call of a program.
        return 'changed', '; '.join(re.sub(r' \([^)]* mm=[^)]*\)', '', change['observable']) for change in changes)
    return ('inconclusive', report['because']) if run.returncode else ('missed', 'PASS')


def measure(tree, diff, directory):
    directory.mkdir(parents=True, exist_ok=True)
    start = sum(os.times()[2:4])
    result, why = verdict(tree, diff, directory)
    return directory.name, result, round(sum(os.times()[2:4]) - start), why


def product_commit():
    def git(*words):
        return subprocess.run(['git', '-C', HERE, *words, '--', *PRODUCT], capture_output=True, text=True, check=False).stdout.strip()
    return git('log', '-1', '--abbrev=8', '--format=%h') + ('-dirty' if git('status', '--porcelain') else '')


def rows_of(path):
    return {row[0]: row for row in (line.split('\t') for line in path.read_text().splitlines() if line[:1].isdigit())}


def build_order(row):
    """A build also compiles the files of the patch before it, and most files after a header."""
    files = re.findall(r'(\S+\.[ch]):', ' '.join(row))
    return any(file.endswith('.h') for file in files), sorted(set(files))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('tree', type=Path)
    parser.add_argument('numbers', nargs='*')
    parser.add_argument('--fixes', type=Path, metavar='OLD', help='take back fixes; OLD is the tree of Linux 6.12.107')
    parser.add_argument('--tuning', action='store_true', help='only the fixes on which the search was tuned')
    parser.add_argument('--keep', type=Path, help='a directory for the reports. They may hold security bugs')
    parser.add_argument('--resume', type=Path, metavar='FILE', help='also append the rows to FILE, and leave out those that it has')
    parser.add_argument('--jobs', type=int, default=1, help='so many checks at a time')
    options = parser.parse_intermixed_args()
    table = 'fixes.tsv' if options.fixes else 'mutants.tsv'
    rows = rows_of(HERE / table)
    for unknown in set(options.numbers) - set(rows):
        parser.error(f'found {unknown}, expected a number of {table}')
    numbers = options.numbers or [row[0] for row in rows.values() if options.fixes or row[2] in ('visible', 'leak')]
    commit = product_commit()
    if options.resume and (not options.fixes or commit.endswith('-dirty')):
        parser.error('--resume: found mutants or uncommitted changes, expected --fixes and a commit')
    done = rows_of(options.resume) if options.resume and options.resume.exists() else {}
    for other in {row[3] for row in done.values()} - {commit}:
        parser.error(f'{options.resume}: found rows of commit {other}, expected only those of {commit}')
    wanted = [rows[number] for number in numbers if number not in done and (not options.tuning or number in tuning_set(rows))]
    diffs = {row[0]: unfix.patch(options.fixes, options.tree, row[3]) if options.fixes else mutant(options.tree, row[1]) for row in sorted(wanted, key=build_order)}
    with tempfile.TemporaryDirectory() as temporary, concurrent.futures.ProcessPoolExecutor(options.jobs) as pool, open(options.resume or os.devnull, 'a') as kept:
        runs = [pool.submit(measure, options.tree, diff, (options.keep or Path(temporary)) / number) for number, diff in diffs.items()]
        for number, result, seconds, why in (run.result() for run in concurrent.futures.as_completed(runs)):
            # A run that has left no report has no verdict, and is tried again next time.
            for file in [None] if result.startswith('exit') else [None, kept]:
                print(number, result, seconds, commit, why, sep='\t', file=file, flush=True)


def tuning_set(numbers):
    """Thirty are drawn. The others are there so that the search loses nothing that the random one found."""
    return set(random.Random(1).sample(list(numbers), 30)) | FOUND_BY_90AA1BE7


if __name__ == '__main__':
    main()
