#!/usr/bin/env python3
"""deleted-calls.py COUNT [SEED]: deletes random call statements of impl, each alone, and runs a default check.

Works in a copy of the checkout, through its launcher. Prints a row of TSV for each call: its place, the exit code,
the seconds and the last line. A PASS means that the call has no effect that check can see.
Exits with 1 if a run gives an internal error, a FAIL without a counterexample, or no verdict at all.
"""
import collections
import random
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SECONDS_FOR_VERDICT = 900
# A statement that is only a call, with the end of the statement or block before it.
CALL = re.compile(r"([;{}]\n(?:\s*//.*\n|\n)*)( {8,}(?!super\(|this\()[\w.\[\]]+\([^;{}]*\);\n)")


def calls(source):
    """The start and end of each call statement."""
    at = 0
    while call := CALL.search(source, at):
        yield call.span(2)
        at = call.end() - len(";\n")


def check(copy, out):
    """The exit code and the last line of a default check, and whether it has named a file that exists."""
    out.mkdir()
    command = [copy / "checker/pagetwin", "check"]
    try:
        run = subprocess.run(command, cwd=out, capture_output=True, text=True, timeout=SECONDS_FOR_VERDICT)
    except subprocess.TimeoutExpired:
        return None, "no verdict", False
    verdicts = re.findall(r"(?ms)^(?:PASS|FAIL|INCONCLUSIVE): .*", run.stdout[run.stdout.rfind("\n\n") + 1:])
    last = verdicts[-1] if verdicts else (run.stdout + run.stderr).splitlines()[-1]
    has_file = any((out / name).is_file() for name in re.findall(r"[^\s:]+\.cex", run.stdout))
    return run.returncode, " ".join(last.split())[-200:], has_file


def is_right(code, last, has_file):
    """A deletion may also break the compilation, or switch off a fast loop, which then is not tested."""
    return {0: True, 1: has_file, 2: "do not compile" in last, 3: "a loop that is skipped" in last}.get(code, False)


def main(count, seed="1"):
    with tempfile.TemporaryDirectory() as work:
        copy = Path(work, "pagetwin")
        shutil.copytree(ROOT, copy, ignore=shutil.ignore_patterns("target", ".git"), symlinks=True)
        subprocess.run([copy / "checker/pagetwin", "--version"], check=True, stdout=sys.stderr)
        files = sorted((copy / "impl/src/main/java").rglob("*.java"))
        population = [(file, span) for file in files for span in calls(file.read_text())]
        print(f"drawing {count} of {len(population)} calls with seed {seed}", file=sys.stderr)
        random.Random(int(seed)).shuffle(population)
        codes, wrong = collections.Counter(), 0
        for number, (file, (start, end)) in enumerate(population[:int(count)]):
            source, started = file.read_text(), time.monotonic()
            file.write_text(source[:start] + source[end:])
            code, last, has_file = check(copy, Path(work, str(number)))
            file.write_text(source)
            codes[code] += 1
            wrong += not is_right(code, last, has_file)
            line = source.count("\n", 0, start) + 1
            place = f"{file.relative_to(copy)}:{line}"
            print(place, code, round(time.monotonic() - started), last, sep="\t", flush=True)
    totals = ", ".join(f"{runs} with exit code {code}" for code, runs in sorted(codes.items(), key=str))
    print(f"{totals}; {wrong} without a verdict or a file", file=sys.stderr)
    return 1 if wrong or not codes[1] else 0


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
