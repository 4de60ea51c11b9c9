#!/usr/bin/env python3
"""An application switches in place in the middle of ten million messages. An offline replay of the backup must agree with every
output and every state hash. A replay through an empty application shows what reading the backup costs."""
import contextlib
import statistics
import tempfile

import lab
from canary import COMPARE_INTERVAL, PEER, fulmar, progress, replay
from harness import Process, await_that
from harness.cluster import Cluster
from harness.network import Loopback


def record(run_, backup, inputs):
    """Returns the last index of version 1."""
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(Cluster(Loopback(), run_.out, members=1, settings={
            'services': [], 'sequencer': {'enabled': True}}))
        cluster.start_all()
        beside = ['--dir', cluster.leader().driver_dir]
        where = [*beside, '--members', cluster.ingress()]
        stack.enter_context(Process([PEER, 'build', '1,2', *where])).await_line('live at index', 60)
        gateway = stack.enter_context(Process([PEER, 'ask', *where, '--count', inputs, '--window', 4000]))
        patience = 60 + inputs / 10_000
        await_that(lambda: progress(gateway)['answered'] >= inputs // 2, 'half of the answers', patience, gateway)
        assert fulmar('sequencer', 'switch', 'counter', '--to', 2, *beside)[0]['way'] == 'in place'
        run_.say('version 2 is active')
        assert gateway.wait(patience) == 0 and progress(gateway)['wrong'] == 0, gateway.output()
        fulmar('backup', 'run', backup, '--once', *where)
        counter = next(each for each in fulmar('sequencer', 'status', *beside)[0]['sources'] if each['name'] == 'counter')
        return counter['changes'][-1]['index']


def play(run_):
    inputs = run_.options.messages // 2
    with tempfile.TemporaryDirectory(prefix='fulmar-replay-') as scratch:
        backup = f'{run_.out or scratch}/backup'
        switched_at = record(run_, backup, inputs)
        run_.say('the backup is whole')
        both, old = replay(backup, 'build', '1,2'), replay(backup, 'build', '1,1')
        empty = statistics.median(replay(backup, 'empty')['rate'] for _ in range(5))
    checks = {
        'every output agrees': (both['verdict'], both['outputs']) == ('equal', inputs),
        'every state hash was compared': both['states'] >= both['to'] // COMPARE_INTERVAL,
        'both versions have state hashes': COMPARE_INTERVAL <= switched_at < both['to'] // COMPARE_INTERVAL * COMPARE_INTERVAL,
        'version 1 alone differs after the switch': old['status'] == 1 and old['first'][0]['index'] > switched_at}
    failed = [claim for claim, holds in checks.items() if not holds]
    return {'test': 'replay', 'pass': not failed, 'indexes': both['to'], 'switched_at': switched_at, 'states': both['states'],
            'indexes_per_s': both['rate'], 'empty_indexes_per_s': empty,
            **({'why': 'untrue: ' + '; '.join(failed)} if failed else {})}


if __name__ == '__main__':
    arguments = lab.parser(__doc__, has_secure=False)
    arguments.add_argument('--messages', type=int, default=10_000_000,
                           help='half of them answers; two state hashes need 2,200,000 (default: %(default)s)')
    lab.main(arguments, play)
