"""A new member joins at an older snapshot, which a backup's claim keeps."""
from backup import BackupTest
from harness import await_that, main


class Joining(BackupTest):
    def snapshot_and_restart(self):
        await_that(lambda: self.leader.status()['sessions'] == 0, 'the last client has left', 30)
        before = self.leader.status()['snapshot']
        self.ask('cluster', 'snapshot', '--dir', self.leader.driver_dir)
        await_that(lambda: self.leader.status()['snapshot'] > before, "the member's snapshot", 30)
        status = self.leader.status()
        self.leader.process.stop()
        self.cluster.start(self.leader)
        self.cluster.leader()
        return status

    def test_at_a_snapshot_in_a_term_whose_beginning_is_purged(self):
        self.members(**{'serve-backups': True, 'snapshot-interval': '0'})
        for _ in range(20):
            self.ask('cluster', 'put', 'key', 'x' * 15_000, *self.at)
        first = self.snapshot_and_restart()
        self.once()
        self.ask('cluster', 'put', 'key', 'last', *self.at)
        self.snapshot_and_restart()
        await_that(lambda: self.leader.status()['log_begin'] > 0, 'a purge', 30)
        self.snapshot_and_restart()

        new = self.cluster.new_member(1)
        self.cluster.start(new)
        self.ask('cluster', 'add', 1, new.address, '--timeout', 30, '--dir', self.leader.driver_dir)
        self.cluster.await_caught_up(new)
        self.assertLessEqual(new.status()['log_begin'], first['snapshot'])


if __name__ == '__main__':
    main()
