"""One `deploy --restart` upgrades a site of the last release, while a gateway of that release is answered.

usage: site_upgrade.py [DIRECTORY]      with that release's programs; by default, they are built"""
import concurrent.futures
import filecmp
import pathlib
import shutil
import struct
import subprocess
import sys
import time

from harness import FULMAR, FULMARD, SLOW, SystemTest, await_that, main, release
from harness.machines import NODE, Machines
from harness.site_rig import HOSTS, SMALL_MEMBER, add_settings

DIRECTORY = sys.argv.pop() if len(sys.argv) > 1 else None
PACKAGE = {'fulmar': FULMAR, 'fulmard': FULMARD, 'fulmar-node': NODE}
# The exchange's CancelOrder for order 0, which the engine rejects. Its bytes are a line of ASCII.
CANCEL = struct.pack('<4HQ', 8, 2, 92, 1, 0).decode('ascii') + '\n'


def install(machine, programs):
    """Replaces the programs as a package does, under processes that may run them."""
    for name in PACKAGE:
        machine.shell(f'! mountpoint -q /run/bin/{name} || umount /run/bin/{name}; rm /run/bin/{name}')
        shutil.copy(programs[name], machine.path(f'/run/bin/{name}'))


class SiteUpgrade(SystemTest):
    def upgrade(self, *options):
        old = release.programs(DIRECTORY)
        site = pathlib.Path(self.scratch, 'prod')
        machines = Machines(self, *HOSTS, 'desk', are_real=True)
        for machine in machines:
            install(machine, old)
        machines.succeed(old['fulmar'], 'init', 'prod', *HOSTS, '--out', site, '--application', old['exchange_engine'],
                         '--gateway', 'teller', *options)
        add_settings(site, SMALL_MEMBER)
        for words in [], ['teller', 'desk']:
            machines.succeed(old['fulmar'], 'site', 'deploy', site, *words)
        send = 'exec fulmar send --cluster /etc/fulmar/prod/teller.toml --json --timeout 60'
        gateway = self.start([machines.ssh, 'desk', send], stdin=subprocess.PIPE)

        def ask():
            """Returns how long the answer took."""
            began, before = time.monotonic(), gateway.stdout.count('"answered"')
            gateway.send(CANCEL)
            await_that(lambda: gateway.stdout.count('"answered"') > before, 'an answer', 60, gateway)
            return time.monotonic() - began
        ask()
        for machine in machines:
            install(machine, PACKAGE)
        waits = []
        with concurrent.futures.ThreadPoolExecutor() as pool:
            deploy = pool.submit(machines.succeed, FULMAR, 'site', 'deploy', site, '--restart')
            while not deploy.done():
                waits.append(ask())
            deploy.result()
        waits.append(ask())
        print(f'{len(waits)} answers, the slowest after {max(waits):.2f} s')
        self.assertLess(max(waits), 3 * SLOW)
        machines.succeed(FULMAR, 'status', '--cluster', site, '--wait', '--whole', '--timeout', 60)
        for host in HOSTS:
            running = machines[host].path(f'/proc/{machines[host].processes()["fulmar-node@prod"]}/exe')
            self.assertTrue(filecmp.cmp(running, NODE))

    def test_a_sealed_site(self):
        self.upgrade()

    def test_a_plain_site(self):
        self.upgrade('--plain')


if __name__ == '__main__':
    main()
