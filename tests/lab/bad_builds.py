#!/usr/bin/env python3
"""Faulty builds of an application are deployed in turn, under load and after a purge. A supervisor restarts replicas each second.
An operator pastes the remedy that the status prints, or starts the corrected build when it says so. The status must name each
cause in time, and the service must come back. Every request is answered, refused or skipped once, as a model predicts. A second
application answers throughout."""
import contextlib
import dataclasses
import re
import time
import typing

import lab
from bad_builds_audit import audit
from bad_builds_operator import Operator
from bad_builds_site import Site
from harness import await_that, json_lines, limit
from harness.book_rig import Gateway

# All of these are seconds.
NAMED_WITHIN = 10
BACK_WITHIN = 60
CALM = 1.5  # The service is back when it has answered without a trouble for so long.
LOOK_INTERVAL = 0.3
OTHER_WAIT_MAX = 5  # It includes an election.
HANG_TIMEOUT = 5
FIRST_COMPARISON = 45  # A new replica tells its state hash in its third period (lib/sequencer/application/state_hashes.h).
CHECK_TIMEOUT = 2


# A build is installed in one of these ways.

def replace(site, build):
    site.deploy(build.replicas, *build.flags, bug=build.bug)
    site.await_live(build.replicas)


def stand_by(site, build):
    site.deploy('xy', '--await-switch', version=2, bug=build.bug)
    site.await_output('xy', 'waits for `fulmar sequencer switch')


def hand_over(site, build):
    stand_by(site, build)
    switch(site, build)
    site.await_live('xy')


def switch_in_place(site, build):
    site.deploy('ab', version=2, oldest=1, bug=build.bug)
    site.await_live('ab')
    switch(site, build)


# One of these then sets off its bug, and returns the index of the bad message if there is one.

def odd(site, _):
    return site.desk.index(site.desk.post(1, 'odd', 2) - 1)


def three_odd(site, _):
    return site.desk.index(site.desk.post('odd', 'odd', 'odd') - 2)


def timer(site, _):
    site.desk.post('timer')


def odd_gateway(site, _):
    site.stack.enter_context(Gateway(site.place, 'odd')).await_line('open')


def snapshot(site, _):
    done = site.tool('sequencer', 'snapshot', 'book')
    assert done.returncode != 0, f'a faulty snapshot counts: {done.output()}'


def start(site, build):
    site.deploy(build.replicas, bug=build.bug)


def switch(site, _):
    site.do('sequencer', 'switch', 'book', '--to', 2)


@dataclasses.dataclass
class Build:
    bug: str  # as tests/system/own_bugs/book.cc names it
    cause: str  # a pattern for the trouble's text
    way_out: str  # a pattern for the operator's actions and their output, which shows that the round has tested what it should
    trigger: typing.Callable = odd
    install: typing.Callable = replace
    timeout: float = 0  # the one that defines the trouble
    replicas: str = 'ab'
    flags: tuple = ()
    kills_leader: bool = False  # as soon as it has named the cause


THROWS = r'throws at index {index} in on_message \(bad request\)'
DIES = 'dies at index {index} in on_message'
BUILDS = {
    'throws': Build('throws', THROWS, '(skip.*){3}', three_odd),
    'aborts': Build('aborts', DIES, 'continue.*skip', kills_leader=True),
    'one-replica': Build('segfaults', DIES, 'continue', replicas='a'),
    'hangs': Build('hangs', 'at index {index} in on_message.*kill -9', 'kill -9.*skip', timeout=HANG_TIMEOUT),
    'timer': Build('segfaults-timer', 'dies at index {index} in on_timer for timer 7', 'skip', timer),
    'source': Build('throws-source', r'in on_source \(bad request\)', 'corrected build', odd_gateway),
    'load': Build('aborts-load', 'dies in load_snapshot', 'corrected build', start, install=None),
    'forgets': Build('forgets', 'forgets a part of the state', 'corrected build', snapshot),
    'take': Build('throws-take', 'take_snapshot threw: bad request', 'corrected build', snapshot),
    'check-hangs': Build('hangs-check', 'hung for', 'corrected build', snapshot, timeout=CHECK_TIMEOUT,
                         flags=('--check-timeout', CHECK_TIMEOUT)),
    'clock': Build('clock', 'replicas disagree', 'continue.*corrected build', replicas='abc'),
    'drifts': Build('drifts', 'has diverged|replicas disagree', 'corrected build', timeout=FIRST_COMPARISON),
    'going-back': Build('throws-always', THROWS, 'switch book --to 1.*undoing', switch, stand_by),
    'parked-switch': Build('throws', THROWS, 'switch book --to 1.*hand-over', install=hand_over),
    'in-place': Build('throws-v2', THROWS, 'switch book --to 1.*in place', install=switch_in_place),
}


def watch(site, say, is_over):
    """Shows the status to is_over() until that returns true."""
    deadline, before = time.monotonic() + limit(BACK_WITHIN), []
    while True:
        status = site.status()
        texts = [trouble['text'] for trouble in status['troubles']]
        for text in texts:
            if text not in before:
                say(f'    status: {text}')
        before = texts
        if is_over(status):
            return
        assert time.monotonic() < deadline, f'after {limit(BACK_WITHIN):.0f} s the status says {texts}'
        time.sleep(LOOK_INTERVAL)


def repair(site, say):
    """Lets an operator work until the service is back, and returns the actions."""
    operator = Operator(site, say)
    troubled_at, sent = time.monotonic(), len(site.desk.requests)

    def is_back(status):
        nonlocal troubled_at, sent
        operator.look(status)
        if status['troubles'] or not all('live at' in unit.process.stdout or 'waits for `fulmar' in unit.process.stderr
                                         for unit in site.units.values()):
            troubled_at, sent = time.monotonic(), len(site.desk.requests)
        return site.desk.answered > sent and time.monotonic() > troubled_at + limit(CALM)
    watch(site, say, is_back)
    return operator.actions


def play_build(site, say, build):
    if build.install:
        build.install(site, build)
    site.await_service()
    began = time.monotonic()
    cause = build.cause.format(index=build.trigger(site, build) or r'\d+')
    watch(site, say, lambda told: any(each['subject'] == 'book' and re.search(cause, each['text']) for each in told['troubles']))
    named = time.monotonic() - began
    assert named <= build.timeout + limit(NAMED_WITHIN), f'the status has named the cause only after {named:.1f} s'
    if build.kills_leader:
        leader = site.cluster.leader()
        leader.kill()
        site.cluster.leader()
        site.cluster.start(leader)
    actions = repair(site, say)
    assert re.search(build.way_out, str(actions)), f'the way out was not {build.way_out!r}, but {actions}'
    return {'timeout_s': build.timeout, 'named_after_s': round(named, 1), 'back_after_s': round(time.monotonic() - began, 1),
            'operator': [remedy for remedy, _ in actions]}


def return_to_sound_build(site, build):
    """It must start without an operator. Its snapshots keep the next faulty build from meeting this round's bad messages."""
    if build.install is switch_in_place:  # A build of one version cannot replay the other version's part of the log.
        site.do('sequencer', 'snapshot', 'book')
    site.remove('cxy')
    site.deploy('ab')
    site.await_live('ab')
    site.await_service()
    site.do('sequencer', 'snapshot', 'book')
    watch(site, lambda _: None, lambda status: not status['troubles'])


def close_books(site, rounds):
    site.end_load()
    for desk in site.desks:
        desk.ask('state')
        desk.listen()
    end = site.status()['index']
    await_that(lambda: f'{{"index":{end},' in site.export.stdout, 'the end of the export', 30, site.export)
    events = json_lines(site.export.stdout)
    skips = [int(remedy.split()[-1]) for each in rounds.values() for remedy in each['operator'] if ' skip ' in remedy]
    book, other = audit(site.desk, events, skips), audit(site.other_desk, events, [])
    other['longest_wait_s'] = round(site.other_desk.longest_wait, 1)
    assert other['refused'] == 0 and other['longest_wait_s'] <= limit(OTHER_WAIT_MAX), f'the other gateway has suffered: {other}'
    return {'book': book, 'other': other}


def play(run_):
    with contextlib.ExitStack() as stack:
        site = Site(stack, run_.out)
        stack.callback(lambda: run_.write('export.jsonl', json_lines(site.export.stdout)))
        stack.callback(run_.write, 'replicas.jsonl', (
            {'args': each.args, 'status': each.poll(), 'stdout': each.stdout, 'stderr': each.stderr} for each in site.replicas))
        site.purge()
        rounds = {}
        for name, build in BUILDS.items():
            if name in (run_.options.only or BUILDS):
                run_.say(f'build {name}')
                try:
                    rounds[name] = play_build(site, run_.say, build)
                    return_to_sound_build(site, build)
                except AssertionError as error:
                    error.args = (f'build {name}: {error}',)
                    raise
        return {'test': 'bad-builds', 'pass': True, **close_books(site, rounds), 'restarts': site.restarts, 'builds': rounds}


if __name__ == '__main__':
    arguments = lab.parser(__doc__)
    arguments.add_argument('--only', action='append', choices=BUILDS, metavar='NAME',
                           help='deploy only this build; you may repeat it: %(choices)s')
    lab.main(arguments, play)
