#!/usr/bin/env python3
"""One member gets a long log. Finding an index or a time in it makes the member read at most 5 MB, also after a restart.
The bytes are those that the kernel has counted for the member's process, so they include what it reads ahead."""
import contextlib
import ctypes
import errno
import json
import os
import random
import struct
import time

import lab
from harness import FULMAR, Process, await_that, json_lines, run
from harness.cluster import COMMIT, Cluster
from harness.network import Loopback
from harness.sealing import SEALING

PEER = os.environ.get('PLACE_PEER', 'build/tests/lab/place_peer')
# In MiB: 0.5 of the checkpoint's block, 0.5 from the checkpoint on, 2 of the reader's grown window, 0.5 of the sender's, and
# 1 of read-ahead.
READ_MAX = 5_000_000
LENGTHS = (40, 1000, 20_000)  # of the gateways' messages


def forbid_io_uring():
    """The kernel does not count what a process reads through io_uring. This lab's children use plain calls instead."""
    io_uring_setup, load_number, jump_if_equal, give, allow, fail = 425, 0x20, 0x15, 0x06, 0x7fff0000, 0x50000
    steps = [(load_number, 0, 0, 0), (jump_if_equal, 0, 1, io_uring_setup), (give, 0, 0, fail | errno.ENOSYS),
             (give, 0, 0, allow)]
    code = ctypes.create_string_buffer(b''.join(struct.pack('HBBI', *step) for step in steps))
    program = ctypes.create_string_buffer(struct.pack('HP', len(steps), ctypes.addressof(code)))
    no_new_privileges, seccomp, filter_mode = 38, 22, 2
    for call in (no_new_privileges, 1, 0, 0, 0), (seccomp, filter_mode, ctypes.addressof(program), 0, 0):
        if ctypes.CDLL(None, use_errno=True).prctl(*map(ctypes.c_ulong, call)) != 0:
            raise OSError(ctypes.get_errno(), 'cannot forbid io_uring')


def bytes_read(member):
    with open(f'/proc/{member.process.pid}/io') as file:
        return int(next(line for line in file if line.startswith('rchar:')).split()[1])


def await_no_reads(member, quiet_s=0.3, seconds=10):
    """Returns how much the member has read, once that has stood still."""
    last = [bytes_read(member), time.monotonic()]

    def is_quiet():
        if (now := bytes_read(member)) - last[0] > 64 * 1024:
            last[:] = now, time.monotonic()
        return time.monotonic() - last[1] > quiet_s
    await_that(is_quiet, 'the member to stop reading', seconds, member.process)
    return bytes_read(member)


class Searches:
    def __init__(self, member, where, seed):
        self.member = member
        self.where = where
        self.draws = random.Random(seed)
        self.reads = []
        self.first_lines_s = []

    def measure(self, search):
        before = await_no_reads(self.member)
        result = search()
        self.reads.append(await_no_reads(self.member) - before)
        return result

    def find(self, flag, value, seconds=30):
        done = run([PEER, 'find', *self.where, flag, value], seconds)
        assert done.returncode == 0, done.output()
        return json.loads(done.stdout)

    def print_first_line(self, index):
        begin = time.monotonic()
        done = run([FULMAR, 'sequencer', 'log', '--json', '--from', index, '--count', 1, *self.where])
        self.first_lines_s.append(time.monotonic() - begin)
        assert done.returncode == 0 and json_lines(done.stdout)[0]['index'] == index, done.output()

    def play(self, last_index, count):
        for index in [1, last_index, *(self.draws.randint(1, last_index) for _ in range(count))]:
            found = self.measure(lambda: self.find('--index', index))
            assert found['place_index'] < index <= found['index'], (index, found)
            again = self.measure(lambda: self.find('--time', found['time']))
            assert again['index'] == found['index'], (found, again)
            self.measure(lambda: self.print_first_line(index))


def play(run_):
    options = run_.options
    size = options.megabytes * 1_000_000
    forbid_io_uring()
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(Cluster(Loopback(), run_.out, members=1))
        cluster.settings = {'services': [], 'idle': 'sleep',
                            'sequencer': {'enabled': True, 'log-max': f'{2 * options.megabytes + 1024}m'}}
        cluster.start_all()
        member = cluster.leader()
        driver = SEALING.driver('gateway', f'{cluster.driver_dirs}/clients', '--term-buffer-sparse-file', 'true', small=False)
        stack.callback(driver.finish)
        where = ['--dir', driver.dir, '--members', cluster.ingress()]

        last_index = 0
        while (written := member.counter(COMMIT)) < size:
            for length in LENGTHS:
                part = min(size // 10, 100_000_000) // (10 if length < 100 else 1)
                with Process([PEER, 'gateway', *where, '--name', f'desk-{length}', '--quiet', 1, '--length', length,
                              '--count', part // length + 1]) as gateway:
                    assert gateway.wait(600) == 0, gateway.output()
                last_index = int(json_lines(gateway.stdout)[-1]['done'].split(':')[1])
            run_.say(f'the log has {member.counter(COMMIT) // 1_000_000} MB')
        assert member.status()['log_begin'] == 0, 'the member has purged its log: give it more disk space'

        searches = Searches(member, where, options.seed)
        searches.play(last_index, options.searches)
        run_.say(f'a search reads at most {max(searches.reads)} bytes')

        snapshot = run([FULMAR, 'cluster', 'snapshot', '--dir', member.driver_dir])
        assert snapshot.returncode == 0, snapshot.output()
        member.process.stop()
        cluster.start(member)
        begin = time.monotonic()
        searches.find('--index', last_index // 2, 60 + options.megabytes)
        first_search_s = time.monotonic() - begin
        await_no_reads(member, 2, 60 + options.megabytes)
        run_.say(f'the member has indexed its log again within {time.monotonic() - begin:.0f} s')
        searches.play(last_index, options.searches)

        most = max(searches.reads)
        # A search that reads nothing would mean that the kernel does not count this member's reads.
        is_counted = sorted(searches.reads)[len(searches.reads) // 2] > 10_000
        why = ('the reads of the member are not counted' if not is_counted else
               f'a search has read {most} bytes' if most > READ_MAX else None)
        return {'test': 'find-place', 'pass': why is None, 'log_bytes': written, 'indexes': last_index,
                'searches': len(searches.reads), 'read_bytes': lab.quantiles(searches.reads),
                'first_line_ms': lab.quantiles([1000 * each for each in searches.first_lines_s]),
                'first_search_after_restart_s': round(first_search_s, 1), **({'why': why} if why else {})}


if __name__ == '__main__':
    arguments = lab.parser(__doc__)
    arguments.add_argument('--megabytes', type=int, default=100, help='the length of the log (default: %(default)s)')
    arguments.add_argument('--searches', type=int, default=8,
                           help='drawn indexes, before and after the restart (default: %(default)s)')
    arguments.add_argument('--seed', type=int, default=1, help='of the indexes')
    lab.main(arguments, play)
