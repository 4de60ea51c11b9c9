"""What the release e29665a5 was the first to store, opened by today's programs: quick-start snapshots, and a raw topic."""
import pathlib
import shutil
import signal
import socket

from harness import FULMAR, SystemTest, await_that, main, run
from harness.sequencer_rig import PEER, SequencerTest
from samples import Archive, pack
from surface import RELEASES

GOLDEN = pathlib.Path(RELEASES['e29665a5'])


class QuickStarts(SequencerTest):
    SAMPLE = GOLDEN / 'quick-starts.tar.xz'
    SETTINGS = {'log-term-length': '256k', 'segment-length': '256k', 'sequencer': {'enabled': True, 'recovery-time': '100ms'}}
    MESSAGES = 50

    def setUp(self):
        super().setUp()
        self.stored = pathlib.Path(self.scratch, 'stored')
        self.of_unit, self.named = self.stored / 'fulmar-replica-prod.counter', self.stored / 'snapshots'

    def replicas(self, *role):
        """One has the folder that its unit gives it, and the other names its own."""
        command = [PEER, *role, '--dir', self.clients.dir, '--members', self.cluster.ingress(), '--replica']
        started = [self.start([*command, 'a'], env={'STATE_DIRECTORY': str(self.of_unit)}),
                   self.start([*command, 'b', '--snapshots', self.named])]
        for replica in started:
            replica.await_line('live at index', 30)
        return started

    def ask(self, count):
        """Returns the counter's last answer."""
        told = pathlib.Path(self.scratch, 'told')
        gateway = self.peer('ask', '--count', count, '--told', told)
        self.assertEqual(gateway.wait(60), 0, gateway.output())
        return int(told.read_text('ascii').split()[-1])

    def write_sample(self):
        """Run this by name to write the sample; see tests/golden/README.md."""
        self.of_unit.mkdir(parents=True)
        self.members(3, **self.SETTINGS)
        replicas = self.replicas('slow', 10)
        self.ask(self.MESSAGES - 1)
        await_that(lambda: all(any(folder.rglob('snapshot-0*')) for folder in (self.of_unit, self.named)), 'both snapshots', 10)
        self.assertEqual(self.ask(1), self.MESSAGES)
        for process in (*replicas, *self.cluster.members):
            process.kill()
        for member in self.cluster.members:
            shutil.copytree(member.dir, self.stored / f'members/node{member.id}')
        pack(self.stored, self.SAMPLE)

    def test_members_and_replicas_go_on(self):
        shutil.unpack_archive(self.SAMPLE, self.stored)
        self.members(3, lambda directory: shutil.copytree(self.stored / 'members', directory, dirs_exist_ok=True),
                     **self.SETTINGS)
        first, _ = self.replicas('count')
        self.assertEqual(self.ask(1), self.MESSAGES + 1)
        first.kill()
        self.assertEqual(self.ask(1), self.MESSAGES + 2)


class RawTopic(SystemTest):
    SAMPLE = GOLDEN / 'raw-topic.tar.xz'
    FEED = ('127.0.0.1', 20100)

    def setUp(self):
        super().setUp()
        self.stored = pathlib.Path(self.scratch, 'stored')
        self.feed = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))

    def read(self):
        return run([FULMAR, 'archive', 'replay', '--dir', self.dir, '--topic', 'feed'])

    def record(self, word):
        """Starts the archive, and returns it once it has a datagram with that word."""
        shutil.rmtree(self.dir, ignore_errors=True)
        archive = Archive(self.stored, self.dir, '--port', 'udp',
                          '--topics=feed.channel=aeron:udp?endpoint={}:{}|raw=true|term-length=64k'.format(*self.FEED))
        self.addCleanup(archive.process.finish)
        await_that(lambda: self.feed.sendto(word.encode(), self.FEED) and word in self.read().stdout, word)
        return archive.process

    def write_sample(self):
        """Run this by name to write the sample; see tests/golden/README.md."""
        for word, end in (('first', signal.SIGTERM), ('second', signal.SIGKILL)):
            archive = self.record(word)
            archive.child.send_signal(end)
            archive.wait()
        pack(self.stored, self.SAMPLE)

    def test_it_has_its_datagrams_and_outages_and_goes_on(self):
        shutil.unpack_archive(self.SAMPLE, self.stored)
        self.record('third')
        read = self.read()
        self.assertEqual(list(dict.fromkeys(read.stdout.split())), ['first', 'second', 'third'])
        self.assertEqual(read.stderr.count('datagrams may be missing'), 2, read.stderr)


if __name__ == '__main__':
    main()
