#!/usr/bin/env python3
"""Cuts the power of all of a sequencer's members at once, again and again, while gateways and applications write and
read. Whatever any of them has ever read must still be in the order: at the same index, with the same time and bytes."""
import json
import os
import shutil
import tempfile

import lab
from cluster_powercut import Disks, add_torn
from eager import EagerReplicas
from harness import FULMAR, Process, await_that
from harness.cluster import Cluster
from harness.network import Loopback
from harness.sealing import SEALING

PEER = os.environ.get('SEQUENCER_PEER', 'build/tests/system/sequencer_peer')
GATEWAYS = ('north', 'south')
REPLICAS = ('a', 'b')
MORE_ANSWERS = 100


class Readers:
    """Gateways, an application's replicas and an observer. They outlive the members' power, and keep what they read."""

    def __init__(self, cluster, directory, in_flight, has_eager=False):
        self.cluster = cluster
        # They keep no record, since a power cut may take what they have read.
        self.eager = EagerReplicas(cluster, lambda *flags: Process([PEER, 'count', *flags])) if has_eager else None
        self.directory = directory
        self.client = ['--dir', f'{directory}/driver', '--members', cluster.ingress()]
        self.driver = SEALING.driver('gateway', f'{directory}/driver', small=False)
        self.observer = self.log('observer.jsonl')
        self.replicas = {name: self.peer('count', name, '--replica', name) for name in REPLICAS}
        for replica in self.replicas.values():
            replica.await_line('live at index', 30)
        self.gateways = {name: self.peer('ask', name, '--name', name, '--count', 0, '--window', in_flight,
                                         '--gateways', len(GATEWAYS)) for name in GATEWAYS}

    def peer(self, role, name, *args):
        return Process([PEER, role, '--told', f'{self.directory}/{name}.told', *self.client, *args])

    def log(self, name, *args):
        return Process(['sh', '-c', 'exec "$@" >"$0"', f'{self.directory}/{name}', FULMAR, 'sequencer', 'log', '--json',
                        *self.client, *args])

    def progress(self, name):
        lines = self.gateways[name].stdout.splitlines()
        return json.loads(lines[-1])['answered'] if len(lines) > 1 else 0

    def await_answers(self):
        """So many more to each gateway."""
        if self.eager:
            self.eager.revive()
        before = {name: self.progress(name) for name in GATEWAYS}
        for name, gateway in self.gateways.items():
            await_that(lambda: self.progress(name) >= before[name] + MORE_ANSWERS,
                       f'{MORE_ANSWERS} more answers to gateway {name}; {before[name]} before', 30, gateway)

    def finish_gateways(self):
        """When all that they have sent is answered; how much of what they were told was wrong."""
        wrong = 0
        for gateway in self.gateways.values():
            gateway.stop(60)
            result = json.loads(gateway.stdout.splitlines()[-1])
            wrong += result['wrong'] + result['sent'] - result['answered']
        return wrong

    def close(self):
        if self.eager:
            self.eager.close()
        for process in [*self.gateways.values(), *self.replicas.values(), self.observer, self.driver]:
            process.finish()


class Judge:
    """Compares what was read with the order as members hold it at the end."""

    def __init__(self, directory):
        self.directory = directory
        with open(f'{directory}/order.jsonl', encoding='utf-8') as file:
            self.order = {event['index']: event for event in map(json.loads, file)}
        self.read = 0
        self.lost = set()
        self.why = []

    def miss(self, reader, index, what):
        if index not in self.lost and len(self.why) < 5:
            self.why.append(f'{reader} read {what!r} at index {index}, where the order has {self.order.get(index)}')
        self.lost.add(index)

    def look_at_told(self, name):
        with open(f'{self.directory}/{name}.told', encoding='utf-8') as file:
            for line in file:
                self.read += 1
                index, time_ns, text = line.rstrip('\n').split(' ', 2)
                event = self.order.get(int(index), {})
                if (event.get('time_ns'), event.get('message')) != (int(time_ns), text):
                    self.miss(name, int(index), text)

    def look_at_log(self, name):
        """Of an observer, who reads every event."""
        with open(f'{self.directory}/{name}.jsonl', encoding='utf-8') as file:
            for event in map(json.loads, file):
                self.read += 1
                if event != self.order.get(event['index']):
                    self.miss(name, event['index'], event)


def judge(readers):
    """Nobody reads any more when the order is read again."""
    for process in [*readers.gateways.values(), *readers.replicas.values(), readers.observer]:
        process.kill()
    log = readers.log('order.jsonl', '--end')
    assert log.wait(120) == 0, log.output()
    judged = Judge(readers.directory)
    for name in (*GATEWAYS, *REPLICAS):
        judged.look_at_told(name)
    judged.look_at_log('observer')
    return judged


def play_rounds(run, cluster, disks, directory):
    wrong, trouble = 0, []
    readers = Readers(cluster, directory, run.options.in_flight, run.options.eager)
    try:
        try:
            disks.play_rounds(run, cluster, readers.await_answers)
            wrong = readers.finish_gateways()
        except AssertionError as error:
            # Gateways that wait for ever may do so because of what is lost, which is the better answer.
            trouble = [str(error)[-1000:]]
        judged = judge(readers)
    finally:
        readers.close()
    why = judged.why + trouble
    return {'test': 'sequencer-powercut', 'pass': not (wrong or why), **disks.result(), 'read': judged.read,
            'lost': len(judged.lost), 'wrong': wrong, 'order': len(judged.order), **({'why': '; '.join(why)} if why else {})}


def play(run):
    directory = run.out or tempfile.mkdtemp(prefix='fulmar-powercut-')
    disks = Disks(run.options)
    settings = {'services': [], 'sequencer': {'enabled': True}, 'durability': 'quorum',
                'log-term-length': '256k', 'segment-length': '256k'}
    try:
        with Cluster(Loopback(), run.out, settings=settings) as cluster:
            disks.start_all(cluster)
            cluster.leader()
            return play_rounds(run, cluster, disks, directory)
    finally:
        if not run.out:
            shutil.rmtree(directory, ignore_errors=True)


if __name__ == '__main__':
    arguments = lab.parser(__doc__, rounds=30)
    arguments.add_argument('--in-flight', type=int, default=32, help='messages of each gateway that have no answer yet')
    arguments.add_argument('--eager', action='store_true', help='an eager replica also runs beside each member')
    add_torn(arguments)
    lab.main(arguments, play)
