"""A new authority signs only for its own site, and a page has a certificate for its host."""
import json
import pathlib
import re
import shutil
import socket
import ssl

from harness import FULMAR, SystemTest, await_that, limit, main, run
from harness.certificates import Authority, openssl, replace


def notes_on_certificates(status):
    """These tests deploy nothing, which one note says."""
    return [note for note in status['notes'] if 'have not reached all machines' not in note]


class SiteCertificates(SystemTest):
    def setUp(self):
        super().setUp()
        self.top = pathlib.Path(self.scratch, 'com')

    def init(self, *hosts):
        made = run([FULMAR, 'init', 'com', *hosts, '--out', self.top])
        self.assertEqual(made.returncode, 0, made.output())
        return next(self.top.rglob('host0.secure'))

    def attempt(self, verb, *args):
        return run([FULMAR, 'secure', verb, self.top, *args])

    def secure(self, verb, *args):
        ended = self.attempt(verb, *args, '--json')
        self.assertEqual(ended.returncode, 0, ended.output())
        return json.loads(ended.stdout)

    def rotate(self, *args):
        for words in (args, (), ()):
            self.secure('rotate-authority', *words)
            (self.top / 'undeployed').unlink()

    def verifies(self, certificate, *args):
        return run(['openssl', 'verify', '-x509_strict', '-CAfile', self.top / 'authority/certificate.pem', *args,
                    certificate]).returncode == 0

    def is_accepted(self, name):
        """Signs with the authority's key, as its thief would."""
        made, authority = pathlib.Path(self.scratch, 'made.pem'), self.top / 'authority'
        openssl('req', '-new', '-x509', '-key', self.top / 'admin.secure/key.pem', '-out', made, '-subj', '/CN=any one',
                '-addext', f'subjectAltName={name}', '-addext', 'basicConstraints=CA:false',
                '-CA', authority / 'certificate.pem', '-CAkey', authority / 'key.pem')
        return self.verifies(made)

    def test_the_authority_signs_only_around_the_hosts(self):
        self.init('one.example.net', 'firm.co.uk', '192.0.2.7', '--ssh', 'one.example.net,dev,172.20.0.1')
        expected = {'DNS:two.example.net': True, 'DNS:a.tenant.com': True, 'DNS:dev': True, 'IP:192.0.2.200': True,
                    'IP:172.31.0.1': True, 'DNS:example.com': False, 'DNS:other.co.uk': False, 'DNS:web.dev': False,
                    'IP:192.0.3.7': False, 'IP:fd00::1': False}
        self.assertEqual({name: self.is_accepted(name) for name in expected}, expected)
        status = self.secure('status')
        self.assertEqual(notes_on_certificates(status), [])
        self.assertLess({'example.net', 'member.com', '172.16.0.0/12'}, set(status['authority_signs_for']))

    def assert_warns(self, process, *words):
        self.assertEqual(process.returncode, 0, process.output())
        self.assert_one_line(process, 'warning', *words)

    def test_a_host_outside_needs_a_rotation_only_for_its_page(self):
        host = self.init('one.example.net')
        self.assert_warns(self.attempt('add', 'member', '10.0.0.11'), 'may not sign for 10.0.0.11',
                          f'rotate-authority {self.top} --for 10.0.0.11')
        later = next(self.top.glob('host1/**/*.secure'))
        self.assertTrue(self.verifies(later / 'certificate.pem', '-purpose', 'sslclient'))
        self.assertIn('lacks the IP address 10.0.0.11', ' '.join(self.secure('status')['notes']))
        self.rotate('--for', '10.0.0.11')
        self.assertTrue(self.verifies(later / 'page-certificate.pem', '-verify_ip', '10.0.0.11'))
        self.assertTrue(self.verifies(host / 'page-certificate.pem', '-verify_hostname', 'one.example.net'))

    def test_a_renamed_hand_made_folder_keeps_its_names_and_addresses(self):
        self.secure('add', 'member', 'one', '--address', '192.0.2.7')
        self.secure('add', 'member', 'two', '--address', 'fd00::2')
        self.assert_warns(self.attempt('add', 'member', 'three', '--address', '198.51.100.1'), 'may not sign', 'add it again')
        self.assertTrue(self.verifies(self.top / 'three.secure/certificate.pem'))
        self.top = self.top.rename(self.top.with_name('renamed'))
        self.rotate()
        self.secure('add', 'tenant', 'acme', '--application', 'bank')
        self.assertEqual([each['name'] for each in self.secure('status')['drivers']],
                         ['acme.tenant.com', 'one.member.com', 'three.member.com', 'two.member.com'])

    def test_a_pages_certificate_is_kept_repaired_and_removed(self):
        host = self.init('one.example.net')
        page = host / 'page-certificate.pem'
        self.assertFalse(self.verifies(page, '-purpose', 'sslclient'))
        first = page.read_text()
        self.secure('add', 'reader', 'ann')
        self.assertEqual(page.read_text(), first)
        (host / 'page-key.pem').write_text('damaged')
        self.assertIn('lacks the name one.example.net', ' '.join(self.secure('status')['notes']))
        self.secure('add', 'reader', 'bob')
        self.assertEqual(notes_on_certificates(self.secure('status')), [])
        Authority(self.scratch).write_folder(host, 'host0.member.test')
        self.secure('add', 'reader', 'eve')
        self.assertEqual(list(host.glob('page-*')), [])

    def test_the_page_serves_its_own_certificate_while_that_is_sound(self):
        host = self.init('one.example.net')
        folder = shutil.copytree(host, pathlib.Path(self.scratch, 'installed'))
        port = int(re.search(r':(\d+)/', self.driver('--secure-dir', folder, '--http', '0').await_line('https://'))[1])
        context = ssl.create_default_context(cafile=folder / 'authority.pem')

        def serves(file, name='host0.member.com'):
            with socket.create_connection(('127.0.0.1', port), limit(10)) as plain, \
                    context.wrap_socket(plain, server_hostname=name) as secured:
                return secured.getpeercert(True) == ssl.PEM_cert_to_DER_cert(file.read_text())
        self.assertTrue(serves(folder / 'page-certificate.pem', 'one.example.net'))
        self.secure('renew', 'host0')
        replace(folder / 'page-key.pem', (host / 'page-key.pem').read_bytes())
        await_that(lambda: serves(folder / 'certificate.pem'), "the link's certificate")
        replace(folder / 'page-certificate.pem', (host / 'page-certificate.pem').read_bytes())
        await_that(lambda: serves(host / 'page-certificate.pem'), 'the renewed certificate')


if __name__ == '__main__':
    main()
