"""Members of a cluster on loopback, each a `fulmar-node` with a driver inside, for tests that end, damage and
replace them."""
import os
import tomllib

from harness import FULMAR, SystemTest, await_that, run
from harness.cluster import LOAD, PATIENT, Cluster
from harness.network import Loopback

MEMBERS = (0, 1, 2)
SEGMENT = 256 * 1024
SETTINGS = {**PATIENT, 'heartbeat-interval': '50ms', 'log-term-length': '256k', 'segment-length': '256k'}


class ClusterTest(SystemTest):
    def setUp(self):
        super().setUp()
        self.new_cluster()

    def new_cluster(self):
        """Its members have new addresses and empty directories, and do not run yet."""
        self.cluster = Cluster(Loopback(), self.scratch, len(MEMBERS), SETTINGS)
        self.addCleanup(self.cluster.close)
        for member in self.cluster.members:
            member.driver_dir = f'{self.scratch}/driver{member.id}'
        self.ports = [member.port for member in self.cluster.members]
        self.nodes = {}

    def directory(self, member):
        return self.cluster.members[member].dir

    def launch(self, member, interval=0, services=('kv',), members=MEMBERS, more='', **settings):
        """Starts a member that may refuse to. `more` has further lines of its configuration, and `settings` further keys."""
        node = self.cluster.members[member]
        addresses = {other: self.cluster.members[other].address for other in members}
        self.cluster.begin_start(node, services=services, members=addresses,
                                 **{'snapshot-interval': str(interval), **tomllib.loads(more)}, **settings)
        self.nodes[member] = node.process
        return node.process

    def start_node(self, member, **options):
        self.launch(member, **options).await_line('ready: ', 30)

    def start_all(self, **options):
        for member in MEMBERS:
            self.start_node(member, **options)

    def verb(self, member, name, *args):
        return run([FULMAR, 'cluster', name, '--dir', f'{self.scratch}/driver{member}', *map(str, args)])

    def status(self, member):
        return self.cluster.members[member].status()

    def all_status(self):
        return [self.status(member) for member, node in self.nodes.items() if node.poll() is None]

    def leader(self):
        return await_that(lambda: next((status for status in self.all_status() if status['serving']), None),
                          'a leader that serves', 30)['member']

    def count(self, beside, times):
        """Adds one so often, in a cluster that runs the counter service; returns the sums that are answered. The
        client uses the driver of the member `beside`."""
        client = run([os.environ['COUNTER_CLIENT'], '--dir', f'{self.scratch}/driver{beside}',
                      '--members', self.cluster.ingress(), '--egress', 'aeron:udp?endpoint=127.0.0.1:0', '--count', times], 60)
        self.assertEqual(client.returncode, 0, client.output())
        return [int(line) for line in client.stdout.splitlines() if line.isdigit()]

    def start_load(self):
        """Clients that ask until the test ends, whatever happens, and judge what they were told."""
        self.load = self.start([LOAD, '--ingress', self.cluster.ingress(), '--egress', '127.0.0.1'])

    def end_load(self):
        self.assertEqual(self.load.stop(60), 0, self.load.output())

    def grow(self, segments):
        """Until the log is so much longer."""
        end = self.status(self.leader())['log_end'] + segments * SEGMENT
        await_that(lambda: self.status(self.leader())['log_end'] >= end, 'the log grows', 60, self.load)

    def assert_equal_states(self):
        def are_equal():
            states = self.all_status()
            return len({status['position'] for status in states}) == 1 and states
        states = await_that(are_equal, 'all members have applied the same', 30)
        self.assertEqual(len({status['state_hash'] for status in states}), 1, states)
        return states

    def snapshot(self):
        """Taken on an operator's word, and held by all; what lies before it in the log goes."""
        before = self.status(self.leader())['snapshot']
        wish = self.verb(self.leader(), 'snapshot')
        self.assertEqual(wish.returncode, 0, wish.output())

        def is_held():
            held = {status['snapshot'] for status in self.all_status()}
            return len(held) == 1 and max(held) > before
        await_that(is_held, 'all members hold the snapshot', 30)

    def await_cut(self):
        await_that(lambda: all(status['log_begin'] > 0 for status in self.all_status()), 'the log begins later', 30)
