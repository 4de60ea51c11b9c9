"""Folders that look like users' hosts, for `--root` and for mounts. Each has a card for ssh, and a second one for Fulmar."""
import dataclasses
import pathlib
import shutil
import socket
import sys

FIRST = '0000:00:04.0'


@dataclasses.dataclass
class Picture:
    row: str  # in the guide's table of cards
    card: str
    driver: str
    vendor: str
    prefix: int = 24
    mtu: int = 1500
    boot_tool: str = 'grubby'
    has_iommu: bool = False
    page_sizes: tuple = (2048, 1048576)
    root: pathlib.Path = None

    def write(self, path, text):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        with open(self.root / path, 'a') as file:
            print(text, file=file)

    def link(self, path, target):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).unlink(missing_ok=True)
        (self.root / path).symlink_to(target)

    def add_card(self, number, address):
        device, name = f'sys/bus/pci/devices/{address}', f'eth{number}'
        for file, text in {'class': '0x020000', 'vendor': self.vendor, 'config': '\0' * 64, f'net/{name}/mtu': self.mtu}.items():
            self.write(f'{device}/{file}', text)
        self.write(f'sys/class/net/{name}/mtu', self.mtu)
        self.bind(address, self.driver)
        if self.has_iommu:
            self.add_group(address, f'devices/{address}', '')
        if self.row == 'Azure':
            self.link(f'sys/class/net/{name}/master/device/driver', 'hv_netvsc')
        router = int.from_bytes(socket.inet_aton(f'10.0.{number}.1'), sys.byteorder)
        self.write('proc/net/route', f'{name} 00000000 {router:08X} 0003 0 0 {512 + number} 00000000 0 0 0')
        self.write('answers/ip -o address', f'{number + 2}: {name}    inet 10.0.{number}.5/{self.prefix} scope global')

    def add_group(self, address, file, text):
        self.write(f'sys/bus/pci/groups/{address}/{file}', text)
        self.link(f'sys/bus/pci/devices/{address}/iommu_group', f'../../groups/{address}')

    def bind(self, address, driver):
        self.write(f'sys/bus/pci/drivers/{driver}/unbind', '')
        self.link(f'sys/bus/pci/devices/{address}/driver', f'../../drivers/{driver}')

    def probe(self):
        """Does what the kernel does when it is asked to find the second card a driver."""
        device = self.root / f'sys/bus/pci/devices/{self.card}'
        if not self.has_iommu:
            assert (self.root / 'sys/module/vfio/parameters/enable_unsafe_noiommu_mode').read_text() == 'Y\n'
            self.add_group(self.card, 'name', 'vfio-noiommu')
        self.bind(self.card, (device / 'driver_override').read_text().strip())
        shutil.rmtree(device / 'net')

    def make(self, root):
        self.root = root
        self.write('proc/net/route', 'Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT')
        for number, address in enumerate((FIRST, self.card)):
            self.add_card(number, address)
        for size in self.page_sizes:
            for count in ('nr', 'free'):
                self.write(f'sys/kernel/mm/hugepages/hugepages-{size}kB/{count}_hugepages', 0)
        self.write('sys/devices/system/cpu/online', '0-7')
        self.write('proc/irq/24/smp_affinity_list', '0-7')
        self.write(f'usr/sbin/{self.boot_tool}', '')


PICTURES = {
    'AWS': Picture('AWS', '0000:00:06.0', 'ena', '0x1d0f', mtu=9001),
    'Graviton': Picture('AWS', '0000:00:06.0', 'ena', '0x1d0f', mtu=9001, page_sizes=(64, 2048, 32768, 1048576)),
    'GCP': Picture('GCP', '0000:00:05.0', 'gve', '0x1ae0', prefix=32, mtu=1460, boot_tool='update-grub'),
    'Azure': Picture('Azure', 'a1b2:00:02.0', 'mlx5_core', '0x15b3', boot_tool='update-grub'),
    'RHEL-ConnectX': Picture('ConnectX', '0000:3b:00.0', 'mlx5_core', '0x15b3', has_iommu=True),
    'RHEL-E810': Picture('E810', '0000:3b:00.0', 'ice', '0x8086', has_iommu=True),
}
