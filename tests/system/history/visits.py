"""Members give their log and their snapshots to programs without a session, and only to those who may have them."""
import json
import os
import pathlib

from harness import await_that, main, run
from harness.cluster_rig import MEMBERS, SEGMENT, ClusterTest
from harness.sequencer_rig import SequencerTest

VISITOR = os.environ['VISITS_PEER']


class PlainCluster(ClusterTest):
    def visit(self, *args):
        members = ','.join(f'{member}=127.0.0.1:{self.ports[member]}' for member in self.nodes)
        return run([VISITOR, '--dir', f'{self.scratch}/driver0', '--members', members, *map(str, args)], 60)

    def describe(self, member):
        answer = self.visit('--member', member)
        self.assertEqual(answer.returncode, 0, answer.output())
        return json.loads(answer.stdout)

    def copy(self, *args):
        path = pathlib.Path(self.scratch, 'copy')
        answer = self.visit('--out', path, *args)
        self.assertEqual(answer.returncode, 0, answer.output())
        return path.read_bytes()

    def test_every_member_gives_the_bytes_that_its_files_hold(self):
        self.start_all(more='idle = "sleep"\nserve-backups = true')
        self.leader()
        self.start_load()
        self.grow(2)
        self.end_load()
        self.assert_equal_states()
        described = self.describe(0)
        self.assertEqual((described['level'], described['branches'], described['sequencer']), (7, 1, 0))
        end = described['commit']
        logs = {self.copy('--member', member, '--log-until', end)[:end] for member in MEMBERS}
        self.assertEqual([len(log) for log in logs], [end])
        first = logs.pop()[:SEGMENT]
        await_that(lambda: pathlib.Path(self.directory(1), '0-0.rec').read_bytes() == first, 'the same log in the file')
        self.assert_refused(self.visit('--log-until', end, '--history', 7), 1, 'fault 6', 'has the history')

        self.snapshot()
        position, length = self.describe(2)['snapshots'][-1]
        snapshot = self.copy('--member', 2, '--snapshot', position)
        self.assertEqual(len(snapshot), length)
        self.assertEqual(snapshot, pathlib.Path(self.directory(2), f'state-{position}.snapshot').read_bytes())
        self.assert_refused(self.visit('--snapshot', position + 32), 1, 'fault 5', 'does not have')
        self.await_cut()
        self.assert_refused(self.visit('--log-until', end), 1, 'fault 5', 'is gone')

    def test_it_gives_nothing_unless_its_configuration_allows_it(self):
        self.start_node(0, members=[0], more='idle = "sleep"')
        for request in ((), ('--log-until', 1), ('--snapshot', 0)):
            self.assert_refused(self.visit(*request), 1, 'serve-backups = true')


class Logins(SequencerTest):
    def begin(self, **settings):
        """A second replica starts after the first one has written, so it needs a replay."""
        self.members_with_operator(**settings)
        for replica in ('a', 'b'):
            self.peer('count', '--replica', replica, '--credentials-file', self.login('trader')).await_line('live', 30)

    def first_message(self, *args):
        return self.control('log', '--count', '1', *args)

    def describe(self, *args):
        return run([VISITOR, '--dir', self.clients.dir, '--members', self.cluster.ingress(), *args])

    def test_a_new_cluster_replays_only_after_a_login(self):
        self.begin()
        self.assert_refused(self.first_message(), 1, '--credentials-file')
        self.assert_refused(self.describe(), 1, 'must log in')
        self.assert_refused(self.describe('--login', 'trader:guess'), 1, 'not accepted')
        self.assertEqual(json.loads(self.describe('--login', 'trader:secret').stdout)['sequencer'], 1)
        self.assertRegex(self.first_message('--credentials-file', self.login('trader')).stdout, '^1 ')


if __name__ == '__main__':
    main()
