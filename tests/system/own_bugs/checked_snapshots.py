"""A snapshot counts only after a fresh instance of its build has loaded it."""
import json
import os
import pathlib
import shutil
import signal
import tempfile

from harness import FULMAR, SLOW, await_that, main, run
from harness.book_rig import BOOK, BookTest

FORGETS = 'forgets a part of the state; start a corrected build'
UNCHECKED = '--no-check-snapshots'


def stat_of(pid):
    try:
        return pathlib.Path(f'/proc/{pid}/stat').read_text()
    except OSError:
        return ''


def checker_of(replica):
    def find():
        return next((int(pid) for pid in os.listdir('/proc') if f'(fulmar-check) S {replica.pid} ' in stat_of(pid)), None)
    return await_that(find, 'a checking process', 30, replica)


def await_end(pid):
    await_that(lambda: '(fulmar-check)' not in stat_of(pid) or ') Z ' in stat_of(pid), 'the end of the checking process')


class CheckedSnapshots(BookTest):
    def short(self, *args, **build):
        """Returns a replica whose position is -40."""
        self.members()
        replica = self.live('old', *args, **build)
        self.desk = self.gateway()
        self.assertEqual(self.desk.ask(-40), 'position -40')
        return replica

    def refused(self, text, *words):
        done = self.tool(*words, '--timeout', 60)
        self.assertNotEqual(done.returncode, 0, done.output())
        self.assertIn(text, done.stderr)
        self.assertEqual(self.desk.ask(0), 'position -40')

    def test_a_forgetful_snapshot_fails_until_a_corrected_build_runs(self):
        old = self.short(bug='forgets')
        self.refused(FORGETS, 'snapshot', 'book')
        self.assertIn(FORGETS, str(self.await_trouble('snapshots_failing')))
        old.stop()
        self.live('new')
        await_that(lambda: 'snapshots_failing' not in self.troubles(), 'the end of the trouble')
        self.live('third').await_line('began with the snapshot')
        self.assertEqual(self.desk.ask(0), 'position -40')

    def test_follow_checks_without_running_main_again(self):
        runs = pathlib.Path(self.scratch, 'runs')
        old = self.short(bug='forgets', env={'PLAIN': '1', 'RUNS': str(runs)})
        self.refused(FORGETS, 'snapshot', 'book')
        old.stop()
        self.live('new', env={'PLAIN': '1', 'RUNS': str(runs)})
        self.do('snapshot', 'book', 'new', '--timeout', 60)
        self.assertEqual(runs.read_text(), 'main\n' * 2)

    def test_a_check_that_cannot_work_fails_the_start(self):
        self.members()
        for words, build in (('hung for 1', {'env': {'PLAIN': 'threaded'}}),
                             ('signal 6', {'env': {'PLAIN': '1'}, 'bug': 'aborts-load'})):
            replica = self.begin('a', '--check-timeout', 1 if 'hung' in words else 60, **build)
            self.assertEqual((replica.wait(), replica.stdout), (1, ''))
            self.assertRegex(replica.stderr, f'cannot be checked: .*{words}.*follow_checked')
        self.live('a', '--check-snapshots', env={'PLAIN': 'threaded'})
        self.do('snapshot', 'book', '--timeout', 60)

    def test_a_quick_start_is_listed_can_be_dropped_and_serves_only_its_build(self):
        def standby(build):
            return self.live('b', '--standby', '--build', build, bug='slow',
                             env={'STATE_DIRECTORY': f'{self.scratch}/fulmar-replica-b'})

        def listed():
            return json.loads(self.do('status', '--json'))['retention']['applications'][0]['quick_starts']

        def stop_with_quick_start(replica):
            self.desk.ask(1, 1)
            await_that(listed, 'a quick start in the status', 30, replica)
            replica.stop()
            return listed()[0]['index']

        self.members(sequencer={'recovery-time': '100ms'})
        self.live('a')
        self.desk = self.gateway()
        stop_with_quick_start(standby('faulty'))
        replica = standby('faulty')
        replica.await_line('in its folder')
        index = stop_with_quick_start(replica)
        self.assertIn("only in the folder of replica 'b'", self.do('status'))
        self.do('snapshot', 'book', '--drop', index)
        await_that(lambda: not listed(), 'no quick start in the status')
        replica = standby('faulty')
        self.await_error(replica, 'has withdrawn a snapshot')
        stop_with_quick_start(replica)
        replica = standby('sound')
        self.await_error(replica, 'another build has taken it')
        self.assertNotIn('began with', replica.stdout)

    def test_a_snapshot_that_throws_has_a_remedy(self):
        self.short(bug='throws-take')
        self.refused('take_snapshot threw: bad request; start a corrected build', 'snapshot', 'book')

    def test_only_checked_snapshots_enter_the_folder(self):
        folder = ['--snapshots', f'{self.scratch}/folder']
        old = self.short(*folder, bug='forgets')
        old.stop()
        self.assertIn(FORGETS, old.stderr)
        old = self.live('old', *folder, '--snapshot-interval', 1, bug='forgets')
        self.assertIn(FORGETS, str(self.await_trouble('snapshots_failing')))
        old.stop()
        self.assertEqual(os.listdir(folder[1]), [])
        self.live('new', *folder).stop()
        self.live('new', *folder).await_line('in its folder')
        self.assertEqual(self.desk.ask(0), 'position -40')

    def test_an_unchecked_one_is_refused_at_the_restart(self):
        flags = ['--snapshots', f'{self.scratch}/folder', UNCHECKED]
        self.short(*flags, bug='forgets').stop()
        self.await_error(self.begin('old', *flags), 'has a different state after loading')

    def test_a_forgetful_version_cannot_hand_over(self):
        self.short(bug='forgets')
        self.waiting('new', version=2)
        self.refused(FORGETS, 'switch', 'book', '--to', 2)

    def test_a_running_hash_that_a_load_does_not_rebuild_fails_the_snapshot(self):
        self.short(bug='stale', running='1')
        self.refused('running_hash differs after loading', 'snapshot', 'book')

    def test_a_version_that_cannot_store_the_state_cancels_the_hand_over(self):
        self.short()
        with tempfile.TemporaryDirectory() as folder:
            self.waiting('new', version=2, env={'TMPDIR': folder})
        self.refused('No such file', 'switch', 'book', '--to', 2)

    def test_a_forgetful_version_cannot_take_over(self):
        self.short()
        self.waiting('wrong', version=2, bug='forgets')
        self.refused(FORGETS, 'switch', 'book', '--to', 2)

    def test_the_tools_say_what_is_not_checked(self):
        def switch(version):
            return json.loads(self.do('switch', 'book', '--to', version, '--json', '--timeout', 60))['unchecked']
        self.short()
        self.waiting('new', version=2)
        self.assertNotIn('not checked', self.do('status'))
        self.assertIsNone(switch(2))
        self.desk.ask(0)
        self.waiting('back', UNCHECKED)
        self.assertIn("older layout is not compared, and replica 'back' checks no snapshots", switch(1))
        self.assertEqual(self.desk.ask(0), 'position -40')
        self.assertIn('snapshots are not checked by back', self.do('status'))
        await_that(lambda: not self.troubles(), 'no trouble')

    def test_each_end_of_a_check_has_its_line(self):
        self.short()
        for bug, text, timeout in (('aborts', 'died of signal 6 in the load', 60), ('throws', 'threw: bad request', 60),
                                   ('exhausts', 'memory', 60), ('hangs', 'hung for 1', 1)):
            if bug == 'exhausts' and SLOW > 1:
                continue  # A sanitizer ends a process that has no memory.
            replica = self.live(bug, '--from-start', '--snapshots', f'{self.scratch}/{bug}', '--check-timeout', timeout,
                                bug=f'{bug}-load')
            replica.stop()
            self.assertEqual([text in line for line in replica.stderr.splitlines() if 'snapshot' in line], [True], replica.stderr)

    def test_the_child_keeps_out_of_the_way(self):
        replica = self.short('--check-timeout', 600, bug='hangs-load')
        core = min(os.sched_getaffinity(0))
        os.sched_setaffinity(replica.pid, {core})
        self.waiting('new', version=2)
        self.assertIn('not ready in time', self.tool('switch', 'book', '--to', 2, '--timeout', 1).stderr)
        self.tool('snapshot', 'book', '--timeout', 2)
        child = checker_of(replica)
        self.assertEqual(self.desk.ask(0), 'position -40')
        self.assertNotIn(self.clients.dir, pathlib.Path(f'/proc/{child}/maps').read_text())
        # It gets five descriptors, and has made one for its own waiter.
        self.assertEqual((len(os.listdir(f'/proc/{child}/fd')), os.readlink(f'/proc/{child}/fd/5')), (6, 'anon_inode:[eventfd]'))
        self.assertEqual(os.getpriority(os.PRIO_PROCESS, child), min(max(os.nice(0), 0) + 5, 19))
        if os.sched_getaffinity(1) & os.sched_getaffinity(0) - {core}:
            self.assertNotIn(core, os.sched_getaffinity(child))
        os.kill(child, signal.SIGKILL)
        self.await_error(replica, 'lack of memory')
        child = checker_of(replica)
        replica.kill()
        await_end(child)

    def test_the_running_build_checks_as_the_active_version(self):
        program = shutil.copy(BOOK, f'{os.path.dirname(BOOK)}/book-{os.getpid()}')
        try:
            self.short(program=program, version=2, oldest=1)
        finally:
            os.unlink(program)
        self.do('snapshot', 'book', '--timeout', 60)

    def test_a_rehearsal_checks_a_snapshot(self):
        def replay(bug, *args):
            done = run([BOOK, '--replay', self.cluster.leader().dir, '--tool', FULMAR, *args], env={'BUG': bug})
            return json.loads(done.stdout)
        self.short()
        self.desk.ask('odd')
        self.desk.ask(0)
        self.live('forgetful', '--canary', bug='forgets').await_line(FORGETS)
        self.begin('sound', '--canary', '--json').await_line('"differences":0,"snapshots":1')
        self.assertIn(FORGETS, replay('forgets')['first'][0]['failure'])
        self.assertIn('take_snapshot threw', replay('throws-take')['first'][0]['failure'])
        self.assertNotIn('snapshot', [each['kind'] for each in replay('twice')['first']])
        sound = replay('')
        self.assertEqual((sound['verdict'], sound['snapshots']), ('equal', 1))
        self.assertEqual('no state was compared' in sound.get('caveat', ''), sound['states'] == 0)
        self.assertIn('no snapshot was checked', replay('forgets', UNCHECKED)['caveat'])


if __name__ == '__main__':
    main()
