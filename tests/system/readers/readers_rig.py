"""A sequencer, and the programs of peer.cc on it."""
import os

from harness import SystemTest, await_that
from harness.cluster import Cluster
from harness.network import Loopback

PEER = os.environ['READERS_PEER']


class ReadersTest(SystemTest):
    def plan(self, members=1, network=None, **settings):
        """Members that have their addresses, and do not run yet."""
        self.cluster = Cluster(network or Loopback(), members=members,
                               settings={'services': [], 'idle': 'sleep', 'sequencer': {'enabled': True}, **settings})
        self.addCleanup(self.cluster.close)

    def run_members(self):
        self.cluster.start_all()
        self.cluster.leader()

    def members(self, members=1, **settings):
        """Members that run, and a driver for their clients."""
        self.plan(members, **settings)
        self.clients = self.driver()
        self.run_members()

    def peer(self, role, *args, directory=None, **options):
        return self.start([PEER, role, '--dir', directory or self.dir, '--members', self.cluster.ingress(), *args], **options)

    def replica(self, name, *args, **options):
        """One that is live."""
        replica = self.peer('replica', '--replica', name, *args, **options)
        replica.await_line('live at index', 60)
        return replica

    def ask(self, *messages, **options):
        """The answers."""
        gateway = self.peer('ask', '--say', ','.join(messages), **options)
        self.assertEqual(gateway.wait(45), 0, gateway.output())
        lines = gateway.stdout.splitlines()
        self.assertEqual((lines[0], lines[-1]), ('open: NONE', 'end: NONE'), gateway.output())
        return lines[1:-1]

    def await_error(self, process, text):
        await_that(lambda: text in process.stderr, f'an error with {text!r}', 30, process)
