"""The daemons under what containers and logind do to them: variables, limits, a read-only root, and a deleted directory."""
import os
import pathlib
import shutil
import subprocess
import time
import unittest

from harness import FULMAR, FULMARD, IS_ROOT, SystemTest, await_that, main, run, udp_port
from harness.cluster import Cluster
from harness.driver_files import Cnc
from harness.network import Loopback

NODE, ARCHIVE = os.environ['FULMAR_NODE'], os.environ['FULMAR_ARCHIVE']
SETTINGS = {'log-term-length': '64k', 'segment-length': '64k', 'idle': 'sleep'}


class Daemons(SystemTest):
    def commands(self):
        """Each daemon's prefix of variables, and a command that starts it with its driver in self.dir."""
        return {'FULMAR': [FULMARD, '--dir', self.dir],
                'FULMAR_NODE': [NODE, '--id', 0, '--dir', f'{self.scratch}/member', '--driver-dir', self.dir,
                                '--members', f'0=127.0.0.1:{udp_port()}', '--log-term-length', '64k', '--segment-length', '64k'],
                'FULMAR_ARCHIVE': [ARCHIVE, '--archive-dir', f'{self.scratch}/archive', '--dir', self.dir]}

    def cluster(self, members, **settings):
        cluster = Cluster(Loopback(), members=members, settings={**SETTINGS, **settings})
        self.addCleanup(cluster.close)
        cluster.start_all()
        cluster.leader(seconds=60)
        return cluster


class Variables(Daemons):
    def test_those_of_a_kubernetes_service_are_skipped(self):
        for prefix, command in self.commands().items():
            links = {f'{service}_{name}': value for service in ('FULMAR', prefix) for name, value in
                     {'SERVICE_HOST': '10.96.0.7', 'SERVICE_PORT': '9464', 'PORT': 'tcp://10.96.0.7:9464',
                      'PORT_9464_TCP_PROTO': 'tcp'}.items()}
            daemon = self.start(command, env=links)
            daemon.await_line('ready')
            self.assertEqual(daemon.stop(), 0, daemon.output())
            self.assertNotIn('unused', daemon.output())

    def test_an_error_names_its_variable(self):
        for prefix, command in self.commands().items():
            for name in {'FULMAR_PORT', 'FULMAR_SECURE_DIR', f'{prefix}_PORT', f'{prefix}_HTTP'}:
                with self.subTest(daemon=prefix, variable=name):
                    daemon = self.start(command, env={name: 'bogus'})
                    self.assertNotEqual(daemon.wait(), 0, daemon.output())
                    self.assert_one_line(daemon, 'bogus', name)


class Limits(Daemons):
    def cgroup(self, controller, new, old):
        """Makes a group below this process's own, and returns its file of processes. new, old: files of each version."""
        groups = {name: line.split(':', 2)[2] for line in pathlib.Path('/proc/self/cgroup').read_text().splitlines()
                  for name in line.split(':')[1].split(',')}
        own = f'{controller}{groups[controller]}' if controller in groups else groups.get('', '/')
        folder = pathlib.Path(f'/sys/fs/cgroup/{own}/fulmar-test-{os.getpid()}')
        try:
            folder.mkdir()
            self.addCleanup(folder.rmdir)
            name, value = old if controller in groups else new
            (folder / name).write_text(value)
        except OSError as error:
            self.skipTest(f'no cgroup for {controller} can be made: {error}')
        return folder / 'cgroup.procs'

    def limited_driver(self, *args):
        self.dir = f'/dev/shm/fulmar-test-{os.getpid()}'
        self.addCleanup(shutil.rmtree, self.dir, ignore_errors=True)
        processes = self.cgroup('memory', ('memory.max', '256M'), ('memory.limit_in_bytes', '256M'))
        return self.driver(*args, small=False, prefix=['sh', '-c', f'echo $$ >{processes} && exec "$@"', 'sh'])

    def publish(self, channel):
        return self.start([FULMAR, 'pub', '--dir', self.dir, '--channel', channel, '--timeout', 60], stdin=subprocess.PIPE)

    def test_streams_beyond_a_memory_limit_are_refused(self):
        driver = self.limited_driver()
        self.assertRegex(driver.fulmar('doctor').stdout, r'\d+ MiB free in /dev/shm, because .* memory limit of 256 MiB')
        publishers = [self.publish(f'aeron:udp?endpoint=127.0.0.1:{udp_port()}') for _ in range(8)]
        refused = await_that(lambda: [each for each in publishers if each.poll() is not None], 'a refusal', 30, driver)
        self.assert_refused(refused[0], 1, 'space', 'memory limit')

        def are_answered():
            made = sum(label.startswith('pub-lmt') for *_, label in Cnc(self.dir).counters())
            return made > 0 and made + sum(each.poll() is not None for each in publishers) == len(publishers)
        await_that(are_answered, 'the other streams', 30, driver)
        self.assertEqual(driver.stop(), 0, driver.output())

    def test_a_sparse_stream_opens_although_it_could_not_be_filled(self):
        driver = self.limited_driver()
        self.publish('aeron:ipc?term-length=32m|sparse=false')
        await_that(lambda: any(label.startswith('pub-lmt') for *_, label in Cnc(self.dir).counters()), 'the first stream')
        where = ['--dir', self.dir, '--channel', 'aeron:ipc?term-length=64m|sparse=true', '--stream', 7]
        reader = self.start([FULMAR, 'sub', *where])
        self.start([FULMAR, 'pub', *where], stdin=subprocess.PIPE).send('light\n')
        reader.await_line('light')
        self.assertEqual(driver.stop(), 0, driver.output())

    def test_sparse_streams_stop_growing_at_a_memory_limit(self):
        driver = self.limited_driver()
        channel = 'aeron:ipc?term-length=32m|sparse=true'
        writers = []
        for stream in range(4):
            where = ['--dir', self.dir, '--channel', channel, '--stream', stream + 1]
            writers.append(self.start([FULMAR, 'pub', *where, '--timeout', 60], stdin=subprocess.PIPE))
            self.start(['sh', '-c', 'exec "$@" >/dev/null', 'sh', FULMAR, 'sub', *where])
        await_that(lambda: sum(label.startswith('sub-pos') for *_, label in Cnc(self.dir).counters()) == 4, 'four streams')
        for stream in range(4):
            self.start(['sh', '-c', f'yes {"x" * 1000} | "$@"', 'sh', FULMAR, 'pub', '--dir', self.dir, '--channel', channel,
                        '--stream', stream + 1, '--timeout', 5])
        await_that(lambda: 'gets no more pages' in driver.output(), 'a stream that waits for pages', 60, driver)
        self.assertEqual(driver.stop(), 0, driver.output())

    def test_the_status_names_a_follower_that_a_quota_throttles(self):
        processes = self.cgroup('cpu', ('cpu.max', '20000 100000'), ('cpu.cfs_quota_us', '20000'))
        cluster = self.cluster(3)
        leader = cluster.leader()
        slow = next(member for member in cluster.members if member is not leader)
        slow.process.stop()
        cluster.start(slow, idle='spin')
        processes.write_text(str(slow.process.pid))

        def status():
            return ' '.join(run([FULMAR, 'status', '--dir', leader.driver_dir]).stdout.split())
        said = await_that(lambda: f'a CPU quota pauses all threads of member {slow.id}' in (text := status()) and text,
                          'the trouble', 60)
        self.assertNotIn('No problems', said)
        self.assertIn(f'member {slow.id}: kernel sockets, not pinned, paused by a CPU quota', said)


@unittest.skipUnless(IS_ROOT, 'mounting takes root')
class ReadOnlyRoot(SystemTest):
    def start_driver(self, user, closed, **variables):
        """Starts a driver with a memif port, in a mount namespace in which the folders `closed` are empty and read-only."""
        if run(['unshare', '--mount', 'true']).returncode != 0:
            self.skipTest('no namespaces here')
        script = (f'mount -t tmpfs -o mode=777 own /mnt && cp {FULMARD} /mnt/ && '
                  f'for each in {closed}; do mount -t tmpfs -o ro own $each; done && '
                  f'exec setpriv --reuid {user} --regid 0 --clear-groups env -u XDG_RUNTIME_DIR "$@"')
        return self.start(['unshare', '--mount', 'sh', '-c', script, 'sh', '/mnt/fulmard', '--dir', '/mnt/driver',
                           '--hugepages', 'off', '--port', 'memif:server:/mnt/link'], env=variables)

    def test_dpdk_puts_its_files_beside_the_drivers_directory(self):
        for user in (0, 1000680000):
            driver = self.start_driver(user, '/tmp /run')
            driver.await_line('ready in')
            self.assertIn(f'runtime files in /mnt/fulmar-dpdk-{user}', driver.stdout)
            self.assertEqual(driver.stop(), 0, driver.output())

    def test_a_chosen_folder_that_cannot_be_written_is_named(self):
        self.assert_refused(self.start_driver(0, '/run', RUNTIME_DIRECTORY='/run'), 1, '/run/dpdk', 'RUNTIME_DIRECTORY')


class DeletedDirectory(Daemons):
    def test_each_daemon_ends_with_one_line(self):
        for command in (*self.commands().values(), [FULMARD, '--dir', self.dir, '--threading', 'invoker']):
            daemon = self.start(command)
            daemon.await_line('leads' if command[0] == NODE else 'ready')
            shutil.rmtree(self.dir)
            self.assert_refused(daemon, 1, self.dir, 'RemoveIPC')

    def test_a_member_and_its_attached_archive_do_not_wait_for_each_other(self):
        member = self.start(self.commands()['FULMAR_NODE'])
        member.await_line('leads')
        archive = self.start([ARCHIVE, '--archive-dir', f'{self.scratch}/archive', '--attach', self.dir])
        archive.await_line('ready')
        shutil.rmtree(self.dir)
        for daemon in archive, member:
            self.assert_refused(daemon, 1, 'RemoveIPC')

    def test_a_driver_serves_its_clients_first_and_spares_its_successor(self):
        old = self.driver('--dir-delete-on-shutdown', 'true')
        where = ['--dir', self.dir, '--channel', 'aeron:ipc']
        reader = self.start([FULMAR, 'sub', *where, '--count', 2])
        writer = self.start([FULMAR, 'pub', *where], stdin=subprocess.PIPE)
        writer.send('before\n')
        reader.await_line('before')
        shutil.rmtree(self.dir)
        new = self.driver()
        time.sleep(2.5)  # The old driver looks once a second, and shows nothing while it stays.
        self.assertIsNone(old.poll(), old.output())
        writer.send('after\n')
        reader.await_line('after')
        writer.stop()
        self.assert_refused(old, 1, 'RemoveIPC')
        self.assertTrue(os.path.exists(f'{self.dir}/bells'))
        self.assertEqual(new.fulmar('stat').returncode, 0)

    def test_a_leader_with_a_client_passes_the_lead_on_and_ends(self):
        cluster = self.cluster(3, services=['echo'])
        driver = self.driver('--port', 'udp')
        old = cluster.leader()
        before = old.status()['commit']
        self.start([os.environ['TALLY'], 'login', driver.dir, cluster.ingress(), 101]).await_line('logged in')
        shutil.rmtree(old.driver_dir)
        self.assertEqual(old.process.wait(60), 1, old.output())
        self.assertIn('RemoveIPC', old.process.stderr.splitlines()[-1])
        self.assertGreater(cluster.leader().status()['commit'], before)

    def test_all_members_end(self):
        cluster = self.cluster(3)
        for member in cluster.members:
            shutil.rmtree(member.driver_dir)
        for member in cluster.members:
            self.assertEqual(member.process.wait(60), 1, member.output())
            self.assertIn('RemoveIPC', member.process.stderr.splitlines()[-1])


if __name__ == '__main__':
    main()
