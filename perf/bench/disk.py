"""Measures the disk alone: how long a short write takes to become durable."""
from __future__ import annotations

import os
import pathlib
import tempfile
import time

from page import PERCENTILES
from programs import Figures

RECORD = bytes(128)
FILE_LENGTH = 64 << 20


def write_and_sync(folder: pathlib.Path, seconds: float) -> Figures:
    """Appends records to an allocated file in `folder`, as a log does, and syncs after each one."""
    times = []
    with tempfile.TemporaryFile(dir=folder) as file:
        os.posix_fallocate(file.fileno(), 0, FILE_LENGTH)
        os.fsync(file.fileno())
        end = time.monotonic() + seconds
        for offset in range(0, FILE_LENGTH, len(RECORD)):
            begin = time.monotonic_ns()
            os.pwrite(file.fileno(), RECORD, offset)
            os.fdatasync(file.fileno())
            times.append(time.monotonic_ns() - begin)
            if time.monotonic() > end:
                break
    times.sort()
    return {'rate_msgs_per_s': len(times) * 1e9 / sum(times), 'rate_target': 'max',
            'rtt_ns': {name: times[int(percent / 100 * (len(times) - 1))] for name, percent in PERCENTILES.items()}}
