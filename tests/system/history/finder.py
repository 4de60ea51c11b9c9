"""Readers find an index or a time in a purged log, gateways resume by bookmarks, and nobody reads another history."""
import json
import os
import shutil
import signal

from harness import FULMAR, SystemTest, await_that, json_lines, main, run
from harness.cluster import Cluster
from harness.network import Loopback

PEER = os.environ['PLACE_PEER']
STATE_PEER = os.environ['STATE_PEER']


def index_of(bookmark):
    return int(bookmark.split(':')[1])


def received(lines):
    return [(line['index'], line.get('sequence'), line.get('answers')) for line in lines if 'index' in line]


class Finding(SystemTest):
    def members(self, count=1, sequencer=None, **settings):
        self.driver()
        self.cluster = Cluster(Loopback(), members=count, settings={
            'services': [], 'idle': 'sleep', 'log-term-length': '256k', 'segment-length': '1m',
            'sequencer': {'enabled': True, **(sequencer or {})}, **settings})
        self.addCleanup(self.cluster.close)
        self.cluster.start_all()
        self.leader = self.cluster.leader()
        self.where = ['--dir', self.dir, '--members', self.cluster.ingress()]

    def gateway(self, *args):
        done = run([PEER, 'gateway', *self.where, *args])
        self.assertEqual(done.returncode, 0, done.output())
        return json_lines(done.stdout)

    def staying_gateway(self, *args):
        gateway = self.start([PEER, 'gateway', *self.where, '--stay', 1, *args])
        gateway.await_line('"done"')
        return gateway

    def find(self, *args):
        done = run([PEER, 'find', *self.where, *args])
        self.assertEqual(done.returncode, 0, done.output())
        return json.loads(done.stdout)

    def assert_ends(self, process, reason, *words):
        self.assertEqual(process.wait(), 1, process.output())
        self.assertEqual(json_lines(process.stdout)[-1], {'ended': reason}, process.output())
        for word in words:
            self.assertIn(word, process.stderr)

    def snapshot(self):
        done = run([FULMAR, 'cluster', 'snapshot', '--dir', self.leader.driver_dir])
        self.assertEqual(done.returncode, 0, done.output())

    def restart(self):
        self.leader.process.stop()
        self.cluster.start(self.leader)

    def test_a_purged_log_is_searched_before_and_after_a_restart(self):
        self.members(sequencer={'retention': '0'})
        first = self.gateway('--count', 2500, '--length', 1000, '--quiet', 1)
        for _ in range(2):
            self.snapshot()
            lines = self.gateway('--count', 300, '--length', 1000)
        self.snapshot()
        await_that(lambda: self.leader.status()['log_begin'] > 0, 'a purge')
        wanted = lines[200]
        for is_restarted in (False, True):
            for found in self.find('--index', wanted['index']), self.find('--time', wanted['time']):
                self.assertEqual((found['index'], found['has_details'], found['sources']), (wanted['index'], 1, 1))
                self.assertLess(found['bytes'], 70_000)
            oldest = self.find()
            self.assertEqual(oldest['has_details'], 0 if is_restarted else 1)
            gone = f'the oldest index that is left is {oldest["place_index"] + 1};', 'backup'
            self.assert_ends(self.start([PEER, 'find', *self.where, '--index', oldest['place_index']]), 'LOG_PURGED', *gone)
            self.assert_ends(self.start([PEER, 'gateway', *self.where, '--from', 5]), 'LOG_PURGED', *gone)
            replayed = received(self.gateway('--from', wanted['index']))
            self.assertEqual(replayed[:101], received(lines[200:]))
            if not is_restarted:
                self.restart()
        self.assert_ends(self.start([PEER, 'gateway', *self.where, '--bookmark', first[0]['opened']]), 'LOG_PURGED', 'backup')

    def test_a_gateway_resumes_with_the_numbers_of_its_answers(self):
        self.members()
        self.start([STATE_PEER, 'replica', 'tally', 0, '--replica', 'a', *self.where]).await_line('live', 30)
        gateway = self.staying_gateway('--count', 400, '--length', 2000)
        gateway.await_line('"answers":400,')
        gateway.kill()
        lines = [line for line in json_lines(gateway.stdout) if 'index' in line]
        self.gateway('--count', 7, '--quiet', 1)
        # The answer that came longest after its message, which lies before the place of the bookmark.
        causes = {line['sequence']: line['index'] for line in lines if 'sequence' in line}
        answer = max((line for line in lines if 'answers' in line),
                     key=lambda line: sum(causes[line['answers']] < index < line['index'] for index in causes.values()))
        bookmark = lines[lines.index(answer) - 1]['bookmark']
        self.assertGreater(self.find('--index', answer['index'])['place_index'], causes[answer['answers']])
        self.snapshot()
        self.restart()

        resumed = self.gateway('--bookmark', bookmark)
        self.assertEqual({key: resumed[0][key] for key in ('survived_index', 'survived_sequence', 'is_history_changed')},
                         {'survived_index': index_of(bookmark), 'survived_sequence': 400, 'is_history_changed': 0})
        rest = received(lines[lines.index(answer):])
        self.assertEqual(received(resumed)[:len(rest)], rest)
        foreign = ':'.join(['1' * 32, *bookmark.split(':')[1:]])
        self.assert_ends(self.start([PEER, 'gateway', *self.where, '--bookmark', foreign]), 'OTHER_HISTORY', 'does not descend')

    def test_a_gateway_that_has_gone_back_for_old_causes_outlives_a_purge(self):
        self.members(sequencer={'retention': '0'})
        # Without its claim, the members could release the log before the second replica has begun.
        self.start([STATE_PEER, 'replica', 'tally', 0, '--replica', 'b', '--standby', *self.where]).await_line('live', 30)
        self.gateway('--count', 4000, '--length', 1000, '--quiet', 1)
        bookmark = self.gateway('--count', 2)[1]['bookmark']
        # It answers from the first message on, so the gateway goes back to the beginning of the log.
        self.start([STATE_PEER, 'replica', 'tally', 0, '--replica', 'a', '--snapshots', f'{self.leader.dir}.tally',
                    *self.where]).await_line('live', 30)
        gateway = self.start([PEER, 'gateway', *self.where, '--bookmark', bookmark, '--stop-after-skipping', 500])
        self.assertEqual(os.waitid(os.P_PID, gateway.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT).si_code, os.CLD_STOPPED)
        self.snapshot()  # A purge ends at a member's snapshot that lies before the application's.
        stored = run([FULMAR, 'sequencer', 'snapshot', '--dir', self.leader.driver_dir])
        self.assertEqual(stored.returncode, 0, stored.output())
        await_that(lambda: self.leader.status()['log_begin'] > 2 << 20, 'a purge')
        gateway.child.send_signal(signal.SIGCONT)
        self.assertEqual(gateway.wait(), 0, gateway.stderr)
        indexes = [index for index, _, _ in received(json_lines(gateway.stdout))]
        self.assertEqual(indexes, sorted(set(indexes)))
        self.assertGreaterEqual(gateway.stdout.count('"answers"'), 4002)

    def test_a_recovery_ends_who_has_read_further_and_tells_bookmarks_what_is_left(self):
        self.members(3)
        gateway = self.staying_gateway('--count', 5)
        gateway.kill()
        kept = json_lines(gateway.stdout)[-1]['done']
        survivor, other = (member for member in self.cluster.members if member is not self.leader)
        self.cluster.await_caught_up(survivor)
        survivor.process.stop()
        gateway = self.staying_gateway('--count', 20, '--length', 1000)
        lost = json_lines(gateway.stdout)[-1]['done']
        self.leader.kill()
        other.kill()
        recovered = run([FULMAR, 'cluster', 'recover', survivor.dir, '--give-up', f'{self.leader.id},{other.id}'])
        self.assertEqual(recovered.returncode, 0, recovered.output())
        self.cluster.start(survivor)
        self.assertEqual(gateway.wait(), 1, gateway.output())

        opened = self.gateway('--bookmark', lost)[0]
        cut = opened['survived_index']
        self.assertEqual((opened['survived_sequence'], opened['is_history_changed'], index_of(opened['opened'])), (0, 1, cut))
        self.assertTrue(index_of(kept) <= cut < index_of(lost) - 20, (kept, cut, lost))
        self.assertNotEqual(opened['opened'][:32], lost[:32])
        opened = self.gateway('--bookmark', kept)[0]
        self.assertEqual((opened['survived_index'], opened['survived_sequence'], opened['is_history_changed']), (cut, 5, 1))
        self.assert_ends(gateway, 'OTHER_HISTORY', 'recovered')

    def test_a_reader_of_a_replaced_cluster_ends(self):
        self.members()
        self.gateway('--count', 20, '--length', 1000)
        observer = self.start([STATE_PEER, 'observe', '--names', 'tally', '--registers', 0, *self.where])
        observer.await_line('live', 30)
        self.leader.kill()
        shutil.rmtree(self.leader.dir)
        self.cluster.start(self.leader)
        self.assertEqual(observer.wait(), 1, observer.output())
        self.assertIn('does not descend', observer.stderr)


if __name__ == '__main__':
    main()
