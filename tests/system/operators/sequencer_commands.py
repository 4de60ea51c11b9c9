"""Whoever may use a member's directory may command a sequencer, and the status says which command helps."""
import json
import os

from advice import follow
from harness import FULMAR, await_that, main, run
from harness.sequencer_rig import PEER, SequencerTest

SETTINGS = {'idle': 'sleep', 'heartbeat-interval': '50ms', 'session-timeout': '2s',
            'sequencer': {'enabled': True, 'away-max': '200ms'}}


class SequencerCommands(SequencerTest):
    def at(self, member, *args):
        return run([FULMAR, 'sequencer', *args, '--dir', member.driver_dir, '--timeout', 30], 60)

    def build(self, versions, *args):
        return self.start([PEER, 'build', versions, '--dir', self.clients.dir, '--members', self.cluster.ingress(), *args])

    def follower(self):
        return next(member for member in self.cluster.members if member is not self.leader and member.is_up())

    def assert_says(self, command, words):
        self.assert_done(command)
        self.assertIn(words, command.stdout)

    def await_counter(self, **wanted):
        await_that(lambda: wanted.items() <= self.source('counter').items(), f'an application with {wanted}', 30)

    def ask(self, *args):
        gateway = self.peer('ask', '--count', 10, *args)
        self.assertEqual(gateway.wait(60), 0, gateway.output())

    def test_without_admins_the_advice_of_the_status_works(self):
        self.members(3, **SETTINGS)
        first = self.peer('count', '--replica', 'a', '--snapshots', f'{self.scratch}/a')
        standby = self.peer('count', '--replica', 'b', '--standby')
        for replica in (first, standby):
            replica.await_line('live at index', 30)
        self.ask()
        self.await_counter(state='running', live=1, diverged=0, snapshot_age_ns=None, log_kept_from=0)
        await_that(lambda: [each['applied'] is not None for each in self.source('counter')['standbys']] == [True],
                   'a standby that has caught up', 30)
        self.assertIsNotNone(self.source('counter')['replicas'][0]['version'])

        self.assert_says(self.at(self.follower(), 'snapshot'), 'has stored one')
        self.assertGreater(self.source('counter')['log_kept_from'], 0)
        # A follower knows less, and names the command that shows the leader's view.
        remote = follow(self.status(self.follower()), 'status', env={'FULMAR_DIR': f'{self.scratch}/none'})
        for words in ('running: 1 live, 0 diverged, 1 standby; snapshot', 'standby    b', 'counter holds the log'):
            self.assert_says(remote, words)

        first.kill()
        await_that(lambda: "'counter' has no live replica" in self.status(), 'an application that is away', 30)
        self.assert_says(follow(self.status(), 'promote'), "a standby of 'counter' writes now")
        self.await_counter(state='running', live=1, standbys=[])

        standby.kill()
        await_that(lambda: "messages are refused for 'counter'" in self.status(), 'refused inputs', 30)
        late = self.peer('ask', '--name', 'late', '--count', 3)
        await_that(lambda: json.loads(self.status(None, '--json'))['refused'] > 0, 'refused messages', 30)
        late.kill()
        self.assert_refused(self.at(self.follower(), 'continue', 'counter'), 1, "'counter' is not held")
        self.assert_says(follow(self.status(), 'halt'), "'counter' is halted")
        self.assertTrue(self.source('counter')['halted'])
        self.assertIn("'counter' is halted, so gateways' messages get no answer", self.status())
        self.peer('count', '--replica', 'c', '--standby')
        self.assert_refused(self.at(self.follower(), 'promote', 'counter'), 1, 'has halted this build')
        self.assert_says(follow(self.status(), 'continue'), "'counter' may write again")
        await_that(lambda: 'sequencer promote' in self.status(), 'advice to promote the standby', 30)
        self.assert_done(follow(self.status(), 'promote'))
        self.await_counter(state='running', halted=False)

    def test_a_command_at_a_follower_outlasts_its_leader(self):
        self.members(3, **SETTINGS)
        self.peer('count', '--replica', 'a').await_line('live at index', 30)
        promotion = self.start([FULMAR, 'sequencer', 'promote', 'counter', 'b', '--json', '--timeout', 60,
                                '--dir', self.follower().driver_dir])
        order = self.start([FULMAR, 'sequencer', 'log', '--dir', self.clients.dir, '--members', self.cluster.ingress()])
        order.await_line('promote of counter replica b', 30)
        self.leader.kill()
        self.peer('count', '--replica', 'b', '--standby')
        self.assertEqual(promotion.wait(60), 0, promotion.output())
        self.assertEqual(json.loads(promotion.stdout),
                         {'pass': True, 'finished': True, 'outcome': "replica 'b' of 'counter' writes now"})

    def test_with_members_a_command_outlasts_the_member_that_it_went_through(self):
        self.members_with_operator(3, **SETTINGS)
        login = ['--credentials-file', self.login('operator')]
        self.build('1,1', '--replica', 'a', *login).await_line('live at index', 30)
        for member in self.cluster.members:
            found_at = f'/dev/shm/fulmar-{os.getpid()}-member-{member.id}'
            os.symlink(member.driver_dir, found_at)
            self.addCleanup(os.unlink, found_at)
        # Without a login the command goes through the member itself, and with one through its driver.
        for way in ([], login):
            with self.subTest(way=way):
                self.leader = self.cluster.leader()
                stuck = self.start([FULMAR, 'sequencer', 'promote', 'counter', f'standby{len(way)}', '--timeout', 600,
                                    '--dir', self.leader.driver_dir, '--members', self.cluster.ingress(), *way])
                order = self.start([FULMAR, 'sequencer', 'log', '--dir', self.clients.dir,
                                    '--members', self.cluster.ingress(), *login])
                order.await_line(f'promote of counter replica standby{len(way)}', 30)
                self.leader.kill()
                self.build('1,1', '--replica', f'standby{len(way)}', '--standby', *login)
                self.assertEqual(stuck.wait(60), 0, stuck.output())
                self.assertIn('goes to the other members', stuck.stderr)
                self.cluster.start(self.leader)

    def test_one_command_frees_the_log_although_nobody_writes(self):
        def retention():
            return json.loads(self.status(None, '--json'))['retention']

        self.members(**SETTINGS)
        self.peer('count', '--replica', 'a').await_line('live at index', 30)
        for _ in range(2):
            self.ask()
            self.assert_done(self.at(self.leader, 'snapshot'))
        self.assertEqual(len(retention()['applications'][0]['snapshots']), 2)
        self.assert_says(self.at(self.leader, 'snapshot', '--free-log'), 'claims only the log after its new snapshot')
        await_that(lambda: len(retention()['applications'][0]['snapshots']) == 1, 'one snapshot', 30)
        self.assertEqual([holder['position'] for holder in retention()['holders']],
                         [retention()['applications'][0]['snapshots'][0]['position']])
        self.assert_refused(self.at(self.leader, 'snapshot', 'nobody', '--free-log'), 1, "nobody has written as")
        later = self.peer('count', '--replica', 'b')
        later.await_line('began with the snapshot', 30)

    def test_each_word_of_the_status_means_one_thing(self):
        def holders():
            return sorted(each['holder'] for each in json.loads(self.status(None, '--json'))['retention']['holders'])

        self.members(**SETTINGS)
        first = self.build('1,1', '--replica', 'a')
        await_that(lambda: holders() == ['not_yet_written'], 'an application that has not written', 30, first)
        self.assertIn('(has not written yet, version 1)', self.status())
        self.ask()
        beside = self.build('2,2', '--replica', 'b', '--no-await-switch')
        await_that(lambda: holders() == ['inactive_version', 'required'], 'a second version', 30, beside)
        self.assertNotIn('optional', self.status())
        self.build('1,1', '--replica', 'c', '--optional').await_line('live at index', 30)
        beside.stop()
        first.stop()
        await_that(lambda: holders() == ['inactive_version', 'optional'], 'an optional application', 30)
        status = json.loads(self.status(None, '--json'))
        self.assertEqual([(each['role'], each['kind']) for each in status['applications'] + status['gateways']],
                         [('application', 'group'), ('gateway', 'gateway')])

    def test_a_directory_only_counts_for_its_own_cluster_and_names_stay_text(self):
        self.members(**SETTINGS)
        other = self.leader
        self.members(**SETTINGS)
        name = 'desk\x1b[2J'
        self.peer('ask', '--name', name, '--count', 0).await_line('open', 30)
        where = ['--members', self.cluster.ingress()]
        self.assert_refused(self.at(other, 'halt', name, *where), 1, 'has no `admins`')
        self.assertFalse(self.source(name)['halted'])
        for command in (self.at(self.leader, 'halt', name, *where), self.at(self.leader, 'status'),
                        self.control('log', '--count', 1)):
            self.assert_says(command, r'desk\x1b[2J')
            self.assertNotIn('\x1b', command.stdout)


if __name__ == '__main__':
    main()
