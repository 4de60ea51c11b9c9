"""Programs of the releases in C++, C, Python and Java run with today's libraries, on what they stored then.

Each C program is compiled with its release's header, and the Java classes were compiled with its jar."""
import json
import os
import pathlib
import shutil
import subprocess

from harness import FULMAR, SystemTest, await_that, json_lines, main, run, udp_port
from harness.judge_rig import BINDINGS, COMMANDS, GATEWAYS, LANGUAGES, JudgeTest
from samples import PROGRAMS, Archive, pack
from surface import RELEASES

SAMPLE = pathlib.Path(RELEASES['725b6284'], 'tally.tar.xz')


class Languages(JudgeTest):
    def setUp(self):
        super().setUp()
        self.stored = pathlib.Path(self.scratch, 'stored')

    def members(self, members=1, **settings):
        def fill(directory):
            shutil.copytree(self.stored / 'member', f'{directory}/node0')
        super().members(members, fill if self.stored.exists() else None, **settings)

    def write_sample(self):
        """Run this by name to write the sample; see tests/golden/README.md."""
        self.serve()
        self.live(LANGUAGES)
        self.open(GATEWAYS)
        self.work()
        self.do('switch', 'tally', '--to', 2, '--timeout', 100)
        self.do('snapshot', 'tally', 'python', '--timeout', 60)
        self.pass_an_interval()
        await_that(lambda: any(each.get('function') == 'running_hash' for each in self.log()), 'a hash in the log', 60)
        self.stop(LANGUAGES)
        self.leader.kill()
        shutil.copytree(self.leader.dir, self.stored / 'member')
        pack(self.stored, SAMPLE)

    def test_each_computes_the_stored_outputs_and_hashes(self):
        shutil.unpack_archive(SAMPLE, self.stored)
        for language in LANGUAGES:
            with self.subTest(language):
                replay = run([*COMMANDS[language], '--replay', self.stored / 'member', '--tool', FULMAR], 120)
                self.assertEqual(replay.returncode, 0, replay.output())
                found = json.loads(replay.stdout)
                self.assertEqual((found['verdict'], found['outputs'] > 500, found['states'] > 0), ('equal', True, True), found)

    def test_replicas_and_gateways_go_on(self):
        shutil.unpack_archive(SAMPLE, self.stored)
        self.serve()
        for replica in self.live(LANGUAGES):
            self.assertIn('the snapshot at index', replica.await_line('began with'))
        # One by one, since each has only ten seconds to open.
        self.gateways = [self.open([name])[0] for name in GATEWAYS]
        self.assertNotIn(0, [gateway.previous() for gateway in self.gateways])
        self.work()
        for language, name in (('python', f'{RELEASES["725b6284"]}/programs/calls.py'), ('java', 'Calls'),
                               ('python', f'{RELEASES["4d1ab0a0"]}/programs/inboxes.py'), ('java', 'Inboxes')):
            if language in LANGUAGES:
                calls = run([*COMMANDS[language][:-1], name, self.cluster.ingress(), self.clients.dir], 120)
                self.assertEqual(calls.returncode, 0, calls.output())


class Topics(SystemTest):
    SAMPLE = pathlib.Path(RELEASES['93c2c880'], 'topics.tar.xz')

    def setUp(self):
        super().setUp()
        self.stored = pathlib.Path(self.scratch, 'stored')

    def archive(self, *options):
        archive = Archive(self.stored / 'archive', self.dir, '--topic', 'quotes', *options)
        self.addCleanup(archive.process.finish)
        return archive

    def write_sample(self):
        """Run this by name to write the sample; see tests/golden/README.md."""
        self.stored.mkdir()
        archive = self.archive()

        def publish(lines, count):
            writer = self.start([FULMAR, 'pub', '--dir', self.dir, '--topic', 'quotes'], stdin=subprocess.PIPE)
            writer.send(lines)
            await_that(lambda: len(archive.verb('replay', '--topic', 'quotes').split()) == count, 'the messages are recorded')
            return writer
        first = publish('1\n2\n', 2)
        first.child.stdin.close()
        self.assertEqual(first.wait(), 0, first.output())
        await_that(lambda: not archive.rows()[0]['active'], 'the first run ends')
        publish('3\n', 3)
        read = run([FULMAR, 'sub', '--dir', self.dir, '--topic', 'quotes', '--from', 'beginning', '--count', 1, '--json'])
        (self.stored / 'cursor').write_text(next(line['cursor'] for line in json_lines(read.stdout) if 'cursor' in line))
        archive.process.kill()
        pack(self.stored, self.SAMPLE)

    def test_each_reads_the_stored_topic_and_writes_its_own(self):
        shutil.unpack_archive(self.SAMPLE, self.stored)
        remote = [f'--topics={language}.{key}' for language in LANGUAGES
                  for key in ('remote=true', f'channel=aeron:udp?control=localhost:{udp_port()}|control-mode=dynamic')]
        channel = self.archive('--topic', 'polled', *remote).channel
        cursor = (self.stored / 'cursor').read_text()
        with self.subTest('cpp'):
            cases = run([PROGRAMS, '--source-file=*/topics.cc'], 100,
                        env={'FULMAR_DIR': self.dir, 'ARCHIVE_CHANNEL': channel, 'CURSOR': cursor})
            self.assertEqual(cases.returncode, 0, cases.output())
            self.assertIn(' 5 passed', cases.stdout)
        names = {'python': self.SAMPLE.with_name('programs') / 'topics.py', 'java': 'Topics'}
        for language in BINDINGS:
            command = [os.environ['TOPICS_C']] if language == 'c' else [*COMMANDS[language][:-1], names[language]]
            with self.subTest(language):
                done = run([*command, self.dir, channel, cursor], 60)
                self.assertEqual(done.returncode, 0, done.output())


if __name__ == '__main__':
    main()
