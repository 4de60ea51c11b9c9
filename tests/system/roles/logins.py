"""Logins hold at the feed, at a member that lacks them and off loopback, and can be switched on under load."""
import os
import pathlib
import re
import shutil
import signal
import subprocess

from harness import json_lines, run
from harness.archive_rig import ARCHIVE, ArchiveTest
from harness.cluster import NODE, PATIENT, Cluster
from harness.config import write_secret
from harness.network import Loopback
from roles_rig import (FEED, FULMAR, INGRESS, PEER, SEQUENCER, VISIT_REQUESTS, VISITS, RawClient, RolesTest, await_that,
                       connect_request, main, message, pass_of)

DEFAULTS = {'FULMAR_NODE_ALLOW_ANONYMOUS': None, 'FULMAR_ARCHIVE_ALLOW_ANONYMOUS': None}
OPERATORS, OPERATOR_REQUESTS, STANDBY = 7104, 7110, 25  # a schema, a stream and a template
ZEROS, KEY = '0' * 64, '5a' * 32


class LoginsTest(RolesTest):
    def setUp(self):
        super().setUp()
        self.logins = write_secret(f'{self.scratch}/logins', 'admin secret\nann one\nbob two three\n')
        self.with_logins = {'credentials-file': self.logins}
        self.clients = self.driver()

    def plain(self, count, **settings):
        self.cluster = Cluster(Loopback(), members=count, settings={
            **PATIENT, 'sequencer': {'enabled': True}, 'log-term-length': '1m', 'segment-length': '1m', **settings})
        self.addCleanup(self.cluster.close)
        return self.cluster.members

    def stranger(self, *args, members=None):
        return run([FULMAR, *args, '--dir', self.clients.dir, '--members', members or self.cluster.ingress(), '--timeout', 3])

    def verdict(self, member):
        return ' '.join(run([FULMAR, 'status', '--dir', member.driver_dir]).stdout.split())


class Feed(LoginsTest):
    def subscribe(self, member, shown=None):
        tag = f'|gtag={pass_of(shown.encode())}' if shown else ''
        return self.start([FULMAR, 'sub', '--json', '--dir', self.clients.dir, '--stream', FEED,
                           '--channel', self.feed(member) + tag])

    def await_ticks(self, reader, count):
        """The member writes one each second."""
        before = reader.stdout.count('\n')
        await_that(lambda: reader.stdout.count('\n') >= before + count, 'ticks', 30, reader)

    def test_a_pass_lasts_as_long_as_its_login(self):
        (member,) = self.plain(1, **self.with_logins)
        self.cluster.start_all()
        self.replica(self.clients)  # An empty order has no ticks.
        ann, bob = self.subscribe(member, 'ann:one'), self.subscribe(member, 'bob:two bob:three')
        refused = [self.subscribe(member, shown) for shown in (None, 'ann:two', 'bob:two')]
        self.await_ticks(ann, 2)
        self.await_ticks(bob, 1)
        self.await_output(member, 'refused the feed to a reader at 127.0.0.1')
        self.assertNotIn(str(pass_of(b'ann:one')), self.clients.fulmar('stat').stdout)
        self.assertNotIn(b'%d' % pass_of(b'ann:one'), pathlib.Path(self.clients.dir, 'history.dat').read_bytes())

        write_secret(self.logins, 'admin secret\nann new\n')
        member.send_signal(signal.SIGHUP)
        self.await_ticks(self.subscribe(member, 'ann:new'), 1)
        refused.append(self.subscribe(member, 'ann:one'))
        self.await_ticks(ann, 7)
        last = bob.stdout
        self.await_ticks(ann, 2)
        self.assertEqual(bob.stdout, last)
        self.assertEqual([each.stdout for each in refused], [''] * 4)

    def test_a_reader_with_a_challenge_joins_the_live_feed(self):
        (member,) = self.plain(1, **self.with_logins)
        self.cluster.start_all()
        self.login = write_secret(self.login, 'bob two three\n')
        self.replica(self.clients)
        self.assertNotIn('refused the feed', member.output())

    def test_below_level_7_it_is_open_and_a_trouble(self):
        (member,) = self.plain(1, level=6, **self.with_logins)
        self.cluster.start_all()
        self.replica(self.clients)
        stranger, ann = self.subscribe(member), self.subscribe(member, 'ann:one')
        self.await_ticks(stranger, 1)
        await_that(lambda: 'can read the live feed without a login' in self.verdict(member), 'the trouble')
        self.assertEqual(run([FULMAR, 'cluster', 'upgrade', '--dir', member.driver_dir]).returncode, 0)
        self.await_output(member, '"The feed needs a login"')
        self.await_ticks(ann, 7)
        last = stranger.stdout
        self.await_ticks(ann, 2)
        self.assertEqual(stranger.stdout, last)
        self.assertNotIn('live feed', self.verdict(member))

    def test_a_cluster_that_began_at_level_1_replays_to_no_stranger(self):
        (member,) = self.plain(1, **self.with_logins, **{'log-term-length': '256k', 'segment-length': '256k'})
        shutil.unpack_archive(pathlib.Path(__file__).parents[2] / 'golden/history/first-level.tar.xz', self.scratch)
        shutil.copytree(f'{self.scratch}/node0', member.dir, dirs_exist_ok=True)
        self.cluster.start_all()
        self.cluster.leader()
        self.tool(self.clients, 'sequencer', 'log', '--end')
        self.assert_refused(self.stranger('sequencer', 'log', '--end'), 1, 'must log in')
        self.assert_refused(run([NODE, '--open-replays', 'true']), 2, '"Replays need a login"')


class Members(LoginsTest):
    def test_without_a_quorum_for_it_a_member_without_logins_serves_nobody(self):
        down, strict, lax = self.plain(3)
        self.cluster.start_all(**self.with_logins)
        self.tool(self.clients, 'cluster', 'put', 'key', 'value')
        for member in (down, strict, lax):
            member.kill()
        # Its short timeout makes it win the election.
        self.cluster.start(lax, **{'election-timeout': '300ms'})
        self.cluster.start(strict, **self.with_logins)
        self.await_output(lax, 'member 1 is stricter than this member in credentials-file')
        await_that(lambda: self.cluster.leads_now() is strict, 'the strict leader', 30)
        self.tool(self.clients, 'cluster', 'get', 'key')
        for words in (['cluster', 'get', 'key'], ['sequencer', 'log', '--end'], ['cluster', 'status'],
                      ['backup', 'run', f'{self.scratch}/backup', '--once']):
            with self.subTest(words):
                tried = self.stranger(*words, members=f'{lax.id}={lax.address}')
                self.assertNotEqual(tried.returncode, 0, tried.output())
        self.assertIn('differs from a quorum', run([FULMAR, 'cluster', 'transfer', lax.id, '--dir', strict.driver_dir]).stderr)

    def test_logins_and_a_key_are_switched_on_under_load(self):
        members = self.plain(3)
        self.cluster.start_all()
        replica, gateway = self.replica(self.clients), self.gateway(self.clients)
        stranger = self.start([PEER, 'ask', '--name', 'stranger', '--count', 0, '--window', 1, '--gateways', 2,
                               '--dir', self.clients.dir, '--members', self.cluster.ingress()])
        self.await_answers(gateway, stranger)
        for keys in (f'{ZEROS} {KEY}', f'{KEY} {ZEROS}', KEY):
            for member in members:
                self.assertEqual(member.process.stop(), 0)
                key_file = write_secret(f'{self.scratch}/key{member.id}', keys)
                self.cluster.start(member, **self.with_logins, **{'key-file': key_file})
                self.cluster.await_caught_up(member)
                self.await_answers(gateway)
        self.assertEqual(stranger.wait(60), 1, stranger.output())
        self.assertEqual((gateway.stop(), replica.poll()), (0, None), gateway.output())
        last = json_lines(gateway.stdout.partition('open\n')[2])[-1]
        self.assertEqual((last['answered'], last['wrong']), (last['sent'], 0))

    def test_a_stranger_can_neither_guess_a_session_nor_announce_a_standby(self):
        (member,) = self.plain(1, **self.with_logins)
        self.cluster.start_all()
        self.replica(self.clients)
        first, second, stranger = (RawClient(self, self.clients.dir, member) for _ in range(3))
        first.open_session()
        second.open_session()
        self.assertGreater(min(first.session, second.session - first.session), 1000)
        stranger.send(message(SEQUENCER, STANDBY, 'QI', 1, 1, data=[b'counter', b'forged']))
        self.assertIn(b'not accepted', stranger.open_session(credentials=b''))
        standby = self.client(self.clients, PEER, 'count', '--replica', 'honest', '--standby')

        def status():
            return run([FULMAR, 'sequencer', 'status', '--dir', member.driver_dir]).stdout
        self.assertNotIn('forged', status())
        await_that(lambda: 'honest' in status(), 'the standby', 20, standby)

    def test_a_flood_of_strangers_takes_no_place_of_a_client(self):
        (member,) = self.plain(1, **self.with_logins)
        self.cluster.start_all()
        self.replica(self.clients)
        strangers = self.driver(directory=f'{self.scratch}/strangers')
        ports = range(10_000, 15_000)
        nowhere = [f'127.0.0.2:{port}'.encode() for port in ports]
        floods = {
            INGRESS: [connect_request(f'aeron:udp?term-length=64k|endpoint=127.0.0.3:{port}', b'') for port in ports],
            VISIT_REQUESTS: [message(VISITS, 1, 'QqB', 1, 1, 0, data=[each, b'', message(VISITS, 4, '')]) for each in nowhere],
            OPERATOR_REQUESTS: [message(OPERATORS, 6, 'qqiB', 1, 0, 0, 0, data=[each, b'']) for each in nowhere]}
        for stream, messages in floods.items():
            RawClient(self, strangers.dir, member, stream).send(*messages)
        self.tool(self.clients, 'cluster', 'status', '--timeout', 2)
        streams = run([FULMAR, 'streams', '--json', '--dir', member.driver_dir]).stdout
        self.assertIn(len(set(re.findall(r'127\.0\.0\.2:\d+', streams))), range(1, 30))
        self.tool(self.clients, 'send', '1')

    def test_without_admins_only_the_directory_retires_a_backup(self):
        members = self.plain(3, **self.with_logins)
        self.cluster.start_all()
        follower = next(each for each in members if each is not self.cluster.leader())
        self.tool(self.clients, 'backup', 'run', f'{self.scratch}/backup', '--name', 'nightly', '--once')
        refused = self.client(self.clients, FULMAR, 'backup', 'retire', 'nightly')
        self.assert_refused(refused, 1, '"Only an admin retires a backup"')
        retire = [FULMAR, 'backup', 'retire', '--dir', follower.driver_dir]
        self.assert_refused(run([*retire, 'weekly']), 1, "no backup 'weekly': they know nightly")
        self.assertEqual(run([*retire, 'nightly']).stdout, 'retired the backup nightly\n')
        self.assertEqual(self.cluster.leader().status()['backups'], [])
        self.assertRegex(run([FULMAR, 'cluster', 'log', follower.dir]).stdout, 'user:.*backup retire nightly')

    def test_off_loopback_a_member_needs_protection(self):
        def check(*args, address='192.0.2.1:20000'):
            return run([NODE, '--id', 0, '--dir', self.scratch, '--members', f'0={address}', '--print-config', *args],
                       env=DEFAULTS)
        logins = ['--credentials-file', self.logins]
        key, zeros = (['--key-file', write_secret(f'{self.scratch}/key{len(text)}', text)] for text in (KEY, f'{KEY} {ZEROS}'))
        links = ['--secure-dir', self.folder('m0.member')]
        for lacking in ([], logins, key, logins + zeros, [*links, '--secure', 'send']):
            self.assert_refused(check(*lacking), 2, '192.0.2.1:20000', '"Off loopback, daemons are closed"')
        for other in (['--listen', '0.0.0.0:21000'], ['--ingress', '0=192.0.2.1:21000']):
            self.assert_refused(check(*other, address='localhost:20000'), 2, ':21000')
        for enough in (logins + key, links, ['--allow-anonymous', 'true']):
            self.assertEqual(check(*enough).returncode, 0)
        self.assertEqual(check(address='localhost:20000').returncode, 0)


class Archives(ArchiveTest):
    def start(self, args, **options):
        return super().start(args, env=DEFAULTS, **options)

    def test_off_loopback_an_archive_needs_protection(self):
        start = [ARCHIVE, '--archive-dir', f'{self.scratch}/archive', '--control-channel', 'aeron:udp?endpoint=0.0.0.0:8010']
        self.assert_refused(self.start([*start, '--attach', self.driver().dir]), 1, '"Off loopback, daemons are closed"')
        self.assert_refused(self.start([*start, '--print-config']), 2, '"Off loopback, daemons are closed"')
        logins = write_secret(f'{self.scratch}/logins', 'admin secret\n')
        for enough in (['--credentials-file', logins], ['--allow-anonymous', 'true']):
            self.assertEqual(self.start([*start, '--print-config', *enough]).wait(), 0)

    def test_a_client_on_udp_deletes_only_where_that_is_allowed(self):
        archive = self.archive()
        recording = self.recorded(1, 10)
        remote = ['--archive', archive.channel]
        self.verb('replay', recording, *remote)
        for words in (['purge', recording], ['truncate', recording, 0]):
            self.refused(*words, *remote, words=['"Deleting needs a login"'])
        self.verb('purge', recording)
        archive.stop()
        archive = self.archive('archive', None, '--allow-anonymous', 'true')
        self.verb('purge', self.recorded(2, 10), '--archive', archive.channel)

    def test_a_replay_ends_with_its_login(self):
        logins = write_secret(f'{self.scratch}/logins', 'admin secret\nann one\n')
        archive = self.archive('archive', None, '--credentials-file', logins, '--topic', 'quotes')
        as_admin = ['--credentials-file', write_secret(f'{self.scratch}/admin', 'admin secret\n')]
        self.start([FULMAR, 'pub', '--dir', self.dir, '--topic', 'quotes', *as_admin], stdin=subprocess.PIPE).send('first\n')
        as_ann = ['--archive', archive.channel, '--credentials-file', write_secret(f'{self.scratch}/ann', 'ann one\n')]
        await_that(lambda: self.lines('list', *as_ann), 'the recording', 10)
        self.start([FULMAR, 'sub', '--dir', self.dir, '--channel', 'aeron:ipc', '--stream', 20000])
        self.verb('replay', 0, '--follow', '--to', 'aeron:ipc', *as_ann)

        def replays():
            return int(re.search(r'(\d+) +Archive Replay Sessions', run([FULMAR, 'stat', '--dir', self.dir]).stdout)[1])
        await_that(replays, 'the replay', 10)
        write_secret(logins, 'admin secret\n')
        archive.child.send_signal(signal.SIGHUP)
        await_that(lambda: not replays(), 'the end of the replay', 10)

    def test_the_package_opens_no_control_channel(self):
        packaged = pathlib.Path(__file__).parents[3] / 'scripts/packaging/fulmar-archive-main.toml'
        self.assertNotIn('aeron:udp', run([ARCHIVE, '--config', os.path.abspath(packaged), '--print-config']).stdout)


if __name__ == '__main__':
    main()
