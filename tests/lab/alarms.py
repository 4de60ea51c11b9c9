#!/usr/bin/env python3
"""Brings about troubles on real processes, one at a time. Each has to show in `fulmar top` and on the live page, and to fire an
alert rule, within 10 s after the timeout that defines it. `top` and the page have to be green within 30 s of its end.
On another host, `fulmar status --check` has to name the cause in its first line, and to fail only if that stops the service.
Within 3 s of the leader, every member has to give the same verdict and remedy. One without a leader has to say that instead."""
import contextlib
import os
import shutil
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import lab
from alarms_agreement import await_agreement
from alarms_host import OtherHost
from alarms_recorder import Recorder
from alarms_troubles import TROUBLES
from alarms_world import World
from harness import FULMAR, IS_ROOT, limit, run
from harness.browser import CHROMIUM, Browser

SHOWN_WITHIN = 10
GREEN_WITHIN = 30
GREEN = 'No problems'


class Operator:
    """Looks at one daemon through `fulmar top` and its page."""

    def __init__(self, browser, daemon):
        self.browser = browser
        self.daemon = daemon
        browser.open(f'http://{daemon.http}/#driver')

    def top(self):
        done = run([FULMAR, 'top', '--once', '--all', '--dir', self.daemon.driver_dir])
        return done.stdout + done.stderr

    def page(self):
        """A row that points to the cause counts with the words that it has left out."""
        texts = self.browser.texts('#state, #troubles > *, main:not(.stale) :is(tr.warning, tr.critical)')
        if self.browser.texts('main:not(.stale) td a[href="#problem-0"]'):
            texts += self.browser.evaluate('rowsOf(shown).filter(followsCause).map(row => row.matter)')
        return '\n'.join(texts)

    def await_both(self, is_expected, what, since, seconds):
        """Returns after how many seconds each of the two had shown it."""
        seen = {}
        while len(seen) < 2:
            for look in (self.page, self.top):
                if look.__name__ not in seen:
                    text = look()
                    elapsed = time.monotonic() - since
                    assert elapsed <= seconds, f'{look.__name__} does not show {what} within {seconds:.0f} s: {text}'
                    if is_expected(text):
                        seen[look.__name__] = round(elapsed, 1)
            time.sleep(0.1)
        return seen

    def await_green(self):
        return self.await_both(lambda text: text.startswith(GREEN), repr(GREEN), time.monotonic(), limit(GREEN_WITHIN))

    def await_trouble(self, words, since, seconds):
        return self.await_both(lambda text: not text.startswith(GREEN) and any(each in text for each in words),
                               ' or '.join(map(repr, words)), since, seconds)


def await_verdict(host, world, trouble, since, seconds):
    """Returns the first line of `fulmar status`, which is about no trouble if `trouble` is None."""
    if not world.cluster:
        return None
    stops, endangers = (trouble.stops, trouble.endangers) if trouble else (None, None)
    while True:
        is_late = time.monotonic() - since > seconds
        done = host.run([FULMAR, 'status', '--check', '--members', world.cluster.ingress()])
        line = done.stdout.partition('\n')[0]
        start = 'Stopped' if stops else 'At risk' if endangers else GREEN
        assert stops or not trouble or done.returncode == 0, f'the service works, but: {done.output()}'
        if line.startswith(start) and (stops or endangers or '') in line:
            assert done.returncode == (1 if stops else 0), done.output()
            return line
        assert not is_late, f'the status does not say {start!r} and {stops or endangers!r}: {done.output()}'


def await_shown_and_agreed(operator, world, trouble, since, seconds):
    """The members' 3 s begin with the leader's verdict, however late the page is. Without a cause, they begin with the page."""
    if not trouble.stops and not trouble.endangers:
        return operator.await_trouble(trouble.words, since, seconds), await_agreement(world, trouble, since + seconds)
    with ThreadPoolExecutor(1) as beside:
        agreement = beside.submit(await_agreement, world, trouble, since + seconds)
        return operator.await_trouble(trouble.words, since, seconds), agreement.result()


def try_trouble(trouble, browser, host):
    with World(host.network) as world:
        steps = trouble.steps(world)
        operator = Operator(browser, next(steps))
        world.await_no_problems(GREEN_WITHIN)
        operator.await_green()
        await_verdict(host, world, None, time.monotonic(), limit(GREEN_WITHIN))
        browser.screenshot(f'{trouble.name}-before')
        with Recorder(world.targets(), world.scratch) as recorder:
            recorder.await_scrapes(2)
            calm_until = time.monotonic()
            next(steps)
            began = time.monotonic()
            allowed = trouble.timeout + limit(SHOWN_WITHIN)
            shown, agreed = await_shown_and_agreed(operator, world, trouble, began, allowed)
            verdict = await_verdict(host, world, trouble, began, allowed)
            browser.screenshot(trouble.name)
            fired = recorder.await_alert(trouble.alert, calm_until, began + allowed) - began
        next(steps, None)
        green = operator.await_green()
        world.await_no_problems(GREEN_WITHIN)
        await_verdict(host, world, None, time.monotonic(), limit(GREEN_WITHIN))
    return {'top_s': shown['top'], 'page_s': shown['page'], 'alert': trouble.alert, 'alert_s': round(fired, 1),
            'green_s': max(green.values()), 'status': verdict, 'agreed_s': agreed}


def play(this_run):
    assert CHROMIUM and shutil.which('promtool'), 'chromium or promtool is missing; install the packages chromium and prometheus'
    if this_run.out:
        os.environ['FULMAR_SCREENSHOTS'] = this_run.out
    results = []
    with contextlib.closing(OtherHost()) as host, contextlib.closing(Browser()) as browser:
        for name in this_run.options.only or TROUBLES:
            result = {'name': name, 'timeout_s': TROUBLES[name].timeout}
            try:
                result.update({'pass': True, **try_trouble(TROUBLES[name], browser, host)})
            except AssertionError as error:
                result.update({'pass': False, 'why': str(error)[-3000:]})
            this_run.say(', '.join(f'{key} {value}' for key, value in result.items()))
            results.append(result)
    agreements = [result['agreed_s'] for result in results if result.get('agreed_s') is not None]
    return {'test': 'alarms', 'pass': all(result['pass'] for result in results),
            'slowest_agreement_s': max(agreements, default=None), 'troubles': results}


if __name__ == '__main__':
    # Small disks are mounts, and the other host has a cable. They have to stay private, and to end with the lab.
    if not os.environ.get('ALARMS_HAS_OWN_MOUNTS'):
        os.environ['ALARMS_HAS_OWN_MOUNTS'] = '1'
        as_root = [] if IS_ROOT else ['--map-root-user']
        os.execvp('unshare', ['unshare', *as_root, '--mount', '--net', sys.executable, *sys.argv])
    arguments = lab.parser(__doc__, has_secure=False)
    arguments.add_argument('--only', metavar='NAME', action='append', choices=list(TROUBLES),
                           help='bring about only this trouble, or several if it is repeated: %(choices)s')
    lab.main(arguments, play)
