"""A sequencer with the application and the gateway of tests/system/own_bugs/book.cc, whose first lines list the bugs.

To run one test by hand, build fulmard, fulmar, fulmar-node and tests/system/own_bugs/book. Then, from the repository's root:

    tests/system/isolated tests/system/own_bugs/FILE.py [CLASS.TEST]

FULMARD, FULMAR, FULMAR_NODE and BOOK name other programs than those in build/.
"""
import collections
import json
import os
import signal
import subprocess

from harness import FULMAR, Process, await_that, run
from harness.cluster import PATIENT
from harness.sequencer_rig import SequencerTest

BOOK = os.environ.get('BOOK', 'build/tests/system/own_bugs/book')
SMALL_LOG = {'log-term-length': '256k', 'segment-length': '256k'}
SIGNALS = {'aborts': signal.SIGABRT, 'segfaults': signal.SIGSEGV}

News = collections.namedtuple('News', 'kind sequence index text')


class Replica(Process):
    """`place` holds --dir and --members. The signal that its bug raises does not fail a test."""

    def __init__(self, place, name, *args, bug='', version=1, oldest=0, app='book', running='', program=BOOK, env=None):
        super().__init__([program, *place, '--replica', name, *args],
                         env={'APP': app, 'BUG': bug, 'VERSION': str(version), 'OLDEST': str(oldest), 'RUNNING': running,
                              **(env or {})})
        self.child.signals.update(number for how, number in SIGNALS.items() if bug.startswith(how))


class Gateway(Process):
    def __init__(self, place, name, *args, program=BOOK):
        super().__init__([program, 'gateway', *place, '--name', name, *args], stdin=subprocess.PIPE)
        self.requests = []

    def post(self, *requests):
        """Sends a few requests in one batch, and returns the last one's sequence number."""
        self.requests += map(str, requests)
        self.send(''.join(f'{request}\n' for request in requests))
        return len(self.requests)

    def news(self):
        lines = (line.split(' ', 3) for line in self.stdout.splitlines()[1:])
        return [News(kind, int(sequence), int(index), text) for kind, sequence, index, text in lines]

    def await_news(self, sequence, kinds, seconds=30):
        return await_that(lambda: next((each for each in self.news() if each.sequence == sequence and each.kind in kinds), None),
                          f'request {sequence} is {" or ".join(kinds)}', seconds, self)

    def index(self, sequence):
        """Waits until a request is in the order."""
        return self.await_news(sequence, ['sequenced']).index

    def answer(self, sequence, seconds=30):
        """Waits for a request's first answer, or for 'refused: WHY'."""
        news = self.await_news(sequence, ['answered', 'refused'], seconds)
        return news.text if news.kind == 'answered' else f'refused: {news.text}'

    def ask(self, *requests):
        return self.answer(self.post(*requests))


class BookTest(SequencerTest):
    def members(self, members=1, fill=None, sequencer=None, **settings):
        """`sequencer` holds further keys of that table, such as {'away-max': '1s'}."""
        super().members(members, fill, **{**PATIENT, **SMALL_LOG, **settings}, sequencer={'enabled': True, **(sequencer or {})})

    def place(self):
        return ['--dir', self.clients.dir, '--members', self.cluster.ingress()]

    def begin(self, name, *args, **build):
        """Starts a replica. `build` holds the keywords of Replica."""
        replica = Replica(self.place(), name, *args, **build)
        self.addCleanup(replica.kill if build.get('bug', '').startswith('hangs') else replica.finish)
        return replica

    def live(self, name, *args, **build):
        replica = self.begin(name, *args, **build)
        replica.await_line('live at index')
        return replica

    def waiting(self, name, *args, **build):
        replica = self.begin(name, '--await-switch', *args, **build)
        self.await_error(replica, 'waits for `fulmar sequencer switch')
        return replica

    def gateway(self, name='desk', *args, is_open=True, **options):
        gateway = Gateway(self.place(), name, *args, **options)
        self.addCleanup(gateway.finish)
        if is_open:
            gateway.await_line('open')
        return gateway

    def tool(self, *words):
        """Runs `fulmar sequencer WORDS` beside the leader, and returns the process."""
        return run([FULMAR, 'sequencer', *words, '--dir', self.cluster.leader().driver_dir], 90)

    def do(self, *words):
        """The same for a command that must succeed. It returns the output."""
        done = self.tool(*words)
        self.assertEqual(done.returncode, 0, done.output())
        return done.stdout

    def troubles(self):
        return {each['name']: each for each in json.loads(self.do('status', '--json'))['troubles']}

    def await_trouble(self, name, seconds=30):
        return await_that(lambda: self.troubles().get(name), f'the trouble {name}', seconds)

    def await_error(self, process, text):
        await_that(lambda: text in process.stderr, f'an error with {text!r}', 30, process)
