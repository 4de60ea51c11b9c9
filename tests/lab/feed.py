#!/usr/bin/env python3
"""The example feed handler reads two lines that each lose 1 % of their packets, on udp, af_packet and af_xdp. Its subscriber gets
every message once and in order. An archive on the same kind of port records each line as a topic, which equals tcpdump's capture.
It needs root."""
import collections
import contextlib
import os
import pathlib
import re
import shutil
import socket
import struct
import subprocess
import sys
import tempfile

import lab
from harness import FULMAR, Driver, Process, await_that, json_lines, run as run_to_end
from harness.archive_rig import ARCHIVE

EXAMPLES = os.environ.get('FULMAR_EXAMPLES', 'build/apps/examples')
DEVICES = ('udp', 'af_packet', 'af_xdp')
EXCHANGE = '10.75.0.1'
HOSTS = {'handler': '10.75.0.2', 'archive': '10.75.0.3'}
LINES = {'a': '239.54.12.1', 'b': '239.54.12.2'}
LINE_PORT, REQUEST_PORT, ANSWER_PORT = 26477, 26478, 26479
STREAM = f'aeron:udp?endpoint={EXCHANGE}:40123'
HEADER = struct.Struct('>10sQH')
END_OF_SESSION = 0xFFFF
LAST = b'the capture is complete'

Datagram = collections.namedtuple('Datagram', 'source destination data')


def ip(*words):
    subprocess.run(['ip', *words], check=True)


@contextlib.contextmanager
def network(device):
    """The lab's own namespace has the exchange, the subscriber and a bridge. Yields the other hosts' ports."""
    with contextlib.ExitStack() as undo:
        ip('link', 'add', 'switch', 'up', 'type', 'bridge', 'mcast_snooping', '0')
        undo.callback(ip, 'link', 'del', 'switch')
        ip('address', 'add', f'{EXCHANGE}/24', 'dev', 'switch')
        for host, address in HOSTS.items():
            ip('netns', 'add', host)
            undo.callback(ip, 'netns', 'del', host)
            ip('link', 'add', host, 'master', 'switch', 'up', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', host)
            undo.callback(ip, 'link', 'del', host)
            ip('-n', host, 'link', 'set', 'eth0', 'up')
            if device == 'udp':
                ip('-n', host, 'address', 'add', f'{address}/24', 'dev', 'eth0')
        yield {host: 'udp' if device == 'udp' else f'{device}:eth0,ip={address}/24' for host, address in HOSTS.items()}


def await_arp(address):
    """A DPDK port answers once its link is up."""
    def has_answered():
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
            probe.sendto(b'', (address, 9))
        return 'lladdr' in run_to_end(['ip', 'neighbour', 'show', address]).stdout
    await_that(has_answered, f'the answer of {address} to ARP', 30)


def read_capture(path):
    """Yields the datagrams of a pcap file with Ethernet frames."""
    data, at = path.read_bytes(), 24
    while at < len(data):
        length, = struct.unpack_from('=I', data, at + 8)
        packet, at = data[at + 16 + 14:at + 16 + length], at + 16 + length
        udp = packet[(packet[0] & 15) * 4:]
        source, destination, length = struct.unpack_from('>HHH', udp)
        yield Datagram((socket.inet_ntoa(packet[12:16]), source), (socket.inet_ntoa(packet[16:20]), destination), udp[8:length])


def numbers_in(packets):
    headers = (HEADER.unpack_from(packet) for packet in packets)
    return {number for _, first, count in headers if count != END_OF_SESSION for number in range(first, first + count)}


def read_topic(folder, name):
    replay = run_to_end([FULMAR, 'archive', 'replay', '--dir', folder / 'archive', '--topic', name, '--json'], 60)
    assert (replay.returncode, replay.stderr) == (0, ''), f'the replay of {name}: {replay.stderr}'
    *lines, _summary = json_lines(replay.stdout)
    assert not (gaps := [line for line in lines if 'event' in line]), f'the topic of line {name} has gaps: {gaps}'
    return [bytes.fromhex(line['hex']) if 'hex' in line else line['message'].encode() for line in lines]


def audit(folder, messages, said):
    """Compares the topics and what the programs have counted with the capture."""
    captured = list(read_capture(folder / 'capture'))
    everything, missing, result = set(range(1, messages + 1)), [], {}
    for name, group in LINES.items():
        sent = [each.data for each in captured if each.destination == (group, LINE_PORT)]
        with contextlib.suppress(AssertionError):  # The comparison below says more.
            await_that(lambda: len(read_topic(folder, name)) >= len(sent), 'the last packet is durable', 10)
        topic = read_topic(folder, name)
        assert topic == sent, f'the topic of line {name} has {len(topic)} packets, and differs from the {len(sent)} captured'
        missing.append(everything - numbers_in(sent))
        result[f'line_{name}'] = {'recorded': len(topic), 'loss_percent': round(100 * len(missing[-1]) / messages, 2)}
        assert 0.5 < result[f'line_{name}']['loss_percent'] < 2, result
    on_both = missing[0] & missing[1]
    assert messages in on_both and min(on_both) < messages - 4, 'both lines must lose the last packet and another: change --seed'
    requests = [each for each in captured if each.destination == (EXCHANGE, REQUEST_PORT)]
    assert {each.source for each in requests} == {(HOSTS['handler'], ANSWER_PORT)}, 'requests came from another address'
    assert on_both <= numbers_in(each.data for each in requests), 'the handler has not asked for all that both lines lost'
    counts = dict(zip(('from_a', 'from_b', 'from_answers', 'requests', 'ignored'), map(int, re.findall(r'\d+', said))))
    assert counts['from_a'] + counts['from_b'] + counts['from_answers'] == messages and counts['ignored'] == 0, counts
    assert counts['from_a'] and counts['from_b'] and counts['from_answers'] >= len(on_both), counts
    assert counts['requests'] >= len(requests), f'{counts}, but the capture has {len(requests)} requests'
    return {**result, 'messages_lost_on_both': len(on_both), **counts}


def play_on(run, folder, ports, stack):
    def start(*words, **options):
        return stack.enter_context(Process(words, **options))
    messages = run.options.messages
    (folder / 'archive.toml').write_text(f'archive-dir = "{folder}/recordings"\n' + ''.join(
        f'[topics.{name}]\nchannel = "aeron:udp?endpoint={group}:{LINE_PORT}|interface={HOSTS["archive"]}|raw=true"\n'
        for name, group in LINES.items()))
    archive = start(ARCHIVE, '--config', folder / 'archive.toml', '--dir', folder / 'archive', '--port', ports['archive'],
                    netns='archive')
    archive.await_line('ready in')

    def recorded_topics():
        listed = run_to_end([FULMAR, 'archive', 'list', '--dir', folder / 'archive', '--topics', '--json'])
        return sum(topic['is_recorded'] for topic in json_lines(listed.stdout))
    await_that(lambda: recorded_topics() == len(LINES), 'the archive records', 30, archive)
    driver = stack.enter_context(Driver(folder / 'subscriber'))
    subscriber = start(FULMAR, 'sub', '--dir', driver.dir, '--channel', STREAM)
    common = ['--requests', f'{EXCHANGE}:{REQUEST_PORT}', *(word for name, group in LINES.items()
                                                            for word in (f'--line-{name}', f'{group}:{LINE_PORT}'))]
    handler = start(f'{EXAMPLES}/feed_handler', *common, '--own', HOSTS['handler'], '--fulmar-port', ports['handler'],
                    '--publish', STREAM, netns='handler')
    handler.await_line('ready')
    for address in HOSTS.values():
        await_arp(address)
    capture = start('tcpdump', '-i', 'switch', '-n', '-U', '-Z', 'root', '-B', 65536, '-w', folder / 'capture',
                    f'ip and udp and (dst port {LINE_PORT} or dst port {REQUEST_PORT})')
    await_that(lambda: 'listening on' in capture.stderr, 'tcpdump listens', 30, capture)

    exchange = start(f'{EXAMPLES}/feed_exchange', *common, '--own', EXCHANGE, '--messages', messages, '--rate', run.options.rate,
                     '--loss', 1, '--seed', run.options.seed)
    for process in (exchange, handler):
        assert process.wait(60 + messages / run.options.rate) == 0, process.output()
    subscriber.await_line(f'quote {messages}\n')
    subscriber.stop()
    got = subscriber.stdout.splitlines()
    wrong = next((f'{line!r} as message {number}' for number, line in enumerate(got, 1) if line != f'quote {number}'), '')
    assert len(got) == messages and not wrong and not subscriber.stderr, \
        f'the subscriber got {len(got)} messages: {wrong} {subscriber.stderr}'

    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as last:
        last.sendto(LAST, (HOSTS['archive'], LINE_PORT))
    await_that(lambda: LAST in (folder / 'capture').read_bytes(), 'tcpdump writes the last packet', 30, capture)
    assert capture.stop() == 0 and '\n0 packets dropped by kernel' in capture.stderr, capture.output()
    result = {'messages': len(got), 'pinned': 'pinned to' in handler.stdout,
              **audit(folder, messages, handler.stdout.splitlines()[-1])}
    for process in (archive, driver):
        assert process.stop() == 0, process.output()
    return result


def play(run):
    assert shutil.which('tcpdump'), 'tcpdump is missing: run scripts/setup --checks'
    # The names of the namespaces, and what a killed driver leaves, end with the lab.
    os.makedirs('/run/netns', exist_ok=True)
    for private in ('/run/netns', '/dev/shm'):
        subprocess.run(['mount', '-t', 'tmpfs', 'tmpfs', private], check=True)
    ip('link', 'set', 'lo', 'up')
    result = {'test': 'feed', 'pass': True}
    for device in run.options.device or DEVICES:
        with tempfile.TemporaryDirectory(dir='/dev/shm') as folder, network(device) as ports, contextlib.ExitStack() as stack:
            try:
                result[device] = play_on(run, pathlib.Path(folder), ports, stack)
            except AssertionError as error:
                error.args = (f'{device}: {error}',)
                raise
            finally:
                if run.out and os.path.exists(f'{folder}/capture'):
                    shutil.copy(f'{folder}/capture', f'{run.out}/{device}.pcap')
        run.say(f'{device}: {result[device]}')
    return result


if __name__ == '__main__':
    arguments = lab.parser(__doc__, has_secure=False)
    arguments.add_argument('--device', action='append', choices=DEVICES)
    arguments.add_argument('--messages', type=int, default=100_000)
    arguments.add_argument('--rate', type=int, default=4000, help='packets a second on each line')
    arguments.add_argument('--seed', type=int, default=1, help='of the packets that the lines lose')
    arguments.parse_args()
    if not os.environ.get('LAB_HAS_NAMESPACES'):
        os.execvpe('unshare', ['unshare', '--mount', '--net', sys.executable, *sys.argv],
                   {**os.environ, 'LAB_HAS_NAMESPACES': '1'})
    lab.main(arguments, play)
