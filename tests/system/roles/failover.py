"""Sealed clients go on under a new leader without a handshake, and whoever takes the dead leader's port feeds them nothing.

Given a release's commit, one gateway and one replica are of that release."""
import json
import sys

from harness import release, run
from harness.archive_rig import ARCHIVE, SMALL
from roles_rig import (CLUSTER, FEED, FEED_PORT, FULMAR, HANDSHAKES, PASS, PEER, ROLES_PEER, RawClient, RolesTest, await_that,
                       counter, main, message, udp_port)

RELEASE = sys.argv.pop() if len(sys.argv) > 1 else None


class Failover(RolesTest):
    def merge_feed(self, driver, feeds):
        """Records the first feed, and returns a program that has merged its replay with it."""
        channel = f'aeron:udp?endpoint=localhost:{udp_port()}'
        directory = f'{self.scratch}/archive-driver'
        self.start([ARCHIVE, '--dir', directory, '--archive-dir', f'{self.scratch}/archive', '--control-channel', channel,
                    *SMALL, '--driver', f'receiver-group-tag={PASS}'],
                   env={'FULMAR_SECURE_DIR': self.folder('archive.member')}).await_line('ready in')
        recorder = self.start([FULMAR, 'archive', 'record', feeds[0], FEED, '--remote', '--dir', directory])
        recorder.await_line('recording 0')
        merge = self.start([ROLES_PEER, driver.dir, 'merge', channel, *feeds])
        merge.await_line('merged')
        return merge

    def test_a_new_leader(self):
        released = release.build({'peer': 'tests/system/sequencer_peer'})['peer'] if RELEASE else PEER
        leader = self.members(3, level=6 if RELEASE else 7)  # Earlier readers show no pass.
        survivors = [member for member in self.cluster.members if member is not leader]
        stock = self.sealed_driver('stock.gateway', '--secure-peer', 'member', '--receiver-group-tag', PASS)
        own = self.sealed_driver('own.gateway')
        replicas = [self.replica(stock, 'a', released), self.replica(own, 'b')]
        gateways = [self.gateway(stock, 'first', released), self.gateway(own, 'second')]
        self.await_answers(*gateways)
        merge = self.merge_feed(stock, [self.feed(member) for member in [leader, *survivors]])

        def await_merged_messages():
            before = len(merge.stdout)
            await_that(lambda: len(merge.stdout) > before + 100, 'more of the merged feed', process=merge)

        def handshakes():
            directories = [stock.dir, own.dir, *(member.driver_dir for member in survivors)]
            return [counter(directory, HANDSHAKES)[0] for directory in directories]
        # Each client's driver has links to the three members, and one to the archive. The counters lag a little.
        await_that(lambda: all(has >= needs for has, needs in zip(handshakes(), (4, 3, 4, 4))), 'all links')
        before = handshakes()
        leader.kill()
        successor = self.cluster.leader(besides=leader)
        self.await_answers(*gateways)
        await_merged_messages()
        sources = json.loads(self.tool(own, 'sequencer', 'status', '--json'))['sources']
        self.assertEqual([source['epoch'] for source in sources], [1, 1, 1], 'no source has had to open again')

        with self.subTest('a session keeps its owner'):
            RawClient(self, own.dir, successor).send(message(CLUSTER, 4, 'qq', 0, 1))
            self.await_output(successor, 'refused a message of own.gateway.test: its session belongs to stock.gateway.test')

        with self.subTest('no handshake among survivors'):
            self.assertEqual(handshakes(), before)

        with self.subTest('a reader cannot forge the feed'):
            forger = self.sealed_driver('forger.reader')
            port = f'127.0.0.1:{leader.port + FEED_PORT}'
            self.start([FULMAR, 'pub', '--dir', forger.dir, '--stream', FEED, '--message', 'forged', '--count', 10**6,
                        '--timeout', 60, '--channel', f'aeron:udp?control={port}|control-mode=dynamic|session-id=7107'])
            # It would work on a subscription that admits everybody.
            careless = own.fulmar('sub', '--channel', self.feed(leader) + '|peer=reader', '--stream', FEED, '--count', 1)
            self.assertEqual(careless.stdout, 'forged\n', careless.output())
            careful = self.start([FULMAR, 'sub', '--dir', stock.dir, '--channel', self.feed(leader), '--stream', FEED])
            self.await_refusal(stock.dir, f'refused forger.reader.test at {port}', 'peer=member')
            # Our own client needs no setting. Of two members, it reads both feeds.
            two = f'{leader.id}={leader.address},{successor.id}={successor.address}'
            self.start([PEER, 'count', '--dir', own.dir, '--members', two,
                        '--credentials-file', self.login, '--replica', 'c']).await_line('live at')
            self.await_refusal(own.dir, f'refused forger.reader.test at {port}', 'peer=member')
            self.await_answers(*gateways)
            await_merged_messages()
            self.assertEqual(careful.stdout, '')

        with self.subTest('the removed member is to be denied'):
            removal = run([FULMAR, 'cluster', 'remove', leader.id, '--dir', successor.driver_dir])
            self.assertIn(f'`deny m{leader.id}.member.test`', removal.stdout, removal.output())

        for process in [*gateways, *replicas, merge]:
            self.assertEqual(process.stop(), 0, process.output())


if __name__ == '__main__':
    main()
