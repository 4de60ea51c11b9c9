"""scripts/setup on a system without apt."""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAMS = ('bash', 'c++', 'meson', 'ninja', 'pkg-config', 'python3', 'git', 'ip', 'nft', 'openssl', 'valgrind')


class WithoutApt(unittest.TestCase):
    def setup(self, without=(), **env):
        with tempfile.TemporaryDirectory() as folder:
            for name in set(PROGRAMS) - set(without):
                if path := shutil.which(name, path='/usr/local/bin:/usr/bin:/usr/sbin:/bin:/sbin'):
                    os.symlink(path, f'{folder}/{name}')
            return subprocess.run([ROOT / 'scripts/setup'], env={'PATH': folder, **env}, capture_output=True, text=True)

    def test_a_program_that_only_tests_need_stops_no_build(self):
        done = self.setup(without=['valgrind'])
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stderr, r'^[^\n]*missing:[^\n]* valgrind\n$')

    def test_it_lists_only_what_is_missing(self):
        done = self.setup(without=['ninja'])
        self.assertEqual((done.returncode, re.findall('^  (.*)', done.stderr, re.M)), (2, ['Ninja (program ninja)']))

    def test_it_lists_each_library_that_the_build_asks_for(self):
        files = [ROOT / 'meson.build', *(file for top in ('lib', 'drivers', 'apps', 'perf/e2e')
                                         for file in (ROOT / top).rglob('meson.build'))]
        asked = {name for file in files for name in re.findall(r"= dependency\('(\w+)'", file.read_text())}
        listed = re.findall(r'pkg-config module (\w+)', self.setup(PKG_CONFIG_LIBDIR='/nonexistent').stderr)
        self.assertEqual(set(listed), asked - {'threads', 'benchmark', 'doctest'})


if __name__ == '__main__':
    unittest.main()
