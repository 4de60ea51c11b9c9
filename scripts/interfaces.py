"""What the kernel knows of its network interfaces, for scripts/nic: which ones the machine needs, and their addresses."""
from __future__ import annotations

import ipaddress
import re
import sys
from typing import Iterable

from machine import Machine

ESTABLISHED = '01'
USUAL_MTU = 1500


def address_in(digits: str) -> str:
    """/proc/net prints each word of an address in the machine's byte order."""
    words = (int(word, 16).to_bytes(4, sys.byteorder) for word in re.findall('.{8}', digits))
    address = ipaddress.ip_address(b''.join(words))
    return str(getattr(address, 'ipv4_mapped', None) or address)


class Interfaces:
    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        # interface, destination, router, flags, references, uses, metric, mask
        self.routes = [row + ['00000000'] * (8 - len(row)) for row in self.table('route')[1:]]
        self.addresses = re.findall(r'^\d+: (\S+)\s+inet6? ([^\s/]+)(?: peer [^/]+)?/(\d+)',
                                    machine.ask('ip', '-o', 'address'), re.M)

    def table(self, name: str) -> list[list[str]]:
        return [line.split() for line in self.machine.read(f'/proc/net/{name}').splitlines()]

    def with_lower(self, names: Iterable[str]) -> set[str]:
        """Adds the interfaces below each bond, bridge and VLAN."""
        found = list(names)
        for name in found:  # grows
            found += [lower.rpartition('/lower_')[2] for lower in self.machine.names(f'/sys/class/net/{name}/lower_*')]
        return set(found)

    def is_on_a_card(self, name: str) -> bool:
        """A tunnel needs another route below it, and a card without a link carries nothing."""
        return any(self.machine.names(f'/sys/bus/pci/devices/*/{folder}net/{each}') and
                   self.machine.read(f'/sys/class/net/{each}/carrier') != '0'
                   for each in self.with_lower([name]) for folder in ('', 'virtio*/'))

    def best(self, routes: list[tuple[int, str]]) -> list[str]:
        least = min((metric for metric, name in routes if self.is_on_a_card(name)), default=sys.maxsize)
        return [name for metric, name in routes if metric <= least]

    def of_default_route(self) -> set[str]:
        """A cloud gives each card a default route, and the kernel uses those with the least metric."""
        anywhere = [row for row in self.routes if row[1] == '00000000']
        halves = [row[0] for row in anywhere if int(row[7], 16) != 0]  # of a VPN, which needs the best route too
        ipv4 = [(int(row[6]), row[0]) for row in anywhere if int(row[7], 16) == 0]
        ipv6 = [(int(row[5], 16), row[-1]) for row in self.table('ipv6_route') if row[:2] == ['0' * 32, '00']]
        return self.with_lower(halves + self.best(ipv4) + self.best(ipv6))

    def of_ssh(self) -> set[str]:
        """sudo removes SSH_CONNECTION, so the logins' own processes tell the server's port."""
        ports = {22, *(int(port) for process in self.machine.names('/proc/[0-9]*') for port in
                       re.findall(r'SSH_CONNECTION=\S+ \d+ \S+ (\d+)', self.machine.read(f'{process}/environ')))}
        ends = [re.split('[: ]', f'{row[1]} {row[2]}') for row in self.table('tcp') + self.table('tcp6') if row[3] == ESTABLISHED]
        logins = {(address_in(own), address_in(peer)) for own, port, peer, _ in ends if int(port, 16) in ports}
        if logins and not self.addresses:  # The program ip is missing, so it may be any.
            return self.with_lower(row[0] for row in self.routes)
        ways_back = ' '.join(self.machine.ask('ip', 'route', 'get', peer, 'from', own) for own, peer in logins)
        return self.with_lower([*re.findall(r' dev (\S+)', ways_back),
                                *(name for name, address, _ in self.addresses if address in dict(logins))])

    def port_keys(self, interface: str) -> str:
        """Returns the keys that give a DPDK port the interface's place in its network, or an empty text."""
        addresses = [f',ip={address}/{prefix}' for name, address, prefix in self.addresses
                     if name == interface and ':' not in address]
        # The default route sorts first.
        routers = [f',gw={address_in(row[2])}' for row in sorted(self.routes) if row[0] == interface and int(row[2], 16) != 0]
        routers += [f',gw={router}' for router in re.findall(rf'^default via (\S+) dev {re.escape(interface)} ',
                                                             self.machine.ask('ip', '-4', 'route', 'show', 'table', 'all'), re.M)]
        mtu = int(self.machine.read(f'/sys/class/net/{interface}/mtu') or USUAL_MTU)
        return ''.join([addresses[0], *routers[:1], f',mtu={mtu}' if mtu < USUAL_MTU else '']) if addresses else ''
