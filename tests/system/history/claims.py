"""Claims hold the log, give way at the limit or hold the gateways, and end when an operator retires them."""
import glob
import json
import os
import re

from harness import FULMAR, SystemTest, await_that, main, run
from harness.cluster import Cluster
from harness.network import Loopback

PEER = os.environ['STATE_PEER']
LOG_MAX, SEGMENT = 2 << 20, 256 << 10


class Claims(SystemTest):
    def begin(self, members=1, **sequencer):
        self.clients = self.driver()
        self.cluster = Cluster(Loopback(), members=members, settings={
            'services': [], 'idle': 'sleep', 'log-term-length': '256k', 'segment-length': '256k',
            'sequencer': {'enabled': True, 'log-max': '2m', **sequencer}})
        self.addCleanup(self.cluster.close)
        self.cluster.start_all()
        self.leader = self.cluster.leader()

    def peer(self, *args):
        return self.start([PEER, *args, '--dir', self.dir, '--members', self.cluster.ingress()])

    def replica(self, name='tally', replica='a', *args):
        process = self.peer('replica', name, 1, '--replica', replica, *args)
        process.await_line('live', 30)
        return process

    def send(self, count=1, length=8):
        sender = self.peer('send', '--count', count, '--length', length)
        sender.wait()
        return json.loads(sender.stdout.splitlines()[-1])

    def fill(self):
        """Adds a quarter of the limit to the log."""
        return self.send(500, 1000)

    def fill_until(self, condition, what):
        for _ in range(20):
            self.fill()
            if condition():
                return
        self.fail(f'{what} does not come: {self.leader.output()}')

    def tool(self, *args):
        return run([FULMAR, 'sequencer', *args, '--dir', self.leader.driver_dir])

    def command(self, *args):
        done = self.tool(*args)
        self.assertEqual(done.returncode, 0, done.output())
        return done.stdout

    def status(self):
        return json.loads(self.command('status', '--json'))

    def kept(self, member=None):
        """The indexes of the applications' snapshots in a member's directory."""
        paths = glob.glob(f'{(member or self.leader).dir}/**/application-*.snapshot', recursive=True)
        return sorted(int(re.search(r'(\d+)\.snapshot$', path)[1]) for path in paths)

    def test_a_required_application_stops_the_gateways_rather_than_lose_its_state(self):
        self.begin(**{'away-max': '300ms'})
        self.replica()
        audit = self.replica('audit')
        self.send()
        self.command('snapshot', 'audit')
        self.command('halt', 'audit')
        audit.wait()
        self.fill_until(lambda: self.status()['inputs'] != 'taken', 'a hold')
        await_that(lambda: self.status()['inputs'] == 'refused', 'refusals', 10)
        self.assertEqual(self.status()['awaited'], 'audit')
        self.assertEqual(self.send()['answered'], 0)
        self.assertRegex(self.leader.output(), r"application 'audit' \(version \d+\) holds")
        self.assertIn("the log is full until 'audit' has a new snapshot, since it has reached 2.1 MB", self.leader.output())
        retention = self.status()['retention']
        self.assertEqual((retention['holders'][0]['name'], retention['holders'][0]['kind']), ('audit', 'required'))
        self.assertGreaterEqual(retention['holders'][0]['bytes'], LOG_MAX)
        self.assertIn(('full', 'audit'), [(alarm['kind'], alarm['name']) for alarm in retention['alarms']])
        self.assertRegex(self.command('status'),
                         r'(?s)audit holds the log.*at index \d+: version.*`fulmar sequencer retire audit --dir')
        self.assertIn('claim state: audit', run([FULMAR, 'stat', '--dir', self.leader.driver_dir]).stdout)

        # It still has all that it needs, and its next snapshot lets the gateways go on.
        self.command('continue', 'audit')
        audit = self.replica('audit')
        self.assertIn('from member 0', audit.await_line('began with'))
        await_that(lambda: self.status()['inputs'] == 'taken', 'taken inputs', 20)

        self.assert_refused(self.tool('retire', 'audit'), 1, 'add --give-up')
        self.assertIn("'audit' is retired", self.command('retire', 'audit', '--give-up'))
        self.assertNotEqual(audit.wait(), 0)
        self.assertNotIn('audit', self.command('status'))
        await_that(lambda: 'audit' not in run([FULMAR, 'stat', '--dir', self.leader.driver_dir]).stdout, 'freed counters')
        await_that(lambda: not glob.glob(f'{self.leader.dir}/**/application-2-*', recursive=True), 'removed snapshots', 10)
        self.command('retire', 'audit')
        self.assert_refused(self.tool('retire', 'nobody'), 1, 'no application, gateway or backup')
        self.assertIn('an empty state', self.replica('audit').await_line('began'))

    def test_every_member_keeps_its_log_within_the_limit_and_a_new_leader_goes_on(self):
        self.begin(members=3, **{'away-max': '60s'})
        self.replica()
        for round_number in range(12):
            if round_number == 6:
                self.leader.kill()
                self.leader = self.cluster.leader()
            self.assertEqual(self.fill()['answered'], 500)
        for member in (each for each in self.cluster.members if each.is_up()):
            await_that(lambda: (status := member.status())['log_begin'] > LOG_MAX and
                       status['log_end'] - status['log_begin'] <= 2 * LOG_MAX + 2 * SEGMENT, 'a log within the limit')
            await_that(lambda: self.kept(member)[-1:] == self.kept()[-1:], 'the newest snapshot', 10)

    def test_an_operator_withdraws_a_snapshot_but_not_the_last_way_to_start(self):
        self.begin(retention='0')
        self.replica()
        self.fill_until(lambda: self.leader.status()['log_begin'] > 0, 'a purge')
        self.command('snapshot', 'tally')
        self.command('snapshot', 'tally')

        def listed():
            return [each['index'] for each in self.status()['retention']['applications'][0]['snapshots']]
        newer, older = listed()[:2]
        for index in reversed(listed()[2:]):
            self.tool('snapshot', 'tally', '--drop', index)  # It may just have been thinned.
        self.assertIn('is withdrawn', self.command('snapshot', 'tally', '--drop', older))
        self.assertEqual(listed(), [newer])
        await_that(lambda: self.kept() == [newer], 'a removed snapshot', 10)
        self.assert_refused(self.tool('snapshot', 'tally', '--drop', newer), 1, 'could not start again')
        self.assert_refused(self.tool('snapshot', 'tally', '--drop', older), 1, 'has no snapshot at index')
        self.assert_refused(self.tool('snapshot', 'tally', '--drop', 'last'), 2, 'must be an index')


if __name__ == '__main__':
    main()
