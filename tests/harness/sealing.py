"""A lab's `--secure`: each driver gets a name and a role of its own, and the drivers' counters prove that the run was sealed."""
import atexit
import collections
import shutil
import tempfile
import threading

from harness import Driver, await_that
from harness.certificates import Authority
from harness.driver_files import Cnc

# Types of counters (lib/layout/link_counters.h).
MODE, LINKS_UP, HANDSHAKES, REFUSALS, EXPIRY, PLAIN_PACKETS = 7500, 7501, 7502, 7503, 7505, 7507
SEALING_BYTES = 24


class Links:
    """The counters of a driver's sealed links. They can still be read when the driver has ended."""

    def __init__(self, directory):
        self._cnc = Cnc(directory)

        def find():
            counters = self._cnc.counters()
            return any(kind == MODE and label.count(' ') == 3 for _, kind, _, label in counters) and counters
        await_that(find, f'the counters of sealed links in {directory}', 10)
        self._places = {kind: (place, label) for place, kind, _, label in find()}
        self.name, self.role, self.mode = self._places[MODE][1].split()[1:]

    def __getitem__(self, kind):
        return self._cnc.system(self._places[kind][0])

    def refusals(self):
        """Returns the count of each reason that has occurred."""
        return {label.split()[-1]: value for _, kind, value, label in self._cnc.counters() if kind == REFUSALS and value}


class Sealing:
    """It leaves drivers plain until begin() is called."""

    def __init__(self):
        self.is_on = False
        self._lock = threading.Lock()
        self._names = collections.Counter()
        self._watched = {}
        self._sums = collections.Counter()

    def begin(self):
        self.is_on = True
        self._dir = tempfile.mkdtemp(prefix='fulmar-secure-')
        atexit.register(shutil.rmtree, self._dir, ignore_errors=True)
        self._authority = Authority(self._dir)

    def environment(self, role):
        """Returns the variables of a program that has a driver inside."""
        if not self.is_on:
            return {}
        with self._lock:
            self._names[role] += 1
            name = f'host{self._names[role]}.{role}.test'
            return {'FULMAR_SECURE_DIR': str(self._authority.write_folder(f'{self._dir}/{name}', name))}

    def driver(self, role, directory, *args, **options):
        """Starts fulmard."""
        driver = Driver(directory, *args, env=self.environment(role), **options)
        try:
            self.watch(role, directory)
        except AssertionError:
            driver.kill()
            raise
        return driver

    def watch(self, role, directory):
        """Checks that a driver which has just started takes only sealed packets, and includes it in the proof."""
        if not self.is_on:
            return
        links = Links(directory)
        assert (links.role, links.mode) == (role, 'require'), f'{links.name} runs as {links.role} with secure={links.mode}'
        with self._lock:
            if directory in self._watched:
                self._add(self._watched[directory])
            self._watched[directory] = links

    def _add(self, links):
        self._sums.update(handshakes=links[HANDSHAKES], plain_packets=links[PLAIN_PACKETS])

    def include(self, proof):
        """Adds the proof of another process."""
        self._names.update(proof.pop('drivers'))
        self._sums.update(proof)

    def proof(self):
        """Returns what the watched drivers have counted, and fails unless they were sealed."""
        while self._watched:
            self._add(self._watched.popitem()[1])
        assert self._sums['handshakes'] and not self._sums['plain_packets'], f'the run was not sealed: {dict(self._sums)}'
        return {'drivers': dict(self._names), **self._sums}


SEALING = Sealing()
