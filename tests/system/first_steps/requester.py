"""A Requester among real processes that are killed and stopped."""
import os
import shutil
import signal
import subprocess

from harness import FULMAR, SLOW, await_that, main, run
from harness.dev_rig import BANK, TELLER
from harness.sequencer_rig import SequencerTest

LOAD = os.environ.get('TELLER_LOAD', 'build/tests/system/first_steps/teller_load')


class Requester(SequencerTest):
    def setUp(self):
        super().setUp()
        self.members(3, **{'session-timeout': f'{3 * SLOW:.0f}s'})
        self.own = self.driver(directory=f'{self.scratch}/own')
        self.at = ['--members', self.cluster.ingress(), '--dir', self.own.dir]
        bank = [BANK, '--members', self.cluster.ingress(), '--dir', self.clients.dir]
        self.banks = [self.start([*bank, '--replica', name]) for name in 'ab']
        for replica in self.banks:
            replica.await_line('live')

    def await_ended(self, load, count):
        load.await_line(f'ended {count}\n', 120)

    def pause_until_gone(self, load):
        load.child.send_signal(signal.SIGSTOP)
        await_that(lambda: self.source('teller', self.cluster.leader())['gone'], 'it is declared gone', 60)

    def balance(self, account):
        return int(run([FULMAR, 'send', '--members', self.cluster.ingress(), f'{account} 0']).stdout.split()[-1])

    def test_each_request_ends_once_with_its_own_answer(self):
        load = self.start([LOAD, *self.at, 'alice', '100000'], stdin=subprocess.PIPE)

        def stage(begin):
            """Returns while the first requests of the next 25,000 are in flight."""
            load.send(f'{begin + 25000}\n')
            self.await_ended(load, begin + 1000)

        for begin in (0, 25000):
            leader = self.cluster.leader()
            stage(begin)
            leader.kill()
            self.await_ended(load, begin + 25000)
            self.cluster.start(leader)
        stage(50000)
        self.pause_until_gone(load)
        load.child.send_signal(signal.SIGCONT)
        leader = self.cluster.leader()
        stage(75000)
        self.own.kill()
        leader.kill()
        self.driver(directory=self.own.dir)
        self.assertEqual(load.wait(180), 0, load.stdout[-2000:] + load.stderr)
        self.assertIn('made 100000, wrong 0, open 0', load.stdout)
        self.assertEqual(self.balance('alice'), 100000)
        self.assertGreaterEqual(self.source('teller', self.cluster.leader())['epoch'], 3)

    def test_its_destructor_delivers_the_open_requests(self):
        def leave(before_the_end):
            load = self.start([LOAD, *self.at, 'alice', '100000', 'leave'], stdin=subprocess.PIPE)
            load.await_line('leaving')
            before_the_end()
            load.send('\n')
            self.assertEqual(load.wait(120), 0)
            return load.stderr

        self.assertEqual(leave(lambda: None), '')
        self.assertEqual(self.balance('alice'), 100000)
        self.assertIn('100000 of its requests may not be', leave(lambda: [each.kill() for each in self.cluster.members]))

    def test_a_successor_is_not_fenced(self):
        first = self.start([LOAD, *self.at, 'alice', '100000000'])
        self.await_ended(first, 1000)
        self.pause_until_gone(first)
        second = self.start([LOAD, *self.at, 'bob', '100000000'])
        self.await_ended(second, 1000)
        first.child.send_signal(signal.SIGCONT)
        self.assertEqual(first.wait(60), 1)
        self.assertIn('open 0, end FENCED', first.stdout)
        lines = len(second.stdout.splitlines())
        await_that(lambda: len(second.stdout.splitlines()) > lines + 2, 'the successor goes on', 60, second)
        self.assertNotIn('request', second.stdout)

    def test_after_its_restart_it_takes_no_answer_of_the_earlier_run(self):
        self.assertEqual(run([TELLER, *self.at, 'alice 1']).returncode, 0)
        for replica in self.banks:
            replica.child.send_signal(signal.SIGSTOP)
        for epoch, request in ((2, 'alice 10'), (3, 'bob 5')):
            teller = self.start([TELLER, *self.at, request])
            wanted = {'epoch': epoch, 'sequence': 1}
            await_that(lambda: wanted.items() <= self.source('teller').items(), 'the request is in the order')
        for replica in self.banks:
            replica.child.send_signal(signal.SIGCONT)
        self.assertEqual((teller.wait(60), teller.stdout), (0, 'bob has 5\n'))

    def test_a_cut_of_the_history_is_reported(self):
        load = self.start([LOAD, *self.at, 'alice', '100000000'])
        self.await_ended(load, 1000)
        survivor, *lost = self.cluster.members
        for member in self.cluster.members:
            member.kill()
        for member in lost:
            shutil.rmtree(member.dir)
        recovered = run([FULMAR, 'cluster', 'recover', survivor.dir, '--give-up', '1,2'])
        self.assertEqual(recovered.returncode, 0, recovered.output())
        self.cluster.start(survivor)
        self.assertEqual(load.wait(120), 1)
        self.assertIn('open 0, end OTHER_HISTORY', load.stdout)
        self.assertIn('even answered requests may be undone', load.stdout)


if __name__ == '__main__':
    main()
