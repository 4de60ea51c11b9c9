"""Programs outside the checkout, built with what `meson install` leaves. They have a base/bytes.h of their own, as Fulmar has."""
import glob
import os
import pathlib
import shutil
import unittest

from harness import SystemTest, main, run

HERE = os.path.dirname(os.path.abspath(__file__))
USER = os.path.join(HERE, 'user')
BUILD = os.environ['FULMAR_BUILD']
RELEASE_HEADERS = pathlib.Path(HERE, '../golden/release-e29665a5/installed_headers.txt')
RUNTIME = {'libc', 'libm', 'libstdc++', 'libgcc_s', 'libssl', 'libcrypto'}


class Installed(SystemTest):
    def setUp(self):
        super().setUp()
        command = ['meson', 'install', '-C', BUILD, '--no-rebuild', '--tags', 'devel', '--destdir', self.scratch]
        self.output_of(command)
        found = [folder for folder, _, files in os.walk(self.scratch) if 'fulmar.pc' in files]
        self.assertEqual(len(found), 1)
        self.packages = found[0]
        with open(os.path.join(self.packages, 'fulmar.pc'), encoding='utf-8') as file:
            self.prefix = self.scratch + file.readline().strip().removeprefix('prefix=')

    def output_of(self, command, **options):
        process = run(command, 120, **options)
        self.assertEqual(process.returncode, 0, process.output())
        return process.stdout

    def flags(self, package):
        # Those of another folder than the one that the build is configured for.
        return self.output_of(['pkg-config', f'--define-variable=prefix={self.prefix}', '--cflags', '--libs', package],
                              env={'PKG_CONFIG_PATH': self.packages}).split()

    def test_pkg_config(self):
        program = os.path.join(self.scratch, 'client')
        self.output_of(['g++', '-I', USER, os.path.join(USER, 'client.cc'), '-o', program, *self.flags('fulmar')])
        libraries = self.output_of(['ldd', program])
        self.assertNotRegex(libraries, 'librte_|libssl')
        self.driver()
        self.assertEqual(self.output_of([program], env={'FULMAR_DIR': self.dir}), 'hello\n')

    @unittest.skipUnless(shutil.which('cmake'), 'cmake is missing; install CMake 4.4')
    def test_cmake(self):
        build = os.path.join(self.scratch, 'build')
        self.output_of(['cmake', '-S', USER, '-B', build, f'-DCMAKE_PREFIX_PATH={self.prefix}'])
        self.output_of(['cmake', '--build', build, '--target', 'driver', 'socket_driver'])
        self.assertEqual(self.output_of([os.path.join(build, 'driver')]), 'hello\n')
        self.assertEqual(self.output_of(['env', '-C', self.scratch, os.path.join(build, 'socket_driver')]), 'hello\n')

    def test_the_examples_find_their_headers(self):
        examples = shutil.copytree(os.path.join(USER, '../../../apps/examples'), os.path.join(self.scratch, 'examples'))
        sources = glob.glob(f'{examples}/**/*.cc', recursive=True)
        self.assertGreater(len(sources), 30)
        self.output_of(['g++', '-M', *sources, *self.flags('fulmar-sequencer')])
        self.output_of(['g++', f'{examples}/basic_subscriber.cc', '-o', f'{examples}/subscriber',
                        *self.flags('fulmar-sequencer')])

    def libraries_of(self, file):
        loaded = {line.split('.so')[0].strip() for line in self.output_of(['ldd', file]).splitlines() if '=>' in line}
        return loaded - {'libdl'}  # It is an empty part of glibc, which some builds of libstdc++ still load.

    def test_the_driver_on_sockets_needs_no_dpdk(self):
        program = os.path.join(self.scratch, 'socket_driver')
        self.output_of(['g++', '-I', USER, os.path.join(USER, 'socket_driver.cc'), '-o', program, '-Wl,--no-as-needed',
                        *self.flags('fulmar-socket-driver')])
        self.assertEqual(self.libraries_of(program), RUNTIME | {'libpugixml'})
        for settings in ([], ['threading=dedicated', f'cpus={max(os.sched_getaffinity(0))}']):
            self.assertEqual(self.output_of(['env', '-C', self.scratch, program, *settings]), 'hello\n')
        for setting in ('port=af_packet:eth0,ip=10.0.0.1/24', 'dpdk-address=10.0.0.1/24'):
            refused = run(['env', '-C', self.scratch, program, setting])
            self.assertEqual(refused.returncode, 1, refused.output())
            self.assertRegex(refused.stdout, rf'\A{setting.split("=")[0]}=.*: needs DPDK, .* link fulmar-driver\n\Z')

    def library_path(self):
        return {'LD_LIBRARY_PATH': os.path.dirname(self.packages)}

    def test_c_by_pkg_config(self):
        program = os.path.join(self.scratch, 'stream')
        self.output_of(['gcc', '-std=c99', '-pedantic', '-Wall', '-Wextra', '-Werror', f'{USER}/c/stream.c', '-o', program,
                        *self.flags('fulmar-c')])
        self.assertEqual(self.output_of([program]), 'hello\n')
        self.assertIn('Build ID', self.output_of(['readelf', '--notes', program]))

    @unittest.skipUnless(shutil.which('cmake'), 'cmake is missing; install CMake 4.4')
    def test_c_by_cmake(self):
        build = os.path.join(self.scratch, 'build')
        self.output_of(['cmake', '-S', f'{USER}/c', '-B', build, f'-DCMAKE_PREFIX_PATH={self.prefix}'])
        self.output_of(['cmake', '--build', build])
        self.assertEqual(self.output_of([os.path.join(build, 'stream')]), 'hello\n')

    def test_the_c_library_stands_alone(self):
        library = os.path.join(os.path.dirname(self.packages), 'libfulmar_c.so.1')
        self.assertEqual(self.libraries_of(library), RUNTIME - {'libstdc++'})
        self.assertRegex(self.output_of(['readelf', '--dynamic', library]), r'FLAGS_1.* NODELETE')

    def test_a_program_may_have_the_static_libraries_and_the_c_library(self):
        program = os.path.join(self.scratch, 'both')
        self.output_of(['g++', '-rdynamic', f'{USER}/both.cc', '-o', program, *self.flags('fulmar-socket-driver'),
                        *self.flags('fulmar-c')])
        for order in ([], ['the C library starts first']):
            self.assertEqual(self.output_of([program, *order], env=self.library_path()), 'hello\n')

    def test_lines_that_ask_for_the_first_releases_find_this_one(self):
        def has(*words):
            return run(['pkg-config', *words], env={'PKG_CONFIG_PATH': self.packages}).returncode == 0

        for package in ('fulmar', 'fulmar-sequencer', 'fulmar-driver'):
            self.assertEqual([has(f'{package} >= {version}') for version in ('0.1', '0.1.0', '0.2', '99')],
                             [True, True, True, False])
            self.assertTrue(has(f'{package} > 0.5.0'), 'pip, Maven and apt would keep the last release')

    @unittest.skipUnless(shutil.which('cmake'), 'cmake is missing; install CMake 4.4')
    def test_cmake_takes_earlier_versions_and_no_later_one(self):
        found = {'0.1': 1, '0.5': 1, '0.5...<0.6': 1, '0.6.0 EXACT': 1, '0.5.0 EXACT': 0, '99': 0}
        with open(os.path.join(self.scratch, 'CMakeLists.txt'), 'w', encoding='ascii') as file:
            file.write('cmake_minimum_required(VERSION 3.25)\nproject(user CXX)\n')
            file.writelines(f'find_package(fulmar {line} CONFIG QUIET)\nmessage(STATUS "{line}: ${{fulmar_FOUND}}")\n'
                            for line in found)
        told = self.output_of(['cmake', '-S', self.scratch, '-B', f'{self.scratch}/build', f'-DCMAKE_PREFIX_PATH={self.prefix}'])
        for line, is_found in found.items():
            self.assertIn(f'-- {line}: {is_found}\n', told)

    def test_the_four_commands_give_an_answer(self):
        with open(os.path.join(self.packages, 'fulmar.pc'), encoding='utf-8') as file:
            wanted = file.readline()
        for name in ('fulmar.pc', 'fulmar-sequencer.pc'):
            path = pathlib.Path(self.packages, name)
            path.write_text(path.read_text(encoding='utf-8').replace(wanted, f'prefix={self.prefix}\n'), encoding='utf-8')
        paths = {'PKG_CONFIG_PATH': self.packages, 'PATH': f'{BUILD}/apps/fulmar:{os.environ["PATH"]}'}
        printed = self.output_of([os.path.join(HERE, 'first_answer.sh')], env=paths)
        self.assertIn('all replicas computed the same\n', printed)
        self.assertTrue(printed.endswith('alice has 100\nalice has 70\n'), printed)

    def test_an_older_compiler_is_told_which_one_it_takes(self):
        if not (older := shutil.which('g++-12')):
            self.skipTest('g++-12 is missing')
        refused = run([older, '-fsyntax-only', '-I', USER, f'{USER}/client.cc', *self.flags('fulmar')], 120)
        self.assertIn('build with GCC 16', refused.stderr)

    def test_headers(self):
        """All public ones, and those of the last release."""
        source = os.path.join(self.scratch, 'all.cc')
        include = os.path.join(self.prefix, 'include')
        public = [os.path.relpath(os.path.join(folder, file), include) for folder, _, files in os.walk(f'{include}/fulmar')
                  for file in files if '/detail' not in folder]
        release = [each for each in RELEASE_HEADERS.read_text('ascii').split() if each.startswith('fulmar/')]
        self.assertGreater(min(len(public), len(release)), 50)
        with open(source, 'w', encoding='ascii') as file:
            file.writelines(f'#include <{header}>\n' for header in [*public, *release])
        self.output_of(['g++', '-fsyntax-only', '-Wall', '-Werror', source, *self.flags('fulmar')])


if __name__ == '__main__':
    main()
