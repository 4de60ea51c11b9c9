"""What the releases stored of an application with a skip, a switch and a hand-over, opened by today's programs."""
import json
import pathlib
import shutil

from harness import FULMAR, await_that, json_lines, main, run
from harness.sequencer_rig import PEER, SequencerTest
from samples import pack
from surface import RELEASES

SETTINGS = {'log-term-length': '256k', 'segment-length': '256k'}


class StoredVersions(SequencerTest):
    sample = pathlib.Path(RELEASES['f94f2fc1'], 'versions.tar.xz')

    def setUp(self):
        super().setUp()
        self.stored = pathlib.Path(self.scratch, 'stored')

    def tool(self, *words):
        done = run([FULMAR, *words, '--json'], 60)
        self.assertEqual(done.returncode, 0, done.output())
        return json_lines(done.stdout)

    def order(self, *words):
        return self.tool(*words, '--dir', self.leader.driver_dir)

    def replica(self, build, name, *more):
        return self.start([PEER, 'build', build, '--dir', self.clients.dir, '--members', self.cluster.ingress(),
                           '--replica', name, *more])

    def ask(self):
        """Returns the count and the version in the answer to one message."""
        gateway = self.peer('ask', '--count', 1, '--told', f'{self.scratch}/told')
        self.assertEqual(gateway.wait(60), 0, gateway.output())
        return pathlib.Path(self.scratch, 'told').read_text('ascii').split()[-2:]

    def read_backup(self):
        return [*self.tool('sequencer', 'log', '--backup-dir', self.stored / 'backup'),
                *self.tool('backup', 'verify', self.stored / 'backup')]

    def write_sample(self):
        """Is run by name, as tests/golden/README.md says."""
        self.members(**SETTINGS)
        throwing = self.replica('1,2,0,2', 'a')
        throwing.await_line('live at index', 30)
        gateway = self.peer('ask', '--count', 2, '--window', 1)
        throwing.wait()
        self.order('sequencer', 'skip', 'counter', self.source('counter')['stopped_at'])
        self.replica('1,2', 'a').await_line('live at index', 30)
        gateway.wait()
        self.order('sequencer', 'switch', 'counter', '--to', 2)
        self.ask()
        self.order('cluster', 'snapshot')
        new = self.replica('5,5', 'new', '--snapshots', self.stored / 'new')
        await_that(lambda: 'waits for' in new.stderr, 'the new version waits', 30, new)
        self.order('sequencer', 'switch', 'counter', '--to', 5)
        self.assertEqual(self.ask(), ['4', 'v5'])
        self.order('backup', 'run', self.stored / 'backup', '--once', '--members', self.cluster.ingress())
        new.stop()
        self.leader.kill()
        shutil.copytree(self.leader.dir, self.stored / 'member')
        self.tool('backup', 'restore', self.stored / 'backup', '--to', 'end', '--member', f'0={self.stored}/restored')
        (self.stored / 'read.json').write_text(json.dumps(self.read_backup()), 'ascii')
        pack(self.stored, self.sample)

    def assert_goes_on(self, folder, *more):
        self.members(fill=lambda directory: shutil.copytree(self.stored / folder, f'{directory}/node0'), **SETTINGS)
        self.replica('5,5', 'new', *more).await_line('live at index', 30)
        self.assertEqual(len(self.source('counter')['changes']), 3)
        self.assertEqual(self.ask(), ['5', 'v5'])

    def test_a_member_and_a_replica_go_on(self):
        shutil.unpack_archive(self.sample, self.stored)
        self.assert_goes_on('member', '--snapshots', self.stored / 'new')

    def test_a_restored_member_goes_on(self):
        shutil.unpack_archive(self.sample, self.stored)
        self.assert_goes_on('restored')

    def test_the_backup_reads_the_same_and_restores(self):
        shutil.unpack_archive(self.sample, self.stored)
        known = json.loads((self.stored / 'read.json').read_text('ascii'))
        read = [{key: line.get(key) for key in was} for line, was in zip(self.read_backup(), known, strict=True)]
        self.assertEqual(read, known)
        self.tool('backup', 'restore', self.stored / 'backup', '--to', 'end', '--member', f'0={self.stored}/today')
        self.assert_goes_on('today')


class FourthVersions(StoredVersions):
    sample = pathlib.Path(RELEASES['725b6284'], 'versions.tar.xz')


class FifthVersions(StoredVersions):
    sample = pathlib.Path(RELEASES['4d1ab0a0'], 'versions.tar.xz')


class SixthVersions(StoredVersions):
    sample = pathlib.Path(RELEASES['93c2c880'], 'versions.tar.xz')


class SeventhVersions(StoredVersions):
    sample = pathlib.Path(RELEASES['e29665a5'], 'versions.tar.xz')


if __name__ == '__main__':
    main()
