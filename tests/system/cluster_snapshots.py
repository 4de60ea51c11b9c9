"""Three `fulmar-node` on loopback: snapshots, the log that goes before them, and members that come back."""
import shutil

from harness import await_that, main
from harness.cluster_rig import MEMBERS, ClusterTest


class ClusterSnapshots(ClusterTest):
    def test_log_is_cut_and_an_emptied_member_comes_back(self):
        self.start_all()
        self.start_load()
        self.grow(4)
        self.assertEqual([status['log_begin'] for status in self.all_status()], [0, 0, 0])
        self.snapshot()
        self.await_cut()

        emptied = (self.leader() + 1) % len(MEMBERS)
        self.assertEqual(self.nodes[emptied].stop(), 0, self.nodes[emptied].output())
        shutil.rmtree(self.directory(emptied))
        self.start_node(emptied)

        def is_taken_in():
            self.verb(self.leader(), 'replace', emptied)  # refused until it was heard, and once it is done
            own = next(member for member in self.status(self.leader())['members'] if member['id'] == emptied)
            status = self.status(emptied)
            return own['voter'] and status['snapshot'] > 0 and status['role'] in ('follower', 'leader')
        await_that(is_taken_in, 'the emptied member votes again', 60)
        self.grow(1)
        self.end_load()
        self.assertGreater(self.assert_equal_states()[emptied]['log_begin'], 0)

    def test_members_start_from_their_snapshots(self):
        self.start_all()
        self.start_load()
        self.grow(4)
        self.snapshot()
        self.await_cut()
        self.grow(1)
        before = self.status(self.leader())
        for member in MEMBERS:
            self.nodes[member].kill()
        self.start_all()
        self.grow(1)
        self.end_load()
        for status in self.assert_equal_states():
            self.assertEqual(status['snapshot'], before['snapshot'])
            self.assertGreaterEqual(status['log_end'], before['commit'])

    def test_a_leader_that_was_just_elected_takes_a_command(self):
        # On slow disks the first event of a term takes long to commit, and the leader does not serve until then.
        for member in MEMBERS:
            self.launch(member, more='storage-fault = "slow:1,delay:200ms"\nelection-timeout = "2s"')
        for node in self.nodes.values():
            node.await_line('ready: ', 30)
        elected = await_that(lambda: next((status for status in self.all_status() if status['role'] == 'leader'), None),
                             'an election', 30)
        wish = self.verb(elected['member'], 'snapshot')
        self.assertEqual(wish.returncode, 0, wish.output())

    def test_a_long_log_is_cut_by_itself(self):
        self.start_all(interval='512k')
        self.start_load()
        self.grow(8)
        self.await_cut()
        self.end_load()
        self.assert_equal_states()


if __name__ == '__main__':
    main()
