#!/usr/bin/env python3
"""Members tell a pause from a death: of their leader's process, and of their own disks."""
import signal
import time
import unittest

from harness import FULMAR, main, run
from harness.cluster import TERM, Cluster
from harness.network import open_network

ELECTION_TIMEOUT_S = 2


class Pauses(unittest.TestCase):
    def test_a_killed_leader_is_replaced_before_the_timeout_and_a_stopped_one_is_not(self):
        with Cluster(open_network(True)) as cluster:
            cluster.start_all(**{'election-timeout': f'{ELECTION_TIMEOUT_S}s', 'heartbeat-interval': '30ms'})
            load = cluster.load('--rate', 200)
            load.await_answers(10)
            leader = cluster.leader()
            term = leader.counter(TERM)

            leader.send_signal(signal.SIGSTOP)
            time.sleep(ELECTION_TIMEOUT_S / 4)  # This is the length of the pause, and no wait for an event.
            leader.send_signal(signal.SIGCONT)
            load.await_answers(10)
            self.assertEqual([member.counter(TERM) for member in cluster.members], [term] * 3)

            killed_at = time.monotonic()
            leader.kill()
            cluster.leader()
            self.assertLess(time.monotonic() - killed_at, ELECTION_TIMEOUT_S * 0.9)
            load.await_answers(10)
            self.assertTrue(load.result()['pass'])

    def test_followers_whose_disks_pause_keep_the_live_stream(self):
        with Cluster(open_network(True), settings={'durability': 'memory'}) as cluster:
            leader, *followers = cluster.members
            cluster.begin_start(leader, **{'election-timeout': '1s', 'heartbeat-interval': '10ms'})
            for follower in followers:
                cluster.begin_start(follower, **{'election-timeout': '60s', 'storage-fault': 'slow:1,delay:80ms'})
            for member in cluster.members:
                member.await_ready()
            self.assertIs(cluster.leader(seconds=30), leader)
            load = cluster.load('--clients', 2, '--in-flight', 512, '--no-judge')
            load.await_answers(10_000)
            for follower in followers:
                history = run([FULMAR, 'history', '--count', '1000', '--dir', follower.driver_dir]).stdout
                self.assertIn('add subscription', history)
                self.assertNotIn('remove subscription', history)


if __name__ == '__main__':
    main()
