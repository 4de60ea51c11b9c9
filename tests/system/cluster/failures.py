"""A query or a snapshot that fails ends no member."""
import os
import pathlib

from harness import await_that, main
from harness.cluster_rig import MEMBERS, ClusterTest
from harness.driver_files import Cnc

# Types of counters (lib/health/member_health.h).
SNAPSHOT_AGE, SNAPSHOT_FAILING, FAILED_QUERIES = 7240, 7241, 7242


class Failures(ClusterTest):
    def setUp(self):
        super().setUp()
        self.trigger = os.path.join(self.scratch, 'long-record')
        self.start_all(services=[f'{os.environ["FAULTY_SERVICE"]}?{self.trigger}'])

    def counter(self, member, kind):
        cnc = Cnc(f'{self.scratch}/driver{member}')
        return next((cnc.i64(cnc.values_at + 128 * counter[0]) for counter in cnc.counters() if counter[1] == kind), None)

    def test_a_query_that_throws_fails_with_its_reason(self):
        leader = self.leader()
        members = ','.join(f'{member}=127.0.0.1:{port}' for member, port in enumerate(self.ports))
        asked = self.verb(leader, 'get', 'colour', '--members', members)
        self.assertEqual(asked.returncode, 1, asked.output())
        self.assertIn('this is no number', asked.stderr)
        await_that(lambda: sum(self.counter(member, FAILED_QUERIES) or 0 for member in MEMBERS) == 1, 'it is counted')
        self.assertEqual(len(self.all_status()), 3)

    def test_a_snapshot_without_a_record_fails(self):
        leader = self.leader()
        pathlib.Path(self.trigger + '.empty').touch()
        self.verb(leader, 'snapshot')
        for member in set(MEMBERS) - {leader}:
            await_that(lambda: 'cluster service 0 wrote nothing' in self.nodes[member].stderr, 'the reason', 15,
                       self.nodes[member])
            self.assertEqual([name for name in os.listdir(self.directory(member)) if name.endswith('.snapshot')], [])
        os.unlink(self.trigger + '.empty')
        self.snapshot()

    def test_a_record_that_is_too_long_fails_one_snapshot(self):
        leader = self.leader()
        followers = [member for member in MEMBERS if member != leader]
        with open(self.trigger, 'w', encoding='ascii'):
            pass
        self.verb(leader, 'snapshot')
        for member in followers:
            await_that(lambda: self.counter(member, SNAPSHOT_FAILING) == 1, 'an alarm', 15, self.nodes[member])
            await_that(lambda: 'wrote a record of 1100000 bytes' in self.nodes[member].stderr, 'the reason')
            self.assertEqual([name for name in os.listdir(self.directory(member)) if 'taken' in name], [])
            self.assertEqual(self.counter(member, SNAPSHOT_AGE), -1)
        await_that(lambda: self.counter(leader, SNAPSHOT_FAILING) == 1, 'the leader has the alarm too')

        # A restart applies the same action again.
        self.assertEqual(self.nodes[followers[0]].stop(), 0)
        self.start_node(followers[0], services=[f'{os.environ["FAULTY_SERVICE"]}?{self.trigger}'])
        await_that(lambda: self.counter(followers[0], SNAPSHOT_FAILING) == 1, 'an alarm', 15, self.nodes[followers[0]])

        os.remove(self.trigger)
        self.snapshot()
        for member in MEMBERS:
            await_that(lambda: self.counter(member, SNAPSHOT_FAILING) == 0 and self.counter(member, SNAPSHOT_AGE) >= 0,
                       'the alarm ends')


class Starting(ClusterTest):
    def test_a_service_that_throws_when_it_is_made_is_refused(self):
        member = self.launch(0, services=[f'{os.environ["FAULTY_SERVICE"]}?throw'], members=[0])
        self.assert_refused(member, 1, 'does not start: no licence')


if __name__ == '__main__':
    main()
