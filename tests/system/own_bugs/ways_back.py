"""The ways out of a version that fails: undoing its switch, and switching where it is parked."""
import json
import os
import signal

from harness import FULMAR, await_that, main, run
from harness.book_rig import BOOK, BookTest

RESTART = 75
UNDOING = 'by undoing the last switch'


class WaysBack(BookTest):
    def serve(self, *args, **build):
        """Starts a cluster whose first replica has answered one request."""
        self.members(sequencer={'away-max': '120s'})
        replica = self.live('first', *args, **build)
        self.desk = self.gateway()
        self.assertEqual(self.desk.ask(5), 'position 5')
        return replica

    def switch(self, version):
        return json.loads(self.do('switch', 'book', '--to', version, '--json', '--timeout', 60))['way']

    def refused(self, version, why):
        self.assert_refused(self.tool('switch', 'book', '--to', version, '--json', '--timeout', 60), 1, why)

    def hand_over(self, old, *args, **build):
        new = self.waiting('new', *args, version=2, **build)
        self.assertEqual((self.switch(2), old.wait()), ('by hand-over', RESTART))
        return new

    def parked(self, *args, **build):
        replica = self.begin('parked', *args, **build)
        self.await_error(replica, 'is parked')
        return replica

    def poison(self, replica):
        """The replica throws in the middle of a batch, which adds 3. Returns the batch's last request."""
        last = self.desk.post(1, 'odd', 2)
        self.assertEqual(replica.wait(), 1)
        return last

    def assert_position(self, position):
        self.assertEqual(self.desk.ask(0), f'position {position}')
        answered = [each.sequence for each in self.desk.news() if each.kind == 'answered']
        self.assertEqual(answered, list(range(1, len(self.desk.requests) + 1)))

    def await_advice(self, version):
        await_that(lambda: any(f'sequencer switch book --to {version}' in str(each) for each in self.troubles().values()),
                   'the remedy names the way back', 30)

    def restart_member(self):
        """The member has only its snapshot to tell what was written."""
        self.assertEqual(run([FULMAR, 'cluster', 'snapshot', '--dir', self.leader.driver_dir]).returncode, 0)
        await_that(lambda: self.leader.status()['snapshot'] > 0, "the member's snapshot", 30)
        self.leader.kill()
        self.cluster.start(self.leader)
        self.cluster.leader()

    def back_up(self):
        backup = f'{self.scratch}/backup'
        done = run([FULMAR, 'backup', 'run', backup, '--once', *self.place()], 90)
        self.assertEqual(done.returncode, 0, done.output())
        return backup

    def assert_replays(self, directory, version, oldest=0, bug=''):
        done = run(['env', f'VERSION={version}', f'OLDEST={oldest}', f'BUG={bug}',
                    BOOK, '--replay', directory, '--tool', FULMAR], 90)
        outcome = json.loads(done.stdout)
        self.assertEqual((outcome['verdict'], outcome['versions']), ('equal', list(range(oldest or version, version + 1))))

    def assert_restores(self, position, version, *running):
        backup = self.back_up()
        self.assert_replays(backup, version)
        for process in (*running, self.desk, self.leader):
            process.kill()
        name = os.path.basename(self.leader.dir)
        self.members(fill=lambda into: run([FULMAR, 'backup', 'restore', backup, '--to', 'end', '--member', f'0={into}/{name}']))
        self.live('restored', version=version)
        self.assertEqual(self.gateway('later').ask(0), f'position {position}')

    def test_a_version_that_throws_at_once_is_left_and_corrected(self):
        folder = ('--snapshots', f'{self.scratch}/folder')
        new = self.hand_over(self.serve(), *folder, bug='throws-always')
        new.await_line('live at index')
        self.do('snapshot', 'book')
        self.poison(new)
        self.parked(*folder, version=2, bug='throws-always')
        back = self.waiting('back')
        self.await_advice(1)
        self.assertIn('effects outside the order are not undone', self.do('switch', 'book', '--to', 1))
        self.assert_position(8)
        self.assertEqual(self.switch(1), 'already active')
        exported = run([FULMAR, 'sequencer', 'log', '--member-dir', self.leader.dir]).stdout
        self.assertIn('goes back from version 2 to 1', exported)
        self.assert_replays(self.leader.dir, 1)
        self.hand_over(back, *folder, '--build', 'corrected')
        self.assert_position(8)

    def test_no_skip_is_advised_while_the_way_back_only_lacks_a_parked_replica(self):
        new = self.hand_over(self.serve(), bug='throws')
        self.assert_position(5)
        self.waiting('back')
        self.poison(new)
        await_that(lambda: 'start a replica again' in self.await_trouble('throws')['text'], 'the advice to start one')
        self.parked(version=2, bug='throws')
        self.await_advice(1)

    def test_the_status_names_the_build_that_can_replay_a_switch(self):
        self.serve().stop()
        both = self.live('both', version=2, oldest=1)
        self.assertEqual(self.switch(2), 'in place')
        self.assert_position(5)
        both.kill()
        alone = self.begin('alone', version=2)
        await_that(lambda: 'ran during its last switch' in str(self.troubles()), 'the advice', 30)
        self.live('both', version=2, oldest=1)
        alone.await_line('live at index')

    def test_a_waiting_version_is_advised_before_a_skip(self):
        self.poison(self.serve(bug='throws'))
        self.waiting('new', version=2)
        self.parked(bug='throws')
        self.await_advice(2)

    def test_deaths_in_take_older_snapshot_cancel_only_the_hand_over(self):
        build = {'version': 2, 'bug': 'aborts-older'}
        first = self.serve(**build)
        self.waiting('old')
        switch = self.start([FULMAR, 'sequencer', 'switch', 'book', '--to', 1, '--timeout', 60, '--dir', self.leader.driver_dir])
        self.assertLess(first.wait(), 0)
        self.assertLess(self.begin('first', **build).wait(), 0)
        self.live('first', **build)
        self.assertEqual(switch.wait(), 1)
        self.assertIn('take_older_snapshot', switch.stderr)
        self.assert_position(5)
        self.do('snapshot', 'book')

    def test_inherited_outputs_do_not_count_even_for_a_new_leader(self):
        writer = self.serve(bug='slow')
        standby = self.live('standby', '--standby')
        new = self.waiting('new', version=2)
        # The writer is still far from its last answer when the hand-over begins.
        for amount in [0] * 100 + [1]:
            last = self.desk.post(amount)
            self.desk.index(last)
        switch = self.start([FULMAR, 'sequencer', 'switch', 'book', '--to', 2, '--timeout', 60, '--dir', self.leader.driver_dir])
        await_that(lambda: 'begins to hand over' in run([FULMAR, 'cluster', 'log', self.leader.dir]).stdout, 'the hand-over', 30)
        writer.kill()
        self.assertEqual((switch.wait(), standby.wait()), (0, RESTART), switch.output())
        self.assertEqual(self.desk.answer(last), 'position 6')
        new.stop()
        back = self.waiting('back')
        self.await_advice(1)
        back.stop()
        self.restart_member()
        self.assertEqual(self.begin('new', version=2, bug='throws-load').wait(), 1)
        self.refused(1, 'start the build that ran before')
        back = self.waiting('back')
        self.await_advice(1)
        self.assertEqual(self.switch(1), UNDOING)
        self.desk = self.gateway('again')
        self.assert_position(6)
        self.assert_restores(6, 1, back)

    def test_a_version_that_has_written_is_left_only_where_it_is_parked(self):
        new = self.hand_over(self.serve(), bug='throws')
        self.assert_position(5)
        self.poison(new)
        back = self.waiting('back')
        self.refused(1, 'so that it parks')
        parked = self.parked(version=2, bug='throws')
        self.await_advice(1)
        self.assertEqual((self.switch(1), parked.wait()), ('by hand-over', RESTART))
        self.assert_position(8)
        back.stop()
        later = self.live('later')
        self.assert_position(8)
        self.assert_restores(8, 1, later)

    def test_hand_overs_fail_at_one_parked_place_until_a_build_is_right(self):
        self.poison(self.serve(bug='throws'))
        parked = self.parked(bug='throws')
        for bug in ('throws-load', 'throws'):
            wrong = self.waiting('wrong', '--build', bug, version=2, bug=bug)
            self.refused(2, 'bad request')
            wrong.wait()
        new = self.hand_over(parked)
        self.assert_position(8)
        self.assert_restores(8, 2, new)

    def test_a_new_leader_cancels_the_hand_over_and_the_replica_stays_parked(self):
        self.poison(self.serve(bug='throws'))
        parked = self.parked(bug='throws')
        slow = self.waiting('slow', '--build', 'slow', version=2, bug='hangs-load')
        command = self.start([FULMAR, 'sequencer', 'switch', 'book', '--to', 2, '--timeout', 60, '--dir', self.leader.driver_dir])
        await_that(lambda: self.source('book')['handing_over_to'], 'the hand-over begins', 30)
        for process in (command, slow):
            process.kill()
        self.restart_member()
        await_that(lambda: not self.source('book')['handing_over_to'], 'the end of that hand-over', 30)
        self.hand_over(parked)
        self.assertEqual(self.gateway('later').ask(0), 'position 8')

    def test_a_hand_over_follows_a_skip_whose_entry_lies_beyond_it(self):
        first = self.serve(bug='throws')
        os.kill(first.pid, signal.SIGSTOP)
        indexes = [self.desk.index(self.desk.post('odd')) for _ in range(2)]
        os.kill(first.pid, signal.SIGCONT)
        self.assertEqual(first.wait(), 1)
        self.do('skip', 'book', indexes[0])
        self.assertEqual(self.begin('again', bug='throws').wait(), 1)
        self.hand_over(self.parked(bug='throws')).stop()
        self.live('later', version=2)
        self.assert_position(5)
        self.assertEqual([self.desk.answer(number).split()[0] for number in (2, 3)], ['skipped', 'rejected'])

    def test_a_parked_build_of_both_versions_switches_in_place(self):
        build = {'version': 2, 'oldest': 1, 'bug': 'throws-v1'}
        self.poison(self.serve(**build))
        parked = self.parked(**build)
        self.assertEqual(self.switch(2), 'in place')
        self.assert_position(8)
        parked.stop()
        self.live('later', **build)
        self.assert_position(8)
        self.assert_replays(self.leader.dir, 2, 1, 'throws-v1')
        self.live('only', version=2)

    def test_a_switch_in_place_is_undone(self):
        build = {'version': 2, 'oldest': 1, 'bug': 'throws-v2'}
        both = self.serve(**build)
        self.assertEqual(self.switch(2), 'in place')
        self.poison(both)
        parked = self.parked(**build)
        self.assertEqual((self.switch(1), parked.wait()), (UNDOING, RESTART))
        self.live('later', **build)
        self.assert_position(8)

    def test_a_replica_parks_before_on_version_where_it_was_parked(self):
        build = {'version': 2, 'oldest': 1, 'bug': 'unswitchable'}
        self.poison(self.serve(**build))
        parked = self.parked(**build)
        self.tool('switch', 'book', '--to', 2, '--timeout', 60)
        self.assertEqual(parked.wait(), 1)
        parked = self.parked(**build)
        self.await_advice(1)
        self.assertEqual((self.switch(1), parked.wait()), (UNDOING, RESTART))
        self.live('corrected', '--build', 'corrected')
        self.assert_position(8)

    def test_a_restore_brings_the_snapshot_for_the_way_back(self):
        first = self.serve()
        self.do('snapshot', 'book')
        self.hand_over(first).await_line('live at index')
        into = f'{self.scratch}/restored'
        done = run([FULMAR, 'backup', 'restore', self.back_up(), '--to', 'end', '--member', f'0={into}', '--json'], 90)
        self.assertEqual({each['version'] for each in json.loads(done.stdout)['snapshots']}, {1, 2})

    def test_nobody_switches_before_a_message_that_was_answered(self):
        right = self.serve()
        self.desk.ask('odd')
        right.stop()
        self.restart_member()
        self.assertEqual(self.begin('wrong', bug='throws').wait(), 1)
        self.parked(bug='throws')
        self.waiting('new', version=2)
        self.refused(2, 'an output has passed')


if __name__ == '__main__':
    main()
