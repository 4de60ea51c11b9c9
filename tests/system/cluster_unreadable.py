"""Snapshots that a member cannot read: it keeps them, names them, and goes on from what it can read."""
import os
import re

from harness import FULMAR, await_that, json_lines, main, run
from harness.cluster_rig import MEMBERS, ClusterTest

VERSION_AT = 8
BODY_AT = 200


class ClusterUnreadable(ClusterTest):
    def snapshots(self, member):
        """Names of snapshots, the newest last."""
        names = [name for name in os.listdir(self.directory(member)) if name.endswith('.snapshot')]
        return sorted(names, key=lambda name: int(re.sub(r'\D', '', name)))

    def change(self, member, name, at):
        """One byte; the same again changes it back."""
        with open(f'{self.directory(member)}/{name}', 'r+b') as file:
            file.seek(at)
            byte = file.read(1)[0]
            file.seek(at)
            file.write(bytes([byte ^ 3]))

    def content(self, member, name):
        with open(f'{self.directory(member)}/{name}', 'rb') as file:
            return file.read()

    def verify(self, member, status):
        verified = run([FULMAR, 'cluster', 'verify', self.directory(member), '--json'])
        self.assertEqual(verified.returncode, status, verified.output())
        return json_lines(verified.stdout)

    def stop_with_snapshots(self):
        """All members hold two snapshots, and their logs begin later than the first one. One of them, which does not
        lead, is stopped."""
        self.start_all()
        self.start_load()
        for _ in range(2):
            self.grow(2)
            self.snapshot()
        self.await_cut()
        member = (self.leader() + 1) % len(MEMBERS)
        self.assertEqual(self.nodes[member].stop(), 0, self.nodes[member].output())
        self.assertEqual(len(self.snapshots(member)), 2)
        return member

    def test_the_one_before_is_used_and_the_file_stays(self):
        member = self.stop_with_snapshots()
        newest = self.snapshots(member)[-1]
        self.assertTrue(self.verify(member, 0)[-1]['pass'])
        self.change(member, newest, VERSION_AT)
        content = self.content(member, newest)
        lines = self.verify(member, 1)
        self.assertEqual([line['snapshot'] for line in lines if not line['pass'] and 'snapshot' in line], [newest])

        self.start_node(member)
        self.assertIn(f'{newest} cannot be read: it is of version 2', self.nodes[member].stderr)
        aside = newest.replace('.snapshot', '.unreadable')
        self.assertIn(aside, self.nodes[member].stdout)
        self.assertEqual(self.content(member, aside), content)
        # The others have one of this position, too.
        await_that(lambda: newest in self.snapshots(member), 'a copy comes from another member', 30)
        self.grow(1)
        self.end_load()
        self.assert_equal_states()
        self.assertEqual(self.content(member, aside), content)
        self.assertEqual(self.verify(member, 0)[-1]['set_aside'], 1)

    def test_a_member_without_any_says_what_to_do_and_finds_them_again(self):
        member = self.stop_with_snapshots()
        names = self.snapshots(member)
        for name in names:
            self.change(member, name, BODY_AT)
        process = self.launch(member)
        self.assertEqual(process.wait(30), 1, process.output())
        refusal = process.stderr.splitlines()[-1]
        set_aside = [name.replace('.snapshot', '.unreadable') for name in names]
        for words in ('fulmar cluster replace', 'start the version', *set_aside):
            self.assertIn(words, refusal)
        self.assertEqual(self.snapshots(member), [])

        # As a version that can read them sees them.
        for name in set_aside:
            self.change(member, name, BODY_AT)
        self.start_node(member)
        self.assertIn(names[-1], self.snapshots(member))
        self.grow(1)
        self.end_load()
        self.assert_equal_states()


if __name__ == '__main__':
    main()
