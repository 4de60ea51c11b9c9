"""A program on another machine reaches a cluster or an archive without being told its own address."""
import contextlib
import os

from harness import netns_pair, run
from harness.archive_rig import ARCHIVE, SMALL, ArchiveTest
from harness.private_names import NamesTest, main_alone
from harness.sequencer_rig import Cluster
from writers import InNamespace

PEER = os.environ['CONNECT_PEER']
SERVER = '10.79.0.1'
LOOPBACK = 'aeron:udp?endpoint=127.0.0.1:0'


class RemoteClients(NamesTest, ArchiveTest):
    def two_machines(self):
        """Starts the client's driver, and returns the server's namespace."""
        machines = contextlib.ExitStack()
        self.addCleanup(machines.close)
        (there, _), (self.here, interface) = machines.enter_context(netns_pair(f'{SERVER}/24'))
        self.assertEqual(run(['ip', '-n', self.here, 'addr', 'add', '10.79.0.2/24', 'dev', interface]).returncode, 0)
        self.call_peer(SERVER)
        self.own = self.driver(directory=os.path.join(self.scratch, 'here'), netns=self.here)
        return there

    def connect(self, *args):
        return run([PEER, self.own.dir, *args], 60, netns=self.here)

    def test_a_cluster(self):
        with Cluster(InNamespace(self.two_machines(), SERVER), members=1) as cluster:
            cluster.start_all()
            cluster.leader()
            for members in (cluster.ingress(), cluster.ingress().replace(SERVER, 'peer.test')):
                peer = self.connect('cluster', members, 20)
                self.assertEqual((peer.returncode, peer.stdout), (0, 'leader 0\n'), peer.output())
            self.assert_refused(self.connect('cluster', cluster.ingress(), 3, LOOPBACK), 1,
                                'a loopback address', 'set egress_channel')

    def test_an_archive(self):
        self.start([ARCHIVE, '--dir', self.dir, '--archive-dir', os.path.join(self.scratch, 'archive'), '--control-channel',
                    f'aeron:udp?endpoint={SERVER}:8010', *SMALL], netns=self.two_machines()).await_line('ready in')
        self.assertEqual(self.recorded(1001, 2), 0)
        for mode, host in (('archive', SERVER), ('archive', 'peer.test'), ('archive-waiting', SERVER)):
            peer = self.connect(mode, f'{host}:8010', 20)
            self.assertEqual((peer.returncode, peer.stdout), (0, '1\n2\n'), peer.output())
        self.assert_refused(self.connect('archive', f'{SERVER}:8010', 3, LOOPBACK), 1,
                            'a loopback address', 'control_response_channel')

    def test_a_silent_name_server_does_not_block_the_program(self):
        self.silent_name_server()
        # The resolver would wait for 150 s.
        self.assert_refused(run([PEER, self.driver().dir, 'archive', 'unknown.test:8010', 2]), 1, 'connect: waited 2000 ms')


if __name__ == '__main__':
    main_alone()
