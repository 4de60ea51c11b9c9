"""Each trouble of sealed links appears at real drivers, is named to an operator on another machine, and ends."""
import json
import pathlib
import re
import socket

from harness import FULMAR, SystemTest, await_that, json_lines, main, run
from harness.certificates import ROLES, Authority, age, replace
from harness.cluster import Cluster
from harness.network import Loopback


def name_of(member):
    return f'm{member.id}.member.test'


def metrics(directory):
    return run([FULMAR, 'metrics', '--dir', directory]).stdout


def doctor(*args):
    done = run([FULMAR, 'doctor', '--json', *args])
    found = [each for each in json_lines(done.stdout) if each['check'] in ('links', 'secure-dir')]
    return done.returncode, [(each['verdict'], each['text']) for each in found]


class LinkTroubles(SystemTest):
    def setUp(self):
        super().setUp()
        self.home = pathlib.Path(self.scratch)
        self.authority = Authority(self.home)
        self.cluster = Cluster(Loopback())
        self.addCleanup(self.cluster.close)
        self.folders = {member: self.authority.write_folder(self.home / name_of(member), name_of(member))
                        for member in self.cluster.members}
        self.operator = {'FULMAR_SECURE_DIR': str(self.authority.write_folder(self.home / 'operator', 'night.operator.test'))}

    def restart(self, member, mode):
        if member.is_up():
            member.process.stop()
        secure = {'FULMAR_SECURE_DIR': str(self.folders[member]), 'FULMAR_SECURE': mode} if mode else {}
        member.process = self.start([member.program, '--config', self.cluster.configure(member)], env=secure)
        member.await_ready()

    def status(self, *args):
        return run([FULMAR, 'status', '--check', '--members', self.cluster.ingress(), *args], env=self.operator)

    def await_status(self, what, holds):
        seen = {}

        def look():
            seen.update(json.loads(self.status('--json').stdout))
            return 'verdict' in seen and holds(seen)
        try:
            await_that(look, what, 30)
        except AssertionError as error:
            raise AssertionError(f'{error}: {seen}') from None
        return seen

    def await_troubles(self, *troubles, words=''):
        """Waits until the verdict has exactly these names and members, and each text has the words."""
        wanted = sorted((name, str(member.id)) for name, member in troubles)

        def holds(seen):
            found = [seen['verdict']['cause'], *seen['verdict']['others']] if seen['verdict']['cause'] else []
            return (sorted((each['name'], each['subject']) for each in found) == wanted
                    and all(words in each['text'] for each in found))
        return self.await_status(f'{troubles} with {words!r}', holds)

    def deny(self, denied, where):
        for member in where:
            replace(self.folders[member] / 'roles', (ROLES + ''.join(f'deny {name_of(each)}\n' for each in denied)).encode())

    def test_the_rounds(self):
        first, second, third = members = self.cluster.members
        operator, self.operator = self.operator, {}
        for member in members:
            self.restart(member, None)
        self.await_troubles()
        self.assertRegex(self.status().stdout, r'^No problems\n\n.*\nlinks are plain.*\n\nmember +address +state +behind\n')
        self.assertEqual(doctor('--dir', first.driver_dir)[1], [('note', 'plain, because the driver has no `secure-dir`')])

        self.restart(third, 'require')
        self.await_troubles(('member_refused', third), words='it takes only sealed packets')
        self.restart(third, 'accept')
        seen = self.await_troubles(('links_not_required', third), words='plain packets still flow')
        self.assertEqual([each['links'] for each in seen['members']], ['off', 'off', 'accept'])
        self.assertIn('fulmar_link_mode{state="accept"} 1', metrics(third.driver_dir))

        self.operator = operator
        for member in members:
            member.process.stop()
        for member in members:
            self.restart(member, 'send')
        self.await_troubles(*(('links_not_required', member) for member in members), words='each with `secure` at require')
        self.assertRegex(self.status().stdout, r'\nlinks are not protected.*\n\nmember .* secure\n.* send\b')

    def test_certificates_strangers_and_refusals(self):
        members = self.cluster.members
        for member in members:
            self.restart(member, 'require')
        self.await_troubles()
        self.assertIn('\nlinks are sealed\n', self.status().stdout)
        await_that(lambda: re.search(r'members 0, 1, 2 are valid until \d{4}-\d\d-\d\d\n', self.status().stdout), 'a date', 30)
        leader = self.cluster.leader()
        follower, other = (member for member in members if member is not leader)
        folder = self.folders[follower]

        with self.subTest('a certificate near its end'):
            age(folder, self.authority.folder, 10)
            self.await_troubles(('certificate_expiring', follower), words='expires in 9 days')
            findings = doctor('--dir', follower.driver_dir, '--secure-dir', folder)[1]
            self.assertEqual([verdict for verdict, text in findings if 'expires in 9 days' in text], ['note', 'note'])
            self.assertRegex(run([FULMAR, 'stat', '--dir', follower.driver_dir]).stdout,
                             r'links: certificate expires  \[\d{4}-\d\d-\d\dT')
            self.assertRegex(run([FULMAR, 'streams', '--dir', follower.driver_dir]).stdout, f'"peer":"{name_of(other)}"')

        with self.subTest("a gateway's certificate near its end"):
            self.authority.write_folder(folder, name_of(follower))
            teller = self.authority.write_folder(self.home / 'teller', 'teller.gateway.test')
            age(teller, self.authority.folder, 10)
            gateway = self.driver('--secure-dir', teller, directory=f'{self.scratch}/teller-driver')
            caller = self.start([FULMAR, 'pub', '--dir', gateway.dir, '--channel', f'aeron:udp?endpoint={other.address}',
                                 '--message', 'a', '--timeout', '600'])
            self.await_troubles(('peer_certificate_expiring', other), words='teller.gateway.test, a peer of member')
            self.authority.write_folder(teller, 'teller.gateway.test', days=7)
            self.await_troubles()
            caller.kill()

        with self.subTest('a bad file'):
            replace(folder / 'roles', b'chief {it}\n')
            self.await_troubles(('secure_files_rejected', follower), words='roles')
            status, findings = doctor('--dir', follower.driver_dir, '--secure-dir', folder)
            self.assertEqual((status, findings[-1][0]), (1, 'bad'))
            self.deny([], [follower])
            self.await_troubles()

        with self.subTest('a stranger, whose own driver shows the refusal'):
            foreign = Authority(self.home, 'foreign').write_folder(self.home / 'stranger', 'teller.gateway.test')
            stranger = self.driver('--secure-dir', foreign)
            with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as plain:
                plain.sendto(bytes(64), ('127.0.0.1', leader.port + 1))
            sender = self.start([FULMAR, 'pub', '--dir', stranger.dir, '--channel', f'aeron:udp?endpoint={leader.address}',
                                 '--message', 'a', '--timeout', '600'])
            await_that(lambda: f'fulmar_link_address_refused{{address="{leader.address}"}} 1' in metrics(stranger.dir),
                       'the refusal', 30, sender)
            self.assertRegex(str(doctor('--dir', stranger.dir)), f'there is no link with {leader.address}: .*another authority')
            self.assertEqual(self.await_status('a note', lambda seen: seen['notes'])['verdict']['state'], 'ok')
            self.assertIn('\nfulmar_link_refusals_total{reason="plain"} 1\n', metrics(leader.driver_dir))
            self.assertNotIn('fulmar_link_address_refused', metrics(leader.driver_dir))
            sender.kill()

        with self.subTest('two followers that refuse each other'):
            self.deny([follower], [other])
            self.await_troubles(('member_refused', follower), ('member_refused', other), words='it is denied')

        with self.subTest('a denied member'):
            self.deny([follower], members)
            self.await_troubles(('member_refused', follower), words='it is denied')
            self.assertRegex(str(doctor('--dir', follower.driver_dir)), f"'bad', 'member {follower.id} has lost its role")
            self.assertRegex(metrics(leader.driver_dir), f'fulmar_troubles{{trouble="member_refused",subject="{follower.id}"')

        with self.subTest('no quorum'):
            self.deny([follower, other], members)
            for verb in (['status'], ['top', '--once']):
                await_that(lambda: 'too few members are left to go on: refused m' in
                           run([FULMAR, *verb, '--dir', leader.driver_dir]).stdout.split('\n')[0], f'the cause in {verb}', 30)
            self.assertEqual(run([FULMAR, 'status', '--check', '--dir', leader.driver_dir]).returncode, 1)

        self.deny([], members)
        self.await_troubles()
        await_that(lambda: 'fulmar_link_address_refused' not in metrics(leader.driver_dir) + metrics(stranger.dir),
                   'the end of the refusals', 30)


if __name__ == '__main__':
    main()
