"""Where a lab's processes run: hosts in network namespaces joined by a bridge, whose cables can be cut; or, without
root, all on loopback, where nothing can be cut. Or each two members joined by shared memory.

What a host sends or receives is dropped by a queue without room on its side or the bridge's side of its cable: so
nothing is refused, it only does not arrive.
"""
import atexit
import os
import shutil
import subprocess
import tempfile


def _run(*command):
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode:
        raise OSError(f'{" ".join(command)}: {done.stderr.strip()}')


class Host:
    """A place for processes: netns is None on loopback."""

    def __init__(self, address, netns=None, port=None):
        self.address = address
        self.netns = netns
        self.port = port


class Loopback:
    can_cut = False

    def host(self):
        return Host('127.0.0.1')

    def ingress(self, member):
        """Where clients reach a member."""
        return member.address

    def client_ports(self, _members):
        """Of a program of clients with a driver inside."""
        return ['udp']

    def egress(self, _leader):
        """Where members reach such a program."""
        return '127.0.0.1'

    def settings(self, member, members):
        """Those of a member's configuration that say how it reaches the others."""
        return {'members': {str(other.id): other.address for other in members}}

    def heal(self, host):
        pass

    def close(self):
        pass


class Memif(Loopback):
    """Each two members have a memif of their own; clients come by loopback, or one program of them by a memif to each
    member."""

    def __init__(self, has_client_links=False):
        self.has_client_links = has_client_links
        self.dir = tempfile.mkdtemp(prefix='fulmar-lab-')

    def close(self):
        shutil.rmtree(self.dir, ignore_errors=True)

    def settings(self, member, members):
        ports, own = [], []
        addresses = {}
        for other in members:
            if other is member:
                continue
            first, second = sorted((member.id, other.id))
            net = f'10.{100 + first}.{second}'
            is_first = member.id == first
            addresses[str(other.id)] = f'{net}.{2 if is_first else 1}:20000'
            own.append(f'{net}.{1 if is_first else 2}')
            ports.append(f'memif:{"server" if is_first else "client"}:{self.dir}/{first}-{second}.sock,ip={own[-1]}/24')
        addresses[str(member.id)] = f'{own[0]}:20000'
        if self.has_client_links:
            ports.append(f'memif:server:{self._client_link(member)},ip=10.99.{member.id}.1/24')
        else:
            ports.append('udp')
        return {'port': ports, 'listen': [f'{address}:20000' for address in own[1:]], 'members': addresses,
                'ingress': {str(other.id): self.ingress(other) for other in members}}

    def ingress(self, member):
        return f'10.99.{member.id}.1:20000' if self.has_client_links else member.address

    def client_ports(self, members):
        """Of the one program that may use them."""
        return [f'memif:client:{self._client_link(member)},ip=10.99.{member.id}.2/24' for member in members]

    def egress(self, leader):
        """The client's address as this member reaches it: answers of others do not arrive."""
        return f'10.99.{leader.id}.2'

    def _client_link(self, member):
        return f'{self.dir}/client-{member.id}.sock'


class Switch(Loopback):
    """A bridge in a namespace of its own. Raises OSError where the machine denies it."""
    can_cut = True

    def __init__(self, subnet=1):
        self.tag = f'{os.getpid()}-{subnet}'
        self.prefix = f'10.77.{subnet}'
        self.hosts = []
        self.netns = f'fulmar-lab-{self.tag}'
        atexit.register(self.close)
        _run('ip', 'netns', 'add', self.netns)
        try:
            _run('ip', '-n', self.netns, 'link', 'add', 'name', 'bridge', 'type', 'bridge')
            _run('ip', '-n', self.netns, 'link', 'set', 'bridge', 'up')
        except OSError:
            self.close()
            raise

    def host(self):
        number = len(self.hosts) + 1
        host = Host(f'{self.prefix}.{number}', f'{self.netns}-{number}', f'port{number}')
        _run('ip', 'netns', 'add', host.netns)
        self.hosts.append(host)
        _run('ip', 'link', 'add', 'eth0', 'netns', host.netns, 'type', 'veth', 'peer', 'name', host.port,
             'netns', self.netns)
        _run('ip', '-n', self.netns, 'link', 'set', host.port, 'master', 'bridge', 'up')
        _run('ip', '-n', host.netns, 'addr', 'add', f'{host.address}/24', 'dev', 'eth0')
        _run('ip', '-n', host.netns, 'link', 'set', 'lo', 'up')
        _run('ip', '-n', host.netns, 'link', 'set', 'eth0', 'up')
        # Linux earns one ICMP refusal a second for each peer, and a lab kills a host's process more often than that.
        _run('ip', 'netns', 'exec', host.netns, 'sh', '-c', 'echo 0 >/proc/sys/net/ipv4/icmp_ratelimit')
        return host

    def cut(self, host):
        _run('ip', '-n', self.netns, 'link', 'set', host.port, 'down')

    def drop_sent(self, host):
        """Hears everybody, and is heard by nobody."""
        _run('tc', '-n', host.netns, 'qdisc', 'replace', 'dev', 'eth0', 'root', 'pfifo', 'limit', '0')

    def drop_received(self, host):
        """Is heard by everybody, and hears nobody."""
        _run('tc', '-n', self.netns, 'qdisc', 'replace', 'dev', host.port, 'root', 'pfifo', 'limit', '0')

    def heal(self, host):
        _run('ip', '-n', self.netns, 'link', 'set', host.port, 'up')
        for netns, device in ((host.netns, 'eth0'), (self.netns, host.port)):
            # It complains where there is none.
            subprocess.run(['tc', '-n', netns, 'qdisc', 'del', 'dev', device, 'root'], capture_output=True)

    def close(self):
        for netns in [host.netns for host in self.hosts] + [self.netns]:
            subprocess.run(['ip', 'netns', 'del', netns], capture_output=True)
        self.hosts.clear()


def open_network(local=False):
    """Namespaces where we may have them."""
    if not local and os.geteuid() == 0:
        try:
            return Switch()
        except OSError:
            pass
    return Loopback()
