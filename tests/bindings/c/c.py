"""The C library: its tests in C++ against real members, and the manual's programs in C."""
import os
import pathlib
import re
import signal
import subprocess
import unittest

from harness import SLOW, SystemTest, await_that, main, run, udp_port
from harness.config import write_config
from harness.sequencer_rig import Cluster, Loopback, SequencerTest

TESTS, LIBRARY = os.environ['C_TESTS'], os.path.dirname(os.path.abspath(os.environ['C_LIBRARY']))
ROOT = pathlib.Path(__file__).resolve().parents[3]
# A driver that happens to run in this user's default directory must not take the place of a private one.
ALONE = {'USER': f'c-test-{os.getpid()}'}
# A forked child, and a table of no size, leave memory behind on purpose.
MAY_LEAK = {'ASAN_OPTIONS': 'detect_leaks=0'}


class Sanitized(SystemTest):
    def test_what_needs_no_members(self):
        # The sanitizer's allocator stays locked in a child if another thread of the parent has held it at the fork.
        done = run([TESTS, '--test-case=c bench*,c handles*,c streams*', '--test-case-exclude=*a forked child*'], 300,
                   env={**ALONE, **MAY_LEAK, 'FREE_PORT': str(udp_port())})
        self.assertEqual(done.returncode, 0, done.output())


class C(SequencerTest):
    def test_the_interface(self):
        self.members()
        services = Cluster(Loopback(), members=1, settings={'services': ['echo']})
        self.addCleanup(services.close)
        services.start_all()
        services.leader()
        places = {'SEQUENCER_MEMBERS': self.cluster.ingress(), 'SERVICE_MEMBERS': services.ingress(),
                  'FREE_PORT': str(udp_port())}
        done = run([TESTS, '--duration'], 300, env={**ALONE, **MAY_LEAK, **places})
        print(done.stdout)
        self.assertEqual(done.returncode, 0, re.findall(r'.*ERROR.*\n.*', done.stdout) or done.output())

    @unittest.skipIf(SLOW > 1, 'cc cannot link a library that has the sanitizers of clang')
    def test_the_programs_of_the_manual(self):
        page = (ROOT / 'apps/manual/reference/c.md').read_text()
        total, adder = (f'{self.scratch}/{name}' for name in ('total', 'adder'))
        for program, text in zip((total, adder), re.findall(r'```c\n(.*?)```', page, re.S), strict=True):
            subprocess.run(['cc', '-std=c99', '-pedantic', '-Wall', '-Wextra', '-Werror', '-xc', '-', '-o', program,
                            f'-I{ROOT}/drivers/bindings/c', f'-L{LIBRARY}', f'-Wl,-rpath,{LIBRARY}', '-lfulmar_c'],
                           input=text, text=True, check=True)
        self.members(**{'session-timeout': '600s'})
        cluster = write_config(f'{self.scratch}/cluster.toml', {'name': 'c', 'members': {0: self.leader.address}})
        env = {**ALONE, 'FULMAR_CLUSTER': cluster}
        replica = self.start([total], env=env)
        replica.await_line('live')
        asked = run([adder, '5', 'five', '-2'], env=env)
        self.assertEqual((asked.returncode, asked.stdout), (0, '5\nexpected a number\n3\n'), asked.output())
        for _ in range(10):  # On one core, the driver's thread has no turn between the goodbye and the driver's end.
            await_that(lambda: self.source('adder')['gone'], 'its goodbye has left before its driver ended')
            self.assertEqual(run(['taskset', '-c', str(min(os.sched_getaffinity(0))), adder], env=env).returncode, 0)
        replica.child.send_signal(signal.SIGTERM)
        self.assertEqual((replica.wait(), replica.stderr), (0, ''))
        self.assertFalse([each for each in (replica, asked) if os.path.exists(f'/dev/shm/fulmar-{each.pid}')])


if __name__ == '__main__':
    main()
