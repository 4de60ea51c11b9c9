"""What operators see of a sequencer, and do to it."""
import json
import signal

from harness import FULMAR, await_that, main, run
from harness.sequencer_rig import SequencerTest


class SequencerOperators(SequencerTest):
    def test_status_names_who_writes_and_how_far_each_replica_is(self):
        self.members(3)
        for name in ('a', 'b'):
            self.peer('count', '--replica', name).await_line('live at index', 30)
        gateway = self.peer('ask', '--count', 1000)
        self.assertEqual(gateway.wait(60), 0, gateway.output())

        def is_settled():
            status = json.loads(self.status(None, '--json'))
            counter = next(source for source in status['sources'] if source['name'] == 'counter')
            return status if all(
                replica['behind'] is not None and replica['behind'] < 5 for replica in counter['replicas']) else None
        status = await_that(is_settled, 'replicas that have come along', 30)
        asker, counter = (next(source for source in status['sources'] if source['name'] == name)
                          for name in ('asker', 'counter'))
        self.assertEqual((asker['kind'], asker['epoch'], asker['sequence']), ('gateway', 1, 1000))
        self.assertEqual((counter['kind'], counter['epoch'], counter['sequence']), ('group', 1, 1000))
        self.assertEqual({replica['name'] for replica in counter['replicas']}, {'a', 'b'})
        self.assertGreater(status['index'], 2000)
        counters = self.counters()
        for name in ('counter/a', 'counter/b'):
            self.assertGreater(counters[f'sequencer last index: {name}'], 2000)
            self.assertGreater(counters[f'sequencer service time ns: {name}'], 0)
            self.assertIn(f'sequencer lag ns: {name}', counters)
        self.assert_counters_of_a_gateway()
        text = self.status()
        for words in ('messages a second', 'asker', 'counter', 'replica', 'behind'):
            self.assertIn(words, text)
        follower = next(member for member in self.cluster.members if member is not self.leader)
        self.assertIn(f'member {self.leader.id} leads', self.status(follower))

    def assert_counters_of_a_gateway(self):
        gateway = self.peer('ask', '--name', 'desk', '--count', 0, '--window', 10)
        gateway.await_line('open', 30)
        for what, least in (('last index', 2001), ('service time ns', 1), ('waiting messages', 1), ('lag ns', 0)):
            await_that(lambda: self.counters().get(f'sequencer {what}: desk', -1) >= least, what, 30, gateway)

    def counters(self):
        stat = run([FULMAR, 'stat', '--dir', self.clients.dir, '--match', 'sequencer', '--json'])
        return {line['label']: line['value'] for line in map(json.loads, stat.stdout.splitlines())}

    def test_an_admin_halts_a_gateway_and_an_application_which_may_come_again(self):
        self.members_with_operator()
        trader, operator = (['--credentials-file', self.login(name)] for name in ('trader', 'operator'))
        replica = self.peer('count', '--replica', 'a', *trader)
        replica.await_line('live at index', 30)
        gateway = self.peer('ask', '--count', 0, '--window', 10, *trader)
        gateway.await_line('open', 30)
        refused = self.halt('asker', *trader)
        self.assertEqual(refused.returncode, 1)
        self.assert_one_line(refused, 'only the `admins`')
        unknown = self.halt('askr', *operator)
        self.assertEqual(unknown.returncode, 1)
        self.assert_one_line(unknown, "nobody has written as 'askr'")
        self.assert_done(self.halt('asker', *operator))
        # A second line names the messages that were on their way, if there were any.
        self.assertEqual(gateway.wait(), 1)
        self.assertRegex(gateway.stderr, "^an operator has halted 'asker'.*\n('asker' closes.*\n)?$")
        self.assert_done(self.halt('counter', *operator))
        self.assert_refused(replica, 1, "'counter' ended at index", 'an operator has halted it')
        self.assert_refused(self.peer('ask', '--count', 100, *trader), 1, "an operator has halted 'asker'")
        for name in ('counter', 'asker'):
            self.assert_done(self.control('continue', name, *operator))
        self.peer('count', '--replica', 'a', *trader).await_line('live at index', 30)
        again = self.peer('ask', '--count', 100, *trader)
        self.assertEqual(again.wait(60), 0, again.output())
        self.assertEqual((self.source('asker')['epoch'], self.source('counter')['epoch']), (2, 1))

    def test_an_admin_promotes_a_standby_after_the_last_replica_has_died(self):
        self.members_with_operator(3, **{'session-timeout': '3s'})
        trader, operator = (['--credentials-file', self.login(name)] for name in ('trader', 'operator'))
        first = self.peer('count', '--replica', 'a', *trader)
        standby = self.peer('count', '--replica', 'b', '--standby', *trader)
        for replica in (first, standby):
            replica.await_line('live at index', 30)
        gateway = self.peer('ask', '--count', 1000, *trader)
        self.assertEqual(gateway.wait(60), 0, gateway.output())
        self.assertEqual(self.replicas(), {'a'})
        first.kill()
        await_that(lambda: self.replicas() == set(), 'the end of the replica that was killed', 30)
        refused = self.control('promote', 'counter', *trader)
        self.assertEqual(refused.returncode, 1)
        self.assert_one_line(refused, 'only the `admins`')
        # Longer than a client takes a cluster's silence for its end.
        absent = self.control('promote', 'counter', 'c', '--timeout', 11, *operator)
        self.assertEqual(absent.returncode, 1)
        self.assert_one_line(absent, "no standby 'c' of 'counter' has begun to write")
        self.assert_done(self.control('promote', 'counter', *operator))
        self.assertEqual(self.replicas(), {'b'})
        gateway = self.peer('ask', '--count', 1000, *trader)
        self.assertEqual(gateway.wait(60), 0, gateway.output())
        self.assertEqual(json.loads(gateway.stdout.splitlines()[-1])['count'], 2000)
        done = self.control('promote', 'counter', 'b', '--json', *operator)
        self.assertIs(json.loads(done.stdout)['pass'], True)

    def test_an_admin_waits_for_a_standby_while_the_leader_changes(self):
        self.members_with_operator(3)
        trader, operator = (['--credentials-file', self.login(name)] for name in ('trader', 'operator'))
        where = ['--dir', self.clients.dir, '--members', self.cluster.ingress()]
        self.peer('count', '--replica', 'a', *trader).await_line('live at index', 30)
        promotion = self.start([FULMAR, 'sequencer', 'promote', 'counter', 'b', '--timeout', 60, *where, *operator])
        self.start([FULMAR, 'sequencer', 'log', *where, *trader]).await_line('promote of counter replica b', 30)
        self.leader.kill()
        self.peer('count', '--replica', 'b', '--standby', *trader).await_line('live at index', 30)
        self.assertEqual(promotion.wait(60), 0, promotion.output())
        self.leader = self.cluster.leader()
        self.assertEqual(self.replicas(), {'a', 'b'})

    def test_an_admin_has_the_members_keep_snapshots_and_retires_the_application(self):
        # A new leader would get the command again, and take further snapshots.
        self.members_with_operator(3, **{'election-timeout': '2s', 'idle': 'sleep'})
        trader, operator = (['--credentials-file', self.login(name)] for name in ('trader', 'operator'))
        replicas = [self.peer('count', '--replica', name, *trader) for name in ('a', 'b')]
        for replica in replicas:
            replica.await_line('live at index', 30)
        gateway = self.peer('ask', '--count', 100, *trader)
        self.assertEqual(gateway.wait(60), 0, gateway.output())

        def kept():
            applications = json.loads(self.status(None, '--json'))['retention']['applications']
            return [snapshot['index'] for application in applications for snapshot in application['snapshots']]
        for args, count in ((('counter', 'a'), 1), ((), 3)):
            self.assert_done(self.control('snapshot', *args, *operator))
            self.assertEqual(len(kept()), count, self.leader.output())
        self.assertGreaterEqual(min(kept()), self.source('asker')['index'])
        self.assert_done(self.control('snapshot', 'counter', '--drop', kept()[0], *operator))
        self.assertEqual(len(kept()), 2)
        self.assert_refused(self.control('retire', 'counter', *trader), 1, 'only the `admins`')
        self.assert_done(self.control('retire', 'counter', '--give-up', *operator))
        self.assertEqual(kept(), [])
        for replica in replicas:
            self.assertEqual(replica.wait(30), 1, replica.output())

    def test_a_standby_sends_its_snapshot_only_after_a_lagging_writer_has_confirmed_it(self):
        self.members_with_operator(**{'session-timeout': '60s'})
        trader, operator = (['--credentials-file', self.login(name)] for name in ('trader', 'operator'))
        writer = self.peer('count', '--replica', 'a', *trader)
        for replica in (writer, self.peer('count', '--replica', 'b', '--standby', *trader)):
            replica.await_line('live at index', 30)
        self.assertEqual(self.peer('ask', '--name', 'first', '--count', 1, *trader).wait(30), 0)
        writer.child.send_signal(signal.SIGSTOP)
        self.peer('ask', '--count', 1, *trader).await_line('open', 30)
        await_that(lambda: self.source('asker')['sequence'] == 1, 'an input without an answer', 30)

        def kept():
            return json.loads(self.status(None, '--json'))['retention']['applications'][0]['snapshots']
        self.assertEqual(self.control('snapshot', 'counter', 'b', '--timeout', 4, *operator).returncode, 1)
        self.assertEqual(kept(), [])
        writer.child.send_signal(signal.SIGCONT)
        await_that(kept, "the standby's snapshot", 30)

    def test_a_name_belongs_to_the_principal_that_wrote_under_it_first(self):
        self.members_with_operator(3)
        trader, operator = (['--credentials-file', self.login(name)] for name in ('trader', 'operator'))
        self.peer('count', '--replica', 'a', *trader).await_line('live at index', 30)
        gateway = self.peer('ask', '--count', 100, *trader)
        self.assertEqual(gateway.wait(60), 0, gateway.output())
        self.assert_refused(self.peer('ask', *operator), 1, "'asker' cannot write", 'belongs to another principal')
        self.assert_refused(self.peer('count', '--replica', 'b', *operator), 1, "'counter' cannot write")
        # As all members know, also those that begin with a snapshot.
        snapshot = run([FULMAR, 'cluster', 'snapshot', '--dir', self.leader.driver_dir])
        self.assertEqual(snapshot.returncode, 0, snapshot.output())
        await_that(lambda: all(member.status()['snapshot'] > 0 for member in self.cluster.members), 'snapshots', 30)
        for member in self.cluster.members:
            member.kill()
        self.cluster.start_all()
        self.leader = self.cluster.leader()
        self.assert_refused(self.peer('ask', *operator), 1, 'belongs to another principal')
        self.assert_done(self.halt('asker', *operator))
        gateway = self.peer('ask', '--count', 100, *operator)
        self.assertEqual(gateway.wait(60), 0, gateway.output())

    def test_a_halt_does_not_free_a_name_whose_login_the_members_name(self):
        self.members_with_operator(1, sequencer={'enabled': True, 'logins.counter': 'trader', 'logins.services': 'operator'})
        trader, operator = (['--credentials-file', self.login(name)] for name in ('trader', 'operator'))
        replica = self.peer('count', '--replica', 'a', *trader)
        replica.await_line('live at index', 30)
        await_that(lambda: (self.source('counter') or {}).get('replicas'), 'an open name', 30, replica)
        self.assert_done(self.halt('counter', *operator))
        self.assert_refused(self.peer('count', '--replica', 'b', *operator), 1, '`sequencer.logins`')
        self.peer('count', '--replica', 'c', '--build', 'corrected', *trader).await_line('live at index', 30)

    def test_a_supervisor_can_tell_a_halt_from_a_failure(self):
        self.members_with_operator()
        operator = ['--credentials-file', self.login('operator')]

        def replica(name, status):
            process = self.peer('count', '--replica', name, '--halt-status', status, *operator)
            process.await_line('live at index', 30)
            return process
        halted = {status: replica(f'r{status}', status) for status in (0, 3)}
        self.assert_done(self.halt('counter', *operator))
        for status, process in halted.items():
            self.assert_refused(process, status, 'an operator has halted it')
        self.assert_done(self.control('continue', 'counter', *operator))
        failing = replica('r0', 0)
        self.clients.stop()
        self.assertEqual(failing.wait(60), 1, failing.output())

    def test_a_retirement_ends_a_halted_replica_that_waits(self):
        self.members_with_operator()
        operator = ['--credentials-file', self.login('operator')]
        first = self.peer('count', '--replica', 'a', *operator)
        first.await_line('live at index', 30)
        self.assert_done(self.halt('counter', *operator))
        first.wait(60)
        again = self.peer('count', '--replica', 'a', *operator)
        await_that(lambda: 'Halts last' in again.stderr, 'the replica waits', 30, again)
        self.assert_done(self.control('retire', 'counter', '--give-up', *operator))
        self.assertEqual(again.wait(30), 1, again.output())
        self.assertIn('retired', again.stderr.splitlines()[-1])
        self.assertNotIn('live at index', again.stdout)

    def test_nobody_halts_anything_over_the_network_where_no_admins_are_named(self):
        self.members()
        answer = self.halt('asker')
        self.assertEqual(answer.returncode, 1)
        self.assert_one_line(answer, 'has no `admins`')

    def test_messages_are_refused_while_the_application_that_answers_is_away(self):
        self.members(**{'session-timeout': '1s', 'sequencer': {'enabled': True, 'away-max': '200ms'}})
        replica = self.peer('count', '--replica', 'a')
        replica.await_line('live at index', 30)
        gateway = self.peer('ask', '--count', 100)
        self.assertEqual(gateway.wait(60), 0, gateway.output())

        def inputs():
            status = json.loads(self.status(None, '--json'))
            return status['inputs'], status['awaited']
        await_that(lambda: inputs() == ('taken', ''), 'an application that is there', 30)
        replica.kill()
        await_that(lambda: inputs() == ('refused', 'counter'), 'an application that is away', 30)
        self.assertIn("'counter' has no live replica", self.status())
        self.peer('ask', '--name', 'other', '--count', 3).await_line('open', 30)
        order = self.start([FULMAR, 'sequencer', 'log', '--dir', self.clients.dir, '--members', self.cluster.ingress()])
        order.await_line('reason counter is away', 30)
        self.peer('count', '--replica', 'a').await_line('live at index', 30)
        await_that(lambda: inputs() == ('taken', ''), 'an application that is back', 30)

    def test_a_cluster_that_is_no_sequencer_says_so(self):
        self.members(sequencer={'enabled': False})
        answer = run([FULMAR, 'sequencer', 'status', '--dir', self.leader.driver_dir])
        self.assertEqual(answer.returncode, 1)
        self.assert_one_line(answer, 'no sequencer')


if __name__ == '__main__':
    main()
