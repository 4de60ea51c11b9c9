"""A secure-dir as firms write it, and as they change it while its driver runs."""
import os
import shutil

from harness import FULMARD, SMALL, await_that, main, run
from harness.certificates import ROLES, Authority, replace
from links_rig import FILES_REJECTED, LinksTest

PEM_FILES = ('key.pem', 'certificate.pem', 'authority.pem')
BYTE_ORDER_MARK = b'\xef\xbb\xbf'


def edit(folder, files, change):
    for file in files:
        replace(folder / file, change((folder / file).read_bytes()))
    return folder


class AtTheStart(LinksTest):
    def test_what_is_ordinary_works(self):
        deep = self.authority
        for depth in range(8):
            deep = Authority(self.root, f'intermediate{depth}', deep)
        everything = (*PEM_FILES, 'roles')
        folders = [
            edit(self.folder('crlf.gateway.test'), everything, lambda text: text.replace(b'\n', b'\r\n')),
            edit(self.folder('mark.gateway.test'), everything, lambda text: BYTE_ORDER_MARK + text),
            edit(self.folder('remarks.gateway.test'), PEM_FILES, lambda text: b'Bag Attributes\n' + text.rstrip()),
            self.folder('intermediate.gateway.test', Authority(self.root, 'intermediate', self.authority)),
            self.folder('long-chain.gateway.test', deep),
            self.folder('rsa.gateway.test', key_type='rsa:2048'),
            self.folder('ed25519.gateway.test', key_type='ed25519'),
            self.folder('Capitals.gateway.test', addresses=['127.0.0.1'])]
        # This one has a long chain, too. So many pieces go each way.
        ours = self.linked(self.folder('ours.member.test', deep))
        for number, folder in enumerate(folders):
            with self.subTest(folder.name):
                theirs = self.linked(folder)
                stream = self.stream(theirs, ours) if number % 2 else self.stream(ours, theirs)
                stream.check()
                ours.await_log(f'{folder.name.lower()} (gateway)', 'is up')
                stream.end()
                theirs.finish()

    def test_a_bad_folder_is_refused_in_one_line(self):
        other = self.folder('other.member.test')
        two_names = self.authority.issue('two', ['subjectAltName=DNS:a.member.test,DNS:b.member.test'])
        name = 'subjectAltName=DNS:ours.member.test'
        may_not_sign = self.authority.issue('ours', [name, 'keyUsage=keyAgreement'])
        odd_curve = self.authority.issue('ours', [name], curve='secp256k1')
        with_password = run(['openssl', 'pkey', '-in', other / 'key.pem', '-aes256', '-passout', 'pass:word']).stdout.encode()
        long_chain = (other / 'certificate.pem').read_bytes() + (other / 'authority.pem').read_bytes() * 80
        for changes, words in (
                ({'key.pem': with_password}, ['key.pem', 'password']),
                ({'certificate.pem': long_chain, 'key.pem': (other / 'key.pem').read_bytes()}, ['certificate.pem', '24 KiB']),
                ({'roles': b'gateway *.gateway.test\n'}, ['roles refuses this driver', 'no role']),
                (dict(zip(PEM_FILES, may_not_sign)), ['certificate.pem', 'digitalSignature']),
                (dict(zip(PEM_FILES, odd_curve)), ['certificate.pem', 'P-256']),
                ({'key.pem': (other / 'key.pem').read_bytes()}, ['key.pem', 'certificate.pem']),
                (dict(zip(PEM_FILES, two_names)), ['certificate.pem', 'DNS name']),
                ({'roles': b'member *.member.test\nadmin me\n'}, ['roles', 'line 2']),
                *(({file: content}, [file]) for file in (*PEM_FILES, 'roles') for content in (None, b''))):
            with self.subTest(words=words, contents=[content and content[:12] for content in changes.values()]):
                folder = shutil.copytree(self.folder('ours.member.test'), self.root / 'bad', dirs_exist_ok=True)
                for file, content in changes.items():
                    os.unlink(folder / file) if content is None else replace(folder / file, content)
                refused = run([FULMARD, '--dir', self.dir, *SMALL, '--secure-dir', folder])
                self.assertNotEqual(refused.returncode, 0)
                self.assert_one_line(refused, *words)

    def test_a_file_that_everybody_can_change_is_refused(self):
        folder = self.folder('ours.member.test')
        for file in (folder / 'roles', folder / 'authority.pem'):
            file.chmod(0o666)
            self.assert_one_line(run([FULMARD, '--dir', self.dir, *SMALL, '--secure-dir', folder]), f'chmod o-w {file}')
            file.chmod(0o664)

    def test_a_lax_configuration_admits_no_weak_key(self):
        lax = self.root / 'openssl.cnf'
        lax.write_text('openssl_conf = a\n[a]\nssl_conf = b\n[b]\nsystem_default = c\n[c]\nCipherString = ALL:@SECLEVEL=0\n')
        weak = self.folder('ours.member.test', key_type='rsa:1024')
        refused = run([FULMARD, '--dir', self.dir, *SMALL, '--secure-dir', weak], env={'OPENSSL_CONF': str(lax)})
        self.assert_one_line(refused, 'certificate.pem', 'too weak')


class WhileItRuns(LinksTest):
    def pair(self, folder):
        ours, theirs = self.linked(folder), self.linked(self.folder('theirs.gateway.test'))
        stream = self.stream(theirs, ours)
        stream.check()
        return ours, theirs, stream

    def await_in_force(self, driver):
        await_that(lambda: driver.shown(FILES_REJECTED) == (0, 'links: files rejected'), 'the files are in force')

    def test_bad_files_keep_the_old_state(self):
        folder = self.folder('ours.member.test')
        ours, _, stream = self.pair(folder)
        renamed = self.folder('renamed.member.test')
        for changes, words in (
                ({'key.pem': (renamed / 'key.pem').read_bytes()}, 'key.pem'),
                ({'certificate.pem': (folder / 'certificate.pem').read_bytes()[:200]}, 'certificate.pem'),
                ({'authority.pem': None}, 'authority.pem'),
                ({'roles': b'deny theirs.gateway.test\nmembr *.member.test\n'}, 'line 2'),
                ({file: (renamed / file).read_bytes() for file in PEM_FILES}, 'restart it to change its name')):
            with self.subTest(words):
                good = {file: (folder / file).read_bytes() for file in changes}
                for file, content in changes.items():
                    os.unlink(folder / file) if content is None else replace(folder / file, content)
                await_that(lambda: ours.shown(FILES_REJECTED)[0] == 1 and words in ours.shown(FILES_REJECTED)[1], 'a rejection')
                ours.await_log(words)
                stream.check()
                if words == 'key.pem':
                    self.stream(self.linked(self.folder('new.gateway.test')), ours).check()
                for file, content in good.items():
                    replace(folder / file, content)
                self.await_in_force(ours)
        stream.check()

    def test_kubernetes_swaps_a_link_to_all_files(self):
        """It also changes the authority, in the three steps that keep every link up."""
        mounted, name = self.root / 'mounted', 'ours.member.test'
        mounted.mkdir()

        def swap(number, authority, **options):
            authority.write_folder(mounted / f'..{number}', name, **options)
            (mounted / '..data_tmp').symlink_to(f'..{number}')
            os.replace(mounted / '..data_tmp', mounted / '..data')
            shutil.rmtree(mounted / f'..{number - 1}', ignore_errors=True)

        def await_renewal(change):
            before = {driver: driver.count('handshakes') for driver in (ours, theirs)}
            change()
            await_that(lambda: stream.check(10) or all(each.count('handshakes') > before[each] for each in before), 'new keys')

        swap(0, self.authority)
        for file in (*PEM_FILES, 'roles'):
            (mounted / file).symlink_to(f'..data/{file}')
        ours, theirs, stream = self.pair(mounted)
        expires = ours.count('certificate expires')
        new = Authority(self.root, 'new')
        both = [self.authority, new]
        await_renewal(lambda: swap(1, self.authority, days=100, authorities=both))
        await_that(lambda: ours.count('certificate expires') < expires - 200 * 24 * 3600, 'the new date')
        await_renewal(lambda: self.folder('theirs.gateway.test', new, authorities=both))
        await_renewal(lambda: swap(2, new))
        self.await_in_force(ours)
        stream.check()
        self.assertNotIn('has ended', ours.output() + theirs.output())

        self.publisher(self.linked(self.folder('late.gateway.test', authorities=both)), stream.port)
        ours.await_count('refused foreign')

    def test_a_denial_ends_only_that_link(self):
        """`scripts/lab securing` measures how long it takes."""
        folder = self.folder('ours.member.test')
        ours, theirs, inward = self.pair(folder)
        outward, witness = self.stream(ours, theirs), self.stream(self.linked(self.folder('witness.gateway.test')), ours)
        outward.check()
        witness.check()
        ours.await_count('up', 2)

        replace(folder / 'roles', f'{ROLES}deny theirs.gateway.test\n'.encode())
        await_that(lambda: ours.count('up') == 1, 'the link ends', 5)
        ours.await_log('theirs.gateway.test', 'has ended: it is denied')

        inward.offer()
        outward.offer()
        # The denied end asks for a new link only after its datagrams were refused.
        theirs.await_log('has refused this driver: it is denied')
        witness.check()
        self.assertEqual((inward.received(), outward.received()), (inward.sent[:1], outward.sent[:1]))

        replace(folder / 'roles', ROLES.encode())
        self.stream(theirs, ours).check()


if __name__ == '__main__':
    main()
