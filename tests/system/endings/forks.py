"""A forked child that destroys what it has inherited leaves its parent's objects working."""
import os

from harness import await_that, main, run
from harness.archive_rig import ArchiveTest
from harness.cluster import Cluster
from harness.driver_files import Cnc
from harness.network import Loopback


class Forks(ArchiveTest):
    def check(self, *args):
        process = run([os.environ['FORKING'], *args], 90)
        self.assertEqual(process.returncode, 0, process.output())

    def check_with_member(self, kind, **settings):
        cluster = Cluster(Loopback(), members=1, settings={
            'log-term-length': '1m', 'segment-length': '1m', 'idle': 'sleep', **settings})
        self.addCleanup(cluster.close)
        cluster.start_all()
        self.check(kind, cluster.leader(seconds=60).driver_dir, cluster.ingress())

    def test_client(self):
        self.check('client', self.driver().dir)

    def test_embedded_driver(self):
        self.check('embedded', self.dir)

    def test_inline_driver(self):
        self.check('inline', self.dir)

    def test_a_child_that_polls_takes_over(self):
        self.check('daemon', self.dir)

    def test_a_daemon_outlasts_a_pause_and_its_death_is_noticed(self):
        driver = self.driver('--client-liveness-timeout', '1000s', '--publication-unblock-timeout', '2000s')
        self.check('orphan-client', driver.dir)
        await_that(lambda: all(label != 'kept' for *_, label in Cnc(driver.dir).counters()), 'the driver drops the client')

    def test_a_daemon_with_an_inline_driver_outlasts_a_pause(self):
        self.check('orphan-inline', self.dir)

    def test_client_of_an_archive(self):
        self.archive()
        self.check('archive', self.dir)

    def test_client_of_a_cluster(self):
        self.check_with_member('cluster')

    def test_gateway_and_follower(self):
        self.check_with_member('sequencer', services=[], sequencer={'enabled': True})


if __name__ == '__main__':
    main()
