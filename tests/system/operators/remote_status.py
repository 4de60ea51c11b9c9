"""With --members, `fulmar cluster status` works on a machine that has no member and no driver."""
import json
import os

from harness import FULMAR, await_that, main, run
from harness.cluster_rig import MEMBERS, ClusterTest
from harness.config import write_secret


class RemoteStatus(ClusterTest):
    def remote(self, *args, members=MEMBERS):
        addresses = ','.join(f'{member}=127.0.0.1:{self.ports[member]}' for member in members)
        answer = run([FULMAR, 'cluster', 'status', '--members', addresses, *args], 60,
                     env={'FULMAR_DIR': f'{self.scratch}/none'})
        self.assertFalse(os.path.exists(f'/dev/shm/fulmar-{answer.pid}'), "the tool's own driver left its directory")
        return answer

    def secret_file(self, name, text):
        return write_secret(os.path.join(self.scratch, name), text)

    def test_it_logs_in_and_shows_the_view_of_the_leader_or_else_of_another_member(self):
        clients = self.secret_file('clients', 'trader secret\ncareful secret response\n')
        self.start_all(more=f'idle = "sleep"\ncredentials-file = "{clients}"')
        leader = self.leader()
        follower, other = (member for member in MEMBERS if member != leader)
        await_that(lambda: self.status(leader)['failures_bearable'] == 1, 'three sound voters', 30)
        before = self.status(leader)

        self.assert_refused(self.remote(), 1, 'must log in', '--credentials-file')
        for name, line, words in (('wrong', 'trader guess\n', 'not accepted'), ('short', 'careful secret\n', 'credentials')):
            self.assert_refused(self.remote('--credentials-file', self.secret_file(name, line)), 1, words)
        login = ['--credentials-file', self.secret_file('careful', 'careful secret response\n'), '--timeout', 30]
        # One address is enough, since the members name each other.
        answer = self.remote('--json', *login, members=[follower])
        self.assertEqual(answer.returncode, 0, answer.output())
        status = json.loads(answer.stdout)
        self.assertEqual((status['member'], status['serving'], status['failures_bearable']), (leader, True, 1))
        self.assertEqual((status['sessions'], status['log_end']), (0, before['log_end']), 'a question is not logged')
        self.assertEqual(self.status(follower)['member'], follower)

        for member in (leader, other):
            self.nodes[member].kill()
        await_that(lambda: self.status(follower)['leader'] < 0, 'the end of the leader', 30)
        text = self.remote(*login).stdout
        for words in ('no leader known', 'too few voters', f'this is the view of member {follower}'):
            self.assertIn(words, text)
        self.assert_refused(self.verb(follower, 'snapshot', '--timeout', 0.2), 1, 'there is no leader now')

    def test_it_says_that_no_member_answers(self):
        self.assert_refused(self.remote('--timeout', 0.5), 1, 'no member answers', 'busy')


if __name__ == '__main__':
    main()
