#!/usr/bin/env python3
"""An application with a large state takes a snapshot and sends it to the members, while a second replica answers. Then
both are killed, and a third one fetches the snapshot. No replica needs much more heap than the state, messages are
answered throughout, and the members hold no election."""
import contextlib
import json
import os
import tempfile
import threading
import time

import lab
from harness import FULMAR, Process, limit, run
from harness.cluster import TERM, Cluster
from harness.network import Loopback
from harness.sealing import SEALING

PEER = os.environ.get('STATE_PEER', 'build/tests/lab/state_peer')
EXTRA_MB_MAX = 64


def heap_mb(process):
    """Anonymous memory. The log's buffers are shared with the driver, and files are the kernel's."""
    with contextlib.suppress(OSError), open(f'/proc/{process.pid}/status', encoding='ascii') as status:
        return next((int(line.split()[1]) / 1024 for line in status if line.startswith('RssAnon:')), 0)
    return 0


class HeapWatch(threading.Thread):
    """Samples a process's heap until it ends."""

    def __init__(self, process):
        super().__init__(daemon=True)
        self.process = process
        self.peak_mb = 0
        self.start()

    def run(self):
        while self.process.returncode is None:
            self.peak_mb = max(self.peak_mb, heap_mb(self.process))
            time.sleep(0.005)


def play(run_):
    megabytes = run_.options.megabytes
    patience = 60 + megabytes
    settings = {'services': [], 'idle': 'sleep', 'election-timeout': '1s', 'sequencer': {'enabled': True}}
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(Cluster(Loopback(), run_.out, settings=settings))
        cluster.start_all()
        leader = cluster.leader()
        driver = SEALING.driver('gateway', stack.enter_context(tempfile.TemporaryDirectory(dir='/dev/shm')) + '/driver')
        stack.callback(driver.finish)

        def peer(*args):
            process = Process([PEER, *args, '--dir', driver.dir, '--members', cluster.ingress()])
            stack.callback(process.finish)
            return process

        def replica(name):
            return HeapWatch(peer('replica', 'tally', megabytes, '--replica', name))

        replicas = {name: replica(name) for name in 'ab'}
        for watch in replicas.values():
            watch.process.await_line('live at index', patience)
        term = leader.counter(TERM)
        sender = peer('send', '--count', 10**12, '--open', 1)
        sender.await_line('open')
        run_.say(f'two replicas with {megabytes} MB of state answer a gateway')

        begin = time.monotonic()
        asked = run([FULMAR, 'sequencer', 'snapshot', 'tally', '--dir', leader.driver_dir, '--timeout',
                     round(limit(patience))], 2 * patience)
        assert asked.returncode == 0, asked.output()
        kept_s = time.monotonic() - begin
        assert sender.stop() == 0, sender.output()
        sent = json.loads(sender.stdout.splitlines()[-1])
        run_.say(f'the members keep the snapshot after {kept_s:.1f} s')

        for watch in replicas.values():
            watch.process.kill()
        begin = time.monotonic()
        replicas['c'] = replica('c')
        origin = replicas['c'].process.await_line('began with', patience).strip()
        live_s = time.monotonic() - begin
        asker = peer('send')
        assert asker.wait() == 0, asker.output()
        # The gateway may have left one message unanswered.
        missing = sent['answered'] + 1 - json.loads(asker.stdout.splitlines()[-1])['last']

        extra = {name: round(watch.peak_mb - megabytes, 1) for name, watch in replicas.items()}
        elections = max(member.counter(TERM) for member in cluster.members) - term
        checks = {'the new replica has fetched a snapshot': 'from member' in origin,
                  'it has the whole state': missing in (0, -1),
                  f'no replica needs {EXTRA_MB_MAX} MB more than its state': max(extra.values()) < EXTRA_MB_MAX,
                  'no message is refused': sent['refused'] == 0,
                  'messages are answered throughout': sent['silence_ms'] < run_.options.silence_ms,
                  'there is no election': elections == 0}
        failed = [claim for claim, holds in checks.items() if not holds]
        return {'test': 'large-state', 'pass': not failed, 'megabytes': megabytes, 'extra_heap_mb': extra,
                'kept_s': round(kept_s, 1), 'live_s': round(live_s, 1), 'answered': sent['answered'],
                'silence_ms': sent['silence_ms'], 'elections': elections,
                **({'why': 'untrue: ' + '; '.join(failed)} if failed else {})}


if __name__ == '__main__':
    arguments = lab.parser(__doc__)
    arguments.add_argument('--megabytes', type=int, default=1024, help='of state (default: %(default)s)')
    arguments.add_argument('--silence-ms', type=int, default=1000,
                           help='the longest wait for an answer that passes (default: %(default)s)')
    lab.main(arguments, play)
