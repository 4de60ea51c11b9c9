"""A Requester whose driver runs in its own process."""
import os
import signal
import subprocess

from harness import await_that, main, run
from harness.bypass_rig import CPUS, LOAD, LOAD_WITHOUT_DRIVER, PEER, TELLER, BankTest, assert_one_thread_on
from harness.config import write_config


class Gateways(BankTest):
    def setUp(self):
        super().setUp()
        self.member()
        self.replica()

    def test_it_polls_a_port_and_outlives_a_long_pause(self):
        file = write_config(f'{self.scratch}/teller.toml', {
            'name': 'a', 'driver-dir': self.dir, 'port': 'udp', 'cpu': CPUS[-1], 'members': {0: self.members[1][2:]}})
        load = self.start([LOAD, '--cluster', file, '--fulmar-idle', 'wake', 'alice', 20000], stdin=subprocess.PIPE)
        load.send('10000\n')
        load.await_line('ended 1000\n', 60)
        self.assertTrue(os.path.exists(f'/dev/shm/fulmar-{load.pid}'))
        if len(CPUS) > 1:
            assert_one_thread_on(load, CPUS[-1])
        self.assertEqual(await_that(lambda: self.parties().get('gateway'), 'it has told')['cpu'], CPUS[-1])
        load.child.send_signal(signal.SIGSTOP)
        await_that(lambda: 'gateway' not in self.parties(), 'its session has ended', 60)
        load.child.send_signal(signal.SIGCONT)
        load.child.stdin.close()
        self.assertEqual(load.wait(120), 0, load.output())
        self.assertIn('made 20000, wrong 0, open 0', load.stdout)
        self.assertFalse(os.path.exists(f'/dev/shm/fulmar-{load.pid}'))

    def test_it_polls_the_programs_own_inline_driver(self):
        self.assertEqual(run([PEER, 'own-driver', *self.members], 90).stdout, 'carol has 7\n')

    def test_it_starts_a_driver_only_if_none_is_named(self):
        self.assertEqual(run([TELLER, *self.members, 'bob 5'], 60).stdout, 'bob has 5\n')
        self.assert_refused(run([TELLER, *self.members, '--dir', f'{self.scratch}/none', 'bob 5'], 60), 1, 'none')

    def test_a_program_without_a_driver_says_how_to_link_one(self):
        refused = subprocess.run([LOAD_WITHOUT_DRIVER, *self.members, '--fulmar-port', 'udp'], capture_output=True, text=True,
                                 check=False)
        self.assertIn('add fulmar-driver to its pkg-config line', refused.stderr)

    def test_mistakes_are_one_line(self):
        for flag, value, words in (('--fulmar-cpu', 4095, 'does not exist'), ('--fulmar-idle', 'nap', 'write wake'),
                                   ('--fulmar-port', 'af_xdp', 'af_xdp')):
            self.assert_refused(run([TELLER, *self.members, flag, value]), 1, words)
        self.assert_refused(run([TELLER, *self.members, '--dir', self.dir, '--fulmar-port', 'udp']), 1, 'remove either')
        no_server = f'memif:client:{self.scratch}/link'
        self.assert_refused(run([TELLER, '--members', '0=10.77.0.2:20000', '--fulmar-port', no_server], 60), 1, 'has no link')


if __name__ == '__main__':
    main()
