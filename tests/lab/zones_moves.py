"""The moves of `scripts/lab zones`, the faults at their steps, and what the gateways wait for meanwhile."""
import concurrent.futures
import contextlib
import datetime
import re
import subprocess
import time

from zones_site import other_than

STEP = re.compile(r'(?:promoting|demoting|passing the lead to) member (\d+)\n')
STEPS = 7  # promote, promote, demote, promote, demote, transfer, demote
# These two counts have no common divisor, so each victim meets each step in turn.
VICTIMS = ('tool', 'leader', 'named member')
TERMS_MAX = 3
CUT_S = 3


class Moves:
    def __init__(self, run, site, loads):
        self.run, self.site, self.loads = run, site, loads
        self.serving = 'main'
        self.done = []

    @contextlib.contextmanager
    def _move(self, fault):
        """Gives the list in which the move's events are noted. Afterwards the other zone must serve."""
        term, events = self.site.await_calm(self.serving)['term'], []
        began, self.serving = time.time(), other_than(self.serving)
        yield events
        seconds = round(time.time() - began, 1)
        for load in self.loads:
            load.await_answers()
        terms = self.site.await_calm(self.serving)['term'] - term
        self.done.append({'move': len(self.done) + 1, 'to': self.serving, 'fault': fault, 'terms': terms, 'seconds': seconds,
                          'began': began, 'ended': time.time(), 'events': events})
        self.run.say(f'to {self.serving} in {terms} terms and {seconds} s, with {fault or "no fault"}')
        assert fault or terms <= TERMS_MAX, f'an undisturbed move has taken {terms} terms: {events}'

    def _follow(self, command, events, step=None, victim=None):
        """Runs the tool, and strikes when it has printed that step. Returns its exit status."""
        strike, steps = None, 0
        with contextlib.ExitStack() as stack:
            beside = stack.enter_context(concurrent.futures.ThreadPoolExecutor(1))
            tool = stack.enter_context(subprocess.Popen(self.site.at_desk(command, 'standby'), stdin=subprocess.DEVNULL,
                                                        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
            stack.callback(tool.kill)
            for line in tool.stdout:
                events.append((time.time(), line.strip()))
                if (named := STEP.fullmatch(line)) and (steps := steps + 1) == step:
                    strike = beside.submit(self._strike, victim, tool, int(named[1]), events)
            status = tool.wait()
        if step:
            assert strike, f'the move has ended before its step {step}: {events}'
            strike.result()
        return status

    def _strike(self, victim, tool, named, events):
        if victim == 'tool':
            tool.kill()
            events.append((time.time(), 'the tool is killed'))
        elif victim == 'line':
            with self.site.cut_line():
                events.append((time.time(), 'the line is cut'))
                time.sleep(CUT_S)
            events.append((time.time(), 'the line returns'))
        else:
            member = self.site.last_leader() if victim == 'leader' else named
            self.site.kill(member)
            events.append((time.time(), f'member {member} is killed'))

    def by_page(self, heading):
        with self._move(None) as events:
            assert self._follow(self.site.next_block(heading), events) == 0, events

    def make(self, step=None, victim=None):
        """Only a killed tool is run again: it must outlast any other fault by itself."""
        with self._move(victim and f'the {victim} at step {step}') as events:
            command = ['fulmar', 'cluster', 'move', '--to', self.serving]
            status = self._follow(command, events, step, victim)
            if victim == 'tool':
                status = self._follow(command, events)
            assert status == 0, events

    def longest_wait(self, ordered_at, is_wanted):
        """Describes the longest wait for an answer that overlaps a wanted move.  ordered_at: each request's time in the log"""
        waits = [(payment, move) for move in self.done if is_wanted(move['fault'] or '') for load in self.loads
                 for payment in load.payments if payment.answered > move['began'] and payment.sent < move['ended']]
        if not waits:
            return None
        payment, move = max(waits, key=lambda wait: wait[0].answered - wait[0].sent)
        before = [text for at, text in move['events'] if at <= payment.sent]
        return {'seconds': round(payment.answered - payment.sent, 2), 'request': payment.request,
                'sent': datetime.datetime.fromtimestamp(payment.sent, datetime.UTC).isoformat(timespec='milliseconds'),
                'ordered_after_s': round(ordered_at[payment.request] - payment.sent, 2),
                **{key: move[key] for key in ('move', 'to', 'fault', 'terms')}, 'sent_after': before[-2:],
                'meanwhile': [f'{at - payment.sent:.2f} s: {text}' for at, text in move['events']
                              if payment.sent < at <= payment.answered]}
