"""The programs of the tests of ports and cores, and a sequencer of one member with the example bank."""
import json
import os
import pathlib

from harness import FULMAR, SLOW, SystemTest, run, udp_ports

EXAMPLES = os.environ.get('FULMAR_EXAMPLES', 'build/apps/examples')
BANK, TELLER, PUBLISHER, SUBSCRIBER = (
    f'{EXAMPLES}/{name}' for name in ('bank', 'teller', 'stream_publisher', 'stream_subscriber'))
NODE = os.environ.get('FULMAR_NODE', 'build/bin/fulmar-node')
ARCHIVE = os.environ.get('FULMAR_ARCHIVE', 'build/bin/fulmar-archive')
LOAD = os.environ.get('INLINE_TELLER_LOAD', 'build/tests/system/bypass/inline_teller_load')
LOAD_WITHOUT_DRIVER = os.environ.get('TELLER_LOAD', 'build/tests/system/first_steps/teller_load')
PEER = os.environ.get('TRANSPORT_PEER', 'build/tests/system/bypass/transport_peer')
CPUS = sorted(os.sched_getaffinity(0))


def affinities(process):
    """Returns the processors of each of its threads by id, without the kernel's workers for io_uring."""
    found = {}
    for task in pathlib.Path(f'/proc/{process.pid}/task').iterdir():
        try:
            if not (task / 'comm').read_text().startswith('iou-'):
                found[int(task.name)] = os.sched_getaffinity(int(task.name))
        except OSError:
            continue  # The thread has ended.
    return found


def assert_one_thread_on(process, cpu):
    masks = list(affinities(process).values())
    assert [mask for mask in masks if cpu in mask] == [{cpu}], f'{process.args} should have one thread on {cpu}: {masks}'


class BankTest(SystemTest):
    def setUp(self):
        super().setUp()
        self.members = ['--members', f'0=127.0.0.1:{udp_ports(5)}']

    def member_command(self, *flags):
        return [NODE, '--id', 0, '--dir', f'{self.scratch}/log', '--driver-dir', self.dir, *self.members,
                '--sequencer.enabled', 'true', '--log-term-length', '1m', '--segment-length', '1m',
                '--session-timeout', f'{3 * SLOW:.0f}s', *flags]

    def member(self, *flags):
        member = self.start(self.member_command(*flags))
        member.await_line('leads', 60)
        return member

    def replica(self, *flags):
        replica = self.start([BANK, *self.members, '--dir', self.dir, '--replica', 'a', *flags])
        replica.await_line('live', 60)
        return replica

    def parties(self):
        status = json.loads(run([FULMAR, 'status', '--dir', self.dir, '--json']).stdout)
        return {party['kind']: party for party in status['parties']}
