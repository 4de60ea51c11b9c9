"""What the tests of an archive and of `fulmar archive` share: an archive with a driver of its own, and recordings."""
import os

from harness import FULMAR, SystemTest, json_lines, run, udp_port

ARCHIVE = os.environ.get('FULMAR_ARCHIVE', 'build/bin/fulmar-archive')
# What the cases of tests/archive_peer expect.
SMALL = ['--segment-file-length', '1m', '--driver', 'term-buffer-length=256k', '--driver', 'ipc-term-buffer-length=256k']


class ArchiveTest(SystemTest):
    def archive(self, name='archive', directory=None, *options):
        channel = f'aeron:udp?endpoint=localhost:{udp_port()}'
        archive = self.start([ARCHIVE, '--dir', directory or self.dir, '--archive-dir',
                              os.path.join(self.scratch, name), '--control-channel', channel,
                              '--replication-channel', 'aeron:udp?endpoint=localhost:0', *SMALL, *options])
        archive.await_line('ready in')
        archive.channel = channel
        return archive

    def verb(self, name, *args, status=0, seconds=30):
        process = run([FULMAR, 'archive', name, '--dir', self.dir, *args], seconds)
        self.assertEqual(process.returncode, status, process.output())
        return process

    def lines(self, name, *args, status=0):
        return json_lines(self.verb(name, '--json', *args, status=status).stdout)

    def refused(self, name, *args, words, status=1):
        self.assert_one_line(self.verb(name, *args, status=status), f'fulmar archive {name}: ', *words)

    def publish(self, stream, first, last):
        text = ''.join(f'{number}\n' for number in range(first, last + 1))
        path = os.path.join(self.scratch, 'lines')
        with open(path, 'w') as file:
            file.write(text)
        with open(path) as file:
            sent = run([FULMAR, 'pub', '--dir', self.dir, '--channel', 'aeron:ipc', '--stream', str(stream)], stdin=file)
        self.assertEqual(sent.returncode, 0, sent.output())
        return text

    def recorded(self, stream, last):
        """A recording of lines of numbers; its id."""
        recorder = self.start([FULMAR, 'archive', 'record', 'aeron:ipc', str(stream), '--auto-stop', '--json', '--dir',
                               self.dir])
        recorder.await_line('subscribed')
        self.publish(stream, 1, last)
        self.assertEqual(recorder.wait(), 0, recorder.output())
        result = json_lines(recorder.stdout)[-1]
        self.assertTrue(result['pass'])
        return result['recordings'][0]['recording_id']
