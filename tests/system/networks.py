"""Kernel sockets on networks that change: dead machines, second addresses, new interfaces, refused packets, marks and times."""
import contextlib
import itertools
import os
import signal
import socket
import struct
import subprocess
import time

from harness import FULMAR, SystemTest, await_that, frames, json_lines, limit, main, netns_pair, udp_port

NO_PRIVILEGE = ['setpriv', '--bounding-set=-all', '--inh-caps=-all']
MANUAL = 'aeron:udp?control-mode=manual'


def at(host):
    return f'aeron:udp?endpoint={host}:40000'


def destinations(*hosts):
    return [word for host in hosts for word in ('--destination', at(host))]


def counter(driver, label):
    return sum(line['value'] for line in json_lines(driver.fulmar('stat', '--json').stdout) if label in line.get('label', ''))


class Streams(SystemTest):
    def sub(self, driver, channel, *args):
        return self.start([FULMAR, 'sub', '--dir', driver.dir, '--channel', channel, *args])

    def pub(self, driver, channel, *args, stdin=subprocess.PIPE):
        return self.start([FULMAR, 'pub', '--dir', driver.dir, '--channel', channel, '--timeout', 60, *args], stdin=stdin)


class TwoMachines(Streams):
    def setUp(self):
        super().setUp()
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        (self.ns_a, _), (self.ns_b, _) = stack.enter_context(netns_pair())
        self.plug(1, 2)
        self.a, self.b = (self.driver('--threading', 'shared', directory=self.dir + ns, netns=ns, prefix=NO_PRIVILEGE)
                          for ns in (self.ns_a, self.ns_b))
        self.words = (f'<{number}>' for number in itertools.count())

    def ip(self, ns, *commands):
        subprocess.run(['ip', '-n', ns, '-batch', '-'], input='\n'.join(commands), text=True, check=True)

    def plug(self, *hosts):
        self.ip(self.ns_a, f'link add eth0 type veth peer name eth0 netns {self.ns_b}')
        for ns, host in zip((self.ns_a, self.ns_b), hosts):
            self.ip(ns, f'addr add 10.0.0.{host}/24 dev eth0', f'addr add fd00::{host}/64 dev eth0 nodad', 'link set eth0 up')

    def keep_packets_waiting(self):
        """The kernel then asks for a neighbour for longer than a test waits."""
        self.ip(self.ns_a, *(f'ntable change name {table} dev eth0 mcast_probes 1000' for table in ('arp_cache', 'ndisc_cache')))

    def assert_flows(self, pub, sub):
        word = next(self.words)

        def arrives():
            with contextlib.suppress(BrokenPipeError):  # await_that() says why it has ended.
                pub.send(word + '\n')
            return word in sub.stdout
        await_that(arrives, f'a message on {sub.args}', process=pub)

    def assert_bulk_arrives(self, pub, sub):
        """It is several times what a socket's send buffer holds."""
        for _ in range(10):
            word = next(self.words)
            pub.send(('x' * 999 + '\n') * 60 + word + '\n')
            sub.await_line(word, 20)

    def test_dead_machines_and_a_dead_router_hold_up_nobody(self):
        self.keep_packets_waiting()
        self.ip(self.ns_a, 'route add 10.1.0.0/24 via 10.0.0.9', 'route add fd01::/64 via fd00::9')
        for own, live, dead in (('0.0.0.0', '10.0.0.2', ['10.1.0.1', *(f'10.0.0.{n}' for n in range(100, 120))]),
                                ('[::]', '[fd00::2]', ['[fd01::1]', '[fd00::8]'])):
            pub = self.pub(self.a, f'{MANUAL}|control={own}:40100', *destinations(live, *dead))
            self.assert_bulk_arrives(pub, self.sub(self.b, at(live)))
        self.assertTrue(await_that(lambda: counter(self.a, 'neighbour-misses'), 'dropped packets are counted'))

    def test_machines_die_one_after_the_other(self):
        self.keep_packets_waiting()
        dying = ['10.0.0.7', '10.0.0.8', '10.0.0.9']
        self.ip(self.ns_a, *(f'neigh add {host} lladdr 02:00:00:00:00:09 dev eth0' for host in dying))
        pub, sub = self.pub(self.a, MANUAL, *destinations('10.0.0.2', *dying)), self.sub(self.b, at('10.0.0.2'))
        for host in dying:
            self.ip(self.ns_a, f'neigh del {host} dev eth0')
            self.assert_bulk_arrives(pub, sub)

    def test_status_messages_to_a_dead_sender_hold_up_no_other_sender(self):
        self.keep_packets_waiting()
        self.ip(self.ns_b, 'addr add 10.0.0.7/24 dev eth0')
        sub = self.sub(self.a, at('10.0.0.1') + '|so-sndbuf=2k')
        live = self.pub(self.b, at('10.0.0.1'))
        for pub in (live, self.pub(self.b, at('10.0.0.1') + '|interface=10.0.0.7')):
            self.assert_flows(pub, sub)
        self.ip(self.ns_b, 'addr del 10.0.0.7/24 dev eth0')
        self.ip(self.ns_a, 'neigh del 10.0.0.7 dev eth0')
        await_that(lambda: counter(self.a, 'neighbour-misses'), 'status messages have filled the socket')
        self.assert_bulk_arrives(live, sub)

    def test_a_machine_that_returns_is_served(self):
        pub = self.pub(self.a, MANUAL, *destinations('10.0.0.2', '10.0.0.8', '10.0.0.9'))
        self.assert_bulk_arrives(pub, self.sub(self.b, at('10.0.0.2')))
        self.ip(self.ns_a, 'neigh change 10.0.0.8 dev eth0 nud failed')  # The kernel has stopped asking.
        self.ip(self.ns_b, 'addr add 10.0.0.8/24 dev eth0')
        self.assert_flows(pub, self.sub(self.b, at('10.0.0.8')))

    def test_a_slow_link_pushes_back_and_loses_nothing(self):
        tc = ['tc', '-n', self.ns_a, '-s', 'qdisc']
        if subprocess.run([*tc, *'add dev eth0 root tbf rate 8mbit burst 4k limit 40k'.split()]).returncode:
            self.skipTest('this kernel has no tbf')
        pub = self.pub(self.a, MANUAL + '|so-sndbuf=8k', *destinations('10.0.0.2', '10.0.0.8'))
        self.assert_bulk_arrives(pub, self.sub(self.b, at('10.0.0.2')))
        self.assertIn('(dropped 0,', subprocess.check_output([*tc, 'show', 'dev', 'eth0'], text=True))
        await_that(lambda: counter(self.a, 'tx-rejected'), 'the socket was full')

    def test_a_subscriber_answers_from_the_address_that_was_used(self):
        self.ip(self.ns_b, 'addr add 10.0.0.50/24 dev eth0', 'addr add fd00::50/64 dev eth0 nodad preferred_lft 0')
        for second, every in (('10.0.0.50', '0.0.0.0'), ('[fd00::50]', '[::]')):
            self.assert_flows(self.pub(self.a, at(second)), self.sub(self.b, at(every)))

    def test_groups_follow_an_interface_that_is_made_again(self):
        channels = [at('239.1.1.1') + '|interface=10.0.0.0/24', at('239.1.1.3'), at('[ff05::1:1]') + '|interface=[fd00::]/64']
        pairs = [(self.pub(self.a, channel), self.sub(self.b, channel)) for channel in channels]
        for hosts in (None, (1, 2), (11, 12)):
            if hosts:
                self.ip(self.ns_a, 'link del eth0')
                self.plug(*hosts)
            for pair in pairs:
                self.assert_flows(*pair)

    def test_a_publisher_follows_its_machine_to_another_address(self):
        pairs = [(self.pub(self.a, at(host) + key, '--stream', stream), self.sub(self.b, at(host), '--stream', stream))
                 for stream, host, key in ((1, '10.0.0.2', ''), (2, '10.0.0.2', '|interface=10.0.0.0/24'), (3, '[fd00::2]', ''))]
        for pair in pairs:
            self.assert_flows(*pair)
        self.ip(self.ns_a, 'link del eth0')
        self.plug(11, 2)
        for pair in pairs:
            self.assert_flows(*pair)

    def test_refused_packets_show_with_their_reason_while_that_lasts(self):
        self.pub(self.a, MANUAL, *destinations('10.1.0.1'))
        self.a.await_line('cannot send to 10.1.0.1:40000: Network is unreachable')
        await_that(lambda: 'Network is unreachable' in self.a.fulmar('top', '--once').stdout, 'top names the reason')
        self.assertRegex(self.a.fulmar('metrics').stdout, r'fulmar_port_send_errors_total\{.*\} [1-9]')
        self.ip(self.ns_a, 'route add 10.1.0.0/24 via 10.0.0.2')
        await_that(lambda: counter(self.a, 'send-errno') == 0, 'the trouble ends')


class Loopback(Streams):
    def peer(self, host):
        peer = socket.socket(socket.AF_INET6 if ':' in host else socket.AF_INET, socket.SOCK_DGRAM)
        self.addCleanup(peer.close)
        peer.bind((host, 0))
        peer.settimeout(limit(20))
        if ':' in host:
            peer.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_RECVTCLASS, 1)
        else:
            peer.setsockopt(socket.IPPROTO_IP, socket.IP_RECVTOS, 1)
        return peer

    def test_a_control_socket_answers_from_the_address_that_was_used(self):
        driver, port, peer = self.driver(), udp_port(), self.peer('127.0.0.1')
        self.pub(driver, f'aeron:udp?control=0.0.0.0:{port}|control-mode=dynamic')
        await_that(lambda: str(port) in driver.fulmar('channels').stdout, 'the socket is open')
        peer.sendto(frames.status(0, 0), ('127.0.0.50', port))
        self.assertEqual(peer.recvfrom(100)[1], ('127.0.0.50', port))

    def test_packets_carry_the_mark_of_the_channel_or_else_of_the_driver(self):
        driver = self.driver('--socket-tos', '40')
        cases = [(40, self.pub, 'aeron:udp?endpoint={}'), (184, self.pub, 'aeron:udp?endpoint={}|socket-tos=184'),
                 (32, self.pub, MANUAL + '|socket-tos=32', '--destination', 'aeron:udp?endpoint={}'),
                 (64, self.sub, MANUAL + '|socket-tos=64', '--destination', 'aeron:udp?control={}')]
        for host, (mark, start, *args) in itertools.product(('127.0.0.1', '[::1]'), cases):
            peer = self.peer(host.strip('[]'))
            start(driver, *(arg.format(f'{host}:{peer.getsockname()[1]}') for arg in args))
            self.assertEqual(peer.recvmsg(100, 100)[1][0][2][0], mark, (host, args))

    def test_the_media_time_is_the_kernels(self):
        for number, device in enumerate(('udp', 'udp,fault=none', 'udp,fault=loss:0.000001')):
            driver = self.driver('--port', device, directory=f'{self.dir}{number}')
            to, peer = ('127.0.0.1', udp_port()), self.peer('127.0.0.1')
            sub = self.sub(driver, MANUAL + '|media-rcv-ts-offset=0|channel-rcv-ts-offset=8', '--stream', 1,
                           '--destination', f'aeron:udp?endpoint=127.0.0.1:{to[1]}')
            await_that(lambda: peer.sendto(frames.setup(7, 1), to) and 'sub-pos' in driver.fulmar('stat').stdout, 'an image')
            peer.recv(100)  # The receiver has the image, too.
            driver.child.send_signal(signal.SIGSTOP)
            os.waitpid(driver.pid, os.WUNTRACED)
            sent = time.time_ns()
            peer.sendto(frames.data(7, 1, 0, 0, bytes(16) + b'timed'), to)
            resumed = time.time_ns()
            driver.child.send_signal(signal.SIGCONT)
            sub.await_line('timed')
            with open(f'{driver.dir}/images/{os.listdir(driver.dir + "/images")[0]}', 'rb') as log:
                media, channel = struct.unpack('<32xqq', log.read(48))
            self.assertTrue(sent <= media <= resumed <= channel, (device, sent, media, resumed, channel))


if __name__ == '__main__':
    main()
