"""A damaged state neither replaces the sound one in silence, nor is it all that is left."""
import json
import os
import re

from harness import FULMAR, await_that, main, run
from harness.book_rig import BOOK, BookTest

RESTART = 75


class DamagedStates(BookTest):
    def serve(self, names='a', *args, members=1, sequencer=None, **build):
        self.members(members, sequencer={'away-max': '120s', **(sequencer or {})})
        replicas = [self.live(name, *args, **build) for name in names]
        self.desk = self.gateway()
        self.assertEqual(self.desk.ask(5), 'position 5')
        return replicas

    def kept(self):
        return sorted(map(int, re.findall(r'at index (\d+): version', self.do('status'))))

    def await_advice(self, words):
        return await_that(lambda: next((each['text'] for each in self.troubles().values() if words in each['text']), None),
                          f'advice with {words!r}', 30)

    def accept_against_a_drifter(self):
        sound, = self.serve()
        self.desk.ask('odd', 'state')
        faulty = self.live('x', bug='drifts')
        self.await_trouble('snapshots_disputed')
        self.do('continue', 'book')
        faulty.finish()
        return sound

    def test_a_writer_that_has_yielded_diverges_again(self):
        sound = self.accept_against_a_drifter()
        faulty = self.live('x', bug='drifts')
        self.await_trouble('snapshots_disputed', 20)  # A comparison by time would come later.
        self.do('continue', 'book')
        self.tool('snapshot')
        faulty.finish()
        sound.finish()
        self.live('a')
        self.assertEqual(self.desk.ask('state'), 'position 5 timers 0 drift 0')

    def test_a_standby_that_has_yielded_supplies_no_snapshot(self):
        self.accept_against_a_drifter()
        self.live('s', '--standby', bug='drifts')
        await_that(lambda: self.source('book')['standbys'], 'the standby', 30)
        self.assert_refused(self.tool('snapshot', 'book', 's'), 1, 'other answers')
        self.assertEqual(self.kept(), [])

    def test_a_drifted_standby_does_not_hand_over_while_the_writer_catches_up(self):
        writer, = self.serve()
        self.live('s', '--standby', bug='drifts')
        self.waiting('new', version=2)
        self.desk.ask(*[1] * 70, 'odd')  # The slow writer is silent throughout this batch.
        writer.finish()
        self.begin('a', bug='slow').await_line('handling')
        self.assert_refused(self.tool('switch', 'book', '--to', 2, '--json', '--timeout', 60), 1, 'no state has a majority')

    def test_a_drifted_snapshot_raises_the_alarm_and_goes_under_the_next_leader(self):
        self.serve('ab', members=3, sequencer={'on-divergence': 'continue'}, bug='drifts')
        self.do('snapshot', 'book', 'b')
        undisputed = await_that(self.kept, 'a snapshot')
        self.desk.ask('odd')
        self.tool('snapshot', 'book', 'a')
        self.await_trouble('snapshots_disputed', 20)
        self.leader.kill()
        self.leader = self.cluster.leader(self.leader)
        self.desk.ask(0)
        self.do('continue', 'book')
        await_that(lambda: self.kept() == undisputed, 'only the undisputed snapshot', 30)

    def test_a_replica_that_returns_is_compared_with_the_writer_of_a_drifted_snapshot(self):
        sound, = self.serve()
        self.live('x', bug='drifts')
        self.do('snapshot', 'book')
        await_that(self.kept, 'a snapshot')
        self.desk.ask(0)  # The replicas have compared that snapshot now.
        sound.finish()
        odd = self.desk.post('odd')
        self.desk.answer(odd)
        self.do('snapshot', 'book')
        await_that(lambda: self.kept()[-1] >= self.desk.index(odd), 'the drifted snapshot')
        self.begin('a')
        self.await_trouble('snapshots_disputed', 10)  # A comparison by time would come later.

    def test_a_replica_that_returns_passes_over_the_drifted_snapshot_of_the_only_taker(self):
        sound, = self.serve()
        self.live('x', bug='drifts')
        self.desk.ask(0)
        self.do('snapshot', 'book', 'x')
        self.desk.ask(0)
        sound.finish()
        self.desk.ask('odd')
        self.do('snapshot', 'book', 'x')
        self.begin('a')
        self.await_trouble('snapshots_disputed', 10)

    def test_a_replay_tries_the_migration(self):
        def replay(bug, *flags):
            told = json.loads(run(['env', 'VERSION=2', f'BUG={bug}', BOOK, '--replay', self.leader.dir, '--tool', FULMAR, *flags],
                                  90).stdout)
            return told['verdict'], told['migration'].split(':')[0]
        self.serve()
        self.assertEqual(replay('migrates'), ('equal', 'not compared'))
        self.do('snapshot')
        self.desk.ask(1)
        self.assertEqual(replay(''), ('equal', 'equal'))
        self.assertEqual(replay('migrates'), ('different', 'different'))
        self.assertEqual(replay('migrates', '--no-check-snapshots'), ('equal', 'not compared'))

    def migrate(self):
        new = self.waiting('new', version=2, bug='migrates')
        for flags in (['--dry-run'], []):
            self.assertIn('--replay', self.do('switch', 'book', '--to', 2, '--timeout', 60, *flags))
        new.await_line('live at index')
        return new

    def test_a_live_version_that_has_not_written_is_undone(self):
        self.serve()
        new = self.migrate()
        self.waiting('back')
        self.assertIn('by undoing', self.do('switch', 'book', '--to', 1, '--timeout', 60))
        self.assertEqual((new.wait(), self.desk.ask(0)), (RESTART, 'position 5'))

    def test_a_restore_brings_back_the_state_from_before_a_hand_over(self):
        self.serve()
        new = self.migrate()
        self.assertEqual(self.desk.ask(1), 'position 1')
        backup, name = f'{self.scratch}/backup', os.path.basename(self.leader.dir)
        self.assertEqual(run([FULMAR, 'backup', 'run', backup, '--once', *self.place()], 90).returncode, 0)
        status = self.do('status')
        self.assertIn('former version 1', status)
        index = re.search(r'has handed over .* after index (\d+)', status)[1]
        for process in (new, self.desk, self.leader):
            process.kill()
        self.members(fill=lambda into: run([FULMAR, 'backup', 'restore', backup, '--to', index, '--member', f'0={into}/{name}']))
        self.live('restored')
        self.assertEqual(self.gateway('later').ask(0), 'position 5')

    def test_the_advice_drops_snapshots_that_lack_state(self):
        replicas = self.serve('ab', bug='hides')
        self.do('snapshot')
        self.desk.ask(1)
        for replica in replicas:
            replica.finish()
        self.await_trouble('away')
        for index in reversed(self.kept()):
            corrected = self.live('a')
            self.await_advice(f'snapshot book --drop {index}')
            self.assertNotIn('continue book', self.do('status'))
            self.do('snapshot', 'book', '--drop', index)
            self.assertEqual(corrected.wait(), RESTART)
        self.live('a')
        self.await_advice('continue book')
        self.do('continue', 'book')
        self.assertEqual(self.desk.ask(0), 'position 6')

    def test_a_wrong_answer_costs_only_one_sound_snapshot(self):
        faulty, = self.serve(bug='clock')
        for request in (1, 'odd'):
            self.do('snapshot')
            self.desk.ask(request)
        faulty.finish()
        corrected = self.live('a')
        self.await_advice('--drop')
        older, newer = self.kept()
        self.do('snapshot', 'book', '--drop', newer)
        corrected.wait()
        self.live('a')
        self.assertRegex(self.await_advice(f'--drop {older}'), 'continue book.*--drop')

    def test_the_status_names_the_file_to_move(self):
        folder = ('--snapshots', f'{self.scratch}/folder')
        self.serve('a', '--no-check-snapshots', *folder, bug='forgets')[0].stop()
        self.assertEqual(self.begin('a', *folder).wait(), 1)
        self.assertIn(f'{folder[1]}/snapshot-', self.await_advice('move that file'))

    def test_a_full_log_stops_all_gateways_and_its_last_remedy_works(self):
        self.serve(sequencer={'log-max': '2m', 'away-max': '100ms'}, bug='forgets')
        await_that(lambda: self.desk.ask(*['x' * 8000] * 6).startswith('refused: the log is full'), 'a full log', 120)
        advice = self.await_trouble('log_full')['text']
        self.assertNotIn("for 'book'", self.await_trouble('inputs_refused')['text'])
        retire = re.search(r'sequencer (retire.*?) --dir', advice)[1].split()
        self.assert_refused(self.tool(*retire), 1, 'add --give-up')
        self.do(*retire, '--give-up')


if __name__ == '__main__':
    main()
