"""Members of a sequencer, and gateways and applications on them, for system tests."""
import json
import os

from harness import FULMAR, SystemTest, run
from harness.cluster import Cluster
from harness.config import write_secret
from harness.network import Loopback

PEER = os.environ.get('SEQUENCER_PEER', 'build/tests/system/sequencer_peer')


class SequencerTest(SystemTest):
    def setUp(self):
        super().setUp()
        self.clients = self.driver()

    def members(self, members=1, fill=None, **settings):
        """fill: gets the members' directory before they start."""
        cluster = Cluster(Loopback(), members=members, settings={'services': [], 'sequencer': {'enabled': True}, **settings})
        self.addCleanup(cluster.close)
        if fill:
            fill(cluster.dir)
        cluster.start_all()
        self.leader = cluster.leader()
        self.cluster = cluster

    def login(self, name):
        """The file by which somebody logs in."""
        return write_secret(os.path.join(self.scratch, name), f'{name} secret\n')

    def members_with_operator(self, members=1, fill=None, **settings):
        path = os.path.join(self.scratch, 'credentials')
        with open(path, 'w', encoding='ascii') as file:
            file.write('operator secret\ntrader secret\n')
        os.chmod(path, 0o600)
        self.members(members, fill, **{'credentials-file': path, 'admins': ['operator']}, **settings)

    def peer(self, role, *args):
        return self.start([PEER, role, '--dir', self.clients.dir, '--members', self.cluster.ingress(), *args])

    def control(self, verb, *args):
        return run([FULMAR, 'sequencer', verb, '--dir', self.clients.dir, '--members', self.cluster.ingress(), *args])

    def halt(self, source, *args):
        return self.control('halt', source, *args)

    def status(self, member=None, *args):
        answer = run([FULMAR, 'sequencer', 'status', '--dir', (member or self.leader).driver_dir, *args])
        self.assertEqual(answer.returncode, 0, answer.output())
        return answer.stdout

    def source(self, name, member=None):
        sources = json.loads(self.status(member, '--json'))['sources']
        return next((source for source in sources if source['name'] == name), None)

    def replicas(self):
        return {replica['name'] for replica in self.source('counter')['replicas']}

    def assert_done(self, command):
        self.assertEqual((command.returncode, command.stderr), (0, ''), command.output())
