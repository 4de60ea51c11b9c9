#!/usr/bin/env python3
"""Moves a cluster under load from members 0 to 2, by way of five voters, to members 3 to 5. In each step one member is killed and
started again with its configuration unchanged. Clients, gateways, replicas, an observer and a backup know only the first
members."""
import contextlib
import json
import random
import shutil
import tempfile
import time

import lab
from harness import FULMAR, Process, await_that, run
from harness.cluster import PATIENT, Cluster
from harness.network import Loopback
from sequencer_powercut import Readers, judge

STEPS = (('add', 3), ('promote', 3), ('add', 4), ('promote', 4), ('demote', 0), ('remove', 0),
         ('add', 5), ('promote', 5), ('remove', 1), ('remove', 2))
KILLS_IF_SHORT = (('promote', 4), ('remove', 2))
VOTE_AFTER = {'add': False, 'promote': True, 'demote': False, 'remove': None}
SETTINGS = {'sequencer': {'enabled': True}, 'idle': 'sleep', 'log-term-length': '1m', 'segment-length': '1m',
            **PATIENT, 'heartbeat-interval': '50ms'}


class Move:
    def __init__(self, cluster, draws):
        self.cluster, self.draws = cluster, draws
        self.kills = self.leaders_killed = self.most_voters = 0

    def command(self, *words, at=None):
        return [FULMAR, *words, '--dir', (at or self.cluster.leader()).driver_dir]

    def votes(self):
        """Returns each member's vote in the leader's membership, or nothing during an election."""
        status = self.cluster.leader().status()
        return status['serving'] and {member['id']: member['voter'] for member in status['members']}

    def refuse(self, member, timeout, words):
        leader = self.cluster.leader(besides=member)
        answer = run(self.command('cluster', 'add', member.id, member.address, '--timeout', timeout, at=leader), 60)
        assert answer.returncode == 1 and words in answer.stderr, answer.output()

    def refuse_misfits(self, member):
        """The member does not run at first, and then has the directory of a cluster of its own."""
        self.refuse(member, 0.5, f'does not answer at {member.address}')
        self.cluster.start(member, members={member.id: member.address})
        await_that(lambda: member.status()['serving'], 'a cluster of one', 30, member.process)
        member.kill()
        self.cluster.start(member)
        self.refuse(member, 30, 'another cluster')
        member.kill()
        shutil.rmtree(member.dir)

    def kill_during(self, words):
        leader = self.cluster.leader()
        victim = self.draws.choice([leader, *self.cluster.members])
        command = Process(self.command(*words, at=leader))
        time.sleep(self.draws.uniform(0, 0.1))  # The moment of the fault is drawn.
        victim.kill()
        self.cluster.start_unchanged(victim)
        command.finish()
        self.kills += 1
        self.leaders_killed += victim is leader

    def step(self, verb, number, has_kill):
        if verb == 'add':
            member = self.cluster.new_member(number)
            if number == 3:
                self.refuse_misfits(member)
            self.cluster.start(member)
        member = next(each for each in self.cluster.members if each.id == number)
        words = ['cluster', verb, number, *([member.address] if verb == 'add' else [])]
        if has_kill:
            self.kill_during(words)

        def is_done():
            run(self.command(*words, at=self.draws.choice([each for each in self.cluster.members if each is not member])), 60)
            votes = self.votes()
            return votes and votes.get(number) is VOTE_AFTER[verb] and votes
        self.most_voters = max(self.most_voters, sum(await_that(is_done, f'{verb} {number}', 30).values()))
        if verb == 'remove':
            assert member.process.stop(30) == 0, member.output()
            self.cluster.members.remove(member)
        await_that(lambda: all(each.status()['ready'] for each in self.cluster.members), 'every member to be ready', 30)

    def check_end(self, backup, standby, readers):
        """Makes the programs do what they have not done since the first members left."""
        end = self.cluster.leader().status()['commit']
        await_that(lambda: any(each['position'] >= end for each in self.cluster.leader().status()['backups']),
                   'the backup', 30, backup)
        for words in (('snapshot', 'counter'), ('promote', 'counter', 'spare')):
            await_that(lambda: run(self.command('sequencer', *words), 60).returncode == 0, f'`sequencer {words[0]}`', 30, standby)
        for replica in readers.replicas.values():
            assert replica.stop(30) == 0, replica.output()
        readers.await_answers()
        for member in self.cluster.members:
            assert not member.status()['differences'], json.dumps(member.status())


def play(run_):
    with contextlib.ExitStack() as stack:
        directory = run_.out or stack.enter_context(tempfile.TemporaryDirectory(prefix='fulmar-members-'))
        cluster = stack.enter_context(Cluster(Loopback(), run_.out, settings=SETTINGS))
        cluster.start_all()
        cluster.leader()
        readers = stack.enter_context(contextlib.closing(Readers(cluster, directory, 8)))
        standby = readers.peer('count', 'spare', '--replica', 'spare', '--standby')
        backup = Process([FULMAR, 'backup', 'run', f'{directory}/backup', '--piece-interval', 0.5, *readers.client])
        for process in (standby, backup):
            stack.callback(process.finish)
        load = cluster.load('--clients', 2, '--in-flight', 4, '--rate', 1000)
        load.await_answers(20)
        move = Move(cluster, random.Random(run_.options.seed))
        for step in STEPS:
            run_.say(f'{step[0]} {step[1]}')
            move.step(*step, not run_.options.short or step in KILLS_IF_SHORT)
            load.await_answers(20)
            readers.await_answers()
        run_.say('a backup, a snapshot and a standby on the last members')
        move.check_end(backup, standby, readers)
        votes, history, wrong = await_that(move.votes, 'a leader', 30), load.result(), readers.finish_gateways()
        assert readers.observer.poll() is None, readers.observer.output()
        readers.client[-1] = cluster.ingress()
        order = judge(readers)
    passes = history['pass'] and not wrong and not order.why and votes == {3: True, 4: True, 5: True} and move.most_voters == 5
    return {'test': 'members', 'pass': passes, 'seed': run_.options.seed, 'members': sorted(votes),
            'most_voters': move.most_voters, 'kills': move.kills, 'leaders_killed': move.leaders_killed,
            'linearizable': history['pass'], 'answered': history['answered'],
            'order': len(order.order), 'lost': len(order.lost), 'wrong': wrong, 'seconds': round(time.monotonic() - run_.begin)}


if __name__ == '__main__':
    arguments = lab.parser(__doc__)
    arguments.add_argument('--seed', type=int, default=1, help='of the kills')
    arguments.add_argument('--short', action='store_true', help='a kill in only two of the steps')
    lab.main(arguments, play)
