"""A project's folder, with `fulmar dev` and the example bank in it."""
import glob
import json
import os
import pathlib

from harness import FULMAR, SystemTest, run

TOOL = os.path.abspath(FULMAR)
EXAMPLES = os.path.abspath(os.environ.get('FULMAR_EXAMPLES', 'build/apps/examples'))
BANK, TELLER = f'{EXAMPLES}/bank', f'{EXAMPLES}/teller'
BOOK = os.path.abspath(os.environ.get('BOOK', 'build/tests/system/own_bugs/book'))


class DevTest(SystemTest):
    def setUp(self):
        super().setUp()
        self.addCleanup(os.chdir, os.getcwd())
        self.enter('my "first" project')

    def enter(self, name):
        folder = pathlib.Path(self.scratch, name)
        folder.mkdir(exist_ok=True)
        os.chdir(folder)

    def begin_dev(self, *args, **options):
        return self.start([TOOL, 'dev', '--json', *args], **options)

    def dev(self, *args, **options):
        dev = self.begin_dev(*args, **options)
        dev.ready = json.loads(dev.await_line('"ready"', 60))
        return dev

    def send(self, *args, **options):
        sent = run([TOOL, 'send', *args], 60, **options)
        self.assertEqual(sent.returncode, 0, sent.output())
        return sent.stdout

    def sources(self):
        return json.loads(run([TOOL, 'sequencer', 'status', '--json']).stdout)['sources']

    def children_of(self, dev):
        """Their command lines, by process id."""
        ids = pathlib.Path(f'/proc/{dev.pid}/task/{dev.pid}/children').read_text().split()
        return {int(each): pathlib.Path(f'/proc/{each}/cmdline').read_text().split('\0') for each in ids}

    def shared_memory(self):
        folder = os.stat('.fulmar')
        return glob.glob(f'/dev/shm/fulmar-dev-*-{folder.st_dev}-{folder.st_ino}*')
