"""usage: metered.py SECONDS PROGRAM ARGUMENT...

Becomes the program. A child adds the machine's load to each line of figures, for the SECONDS before that line."""
from __future__ import annotations

import json
import os
import select
import sys

from harness.machine_load import MachineLoad

SAMPLE_S = 0.1


def with_load(line: str, samples: list[MachineLoad], seconds: float) -> str:
    if not line.startswith('{') or 'rate_msgs_per_s' not in line:
        return line
    figures, now = json.loads(line), MachineLoad()
    before = min(samples, key=lambda each: abs(now.at - seconds - each.at))
    return json.dumps({**figures, **now.since(before, figures['rate_msgs_per_s'] * (now.at - before.at))})


def pass_on(output: int, seconds: float) -> None:
    samples, unfinished = [], b''
    while True:
        samples.append(MachineLoad())
        if select.select([output], [], [], SAMPLE_S)[0]:
            if not (more := os.read(output, 1 << 16)):
                return
            *lines, unfinished = (unfinished + more).split(b'\n')
            for line in lines:
                print(with_load(line.decode(errors='replace'), samples, seconds), flush=True)


if __name__ == '__main__':
    reading, writing = os.pipe()
    if os.fork() != 0:
        os.dup2(writing, sys.stdout.fileno())
        os.execvp('stdbuf', ['stdbuf', '-oL', *sys.argv[2:]])
    os.close(writing)
    pass_on(reading, float(sys.argv[1]))
