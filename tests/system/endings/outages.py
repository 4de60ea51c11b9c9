"""After the network or the descriptors have failed for a while, the data is whole or the tools say that it is not."""
import contextlib
import resource
import subprocess

from harness import FULMAR, await_that, json_lines, main, udp_port
from harness.archive_rig import ARCHIVE, ArchiveTest
from harness.driver_files import Cnc

SENDER_POSITION, RECORDED_POSITION = 2, 100  # types of counters


@contextlib.contextmanager
def without_descriptors(process):
    usual = resource.prlimit(process.pid, resource.RLIMIT_NOFILE)
    resource.prlimit(process.pid, resource.RLIMIT_NOFILE, (3, usual[1]))
    yield
    resource.prlimit(process.pid, resource.RLIMIT_NOFILE, usual)


class Outages(ArchiveTest):
    def publisher(self, channel):
        return self.start([FULMAR, 'pub', '--dir', self.dir, '--channel', channel, '--timeout', 60], stdin=subprocess.PIPE)

    def await_position(self, counter, position):
        await_that(lambda: any(kind == counter and value >= position for _, kind, value, _ in Cnc(self.dir).counters()),
                   f'a counter of type {counter} reaches {position}', 30)

    def test_an_archive_records_everything_after_a_lack_of_descriptors(self):
        driver = self.driver()
        archive = self.start([ARCHIVE, '--attach', self.dir, '--archive-dir', f'{self.scratch}/archive',
                              '--segment-file-length', '64k'])
        archive.await_line('ready in')
        self.verb('record', 'aeron:ipc', 1001, '--detach')
        line = 'x' * 992 + '\n'  # a frame of 1 KiB
        with without_descriptors(archive):
            publisher = self.publisher('aeron:ipc?term-length=64k')
            publisher.send(line)
            await_that(lambda: 'no image' in driver.fulmar('errors').stdout, 'the archive reports the lack', 30)
        self.await_position(RECORDED_POSITION, 1024)
        with without_descriptors(archive):  # It prepares the next segment when this one is half full.
            publisher.send(line * 79)
            self.await_position(RECORDED_POSITION, 64 * 1024)
        self.await_position(RECORDED_POSITION, 80 * 1024)

    def test_a_gap_after_a_long_outage_shows_everywhere(self):
        self.driver('--publication-connection-timeout', '60s')
        receiver = self.driver('--port', 'udp,fault=none', '--image-liveness-timeout', '2s', directory=f'{self.dir}-receiver')
        channel = f'aeron:udp?endpoint=127.0.0.1:{udp_port()}'
        subscriber = self.start([FULMAR, 'sub', '--dir', receiver.dir, '--channel', channel])
        publisher = self.publisher(channel)
        publisher.send('first\n')
        subscriber.await_line('first')

        def losses(kind):
            return [line['bytes_lost'] for line in json_lines(receiver.fulmar('loss', '--json').stdout) if line['kind'] == kind]
        self.assertEqual(receiver.fulmar('fault', 'loss:1').returncode, 0)
        publisher.send('second\n')
        self.await_position(SENDER_POSITION, 128)
        await_that(lambda: losses('silence'), 'the image times out', 30)
        self.assertEqual(receiver.fulmar('fault', 'none').returncode, 0)
        self.assertEqual(await_that(lambda: losses('for_good'), 'the gap is reported', 30), [64])
        self.assertIn('1 stream lost data that was not sent again', receiver.fulmar('loss').stdout)
        self.assertIn('it has lost 64 B for good', receiver.fulmar('top', '--once').stdout)
        self.assertRegex(receiver.fulmar('metrics').stdout, r'fulmar_stream_missing_bytes\{.*\} 64\n')


if __name__ == '__main__':
    main()
