"""Replicas of an application that differ from the order, and what operators see and do then."""
import json

from harness import FULMAR, await_that, main, run
from harness.sequencer_rig import SequencerTest


class SequencerDisputes(SequencerTest):
    def differing(self, *names):
        """Replicas that are right beside one that was first, and wrong."""
        self.peer('miscount', '--replica', 'wrong', *self.trader).await_line('live at index', 30)
        gateway = self.peer('ask', '--count', 20, *self.trader)
        self.assertEqual(gateway.wait(60), 0, gateway.output())
        replicas = [self.peer('count', '--replica', name, *self.trader) for name in names]
        for replica in replicas:
            await_that(lambda replica=replica: 'has computed another message' in replica.stderr, 'a difference', 30, replica)

    def counter(self, member=None):
        counter = self.source('counter', member)
        return counter, {replica['name']: replica.get('differs') for replica in counter['replicas']}

    def inputs(self):
        return json.loads(self.status(None, '--json'))['inputs']

    def assert_answered(self):
        await_that(lambda: self.inputs() == 'taken', 'inputs that are taken', 30)
        gateway = self.peer('ask', '--name', 'other', '--count', 3, *self.trader)
        self.assertEqual(gateway.wait(60), 0, gateway.output())

    def test_an_application_waits_for_an_operator_when_most_replicas_differ(self):
        self.members_with_operator(3, sequencer={'enabled': True, 'away-max': '200ms'})
        self.trader, operator = (['--credentials-file', self.login(name)] for name in ('trader', 'operator'))
        self.differing('b', 'c')
        counter, differs = await_that(
            lambda: self.counter() if self.counter()[0]['held'] else None, 'an application that is held', 30)
        self.assertIsNone(differs['wrong'])
        self.assertEqual(differs['b'], differs['c'])
        self.assertNotEqual(differs['b']['own'], differs['b']['order'])
        status = self.status()
        for words in (', held', f'differs: {differs["b"]["own"]} at index {differs["b"]["at"]}', "'counter' is held",
                      'fulmar sequencer continue'):
            self.assertIn(words, status)
        said = run([FULMAR, 'errors', '--dir', self.leader.driver_dir])
        self.assertIn("'wrong' agrees with the order; it is held because its replicas disagree", said.stdout)
        await_that(lambda: self.inputs() == 'refused', 'refused inputs', 30)
        # Whoever leads next decides alike, also when it has begun with a snapshot.
        self.assertEqual(run([FULMAR, 'cluster', 'snapshot', '--dir', self.leader.driver_dir]).returncode, 0)
        await_that(lambda: all(member.status()['snapshot'] > 0 for member in self.cluster.members), 'snapshots', 30)
        for member in self.cluster.members:
            member.kill()
        self.cluster.start_all()
        self.leader = self.cluster.leader()
        await_that(lambda: self.leader.status()['serving'], 'a leader that has applied its log', 30)
        self.assertTrue(self.counter()[0]['held'])
        sequence = counter['sequence']
        self.assertEqual(self.counter()[0]['sequence'], sequence)
        refused = self.control('continue', 'asker', *operator)
        self.assertEqual(refused.returncode, 1)
        self.assert_one_line(refused, "'asker' is a gateway")
        self.assert_done(self.control('continue', 'counter', *operator))
        self.assertFalse(self.counter()[0]['held'])
        self.assert_answered()
        again = self.control('continue', 'counter', *operator)
        self.assertEqual(again.returncode, 1)
        self.assert_one_line(again, "'counter' is not held")

    def test_of_two_replicas_the_configuration_decides(self):
        for setting in ('continue', 'hold'):
            with self.subTest(setting):
                self.members_with_operator(1, sequencer={'enabled': True, 'on-divergence': setting})
                self.trader = ['--credentials-file', self.login('trader')]
                self.differing('b')
                await_that(lambda: self.counter()[1].get('b'), 'a replica that differs', 30)
                self.assertEqual(self.counter()[0]['held'], setting == 'hold')
                if setting == 'continue':
                    self.assert_answered()


if __name__ == '__main__':
    main()
