"""A sequencer with the replicas and gateways of tests/bindings/judge/tally.cc, in each language.

TALLY_CPP, TALLY_C, TALLY_PYTHON and TALLY_JAVA hold the commands, with tabs between their words. A language whose
binding is not built has none.
"""
import collections
import contextlib
import itertools
import os
import re
import resource
import signal
import struct
import subprocess
import threading

from harness import FULMAR, await_that, json_lines, run
from harness.cluster import PATIENT
from harness.sequencer_rig import SequencerTest

COMMANDS = {language: os.environ[variable].split('\t') for language in ('cpp', 'c', 'python', 'java')
            if (variable := f'TALLY_{language.upper()}') in os.environ}
LANGUAGES = list(COMMANDS)
BINDINGS = [language for language in LANGUAGES if language != 'cpp']
# Each gateway's name, with its language and its verb.
GATEWAYS = {language: (language, 'gateway') for language in LANGUAGES}
if 'python' in LANGUAGES:
    GATEWAYS['asyncio'] = ('python', 'asyncio')
ALL_KINDS = 'atsalata'
DIFFERENCES = ('has computed another', 'has a different')

Line = collections.namedtuple('Line', 'kind index bookmark data')
Cells = collections.namedtuple('Cells', 'count digest messages timers sources refusals skips switches')

resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def cells_of(answer):
    return Cells(*struct.unpack('<8Q', answer[-64:]))


class Gateway:
    """One name, through all its processes."""

    def __init__(self, test, name):
        self.test, self.name = test, name
        self.requests = []
        self.batches = 0
        self.kept = []  # the lines of earlier processes
        self.open()

    def open(self, *bookmark):
        language, verb = GATEWAYS[self.name]
        self.batches = 0
        self.process = self.test.start([*COMMANDS[language], verb, self.name, self.test.cluster.ingress(),
                                        self.test.clients.dir, *bookmark], stdin=subprocess.PIPE)

    def previous(self):
        return int(self.process.await_line('open', 60).split()[1])

    def post(self, letters):
        """Has it request one message for each letter, all at once."""
        # With the full stop, no answer begins like another request.
        batch = [f'{letter}-{self.name}-{len(self.requests) + number}.' for number, letter in enumerate(letters)]
        self.requests += batch
        self.batches += 1
        self.process.send(' '.join(batch) + '\n')

    def has_sent(self):
        return self.process.stdout.count('sent\n') == self.batches

    def lines(self):
        words = (line.split(' ') for line in self.process.stdout.splitlines())
        new = [Line(each[0], int(each[1]), each[2], bytes.fromhex(each[3])) for each in words if len(each) == 4]
        return self.kept + new

    def await_answers(self):
        """Returns the cells of the last answer."""
        last = f' {self.requests[-1].encode().hex()}'
        await_that(lambda: last in self.process.stdout, f'the answers to {self.name}', 60, self.process)
        return cells_of(next(line for line in reversed(self.lines()) if line.data.startswith(self.requests[-1].encode())
                             and line.kind != 'earlier').data)

    def ask(self, letters):
        self.post(letters)
        return self.await_answers()

    def resume_after(self, line):
        """Kills it, forgets what it has received after that line, and starts it again from the line's bookmark."""
        self.process.kill()
        self.kept = [each for each in self.lines() if each.index <= line.index]
        self.open(line.bookmark)


class JudgeTest(SequencerTest):
    def serve(self, members=1, **sequencer):
        self.members(members, **PATIENT, **{'log-term-length': '1m', 'segment-length': '1m'},
                     sequencer={'enabled': True, 'away-max': '600s', **sequencer})
        self.replicas = {}
        self.gateways = []
        self.sound = []  # all replicas that must not differ

    def begin(self, language, *flags, name=None, has_driver=True, **settings):
        """Starts a replica. `settings` are the variables of tally.cc, in lower case."""
        place = ['--members', self.cluster.ingress(), *(['--dir', self.clients.dir] if has_driver else [])]
        if not has_driver:
            settings['user'] = f'judge-{os.getpid()}'  # This user's default directory has no driver.
        replica = self.start([*COMMANDS[language], *place, '--replica', name or language, *flags],
                             env={key.upper(): str(value) for key, value in settings.items()})
        if settings.get('fault') == 'crashes':
            replica.child.signals.add(signal.SIGABRT)
        if settings.get('fault') not in ('answers', 'drifts'):
            self.sound.append(replica)
        return replica

    def live(self, languages, *flags, **settings):
        """Starts a replica of each language side by side, in place of those that run."""
        self.stop(languages)
        started = {language: self.begin(language, *flags, **settings) for language in languages}
        for replica in started.values():
            replica.await_line('live at index', 60)
        self.replicas.update(started)
        return list(started.values())

    def stop(self, languages):
        ending = [self.replicas.pop(language) for language in list(languages) if language in self.replicas]
        running = [replica for replica in ending if replica.poll() is None]
        for replica in running:
            replica.child.send_signal(signal.SIGTERM)
        for replica in running:
            self.assertEqual(replica.wait(), 0, replica.output())

    def open(self, names):
        self.gateways = [Gateway(self, name) for name in names]
        for gateway in self.gateways:
            gateway.previous()
        return self.gateways

    def post(self, times=1):
        for gateway in self.gateways:
            gateway.post(ALL_KINDS * times)

    def work(self, times=1):
        """Has each gateway make requests of all kinds, and checks that the replicas agree on them."""
        self.post(times)
        for gateway in self.gateways:
            gateway.await_answers()
        for replica in self.replicas.values():
            replica.await_line('on_live', 60)
        # A replica that has passed a later request has compared all those answers with its own.
        before = self.tally()['index']
        self.gateways[0].ask('p')
        for name, replica in self.replicas.items():
            await_that(lambda: any(int(index) > before for index in re.findall(r'passed (\d+)\n', replica.stdout)),
                       f'{name} beyond index {before}', 60, replica)
        tally = self.tally()
        said = [replica.output() for replica in self.sound if any(words in replica.stderr for words in DIFFERENCES)]
        self.assertEqual((said, tally['diverged'], tally['held']), ([], 0, False))

    def pass_an_interval(self):
        """ALL_KINDS takes at least 21 indexes, and the replicas compare their hashes after each 1,024."""
        self.work(1024 // 21 // len(self.gateways) + 1)

    @contextlib.contextmanager
    def under_load(self):
        """The gateways make requests throughout the block, in turn."""
        def feed():
            for gateway in itertools.cycle(self.gateways):
                if has_ended.wait(0.05):
                    return
                if gateway.has_sent():
                    gateway.post(ALL_KINDS)
        has_ended, feeder = threading.Event(), threading.Thread(target=feed)
        self.post()
        feeder.start()
        try:
            yield
        finally:
            has_ended.set()
            feeder.join()
        self.work()

    def tool(self, *words):
        return run([FULMAR, 'sequencer', *words, '--dir', self.cluster.leader().driver_dir], 120)

    def do(self, *words):
        done = self.tool(*words)
        self.assertEqual(done.returncode, 0, done.output())
        return done.stdout

    def tally(self):
        return self.source('tally', self.cluster.leader())

    def log(self):
        return json_lines(self.do('log', '--members', self.cluster.ingress(), '--end', '--json'))

    def await_error(self, process, text):
        await_that(lambda: text in process.stderr, f'an error with {text!r}', 60, process)
