"""Programs of the release 725b6284 in C++, C, Python and Java run with today's libraries, on what they stored then.

The C program is compiled with that release's header, and the Java classes were compiled with its jar."""
import json
import pathlib
import shutil

from harness import FULMAR, await_that, main, run
from harness.judge_rig import COMMANDS, GATEWAYS, LANGUAGES, JudgeTest
from samples import pack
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


if __name__ == '__main__':
    main()
