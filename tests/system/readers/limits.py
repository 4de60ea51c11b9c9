"""A message, a record or a handler that goes past a limit ends nobody."""
import os

from harness import main
from readers_rig import ReadersTest

REFUSED = 'refused: it is longer than the log takes'


class Limits(ReadersTest):
    def test_a_reply_arrives_up_to_the_limit_of_the_log_and_is_refused_beyond(self):
        limit = 4 * 1024 * 1024 // 8 - 64
        self.members(3, **{'election-timeout': '1s'})
        replicas = [self.replica('a'), self.replica('b')]
        answers = self.ask('max', f'reply {limit + 1}', 'reply 200000', f'reply {limit}', f'reply {limit + 1}',
                           'reply 17000000', 'longest', 'longer', 'reply 1')
        self.assertEqual(answers, [str(limit), REFUSED, '200000 bytes', f'{limit} bytes', REFUSED, REFUSED, str(limit),
                                   'too long', '1 bytes'])
        # A replica that reads all of it later computes the same.
        replicas.append(self.replica('late'))
        for replica in replicas:
            self.await_error(replica, f'with 17000000 bytes, which is refused: the log takes {limit}')
            self.assertEqual(replica.stop(), 0, replica.output())
            others = [line for line in replica.stderr.splitlines() if 'is refused' not in line and 'waiting' not in line]
            self.assertEqual(others, [])

    def test_a_record_that_is_too_long_fails_one_snapshot(self):
        self.members()
        folder = os.path.join(self.scratch, 'snapshots')
        replica = self.replica('a', '--snapshots', folder, '--snapshot-interval', 1)
        self.ask('record 1100000')
        self.await_error(replica, 'has failed: it wrote a record of 1100000 bytes, and a record has 1 to 1048512')
        self.assertIn('sequencer failed snapshots: obedient/a', self.clients.fulmar('stat').stdout)
        self.ask('record 500000')
        self.assertEqual(replica.stop(), 0, replica.output())
        self.assertGreater(os.path.getsize(os.path.join(folder, max(os.listdir(folder)))), 500000)

    def test_a_handler_that_stands_still_keeps_its_bytes_and_misses_nothing(self):
        self.members(**{'log-term-length': '1m', 'session-timeout': '120s'})
        gateway = self.peer('stall', directory=self.cluster.members[0].driver_dir)
        self.assertEqual(gateway.wait(120), 0, gateway.output())
        self.assertIn('4005 told, 0 wrong', gateway.stdout)


if __name__ == '__main__':
    main()
