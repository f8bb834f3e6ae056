#!/usr/bin/env python3
"""Gives the kernel edits of cases.toml to pagetwin, and measures its verdicts. See checker/linux/docs/benchmarks.md.

Exit code: 0 if every verdict is as expected, 1 if not or if interrupted, 2 for bad input.
"""
import argparse
import collections
import concurrent.futures
import dataclasses
import hashlib
import os
import random
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

import cases
import csource
import edits
import mutants
import results
from cases import BadInput
from checkout import Checkout

HERE = Path(__file__).resolve().parent
PROGRESS_SECONDS = 5
LINES_SHOWN = 30

# One case on one checkout. The key is a hash of all that its result depends on.
Job = collections.namedtuple('Job', 'case series checkout key')


def log(text):
    sys.stderr.write(text + '\n')


class Progress:
    """Prints describe() at once and then every few seconds, until the `with` block ends."""

    def __init__(self, describe):
        self.describe, self.start, self.ended = describe, time.monotonic(), threading.Event()

    def __enter__(self):
        log(f'bench.py: {self.describe()}')
        threading.Thread(target=self.repeat).start()

    def __exit__(self, *_):
        self.ended.set()

    def repeat(self):
        while not self.ended.wait(PROGRESS_SECONDS):
            log(f'bench.py: {time.monotonic() - self.start:.0f} s, {self.describe()}')


def release(tree):
    numbers = re.findall(r'(?m)^(?:VERSION|PATCHLEVEL|SUBLEVEL) = (\d+)', csource.read(tree / 'Makefile'))
    if len(numbers) != 3:
        raise BadInput(f'{tree}: found no version in its Makefile, expected a Linux tree')
    return '.'.join(numbers)


def hash_tree(tree):
    """Of names, sizes and modification times."""
    digest = hashlib.sha256()
    for directory, directories, files in os.walk(tree):
        directories[:] = sorted(set(directories) - {'.git'})
        for path in (f'{directory}/{file}' for file in sorted(files)):
            stat = os.lstat(path)
            digest.update(os.fsencode(f'{path.removeprefix(str(tree))} {stat.st_size} {stat.st_mtime_ns}\n'))
    return digest.hexdigest()


def make_patches(args):
    """Each selected case with its series. Every edit that does not apply is reported, before anything runs."""
    selected = cases.select(cases.load(args.table), args.cases)
    for tree in filter(None, [args.tree, args.old]):
        release(tree)
    for case in selected:
        if not args.old and any(edit[0] == 'revert' for edit in case.edits):
            raise BadInput(f'{case.name}: found no --old, expected a tree without the fix, such as Linux 6.12.107')
    made, errors = [], []
    with Progress(lambda: f'{len(made)} of {len(selected)} patches made'):
        for case in selected:
            try:
                made.append((case, edits.series(case, args.tree, args.old)))
            except BadInput as error:
                errors += error.args
    if errors:
        raise BadInput(*errors)
    return made


def plan(args, checkouts):
    patches = make_patches(args)
    with Progress(lambda: f'reading {args.tree}'):
        tree = hash_tree(args.tree)
    # The contents of a --config or --baseline count too.
    files = [Path(name).read_bytes() for word in args.options if os.path.isfile(name := word.rpartition('=')[2])]
    shared = tree, args.options, files, os.environ.get('PAGETWIN_JAVA_OPTS')
    jobs = []
    for case, series in patches:
        for checkout in checkouts:
            inputs = shared, checkout.digest, dataclasses.replace(case, about='', tags=''), series.diffs
            jobs.append(Job(case, series, checkout, hashlib.sha256(repr(inputs).encode()).hexdigest()[:16]))
    # A build also compiles the files of the patch before it, and most files after a header.
    return sorted(jobs, key=lambda job: (any(f.endswith('.h') for f in job.series.files), sorted(job.series.files)))


def execute(jobs, args, directory, record):
    """Calls record(row) as each job ends."""
    stop, running, ended = threading.Event(), [], []

    def work(job):
        case = job.case
        running.append(case.name)
        row, output = job.checkout.run(case, job.series, args.tree.resolve(), args.options,
                                       directory / f'{case.name}-{job.key}', stop)
        running.remove(case.name)
        ended.append(case.name)
        if row['ok'] != 'yes':
            log(f'bench.py: {case.name}: found {row["verdict"]}, expected {case.expect or "a verdict"}'
                + (f' with "{case.says}"' if case.says else ''))
            if case.says or row['verdict'] == 'ERROR':
                log('\n'.join(output.splitlines()[-LINES_SHOWN:]))
        return row | {'case': case.name, 'expected': case.expect, 'pagetwin': job.checkout.version,
                      'linux': release(args.tree), 'options': shlex.join(args.options), 'key': job.key}

    pool = concurrent.futures.ThreadPoolExecutor(args.jobs)
    try:
        with Progress(lambda: ', running '.join([f'{len(ended)} of {len(jobs)} done', *running])):
            for future in concurrent.futures.as_completed([pool.submit(work, job) for job in jobs]):
                record(future.result())
    finally:
        stop.set()
        pool.shutdown(cancel_futures=True)


def run(args):
    checkouts = [Checkout(argument) for argument in args.checkout or [str(HERE.parents[2])]]
    if len({checkout.digest for checkout in checkouts}) < len(checkouts):
        raise BadInput('--checkout: found the same sources twice, expected different versions')
    jobs = plan(args, checkouts)
    rows = results.resume(args.results) if args.results else {}
    done = {job.key for job in jobs if job.key in rows and rows[job.key]['verdict'] != 'ERROR'}
    if done:
        log(f'bench.py: {args.results} has {len(done)} of {len(jobs)} results')
    for checkout in checkouts:
        checkout.build()

    def record(row):
        rows[row['key']] = row
        if args.results:
            results.append(args.results, results.format_row(row))
        print(results.format_row(row), flush=True)

    print(results.HEADER, *(results.format_row(rows[job.key]) for job in jobs if job.key in done), sep='\n', flush=True)
    with tempfile.TemporaryDirectory() as temporary:
        execute([job for job in jobs if job.key not in done], args, Path(args.keep or temporary).resolve(), record)
    log('\n'.join(results.summary(
        [(checkout.version, [rows[job.key] for job in jobs if job.checkout is checkout]) for checkout in checkouts])))
    return 0 if all(rows[job.key]['ok'] == 'yes' for job in jobs) else 1


def list_cases(args):
    for case in cases.select(cases.load(args.table), args.cases or ['*']):
        print(case.name, case.expect or '-', case.tags or '-', case.about or '-', sep='\t')


def count(args):
    verdicts = {row['case']: row['verdict'] for row in results.read(args.results).values()}
    table, columns = cases.load(args.table), ['FAIL', 'CHANGED', 'INCONCLUSIVE', 'PASS']
    selections = [(selector, cases.select(table, [selector])) for selector in args.cases]
    if not any(verdicts.get(case.name) in columns for _, selected in selections for case in selected):
        raise BadInput(f'{args.results}: found no verdict of a selected case, expected at least one')
    print('selection', 'cases', *columns, 'no verdict', sep='\t')
    for selector, selected in selections:
        counts = [sum(verdicts.get(case.name) == column for case in selected) for column in columns]
        print(selector, len(selected), *counts, len(selected) - sum(counts), sep='\t')


def print_patches(args):
    for _, series in make_patches(args):
        sys.stdout.buffer.write(''.join(series.diffs).encode('latin-1'))


def draw(args):
    population = mutants.population(args.tree, args.files)
    if args.count > len(population):
        raise BadInput(f'--count: found {args.count}, expected at most the {len(population)} possible mutants')
    print(f'# {args.count} of {len(population)} possible mutants of Linux {release(args.tree)}, seed {args.seed}.')
    # The published sample was seeded with a string. After a shuffle, a larger count only adds mutants at the end.
    random.Random(str(args.seed)).shuffle(population)
    for number, edit in enumerate(population[:args.count], 1):
        case = cases.Case(f'drawn.{number}', [edit])
        print(f"\n[{case.name}]\nedits = {case.edits}\ndigest = '{edits.digest(edits.series(case, args.tree).diffs)}'")


class Parser(argparse.ArgumentParser):
    def error(self, message):
        raise BadInput(f'{message}; see {self.prog} --help')


def positive(text):
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f'found {text}, expected a positive number')
    return int(text)


def parse(words):
    parser = Parser(description=__doc__)
    commands = parser.add_subparsers(required=True)

    def command(name, action, text):
        sub = commands.add_parser(name, help=text, description=text)
        sub.set_defaults(action=action)
        return sub

    lister = command('list', list_cases, 'Print the name, expected verdict, tags and description of cases.')
    patcher = command('patch', print_patches, 'Print the patches of cases.')
    runner = command('run', run, 'Run cases, and print the results as TSV. Options after -- go to pagetwin.')
    drawer = command('draw', draw, 'Draw mutants uniformly, and print them as cases for the table.')
    counter = command('count', count, 'Count the verdicts in a file of results, for each selection of cases.')
    counter.add_argument('results', type=Path, metavar='FILE')
    for sub in patcher, runner, drawer:
        sub.add_argument('tree', type=Path, metavar='TREE', help='a Linux tree; it is not modified')
    for sub in lister, patcher, runner, counter:
        sub.add_argument('cases', nargs='*' if sub is lister else '+', metavar='CASES',
                         help='a name, kind, expected verdict or tag, or a glob of one; A,B selects what matches both')
        sub.add_argument('--table', type=Path, default=HERE / 'cases.toml', metavar='FILE', help='default: cases.toml')
    for sub in patcher, runner:
        sub.add_argument('--old', type=Path, metavar='TREE', help='for reverted fixes: Linux 6.12.107')
    runner.add_argument('--results', type=Path, metavar='FILE', help='append rows to FILE, and resume from it')
    runner.add_argument('--checkout', action='append', metavar='DIR[:CACHE]',
                        help='the pagetwin to run, and its kernel cache; repeat it to compare. Default: this one')
    runner.add_argument('--jobs', type=positive, default=1, metavar='N', help='cases at a time; default: 1')
    runner.add_argument('--keep', metavar='DIR', help='keep patches and reports; they may show security bugs')
    drawer.add_argument('files', nargs='+', metavar='FILE[:FUNCTION,...]',
                        help='relative to TREE; default: all its functions. The draw depends on the order')
    drawer.add_argument('--seed', type=int, required=True)
    drawer.add_argument('--count', type=positive, required=True)
    end = words.index('--') if '--' in words else len(words)
    return parser.parse_args(words[:end], argparse.Namespace(options=words[end + 1:]))


def main(parse=parse):
    for number in signal.SIGTERM, signal.SIGHUP:
        if signal.getsignal(number) != signal.SIG_IGN:  # As under nohup.
            signal.signal(number, signal.default_int_handler)
    try:
        args = parse(sys.argv[1:])
        return args.action(args)
    except KeyboardInterrupt:
        log('bench.py: interrupted')
        return 1
    except BrokenPipeError:
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 1
    except (OSError, subprocess.CalledProcessError) as error:
        log(f'bench.py: {error}')
    except BadInput as error:
        log('\n'.join(f'bench.py: {message}' for message in error.args))
    return 2


if __name__ == '__main__':
    sys.exit(main())
