"""The crate: its own tests under valgrind, its declarations, and projects outside the checkout that use it.

RUST_PREFIX may name an installation or an unpacked tarball. Otherwise the tests install the build's files.
"""
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import unittest

from harness import FULMAR, SystemTest, main, run, udp_port
from harness.archive_rig import ARCHIVE
from harness.sequencer_rig import SequencerTest

ROOT = pathlib.Path(__file__).resolve().parents[3]
BUILD = os.environ.get('FULMAR_BUILD', ROOT / 'build')
CRATE = ROOT / 'drivers/bindings/rust'
PAGE = (ROOT / 'apps/manual/guide/rust.md').read_text(encoding='utf-8')
NO_BUILDS = shutil.ignore_patterns('target', 'Cargo.lock')
# The sizes of a function's result and arguments, and of a struct's field.
SHAPES = '''#include "fulmar/c.h"
#include <array>
#include <type_traits>
template <class T> constexpr size_t kSize = sizeof(T);
template <> constexpr size_t kSize<void> = 0;
template <class R, class... A> constexpr std::array<size_t, 1 + sizeof...(A)> shape(R (*)(A...)) {
    return {kSize<R>, kSize<A>...};
}
using u8 = uint8_t; using u16 = uint16_t; using u32 = uint32_t; using u64 = uint64_t; using i32 = int32_t; using i64 = int64_t;
using usize = size_t; using c_int = int; using Status = int; using Pointer = void*;
using Handle = void*; using Text = void*; using Texts = void*;
'''


def c_type(rust):
    if function := re.search(r'fn\((.*)\)(?: -> ([^>]+))?', rust):
        arguments = [c_type(each.split(': ')[-1].strip()) for each in function[1].split(',') if each.strip()]
        return f'std::add_pointer_t<{c_type(function[2] or "void")}({", ".join(arguments)})>'
    return 'Pointer' if rust[0] in '*&' else re.sub(r'\[(\w+); (\d+)\]', r'std::array<\1, \2>', rust)


def claims_of(rust):
    """Yields C++ that compiles only if the declarations agree with the header's."""
    for name, value in re.findall(r'pub const (\w+): \w+ = (.*);', rust):
        yield f'static_assert(FULMAR_{name} == {value});'
    for name, body in re.findall(r'pub struct (fulmar_\w+) \{(.*?)\}', rust, re.S):
        fields = re.findall(r'pub (\w+): (.*),', body)
        yield f'struct my_{name} {{ {"".join(f"{c_type(kind)} {field};" for field, kind in fields)} }};'
        yield f'static_assert(sizeof(my_{name}) == sizeof({name}));'
        for field, kind in fields:
            ours, theirs = f'my_{name}{{}}.{field}', f'{name}{{}}.{field}'
            yield f'static_assert(offsetof(my_{name}, {field}) == offsetof({name}, {field}));'
            yield 'static_assert({0}({1}) == {0}({2}));'.format('shape' if 'fn(' in kind else 'sizeof', ours, theirs)
    for name, rest in re.findall(r'pub fn (fulmar_\w+)(.*?);', rust, re.S):
        yield f'static_assert(shape({name}) == shape({c_type("fn" + " ".join(rest.split()))}{{}}));'


class Declarations(unittest.TestCase):
    def test_they_are_those_of_the_header(self):
        def errors(rust):
            command = ['c++', '-std=c++20', '-fsyntax-only', '-I', ROOT / 'drivers/bindings/c', '-xc++', '-']
            return subprocess.run(command, input=SHAPES + '\n'.join(claims_of(rust)), text=True, capture_output=True).stderr
        rust = (CRATE / 'src/ffi.rs').read_text()
        self.assertEqual(errors(rust), '')
        for right, wrong in (('OWN: u8 = 5', 'OWN: u8 = 6'), ('pub kind: u8', 'pub kind: u16'), ('timer: u64)', 'timer: u32)'),
                             ('(Pointer, u32)', '(Pointer, u64)')):
            rust = rust.replace(right, wrong)
        self.assertEqual(errors(rust).count('static assertion failed'), 4)

    def test_the_reasons_and_the_version_are_fulmars(self):
        theirs = re.findall(r' k(\w+) = (\d+),', (ROOT / 'lib/fulmar/end_reason.h').read_text())
        ours = [(name, number) for number, name in re.findall(r' (\d+) => Self::(\w+)', (CRATE / 'src/error.rs').read_text())]
        self.assertEqual({name for name, _ in set(theirs) ^ set(ours)},
                         {'None', 'Other', 'ApplicationFailed', 'SnapshotUnusable', 'MustRestart'})
        version = re.search(r"version: '(.*)'", (ROOT / 'meson.build').read_text())[1]
        self.assertIn(f'\nversion = "{version}"', (CRATE / 'Cargo.toml').read_text())


class CargoTest(SystemTest):
    def setUp(self):
        super().setUp()
        self.addCleanup(os.chdir, os.getcwd())
        self.prefix = pathlib.Path(os.environ.get('RUST_PREFIX') or self.install())
        self.tool = str(self.prefix / 'bin/fulmar')
        self.env = {'CARGO_HOME': f'{self.scratch}/cargo', 'RUSTFLAGS': '--deny=warnings', 'CARGO_PROFILE_DEV_DEBUG': 'false',
                    'RUST_BACKTRACE': '0', 'LD_LIBRARY_PATH': '', 'PKG_CONFIG_PATH': '', 'PKG_CONFIG_LIBDIR': self.scratch}
        # A crate that is not in the installation needs this.
        self.found = {'PKG_CONFIG_PATH': str(next(self.prefix.glob('lib*/**/fulmar-c.pc')).parent)}
        os.chdir(self.scratch)

    def install(self):
        top = pathlib.Path(self.scratch, 'a bank')
        done = run(['meson', 'install', '-C', BUILD, '--no-rebuild', '--tags', 'devel', '--destdir', top], 120)
        self.assertEqual(done.returncode, 0, done.output())
        module = next(top.rglob('fulmar-c.pc'))
        text = module.read_text()
        module.write_text(text.replace('prefix=', 'prefix=' + str(top).replace(' ', '\\ '), 1))
        prefix = pathlib.Path(str(top) + re.match('prefix=(.*)', text)[1])
        (prefix / 'bin').mkdir(exist_ok=True)
        for program in (FULMAR, os.environ['FULMARD'], os.environ['FULMAR_NODE']):
            shutil.copy(program, prefix / 'bin')
        return prefix

    def succeed(self, *command, **env):
        done = run(command, 300, env=self.env | env)
        self.assertEqual(done.returncode, 0, done.output())
        return done.stdout


class OwnTests(CargoTest, SequencerTest):
    def driver(self, *args, **options):
        return super().driver('--port', 'udp', '--allow-raw', *args, **options)

    def test_they_pass_under_valgrind(self):
        os.chdir(shutil.copytree(CRATE, 'crate', ignore=NO_BUILDS))
        self.assertIn('compile fail ... ok', self.succeed('cargo', 'test', '--offline', '--doc', **self.found))
        built = self.succeed('cargo', 'test', '--offline', '--no-run', '--message-format=json', **self.found)
        programs = {line['target']['name']: line['executable'] for line in map(json.loads, built.splitlines())
                    if line.get('executable') and line['target']['kind'] == ['test']}
        self.members()
        self.start([ARCHIVE, '--attach', self.clients.dir, '--archive-dir', 'archive', '--topic', 't']).await_line('ready in')
        daemons = {'FULMAR_DIR': self.clients.dir, 'MEMBERS': self.cluster.ingress(), 'MEMBER_DIR': self.leader.driver_dir,
                   'FULMAR': self.tool}
        valgrind = ['valgrind', '--quiet', '--fair-sched=yes', '--error-exitcode=99', '--leak-check=full',
                    '--show-leak-kinds=definite', '--errors-for-leak-kinds=definite'] if shutil.which('valgrind') else []
        for name, program in programs.items():
            env = daemons if name == 'daemons' else {}
            output = self.succeed(*valgrind, program, '--include-ignored', '--test-threads=1', **env)
            self.assertRegex(output, r'ok\. [1-9]\d* passed; 0 failed; 0 ignored')
        for callback in ('on_live', 'on_source', 'on_skipped'):
            self.assertIn(f'planted in {callback}', self.status())
        if not valgrind:
            self.skipTest('the tests have passed, but valgrind is missing; run scripts/setup')


class Projects(CargoTest):
    def new(self, name, *flags):
        """Tests a new project, takes the steps that the tool prints up to the build, and returns the others."""
        told = self.succeed(self.tool, 'new', name, '--language', 'rust', *flags)
        enter, build, *steps = map(shlex.split, told.splitlines()[1:])
        os.chdir(enter[1])
        self.assertIn('ok. 1 passed', self.succeed('cargo', 'test', '--offline'))
        self.succeed(*build)
        return steps

    def dev(self, *program):
        dev = self.start([self.tool, 'dev', '--json', '--', *program], env=self.env)
        dev.await_line('"ready"', 60)
        return dev

    def test_an_application_answers_and_starts_again_from_its_snapshot(self):
        # The project's package cannot have the crate's name.
        (step,) = self.new('Fulmar')
        self.assertEqual(step[:3], ['fulmar', 'dev', '--'])
        for answers in ('alice has 100\ndeclined: alice has only 100\n', 'alice has 200\nalice has 50\n'):
            dev = self.dev(*step[3:])
            self.assertEqual(self.succeed('target/debug/teller', 'alice 100', 'alice -150'), answers)
            self.assertIn('has stored one', self.succeed(self.tool, 'sequencer', 'snapshot', 'Fulmar', '--timeout', 60))
            self.assertEqual(dev.stop(), 0)

    def test_a_stream_carries_quotes(self):
        subscriber, publisher = (step[0] for step in self.new('feed', '--stream'))
        channel = f'aeron:udp?endpoint=127.0.0.1:{udp_port()}'
        reader = self.start([subscriber, channel], env=self.env)
        self.succeed(publisher, channel)
        reader.await_line('Quote { number: 5, cents: 1005 }')

    def test_the_manuals_programs_work_with_the_crate_from_git(self):
        # They are of the newest edition that this Cargo knows, and have no build script.
        for folder in ('drivers/bindings/rust', 'apps/examples/bank-rust', 'apps/examples/stream-rust'):
            shutil.copytree(ROOT / folder, f'fulmar/{folder}', ignore=NO_BUILDS)
        for command in ('init', 'add .', '-c user.name=test -c user.email=test@localhost commit -m all'):
            self.succeed('git', '-C', 'fulmar', *command.split())
        self.succeed('cargo', 'new', '--vcs=none', 'user')
        os.chdir('user')
        with open('Cargo.toml', 'a', encoding='utf-8') as manifest:
            manifest.write(re.search(r'^fulmar = \{ git.*\n', PAGE, re.M)[0].replace('/home/you', self.scratch))
        os.mkdir('src/bin')
        blocks = re.findall(r'^```rust\n(// (src/\S+)\n.*?)^```', PAGE, re.M | re.S)
        for text, file in blocks:
            pathlib.Path(file).write_text(text)

        refused = run(['cargo', 'build'], 300, env=self.env)
        self.assertIn('install the package libfulmar-dev, or add the folder with fulmar-c.pc', refused.stderr)
        refused = run(['cargo', 'build'], 300, env=self.env | {'PKG_CONFIG': 'none'})
        self.assertIn('install the package pkg-config', refused.stderr)
        self.env |= self.found
        self.assertIn('ok. 1 passed', self.succeed('cargo', 'test', '--offline', '--bin', 'user'))
        self.assertEqual(self.succeed('cargo', 'run', '--offline', '--bin', 'stream'), 'hello\n')
        self.succeed('cargo', 'build', '--offline')
        self.env['LD_LIBRARY_PATH'] = os.path.dirname(self.found['PKG_CONFIG_PATH'])
        self.dev('target/debug/user')
        self.assertIn(f'```text\n{self.succeed("target/debug/adder")}```', PAGE)


if __name__ == '__main__':
    main()
