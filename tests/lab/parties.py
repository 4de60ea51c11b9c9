#!/usr/bin/env python3
"""How many inputs each party of a sequencer handles in a second of its own processor time, the kernel's included.

A gateway floods three members with messages, a replica answers each with the same bytes, and a backup follows. Then a new
replica replays the log. Each party is a process with its driver inside, and all its threads count. Where each has a core, the
lowest figure bounds the rate. Where each thread has one, the figure of the busiest thread does.
The figures are worked out from processor time, and are no measured rate of the whole.

On loopback a sender also pays for the kernel's receiving. A party that waits for the others pays for each wake-up, so a busy
machine or a slow disk lowers the figures."""
import contextlib
import glob
import os
import subprocess
import tempfile
import time

import lab
from harness import FULMAR, Process, await_that, file_sizes
from harness.cluster import COMMIT, PATIENT, TERM, Cluster
from harness.machine_load import MachineLoad
from harness.network import Loopback, Memif
from harness.sealing import SEALING

PEER = os.environ.get('PARTY_PEER', 'build/tests/lab/party_peer')
# What the members write after the last answer are idle entries, which a backup keeps back.
IDLE_LOG_MAX = 1 << 16


def seconds_of(process):
    """The processor time of all its threads, also of those that have ended. This is clock_getcpuclockid()."""
    return time.clock_gettime(~process.pid << 3 | 2)


def threads_of(process):
    """The processor time of each thread, by its id and name."""
    times = {}
    for folder in glob.glob(f'/proc/{process.pid}/task/*'):
        with contextlib.suppress(OSError), open(f'{folder}/comm') as name, open(f'{folder}/schedstat') as facts:
            times[folder, name.read().strip()] = int(facts.read().split()[0]) / 1e9
    return times


def busiest_thread(before, after, inputs):
    (_, name), seconds = max(((key, spent - before.get(key, 0)) for key, spent in after.items()), key=lambda each: each[1])
    return {'name': name, 'inputs_per_processor_s': round(inputs / seconds)}


class Parties(contextlib.ExitStack):
    """`processes` has each party's process by its name."""

    def __init__(self, options, out):
        super().__init__()
        self.options = options
        self.answered = 0
        with contextlib.ExitStack() as stack:
            self.cluster = stack.enter_context(Cluster(Memif() if options.memif else Loopback(), out))
            # The replay needs the whole log.
            self.cluster.settings = {'durability': options.durability, 'snapshot-interval': 0, **PATIENT,
                                     'log-mtu': options.mtu, 'sequencer': {'enabled': True}}
            self.cluster.start_all()
            self.leader = self.cluster.leader()
            self.term = self.leader.counter(TERM)
            self.backup_dir = stack.enter_context(tempfile.TemporaryDirectory(prefix='backup-', dir=self.cluster.dir))
            followers = [member for member in self.cluster.members if member is not self.leader]
            self.processes = {'leader': self.leader.process,
                              **{f'follower {member.id}': member.process for member in followers}}
            self.start_peer(stack, 'replica', 'replica').await_line('live')
            if not options.five:
                self.start_backup(stack)
            self.gateway = self.start_peer(stack, 'gateway', 'gateway', '--length', options.length, '--open', options.open,
                                           '--spread', options.spread, '--reads', options.reads, stdin=subprocess.PIPE)
            self.push(stack.pop_all())

    def add(self, stack, party, process):
        stack.callback(process.finish)
        self.processes[party] = process
        return process

    def start_peer(self, stack, party, role, *args, **options):
        command = [PEER, role, '--members', self.cluster.ingress(), '--replica', party, *args]
        environment = {'AERON_MTU_LENGTH': str(self.options.mtu), **SEALING.environment('gateway')}
        return self.add(stack, party, Process(command, environment, **options))

    def start_backup(self, stack):
        """No driver runs in that directory, so the tool starts one of its own."""
        self.add(stack, 'backup', Process(
            [FULMAR, 'backup', 'run', self.backup_dir, '--members', self.cluster.ingress(), '--piece-interval', '0.5'],
            env={'FULMAR_DIR': os.path.join(self.cluster.driver_dirs, 'backup'), **SEALING.environment('reader')}))

    def spent(self):
        return {party: seconds_of(process) for party, process in self.processes.items()}

    def backed_up(self):
        return sum(file_sizes(self.backup_dir, 'log-*'))

    def flood(self, inputs):
        """Returns the seconds until all were answered, and the log's end. By then the backup has them too."""
        self.answered += inputs
        patience = 60 + inputs / 20_000
        begin = time.monotonic()
        self.gateway.send(f'{inputs}\n')
        self.gateway.await_line(f'answered {self.answered}\n', patience)
        took, end = time.monotonic() - begin, self.leader.counter(COMMIT)
        if backup := self.processes.get('backup'):
            await_that(lambda: self.backed_up() >= end - IDLE_LOG_MAX, 'the backup to have the log', patience, backup)
        return took, end

    def replay(self):
        """Returns the processor time that a new replica takes for the whole log, its start included."""
        replica = self.start_peer(self, 'replay', 'replica')
        replica.await_line('live', 60 + self.answered / 20_000)
        return seconds_of(replica)


def play(run):
    options = run.options
    with Parties(options, run.out) as parties:
        _, begin = parties.flood(options.warm_up)
        before = parties.spent()
        threads = {party: threads_of(process) for party, process in parties.processes.items()}
        load = MachineLoad()
        took, end = parties.flood(options.inputs)
        machine = MachineLoad().since(load, options.inputs)
        busiest = {party: busiest_thread(threads[party], threads_of(process), options.inputs)
                   for party, process in parties.processes.items()}
        seconds = {party: after - before[party] for party, after in parties.spent().items()}
        rates = {party: round(options.inputs / spent) for party, spent in seconds.items()}
        if not options.five:
            rates['replay'] = round(parties.answered / parties.replay())
        assert parties.leader.counter(TERM) == parties.term, 'the members have held an election: run it on a quieter machine'
    backup_pace = None if options.five else round((end - begin) / seconds['backup'] / 1e6)
    for party, rate in sorted(rates.items(), key=lambda each: each[1]):
        thread = busiest.get(party)
        run.say(f'{party:<11} {rate / 1e6:5.2f} M inputs in a second of its processor time' +
                (f', and {thread["inputs_per_processor_s"] / 1e6:5.2f} M for its busiest thread, {thread["name"]}'
                 if thread else ''))
    if backup_pace:
        run.say(f'the backup copies {backup_pace} MB in such a second')
    run.say(f'an input takes {(end - begin) / options.inputs:.0f} B of log, and {machine["trips"]} trips through the kernel')
    run.say(f'all together on {len(os.sched_getaffinity(0))} cores: {options.inputs / took / 1e6:.2f} M inputs a second')
    return {'test': 'parties', 'pass': True, 'device': 'memif' if options.memif else 'udp', 'durability': options.durability,
            'size': options.length, 'inputs': options.inputs, 'log_bytes': end - begin, 'inputs_per_processor_s': rates,
            'busiest_threads': busiest, **machine,
            'backup_mb_per_processor_s': backup_pace, 'inputs_per_s': round(options.inputs / took)}


def positive(text):
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


if __name__ == '__main__':
    arguments = lab.parser(__doc__)
    arguments.add_argument('--inputs', type=positive, default=4_000_000, help='that are measured (default: %(default)s)')
    arguments.add_argument('--warm-up', type=positive, default=1_500_000,
                           help='inputs before those, which touch the logs\' memory (default: %(default)s)')
    arguments.add_argument('--length', type=positive, default=64, help='bytes of an input or an answer (default: %(default)s)')
    arguments.add_argument('--spread', type=positive, default=0, help='each input is longer by up to so many bytes')
    arguments.add_argument('--reads', choices=['feed', 'inbox', 'calls'], default='feed',
                           help='of the gateway; calls is a Requester with one open request (default: %(default)s)')
    arguments.add_argument('--five', action='store_true', help='only the members, the gateway and the replica')
    arguments.add_argument('--open', type=positive, default=16_384, help='inputs that await their answers (default: %(default)s)')
    arguments.add_argument('--mtu', type=positive, default=1408, help='bytes of the longest frame (default: %(default)s)')
    arguments.add_argument('--durability', choices=['quorum', 'memory'], default='quorum', help='(default: %(default)s)')
    arguments.add_argument('--memif', action='store_true',
                           help='the members reach each other by memif; a feed has one address, so clients stay on sockets')
    lab.main(arguments, play)
