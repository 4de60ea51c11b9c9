"""Two sites, each a switch with a router, and one link between them. No packet can leave their namespaces.

    hosts at 10.77.1.N -- near router -- link: rate, queue, delay, loss -- far router -- hosts at 10.77.2.N
"""
import contextlib
import ctypes
import os
import sys
import tempfile

from harness import Process
from harness.network import Switch, _run
from harness.sealing import SEALING

DELAY_LINE = os.path.join(os.path.dirname(os.path.abspath(__file__)), 'delay_line.py')
LATE_MS = 5  # A late packet takes so much longer than the others.


def ip(place, *commands):
    """Runs commands of `ip` on a host or a router."""
    for command in commands:
        _run('ip', '-n', place.netns, *command.split())


@contextlib.contextmanager
def inside(place):
    """Moves this thread to a host or a router. Sockets and files of /proc that it opens meanwhile stay there."""
    def enter(namespace):
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0):
            raise OSError(ctypes.get_errno(), f'cannot enter {namespace.name}')
    with open('/proc/thread-self/ns/net') as home, open(f'/run/netns/{place.netns}') as there:
        enter(there)
        try:
            yield
        finally:
            enter(home)


def bytes_sent(host):
    """Counts what the host has put on its cable, with all headers."""
    with inside(host), open('/proc/thread-self/net/dev') as devices:
        return next(int(line.split()[9]) for line in devices if 'eth0:' in line)


class Site(Switch):
    def __init__(self, subnet):
        super().__init__(subnet)
        self.router = f'{self.prefix}.254'
        self.uplink = f'uplink{subnet}'
        # Without an address of its own, a bridge may take that of each new port.
        ip(self, f'link set bridge address 02:00:00:00:00:0{subnet}', f'addr add {self.router}/24 dev bridge')
        with inside(self), open('/proc/sys/net/ipv4/ip_forward', 'w') as forwards:
            forwards.write('1')

    def host(self):
        host = super().host()
        host.router = self.router
        # A veth would pass a whole batch of segments as one packet.
        ip(host, 'link set eth0 gso_max_segs 1', f'route add default via {self.router}')
        return host


class Sites(contextlib.ExitStack):
    """Delay, loss and the share of late packets apply to each direction. It ends with all the processes that it has started."""

    def __init__(self, delay_ms=0, loss=0, out=None, late=0):
        super().__init__()
        self.out = out
        try:
            self.dir = self.enter_context(tempfile.TemporaryDirectory(prefix='fulmar-lab-', dir='/dev/shm'))
            self.near, self.far = (self.enter_context(contextlib.closing(Site(subnet))) for subnet in (1, 2))
            self._join(delay_ms, loss, late)
        except BaseException:
            self.close()
            raise

    def _join(self, delay_ms, loss, late):
        near, far = self.near, self.far
        if delay_ms or loss or late:
            faults = delay_ms, loss, late, LATE_MS
            self.start(near, sys.executable, DELAY_LINE, near.uplink, far.uplink, *faults).await_line('open')
        else:
            ip(near, f'link add {near.uplink} type veth peer name {far.uplink}')
        ip(near, f'link set {far.uplink} netns {far.netns}')
        for site, other in ((near, far), (far, near)):
            ip(site, f'link set {site.uplink} txqueuelen 10000 up',
               f'route add {other.prefix}.0/24 via {other.router} dev {site.uplink} onlink')

    def narrow(self, mbit, queue_kb):
        for site in (self.near, self.far):
            _run('tc', '-n', site.netns, 'qdisc', 'replace', 'dev', site.uplink, 'root', 'tbf', 'rate', f'{mbit}mbit',
                 'burst', '16k', 'limit', f'{queue_kb}k')

    def start(self, place, *args, **options):
        return self._own(Process(args, netns=place.netns, **options))

    def driver(self, host, port='udp', role='gateway', settings=()):
        """Starts a driver with default settings, except that its logs are sparse, so that many fit on one machine."""
        if port == 'af_packet':
            ip(host, 'addr flush dev eth0')
            port = f'af_packet:eth0,ip={host.address}/24,gw={host.router}'
        driver = SEALING.driver(role, f'{self.dir}/{host.address}', '--port', port, '--term-buffer-sparse-file', 'true',
                                *settings, small=False, netns=host.netns)
        driver.host = host
        return self._own(driver)

    def client(self, driver, *args, **options):
        return self.start(driver.host, *args, '--dir', driver.dir, **options)

    def _own(self, process):
        if self.out:
            self.callback(self._keep_output, process)
        self.callback(process.finish)
        return process

    def _keep_output(self, process):
        with open(os.path.join(self.out, 'programs.log'), 'a') as log:
            print('$', *process.args, f'\n{process.stdout}{process.stderr}', file=log)
