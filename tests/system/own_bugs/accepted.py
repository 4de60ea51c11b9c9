"""A divergence that an operator has accepted stays accepted."""
import json

from harness import FULMAR, await_that, main, run
from harness.book_rig import BookTest


class Accepted(BookTest):
    def await_advice(self):
        await_that(lambda: any('sequencer continue book' in json.dumps(each) for name, each in self.troubles().items()
                               if name in ('held', 'away')), 'the advice to continue', 30)

    def replace(self, replica, **build):
        replica.finish()
        return self.live('a', **build)

    def answers(self, desk, sequence):
        return sum(each.kind == 'answered' and each.sequence == sequence for each in desk.news())

    def test_a_corrected_build_starts_after_an_election(self):
        self.members(3)
        replicas = [self.live(name, bug='clock') for name in 'abc']
        desk = self.gateway()
        desk.ask(5, 'odd')
        self.await_trouble('held')
        self.assertIn('may not match', self.do('continue', 'book'))
        self.assertEqual(desk.ask(1), 'position 6')
        self.assertIn('is not held', self.tool('continue', 'book').stderr)
        self.cluster.leader().kill()
        self.assertEqual(desk.ask(1), 'position 7')
        for name, replica in zip('abc', replicas):
            replica.finish()
            self.assertNotIn('has computed another', self.live(name).stderr)
        self.assertEqual(desk.ask(1), 'position 8')

    def test_a_lone_build_with_fewer_or_more_outputs_is_revived(self):
        self.members(sequencer={'away-max': '60s'})
        replica = self.live('a', bug='twice')
        desk = self.gateway()
        self.assertEqual(desk.ask('odd', 'odd', 5), 'position 5')
        replica = self.replace(replica)
        self.await_advice()
        waiting = desk.post(1)
        self.assertIn('had diverged', self.do('continue', 'book'))
        self.assertEqual(desk.answer(waiting), 'position 6')
        replica = self.replace(replica)
        desk.ask('odd', 1, 'odd')
        # The log has passed the first of these causes, and has only a part of the last one's outputs.
        replica = self.replace(replica, bug='twice')
        self.await_advice()
        self.do('continue', 'book')
        self.assertEqual(desk.ask(1), 'position 8')
        self.assertEqual([self.answers(desk, sequence) for sequence in range(1, 9)], [2, 2, 1, 1, 1, 1, 2, 1])
        await_that(lambda: 'is kept' in run([FULMAR, 'cluster', 'log', self.leader.dir]).stdout, 'a snapshot', 30)
        self.replace(replica)
        self.assertEqual(desk.ask(1), 'position 9')
        self.assertNotIn('diverged', self.troubles())

    def test_the_snapshot_from_before_stays(self):
        self.members(sequencer={'retention': '1s', 'on-divergence': 'continue'})
        replica = self.live('a', bug='drifts')
        desk = self.gateway()
        desk.ask(5)
        self.do('snapshot', 'book')
        desk.ask('odd', 'state')
        other = self.live('b', bug='drifts')
        self.assertRegex(self.await_trouble('diverged')['text'], ': start a corrected build in its place$')
        self.do('continue', 'book')
        other.finish()
        for _ in range(12):
            desk.ask(1)
            self.do('snapshot', 'book', 'a')
        replica.finish()
        notes = run([FULMAR, 'cluster', 'log', self.leader.dir]).stdout.splitlines()
        for index in [line.split()[-3] for line in notes if line.endswith('is kept')][1:]:
            self.tool('snapshot', 'book', '--drop', index)  # Thinning has dropped some.
        self.live('a').await_line('the snapshot at index')
        self.assertEqual(desk.ask('state'), 'position 17 timers 0 drift 0')


if __name__ == '__main__':
    main()
