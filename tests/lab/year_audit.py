"""Judges the life of `scripts/lab year` from its backups and its gateways' journals."""
import collections
import json
import struct
import subprocess

from harness import FULMAR

HASH_FACTOR = 1_000_003  # as in year_application.cc


def final_history(backups, cuts, last_index):
    """Yields every event once. Each backup counts up to the index to which it was restored."""
    index = 0
    for backup, end in zip(backups, [*cuts, last_index]):
        args = [FULMAR, 'sequencer', 'log', '--backup-dir', backup, '--json', '--from', str(index + 1), '--to', str(end)]
        with subprocess.Popen(args, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as export:
            for line in export.stdout:
                event = json.loads(line)
                index += 1
                assert event['index'] == index, f'{backup} has index {event["index"]} in place of {index}'
                yield event
            assert export.wait() == 0 and index == end, f'{backup} ends at {index}: {export.stderr.read()!r}'


def read_journal(path):
    """Returns what the gateway believes to be in the order, the cuts that it was told, and how many messages those took."""
    own, cuts, lost = {}, [], 0
    with open(path, encoding='ascii') as journal:
        for kind, first, *rest in map(str.split, journal):
            if kind == 'own':
                own[int(first)] = int(rest[0])
            elif kind == 'cut':
                cuts.append(int(first))
                lost += len(own) - len(own := {index: number for index, number in own.items() if index <= cuts[-1]})
    return own, cuts, lost


class Audit:
    def __init__(self, events):
        self.inputs = {}  # by index: id, and the count and the hash after it
        self.answers = collections.defaultdict(list)  # by application: cause, id, count, hash
        self.refusals = 0
        count = digest = 0
        for event in events:
            self.refusals += event['event'] == 'refused'
            if event['event'] != 'message' or event['length'] == 1:
                continue
            if event['from'].startswith('gateway-'):
                message_id = int.from_bytes(bytes.fromhex(event['hex'][:16]), 'little')
                count, digest = count + 1, (digest * HASH_FACTOR + message_id) % 2**64
                self.inputs[event['index']] = (message_id, count, digest)
            else:
                self.answers[event['from']].append((event['cause'], *struct.unpack('<3Q', bytes.fromhex(event['hex']))))

    def _due(self, every):
        return [(index, *state) for index, state in self.inputs.items() if state[0] % 2**32 % every == 0]

    def check_founder(self, name, every):
        """An application that was there from the first index has answered from a state that knows every message."""
        for given, due in zip(self.answers[name], self._due(every)):
            assert given == due, f'{name} has answered {given} in place of {due}'
        assert len(self.answers[name]) == len(self._due(every)), f'{name} has left messages without exactly one answer'

    def check_guest(self, name, every):
        """An application that came later has skipped and repeated nothing between its first answer and its last."""
        answers = self.answers[name]
        assert answers, f'{name} has never answered'
        due = [each for each in self._due(every) if answers[0][0] <= each[0] <= answers[-1][0]]
        assert [each[:2] for each in answers] == [each[:2] for each in due], f'{name} has not answered each message once'
        assert len({whole[2] - own[2] for whole, own in zip(due, answers)}) == 1, f'{name} has lost count'

    def check_gateway(self, number, journal, cuts):
        """Returns how many of its messages the restores took from it."""
        own, told, lost = read_journal(journal)
        # A gateway that had read nothing after a cut reads on, and is not told. The last check shows that it has lost nothing.
        assert told == [cut for cut in cuts if cut in told], f'gateway {number} was told of {told}, but the cuts were {cuts}'
        ordered = {index: state[0] % 2**32 for index, state in self.inputs.items() if state[0] >> 32 == number}
        assert sorted(ordered.values()) == list(range(1, len(ordered) + 1)), f'a message of gateway {number} is lost or doubled'
        assert own == ordered, f'gateway {number} differs from the order: {sorted(own.items() ^ ordered.items())[:5]}'
        return lost
