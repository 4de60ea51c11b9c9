#!/usr/bin/env python3
"""Stops a follower of a loaded cluster for a minute. The others go on as if it were not there, and when it is back it
has caught up within half a minute, while the load goes on."""
import signal

import lab
from harness import await_that
from harness.cluster import WRITTEN, Cluster, now_ns
from harness.network import open_network

RATE_MIN = 0.9  # of that without a third member
LAG_MAX = 1 << 20
CATCH_UP_S = 30


def lag(cluster, member):
    return max(other.counter(WRITTEN) for other in cluster.members) - member.counter(WRITTEN)


def play(run):
    options = run.options
    with Cluster(open_network(options.local), run.out) as cluster:
        cluster.start_all()
        load = cluster.load('--clients', options.clients, '--in-flight', options.in_flight, '--no-judge')
        load.await_answers(1000)
        leader = cluster.leader()
        victim = next(member for member in cluster.members if member is not leader)

        # The machine is not as free one minute as the next: half of the comparison before, half after.
        def rate_without():
            victim.kill()
            load.await_answers(100)
            rate = load.rate(options.seconds / 4)
            cluster.start(victim)
            cluster.await_caught_up(victim, 120)
            return rate
        without = [rate_without()]
        run.say(f'{without[0]:.0f} answers/s with the third member absent')
        victim.send_signal(signal.SIGSTOP)
        stopped = load.rate(options.seconds)
        behind = lag(cluster, victim)
        run.say(f'{stopped:.0f} answers/s with it stopped; it is {behind / 1e6:.1f} MB behind')
        victim.send_signal(signal.SIGCONT)
        begin = now_ns()
        await_that(lambda: lag(cluster, victim) < LAG_MAX, 'a lag under 1 MiB', 120, victim.process)
        caught_up_s = (now_ns() - begin) / 1e9
        run.say(f'caught up after {caught_up_s:.1f} s')
        without.append(rate_without())
        run.say(f'{without[1]:.0f} answers/s with it absent again')
        judged = load.result()
    ratio = stopped / (sum(without) / len(without))
    return {'test': 'slow-follower',
            'pass': judged['pass'] and ratio >= RATE_MIN and caught_up_s <= CATCH_UP_S and behind > LAG_MAX,
            'rate_stopped': round(stopped), 'rate_absent': [round(rate) for rate in without],
            'ratio': round(ratio, 3), 'behind_bytes': behind, 'caught_up_s': round(caught_up_s, 2),
            'seconds': options.seconds}


if __name__ == '__main__':
    arguments = lab.parser(__doc__, has_local=True)
    arguments.add_argument('--seconds', type=float, default=60, help='how long it is stopped')
    arguments.add_argument('--clients', type=int, default=4)
    arguments.add_argument('--in-flight', type=int, default=64)
    lab.main(arguments, play)
