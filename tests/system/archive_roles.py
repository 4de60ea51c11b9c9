"""Archives with sealed links, and a driver for each role: the cases of tests/archive_peer/roles_test.cc, and the tool."""
import os

from harness import FULMAR, await_that, main, run, udp_port
from harness.archive_rig import ArchiveTest
from harness.certificates import Authority

CLIENTS = ['ann.reader.test', 'teller.gateway.test', 'till.gateway.test', 'night.operator.test', 'm0.member.test']


class ArchiveRoles(ArchiveTest):
    def setUp(self):
        super().setUp()
        self.authority = Authority(self.scratch)

    def folder(self, name):
        return self.authority.write_folder(f'{self.scratch}/{name}.secure', name)

    def sealed_archive(self, name, *options):
        return self.archive(f'{name}.archive', f'{self.scratch}/{name}', '--driver', f'secure-dir={self.folder(name)}', *options)

    def test_every_role(self):
        first = self.sealed_archive('archive.gateway.test', '--driver', 'secure-peer=member')
        second = self.sealed_archive('copy.gateway.test')
        for name in CLIENTS:
            self.driver('--secure-dir', self.folder(name), directory=f'{self.scratch}/{name}')
        cases = run([os.environ['ARCHIVE_ROLES']], 200, env={
            'ARCHIVE_DRIVERS': self.scratch, 'ARCHIVE_CONTROL_CHANNEL': first.channel, 'ARCHIVE_SECOND_CHANNEL': second.channel})
        self.assertEqual(cases.returncode, 0, cases.stdout + first.stderr + second.stderr)
        self.assertIn('ann.reader.test has the role reader, and only an operator', first.stderr)
        self.assertRegex(first.stderr, "peer=ann.reader.test: its control session is another client's")
        self.assertIn("it is in this machine's shared memory, but the client is on night.operator.test", first.stderr)

    def test_programs_on_the_archives_driver_need_no_change(self):
        archive = self.sealed_archive('archive.reader.test')
        cases = run([os.environ['ARCHIVE_PEER'], '--test-case=*response*,*merge*,*persistent*'], 200, env={
            'FULMAR_DIR': f'{self.scratch}/archive.reader.test', 'ARCHIVE_CONTROL_CHANNEL': archive.channel})
        self.assertEqual(cases.returncode, 0, cases.stdout + archive.stderr)

    def archive_with_topic(self, *options, parameters=''):
        self.channel = f'aeron:udp?endpoint=127.0.0.1:{udp_port()}'
        for name in CLIENTS[:2]:
            self.driver('--secure-dir', self.folder(name), directory=f'{self.scratch}/{name}')
        return self.sealed_archive('archive.gateway.test', '--topics', f't.channel={self.channel}{parameters}',
                                   '--topics', 't.stream=7', '--topics', 't.remote=true', *options)

    def on(self, name, *command):
        return run([FULMAR, *command, '--dir', f'{self.scratch}/{name}'])

    def test_a_reader_only_reads_a_topic(self):
        archive = self.archive_with_topic()
        reader, gateway = CLIENTS[:2]
        topic = ['--topic', 't', '--archive', archive.channel]
        self.assert_refused(self.on(reader, 'pub', *topic, '--message', 'named'), 1, '"A reader only receives"')
        self.await_refusal_of([FULMAR, 'pub', '--channel', self.channel, '--stream', '7', '--message', 'plain', '--timeout', 2,
                               '--dir', f'{self.scratch}/{reader}'], 'not for this peer')
        self.assertEqual(self.on(gateway, 'pub', *topic, '--message', 'x').returncode, 0)
        self.assertEqual(self.on(reader, 'archive', 'replay', *topic).stdout, 'x\n')

    def test_a_reader_writes_to_a_topic_whose_archive_names_it(self):
        topic = ['--topic', 't', '--archive', self.archive_with_topic('--topic-writer-role', 'reader').channel]
        self.assertEqual(self.on(CLIENTS[0], 'pub', *topic, '--message', 'x').returncode, 0)
        self.assertEqual(self.on(CLIENTS[1], 'archive', 'replay', *topic).stdout, 'x\n')

    def test_a_subscription_takes_a_reader_only_if_it_names_it(self):
        reader, gateway, operator = CLIENTS[0], CLIENTS[1], CLIENTS[3]
        for name in reader, gateway, operator:
            self.driver('--secure-dir', self.folder(name), directory=f'{self.scratch}/{name}')

        def subscribe(name, parameters=''):
            channel = f'aeron:udp?endpoint=127.0.0.1:{udp_port()}'
            return channel, self.start([FULMAR, 'sub', '--channel', channel + parameters, '--count', 1,
                                        '--dir', f'{self.scratch}/{name}'])
        channel, _ = subscribe(gateway)
        self.await_refusal_of([FULMAR, 'pub', '--channel', channel, '--message', 'x', '--timeout', 2,
                               '--dir', f'{self.scratch}/{reader}'], 'not for this peer')
        self.assertIn('"A reader only receives"', self.on(gateway, 'stat').stdout)
        for sender, receiver, parameters in ((operator, gateway, ''), (gateway, reader, ''), (reader, reader, ''),
                                             (reader, gateway, '|peer=reader'), (reader, gateway, f'|peer={reader}')):
            channel, sub = subscribe(receiver, parameters)
            self.assertEqual(self.on(sender, 'pub', '--channel', channel, '--message', 'x').returncode, 0, (sender, receiver))
            self.assertEqual((sub.wait(), sub.stdout), (0, 'x\n'))

    def test_only_the_writers_role_gets_into_a_topic(self):
        archive = self.archive_with_topic('--topic-writer-role', 'gateway', '--topics', 'spied.stream=8',
                                          '--topics', f'spied.channel=aeron:udp?endpoint=127.0.0.1:{udp_port()}',
                                          parameters='|peer=reader')
        reader, gateway = CLIENTS[:2]
        topic = ['--topic', 't', '--archive', archive.channel]
        why = f"{reader} has the role reader, and the archive's topic-writer-role is gateway"
        self.on(reader, 'pub', '--channel', self.channel, '--stream', '7', '--message', 'plain')
        await_that(lambda: f'is not recorded: unauthorised action: {why}' in archive.stderr, 'the refusal of the publisher')
        for name in gateway, 'archive.gateway.test':
            self.assertEqual(self.on(name, 'pub', *topic, '--message', name).returncode, 0)
        self.assertEqual(self.on(reader, 'archive', 'replay', *topic).stdout, f'{gateway}\narchive.gateway.test\n')
        self.assert_refused(self.on(reader, 'archive', 'replay', '0', '--archive', archive.channel, '--stream', '8'), 1, why)
        self.assertNotIn('warning', archive.stderr)
        self.assert_refused(self.on(reader, 'pub', *topic, '--message', 'named'), 1, why)

    def test_a_timeout_says_why_the_link_was_refused(self):
        archive = self.sealed_archive('archive.gateway.test')
        self.driver()
        self.await_refusal_of([FULMAR, 'archive', 'list', '--dir', self.dir, '--archive', archive.channel, '--timeout', 2],
                              'it takes only sealed packets')


if __name__ == '__main__':
    main()
