"""What tests/lab/pci.py plays inside its virtual machine. Its steps and their results go to the machine's second serial
port, a line of JSON each."""
import glob
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import tty

from harness import FULMAR, FULMARD, PERF, Driver, Process, await_that, json_lines, run
from pci_commands import command, nics, script
from pci_scenarios import play_scenario

PORT = '/dev/ttyS1'
ASK_RESET = os.environ['ASK_RESET']
FAULTS = ('lost', 'duplicated', 'out_of_order', 'corrupted')
# A link is away for as long as it takes to see that, and nobody may give up a peer before.
PATIENT = ['--image-liveness-timeout', '600s', '--publication-connection-timeout', '600s']
# Of all drivers that run at once.
HUGEPAGES = '512m'
# In place of GRUB's own, which looks for a disk to start from. It joins the same files.
UPDATE_GRUB = '''#!/bin/sh
for file in /etc/default/grub /etc/default/grub.d/*.cfg; do [ -e "$file" ] && . "$file"; done
echo $GRUB_CMDLINE_LINUX >/run/arguments
'''
DPDK_DRIVERS = ('bus_pci', 'bus_vdev', 'mempool_ring', 'net_e1000', 'net_tap', 'net_virtio', 'net_vmxnet3')


class Host:
    """The other end of the serial port."""

    def __init__(self):
        port = os.open(PORT, os.O_RDWR | os.O_NOCTTY)
        tty.setraw(port)
        self.out, self.into = os.fdopen(os.dup(port), 'w'), os.fdopen(port)

    def say(self, **values):
        print(json.dumps(values), file=self.out, flush=True)

    def ask(self, **values):
        self.say(**values)
        return json.loads(self.into.readline())

    def step(self, nic, name, action):
        """Returns whether it passed."""
        why = ''
        try:
            action()
        except (AssertionError, OSError, KeyError) as error:
            why = f'{type(error).__name__}: {error}'[-2000:]
        self.say(nic=nic, step=name, why=why)
        return not why


class Pair:
    """Two devices joined by a cable, with a driver on each."""

    def __init__(self, host, number, kind, ends):
        self.host, self.kind, self.ends = host, kind, ends
        self.net = f'10.{number + 1}.0'
        self.channel = f'aeron:udp?endpoint={self.net}.2:40123'
        self.drivers = []
        self.interface = ''  # the kernel's, of the second device

    def port(self, end, more=''):
        return f'pci:{self.ends[end]["address"]},ip={self.net}.{end + 1}/24{more}'

    def open(self, *ports, more=()):
        self.drivers = [Driver(f'/dev/shm/{end["name"]}', '--port', port, *PATIENT, *more, ready=False,
                               env={'LD_PRELOAD': ASK_RESET}) for end, port in zip(self.ends, ports)]
        for driver in self.drivers:  # both start at once, which takes long here
            driver.await_line('ready in', 120)

    def close(self):
        drivers, self.drivers = self.drivers, []
        codes = [driver.stop_driver() for driver in drivers]
        assert not any(codes), [driver.output() for driver in drivers]

    def echo(self):
        # The next step's publisher must not connect to the killed pong, whose subscription stays for a moment.
        common = ['--channel', self.channel, '--stream', 2001, '--reply-channel', f'aeron:udp?endpoint={self.net}.1:40124',
                  '--json']
        with Process([PERF, 'echo', '--role', 'pong', '--dir', self.drivers[1].dir, *common]):
            ping = run([PERF, 'echo', '--role', 'ping', '--dir', self.drivers[0].dir, '--messages', 50, '--warmup', 5, *common])
            assert ping.returncode == 0, ping.output()
            assert json_lines(ping.stdout)[-1]['messages'] == 50, ping.output()

    def stream(self, messages=2000, size='32-1300', more='', channel=None):
        common = ['--channel', (channel or self.channel) + more, '--size', size, '--messages', messages, '--json',
                  '--timeout', 120]
        with Process([PERF, 'stream', '--role', 'sub', '--dir', self.drivers[1].dir, *common]) as sub, \
                Process([PERF, 'stream', '--role', 'pub', '--dir', self.drivers[0].dir, '--warmup', 0, *common]) as pub:
            assert pub.wait() == 0 and sub.wait() == 0, f'{pub.output()} {sub.output()} {self.progress()}'
            figures = json_lines(sub.stdout)[-1]
        assert figures['messages'] == messages and not any(figures[fault] for fault in FAULTS), figures

    def positions(self, end, name):
        """Of each stream's session, as the driver at that end counts them."""
        lines = json_lines(self.drivers[end].fulmar('streams', '--json').stdout)
        return {line['session_id']: line[name] for line in lines if name in line}

    def progress(self):
        """Shows where a stream has stopped: in the publisher, a driver, the cable or the subscriber."""
        return {name: self.positions(end, name)
                for end, name in ((0, 'pub-pos'), (0, 'snd-pos'), (0, 'snd-lmt'), (1, 'rcv-hwm'), (1, 'rcv-pos'))}

    def is_behind(self):
        published = self.positions(0, 'pub-pos')
        received = self.positions(1, 'rcv-pos')
        return any(received.get(session, 0) < position for session, position in published.items())

    def through(self, trouble):
        """What is published before, during and after it arrives, once and in order."""
        lines = [f'line {number}\n' for number in range(300)]
        with Process([FULMAR, 'sub', '--dir', self.drivers[1].dir, '--channel', self.channel, '--count', len(lines)]) as sub, \
                Process([FULMAR, 'pub', '--dir', self.drivers[0].dir, '--channel', self.channel, '--timeout', 600],
                        stdin=subprocess.PIPE) as pub:
            pub.send(''.join(lines[:100]))
            sub.await_line(lines[99])
            trouble(lambda: pub.send(''.join(lines[100:200])))
            pub.send(''.join(lines[200:]))
            pub.child.stdin.close()
            assert pub.wait(60) == 0, pub.output()
            assert sub.wait(60) == 0, sub.output()
            assert sub.stdout == ''.join(lines), sub.output()

    def reset(self):
        """The publisher's device asks for it."""
        def trouble(publish):
            self.drivers[0].child.send_signal(signal.SIGUSR2)
            publish()
            self.drivers[0].await_line('has its link again', 60)
        self.through(trouble)

    def link(self):
        """It is taken away, and given back when something sent has not arrived."""
        def trouble(publish):
            self.host.ask(link=self.ends[0]['name'], up=False)
            publish()
            await_that(self.is_behind, 'the link is away', 60)
            self.host.ask(link=self.ends[0]['name'], up=True)
        self.through(trouble)

    def multicast(self):
        self.stream(channel=f'aeron:udp?endpoint=224.20.30.39:40123|interface={self.net}.0/24')

    def raw(self):
        """Plain datagrams, from empty to the longest, reach an address and a group."""
        lines = [f'{"x" * length}\n' for length in (*range(0, 1472, 23), 1472)]
        for address in (f'{self.net}.2', '239.54.12.110'):
            ends = [['--dir', driver.dir, '--channel', f'aeron:udp?endpoint={address}:26477|interface={self.net}.{end}|raw=true']
                    for end, driver in enumerate(self.drivers, 1)]
            with Process([FULMAR, 'sub', *ends[1]]) as sub, Process([FULMAR, 'pub', *ends[0]], stdin=subprocess.PIPE) as pub:
                # Nothing repeats a datagram that is sent before the subscription is there.
                await_that(lambda: pub.send('probe\n') or sub.stdout, 'the first datagram', 60, sub)
                pub.send(''.join(lines))
                sub.await_line(lines[-1])
                assert sub.stdout.replace('probe\n', '') == ''.join(lines) and not sub.stderr, sub.output()

    def full_datagrams(self):
        self.open(*(self.port(end, ',mtu=9000') for end in range(2)))
        self.stream(messages=500, size='8928', more='|mtu=8960')
        self.close()

    def dedicated(self):
        """Sender and receiver have a thread and a queue pair each."""
        self.open(self.port(0), self.port(1), more=['--threading', 'dedicated'])
        for driver in self.drivers:
            assert ' has 2 queue pairs' in driver.stdout, driver.output()
        self.stream()
        self.close()

    def kernel(self):
        """The second device goes back to its kernel driver, and the stream to a socket."""
        device = self.ends[1]['address']
        script('nic', 'unbind', device, '--apply')
        interface = next(nic['interface'] for nic in nics() if nic['address'] == device)
        command('ip', 'address', 'add', f'{self.net}.2/24', 'dev', interface)
        command('ip', 'link', 'set', interface, 'up')
        self.open(self.port(0), 'udp')
        self.stream()
        self.close()
        self.interface = interface

    def vlan(self):
        """The kernel takes and gives frames with a tag alone."""
        command('modprobe', '8021q')
        command('ip', 'address', 'flush', 'dev', self.interface)
        command('ip', 'link', 'add', 'link', self.interface, 'name', 'tagged', 'type', 'vlan', 'id', '7')
        command('ip', 'address', 'add', f'{self.net}.2/24', 'dev', 'tagged')
        command('ip', 'link', 'set', 'tagged', 'up')
        self.open(self.port(0, ',vlan=7'), 'udp')
        self.stream()
        self.close()
        command('ip', 'link', 'delete', 'tagged')

    def steered(self):
        """The kernel has a rule for each UDP port of the sender, so what answers a stream comes to the sender's own queue."""
        # The kernel would look for them outside of the folder that is our root.
        command('modprobe', '-a', 'tun', 'sch_multiq', 'sch_ingress', 'cls_flower', 'act_skbedit')
        self.open(f'tap:steered,ip={self.net}.1/24', 'udp', more=['--threading', 'dedicated'])
        command('ip', 'address', 'add', f'{self.net}.2/24', 'dev', 'steered')
        lines = [f'{number} {"x" * 500}\n' for number in range(4000)]
        with Process([FULMAR, 'sub', '--dir', self.drivers[1].dir, '--channel', self.channel]) as sub, \
                Process([FULMAR, 'pub', '--dir', self.drivers[0].dir, '--channel', self.channel, '--timeout', 600],
                        stdin=subprocess.PIPE) as pub:
            pub.send(lines[0])
            sub.await_line(lines[0], 60)
            await_that(lambda: self.steered_packets() > 0, 'a rule', 60)
            # The rule is added while the stream begins, and the counters follow within a second.
            shown = self.port_counter('rx-packets')
            await_that(lambda: self.port_counter('rx-packets') > shown, 'new counts', 60)
            before = self.port_counter('handed-over')
            pub.send(''.join(lines[1:]))
            sub.await_line(lines[-1], 60)
            await_that(lambda: self.steered_packets() >= 50, 'packets that a rule has steered')
            # What neighbours say changes hands, so that both threads know them.
            handed = self.port_counter('handed-over') - before
            assert handed < 5, f'{handed} packets were handed over, {self.steered_packets()} steered'
        self.close()

    def port_counter(self, name):
        """As the first driver counts them."""
        return next(line['value'] for line in json_lines(self.drivers[0].fulmar('stat', '--json').stdout)
                    if line.get('label', '').endswith(f' {name}'))

    @staticmethod
    def steered_packets():
        """As the kernel counts them."""
        rules = command('tc', '-s', 'filter', 'show', 'dev', 'steered', 'parent', '1:')
        if 'skbedit queue_mapping 1' not in rules:
            return 0
        return sum(map(int, re.findall(r'Sent \d+ bytes (\d+) pkt', rules)))

    def kill(self):
        """What a step that failed has left running."""
        drivers, self.drivers = self.drivers, []
        for driver in drivers:
            driver.kill()

    def play(self, is_short):
        """A short one has what depends on how devices reach memory."""
        if self.kind == 'tap':
            if not is_short:
                self.step('steered', self.steered)
            self.kill()
            return
        if self.step('start', lambda: self.open(self.port(0), self.port(1), more=['--allow-raw'])):
            self.step('echo', self.echo)
            self.step('stream', self.stream)
            self.step('reset', self.reset)
            if not is_short:
                self.step('multicast', self.multicast)
                self.step('raw', self.raw)
                self.step('link', self.link)
            self.step('end', self.close)
        self.kill()
        self.step('mtu=9000', self.full_datagrams)
        self.kill()
        if is_short:
            return
        if self.kind == 'virtio-4':
            self.step('dedicated', self.dedicated)
            self.kill()
        has_peer = self.step('kernel', self.kernel)
        self.kill()
        if has_peer:
            self.step('vlan', self.vlan)
            self.kill()

    def step(self, name, action):
        return self.host.step(self.kind, name, action)


def make_ready(addresses, checks):
    """A driver cannot open a device, `fulmar doctor` says what is missing and the command for it, until nothing is."""
    refused = run([FULMARD, '--dir', '/dev/shm/refused', '--port', f'pci:{addresses[0]},ip=10.0.0.1/24'])
    assert refused.returncode == 1 and f'sudo scripts/nic bind {addresses[0]} --apply' in refused.stderr, refused.output()
    for _ in range(3):
        findings = json_lines(run([FULMAR, 'doctor', '--json']).stdout)
        missing = [finding for finding in findings if finding['check'] in checks and finding['verdict'] != 'ok']
        if not missing:
            ready = [address for address in addresses
                     if any(f'--port pci:{address}' in finding['text'] for finding in findings)]
            assert ready == addresses, findings
            return
        for finding in missing:
            advice = re.search(r'sudo (scripts/.*)', finding['text'])
            assert advice, finding
            command(*advice[1].split())
    raise AssertionError(f'still missing: {missing}')


def read(path):
    with open(path) as file:
        return file.read().strip()


def pages():
    return int(read('/proc/sys/vm/nr_hugepages'))


def keep(addresses, driver):
    """What --keep writes is what systemd does at the next start."""
    script('hugepages', '64m', '--keep', '--apply')
    script('nic', 'bind', *addresses, '--keep', '--apply')
    kept = sorted(glob.glob('/etc/tmpfiles.d/fulmar-*.conf'))
    texts = [read(file) for file in kept]
    script('hugepages', '128m', '--apply')
    script('nic', 'unbind', *addresses, '--apply')
    assert driver not in [nic['driver'] for nic in nics() if nic['address'] in addresses], nics()
    for file, text in zip(kept, texts):
        with open(file, 'w') as again:
            again.write(f'{text}\n')
    command('systemd-tmpfiles', '--create', *kept)
    assert pages() == 32, pages()
    assert [nic['driver'] for nic in nics() if nic['address'] in addresses] == [driver] * 2, nics()


def free_processor():
    """The last one: no interrupt goes there that can go elsewhere."""
    cpu = os.cpu_count() - 1

    def interrupts():
        return json.loads(script('cpus', '--json'))['cpus'][cpu]['interrupts']
    before = interrupts()
    for _ in range(2):
        script('cpus', str(cpu), '--apply')
    assert interrupts() < before, (interrupts(), before)
    script('cpus', '--undo')
    assert interrupts() == before, (interrupts(), before)


def isolation():
    findings = json_lines(run([FULMAR, 'doctor', '--json']).stdout)
    return next(finding for finding in findings if finding['check'] == 'isolation')


def free_for_agents():
    """By the command that `fulmar doctor` names. It takes effect at the next start."""
    with open('/usr/sbin/update-grub', 'w') as grub:
        grub.write(UPDATE_GRUB)
    os.chmod('/usr/sbin/update-grub', 0o755)
    finding = isolation()
    advice = re.search(r'sudo (scripts/cpus .* --keep --apply)', finding['text'])
    assert finding['verdict'] != 'ok' and advice, finding
    command(*advice[1].split())
    assert 'isolcpus=' in read('/run/arguments'), read('/run/arguments')


def freed():
    """After the start that the command asked for."""
    finding = isolation()
    assert finding['verdict'] == 'ok' and 'to themselves' in finding['text'], finding
    cpus = json.loads(script('cpus', '--json'))['cpus']
    alone = [cpu for cpu in cpus if cpu['isolated']]
    assert len(alone) == 3, cpus
    assert max(cpu['interrupts'] for cpu in alone) < min(cpu['interrupts'] for cpu in cpus if not cpu['isolated']), cpus


def undo(driver):
    script('nic', '--undo')
    script('hugepages', '--undo')
    assert pages() == 0, pages()
    assert driver not in [nic['driver'] for nic in nics()], nics()
    assert not glob.glob('/etc/*/fulmar-*'), glob.glob('/etc/*/fulmar-*')


def hide_other_drivers():
    """DPDK loads all that are installed at each start, which takes an emulated processor long."""
    folder = glob.glob('/usr/lib/*/dpdk/pmds-*')[0]
    few = tempfile.mkdtemp()
    for name in DPDK_DRIVERS:
        for file in glob.glob(f'{folder}/librte_{name}.so*'):
            shutil.copy(file, few, follow_symlinks=False)
    command('mount', '--bind', few, folder)


def load_drivers(addresses):
    for address in addresses:  # as udev does on a server
        for part in ('', 'virtio*/'):
            for alias in glob.glob(f'/sys/bus/pci/devices/{address}/{part}modalias'):
                command('modprobe', read(alias))


def play_scenarios(host, machine):
    load_drivers(end['address'] for scenario in machine['pairs'] for end in scenario['ends'])
    host.step('machine', 'hugepages', lambda: script('hugepages', HUGEPAGES, '--apply'))
    for number, scenario in enumerate(machine['pairs']):
        play_scenario(host, number, **scenario)


def play_nics(host, machine):
    pairs, has_iommu, is_short = machine['pairs'], machine['has_iommu'], machine['part'] == 'short'
    driver = 'vfio-pci' if has_iommu else 'uio_pci_generic'
    addresses = [end['address'] for pair in pairs for end in pair['ends'] if 'address' in end]
    load_drivers(addresses)
    # Behind an IOMMU, devices reach plain memory.
    if addresses:
        host.step('machine', 'doctor', lambda: make_ready(addresses, ['nic'] if has_iommu else ['nic', 'hugepages']))
    if not has_iommu:
        host.step('machine', 'hugepages', lambda: script('hugepages', HUGEPAGES, '--apply'))
    for number, pair in enumerate(pairs):
        Pair(host, number, **pair).play(is_short)
    if addresses and not is_short:
        host.step('machine', 'keep', lambda: keep(addresses[:2], driver))
        host.step('machine', 'cpus', free_processor)
        host.step('machine', 'undo', lambda: undo(driver))


def main():
    host = Host()
    machine = host.ask(ready=True)
    hide_other_drivers()
    if machine['part'] == 'free':
        if host.step('machine', 'free', free_for_agents):
            host.say(arguments=read('/run/arguments'))
    elif machine['part'] == 'scenarios':
        play_scenarios(host, machine)
    elif machine['part'] == 'restart':
        host.step('machine', 'restart', freed)
    else:
        play_nics(host, machine)
    host.say(done=True)


if __name__ == '__main__':
    main()
