"""Members of a cluster on loopback, each a `fulmar-node` with a driver inside, for tests that end, damage and
replace them."""
import json
import os
import shutil

from harness import FULMAR, SystemTest, await_that, run, udp_ports

NODE = os.environ['FULMAR_NODE']
LOAD = os.environ['CLUSTER_LOAD']
MEMBERS = (0, 1, 2)
SEGMENT = 256 * 1024

CONFIG = '''\
id = {id}
dir = "{scratch}/node{id}"
services = {services}
driver-dir = "{scratch}/driver{id}"
log-term-length = "256k"
segment-length = "256k"
election-timeout = "{election_timeout}"
heartbeat-interval = "50ms"
snapshot-interval = "{interval}"
{more}
[members]
{members}
'''


class ClusterTest(SystemTest):
    def setUp(self):
        super().setUp()
        self.ports = [udp_ports(4) for _ in MEMBERS]
        self.nodes = {}

    def directory(self, member):
        return f'{self.scratch}/node{member}'

    def configure(self, member, interval=0, services=('kv',), members=MEMBERS, more='', election_timeout='500ms'):
        """Writes a member's configuration; returns its path."""
        path = os.path.join(self.scratch, f'node{member}.toml')
        addresses = '\n'.join(f'{other} = "127.0.0.1:{self.ports[other]}"' for other in members)
        with open(path, 'w') as config:
            config.write(CONFIG.format(id=member, scratch=self.scratch, members=addresses, interval=interval,
                                       services=json.dumps(services), more=more, election_timeout=election_timeout))
        return path

    def launch(self, member, **options):
        """Starts a member that may refuse to."""
        shutil.rmtree(f'{self.scratch}/driver{member}', ignore_errors=True)
        self.nodes[member] = self.start([NODE, '--config', self.configure(member, **options)])
        return self.nodes[member]

    def start_node(self, member, **options):
        self.launch(member, **options).await_line('ready: ', 30)

    def start_all(self, **options):
        for member in MEMBERS:
            self.start_node(member, **options)

    def verb(self, member, name, *args):
        return run([FULMAR, 'cluster', name, '--dir', f'{self.scratch}/driver{member}', *map(str, args)])

    def status(self, member):
        answer = self.verb(member, 'status', '--json')
        self.assertEqual(answer.returncode, 0, f'{answer.output()} {self.nodes[member].output()}')
        return json.loads(answer.stdout)

    def all_status(self):
        return [self.status(member) for member, node in self.nodes.items() if node.poll() is None]

    def leader(self):
        return await_that(lambda: next((status for status in self.all_status() if status['serving']), None),
                          'a leader that serves', 30)['member']

    def count(self, beside, times):
        """Adds one so often, in a cluster that runs the counter service; returns the sums that are answered. The
        client uses the driver of the member `beside`."""
        members = ','.join(f'{member}=127.0.0.1:{port}' for member, port in enumerate(self.ports))
        client = run([os.environ['COUNTER_CLIENT'], '--dir', f'{self.scratch}/driver{beside}', '--members', members,
                      '--egress', 'aeron:udp?endpoint=127.0.0.1:0', '--count', times], 60)
        self.assertEqual(client.returncode, 0, client.output())
        return [int(line) for line in client.stdout.splitlines() if line.isdigit()]

    def start_load(self):
        """Clients that ask until the test ends, whatever happens, and judge what they were told."""
        ingress = ','.join(f'{member}=127.0.0.1:{port}' for member, port in enumerate(self.ports))
        self.load = self.start([LOAD, '--ingress', ingress, '--egress', '127.0.0.1'])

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
