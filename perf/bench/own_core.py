"""Rows in which one real party of a sequencer has a core, and the others are played on a second one."""
from __future__ import annotations

import functools

from programs import PERF, Figures, Programs
from rows import Ratio, Row, members, of_one_run, perf

SUBJECT = 'own-core'
MEMORY = '--durability', 'memory'
LOADS = {'full frames': (), '32 gateways': ('--gateways', '32')}


def _row(programs: Programs, name: str, *arguments: str) -> Row:
    command = ['own-core', *arguments, '--duration', str(programs.seconds)]
    return Row(SUBJECT, name, perf(*command), False,
               {side: functools.partial(programs.measure, [*command, *more]) for side, more in LOADS.items()},
               is_quick=name == 'the leader')


def _tail(programs: Programs) -> Row:
    command = members(programs, 'sequencer', 3, 'memif', 'memory', '--size', '288', '--floor')

    def run() -> tuple[Figures, Figures]:
        trips, floor = programs.run_series([programs.here.program(PERF), *command, '--json'], False)
        return trips, floor
    request, floor = 'a request and its answer', 'plain arithmetic'
    return Row(f'{SUBJECT} tail', 'a lone request of 288 B', perf(*command), True, dict(zip((request, floor), of_one_run(run))),
               is_quick=False, ratios=[Ratio('the request to the arithmetic', request, floor, 'p999', 1.5)])


def rows(programs: Programs) -> list[Row]:
    return [_row(programs, 'the leader', 'leader', *MEMORY),
            _row(programs, 'the leader, no answers', 'leader', *MEMORY, '--no-answers'),
            _row(programs, 'the leader, log synced to the disk', 'leader', '--logs', '.'),
            _row(programs, 'the leader, log written to tmpfs', 'leader', '--logs', '/dev/shm'),
            _row(programs, 'a follower with one reader', 'follower', *MEMORY),
            _row(programs, 'a gateway', 'gateway', *MEMORY),
            _row(programs, 'a replica', 'replica', *MEMORY),
            _tail(programs)]
