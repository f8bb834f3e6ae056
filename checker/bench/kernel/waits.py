#!/usr/bin/env python3
"""Compares how long two versions of pagetwin make a user wait, in CPU seconds of all their processes.

Each version gets a new cache, with only the downloaded tools of the default one. Both run at the same time:
  empty cache   the README's FAIL
  rebase        the same, after the base has changed in mm/memory.c and in a network driver
  PATCH         the build of each patch on that base, until the first guest starts

WORK keeps a copy of TREE, the caches, the logs and results.tsv. A later run measures only the patches without a row.
"""
import argparse
import concurrent.futures
import difflib
import os
import shutil
import signal
import subprocess
import sys
import threading
from pathlib import Path

import process
from bench import release
from cases import BadInput

TOOLS = ['bubblewrap', 'cross', 'libc', 'qemu']
REBASED_FILES = ['mm/memory.c', 'drivers/net/dummy.c']
POLL_SECONDS = 0.5
PROGRESS_SECONDS = 5


def default_cache():
    caches = os.environ.get('XDG_CACHE_HOME') or Path.home() / '.cache'
    return Path(os.environ.get('PAGETWIN_KERNEL_CACHE') or Path(caches, 'pagetwin/kernel'))


def copy(source, destination):
    subprocess.run(['cp', '-aT', '--reflink=auto', source.resolve(), destination], check=True)


class Version:
    def __init__(self, name, launcher, work):
        self.name, self.launcher, self.tree, self.directory = name, launcher, work / 'linux', work / name

    def make_cache(self):
        (self.directory / 'cache').mkdir(parents=True)
        for tool in TOOLS:
            if (default_cache() / tool).exists():
                copy(default_cache() / tool, self.directory / 'cache' / tool)

    def log(self, number):
        return self.directory / f'{number}.log'

    def last_line(self, number):
        return self.log(number).read_text(errors='replace').strip().rpartition('\n')[2]

    def check(self, number, patch, build_only, stop):
        """Returns the CPU seconds until the first guest starts if `build_only`, and else until the README's FAIL."""
        out = self.directory / str(number)
        command = [self.launcher, 'check', '--linux', self.tree, '--patch', patch, '--fail-fast',
                   '--html', out / 'report', '--out', out, '--cache', self.directory / 'cache']
        with open(self.log(number), 'w') as log:
            child = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        while not stop.wait(POLL_SECONDS):
            ended, status, used = os.wait4(child.pid, os.WNOHANG)
            if ended:
                child.returncode = os.waitstatus_to_exitcode(status)
                if not build_only and child.returncode == 1 and b'FAIL: lost tags' in self.log(number).read_bytes():
                    return used.ru_utime + used.ru_stime
                expected = 'a guest' if build_only else 'lost tags'
                raise BadInput(f'{self.log(number)}: found exit code {child.returncode}, expected {expected}')
            if build_only and any(map(process.is_guest, seconds := process.family(child.pid))):
                # The build is over, so nothing is left half done.
                os.killpg(child.pid, signal.SIGKILL)
                child.wait()
                return sum(seconds.values())
        process.terminate(child)
        raise InterruptedError


def compare(versions, results, wait, patch, build_only=False):
    """Adds a row to the results. Its number names the logs."""
    number, stop = len(results.read_text().splitlines()), threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        try:
            runs = [pool.submit(version.check, number, patch, build_only, stop) for version in versions]
            while True:
                done, running = concurrent.futures.wait(runs, PROGRESS_SECONDS, concurrent.futures.FIRST_EXCEPTION)
                for run in done:
                    run.result()
                if not running:
                    break
                for version in versions:
                    print(f'waits.py: {wait}, {version.name}: {version.last_line(number)}', file=sys.stderr)
        finally:
            stop.set()
    old, new = (run.result() for run in runs)
    with open(results, 'a') as file:
        print(wait, f'{old:.1f}', f'{new:.1f}', f'{new / old:.2f}', sep='\t', file=file)


def readme_patch(tree):
    lines = (tree / 'mm/swapfile.c').read_text().splitlines(keepends=True)
    kept = [line for line in lines if 'arch_swap_restore' not in line]
    return ''.join(difflib.unified_diff(lines, kept, 'a/mm/swapfile.c', 'b/mm/swapfile.c'))


def measure_readme(versions, results, source, work):
    print(f'waits.py: copying {source}', file=sys.stderr)
    work.mkdir(parents=True)
    tree, patch = work / 'linux', work / 'swapoff.patch'
    copy(source, tree)
    patch.write_text(readme_patch(tree))
    for version in versions:
        version.make_cache()
    results.write_text('wait\told_s\tnew_s\tratio\n')

    compare(versions, results, 'empty cache', patch)
    for file in REBASED_FILES:
        (tree / file).write_bytes(b'int added_by_a_rebase(void);\n' + (tree / file).read_bytes())
    compare(versions, results, 'rebase', patch)


def run(args):
    work = args.work.resolve()
    results = work / 'results.tsv'
    measured = [line.split('\t')[0] for line in results.read_text().splitlines()] if results.is_file() else []
    if work.exists() and 'rebase' not in measured:
        raise BadInput(f'{work}: found no finished rebase, expected one or the name of a new directory')
    release(args.tree)
    for patch in args.patches:
        if not patch.is_file():
            raise BadInput(f'{patch}: found no file, expected a patch')
    for launcher in args.old, args.new:
        # A launcher may have to build pagetwin first.
        if not shutil.which(launcher) or subprocess.run([launcher, '--version'], stdout=subprocess.DEVNULL).returncode:
            raise BadInput(f'{launcher}: found no answer to --version, expected a launcher of pagetwin')

    versions = [Version('old', args.old, work), Version('new', args.new, work)]
    if not measured:
        measure_readme(versions, results, args.tree, work)
    for patch in args.patches:
        if str(patch) not in measured:
            compare(versions, results, str(patch), patch, build_only=True)
    print(results.read_text(), end='')


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('old', metavar='OLD', help='a launcher, such as ../before/checker/pagetwin')
    parser.add_argument('new', metavar='NEW', help='another launcher')
    parser.add_argument('tree', metavar='TREE', type=Path, help='Linux 6.12, which is not modified')
    parser.add_argument('work', metavar='WORK', type=Path)
    parser.add_argument('patches', metavar='PATCH', type=Path, nargs='*', default=[])
    try:
        run(parser.parse_args())
    except BadInput as error:
        parser.exit(2, f'waits.py: {error}\n')
    except KeyboardInterrupt:
        parser.exit(3, 'waits.py: interrupted\n')


if __name__ == '__main__':
    main()
