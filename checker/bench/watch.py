#!/usr/bin/env python3
"""watch.py OLD NEW TEST SAVES OPTION...: the CPU seconds from saving a litmus test to its answer.

OLD and NEW are launchers of pagetwin, and the options select the kernel. OLD runs the test three times.
Between those runs, NEW answers each save with run --watch. All child processes count, QEMU among them.
Also prints the memory and the open files of the watch, and what it costs while it waits.
"""
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

FRESH_RUNS = 3
IDLE_SECONDS = 20


def family(pid):
    """The /proc directories of a process and its descendants."""
    children = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, text=True).stdout.split()
    return [Path(f"/proc/{pid}")] + [process for child in children for process in family(child)]


def stat_sum(pid, *fields):
    """Adds up fields of /proc/PID/stat, numbered as in proc(5), over a family."""
    rows = [(process / "stat").read_text().rpartition(")")[2].split() for process in family(pid)]
    return sum(int(row[field - 3]) for row in rows for field in fields)


def cpu_seconds(pid):
    return stat_sum(pid, 14, 15, 16, 17) / os.sysconf("SC_CLK_TCK")


def resources(pid):
    megabytes = stat_sum(pid, 24) * os.sysconf("SC_PAGE_SIZE") >> 20
    files = sum(len(os.listdir(process / "fd")) for process in family(pid))
    return f"{len(family(pid))} processes, {stat_sum(pid, 20)} threads, {files} open files, {megabytes} MB"


def fresh_run(command):
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    if status:
        sys.exit("the fresh run did not pass")
    return usage.ru_utime + usage.ru_stime


def await_pass(watch):
    lines = []
    for line in watch.stdout:
        if line.startswith("watch: waiting"):
            break
        lines.append(line)
    if not any(line.startswith("PASS") for line in lines):
        sys.exit("the watched run did not pass:\n" + "".join(lines))


def save(watch, test):
    before = cpu_seconds(watch.pid)
    draft = test.with_suffix(".new")
    draft.write_text(test.read_text() + "# saved\n")
    draft.rename(test)
    await_pass(watch)
    return cpu_seconds(watch.pid) - before


def measure(watch, fresh_command, test, saves):
    await_pass(watch)
    fresh, watched = [], []
    for _ in range(FRESH_RUNS):
        fresh.append(fresh_run(fresh_command))
        watched += [save(watch, test) for _ in range(max(1, saves // FRESH_RUNS))]
        print(f"after {len(watched)} saves: {resources(watch.pid)}", flush=True)
    for name, seconds in ("fresh run", fresh), ("save", watched):
        print(f"{name}: median {statistics.median(seconds):.2f} CPU s, from {min(seconds):.2f} to {max(seconds):.2f}")
    print(f"ratio: {statistics.median(watched) / statistics.median(fresh):.3f}")
    before = cpu_seconds(watch.pid)
    time.sleep(IDLE_SECONDS)
    print(f"idle: {cpu_seconds(watch.pid) - before:.2f} CPU s in {IDLE_SECONDS} s")


def main(old, new, original, saves, *options):
    with tempfile.TemporaryDirectory() as work:
        test = Path(work, "test.litmus")
        test.write_text(Path(original).read_text())
        run = ["run", test, "--out", work, "--progress=none", *options]
        command = [new, *run, "--watch"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as watch:
            try:
                measure(watch, [old, *run], test, int(saves))
            finally:
                watch.terminate()
                watch.communicate()


if __name__ == "__main__":
    if len(sys.argv) < 6:
        sys.exit(__doc__)
    main(*sys.argv[1:])
