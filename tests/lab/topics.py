#!/usr/bin/env python3
"""A topic takes ten times its small disk, on sockets and on af_xdp. Its publisher, archive, driver, and readers in C, Python and
Java are killed in turn, and only started again. Each reader gets every durable message once and in order, or a gap.
It needs root."""
import bisect
import collections
import itertools
import os
import pathlib
import subprocess
import sys
import tempfile
import time

import lab
from harness import FULMARD, Process, await_that, netns_pair
from harness.archive_rig import ARCHIVE

PROGRAMS = pathlib.Path(__file__).with_name('topic_programs').resolve()
BINDINGS = pathlib.Path(FULMARD).resolve().parents[2] / 'drivers/bindings'
DISK = 48 << 20
MESSAGE = 4000
NEAR, FAR = '10.74.0.1', '10.74.0.2'
CONTROL = f'aeron:udp?endpoint={NEAR}:8010'
READERS = ('c', 'python', 'java')


class Site:
    """The archive and two readers share the near machine's driver. The writer and the third reader are far."""

    def __init__(self, folder, machines, device):
        self.folder, self.device = folder, device
        self.near, self.far = machines
        self.lives = collections.defaultdict(list)
        self.running = {}
        (folder / 'archive.toml').write_text(
            f'archive-dir = "{folder}/disk"\ncontrol-channel = "{CONTROL}"\nlow-storage-space-threshold = "1m"\n[topics.t]\n'
            f'channel = "aeron:udp?endpoint={NEAR}:9000|term-length=1m"\nremote = true\nkeep-bytes = "{DISK * 2 // 3}"\n')

    def command(self, name):
        if name.endswith('driver'):
            (_, interface), address = (self.near, NEAR) if name == 'driver' else (self.far, FAR)
            return [FULMARD, '--port', 'udp' if self.device == 'sockets' else f'af_xdp:{interface},ip={address}/24']
        if name in READERS:
            start = next((words[2] for words in reversed(self.lines(name)) if words[0] != 'gap'), 'beginning')
            return {'c': [self.folder / 'reader', start], 'python': [sys.executable, PROGRAMS / 'reader.py', start, CONTROL],
                    'java': ['java', '-XX:TieredStopAtLevel=1', '-Xms32m', '-Xmx32m', '-XX:+AlwaysPreTouch', '-cp',
                             f'{BINDINGS}/java/fulmar.jar:{self.folder}', 'Reader', start]}[name]
        if name == 'archive':
            return [ARCHIVE, '--attach', self.folder / 'near', '--config', self.folder / 'archive.toml']
        return [sys.executable, PROGRAMS / 'writer.py', len(self.lives[name]), CONTROL]

    def supervise(self):
        for name in ('driver', 'far driver', 'archive', *READERS, 'writer'):
            if name not in self.running or self.running[name].poll() is not None:
                if name in self.running:
                    self.running[name].finish()
                is_far = name in ('far driver', 'python', 'writer')
                environment = {'FULMAR_DIR': str(self.folder / ('far' if is_far else 'near')), 'PYTHONPATH': f'{BINDINGS}/python'}
                self.running[name] = Process(self.command(name), env=environment, netns=(self.far if is_far else self.near)[0])
                self.lives[name].append(self.running[name])
                if name.endswith(('driver', 'archive')):
                    self.running[name].await_line('ready in')

    def lines(self, name):
        return [line.split() for life in self.lives[name] for line in life.stdout.splitlines(True) if line.endswith('\n')]

    def flushes(self):
        return sum(life.stdout.count('\n') for life in self.lives['writer'])

    def write(self, bytes_wanted):
        goal = self.flushes() + bytes_wanted // MESSAGE // 50
        await_that(lambda: self.supervise() or self.flushes() >= goal, 'the writer goes on', 120)

    def resources(self):
        processes = {name: pathlib.Path(f'/proc/{self.running[name].pid}') for name in ('archive', 'driver', *READERS)}
        return {name: {'memory_kb': int((each / 'status').read_text().split('RssAnon:')[1].split()[0]),
                       'descriptors': len(os.listdir(each / 'fd'))} for name, each in processes.items()}

    def close(self):
        for process in reversed(self.running.values()):
            process.kill()


def audit(site, name):
    """A durable message may be missing only if a purge was reported between its writer's messages before and after it."""
    got, purges, gaps = collections.defaultdict(list), 0, 0
    for words in site.lines(name):
        if words[0] == 'gap':
            gaps += 1
            purges += words[1] == 'PURGED'
            continue
        own, number = got[words[0]], int(words[1])
        assert not own or number > own[-1][0], f'{name} got message {number} of writer {words[0]} after {own[-1][0]}'
        own.append((number, purges))
    missing = 0
    for life, first, end in site.lines('writer'):
        own = got[life]
        for number in range(int(first), int(end)):
            at = bisect.bisect_left(own, (number,))
            (_, before), (found, after) = own[at - 1] if at else (None, 0), own[at] if at < len(own) else (None, purges)
            missing += found != number
            assert found == number or after > before, f'{name} lacks message {number} of writer {life} without a gap'
    return {'messages': sum(map(len, got.values())), 'durable_behind_gaps': missing, 'gaps': gaps}


def play_on(run, folder, machines, device):
    site, returns = Site(folder, machines, device), []
    try:
        site.write(DISK // 8)
        await_that(lambda: all(site.lines(name) for name in READERS), 'all readers read')
        for victim in itertools.islice(itertools.cycle(('writer', 'archive', 'driver', *READERS)), run.options.rounds):
            site.running[victim].kill()
            if victim == 'driver':
                site.running['archive'].wait()
            site.supervise()
            begin, before = time.monotonic(), site.flushes()
            await_that(lambda: site.supervise() or site.flushes() > before + 1, f'recording returns after the {victim}', 60)
            returns.append(round(time.monotonic() - begin, 2))
            run.say(f'{device}: killed {victim}, recorded again after {returns[-1]} s')
            site.write(DISK * 6 // run.options.rounds)
        site.write(DISK)
        before = site.resources()
        site.write(3 * DISK)
        after = site.resources()
        site.running['writer'].kill()
        life, _, end = site.lines('writer')[-1]
        for name in READERS:
            await_that(lambda: any(words[:2] == [life, str(int(end) - 1)] for words in site.lines(name)[-200:]),
                       f'{name} catches up', 60)
        assert max(returns) <= 2, f'recording returned only after {returns} s'
        for name, then in before.items():
            now = after[name]
            assert now['memory_kb'] < then['memory_kb'] * 1.1 + 1000 and now['descriptors'] <= then['descriptors'] + 8, \
                f'{name} has grown from {then} to {now}'
        return {'kills': len(returns), 'disks_written': round(site.flushes() * 50 * MESSAGE / DISK, 1),
                'return_s_max': max(returns), 'before': before, 'after': after,
                **{name: audit(site, name) for name in READERS}}
    finally:
        site.close()
        run.write(f'{device}.json', [{name: [life.stderr for life in lives]} for name, lives in site.lives.items()])


def play(run):
    result = {'pass': True}
    for device in run.options.device or ('sockets', 'af_xdp'):
        with tempfile.TemporaryDirectory(dir='/dev/shm') as name, netns_pair() as machines:
            folder = pathlib.Path(name)
            for (namespace, interface), address in zip(machines, (NEAR, FAR) if device == 'sockets' else ()):
                subprocess.run(['ip', '-n', namespace, 'addr', 'add', f'{address}/24', 'dev', interface], check=True)
            subprocess.run(['javac', '-Xlint:all', '-cp', BINDINGS / 'java/fulmar.jar', '-d', folder, PROGRAMS / 'Reader.java'],
                           check=True)
            subprocess.run(['cc', PROGRAMS / 'reader.c', '-o', folder / 'reader', f'-I{PROGRAMS}/../../../drivers/bindings/c',
                            f'-L{BINDINGS}/c', f'-Wl,-rpath,{BINDINGS}/c', '-lfulmar_c'], check=True)
            (folder / 'disk').mkdir()
            subprocess.run(['mount', '-t', 'tmpfs', '-o', f'size={DISK}', 'disk', folder / 'disk'], check=True)
            try:
                result[device] = play_on(run, folder, machines, device)
            finally:
                subprocess.run(['umount', folder / 'disk'], check=False)
    return result


if __name__ == '__main__':
    if not os.environ.get('LAB_HAS_NAMESPACES') and not {'-h', '--help'} & set(sys.argv):
        os.execvpe('unshare', ['unshare', '--mount', '--net', sys.executable, *sys.argv],
                   {**os.environ, 'LAB_HAS_NAMESPACES': '1'})
    arguments = lab.parser(__doc__, rounds=15, has_secure=False)
    arguments.add_argument('--device', action='append', choices=('sockets', 'af_xdp'))
    lab.main(arguments, play)
