"""The released fulmar.rs: its example serves, its structs are the header's, and no panic reaches the library."""
import os
import pathlib
import subprocess

from harness import FULMAR, await_that, main, run
from harness.sequencer_rig import SequencerTest

TOTAL, PROBE = os.environ['RUST_TOTAL'], os.environ['RUST_PROBE']
HEADERS = pathlib.Path(__file__).resolve().parents[3] / 'drivers/bindings/c'
TOOL = os.path.abspath(FULMAR)


class Rust(SequencerTest):
    def test_the_structs_are_those_of_the_header(self):
        def compiles(text):
            return subprocess.run(['cc', '-fsyntax-only', '-I', HEADERS, '-xc', '-'], input=text, text=True, capture_output=True)
        claims = run([PROBE, 'layout']).stdout
        self.assertEqual(compiles(claims).stderr, '')
        self.assertIn('static assertion failed', compiles(claims.replace('CHECK(2 ==', 'CHECK(4 ==')).stderr)

    def test_the_example_adds_and_starts_again_from_its_snapshot(self):
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.scratch)
        self.assertIn('cluster', run([TOTAL, 'add', 1]).stderr)
        for numbers, sums in ((['5', 'five', '7'], ['5', 'that is no number, or too large a one', '12']), (['-2'], ['10'])):
            dev = self.start([TOOL, 'dev', '--json', '--', TOTAL])
            dev.await_line('"ready"', 60)
            added = run([TOTAL, 'add', *numbers], 60)
            self.assertEqual((added.returncode, added.stdout.splitlines()), (0, sums), added.output())
            self.assertIn('has stored one', run([TOOL, 'sequencer', 'snapshot', 'total', '--timeout', 60], 90).stdout)
            self.assertEqual(dev.stop(), 0)

    def test_a_panic_in_each_callback_becomes_a_failure(self):
        """The harness fails a test whose process aborts."""
        def begin(callback):
            return self.start([PROBE, *place, '--replica', callback, '--build', callback], env={'PANIC': callback})

        def snapshot(replica):
            return run([FULMAR, 'sequencer', 'snapshot', 'panicky', replica, '--dir', self.leader.driver_dir])
        self.members()
        place = ['--dir', self.clients.dir, '--members', self.cluster.ingress()]
        for callback in ('save', 'state_hash', 'drop'):
            replica = begin(callback)
            replica.await_line('live at index')
            if callback == 'drop':
                self.assert_done(snapshot(callback))
            else:
                self.assertIn(f'planted in {callback}', snapshot(callback).stderr)
            self.assertEqual(replica.stop(), 0)
            self.assertIn(f'planted in {callback}', replica.stderr)
        replica = begin('answer')
        replica.await_line('live at index')
        self.start([FULMAR, 'send', *place, '--to', 'panicky', 'hello'])
        self.assertEqual(replica.wait(), 1)
        await_that(lambda: 'in on_message (planted in answer)' in self.status(), 'the panic in the status')
        for callback in ('load', 'default'):
            replica = begin(callback)
            self.assertEqual(replica.wait(), 1)
            self.assertIn(f'planted in {callback}', replica.stderr)


if __name__ == '__main__':
    main()
