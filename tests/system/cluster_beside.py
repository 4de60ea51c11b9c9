"""Clients that use the driver of a member, and what a member answers to a stock client's wish."""
import os

from harness import await_that, main, run, udp_port
from harness.cluster_rig import MEMBERS, ClusterTest

CLUSTER_PEER = os.environ['CLUSTER_PEER']


class ClusterBeside(ClusterTest):
    def peer(self, member, case, **settings):
        """Runs a case of tests/cluster_peer beside this member."""
        environment = {'FULMAR_DIR': f'{self.scratch}/driver{member}',
                       'CLUSTER_EGRESS': f'aeron:udp?endpoint=127.0.0.1:{udp_port()}', **settings}
        peer = run([CLUSTER_PEER, f'--test-case=beside a member: {case}*'], 60, env=environment)
        self.assertEqual(peer.returncode, 0, f'{peer.output()} {self.nodes[member].output()}')
        self.assertIn('test cases: 1 | 1 passed', ' '.join(peer.stdout.split()))
        return peer.stdout

    def test_commands_go_through_the_driver_of_any_member(self):
        self.start_all(services=['echo'])
        leader = self.leader()
        for member in (leader, (leader + 1) % len(MEMBERS)):
            self.assertIn(f'leader {leader}', self.peer(member, 'commands go'))

    def test_a_client_that_asks_for_a_snapshot_is_told_that_it_may_not(self):
        self.start_node(0, services=['echo'], members=[0])
        self.leader()
        self.peer(0, 'a client that asks', CLUSTER_ADMIN='UNAUTHORISED')
        self.assertEqual(self.status(0)['snapshot'], -1)

    def test_an_admin_gets_a_snapshot_and_other_clients_do_not(self):
        credentials = os.path.join(self.scratch, 'credentials')
        with open(credentials, 'w', encoding='ascii') as file:
            file.write('operator secret\ntrader secret\n')
        os.chmod(credentials, 0o600)
        self.start_node(0, services=['echo'], members=[0],
                        more=f'credentials-file = "{credentials}"\nadmins = ["operator"]')
        self.leader()
        self.peer(0, 'a client that asks', CLUSTER_ADMIN='UNAUTHORISED', CLUSTER_CREDENTIALS='trader:secret')
        self.assertEqual(self.status(0)['snapshot'], -1)
        self.peer(0, 'a client that asks', CLUSTER_ADMIN='OK', CLUSTER_CREDENTIALS='operator:secret')
        await_that(lambda: self.status(0)['snapshot'] > 0, 'the snapshot', 30)


if __name__ == '__main__':
    main()
