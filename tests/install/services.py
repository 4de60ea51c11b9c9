"""Programs as services of systemd: each says when it is ready, that it is alive, and that it ends."""
import configparser
import ctypes
import glob
import os
import shutil
import signal
import socket
import unittest

from harness import FULMARD, SystemTest, limit, main, run, udp_port, udp_ports
from harness.config import write_config

UNITS = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../scripts/packaging')

PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207
WAIT_FOR_THREADS = 0x40000000


def thread_of(process, name):
    for path in glob.glob(f'/proc/{process.child.pid}/task/*/comm'):
        with open(path, encoding='ascii') as file:
            if file.read().strip() == name:
                return int(path.split('/')[-2])
    raise AssertionError(f'no thread is called {name}')


def ptrace(request, thread):
    return ctypes.CDLL(None).ptrace(ctypes.c_long(request), ctypes.c_long(thread), None, None)


class Services(SystemTest):
    def follow(self, command):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as supervisor:
            supervisor.bind(f'{self.scratch}/notify')
            supervisor.settimeout(limit(30))
            process = self.start(command, env={'NOTIFY_SOCKET': f'{self.scratch}/notify', 'WATCHDOG_USEC': '300000'})
            expected = [b'READY=1', *[b'WATCHDOG=1'] * 3]
            self.assertEqual([supervisor.recv(100) for _ in expected], expected)
            process.child.send_signal(signal.SIGTERM)
            word = b'WATCHDOG=1'
            while word == b'WATCHDOG=1':
                word = supervisor.recv(100)
            self.assertEqual(word, b'STOPPING=1')
            self.assertEqual(process.wait(), 0, process.output())

    def hang(self, command, threads):
        """The watchdog hears nothing while one of the threads stands still."""
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as supervisor:
            supervisor.bind(f'{self.scratch}/notify')
            supervisor.settimeout(limit(30))
            process = self.start(command, env={'NOTIFY_SOCKET': f'{self.scratch}/notify', 'WATCHDOG_USEC': '300000'})
            self.assertEqual(supervisor.recv(100), b'READY=1')
            for name in threads:
                thread = thread_of(process, name)
                if ptrace(PTRACE_SEIZE, thread) != 0:
                    self.skipTest('this machine does not let a test stop one thread')
                ptrace(PTRACE_INTERRUPT, thread)
                os.waitpid(thread, WAIT_FOR_THREADS)
                supervisor.settimeout(2.5)  # the conductor alone shows life once a second
                try:
                    with self.assertRaises(TimeoutError, msg=f'{name} hangs, and the program says that it is alive'):
                        for _ in range(15):  # some were sent before
                            supervisor.recv(100)
                finally:
                    ptrace(PTRACE_DETACH, thread)
                supervisor.settimeout(limit(30))
                self.assertEqual(supervisor.recv(100), b'WATCHDOG=1')

    def test_driver_whose_agent_hangs(self):
        self.hang([FULMARD, '--dir', self.dir, '--threading', 'dedicated', '--counters-buffer-length', '1m'],
                  ['fulmar-sender', 'fulmar-receiver'])

    def test_driver_with_threads(self):
        self.follow([FULMARD, '--dir', self.dir, '--threading', 'shared', '--counters-buffer-length', '1m'])

    def test_driver_without_threads(self):
        self.follow([FULMARD, '--dir', self.dir, '--threading', 'invoker', '--counters-buffer-length', '1m'])

    def test_archive(self):
        self.follow([os.environ['FULMAR_ARCHIVE'], '--dir', self.dir, '--archive-dir', f'{self.scratch}/archive',
                     '--control-channel', f'aeron:udp?endpoint=localhost:{udp_port()}'])

    def test_member(self):
        config = write_config(f'{self.scratch}/node.toml', {
            'id': 0, 'dir': f'{self.scratch}/node', 'driver-dir': self.dir, 'members': {0: f'127.0.0.1:{udp_ports(4)}'}})
        self.follow([os.environ['FULMAR_NODE'], '--config', config])

    def test_units_wait_for_disks_and_never_give_up(self):
        for name in ('fulmard', 'fulmar-archive', 'fulmar-node', 'fulmar-backup'):
            unit = configparser.ConfigParser(interpolation=None)
            unit.read(f'{UNITS}/{name}@.service')
            with self.subTest(name):
                self.assertEqual(unit['Unit'].get('StartLimitIntervalSec'), '0')
                self.assertGreaterEqual(unit['Service'].getfloat('RestartSec', 0.1), 1)
                self.assertEqual('remote-fs.target' in unit['Unit']['After'], 'StateDirectory' in unit['Service'])

    @unittest.skipUnless(shutil.which('systemd-analyze'), 'systemd-analyze is missing')
    def test_units(self):
        units = []
        for path in glob.glob(f'{UNITS}/*@.service'):
            # The programs are where they are installed only in a package.
            with open(path, encoding='utf-8') as unit:
                text = unit.read().replace('ExecStart=/usr/bin/', 'ExecStart=/bin/true ')
            units.append(os.path.join(self.scratch, os.path.basename(path).replace('@', '@main')))
            with open(units[-1], 'w', encoding='utf-8') as file:
                file.write(text)
        self.assertEqual(len(units), 4)
        checked = run(['systemd-analyze', 'verify', '--man=no', *units])
        own = [line for line in checked.stderr.splitlines() if self.scratch in line]
        self.assertEqual((checked.returncode, own), (0, []), checked.output())


if __name__ == '__main__':
    main()
