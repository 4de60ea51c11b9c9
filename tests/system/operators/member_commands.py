"""The commands of `fulmar cluster` work at any member's directory, and say what they did."""
import glob
import json
import os
import shutil
import signal
import tempfile

from advice import follow
from harness import FULMAR, IS_ROOT, await_that, main, run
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

    def test_a_transfer_that_is_not_taken_fails(self):
        self.start_all(idle='sleep', **{'election-timeout': '3s'})
        leader = self.leader()
        heir = (leader + 1) % len(MEMBERS)

        def offer():
            """The leader refuses at once if it has noticed the pause."""
            await_that(lambda: self.status(leader)['failures_bearable'] == 1, 'three sound voters', 30)
            self.nodes[heir].child.send_signal(signal.SIGSTOP)
            done = self.verb(leader, 'transfer', heir, '--timeout', 1, '--json')
            self.nodes[heir].child.send_signal(signal.SIGCONT)
            return done if 'finished' in done.stdout else None
        done = await_that(offer, 'an offer', 60)
        self.assert_refused(done, 1, 'has not taken it')
        self.assertEqual([json.loads(done.stdout)[key] for key in ('pass', 'finished')], [False, False])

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


class FindingTheMember(ClusterTest):
    def setUp(self):
        super().setUp()
        if glob.glob('/dev/shm/*/member-errors.dat') or glob.glob('/dev/shm/fulmar-node*'):
            self.skipTest('this machine has another member')
        user = os.path.basename(self.scratch)
        self.env = {'USER': user}
        self.default = f'/dev/shm/aeron-{user}'
        self.addCleanup(shutil.rmtree, self.default, ignore_errors=True)

    def shared_directory(self):
        directory = tempfile.mkdtemp(prefix='fulmar-node-', dir='/dev/shm')
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        return directory

    def start_alone(self, number):
        member = self.cluster.members[number]
        member.driver_dir = self.shared_directory()
        self.launch(number, members=[number], idle='sleep').await_line('leads', 30)
        return member

    def tool(self, words, **variables):
        return run([FULMAR, *words.split()], env={**self.env, **variables})

    def assert_finds(self, member, *verbs, remark=''):
        for words in verbs:
            done = self.tool(words)
            self.assertEqual(done.returncode, 0, done.output())
            self.assert_one_line(done, f"asking this machine's member in {member.driver_dir}{remark}\n")

    def test_verbs_that_read_find_the_only_member(self):
        self.assert_refused(self.tool('cluster log'), 2, 'DIR is required')
        waiting = self.start([FULMAR, 'status', '--wait'], env=self.env)
        member = self.start_alone(0)
        self.assert_finds(member, 'status', 'cluster status', 'top --once', 'stat', 'streams', 'channels', 'metrics', 'errors',
                          'loss', 'history', 'cluster log', f'report {self.scratch}/report')
        self.assertIn(member.driver_dir, self.tool('doctor').stdout)
        self.assert_refused(self.tool('secure status'), 2, member.driver_dir, 'no `secure-dir`')
        self.assert_refused(self.tool('cluster suspend'), 1, f'--dir {member.driver_dir}')
        self.assert_refused(self.tool(f'stat --dir {self.default}'), 1, f'no driver in {self.default}')
        self.assert_refused(self.tool('stat', FULMAR_DIR=self.dir), 1, f'no driver in {self.dir}')
        self.assertEqual(waiting.wait(), 0, waiting.output())
        self.assertEqual(waiting.stderr.count('asking'), 1, waiting.stderr)

        driver = self.driver(directory=self.default)
        self.assertEqual(self.tool('stat').stderr, '')
        self.assert_finds(member, 'status')
        driver.stop()
        self.assert_one_line(self.tool('errors'), f'{self.default} is not running', f'--dir {member.driver_dir}')
        shutil.rmtree(self.default)

        other = self.start_alone(1)
        for words in ('status', 'errors'):
            self.assert_refused(self.tool(words), 1, f'--dir {member.driver_dir}', f'--dir {other.driver_dir}')
        other.kill()
        self.assert_finds(member, 'errors')
        shutil.rmtree(other.driver_dir)
        member.kill()
        self.assert_finds(member, 'errors', 'history', remark=', which is not running')
        self.assert_refused(self.tool('stat'), 1, f'no driver in {self.default}')

    def test_a_member_that_is_closed_to_the_user_is_named(self):
        directory = self.shared_directory()
        os.chmod(directory, 0)
        self.addCleanup(os.chmod, directory, 0o700)
        powerless = ['setpriv', '--bounding-set=-all', '--inh-caps=-all'] if IS_ROOT else []
        self.assert_refused(run([*powerless, FULMAR, 'errors'], env=self.env), 1, f'{directory} is closed to this user')


if __name__ == '__main__':
    main()
