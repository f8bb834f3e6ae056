"""Runs a command, and measures it and its descendants through /proc."""
import collections
import contextlib
import os
import re
import signal
import subprocess
import time
from pathlib import Path

# Each look at /proc costs CPU time, and smaps_rollup walks the page tables of every guest.
POLL_SECONDS = 0.25
MEMORY_POLL_SECONDS = 10
GRACE_SECONDS = 10

# boot_s is the CPU time used until the first guest started, or None. If one did, peak_mib counts from then on.
Usage = collections.namedtuple('Usage', 'code cpu_s boot_s wall_s peak_mib')


def proc(pid, name):
    """Empty if the process has gone."""
    try:
        return Path(f'/proc/{pid}/{name}').read_text('latin-1')
    except OSError:
        return ''


def family(root):
    """The CPU seconds of a process and of each descendant, with those of the children that they have reaped."""
    children, seconds = collections.defaultdict(list), {}
    for pid in map(int, filter(str.isdigit, os.listdir('/proc'))):
        if fields := proc(pid, 'stat').rpartition(')')[2].split():
            parent, times = int(fields[1]), fields[11:15]
            children[parent].append(pid)
            seconds[pid] = sum(map(int, times)) / os.sysconf('SC_CLK_TCK')
    pids = [root]
    for pid in pids:
        pids += children[pid]
    return {pid: seconds.get(pid, 0) for pid in pids}


def is_guest(pid):
    return '\0-kernel\0' in proc(pid, 'cmdline')


def pss_mib(pids):
    return sum(int(kib) for pid in pids for kib in re.findall(r'(?m)^Pss: +(\d+)', proc(pid, 'smaps_rollup'))) // 1024


def terminate(child):
    os.killpg(child.pid, signal.SIGTERM)
    with contextlib.suppress(subprocess.TimeoutExpired):
        child.wait(GRACE_SECONDS)
    with contextlib.suppress(ProcessLookupError):
        os.killpg(child.pid, signal.SIGKILL)
    child.wait()


def measure(command, stop, **popen):
    """Returns the Usage. If the event `stop` is set first, ends the command and raises InterruptedError."""
    start, sampled, boot_s, peak_mib = time.monotonic(), 0, None, 0
    # In its own session: pagetwin answers Ctrl-C with INCONCLUSIVE, which must not become a result.
    child = subprocess.Popen(command, start_new_session=True, **popen)
    while not stop.wait(POLL_SECONDS):
        ended, status, used = os.wait4(child.pid, os.WNOHANG)
        if ended:
            child.returncode = os.waitstatus_to_exitcode(status)
            return Usage(child.returncode, used.ru_utime + used.ru_stime, boot_s, time.monotonic() - start, peak_mib)
        if boot_s is None and any(map(is_guest, seconds := family(child.pid))):
            boot_s, sampled, peak_mib = sum(seconds.values()), 0, 0
        if time.monotonic() - sampled >= MEMORY_POLL_SECONDS:
            sampled, peak_mib = time.monotonic(), max(peak_mib, pss_mib(family(child.pid)))
    terminate(child)
    raise InterruptedError
