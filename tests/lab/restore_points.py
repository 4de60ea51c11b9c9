#!/usr/bin/env python3
"""An application records its state hash at every index, while its members purge their log and a backup follows them. The
backup is then restored to drawn indexes, half of them inside a batch. Each time, a new replica must have the recorded hash
at that index, the order must be the same up to there, and every message must have exactly one answer."""
import contextlib
import json
import os
import random
import tempfile

import lab
from harness import FULMAR, Driver, Process, await_that, json_lines, run
from harness.cluster import PATIENT, Cluster
from harness.network import Loopback
from harness.sealing import SEALING

PEER = os.environ.get('RESTORE_PEER', 'build/tests/lab/restore_peer')
SETTINGS = {'services': [], 'log-term-length': '256k', 'segment-length': '256k', 'idle': 'sleep',
            **PATIENT, 'heartbeat-interval': '50ms'}

Event = dict[str, int | str]


def fulmar(*args: object) -> str:
    command = run([FULMAR, *args], 120)
    assert command.returncode == 0, f'{args}: {command.output()[-2000:]}'
    return str(command.stdout)


class Site:
    """A cluster with a driver for its clients. It ends with everything that it has started."""

    def __init__(self, stack: contextlib.ExitStack, driver: Driver, members: int, log_max: str = '1g'):
        self.stack = stack
        settings = {**SETTINGS, 'sequencer': {'enabled': True, 'log-max': log_max}}
        self.cluster = stack.enter_context(Cluster(Loopback(), members=members, settings=settings))
        self.where = ['--dir', driver.dir, '--members', self.cluster.ingress()]
        self.record = f'{self.cluster.dir}/record'

    def start(self, *args: object) -> Process:
        process = Process([*args, *self.where])
        self.stack.callback(process.finish)
        return process

    def start_members(self) -> None:
        self.cluster.start_all()
        self.cluster.leader()

    def start_replica(self) -> None:
        self.start(PEER, 'record', self.record, '--replica', 'a').await_line('live at index', 60)

    def send(self, draws: random.Random, count: int) -> None:
        """Most messages share a batch with others, and some are longer than a frame."""
        path = f'{self.cluster.dir}/messages'
        with open(path, 'w', encoding='ascii') as file:
            file.writelines(draws.randbytes(draws.choice([1, 8, 30, 200, 200, 3000])).hex() + '\n' for _ in range(count))
        sender = self.start(PEER, 'send', '--file', path)
        assert sender.wait(60) == 0, sender.output()

    def order(self, *args: object) -> list[Event]:
        return list(json_lines(fulmar('sequencer', 'log', '--json', '--end', *self.where, *args)))

    def await_answers(self, *args: object) -> list[Event]:
        """Returns the order, once its last input is answered."""
        def look() -> list[Event] | None:
            order = self.order(*args)
            return order if inputs_of(order)[-1] in {event.get('cause') for event in order} else None
        return list(await_that(look, 'an answer to the last message', 60))

    def hashes(self) -> dict[int, int]:
        with open(self.record, encoding='ascii') as file:
            return {int(line.split()[0]): int(line.split()[1]) for line in file if line.endswith('\n')}


def inputs_of(order: list[Event]) -> list[int]:
    return [int(event['index']) for event in order if event['event'] == 'message' and event['from'] == 'sender']


def live_a_life(site: Site, backup: str, draws: random.Random) -> list[Event]:
    """Returns the whole order, as the backup has it."""
    site.start_members()
    site.start(FULMAR, 'backup', 'run', backup, '--piece-interval', 0.2)
    site.start_replica()
    leader = site.cluster.leader()
    await_that(lambda: leader.status()['backups'], "the backup's claim", 30)
    for _ in range(20):
        site.send(draws, 1500)
        if leader.status()['log_begin'] > 0:
            break
    assert leader.status()['log_begin'] > 0, 'the member has never purged its log'
    site.send(draws, 700)
    last = site.await_answers('--from', max(site.hashes()))[-1]['index']
    read = [FULMAR, 'sequencer', 'log', '--backup-dir', backup, '--json']
    await_that(lambda: run([*read, '--from', last, '--to', last]).returncode == 0, f'index {last} in the backup', 60)
    return list(json_lines(fulmar(*read[1:], '--to', last)))


def draw_indexes(order: list[Event], draws: random.Random, count: int) -> list[int]:
    """The messages of a batch are one nanosecond apart. The first index is among the last, so it follows the purge."""
    first_input = inputs_of(order)[0]
    within = [int(event['index']) for event, after in zip(order, order[1:])
              if event['event'] == after['event'] == 'message' and after['time_ns'] == int(event['time_ns']) + 1]
    others = sorted(set(range(first_input, len(order) + 1)) - set(within))
    return [draws.choice(within[-100:]), *(draws.choice(within if number % 2 == 0 else others) for number in range(1, count))]


def check_restore(site: Site, backup: str, index: int, order: list[Event], hashes: dict[int, int]) -> dict[str, bool]:
    members = [word for member in site.cluster.members for word in ('--member', f'{member.id}={member.dir}')]
    restored = json.loads(fulmar('backup', 'restore', backup, '--to', index, '--json', *members))
    assert restored['cut']['index'] == index and not restored['warnings'], restored
    site.start_members()
    site.start_replica()
    site.send(random.Random(index), 5)
    begin = restored['begin']['index']
    now = site.await_answers('--from', begin + 1)

    own = site.hashes()
    last_change = max(at for at in hashes if at <= index)
    assert own.get(last_change) == hashes[last_change], f'the state after index {index} differs'
    assert all(hashes.get(at) == own[at] for at in own if at <= index), f'a state before index {index} differs'
    # A note depends on where the export begins.
    kept, original = ([{**event, 'note': ''} for event in part] for part in (now[:index - begin], order[begin:index]))
    assert kept == original, f'the order up to index {index} differs'
    assert restored['history'] in str(now[index - begin].get('note')), now[index - begin]
    assert len([at for at in inputs_of(now) if at > index]) == 5, f'messages after index {index} have survived'
    answers = [(int(event['cause']), event['hex']) for event in now if event.get('from') == 'recorder' and 'hex' in event]
    assert [cause for cause, _ in answers if cause > begin] == inputs_of(now), 'a message has not exactly one answer'
    assert all(text == hashes[cause].to_bytes(8, 'little').hex() for cause, text in answers if cause <= index)
    return {'within_batch': restored['is_within_batch'], 'from_snapshot': bool(restored['snapshots']), 'after_purge': begin > 0}


def play(run_: lab.Run) -> dict[str, object]:
    draws = random.Random(run_.options.seed)
    with contextlib.ExitStack() as stack:
        backup = stack.enter_context(tempfile.TemporaryDirectory(dir=run_.out)) + '/backup'
        driver = SEALING.driver('gateway', stack.enter_context(tempfile.TemporaryDirectory(dir='/dev/shm')) + '/driver',
                                '--term-buffer-sparse-file', 'true')
        stack.callback(driver.finish)
        with contextlib.ExitStack() as first:
            site = Site(first, driver, 1, log_max='2m')
            order = live_a_life(site, backup, draws)
            hashes = site.hashes()
        run_.say(f'the backup has {len(order)} indexes')
        kinds = []
        for number, index in enumerate(draw_indexes(order, draws, run_.options.rounds)):
            with contextlib.ExitStack() as later:
                kinds.append(check_restore(Site(later, driver, 3 if number % 5 == 1 else 1), backup, index, order, hashes))
            run_.say(f'index {index} is restored: {kinds[-1]}')
    counts = {kind: sum(each[kind] for each in kinds) for kind in kinds[0]}
    return {'test': 'restore-points', 'pass': all(counts.values()), 'indexes': len(order), 'restores': len(kinds), **counts}


if __name__ == '__main__':
    lab.main(lab.parser(__doc__, rounds=20), play)
