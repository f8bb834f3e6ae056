"""Tests how selftests.py judges a kernel, with guests that print prepared text."""
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import selftests
from cases import BadInput

PASSES = 'ok 1 a\r\nok 2 b\r\ninit: exit code 0\r\n'
FIRST_FAILS = PASSES.replace('ok 1', 'not ok 1')
BOTH_FAIL = PASSES.replace('ok', 'not ok')
EXITS = PASSES.replace('code 0', 'code 139')
WARNS = '[    1.500000] WARNING: somewhere\r\n' + PASSES
HANGS = 'ok 1 a\r\n'


def outcome(console, cpu_s=1):
    return selftests.Outcome(selftests.symptoms(console), cpu_s)


def judge(*consoles, boot=PASSES, base=PASSES, base_again=PASSES):
    guest = mock.Mock(boot=outcome(boot), run=mock.Mock(side_effect=map(outcome, consoles)))
    with mock.patch.object(selftests, 'run_on_base', return_value=[outcome(base_again)]):
        return ' '.join(selftests.judge(guest, {'test': outcome(base)}, 'work'))


class SelftestsTest(unittest.TestCase):
    def test_warning_or_hang_counts_at_once(self):
        self.assertEqual(judge(WARNS), 'FAIL test: kernel: WARNING')
        self.assertEqual(judge(HANGS), 'FAIL test: no end')
        self.assertEqual(judge(boot=HANGS), 'FAIL boot: no end')

    def test_warning_of_a_program_is_not_the_kernels(self):
        self.assertRegex(judge('WARNING: slow\n' + PASSES), '^PASS')

    def test_failure_counts_if_it_repeats(self):
        self.assertEqual(judge(FIRST_FAILS, FIRST_FAILS), 'FAIL test: not ok 1')
        self.assertEqual(judge(EXITS, PASSES, EXITS), 'FAIL test: exit code 139')
        self.assertRegex(judge(EXITS, PASSES, PASSES), '^PASS.*flaky: test')

    def test_failure_of_the_base_hides_only_itself(self):
        self.assertEqual(judge(FIRST_FAILS, base=FIRST_FAILS), 'PASS nothing new in 1 commands')
        self.assertEqual(judge(BOTH_FAIL, BOTH_FAIL, base=FIRST_FAILS), 'FAIL test: not ok 2')
        self.assertRegex(judge(EXITS, EXITS, base_again=EXITS), '^PASS.*flaky: test')

    def boot(self, script):
        """The symptoms of a boot, with the script for QEMU."""
        work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        qemu = work / 'qemu/qemu-system-aarch64'
        qemu.parent.mkdir()
        qemu.write_text(f'#!/bin/sh\n{script}\n')
        qemu.chmod(0o755)
        with mock.patch.object(selftests, 'CACHE', work), selftests.Guest(work, 'case') as guest:
            return guest.boot.symptoms

    def test_exit_of_qemu_counts_only_after_a_kernel_report(self):
        self.assertIn('kernel: Kernel panic', self.boot('echo "[ 1.0] Kernel panic"'))
        with self.assertRaisesRegex(BadInput, 'QEMU exited during boot'):
            self.boot('exit 1')

    def test_interrupted_copy_starts_again(self):
        work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (work / 'tree/mm').mkdir(parents=True)
        (work / 'copy.partial/stale').mkdir(parents=True)
        selftests.copy_tree(work / 'tree', work / 'copy')
        self.assertEqual(list(work.glob('copy*/*')), [work / 'copy/mm'])

    def test_fails_if_nothing_passes_on_the_base(self):
        with mock.patch.object(selftests, 'run_on_base', return_value=[outcome(EXITS)]), self.assertRaises(BadInput):
            selftests.measure_base('work', ['test'])
