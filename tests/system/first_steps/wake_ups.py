"""What a lone request costs with default settings. These counts vary far less than times do."""
import contextlib
import pathlib
import re
import subprocess
import tempfile
import time

from harness import await_that, main, udp_ports
from harness.dev_rig import BANK, TOOL, DevTest
from harness.machine_load import MachineLoad

REQUESTS = 600
WAKE_UPS_MAX, DATAGRAMS_MAX = 65, 24


def totals(processes):
    """Returns the time, how often their threads have slept, and the datagrams that were sent."""
    runs = 0
    for process in processes:
        for thread in pathlib.Path(f'/proc/{process.pid}/task').iterdir():
            with contextlib.suppress(OSError):
                runs += int(re.search(r'\nvoluntary_ctxt_switches:\s*(\d+)', (thread / 'status').read_text())[1])
    load = MachineLoad()
    return load.at, runs, load.trips


class WakeUps(DevTest):
    def test_a_request_through_three_synced_members(self):
        disk = self.enterContext(tempfile.TemporaryDirectory(dir='/var/tmp'))
        members = [f'{member}=127.0.0.1:{udp_ports(10)}' for member in range(3)]
        options = [word for member in members for word in ('--members', member)]
        node = pathlib.Path(TOOL).resolve().parents[1] / 'fulmar-node/fulmar-node'
        processes = [self.start([node, '--id', member, '--dir', f'{disk}/{member}', '--driver-dir', f'{self.dir}{member}',
                                 '--sequencer.enabled', 'true', *options]) for member in range(3)]
        client = ['--dir', self.dir, '--members', ','.join(members)]
        processes += [self.driver(), self.start([BANK, *client])]
        processes[-1].await_line('live at', 60)
        sender = self.start([TOOL, 'send', *client], stdin=subprocess.PIPE)
        processes.append(sender)

        def cost_of_round(account):
            before = totals(processes)
            sender.send(f'{account} 1\n' * REQUESTS)
            await_that(lambda: sender.stdout.endswith(f'{account} has {REQUESTS}\n'), 'all answers', 120)
            after = totals(processes)
            # The idle members' share grows with the time that this disk takes, so it is measured and left out.
            time.sleep(1)
            busy, idle = ([b - a for a, b in zip(*pair)] for pair in ((before, after), (after, totals(processes))))
            return [(count - idling * busy[0] / idle[0]) / REQUESTS for count, idling in zip(busy[1:], idle[1:])]

        # A busy machine only adds to the counts.
        wake_ups, datagrams = map(min, zip(*map(cost_of_round, 'abcde')))
        print(f'a request takes {wake_ups:.1f} wake-ups and {datagrams:.1f} datagrams')
        self.assertTrue(6 <= wake_ups <= WAKE_UPS_MAX and 6 <= datagrams <= DATAGRAMS_MAX)


if __name__ == '__main__':
    main()
