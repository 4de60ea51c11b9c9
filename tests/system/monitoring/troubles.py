"""Each row of the table of troubles shows everywhere and has an alert, and the tool takes its commands as they are printed."""
import json
import os
import re
import shlex
import signal
import socket
import struct
import unittest

from alert_rules import RULES
from harness import FULMAR, await_that, json_lines, main, run
from harness.browser import CHROMIUM, Browser
from harness.metrics import read
from harness.sequencer_rig import SequencerTest

PEER = os.environ['TROUBLE_PEER']
ODD_NAME = "-it's `a` $name {it}"
TABLE = json_lines(run([PEER, f'--name={ODD_NAME}']).stdout)


def top(directory):
    rows = json_lines(run([FULMAR, 'top', '--dir', directory, '--once', '--json']).stdout)
    return {each['name']: each for row in rows for each in row.get('troubles', [])}


def status(directory, verb='cluster'):
    told = json_lines(run([FULMAR, verb, 'status', '--dir', directory, '--json']).stdout)[-1]
    return {each['name']: each for each in told['troubles']}


class Troubles(SequencerTest):
    def await_all(self, look, rows):
        """Some troubles begin only when they have lasted."""
        found = {}
        try:
            await_that(lambda: found.update(look()) or all(row['name'] in found for row in rows), 'all troubles', 30)
        finally:
            self.assertEqual({row['name']: found.get(row['name'], {}).get('severity') for row in rows},
                             {row['name']: row['severity'] for row in rows})
        return found

    @unittest.skipUnless(CHROMIUM, 'chromium is missing; run scripts/setup --checks')
    def test_each_shows_in_top_the_status_the_metrics_and_the_page(self):
        driver = self.driver('-Daeron.client.liveness.timeout=60s', '-Daeron.publication.unblock.timeout=90s', '--http', '0',
                             directory=f'{self.scratch}/ill')
        directory = driver.dir
        peer = self.start([PEER, '--dir', directory])
        await_that(lambda: '\nill\n' in peer.stdout, 'the counters', 60, peer)
        # A member's own page would leave out what this one, which has no leader, says about applications.
        address = driver.await_line('http://').split(' ')[0]
        shown = self.await_all(lambda: top(directory), [row for row in TABLE if row['name'] != 'silent'])
        told = self.await_all(lambda: status(directory), [row for row in TABLE if row['in_status']])
        for verb, troubles in ((['top', '--once', '--all'], shown), (['cluster', 'status'], told)):
            text = run([FULMAR, *verb, '--dir', directory]).stdout
            self.assertEqual([name for name, each in troubles.items() if each['text'] not in text], [], text)
            self.assertNotRegex(text, r'\[\[|\]\]|[{}]')

        browser = Browser()
        self.addCleanup(browser.close)
        browser.open(f'{address}#driver')

        def is_on_page(text):
            """A table shows only its first rows until it is filtered. The filter also finds a row that points to the cause."""
            browser.evaluate(f"at('filter').value = {json.dumps(text)}; draw()")
            return any(text in row or row.endswith('See the cause') for row in browser.texts('tbody tr'))
        await_that(lambda: browser.texts('tbody tr'), 'the tables', 30)
        self.await_all(lambda: {name: each for name, each in shown.items() if is_on_page(each['text'])}, shown.values())
        metrics = read(f'{address}metrics')[1]
        self.assertEqual([row['metric'] for row in TABLE if not re.search(rf'^{row["metric"]}[{{ ]', metrics, re.M)], [])
        self.assertLessEqual(set(shown), set(re.findall(r'^fulmar_troubles\{trouble="(\w+)"', metrics, re.M)))

        peer.child.send_signal(signal.SIGSTOP)
        self.addCleanup(peer.kill)
        self.await_all(lambda: top(directory), [row for row in TABLE if row['name'] == 'silent'])
        await_that(lambda: is_on_page('its process has been silent'), 'the silence on the page', 30)

    def test_each_has_an_alert_on_its_metric(self):
        rules = dict(re.findall(r'- alert: (\w+)\n(.*?)annotations:', RULES, re.S))
        self.assertGreater(len(TABLE), 50)
        for row in TABLE:
            if row['alert'] or row['severity'] != 'notice':
                self.assertRegex(rules[row['alert']], rf'\b{row["metric"]}\b', row['name'])

    def test_the_tool_takes_each_command_of_the_table_and_of_the_alerts(self):
        self.members(1)
        archive = f'{self.scratch}/archive'
        self.start([os.environ['FULMAR_ARCHIVE'], '--dir', archive, '--archive-dir', f'{archive}.d']).await_line('ready in')
        commands = {each for row in TABLE for each in row['commands']}
        commands |= {re.sub(r'\{\{.*?\}\}|\bID\b', '1', each) for each in re.findall(r'`(fulmar [^`]*DRIVER-DIR)`', RULES)}
        self.assertGreater(len(commands), 20)
        for command in sorted(commands):
            line = command.replace('DRIVER-DIR', archive if ' archive ' in command else str(self.leader.driver_dir))
            done = run(['bash', '-c', line.replace('MEMBERS', self.cluster.ingress()).replace('fulmar', shlex.quote(FULMAR), 1)])
            with self.subTest(command):
                # Only the member can know that it has no such member or application.
                self.assertIn(done.returncode, (0, 1), done.output())
                self.assertNotRegex(done.stderr, 'no driver|no member|--help')
                if '$name' in command:
                    self.assertIn(ODD_NAME, done.stderr)

    def test_two_at_once_both_show(self):
        self.members(3)
        self.assertEqual(run([FULMAR, 'cluster', 'suspend', '--dir', self.leader.driver_dir]).returncode, 0)
        next(member for member in self.cluster.members if member is not self.leader).kill()
        both = [row for row in TABLE if row['name'] in ('suspended', 'unreachable')]
        for look in (top, status, lambda directory: status(directory, 'sequencer')):
            self.await_all(lambda: look(self.leader.driver_dir), both)

    def test_a_follower_knows_that_an_application_is_away(self):
        self.members(3)
        replica = self.peer('count', '--replica', 'a')
        await_that(lambda: (self.source('counter') or {}).get('replicas'), 'an open name', 30, replica)
        replica.stop()
        follower = next(member for member in self.cluster.members if member is not self.leader)
        for look in (top, lambda directory: status(directory, 'sequencer')):
            self.assertEqual(await_that(lambda: look(follower.driver_dir).get('away'), 'the trouble')['subject'], 'counter')

    def test_a_stopped_backup_and_a_last_replica_put_the_service_at_risk(self):
        self.members(1, **{'serve-backups': True})
        directory = self.leader.driver_dir
        copy = [FULMAR, 'backup', 'run', f'{self.scratch}/saved', '--members', self.cluster.ingress(), '--dir', self.clients.dir]
        backup = self.start(copy)
        replicas = [self.peer('count', '--replica', name) for name in 'abc']

        def service():
            return json.loads(run([FULMAR, 'status', '--json', '--dir', directory]).stdout)
        await_that(lambda: [each['live'] for each in service()['applications']] == [3], 'three replicas', 30)
        await_that(lambda: service()['backups'], 'a claim', 30, backup)
        self.assertEqual(service()['verdict']['state'], 'ok')
        # A backup that is stopped in order makes a last report.
        for process in (backup, *replicas[1:]):
            process.stop()
        await_that(lambda: {'last_replica', 'backup_silent'} <= top(directory).keys(), 'both troubles', 60)
        verdict = service()['verdict']
        self.assertEqual([each['name'] for each in (verdict['cause'], *verdict['others'])], ['last_replica', 'backup_silent'])
        self.start(copy)
        self.peer('count', '--replica', 'b')
        await_that(lambda: service()['verdict']['state'] == 'ok' and not top(directory), 'their end', 30)

    def test_a_member_tells_what_the_paths_do_to_its_driver(self):
        self.members(1)
        for name, words in (('window_limited', '212992 bytes.*`sysctl -w net.core.rmem_max=4194304`'),
                            ('packets_too_long', 'MTU of 8192 bytes.*`mtu-length`'),
                            ('lossy_path', 'loses 20 %.*`congestion-control=static`')):
            peer = self.start([PEER, '--dir', self.leader.driver_dir, '--only', name])
            self.assertRegex(await_that(lambda: status(self.leader.driver_dir).get(name), name, 30, peer)['text'], words)
            peer.stop()
            await_that(lambda: name not in status(self.leader.driver_dir), 'its end', 30)

    def test_a_member_tells_when_its_sessions_and_its_feed_are_full(self):
        self.members(1, **{'max-sessions': 1})
        directory = self.leader.driver_dir
        self.assertFalse({'sessions_full', 'feed_full'} & status(directory).keys())
        replica = self.peer('count', '--replica', 'a')
        trouble = await_that(lambda: status(directory).get('sessions_full'), 'the limit', 30, replica)
        self.assertIn('limit of 1 sessions', trouble['text'])
        refused = run([FULMAR, 'sequencer', 'halt', 'counter', '--members', self.cluster.ingress()])
        self.assertIn('has no `admins`', refused.stderr)  # An operator still gets a session.
        host, port = self.cluster.ingress().partition('=')[2].rsplit(':', 1)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as readers:
            def ask_for_the_feed():
                for reader in range(257):
                    setup_request = struct.pack('<iBBHiiiiiq', 36, 0, 0x80, 3, 0, 0, 0, 0, 0, reader)
                    readers.sendto(setup_request, (host, int(port) + 4))
                return status(directory).get('feed_full')
            self.assertIn('Reads::kInbox', await_that(ask_for_the_feed, 'a full feed', 30)['text'])

    def test_top_begins_with_the_cause_and_keeps_the_other_troubles(self):
        self.members(3)
        self.assertEqual(run([FULMAR, 'cluster', 'suspend', '--dir', self.leader.driver_dir]).returncode, 0)
        await_that(lambda: len({member.status()['position'] for member in self.cluster.members}) == 1, 'equal logs', 30)
        next(member for member in self.cluster.members if member is not self.leader).process.stop()
        words = [FULMAR, 'top', '--dir', self.leader.driver_dir, '--once']
        await_that(lambda: re.match(r'Stopped for .*: the cluster is suspended: .*\n(.*\n)+.*it is suspended.*; the next failure',
                                    run([*words, '--all']).stdout), 'the cause, and two troubles in one row', 30)
        await_that(lambda: re.match(r'Stopped .*\nalso: member (\d) cannot be reached.* \[1\]\n(.*\n)+\1 .*see \[1\]\n',
                                    run(words).stdout), 'a row that points to the other trouble', 30)

    def test_a_follower_knows_what_becomes_of_inputs(self):
        self.members(3, sequencer={'enabled': True, 'away-max': '200ms'})
        follower, other = (member for member in self.cluster.members if member is not self.leader)

        def await_inputs(word):
            await_that(lambda: json.loads(self.status(follower, '--json'))['inputs'] == word, word, 30)
        replica = self.peer('count', '--replica', 'a')
        replica.await_line('live at index', 30)
        self.assertEqual(self.peer('ask', '--count', 1).wait(60), 0)
        await_inputs('taken')
        replica.stop()
        await_inputs('refused')
        usual_place = f'/dev/shm/fulmar-member-{os.getpid()}'
        os.symlink(follower.driver_dir, usual_place)
        self.addCleanup(os.remove, usual_place)
        # A replica advises its commands in this form. The members have no admins.
        self.assert_done(run([FULMAR, 'sequencer', 'halt', 'counter', '--members', self.cluster.ingress()]))
        await_inputs('taken')
        other.kill()
        self.leader.kill()
        await_inputs('unknown')


if __name__ == '__main__':
    main()
