#!/usr/bin/env python3
"""Cuts the power of all members of a cluster at once, again and again, while clients are at work: what no disk had
synced is gone, and nothing that was acknowledged is among it. `fulmar cluster recover` finds the same log in
each directory as its member does, although the last commands are only in the write-ahead ring."""
import json
import random
import re
import signal

import lab
from harness import FULMAR, await_that, run as run_tool
from harness.cluster import DURABLE, WRITTEN, Cluster
from harness.network import Loopback

MORE_ANSWERS = 20
RING_FORMAT = 103


def cut_power(cluster):
    """At a moment when each has written what its disk has not synced: members stand still while we look. Returns how
    far they had written."""
    def look():
        for member in cluster.members:
            member.send_signal(signal.SIGSTOP)
        if all(member.counter(WRITTEN) > member.counter(DURABLE) for member in cluster.members):
            return True
        for member in cluster.members:
            member.send_signal(signal.SIGCONT)
        return False
    await_that(look, 'something that is not synced', 30)
    written = {member.id: member.counter(WRITTEN) for member in cluster.members}
    for member in cluster.members:
        member.kill()
    return written


def uses_ring(member):
    """By the format of its catalog."""
    with open(f'{member.dir}/archive.catalog', 'rb') as catalog:
        return catalog.read(4)[2] == RING_FORMAT


def examine(member):
    """Returns what `cluster recover` finds in the directory of a dead member."""
    answer = run_tool([FULMAR, 'cluster', 'recover', member.dir, '--json'])
    assert answer.returncode == 0, f'member {member.id}: {answer.output()}'
    found = json.loads(answer.stdout)
    durable = member.counter(DURABLE)
    assert found['log_end'] >= durable, f'member {member.id} called {durable} durable, and `cluster recover` finds {found}'
    return found


def dropped(cluster, written, found):
    """Returns how much the segments have lost, by what members say of their logs when they are back. The rings bring
    most of it back."""
    bytes_lost = 0
    for member in cluster.members:
        end = int(re.search(r'log: ends at (\d+)', member.process.stdout).group(1))
        assert end == found[member.id]['log_end'], f'member {member.id} finds {end}, and `cluster recover` {found[member.id]}'
        bytes_lost += max(written[member.id] - (end - found[member.id]['ring_bytes']), 0)
    return bytes_lost


class Disks:
    """They lose with the power what they have not synced."""

    def __init__(self, options):
        self.options = options
        self.draws = random.Random(options.seed)
        self.cuts = 0
        self.drops = []  # units: bytes, of each round
        self.from_rings = 0  # units: bytes that only a ring had

    def start_all(self, cluster):
        torn = ',torn' if self.options.torn else ''
        cluster.start_all(**{'storage-fault': f'hold-unsynced{torn},seed:{self.draws.randrange(1 << 30)}'})

    def play_rounds(self, run, cluster, await_answers):
        """await_answers() returns when clients were answered more often than when it was called."""
        while len(self.drops) < self.options.rounds:
            await_that(lambda: all(map(uses_ring, cluster.members)), 'the rings', 30)
            await_answers()
            written = cut_power(cluster)
            found = {member.id: examine(member) for member in cluster.members}
            self.from_rings += sum(each['ring_bytes'] for each in found.values())
            self.start_all(cluster)
            self.cuts += 1
            count = dropped(cluster, written, found)
            # The disks may just have synced all of it, without the members' knowing: that was no round.
            if count > 0:
                self.drops.append(count)
                run.say(f'round {len(self.drops)}: {count} bytes dropped')
            assert self.cuts < 2 * self.options.rounds + 10, f'only {len(self.drops)} of {self.cuts} cuts took anything'
        assert self.from_rings > 0, 'no cut left a command only in a ring'
        await_answers()

    def result(self):
        return {'rounds': len(self.drops), 'cuts': self.cuts, 'seed': self.options.seed, 'dropped': sum(self.drops),
                'dropped_min': min(self.drops, default=0), 'from_rings': self.from_rings}


def add_torn(arguments):
    arguments.add_argument('--torn', action='store_true', help='some of what was not synced is there nevertheless')


def play(run):
    options = run.options
    disks = Disks(options)
    # Short segments: what a torn disk does is drawn for each sector.
    settings = {'log-term-length': '256k', 'segment-length': '256k'}
    with Cluster(Loopback(), run.out, settings=settings) as cluster:
        disks.start_all(cluster)
        load = cluster.load('--clients', 4, '--in-flight', 4, '--rate', options.rate, '--seed', options.seed,
                            *(['--history', f'{run.out}/history.jsonl'] if run.out else []))
        disks.play_rounds(run, cluster, lambda: load.await_answers(MORE_ANSWERS))
        judged = load.result()
    result = {'test': 'powercut', 'pass': judged['pass'], **disks.result(), 'operations': judged['operations'],
              'lost': judged['lost'], 'repeated': judged['repeated'], 'linearizable': judged['linearizable'],
              'sessions': judged['sessions'], 'unknown': judged['unknown']}
    if judged['violation']:
        result['why'] = judged['violation']
    return result


if __name__ == '__main__':
    arguments = lab.parser(__doc__, rounds=50)
    arguments.add_argument('--rate', type=int, default=2000, help='operations a second, of all clients')
    add_torn(arguments)
    lab.main(arguments, play)
