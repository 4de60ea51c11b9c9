"""Where recordings may be cut, replayed from and to, copied to and gone on with: at frames, and what is said elsewhere."""
import os
import struct

from harness import FULMAR, Process, await_that, main, run, udp_port
from harness.archive_rig import ArchiveTest

FRAME = 64  # of a line of up to 32 characters
# stopPosition of the first entry: behind the headers of catalog and entry, at 48 of its descriptor.
STOP_POSITION_AT = 32 + 32 + 48


def numbers(first, last):
    return ''.join(f'{number}\n' for number in range(first, last + 1))


class ArchivePositions(ArchiveTest):
    def test_a_recording_is_cut_and_replayed_from_a_frame_or_not_at_all(self):
        self.archive()
        recording = str(self.recorded(1001, 2000))
        for position in (1, 32, 10 * FRAME + 32, 1000 * FRAME + 63):
            before = position // FRAME * FRAME
            words = ['INVALID_POSITION', f'the nearest positions are {before} and {before + FRAME}']
            self.refused('truncate', recording, str(position), words=words)
            self.refused('replay', recording, '--from', str(position), words=words)
        self.assertEqual(self.verb('replay', recording).stdout, numbers(1, 2000))
        self.verb('truncate', recording, str(10 * FRAME))
        self.assertEqual(self.verb('replay', recording).stdout, numbers(1, 10))

    def test_a_recording_whose_sender_fell_silent_is_no_success(self):
        self.archive('archive', None, '--driver', 'image-liveness-timeout=2s')
        sender = self.driver('--port', 'udp', directory=os.path.join(self.scratch, 'sender'))
        channel = f'aeron:udp?endpoint=127.0.0.1:{udp_port()}'
        recorder = self.start([FULMAR, 'archive', 'record', channel, '1001', '--remote', '--auto-stop', '--dir', self.dir])
        unended, writer = os.pipe()
        self.addCleanup(os.close, unended)
        self.addCleanup(os.close, writer)
        publisher = self.start([FULMAR, 'pub', '--dir', sender.dir, '--channel', channel, '--stream', '1001'], stdin=unended)
        recorder.await_line('recording 0: from')
        sender.kill()
        publisher.kill()
        self.assert_refused(recorder, 1, 'fell silent', 'fulmar loss')

    def test_a_replay_ends_before_the_frame_that_holds_its_end(self):
        self.archive()
        recording = str(self.recorded(1001, 2000))
        for length, last in ((1, 0), (FRAME - 1, 0), (FRAME, 1), (10 * FRAME + 32, 10), (1500 * FRAME + 1, 1500)):
            self.assertEqual(self.verb('replay', recording, '--length', str(length)).stdout, numbers(1, last))
        self.assertEqual(self.verb('replay', recording, '--from', str(5 * FRAME), '--length', '100').stdout, '6\n')

    def test_a_recording_that_goes_on_is_replayed_from_a_frame(self):
        self.archive()
        self.verb('record', 'aeron:ipc', '1001', '--detach')
        publisher = Process([FULMAR, 'pub', '--dir', self.dir, '--channel', 'aeron:ipc', '--stream', '1001'], stdin=-1)
        self.addCleanup(publisher.finish)
        publisher.send(numbers(1, 100))
        await_that(lambda: [row for row in self.lines('list') if row['end_position'] == 100 * FRAME], 'the recording')
        self.refused('replay', '0', '--follow', '--from', str(50 * FRAME + 32),
                     words=[f'the nearest positions are {50 * FRAME} and {51 * FRAME}'])
        follower = self.start([FULMAR, 'archive', 'replay', '0', '--follow', '--from', str(98 * FRAME), '--dir', self.dir])
        follower.await_line('100')
        publisher.send('101\n')
        follower.await_line('101')
        self.verb('stop', '0')
        self.assertEqual(follower.wait(), 0, follower.output())
        self.assertEqual(follower.stdout, numbers(99, 101))

    def test_a_copy_stops_before_the_frame_that_holds_its_end(self):
        source = self.archive()
        recording = str(self.recorded(1001, 1000))
        self.dir = os.path.join(self.scratch, 'second-driver')
        self.archive('second', self.dir)
        lines = self.lines('replicate', recording, '--source', source.channel, '--stop-at', str(500 * FRAME + 32))
        self.assertEqual(lines[-1], {'recording_id': 0, 'position': 500 * FRAME, 'synced': False, 'pass': True})
        # And goes on from there.
        lines = self.lines('replicate', recording, '--source', source.channel, '--into', '0')
        self.assertEqual(lines[-1], {'recording_id': 0, 'position': 1000 * FRAME, 'synced': True, 'pass': True})
        self.assertEqual(self.verb('replay', '0').stdout, numbers(1, 1000))

    def test_an_end_within_a_frame_is_mended_before_the_recording_goes_on(self):
        archive = self.archive()
        recording = str(self.recorded(1001, 1000))
        archive.stop()
        # Earlier versions cut wherever they were told to.
        with open(os.path.join(self.scratch, 'archive', 'archive.catalog'), 'r+b') as catalog:
            catalog.seek(STOP_POSITION_AT)
            catalog.write(struct.pack('<q', 500 * FRAME + 32))
        self.archive()
        self.assertEqual(self.verb('replay', recording).stdout, numbers(1, 500))
        self.refused('record', 'aeron:ipc', '1001', '--extend', recording,
                     words=['INVALID_EXTENSION', f'the nearest position is {500 * FRAME}', 'truncate'])
        self.verb('truncate', recording, str(500 * FRAME))
        row = self.lines('list', recording)[0]
        recorder = self.start([FULMAR, 'archive', 'record', 'aeron:ipc', '1001', '--extend', recording, '--auto-stop',
                               '--dir', self.dir])
        recorder.await_line('is recorded by subscription')
        first = row['initial_term_id']
        channel = f'aeron:ipc?init-term-id={first}|term-id={first}|term-offset={500 * FRAME}|term-length=256k'
        path = os.path.join(self.scratch, 'lines')
        with open(path, 'w') as file:
            file.write(numbers(501, 600))
        with open(path) as file:
            sent = run([FULMAR, 'pub', '--dir', self.dir, '--channel', channel, '--stream', '1001'], stdin=file)
        self.assertEqual(sent.returncode, 0, sent.output())
        self.assertEqual(recorder.wait(), 0, recorder.output())
        self.assertEqual(self.verb('replay', recording).stdout, numbers(1, 600))

    def test_a_dump_without_a_server_begins_at_a_frame(self):
        archive = self.archive()
        recording = str(self.recorded(1001, 100))
        archive.stop()
        dump = [FULMAR, 'archive', 'dump', recording, '--archive-dir', os.path.join(self.scratch, 'archive'), '--from']
        refused = run([*dump, str(10 * FRAME + 32)])
        self.assertEqual(refused.returncode, 1, refused.output())
        self.assert_one_line(refused, f'the nearest positions are {10 * FRAME} and {11 * FRAME}')
        self.assertEqual(len(run([*dump, str(10 * FRAME)]).stdout.splitlines()), 90)


if __name__ == '__main__':
    main()
