#!/usr/bin/env python3
"""repeat.py TREE|IMAGE [NUMBER...]: checks that failures of the bugs of seed-bugs.py replay ten times out of ten.

TREE is Linux 6.12, and is not modified. One build, IMAGE, has all the bugs. For each, `pagetwin-dev collect` keeps the first
failures of a search with one thread and of one with two. `replay` then runs ten copies of each in a new process.
A replay counts if it prints the recorded failure and the recorded calls, so one that had to try other timings does not.
  PAGETWIN_DEV  the command. Default: checker/dev/pagetwin-dev.
  JOBS          how many bugs are worked on at a time. Default: 1.
Exit code: 0 if every bug was found and every replay counts, else 1.
"""
import concurrent.futures
import json
import os
import pathlib
import random
import re
import shlex
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
BUILT = ['1', '11', '15', '16', '17', '18', *map(str, range(33, 44))]
QUICK = '1 17 18 33 34 35 36 37 38 40 42 43'.split()
REPLAYS = 10
COMMAND = shlex.split(os.environ.get('PAGETWIN_DEV', '')) or [HERE.parents[1] / 'dev/pagetwin-dev']
CACHE = pathlib.Path(os.environ.get('PAGETWIN_KERNEL_CACHE')
                     or pathlib.Path(os.environ.get('XDG_CACHE_HOME') or pathlib.Path.home() / '.cache', 'pagetwin/kernel'))


def pagetwin(*words, codes=(0,)):
    done = subprocess.run([*COMMAND, *words], capture_output=True, text=True, check=False)
    if done.returncode not in codes:
        sys.exit(f'{done.stdout}{done.stderr}repeat.py: {words[0]} gave exit code {done.returncode}')
    sys.stderr.writelines(line for line in done.stderr.splitlines(True) if not re.match(r'\w+: \d+(%| s,)', line))
    return done.stdout


def build(tree):
    """Returns the image: the newest in the cache that has the switches."""
    with tempfile.NamedTemporaryFile(suffix='.patch') as patch:
        subprocess.run([sys.executable, '-B', HERE / 'seed-bugs.py', '--diff', tree, *BUILT], stdout=patch, check=True)
        pagetwin('replay', '--linux', tree, '--patch', patch.name, '--fail-under', '0', HERE.parents[2] / 'counterexamples/syscalls')
    seeded = [file for file in CACHE.glob('builds/kernels/*/inputs') if 'mm/seeded.c' in file.read_text()]
    return max(seeded, key=os.path.getmtime).with_name('Image')


def alike(test, text, failure):
    """Of a possible security bug, such as a leak or a warning, replay prints only the title."""
    if test['verdict'] != 'fail':
        return False
    if 'calls are not shown' in test['detail']:
        return f'\nfailure   {test["message"]}\n' in text
    return test['message'] == failure and test['detail'].startswith(text.split('\n---\n')[1])


def replay(image, bug, failures, directory):
    """Returns for each file how many replays were alike."""
    copies = {}
    for turn in range(REPLAYS):
        for file in failures:
            copy = pathlib.Path(directory, f'{turn}-{file.name}')
            copy.write_bytes(file.read_bytes())
            copies[str(copy)] = file
    report = pagetwin('replay', '--kernel', image, '--append', f'seeded_bug={bug}', '--json', *copies, codes=(0, 1, 3))
    counts = dict.fromkeys(failures, 0)
    for test in json.loads(report)['tests']:
        file = copies[test['name']]
        counts[file] += alike(test, file.read_text(), failures[file])
    return counts


def starter():
    """A short program through the code of every bug, so that a search need not be long. It ends with two races."""
    pages = random.choice([2, 3, 4, 6, 8])
    every, data, tag = f'len={pages}', random.randint(1, 100), random.randint(1, 15)
    out, delay = f'madvise.pageout {every}', lambda: f'race=1 delay={random.randrange(1500, 6000)}'
    swap = random.choice(['zram', 'brd'])
    return '; '.join([
        f'setup pages={pages} swap={swap} mglru={random.choice(["no", "yes"])}',
        f'mmap {every} mte=yes', f'inspect walk=mincore {every}', f'store {every} data={data}', f'stg {every} tag={tag}',
        'fork child=B', f'store data={data + 1} granule=1', 'read', 'exit mm=B',
        f'store {every} data={data} granule=2', out, f'mprotect {every} prot=ro mte=yes', f'mprotect {every} mte=yes',
        f'read {every}', out, f'swapoff swap={swap}', f'read {every}',
        out, f'load {delay()}', 'load va=1', f'read {every}', f'munmap {every}',
        f'mmap {every} mte=yes', f'store data={data} {delay()}', f'store granule=1 data={data}', 'read'])


def report(image, bug, rows, directory):
    """Prints the bug's row, and returns how many replays of each failure were alike."""
    failures = {pathlib.Path(file): failure for _, _, file, failure in rows}
    counts = replay(image, bug, failures, directory) if failures else {}
    threads = list({file: number for _, number, file, _ in rows}.values())
    titles = sorted({re.search(r'(?m)^failure +(.*)', file.read_text())[1] for file in failures})
    print(f'{bug:>3} {threads.count("1"):9} {threads.count("2"):10} {sum(counts.values()):5}/{REPLAYS * len(counts):<3} '
          f'{", ".join(titles) or "not found"}', flush=True)
    for file, count in counts.items():
        if count == REPLAYS:
            file.unlink()
        else:
            print(f'    {count} of {REPLAYS}: {file}', flush=True)
    return list(counts.values())


def measure(image, bugs):
    with tempfile.TemporaryDirectory() as directory:
        corpus = pathlib.Path(directory, 'corpus')
        corpus.write_text(''.join(starter() + '\n' for _ in range(100)))
        rows = [row.split('\t') for row in pagetwin(
            'collect', '--kernel', image, '--switches', ','.join(bugs), '--corpus', corpus, '--seconds', '10').splitlines()]
        return [report(image, bug, [row for row in rows if row[0] == bug], directory) for bug in bugs]


if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(BUILT):
    sys.exit(f'repeat.py: expected TREE|IMAGE [NUMBER...], with numbers among {" ".join(BUILT)}')
kernel = build(sys.argv[1]) if os.path.isdir(sys.argv[1]) else sys.argv[1]
numbers = sys.argv[2:] or QUICK
jobs = min(len(numbers), int(os.environ.get('JOBS', 1)))
print('bug  1 thread  2 threads  replays  failures', flush=True)
with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
    results = sum(pool.map(lambda job: measure(kernel, numbers[job::jobs]), range(jobs)), [])
every = sum(results, [])
print(f'{every.count(REPLAYS)} of {len(every)} failures from {sum(map(bool, results))} bugs replay {REPLAYS} times out of {REPLAYS}')
sys.exit(0 if all(results) and set(every) == {REPLAYS} else 1)
