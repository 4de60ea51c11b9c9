"""Installs the package as its users do, and runs the guide's programs as they are printed."""
import glob
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import venv
import zipfile

from harness import FULMAR, main, run
from python_rig import ROOT, PythonTest

PAGE = (ROOT / 'apps/manual/guide/python.md').read_text(encoding='utf-8')
TOOL = os.path.abspath(FULMAR)
# Nothing but the installed package can be imported.
CLEAN = {'PYTHONPATH': '', 'PYTHONDONTWRITEBYTECODE': '', 'FULMAR_NODE_ELECTION_TIMEOUT': '1s'}
TERSE = '''
import fulmar, json
class Bank(fulmar.Application):
    def __init__(self): self.cash = {}
    def on_message(self, message, turn):
        name, amount = message.data.decode().split()
        self.cash[name] = self.cash.get(name, 0) + int(amount)
        turn.reply(b"%d" % self.cash[name])
    def save(self): yield json.dumps(self.cash).encode()
    def load(self, record, version): self.cash = json.loads(record)
fulmar.bench(Bank, [b"alice 5", b"bob 7"] * 250, seeds=2, processes=1)
'''
NATIVE_CALLS = '''
import pickle, sys, fulmar
kept = pickle.dumps(fulmar.Message(b"x"))
before = sys.getrefcount(None)
for _ in range(1000):
    pickle.loads(kept)
assert abs(sys.getrefcount(None) - before) < 500
'''


def pythons():
    """Returns the interpreters from 3.11 on that have headers, with the folders of those, by version."""
    found = {}
    asked = 'import sys, sysconfig; print(sys.version_info.minor, sysconfig.get_path("include"))'
    for python in [sys.executable, *glob.glob('/usr/bin/python3.1[1-9]'),
                   *glob.glob(os.path.expanduser('~/.pyenv/versions/3.1[1-9].*/bin/python3'))]:
        minor, headers = subprocess.check_output([python, '-c', asked], text=True).split()
        if os.path.exists(f'{headers}/Python.h'):
            found.setdefault(int(minor), (python, headers))
    return found


class InstallTest(PythonTest):
    def install(self, what, seconds=120):
        # Shared memory may forbid programs.
        self.environment = self.enterContext(tempfile.TemporaryDirectory())
        venv.create(self.environment, symlinks=True)
        self.python = f'{self.environment}/bin/python'
        self.succeed([sys.executable, '-m', 'pip', '--python', self.python, 'install', '--no-index', '--no-cache-dir',
                      '--disable-pip-version-check', what], seconds, env=CLEAN)
        self.enter_scratch()


class Wheel(InstallTest):
    def dev(self):
        dev = self.start([TOOL, 'dev', '--fresh', '--json', '--', self.python, 'bank.py'], env=CLEAN)
        dev.await_line('"ready"', 60)
        return dev

    def test_the_guide_and_the_template(self):
        self.install(os.environ['WHEEL'])
        programs = re.findall(r'^```python\n(# (\S+)\n.*?)^```', PAGE, re.M | re.S)
        self.assertEqual(len(programs), PAGE.count('```python'))
        for text, name in programs:
            self.write(name, text)
        self.succeed([self.python, 'test_bank.py'], env=CLEAN)
        self.succeed([self.python, self.write('terse.py', TERSE)], env=CLEAN)
        self.write('orders.xml', self.succeed([TOOL, 'sbe', 'export', 'example']).stdout)
        self.assertEqual(self.succeed([self.python, 'typed.py'], env=CLEAN).stdout, 'CancelOrder ACME\n')
        dev = self.dev()
        printed = self.succeed([self.python, 'teller.py'], env=CLEAN)
        self.assertEqual((printed.stdout, printed.stderr), (re.search(r'^```text\n(.*?)^```', PAGE, re.M | re.S)[1], ''))
        self.succeed([TOOL, 'sequencer', 'snapshot'])
        self.assertEqual(dev.stop(60), 0)

        shutil.copytree(ROOT / 'apps/examples/bank-python', '.', dirs_exist_ok=True)
        self.dev()
        requests = {' alice  +0100 ': 'alice has 100', 'alice -101': 'declined: alice has only 100',
                    **dict.fromkeys(['', 'a 1 2', 'a 1x', 'a 2147483648', 'a' * 65 + ' 1'], 'expected ACCOUNT AMOUNT')}
        self.assertEqual(self.succeed([self.python, 'teller.py', *requests], env=CLEAN).stdout.splitlines(), [*requests.values()])

        loaded = self.succeed([self.python, '-c', 'import fulmar; print(open("/proc/self/maps").read())'], env=CLEAN).stdout
        self.assertRegex(loaded, re.escape(self.environment) + '/.*/fulmar/libfulmar_c.so.1')
        self.assertNotIn('librte_', loaded)
        self.assertEqual(len(glob.glob(f'{self.environment}/lib/*/site-packages/fulmar/py.typed')), 1)

    def test_the_oldest_python_runs_what_the_headers_of_each_have_built(self):
        found, sources = pythons(), ROOT / 'drivers/bindings'
        if 11 not in found or len(found) < 2:
            self.skipTest('it needs Python 3.11 and a newer one')
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        with zipfile.ZipFile(os.environ['WHEEL']) as wheel:
            wheel.extractall(folder)
        for minor, (_, headers) in found.items():
            with self.subTest(minor):
                self.succeed(['cc', '-shared', '-fPIC', f'-I{headers}', f'-I{sources}/c', *sources.glob('python/native/*.c'),
                              folder / 'fulmar/libfulmar_c.so.1', '-Wl,-rpath,$ORIGIN', '-o', folder / 'fulmar/_native.abi3.so'])
                script = self.write('calls.py', NATIVE_CALLS + TERSE.replace('processes=1', 'processes=0'))
                self.succeed([found[11][0], script], env={**CLEAN, 'PYTHONPATH': folder})

    def test_the_backend_names_missing_tools_in_one_line(self):
        folder = ROOT / 'drivers/bindings/python/wheel_build'
        built = run([sys.executable, '-c', 'import backend; backend.build_wheel(".")'], env={'PYTHONPATH': folder, 'PATH': ''})
        self.assert_refused(built, 1, 'install g++-16 meson ninja-build')


class Git(InstallTest):
    def test_from_a_url(self):
        """It installs the last commit."""
        self.install(f'git+{ROOT.as_uri()}#subdirectory=drivers/bindings/python', 3500)
        self.succeed([self.python, self.write('terse.py', TERSE)], env=CLEAN)


if __name__ == '__main__':
    main()
