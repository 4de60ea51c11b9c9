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
    def setup(self, without=(), old=None, **env):
        with tempfile.TemporaryDirectory() as folder:
            for name in set(PROGRAMS) - set(without):
                if path := shutil.which(name, path='/usr/local/bin:/usr/bin:/usr/sbin:/bin:/sbin'):
                    os.symlink(path, f'{folder}/{name}')
            if old:
                pathlib.Path(folder, old).unlink()
                pathlib.Path(folder, old).write_text('#!/bin/sh\necho "old (Linux 3.9.18-1) 3.9.18"\n')
                pathlib.Path(folder, old).chmod(0o755)
            return subprocess.run([ROOT / 'scripts/setup'], env={'PATH': folder, **env}, capture_output=True, text=True)

    def test_a_program_that_only_tests_need_stops_no_build(self):
        done = self.setup(without=['valgrind'])
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stderr, r'^[^\n]*missing:[^\n]* valgrind\n$')

    def test_it_lists_only_what_is_missing(self):
        done = self.setup(without=['ninja'])
        self.assertEqual((done.returncode, re.findall('^  (.*)', done.stderr, re.M)), (2, ['Ninja (program ninja)']))

    def test_it_lists_what_is_too_old_and_points_to_the_tarball(self):
        for program, words in (('c++', 'GCC 16'), ('python3', 'Python 3.11')):
            self.assertRegex(self.setup(old=program).stderr, f':\\n  .*{words} or later.*\\n.*tarball')

    def test_it_lists_each_library_that_the_build_asks_for(self):
        files = [ROOT / 'meson.build', *(file for top in ('lib', 'drivers', 'apps', 'perf/e2e')
                                         for file in (ROOT / top).rglob('meson.build'))]
        asked = {name for file in files for name in re.findall(r"= dependency\('(\w+)'", file.read_text())}
        listed = re.findall(r'pkg-config module (\w+)', self.setup(PKG_CONFIG_LIBDIR='/nonexistent').stderr)
        self.assertEqual(set(listed), asked - {'threads', 'benchmark', 'doctest'})


if __name__ == '__main__':
    unittest.main()
