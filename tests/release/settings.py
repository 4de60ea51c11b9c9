"""Configuration as users of the release wrote it: each name is still obeyed, from each place where it may stand.

tests/golden/release/settings has all names with a value that the release took. release-579fdcf/settings has
those that are new in that release. `$dir` and ports are filled in here.
"""
import os
import pathlib
import re
import string
import tomllib

from stored_site import SiteTest
from surface import ARCHIVE, NODE, RELEASES

from harness import FULMARD, SystemTest, main, run, udp_port, udp_ports


class Settings(SystemTest):
    golden = RELEASES['d41944b']

    def text(self, name):
        with open(os.path.join(self.golden, 'settings', name), encoding='ascii') as file:
            # The steps "Settings need their units" and "Replays need a login" in CHANGELOG.md.
            text = file.read().replace('retention = "30m"', 'retention = "30min"').replace('open-replays = true\n', '')
            text = re.sub(r'(?m)^level = "?[1-5]"?$', 'level = 6', text)  # "Members serve from level 6"
            return string.Template(text).substitute(
                dir=self.scratch, port=udp_ports(5), listen=udp_port(), ingress=udp_port())

    def file(self, name):
        path = os.path.join(self.scratch, name)
        with open(path, 'w', encoding='ascii') as file:
            file.write(self.text(name))
        return path

    def pairs(self, name):
        return [line.split('=', 1) for line in self.text(name).splitlines()]

    def assert_all_taken(self, count, *arguments, env=None):
        """The driver says of each setting where it comes from; only so many come from nowhere."""
        process = run([FULMARD, *arguments, '--print-config'], env=env)
        self.assertEqual(process.returncode, 0, process.output())
        self.assertEqual(process.stderr, '')
        self.assertNotIn('unused', process.stdout)
        given = re.findall(r'^(\S+) = .*  \((?!default|--print-config)', process.stdout, re.M)
        self.assertGreaterEqual(len(given), count, process.stdout)

    def test_every_name_of_a_driver_in_each_place(self):
        toml, properties = self.file('fulmard.toml'), self.file('fulmard.properties')
        names = self.pairs('fulmard.properties')
        self.assert_all_taken(len(self.text('fulmard.toml').splitlines()), '--config', toml)
        self.assert_all_taken(len(names), properties)
        self.assert_all_taken(len(names), *(f'-D{name}={value}' for name, value in names))
        environment = dict(self.pairs('fulmard.env'))
        self.assert_all_taken(len(environment), env=environment)

    def start_archive(self, *arguments, env=None):
        archive = self.start([ARCHIVE, *arguments], env=env)
        archive.await_line('ready in')
        self.assertEqual(archive.stop(), 0, archive.output())
        return archive.stdout + archive.stderr

    def test_every_name_of_an_archive_in_each_place(self):
        names = self.pairs('fulmar-archive.properties')
        said = self.start_archive(*(f'-D{name}={value}' for name, value in names), '-Daeron.archive.no.such.name=1')
        self.assertIn('aeron.archive.no.such.name', said, 'it tells names that it does not know')
        for name, _ in names:
            self.assertNotIn(f'unused setting: {name}', said)
        environment = dict(self.pairs('fulmar-archive.env'))
        # The release's own driver inside refused those that begin with FULMAR_ARCHIVE_.
        for prefix in ('AERON_', 'FULMAR_'):
            said = self.start_archive(env={
                name: value for name, value in environment.items() if name.startswith(prefix)})
            self.assertNotIn('unused setting', said)
        # A name that is read is refused for a value that cannot be.
        for name in environment:
            if not name.endswith('DIR'):
                with self.subTest(name=name):
                    refused = run([ARCHIVE, '--archive-dir', self.scratch], env={name: 'a:b:c'})
                    self.assert_refused(refused, 2, name)

    def write_secrets(self):
        with open(os.path.join(self.scratch, 'key'), 'w', encoding='ascii') as file:
            file.write('0123456789abcdef' * 4 + '\n')
        with open(os.path.join(self.scratch, 'credentials'), 'w', encoding='ascii') as file:
            file.write('trader secret\n')
        for name in ('key', 'credentials'):
            os.chmod(os.path.join(self.scratch, name), 0o600)

    def test_every_key_of_a_member(self):
        self.write_secrets()
        member = self.start([NODE, '--config', self.file('fulmar-node.toml')])
        member.await_line('ready: member 0')
        member.await_line('leads in term')
        self.assertEqual(member.stop(), 0, member.output())


class SecondSettings(Settings):
    golden = RELEASES['579fdcf']

    def test_every_name_of_an_archive_in_each_place(self):
        """The file is the place that is new."""
        self.write_secrets()
        self.assertNotIn('unused setting', self.start_archive('--config', self.file('fulmar-archive.toml')))

    def test_the_keys_of_the_third_release(self):
        self.golden = RELEASES['f94f2fc1']
        self.test_every_key_of_a_member()

    def test_the_keys_of_the_fourth_release(self):
        self.golden = RELEASES['725b6284']
        self.test_every_key_of_a_member()

    def test_the_keys_of_the_fifth_release(self):
        self.golden = RELEASES['4d1ab0a0']
        self.test_every_key_of_a_member()

    def test_the_keys_of_the_sixth_release(self):
        self.golden = RELEASES['93c2c880']
        self.test_every_key_of_a_member()
        self.assert_prints(NODE, 'container.toml', 'services = aeron', 'container.app-version = 1.0.2',
                           'container.archive-stream = 20')
        self.assert_prints(ARCHIVE, 'fulmar-archive.toml', 'topic = plain', 'quotes.stream=1001', 'quotes.remote=true',
                           'quotes.keep=7d', 'quotes.keep-bytes=200m', 'quotes.channel=aeron:udp')

    def test_the_keys_of_the_seventh_release(self):
        self.golden = RELEASES['e29665a5']
        self.test_every_key_of_a_member()
        self.assert_prints(NODE, 'container.toml', 'authenticator = ipc', 'container.empty-snapshots = false',
                           'container.slowest-client = 1m')
        self.assert_prints(ARCHIVE, 'fulmar-archive.toml', 'topic-writer-role = gateway', 'require-checksums = true')

    def assert_prints(self, program, name, *lines):
        printed = run([program, '--config', self.file(name), '--print-config'])
        self.assertEqual((printed.returncode, printed.stderr), (0, ''))
        for line in lines:
            self.assertIn(line, printed.stdout)


class FourthDriver(SiteTest):
    """Its secure-dir is one of the stored site's."""
    golden = RELEASES['725b6284']

    def test_the_new_keys(self):
        self.unpack()
        text = pathlib.Path(self.golden, 'settings/fulmard.toml').read_text('ascii')
        file = pathlib.Path(self.scratch, 'fulmard.toml')
        file.write_text(string.Template(text).substitute(dir=self.scratch), 'ascii')
        printed = self.succeed(FULMARD, '--config', file, '--print-config')
        for key in tomllib.loads(text):
            self.assertRegex(printed, rf'(?m)^{key} = .*  \(.*fulmard\.toml')


class FifthDriver(FourthDriver):
    golden = RELEASES['4d1ab0a0']


class SixthDriver(FourthDriver):
    golden = RELEASES['93c2c880']


class SeventhDriver(FourthDriver):
    golden = RELEASES['e29665a5']


if __name__ == '__main__':
    main()
