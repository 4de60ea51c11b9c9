#!/usr/bin/env python3
"""Three members of the release under load are replaced one by one by this build, and then by the release again, each
on the directory that the other build has left. Nothing that was acknowledged is lost or there twice, clients are served
all the while, and no member of the release is sent a message that it does not take. Then they move to this
build for good and raise the level, and a member of the release ends at the log. Last, a sequencer takes the same steps
under the release's gateways and replicas."""
import json
import os

import lab
from cluster_failover import MORE_ANSWERS, States
from cluster_rolling_sequencer import found_at_level, play_sequencer, raise_level
from harness import FULMAR, SLOW, await_that, release, run as run_program
from harness.cluster import NODE, REFUSED, Cluster
from harness.network import Loopback

# Short files and frequent snapshots, so that each build starts from those of the other one.
SETTINGS = {'log-term-length': '256k', 'segment-length': '256k', 'snapshot-interval': '256k'}
# Longer than members take to tell each other everything that they tell at intervals.
SETTLED_S = 2
# A member leaves in order and hands its leadership over; an election takes some 100 ms.
SILENCE_MAX_MS = 2000 * SLOW


def replace(cluster, member, program):
    assert member.process.stop(30 * SLOW) == 0, member.output()
    member.program = program
    cluster.start(member)
    cluster.await_caught_up(member)


def check_words(cluster, load, old):
    """While nothing happens, members of the release refuse nothing that the others say."""
    load.rate(SETTLED_S)  # those who have just come back agree on sessions
    members = [member for member in cluster.members if member.program == old]
    before = [member.counter(REFUSED) for member in members]
    load.rate(SETTLED_S)
    for member, count in zip(members, before):
        refused = member.counter(REFUSED) - count
        assert refused == 0, f'member {member.id} of the release has refused {refused} messages of other members'


def replace_all(run, cluster, load, states, programs, old):
    """The leader last, as operators do it."""
    leader = cluster.leader()
    for member in sorted(cluster.members, key=lambda member: member is leader):
        replace(cluster, member, programs['fulmar-node'])
        load.await_answers(MORE_ANSWERS)
        check_words(cluster, load, old)
        states.look()
        run.say(f'member {member.id} runs {programs["fulmar-node"]}')


def move_for_good(run, cluster, load, old):
    """The level rises only without members of the release, and none of them can come back afterwards."""
    first, *others = cluster.members
    for member in others:
        replace(cluster, member, NODE)
    waits = f'member {first.id} runs an older version'
    await_that(lambda: others[0].status()['upgrade_waits_for'] == waits, 'the status names the older member', 30)
    refused = run_program([FULMAR, 'cluster', 'upgrade', '--dir', others[0].driver_dir])
    assert refused.returncode != 0, f'the level was raised beside a member of the release: {refused.output()}'
    replace(cluster, first, NODE)
    raise_level(cluster)
    load.await_answers(MORE_ANSWERS)

    follower = next(member for member in cluster.members if member is not cluster.leader())
    assert follower.process.stop(30 * SLOW) == 0, follower.output()
    follower.program = old
    cluster.begin_start(follower)
    assert follower.process.wait(30) == 1 and 'newer version' in follower.process.stderr, follower.output()
    follower.program = NODE
    cluster.start(follower)
    cluster.await_caught_up(follower)
    load.await_answers(MORE_ANSWERS)
    run.say('the cluster is at the newest level, and a member of the release ends at its log')


def longest_silence(history):
    """ms between two answers, whoever they went to"""
    with open(history) as file:
        answers = sorted(operation['return_ns'] for operation in map(json.loads, file) if operation['outcome'] == 'ok')
    return max(later - earlier for earlier, later in zip(answers, answers[1:])) / 1e6


def play(run):
    options = run.options
    old = release.programs(options.release)
    new = {'fulmar-node': NODE}
    with Cluster(Loopback(), run.out, settings=SETTINGS) as cluster:
        for member in cluster.members:
            member.program = old['fulmar-node']
        found_at_level(cluster, options.level)
        history = os.path.join(cluster.dir, 'history.jsonl')
        load = cluster.load('--clients', options.clients, '--in-flight', 4, '--rate', options.rate, '--seed', 1,
                            '--history', history)
        load.await_answers(MORE_ANSWERS)
        states = States(cluster)
        replace_all(run, cluster, load, states, new, old['fulmar-node'])
        differences = [line for member in cluster.members for line in member.status()['differences']]
        assert not differences, f'members of one build differ: {differences}'
        asked = run_program([old['fulmar'], 'cluster', 'status', '--dir', cluster.members[0].driver_dir])
        assert asked.returncode == 0, f'the tool of the release cannot read the status: {asked.output()}'
        await_that(lambda: all(member.status()['snapshot'] > 0 for member in cluster.members), 'snapshots', 60)
        replace_all(run, cluster, load, states, old, old['fulmar-node'])
        move_for_good(run, cluster, load, old['fulmar-node'])
        judged = load.result()
        states.await_equal()
        snapshots = [member.status()['snapshot'] for member in cluster.members]
        silence = longest_silence(history)
    run.say(f'the longest time without an answer to anybody: {silence:.0f} ms')
    result = {'test': 'rolling', 'pass': judged['pass'] and silence <= SILENCE_MAX_MS,
              'operations': judged['operations'], 'lost': judged['lost'], 'repeated': judged['repeated'],
              'linearizable': judged['linearizable'], 'snapshots': snapshots, 'silence_ms': round(silence, 1)}
    if judged['violation']:
        result['why'] = judged['violation']
    elif not result['pass']:
        result['why'] = f'no client was answered for {silence:.0f} ms, and {SILENCE_MAX_MS:.0f} ms are allowed'
    else:
        result['sequencer'] = play_sequencer(run.say, old, options.level)
        if any(result['sequencer'].values()):
            result.update({'pass': False, 'why': f'a gateway of the release has counted {result["sequencer"]}'})
    return result


if __name__ == '__main__':
    arguments = lab.parser(__doc__, has_secure=False)
    arguments.add_argument('--level', type=int, choices=range(1, 7), default=6,
                           help='at which the release founds the clusters (default: %(default)s)')
    arguments.add_argument('--release', metavar='DIR',
                           help='where its programs are [they are built once, in ~/.cache/fulmar]')
    arguments.add_argument('--clients', type=int, default=4)
    arguments.add_argument('--rate', type=int, default=1000, help='operations a second, of all clients')
    lab.main(arguments, play)
