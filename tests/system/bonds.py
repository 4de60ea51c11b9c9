"""Bonds of af_packet interfaces, and interfaces that are made again, in network namespaces."""
import os
import subprocess
import sys
import unittest

from harness import FULMAR, IS_ROOT, SystemTest, await_that, json_lines, main, netns_pair

CHANNEL = 'aeron:udp?endpoint=10.77.0.1:40123'
GROUP = 'aeron:udp?endpoint=239.1.1.1:40123|interface=10.77.0.0/24'
BOND = 'bond:[af_packet:a0,af_packet:a1]'
PATIENT = ['--image-liveness-timeout', '600s', '--publication-connection-timeout', '600s', '--hugepages', 'off']
ACTIVE, SHORT_TIMEOUT = 1, 2
# Prints the sender's state in the next LACP frame that an interface receives.
LACP_STATE = '''import socket, sys
link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
link.bind((sys.argv[1], 0x8809))
print(link.recv(200)[32])'''


def port_counter(driver, name):
    return next(line['value'] for line in json_lines(driver.fulmar('stat', '--json').stdout)
                if line.get('label', '').endswith(f' {name}'))


def await_counter(driver, name, value):
    await_that(lambda: port_counter(driver, name) == value, f'{name} is {value}', 30, driver)


@unittest.skipUnless(IS_ROOT, 'network namespaces and raw sockets need root')
class Links(SystemTest):
    """The cables a0-b0 and a1-b1 join a subscriber's driver and a publisher's."""

    def setUp(self):
        super().setUp()
        (self.ns_a, _), (self.ns_b, _) = self.enterContext(netns_pair())
        self.sent = []
        self.cable(0)
        self.cable(1)

    @staticmethod
    def ip(namespace, *commands):
        subprocess.run(['ip', '-n', namespace, '-batch', '-'], input='\n'.join(commands), text=True, check=True)

    def cable(self, number):
        self.ip(self.ns_a, f'link add a{number} type veth peer name b{number} netns {self.ns_b}', f'link set a{number} up')
        self.ip(self.ns_b, f'link set b{number} up')

    def connect(self, ours, theirs, *their_options, channel=CHANNEL):
        self.a = self.driver('--port', f'{ours},ip=10.77.0.1/24', *PATIENT, '--threading', 'shared', netns=self.ns_a)
        self.b = self.driver('--port', f'{theirs},ip=10.77.0.2/24', *PATIENT, '--threading', 'shared', *their_options,
                             directory=f'{self.dir}-b', netns=self.ns_b)
        self.sub = self.start([FULMAR, 'sub', '--dir', self.a.dir, '--channel', channel])
        self.pub = self.start([FULMAR, 'pub', '--dir', self.b.dir, '--channel', channel, '--timeout', 600], stdin=subprocess.PIPE)
        self.flows()

    def flows(self):
        lines = [f'line {len(self.sent) + number}\n' for number in range(100)]
        self.sent += lines
        self.pub.send(''.join(lines))
        self.sub.await_line(lines[-1])
        self.assertEqual(self.sub.stdout, ''.join(self.sent))

    def shows(self, text):
        await_that(lambda: text in ' '.join(self.a.fulmar('top', '--once').stdout.split()), f'top says {text!r}')

    def lose_either_link(self):
        for number in (0, 1):
            await_counter(self.a, 'links-usable', 2)
            self.ip(self.ns_b, f'link set b{number} down')
            self.flows()
            self.a.await_line(f'cannot use af_packet:a{number}')
            self.shows('has lost a link')
            self.ip(self.ns_b, f'link set b{number} up')
        await_counter(self.a, 'links-lost', 0)
        self.assertEqual(self.a.stop_driver(), 0, self.a.output())

    def test_active_backup_keeps_a_group_behind_a_switch(self):
        self.ip(self.ns_b, 'link add switch type bridge', 'link set b0 master switch', 'link set b1 master switch',
                'address add 10.77.0.2/24 dev switch', 'link set switch up')
        self.connect(BOND, 'udp', channel=GROUP)
        self.lose_either_link()

    def test_lacp_with_two_queues_and_a_vlan(self):
        options = ',mode=lacp,queues=2,vlan=7'
        self.connect(BOND + options, 'bond:[af_packet:b1,af_packet:b0]' + options)
        self.lose_either_link()

    def test_lacp_agrees_with_the_bond_of_dpdk(self):
        word = 'slave' if subprocess.call(['pkg-config', '--atleast-version=23.11', 'libdpdk']) else 'member'
        self.connect(f'{BOND},mode=lacp', f'vdev:[net_bonding0,mode=4,{word}=net_af_packet8,{word}=net_af_packet9],queues=1',
                     '--eal', '--vdev net_af_packet8,iface=b0 --vdev net_af_packet9,iface=b1')
        await_counter(self.a, 'links-usable', 2)

    def test_lacp_asks_for_the_long_timeout(self):
        listener = self.start([sys.executable, '-c', LACP_STATE, 'b0'], netns=self.ns_b)
        self.connect(f'{BOND},mode=lacp,lacp-timeout=long', 'bond:[af_packet:b0,af_packet:b1],mode=lacp')
        self.assertEqual(listener.wait(), 0, listener.output())
        self.assertEqual(int(listener.stdout) & (ACTIVE | SHORT_TIMEOUT), ACTIVE)

    def test_a_link_with_a_master_gets_a_warning(self):
        self.ip(self.ns_a, 'link add other type bridge', 'link set a1 master other')
        self.a = self.driver('--port', f'{BOND},ip=10.77.0.1/24,timestamps=off', *PATIENT, netns=self.ns_a)
        warnings = [line for line in self.a.stdout.splitlines() if 'is a link of' in line]
        self.assertEqual(len(warnings), 1, self.a.output())
        self.assertRegex(warnings[0], "^warning: a1 .* the kernel's other, .* ip link set a1 nomaster$")
        self.assertIn(' timestamps=none,none', self.a.stdout)

    def test_af_packet_follows_an_interface_that_is_made_again(self):
        self.connect('af_packet:a0,queues=2', 'bond:[af_packet:b0]')
        for waits in (True, False):
            self.ip(self.ns_a, 'link delete a0')
            if waits:
                self.shows('its interface deleted')
            self.cable(0)
            self.flows()
        await_counter(self.a, 'device-gone', 0)

    def test_af_packet_asks_for_a_restart_without_its_rights(self):
        os.chmod(self.scratch, 0o1777)
        self.a = self.driver('--port', 'af_packet:a0,ip=10.77.0.1/24', *PATIENT, '--threading', 'shared', '--user', 'nobody',
                             netns=self.ns_a)
        self.ip(self.ns_a, 'link delete a0')
        self.cable(0)
        self.a.await_line('restart the driver')

    def test_af_xdp_asks_for_a_restart(self):
        self.a = self.driver('--port', 'af_xdp:a0,ip=10.77.0.1/24', *PATIENT, netns=self.ns_a, ready=False)
        await_that(lambda: 'ready in' in self.a.stdout or self.a.poll() is not None, 'the start')
        if self.a.poll() is not None:
            self.skipTest(self.a.output())
        self.ip(self.ns_a, 'link delete a0')
        self.cable(0)
        self.a.await_line('restart the driver')
        self.shows('its interface deleted')


if __name__ == '__main__':
    main()
