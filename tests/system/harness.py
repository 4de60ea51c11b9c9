"""Real processes for the system tests: drivers, clients, network namespaces, and the driver's files as bytes.

The programs under test come from the environment (FULMARD, FULMAR, FULMAR_PERF). Slow builds (sanitizers) set
FULMAR_TEST_SLOW to a factor for every time limit. A script ends with main(): exit status 0 passed, 1 failed,
77 when every test in it was skipped, with the reasons. A test also fails if a sanitizer reports on one of its
processes, or if one dies of a signal that the test did not send through Process.child.
"""
import atexit
import contextlib
import io
import json
import os
import pathlib
import random
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import termios
import threading
import time
import unittest

# tests/harness/__init__.py is a link to this file. The scripts beside it import it first, and need the same package.
__path__ = [os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), 'harness')]

FULMARD = os.environ.get('FULMARD', 'build/bin/fulmard')
FULMAR = os.environ.get('FULMAR', 'build/bin/fulmar')
PERF = os.environ.get('FULMAR_PERF', 'build/bin/fulmar-perf')
SLOW = float(os.environ.get('FULMAR_TEST_SLOW', '1'))

IS_ROOT = os.geteuid() == 0
# Small files, so that many drivers fit beside each other on a small machine.
SMALL = ['--term-buffer-length', '1m', '--ipc-term-buffer-length', '1m', '--counters-buffer-length', '1m',
         '--error-buffer-length', '1m']


def limit(seconds):
    return seconds * SLOW


KNOWN_LEAKS = os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', 'dpdk', 'leaks')
MORE_OPTIONS = {'UBSAN': 'print_stacktrace=1', 'LSAN': f'suppressions={KNOWN_LEAKS}:print_suppressions=0'}


class CrashReports:
    """The children's crashes, and what sanitizers say about them, whoever reads their stderr or exit status. Reports go
    to files that any user can write, but for those of undefined behaviour, which stay in stderr."""

    def __init__(self):
        self.dir = tempfile.mkdtemp(prefix='fulmar-sanitizer-')
        os.chmod(self.dir, 0o1777)
        atexit.register(shutil.rmtree, self.dir, ignore_errors=True)
        self._processes = []
        for name in ('ASAN', 'LSAN', 'TSAN', 'UBSAN'):
            options = [os.environ.get(f'{name}_OPTIONS', ''), f'log_path={self.dir}/{name}', MORE_OPTIONS.get(name, '')]
            os.environ[f'{name}_OPTIONS'] = ':'.join(option for option in options if option)

    def watch(self, process):
        self._processes.append(process)

    def take(self):
        """All reports since the last call, as one text. A child that still runs stays under watch."""
        texts, running = [], []
        for process in self._processes:
            has_ended = process.poll() is not None
            if has_ended and process.returncode < 0 and -process.returncode not in process.child.signals:
                texts.append(f'{process.args} died of {signal.Signals(-process.returncode).name}: {process.stderr[-2000:]}')
            elif 'runtime error: ' in process.stderr or 'Sanitizer' in process.stderr:
                texts.append(f'{process.args}: {process.stderr}')
            elif not has_ended:
                running.append(process)
        self._processes = running
        for name in sorted(os.listdir(self.dir)):
            path = os.path.join(self.dir, name)
            with open(path, errors='replace') as report:
                lines = report.readlines()
            # The leak check says only this if a test kills a process that was already ending.
            if not lines or any('Unable to get registers from thread' not in line for line in lines):
                texts.append(f'{name}:\n{"".join(lines)}')
            os.unlink(path)
        return '\n'.join(texts)


REPORTS = CrashReports()


def await_that(condition, what, seconds=20, process=None):
    """Polls a condition that another process brings about; fails when it never holds."""
    began = time.monotonic()
    end = began + limit(seconds)
    while True:
        asked = time.monotonic()
        has_ended = process is not None and process.poll() is not None  # Its last act may make the condition true.
        value = condition()
        if value:
            return value
        if has_ended:
            raise AssertionError(f'{what}: the process ended with {process.returncode}: {process.output()}')
        if time.monotonic() > end:
            raise AssertionError(f'{what}: not within {limit(seconds):.0f} s')
        # A condition that starts a program would keep a processor busy. The pause adds at most a fifth to the wait.
        time.sleep(max(0.005, min(3 * (time.monotonic() - asked), (asked - began) / 5, 0.2)))


def copy_while_running(directory, to):
    """Copies the directory of a running program. As with `cp -r`, a file that is renamed or removed meanwhile is left out."""
    def copy(source, target):
        with contextlib.suppress(FileNotFoundError):
            shutil.copy2(source, target)
    return shutil.copytree(directory, to, copy_function=copy)


def file_sizes(directory, pattern):
    """Yields the sizes of a running program's files. A file that is renamed or removed meanwhile is left out."""
    for path in pathlib.Path(directory).rglob(pattern):
        with contextlib.suppress(FileNotFoundError):
            yield path.stat().st_size


class Child(subprocess.Popen):
    """Remembers the signals that it was sent. A test adds to `signals` one that it causes in another way."""

    def __init__(self, *args, **options):
        self.signals = set()
        super().__init__(*args, **options)

    def send_signal(self, sig):
        if self.poll() is None:
            self.signals.add(sig)
        super().send_signal(sig)


class Process:
    """A child whose output is collected while it runs."""

    def __init__(self, args, env=None, stdin=None, netns=None):
        args = [str(arg) for arg in args]
        if netns:
            args = ['ip', 'netns', 'exec', netns] + args
        self.args = args
        environment = {key: value for key, value in os.environ.items()
                       if not key.startswith(('AERON_', 'FULMAR_'))}
        # Tests start new clusters without logins all the time. One that tries a default gives its variable the value None.
        if any(os.path.basename(arg) == 'fulmar-node' for arg in args):
            environment['FULMAR_NODE_MAY_FOUND'] = 'true'
            environment['FULMAR_NODE_ALLOW_ANONYMOUS'] = 'true'
        if any(os.path.basename(arg) == 'fulmar-archive' for arg in args):
            environment['FULMAR_ARCHIVE_ALLOW_ANONYMOUS'] = 'true'
        environment = {key: value for key, value in {**environment, **(env or {})}.items() if value is not None}
        self._lines = {'stdout': [], 'stderr': []}
        self.child = Child(args, stdin=stdin or subprocess.DEVNULL, stdout=subprocess.PIPE,
                           stderr=subprocess.PIPE, text=True, errors='replace', env=environment)
        self._partial = {name: b'' for name in self._lines}
        self._lock = threading.Lock()
        for name in self._lines:
            os.set_blocking(getattr(self.child, name).fileno(), False)
        self._readers = [threading.Thread(target=self._read, args=(name,), daemon=True)
                         for name in self._lines]
        for reader in self._readers:
            reader.start()
        REPORTS.watch(self)

    def _read(self, name):
        pipe, events = getattr(self.child, name), select.poll()
        events.register(pipe, select.POLLIN)
        while self._take(name):
            events.poll()
        with self._lock:
            pipe.close()

    def _take(self, name):
        """Takes what the pipe holds, and returns False at its end. A test thus sees on one pipe all that was written before
        what it has seen on the other."""
        pipe = getattr(self.child, name)
        with self._lock:
            try:
                data = b'' if pipe.closed else os.read(pipe.fileno(), 1 << 20)
            except BlockingIOError:
                return True
            text = self._partial[name] + data
            end = text.rfind(b'\n') + 1 if data else len(text)
            self._partial[name] = text[end:]
            self._lines[name].extend(io.StringIO(text[:end].decode(errors='replace'), newline=None))
            return bool(data)

    @property
    def pid(self):
        return self.child.pid

    @property
    def returncode(self):
        return self.child.returncode

    @property
    def stdout(self):
        self._take('stdout')
        return ''.join(self._lines['stdout'])

    @property
    def stderr(self):
        self._take('stderr')
        return ''.join(self._lines['stderr'])

    def output(self):
        if self.child.poll() is not None:
            for reader in self._readers:
                reader.join(1)  # its last words may still be in the pipe
        return f'stdout: {self.stdout!r} stderr: {self.stderr!r}'

    def poll(self):
        return self.child.poll()

    def wait(self, seconds=30):
        try:
            self.child.wait(limit(seconds))
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError(f'{self.args}: still running after {limit(seconds):.0f} s; {self.output()}')
        self.kill()
        return self.returncode

    def await_line(self, text, seconds=30):
        return await_that(lambda: next((line for line in self._lines['stdout'] if text in line), None),
                          f'{self.args[0]}: a line with {text!r}', seconds, self)

    def send(self, text):
        self.child.stdin.write(text)
        self.child.stdin.flush()

    def stop(self, seconds=15):
        if self.child.poll() is None:
            self.child.send_signal(signal.SIGTERM)
        return self.wait(seconds)

    def stop_driver(self):
        """As stop(), for a driver whose peers may be gone without having confirmed all. Its report of that counts as 0."""
        status = self.stop()
        return 0 if status == 1 and 'bytes that no receiver has confirmed' in self.stderr else status

    def finish(self):
        """For children that a test leaves running: asks them to end, so that a leak check runs, and insists."""
        if self.child.poll() is None:
            self.child.send_signal(signal.SIGCONT)
            self.child.send_signal(signal.SIGTERM)
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.child.wait(limit(5))
        self.kill()

    def kill(self):
        if self.child.poll() is None:
            self.child.kill()
        self.child.wait()
        if self.child.stdin:
            with contextlib.suppress(BrokenPipeError):
                self.child.stdin.close()
        for reader in self._readers:
            reader.join(limit(5))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()


def run(args, seconds=30, **options):
    """Runs to the end; returns the Process."""
    with Process(args, **options) as process:
        process.wait(seconds)
        return process


def on_terminal(args, until):
    """Runs a program on a terminal of 24 lines and 120 columns. Returns what it writes there, up to the text `until`."""
    screen, terminal = os.openpty()
    termios.tcsetwinsize(terminal, (24, 120))
    written = b''
    with subprocess.Popen(args, stdin=subprocess.DEVNULL, stdout=terminal, stderr=terminal) as child:
        try:
            while until.encode() not in written:
                assert select.select([screen], [], [], limit(20))[0], f'{args}: no {until!r} in {written!r}'
                written += os.read(screen, 1 << 16)
        finally:
            child.kill()
            os.close(screen)
            os.close(terminal)
    return written.decode(errors='replace').partition(until)[0] + until


def json_lines(text):
    # A process that still runs may be within its last line. splitlines() would also cut at U+0085 inside a message.
    return [json.loads(line) for line in text.split('\n')[:-1]]


class Driver(Process):
    """fulmard, ready."""

    def __init__(self, directory, *args, ready=True, small=True, prefix=(), **options):
        self.dir = str(directory)
        super().__init__([*prefix, FULMARD, '--dir', self.dir, *(SMALL if small else []), *args], **options)
        if ready:
            try:
                self.await_line('ready in')
            except AssertionError:
                self.kill()
                raise

    def fulmar(self, verb, *args, seconds=30, **options):
        return run([FULMAR, verb, '--dir', self.dir, *args], seconds, **options)


@contextlib.contextmanager
def netns_pair(address_a=None, queues=1):
    """Two namespaces joined by a veth pair with so many queues: (name, interface) twice. Skips where that cannot be had."""
    tag = f'{os.getpid() % 100000}'
    names = [(f'fulmar-a-{tag}', f'fa{tag}'), (f'fulmar-b-{tag}', f'fb{tag}')]
    (ns_a, if_a), (ns_b, if_b) = names
    wide = ['numrxqueues', queues, 'numtxqueues', queues]

    def ip(*args):
        return subprocess.run(['ip', *map(str, args)], capture_output=True, text=True)
    try:
        made = [ip('netns', 'add', ns_a), ip('netns', 'add', ns_b),
                ip('link', 'add', if_a, 'netns', ns_a, *wide, 'type', 'veth', 'peer', 'name', if_b, 'netns', ns_b, *wide)]
        if any(step.returncode for step in made):
            raise unittest.SkipTest('this kernel makes no network namespaces or veth pairs')
        for ns, interface in names:
            ip('-n', ns, 'link', 'set', 'lo', 'up')
            ip('-n', ns, 'link', 'set', interface, 'up')
        if address_a:
            ip('-n', ns_a, 'addr', 'add', address_a, 'dev', if_a)
        yield names
    finally:
        ip('netns', 'del', ns_a)
        ip('netns', 'del', ns_b)


_ports = {}


def first_chosen_by_system():
    """From here on the system gives ports to whoever asks for any, also while a process that is to come back is gone."""
    with open('/proc/sys/net/ipv4/ip_local_port_range', encoding='ascii') as ports:
        return int(ports.read().split()[0])


def reserve(port):
    """Keeps the port from other tests, which may run at the same time, until this process ends. False: one of them has it."""
    if port in _ports:
        return False
    claim = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    try:
        claim.bind(f'\0fulmar-test-port-{port}')
    except OSError:
        claim.close()
        return False
    _ports[port] = claim
    return True


def udp_port():
    """A port nobody uses; even, so that the next one is free for answers too."""
    for _ in range(100):
        port = random.randrange(10_000, max(first_chosen_by_system(), 20_000), 2)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe, contextlib.suppress(OSError):
            probe.bind(('127.0.0.1', port))
            if reserve(port) and reserve(port + 1):
                return port
    raise AssertionError('no free UDP port')


def udp_ports(count):
    """The first of so many in a row that nobody uses."""
    while True:
        first = udp_port()
        with contextlib.ExitStack() as probes:
            with contextlib.suppress(OSError, OverflowError):
                for port in range(first, first + count):
                    probes.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM)).bind(('127.0.0.1', port))
                if all(reserve(port) for port in range(first + 2, first + count)):
                    return first


class SystemTest(unittest.TestCase):
    """Gives each test a directory of its own on shared memory and looks for what it left behind."""
    longMessage = True

    def setUp(self):
        # First, so that it runs last: after all children are gone.
        self.addCleanup(self.assert_no_reports)
        base = '/dev/shm' if os.access('/dev/shm', os.W_OK) else None
        self.scratch = tempfile.mkdtemp(prefix='fulmar-system-', dir=base)
        self.addCleanup(shutil.rmtree, self.scratch, ignore_errors=True)
        self.dir = os.path.join(self.scratch, 'driver')

    def driver(self, *args, directory=None, **options):
        driver = Driver(directory or self.dir, *args, **options)
        self.addCleanup(driver.finish)
        return driver

    def start(self, args, **options):
        process = Process(args, **options)
        self.addCleanup(process.finish)
        return process

    def assert_no_reports(self):
        reports = REPORTS.take()
        self.assertEqual(reports, '', f'a process crashed, or a sanitizer reported:\n{reports}')

    def assert_one_line(self, process, *words):
        """stderr is one line and says all of it."""
        text = process.stderr
        self.assertEqual(len(text.splitlines()), 1, f'not one line: {text!r}')
        for word in words:
            self.assertIn(word, text)

    def assert_refused(self, process, status, *words):
        self.assertEqual(process.wait(), status, process.output())
        self.assert_one_line(process, *words)

    def await_refusal_of(self, command, reason):
        """Repeats a command with a short timeout, which a busy machine may reach before the reason arrives."""
        def says_why():
            process = run(command)
            self.assert_refused(process, 1)
            return reason in process.stderr
        await_that(says_why, f'a refusal with {reason!r}')


def main():
    """unittest's main with exit status 77 when nothing ran."""
    program = unittest.main(exit=False, verbosity=2)
    result = program.result
    # The processes of a whole class of tests end after its last test.
    if reports := REPORTS.take():
        sys.exit(f'a process crashed, or a sanitizer reported:\n{reports}')
    if not result.wasSuccessful():
        sys.exit(1)
    for test, reason in result.skipped:
        print(f'skipped: {test}: {reason}')
    # A test may skip each of its parts.
    if len({getattr(test, 'test_case', test) for test, _ in result.skipped}) == result.testsRun:
        sys.exit(77)
