"""`fulmar backup restore` of a cluster that is no sequencer, and its refusals. tests/lab/restore_points.py has the sequencer."""
import datetime
import json
import os

from harness import FULMAR, main, run
from harness.cluster_rig import ClusterTest


class Restore(ClusterTest):
    def start_members(self, members, started=None, durability='quorum'):
        """Returns the leader's status."""
        self.members = started or members
        for member in self.members:
            self.launch(member, members=members, more=f'idle = "sleep"\nserve-backups = true\ndurability = "{durability}"')
        for member in self.members:
            self.nodes[member].await_line('ready: ', 30)
        return self.status(self.leader())

    def lose_members(self):
        """The next ones have other addresses."""
        for node in self.nodes.values():
            node.kill()
        self.new_cluster()

    def ask(self, *args):
        addresses = ','.join(f'{member}=127.0.0.1:{self.ports[member]}' for member in self.members)
        answer = run([FULMAR, *args, '--dir', f'{self.scratch}/driver{self.members[0]}', '--members', addresses])
        self.assertEqual(answer.returncode, 0, answer.output())
        return answer.stdout.strip()

    def restore(self, to, members, *args):
        return run([FULMAR, 'backup', 'restore', self.backup, '--to', to, *args,
                    *(word for member in members for word in ('--member', f'{member}={self.directory(member)}'))])

    def restored(self, to, members, *args):
        restore = self.restore(to, members, '--json', *args)
        self.assertEqual(restore.returncode, 0, restore.output())
        return json.loads(restore.stdout)

    def test_a_plain_cluster_comes_back_at_a_position_a_time_and_the_end(self):
        self.backup = f'{self.scratch}/backup'
        self.start_members([0])
        self.ask('cluster', 'put', 'colour', 'red')
        position = self.status(0)['log_end']
        self.ask('cluster', 'put', 'colour', 'green')
        time = datetime.datetime.now(datetime.timezone.utc).isoformat()
        self.ask('cluster', 'put', 'colour', 'blue')
        self.ask('backup', 'run', self.backup, '--once')
        old_history = self.status(0)['history']

        self.assert_refused(self.restore('end', [0]), 1, self.directory(0), 'not empty')
        self.assert_refused(self.restore(1 << 40, [1]), 1, f'cannot be restored to position {1 << 40}')
        self.assert_refused(self.restore('end', [1, 1]), 2, 'repeats the id')
        self.assertIn('Nothing was written', self.restore('end', []).stdout)
        self.assertFalse(os.path.exists(self.directory(1)))

        # Two of three members are a quorum. Members that keep nothing on disk are all needed.
        for to, members, started, durability, colour in ((position, [0, 1, 2], [1, 2], 'quorum', 'red'),
                                                         (time, [2], [2], 'quorum', 'green'),
                                                         ('end', [0, 1], [0, 1], 'memory', 'blue')):
            with self.subTest(to=to):
                self.lose_members()
                made = self.restored(to, members, '--durability', durability)
                status = self.start_members(members, started, durability)
                self.assertEqual((status['history'], status['backups']), (made['history'], []))
                self.assertEqual(made['old_history'], old_history)
                self.assertEqual(self.ask('cluster', 'get', 'colour'), colour)
                self.ask('cluster', 'put', 'colour', 'white')

        self.lose_members()
        self.restored('end', [0])
        with open(f'{self.directory(0)}/restore.unfinished', 'w', encoding='ascii'):
            pass
        self.assert_refused(self.launch(0, members=[0]), 1, 'restore', 'has not finished')
        self.restored('end', [0])
        self.start_members([0])
        self.assertEqual(self.ask('cluster', 'get', 'colour'), 'blue')


if __name__ == '__main__':
    main()
