"""A cluster's level and history: at its creation, by `fulmar cluster upgrade`, and after `fulmar cluster recover`."""
import json
import os
import shutil

from harness import FULMAR, await_that, json_lines, main, run
from harness.cluster_rig import MEMBERS, ClusterTest


class Levels(ClusterTest):
    def start_members(self, members=MEMBERS, more=''):
        for member in members:
            self.launch(member, more=f'idle = "sleep"\n{more}')
        for member in members:
            self.nodes[member].await_line('ready: ', 30)

    def stop_members(self):
        for node in self.nodes.values():
            node.kill()

    def common_history(self):
        def look():
            histories = {status['history'] for status in self.all_status()}
            return len(histories) == 1 and histories.pop()
        return await_that(look, 'one history on all members', 30)

    def await_named_disks(self):
        await_that(lambda: all(int(member['disk'], 16) for status in self.all_status() for member in status['members']),
                   'every log names the disks', 30)

    def events(self, directory):
        return json_lines(run([FULMAR, 'cluster', 'log', directory, '--json']).stdout)

    def test_only_an_operator_raises_the_level_and_only_with_every_member(self):
        self.start_members([0, 1])
        self.start_members([2], 'level = 6')
        leader = self.leader()
        self.await_named_disks()
        self.assertEqual([status['level'] for status in self.all_status()], [6] * 3)

        absent, follower = (member for member in MEMBERS if member != leader)
        self.nodes[absent].kill()
        waits = f'member {absent} does not answer'
        await_that(lambda: self.status(leader)['upgrade_waits_for'] == waits, 'the status names the member', 30)
        self.assert_refused(self.verb(follower, 'upgrade'), 1, waits)
        self.start_members([absent])
        await_that(lambda: 'fulmar cluster upgrade' in self.verb(leader, 'status').stdout, 'the advice to upgrade', 30)
        self.assertEqual(self.status(leader)['level'], 6)

        for _ in range(2):
            done = self.verb(follower, 'upgrade', '--json')
            self.assertTrue(done.returncode == 0 and json.loads(done.stdout)['finished'], done.output())
        history = self.common_history()
        self.assertEqual([line['text'].split()[:2] for line in self.events(self.directory(leader)) if line['kind'] == 'history'],
                         [[f'{history}:', 'created']])
        self.snapshot()
        self.nodes[absent].kill()
        self.start_members([absent], 'level = 6')
        self.assertEqual(self.common_history(), history)
        self.assert_equal_states()

    def test_a_lower_level_is_refused_with_its_step(self):
        self.assert_refused(run([os.environ['FULMAR_NODE'], '--level', 5]), 2, '"Members serve from level 6"')

    def test_a_recovery_keeps_a_level_that_rose_within_the_history(self):
        self.start_members(more='level = 6')
        leader = self.leader()
        created = self.common_history()
        self.await_named_disks()
        self.assertEqual(self.status(leader)['level'], 6)
        await_that(lambda: self.verb(leader, 'upgrade').returncode == 0, 'the upgrade', 30)
        self.assertEqual((self.status(leader)['level'], self.common_history()), (7, created))
        self.stop_members()
        others = ','.join(str(member) for member in MEMBERS if member != leader)
        self.assertEqual(run([FULMAR, 'cluster', 'recover', self.directory(leader), '--give-up', others]).returncode, 0)
        self.assertEqual([line['text'].split()[-1] for line in self.events(self.directory(leader))
                          if line['kind'] in ('history', 'level')], ['6', '7', '7'])

    def test_each_recovery_draws_a_history_and_a_term(self):
        self.start_members()
        self.leader()
        created = self.common_history()
        self.await_named_disks()
        self.snapshot()
        self.stop_members()
        kinds = [line['kind'] for line in self.events(self.directory(0))]
        self.assertEqual([kind for kind in kinds if kind != 'term'][:2], ['history', 'membership'])

        copy = shutil.copytree(self.directory(0), f'{self.scratch}/copy')
        self.assertIn('readers that are ahead of it are told so', run([FULMAR, 'cluster', 'recover', copy]).stdout)
        other, done = (json.loads(run([FULMAR, 'cluster', 'recover', directory, '--give-up', '1,2', '--json']).stdout)
                       for directory in (copy, self.directory(0)))
        self.assertEqual(done['history'], created)
        self.assertEqual(len({created, done['next_history'], other['next_history']}), 3)
        self.assertNotEqual(done['next_term'], other['next_term'])

        shutil.rmtree(self.directory(1))
        self.start_members([0, 1])
        self.assertEqual(self.leader(), 0)
        self.assertEqual(self.status(0)['branch'], {'cause': 'recovered', 'position': done['log_end']})
        self.assertEqual(self.verb(0, 'replace', 1).returncode, 0)
        self.assertEqual(self.common_history(), done['next_history'])

    def test_a_directory_of_another_cluster_is_refused(self):
        self.start_members()
        self.leader()
        self.await_named_disks()
        self.snapshot()
        self.stop_members()
        foreign = shutil.move(self.directory(2), f'{self.scratch}/foreign')
        for member in (0, 1):
            shutil.rmtree(self.directory(member))
        self.start_members()
        self.leader()
        self.await_named_disks()
        history = self.common_history()

        self.nodes[2].kill()
        shutil.rmtree(self.directory(2))
        shutil.move(foreign, self.directory(2))
        self.start_members([2])
        self.assertEqual(self.nodes[2].wait(), 1)
        self.assertIn('directory is of another cluster or history', self.nodes[2].stderr.splitlines()[-1])
        leader = self.leader()
        self.assertIn('member 2 has the directory of another cluster', self.nodes[leader].stderr)
        self.assert_refused(self.verb(leader, 'replace', 2), 1, 'first export', 'then start it with an empty directory')

        shutil.rmtree(self.directory(2))
        self.start_members([2])
        await_that(lambda: self.verb(leader, 'replace', 2).returncode == 0, 'the empty directory is taken in', 30)
        self.assertEqual(self.common_history(), history)
        self.assertEqual(self.status(leader)['differences'], [])


if __name__ == '__main__':
    main()
