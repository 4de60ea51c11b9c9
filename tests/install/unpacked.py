"""The tarball's programs run from any folder with the libraries that came with them, and its script judges them."""
import os
import pathlib
import re
import socket
import tempfile

from harness import FULMAR, FULMARD, SystemTest, main, run, udp_ports
from tarball import write_tarball


class Unpacked(SystemTest):
    def test_selftest_passes_and_fails_when_a_member_cannot_start(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix='fulmar unpacked ')))
        programs = [pathlib.Path(path) for path in (FULMAR, FULMARD, os.environ['FULMAR_NODE'])]
        self.assertEqual(run(['tar', '-xf', write_tarball(programs, 'fulmar', folder), '-C', folder]).returncode, 0)
        loaded = run([folder / 'fulmar/bin/fulmard', '--version'], env={'LD_DEBUG': 'libs'}).stderr
        self.assertEqual(re.findall(r'calling init: (.*)/librte_eal', loaded), [f'{folder}/fulmar/lib'])
        self.assertRegex(loaded, r'calling init: (/usr)?/lib\S*/libssl')
        self.assertTrue((folder / 'fulmar/lib/openssl/libssl.so.3').exists())
        port = udp_ports(13)
        passed = run([folder / 'fulmar/selftest', port], 60)
        self.assertEqual((passed.returncode, passed.stdout.splitlines()[-1], passed.stderr), (0, 'PASS', ''), passed.output())
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as taken:
            taken.bind(('127.0.0.1', port + 1))
            failed = run([folder / 'fulmar/selftest', port], 60)
        self.assertEqual((failed.returncode, failed.stdout.splitlines()[-1]), (1, 'FAIL'), failed.output())
        self.assertIn(f'Address already in use by process {os.getpid()} ', failed.stderr)


if __name__ == '__main__':
    main()
