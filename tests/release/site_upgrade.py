"""`deploy --restart` upgrades the members of a release, whose followers pass no question on to their leader.

usage: site_upgrade.py [DIRECTORY]      with that release's fulmar-node; by default, it is built"""
import filecmp
import json
import pathlib
import shutil
import sys

from harness import FULMAR, main, release
from harness.machines import NODE, Machines
from harness.site_rig import HOSTS, SMALL_MEMBER, prepend, write_idle_application
from stored_site import SAMPLE, SiteTest

DIRECTORY = sys.argv.pop() if len(sys.argv) > 1 else None


def install_member(machine, program):
    """Replaces the program as a package does, under a process that may run it."""
    machine.path('/run/bin/fulmar-node').unlink()
    shutil.copy(program, machine.path('/run/bin/fulmar-node'))


class SiteUpgrade(SiteTest):
    def test_the_members_restart_with_this_build(self):
        older = pathlib.Path(DIRECTORY, 'fulmar-node') if DIRECTORY else release.programs('725b6284', None)['fulmar-node']
        shutil.unpack_archive(SAMPLE, self.top)  # A plain site needs no shifted clock, which its services would not share.
        site = self.top / 'plain'
        machines = Machines(self, *HOSTS, are_real=True)
        for host in site.glob('host*'):
            prepend(host / 'etc/fulmar-node-plain.toml', SMALL_MEMBER)
            write_idle_application(host / 'programs/counter.v1', 'counter')
        for machine in machines:
            machine.shell('umount /run/bin/fulmar-node')
            install_member(machine, older)

        def assert_all_run(program):
            machines.succeed(FULMAR, 'status', '--cluster', site, '--wait', '--whole', '--timeout', 60)
            for machine in machines:
                self.assertTrue(filecmp.cmp(machine.path(f'/proc/{machine.processes()["fulmar-node@plain"]}/exe'), program))
        machines.succeed(site / 'deploy')
        assert_all_run(older)
        for machine in machines:
            install_member(machine, NODE)
        # Without the leader's machine, the deploy has to log in at the leader from a follower's.
        leader = json.loads(machines.succeed(FULMAR, 'cluster', 'status', '--cluster', site, '--json'))['leader']
        before = machines.processes()
        with machines.away(HOSTS[leader]):
            partial = machines.attempt(FULMAR, 'site', 'deploy', site, '--restart')
        self.assertNotEqual(machines.processes(), before, partial.output())
        machines.succeed(FULMAR, 'site', 'deploy', site, '--restart')
        assert_all_run(NODE)


if __name__ == '__main__':
    main()
