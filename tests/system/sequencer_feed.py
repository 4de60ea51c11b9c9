"""A member's feed of a sequencer's log is an ordinary stream: a subscription that knows nothing of sequencers reads every
message of the log, once and in order, while leaders die."""
import json
import os

from harness import FULMAR, SystemTest, await_that, json_lines, main, run
from harness.cluster import Cluster
from harness.network import Loopback

PEER = os.environ['SEQUENCER_PEER']
FEED_PORT = 4  # behind the member's own
FEED_STREAM = '110'
FEED_SESSION = 7107
HEADER = 32
ALIGNMENT = 32


def begin_of(message):
    """Of one that fits into a frame, whose end the subscriber tells."""
    return message['position'] - (message['length'] + HEADER + ALIGNMENT - 1) // ALIGNMENT * ALIGNMENT


class SequencerFeed(SystemTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster(Loopback(), settings={'services': [], 'sequencer': {'enabled': True}})
        self.addCleanup(self.cluster.close)
        self.cluster.start_all()
        self.cluster.leader()
        self.clients = self.driver()

    def feed(self, member):
        return f'aeron:udp?endpoint=localhost:0|control-mode=dynamic|control={member.host.address}:{member.port + FEED_PORT}'

    def subscriber(self, channel, *args):
        reader = self.start([FULMAR, 'sub', '--json', '--dir', self.clients.dir, '--stream', FEED_STREAM,
                             '--channel', channel, *args])
        reader.await_line('position', 30)
        return reader

    def start_writing(self):
        self.start([PEER, 'count', '--dir', self.clients.dir, '--members', self.cluster.ingress(), '--replica', 'a']
                   ).await_line('live at index', 30)
        gateway = self.start([PEER, 'ask', '--dir', self.clients.dir, '--members', self.cluster.ingress(), '--count', '0',
                              '--window', '4'])
        gateway.await_line('answered', 30)
        return gateway

    def answered(self, gateway):
        return json.loads(gateway.stdout.splitlines()[-1])['answered']

    def await_answers(self, gateway, more):
        before = self.answered(gateway)
        await_that(lambda: self.answered(gateway) >= before + more, f'{more} more answers', 60, gateway)

    def replace_leader(self, gateway, spared=None):
        leader = self.cluster.leader()
        if leader is spared:
            # A busy machine has caused an election already. Another member dies instead.
            leader = next(member for member in self.cluster.members if member is not spared)
        leader.kill()
        self.cluster.leader(besides=leader)
        self.await_answers(gateway, 500)
        self.cluster.start(leader)
        self.cluster.await_caught_up(leader)

    def assert_all_was_read(self, reader, gateway, spared=None):
        """What it read is what a member's log has from there on, until after the gateway's last answer."""
        gateway.child.terminate()
        self.assertEqual(gateway.wait(60), 0, gateway.output())
        # A member that ends may have logged more than its feed has sent.
        member = next(member for member in self.cluster.members if member is not spared)
        member.process.stop()
        log = run([FULMAR, 'cluster', 'log', member.dir, '--json', '--commands'], 60)
        self.assertEqual(log.returncode, 0, log.output())
        events = json_lines(log.stdout)
        expected = [event['position'] for event in events]
        await_that(lambda: begin_of(json_lines(reader.stdout)[-1]) >= expected[-1], 'the end of the log is read', 30, reader)
        reader.stop()
        messages = json_lines(reader.stdout)
        self.assertEqual({message['session_id'] for message in messages}, {FEED_SESSION})
        # The other members go on meanwhile.
        read = [position for position in map(begin_of, messages) if position <= expected[-1]]
        self.assertEqual(read, [position for position in expected if position >= read[0]])
        self.assertTrue([event for event in events if event['kind'] == 'term' and event['position'] > read[0]],
                        'no leader was elected meanwhile')

    def test_a_subscription_to_all_feeds_reads_on_whichever_member_dies(self):
        gateway = self.start_writing()
        destinations = [word for member in self.cluster.members for word in ('--destination', self.feed(member))]
        reader = self.subscriber('aeron:udp?control-mode=manual', *destinations)
        self.await_answers(gateway, 500)
        for _ in range(2):
            self.replace_leader(gateway)
        self.assert_all_was_read(reader, gateway)

    def test_a_subscription_to_one_feed_reads_on_when_another_member_dies(self):
        gateway = self.start_writing()
        leader = self.cluster.leader()
        follower = next(member for member in self.cluster.members if member is not leader)
        reader = self.subscriber(self.feed(follower))
        self.await_answers(gateway, 500)
        self.replace_leader(gateway, spared=follower)
        self.assert_all_was_read(reader, gateway, spared=follower)


if __name__ == '__main__':
    main()
