"""Members and backups on disks that fail for a moment, come late, lack calls, or belong to another user."""
import os
import pathlib
import shutil
import unittest

from backup import BackupTest
from harness import FULMAR, IS_ROOT, SLOW, await_that, main, run

NOBODY = 65534


class Disks(BackupTest):
    def setUp(self):
        super().setUp()
        self.members(**{'serve-backups': True})
        self.put()

    def put(self, value='v'):
        self.ask('cluster', 'put', 'key', value, *self.at)

    def once_without(self, calls):
        return run([FULMAR, 'backup', 'run', self.saved, *self.at, '--once'],
                   env={'LD_PRELOAD': os.environ['DISK_FAULTS_LIBRARY'], 'DISK_FAULTS': calls})

    @unittest.skipIf(SLOW > 1, 'a sanitizer wants to be preloaded first')
    def test_a_backup_needs_locks_but_no_links(self):
        self.assert_refused(self.once_without('flock'), 1, 'cannot lock', 'No locks available')
        for _ in range(2):
            done = self.once_without('renameat2 linkat')
            self.assertEqual(done.returncode, 0, done.output())
        self.assert_sound()

    def test_a_backup_before_its_mount_may_be_restarted_and_leaves_nothing(self):
        self.once()
        point = pathlib.Path(self.scratch, 'point')
        point.mkdir()
        self.assert_refused(self.backup(directory=point / 'backups/orders'), 1, 'not mounted')
        self.assertEqual(list(point.iterdir()), [])

    @unittest.skipUnless(IS_ROOT, 'needs root')
    def test_root_gives_new_files_to_the_owner_of_their_directory(self):
        self.saved.mkdir()
        self.leader.process.stop()
        files = pathlib.Path(self.leader.dir)
        (files / 'archive.lock').unlink()
        for path in (self.saved, files, *files.iterdir()):
            os.chown(path, NOBODY, NOBODY)
        self.cluster.start(self.leader)
        self.put()
        self.ask('cluster', 'snapshot', '--dir', self.leader.driver_dir)
        self.once()
        self.leader.process.stop()
        self.assertEqual([path for path in (*self.saved.iterdir(), *files.iterdir()) if path.stat().st_uid != NOBODY], [])

    def needs(self, *command):
        if not shutil.which(command[0]) or run(command).returncode != 0:
            self.skipTest(f'{command[0]} does not work here')

    def mount(self, *args):
        args[-1].mkdir(exist_ok=True)
        self.needs('mount', *args)
        self.addCleanup(run, ['umount', '--lazy', args[-1]])

    @unittest.skipUnless(IS_ROOT, 'needs root')
    def test_a_command_survives_a_restart_after_a_failed_sync(self):
        self.restart_after_failed_sync(is_verified=False)

    @unittest.skipUnless(IS_ROOT, 'needs root')
    def test_verify_harms_nothing_after_a_failed_sync(self):
        self.restart_after_failed_sync(is_verified=True)

    def restart_after_failed_sync(self, is_verified):
        pool, disk = pathlib.Path(self.scratch, 'pool'), pathlib.Path(self.scratch, 'disk')
        self.mount('-t', 'tmpfs', '-o', 'size=48m', 'pool', pool)
        self.needs('mkfs.ext4', '-qb', 4096, '-E', 'lazy_itable_init=0,lazy_journal_init=0', pool / 'image', '32m')
        self.needs('fallocate', '-l', '32m', pool / 'image')
        self.mount('-o', 'loop', pool / 'image', disk)
        self.needs('fstrim', disk)  # Only the blocks of new data need room in the pool.
        member = self.leader
        member.process.stop()
        member.dir = str(disk / 'member')
        self.cluster.start(member)
        self.put()
        await_that(lambda: (disk / 'member/archive.catalog').read_bytes()[2] == 103, 'the format of a catalog with a ring')
        self.needs('sync', '-f', disk)
        with self.assertRaises(OSError):
            (pool / 'others').write_bytes(bytes(48 << 20))
        value = 'v' * 20000
        if run([FULMAR, 'cluster', 'put', 'key', value, *self.at]).returncode != 0:
            self.skipTest('the sync failed before the command was acknowledged')
        self.assertEqual(member.process.wait(), 1, member.output())
        (pool / 'others').unlink()
        if is_verified:
            verdict = run([FULMAR, 'cluster', 'verify', member.dir])
            self.assertTrue(verdict.returncode == 0 or 'keep the directory' in verdict.stdout, verdict.output())
        self.cluster.start(member)
        member.process.stop()

        await_that(lambda: run(['umount', disk]).returncode == 0, 'the unmount')
        self.mount('-o', 'loop', pool / 'image', disk)
        self.cluster.start(member)
        self.assertIn(value, run([FULMAR, 'cluster', 'get', 'key', *self.at]).stdout)


if __name__ == '__main__':
    main()
