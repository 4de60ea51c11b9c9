"""Replicas whose application throws, dies or hangs, and an operator who pastes what the status says."""
import itertools
import json
import os
import pathlib
import shlex
import signal
import unittest

from harness import FULMAR, SLOW, await_that, main, run
from harness.book_rig import BOOK, BookTest

PAIR = os.environ.get('PAIR', 'build/tests/system/own_bugs/pair')
RESTART = 75
NAMES = (f'host-{number}' for number in itertools.count())  # A replica's default name changes with each start.
exhausts_memory = unittest.skipIf(SLOW > 1, 'a sanitizer ends a process that has no memory')


class Parking(BookTest):
    def serve(self, bug, *args, members=1, **sequencer):
        self.members(members, sequencer={'away-max': '60s', **sequencer})
        replica = self.live(next(NAMES), *args, bug=bug)
        self.desk = self.gateway()
        self.assertEqual(self.desk.ask(5), 'position 5')
        return replica

    def park(self, bug, *args, deaths=0, **build):
        """Starts replicas, of which so many die. The next one parks."""
        for _ in range(deaths):
            self.assertLess(self.begin(next(NAMES), *args, bug=bug, **build).wait(), 0)
        replica = self.begin(next(NAMES), *args, bug=bug, **build)
        self.await_error(replica, 'is parked')
        return replica

    def told(self, name, *parts):
        def find():
            trouble = self.troubles().get(name)
            return trouble if trouble and all(part in trouble['text'] for part in parts) else None
        try:
            return await_that(find, f'{name} with {parts}', 30)
        except AssertionError as error:
            raise AssertionError(self.do('status')) from error

    def paste(self, name, *parts):
        done = run([FULMAR, *shlex.split(self.told(name, *parts)['text'].split('`')[1])[1:]], 60)
        self.assertEqual(done.returncode, 0, done.output())

    def shows(self, text, *verb):
        await_that(lambda: text in run([FULMAR, *verb, '--dir', self.cluster.leader().driver_dir]).stdout, text, 30)

    def files(self):
        return list(pathlib.Path(self.clients.dir).glob('replica-*'))

    def test_a_crash_is_tried_again_and_then_skipped_by_a_new_leader(self):
        first = self.serve('aborts', members=3)
        odd = self.desk.post(1, 'odd')
        index = self.desk.index(odd)
        first.wait()
        parked = self.park('aborts', deaths=1)
        self.paste('throws', f'dies at index {index} in on_message', 'continue book')
        self.assertEqual(parked.wait(), -signal.SIGABRT)
        await_that(lambda: 'done sequencer continue book' in run([FULMAR, 'cluster', 'log', self.leader.dir]).stdout,
                   'the record of the command', 30)
        parked = self.park('aborts')
        self.cluster.leader().kill()
        self.paste('throws', f'skip book {index}')
        self.assertEqual((self.desk.answer(odd), self.desk.ask(0), parked.poll()), ('skipped', 'position 6', None))
        parked.stop()
        self.assertEqual(self.files(), [])

    def exhaust_twice(self):
        """Returns the number of the request, and the parked replica."""
        first = self.serve('exhausts', '--build', 'same')
        odd = self.desk.post('odd')
        self.assertEqual(first.wait(), 1)
        self.assertIn('give it more memory', first.stderr)
        self.told('throws', f'runs out of memory at index {self.desk.index(odd)} in on_message: start a replica with more memory')
        self.assertEqual(self.tool('skip', 'book', self.desk.index(odd), '--timeout', 1).returncode, 1)
        self.assertEqual(self.begin(next(NAMES), '--build', 'same', bug='exhausts').wait(), 1)
        return odd, self.park('exhausts', '--build', 'same')

    @exhausts_memory
    def test_after_two_ends_for_lack_of_memory_more_memory_helps(self):
        odd, parked = self.exhaust_twice()
        parked.stop()
        self.park('', '--build', 'same')
        self.paste('throws', 'runs out of memory', ': start its replicas with more memory and run')
        self.assertIn('rejected', self.desk.answer(odd))

    @exhausts_memory
    def test_after_two_ends_for_lack_of_memory_a_skip_is_the_second_remedy(self):
        odd, _ = self.exhaust_twice()
        text = self.told('throws', 'continue book', 'the request may be innocent')['text']
        self.assertIn(f'skip book {self.desk.index(odd)}', text.split('`')[3])
        self.do('skip', 'book', self.desk.index(odd))
        self.assertEqual((self.desk.answer(odd), self.desk.ask(0)), ('skipped', 'position 5'))
        self.assertNotIn('throws', self.troubles())

    @exhausts_memory
    def test_a_load_that_lacks_memory_costs_no_snapshot(self):
        first = self.serve('')
        self.do('snapshot', 'book')
        first.stop()
        for _ in range(2):
            self.assertEqual(self.begin('a', bug='exhausts-load').wait(), 1)
            self.told('cannot_load', '(it runs out of memory): start a replica with more memory')
        self.park('exhausts-load')
        self.told('cannot_load', 'more memory', 'continue book')

    def test_everybody_hears_why_and_another_build_needs_no_command(self):
        first = self.serve('throws', **{'away-max': '1s'})
        odd = self.desk.post('odd')
        first.wait()
        self.park('throws')
        why = f'throws at index {self.desk.index(odd)} in on_message (bad request)'
        self.told('inputs_refused')
        self.told('throws', why)
        self.assertNotIn('away', self.troubles())
        self.assertIn('it is parked', self.tool('snapshot', 'book').stderr)
        self.assertEqual(self.desk.ask(1), f'refused: book, which is parked because it {why.partition(" (")[0]}, is away')
        self.shows(why, 'top', '--once', '--json')
        self.shows(f'fault="throws at index {self.desk.index(odd)} in on_message"}} 1', 'metrics')
        self.live('corrected', '--build', 'next')
        self.assertIn('rejected', self.desk.answer(odd))

    def test_a_corrected_build_with_a_new_version_takes_over(self):
        first = self.serve('throws')
        odd = self.desk.post('odd')
        first.wait()
        self.park('throws')
        self.live('corrected', '--no-await-switch', version=2)
        self.assertIn('rejected', self.desk.answer(odd))

    def test_gateways_are_refused_while_replicas_that_remember_nothing_restart(self):
        self.serve('aborts', **{'away-max': '1s'})
        self.desk.index(self.desk.post('odd'))

        def is_refusing():
            self.begin(next(NAMES), '--build', next(NAMES), bug='aborts').wait()
            return 'inputs_refused' in self.troubles()
        await_that(is_refusing, 'refusals', 60)
        self.assertIn('which ends again and again', self.desk.ask(1))

    def test_three_bad_messages_in_one_batch(self):
        replica = self.serve('throws')
        last = self.desk.post(1, 'odd', 'odd', 2, 'odd', 3)
        for odd in (last - 4, last - 3, last - 1):
            self.assertEqual(replica.wait(), 1)
            replica = self.park('throws')
            self.paste('throws', f'skip book {self.desk.index(odd)} ')
        self.assertEqual(self.desk.answer(last), 'position 11')

    def test_a_skipped_timer_fires_in_no_replica_and_no_replay(self):
        first = self.serve('segfaults-timer')
        self.desk.ask('timer')
        first.wait()
        parked = self.park('segfaults-timer', deaths=1)
        self.told('throws', 'on_timer for timer 7')
        self.do('skip', 'book', self.source('book')['stopped_at'])
        self.assertEqual(self.desk.ask('state'), 'position 5 timers 0 drift 0')
        parked.stop()
        self.live('corrected', '--build', 'next')
        self.assertEqual(self.desk.ask('state'), 'position 5 timers 0 drift 0')
        self.assertIn('"verdict":"equal"', run([BOOK, '--replay', self.leader.dir, '--tool', FULMAR]).stdout)

    def test_a_hang_names_its_process_and_one_kill_is_no_witness(self):
        hung = self.serve('hangs', '--build', 'same')
        odd = self.desk.post('odd')
        self.told('hangs', f'at index {self.desk.index(odd)} in on_message', f'`kill -9 {hung.pid}`')
        self.shows(f'kill -9 {hung.pid}', 'top', '--once', '--json')
        self.assertIn('still hangs', self.tool('skip', 'book', self.desk.index(odd)).stderr)
        hung.kill()
        self.assertEqual(self.tool('skip', 'book', self.desk.index(odd), '--timeout', 1).returncode, 1)
        self.live('next', '--build', 'same')
        self.assertIn('rejected', self.desk.answer(odd))

    def test_a_constructor_that_throws_shows_in_the_status(self):
        first = self.serve('')
        self.do('snapshot', 'book')
        first.stop()
        self.assertEqual(self.begin('broken', bug='throws-new').wait(), 1)
        self.told('throws', 'its constructor', 'bad request', 'corrected build')
        self.assertEqual(self.begin('next', '--await-switch', version=2, bug='throws-new').wait(), 1)
        self.live('corrected')
        self.assertEqual(self.desk.ask(1), 'position 6')

    def test_two_kills_for_a_hang_are_not_blamed_on_memory(self):
        hung = self.serve('hangs')
        odd = self.desk.post('odd')
        for _ in range(2):
            self.told('hangs', f'`kill -9 {hung.pid}`')
            hung.kill()
            hung = self.begin(next(NAMES), bug='hangs')
        self.paste('throws', f'hangs at index {self.desk.index(odd)} in on_message: pass that event')
        self.assertEqual(self.desk.answer(odd), 'skipped')

    def test_a_crash_in_one_of_two_replicas_is_not_skipped(self):
        first = self.serve('aborts')
        self.live('sound')
        index = self.desk.index(self.desk.post('odd'))
        first.wait()
        parked = self.park('aborts', deaths=1)
        self.paste('replica_parked', 'continue book')
        parked.wait()
        parked = self.park('aborts')
        self.assertNotIn('skip', self.do('status'))
        self.assertIn('has handled', self.tool('skip', 'book', index).stderr)
        self.paste('replica_parked', 'snapshot book sound')
        self.assertEqual(parked.wait(), RESTART)
        self.live('again', bug='aborts')

    def test_on_source_needs_a_corrected_build_and_a_halt_ends_the_parked_replica(self):
        first = self.serve('throws-source')
        self.gateway('odd')
        first.wait()
        parked = self.park('throws-source')
        self.told('throws', 'in on_source (bad request)', 'corrected build')
        await_that(lambda: self.source('book')['replicas'], 'its opening', 30)
        self.do('halt', 'book')
        self.await_error(parked, 'has halted')

    def test_a_snapshot_that_cannot_be_loaded(self):
        first = self.serve('')
        self.do('snapshot', 'book')
        first.stop()
        self.assertEqual(self.begin('a', bug='throws-load').wait(), 1)
        self.told('cannot_load', 'bad request', '--drop')
        parked = self.park('aborts-load', deaths=2)
        self.paste('cannot_load', 'continue book')
        parked.wait()
        parked = self.park('aborts-load')
        self.paste('cannot_load', 'dies in load_snapshot', '--drop')
        self.assertEqual(parked.wait(), RESTART)
        self.live('b', bug='aborts-load')
        self.assertEqual(self.desk.ask(0), 'position 5')
        self.assertNotIn('cannot_load', self.troubles())

    def test_a_build_that_loads_nothing_costs_only_one_snapshot(self):
        first = self.serve('')
        for _ in range(2):
            self.desk.ask(1)
            self.do('snapshot', 'book')
        first.stop()
        self.assertEqual(self.begin('a', bug='throws-load').wait(), 1)
        self.paste('cannot_load', ': begin elsewhere')
        self.assertEqual(self.begin('a', bug='throws-load').wait(), 1)
        self.told('cannot_load', ': start a corrected build')

    def test_a_replica_serves_without_the_snapshots_that_have_ended_it(self):
        self.serve('').stop()
        folder = ('--snapshots', f'{self.scratch}/folder', '--snapshot-interval', 1)
        for _ in range(2):
            self.assertEqual(self.begin('a', *folder, bug='aborts-take').wait(), -signal.SIGABRT)
        serving = self.live('a', *folder, bug='aborts-take')
        self.assertEqual(self.told('throws', 'in take_snapshot')['severity'], 'warning')
        self.assertIn('have died in it', self.tool('snapshot', 'book').stderr)
        self.assertEqual(self.desk.ask(0), 'position 5')
        # The memory ends with the name.
        self.do('retire', 'book', '--give-up')
        serving.wait()
        self.assertEqual(self.begin('a', *folder, bug='aborts-take').wait(), -signal.SIGABRT)

    def test_deaths_in_take_snapshot_are_no_sign_of_a_stub(self):
        replica = self.serve('aborts-take')
        for _ in range(2):
            await_that(lambda: self.tool('snapshot', 'book', '--timeout', 1) and replica.poll() is not None, 'its death', 30)
            replica = self.begin('a', bug='aborts-take')
        await_that(lambda: 'have died in it' in self.tool('snapshot', 'book', '--timeout', 5).stderr, 'a failure', 30)
        self.assertEqual(self.desk.ask(0), 'position 5')
        self.assertNotIn('snapshots_unusable', self.troubles())

    def test_the_log_goes_on_and_is_purged_while_a_replica_is_parked(self):
        def fill():
            for _ in range(10):
                self.desk.index(self.desk.post(*['1' + 'x' * 20_000] * 3))

        def is_purged():
            run([FULMAR, 'cluster', 'snapshot', '--dir', self.leader.driver_dir])
            return json.loads(self.do('status', '--json'))['log_begin'] > 0
        first = self.serve('throws', '--optional', retention='0s')
        fill()
        is_purged()
        for _ in range(2):
            self.desk.ask(0)
            self.do('snapshot', 'book')
        self.desk.post('odd')
        first.wait()
        parked = self.park('throws', '--optional')
        fill()
        await_that(is_purged, 'a purge', 30)
        self.paste('throws', 'skip book')
        self.assertEqual((self.desk.ask(0), parked.poll()), ('position 65', None))

    def test_a_memory_that_is_damaged_parks_nobody_and_old_ones_are_removed(self):
        first = self.serve('throws', '--build', 'same')
        self.desk.post('odd')
        first.wait()
        for damage in (lambda old: old.replace(b'bad', b'sad'), lambda old: old[:8] + b'\xff' * 9000, lambda old: b''):
            file, = self.files()
            file.write_bytes(damage(file.read_bytes()))
            self.assertEqual(self.begin(next(NAMES), '--build', 'same', bug='throws').wait(), 1)
        for number in range(50):
            file.with_name(f'replica-{os.geteuid()}-{number}').touch()
        self.park('throws', '--build', 'same')
        self.assertLess(len(self.files()), 35)

    def test_two_applications_park_as_a_whole(self):
        self.members(sequencer={'away-max': '60s'})
        first = self.live('a', '--aborts', 'odd', bug='aborts', program=PAIR)
        desk = self.gateway()
        last = desk.post('fine', 'odd', 'fine')
        first.wait()
        self.park('aborts', '--aborts', 'odd', deaths=1, program=PAIR)
        self.told('replica_parked', "of 'calm' is parked with another application")
        self.assertEqual(self.tool('skip', 'calm', desk.index(last - 1), '--timeout', 1).returncode, 1)
        self.do('skip', 'book', desk.index(last - 1))
        self.assertEqual(desk.answer(last), '2')

    def test_the_calls_that_no_message_causes(self):
        self.members()
        for where, words in (('version1', 'at its start in on_version'), ('on_live', 'in on_live')):
            parked = self.park('aborts', '--aborts', where, deaths=2, program=PAIR)
            self.paste('throws', words, 'continue book')
            self.assertEqual(parked.wait(), -signal.SIGABRT)
        for _ in range(2):
            self.begin('a', '--aborts', 'state_hash', bug='aborts', program=PAIR).wait()
        self.live('a', '--aborts', 'state_hash', bug='aborts', program=PAIR)
        self.told('throws', 'in state_hash')

    def test_a_crash_in_a_switch_parks_before_it(self):
        self.members()
        first = self.live('a', '--aborts', 'version2', bug='aborts', program=PAIR)
        self.tool('switch', 'book', '--to', 2)
        first.wait()
        self.park('aborts', '--aborts', 'version2', deaths=1, program=PAIR)
        self.told('throws', 'dies at index', 'in on_version')


if __name__ == '__main__':
    main()
