"""The commands of `fulmar cluster` work at any member's directory, and say what they did."""
import json
import os
import shutil
import tempfile

from advice import follow
from harness import FULMAR, await_that, main, run
from harness.cluster_rig import MEMBERS, ClusterTest


class MemberCommands(ClusterTest):
    def assert_says(self, command, words):
        self.assertEqual((command.returncode, command.stderr), (0, ''), command.output())
        self.assertIn(words, command.stdout)

    def test_a_follower_passes_commands_on(self):
        self.start_all(more='idle = "sleep"')
        leader = self.leader()
        follower, other = (member for member in MEMBERS if member != leader)
        self.assert_says(self.verb(follower, 'suspend'), 'the cluster is suspended')
        self.assertTrue(self.status(leader)['suspended'])
        self.assert_says(follow(self.verb(follower, 'status').stdout, 'resume'), 'the cluster takes commands')
        self.assertFalse(self.status(leader)['suspended'])

        begun = json.loads(self.verb(follower, 'snapshot', '--json').stdout)
        self.assertEqual((begun['pass'], begun['finished']), (True, False))
        await_that(lambda: 'newest snapshot' in follow(begun['outcome'], 'status').stdout, 'a snapshot', 30)
        await_that(lambda: self.status(follower)['snapshot_age_ns'] is not None, "the snapshot's age", 30)

        self.assert_refused(self.verb(follower, 'remove', 7), 1, 'member 7 is not in the membership')
        for _ in range(2):  # A command may be repeated after a time-out.
            self.assert_says(self.verb(follower, 'transfer', other, '--timeout', 30), f'member {other} leads now')
        self.assert_says(self.verb(follower, 'remove', leader, '--timeout', 30), f'member {leader} is removed')
        await_that(lambda: self.status(other)['removed'] == [leader], 'a removed member', 30)
        self.assert_says(self.verb(leader, 'shutdown'), f'member {leader} is shutting down')
        self.assertEqual(self.nodes[leader].wait(30), 0)

        where = ['--members', f'{other}=127.0.0.1:{self.ports[other]}', '--dir', f'{self.scratch}/driver{other}']
        self.assert_says(run([FULMAR, 'cluster', 'put', 'colour', 'blue', *where]), "stored the value of 'colour'")
        self.assert_says(run([FULMAR, 'cluster', 'delete', 'colour', *where]), "deleted 'colour'")
        self.assert_says(run([FULMAR, 'cluster', 'delete', 'colour', *where]), "'colour' had no value")

    def test_a_command_that_would_stop_the_cluster_is_refused(self):
        self.start_all(more='idle = "sleep"')
        leader = self.leader()
        live, dead = (member for member in MEMBERS if member != leader)
        await_that(lambda: self.status(leader)['failures_bearable'] == 1, 'three sound voters', 30)
        self.nodes[dead].kill()
        await_that(lambda: self.status(leader)['members'][dead]['standing'] == 'unreachable', 'a dead member', 30)
        for member in (live, leader):
            self.assert_refused(self.verb(leader, 'remove', member, '--timeout', 0.5), 1,
                                'would stop the cluster', f'cannot count on member {dead}')
        self.assert_refused(self.verb(leader, 'transfer', dead, '--timeout', 0.5), 1, 'does not answer')
        self.assert_says(self.verb(leader, 'remove', dead, '--timeout', 30), f'member {dead} is removed')

    def test_stored_seats_are_read_from_the_snapshot_and_the_log(self):
        shutil.unpack_archive(os.path.join(os.path.dirname(__file__), '../../golden/seats/node0.tar.xz'), self.scratch)
        self.assert_says(run([FULMAR, 'cluster', 'log', self.directory(0)]), 'member 2 at 127.0.0.1:20020 is to stay a learner')
        self.start_node(0, members=(0,))
        self.assertGreater(self.status(self.leader())['snapshot'], 0)
        for member in (1, 2):
            await_that(lambda: f'cluster add {member} 127.0.0.1:200{member}0' in self.verb(0, 'replace', member).stderr,
                       f'the address of member {member}', 30)

    def test_a_command_without_a_directory_names_the_members_of_this_machine(self):
        directory = tempfile.mkdtemp(prefix='fulmar-system-', dir='/dev/shm')
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        member = self.cluster.members[0]
        config = self.cluster.configure(member, members={0: member.address})
        node = self.start([member.program, '--config', config, '--driver-dir', directory])
        node.await_line('leads', 30)

        def advice():
            return run([FULMAR, 'cluster', 'resume'], env={'FULMAR_DIR': f'{self.scratch}/none'}).stderr
        await_that(lambda: f'--dir {directory}' in advice(), "the member's directory in the error", 30)


if __name__ == '__main__':
    main()
