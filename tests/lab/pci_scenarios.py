"""The scenarios of tests/lab/pci.py, inside its virtual machine. Each has its own cards."""
import contextlib
import os
import pathlib
import re
import subprocess

from bypass_site import BypassSite, kernel_udp
from harness import FULMAR, PERF, Driver, Process, await_that, json_lines, run
from pci_commands import TOP, command, nics, script

NODE, PEER = os.environ['FULMAR_NODE'], os.environ['SEQUENCER_PEER']
SNMP = pathlib.Path('/proc/net/snmp')
# An emulated processor may stand still for seconds.
PATIENT = ['--image-liveness-timeout', '600s', '--publication-connection-timeout', '600s']


class Scenario(contextlib.ExitStack):
    def __init__(self, host, number, kind, ends):
        super().__init__()
        self.processes = []
        self.host, self.kind, self.ends, self.net = host, kind, ends, f'10.{number + 1}.0'

    def start(self, *words, **options):
        self.processes.append(self.enter_context(Process(words, **options)))
        return self.processes[-1]

    def play(self, step):
        try:
            getattr(self, step)()
        except AssertionError as error:
            last_words = [each.stdout[-150:] + each.stderr[-150:] for each in self.processes]
            raise AssertionError(f'{str(error)[-600:]}: {last_words}') from error

    def driver(self, name, port):
        return self.enter_context(Driver(f'/dev/shm/{self.kind}-{name}', '--port', port, *PATIENT))

    def bind(self, *ends):
        """Gives these cards to DPDK, and returns their devices."""
        addresses = [self.ends[end]['address'] for end in ends]
        script('nic', 'bind', *addresses, '--apply')
        return [f'pci:{address}' for address in addresses]

    def interfaces(self, *ends):
        names = {nic['address']: nic['interface'] for nic in nics()}
        return [names[self.ends[end]['address']] for end in ends]

    def kernel_driver(self, interface):
        command('ip', 'address', 'add', f'{self.net}.9/24', 'dev', interface)
        command('ip', 'link', 'set', interface, 'up')
        return self.driver('kernel', 'udp')


class Inline(Scenario):
    """Each side has one port, a client in its process, and one message in flight. That puts it on the fast path."""
    STEPS = ('echo',)

    def echo(self):
        sides = [[PERF, 'echo', '--inline', '--port', f'{card},ip={self.net}.{end + 1}/24', '--size', '32-1300', '--json',
                  '--channel', f'aeron:udp?endpoint={self.net}.2:40123', '-D', 'term-buffer-length=1m', '-D', 'fast-path=true']
                 for end, card in enumerate(self.bind(0, 1))]
        pong = self.start(*sides[1], '--role', 'pong')
        ping = run([*sides[0], '--role', 'ping', '--messages', 500, '--warmup', 5])
        assert ping.returncode == 0 and pong.stop() == 0, f'{ping.output()} {pong.output()}'
        figures = json_lines(ping.stdout)[-1]
        assert [figures[key] for key in ('messages', 'lost', 'duplicated', 'corrupted')] == [500, 0, 0, 0], figures


class NoIommu(Inline):
    """The same on vfio without an IOMMU. Debian's kernels lack that mode, and the script must then leave the cards alone."""

    def __init__(self, *args):
        super().__init__(*args)
        command('modprobe', 'vfio-pci')
        has_mode = os.path.exists('/sys/module/vfio/parameters/enable_unsafe_noiommu_mode')
        self.STEPS = ('mode', 'echo') if has_mode else ('refusal',)

    def ask_for_mode(self):
        addresses = [end['address'] for end in self.ends]
        said = run([f'{TOP}/scripts/nic', 'bind', *addresses, '--unsafe-no-iommu', '--apply']).stderr
        return said, {(nic['driver'], nic['iommu_group']) for nic in nics() if nic['address'] in addresses}

    def mode(self):
        assert (found := self.ask_for_mode()) == ('', {('vfio-pci', '')}), found

    def refusal(self):
        said, cards = self.ask_for_mode()
        assert 'lack this mode' in said and cards == {('virtio-pci', '')}, (said, cards)


class Sequencer(Scenario):
    """Three members have a card each. A gateway and a replica use the kernel's sockets on a fourth."""
    STEPS = ('elect', 'serve', 'failover')

    def elect(self):
        addresses = [f'{member}={self.net}.{member + 1}:20000' for member in range(3)]
        self.addresses = ','.join(addresses)
        self.members = [
            self.start(NODE, '--id', member, '--dir', f'/run/member{member}', '--driver-dir', f'/dev/shm/member{member}',
                       '--port', f'{card},ip={self.net}.{member + 1}/24', *(f'--members={each}' for each in addresses),
                       '--sequencer.enabled', 'true', '--election-timeout', '3s', '--session-timeout', '600s', '--idle', 'sleep',
                       '--log-term-length', '1m', '--segment-length', '1m')
            for member, card in enumerate(self.bind(0, 1, 2))]
        for member in self.members:
            member.await_line('ready: member')
        await_that(self.leader, 'a leader', 12)

    def serve(self):
        client = ['--dir', self.kernel_driver(*self.interfaces(3)).dir, '--members', self.addresses]
        self.start(PEER, 'count', *client).await_line('live at index', 12)
        self.gateway = self.start(PEER, 'ask', *client, '--name', 'gateway', '--count', 0, '--window', 4)
        self.await_answers()

    def leader(self):
        terms = {int(term): member for member in self.members if member.poll() is None
                 for term in re.findall(r'^leads in term (\d+)', member.stdout, re.M)}
        return terms[max(terms)] if terms else None

    def figures(self):
        return [{'answered': 0}, *json_lines(self.gateway.stdout.partition('\n')[2])][-1]

    def await_answers(self):
        wanted = self.figures()['answered'] + 100
        await_that(lambda: self.figures()['answered'] >= wanted, 'more answers', process=self.gateway)

    def failover(self):
        self.leader().kill()
        self.await_answers()
        self.gateway.stop()
        figures = self.figures()
        assert figures['wrong'] == 0 and figures['answered'] == figures['sent'], figures


class Bypass(Scenario):
    """As tests/lab/bypass.py, with a card for each member and for the gateway."""
    STEPS = ('elect', 'serve', 'placed', 'failover', 'finish')

    def elect(self):
        self.datagrams = kernel_udp(SNMP.read_text())
        os.mkdir('/run/bypass')
        self.site = BypassSite(lambda _machine, *words, **options: self.start(*words, **options), '/run/bypass', self.net,
                               self.bind(0, 1, 2, 3), 6000, is_emulated=True)
        self.serve, self.placed, self.failover = self.site.serve, self.site.placed, self.site.failover
        self.site.elect()

    def finish(self):
        self.site.finish()
        assert kernel_udp(SNMP.read_text()) == self.datagrams, 'the kernel has seen datagrams'


class Bond(Scenario):
    """Two cables lead from a bond to the kernel, which plays the switch: a bridge, or its own bond for LACP."""
    STEPS = ('connect', 'links', 'removal')

    def connect(self):
        if self.kind == 'lacp':
            command('modprobe', 'bonding')
            command('ip', 'link', 'add', self.kind, 'type', 'bond', 'mode', '802.3ad', 'miimon', '100', 'lacp_rate', 'fast')
        else:
            command('modprobe', 'bridge')
            command('ip', 'link', 'add', self.kind, 'type', 'bridge')
        for interface in self.interfaces(1, 3):
            command('ip', 'link', 'set', interface, 'master', self.kind)
            command('ip', 'link', 'set', interface, 'up')
        self.cards = self.bind(0, 2)
        kernel = self.kernel_driver(self.kind)
        self.bond = self.driver('bond', f'bond:[{",".join(self.cards)}],mode={self.kind},ip={self.net}.1/24')
        self.sent, self.streams = [], []
        for source, target, host in ((kernel, self.bond, 1), (self.bond, kernel, 9)):
            channel = ['--channel', f'aeron:udp?endpoint={self.net}.{host}:40123']
            sub = self.start(FULMAR, 'sub', '--dir', target.dir, *channel)
            pub = self.start(FULMAR, 'pub', '--dir', source.dir, *channel, '--timeout', 600, stdin=subprocess.PIPE)
            self.streams.append((sub, pub))
        self.flows()

    def publish(self):
        lines = [f'line {len(self.sent) + number}\n' for number in range(200)]
        self.sent += lines
        for _, pub in self.streams:
            pub.send(''.join(lines))

    def flows(self):
        self.publish()
        for sub, _ in self.streams:
            sub.await_line(self.sent[-1], 6)
            assert sub.stdout == ''.join(self.sent), sub.output()

    def await_counter(self, name, value):
        await_that(lambda: any(line.get('label', '').endswith(f' {name}') and line['value'] == value
                               for line in json_lines(self.bond.fulmar('stat', '--json').stdout)),
                   f'{name} is {value}', 6, self.bond)

    def set_cable(self, cable, up):
        for end in self.ends[2 * cable:2 * cable + 2]:
            self.host.ask(link=end['name'], up=up)

    def links(self):
        """Each cable goes at least once while it is the one that sends. The first one sends at the end."""
        self.await_counter('links-usable', 2)
        for cable in (1, 0, 1):
            self.publish()
            self.set_cable(cable, False)
            self.flows()
            self.await_counter('links-lost', 1)
            self.set_cable(cable, True)
            self.await_counter('links-usable', 2)

    def removal(self):
        # With vfio this waits until the driver has ended.
        self.start('sh', '-c', f'echo 1 >/sys/bus/pci/devices/{self.ends[0]["address"]}/remove')
        self.bond.await_line(f'{self.cards[0]}: the card was removed', 6)
        self.flows()
        self.await_counter('device-gone', 1)
        assert self.bond.stop_driver() == 0, self.bond.output()


def play_scenario(host, number, kind, ends):
    classes = {'inline': Inline, 'no-iommu': NoIommu, 'sequencer': Sequencer, 'bypass': Bypass}
    with classes.get(kind, Bond)(host, number, kind, ends) as scenario:
        for step in scenario.STEPS:
            if not host.step(kind, step, lambda: scenario.play(step)):
                break
