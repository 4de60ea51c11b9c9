#!/usr/bin/env python3
"""How long a cluster takes to answer, one command at a time and at several rates, and how many it answers a second; for
each durability. Members and the program that asks share this machine, so their number of cores bounds it."""
import json
import os

import lab
from harness import Process
from harness.cluster import Cluster
from harness.network import Loopback, Memif
from harness.sealing import SEALING

PERF = os.environ.get('FULMAR_PERF', 'build/perf/e2e/fulmar-perf')


def cpu_seconds(member):
    with open(f'/proc/{member.process.pid}/stat') as file:
        fields = file.read().rsplit(')', 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf('SC_CLK_TCK')


def measure(run, cluster, leader, *args):
    """The lines of one fulmar-perf, and the CPU time that members took for each answer meanwhile."""
    # By memif only the leader's answers arrive.
    ingress = f'{leader.id}={cluster.network.ingress(leader)}' if run.options.memif else cluster.ingress()
    ports = [word for port in cluster.network.client_ports(cluster.members) for word in ('--port', port)]
    before = [cpu_seconds(member) for member in cluster.members]
    perf = Process([PERF, 'cluster', '--json', '--inline', *ports, '--ingress', ingress, '--egress',
                    cluster.network.egress(leader), '--size', str(run.options.size), *args], SEALING.environment('gateway'))
    assert perf.wait(600) == 0, perf.output()
    lines = [json.loads(line) for line in perf.stdout.splitlines()]
    after = [cpu_seconds(member) for member in cluster.members]
    return lines, [end - begin for begin, end in zip(before, after)]


def describe(line):
    if 'highest_rate' in line:
        return f'{line["highest_rate"]:9.0f}/s is the highest rate with a p99 below {line["p99_max_us"]:.0f} us'
    at = f'{line["in_flight"]} in flight' if line['rate_target'] == 'max' else f'{line["rate_target"]:.0f}/s wanted'
    times = ', '.join(f'{name} {line["rtt_ns"][name] / 1e3:.0f}' for name in ('p50', 'p99', 'p999', 'p9999'))
    return f'{line["rate_msgs_per_s"]:9.0f}/s with {at:16} round trip {times} us'


def play_durability(run, durability):
    options = run.options
    network = Memif(has_client_links=True) if options.memif else Loopback()
    settings = {'services': ['echo'], 'durability': durability, 'idle': options.idle}
    with Cluster(network, run.out, options.members, settings) as cluster:
        cluster.start_all()
        leader = cluster.leader()
        common = ('--durability', durability, '--duration', str(options.seconds))
        figures, _ = measure(run, cluster, leader, *common, '--in-flight', '1', '--rates', 'max')
        if options.rates:
            more, _ = measure(run, cluster, leader, *common, '--rates', *options.rates.split(','))
            figures += more
        full, cpu = measure(run, cluster, leader, *common, '--in-flight', str(options.in_flight), '--rates', 'max')
        full[0]['cpu_us_per_command'] = {
            str(member.id): round(seconds * 1e6 / full[0]['messages'], 2) for member, seconds in zip(cluster.members, cpu)}
        figures += full
        if options.p99_max:
            more, _ = measure(run, cluster, leader, *common, '--p99-max', str(options.p99_max))
            figures.append(more[-1])
    for line in figures:
        run.say(f'{durability:7} ' + describe(line))
    return figures


def play(run):
    figures = {durability: play_durability(run, durability) for durability in run.options.durability.split(',')}
    return {'test': 'cluster-rates', 'network': 'memif' if run.options.memif else 'udp', 'size': run.options.size,
            'pass': all(line['pass'] for lines in figures.values() for line in lines), 'figures': figures}


if __name__ == '__main__':
    arguments = lab.parser(__doc__)
    arguments.add_argument('--memif', action='store_true', help='all talk over shared memory instead of loopback')
    arguments.add_argument('--members', type=int, default=3)
    arguments.add_argument('--durability', default='quorum,all,memory')
    arguments.add_argument('--size', type=int, default=32, help='of a command and its answer')
    arguments.add_argument('--rates', default='1000,10000', help='commands a second, one after the other')
    arguments.add_argument('--in-flight', type=int, default=256, help='when as many as possible are answered')
    arguments.add_argument('--p99-max', type=float, default=1000, help='look for the highest rate below, us; 0: do not')
    arguments.add_argument('--idle', default='backoff', help='of the members: backoff, yield or spin')
    arguments.add_argument('--seconds', type=float, default=3, help='for each figure')
    lab.main(arguments, play)
