"""A log in which a timer has marked its batch."""
import json
import pathlib
import struct
import subprocess
import tarfile

from harness import main, run
from harness.dev_rig import EXAMPLES, TOOL
from harness.sequencer_rig import SequencerTest

SAMPLE = pathlib.Path(__file__).resolve().parents[2] / 'golden/rules/timers.tar.xz'
ENGINE = f'{EXAMPLES}/exchange/exchange_engine'
SMALL_LOG = {'log-term-length': '256k', 'segment-length': '256k'}
MARKED_BATCH = struct.pack('<4H', 48, 1, 7107, 0x8001)


class Stored(SequencerTest):
    def place(self):
        return ['--members', self.cluster.ingress(), '--dir', self.clients.dir]

    def let_an_order_expire(self):
        self.start([ENGINE, *self.place()])
        desk = subprocess.run([f'{EXAMPLES}/exchange/exchange_gateway', *self.place()], input='sell 100 FULM 10.15 for 100ms\n',
                              capture_output=True, text=True, timeout=60, check=True)
        self.assertIn('its time is over', desk.stdout)
        self.leader.process.stop()

    def marked_batches(self):
        return sum(segment.read_bytes().count(MARKED_BATCH) for segment in pathlib.Path(self.leader.dir).glob('*.rec'))

    def write_sample(self):
        self.members(**SMALL_LOG)
        self.let_an_order_expire()
        with tarfile.open(SAMPLE, 'w:xz') as sample:
            sample.add(self.leader.dir, 'node0')

    def test_the_stored_sample_replays_and_goes_on(self):
        with tarfile.open(SAMPLE) as sample:
            self.members(fill=sample.extractall, **SMALL_LOG)
        self.assertEqual(self.marked_batches(), 1)
        self.let_an_order_expire()
        self.assertEqual(self.marked_batches(), 2)
        replayed = json.loads(run([ENGINE, '--replay', self.leader.dir, '--tool', TOOL]).stdout)
        self.assertEqual(replayed['verdict'], 'equal')


if __name__ == '__main__':
    main()
