"""A port's key `capture`."""
import os
import shutil
import unittest

from harness import FULMAR, FULMARD, SystemTest, await_that, json_lines, main, run
from harness.hindrances import leave_room, small_disk

CHANNEL = '--channel', 'aeron:udp?endpoint=10.77.0.2:40123'


@unittest.skipUnless(shutil.which('tshark'), 'tshark is missing; run scripts/setup --checks')
class Captures(SystemTest):
    def stream(self, file, count):
        """Returns the sending driver, which captures."""
        receiving = self.driver('--port', f'memif:server:{self.scratch}/link,fault=loss:0.05+seed:1+dir:rx',
                                directory=f'{self.dir}-2')
        sending = self.driver('--port', f'memif:client:{self.scratch}/link,capture={file}')
        subscriber = self.start([FULMAR, 'sub', '--dir', receiving.dir, *CHANNEL, '--count', count])
        sent = sending.fulmar('pub', *CHANNEL, '--message', 'x' * 1000, '--count', count)
        self.assertEqual((sent.returncode, subscriber.wait()), (0, 0), sent.output())
        return sending

    def columns(self, file, *fields):
        read = run(['tshark', '-n', '-r', file, '-d', 'udp.port==40123,aeron', '-T', 'fields',
                    *(f'-e{field}' for field in fields)], 120)
        self.assertEqual(read.returncode, 0, read.stderr)
        return [[cell for cell in column if cell] for column in zip(*(line.split('\t') for line in read.stdout.splitlines()))]

    def test_tshark_decodes_a_lossy_stream(self):
        file = f'{self.scratch}/port.pcap'
        sending = self.stream(file, 500)
        self.assert_refused(run([FULMARD, '--dir', f'{self.dir}-3', '--port', f'null:,ip=10.0.0.1/24,capture={file}']),
                            1, 'another port writes to it')
        self.assertEqual(sending.stop_driver(), 0)
        self.assertEqual(os.stat(file).st_mode & 0o777, 0o600)
        arp, setups, offsets, naks, malformed = self.columns(
            file, 'arp.opcode', 'aeron.setup.type', 'aeron.data.term_offset', 'aeron.nak.type', '_ws.malformed')
        self.assertTrue(arp and setups and naks and not malformed)
        self.assertGreater(len(offsets), 500)

    def test_a_full_disk_ends_only_the_capture(self):
        disk = small_disk(self)
        leave_room(disk, 1)
        sending = self.stream(f'{disk}/port.pcap', 3000)
        sending.await_line('has ended (No space left on device)')
        await_that(lambda: any(each.get('label', '').endswith('capture-dropped') and each['value'] > 1000
                               for each in json_lines(sending.fulmar('stat', '--json').stdout)), 'the rest is counted')
        self.assertGreater(len(self.columns(f'{disk}/port.pcap', 'frame.number')[0]), 100)


if __name__ == '__main__':
    main()
