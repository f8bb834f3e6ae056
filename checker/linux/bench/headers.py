#!/usr/bin/env python3
"""Checks that the objects which pagetwin reuses after a change to a header equal those of a full build.

For each case, this builds the patched kernel and prints the CPU time. It then compiles every reused object with
kbuild's own command, and compares code, data, relocations, symbols and line numbers. That costs about one full build.
Nothing else may use the cache meanwhile. With CLASSPATH set, Maven is not run.
"""
import argparse
import concurrent.futures
import difflib
import os
import re
import resource
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

# A header of Linux 6.12, a pattern, and its replacement. Each edit also moves the lines below it.
EDITS = {
    "pgtable": ("arch/arm64/include/asm/pgtable.h", r"(pte_t pte_wrprotect\(.*?\*/\n).*?;\n", r"\1"),
    "mm": ("include/linux/mm.h", r"(pte_t maybe_mkwrite\(.*?\{\n)", r"\1\tVM_WARN_ON(!READ_ONCE(vma->vm_mm));\n"),
    "swap": ("include/linux/swap.h", r"(#define SWAP_MAP_MAX\s)\w+", r"\n\g<1>0x3d"),
    # Only token pasting makes this macro's name.
    "pasted": ("arch/arm64/include/asm/tlbflush.h", r"(#define __TLBI_0\(.*?\\\n)", r'\1\t"nop\\n" \\\n'),
    # Only three files read this header.
    "slots": ("include/linux/swap_slots.h", r"(#define THRESHOLD_ACTIVATE_\w+\s+\()\d", r"\n\g<1>6"),
    "struct": ("include/linux/swap_slots.h", r"(struct swap_slots_cache \{\n)", r"\1\tlong padding;\n"),
}
COUNTER_IN_NAME = re.compile(r"(__UNIQUE_ID_\w*?)\d+\b|(__initcall__\w*?__)\d+")


def patch(tree, case):
    lines = []
    for edit in case.split("+"):
        path, pattern, replacement = EDITS[edit]
        old = (tree / path).read_text()
        new, count = re.subn(pattern, replacement, old, count=1, flags=re.DOTALL)
        if count == 0:
            sys.exit(f"{path}: found no match for {pattern}, expected Linux 6.12")
        new += f"/* No cached kernel has this line: {time.time_ns()} */\n"
        lines += difflib.unified_diff(old.splitlines(True), new.splitlines(True), f"a/{path}", f"b/{path}")
    return "".join(lines)


def output(*command, **options):
    result = subprocess.run(command, capture_output=True, encoding="latin-1", **options)
    if result.returncode != 0:
        sys.exit(result.stderr[-5000:])
    return result.stdout


def build(*arguments):
    """Returns the number of files compiled, and the CPU seconds."""
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    printed = output("java", "-XX:+UseSerialGC", "dev.pagetwin.checker.linux.bench.Rebuild", *arguments)
    return int(printed.split()[0]), sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before


def describe(file):
    """Returns what must be equal in two objects, by topic."""
    tables = output("readelf", "-W", "--sections", "--symbols", file)
    sections = re.findall(r"(?m)^ *\[ *\d+\] (\S+) +(\S+) +\w{16} (\w+) (\w+)(.*)", tables)
    contents = file.read_bytes()
    debug = output("readelf", "-W", "--debug-dump=info,decodedline", file)
    return {
        "code, data or relocations": [
            (name, size, flags, b"" if kind == "NOBITS" else contents[int(offset, 16):][:int(size, 16)])
            for name, kind, offset, size, flags in sections
            if ".debug_" not in name and kind not in ("SYMTAB", "STRTAB")
        ],
        "symbols": COUNTER_IN_NAME.sub(r"\1\2", tables.partition("Symbol table")[2]),
        "line table": re.findall(r"(?m)^\S+ +\d+ +0.*", debug),
        "lines of functions and calls": re.findall(r"(?m)DW_AT_(?:decl|call)_(?:file|line).* (\w+)$", debug),
    }


def differences(objects, copy, name):
    """Compiles an object in a copy of the object directory, and returns the topics in which the two differ."""
    reference = copy / name
    command = reference.with_name(f".{reference.name}.cmd").read_text().partition("\n")[0].partition(" := ")[2]
    last_flag = " -DPAGETWIN_FLAGS_END"
    command = command.replace(last_flag, f" -fdebug-prefix-map={copy}=/pagetwin/objects{last_flag}")
    reference.unlink()
    output("sh", "-c", command, cwd=copy, env={**os.environ, "PAGETWIN_PCH": str(copy.parent)})
    if reference.read_bytes() == (objects / name).read_bytes():
        return []
    expected, found = describe(reference), describe(objects / name)
    return [topic for topic in expected if expected[topic] != found[topic]]


def check(options, case, work):
    """Returns how many objects were compared, and how many of them differ."""
    (work / "patch").write_text(patch(options.tree, case))
    compiled, seconds = build(options.cache, options.tree, work / "patch")
    release = re.findall(r"(?m)^(?:VERSION|PATCHLEVEL) = (\d+)", (options.tree / "Makefile").read_text())
    workspace = options.cache / "builds/workspaces" / ".".join(release)
    reused = (workspace / "sets/headers/reused").read_text().split()
    print(f"{case}: {seconds:.1f} CPU s, {compiled} files compiled, {len(reused)} objects reused", flush=True)
    names = [name for name in reused if re.match(options.only, name)]
    # A mistake is most likely in these, and should show early.
    names.sort(key=lambda name: not name.startswith(("mm/", "arch/")))
    shutil.copytree(workspace / "objects", work / "objects")
    wrong = 0
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = pool.map(lambda name: differences(workspace / "objects", work / "objects", name), names)
        for number, (name, topics) in enumerate(zip(names, results), 1):
            print(f"{number} of {len(names)}", end="\r", file=sys.stderr, flush=True)
            if topics:
                wrong += 1
                print(f"{case}: {name} differs in {'; '.join(topics)}", flush=True)
    print(f"{case}: {len(names)} reused objects compiled and compared, {wrong} differ", flush=True)
    return len(names), wrong


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tree", type=Path)
    parser.add_argument("cache", type=Path)
    parser.add_argument("cases", nargs="*", default=EDITS, help=f"{', '.join(EDITS)}, or several joined by +")
    parser.add_argument("--only", default="", metavar="REGEX", help="compare only the objects whose paths start so")
    options = parser.parse_args()
    if "CLASSPATH" not in os.environ:
        here = Path(__file__).resolve().parent
        os.environ["CLASSPATH"] = output(here / "../../bench/classpath.sh", here).strip()
    build(options.cache, options.tree)
    counts = []
    for case in options.cases:
        with tempfile.TemporaryDirectory() as work:
            counts.append(check(options, case, Path(work)))
    compared, wrong = map(sum, zip(*counts))
    if compared == 0:
        sys.exit("headers.py: found no reused object to compare, expected at least one")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
