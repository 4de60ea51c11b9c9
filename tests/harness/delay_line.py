"""A long cable, for kernels without netem. It makes two tun devices, and passes packets between them with delay and random loss.
The share LATE of them takes LATE_MS longer.

usage: delay_line.py DEVICE DEVICE DELAY_MS LOSS LATE LATE_MS"""
import contextlib
import fcntl
import heapq
import itertools
import os
import random
import select
import struct
import sys
import time

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000  # linux/if_tun.h
TICK_S = 0.0002  # One wake-up serves the packets of this time.


def open_tun(name):
    device = os.open('/dev/net/tun', os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack('16sH22x', name.encode(), IFF_TUN | IFF_NO_PI))
    return device


def carry(ends, delay_s, loss, late, late_s):
    under_way, draws, numbers = [], random.Random(1), itertools.count()
    while True:
        timeout = max(0, under_way[0][0] - time.monotonic()) if under_way else None
        for end in select.select(ends, [], [], timeout)[0]:
            other = ends[end == ends[0]]
            with contextlib.suppress(BlockingIOError):
                while packet := os.read(end, 2048):
                    if draws.random() >= loss:
                        due = time.monotonic() + delay_s + (late_s if late and draws.random() < late else 0)
                        heapq.heappush(under_way, (due, next(numbers), other, packet))
        now = time.monotonic()
        with contextlib.suppress(OSError):  # A device that is down refuses its packet.
            while under_way and under_way[0][0] <= now:
                os.write(*heapq.heappop(under_way)[2:])
        time.sleep(TICK_S)


if __name__ == '__main__':
    devices = [open_tun(name) for name in sys.argv[1:3]]
    print('open', flush=True)
    carry(devices, float(sys.argv[3]) / 1000, float(sys.argv[4]), float(sys.argv[5]), float(sys.argv[6]) / 1000)
