"""Tests waits.py with launchers whose children use a known CPU time."""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

LAUNCHER = '''#!/bin/bash
[[ $1 == --version ]] && exit
{python} -Sc 'import time
while time.process_time() < {seconds}: pass'
cat "$3/mm/memory.c" "$5"
[[ $5 == */header.patch ]] && sh -c 'sleep 60; :' -kernel Image
echo '{verdict}'
exit 1
'''


class WaitsTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write('linux/Makefile', 'VERSION = 6\nPATCHLEVEL = 12\nSUBLEVEL = 0\n')
        self.write('linux/mm/swapfile.c', 'kept\narch_swap_restore\n')
        for file in 'linux/mm/memory.c', 'linux/drivers/net/dummy.c', 'header.patch', 'cache/qemu/a', 'cache/builds/a':
            self.write(file, '')

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def waits(self, *patches, verdict='FAIL: lost tags'):
        for name, seconds in ('old', 0.4), ('new', 0.1):
            self.write(name, LAUNCHER.format(python=sys.executable, seconds=seconds, verdict=verdict))
            (self.root / name).chmod(0o755)
        script = Path(__file__).resolve().with_name('waits.py')
        return subprocess.run([sys.executable, script, './old', './new', 'linux', 'work', *patches], cwd=self.root,
                              env=os.environ | {'PAGETWIN_KERNEL_CACHE': 'cache'}, capture_output=True, text=True)

    def test_counts_children_and_adds_patches_later(self):
        first = self.waits()
        self.assertEqual(first.returncode, 0, first.stderr)
        self.assertEqual(os.listdir(self.root / 'work/new/cache'), ['qemu'])
        self.assertIn('\n-arch_swap_restore\n', (self.root / 'work/new/1.log').read_text())
        self.assertNotIn('rebase', (self.root / 'work/new/1.log').read_text())
        self.assertIn('rebase', (self.root / 'work/new/2.log').read_text())
        self.assertEqual((self.root / 'linux/mm/memory.c').read_text(), '')

        patch = str(self.root / 'header.patch')
        rows = [line.split('\t') for line in self.waits(patch).stdout.splitlines()[1:]]
        self.assertEqual([row[0] for row in rows], ['empty cache', 'rebase', patch])
        for row in rows:
            self.assertGreaterEqual(float(row[1]), 0.4)

    def test_another_verdict_is_no_measurement(self):
        self.assertIn('expected lost tags', self.waits(verdict='FAIL: boot').stderr)
        self.assertIn('new directory', self.waits().stderr)
