"""Tests bench.py with a fake pagetwin and a tree of one file."""
import contextlib
import io
import json
import re
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

import bench
import cases
import checkout
import mutants
import process
import results

CODE = 'void f(int a)\n{\n\tlock();\n\tif (a)\n\t\twork(a);\n\tunlock();\n}\n'
OLD_CODE = 'void f(int a)\n{\n\tif (a)\n\t\twork(a);\n}\n'
TABLE = '''
[trial.bug]
tags = 'quick'
expect = 'FAIL'
edits = [['delete', 'mm/a.c', 'f', 'unlock']]
'''
FAIL = 'echo FAIL: lost tags; exit 1'


class BenchTest(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        self.enterContext(mock.patch.multiple(process, POLL_SECONDS=0.01, MEMORY_POLL_SECONDS=0.01))
        for tree, code in ('new', CODE), ('old', OLD_CODE):
            self.write(f'{tree}/Makefile', 'VERSION = 6\nPATCHLEVEL = 12\nSUBLEVEL = 1\n')
            self.write(f'{tree}/mm/a.c', code)
        self.write('table', TABLE)
        self.write('calls', '')
        self.fake(FAIL)

    def write(self, name, text):
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)

    def fake(self, script, root='one'):
        self.write(f'{root}/checker/pagetwin',
                   f'#!/bin/sh\ncase $* in *--version) exit; esac\necho "$*" >>calls\n{script}\n')
        Path(root, 'checker/pagetwin').chmod(0o755)
        Path(root, 'checker/linux/counterexamples').mkdir(parents=True, exist_ok=True)

    def calls(self):
        return Path('calls').read_text().splitlines()

    def rows(self):
        return list(results.resume(Path('tsv')).values())

    def bench(self, words):
        out, err = io.TextIOWrapper(io.BytesIO(), write_through=True), io.StringIO()
        with mock.patch.multiple(sys, argv=['bench.py', *words.split()], stdout=out, stderr=err):
            code = bench.main() or 0
        self.out, self.err = out.buffer.getvalue().decode(), err.getvalue()
        return code

    def run_all(self, more=''):
        return self.bench(f'run new * --table table --checkout one --results tsv {more}')

    def changed_lines(self, edits):
        self.write('table', f'{TABLE}[a.b]\nedits = [{edits}]')
        self.assertEqual(self.bench('patch new a.b --table table --old old'), 0, self.err)
        return ' '.join(line.replace('\t', '') for line in self.out.splitlines() if line[:2] in ('+\t', '-\t'))

    def test_edits(self):
        for edits, lines in {
            "['sub', 'mm/a.c', 'f', 'lock', 'pin']": '-lock(); +pin();',
            "['sub-all', 'mm/a.c', '', 'lock', 'pin']": '-lock(); +pin(); -unlock(); +unpin();',
            r"['splice', 'mm/a.c', 'f', 29, 3, '(!\g<0>)']": '-if (a) +if (!(a))',
            "['splice', 'mm/a.c', 'f', 30, 1, '1']": '-if (a) +if (1)',
            "['create', 'mm/b.c', \"\\tb\\n\"]": '+b',
            "['revert', 'mm/a.c', 'f']": '-lock(); -unlock();',
            "['revert', 'mm/a.c', 'f', 1, ['work', 'rest']]": '-lock(); -work(a); +rest(a);',
            "['as', 'trial.bug'], ['next-patch'], ['insert', 'mm/a.c', 'f', 'g();']": '-unlock(); +g();',
        }.items():
            with self.subTest(edits):
                self.assertEqual(self.changed_lines(edits), lines)
        self.assertEqual(Path('new/mm/a.c').read_text(), CODE)

    def test_bad_case_is_named_and_nothing_runs(self):
        for fields in [
            "edits = [['delete', 'mm/a.c', 'f', 'absent']]", "edits = [['delete', 'mm/a.c', 'g', 'lock']]",
            "edits = [['append', 'mm/b.c', 'x']]", "edits = [['delete', 'mm/a.c', 'f', '(']]",
            "edits = [['sub', 'mm/a.c', 'f', 'a', 'a']]", "edits = [['splice', 'mm/a.c', 'f', 30, 99, '']]",
            "edits = [['revert', 'mm/a.c', 'f', 3]]", "edits = [['revert', 'mm/a.c', 'f', 'x']]",
            "edits = [['unknown', 'mm/a.c']]", "edits = [['as', 'a.b']]", 'edits = 1', '',
            *(f"edits = [['as', 'trial.bug']]\n{key} = '('" for key in ('digest', 'expect', 'says', 'unknown')),
        ]:
            with self.subTest(fields):
                self.write('table', f'{TABLE}[a.b]\n{fields}')
                self.assertEqual(self.run_all('--old old'), 2)
                self.assertRegex(self.err, r'a\.b: .*found .*, expected .*\n$')
        self.assertEqual(self.calls(), [])

    def test_bad_arguments_give_one_line(self):
        for words in ['', 'list absent', 'list --table absent', 'list --table new/mm/a.c', 'patch absent trial',
                      'patch new fix.1', 'run new trial --checkout absent', 'run new trial --jobs 0',
                      'draw new mm/a.c --seed 1 --count 5',
                      *(f'draw new {file} --seed 1 --count 1' for file in ('mm/b.c', 'mm/a.c:f,g', 'mm/a.c:('))]:
            with self.subTest(words):
                self.assertEqual((self.bench(words), self.err.count('\n')), (2, 1), self.err)

    def test_selects_by_kind_verdict_and_tag(self):
        table = cases.load(bench.HERE / 'cases.toml')
        for selectors, count in {'mutant,harmful': 76, 'fix': 135, 'fix,tuned': 52, 'tlb,other-thread': 6,
                                 'trial.zswap,FAIL': 1, 'fix.? fix.1': 9}.items():
            self.assertEqual(len(cases.select(table, selectors.split())), count, selectors)

    def test_count_needs_a_verdict(self):
        self.write('tsv', results.HEADER + '\n')
        self.assertEqual(self.bench('count tsv trial --table table'), 2)
        self.assertIn('found no verdict', self.err)

    def test_drawn_mutants_apply(self):
        self.assertEqual(self.bench('draw new mm/a.c --seed 1 --count 4'), 0)
        self.write('table', self.out)
        self.assertEqual(self.run_all('--jobs 2'), 0)
        self.assertEqual(len(self.rows()), 4)

    def test_draw_keeps_its_order(self):
        for count in 2, 4:
            self.bench(f'draw new mm/a.c --seed 11 --count {count}')
            self.assertEqual(re.findall(r"'f', (\d+)", self.out), ['35', '16', '44', '25'][:count])

    def test_draw_takes_each_selected_function_once(self):
        self.write('new/mm/a.c', CODE + 'SYSCALL_DEFINE1(g, int, a)\n{\n\tf(a);\n}\n')
        for files, count in {'mm/a.c': 5, 'mm/a.c:g': 1, 'mm/a.c:g,f': 5, 'mm/a.c:f mm/a.c': 5}.items():
            self.bench(f'draw new {files} --seed 1 --count 1')
            self.assertIn(f'1 of {count} possible', self.out, files)

    def test_mutants_of_each_statement(self):
        for body, expected in {
            'int a = 1; /* b(); */ ; return a;': [],
            'a(";"); out: b();': ['out: b();', 'a(";"); out: { }'],
            'if (a) return; return;': ['if (a) { } return;', 'return; return;'],
            'if (a) {} else b();': ['if (1) {} else b();', 'if (a) {} else { }'],
            'do a(); while (b && c);': ['do { } while (b && c);', 'do a(); while (c);', 'do a(); while (b);'],
            'return a || b && c;': ['return b && c;', 'return a;', 'return a || c;', 'return a || b;'],
            'for (; g(a, b || c);) {}': ['for (; g(a, c);) {}', 'for (; g(a, b);) {}'],
        }.items():
            code = f'int f(void)\n{{\n\t{body}\n}}'
            mutated = [code[:at] + text + code[at + length:] for at, length, text in mutants.splices(code)]
            self.assertEqual([text.splitlines()[2].strip() for text in mutated], expected)

    def test_draw_names_a_function_that_it_cannot_parse(self):
        for body in 'a()', 'if ((a) b();', 'a(); } b();':
            self.write('new/mm/a.c', f'void f(void)\n{{\n\t{body}\n}}\n')
            self.assertEqual(self.bench('draw new mm/a.c --seed 1 --count 1'), 2)
            self.assertIn('mm/a.c:f: found', self.err)

    def test_every_splice_has_a_digest(self):
        for case in cases.load(bench.HERE / 'cases.toml'):
            if any(edit[0] == 'splice' for edit in case.edits):
                self.assertTrue(case.digest, case.name)

    def test_verdicts(self):
        def changed(ran):
            change = {'observable': 'Rss (load mm=A)', 'ranPatch': ran}
            return json.dumps({'because': 'PASS: x', 'exploration': {'behaviourChanges': [change]}})
        self.assertEqual(checkout.read_verdict(0, changed(True), ''), ('CHANGED', 'Rss'))
        self.assertEqual(checkout.read_verdict(2, '', 'pagetwin: a\npagetwin: b\npagetwin: ^'), ('REFUSED', 'a b'))
        for code, output, verdict in [(0, changed(False), 'PASS'), (1, changed(True), 'FAIL'), (1, '', 'ERROR'),
                                      (2, '', 'REFUSED'), (3, 'INCONCLUSIVE: x', 'INCONCLUSIVE'),
                                      (3, 'INCONCLUSIVE: interrupted', 'ERROR'), (70, 'PASS: x', 'ERROR')]:
            self.assertEqual(checkout.read_verdict(code, output, '')[0], verdict)

    def test_output_must_match(self):
        for says, code in ('lost tags', 0), ('lost data', 1):
            self.write('table', f"{TABLE}says = '{says}'")
            self.assertEqual(self.run_all(), code)

    def test_forms(self):
        for form, check in {'diff': 'grep ^-.unlock $6', 'stdin': 'grep ^-.unlock', 'mbox': 'grep 1/1 $6',
                            'latin1': 'grep -a 8859 $6', 'directory': 'grep 1/1 $6/0001.patch',
                            'source': '[ $5 = --source ] && grep ^void $6'}.items():
            self.write('table', f"{TABLE}form = '{form}'")
            self.fake(f'{check} || exit 2; {FAIL}')
            self.assertEqual(self.run_all(), 0, form)

    def test_resumed_wrong_verdict_still_fails(self):
        self.fake('echo PASS: x')
        self.assertEqual((self.run_all(), self.run_all(), len(self.calls())), (1, 1, 1))
        self.assertIn('trial.bug\tFAIL\tPASS\tno\t', self.out)

    def test_runs_again_only_if_an_input_changed(self):
        self.run_all()
        for count, (file, text) in enumerate([
                ('config', 'a'), ('config', 'b'), ('new/mm/b.c', ''), ('one/spec/src/main/A.java', ''),
                ('one/checker/linux/qemu/src/main/A.java', ''), ('one/checker/linux/counterexamples/known/6.1', ''),
                ('table', TABLE.replace('unlock', 'lock'))], 2):
            self.write(file, text)
            for _ in range(2):
                self.assertEqual((self.run_all('-- --config config'), len(self.calls())), (0, count), file)
        self.assertIn('--config config', self.calls()[-1])

    def test_error_is_tried_again(self):
        self.fake('exit 2')
        self.assertEqual((self.run_all(), self.run_all(), len(self.calls())), (1, 1, 2))

    def test_incomplete_row_is_replaced(self):
        self.run_all()
        self.write('tsv', Path('tsv').read_text()[:-3])
        self.run_all()
        self.assertEqual([row['reason'] for row in self.rows()], ['FAIL: lost tags'])

    def test_other_file_is_left_alone(self):
        self.write('tsv', 'notes')
        self.assertEqual((self.run_all(), Path('tsv').read_text()), (2, 'notes'))

    def test_stops_if_pagetwin_changes(self):
        self.write('table', TABLE + TABLE.replace('bug', 'second'))
        self.fake(f'touch one/pom.xml; {FAIL}')
        self.assertEqual((self.run_all(), len(self.calls())), (2, 1))

    def test_counts_a_case_without_a_row_apart(self):
        self.run_all()
        self.write('table', TABLE + TABLE.replace('bug', 'other'))
        self.assertEqual(self.bench('count tsv quick --table table'), 0)
        self.assertEqual(self.out.splitlines()[1].split(), 'quick 2 1 0 0 0 1'.split())

    def test_manual_has_the_counts_of_the_results(self):
        page = (bench.HERE.parent / 'docs/benchmarks.md').read_text()
        rows = re.findall(r'(?m)^\|.*\| `(\S+)` \|([\d |]+)$', page)
        self.assertTrue(rows)
        self.write('tsv', (bench.HERE / 'results.tsv').read_text())
        self.bench('count tsv ' + ' '.join(selector for selector, _ in rows))
        for (selector, shown), line in zip(rows, self.out.splitlines()[1:], strict=True):
            self.assertEqual([selector, *shown.replace('|', '').split()], line.split())

    def test_compares_checkouts(self):
        self.fake(f'[ $PAGETWIN_KERNEL_CACHE = /cache ] || exit 2; {FAIL}', 'two')
        self.assertEqual(self.run_all('--checkout two:/cache'), 0)
        self.assertIn('two / one: 1 of 1 with the same verdict', self.err)

    def test_first_guest_ends_the_build(self):
        self.write('spin.py', 'import time\nmemory = b"x" * (20 << 20)\nwhile time.process_time() < 0.5: pass')
        self.fake(f'{sys.executable} spin.py; {sys.executable} spin.py -kernel Image; {FAIL}')
        self.run_all()
        for column, least in ('build_s', 0.4), ('search_s', 0.1), ('peak_mib', 20):
            self.assertGreaterEqual(float(self.rows()[0][column]), least, column)

    def test_signal_ends_pagetwin_and_leaves_no_row(self):
        self.fake('echo $$ >started; mv started pid; exec sleep 60')
        words = 'run new * --table table --checkout one --results tsv'.split()
        runner = subprocess.Popen([bench.HERE / 'bench.py', *words], stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        while runner.poll() is None and not Path('pid').exists():
            time.sleep(0.01)
        runner.terminate()
        runner.communicate(timeout=30)
        self.assertEqual((runner.returncode, self.rows()), (1, []))
        self.assertFalse(Path('/proc', Path('pid').read_text().strip()).exists())
