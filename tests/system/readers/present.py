"""The end of the order, and being live, never rest on a member that is behind."""
import re

from harness import FULMAR, await_that, json_lines, main, run
from readers_rig import ReadersTest

UNCONFIRMED = 'no leader has confirmed where'


class Present(ReadersTest):
    def tool(self, member, *args):
        return [FULMAR, *args, '--dir', member.driver_dir, '--members', self.cluster.ingress()]

    def write(self, name):
        """Opens a gateway, and returns the index of that event."""
        gateway = self.peer('ask', '--name', name)
        self.assertEqual(gateway.wait(60), 0, gateway.output())
        opened = run(self.tool(self.cluster.leader(), 'sequencer', 'log', '--json', '--source', name, '--count', 1))
        return json_lines(opened.stdout)[0]['index']

    def number_after(self, words, process):
        self.assertEqual(process.wait(60), 0, process.output())
        return int(re.search(words + r' (\d+)', process.stdout)[1])

    def test_readers_beside_a_removed_member_reach_the_end(self):
        self.members(3)
        self.write('before')
        leader = self.cluster.leader()
        removed = next(member for member in self.cluster.members if member is not leader)
        folder = ('--snapshots', f'{self.scratch}/folder')
        self.number_after('reached', self.peer('observe', *folder))
        self.cluster.order(leader, 'remove', removed)
        self.await_standstill(removed)
        index = self.write('after')

        for args, words in (((), 'reached'), (folder, 'reached'), (('--start', 'now'), 'an empty state after index')):
            observer = self.peer('observe', *args, directory=removed.driver_dir)
            self.assertGreaterEqual(self.number_after(words, observer), index)
        for _ in range(4):  # It draws the member that it asks first.
            export = run(self.tool(removed, 'sequencer', 'log', '--json', '--end'))
            self.assertEqual(export.returncode, 0, export.output())
            self.assertGreaterEqual(json_lines(export.stdout)[-1]['index'], index)

    def test_a_reader_that_lists_one_member_goes_on_without_it(self):
        self.members(3)
        self.write('before')
        listed = self.cluster.leader()
        (only,) = (each for each in self.cluster.ingress().split(',') if each.startswith(f'{listed.id}='))
        export = self.start([FULMAR, 'sequencer', 'log', '--json', '--dir', self.dir, '--members', only])
        export.await_line('"before"')
        listed.kill()
        self.cluster.leader(besides=listed)
        self.write('after')
        export.await_line('"after"', 20)

    def lag_ns(self, member, name):
        counters = run([FULMAR, 'stat', '--json', '--match', f'lag ns: {name}', '--dir', member.driver_dir])
        return int(re.search(r'"value": ?(\d+)', counters.stdout)[1])

    def await_standstill(self, member):
        await_that(lambda: 'may have gone on' in run([FULMAR, 'sequencer', 'status', '--dir', member.driver_dir]).stdout,
                   'a status without a leader', 30)

    def test_without_a_quorum_readers_get_what_there_is_and_say_so(self):
        self.members(2)
        index = self.write('before')
        left = self.cluster.leader()
        back_up = self.tool(left, 'backup', 'run', f'{self.scratch}/backup', '--once')
        self.assertEqual(run(back_up).returncode, 0)
        lost = next(member for member in self.cluster.members if member is not left)
        gateway = self.peer('ask', '--say', 'nobody answers', directory=left.driver_dir)
        gateway.await_line('open: NONE', 60)
        lost.kill()

        backup = self.start([*back_up, '--timeout', 1])  # The other member still believes that it leads.
        observer = self.peer('observe', directory=left.driver_dir)
        export = run(self.tool(left, 'sequencer', 'log', '--json', '--end'))
        self.assertEqual(export.returncode, 1)
        self.assertIn(UNCONFIRMED, export.stderr.splitlines()[-1])
        self.assertGreaterEqual(json_lines(export.stdout)[-1]['index'], index)
        self.assertEqual(run(self.tool(left, 'sequencer', 'log', '--to', index)).returncode, 0)
        self.assertEqual(backup.wait(60), 1, backup.output())
        self.await_error(observer, UNCONFIRMED)
        self.assertEqual(observer.stdout, '')
        await_that(lambda: self.lag_ns(left, 'asker') > 3e9, "the gateway's lag", 20, gateway)

        self.cluster.start(lost)
        self.assertGreaterEqual(self.number_after('reached', observer), index)

    def test_an_observer_needs_no_name_even_for_its_snapshots(self):
        self.members()
        self.assertEqual(self.number_after('reached', self.peer('observe')), 0)
        self.write('first')
        folder = ('--snapshots', f'{self.scratch}/folder')
        index = self.number_after('reached', self.peer('observe', *folder))
        self.assertEqual(self.number_after('the snapshot at index', self.peer('observe', *folder)), index)


if __name__ == '__main__':
    main()
