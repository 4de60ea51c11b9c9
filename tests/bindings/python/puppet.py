"""An application that does what each message says.  usage: puppet.py NAME [FLAG...]"""
import collections
import ctypes
import json
import os
import sys
import threading
import time

import fulmar


def hold_the_interpreter(seconds):
    """As a long garbage collection does."""
    ctypes.PyDLL(None).sleep(seconds)


class Puppet(fulmar.Application):
    def __init__(self):
        self.counts = collections.Counter()

    def on_message(self, message, turn):
        verb, _, rest = message.data.partition(b' ')
        answer = getattr(self, 'do_' + verb.decode())(rest, turn)
        if answer is not None:
            turn.reply(answer)

    def on_skipped(self, message, turn):
        if 'SKIP_THROWS' in os.environ:
            raise KeyError('again')
        turn.reply(b'skipped')

    def do_echo(self, rest, turn):
        return rest

    def do_add(self, rest, turn):
        self.counts[rest.decode()] += 1
        return self.do_count(rest, turn)

    def do_mute(self, rest, turn):
        self.do_add(rest, turn)

    def do_count(self, rest, turn):
        return b'%d' % self.counts.get(rest.decode(), 0)

    def do_publish(self, rest, turn):
        for number in range(int(rest)):
            turn.publish(b'%d' % number)
        return b'published'

    def do_throw(self, rest, turn):
        raise KeyError('unlucky')

    def do_exhaust(self, rest, turn):
        raise MemoryError

    def do_sleep(self, rest, turn):
        print('sleeping')
        time.sleep(float(rest))
        return b'slept'

    def do_pause(self, rest, turn):
        hold_the_interpreter(int(rest))
        return b'paused'

    def save(self):
        for entry in self.counts.items():
            yield json.dumps(entry).encode()

    def load(self, record, version):
        name, self.counts[name] = json.loads(record)

    def state_hash(self):
        entries = fulmar.RunningHash()
        for entry in self.counts.items():
            entries.add(*entry)
        return entries.value


def echo_input():
    for line in sys.stdin:
        print('thread:', line, end='', flush=True)


def main():
    if fulmar.is_snapshot_check():
        with open(os.environ.get('CHECKS', os.devnull), 'a') as checks:
            print(sys.prefix, file=checks)
    os.chdir('/')
    threading.Thread(target=echo_input, daemon=True).start()
    raise SystemExit(fulmar.follow(sys.argv[1], 1, Puppet, sys.argv[2:]))


if __name__ == '__main__':
    main()
