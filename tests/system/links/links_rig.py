"""Drivers with sealed links, what they show of them, and numbered streams between them."""
import hashlib
import os
import pathlib
import ssl
import subprocess

from harness import FULMAR, SLOW, Driver, SystemTest, await_that, udp_port
from harness.certificates import Authority, replace
from harness.driver_files import Cnc

LAST_REFUSAL, FILES_REJECTED, STREAM = 7504, 7506, 1001


def fingerprint(folder):
    return hashlib.sha256(ssl.PEM_cert_to_DER_cert((folder / 'certificate.pem').read_text())).hexdigest()


class Clock:
    """The wall clock of the processes that have `env`."""

    def __init__(self, file):
        self.file = file
        self.env = {'LD_PRELOAD': os.environ['CLOCK_SHIFT'], 'CLOCK_SHIFT_FILE': str(file)}
        self.shift(0)

    def shift(self, seconds):
        replace(self.file, str(seconds).encode())


class LinkDriver(Driver):
    def __init__(self, directory, folder, *args, **options):
        self.folder = folder
        super().__init__(directory, *(['--secure-dir', folder] if folder else []), *args, **options)
        self.cnc = Cnc(self.dir)

    def count(self, label):
        """Returns the counter whose label is `links: ` and this."""
        return next(value for _, _, value, text in self.cnc.counters() if text == f'links: {label}')

    def shown(self, kind):
        """Returns the value and the label of the counter of this type."""
        return next(((value, label) for _, each, value, label in self.cnc.counters() if each == kind), (0, ''))

    def await_count(self, label, least=1):
        await_that(lambda: self.count(label) >= least, f'{self.dir}: {least} of {label!r}', process=self)

    def await_log(self, *words, seconds=20):
        """Waits for a line that has all these words."""
        def has_line():
            return any(all(word in line for word in words) for line in (self.stdout + self.stderr).splitlines())
        try:
            await_that(has_line, f'{self.dir}: a line with {words}', seconds, self)
        except AssertionError as error:
            raise AssertionError(f'{error}; {self.output()}') from None


class Stream:
    """Numbered messages from a publisher to a subscriber."""

    def __init__(self, publisher, subscriber, port):
        self.publisher, self.subscriber, self.port = publisher, subscriber, port
        self.sent = []

    def offer(self, count=1):
        for _ in range(count):
            self.sent.append(f'message {len(self.sent)} of {self.publisher.pid}')
            self.publisher.send(self.sent[-1] + '\n')

    def end(self):
        self.publisher.kill()
        self.subscriber.kill()

    def received(self):
        return [line for line in self.subscriber.stdout.splitlines() if line.endswith(f' of {self.publisher.pid}')]

    def check(self, count=1):
        """Sends further messages. All so far must arrive, once and in order."""
        self.offer(count)
        await_that(lambda: self.sent[-1] in self.received(), self.sent[-1], process=self.publisher)
        assert self.received() == self.sent, f'{self.received()} instead of {self.sent}'


class LinksTest(SystemTest):
    def setUp(self):
        super().setUp()
        self.root = pathlib.Path(self.scratch)
        self.authority = Authority(self.root)

    def keep(self, resource):
        self.addCleanup(resource.__exit__, None, None, None)
        return resource.__enter__()

    def clock(self):
        if SLOW > 1:
            self.skipTest('a sanitizer wants to be preloaded first')
        return Clock(self.root / 'shift')

    def folder(self, name, authority=None, **options):
        return (authority or self.authority).write_folder(self.root / name, name, **options)

    def linked(self, folder, *args, **options):
        """Starts a driver with this `secure-dir`, or a plain one for None."""
        driver = LinkDriver(self.root / f'{folder.name if folder else "plain"}.driver', folder, *args, **options)
        self.addCleanup(driver.finish)
        return driver

    def subscriber(self, driver, port):
        return self.start([FULMAR, 'sub', '--dir', driver.dir, '--channel', f'aeron:udp?endpoint=127.0.0.1:{port}'])

    def publisher(self, driver, port, host='127.0.0.1'):
        channel = f'aeron:udp?endpoint={host}:{port}'
        process = self.start([FULMAR, 'pub', '--dir', driver.dir, '--channel', channel, '--timeout', 300], stdin=subprocess.PIPE)
        self.addCleanup(process.child.stdin.close)  # It sees a signal only between two lines.
        return process

    def stream(self, source, target):
        port = udp_port()
        return Stream(self.publisher(source, port), self.subscriber(target, port), port)
