#!/usr/bin/env python3
"""Writes the directories of tests/golden/release with the programs of a build: an archive's, and three members'.

usage: samples.py OUT_DIRECTORY
The programs are named in the environment, as the tests have them. RELEASE_PROGRAMS has the test cases of
tests/golden/release/programs, built against the same libraries.
"""
import contextlib
import json
import os
import shutil
import socket
import sys
import tarfile
import tempfile

from harness import FULMAR, Process, await_that, json_lines, run, udp_port
from harness.config import write_config
from surface import ARCHIVE, NODE

PROGRAMS = os.environ['RELEASE_PROGRAMS']
# Small files, so that a few messages make several.
ARCHIVE_ARGS = ['--segment-file-length', '64k', '--low-storage-space-threshold', '1m', '--driver',
                'term-buffer-length=64k', '--driver', 'ipc-term-buffer-length=64k', '--driver',
                'counters-buffer-length=1m']
MEMBER = {'services': ['kv'], 'log-term-length': '256k', 'segment-length': '256k', 'session-timeout': '86400s',
          'snapshot-interval': '0', 'election-timeout': '2s', 'heartbeat-interval': '200ms',
          'driver-settings': ['counters-buffer-length=1m', 'dir-delete-on-start=true']}


def start(command, **options):
    """A process; who calls this ends all of start.processes."""
    start.processes.append(Process(command, **options))
    return start.processes[-1]


start.processes = []


def check(process):
    assert process.returncode == 0, process.output()
    return process


class Archive:
    """A running archive, and the verbs that ask it."""

    def __init__(self, directory, driver, *args):
        self.driver = driver
        self.channel = f'aeron:udp?endpoint=localhost:{udp_port()}'
        self.process = start([ARCHIVE, '--dir', driver, '--archive-dir', directory, '--control-channel', self.channel,
                              *ARCHIVE_ARGS, *args])
        self.process.await_line('ready in')

    def verb(self, name, *args):
        return check(run([FULMAR, 'archive', name, '--dir', self.driver, *args])).stdout

    def rows(self, *args):
        return json_lines(self.verb('list', '--json', *args))

    def publish(self, channel, stream, messages):
        with tempfile.TemporaryFile('w+') as lines:
            lines.writelines(f'{message}\n' for message in messages)
            lines.seek(0)
            check(run([FULMAR, 'pub', '--dir', self.driver, '--channel', channel, '--stream', str(stream)],
                      stdin=lines))

    def record(self, channel, stream, messages, *options):
        """To its end; the recording's id."""
        before = {row['recording_id']: row['stop_position'] for row in self.rows()}
        self.verb('record', channel, str(stream), '--auto-stop', '--detach', *options)
        self.publish(channel, stream, messages)
        new = await_that(lambda: [row for row in self.rows() if not row['active'] and
                                  before.get(row['recording_id'], -2) != row['stop_position']], 'the recording ends')
        return new[0]['recording_id']


def numbers(first, last, length=0):
    """Messages that each say which they are."""
    return [f'{number}'.rjust(length, '.') for number in range(first, last + 1)]


def write_archive(directory, driver):
    """Answers how the archive lists each recording, and what numbers() takes to give its messages."""
    archive = Archive(directory, driver)
    held = {}
    # Several segments, then continued by another publication.
    terms = 'aeron:ipc?term-length=64k|init-term-id=7|'
    first = archive.record(terms + 'term-id=7|term-offset=0', 1001, numbers(1, 2500))
    end = archive.rows(str(first))[0]['stop_position']
    archive.record(f'{terms}term-id={7 + end // 65536}|term-offset={end % 65536}', 1001, numbers(2501, 3000),
                   '--extend', str(first))
    held[first] = [1, 3000]
    # One that begins late and was cut back.
    cut = archive.record('aeron:ipc', 1002, numbers(1, 3000))
    archive.verb('purge', str(cut), '--before', '65536')
    archive.verb('truncate', str(cut), str(2500 * 64))
    held[cut] = [1025, 2500]
    gone = archive.record('aeron:ipc', 1003, numbers(1, 10))
    # Messages of several fragments, over the network.
    network = f'aeron:udp?endpoint=localhost:{udp_port()}'
    long = archive.record(network, 1004, numbers(1, 30, 3000), '--remote')
    held[long] = [1, 30, 3000]
    archive.verb('purge', str(gone))
    # One that is active when the archive is killed; all of it was acknowledged.
    archive.verb('record', 'aeron:ipc', '1005', '--detach')
    live = start([FULMAR, 'pub', '--dir', driver, '--channel', 'aeron:ipc', '--stream', '1005'], stdin=-1)
    live.send(''.join(f'{line}\n' for line in numbers(1, 1500)))
    await_that(lambda: [row for row in archive.rows('--stream', '1005') if row['end_position'] == 1500 * 64],
               'all of it is recorded')
    held[archive.rows('--stream', '1005')[0]['recording_id']] = [1, 1500]
    rows = archive.rows()
    archive.process.kill()
    live.kill()
    return [{'row': row, 'numbers': held[row['recording_id']]} for row in rows]


def member_ports(members):
    """A member takes four ports in a row; this is the first of each."""
    ports = []
    while len(ports) < members:
        first = udp_port()
        with contextlib.ExitStack() as probes, contextlib.suppress(OSError, OverflowError):
            for port in range(first, first + 4):
                probes.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM)).bind(('127.0.0.1', port))
            if all(abs(first - other) >= 4 for other in ports):
                ports.append(first)
    return ports


class Members:
    """Three of a cluster."""

    def __init__(self, directory, driver, ports, absent=None):
        self.driver = driver
        self.present = [number for number in range(3) if number != absent]
        self.ingress = ','.join(f'{number}=127.0.0.1:{port}' for number, port in enumerate(ports))
        members = {number: f'127.0.0.1:{port}' for number, port in enumerate(ports)}
        self.processes = []
        for number in self.present:
            config = write_config(f'{driver}/node{number}.toml', {
                'id': number, 'dir': f'{directory}/node{number}', 'driver-dir': f'{driver}/driver{number}', **MEMBER,
                'members': members})
            self.processes.append(start([NODE, '--config', config]))
        for process in self.processes:
            process.await_line('ready: member', 30)

    def status(self, member):
        answer = run([FULMAR, 'cluster', 'status', '--json', '--dir', f'{self.driver}/driver{member}'])
        return json.loads(check(answer).stdout)

    def all_status(self):
        return [self.status(member) for member in self.present]

    def leader(self):
        return await_that(lambda: [each['member'] for each in self.all_status() if each['serving']],
                          'a leader that serves', 30)[0]

    def await_equal(self):
        """All have applied the same; answers how they are."""
        def look():
            states = self.all_status()
            return states if len({(each['position'], each['commit']) for each in states}) == 1 else None
        return await_that(look, 'all members are at one position', 30)

    def clients(self, case):
        """One of the cases in programs/state.cc."""
        return check(run([PROGRAMS, '--no-skip', f'--test-case=state: {case}'], 60, env={
            'FULMAR_DIR': f'{self.driver}/driver{self.leader()}', 'CLUSTER_MEMBERS': self.ingress}))

    def kill(self):
        for process in self.processes:
            process.kill()


def write_cluster(directory, driver):
    """A snapshot, and a log behind it. Answers how the members were."""
    members = Members(directory, driver, member_ports(3))
    members.clients('fill')
    check(run([FULMAR, 'cluster', 'snapshot', '--dir', f'{driver}/driver{members.leader()}']))
    await_that(lambda: all(each['snapshot'] > 0 for each in members.all_status()), 'all hold a snapshot', 30)
    members.clients('fill')
    states = members.await_equal()
    members.kill()
    return states


def pack(directory, path):
    with tarfile.open(path, 'w:xz') as archive:
        archive.add(directory, '.',
                    filter=lambda info: info.replace(mtime=0, uid=0, gid=0, uname='', gname='', deep=False))


def main():
    out = sys.argv[1]
    os.makedirs(out, exist_ok=True)
    for name, write in (('archive', write_archive), ('cluster', write_cluster)):
        scratch = tempfile.mkdtemp(prefix='fulmar-samples-', dir='/dev/shm')
        try:
            os.mkdir(f'{scratch}/{name}')
            held = write(f'{scratch}/{name}', f'{scratch}')
            pack(f'{scratch}/{name}', os.path.join(out, f'{name}.tar.xz'))
            with open(os.path.join(out, f'{name}.json'), 'w', encoding='ascii') as file:
                json.dump(held, file, indent=1)
        finally:
            for process in start.processes:
                process.kill()
            shutil.rmtree(scratch)


if __name__ == '__main__':
    main()
