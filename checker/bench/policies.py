#!/usr/bin/env python3
"""policies.py PAGES SEEDS [SVG]: runs review tag-storage --policies with the seeds 0 to SEEDS - 1.

Prints a Markdown table for each workload, with the mean and the range of each figure, and plots three of them.
A policy that fails with any seed has no row. Exits with 1 if a review does not pass.
"""
import collections
import json
import statistics
import subprocess
import sys
from pathlib import Path

PAGETWIN = Path(__file__).resolve().parents[1] / "pagetwin"
Column = collections.namedtuple("Column", "title value digits")
DATA = Column("data, %", lambda row: 100 * row["data"], 1)
MOVED = Column("moved", lambda row: row["moved"] / max(1, row["tagged"]), 3)
SWAPPED_OUT = Column("swapped out", lambda row: row["swappedOut"], 0)
COLUMNS = [DATA, Column("idle, %", lambda row: 100 * row["idle"], 1), MOVED, SWAPPED_OUT] + [
    Column(title, lambda row, key=key: row[key], digits)
    for title, key, digits in [
        ("swapped in", "swappedIn", 0), ("looked", "looked", 0), ("waits", "waits", 0), ("signals", "signals", 1),
        ("for device", "movedForDevice", 0), ("refused", "refusedDevice", 1)]
]
PLOTTED = [("tag storage that holds data, %", DATA), ("migrations for each tagged page", MOVED),
           ("pages swapped out", SWAPPED_OUT)]
# The plot's layout, in pixels.
LABELS, PANEL, BAR, LINE = 100, 230, 165, 15


def measure(pages, seeds):
    """The rows of all seeds, by workload and policy."""
    rows = collections.defaultdict(lambda: collections.defaultdict(list))
    for seed in range(seeds):
        command = [PAGETWIN, "review", "tag-storage", "--policies", "--json", f"--pages={pages}", f"--seed={seed}"]
        review = subprocess.run(command, stdout=subprocess.PIPE, check=False)
        if review.returncode != 0:
            sys.exit(f"policies.py: the review with seed {seed} exited with {review.returncode}")
        for row in json.loads(review.stdout)["rows"]:
            rows[row["workload"]][row["policy"]].append(row)
    return {
        workload: {policy: runs for policy, runs in policies.items() if all(run["answer"] == "PASS" for run in runs)}
        for workload, policies in rows.items()
    }


def summary(column, runs):
    values = [column.value(run) for run in runs]
    return statistics.mean(values), min(values), max(values)


def cell(column, runs):
    mean, low, high = (f"{value:,.{column.digits}f}" for value in summary(column, runs))
    return mean if low == high else f"{mean} ({low} to {high})"


def print_tables(results):
    for workload, policies in results.items():
        print(f"\n| {workload} | " + " | ".join(column.title for column in COLUMNS) + " |")
        print("| --- " * (1 + len(COLUMNS)) + "|")
        for policy, runs in policies.items():
            print(f"| `{policy}` | " + " | ".join(cell(column, runs) for column in COLUMNS) + " |")


def plot(results):
    """A bar for each mean, and a line for each range. Each panel has its own scale."""
    parts = [f'<text x="{LABELS + i * PANEL}" y="16" font-weight="bold">{title}</text>'
             for i, (title, _) in enumerate(PLOTTED)]
    y = 20
    for workload, policies in results.items():
        y += LINE
        parts.append(f'<text x="6" y="{y}" font-weight="bold">{workload}</text>')
        for policy, runs in policies.items():
            y += LINE
            parts.append(f'<text x="14" y="{y}">{policy}</text>')
            colour = "#e69f00" if policy.startswith("cma-") else "#8fb4d9"
            for i, (_, column) in enumerate(PLOTTED):
                scale = BAR / (max(summary(column, other)[2] for other in policies.values()) or 1)
                mean, low, high = summary(column, runs)
                x = LABELS + i * PANEL
                parts.append(
                    f'<path d="M{x} {y - 4}h{mean * scale:.0f}" stroke="{colour}" stroke-width="11"/>'
                    f'<path d="M{x + low * scale:.0f} {y - 4}H{x + high * scale:.0f}" stroke="#000"/>'
                    f'<text x="{x + high * scale + 4:.0f}" y="{y}">{mean:,.{column.digits}f}</text>')
        y += LINE // 2
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{LABELS + len(PLOTTED) * PANEL}" height="{y + 4}"'
        ' font-family="sans-serif" font-size="11">',
        '<rect width="100%" height="100%" fill="#fff"/>', *parts, "</svg>\n"])


def main():
    arguments = sys.argv[1:]
    if len(arguments) not in (2, 3) or not all(number.isdecimal() and int(number) > 0 for number in arguments[:2]):
        sys.exit("usage: " + __doc__.splitlines()[0])
    results = measure(int(arguments[0]), int(arguments[1]))
    print_tables(results)
    if len(arguments) == 3:
        Path(arguments[2]).write_text(plot(results))


if __name__ == "__main__":
    main()
