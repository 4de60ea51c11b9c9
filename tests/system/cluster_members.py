"""Three `fulmar-node` on loopback that differ where they should not: in the addresses of their configurations, in their
services, in the state that these have come to. Each difference is named by a member's log, its errors, its status and a
counter, and clients are told the truth."""
import json
import os

from harness import FULMAR, SystemTest, await_that, main, run
from harness.cluster import Cluster
from harness.network import Loopback

CLIENT = os.environ['COUNTER_CLIENT']
SERVICE = os.environ['STEP_SERVICE']
DIFFERENCES = 7214  # the counter's type (lib/cluster_member/member_counters.h)
SETTINGS = {'log-term-length': '256k', 'segment-length': '256k',
            'heartbeat-interval': '50ms'}


class ClusterMembers(SystemTest):
    def cluster(self, services='kv'):
        cluster = Cluster(Loopback(), settings={**SETTINGS, 'services': [services]})
        self.addCleanup(cluster.close)
        return cluster

    def await_named(self, member, *words):
        """In each place where operators look, in one line with all the words."""
        def has_line(text):
            return any(all(word in line for word in words) for line in text.splitlines())

        def status():
            return run([FULMAR, 'cluster', 'status', '--dir', member.driver_dir]).stdout
        await_that(lambda: has_line(status()), f'member {member.id} names {words} in its status', 30, member.process)
        await_that(lambda: has_line(member.process.stderr), 'its log has it', 10, member.process)
        errors = run([FULMAR, 'errors', '--dir', member.driver_dir])
        self.assertTrue(has_line(errors.stdout), errors.output())
        self.assertGreater(member.counter(DIFFERENCES), 0)

    def await_served_by(self, *members):
        await_that(lambda: any(member.status()['serving'] for member in members), 'one of the others serves', 30)

    def count(self, cluster, times):
        """What clients are told, one number after another."""
        driver = self.driver()
        client = run([CLIENT, '--dir', driver.dir, '--members', cluster.ingress(), '--count', times], 60)
        driver.stop()
        self.assertEqual(client.returncode, 0, client.output())
        return [int(line) for line in client.stdout.splitlines() if line.isdigit()]

    def test_a_wrong_digit_in_one_file_is_named_with_both_texts(self):
        cluster = self.cluster()
        careless, victim, witness = cluster.members
        right = victim.address
        wrong = f'127.0.0.1:{victim.port + 4000}'
        cluster.start_all()  # the first start needs everybody
        cluster.leader()
        careless.process.stop()
        cluster.start(careless, members={'0': careless.address, '1': wrong, '2': witness.address})
        self.await_named(careless, 'member 1', right, wrong)
        self.await_named(witness, 'member 1', right, wrong)
        # When the file is right again, nothing is left of it.
        careless.process.stop()
        cluster.start(careless)
        for member in cluster.members:
            await_that(lambda member=member: not member.status()['differences'], 'no difference', 30)

    def test_a_member_that_listens_elsewhere_is_named(self):
        cluster = self.cluster()
        careless, other, witness = cluster.members
        cluster.start_all()
        cluster.leader()
        careless.process.stop()
        wrong = f'127.0.0.1:{careless.port + 4000}'
        cluster.start(careless, members={'0': wrong, '1': other.address, '2': witness.address})
        self.await_named(careless, 'member 1', 'does not answer', wrong)
        self.await_named(other, 'member 0', 'nobody listens', careless.address)

    def test_a_member_with_other_services_is_named_and_does_not_lead(self):
        cluster = self.cluster()
        first, second, odd = cluster.members
        cluster.start(first)
        cluster.start(second)
        cluster.start(odd, services=['echo'])
        self.await_named(odd, 'quorum', 'serves no clients')
        self.await_named(first, 'member 2', 'echo', 'kv')
        self.await_served_by(first, second)  # It may be elected, and then passes the lead on.
        self.assertIsNot(cluster.leader(), odd)
        wish = run([FULMAR, 'cluster', 'transfer', '2', '--dir', cluster.leader().driver_dir])
        self.assertNotEqual(wish.returncode, 0)
        self.assert_one_line(wish, 'member 2', 'differs')
        # The others' leader dies: whoever is elected, one of them serves.
        leader = cluster.leader()
        leader.process.stop()
        cluster.start(leader)
        self.await_served_by(first, second)
        self.assertFalse(odd.status()['serving'])

    def test_a_state_that_went_its_own_way_is_named_and_not_served(self):
        cluster = self.cluster(f'{SERVICE}?1')
        first, second, odd = cluster.members
        cluster.start(first)
        cluster.start(second)
        cluster.start(odd, services=[f'{SERVICE}?7'])
        # It may lead at first: nothing differs before the first command.
        self.count(cluster, 1)
        self.await_named(odd, 'state', 'quorum', 'serves no clients')
        self.await_named(first, 'state of member 2')
        self.await_served_by(first, second)
        self.assertEqual(self.count(cluster, 3), [2, 3, 4])
        # Started with the right settings it has the others' state, and nothing is left to be named.
        odd.process.stop()
        cluster.start(odd)
        for member in cluster.members:
            await_that(lambda member=member: not member.status()['differences'], 'no difference', 30)

    def test_where_no_quorum_agrees_all_go_on_and_say_so(self):
        cluster = self.cluster()
        for member in cluster.members:
            cluster.begin_start(member, services=[f'{SERVICE}?{member.id + 1}'])
        for member in cluster.members:
            member.await_ready()
        step = self.count(cluster, 1)[0]
        self.assertIn(step, (1, 2, 3))
        for member in cluster.members:
            self.await_named(member, 'no quorum has the same state', 'go on')
        self.assertEqual(len(self.count(cluster, 3)), 3)


class Founding(SystemTest):
    def start_with_defaults(self, *members):
        for member in members:
            member.environment = {**member.environment, 'FULMAR_NODE_MAY_FOUND': None}
            self.cluster.start(member)

    def assert_waits(self, member):
        await_that(lambda: 'is mounted' in member.process.output(), f'the advice of member {member.id}', 30, member.process)
        status = run([FULMAR, 'status', '--dir', member.driver_dir])
        self.assertRegex(status.stdout, r'(?s)is mounted.*`fulmar cluster found --dir')
        self.assertEqual(member.status()['term'], 0)

    def test_three_members_are_founded_once_and_wait_without_their_disks(self):
        self.cluster = Cluster(Loopback(), settings=SETTINGS)
        self.addCleanup(self.cluster.close)
        first, second, third = members = self.cluster.members
        found = [FULMAR, 'cluster', 'found', '--dir', first.driver_dir, '--timeout']
        self.start_with_defaults(first, second)
        self.assert_waits(first)
        self.await_refusal_of([*found, 1], 'member 2 does not answer')
        self.start_with_defaults(third)
        self.assert_refused(run([FULMAR, 'cluster', 'found', '--members', self.cluster.ingress(), '--dir', self.driver().dir]),
                            1, 'takes no commands over the network')
        done = run([*found, 30, '--json'], 60)
        self.assertEqual((done.returncode, json.loads(done.stdout)['finished']), (0, True), done.output())
        self.assert_refused(run([*found, 30]), 1, 'founded already')

        for member in members:
            member.kill()
        for member in (first, second):
            os.rename(member.dir, f'{member.dir}.unmounted')
        self.start_with_defaults(*members)
        self.await_refusal_of([*found, 5], "member 2 has a cluster's log")
        third.kill()
        os.rename(third.dir, f'{third.dir}.unmounted')
        self.start_with_defaults(third)
        await_that(lambda: all(each['connected'] for each in third.status()['members']), 'the members hear each other')
        for member in members:
            self.assert_waits(member)


if __name__ == '__main__':
    main()
