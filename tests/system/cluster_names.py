"""Clients of a cluster that are reached by names, when nobody tells any more what these mean, and a member's own name."""
from harness import private_names
from harness.cluster import NODE, Cluster, Load
from harness.network import Host, Loopback


class ClusterNames(private_names.NamesTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster(Loopback())
        self.addCleanup(self.cluster.close)
        self.cluster.start_all()
        self.cluster.leader()

    def client(self, address):
        load = Load(Host(address), self.cluster.ingress(), '--clients', 1, '--in-flight', 1)
        self.cluster.loads.append(load)
        load.await_answers(5)
        return load

    def test_a_new_leader_serves_others_while_a_name_is_looked_up(self):
        first = self.client('127.0.0.1')
        self.client('peer.test')
        last = self.client('127.0.0.1')
        server = self.silent_name_server()
        private_names.write(self.hosts, '127.0.0.1 localhost\n')
        # After a pause of the leader, a follower has its streams to the clients ready, and needs no name.
        leader = self.cluster.leader()
        for follower in [member for member in self.cluster.members if member is not leader]:
            follower.kill()
            self.cluster.start(follower)
            self.cluster.await_caught_up(follower)
        self.cluster.leader().kill()
        self.assertIn(b'peer', server.recv(512))
        for client in (first, last):
            client.await_answers(5, 15)


class OwnName(private_names.NamesTest):
    def errors_at_start(self, other):
        """The namespace has no route, so nothing reaches the other member."""
        member = self.start([NODE, '--id', '0', '--dir', f'{self.scratch}/log-{other}', '--log-term-length', '64k',
                             '--driver-dir', f'{self.scratch}/driver-{other}', '--segment-length', '64k',
                             '--members', '0=peer.test:20000', '--members', f'1={other}:20010'])
        member.await_line('ready')
        member.stop()
        return member.stderr

    def test_a_member_warns_if_only_its_own_name_is_loopback(self):
        self.assertRegex(self.errors_at_start('192.0.2.1'), 'peer.test resolves to the loopback address 127.0.0.2.*/etc/hosts')
        self.assertNotIn('/etc/hosts', self.errors_at_start('localhost'))


if __name__ == '__main__':
    private_names.main_alone()
