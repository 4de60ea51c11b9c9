"""The guide's and the deploy's commands prepare pictures of users' hosts, and a site knows its routers and SELinux."""
import contextlib
import io
import os
import pathlib
import re
import runpy
import shutil
import sys
from unittest import mock

from harness import main
from harness.machines import Machines
from harness.pictures import FIRST, PICTURES
from harness.site_rig import HOSTS, SiteRig

ROOT = pathlib.Path(__file__).resolve().parents[3]
GUIDE = (ROOT / 'apps/manual/guide/platforms.md').read_text()
SUBNETS = '10.0.10.5', '10.0.11.5', '10.0.12.5', '--ssh', 'a,b,c', '--port', 'pci:0000:00:06.0'


def run_script(picture, name, *words):
    """Returns its exit status and what it has said. The picture plays the kernel."""
    write_text = pathlib.Path.write_text

    def write(path, *args, **options):
        return picture.probe() if path.name == 'drivers_probe' else write_text(path, *args, **options)

    said, command = io.StringIO(), [str(ROOT / 'scripts' / name), *words, '--root', str(picture.root)]
    with (mock.patch.multiple(sys, argv=command, path=[str(ROOT / 'scripts'), *sys.path], stdout=said, stderr=said),
          mock.patch('pathlib.Path.write_text', write)):
        try:
            runpy.run_path(command[0], run_name='__main__')
        except SystemExit as end:
            return end.code, said.getvalue()
    return 0, said.getvalue()


class SitePlatforms(SiteRig):
    def prepare_twice(self, picture, text):
        for _ in range(2):
            ends = [run_script(picture, *line.split()) for line in re.findall(r'sudo \S*scripts/(.*?--apply)', text)]
            self.assertEqual([status for status, _ in ends], [0, 0, 0], ends)
            said = ''.join(words for _, words in ends)
            keys = '/32,gw=10.0.1.1,mtu=1460' if picture.row == 'GCP' else '/24,gw=10.0.1.1'
            self.assertIn(f'--port pci:{picture.card},ip=10.0.1.5{keys}\n', said)
            self.assertIn(f'/usr/sbin/{picture.boot_tool}', said)
        self.assertEqual((picture.root / 'sys/kernel/mm/hugepages/hugepages-2048kB/nr_hugepages').read_text(), '512\n')

    @contextlib.contextmanager
    def shown(self, picture):
        host, places = self.machines[HOSTS[0]], '/sys/bus /sys/kernel/mm /sys/class/net'
        host.shell(f'for each in {places}; do mount --bind {picture.root}$each $each; done')
        try:
            yield host
        finally:
            host.shell(f'umount {places}')
            shutil.rmtree(self.site, ignore_errors=True)

    def test_the_guides_commands(self):
        for name, picture in PICTURES.items():
            with self.subTest(name):
                picture.make(self.top / name)
                self.assertIn('default route', run_script(picture, 'nic', 'bind', FIRST, '--unsafe-no-iommu', '--apply')[1])
                if name == 'Azure':
                    self.assertIn("Azure's cards", run_script(picture, 'nic', 'bind', picture.card)[1])
                else:
                    self.prepare_twice(picture, '\n'.join(re.findall(rf'^(?:sudo|\| {picture.row} ).*', GUIDE, re.M)))

    def test_the_deploys_commands(self):
        if os.cpu_count() < 2:
            self.skipTest('it needs two processors')
        self.machines = Machines(self, HOSTS[0])
        for name, picture in PICTURES.items():
            picture.make(self.top / name)
            with self.subTest(name), self.shown(picture) as host:
                self.init('10.0.1.5', '--ssh', HOSTS[0], '--port', f'pci:{picture.card}', '--cpus', '1')
                refused = self.try_deploy('--dry-run')
                self.assert_fails(refused, "Azure's cards" if name == 'Azure' else 'prepare the machine')
                if name != 'Azure':
                    self.prepare_twice(picture, refused.stderr)
                    self.deploy('--dry-run')
                    found = host.attempt(f'fulmar doctor | grep {picture.card}').stdout
                    self.assertEqual(('behind an IOMMU' in found, 'combine writes' in found),
                                     (picture.has_iommu, picture.row == 'AWS'), found)

    def test_each_host_gets_the_router_of_its_subnet(self):
        self.assert_fails(self.try_init(*SUBNETS, '--router', '10.0.10.1,gateway'), "'gateway'")
        self.init(*SUBNETS, '--router', '10.0.12.1,10.0.10.1,10.0.11.1')
        self.change('site standby', '10.0.11.6', '--ssh', 'd')
        self.assertEqual([self.settings(member)['port'].partition('/24,gw=')[2] for member in range(4)],
                         ['10.0.10.1', '10.0.11.1', '10.0.12.1', '10.0.11.1'])

    def test_a_missing_router_is_a_warning(self):
        self.assertIn('`router`', self.try_init(*SUBNETS).stderr)
        self.machines = Machines(self)
        self.assertIn('`router`', self.try_deploy('--dry-run').stderr)
        shutil.rmtree(self.site)
        self.assertIn('`router` of member 1', self.try_init(*SUBNETS, '--router', '10.0.10.1').stderr)
        shutil.rmtree(self.site)
        self.assertIn('the same ip=', self.try_init(*SUBNETS[:-1], 'pci:0000:00:06.0,ip=10.0.10.5/24,gw=10.0.10.1').stderr)

    def test_a_replica_starts_from_bin_under_selinux(self):
        self.machines = Machines(self, HOSTS[0])
        host = self.machines[HOSTS[0]]
        host.shell('mount -t tmpfs none /sys/fs && mkdir /sys/fs/selinux && echo 1 >/sys/fs/selinux/enforce')
        self.init(HOSTS[0], '--application', self.program())
        self.deploy('--no-wait')
        self.assertIn('\nExecStart=/usr/bin/env /usr/local/lib/fulmar/prod/bank.v1 ',
                      host.path('/etc/systemd/system/fulmar-replica@prod.bank.v1.service.d/00-selinux.conf').read_text())


if __name__ == '__main__':
    main()
