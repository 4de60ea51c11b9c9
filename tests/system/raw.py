"""Raw channels of fulmard on each kind of port, against the kernel sockets of another namespace."""
import re
import signal
import subprocess
import sys

from harness import FULMAR, IS_ROOT, PERF, SystemTest, await_that, json_lines, main, netns_pair, run
from harness.certificates import Authority

VENUE, OURS, GROUP = '10.77.0.1', '10.77.0.2', '239.54.12.110'
OVERRUNS, DROPPED, MISSED = 7700, 7701, 7705
SEND = '''
import socket, sys, time
out = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
out.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton(sys.argv[1]))
out.bind((sys.argv[1], 0))
for number, data in enumerate(eval(sys.argv[3])):
    out.sendto(data, (sys.argv[2], 26477))
    if number % 16 == 0:
        time.sleep(float(sys.argv[4]))  # A port's queue is short, and the machine may be busy.
'''
RECEIVE = '''
import socket, sys
own = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
own.bind((sys.argv[2], 26477))
if sys.argv[2] != sys.argv[1]:
    own.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(sys.argv[2]) + socket.inet_aton(sys.argv[1]))
own.setsockopt(socket.IPPROTO_IP, 12, 1)  # IP_RECVTTL
print('ready', flush=True)
while True:
    data, controls, _, _ = own.recvmsg(2000, 64)
    print(f'[{data.decode()}] ttl {controls[0][2][0]}', flush=True)
'''


def raw(address, more=''):
    return f'aeron:udp?endpoint={address}:26477|interface={OURS}|raw=true{more}'


class Sockets(SystemTest):
    KIND = 'udp'

    def setUp(self):
        if not IS_ROOT:
            self.skipTest('network namespaces need root')
        super().setUp()
        context = netns_pair(f'{VENUE}/24')
        (self.venue, self.their_interface), (self.ns, self.interface) = context.__enter__()
        self.addCleanup(context.__exit__, None, None, None)
        if self.KIND == 'udp':
            self.ip(self.ns, 'address', 'add', f'{OURS}/24', 'dev', self.interface)

    def ip(self, namespace, *args):
        subprocess.run(['ip', '-n', namespace, *args], check=True)

    def open(self, *args, **options):
        port = 'udp' if self.KIND == 'udp' else f'{self.KIND}:{self.interface},ip={OURS}/24,probe=off'
        self.ours = self.driver('--port', port, '--allow-raw', *args, netns=self.ns, **options)

        def is_resolved():
            # A DPDK port answers ARP once its link is up. Until then the sender's kernel queues datagrams, and drops the oldest.
            run(['bash', '-c', f'echo >/dev/udp/{OURS}/9'], 10, netns=self.venue)
            return 'lladdr' in run(['ip', '-4', 'neighbour'], 10, netns=self.venue).stdout
        await_that(is_resolved, "the port's answer to ARP", 30)

    def streams(self):
        return [line for line in json_lines(self.ours.fulmar('streams', '--json').stdout) if line.get('sub-pos')]

    def sub(self, channel):
        before = len(self.streams())
        reader = self.start([FULMAR, 'sub', '--dir', self.ours.dir, '--channel', channel])
        await_that(lambda: len(self.streams()) > before, 'the subscription', 30, reader)
        return reader

    def send(self, to, datagrams, source=VENUE, pause=0.002):
        sent = run([sys.executable, '-c', SEND, source, to, datagrams, pause], 60, netns=self.venue)
        self.assertEqual(sent.returncode, 0, sent.output())

    def total(self, type_id):
        return sum(line['value'] for line in json_lines(self.ours.fulmar('stat', '--json').stdout) if line.get('type') == type_id)

    def await_trouble(self, name):
        await_that(lambda: name in self.ours.fulmar('top', '--once', '--json').stdout, name, 30)

    def exchange(self):
        """Datagrams of all lengths come in, and some go out."""
        readers = {address: self.sub(raw(address)) for address in (OURS, GROUP)}
        for address, reader in readers.items():
            self.send(address, '[b"x" * length for length in range(0, 1473, 4)] + [b"end"]')
            reader.await_line('end')
            self.assertEqual([len(line) for line in reader.stdout.splitlines()[:-1]], list(range(0, 1473, 4)))
        for address in (VENUE, GROUP):
            listener = self.start([sys.executable, '-c', RECEIVE, VENUE, address], netns=self.venue)
            listener.await_line('ready')
            for text in ('', 'x' * 1472):
                sent = self.ours.fulmar('pub', '--channel', raw(address, '|ttl=7'), '--message', text)
                self.assertEqual(sent.returncode, 0, sent.output())
                listener.await_line(f'[{text}] ttl 7')
            listener.kill()

    def test_datagrams_in_both_directions(self):
        self.open()
        self.exchange()
        self.assertEqual(self.ours.stop(), 0, self.ours.output())

    def test_datagrams_pass_by_encrypted_links(self):
        folder = Authority(self.scratch).write_folder(f'{self.scratch}/secure', 'host.member.test')
        self.open('--secure-dir', folder)
        self.exchange()

    def test_a_datagram_in_ip_fragments_arrives_whole_or_is_counted(self):
        self.open()
        reader = self.sub(raw(OURS))
        self.send(OURS, '[b"x" * 8972, b"y" * 8973, b"end"]')
        reader.await_line('end')
        if self.KIND == 'udp':
            self.assertEqual(reader.stdout, 'x' * 8972 + '\nend\n')
            self.assertEqual(self.total(DROPPED), 1)
        else:
            self.assertEqual(reader.stdout, 'end\n')
            await_that(lambda: self.total(7104) >= 2, "the port's count of dropped packets")
        self.await_trouble('raw_dropped')
        await_that(lambda: ('too long' if self.KIND == 'udp' else 'may have lost up to') in reader.stderr, 'a gap', 30, reader)

    def test_a_message_without_a_route_is_counted(self):
        self.open()
        sender = self.start([FULMAR, 'pub', '--dir', self.ours.dir, '--channel', raw('10.78.0.1')], stdin=subprocess.PIPE)
        sender.send('lost\n')
        self.await_trouble('raw_dropped')
        self.assertRegex(self.ours.fulmar('metrics').stdout, r'fulmar_raw_dropped_total{channel="[^"]*10.78.0.1.* 1\n')

    def test_a_source_is_the_only_sender(self):
        self.ip(self.venue, 'address', 'add', '10.77.0.9/24', 'dev', self.their_interface)
        self.open()
        reader = self.sub(raw(GROUP, f'|source={VENUE}'))
        self.send(GROUP, '[b"stranger"]', source='10.77.0.9')
        self.send(GROUP, '[b"end"]')
        reader.await_line('end')
        self.assertEqual(reader.stdout, 'end\n')

    def test_a_stopped_reader_is_told_what_it_has_lost(self):
        self.open()
        reader = self.sub(raw(OURS, '|term-length=64k'))
        reader.child.send_signal(signal.SIGSTOP)
        self.send(OURS, '[b"x" * 992] * 100')
        await_that(lambda: self.total(OVERRUNS) == 36, 'the count of overruns')
        self.await_trouble('raw_overrun')
        reader.child.send_signal(signal.SIGCONT)
        await_that(lambda: 'has lost 36 datagrams' in reader.stderr and len(reader.stdout.splitlines()) == 64,
                   'a gap', 30, reader)

    def test_what_a_stopped_driver_misses_is_a_gap(self):
        self.open()
        reader = self.sub(raw(OURS, '|term-length=64m'))
        self.ours.child.send_signal(signal.SIGSTOP)
        self.send(OURS, '[b"x" * 1000] * 20000', pause=0)
        self.ours.child.send_signal(signal.SIGCONT)
        self.await_trouble('raw_missed')
        # A port also misses the kernel's own packets.
        await_that(lambda: 20000 <= self.total(MISSED) + len(reader.stdout.splitlines()) < 20020, 'all are accounted for')
        words = 'has lost' if self.KIND == 'udp' else 'may have lost up to'

        def told():
            return [int(count) for count in re.findall(rf'{words} (\d+) datagrams', reader.stderr)]
        await_that(lambda: sum(told()) == self.total(MISSED), 'gaps, although no datagram follows', 30, reader)
        await_that(lambda: [(line['kind'], line['count'], line['datagrams_lost'])
                            for line in json_lines(self.ours.fulmar('loss', '--json').stdout)] ==
                   [('raw', len(told()), sum(told()))], 'the loss report')
        self.assertEqual(reader.stop(), 1 if self.KIND == 'udp' else 0)

    def test_a_killed_reader_leaves_nothing_behind(self):
        self.open()
        killed, reader = self.sub(raw(GROUP)), self.sub(raw(GROUP))
        killed.kill()
        await_that(lambda: len(self.streams()) == 1, 'the end of its stream', 30)
        self.send(GROUP, '[b"end"]')
        reader.await_line('end')

    def test_a_feed_on_a_channel_without_the_key_names_it(self):
        self.open()
        self.start([FULMAR, 'sub', '--dir', self.ours.dir, '--channel', f'aeron:udp?endpoint={OURS}:26477'])

        def is_named():
            self.send(OURS, '[b"SESSION001 of some exchange"] * 20')
            return 'raw=true' in self.ours.fulmar('top', '--once').stdout
        await_that(is_named, 'the health check', 30)

    def test_a_link_that_returns(self):
        self.open()
        reader, direct = self.sub(raw(GROUP)), self.sub(raw(OURS))
        self.ip(self.venue, 'link', 'set', self.their_interface, 'down')
        for each in reader, direct:
            await_that(lambda: 'its link was down' in each.stderr, 'a gap', 30, each)
        self.ip(self.venue, 'link', 'set', self.their_interface, 'up')
        await_that(lambda: self.send(GROUP, '[b"back"]') or 'back' in reader.stdout, 'a datagram', 30, reader)

    def test_an_aeron_stream_survives_a_flood(self):
        # The stopped reader must stay, since its count of overruns goes with it.
        self.open('--client-liveness-timeout', '200s', '--publication-unblock-timeout', '201s')
        theirs = self.driver(directory=f'{self.dir}-venue', netns=self.venue)
        self.sub(raw(OURS, '|term-length=64k')).child.send_signal(signal.SIGSTOP)
        common = ['--channel', f'aeron:udp?endpoint={OURS}:40123', '--messages', 5000, '--json']
        sub = self.start([PERF, 'stream', '--role', 'sub', '--dir', self.ours.dir, *common])
        self.start([PERF, 'stream', '--role', 'pub', '--dir', theirs.dir, '--rate', 5000, *common])
        self.send(OURS, '[b"x" * 64] * 200000', pause=0)
        self.assertEqual(sub.wait(60), 0, sub.output())
        self.assertEqual([json_lines(sub.stdout)[-1][key] for key in ('messages', 'lost')], [5000, 0])
        self.assertGreater(self.total(OVERRUNS), 0)


class AfPacket(Sockets):
    KIND = 'af_packet'


class AfXdp(Sockets):
    KIND = 'af_xdp'


if __name__ == '__main__':
    main()
