"""What `fulmar top` and the metrics say about members and about a driver that is dead."""
import contextlib
import json
import os
import re
import select
import shutil
import signal
import subprocess
import termios
import time

from harness import FULMAR, await_that, json_lines, limit, main, run, udp_port
from harness.metrics import read, samples
from harness.sequencer_rig import PEER, SequencerTest

STYLE = re.compile(r'\033\[[\d;]*m')
CLEAR = '\033[H\033[2J'


class Terminal:
    """Runs `fulmar top` on 24 lines of 80 columns."""

    def __init__(self, directory, **environment):
        self.screen, self.terminal = os.openpty()
        termios.tcsetwinsize(self.terminal, (24, 80))
        self.settings = termios.tcgetattr(self.terminal)
        self.child = subprocess.Popen([FULMAR, 'top', '--dir', directory], stdin=self.terminal, stdout=self.terminal,
                                      env={**os.environ, 'TERM': 'xterm', 'NO_COLOR': '', **environment})

    def close(self):
        self.child.kill()
        self.child.wait()
        os.close(self.screen)
        os.close(self.terminal)

    def picture_with(self, words):
        """Returns the next whole picture that has the words."""
        written = b''

        def look():
            nonlocal written
            if select.select([self.screen], [], [], 0.2)[0]:
                written += os.read(self.screen, 1 << 16)
            return next((each for each in written.decode().split(CLEAR)[1:] if words in each and 'q quits' in each), None)
        return await_that(look, f'a picture with {words!r}', 30)


class ServiceView(SequencerTest):
    def assert_fits(self, picture):
        lines = STYLE.sub('', picture).splitlines()
        self.assertLessEqual(len(lines), 24, picture)
        self.assertLessEqual(max(map(len, lines)), 80, picture)

    def test_top_shows_a_refusing_sequencer_on_a_small_terminal(self):
        self.members(1, idle='sleep', sequencer={'enabled': True, 'away-max': '200ms'})
        replica = self.peer('count', '--replica', 'east')
        replica.await_line('live at index', 30)
        self.assertEqual(self.peer('ask', '--name', 'desk' * 15, '--count', 3).wait(60), 0)
        with contextlib.closing(Terminal(self.leader.driver_dir)) as top:
            well = top.picture_with('running')
            self.assertTrue(well.startswith('\033[1;32mNo problems'), well)
            self.assertNotRegex(well, 'sequencer feed|7110|7111')
            self.assert_fits(well)
            replica.stop()
            troubled = top.picture_with("gateways' messages are refused")
            self.assertTrue(troubled.startswith('\033[1;31m'), troubled)
            self.assert_fits(troubled)
            os.write(top.screen, b'a')
            self.assert_fits(top.picture_with('backlog'))
            os.write(top.screen, b'q')
            self.assertEqual(top.child.wait(limit(10)), 0)
            self.assertEqual(termios.tcgetattr(top.terminal), top.settings)
        with contextlib.closing(Terminal(self.leader.driver_dir, NO_COLOR='1')) as top:
            self.assertNotRegex(top.picture_with("'counter' has no live replica"), STYLE)

        text = run([FULMAR, 'metrics', '--dir', self.leader.driver_dir]).stdout
        metrics, member = samples(text), 'cluster="0",member="0"'
        self.assertEqual(metrics['fulmar_sequencer_inputs', f'{{{member},state="refused"}}'], 1)
        self.assertEqual(metrics['fulmar_sequencer_replicas_live', f'{{{member},name="counter"}}'], 0)
        self.assertGreater(metrics['fulmar_cluster_commit_seconds_count', f'{{{member}}}'], 0)
        self.assertNotRegex(text, r'fulmar_other\{type="72\d\d"')
        if shutil.which('promtool'):
            judged = subprocess.run(['promtool', 'check', 'metrics'], input=text, capture_output=True, text=True, check=False)
            self.assertEqual((judged.returncode, judged.stderr), (0, ''))

    def test_a_follower_shows_the_leaders_view_on_a_small_terminal(self):
        self.members(3, idle='sleep')
        self.peer('count', '--replica', 'east').await_line('live at index', 30)
        self.peer('ask', '--count', 0, '--window', 1).await_line('open', 30)
        follower = next(member for member in self.cluster.members if member is not self.leader)
        with contextlib.closing(Terminal(follower.driver_dir, NO_COLOR='1')) as top:
            picture = top.picture_with('answer commit')
        self.assert_fits(picture)
        text = ' '.join(picture.split())
        self.assertRegex(text, rf"member {self.leader.id} leads, .* 1 gateway; this is the leader's view, [\d.]+ s old")
        self.assertRegex(text, r'counter running 1 .* replicas: east \(version \d+\)')
        for part in ('total', 'request commit', 'handling', 'answer commit'):
            self.assertRegex(text, rf'counter {part}( [\d.]+ [num]?s){{4}} [1-9]')
        self.assertIn("the network and gateways' queues are not included", text)
        self.assertRegex(text, rf'member {follower.id} \(here\): [\d.]+ \w?B of disk free')
        self.assertNotIn('unknown', text)

        rows = json_lines(run([FULMAR, 'top', '--once', '--json', '--dir', follower.driver_dir]).stdout)
        [service] = (row for row in rows if row['kind'] == 'service')
        self.assertEqual((service['view']['of'], service['view']['asked']), (self.leader.id, follower.id))
        self.assertEqual([row['member_id'] for row in rows if row['kind'] == 'member'], [0, 1, 2])
        status = run([FULMAR, 'status', '--dir', follower.driver_dir]).stdout
        self.assertIn(f'\nthis is the view of the leader, member {self.leader.id}, ', status)
        self.assertIn('\n    replicas: east (version ', status)

    def test_the_leader_shows_a_stuck_replica_and_keeps_waiting_for_it(self):
        self.members(1, idle='sleep')
        replica = self.peer('count', '--replica', 'east')
        replica.await_line('live at index', 30)
        self.assertEqual(self.peer('ask', '--count', 3).wait(60), 0)
        replica.child.send_signal(signal.SIGSTOP)
        gateway = self.peer('ask', '--name', 'waiting', '--count', 3)
        await_that(lambda: "'counter' has stopped handling messages" in self.status(), 'the status says so')
        self.assertIn('has stopped handling messages', run([FULMAR, 'top', '--once', '--dir', self.leader.driver_dir]).stdout)
        metrics = samples(run([FULMAR, 'metrics', '--dir', self.leader.driver_dir]).stdout)
        labels = '{cluster="0",member="0",name="counter",state="stalled"}'
        self.assertEqual(metrics['fulmar_sequencer_application_state', labels], 1)
        replica.child.send_signal(signal.SIGCONT)
        self.assertEqual(gateway.wait(60), 0, gateway.output())
        await_that(lambda: self.source('counter')['state'] == 'running', 'it runs again')

    def test_a_handlers_delay_shows_in_its_part_of_the_latency(self):
        address = f'127.0.0.1:{udp_port()}'
        self.members(1, http=address)
        replica = self.start([PEER, 'slow', 20, '--dir', self.leader.driver_dir, '--members', self.cluster.ingress()])
        replica.await_line('live at index', 30)
        gateway = self.peer('ask', '--count', 0, '--window', 1)
        handling = '{cluster="0",member="0",application="counter",part="handling"'

        def in_metrics():
            metrics = samples(read(f'http://{address}/metrics')[1])
            return metrics.get(('fulmar_sequencer_latency_seconds', handling + ',quantile="0.5"}'), 0)

        def in_view():
            status, text = read(f'http://{address}/api/service')
            view = json.loads(text) if status == 200 else None
            parts = [each['latency']['handling'] for each in (view or {}).get('applications') or [] if each['latency']]
            return parts[0]['p50_ns'] / 1e9 if parts and parts[0] else 0

        def in_history():
            parts = [each['applications']['counter']['handling'] for each in json.loads(read(f'http://{address}/api/latency')[1])]
            return [part['p50_ns'] / 1e9 for part in parts if part]

        # A busy machine adds to the delay, so the first samples may be too long.
        await_that(lambda: 0.016 < in_metrics() < 0.024, 'a median of 20 ms in the metrics', 60, gateway)
        await_that(lambda: sum(0.016 < each < 0.024 for each in in_history()) >= 2, 'such medians in the history', 60, gateway)
        await_that(lambda: 0.016 < in_view() < 0.024, "a median of 20 ms in the service's view", 60, gateway)

    def assert_shown(self, words, metric):
        """The leader's `top` has the words, and its metric is 1."""
        where = ['--dir', self.leader.driver_dir]
        await_that(lambda: words in ' '.join(run([FULMAR, 'top', '--once', '--all', *where]).stdout.split()), words, 30)
        self.assertEqual(samples(run([FULMAR, 'metrics', *where]).stdout)[metric, '{cluster="0",member="0"}'], 1)

    def test_a_leader_that_hears_its_clients_no_more_says_so(self):
        self.members(1, idle='sleep', **{'session-timeout': '2s'})
        replica = self.peer('count', '--replica', 'east')
        replica.await_line('live at index', 30)
        self.assertFalse(self.leader.status()['clients_lost'])
        replica.kill()
        self.assert_shown('its last clients have timed out', 'fulmar_cluster_clients_lost')
        self.assertIn('its ingress address cannot be reached', self.status())
        self.peer('count', '--replica', 'east').await_line('live at index', 30)
        await_that(lambda: not self.leader.status()['clients_lost'], 'the end of the warning')

    def test_a_member_that_holds_an_order_without_its_sequencer_says_so(self):
        self.members(1, idle='sleep')
        self.peer('count', '--replica', 'east').await_line('live at index', 30)
        self.leader.process.stop()
        self.cluster.start(self.leader, sequencer={'enabled': False})
        words = 'its sequencer is not enabled'
        self.assert_shown(words, 'fulmar_sequencer_disabled')
        self.assertIn(words, ' '.join(self.leader.status()['advice']))
        await_that(lambda: words in self.leader.process.output(), "the member's warning")

    def test_a_member_that_has_caught_up_under_load_keeps_no_stream_unread(self):
        self.members(3, idle='sleep')
        self.peer('count', '--replica', 'east').await_line('live at index', 30)
        self.peer('ask', '--count', 0, '--window', 64).await_line('open', 30)
        late = next(member for member in self.cluster.members if member is not self.leader)
        late.process.stop()
        self.assertEqual(self.peer('ask', '--name', 'other', '--count', 100, '--gateways', 2).wait(60), 0)
        self.cluster.start(late)
        self.cluster.await_caught_up(late)

        def catch_up_streams():
            rows = json_lines(run([FULMAR, 'top', '--once', '--json', '--dir', late.driver_dir]).stdout)
            return [row for row in rows if row.get('purpose') == 'log catch-up']
        self.assertTrue(catch_up_streams())
        await_that(lambda: not any(row['backlog'] for row in catch_up_streams()), 'the end of the catch-up stream', 15)

    def test_a_dead_drivers_counters_are_not_exported(self):
        def names():
            return {name for name, _ in samples(self.clients.fulmar('metrics').stdout)}
        self.assertIn('fulmar_sent_bytes_total', names())
        self.clients.kill()
        signs_of_life = {'fulmar_up', 'fulmar_heartbeat_age_seconds'}
        await_that(lambda: time.sleep(1) or names() == signs_of_life, 'only the signs of life', 30)


if __name__ == '__main__':
    main()
