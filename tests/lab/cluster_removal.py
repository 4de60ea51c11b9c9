#!/usr/bin/env python3
"""Removes a follower under load and takes it in again: the leader sends it no log meanwhile, and its log live afterwards."""
import lab
from harness.cluster import WRITTEN, Cluster
from harness.network import open_network


def play(run):
    with Cluster(open_network(run.options.local), run.out) as cluster:
        cluster.start_all()
        load = cluster.load('--clients', 2, '--in-flight', 8)
        load.await_answers(200)
        leader = cluster.leader()
        follower = next(member for member in cluster.members if member is not leader)

        cluster.order(leader, 'remove', follower)
        load.await_answers(200)  # what was on its way has arrived
        without = follower.counter(WRITTEN)
        load.await_answers(500)
        sent_meanwhile = follower.counter(WRITTEN) - without
        cluster.order(leader, 'replace', follower)
        cluster.await_caught_up(follower)
        load.await_answers(200)
        is_voter = any(member['voter'] for member in leader.status()['members'] if member['id'] == follower.id)
        # Down to one member: nobody is waited for any more.
        for other in cluster.members:
            if other is not leader:
                cluster.order(leader, 'remove', other)
                load.await_answers(100)
        judged = load.result()
    return {'test': 'removal', 'pass': judged['pass'] and sent_meanwhile == 0 and is_voter,
            'sent_meanwhile': sent_meanwhile, 'is_voter_again': is_voter, 'answered': judged['answered']}


if __name__ == '__main__':
    lab.main(lab.parser(__doc__, has_local=True), play)
