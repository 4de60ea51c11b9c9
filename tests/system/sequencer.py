"""Gateways and replicas of an application on a sequencer of three members, while leaders and replicas are killed: each
message is in the order once and answered once."""
import json
import os

from harness import SystemTest, await_that, main, run
from harness.cluster import Cluster
from harness.network import Loopback

PEER = os.environ['SEQUENCER_PEER']


class Sequencer(SystemTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster(Loopback(), settings={'services': [], 'sequencer': {'enabled': True}})
        self.addCleanup(self.cluster.close)
        self.cluster.start_all()
        self.cluster.leader()
        self.clients = self.driver()

    def peer(self, role, *args):
        return self.start([PEER, role, '--dir', self.clients.dir, '--members', self.cluster.ingress(), *args])

    def replica(self, name, *args):
        return self.peer('count', '--replica', name, *args)

    def gateway(self, *args):
        gateway = self.peer('ask', *args)
        gateway.await_line('open', 30)
        return gateway

    def progress(self, gateway):
        return json.loads(gateway.stdout.splitlines()[-1].replace('open', '{"answered": 0}'))

    def await_answers(self, gateway, more):
        """So many from now on."""
        before = self.progress(gateway)['answered']
        await_that(lambda: self.progress(gateway)['answered'] >= before + more, f'{more} more answers', 60, gateway)

    def judge(self, gateway, count=None):
        """It ends, and was told all that it had to be."""
        self.assertEqual(gateway.wait(120), 0, gateway.output())
        result = self.progress(gateway)
        count = count or result['sent']
        self.assertEqual((result['sequenced'], result['answered'], result['wrong']), (count, count, 0), result)
        return result

    def test_two_replicas_answer_each_message_once(self):
        for name in ('a', 'b'):
            self.replica(name).await_line('live at index', 30)
        self.judge(self.gateway('--count', 20000), 20000)

    def test_nothing_is_lost_or_said_twice_when_leaders_die(self):
        self.replica('a').await_line('live at index', 30)
        gateway = self.gateway('--count', 0, '--window', 100)
        for _ in range(3):
            self.await_answers(gateway, 500)
            leader = self.cluster.leader()
            leader.kill()
            self.cluster.leader(besides=leader)
            self.await_answers(gateway, 500)
            self.cluster.start(leader)
        gateway.child.terminate()
        self.judge(gateway)

    def test_a_gateway_does_not_notice_the_death_of_a_replica(self):
        first, second = self.replica('a'), self.replica('b')
        for replica in (first, second):
            replica.await_line('live at index', 30)
        gateway = self.gateway('--count', 0, '--window', 100)
        self.await_answers(gateway, 500)
        first.kill()
        self.await_answers(gateway, 500)
        # One that comes back computes what it has missed, and goes on when the other dies.
        self.replica('a').await_line('live at index', 30)
        second.kill()
        self.await_answers(gateway, 500)
        gateway.child.terminate()
        self.judge(gateway)

    def test_a_replica_goes_on_from_its_snapshot(self):
        snapshots = f'{self.scratch}/snapshots'
        replica = self.replica('a', '--snapshots', snapshots)
        replica.await_line('live at index', 30)
        self.judge(self.gateway('--count', 1000), 1000)
        replica.stop()
        self.assertEqual(len(os.listdir(snapshots)), 1, replica.output())
        self.replica('a', '--snapshots', snapshots).await_line('live at index', 30)
        self.assertEqual(self.judge(self.gateway('--count', 1000), 1000)['count'], 2000)

    def test_the_newest_gateway_of_a_name_takes_the_place_of_the_one_before(self):
        self.replica('a').await_line('live at index', 30)
        old = self.gateway('--count', 0, '--window', 10)
        new = self.gateway('--count', 100)
        self.assertEqual(old.wait(30), 1)
        self.assertIn("another gateway has opened 'asker'", old.stderr)
        self.judge(new, 100)

    def test_a_cluster_that_is_no_sequencer_is_named_as_the_reason(self):
        plain = Cluster(Loopback(), members=1)
        self.addCleanup(plain.close)
        plain.start_all()
        plain.leader()
        answer = run([PEER, 'ask', '--dir', self.clients.dir, '--members', plain.ingress()], 60)
        self.assertEqual(answer.returncode, 1)
        self.assert_one_line(answer, 'is the cluster a sequencer?')

    def test_a_program_says_what_it_takes(self):
        answer = run([PEER, 'count', '--help'])
        self.assertEqual(answer.returncode, 0, answer.output())
        for flag in ('--members', '--dir', '--channel', '--replica', '--snapshots', '--standby', '--json'):
            self.assertIn(flag, answer.stdout)


if __name__ == '__main__':
    main()
