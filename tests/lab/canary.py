#!/usr/bin/env python3
"""A build gets one answer wrong among a million. Two canaries of it run beside one replica, and then it replays a member's
directory and a backup. Each names the input with both outputs. The log knows nothing of the canaries, and no alarm fires."""
import contextlib
import json
import os
import shutil
import signal
import tempfile
import time

import lab
from alarms_recorder import Recorder, fetch
from harness import FULMAR, Process, await_that, json_lines, run
from harness.cluster import PATIENT, Cluster
from harness.network import Loopback
from harness.sealing import SEALING

PEER = os.environ.get('SEQUENCER_PEER', 'build/tests/system/sequencer_peer')
COMPARE_INTERVAL = 1 << 20  # indexes between two state hashes


def fulmar(*args):
    done = run([FULMAR, *args, '--json'], 300)
    assert done.returncode == 0, done.output()
    return json_lines(done.stdout)


def progress(gateway):
    return [{'answered': 0}, *json_lines(gateway.stdout.partition('open\n')[2])][-1]


def replay(directory, *build):
    """Returns the outcome, with the exit status and the indexes per second."""
    begin = time.monotonic()
    done = run([PEER, *build, '--replay', directory, '--tool', FULMAR], 300)
    outcome = json.loads(done.stdout)
    assert 'error' not in outcome, done.output()
    return {**outcome, 'status': done.returncode, 'rate': round(outcome['to'] / (time.monotonic() - begin))}


def play(run_):
    is_short = run_.options.short
    outputs = 20_000 if is_short else run_.options.outputs
    planted = outputs * 2 // 3
    assert is_short or shutil.which('promtool'), 'promtool is missing; install the package prometheus'
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(Cluster(Loopback(), run_.out, members=1 if is_short else 3, settings={
            'services': [], **PATIENT, 'sequencer': {'enabled': True, 'on-divergence': 'hold'}}))
        cluster.start_all()
        leader = cluster.leader()
        scratch = stack.enter_context(tempfile.TemporaryDirectory())
        driver = SEALING.driver('gateway', f'{cluster.driver_dirs}/clients', '--term-buffer-sparse-file', 'true', small=False)
        stack.callback(driver.finish)
        where = ['--dir', driver.dir, '--members', cluster.ingress()]

        def start(*args):
            return stack.enter_context(Process(args))

        def serve(member):
            return start(FULMAR, 'metrics', '--dir', member.driver_dir, '--http', 0).await_line('http://').split('/')[2]

        def status_at_end():
            status = fulmar('sequencer', 'status', '--dir', leader.driver_dir)[0]
            assert (status['advice'], status['refused']) == ([], 0), status
            counter = next(source for source in status['sources'] if source['name'] == 'counter')
            return [each['outputs'] for each in counter['canaries']] == [outputs] * 2 and counter

        start(PEER, 'count', *where, '--replica', 'the-writer').await_line('live at index', 60)
        addresses = {member: serve(member) for member in cluster.members}
        recorder = stack.enter_context(Recorder(addresses.values(), scratch))
        canaries = [start(PEER, 'slip', planted, *where, '--canary', '--json', '--replica', f'the-canary-{name}')
                    for name in 'ab']
        for canary in canaries:
            canary.await_line('"live":true', 60)
        # Nobody waits for a canary, so the first answers come while one stands still.
        os.kill(canaries[1].pid, signal.SIGSTOP)
        gateway = start(PEER, 'ask', *where, '--count', outputs)
        await_that(lambda: progress(gateway)['answered'] >= min(outputs, 200_000), 'answers', 60, gateway)
        os.kill(canaries[1].pid, signal.SIGCONT)
        assert gateway.wait(60 + outputs / 10_000) == 0, gateway.output()
        run_.say(f'{outputs} messages are answered')
        counter = await_that(status_at_end, 'both canaries at the end', 120, canaries[1])
        await_that(lambda: 'name="counter"} 1' in ''.join(
            line for line in fetch(addresses[leader], '/metrics', 10).splitlines() if 'canary_differences{' in line),
            'the metric')
        row = await_that(lambda: [row for row in json.loads(fetch(addresses[leader], '/api/overview', 10))['sources']
                                  if row['canary_outputs'] == outputs], "the page's row")[0]
        if not is_short:
            run_.say('the alert rules get a minute of metrics')
            recorder.await_scrapes(70)
            assert not recorder.has_any_fired(), 'an alert has fired'
        assert [canary.stop() for canary in canaries] == [0, 0], canaries[0].output() + canaries[1].output()
        live = [[line['difference'] for line in json_lines(canary.stdout) if 'difference' in line] for canary in canaries]
        assert live[0], canaries[0].output()
        found = live[0][0]
        cause = fulmar('sequencer', 'log', *where, '--from', found['index'], '--count', 1)[0]

        backup = f'{scratch}/backup'
        fulmar('backup', 'run', backup, '--once', *where)
        offline = [replay(directory, 'slip', planted) for directory in (leader.dir, backup)]
        right = replay(backup, 'count')
        checks = {
            'the index is that of the planted input': cause['message'] == found['input']['message'] == str(planted),
            'both outputs are shown': [each['message'] for each in found['logged'] + found['own']] == [
                f'{planted} {planted}', f'{planted} {planted + 1}'],
            'all find that one difference': live + [each['first'] for each in offline] == [[found]] * 4,
            'the replays compare all': [(each['status'], each['outputs']) for each in [*offline, right]] == [
                (1, outputs), (1, outputs), (0, outputs)],
            'every state hash agrees': right['states'] >= right['to'] // COMPARE_INTERVAL,
            'the status names it': [(each['differences'], each['first_difference']) for each in counter['canaries']] == [
                (1, found['index'])] * 2,
            'the log names the replica and no canary': [
                run(['grep', '-rqF', name, backup], 300).returncode for name in ('the-writer', 'the-canary')] == [0, 1],
            'the application runs': (counter['state'], counter['diverged'], counter['standbys']) == ('running', 0, []),
            'the page has only a notice': (row['severity'], row['canaries'], row['canary_differences']) == ('notice', 2, 1),
            'the gateway has the right answers': progress(gateway)['wrong'] == 0}
        failed = [claim for claim, holds in checks.items() if not holds]
        return {'test': 'canary', 'pass': not failed, 'outputs': outputs, 'states': right['states'], 'difference': found,
                'directory_indexes_per_s': offline[0]['rate'], 'backup_indexes_per_s': right['rate'],
                **({'why': 'untrue: ' + '; '.join(failed)} if failed else {})}


if __name__ == '__main__':
    arguments = lab.parser(__doc__)
    arguments.add_argument('--outputs', type=int, default=1_000_000, help='(default: %(default)s)')
    arguments.add_argument('--short', action='store_true', help='one member, 20,000 outputs, and no alert rules')
    lab.main(arguments, play)
