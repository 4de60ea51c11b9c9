#!/usr/bin/env python3
"""Starts a cluster to play with, says how to talk to it, and ends it with Ctrl-C."""
import math
import os
import time

import lab
from harness.cluster import FULMAR, LEADS, LOAD, NODE, ROLE, TERM, Cluster
from harness.network import Loopback, Memif


def tell(cluster):
    print(f'clients: ingress_endpoints = "{cluster.ingress()}", key-value service first')
    print(f'load:    {LOAD} --ingress {cluster.ingress()} --seconds 5')
    for member in cluster.members:
        print(f'member {member.id}: pid {member.process.pid}, log {member.dir}')
        print(f'         {FULMAR} cluster status --dir {member.driver_dir}')
    print(f'kill one and start it again:  kill -9 {cluster.members[0].process.pid}; '
          f'{NODE} --config {os.path.join(cluster.dir, "node0.toml")}')
    print('Ctrl-C ends them all', flush=True)


def watch(cluster, seconds):
    """Says who begins to lead and who ends."""
    told = {}
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for member in cluster.members:
            now = (member.counter(ROLE), member.counter(TERM)) if member.is_up() else None
            if now != told.get(member.id, ()) and (now is None or now[0] == LEADS):
                print(f'member {member.id} ' + ('has ended' if now is None else f'leads in term {now[1]}'), flush=True)
            told[member.id] = now
        time.sleep(0.1)


def play(run):
    network = Memif() if run.options.memif else Loopback()
    with Cluster(network, run.out, run.options.members) as cluster:
        cluster.start_all()
        tell(cluster)
        watch(cluster, run.options.seconds)
        return {'test': 'cluster', 'pass': True, 'leader': cluster.leader().id}


if __name__ == '__main__':
    arguments = lab.parser(__doc__, has_secure=False)
    arguments.add_argument('--members', type=int, default=3)
    arguments.add_argument('--memif', action='store_true', help='members talk over shared memory')
    arguments.add_argument('--seconds', type=float, default=math.inf, help='end after this time, and fail without a leader')
    lab.main(arguments, play)
