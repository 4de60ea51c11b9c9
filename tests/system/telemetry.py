"""What a driver with devices tells those who watch them: clients of DPDK's telemetry, and counters by Aeron's types."""
import fcntl
import json
import os
import socket
import subprocess
import time
import unittest

from harness import FULMAR, SystemTest, await_that, json_lines, main

RECEIVER = '10.77.0.2'


def runtime_folder():
    """Where DPDK keeps the sockets of this user's processes."""
    if os.geteuid() == 0:
        return '/var/run/dpdk'
    return os.path.join(os.environ.get('XDG_RUNTIME_DIR', '/tmp'), 'dpdk')


def is_held(folder):
    """Whether a process has a lock on it."""
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        return False
    except BlockingIOError:
        return True
    finally:
        os.close(descriptor)


class Client:
    """Speaks as dpdk-telemetry.py does."""

    def __init__(self, driver):
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self.socket.connect(f'{runtime_folder()}/fulmar-{driver.pid}/dpdk_telemetry.v2')
        self.room = json.loads(self.socket.recv(1024))['max_output_len']

    def ask(self, command, *parameters):
        self.socket.send(','.join([command, *parameters]).encode())
        return json.loads(self.socket.recv(self.room))[command]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()


class Telemetry(SystemTest):
    def drivers(self, *args):
        ends = [self.driver('--port', f'memif:{end}:{self.dir}.sock', *args, directory=f'{self.dir}-{end}')
                for end in ('server', 'client')]
        return reversed(ends)

    def test_ports_queues_and_streams(self):
        a, b = self.drivers('--threading', 'dedicated')
        channel = f'aeron:udp?endpoint={RECEIVER}:40123'
        sub = self.start([FULMAR, 'sub', '--dir', b.dir, '--channel', channel, '--stream', '7'])
        pub = self.start([FULMAR, 'pub', '--dir', a.dir, '--channel', channel, '--stream', '7'], stdin=subprocess.PIPE)
        pub.send('hello\n')
        sub.await_line('hello')
        with Client(a) as client:
            self.assertTrue({'/fulmar/ports', '/fulmar/queues', '/fulmar/streams', '/ethdev/stats'} <= set(client.ask('/')))
            self.assertIn('positions', client.ask('/help', '/fulmar/streams')['/fulmar/streams'])
            port = client.ask('/fulmar/ports')['0']
            self.assertTrue(port['name'].startswith('memif:'), port)
            self.assertLessEqual({'link', 'handed_over', 'hand_over_dropped', 'dpdk_free_buffers', 'resets'}, set(port))
            queues = client.ask('/fulmar/queues')
            self.assertEqual({'0/sender', '0/receiver'}, set(queues))
            self.assertGreater(queues['0/sender']['tx_packets'], 0, queues)
            streams = client.ask('/fulmar/streams')
            self.assertEqual(1, len(streams), streams)
            stream = streams['0']
            self.assertEqual(('out', 7, channel), (stream['direction'], stream['stream_id'], stream['channel']))
            await_that(lambda: client.ask('/fulmar/streams')['0']['pub_pos'] > 0, 'the conductor samples the position')
            self.assertEqual({}, client.ask('/fulmar/streams', '1'), 'from the second one on')
            self.assertIsNone(client.ask('/fulmar/streams', 'first'))
        with Client(b) as client:
            self.assertEqual('in', client.ask('/fulmar/streams')['0']['direction'])

    def test_each_endpoint_has_a_counter(self):
        driver = self.driver('--port', f'memif:server:{self.dir}.sock')

        def transports():
            counters = json_lines(driver.fulmar('stat', '--json').stdout)
            return [counter['label'] for counter in counters if counter.get('label', '').startswith('DPDK transport')]
        self.assertEqual([], transports())
        sub = self.start([FULMAR, 'sub', '--dir', driver.dir, '--channel', f'aeron:udp?endpoint={RECEIVER}:40123'])
        await_that(lambda: transports() == [f'DPDK transport: RECEIVER bind {RECEIVER}:40123 ttl 64'], 'the endpoint is open')
        sub.stop()
        await_that(lambda: not transports(), 'the endpoint is closed')

    @unittest.skipIf(os.geteuid() != 0, 'only root makes namespaces of processes')
    def test_containers_may_share_the_folder(self):
        def folders():
            return {entry.path for entry in os.scandir(runtime_folder()) if entry.name.startswith('fulmar-')}

        def driver(name, *prefix):
            return self.driver('--port', f'memif:server:{self.dir}-{name}.sock', directory=f'{self.dir}-{name}', prefix=prefix)
        before = folders()
        # In there the driver has an id that no process has here. The kernel hands ids out in rising order, so the
        # drivers of this test cannot get one that lies below the test's own.
        ids = [*range(os.getpid(), 300, -1), *range(32_000, 300, -1)]
        free = next(pid for pid in ids
                    if not os.path.exists(f'/proc/{pid}') and f'{runtime_folder()}/fulmar-{pid}' not in before)
        contained = driver('contained', 'unshare', '--pid', '--fork', '--kill-child', 'sh', '-c',
                           f'echo {free - 1} > /proc/sys/kernel/ns_last_pid; "$@"; :', 'sh')
        own, = folders() - before
        hour_ago = time.time() - 3600
        os.utime(own, (hour_ago, hour_ago))
        driver('beside')
        self.assertTrue(os.path.exists(own), 'its process lives, although none here has that id')
        contained.child.kill()
        contained.wait()
        await_that(lambda: not is_held(own), 'the driver in there has ended')
        driver('later')
        self.assertFalse(os.path.exists(own), 'nobody else removes it')

    def test_it_can_be_turned_off(self):
        driver = self.driver('--port', f'memif:server:{self.dir}.sock', '--eal=--no-telemetry')
        self.assertFalse(os.path.exists(f'{runtime_folder()}/fulmar-{driver.pid}/dpdk_telemetry.v2'))


if __name__ == '__main__':
    main()
