#!/usr/bin/env python3
"""Runs the kernel's arm64/mte and mm selftests on cases of cases.toml, under plain QEMU. Prints results as bench.py.

The commands first run on the unmodified kernel, the base.
A case is FAIL at the first warning, crash, hang, `not ok` or exit code that the base does not have.
It needs apt, mke2fs, aarch64-linux-gnu-gcc, a kernel's build tools, and the QEMU of
`pagetwin linux setup --fetch-tools`.

Exit code: 0 if every case has a verdict, 2 if not.
"""
import collections
import hashlib
import json
import os
import re
import select
import shutil
import subprocess
import sys
import time
from pathlib import Path

import bench
import process
import results
from cases import BadInput

FILES = bench.HERE / 'selftests'
# Our copy of the tree in WORK. We edit it, so no tree of the user's should have this name.
COPY = 'selftests-linux'
CACHE = Path(os.environ.get('PAGETWIN_KERNEL_CACHE')
             or Path(os.environ.get('XDG_CACHE_HOME') or Path.home() / '.cache', 'pagetwin/kernel'))
# `migration` needs three CPUs and two nodes. With -icount the host's load cannot cause a timeout in the guest.
MACHINE = '''-machine virt,gic-version=3,its=off,mte=on -cpu neoverse-n2,pauth=off,sve=off -smp 3 -m 2G
    -icount shift=2,sleep=off -nodefaults -display none -no-reboot -serial stdio -snapshot
    -object memory-backend-ram,id=m0,size=1G -numa node,memdev=m0,cpus=0-2
    -object memory-backend-ram,id=m1,size=1G -numa node,memdev=m1
    -drive if=none,format=raw,id=swap,file=swap.img -device virtio-blk-device,drive=swap
    -drive if=none,format=raw,id=root,file=root.img -device virtio-blk-device,drive=root'''.split()
PARAMETERS = ('console=ttyAMA0 loglevel=5 printk.time=1 root=/dev/vda rw init=/init panic=-1 oops=panic'
              ' rodata=full hugepagesz=64K hugepages=16')
KERNEL_REPORT = r'\[ *\d+\.\d+\] (WARNING|BUG|kernel BUG|Internal error|Kernel panic|rcu: INFO|\w+: \w+ swap \w+ entry)'
EXIT = r'init: exit code (\d+)\s'
NO_END = 'no end'
# A command hangs if it takes this many times its CPU seconds on the base, and this many more.
HANG_FACTOR, HANG_SECONDS = 2, 10
BOOT_SECONDS, BASE_SECONDS = 20, 600
POLL_SECONDS = 0.05
REPEATS = 2

Outcome = collections.namedtuple('Outcome', 'symptoms cpu_s')


def symptoms(console):
    """The set of all that went wrong in the output of one command."""
    found = {f'kernel: {report}' for report in re.findall(KERNEL_REPORT, console)}
    found.update(re.findall(r'(?m)^(?:# )*(not ok \d+)', console))
    if not (ended := re.search(EXIT, console)):
        found.add(NO_END)
    elif ended[1] != '0':
        found.add(f'exit code {ended[1]}')
    return found


class Guest:
    """Boots WORK/NAME.Image, and appends its console to WORK/NAME.log. Limits are in CPU seconds of QEMU."""

    def __init__(self, work, name):
        self.log, self.peak_mib = work / f'{name}.log', 0
        self.qemu = subprocess.Popen(
            [CACHE / 'qemu/qemu-system-aarch64', *MACHINE, '-kernel', f'{name}.Image', '-append', PARAMETERS],
            cwd=work, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)

    def __enter__(self):
        try:
            self.boot = self.wait('boot', BOOT_SECONDS)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.peak_mib = process.pss_mib([self.qemu.pid])
        self.qemu.kill()
        self.qemu.communicate()

    def cpu_seconds(self):
        user, system = process.proc(self.qemu.pid, 'stat').rpartition(')')[2].split()[11:13]
        return (int(user) + int(system)) / os.sysconf('SC_CLK_TCK')

    def run(self, command, limit):
        self.qemu.stdin.write(f'{command}\n'.encode())
        return self.wait(command, limit)

    def wait(self, title, limit):
        start, console, exited = self.cpu_seconds(), '', False
        # A guest without any timer uses no CPU, so the wall clock is the last resort.
        deadline = time.monotonic() + 30 * limit
        while not re.search(EXIT, console) and self.cpu_seconds() - start < limit and time.monotonic() < deadline:
            time.sleep(POLL_SECONDS)
            if select.select([self.qemu.stdout], [], [], 0)[0]:
                if not (data := self.qemu.stdout.read(1 << 16)):
                    exited = True
                    break
                console += data.decode('latin-1')
        results.append(self.log, f'=== {title}: {self.cpu_seconds() - start:.1f} CPU s\n{console}')
        if exited and not re.search(KERNEL_REPORT, console):
            raise BadInput(f'{self.log}: found that QEMU exited during {title}, expected a result or a kernel report')
        return Outcome(symptoms(console), self.cpu_seconds() - start)


def run_on_base(work, commands):
    """Yields the Outcome of each command."""
    with Guest(work, 'base') as guest:
        if guest.boot.symptoms:
            raise BadInput(f'{guest.log}: found {min(guest.boot.symptoms)}, expected a clean boot')
        for command in commands:
            outcome = guest.run(command, BASE_SECONDS)
            if NO_END in outcome.symptoms:
                raise BadInput(f'{guest.log}: found no end of {command}, expected one within {BASE_SECONDS} CPU s')
            yield outcome


def hang_limit(usual):
    return HANG_FACTOR * usual.cpu_s + HANG_SECONDS


def measure_base(work, commands):
    """The Outcome by command."""
    base = dict(zip(commands, run_on_base(work, commands), strict=True))
    if all(outcome.symptoms for outcome in base.values()):
        raise BadInput(f'{work}/base.log: found no command that passes, expected at least one')
    return base


def judge(guest, base, work):
    """The verdict and its reason. A test's own failure must repeat, and stay away in further runs on the base."""
    if guest.boot.symptoms:
        return 'FAIL', f'boot: {min(guest.boot.symptoms)}'
    flaky = []
    for command, usual in base.items():
        seen = collections.Counter()
        for _ in range(1 + REPEATS):
            new = guest.run(command, hang_limit(usual)).symptoms - set(usual.symptoms)
            if certain := [symptom for symptom in new if symptom == NO_END or symptom.startswith('kernel: ')]:
                return 'FAIL', f'{command}: {min(certain)}'
            seen.update(new)
            repeated = {symptom for symptom in seen if seen[symptom] > 1}
            if repeated or not seen:
                break
        if repeated:
            for outcome in run_on_base(work, [command] * REPEATS):
                repeated -= outcome.symptoms
        if repeated:
            return 'FAIL', f'{command}: {max(repeated)}'
        if seen:
            flaky.append(f'; flaky: {command}')
    return 'PASS', f'nothing new in {len(base)} commands' + ''.join(flaky)


def build(args, name, files):
    """Builds WORK/NAME.Image with the given text for some files, and puts the tree's own text back."""
    linux = args.work / COPY
    try:
        for file, text in files.items():
            (linux / file).write_text(text, 'latin-1')
        subprocess.run(['make', '-s', 'ARCH=arm64', 'CROSS_COMPILE=aarch64-linux-gnu-', 'Image'],
                       cwd=linux, stdout=sys.stderr, check=True)
        shutil.copyfile(linux / 'arch/arm64/boot/Image', args.work / f'{name}.Image')
    finally:
        for file in files:
            (linux / file).unlink()
            if (args.tree / file).exists():
                shutil.copyfile(args.tree / file, linux / file)


def digest(*inputs):
    return hashlib.sha256(repr(inputs).encode()).hexdigest()[:16]


def copy_tree(tree, copy):
    """The copy gets its name when it is whole, so that an interrupted run can continue."""
    partial = copy.with_suffix('.partial')
    if partial.exists():
        shutil.rmtree(partial)
    shutil.copytree(tree, partial, symlinks=True, ignore=shutil.ignore_patterns('.git'))
    partial.rename(copy)


def prepare(args):
    """Builds and measures the base, unless WORK has it. Returns what measure_base does."""
    commands = args.command or re.findall(r'(?m)^\w.*', (FILES / 'commands').read_text())
    if not (args.work / COPY).exists():
        copy_tree(args.tree, args.work / COPY)
    if not (args.work / 'base.Image').exists():
        subprocess.run([FILES / 'build.sh', args.work], stdout=sys.stderr, check=True)
        build(args, 'base', {})
    saved = args.work / f'base-{digest(commands)}.json'
    if not saved.exists():
        saved.write_text(json.dumps(measure_base(args.work, commands), default=sorted))
    base = {command: Outcome(*outcome) for command, outcome in json.loads(saved.read_text()).items()}
    for command in commands:
        if base[command].symptoms:
            bench.log(f'already on the base: {command}: {", ".join(base[command].symptoms)}')
    return base


def children_seconds():
    return os.times().children_user + os.times().children_system


def run_case(args, case, series, base):
    start, before = time.monotonic(), children_seconds()
    build(args, case.name, series.files)
    built = children_seconds()
    with Guest(args.work, case.name) as guest:
        verdict, reason = judge(guest, base, args.work)
    return {'case': case.name, 'expected': '', 'verdict': verdict, 'ok': 'yes', 'reason': reason,
            'build_s': f'{built - before:.1f}', 'search_s': f'{children_seconds() - built:.1f}',
            'wall_s': f'{time.monotonic() - start:.1f}', 'peak_mib': guest.peak_mib, 'pagetwin': '',
            'linux': bench.release(args.tree), 'options': '; '.join(args.command or [])}


def run(args):
    patches = sorted(bench.make_patches(args), key=lambda patch: sorted(patch[1].files))
    with bench.Progress(lambda: 'building and testing the base'):
        base = prepare(args)
    rows = results.resume(args.work / 'results.tsv')
    print(results.HEADER)
    for case, series in patches:
        key = digest(case.name, series.diffs, sorted(base))
        if key not in rows:
            with bench.Progress(lambda: f'running {case.name}'):
                rows[key] = run_case(args, case, series, base) | {'key': key}
            results.append(args.work / 'results.tsv', results.format_row(rows[key]))
        print(results.format_row(rows[key]), flush=True)


def parse(words):
    parser = bench.Parser(description=__doc__)
    parser.add_argument('tree', type=Path, metavar='TREE', help='Linux 6.12; it is not modified')
    parser.add_argument('work', type=Path, metavar='WORK', help='a new directory, or that of a run to continue')
    parser.add_argument('cases', nargs='+', metavar='CASES', help='as for bench.py')
    parser.add_argument('--command', action='append', help='in place of selftests/commands; may be repeated')
    parser.set_defaults(action=run, table=bench.HERE / 'cases.toml', old=None)
    return parser.parse_args(words)


if __name__ == '__main__':
    sys.exit(bench.main(parse))
