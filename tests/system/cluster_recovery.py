"""A cluster whose quorum of disks is lost for good goes on from the one that is left, and members that come back
with a lost disk are refused. A cluster with the durability `memory` goes on in the same way after a restart."""
import json
import os
import re
import shutil
import time

from harness import FULMAR, await_that, main, run
from harness.cluster_rig import MEMBERS, ClusterTest

SERVICES = [os.environ['TODAY_SERVICE']]


class ClusterRecovery(ClusterTest):
    def recover(self, member, *args):
        return run([FULMAR, 'cluster', 'recover', self.directory(member), *args])

    def files(self, member):
        """Name, length and time of the last change of each file."""
        entries = [entry for entry in os.scandir(self.directory(member)) if not entry.name.endswith('.lock')]
        return sorted((entry.name, entry.stat().st_size, entry.stat().st_mtime_ns) for entry in entries)

    def lose_all_but(self, survivor):
        """Commands are acknowledged, then all members die, and the disks of the others are out of reach."""
        self.start_all(services=SERVICES)
        self.assertEqual(self.count(self.leader(), 100)[-1], 100)
        before = self.assert_equal_states()[survivor]
        for member in MEMBERS:
            self.nodes[member].kill()
            if member != survivor:
                os.rename(self.directory(member), f'{self.directory(member)}.lost')
        return before

    def bring_back(self, member):
        """With the disk that was lost. Returns the process, which is to end."""
        shutil.rmtree(self.directory(member), ignore_errors=True)
        os.rename(f'{self.directory(member)}.lost', self.directory(member))
        return self.launch(member, services=SERVICES)

    def take_in(self, member, **options):
        """With an empty directory."""
        shutil.rmtree(self.directory(member), ignore_errors=True)
        self.start_node(member, services=SERVICES, **options)

        def is_voter():
            self.verb(self.leader(), 'replace', member)  # refused until it was heard, and once it is done
            members = self.status(self.leader())['members']
            return any(other['id'] == member and other['voter'] for other in members)
        await_that(is_voter, f'member {member} votes', 60)

    def test_goes_on_from_one_of_three(self):
        begun = time.time_ns()
        before = self.lose_all_but(1)
        files = self.files(1)
        plan = self.recover(1, '--json')
        self.assertEqual(plan.returncode, 0, plan.output())
        plan = json.loads(plan.stdout)
        self.assertEqual((plan['member'], plan['changed']), (1, False))
        self.assertIsNone(plan['last_index'])
        self.assertTrue(begun < plan['last_time_ns'] < time.time_ns(), plan)
        self.assertGreaterEqual(plan['log_end'], before['commit'])
        self.assertEqual([member['id'] for member in plan['members'] if member['given_up']], [0, 2])
        self.assertIn('--give-up 0,2', self.recover(1).stdout)
        self.assert_refused(self.recover(1, '--give-up', '0'), 1, 'gives up 0,2', 'nothing was changed')
        self.assertEqual(self.files(1), files)

        done = self.recover(1, '--give-up', '0,2')
        self.assertEqual(done.returncode, 0, done.output())
        self.start_node(1, services=SERVICES)
        status = self.status(self.leader())
        self.assertGreaterEqual(status['position'], before['position'])
        self.assertEqual([member['id'] for member in status['members']], [1])
        self.assertEqual(self.count(1, 10), list(range(101, 111)))
        self.assert_refused(self.recover(1), 1, 'in use by another process')

        self.take_in(0)
        returned = self.bring_back(2)
        self.assertEqual(returned.wait(30), 1, returned.output())
        self.assertIn('an operator gave up', returned.stderr)
        await_that(lambda: 'member 2 came back with a disk that was given up' in self.nodes[0].stderr + self.nodes[1].stderr,
                   'a line about the disk')
        self.take_in(2)
        self.assertEqual(self.count(2, 10), list(range(111, 121)))
        self.assertEqual(len(self.assert_equal_states()), 3)

    def test_a_log_of_small_blocks_takes_few_reads(self):
        self.start_all(services=SERVICES)
        leader = self.leader()
        self.count(leader, 1000)
        for member in MEMBERS:
            self.nodes[member].stop()
        # A shell's counts include those of its children.
        shell = run(['sh', '-c', '"$@" && cat /proc/$$/io', 'sh', FULMAR, 'cluster', 'recover', self.directory(leader)])
        self.assertEqual(shell.returncode, 0, shell.output())
        self.assertLess(int(re.search(r'syscr: (\d+)', shell.stdout)[1]), 400)

    def test_keeps_another_member(self):
        self.lose_all_but(1)
        os.rename(f'{self.directory(2)}.lost', self.directory(2))
        plans = {member: json.loads(self.recover(member, '--json').stdout) for member in (1, 2)}
        kept, best = sorted(plans, key=lambda member: (plans[member]['last_term'], plans[member]['log_end']))
        self.assertIn(f'--give-up 0 --keep {kept}`', self.recover(best, '--keep', str(kept)).stdout)
        self.assert_refused(self.recover(best, '--give-up', f'0,{kept}', '--keep', str(kept)), 1, 'gives up 0:')
        self.assert_refused(self.recover(best, '--give-up', '0', '--keep', str(best)), 1, 'cannot be kept')

        done = self.recover(best, '--give-up', '0', '--keep', str(kept), '--json')
        self.assertEqual(done.returncode, 0, done.output())
        self.assertEqual(json.loads(done.stdout)['kept'], [kept])
        for member in (best, kept):
            self.start_node(member, services=SERVICES)
        await_that(lambda: [each['voter'] for each in self.status(self.leader())['members']] == [True, True],
                   'two voters', 60)
        self.assertEqual(self.count(self.leader(), 2), [101, 102])

    def test_lost_members_that_come_back_together_elect_nobody(self):
        before = self.lose_all_but(0)
        done = self.recover(0, '--give-up', '1,2')
        self.assertEqual(done.returncode, 0, done.output())
        self.start_node(0, services=SERVICES)
        self.assertEqual(self.leader(), 0)
        returned = [self.bring_back(member) for member in (1, 2)]
        for process in returned:
            self.assertEqual(process.wait(30), 1, process.output())
            self.assertNotIn('leads in term', process.stdout)
        status = self.status(self.leader())
        self.assertEqual(status['member'], 0)
        self.assertGreater(status['term'], before['term'])

    def test_goes_on_after_a_restart_of_all_members_in_memory(self):
        for members, given_up in ((MEMBERS, '1,2'), ((0,), 'none')):
            options = {'members': members, 'more': 'durability = "memory"'}
            self.nodes = {}

            def start_all():
                for member in members:
                    self.start_node(member, services=SERVICES, **options)

            def stop_all():
                for member in reversed(members):
                    self.assertEqual(self.nodes[member].stop(), 0)

            for member in members:
                shutil.rmtree(self.directory(member), ignore_errors=True)
            start_all()
            self.assertEqual(self.count(self.leader(), 5)[-1], 5)
            history = self.assert_equal_states()[0]['history']
            stop_all()
            start_all()
            await_that(lambda: self.status(0)['needs_recovery'], 'the need of a recovery', 30)
            advice = self.verb(0, 'status').stdout
            self.assertRegex(advice, r'(?s)restarted under durability `memory`.*`fulmar cluster recover DIR`')
            self.assertNotIn('cluster replace', advice)
            stop_all()

            self.assertRegex(self.recover(0).stdout, rf'(?s)may lack acknowledged commands.*--give-up {given_up}`')
            self.assert_refused(self.recover(0, '--give-up', '1'), 1, f'gives up {given_up}')
            done = self.recover(0, '--give-up', given_up)
            self.assertEqual(done.returncode, 0, done.output())
            self.start_node(0, services=SERVICES, **options)
            self.assertNotEqual(self.status(self.leader())['history'], history)
            for member in members[1:]:
                self.take_in(member, **options)
            self.assertEqual(self.count(0, 2), [6, 7])
            stop_all()


if __name__ == '__main__':
    main()
