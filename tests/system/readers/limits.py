"""A message, a record or a handler that goes past a limit ends nobody."""
import os
import sys

from harness import main
from readers_rig import PEER, ReadersTest

REFUSED = 'refused: it is longer than the log takes'


class Limits(ReadersTest):
    def test_a_reply_arrives_up_to_the_limit_of_the_log_and_is_refused_beyond(self):
        limit = 4 * 1024 * 1024 // 8 - 64
        self.members(3)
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

    def test_an_application_that_prints_to_a_closed_pipe_goes_on(self):
        self.members()
        closed_output = 'import os, signal, sys; r, w = os.pipe(); os.close(r); os.dup2(w, 1); ' \
                        'signal.signal(signal.SIGPIPE, signal.SIG_DFL); os.execv(sys.argv[1], sys.argv[1:])'
        replica = self.start([sys.executable, '-c', closed_output, PEER, 'replica', '--dir', self.dir,
                              '--members', self.cluster.ingress()])
        self.assertEqual(self.ask('reply 3'), ['3 bytes'])
        self.assertEqual(replica.stop(), 0, replica.output())

    def test_a_handler_that_stands_still_keeps_its_bytes_and_misses_nothing(self):
        self.members(**{'log-term-length': '1m', 'session-timeout': '120s'})
        gateway = self.peer('stall', directory=self.cluster.members[0].driver_dir)
        self.assertEqual(gateway.wait(120), 0, gateway.output())
        self.assertIn('4005 told, 0 wrong', gateway.stdout)


if __name__ == '__main__':
    main()
