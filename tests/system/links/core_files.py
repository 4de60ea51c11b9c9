"""A driver that holds a private key leaves no core file."""
import os
import pathlib
import resource
import signal
import subprocess
import unittest

from harness import FULMARD, SLOW, SMALL, SystemTest, main
from harness.certificates import Authority

PATTERN = pathlib.Path('/proc/sys/kernel/core_pattern').read_text(encoding='ascii')
LIMIT = 1 << 20


@unittest.skipIf(PATTERN[0] in '|/@' or 0 <= resource.getrlimit(resource.RLIMIT_CORE)[1] < LIMIT,
                 'this machine writes no core file into the working directory')
@unittest.skipIf(SLOW > 1, 'a sanitizer turns core files off')
class CoreFiles(SystemTest):
    def dumps_core(self, name, *args, **env):
        def allow_core():
            resource.setrlimit(resource.RLIMIT_CORE, (LIMIT, LIMIT))
        env.update((key, value) for key, value in os.environ.items() if not key.startswith(('FULMAR_', 'AERON_')))
        command = [FULMARD, '--dir', f'{self.scratch}/{name}', *SMALL, *args]
        with subprocess.Popen(list(map(str, command)), cwd=self.scratch, env=env, preexec_fn=allow_core,
                              stdout=subprocess.PIPE, text=True) as driver:
            self.assertTrue(any('ready' in line for line in driver.stdout))
            driver.send_signal(signal.SIGABRT)
            return os.waitid(os.P_PID, driver.pid, os.WEXITED | os.WNOWAIT).si_code == os.CLD_DUMPED

    def test_only_a_driver_without_keys_dumps_core_unless_the_operator_allows_it(self):
        folder = Authority(self.scratch).write_folder(f'{self.scratch}/keys', 'ours.member.test')
        self.assertTrue(self.dumps_core('plain'))
        self.assertFalse(self.dumps_core('sealed', '--secure-dir', folder))
        self.assertTrue(self.dumps_core('allowed', '--secure-dir', folder, FULMAR_CORE_WITH_KEYS='1'))


if __name__ == '__main__':
    main()
