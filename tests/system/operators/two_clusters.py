"""A member is recovered while the others are still a quorum. What operators, gateways and replicas then see."""
import json
import os
import shutil
import time

from advice import follow
from harness import FULMAR, await_that, main, run
from harness.sequencer_rig import SequencerTest


class TwoClusters(SequencerTest):
    def setUp(self):
        super().setUp()
        self.members(3, **{'heartbeat-interval': '100ms', 'log-term-length': '1m'})
        self.alone, self.old = (member for member in self.cluster.members if member is not self.leader)
        self.replica = self.peer('count', '--replica', 'first')
        self.ask('before', 5)
        self.cluster.await_caught_up(self.alone)
        self.assertEqual(self.alone.process.stop(), 0)
        self.ask('lost', 7)

    def ask(self, name, count):
        gateway = self.peer('ask', '--name', name, '--count', count, '--gateways', 2)
        self.assertEqual(gateway.wait(60), 0, gateway.output())

    def events(self, export):
        self.assertEqual(export.returncode, 0, export.output())
        return [json.loads(line) for line in export.stdout.splitlines()]

    def stored(self, member):
        return self.events(run([FULMAR, 'sequencer', 'log', '--member-dir', member.dir, '--json']))

    def recover(self):
        done = run([FULMAR, 'cluster', 'recover', self.alone.dir, '--give-up', f'{self.leader.id},{self.old.id}', '--json'])
        self.assertEqual(done.returncode, 0, done.output())
        return json.loads(done.stdout)

    def start_unheard(self, **settings):
        """With another key, the others do not hear it."""
        path = os.path.join(self.scratch, 'key')
        with open(path, 'w', encoding='ascii') as file:
            file.write('5a' * 32)
        os.chmod(path, 0o600)
        self.cluster.start(self.alone, **{'key-file': path}, **settings)
        await_that(lambda: self.alone.status()['serving'], 'a second leader', 30)

    def test_the_old_quorum_suspends_itself_and_its_advice_exports_what_was_lost(self):
        last = self.stored(self.alone)[-1]
        plan = run([FULMAR, 'cluster', 'recover', self.alone.dir])
        self.assertIn(f'cut after index {last["index"]} of {last["time"]}', plan.stdout)
        cut = self.recover()
        self.assertEqual((cut['last_index'], cut['last_time']), (last['index'], last['time']))
        self.cluster.start(self.alone)
        for member in (self.leader, self.old):
            await_that(lambda: member.status()['suspended'] and not member.status()['ready'], 'the suspension', 30)
        self.assertRegex(run([FULMAR, 'metrics', '--dir', self.old.driver_dir]).stdout, r'fulmar_cluster_superseded\{.*\} 1')
        self.assertEqual(self.replica.wait(30), 75, self.replica.output())
        self.assertNotIn('resume', self.status(self.old))
        export = run([FULMAR, 'sequencer', 'log', '--end', '--source', 'lost', '--timeout', 2, '--dir', self.leader.driver_dir,
                      '--members', f'{self.leader.id}={self.leader.address}'])
        self.assertEqual(export.returncode, 1, 'the lost history passes for the present')
        await_that(lambda: time.time_ns() - self.stored(self.old)[-1]['time_ns'] > 2e9, 'the ticks end', 30)

        advice = '\n'.join(self.old.status()['advice'])
        self.assertLess(advice.index('export'), advice.index('empty'))
        self.assertEqual(follow(advice[advice.rindex('`fulmar cluster resume'):], 'resume').returncode, 0)
        await_that(lambda: self.old.status()['ready'], 'the override', 30)
        self.assertEqual(self.old.process.stop(), 0)
        lost = self.events(follow(advice.replace(' DIR', f' {self.old.dir} --json'), 'log'))
        self.assertEqual(lost, [event for event in self.stored(self.old) if event['index'] > last['index']])
        self.assertIn('lost', [event.get('from') for event in lost])

    def test_programs_follow_the_recovered_member_that_the_others_do_not_hear(self):
        self.replica.stop()
        self.recover()
        self.start_unheard()
        self.peer('count', '--replica', 'second').await_line('live at index')
        self.ask('after', 5)
        sources = {event.get('from') for event in self.events(self.control('log', '--end', '--json'))}
        self.assertEqual(sources & {'before', 'lost', 'after'}, {'before', 'after'})
        self.assertFalse(self.old.status()['suspended'])

    def test_programs_refuse_two_unrelated_clusters(self):
        shutil.rmtree(self.alone.dir)
        self.start_unheard(members={self.alone.id: self.alone.address})
        for program in (self.peer('ask', '--count', 1), self.peer('count', '--replica', 'second')):
            self.assertNotEqual(program.wait(30), 0)
            self.assertIn('two unrelated clusters', program.stderr)
        self.assert_refused(self.control('log', '--end'), 1, 'two unrelated clusters')


if __name__ == '__main__':
    main()
