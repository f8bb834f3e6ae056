"""Gives one case to the pagetwin of a checkout, and reads the verdict."""
import hashlib
import json
import os
import re
import subprocess
from pathlib import Path

import process
from cases import BadInput

# All files of a checkout that a verdict depends on.
PRODUCT = ['pom.xml', '*/pom.xml', 'checker/*/pom.xml', '*/src/main/**/*', 'checker/*/src/main/**/*',
           'checker/pagetwin', 'counterexamples/**/*.cex', 'counterexamples/known/*',
           'checker/linux/*/pom.xml', 'checker/linux/*/src/main/**/*',
           'checker/linux/counterexamples/**/*.cex', 'checker/linux/counterexamples/known/*']
VERDICTS = {0: 'PASS', 1: 'FAIL', 3: 'INCONCLUSIVE'}


def write_input(case, series, directory):
    """Writes the series in the case's form. Returns pagetwin's options for it, and the file for standard input."""
    author, charset = ('caf\xe9', 'ISO-8859-1') if case.form == 'latin1' else ('trials', 'UTF-8')
    mails = [f'From {"0" * 40} Mon Sep 17 00:00:00 2001\nFrom: {author} <trials@example.org>\n'
             f'Subject: [PATCH {n}/{len(series.diffs)}] part {n}\nContent-Type: text/plain; charset={charset}\n'
             f'Content-Transfer-Encoding: 8bit\n\nMade by {author}.\n---\n{diff}\n'
             for n, diff in enumerate(series.diffs, 1)]
    path = directory / case.form
    if case.form == 'source':
        files = {path / file: text for file, text in series.files.items()}
    elif case.form == 'directory':
        files = {path / f'{n:04}.patch': mail for n, mail in enumerate(mails, 1)}
    else:
        files = {path: ''.join(series.diffs if case.form in ('diff', 'stdin') else mails)}
    for file, text in files.items():
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, 'latin-1')
    if case.form == 'source':
        return [word for file in files for word in ('--source', file)], os.devnull
    return (['--patch', '-'], path) if case.form == 'stdin' else (['--patch', path], os.devnull)


def read_verdict(code, output, errors):
    """The verdict and its reason, from a report in JSON or in text."""
    complaints = re.findall(r'(?m)^pagetwin: (.*)', errors)
    error = ' '.join(complaints[:2]) or errors.strip().rpartition('\n')[2]
    if code == 2:
        return 'REFUSED', error
    try:
        report = json.loads(output)
    except ValueError:
        paragraphs = re.findall(r'(?m)^(?:PASS|FAIL|INCONCLUSIVE): .*(?:\n.+)*', output)
        report = {'because': paragraphs[-1]} if paragraphs else {}
    reason = report.get('because', '')
    if code not in VERDICTS or not reason or reason.startswith('INCONCLUSIVE: interrupted'):
        return 'ERROR', f'exit code {code}: {reason or error}'
    changes = [change['observable'] for change in report.get('exploration', {}).get('behaviourChanges', [])
               if change['ranPatch']]
    if changes and code != 1:
        # Rows may be published, so they quote no call of a program.
        return 'CHANGED', re.sub(r' \([^)]* mm=[^)]*\)', '', '; '.join(changes))
    return VERDICTS[code], reason


class Checkout:
    def __init__(self, argument):
        """The argument is DIR or DIR:CACHE."""
        directory, _, cache = argument.partition(':')
        self.root = Path(directory).resolve()
        self.launcher = self.root / 'checker/pagetwin'
        if not os.access(self.launcher, os.X_OK):
            raise BadInput(f'--checkout {directory}: found no checker/pagetwin, expected a checkout of pagetwin')
        self.counterexamples = [self.root / 'counterexamples', self.root / 'checker/linux/counterexamples']
        self.environment = os.environ | ({'PAGETWIN_KERNEL_CACHE': os.path.abspath(cache)} if cache else {})
        self.digest = self.hash_product()
        git = subprocess.run(['git', '-C', self.root, 'describe', '--always', '--abbrev=8', '--dirty'],
                             capture_output=True, text=True)
        self.version = git.stdout.strip() or self.root.name

    def hash_product(self):
        digest = hashlib.sha256()
        for file in sorted(file for pattern in PRODUCT for file in self.root.glob(pattern) if file.is_file()):
            digest.update(bytes(file.relative_to(self.root)) + b'\0' + file.read_bytes())
        return digest.hexdigest()

    def build(self):
        """The launcher compiles pagetwin on first use, which is not part of any case."""
        if code := subprocess.run([self.launcher, 'linux', '--version'], stdout=subprocess.DEVNULL).returncode:
            raise BadInput(f'{self.launcher} --version: found exit code {code}, expected 0')

    def run(self, case, series, tree, options, directory, stop, fail_fast=True):
        """Returns the measured columns of a row, and pagetwin's output."""
        if self.hash_product() != self.digest:
            raise BadInput(f'{self.root}: found changed sources, expected one version for the whole run')
        patch, stdin = write_input(case, series, directory)
        words = [*patch, *case.options.split(), *options]
        if case.litmus:
            (test := directory / 'test.litmus').write_text(case.litmus)
            words += [test] if case.command == 'run' else ['--run', test]
        # replay has no --out, and writes its reports to the current directory.
        replay = case.command == 'replay'
        words += self.counterexamples if replay else ['--out', directory, '--sarif', directory / 'sarif']
        flags = [] if case.says else ['--json']
        if fail_fast and case.command == 'check' and case.form != 'source' and case.expect in ('FAIL', 'CHANGED', ''):
            flags.append('--fail-fast')
        words += [flag for flag in flags if flag not in words]
        with open(stdin) as source, open(directory / 'stdout', 'w') as out, open(directory / 'stderr', 'w') as err:
            usage = process.measure([self.launcher, 'linux', case.command, '--tree', tree, *words], stop, stdin=source,
                                    stdout=out, stderr=err, env=self.environment, cwd=directory if replay else None)
        output, errors = ((directory / name).read_text(errors='replace') for name in ('stdout', 'stderr'))
        verdict, reason = read_verdict(usage.code, output, errors)
        if verdict == 'REFUSED' and case.expect != 'REFUSED':
            verdict = 'ERROR'
        ok = verdict != 'ERROR' and case.expect in ('', verdict)
        if ok and not re.search(case.says, ' '.join((errors + output).split())):
            if '--fail-fast' in flags and ' in the model: ' in reason:
                # The model has ended the run before the kernel, whose report the pattern describes.
                return self.run(case, series, tree, options, directory / 'kernel', stop, fail_fast=False)
            ok, reason = False, f'found no "{case.says}" in the output; {reason}'
        build_s = usage.boot_s
        if build_s is None:
            build_s = 0 if case.form == 'source' else usage.cpu_s
        return {'verdict': verdict, 'ok': 'yes' if ok else 'no', 'reason': reason, 'peak_mib': usage.peak_mib,
                'build_s': f'{build_s:.1f}', 'search_s': f'{usage.cpu_s - build_s:.1f}',
                'wall_s': f'{usage.wall_s:.1f}'}, errors + output
