#!/usr/bin/env python3
"""The rate and the round trips of a gateway or an application in C, Python or Java, whose other side is in C++.

Three members, a driver, a replica and a gateway are a process each. The programs are those of perf/languages, and requests and
answers have 64 bytes. With --messages, one language is on both sides, and the lab fails if either grows in memory."""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import tempfile

import lab
from harness import Process, await_that
from harness.cluster import PATIENT, Cluster
from harness.network import Loopback
from harness.sealing import SEALING
from parties import seconds_of

# perf/languages/meson.build writes the command of each language that is built.
PROGRAMS = pathlib.Path(os.environ.get('ECHO_PROGRAMS', 'build/perf/languages/programs.json'))
# Each gateway's language and verb.
GATEWAYS = {'cpp': ('cpp', 'gateway'), 'plain': ('cpp', 'plain'), 'c': ('c', 'gateway'), 'python': ('python', 'gateway'),
            'asyncio': ('python', 'asyncio'), 'java': ('java', 'gateway')}
WINDOW = 4000
PERCENTILES = {'p50': 0.5, 'p90': 0.9, 'p99': 0.99, 'p999': 0.999, 'p9999': 0.9999}
# A leak of one byte for each of ten million messages is more than this.
GROWTH_MAX = 8 << 20


def programs():
    return json.loads(PROGRAMS.read_text())


class Echo(contextlib.ExitStack):
    """A sequencer with one replica and one gateway. `settings` are the members'."""

    def __init__(self, gateway, application, out=None, members=3, **settings):
        super().__init__()
        language, verb = GATEWAYS[gateway]
        commands = programs()
        for each in (language, application):
            assert each in commands, f'the binding for {each} is not built; run scripts/setup --bindings, and configure again'
        with contextlib.ExitStack() as stack:
            def start(*words, **options):
                process = Process(words, **options)
                stack.callback(process.finish)
                return process
            self.cluster = stack.enter_context(Cluster(Loopback(), out, members))
            self.cluster.settings = {'sequencer': {'enabled': True}, **PATIENT, **settings}
            self.cluster.start_all()
            directory = stack.enter_context(tempfile.TemporaryDirectory(prefix='fulmar-lab-', dir='/dev/shm'))
            driver = SEALING.driver('gateway', f'{directory}/driver', small=False)
            stack.callback(driver.finish)
            self.cluster.leader()
            self.replica = start(*commands[application], '--members', self.cluster.ingress(), '--dir', driver.dir)
            self.replica.await_line('live at index', 60)
            self.gateway = start(*commands[language], verb, self.cluster.ingress(), driver.dir, stdin=subprocess.PIPE)
            self.gateway.await_line('open', 60)
            self.push(stack.pop_all())

    def load(self, window, seconds):
        """Returns the number of answers, and the nanoseconds between their arrivals."""
        lines = self.gateway.stdout.count('\n')
        self.gateway.send(f'{window} {round(seconds * 1000)}\n')
        await_that(lambda: self.gateway.stdout.count('\n') > lines, 'the answers', seconds + 120, self.gateway)
        answers, *gaps = map(int, self.gateway.stdout.splitlines()[-1].split())
        return answers, gaps


def measure_speed(run):
    options = run.options
    with Echo(options.gateway, options.application, run.out, durability=options.durability) as echo:
        echo.load(WINDOW, options.seconds / 2)  # This maps the buffers, and has the JVM compile.
        answers, gaps = echo.load(WINDOW, options.seconds / 2)
        trips = sorted(echo.load(1, options.seconds)[1])
    return {'test': 'languages', 'pass': True, 'rate': answers / sum(gaps) * 1e9, 'longest_pause_ns': max(gaps),
            'round_trips': len(trips), 'rtt_ns': {name: trips[int(share * len(trips))] for name, share in PERCENTILES.items()}}


def own_memory(process):
    """Resident bytes, without the driver's shared buffers and mapped files."""
    return int(re.search(r'RssAnon:\s*(\d+)', pathlib.Path(f'/proc/{process.pid}/status').read_text())[1]) << 10


def measure_costs(echo, messages):
    """The memory before and after so many messages, and the processor time of one. A tenth more comes first, and lets buffers
    and heaps reach their sizes."""
    def send(wanted):
        answers = 0
        while answers < wanted:
            answers += echo.load(WINDOW, 0.25)[0]
        return answers
    sides = {'gateway': echo.gateway, 'application': echo.replica}
    send(messages // 10)
    before = {side: (own_memory(process), seconds_of(process)) for side, process in sides.items()}
    answers = send(messages)
    return {side: {'bytes_before': before[side][0], 'bytes_after': own_memory(process),
                   'cpu_ns': round((seconds_of(process) - before[side][1]) / answers * 1e9)} for side, process in sides.items()}


def measure_memory(run):
    found, grown = {}, []
    for name, (language, _) in GATEWAYS.items():
        if name == 'plain' or language not in programs():
            continue
        with Echo(name, language, run.out, 1, durability='memory') as echo:
            found[name] = measure_costs(echo, run.options.messages)
        for side, cost in found[name].items():
            run.say(f'{name}, {side}: {cost["bytes_before"] / 1e6:.1f} MB, then {cost["bytes_after"] / 1e6:.1f} MB; '
                    f'{cost["cpu_ns"]} ns of a processor for a message')
            if cost['bytes_after'] - cost['bytes_before'] > GROWTH_MAX:
                grown.append(f'the {side} of {name}')
    return {'test': 'languages', 'pass': not grown, 'costs': found, **({'why': f'grown: {", ".join(grown)}'} if grown else {})}


if __name__ == '__main__':
    arguments = lab.parser(__doc__)
    arguments.add_argument('--gateway', choices=list(GATEWAYS), default='cpp',
                           help="cpp is C++'s Requester, and plain is its Gateway (default: %(default)s)")
    arguments.add_argument('--application', choices=['cpp', 'c', 'python', 'java'], default='cpp', help='default: %(default)s')
    arguments.add_argument('--durability', choices=['memory', 'quorum'], default='memory', help='default: %(default)s')
    arguments.add_argument('--seconds', type=float, default=3, help='of full load, and of round trips (default: %(default)s)')
    arguments.add_argument('--messages', type=int, help='measure memory and processor time instead, over so many requests')
    lab.main(arguments, lambda run: (measure_memory if run.options.messages else measure_speed)(run))
