"""Compares what a gateway of bad_builds.py has sent and heard with the export, and with a model of the book."""
import collections
import re


class Model:
    def __init__(self, skips):
        self.skips = set(skips)
        self.position = 0
        self.timers = 0

    def answer(self, index, request):
        """Returns a pattern for the answer."""
        if request == 'odd':
            if index in self.skips:
                self.skips.remove(index)
                return 'skipped'
            return r'rejected at \d+'
        if request == 'state':  # It is the last request, so the remaining skips must be those of timers.
            return f'position {self.position} timers {self.timers - len(self.skips)} drift 0'
        if request == 'timer':
            self.timers += 1
        else:
            self.position += int(request)
        return f'position {self.position}'


def audit(desk, events, skips):
    """`skips` holds the indexes that the operator has skipped. Returns how many requests had each fate, and the last state."""
    logged, answers, heard = (collections.defaultdict(list) for _ in range(3))
    for event in events:
        if event.get('from') == desk.name and event['event'] in ('message', 'refused'):
            for at in range(event.get('count', 1)):
                logged[event['sequence'] + at].append(event)
        elif event.get('from') == desk.application and event['event'] == 'message':
            answers[event['cause']].append(event)
    for news in desk.news():
        heard[news.sequence].append((news.kind, news.index, news.text))

    model = Model(skips)
    fates = {'answered': 0, 'refused': 0, 'skipped': 0}
    for sequence, request in enumerate(desk.requests, 1):
        entries, told = logged.pop(sequence, []), heard.pop(sequence, [])
        what = f'request {sequence} of {desk.name} ({request.strip()})'
        assert len(entries) == 1, f'{what} is in the export as {entries}'
        if entries[0]['event'] == 'refused':
            assert [kind for kind, _, _ in told] == ['refused'], f'{what} was refused, but its gateway heard {told}'
            fates['refused'] += 1
            continue
        index = entries[0]['index']
        given = [('answered', each['index'], each['message']) for each in answers.pop(index, [])]
        expected = model.answer(index, request)
        assert len(given) == 1 and re.fullmatch(expected, given[0][2]), f'{what} has {given}, but the model says {expected!r}'
        assert told == [('sequenced', index, request), *given], f'{what} has {given}, but its gateway heard {told}'
        fates['skipped' if expected == 'skipped' else 'answered'] += 1
    assert not (logged or answers or heard), f'{desk.name} has not asked for {[*logged.items(), *answers.items(), *heard][:5]}'
    state = desk.answer(len(desk.requests))
    assert 'timers' in state, f'the last request of {desk.name} has not shown the state: {state}'
    return {**fates, 'state': state}
