#!/usr/bin/env python3
"""Run the kernel's selftests and stress-ng on a kernel with switches, and print the switches that they find.

Each test gets a boot of its own, with all switches on that its peer has not yet found. A symptom that the test does not
show without switches is bisected. A switch counts if the test shows the symptom with it alone, and twice not with none.
Needs aarch64-linux-gnu-gcc, cpio, and apt with sources for Debian (APT_CONFIG selects other sources than the host's).
"""
import argparse
import collections
import os
import re
import shutil
import subprocess
import time
from pathlib import Path

# Sizes are reduced to suit an emulator. The long tests come last, and share the time that the others leave.
SELFTESTS = '''check_prctl, check_tags_inclusion, check_buffer_fill, check_child_memory, check_ksm_options,
    check_mmap_options, check_user_mem, map_fixed_noreplace, map_populate, madv_populate, mlock2-tests, mrelease_test,
    mremap_dontunmap, mkdirty, mdwe_test, mseal_test, gup_longterm, hugepage-vmemmap, hugepage-mremap, map_hugetlb 16,
    hugetlb-madvise, hugetlb_dio, hugetlb-soft-offline, hugetlb-read-hwpoison, ksm_tests -M -p 10, ksm_tests -U,
    ksm_tests -Z -p 10 -z 1, ksm_tests -N -m 1, ksm_tests -H -s 8, gup_test -a -m 8, memfd_secret, mlock-random-test,
    pool 1 hugetlb_fault_after_madv, pool 1 hugetlb_madv_vs_map, hugepage-mmap, pool 0 compaction_test, droppable,
    check_gcr_el1_cswitch, check_hugetlb_options, transhuge-stress -d 5, uffd-stress anon 4 8, uffd-stress shmem 4 8,
    uffd-stress shmem-private 4 8, uffd-stress hugetlb 8 8, uffd-stress hugetlb-private 8 8,
    migration -t private_anon, migration -t shared_anon, migration -t private_anon_thp, migration -t shared_anon_thp,
    migration -t private_anon_htlb, migration -t shared_anon_htlb, hugepage-shm, mremap_test -p 1 -t 1,
    khugepaged madvise:shmem, khugepaged -s 2, '''
LONG = 'ksm_functional_tests, khugepaged, cow, uffd-unit-tests, pagemap_ioctl, split_huge_page_test'
STRESSORS = '''vm --vm-bytes 96m, vm-addr, vm-rw, vm-segv, vm-splice, vma, mmap --mmap-bytes 8m,
    mmap --mmap-bytes 8m --mmap-file, mmapaddr, mmapfixed, mmapfork, mmaphuge, mmapmany, mmaptorture, munmap,
    mremap --mremap-bytes 8m, remap, mprotect, madvise, mincore, mlock, mlockmany, msync --msync-bytes 8m, msyncmany,
    memfd --memfd-bytes 8m, shm, tmpfs, userfaultfd --userfaultfd-bytes 8m, numa, pagemove, pageswap, swap, fault,
    fork --fork-vm, brk, stack, malloc, rmap, tlb-shootdown, shm-sysv, secretmem'''
TESTS = {'selftests': re.split(r',\s+', SELFTESTS + LONG),
         'stress-ng': ['stress ' + test for test in re.split(r',\s+', STRESSORS)]}

INIT = '''export PATH=/bin
busybox mkdir -p /proc /sys /dev /tmp /disk
busybox mount -t proc none /proc
mount -t sysfs none /sys; mount -t devtmpfs none /dev; mkdir /dev/shm; mount -t tmpfs none /dev/shm
mount -t debugfs none /sys/kernel/debug; mount -t cgroup2 none /sys/fs/cgroup
mke2fs -b 4096 -i 65536 /dev/ram0 >/dev/null; mount -t ext4 /dev/ram0 /disk; cd /disk
ln -s busybox /bin/sh; ln -s /bin/* .  # Tests use popen, and open their argv[0].
echo 512M >/sys/block/zram0/disksize; mkswap /dev/zram0; swapon /dev/zram0
echo 16 >/sys/kernel/mm/hugepages/hugepages-64kB/nr_hugepages
thp=/sys/kernel/mm/transparent_hugepage
echo advise >$thp/shmem_enabled
group=/sys/fs/cgroup/test; echo +memory >/sys/fs/cgroup/cgroup.subtree_control; mkdir $group
pool() { echo $1 >/proc/sys/vm/nr_hugepages; shift; "$@"; }
stress() {
    echo always >$thp/hugepages-64kB/enabled; echo always >$thp/hugepages-64kB/shmem_enabled
    echo 1 >/sys/kernel/mm/ksm/run
    echo 80M >$group/memory.max  # Makes the larger stressors swap.
    name=$1; shift; stress-ng --verify --metrics-brief --$name 2 "$@"
}
echo PEER started
(echo 0 >$group/cgroup.procs; $test; echo "PEER exit $?") &
while read request; do
    case $request in
        stop) killall -ALRM stress-ng ;;
        kill) echo 1 >$group/cgroup.kill; while grep -q 'populated 1' $group/cgroup.events; do sleep 1; done
            echo PEER killed ;;
    esac
done
'''
KERNEL_REPORT = r'WARNING: CPU|BUG: |kernel BUG|Internal error|Kernel panic'
GRACE = 6  # CPU seconds for a boot, and for a test to end when told to
IDLE = 20  # Seconds without output or work, after which a test is taken to be stuck
Result = collections.namedtuple('Result', 'symptoms passed status cpu')


def sh(command, directory):
    return subprocess.run(command, shell=True, cwd=directory, check=True, stdout=subprocess.PIPE, text=True).stdout


def download(work):
    apt = (f'apt-get -qq -o Dir::State={work}/apt -o Dir::State::status=/dev/null -o Dir::Cache={work}/apt '
           '-o APT::Architecture=arm64 -o APT::Architectures=arm64')
    sh(f'''mkdir -p apt/lists/partial apt/archives/partial && {apt} update &&
        {apt} install -d --no-install-recommends stress-ng busybox-static libcap-dev libnuma-dev liburing-dev &&
        for deb in apt/archives/*.deb; do dpkg -x $deb debian; done''', work)


def build_selftests(tree, work):
    """The Makefile of mm's selftests writes into its directory, so it runs in a copy."""
    sh(f'''set -e; mkdir -p linux/tools/testing extra
        make -s -C {tree} O={work}/linux ARCH=arm64 headers
        cp -ru {tree}/tools/testing/selftests linux/tools/testing; cp -ru {tree}/tools/include linux/tools
        sed -i '/define.*UFFD_TEST_MEM_SIZE/s/32/4/' linux/tools/testing/selftests/mm/uffd-unit-tests.c
        ln -sf {tree}/mm {tree}/lib linux; ln -sf {tree}/include/vdso linux/include
        (cd debian/usr/include; cp -r --parents numa*.h liburing* sys/capability.h {work}/extra)
        for name in cap numa uring; do cp $(find debian -type f -name "lib$name.so.*") extra/lib$name.so; done
        export CPATH={work}/extra:{work}/linux/usr/include:{tree}/tools/testing/selftests
        for suite in mm arm64/mte; do
            make -s -C linux/tools/testing/selftests/$suite ARCH=arm64 CROSS_COMPILE=aarch64-linux-gnu- \\
                CC="aarch64-linux-gnu-gcc -w -s -I{tree}/tools/include -L{work}/extra -Wl,--allow-shlib-undefined"
        done; touch built''', work)


def install(program, directory, work):
    """Copy a program into an initramfs, with the libraries that it needs."""
    directory.mkdir(parents=True, exist_ok=True)
    if not (directory / program.name).exists():
        shutil.copy(program, directory)
        for name in re.findall(r'NEEDED.*\[(.*)]', sh(f'readelf -d {program}', work)):
            install(next(work.glob(f'debian/**/aarch64-linux-gnu/{name}')), directory.parent / 'lib', work)


def prepare(tree, work):
    work.mkdir(parents=True, exist_ok=True)
    if not (work / 'debian').exists():
        download(work)
    if not (work / 'built').exists():
        build_selftests(tree, work)
    built = [file for suite in ('mm', 'arm64/mte') for file in (work / 'linux/tools/testing/selftests' / suite).iterdir()
             if os.access(file, os.X_OK)]
    used = [file for file in built if file.name in re.split(r'[,\s]+', SELFTESTS + LONG)]
    print('# selftests not run:', *sorted(file.name for file in built if file not in used))
    print('#', next(work.glob('apt/archives/stress-ng*')).stem)
    for peer, programs in ('boot', []), ('selftests', used), ('stress-ng', [work / 'debian/usr/bin/stress-ng']):
        shutil.rmtree(work / peer, ignore_errors=True)
        for program in *programs, next(work.glob('debian/**/bin/busybox')):
            install(program, work / peer / 'bin', work)
        install(next(work.glob('debian/**/libgcc_s.so.1')), work / peer / 'lib', work)  # For pthread_cancel
        (work / peer / 'init').write_text(INIT)
        sh(f'find . | cpio --quiet -o -H newc >../{peer}.cpio', work / peer)


def cpu_seconds(process):
    fields = Path(f'/proc/{process.pid}/stat').read_text().rpartition(')')[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf('SC_CLK_TCK')


def watch(qemu, log, pattern, limit):
    """Wait for the pattern or a kernel report. Limits are in CPU seconds, so that a busy host costs a peer nothing."""
    end, progress = cpu_seconds(qemu) + limit, None
    while not re.search(f'{pattern}|{KERNEL_REPORT}', text := log.read_text(errors='replace')):
        if qemu.poll() is not None:
            raise SystemExit(f'{log}: QEMU exited with {qemu.returncode}, expected it to run the test')
        if progress != (progress := (len(text), int(cpu_seconds(qemu)))):
            deadline = time.monotonic() + IDLE
        if cpu_seconds(qemu) > end or time.monotonic() > deadline:
            return False
        time.sleep(0.2)
    return True


def supervise(qemu, log, peer, limit):
    ended = r'PEER exit \d+\s'
    if not watch(qemu, log, 'PEER started', GRACE):
        return 'hang'
    if watch(qemu, log, ended, limit):
        return 'ended'
    if peer == 'stress-ng':  # It runs until it is stopped.
        qemu.stdin.write(b'stop\n')
        if watch(qemu, log, ended, GRACE / 2):
            return 'ended'
    qemu.stdin.write(b'kill\n')
    if not watch(qemu, log, 'PEER killed', GRACE):
        return 'hang'
    return 'killed' if peer == 'stress-ng' else 'timeout'


def boot(options, peer, test, switches, limit):
    numbers = ','.join(map(str, switches)) or '0'
    log = options.work / f'{options.image.name} {test} {numbers[:60]}.log'
    command = [options.qemu, *'''-M virt,mte=on,gic-version=3 -cpu max,pauth=off,sve=off,sme=off -m 1G -nodefaults
        -display none -serial stdio'''.split(), '-kernel', options.image, '-initrd', options.work / f'{peer}.cpio', '-append',
        f'console=ttyAMA0 loglevel=5 hugepages=128 brd.rd_size=131072 seeded_bug={numbers} test="{test}" '
        'rodata=full rdinit=/bin/busybox -- sh /init']
    cpus = 4 if test.startswith('migration') else 2  # That test skips itself on two.
    command += '-smp', f'{cpus},sockets={cpus}'
    for node in 0, 1:
        command += ['-object', f'memory-backend-ram,id=m{node},size=512M',
                    '-numa', f'node,memdev=m{node}' + ''.join(f',cpus={cpu}' for cpu in range(node, cpus, 2))]
    with log.open('w') as out, subprocess.Popen(command, stdin=subprocess.PIPE, stdout=out, stderr=out, bufsize=0) as qemu:
        try:
            status = supervise(qemu, log, peer, limit)
            return judge(log.read_text(errors='replace'), status, cpu_seconds(qemu))
        finally:
            qemu.kill()


def judge(text, status, cpu):
    symptoms = set(re.findall(r'(?m)(?<=^not )ok \d+|^Testing .*(?= failed)|stress-ng: fail', text))
    passed = set(re.findall(r'(?m)^ok \d+|^Testing .*(?= done)', text))
    if re.search(KERNEL_REPORT, text):
        status = 'kernel report'
    elif status == 'ended':
        code = re.search(r'PEER exit (\d+)', text)[1]
        skipped = code == '4' or code in ('0', '3') and re.search(r'Totals: pass:0 fail:0|passed: 0\s.*failed: 0', text)
        status = 'skip' if skipped else f'exit {code}' if code != '0' else 'fail' if symptoms else 'pass'
    return Result(symptoms | {status} - {'pass', 'skip', 'killed'}, passed, status, cpu)


def worsened(result, reference):
    new = result.symptoms - reference.symptoms
    if reference.status == 'timeout':  # It says nothing about the subtests that it did not reach.
        new &= reference.passed | {'kernel report', 'hang'}
    return new


def blame(run, switches, result, limit):
    """Return the switch behind a result, or None, and a remark."""
    # A timeout alone is a symptom only if half the time is enough without switches.
    reference = run([], limit / 2 if result.symptoms == {'timeout'} else limit)
    if not worsened(result, reference):
        return None, f'without switches: {reference.status}'
    noise = {'timeout'} - result.symptoms
    while len(switches) > 1:
        half = len(switches) // 2
        switches = switches[:half] if worsened(run(switches[:half], limit), reference) - noise else switches[half:]
    new = worsened(run(switches, limit), reference) - noise
    if new and new - run([], limit).symptoms:
        return switches[0], f'found {switches[0]}'
    return None, 'not reproduced by one switch'


def search(options, peer, tests, switches):
    """Return the switches that the tests do not find."""
    switches, cpu = list(switches), collections.Counter()

    def run(on, limit, account='bisection'):
        result = boot(options, peer, tests[0], on, limit)
        cpu[account] += result.cpu
        return result

    while tests and switches:
        shares = [6 if test in LONG.split(', ') else 1 for test in tests]
        limit = max(3, (options.seconds - cpu['search']) * shares[0] / sum(shares))
        result = run(switches, limit, 'search')
        found, remark = blame(run, switches, result, limit) if result.symptoms else (None, '')
        print(f'# {peer}: {tests[0]}: {result.status}, {result.cpu:.1f} s', remark, flush=True)
        if found:
            print(found, peer, tests[0], sep='\t', flush=True)
            switches.remove(found)
        else:
            tests.pop(0)
    print(f'# {peer}: {cpu["search"]:.0f} CPU s of search, {cpu["bisection"]:.0f} of references and bisection', flush=True)
    return switches


def main():
    cache = Path.home() / '.cache/pagetwin/kernel'
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('tree', type=Path, help='the source of the selftests')
    parser.add_argument('image', type=Path)
    parser.add_argument('switches', type=int, nargs='+')
    parser.add_argument('--seconds', type=int, default=300, help='CPU time of search for each peer; a test gets at least 3 s')
    parser.add_argument('--tests', default='', help='run only the tests that match this regular expression')
    parser.add_argument('--work', type=Path, default=cache / 'peers', help='keeps the built peers and the console logs')
    parser.add_argument('--qemu', default=cache / 'qemu/qemu-system-aarch64')
    options = parser.parse_args()
    prepare(options.tree.resolve(), options.work.resolve())
    switches = search(options, 'boot', ['true'], options.switches)  # What fails without a test is neither peer's find.
    for peer, tests in TESTS.items():
        chosen = [test for test in tests if re.search(options.tests, test)]
        print(f'# {peer}: {len(chosen)} of {len(tests)} tests chosen')
        search(options, peer, chosen, switches)


if __name__ == '__main__':
    main()
