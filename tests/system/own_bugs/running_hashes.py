"""Replicas that have a running hash log it, and are still compared with those that have none."""
import json
import pathlib
import tarfile

from harness import FULMAR, await_that, json_lines, main, run
from harness.book_rig import BOOK, BookTest

SAMPLE = pathlib.Path(__file__).resolve().parents[2] / 'golden/rules/running.tar.xz'


class RunningHashes(BookTest):
    def hashes(self, **facts):
        exported = run([FULMAR, 'sequencer', 'log', *self.place(), '--end', '--json']).stdout
        return [each for each in json_lines(exported) if each['event'] == 'state' and facts.items() <= each.items()]

    def serve(self, **settings):
        self.members(**settings)
        replica = self.live('a', running='1')
        self.desk = self.gateway()
        self.assertEqual(self.desk.ask(5, 'timer'), 'position 5')
        return replica

    def pass_an_interval(self):
        self.desk.ask(*[0] * 520)

    def replay(self, *variables):
        return json.loads(run(['env', *variables, BOOK, '--replay', self.leader.dir, '--tool', FULMAR, '--from', 1], 90).stdout)

    def test_a_state_that_differs_is_found_at_the_applications_interval(self):
        self.serve()
        self.desk.ask('odd')
        self.pass_an_interval()
        await_that(lambda: self.hashes(at=1024, function='running_hash'), 'a running hash', 30)
        self.await_error(self.begin('x', running='1', bug='drifts'), 'by running_hash')

    def test_a_replica_without_the_function_is_compared(self):
        self.serve()
        self.live('x', bug='drifts')
        self.do('snapshot', 'book', 'a')
        self.desk.ask('odd')

        def is_found():
            self.tool('snapshot', 'book', 'a')
            return 'snapshots_disputed' in self.troubles()
        await_that(is_found, 'the difference', 40)

    def test_the_stored_sample(self):
        with tarfile.open(SAMPLE) as sample:
            self.members(fill=sample.extractall)
        self.assertEqual(len(self.hashes(at=1024, function='running_hash')), 1)
        same, drifted, without = self.replay('RUNNING=1'), self.replay('RUNNING=1', 'BUG=drifts'), self.replay()
        self.assertEqual([each['verdict'] for each in (same, drifted, without)], ['equal', 'different', 'equal'])
        self.assertEqual((same['states'], without['states']), (1, 0))
        replicas = [self.live('later', running='1'), self.live('plain')]
        self.assertEqual(self.gateway('later').ask('state'), 'position 5 timers 1 drift 0')
        self.assertEqual([each.stderr for each in replicas], ['', ''])


if __name__ == '__main__':
    main()
