#!/usr/bin/env python3
"""An exchange takes many orders with default settings and without folders for snapshots. Then all engines are killed. A
new one loads a snapshot from a member, replays at most 1 GiB, and agrees with a state hash that the others have logged."""
import contextlib
import glob
import json
import os
import re
import struct
import time

import lab
from harness import FULMAR, Process, await_that, json_lines, run
from harness.cluster import COMMIT, Cluster
from harness.network import Loopback
from harness.sealing import SEALING

PROGRAMS = os.environ.get('EXCHANGE_PROGRAMS', 'build/apps/examples/exchange')
COMPARE_INTERVAL = 1 << 20  # indexes between two state hashes
REPLAY_MAX = 1 << 30


def snapshots_of(member):
    """The positions of the applications' snapshots in a member's directory, by index."""
    places = {}
    for path in glob.glob(f'{member.dir}/**/application-*.snapshot', recursive=True):
        with contextlib.suppress(FileNotFoundError), open(path, 'rb') as file:
            # The file's head, the record's length, the SBE header, the history and the term come first.
            index, position = struct.unpack_from('<Qq', file.read(128), 16 + 4 + 8 + 24)
            places[index] = position
    return places


def last_index(member):
    status = run([FULMAR, 'sequencer', 'status', '--json', '--dir', member.driver_dir])
    assert status.returncode == 0, status.output()
    return json.loads(status.stdout)['index']


def logged_hash(where, begin, at, replicas):
    """The first hash of the state after index `at` that the log has from one of these replicas, after `begin`."""
    with Process(['sh', '-c', '"$@" | grep -m 1 -E "$0"', f'"replica":"({"|".join(replicas)})".*"at":{at},',
                  FULMAR, 'sequencer', 'log', '--json', '--from', begin, '--end', *where]) as search:
        search.wait(120)
    return next((event['hash'] for event in json_lines(search.stdout)), None)


def play(run_):
    options = run_.options
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(Cluster(Loopback(), run_.out, members=options.members))
        cluster.settings = {'services': [],
                            'sequencer': {'enabled': True, **({'log-max': options.log_max} if options.log_max else {})}}
        cluster.start_all()
        cluster.leader()
        driver = SEALING.driver('gateway', f'{cluster.driver_dirs}/clients', '--term-buffer-sparse-file', 'true', small=False)
        stack.callback(driver.finish)
        where = ['--dir', driver.dir, '--members', cluster.ingress()]

        def start(program, *args):
            process = Process([f'{PROGRAMS}/exchange_{program}', *where, *args])
            stack.callback(process.finish)
            return process

        def send(count, seed):
            load = start('load', '--rate', 0, '--count', count, '--seed', seed)
            assert load.wait(60 + count / 2000) == 0, load.output()
            return count

        def has_hash_after_snapshot():
            leader = cluster.leader()
            return 0 < max(snapshots_of(leader), default=0) < last_index(leader) // COMPARE_INTERVAL * COMPARE_INTERVAL

        orders = 0
        # The former engines must have logged a hash after the newest snapshot. They may store another until they are killed.
        while not has_hash_after_snapshot():
            engines = [start('engine', '--replica', name) for name in 'ab']
            for engine in engines:
                engine.await_line('live at index', 600)
            while orders < options.orders:
                orders += send(min(options.orders - orders, 2_000_000), orders + 1)
                run_.say(f'{orders} orders are answered')
            while not has_hash_after_snapshot():
                assert orders < options.orders + 10_000_000, 'the members keep no snapshot before a state hash'
                orders += send(20_000, orders + 1)
            leader = cluster.leader()
            end = last_index(leader)
            compared = end // COMPARE_INTERVAL * COMPARE_INTERVAL
            former = await_that(lambda: logged_hash(where, compared, compared, 'ab'), 'a logged state hash', 60)
            for engine in engines:
                engine.kill()
            # An upload whose last byte has arrived becomes a snapshot without its engine.
            await_that(lambda: not glob.glob(f'{leader.dir}/**/application-sent-*', recursive=True), 'the end of uploads', 60)

        begin = time.monotonic()
        engine = start('engine', '--replica', 'new')
        origin = engine.await_line('began with', 600).strip()
        live_s = time.monotonic() - begin
        loaded = re.search(r'snapshot at index (\d+) from member', origin)
        assert loaded, origin
        replayed = leader.counter(COMMIT) - snapshots_of(leader)[int(loaded[1])]
        own = await_that(lambda: logged_hash(where, end, compared, ['new']), "the new engine's state hash", 60, engine)
        send(1000, orders + 1)
        checks = {'it replays at most 1 GiB': replayed <= REPLAY_MAX, 'the state hashes agree': own == former}
        failed = [claim for claim, holds in checks.items() if not holds]
        return {'test': 'cold-start', 'pass': not failed, 'orders': orders, 'snapshot_index': int(loaded[1]),
                'compared_index': compared, 'replayed_bytes': replayed, 'live_s': round(live_s, 1),
                'log_begin': leader.status()['log_begin'], **({'why': 'untrue: ' + '; '.join(failed)} if failed else {})}


if __name__ == '__main__':
    arguments = lab.parser(__doc__)
    arguments.add_argument('--orders', type=int, default=20_000_000, help='(default: %(default)s)')
    arguments.add_argument('--members', type=int, default=3, help='each needs room for the log (default: %(default)s)')
    arguments.add_argument('--log-max', help='such as 64m, so that fewer orders bring a snapshot (default: not set)')
    lab.main(arguments, play)
