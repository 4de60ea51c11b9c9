"""One member for a whole class of tests, and programs in Python."""
import contextlib
import os
import pathlib
import signal
import sys
import textwrap
import threading
import time

from harness import FULMAR, Process, SystemTest, run
from harness.cluster import Cluster
from harness.network import Loopback

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
SEQUENCER = {'services': [], 'sequencer': {'enabled': True}}
# Whoever starts a test in the background ignores it, and children would inherit that.
signal.signal(signal.SIGINT, signal.default_int_handler)


def python(program, *args):
    return [sys.executable, '-c', textwrap.dedent(program), *args]


class PythonTest(SystemTest):
    def write(self, name, text):
        path = pathlib.Path(self.scratch, name)
        path.parent.mkdir(exist_ok=True)
        path.write_text(textwrap.dedent(text), encoding='utf-8')
        return path

    def enter_scratch(self):
        self.enterContext(contextlib.chdir(self.scratch))

    def succeed(self, args, seconds=60, **options):
        process = run(args, seconds, **options)
        self.assertEqual(process.returncode, 0, process.stdout + process.stderr)
        return process

    @contextlib.contextmanager
    def assert_ctrl_c_ends_it(self):
        """The block must wait for a minute or longer."""
        timer = threading.Timer(0.2, os.kill, [os.getpid(), signal.SIGINT])
        began = time.monotonic()
        with self.assertRaises(KeyboardInterrupt):
            timer.start()
            try:
                yield
            finally:
                timer.cancel()
        self.assertLess(time.monotonic() - began, 8)

    @contextlib.contextmanager
    def assert_nothing_is_left(self):
        def drivers():
            return {name for name in os.listdir('/dev/shm') if not name.startswith(('fulmar-system-', 'fulmar-lab-'))}

        before = drivers()
        yield
        self.assertEqual(drivers() - before, set())


class MemberTest(PythonTest):
    SETTINGS = SEQUENCER

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(Loopback(), members=1, settings=cls.SETTINGS)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.start_all()
        cls.member = cls.cluster.leader()
        cls.members = cls.cluster.ingress()

    @classmethod
    def start_puppet(cls):
        puppet = Process([sys.executable, HERE / 'puppet.py', 'puppet', '--members', cls.members])
        cls.addClassCleanup(puppet.finish)
        puppet.await_line('live')

    def control(self, *args):
        return self.succeed([FULMAR, 'sequencer', *args, '--dir', self.member.driver_dir]).stdout
