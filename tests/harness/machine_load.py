"""How busy the machine is during a measurement."""
from __future__ import annotations

import pathlib
import time


class MachineLoad:
    """The kernel's totals at one moment. A trip is one pass through its UDP path, with however many datagrams."""

    def __init__(self) -> None:
        self.at = time.monotonic()
        ticks = [int(word) for word in pathlib.Path('/proc/stat').read_text().split(maxsplit=9)[1:9]]
        self.ticks, self.idle = sum(ticks), ticks[3] + ticks[4]
        names, values = (line.split() for line in pathlib.Path('/proc/net/snmp').read_text().splitlines() if line[:4] == 'Udp:')
        self.trips = int(values[names.index('OutDatagrams')])

    def since(self, before: MachineLoad, messages: float) -> dict[str, float]:
        return {'idle_percent': round(100 * (self.idle - before.idle) / max(self.ticks - before.ticks, 1), 1),
                'trips': round((self.trips - before.trips) / max(messages, 1), 3)}
