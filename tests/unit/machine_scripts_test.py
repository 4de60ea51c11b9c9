"""scripts/hugepages, scripts/nic and scripts/cpus on folders that look like a machine's."""
import contextlib
import io
import json
import os
import pathlib
import runpy
import shutil
import subprocess
import tempfile
import unittest
from unittest import mock

SCRIPTS = pathlib.Path(__file__).resolve().parents[2] / 'scripts'
PAGES = '/sys/devices/system/node/node{}/hugepages/hugepages-2048kB/nr_hugepages'
DEVICES = '/sys/bus/pci/devices'
FIRST, SECOND = '0000:03:00.0', '0000:03:00.1'


class MachineTest(unittest.TestCase):
    def setUp(self):
        self.root = tempfile.mkdtemp(prefix='fulmar-machine-')
        self.addCleanup(shutil.rmtree, self.root)

    def write(self, path, text):
        os.makedirs(os.path.dirname(self.root + path), exist_ok=True)
        with open(self.root + path, 'w') as file:
            file.write(f'{text}\n')

    def read(self, path):
        with open(self.root + path) as file:
            return file.read().strip()

    def link(self, path, target):
        os.makedirs(os.path.dirname(self.root + path), exist_ok=True)
        os.makedirs(self.root + target, exist_ok=True)
        os.symlink(self.root + target, self.root + path)

    def call(self, *words):
        """As a process of its own, without the time that one takes to start."""
        out, errors, code = io.StringIO(), io.StringIO(), 0
        command = [str(SCRIPTS / self.script), '--root', self.root, *words]
        with mock.patch('sys.argv', command), contextlib.redirect_stdout(out), contextlib.redirect_stderr(errors):
            try:
                runpy.run_path(command[0], run_name='__main__')
            except SystemExit as end:
                code = end.code
        return subprocess.CompletedProcess(command, code, out.getvalue(), errors.getvalue())

    def take(self, *words):
        done = self.call(*words)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout

    def assert_refused(self, words, *reasons):
        done = self.call(*words)
        self.assertEqual(done.returncode, 1, done)
        self.assertEqual(len(done.stderr.splitlines()), 1, done.stderr)
        for reason in reasons:
            self.assertIn(reason, done.stderr)


class Hugepages(MachineTest):
    script = 'hugepages'

    def setUp(self):
        super().setUp()
        self.write('/proc/mounts', 'nodev /dev/hugepages hugetlbfs rw 0 0')
        for node, pages in ((0, 8), (1, 0)):
            self.write(PAGES.format(node), pages)
            self.write(PAGES.format(node).replace('nr_', 'free_'), pages)
            self.write(f'/sys/devices/system/node/node{node}/meminfo', f'Node {node} MemTotal:  4194304 kB')

    def pages(self):
        return [self.read(PAGES.format(node)) for node in (0, 1)]

    def test_shows_what_there_is(self):
        state = json.loads(self.take('--json'))
        self.assertEqual([(node['node'], node['total'], node['page_bytes']) for node in state['pages']],
                         [(0, 8, 2 << 20), (1, 0, 2 << 20)])
        self.assertTrue(state['mounted'])

    def test_changes_nothing_unless_told_to(self):
        self.assertIn(f'echo 256 > {PAGES.format(1)}', self.take('512m', '--keep'))
        self.assertEqual(self.pages(), ['8', '0'])
        self.assertFalse(os.path.exists(self.root + '/etc'))

    def test_reserves_on_each_node_and_restores(self):
        self.take('512m', '--apply')
        self.take('1g', '--keep', '--apply')
        self.assertEqual(self.pages(), ['512', '512'])
        kept = '/etc/tmpfiles.d/fulmar-hugepages.conf'
        self.assertEqual(self.read(kept).splitlines(), [f'w+ {PAGES.format(node)} - - - - 512' for node in (0, 1)])
        self.take('--undo')
        self.assertEqual(self.pages(), ['8', '0'])
        self.assertFalse(os.path.exists(self.root + kept))

    def test_leaves_a_larger_pool_and_what_is_kept_for_another_node(self):
        self.take('4m', '--at-least', '--keep', '--apply')
        self.assertEqual(self.pages(), ['8', '2'])
        self.take('6m', '--node', '1', '--keep', '--apply')
        self.assertEqual([line[-1] for line in self.read('/etc/tmpfiles.d/fulmar-hugepages.conf').splitlines()], ['8', '3'])

    def test_mounts_them_where_nobody_has(self):
        self.write('/proc/mounts', 'proc /proc proc rw 0 0')
        self.assertIn('mount -t hugetlbfs nodev /dev/hugepages', self.take('512m', '--node', '1'))

    def test_refuses_what_cannot_be(self):
        self.assert_refused(['4g'], 'node 0 has 4096 MiB')
        self.assert_refused(['1g', '--page', '1g'], 'no pages of 1024 MiB')
        self.assert_refused(['1g', '--node', '2'], 'no node 2')
        self.assertEqual(self.call('much').returncode, 2)


class Nic(MachineTest):
    script = 'nic'

    def setUp(self):
        super().setUp()
        self.write('/sys/bus/pci/drivers_probe', '')
        for address, driver, interface in ((FIRST, 'ixgbe', 'eth0'), (SECOND, 'mlx5_core', 'eth1')):
            self.write(f'{DEVICES}/{address}/class', '0x020000')
            self.write(f'{DEVICES}/{address}/driver_override', '(null)')
            self.link(f'{DEVICES}/{address}/driver', f'/sys/bus/pci/drivers/{driver}')
            self.link(f'{DEVICES}/{address}/subsystem', '/sys/bus/pci')
            self.write(f'{DEVICES}/{address}/net/{interface}/mtu', '1500')

    def test_shows_what_there_is(self):
        nics = json.loads(self.take('--json'))['nics']
        self.assertEqual([(nic['address'], nic['driver'], nic['interface']) for nic in nics],
                         [(FIRST, 'ixgbe', 'eth0'), (SECOND, 'mlx5_core', 'eth1')])

    def test_takes_the_driver_that_passes_a_devices_interrupts_on(self):
        with open(f'{self.root}{DEVICES}/{FIRST}/config', 'wb') as file:
            file.write(bytes(64))  # as of a virtual function
        self.assert_refused(['bind', FIRST], 'no legacy interrupts', 'apt-get install dpdk-kmods-dkms')
        self.write('/lib/modules/6.1.0/modules.dep', 'updates/dkms/igb_uio.ko: kernel/drivers/uio/uio.ko')
        self.assertIn('modprobe igb_uio', self.take('bind', FIRST))
        with open(f'{self.root}{DEVICES}/{FIRST}/config', 'wb') as file:
            file.write(bytes(0x3d) + b'\1\0\0')
        self.assertIn('modprobe uio_pci_generic', self.take('bind', FIRST))
        self.write(f'{DEVICES}/{FIRST}/vendor', '0x1d0f')
        self.assertIn('modprobe igb_uio', self.take('bind', FIRST))
        self.write('/proc/sys/kernel/osrelease', '6.2.0')
        self.assertIn('modprobe vfio-pci', self.take('bind', FIRST, '--unsafe-no-iommu'))

    def test_igb_uio_combines_writes_also_after_a_restart(self):
        self.assertIn('modprobe igb_uio wc_activate=1', self.take('bind', FIRST, '--driver', 'igb_uio'))
        self.call('bind', FIRST, '--driver', 'igb_uio', '--keep', '--apply')
        self.assertEqual(self.read(f'/etc/modprobe.d/fulmar-nic-{FIRST}.conf'), 'options igb_uio wc_activate=1')
        self.take('--undo')
        self.assertEqual(os.listdir(f'{self.root}/etc/modprobe.d'), [])

    def test_tells_udev_which_iommu_groups_it_has_bound(self):
        for address, group in ((FIRST, 7), (SECOND, 8)):
            self.link(f'{DEVICES}/{address}/iommu_group', f'/sys/kernel/iommu_groups/{group}')
            os.unlink(f'{self.root}{DEVICES}/{address}/driver')
            self.link(f'{DEVICES}/{address}/driver', '/sys/bus/pci/drivers/vfio-pci')  # by somebody else

        def groups():
            return [group for group in '78' if self.call('--has-group', group).returncode == 0]
        self.assertEqual(groups(), [])
        self.write('/usr/lib/udev/rules.d/70-fulmar.rules', '')
        self.write('/run/udev/control', '')
        self.assertIn('udevadm trigger', self.take('bind', FIRST, '--keep', '--apply'))
        self.assertEqual(groups(), ['7'])
        shutil.rmtree(f'{self.root}/run')  # the machine starts again
        self.assertEqual(groups(), ['7'])
        self.take('--undo')
        self.assertEqual(groups(), [])

    def test_does_not_recommend_a_shared_card_with_the_default_route(self):
        self.write(f'{DEVICES}/{SECOND}/net/eth2/mtu', '1500')
        self.write('/proc/net/route', 'Iface\tDestination\neth2\t00000000')
        self.assert_refused(['bind', SECOND], 'default route', 'eth2')

    def test_hands_a_device_over(self):
        self.assertIn('modprobe uio_pci_generic', self.take('bind', '03:00.0'))
        self.assertEqual(self.read(f'{DEVICES}/{FIRST}/driver_override'), '(null)')
        # No kernel acts on what is written here, and the script notices.
        self.assert_refused(['bind', FIRST, '--keep', '--apply'], f'did not hand over {FIRST}')
        self.assertEqual(self.read(f'{DEVICES}/{FIRST}/driver_override'), 'uio_pci_generic')
        self.assertEqual(self.read('/sys/bus/pci/drivers/ixgbe/unbind'), FIRST)
        self.assertEqual(self.read('/sys/bus/pci/drivers_probe'), FIRST)
        self.assertEqual(self.read(f'/etc/modules-load.d/fulmar-nic-{FIRST}.conf'), 'uio_pci_generic')
        self.assertIn(f'driver_override - - - - uio_pci_generic\nw+ {DEVICES}/{FIRST}/driver/unbind',
                      self.read(f'/etc/tmpfiles.d/fulmar-nic-{FIRST}.conf'))

    def test_keeps_several_devices_apart(self):
        """systemd writes lines with the same path together, wherever they stand. At the next start, a driver of the kernel may
        have what is free now."""
        self.write(f'{DEVICES}/{SECOND}/driver_override', '(null)')
        os.unlink(f'{self.root}{DEVICES}/{SECOND}/driver')
        self.call('bind', FIRST, SECOND, '--keep', '--apply')
        paths = [line.split()[1] for address in (FIRST, SECOND)
                 for line in self.read(f'/etc/tmpfiles.d/fulmar-nic-{address}.conf').splitlines()]
        self.assertEqual(len(paths), 6)
        self.assertEqual(len(set(paths)), len(paths))

    def test_gives_back_what_it_took(self):
        self.call('bind', FIRST, '--apply')
        self.write(f'{DEVICES}/{SECOND}/driver_override', 'vfio-pci')  # by somebody else
        for address in (FIRST, SECOND):
            os.unlink(f'{self.root}{DEVICES}/{address}/driver')
            self.link(f'{DEVICES}/{address}/driver', '/sys/bus/pci/drivers/vfio-pci')
        self.take('--undo')
        self.assertEqual(self.read(f'{DEVICES}/{FIRST}/driver_override'), '')
        self.assertEqual(self.read('/sys/bus/pci/drivers/vfio-pci/unbind'), FIRST)
        self.assertEqual(self.read(f'{DEVICES}/{SECOND}/driver_override'), 'vfio-pci')

    def test_refuses_the_way_to_the_machine(self):
        self.write('/proc/net/route', 'Iface\tDestination\nbond0\t00000000')
        os.makedirs(f'{self.root}/sys/class/net/bond0/lower_eth0')
        self.assert_refused(['bind', FIRST, '--apply'], 'default route', 'eth0')
        self.write('/proc/net/route', 'Iface\tDestination')
        self.write('/proc/net/ipv6_route', f'{"0" * 32} 00 {"0" * 32} 00 {"0" * 32} 00000400 00000001 00000000 00000003 eth0')
        self.assert_refused(['bind', FIRST, '--apply'], 'default route', 'eth0')
        self.assertEqual(self.read(f'{DEVICES}/{FIRST}/driver_override'), '(null)')

    def test_refuses_the_card_of_an_ssh_connection_on_any_port(self):
        self.write('/proc/net/route', 'Iface\tDestination\neth0\t0001000A')
        self.write('/proc/net/tcp6', '0: 0000000000000000FFFF00000501000A:08AE 0000000000000000FFFF00000901000A:C000 01')
        self.take('bind', FIRST)
        self.write('/proc/700/environ', 'A=b\0SSH_CONNECTION=10.0.1.9 49152 10.0.1.5 2222\0')
        self.assert_refused(['bind', FIRST], 'ssh')  # without the program ip
        self.write('/answers/ip -o address', '2: eth1    inet 10.0.1.5/24 brd 10.0.1.255')
        self.take('bind', FIRST)
        self.assert_refused(['bind', SECOND], 'ssh', 'eth1')
        self.write('/answers/ip route get 10.0.1.9 from 10.0.1.5', '10.0.1.9 from 10.0.1.5 dev eth0 uid 0')
        self.assert_refused(['bind', FIRST], 'ssh', 'eth0')

    def test_refuses_the_card_below_a_tunnel_or_beside_one_without_a_link(self):
        routes = 'Iface\n{} 00000000 00000000 1 0 0 50 00000000\neth0 00000000 00000000 1 0 0 100 00000000'
        self.write('/proc/net/route', routes.format('tun0'))
        self.assert_refused(['bind', FIRST], 'default route')
        self.write('/proc/net/route', routes.format('eth1'))
        self.take('bind', FIRST)
        self.write('/sys/class/net/eth1/carrier', '0')
        self.assert_refused(['bind', FIRST], 'default route')

    def test_leaves_alone_what_must_stay(self):
        self.assertIn(f'stays with mlx5_core. Use it with --port pci:{SECOND}', self.take('bind', SECOND, '--apply'))
        self.assertEqual(self.read(f'{DEVICES}/{SECOND}/driver_override'), '(null)')
        self.assert_refused(['bind', '0000:09:00.0'], 'no PCI network device 0000:09:00.0')
        self.assert_refused(['bind'], 'bind what')

    def test_devices_of_a_group_go_together(self):
        other = '0000:03:00.2'
        self.write(f'{DEVICES}/{other}/class', '0x020000')
        self.link(f'{DEVICES}/{other}/driver', '/sys/bus/pci/drivers/ixgbe')
        for address in (FIRST, other):
            self.link(f'{DEVICES}/{address}/iommu_group', '/sys/kernel/iommu_groups/7')
            self.link(f'/sys/kernel/iommu_groups/7/devices/{address}', f'{DEVICES}/{address}')
        self.assert_refused(['bind', FIRST], f'shares its IOMMU group with {other}')
        self.assertIn('modprobe vfio-pci', self.take('bind', FIRST, other))


class Cpus(MachineTest):
    script = 'cpus'
    system = '/sys/devices/system/cpu'

    def setUp(self):
        super().setUp()
        self.write(f'{self.system}/online', '0-7')
        for cpu in range(8):
            self.write(f'{self.system}/cpu{cpu}/topology/thread_siblings_list', f'{cpu % 4},{cpu % 4 + 4}')
            self.write(f'{self.system}/cpu{cpu}/cpufreq/scaling_governor', 'powersave')
            self.write(f'{self.system}/cpu{cpu}/online', '1')
        self.write('/proc/irq/24/smp_affinity_list', '0-7')
        self.write('/proc/irq/25/smp_affinity_list', '2')
        self.write('/usr/sbin/update-grub', '')

    def test_shows_what_there_is(self):
        cpus = json.loads(self.take('--json'))['cpus']
        self.assertEqual(cpus[2], {'cpu': 2, 'siblings': [6], 'isolated': False, 'governor': 'powersave', 'interrupts': 2})

    def test_frees_processors_and_restores(self):
        self.take('2-3', '--keep', '--apply')
        governors = [self.read(f'{self.system}/cpu{cpu}/cpufreq/scaling_governor') for cpu in (1, 2, 3)]
        self.assertEqual(governors, ['powersave', 'performance', 'performance'])
        self.assertEqual([self.read(f'{self.system}/cpu{cpu}/online') for cpu in range(8)], list('11111100'))
        self.assertEqual([self.read(f'/proc/irq/{irq}/smp_affinity_list') for irq in (24, 25)], ['0,1,4,5', '0,1,4,5'])
        self.assertIn('isolcpus=managed_irq,domain,2,3 nohz_full=2,3 rcu_nocbs=2,3 irqaffinity=0,1,4,5',
                      self.read('/etc/default/grub.d/fulmar-cpus.cfg'))
        self.assertIn(f'w+ {self.system}/cpu6/online - - - - 0', self.read('/etc/tmpfiles.d/fulmar-cpus.conf'))
        self.assert_refused(['0', '--apply'], 'processor 0')
        self.assertEqual(self.read(f'{self.system}/cpu6/online'), '0')
        self.take('1', '--keep', '--apply')
        self.assertEqual([self.read(f'{self.system}/cpu{cpu}/online') for cpu in range(8)], list('11111011'))
        self.assertEqual([self.read(f'/proc/irq/{irq}/smp_affinity_list') for irq in (24, 25)], ['0,2,3,4,6,7', '2'])
        self.assertIn('domain,1 ', self.read('/etc/default/grub.d/fulmar-cpus.cfg'))
        self.take('--undo')
        self.assertEqual(self.read(f'{self.system}/cpu2/cpufreq/scaling_governor'), 'powersave')
        self.assertEqual([self.read(f'{self.system}/cpu{cpu}/online') for cpu in range(8)], list('11111111'))
        self.assertEqual([self.read(f'/proc/irq/{irq}/smp_affinity_list') for irq in (24, 25)], ['0-7', '2'])
        self.assertEqual([*pathlib.Path(self.root).glob('etc/**/fulmar*')], [])

    def test_warns_without_a_boot_tool(self):
        os.unlink(f'{self.root}/usr/sbin/update-grub')
        done = self.call('2', '--keep', '--apply')
        self.assertEqual(done.returncode, 0, done)
        self.assertRegex(done.stderr, r'\A.*warning: .*update-grub nor grubby: add "isolcpus=managed_irq,domain,2 .*\n\Z')
        self.assertIn('cpu2/cpufreq/scaling_governor', self.read('/etc/tmpfiles.d/fulmar-cpus.conf'))

    def test_keeps_them_by_grubby(self):
        os.unlink(f'{self.root}/usr/sbin/update-grub')
        self.write('/usr/sbin/grubby', '')
        self.write('/answers/grubby --info=DEFAULT', 'args="ro nohz_full=7"')
        self.assertIn("--update-kernel=ALL '--args=isolcpus=managed_irq,domain,2 ", self.take('2', '--keep', '--apply'))
        self.write(f'{self.system}/isolated', '2')  # after a restart
        self.assertRegex(self.take('--undo'), "'--remove-args=isolcpus nohz_full .*\n.* --args=nohz_full=7\n")
        self.assertIn('isolcpus=', self.take('2', '--keep'))

    def test_leaves_the_kernels_arguments_to_tuned(self):
        self.write('/proc/1/status', 'Name:\tsystemd\nCpus_allowed_list:\t0-1,4-5')
        self.assertEqual([each['cpu'] for each in json.loads(self.take('--json'))['cpus'] if each['isolated']], [2, 3, 6, 7])
        self.assertNotIn('isolcpus', self.take('2', '--keep'))

    def test_refuses_what_cannot_be(self):
        self.assert_refused(['0-1'], 'processor 0')
        self.assert_refused(['8'], 'has 0,1,2,3,4,5,6,7')
        self.assert_refused(['all'], 'does not name processors')
        self.assert_refused(['3-4'], 'processor 0')
        for cpu in range(8):
            self.write(f'{self.system}/cpu{cpu}/topology/thread_siblings_list', cpu)
        self.write(f'{self.system}/online', '1-7')
        self.assert_refused(['1-7'], 'no core for the system')


if __name__ == '__main__':
    unittest.main()
