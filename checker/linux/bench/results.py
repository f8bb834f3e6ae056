"""The TSV file of results, and their summary."""
import collections
import os
import re

from cases import BadInput

# build_s and search_s are the CPU seconds before and after the first guest starts. peak_mib is the summed PSS from then
# on. key is a hash of pagetwin's sources, the tree, the case and the options.
NUMBERS = ['build_s', 'search_s', 'wall_s', 'peak_mib']
COLUMNS = ['case', 'expected', 'verdict', 'ok', *NUMBERS, 'pagetwin', 'linux', 'options', 'key', 'reason']
HEADER = '\t'.join(COLUMNS)


def format_row(row):
    return '\t'.join(' '.join(str(row[column]).split()) or '-' for column in COLUMNS)


def append(path, line):
    with open(path, 'ab') as file:
        file.write(line.encode() + b'\n')


def resume(path):
    """Returns the rows by key. Creates the file if it is missing, and cuts off a row that a crash left incomplete."""
    if not path.exists() or not path.stat().st_size:
        append(path, HEADER)
    rows, data = read(path), path.read_bytes()
    if not data.endswith(b'\n'):
        os.truncate(path, data.rindex(b'\n') + 1)
    return rows


def read(path):
    """Returns the complete rows by key."""
    *lines, _ = path.read_text(errors='replace').split('\n')
    if lines[:1] != [HEADER]:
        raise BadInput(f'{path}:1: found another header, expected {" ".join(COLUMNS)}')
    rows = {}
    for number, line in enumerate(lines[1:], 2):
        row = dict(zip(COLUMNS, line.split('\t')))
        if len(row) < len(COLUMNS) or not all(re.fullmatch(r'-?\d+(\.\d+)?', row[name]) for name in NUMBERS):
            raise BadInput(f'{path}:{number}: found {line[:40]!r}, expected the {len(COLUMNS)} columns of a result')
        rows[row['key']] = row
    return rows


def costs(rows):
    def values(column):
        return [float(row[column]) for row in rows]
    return {'build_s': sum(values('build_s')), 'search_s': sum(values('search_s')), 'wall_s': sum(values('wall_s')),
            'peak_mib': max(values('peak_mib'), default=0)}


def summary(runs):
    """Yields lines. `runs` has a version and its rows for each checkout, with the cases in the same order."""
    for version, rows in runs:
        kinds = collections.defaultdict(collections.Counter)
        for row in rows:
            kinds[row['case'].split('.')[0]][row['verdict']] += 1
        wrong = [row['case'] for row in rows if row['ok'] != 'yes']
        yield f'{version}: {len(rows) - len(wrong)} of {len(rows)} as expected'
        for kind, verdicts in sorted(kinds.items()):
            yield f'  {kind}: ' + ', '.join(f'{count} {verdict}' for verdict, count in verdicts.most_common())
        yield '  ' + ', '.join(f'{name} {value:.0f}' for name, value in costs(rows).items())
        if wrong:
            yield '  not as expected: ' + ' '.join(wrong)
    first, first_rows = runs[0]
    for version, rows in runs[1:]:
        pairs = [(old, new) for old, new in zip(first_rows, rows) if old['verdict'] == new['verdict'] != 'ERROR']
        before, after = costs([old for old, _ in pairs]), costs([new for _, new in pairs])
        yield f'{version} / {first}: {len(pairs)} of {len(rows)} with the same verdict'
        if pairs:
            yield '  ' + ', '.join(f'{name} {after[name] / before[name]:.2f}' for name in before if before[name])
