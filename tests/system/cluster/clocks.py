"""The cluster's time is true: while the members' clocks agree, after they are set, and while one is wrong."""
import os
import re
import time
import unittest
from unittest import mock

from harness import SLOW, SystemTest, await_that, main, run
from harness.cluster import Cluster
from harness.network import Loopback

DAY = 24 * 3600
SECOND_NS = 10 ** 9
TOLERANCE_NS = 100_000
# Types of counters (lib/health/member_health.h).
CLOCK_WRONG, TIME_AHEAD = 7236, 7237
SEQUENCER = {'services': [], 'sequencer': {'enabled': True}}


@unittest.skipIf(SLOW > 1, 'a sanitizer wants to be preloaded first')
class Clocks(SystemTest):
    def start_members(self, kind, members=3, **settings):
        """kind: what time_probe sends."""
        self.kind = kind
        self.clients = self.driver()
        own = SEQUENCER if kind == 'gateway' else {'services': [os.environ['FAULTY_SERVICE']]}
        self.cluster = Cluster(Loopback(), members=members, settings={
            'election-timeout': '500ms', 'heartbeat-interval': '50ms', **own, **settings})
        self.addCleanup(self.cluster.close)
        for member in self.cluster.members:
            with mock.patch.dict(os.environ, LD_PRELOAD=os.environ['CLOCK_SHIFT'], CLOCK_SHIFT_FILE=self.shift_file(member)):
                self.cluster.begin_start(member)
        for member in self.cluster.members:
            member.await_ready()
        return self.cluster.leader()

    def shift_file(self, member):
        return os.path.join(self.scratch, f'shift{member.id}')

    def set_clocks(self, seconds, members=None):
        for member in members or self.cluster.members:
            with open(self.shift_file(member) + '.new', 'w', encoding='ascii') as file:
                file.write(str(seconds))
            os.rename(self.shift_file(member) + '.new', self.shift_file(member))

    def probe(self, count):
        """Returns the true time before, the timestamp, and the true time after, for each of so many messages."""
        probed = run([os.environ['TIME_PROBE'], self.kind, self.clients.dir, self.cluster.ingress(), count], 60)
        self.assertEqual(probed.returncode, 0, probed.output())
        rows = [tuple(map(int, line.split())) for line in probed.stdout.splitlines()]
        self.assertEqual(len(rows), count)
        return rows

    def assert_true_time(self, shift=0, tolerance_ns=TOLERANCE_NS):
        rows = self.probe(200)
        wrong = [row for row in rows if not row[0] - tolerance_ns <= row[1] - shift * SECOND_NS <= row[2] + tolerance_ns]
        self.assertLessEqual(len(wrong), len(rows) // 100, wrong[:5])

    def hand_over(self, leader, successor):
        self.cluster.await_caught_up(successor)
        self.cluster.order(leader, 'transfer', successor)
        await_that(lambda: successor.status()['serving'], 'the successor serves')

    def follow_the_clocks(self, kind):
        leader = self.start_members(kind)
        self.assert_true_time()
        self.hand_over(leader, next(member for member in self.cluster.members if member is not leader))
        self.assert_true_time()

        self.set_clocks(DAY)
        await_that(lambda: self.probe(1)[0][1] > time.time_ns() + DAY // 2 * SECOND_NS, 'time follows the step', 5)
        # The clocks were set one after another, and a leader may have used another member's for a moment.
        await_that(lambda: self.cluster.leader().counter(TIME_AHEAD) < TOLERANCE_NS // 2, 'time settles', 5)
        self.assert_true_time(DAY)

        last = self.probe(1)[0][1]
        self.set_clocks(0)
        for member in self.cluster.members:
            await_that(lambda: self.probe(1) and member.counter(TIME_AHEAD) > (DAY - 60) * SECOND_NS, 'an alarm')
        leader = self.cluster.leader()
        await_that(lambda: 'ahead of the members' in leader.output(), 'a warning')
        # The next leader does not stand still until its clock has come to the log's time.
        self.hand_over(leader, next(member for member in self.cluster.members if member is not leader))
        rows = self.probe(50)
        stamps = [last] + [row[1] for row in rows]
        self.assertEqual(stamps, sorted(stamps))
        self.assertGreater(rows[-1][1] - rows[0][1], (rows[-1][0] - rows[0][2]) // 2)

    def test_a_sequencer_follows_its_members_clocks(self):
        self.follow_the_clocks('gateway')

    def test_a_cluster_follows_its_members_clocks(self):
        self.follow_the_clocks('command')

    def test_time_is_true_after_the_leader_is_killed(self):
        leader = self.start_members('gateway')
        last = self.probe(1)[0][1]
        leader.kill()
        self.cluster.leader(besides=leader)
        self.assert_true_time()
        self.assertGreater(self.probe(1)[0][1], last)

    def test_a_leader_with_a_wrong_clock_writes_the_time_of_the_others(self):
        leader = self.start_members('gateway')
        self.set_clocks(DAY, [leader])
        await_that(lambda: leader.counter(CLOCK_WRONG) == 1, 'an alarm')
        await_that(lambda: re.search(r'clock is wrong \(24(\.0)? h ahead of member', leader.output()), 'a warning')
        # Another member's clock is known as exactly as a round trip to it allows.
        self.assert_true_time(tolerance_ns=50_000_000)
        self.assertEqual([member.counter(CLOCK_WRONG) for member in self.cluster.members if member is not leader], [0, 0])
        self.set_clocks(0, [leader])
        await_that(lambda: leader.counter(CLOCK_WRONG) == 0, 'the alarm ends')

    def test_a_member_that_starts_an_hour_late_answers_and_follows_the_correction(self):
        with open(os.path.join(self.scratch, 'shift0'), 'w', encoding='ascii') as file:
            file.write('-3600')
        member = self.start_members('gateway', members=1)
        await_that(lambda: member.status()['serving'], 'it serves')
        self.set_clocks(0)
        await_that(lambda: self.probe(1)[0][1] > time.time_ns() - 60 * SECOND_NS, 'time follows the step', 5)
        self.assert_true_time()

    def test_aerons_clients_get_the_unit_of_the_setting(self):
        self.start_members('aeron', members=1, **{'time-unit': 'ms'})
        before, stamp, after = self.probe(1)[0]
        self.assertTrue(before // 10 ** 6 - 1000 <= stamp <= after // 10 ** 6, (before, stamp, after))


if __name__ == '__main__':
    main()
