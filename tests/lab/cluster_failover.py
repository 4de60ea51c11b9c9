#!/usr/bin/env python3
"""Takes a cluster's leader away again and again while clients are at work: killed, stopped, cut off, heard by nobody,
hearing nobody. At the end nothing that was acknowledged is missing or there twice, the history is linearizable, and
all members have the same state. Before that, it counts the elections that stalls of 50 ms cause."""
import bisect
import json
import os
import random
import signal
import time

import lab
from harness import await_that
from harness.cluster import TERM, Cluster, now_ns
from harness.network import open_network

IN_FLIGHT = 4
# Answers that show that a client is served again, beyond what may have been on its way.
MORE_ANSWERS = 2 * IN_FLIGHT + 2
# A reply that was on its way may come this much after the fault: no silence that counts begins later.
STILL_ON_ITS_WAY_NS = 100_000_000
STALL_S = 0.05


class Faults:
    """How a leader is taken away, and how it comes back."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.network = cluster.network

    def kill(self, member):
        member.kill()
        return lambda: self.cluster.start(member)

    def stop(self, member):
        member.send_signal(signal.SIGSTOP)
        return lambda: member.send_signal(signal.SIGCONT)

    def cut(self, member):
        self.network.cut(member.host)
        return lambda: self.network.heal(member.host)

    def unheard(self, member):
        self.network.drop_sent(member.host)
        return lambda: self.network.heal(member.host)

    def deaf(self, member):
        self.network.drop_received(member.host)
        return lambda: self.network.heal(member.host)


def choose_kinds(wanted, network):
    """Those wanted, with commas between them; or all that the network allows."""
    there = ['kill', 'stop'] + (['cut', 'unheard', 'deaf'] if network.can_cut else [])
    chosen = wanted.split(',') if wanted else there
    assert set(chosen) <= set(there), f'--faults {wanted}: on this network there are {", ".join(there)}'
    return chosen


def draw_kinds(kinds, rounds, seed):
    """Each kind as often as the others, in an order of the seed."""
    draws = random.Random(seed)
    drawn = []
    while len(drawn) < rounds:
        drawn += draws.sample(sorted(kinds), len(kinds))
    return drawn[:rounds]


def silences(history, events):
    """For each fault and client, how long it had no answer: its longest silence that begins around the fault. ms"""
    answers = {}
    for operation in history:
        if operation['outcome'] == 'ok':
            answers.setdefault(operation['client'], []).append(operation['return_ns'])
    found = []
    for event in events:
        for times in answers.values():
            times.sort()
            at = max(bisect.bisect_left(times, event['t_ns']), 1)
            last = bisect.bisect_right(times, event['t_ns'] + STILL_ON_ITS_WAY_NS)
            gaps = [times[i] - times[i - 1] for i in range(at, min(last, len(times) - 1) + 1)]
            found.append((event['fault'], max(gaps, default=0) / 1e6))
    return found


class States:
    """What members said of their state: the same at the same position."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.lines = {member.id: [] for member in cluster.members}
        self.hashes = {}

    def look(self):
        """Returns the positions."""
        positions = []
        for member in self.cluster.members:
            status = member.status()
            position, state = status['position'], status['state_hash']
            self.lines[member.id].append({'position': position, 'state_hash': state, 'term': status['term'],
                                          't_ns': now_ns()})
            known = self.hashes.setdefault(position, state)
            assert known == state, f'member {member.id} has state {state} at {position}, another one has {known}'
            positions.append(position)
        return positions

    def await_equal(self):
        await_that(lambda: len(set(self.look())) == 1, 'all members at one position', 30)


def play_rounds(run, cluster, kinds, load, states):
    faults = Faults(cluster)
    events = []
    for number, kind in enumerate(draw_kinds(kinds, run.options.rounds, run.options.seed), 1):
        victim = cluster.leader()
        event = {'round': number, 'fault': kind, 'victim': victim.id, 't_ns': now_ns()}
        events.append(event)
        heal = getattr(faults, kind)(victim)
        load.await_answers(MORE_ANSWERS)
        event['healed_ns'] = now_ns()
        heal()
        cluster.await_caught_up(victim)
        states.look()
        run.say(f'round {number}: {kind} of member {victim.id}, served again within '
                f'{(event["healed_ns"] - event["t_ns"]) / 1e6:.0f} ms')
    return events


def count_elections_in_stalls(cluster, load, stalls):
    """Stops the leader so many times, each for less than the election timeout."""
    elections = 0
    for _ in range(stalls):
        leader = cluster.leader()
        term = leader.counter(TERM)
        leader.send_signal(signal.SIGSTOP)
        time.sleep(STALL_S)
        leader.send_signal(signal.SIGCONT)
        load.await_answers(MORE_ANSWERS)
        elections += cluster.leader().counter(TERM) != term
    return elections


def play(run):
    options = run.options
    network = open_network(options.local)
    kinds = choose_kinds(options.faults, network)
    with Cluster(network, run.out) as cluster:
        run.say('three members, each on a host of its own' if cluster.network.can_cut else
                'three members on loopback: they are killed and stopped, not cut off')
        cluster.start_all()
        history = os.path.join(cluster.dir, 'history.jsonl')
        load = cluster.load('--clients', options.clients, '--in-flight', IN_FLIGHT, '--rate', options.rate,
                            '--seed', options.seed, '--history', history)
        load.await_answers(MORE_ANSWERS)
        states = States(cluster)
        try:
            needless = count_elections_in_stalls(cluster, load, options.rounds)
            events = play_rounds(run, cluster, kinds, load, states)
            judged = load.result()
            states.await_equal()
        finally:
            for member, lines in states.lines.items():
                run.write(f'members/{member}.jsonl', lines)
        with open(history) as file:
            operations = [json.loads(line) for line in file]
    run.write('events.jsonl', events)
    run.write('acked.jsonl', [operation for operation in operations
                              if operation['outcome'] == 'ok' and operation['op'] != 'get'])
    found = silences(operations, events)
    result = {'test': 'failover', 'pass': judged['pass'], 'rounds': len(events), 'seed': options.seed,
              'network': 'namespaces' if cluster.network.can_cut else 'loopback',
              'operations': judged['operations'], 'lost': judged['lost'], 'repeated': judged['repeated'],
              'linearizable': judged['linearizable'], 'sessions': judged['sessions'], 'unknown': judged['unknown'],
              'elections_in_stalls': needless, 'failover_ms': lab.quantiles([ms for _, ms in found])}
    result['failover_ms_of'] = {kind: lab.quantiles([ms for fault, ms in found if fault == kind])
                                for kind in sorted({fault for fault, _ in found})}
    if judged['violation']:
        result['why'] = judged['violation']
    return result


if __name__ == '__main__':
    arguments = lab.parser(__doc__, rounds=30, has_local=True)
    arguments.add_argument('--clients', type=int, default=4)
    arguments.add_argument('--rate', type=int, default=2000, help='operations a second, of all clients')
    arguments.add_argument('--faults', help='only these: kill,stop,cut,unheard,deaf')
    lab.main(arguments, play)
