"""What the labs of scripts/lab have in common: arguments, the directory of a run, results as lines of JSON, and an
end that leaves nothing behind."""
import argparse
import json
import os
import signal
import sys
import time
import traceback

from harness import REPORTS
from harness.sealing import SEALING


class Run:
    """One run of a lab: what it was asked, and what it writes."""

    def __init__(self, options):
        self.options = options
        self.out = options.out and os.path.abspath(options.out)
        self.begin = time.monotonic()
        if self.out:
            os.makedirs(os.path.join(self.out, 'members'), exist_ok=True)

    def say(self, text):
        """For people: with --json, whoever waits at a terminal."""
        if not self.options.json or sys.stderr.isatty():
            print(f'{time.monotonic() - self.begin:6.1f} s  {text}', flush=True,
                  file=sys.stderr if self.options.json else sys.stdout)

    def write(self, name, lines):
        if self.out:
            with open(os.path.join(self.out, name), 'w') as file:
                file.writelines(json.dumps(line) + '\n' for line in lines)


def parser(description, rounds=None, has_local=False, has_secure=True):
    arguments = argparse.ArgumentParser(description=description)
    arguments.add_argument('--json', action='store_true', help='only the result, as JSON')
    arguments.add_argument('--out', metavar='DIR', help='keep what happened there')
    arguments.set_defaults(secure=False)
    if has_secure:
        arguments.add_argument('--secure', action='store_true', help='seal all links, with the role that each driver needs')
    if has_local:
        arguments.add_argument('--local', action='store_true', help='on loopback, also with root')
    if rounds:
        arguments.add_argument('--rounds', type=int, default=rounds)
        arguments.add_argument('--seed', type=int, default=1, help='of faults and of what clients ask')
    return arguments


def _end(which, _):
    """Once: what is being cleaned up is not to be interrupted."""
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.SIG_IGN)
    sys.exit(128 + which)


def main(arguments, play):
    """play(run) returns the result. Exit status: 0 passed, 1 a check failed or a process crashed, 2 usage."""
    options = arguments.parse_args()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, _end)
    try:
        if options.secure:
            SEALING.begin()
        result = play(Run(options))
        if options.secure and result['pass']:
            result['sealed'] = SEALING.proof()
    except (AssertionError, OSError) as error:
        where = traceback.extract_tb(error.__traceback__)[-1]
        result = {'pass': False, 'why': str(error)[-4000:], 'where': f'{os.path.basename(where.filename)}:{where.lineno}'}
    if crashes := REPORTS.take():
        result.update({'pass': False, 'why': '\n'.join(filter(None, [crashes[:4000], result.get('why')]))})
    print(json.dumps(result), flush=True)
    sys.exit(0 if result['pass'] else 1)


def quantiles(values):
    """units: as given, to a tenth"""
    ordered = sorted(values)
    if not ordered:
        return None
    def at(share):
        return round(ordered[min(len(ordered) - 1, int(share * len(ordered)))], 1)
    return {'p50': at(0.5), 'p99': at(0.99), 'max': at(1)}
