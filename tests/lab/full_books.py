#!/usr/bin/env python3
"""The exchange as it would be deployed: three members at `quorum`, two engines with full books, whose snapshots the members
keep, and a backup. One gateway sends as fast as it is answered, or at a fixed rate.
Measures the rate, the round trips and the longest pause."""
import json
import os
import time

import lab
from harness import FULMAR, Process, await_that, json_lines, run
from harness.cluster import COMMIT
from harness.machine_load import MachineLoad
from separate_processes import Exchange, text_of

# An engine holds 1,000,000 orders, and rejects further ones. This leaves room for those that are on their way.
OPEN = 990_000
UNANSWERED_MAX = 4096  # of exchange_load


def snapshots_of(member):
    status = run([FULMAR, 'sequencer', 'status', '--json', '--dir', member.driver_dir])
    assert status.returncode == 0, status.output()
    return {each['index'] for application in json.loads(status.stdout)['retention']['applications']
            for each in application['snapshots']}


def backup_position(cluster):
    return max((backup['position'] for backup in cluster.leader().status()['backups']), default=-1)


def play(run_):
    options = run_.options
    sequencer = {'enabled': True, **({'log-max': options.log_max} if options.log_max else {})}
    with Exchange('quorum', run_.out, sequencer=sequencer) as exchange:
        cluster = exchange.cluster
        second = exchange.start('engine', '--replica', 'second')
        exchange.callback(second.finish)
        second.await_line('live at index', 60)
        backup = Process([FULMAR, 'backup', 'run', os.path.join(cluster.dir, 'backup'), '--json', '--dir', exchange.driver.dir,
                          '--members', cluster.ingress()])
        exchange.callback(backup.finish)
        await_that(lambda: backup_position(cluster) >= 0, "the backup's claim", 60, backup)
        term = max(exchange.terms())
        run_.say('three members, two engines and a backup are at work')

        before = MachineLoad()
        with exchange.start('load', '--rate', options.rate, '--open', options.open, '--count', options.orders) as load:
            assert load.wait(60 + (options.open + options.orders) / 2000) == 0, load.output()
        machine = MachineLoad().since(before, options.open + options.orders)
        ended, end = time.monotonic(), cluster.leader().counter(COMMIT)
        found = json.loads(load.stdout)
        run_.say(f'{found["rate"]:.0f} orders/s: {text_of(found["rtt_ns"])}; '
                 f'the longest pause was {found["longest_pause_ns"] / 1e6:.0f} ms')
        assert abs(found['open_orders'] - options.open) <= 2 * UNANSWERED_MAX, f'{found["open_orders"]} orders were open'

        await_that(lambda: backup_position(cluster) >= end, 'the backup has all orders', 300, backup)
        backup_s = time.monotonic() - ended
        snapshots = await_that(lambda: snapshots_of(cluster.leader()), 'the members keep a snapshot of the engine')
        backup.stop()
        return {'test': 'full-books', 'pass': True, 'orders': options.orders, **machine,
                **{key: found[key] for key in ('open_orders', 'seconds', 'rate', 'rtt_ns', 'longest_pause_ns')},
                'log_bytes': end, 'snapshots_kept': len(snapshots), 'backup_complete_after_s': round(backup_s, 1),
                'backup_gaps': json_lines(backup.stdout)[-1]['gaps'], 'elections': max(exchange.terms()) - term}


if __name__ == '__main__':
    arguments = lab.parser(__doc__)
    arguments.add_argument('--open', type=int, default=OPEN, help='orders that stay open (default: %(default)s)')
    arguments.add_argument('--orders', type=int, default=10_000_000, help='orders and cancels after those (default: %(default)s)')
    arguments.add_argument('--rate', type=int, default=0, help='orders a second (default: as many as are answered)')
    arguments.add_argument('--log-max', help='such as 64m, so that fewer orders bring a snapshot (default: not set)')
    lab.main(arguments, play)
