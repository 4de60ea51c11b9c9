"""Drivers choose their cipher, say which, and talk whichever they have."""
import os
import re

from harness import FULMAR, json_lines, main, run
from links_rig import LinksTest


class Ciphers(LinksTest):
    def setUp(self):
        super().setUp()
        self.fast = self.linked(self.folder('fast.gateway.test'))
        self.fast.await_log('cipher: intel-ipsec-mb')

    def libraries(self, make):
        """Returns variables with which a program finds the file that make(path) writes, instead of the system's library."""
        folder = self.root / 'lib'
        folder.mkdir()
        make(folder / ('libIPSec_MB.so.' + re.search(r'intel-ipsec-mb (\d+)', self.fast.stdout)[1]))
        return {'LD_LIBRARY_PATH': str(folder)}

    def check_openssl(self, why, *args, env=None):
        slow = self.linked(self.folder('slow.gateway.test'), *args, env=env)
        slow.await_log('cipher: OpenSSL 3', why)
        self.stream(self.fast, slow).check(20)
        self.stream(slow, self.fast).check(20)

    def test_a_setting_forces_openssl(self):
        self.check_openssl('as secure-cipher asks', '--secure-cipher', 'openssl')

    def test_without_the_library(self):
        env = self.libraries(lambda path: path.touch())
        self.check_openssl('install libipsec-mb', env=env)
        found = [line for line in json_lines(run([FULMAR, 'doctor', '--json'], env=env).stdout) if line['check'] == 'cipher']
        self.assertEqual([(line['verdict'], 'install libipsec-mb' in line['text']) for line in found], [('note', True)])

    def wrong_library(self):
        return self.libraries(lambda path: path.symlink_to(os.path.abspath(os.environ['WRONG_CIPHER'])))

    def test_a_library_that_fails_its_check(self):
        self.check_openssl('has failed its check', env=self.wrong_library())

    def test_a_library_of_another_version(self):
        self.check_openssl('intel-ipsec-mb is 1.99', env={**self.wrong_library(), 'WRONG_CIPHER_VERSION': '16300'})


if __name__ == '__main__':
    main()
