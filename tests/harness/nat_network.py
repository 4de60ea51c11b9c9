"""A switch whose hosts can also stand behind NAT."""
import subprocess

from harness.network import Host, Switch

PRIVATE = '172.17.0'


def _inside(host, *command, text=None):
    done = subprocess.run(['ip', 'netns', 'exec', host.netns, *command], input=text, capture_output=True, text=True)
    if done.returncode:
        raise OSError(f'{" ".join(command)}: {done.stderr.strip()}')


class NatSwitch(Switch):
    def __init__(self):
        super().__init__()
        self.routers = {}
        self.zone = 0

    def hidden_host(self, on=None):
        """Returns a host behind a router of its own. All such hosts have the same address. The router gives each pair of
        sockets a random port, and lets nothing else in. If `on` names a host, that one is the router, and reaches the new
        host directly, as it would its container."""
        router = on or self.host()
        host = Host(f'{PRIVATE}.2', f'{router.netns}-hidden')
        subprocess.run(['ip', 'netns', 'add', host.netns], check=True)
        self.hosts.append(host)
        self.routers[host] = router
        _inside(router, 'ip', '-batch', '-', text=f'''link add inner type veth peer name eth0 netns {host.netns}
            addr add {PRIVATE}.1/24 dev inner
            link set inner up\n''')
        _inside(router, 'sh', '-c', 'echo 1 >/proc/sys/net/ipv4/ip_forward')
        self.renumber(host, 2)
        self.forget_mappings(host)
        if on:
            _inside(router, 'nft', 'flush', 'chain', 'ip', 'router', 'own')
        return host

    def renumber(self, host, number):
        host.address = f'{PRIVATE}.{number}'
        _inside(host, 'ip', 'addr', 'flush', 'dev', 'eth0')
        _inside(host, 'ip', '-batch', '-', text=f'''link set lo up
            link set eth0 up
            addr add {host.address}/24 dev eth0
            route add default via {PRIVATE}.1\n''')

    def forget_mappings(self, host):
        """Connection tracking starts afresh in another zone."""
        self.zone += 1
        _inside(self.routers[host], 'nft', '-f', '-', text=f'''flush ruleset
            table ip router {{
                chain zones {{ type filter hook prerouting priority -300; ct zone set {self.zone}; }}
                chain own {{ type filter hook input priority 0; drop; }}
                chain inward {{ type filter hook forward priority 0; iifname eth0 ct state new drop; }}
                chain outward {{ type nat hook postrouting priority 100;
                                oifname eth0 ip saddr {PRIVATE}.0/24 masquerade random; }}
            }}\n''')

    def route_to(self, hidden, host):
        """Gives a host a route to the private addresses, on which its packets vanish. Other hosts have no route."""
        _inside(host, 'ip', 'route', 'add', f'{PRIVATE}.0/24', 'via', self.routers[hidden].address)
