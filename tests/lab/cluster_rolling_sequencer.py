"""The second half of `scripts/lab rolling`: the release's matching engine and gateway keep working while a sequencer's members
move to this build, back to the release, to this build again, and to the newest level. They also read the entries
of a new member. The Requesters of both builds take the same steps."""
import json
import struct
import subprocess
import tempfile

from harness import FULMAR, FULMARD, SLOW, Process, await_that, limit, run
from harness.cluster import NODE, Cluster, Member
from harness.network import Loopback

SETTINGS = {'services': [], 'log-term-length': '256k', 'segment-length': '256k',
            'snapshot-interval': '256k', 'sequencer': {'enabled': True, 'retention': '1s', 'log-max': '8m'}}
# The exchange's CancelOrder for order 0, which the engine rejects. Its bytes are a line of ASCII.
CANCEL = struct.pack('<4HQ', 8, 2, 92, 1, 0).decode('ascii') + '\n'


class OldPrograms:
    """The release's engines and gateways, on a media driver of their own."""

    def __init__(self, programs: dict[str, str], cluster: Cluster, directory: str) -> None:
        self.programs = programs
        self.cluster = cluster
        self.directory = directory
        self.processes = [Process([FULMARD, '--dir', f'{directory}/driver'])]
        self.processes[0].await_line('ready')
        self.requesters: list[Process] = []

    def start(self, program: str, *args: object) -> Process:
        self.processes.append(Process([self.programs[program], '--dir', f'{self.directory}/driver', '--members',
                                       self.cluster.ingress(), *map(str, args)]))
        return self.processes[-1]

    def start_engine(self, name: str, *args: object) -> Process:
        engine = self.start('exchange_engine', '--replica', name, '--snapshots', f'{self.directory}/{name}',
                            '--snapshot-interval', 1, *args)
        engine.await_line('live at index', 60)
        return engine

    def add_requesters(self, *tools: str) -> None:
        """Starts `fulmar send` of these builds. They share one name, and stay until the end."""
        for tool in tools:
            self.processes.append(Process([tool, 'send', '--to', 'engine', '--json', '--timeout', round(limit(60)), '--dir',
                                           f'{self.directory}/driver', '--members', self.cluster.ingress()],
                                          stdin=subprocess.PIPE))
            self.requesters.append(self.processes[-1])
        self.check_requesters()

    def check_requesters(self) -> None:
        for each in self.requesters:
            before = each.stdout.count('"answered"')
            each.send(CANCEL)
            await_that(lambda each=each, before=before: each.stdout.count('"answered"') > before, 'an answer', 60, each)

    def check_orders(self) -> None:
        """Each Requester gets an answer, and a new gateway gets exactly one answer to each of its orders."""
        self.check_requesters()
        gateway = self.start('exchange_load', '--name', 'check', '--count', 200, '--rate', 2000, '--patience', round(limit(30)))
        assert gateway.wait(60) == 0, f'a gateway of the release: {gateway.output()}'

    def close(self) -> None:
        for process in reversed(self.processes):
            process.finish()


def found_at_level(cluster: Cluster, level: int) -> None:
    """Later starts have no `level`, as the changelog asks."""
    cluster.start_all(level=level)
    cluster.leader()


def roll(cluster: Cluster, program: str) -> None:
    leader = cluster.leader()
    for member in sorted(cluster.members, key=lambda member: member is leader):
        assert member.process.stop(30 * SLOW) == 0, member.output()
        member.program = program
        cluster.start(member)
        cluster.await_caught_up(member)
        await_that(lambda member=member: member.status()['ready'], f'member {member.id} is ready', 30)


def is_at_newest_level(member: Member) -> bool:
    status = member.status()
    return status['level'] == status['newest_level']


def raise_level(cluster: Cluster) -> None:
    """Waits until every member has applied the entry."""
    await_that(lambda: not cluster.leader().status()['upgrade_waits_for'], 'all members have reported', 30)
    raised = run([FULMAR, 'cluster', 'upgrade', '--dir', cluster.members[0].driver_dir])
    assert raised.returncode == 0, raised.output()
    await_that(lambda: all(map(is_at_newest_level, cluster.members)), 'the newest level', 30)


def order(cluster: Cluster, *words: object) -> Process:
    return run([FULMAR, *words, '--dir', cluster.leader().driver_dir], 60)


def change_members(cluster: Cluster, old: OldPrograms) -> None:
    """A fourth member comes, votes and leaves."""
    member = cluster.new_member(3)
    cluster.start(member)
    for words in (('add', 3, member.address), ('promote', 3), ('remove', 3)):
        done = order(cluster, 'cluster', *words, '--timeout', 30)
        assert done.returncode == 0, done.output()
        old.check_orders()
    assert member.process.stop(30) == 0, member.output()
    cluster.members.remove(member)


def check_tool(old: OldPrograms) -> None:
    """The release's tool shows the status, and backs up and exports a log that has entries of a higher one."""
    def tool(*words: object, noun: str = 'sequencer') -> str:
        done = run([old.programs['fulmar'], noun, *words, '--dir', f'{old.directory}/driver',
                    '--members', old.cluster.ingress()], 60)
        assert done.returncode == 0, done.output()
        return done.stdout
    old.start_engine('a')
    for words in (('sequencer', 'snapshot', 'engine'), ('cluster', 'snapshot')):
        taken = order(old.cluster, *words)
        assert taken.returncode == 0, taken.output()
    tool('run', f'{old.directory}/backup', '--once', '--name', 'old', noun='backup')
    verified = run([FULMAR, 'backup', 'verify', f'{old.directory}/backup'], 60)
    assert verified.returncode == 0, verified.output()
    index = json.loads(tool('status', '--json'))['index']
    halted = order(old.cluster, 'sequencer', 'halt', 'engine')
    assert halted.returncode == 0, halted.output()
    assert 'halted' in tool('log', '--from', index, '--end'), 'the export ends at the record of a command'


def play_steps(say, programs: dict[str, str], cluster: Cluster, old: OldPrograms, level: int) -> dict[str, int]:
    engines = [old.start_engine(name) for name in 'ab']
    filling = old.start('exchange_load', '--name', 'filling', '--rate', 5000, '--count', 10**9)
    await_that(lambda: all(member.status()['log_begin'] > 0 for member in cluster.members), 'a purge by the release', 90, filling)
    filling.stop(60)
    steady = old.start('exchange_load', '--name', 'steady', '--rate', 200, '--count', 10**9, '--patience', round(limit(60)))
    old.add_requesters(programs['fulmar'], *[FULMAR] * (level >= 5))  # This build's waits for an upgrade of an older log.
    for program in (NODE, programs['fulmar-node'], NODE):
        roll(cluster, program)
        old.check_orders()
        say(f"the release's engines and gateways work with {program}")
    raise_level(cluster)
    old.add_requesters(programs['fulmar'], FULMAR)
    old.check_orders()
    # From its own snapshot, by a replay across the entry that raised the level.
    engines[1].kill()
    engines[1] = old.start_engine('b')
    assert engines[0].stop(30) == 0, engines[0].output()
    old.check_orders()
    say("the release's engines and gateways work at the newest level")
    change_members(cluster, old)
    say('they work while a member comes and goes')
    assert steady.poll() is None, f'a gateway of the release has ended: {steady.output()}'
    steady.stop(60)
    assert engines[1].stop(30) == 0, engines[1].output()
    check_tool(old)
    result = json.loads(steady.stdout[steady.stdout.index('{'):])
    return {key: result[key] for key in ('duplicated', 'contradictions')}


def play_sequencer(say, programs: dict[str, str], level: int) -> dict[str, int]:
    """Returns the faults that a gateway has counted which ran all the while."""
    with tempfile.TemporaryDirectory(prefix='fulmar-rolling-') as directory, Cluster(Loopback(), settings=SETTINGS) as cluster:
        for member in cluster.members:
            member.program = programs['fulmar-node']
        found_at_level(cluster, level)
        old = OldPrograms(programs, cluster, directory)
        try:
            return play_steps(say, programs, cluster, old, level)
        finally:
            old.close()
