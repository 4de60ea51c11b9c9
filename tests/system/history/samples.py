#!/usr/bin/env python3
"""Writes tests/golden/history: what a member, a replica and a backup store at level 2, and what that is.

usage: samples.py OUT_DIRECTORY
The programs are named in the environment, as the tests have them.
"""
import json
import os
import shutil
import sys
import unittest

from harness import FULMAR, await_that, json_lines, run
from harness.sequencer_rig import SequencerTest
from harness.stored_files import LOG_SCHEMAS, Files, as_lines, pack

SETTINGS = {'idle': 'sleep', 'log-term-length': '256k', 'segment-length': '256k', 'snapshot-interval': '0'}


class HistoryTest(SequencerTest):
    def tool(self, *args):
        """Returns the output of a command that must succeed."""
        done = run([FULMAR, *args], 60)
        self.assertEqual(done.returncode, 0, done.output())
        return done.stdout

    def order_member(self, *args):
        return self.tool(*args, '--dir', self.leader.driver_dir)

    def ask(self, count, *args):
        """Returns the counter's last answer."""
        gateway = self.peer('ask', '--count', count, *args)
        self.assertEqual(gateway.wait(60), 0, gateway.output())
        return json.loads(gateway.stdout.splitlines()[-1])['count']

    def messages(self, stored):
        """Those of the directories. A backup is judged by its chain and by what it restores."""
        files = Files(self.scratch, (*LOG_SCHEMAS, 'cluster-history', 'sequencer-claims'))
        return {f'{folder}/{name}': messages for folder in ('node0', 'restored', 'a')
                for name, messages in sorted(files.messages(f'{stored}/{folder}').items())}

    def describe_backup(self, backup):
        return {'order': json_lines(self.tool('sequencer', 'log', '--json', '--backup-dir', backup)),
                'verified': json_lines(self.tool('backup', 'verify', backup, '--json'))}


class Samples(HistoryTest):
    def back_up(self, directory, name):
        self.tool('backup', 'run', directory, '--name', name, '--once', '--members', self.cluster.ingress())

    def snapshot_counter(self):
        """Returns the index of the new snapshot."""
        def kept():
            return {int(name.removesuffix('.snapshot').split('-')[-1]) for _, _, names in os.walk(self.leader.dir)
                    for name in names if name.startswith('application-') and name.endswith('.snapshot')}
        before = kept()
        self.order_member('sequencer', 'snapshot', 'counter')
        return max(await_that(lambda: kept() - before, 'a kept snapshot', 30))

    def snapshot_member(self):
        before = self.leader.status()['snapshot']
        self.order_member('cluster', 'snapshot')
        await_that(lambda: self.leader.status()['snapshot'] > before, "the member's snapshot", 30)

    def write(self):
        stored = os.path.join(self.scratch, 'stored')
        self.members(level='1', **SETTINGS)
        replica = self.peer('count', '--replica', 'a', '--snapshots', f'{stored}/a')
        replica.await_line('live at index', 30)
        self.ask(3)
        self.order_member('cluster', 'upgrade')
        self.ask(3, '--name', 'former')
        self.snapshot_counter()
        self.back_up(f'{self.scratch}/former', 'elsewhere')
        self.back_up(f'{stored}/backup', 'nightly')
        self.ask(3)
        self.order_member('sequencer', 'snapshot', 'counter', '--drop', self.snapshot_counter())
        for name in ('former', 'elsewhere'):
            self.order_member('sequencer', 'retire', name)
        self.ask(3)
        self.snapshot_counter()
        self.snapshot_member()
        self.assertEqual(self.ask(3), 15)
        self.back_up(f'{stored}/backup', 'nightly')
        status = self.leader.status()
        replica.kill()
        self.leader.kill()
        shutil.copytree(self.leader.dir, f'{stored}/node0')
        self.tool('backup', 'restore', f'{stored}/backup', '--to', 'end', '--member', f'0={stored}/restored')
        pack(stored, OUT)
        facts = {'history': status['history'], 'branch': status['branch'], 'count': 15}
        with open(os.path.join(OUT, 'stored.json'), 'w', encoding='ascii') as file:
            file.write(as_lines({'facts': [facts], **self.describe_backup(f'{stored}/backup'), **self.messages(stored)}))


if __name__ == '__main__':
    OUT = sys.argv[1]
    sys.exit(not unittest.TextTestRunner(verbosity=2).run(Samples('write')).wasSuccessful())
