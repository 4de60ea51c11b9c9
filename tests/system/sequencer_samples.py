#!/usr/bin/env python3
"""Writes tests/golden/sequencer: what three members of a sequencer and its applications have stored, and what that is.

usage: sequencer_samples.py OUT_DIRECTORY
The programs are named in the environment, as the tests have them.
"""
import json
import os
import shutil
import struct
import sys
import tarfile
import unittest

from harness import FULMAR, await_that, json_lines, run
from sequencer_rig import SequencerTest

# Small files; one leader for all of it; sessions end soon, so that an application without replicas is noticed.
SETTINGS = {'election-timeout': '2s', 'heartbeat-interval': '200ms',
            'log-term-length': '256k', 'segment-length': '256k', 'snapshot-interval': '0', 'session-timeout': '3s',
            'sequencer': {'enabled': True, 'away-max': '200ms'}}
LOG_SCHEMAS, MEMBER_SCHEMA, APPLICATION_SCHEMA = ('cluster', 'sequencer'), 'cluster-snapshot', 'sequencer-snapshot'


def as_recording(records):
    """Messages in frames of a stream, which say where each ends."""
    frames = b''
    for record in records:
        length = 32 + len(record)
        header = struct.pack('<iBBHiiiiq', length, 0, 0xC0, 1, len(frames), 1, 1, 0, 0)
        frames += (header + record).ljust((length + 31) // 32 * 32, b'\0')
    return frames


def is_of_member(path):
    return path.endswith('.snapshot') and not os.path.basename(path).startswith('application-')


def records(path):
    """Those of a snapshot: each stands behind its length, and none behind the last."""
    with open(path, 'rb') as file:
        content = file.read()
    # lib/cluster/snapshot_file.h and lib/sequencer/application/snapshot_format.h: what comes before the first.
    at = 32 + struct.unpack_from('<I', content, 12)[0] if is_of_member(path) else 16
    found = []
    while at < len(content):
        length = struct.unpack_from('<I', content, at)[0]
        if length == 0:
            break
        found.append(content[at + 4:at + 4 + length])
        at += 4 + length
    return found


def as_lines(lists):
    """JSON with each entry of the lists on a line of its own."""
    return '{\n' + ',\n'.join(f'{json.dumps(name)}: [\n' + ',\n'.join(map(json.dumps, entries)) + '\n]'
                              for name, entries in lists.items()) + '\n}\n'


def pack(stored, out):
    os.makedirs(out, exist_ok=True)
    with tarfile.open(os.path.join(out, 'stored.tar.xz'), 'w:xz') as archive:
        archive.add(stored, '.', filter=lambda info: info.replace(mtime=0, uid=0, gid=0, uname='', gname='', deep=False))


class Files:
    """What lies in stored directories, by the schemas of today."""

    def __init__(self, scratch, log_schemas=LOG_SCHEMAS):
        self.scratch = scratch
        self.log_schemas = log_schemas

    def decode(self, protocol, path):
        """The messages of a file that are of this protocol."""
        schema = os.path.join(self.scratch, f'{protocol}.xml')
        with open(schema, 'w', encoding='ascii') as file:
            file.write(run([FULMAR, 'sbe', 'export', protocol]).stdout)
        return [line for line in json_lines(run([FULMAR, 'sbe', 'decode', '--json', '--schema', schema, path]).stdout)
                if 'message' in line]

    def messages(self, directory):
        """By the file's name below the directory: all of them, with their fields."""
        found = {}
        for folder, _, names in os.walk(directory):
            for name in sorted(names):
                path = os.path.join(folder, name)
                key = os.path.relpath(path, directory)
                if name.endswith('.rec'):
                    found[key] = sorted((message for protocol in self.log_schemas
                                         for message in self.decode(protocol, path)),
                                        key=lambda message: message['position'])
                elif 'snapshot' in name:
                    bare = os.path.join(self.scratch, 'records.rec')
                    with open(bare, 'wb') as file:
                        file.write(as_recording(records(path)))
                    found[key] = self.decode(MEMBER_SCHEMA if is_of_member(name) else APPLICATION_SCHEMA, bare)
        return found


class Samples(SequencerTest):
    def answers(self, count, *args):
        gateway = self.peer('ask', '--count', count, *args)
        self.assertEqual(gateway.wait(60), 0, gateway.output())

    def order(self):
        # The tool of the release 579fdcf cannot log in, and need not.
        logs_in = '--credentials-file' in self.control('log', '--help').stdout
        answer = self.control('log', '--json', '--end', *(['--credentials-file', self.login('operator')] if logs_in else []))
        self.assertEqual(answer.returncode, 0, answer.output())
        return json_lines(answer.stdout)

    def await_event(self, event):
        await_that(lambda: [line for line in self.order() if line['event'] == event], f'an event: {event}', 60)

    def write(self):
        self.members_with_operator(3, **SETTINGS)
        trader, operator = (['--credentials-file', self.login(name)] for name in ('trader', 'operator'))
        stored = os.path.join(self.scratch, 'stored')
        replicas = {}
        for name, args in {'a': [], 'b': [], 'c': ['--standby']}.items():
            replicas[name] = self.peer('count', '--replica', name, '--snapshots', f'{stored}/{name}', *args, *trader)
            replicas[name].await_line('live at index', 30)
        witness = self.peer('witness', *trader)
        self.await_event('diverged')
        witness.stop()
        # One gateway after the other under one name, of which the third takes the place of the second; then the end of all.
        self.answers(5, *trader)
        self.peer('ask', '--count', 0, '--window', 0, *trader).await_line('open', 30)
        self.answers(5, *trader)
        self.assert_done(self.halt('asker', *operator))
        # What the members' snapshot has, and what comes behind it.
        snapshot = run([FULMAR, 'cluster', 'snapshot', '--dir', self.leader.driver_dir])
        self.assertEqual(snapshot.returncode, 0, snapshot.output())
        await_that(lambda: all(member.status()['snapshot'] > 0 for member in self.cluster.members), 'snapshots', 30)
        self.answers(5, '--name', 'other', *trader)
        self.assert_done(self.control('snapshot', 'counter', 'a', *operator))
        # Only the standby knows the answers to the last messages, and keeps them.
        for name in ('a', 'b'):
            replicas[name].kill()
        last = self.peer('ask', '--name', 'last', '--count', 3, *trader)
        await_that(lambda: (self.source('last') or {'sequence': 0})['sequence'] == 3, 'messages without an answer', 30)
        self.assertEqual(replicas['c'].stop(), 0)
        await_that(lambda: not self.replicas(), 'an application that is away', 30)
        late = self.peer('ask', '--name', 'late', '--count', 1, *trader)
        self.await_event('refused')
        self.await_event('tick')
        for gateway in (last, late):
            gateway.kill()
        order = self.order()
        sources = json.loads(self.status(None, '--json'))['sources']
        for member in self.cluster.members:
            member.kill()
            shutil.copytree(member.dir, f'{stored}/node{member.id}')
        shutil.rmtree(f'{stored}/b')
        pack(stored, OUT)
        files = Files(self.scratch).messages(stored)
        for name in [name for name in files if name.startswith('node0')]:
            # Some were killed before the last tick came to them.
            copies = sorted((files.pop(name.replace('node0', node)) for node in ('node0', 'node1', 'node2')), key=len)
            self.assertEqual([copy[:len(copies[0])] for copy in copies], copies[:1] * 3)
            files[name] = copies[0]
        with open(os.path.join(OUT, 'stored.json'), 'w', encoding='ascii') as file:
            file.write(as_lines({'order': order, 'sources': sources, **files}))


if __name__ == '__main__':
    OUT = sys.argv[1]
    sys.exit(not unittest.TextTestRunner(verbosity=2).run(Samples('write')).wasSuccessful())
