#!/usr/bin/env python3
"""Ends all members at once, as an operator would, again and again: each ends in order, whatever the others do."""
import signal

import lab
from harness.cluster import Cluster
from harness.network import open_network


def play(run):
    ended_badly = []
    with Cluster(open_network(run.options.local), run.out) as cluster:
        for _ in range(run.options.rounds):
            cluster.start_all()
            cluster.leader()
            for member in cluster.members:
                member.send_signal(signal.SIGTERM)
            for member in cluster.members:
                code = member.process.child.wait(30)
                if code != 0:
                    ended_badly.append(f'member {member.id}: {code}: {member.output().strip().splitlines()[-1]}')
    return {'test': 'end', 'pass': not ended_badly, 'rounds': run.options.rounds, 'ended_badly': ended_badly}


if __name__ == '__main__':
    lab.main(lab.parser(__doc__, rounds=20, has_local=True), play)
