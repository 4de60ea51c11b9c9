#!/usr/bin/env python3
"""Writes tests/golden/sequencer: what three members of a sequencer and its applications have stored, and what that is.

usage: sequencer_samples.py OUT_DIRECTORY
The programs are named in the environment, as the tests have them.
"""
import json
import os
import shutil
import sys
import unittest

from harness import FULMAR, await_that, json_lines, run
from harness.sequencer_rig import SequencerTest
from harness.stored_files import SETTINGS, Files, as_lines, pack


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
