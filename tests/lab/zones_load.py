"""A gateway that pays 1, 2, 3 ... into its own account of the bank. A lost or doubled payment shows in the next balance."""
import contextlib
import dataclasses
import io
import json
import subprocess
import threading
import time

from harness import await_that

PAUSE_S = 0.05
PATIENCE_S = 60


@dataclasses.dataclass
class Payment:
    """units: times are those of time.time(), as are the log's"""
    request: str
    sent: float
    answered: float
    index: int
    answer: str


class Load:
    def __init__(self, site, desk, account):
        self.account = account
        self.payments = []
        self._is_stopping = False
        self._failure = None
        self._gateway = subprocess.Popen(
            site.at_desk(['fulmar', 'send', '--cluster', 'gateway', '--json', '--timeout', PATIENCE_S], desk),
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=0)
        self._thread = threading.Thread(target=self._pay, daemon=True)
        self._thread.start()
        site.callback(self._end)

    def _pay(self):
        lines, notes = io.BufferedReader(self._gateway.stdout), []
        while not self._is_stopping:
            request, sent = f'{self.account} {len(self.payments) + 1}', time.time()
            with contextlib.suppress(BrokenPipeError):
                self._gateway.stdin.write(f'{request}\n'.encode())
            while (line := lines.readline()) and not line.startswith(b'{'):
                notes.append(line)
            answer = json.loads(line or '{}')
            if not answer.get('pass'):
                self._failure = f'"{request}" has no answer: {answer} {notes[-3:]}'
                return
            self.payments.append(Payment(request, sent, time.time(), answer['index'], answer['text']))
            time.sleep(PAUSE_S)

    def _end(self):
        self._is_stopping = True
        self._gateway.kill()
        self._gateway.wait()
        self._thread.join()

    def await_answers(self, count=2):
        wanted = len(self.payments) + count
        await_that(lambda: len(self.payments) >= wanted or self._failure, f'answers to {self.account}', PATIENCE_S + 10)
        assert not self._failure, self._failure

    def finish(self):
        """Every request must have an answer."""
        self._is_stopping = True
        self._thread.join()
        assert not self._failure, self._failure
        self.abandon()

    def abandon(self):
        """The last request may be without an answer."""
        self._end()
        for count, payment in enumerate(self.payments, 1):
            assert payment.answer == f'{self.account} has {balance_after(count)}', f'lost or doubled: {payment}'


def balance_after(payments):
    return payments * (payments + 1) // 2
