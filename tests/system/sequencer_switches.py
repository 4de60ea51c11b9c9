"""Switches of versions, skips and optional applications, with an operator's mistakes and the faults of replicas."""
import json
import os
import pathlib
import signal
import tarfile

from harness import FULMAR, await_that, main, run
from harness.sequencer_rig import PEER, SequencerTest

RESTART = 75
SAMPLE = pathlib.Path(__file__).parent.parent / 'golden/rules/member.tar.xz'
SMALL = {'log-term-length': '256k', 'segment-length': '256k'}


class Switches(SequencerTest):
    def live(self, build, name, *args):
        replica = self.begin(build, name, *args)
        replica.await_line('live at index', 30)
        return replica

    def begin(self, build, name, *args):
        return self.start([PEER, 'build', build, '--dir', self.clients.dir, '--members', self.cluster.ingress(),
                           '--replica', name, *args])

    def waiting(self, build, name, *args):
        replica = self.begin(build, name, *args)
        await_that(lambda: 'waits for `fulmar sequencer switch' in replica.stderr, 'it waits', 30, replica)
        return replica

    def words(self, *words):
        return [FULMAR, *words, '--dir', self.leader.driver_dir]

    def do(self, *words):
        done = run(self.words(*words))
        self.assertEqual(done.returncode, 0, done.output())
        return done.stdout

    def switch(self, version, *args):
        return json.loads(self.do('sequencer', 'switch', 'counter', '--to', version, '--json', '--timeout', 60, *args))['way']

    def refused(self, why, verb, *args):
        self.assert_refused(run(self.words('sequencer', verb, 'counter', '--timeout', 1, *args)), 1, why)

    def ask(self):
        """Returns the count and the version in the answer to one message."""
        told = pathlib.Path(self.scratch, 'told')
        gateway = self.peer('ask', '--count', 1, '--told', told)
        self.assertEqual(gateway.wait(60), 0, gateway.output())
        return ' '.join(told.read_text().split()[-2:])

    def back_up(self):
        backup = f'{self.scratch}/backup'
        self.do('backup', 'run', backup, '--once', '--members', self.cluster.ingress())
        return backup

    def replay(self, build, directory):
        outcome = json.loads(run([PEER, 'build', build, '--replay', directory, '--tool', FULMAR]).stdout)
        return outcome['verdict'], outcome['outputs']

    def skip(self, build, count):
        """The last of these messages kills both replicas."""
        replicas = [self.live(build, name) for name in 'ab']
        gateway = self.peer('ask', '--count', count, '--window', 1)
        self.assertEqual([replica.wait() for replica in replicas], [1, 1])
        index = self.source('counter')['stopped_at']
        self.assertIn(f'`fulmar sequencer skip counter {index} --members {self.cluster.ingress()}`', replicas[0].stderr)
        self.assertIn(f'skip counter {index}', self.status())
        await_that(lambda: f'name="counter"}} {index}' in ''.join(
            line for line in self.do('metrics').splitlines() if 'stopped_at_index{' in line), 'the metric')
        self.refused('has handled', 'skip', index - 2)
        self.refused('has told this leader', 'skip', index + 100)
        for _ in range(2):
            self.do('sequencer', 'skip', 'counter', index)
        replica = self.live(build, 'later')
        self.assertEqual((gateway.wait(), json.loads(gateway.stdout.split()[-1])['wrong']), (0, 0))
        return replica

    def test_a_skip_holds_for_later_replicas_and_for_replays(self):
        self.members()
        self.skip('1,1,0,3', 3).stop()
        self.live('1,1', 'corrected')
        self.assertEqual(self.ask(), '4 v1')
        for directory in (self.leader.dir, self.back_up()):
            for build in ('1,1,0,3', '1,1'):
                self.assertEqual(self.replay(build, directory), ('equal', 4))

    def test_a_message_that_was_answered_is_not_skipped_even_by_a_new_leader(self):
        self.members()
        right = self.live('1,1', 'right')
        self.ask()
        right.stop()
        self.leader.kill()
        self.cluster.start(self.leader)
        self.cluster.leader()
        wrong = self.begin('1,1,0,1', 'wrong')
        self.assertEqual(wrong.wait(), 1)
        self.refused('has handled', 'skip', wrong.stderr.split('skip counter ')[1].split()[0])

    def test_a_canary_that_throws_is_shown_and_stops_nothing(self):
        self.members()
        self.live('1,1', 'right')
        canary = self.live('1,1,0,1', 'wrong', '--canary')
        self.assertEqual((self.ask(), canary.wait()), ('1 v1', 1))
        counter = self.source('counter')
        index = counter['canaries'][0]['threw_at']
        self.assertIn(f'index {index}', canary.stderr)
        self.assertIn(f'it threw at index {index} and has ended', self.status())
        self.assertEqual((counter['state'], counter['standbys'], bool(counter['stopped_at'])), ('running', [], False))
        await_that(lambda: 'name="counter"} 1' in ''.join(
            line for line in self.do('metrics').splitlines() if 'canary_differences{' in line), 'the metric')
        self.assertRegex(run([FULMAR, 'top', '--once', '--dir', self.leader.driver_dir]).stdout, r'(?m)^counter +0 +0 +1 *$')
        self.live('1,1', 'corrected', '--canary')
        self.assertEqual([each['name'] for each in self.source('counter')['canaries']], ['corrected'])

    def test_in_place_and_back(self):
        self.members()
        old = self.live('1,1', 'old')
        self.refused('no replica', 'switch', '--to', 2)
        both = self.live('1,2', 'both')
        self.assertEqual(self.ask(), '1 v1')
        self.refused("'old' cannot act as version 2", 'switch', '--to', 2)
        old.stop()
        self.assertEqual((self.switch(2, '--dry-run'), self.ask()), ('in place', '2 v1'))
        self.assertEqual((self.switch(2), self.ask(), self.switch(2)), ('in place', '3 v2', 'already active'))
        # It cannot replay version 1, so the leader has a snapshot taken for it.
        self.live('2,2', 'new').stop()
        self.assertEqual((self.switch(1), self.ask(), both.poll()), ('in place', '4 v1', None))
        for directory in (self.leader.dir, self.back_up()):
            self.assertEqual(self.replay('1,2', directory), ('equal', 4))
        self.assertEqual(self.replay('1,1', self.leader.dir)[0], 'different')
        for flags, expected in (((), ('equal', [1, 2])), (('--as', 2), ('different', [2])), (('--as', 3), ('unknown', []))):
            outcome = json.loads(run([PEER, 'build', '1,2', '--replay', self.leader.dir, '--tool', FULMAR, *flags]).stdout)
            self.assertEqual((outcome['verdict'], outcome['versions']), expected)
        # A canary gets a snapshot from after the last switch, too.
        self.live('1,2', 'canary', '--canary')

    def test_an_inactive_version_neither_writes_nor_holds(self):
        self.members()
        old = self.live('1,1', 'old')
        others = [self.live('2,2', name, '--no-await-switch') for name in 'ab']
        self.assertEqual(self.ask(), '1 v1')
        await_that(lambda: self.status().count('differs from the active version at') == 2, 'both are named')
        self.assertEqual((self.ask(), self.source('counter')['state']), ('2 v1', 'running'))
        self.refused('--no-await-switch', 'switch', '--to', 2)
        self.waiting('2,2', 'c')
        self.assertEqual((self.switch(2), self.ask()), ('by hand-over', '3 v2'))
        self.assertEqual([each.wait() for each in (old, *others)], [RESTART] * 3)

    def hold_hand_over(self, seconds=60):
        """Returns the command, and an incoming replica that stands still in its load_snapshot."""
        new = self.waiting('7,7', 'slow', '--no-check-snapshots')  # The trial of a check would stand still too.
        command = self.start(self.words('sequencer', 'switch', 'counter', '--to', 7, '--timeout', seconds))
        await_that(lambda: ') T ' in pathlib.Path(f'/proc/{new.pid}/stat').read_text(), 'it stops', 30, new)
        return command, new

    def test_a_halt_cancels_a_hand_over_and_holds(self):
        self.members()
        self.live('1,1', 'old')
        self.ask()
        command, new = self.hold_hand_over()
        self.do('sequencer', 'halt', 'counter')
        self.assertEqual(command.wait(), 1)
        self.assertIn('has halted', command.stderr)
        os.kill(new.pid, signal.SIGCONT)
        self.assertEqual((new.wait(), self.source('counter')['state']), (RESTART, 'halted'))

    def test_incoming_replicas_with_different_states_cancel_a_hand_over(self):
        self.members()
        self.live('1,1', 'old')
        self.ask()
        for name in 'ab':
            self.waiting('8,8,100', name)  # The second one is ready long before the first has sent so much.
        self.assert_refused(run(self.words('sequencer', 'switch', 'counter', '--to', 8, '--json', '--timeout', 60), 60),
                            1, 'different states')
        self.assertEqual(self.ask(), '2 v1')

    def test_an_exception_in_on_version_fails_the_command(self):
        self.members()
        old = self.live('1,1', 'old')
        self.ask()
        self.waiting('5,6', 'incoming')
        words = self.words('sequencer', 'switch', 'counter', '--to', 6, '--json')
        self.assert_refused(run(words), 1, 'cannot be converted')
        both = self.live('1,6', 'both')
        old.stop()
        self.assert_refused(run(words), 1, 'the switch is logged, but version 6')
        self.assertEqual(both.wait(), 1)
        await_that(lambda: 'sequencer switch counter --to 1' in self.status(), 'the status names the way back')
        self.assertIn(f"ended at index {self.source('counter')['stopped_at']}: on_version", both.stderr)
        self.refused('outside on_message', 'skip', self.source('counter')['stopped_at'])
        self.assertEqual(self.switch(1), 'by undoing the last switch')
        self.live('1,6', 'both')
        self.assertEqual(self.ask(), '2 v1')

    def test_a_version_that_has_not_differed_takes_over_without_a_switch(self):
        self.members()
        old = self.live('1,1', 'old')
        self.live('2,2', 'new', '--no-await-switch')
        old.stop()
        self.assertEqual((self.ask(), self.source('counter')['active_version']), ('1 v2', 2))

    def test_hand_overs_that_fail_leave_the_service_running_and_a_restore_keeps_the_version(self):
        self.members()
        old = self.live('1,1', 'old')
        self.ask()
        self.refused('no open hand-over', 'switch', '--cancel')
        unable = self.waiting('3,3', 'unable')
        self.assert_refused(run(self.words('sequencer', 'switch', 'counter', '--to', 3, '--json')), 1, 'the layout is unknown')
        self.assertEqual((unable.wait(), self.ask()), (1, '2 v1'))

        self.waiting('2,2', 'dead').kill()
        self.refused('no replica', 'switch', '--to', 2, '--json')
        late, slow = self.hold_hand_over(3)
        slow.kill()
        self.assertEqual(late.wait(), 1)
        self.assertIn('version 7 was not ready in time', late.stderr)
        first, slow = self.hold_hand_over()
        self.assertEqual(self.source('counter')['handing_over_to'], 7)
        self.refused('is handing over', 'switch', '--to', 2)
        self.do('sequencer', 'switch', 'counter', '--cancel')
        self.assertEqual((first.wait(), self.ask()), (1, '3 v1'))
        slow.kill()

        new = self.waiting('4,4', 'new')
        self.assertEqual((self.switch(4), old.wait(), self.ask()), ('by hand-over', RESTART, '4 v4'))
        old = self.waiting('1,1', 'old')
        self.assert_refused(run(self.words('sequencer', 'switch', 'counter', '--to', 1, '--json')), 1, 'an older layout')
        self.assertEqual(self.ask(), '5 v4')
        backup = self.back_up()
        self.assertEqual(self.replay('4,4', backup), ('equal', 2))

        for process in (old, new, self.leader):
            process.kill()
        name = os.path.basename(self.leader.dir)
        self.members(fill=lambda into: run([FULMAR, 'backup', 'restore', backup, '--to', 'end', '--member', f'0={into}/{name}']))
        self.waiting('1,1', 'old')
        self.live('4,4', 'new')
        self.assertEqual(self.ask(), '6 v4')

    def test_nobody_waits_for_an_optional_application(self):
        self.members(sequencer={'enabled': True, 'away-max': '100ms'})
        replica = self.live('1,1', 'a', '--optional')
        self.ask()
        replica.stop()
        await_that(lambda: self.source('counter')['state'] == 'away', 'it is away')
        gateway = self.peer('ask', '--count', 5)
        gateway.await_line('"sequenced":5,"answered":0,"wrong":0')
        self.live('1,1', 'a')
        self.assertEqual(gateway.wait(), 0)
        await_that(lambda: not self.source('counter')['optional'], 'it is required again')

    def test_a_standby_whose_output_nobody_has_compared_lets_the_writer_hand_over(self):
        self.members(**{'session-timeout': '60s'})
        writer = self.live('1,1', 'writer')
        self.live('1,1', 'standby', '--standby')
        self.waiting('2,2', 'new')
        os.kill(writer.pid, signal.SIGSTOP)
        self.peer('ask', '--count', 1).await_line('open', 30)
        await_that(lambda: self.source('asker')['sequence'] == 1, 'an input without an answer', 30)
        early = run(self.words('sequencer', 'switch', 'counter', '--to', 2, '--timeout', 1))
        self.assertEqual(early.returncode, 1, early.output())
        os.kill(writer.pid, signal.SIGCONT)
        self.switch(2)

    def write_sample(self):
        """Is run by name, as tests/golden/README.md says."""
        self.members(**SMALL)
        self.skip('1,2,0,2', 2)
        self.switch(2)
        self.ask()
        self.do('cluster', 'snapshot')
        await_that(lambda: self.leader.status()['snapshot'] > 0, "the member's snapshot", 30)
        self.waiting('5,5', 'new')
        self.switch(5)
        self.ask()
        self.leader.kill()
        SAMPLE.parent.mkdir(exist_ok=True)
        with tarfile.open(SAMPLE, 'w:xz') as sample:
            sample.add(self.leader.dir, os.path.basename(self.leader.dir))

    def test_the_stored_sample(self):
        with tarfile.open(SAMPLE) as sample:
            self.members(fill=sample.extractall, **SMALL)
        changes = self.source('counter')['changes']
        self.assertEqual([change['text'].split()[0] for change in changes], ['skips', 'switches', 'has'])
        self.live('5,5', 'new')
        self.assertEqual(self.ask(), '5 v5')


if __name__ == '__main__':
    main()
