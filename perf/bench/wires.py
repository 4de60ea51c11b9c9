"""What joins the two ends of a measurement: shared memory, a veth pair between network namespaces, or two machines' cards."""
from __future__ import annotations

import contextlib
import dataclasses
import os
import shutil
from collections.abc import Callable, Iterator

from hosts import Host


@dataclasses.dataclass(frozen=True)
class End:
    """`port` is what fulmar-perf takes after --port, and `address` is its IP address."""
    host: Host
    port: str
    address: str


Ends = tuple[End, End]


@dataclasses.dataclass(frozen=True)
class Wire:
    """`ends` lays the wire for one run. The first end asks or publishes."""
    name: str
    ends: Callable[[], contextlib.AbstractContextManager[Ends]]


def _end(host: Host, device: str, number: int) -> End:
    return End(host, f'{device},ip=10.99.7.{number}/24', f'10.99.7.{number}')


def with_fault(wire: Wire, fault: str) -> Wire:
    @contextlib.contextmanager
    def ends() -> Iterator[Ends]:
        with wire.ends() as both:
            first, other = (dataclasses.replace(end, port=f'{end.port},fault={fault}') for end in both)
            yield first, other
    return Wire(wire.name, ends)


def memif(here: Host, is_as_card: bool = False) -> Wire:
    """`is_as_card`: Fulmar opens it as any device of DPDK, and so takes none of its shortcuts for memif."""
    def device(role: str, socket: str) -> str:
        # A card would compute the checksums.
        return f'vdev:[net_memif0,role={role},socket={socket},socket-abstract=no,bsize=1600],csum=off' if is_as_card \
            else f'memif:{role}:{socket}'

    @contextlib.contextmanager
    def ends() -> Iterator[Ends]:
        folder = here.ask('mktemp', '-d', '-t', 'fulmar-bench-XXXXXX')
        try:
            yield _end(here, device('client', f'{folder}/s.sock'), 2), _end(here, device('server', f'{folder}/s.sock'), 1)
        finally:
            here.ask('rm', '-rf', '--', folder)
    return Wire('memif', ends)


def can_make_veth() -> bool:
    return os.geteuid() == 0 and shutil.which('ip') is not None


def veth(here: Host, device: str) -> Wire:
    """Two network namespaces, which go afterwards, for devices that take an interface from the kernel.
    With the device `udp`, the kernel keeps the interfaces and gets their addresses."""
    def end(space: str, interface: str, number: int) -> End:
        found = _end(here.within(space), f'{device}:{interface}', number)
        if device != 'udp':
            return found
        here.ask('ip', '-n', space, 'address', 'add', f'{found.address}/24', 'dev', interface)
        return dataclasses.replace(found, port=device)

    @contextlib.contextmanager
    def ends() -> Iterator[Ends]:
        spaces = [f'fulmar-bench-{side}-{os.getpid()}' for side in 'ab']
        interfaces = [f'f{side}{os.getpid()}' for side in 'ab']
        with contextlib.ExitStack() as stack:
            for space in spaces:
                here.ask('ip', 'netns', 'add', space)
                stack.callback(here.ask, 'ip', 'netns', 'del', space)
            here.ask('ip', 'link', 'add', interfaces[0], 'netns', spaces[0], 'type', 'veth',
                     'peer', 'name', interfaces[1], 'netns', spaces[1])
            for space, interface in zip(spaces, interfaces):
                here.ask('ip', '-n', space, 'link', 'set', interface, 'up')
            yield end(spaces[0], interfaces[0], 2), end(spaces[1], interfaces[1], 1)
    return Wire(f'{device} on veth', ends)


def address_of(port: str) -> str | None:
    """The IP address that a port's description names."""
    return next((each[3:].split('/')[0] for each in port.split(',') if each.startswith('ip=')), None)


def cards(hosts: tuple[Host, Host], ports: tuple[str, str]) -> Wire:
    """A port without an address gets one. That is enough between two cards of one network segment."""
    def end(side: int) -> End:
        address = address_of(ports[side])
        return _end(hosts[side], ports[side], 2 - side) if address is None else End(hosts[side], ports[side], address)
    return Wire(ports[0].split(':')[0], lambda: contextlib.nullcontext((end(0), end(1))))


def sockets(hosts: tuple[Host, Host], addresses: tuple[str, str]) -> Wire:
    ends = End(hosts[0], 'udp', addresses[0]), End(hosts[1], 'udp', addresses[1])
    return Wire('kernel sockets', lambda: contextlib.nullcontext(ends))
