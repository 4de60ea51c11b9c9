#!/usr/bin/env python3
"""Loads a cluster with all it can take, for minutes: nobody stands for election meanwhile."""
import lab
from harness.cluster import Cluster
from harness.network import open_network


def play(run):
    options = run.options
    with Cluster(open_network(options.local), run.out) as cluster:
        cluster.start_all()
        load = cluster.load('--clients', options.clients, '--in-flight', options.in_flight, '--no-judge')
        load.await_answers(1000)
        terms = [member.status()['term'] for member in cluster.members]
        slices = max(1, round(options.minutes * 6))
        rates = []
        for _ in range(slices):
            rates.append(load.rate(options.minutes * 60 / slices))
            run.say(f'{rates[-1]:.0f} answers/s, term {max(member.status()["term"] for member in cluster.members)}')
        after = [member.status()['term'] for member in cluster.members]
        judged = load.result()
    return {'test': 'saturation', 'pass': judged['pass'] and max(after) == max(terms), 'minutes': options.minutes,
            'elections': max(after) - max(terms), 'answered': judged['answered'],
            'rate': round(sum(rates) / len(rates)), 'rate_min': round(min(rates))}


if __name__ == '__main__':
    arguments = lab.parser(__doc__, has_local=True)
    arguments.add_argument('--minutes', type=float, default=10)
    arguments.add_argument('--clients', type=int, default=4)
    arguments.add_argument('--in-flight', type=int, default=64)
    lab.main(arguments, play)
