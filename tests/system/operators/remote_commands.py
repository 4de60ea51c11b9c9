"""An admin changes a cluster from a machine that has no member."""
import json
import re
import shlex
import signal

from harness import FULMAR, await_that, json_lines, main, run
from harness.sequencer_rig import SequencerTest

ALLOWED = {'remote-commands': True}


class RemoteCommands(SequencerTest):
    def reach(self, login='operator'):
        return ['--members', self.cluster.ingress(), '--credentials-file', self.login(login)]

    def verb(self, *args, login='operator'):
        return run([FULMAR, 'cluster', *args, *self.reach(login), '--timeout', 30], 90, env={'FULMAR_DIR': self.clients.dir})

    def done(self, *args):
        answer = self.verb(*args, '--json')
        self.assert_done(answer)
        return json.loads(answer.stdout)

    def authors(self, member, command):
        """Of the commands that the log has as done."""
        def records():
            log = run([FULMAR, 'sequencer', 'log', '--member-dir', member.dir, '--json'])
            return [each['by'] for each in json_lines(log.stdout) if each.get('command') == command and each['stage'] == 'done']
        return await_that(records, f'the record of {command}', 30)

    def test_only_admins_may_and_only_where_the_member_allows_it(self):
        self.members_with_operator()
        refused = self.verb('suspend')
        self.assert_refused(refused, 1, '`remote-commands = true`', f'--dir {self.leader.driver_dir}')
        self.cluster.configure(self.leader, **ALLOWED)
        self.leader.send_signal(signal.SIGHUP)
        self.leader.process.await_line('reloaded clients')
        self.assert_refused(self.verb('suspend', login='trader'), 1, 'only the `admins`')
        self.assertFalse(self.leader.status()['suspended'])
        self.assertTrue(self.done('suspend')['finished'])
        self.assertTrue(self.leader.status()['suspended'])

    def test_every_verb(self):
        self.members_with_operator(3, level=6, **ALLOWED)
        members = self.cluster.members
        await_that(lambda: self.leader.status()['failures_bearable'] == 1, 'three sound voters', 30)
        for words in (['upgrade'], ['suspend'], ['resume'], ['transfer', (self.leader.id + 1) % 3]):
            self.assertTrue(self.done(*words)['finished'], words)
        advice = re.search('`fulmar (.*)`', self.done('snapshot')['outcome'])[1]
        self.assert_done(run([FULMAR, *shlex.split(advice)], env={'FULMAR_DIR': self.clients.dir}))

        new = self.cluster.new_member(3)
        self.cluster.start(new)
        leaving = self.cluster.leader()
        for words in (['add', 3, new.address], ['promote', 3], ['demote', 3], ['promote', 3], ['remove', leaving.id]):
            self.assertTrue(self.done(*words)['finished'], words)

        self.assert_refused(self.verb('shutdown'), 1, 'add the id')
        self.assert_refused(self.verb('shutdown', 9), 1, 'there is no member 9')
        lost = next(member for member in members if member not in (leaving, self.cluster.leader(besides=leaving)))
        self.assert_refused(run([FULMAR, 'cluster', 'shutdown', lost.id, '--dir', leaving.driver_dir]), 1, 'belongs to member')
        self.done('shutdown', lost.id)
        self.assertEqual(lost.process.wait(), 0)
        self.cluster.start(lost, dir=f'{self.scratch}/new-disk')
        leader = self.cluster.leader(besides=leaving)
        await_that(lambda: 'lost_disk' in json.dumps(leader.status()), 'the news of the lost disk', 30)
        self.done('replace')
        await_that(lambda: leader.status()['failures_bearable'] == 1, 'three voters again', 30)
        for command in ('suspend', 'resume', 'snapshot', 'add 3', 'demote 3', f'remove {leaving.id}', f'replace {lost.id}'):
            self.assertEqual(self.authors(leader, f'cluster {command}'), ['login:operator'], command)

    def test_a_command_whose_answer_is_late_is_carried_out_once(self):
        self.members_with_operator(**ALLOWED)
        # The tool repeats a question after a second.
        slow = self.driver('--port', 'udp,fault=delay:600ms', directory=f'{self.scratch}/slow')
        self.assert_done(run([FULMAR, 'cluster', 'snapshot', *self.reach(), '--dir', slow.dir, '--timeout', 60], 120))
        self.assertEqual(self.authors(self.leader, 'cluster snapshot'), ['login:operator'])


if __name__ == '__main__':
    main()
