"""A stock cluster's state and its Authenticator move to our members."""
import json
import os
import pathlib
import tarfile
import types

from archives import SETTINGS
from bench import ARGUMENTS, await_that, need
from cluster import ENDPOINTS, INGRESS
from harness import FULMAR, Process, run
from harness.container_rig import ContainerCluster, said
from multi import ARCHIVE_FLAGS, java_program

SMALL_FILES = {'aeron.archive.segment.file.length': '64k', 'aeron.term.buffer.length': '64k',
               'aeron.cluster.log.channel': 'aeron:udp?term-length=64k', 'aeron.cluster.leader.heartbeat.timeout': '8s',
               'aeron.cluster.snapshot.channel': 'aeron:ipc?term-length=64k'}


def on_our_members(program, **settings):
    return ContainerCluster(lambda role, directory, *words: program(types.SimpleNamespace(dir=directory), role, *words),
                            **{'election-timeout': '1s', **settings})


def shut_down_stock_cluster(bench):
    """Ends it in the middle of traffic, after an earlier snapshot. Returns its leader, and the service's last state."""
    program = java_program(bench, 'Tally', {**SETTINGS, **SMALL_FILES})
    members = [bench.started(Process(program(types.SimpleNamespace(dir=f'{bench.scratch}/driver-{member}'),
                                             'member', member, INGRESS, bench.scratch))) for member in ENDPOINTS]
    caller = bench.started(Process(program(bench.fulmard('--port', 'udp'), 'caller', INGRESS)))

    def tool(member, verb):
        return run(['java', *ARCHIVE_FLAGS, '-cp', ARGUMENTS.java, 'io.aeron.cluster.ClusterTool',
                    f'{bench.scratch}/cluster-{member}', verb], 60)
    await_that(lambda: said(caller).get('answered', 0) > 20, 'answers', 90, caller)
    for member in members:  # One that has not joined would miss the shutdown.
        await_that(lambda: '"sessions":1' in member.stdout, 'all members', 90, member)
    leader = next(member for member in ENDPOINTS if tool(member, 'is-leader').returncode == 0)
    need((done := tool(leader, 'snapshot')).returncode == 0, done.output())
    running = import_member(bench, leader)
    need(running.returncode == 1 and 'is running' in running.stderr, running.output())
    need((done := tool(leader, 'shutdown')).returncode == 0, done.output())
    for member in members:
        await_that(lambda: 'terminated' in member.stderr, 'the shutdown', 60, member)
    caller.kill()
    follower = next(member for member in ENDPOINTS if member != leader)
    await_that(lambda: f'the directories of member {leader}' in import_member(bench, follower).stderr, "a follower's refusal", 30)
    await_that(lambda: import_member(bench, leader, '--witness', f'{bench.scratch}/cluster-{follower}').returncode == 0,
               'the import', 30)
    return leader, json.loads(members[leader].stdout.splitlines()[-1])


def import_member(bench, member, *more):
    return run([FULMAR, 'cluster', 'import', '--cluster-dir', f'{bench.scratch}/cluster-{member}', '--archive-dir',
                f'{bench.scratch}/archive-{member}', '--dir', f'{bench.scratch}/imported', '--log-term-length', '128k',
                '--member-count', 3, *more])


def write_sample(bench, leader, state, path):
    need(leader == 0 and 'has noted no shutdown' not in import_member(bench, leader).stderr,
         'the sample needs member 0 as a leader that has noted the shutdown: run it again')
    pathlib.Path(bench.scratch, 'state.json').write_text(json.dumps(state))
    with tarfile.open(path, 'w:xz') as sample:
        for name, source in ('cluster', f'cluster-{leader}'), ('archive', f'archive-{leader}'), ('state.json', 'state.json'):
            sample.add(f'{bench.scratch}/{source}', name)


def check_import(bench, figures):
    leader, old = shut_down_stock_cluster(bench)
    figures['at the shutdown'] = old
    need(old['timers'] > 0, 'no timer was pending')
    if path := os.environ.get('WRITE_SAMPLE'):
        write_sample(bench, leader, old, path)
    with on_our_members(java_program(bench, 'Tally'), **{'segment-length': '64m'}) as cluster:
        cluster.restore_from(f'{bench.scratch}/imported')
        cluster.start_pairs()
        await_that(lambda: cluster.settle()['sessions'] == 0, 'the end of the old sessions')
        figures['on our members'] = new = cluster.settle()
        need(new['requests'] == old['requests'] and new['position'] > old['position'], 'the state differs')
        cluster.await_answers()
        cluster.await_whole()
        killed = cluster.leader()
        cluster.kill_pairs(killed)
        cluster.await_answers()
        cluster.kill_pairs(*(each for each in cluster.members if each is not killed))
        cluster.start_pairs()
        cluster.await_answers()
        figures['after a fail-over and a restart'] = cluster.settle()


def check_logins(bench, figures):
    program = java_program(bench, 'Logins')
    logins = pathlib.Path(bench.scratch, 'logins')
    logins.write_text('admin 0123456789abcdef0123456789abcdef\n')
    logins.chmod(0o600)
    settings = {'authenticator': 'ipc', 'ingress-stream': 2001, 'credentials-file': str(logins), 'admins': ['admin']}
    with on_our_members(program, **settings) as cluster:
        cluster.start_pairs()
        cluster.await_whole()
        for has_failed_over in False, True:
            if has_failed_over:
                cluster.kill_pairs(killed := cluster.leader())
                cluster.leader(besides=killed)
            accepted, wrong, thrown = (run(program(cluster.driver, 'client', cluster.ingress(), 2001, *shown), 60)
                                       for shown in (('admin', '!'), ('admin', '?'), ('throw', '!')))
            need(sorted(accepted.stdout.splitlines()) == ['principal admin', 'snapshot UNAUTHORISED_ACCESS'], accepted.output())
            for refused in wrong, thrown:
                need('AuthenticationException' in refused.stderr, refused.output())
        figures['after a fail-over'] = accepted.stdout.splitlines()


CHECKS = {
    "moving in: a stock cluster's state": check_import,
    "moving in: a stock client and a Java Authenticator": check_logins,
}
