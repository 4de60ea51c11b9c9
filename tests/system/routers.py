"""A stream crosses routers that are slow, drop long packets, or translate addresses. No rate or time is judged."""
import os
import shutil
import subprocess
from unittest import mock

from harness import FULMAR, IS_ROOT, SystemTest, await_that, main
from harness.network import Switch
from harness.sites import Sites, bytes_sent, ip


class Routers(SystemTest):
    def setUp(self):
        if not IS_ROOT:
            self.skipTest('network namespaces need root')
        try:
            Switch().close()
        except OSError as error:
            self.skipTest(f'this kernel makes no network namespaces or bridges: {error}')
        super().setUp()
        self.sites = self.enterContext(Sites())
        self.sender, self.receiver = (self.sites.driver(site.host()) for site in (self.sites.near, self.sites.far))
        self.sent = ''

    def connect(self, keys=''):
        channel = ('--channel', f'aeron:udp?endpoint={self.receiver.host.address}:40000{keys}')
        self.sub = self.sites.client(self.receiver, FULMAR, 'sub', *channel)
        self.pub = self.sites.client(self.sender, FULMAR, 'pub', *channel, '--timeout', 60, stdin=subprocess.PIPE)
        self.send(1, 10)
        self.await_all()

    def send(self, count, length):
        text = ''.join(f'{number:0{length}}\n' for number in range(count))
        self.sent += text
        self.pub.send(text)

    def await_all(self):
        await_that(lambda: self.sub.stdout == self.sent, 'every message arrives, once and in order', 40, self.pub)

    def test_a_burst_does_not_flood_a_slow_link(self):
        self.sites.narrow(10, 64)
        self.connect()
        self.send(2000, 1000)
        self.await_all()
        self.assertLess(bytes_sent(self.sender.host) / len(self.sent), 2, 'bytes sent for each byte delivered')

    def test_top_names_the_mtu_when_only_long_packets_are_lost(self):
        def names_mtu():
            return 'mtu' in self.receiver.fulmar('top', '--once').stdout.replace(self.sites.dir, '').lower()
        # The routers know nothing of this limit, so they neither fragment nor refuse.
        ip(self.receiver.host, 'link set eth0 mtu 1400')
        self.connect()
        self.assertFalse(names_mtu())
        self.send(1, 50_000)
        await_that(names_mtu, 'top names the MTU', 30, self.receiver)
        ip(self.receiver.host, 'link set eth0 mtu 1500')
        self.await_all()
        await_that(lambda: not names_mtu(), 'the trouble ends', 30, self.receiver)

    def test_a_route_with_the_paths_mtu_revives_a_stream_that_keeps_its_own(self):
        ip(self.receiver.host, 'link set eth0 mtu 1400')
        self.connect()
        self.send(1, 50_000)
        await_that(lambda: 'ip route change' in self.receiver.fulmar('top', '--once', '--json').stdout, 'the remedy', 30)
        ip(self.sender.host, f'route change default via {self.sites.near.router} mtu 1400')
        self.await_all()

    def test_pub_outlasts_an_outage(self):
        def is_waiting():
            self.send(1, 10)
            return 'waiting up to' in self.pub.stderr
        self.connect()
        ip(self.sites.near, 'link set bridge down')
        await_that(is_waiting, 'pub misses its subscriber', 30, self.pub)
        ip(self.sites.near, 'link set bridge up')
        self.send(1, 10)
        self.await_all()

    def test_a_window_beyond_the_kernels_limit_is_cut_to_it(self):
        with mock.patch.dict(os.environ, LD_PRELOAD=os.path.abspath(os.environ['SMALL_BUFFERS'])):
            self.receiver = self.sites.driver(self.sites.far.host())
        self.connect('|so-rcvbuf=4m|rcv-wnd=2m')  # A feed's readers ask for these.
        self.assertRegex(self.receiver.fulmar('metrics').stdout, r'fulmar_stream_window_bytes\{.*\} 212992')

    def test_a_bypass_port_names_a_silent_router_and_then_sends_through_it(self):
        near = self.sites.near
        self.sender = self.sites.driver(near.host(), 'af_packet')
        ip(near, 'link set bridge arp off')
        self.sites.client(self.sender, FULMAR, 'pub', '--channel', f'aeron:udp?endpoint={self.receiver.host.address}:9',
                          '--message', 'unheard', '--timeout', 60)
        self.sender.await_line('the router does not answer ARP')
        await_that(lambda: 'cannot send' in self.sender.fulmar('top', '--once').stdout, 'the trouble')
        await_that(lambda: 'does not answer ARP' in self.sender.fulmar('doctor').stdout, 'the doctor names it')
        ip(near, 'link set bridge arp on')
        self.connect()
        await_that(lambda: 'cannot send' not in self.sender.fulmar('top', '--once').stdout, 'the trouble ends')

    def translate_to(self, port):
        """Another zone of connection tracking makes the router forget its mappings."""
        near = self.sites.near
        nft = self.sites.start(near, 'nft', f'''flush ruleset; add table ip lab
            add chain ip lab zones {{ type filter hook prerouting priority -300; }}; add rule ip lab zones ct zone set {port}
            add chain ip lab sources {{ type nat hook postrouting priority 100; }}
            add rule ip lab sources oifname {near.uplink} ip protocol udp snat to {near.router}:{port}''')
        self.assertEqual(nft.wait(), 0, nft.output())

    def test_a_stream_goes_on_when_its_nat_mapping_changes(self):
        if not shutil.which('nft'):
            self.skipTest('nft is missing; install the package nftables')
        self.translate_to(50001)
        self.connect()
        self.translate_to(50002)
        # This is more than a window, so status messages have to reach the new port.
        self.send(2000, 1000)
        self.await_all()


if __name__ == '__main__':
    main()
