#!/usr/bin/env python3
"""Three sealed members, their replicas and a Requester run on af_packet and on af_xdp, each pinned. The leader is killed under
load, and the gateway loses its link for a while. Each request ends once, and no machine's kernel sees a datagram."""
import contextlib
import os
import subprocess
import sys
import tempfile

import lab
from bypass_site import GATEWAY, BypassSite, kernel_udp
from harness import Process, await_that

DEVICES = ('af_packet', 'af_xdp')
REQUESTS = 60_000
INSIDE = 'mount -t tmpfs run /run && mount -t tmpfs shm /dev/shm && BYPASS_IS_INSIDE=1 exec "$@"'


def ip(words):
    return subprocess.run(['ip', *words.split()], check=True, capture_output=True, text=True).stdout


def play_device(run, device):
    machines = [f'{device}{number}' for number in range(GATEWAY + 1)]
    ip(f'link add {device} up type bridge')
    for name in machines:
        ip(f'netns add {name}')
        ip(f'link add {name} master {device} up type veth peer name fast0 netns {name}')
        ip(f'-n {name} link set fast0 up')
    with contextlib.ExitStack() as stack:
        def start(machine, *words, **options):
            # `ip netns exec` would give each its own /sys, and so its own claims of cores.
            return stack.enter_context(Process(['nsenter', f'--net=/run/netns/{machines[machine]}', *words], **options))

        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix='fulmar-bypass-'))
        site = BypassSite(start, folder, '10.0.1', [f'{device}:fast0'] * len(machines), REQUESTS)
        for step in (site.elect, site.serve, site.placed, site.failover):
            run.say(f'{device}: {step.__name__}')
            step()
        run.say(f'{device}: the gateway loses its link')
        site.allow(REQUESTS - 1000, 2 * REQUESTS // 3 + 1000)
        ip(f'link set {machines[GATEWAY]} down')
        site.load.send(f'{REQUESTS}\n')
        await_that(lambda: 'has lost its link' in site.load.stderr, 'the gateway says so')
        ip(f'link set {machines[GATEWAY]} up')
        site.finish()
    datagrams = [kernel_udp(ip(f'netns exec {name} cat /proc/net/snmp')) for name in machines]
    return {'pass': not any(datagrams), 'requests': REQUESTS, 'kernel_datagrams': datagrams}


def play(run):
    results = {device: play_device(run, device) for device in run.options.only or DEVICES}
    return {'test': 'bypass', 'pass': all(result['pass'] for result in results.values()), **results}


if __name__ == '__main__':
    arguments = lab.parser(__doc__, has_secure=False)
    arguments.add_argument('--only', nargs=1, choices=DEVICES, help='only this device')
    arguments.parse_args()
    if os.geteuid() != 0:
        print('the lab bypass needs root, because each machine is a network namespace', file=sys.stderr)
        sys.exit(77)
    if 'BYPASS_IS_INSIDE' not in os.environ:
        os.execvp('unshare', ['unshare', '--net', '--mount', 'sh', '-c', INSIDE, 'sh', sys.executable, *sys.argv])
    lab.main(arguments, play)
