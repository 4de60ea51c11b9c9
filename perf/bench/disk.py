"""Measures the disk of the working directory alone: how long a short write takes to become durable.

usage: disk.py SECONDS [--spin]
  --spin  keeps another processor busy meanwhile, as a member that polls does. Some hosts then pause the whole machine."""
from __future__ import annotations

import json
import multiprocessing
import os
import sys
import tempfile
import time

sys.dont_write_bytecode = True
from page import PERCENTILES  # noqa: E402
from programs import Figures  # noqa: E402

BLOCK = bytes(4096)
BLOCKS = 1024


def write_and_sync(seconds: float) -> Figures:
    """Overwrites one block after the other, and syncs after each. Blocks that were never written would cost a second flush."""
    times: list[int] = []
    with tempfile.TemporaryFile(dir='.') as file:
        for block in range(BLOCKS):
            os.pwrite(file.fileno(), BLOCK, block * len(BLOCK))
        os.fsync(file.fileno())
        end = time.monotonic() + seconds
        while not times or time.monotonic() < end:
            begin = time.monotonic_ns()
            os.pwrite(file.fileno(), BLOCK, len(times) % BLOCKS * len(BLOCK))
            os.fdatasync(file.fileno())
            times.append(time.monotonic_ns() - begin)
    times.sort()
    return {'rate_msgs_per_s': len(times) * 1e9 / sum(times), 'rate_target': 'max',
            'rtt_ns': {name: times[int(percent / 100 * (len(times) - 1))] for name, percent in PERCENTILES.items()}}


def spin(parent: int) -> None:
    while os.getppid() == parent:
        sum(range(10_000))


if __name__ == '__main__':
    if sys.argv[2:] == ['--spin']:
        # A thread of this process would hold the interpreter's lock.
        multiprocessing.get_context('fork').Process(target=spin, args=(os.getpid(),), daemon=True).start()
    print(json.dumps(write_and_sync(float(sys.argv[1]))))
