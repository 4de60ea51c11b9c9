"""DPDK ports on one switch: the same address, no neighbour, and what keeps a port from opening."""
import socket
import subprocess

from harness import FULMAR, FULMARD, IS_ROOT, SystemTest, await_that, json_lines, main, run

ADDRESS = '10.77.0.5'


def ip(words):
    return subprocess.run(['ip', *words.split()], check=True, capture_output=True, text=True).stdout


class Addresses(SystemTest):
    def setUp(self):
        if not IS_ROOT or ip('route'):
            self.skipTest('it needs root, and a network of its own')
        super().setUp()
        ip('link add switch up type bridge')
        self.addCleanup(ip, 'link del switch')
        ip('address add 10.77.0.1/24 dev switch')
        for name in ('first', 'second'):
            ip(f'link add to-{name} master switch up type veth peer name {name}')
            self.addCleanup(ip, f'link del {name}')
            ip(f'link set {name} arp off up')
        self.first = self.open('first')
        await_that(lambda: self.owner() == 'first', 'the kernel finds the first machine')

    def open(self, name, more=''):
        return self.driver('--port', f'af_packet:{name},ip={ADDRESS}/24{more}', directory=f'{self.dir}-{name}')

    def owner(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
            sender.sendto(b'', (ADDRESS, 9))
        known = ip(f'neighbour show {ADDRESS}').split()
        return next((name for name in ('first', 'second') if ip(f'-brief link show {name}').split()[2] in known), None)

    def test_the_newcomer_stays_silent_and_both_say_so(self):
        second = self.open('second')
        second.await_line(f'has the same address {ADDRESS}, so this port stays silent')
        self.first.await_line(f'has the same address {ADDRESS}, which this port keeps')
        for driver in (self.first, second):
            self.assertIn('address_conflict', driver.fulmar('top', '--once', '--json').stdout)
            self.assertEqual(driver.fulmar('doctor').returncode, 1)
        self.assertEqual(self.owner(), 'first')
        self.first.stop()
        await_that(lambda: self.owner() == 'second', 'the address passes on')
        await_that(lambda: 'address_conflict' not in second.fulmar('top', '--once', '--json').stdout, 'the trouble ends')

    def test_unanswered_arp_is_a_trouble_until_a_neighbour_answers(self):
        second = self.driver('--port', 'af_packet:second,ip=10.78.0.5/24')
        self.start([FULMAR, 'pub', '--dir', second.dir, '--channel', 'aeron:udp?endpoint=10.78.0.1:9', '--message', 'x',
                    '--timeout', 120])
        await_that(lambda: '/32,gw=' in second.fulmar('doctor').stdout, 'the trouble begins')
        ip('address add 10.78.0.1/24 dev switch')
        await_that(lambda: '/32,gw=' not in second.fulmar('doctor').stdout, 'the trouble ends')

    def test_af_packet_opens_although_another_interface_has_its_fanout_group(self):
        sol_packet, packet_fanout, process_id = 263, 18, 1
        self.first.stop()
        with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as rival:
            rival.bind(('first', 3))
            rival.setsockopt(sol_packet, packet_fanout, process_id ^ socket.if_nametoindex('second'))
            self.driver('--port', f'af_packet:second,ip={ADDRESS}/24', prefix=['unshare', '--pid', '--fork', '--kill-child',
                                                                               '--mount-proc'])
            await_that(lambda: self.owner() == 'second', 'the port works')

    def test_a_start_that_fails_announces_nothing(self):
        self.first.stop()
        with socket.create_server(('127.0.0.1', 0)) as taken:
            failed = run([FULMARD, '--dir', self.dir, '--port', f'af_packet:second,ip={ADDRESS}/24,probe=off',
                          '--http', f'127.0.0.1:{taken.getsockname()[1]}'])
        self.assertEqual(failed.returncode, 1, failed.output())
        self.assertEqual(self.owner(), 'first')

    def test_without_probes_it_announces_and_the_owner_defends(self):
        self.open('second', ',probe=off').await_line('which this port keeps')
        self.first.await_line('which this port keeps')


class Memif(SystemTest):
    def test_a_second_client_is_told_why_it_has_no_link(self):
        def driver(name, role):
            return self.driver('--port', f'memif:{role}:{self.scratch}/link', directory=f'{self.dir}-{name}')
        driver('server', 'server')
        first = driver('first', 'client')
        await_that(lambda: any(each.get('label', '').endswith(' link') and each['value'] == 1
                               for each in json_lines(first.fulmar('stat', '--json').stdout)), 'the first has the link')
        driver('second', 'client').await_line('its server runs, but does not accept this client')


if __name__ == '__main__':
    main()
