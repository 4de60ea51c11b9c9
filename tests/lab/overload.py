#!/usr/bin/env python3
"""Offers 0.5, 1, 2 and 10 times the capacity of a handler of 1 ms, through two requesters with a timeout of 1 s.

The lab fails unless 0.7 of the capacity is answered in time at 2 and 10 times, and all requests are answered at half of it, both
before and directly after the overload."""
import contextlib
import json
import os
import tempfile

import lab
from harness import Process
from harness.cluster import PATIENT, Cluster
from harness.network import Loopback
from harness.sealing import SEALING

PEER = os.environ.get('OVERLOAD_PEER', 'build/tests/lab/overload_peer')
CAPACITY = 1000
GATEWAYS = 2
LOADS = (0.5, 1, 2, 10, 0.5)
ANSWERED_MIN = 0.7


def offer(start, place, load, seconds):
    gateways = [start(Process([PEER, 'offer', int(load * CAPACITY / GATEWAYS), seconds, *place])) for _ in range(GATEWAYS)]
    for gateway in gateways:
        assert gateway.wait(seconds + 60) == 0, gateway.output()
    counts = [json.loads(gateway.stdout.splitlines()[-1]) for gateway in gateways]
    row = {key: sum(each[key] for each in counts) for key in ('sent', 'answered', 'refused', 'timed_out')}
    assert row['sent'] == row['answered'] + row['refused'] + row['timed_out'], f'a request has not ended once: {row}'
    return {'load': load, 'answered_per_second': round(row['answered'] / max(each['seconds'] for each in counts)), **row}


def is_well(row):
    if row['load'] < 1:
        return row['answered'] == row['sent']
    return row['answered_per_second'] >= ANSWERED_MIN * CAPACITY


def play(run):
    with contextlib.ExitStack() as stack:
        def start(process):
            stack.callback(process.finish)
            return process
        cluster = stack.enter_context(Cluster(Loopback(), run.out))
        queue = {'queue-time': run.options.queue_time} if run.options.queue_time else {}
        cluster.settings = {'sequencer': {'enabled': True, **queue}, **PATIENT}
        cluster.start_all()
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix='fulmar-lab-', dir='/dev/shm'))
        driver = start(SEALING.driver('gateway', f'{directory}/driver', small=False))
        place = ['--members', cluster.ingress(), '--dir', driver.dir]
        start(Process([PEER, 'work', *place])).await_line('live at index', 60)
        rows = []
        for load in LOADS:
            rows.append(offer(start, place, load, run.options.seconds))
            run.say(rows[-1])
    faults = [f'{row["answered_per_second"]} answers a second at a load of {row["load"]}' for row in rows if not is_well(row)]
    return {'test': 'overload', 'pass': not faults, 'capacity': CAPACITY, 'rows': rows,
            **({'why': '; '.join(faults)} if faults else {})}


if __name__ == '__main__':
    arguments = lab.parser(__doc__)
    arguments.add_argument('--seconds', type=int, default=10, help='of each load (default: %(default)s)')
    arguments.add_argument('--queue-time', help="the members' `sequencer.queue-time`; 0 shows what happens without it")
    lab.main(arguments, play)
