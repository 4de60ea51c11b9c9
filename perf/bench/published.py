"""Puts measured rows into perf/README.md: a table for each subject, the summary, and pictures of the percentile curves.

A row replaces the one of its name, and all others stay. So each row names its machine by a letter, which the page explains."""
from __future__ import annotations

import pathlib
import re
import string
from collections.abc import Callable
from typing import Any

from page import LOADS, duration, loads, machine, picture, rate, ratio_name, ratio_text, stolen

TIMES = {'p50': 'p50', 'p99': 'p99', 'p999': 'p99.9', 'p9999': 'p99.99'}
FIGURES = {**TIMES, 'rate': 'messages', 'pause': 'longest pause', **{name: heading for name, (heading, _) in LOADS.items()}}
COLUMNS = ('row', 'side', 'figure', *FIGURES.values(), 'stolen', 'runs')
# The text between the two comments is written here.
BLOCK = re.compile(r'(<!-- scripts/bench: (?P<subject>[a-z -]+) -->\n)(?P<text>.*?)(<!-- end -->\n)', re.DOTALL)

ROUND_TRIP = '{p50}, and {p999} at p99.9'
ONE_ANSWER = 'sequencer: one message and its answer at a time'
# The lines of the summary, each with the row and the side that it shows. A rate here is one that was counted against the clock.
SUMMARY = {
    'a round trip of 32 B between two processes over memif, without the shortcuts that no NIC gets':
        ('round trips: 32 B over memif', 'Fulmar, as on a NIC', ROUND_TRIP),
    'the same over kernel sockets': ('round trips: 32 B over kernel sockets on loopback', 'Fulmar', ROUND_TRIP),
    'a stream of 32 B over memif': ('streams: 32 B over memif', 'Fulmar', '{rate}'),
    'a request and its answer through a sequencer on one thread, without syncs': (ONE_ANSWER, 'memory, memif', ROUND_TRIP),
    'the same, synced to one disk': (ONE_ANSWER, 'quorum, memif', ROUND_TRIP),
    'the same, synced, with an eager replica': (ONE_ANSWER, 'quorum, memif, eager', ROUND_TRIP),
    'requests of 32 B through that sequencer, without syncs, with a core for the members and one for the clients':
        ('sequencer: 4,000 at a time on two threads', '32 B', '{rate}'),
    'the same with 288 B': ('sequencer: 4,000 at a time on two threads', '288 B', '{rate}'),
    'requests and answers of 288 B through a leader with a core of its own; the other parties are played, and no log is written':
        ('own-core: the leader', 'full frames', '{rate}'),
    'the same from 32 gateways that send one message in a packet': ('own-core: the leader', '32 gateways', '{rate}'),
    'requests of 144 to 431 B through five processes on sockets, synced, with default settings':
        ('separate processes: five processes at the highest rate', 'quorum', '{rate}'),
    'an order to the exchange as six processes, synced': ('separate processes: 200 orders/s, quorum', 'Fulmar', ROUND_TRIP),
    'the exchange at full load with a million open orders, snapshots and a backup':
        ('full books: five million orders', 'Fulmar', '{rate}, {p999} at p99.9, and a longest pause of {pause}'),
}

Line = dict[str, str]  # its cells, by column
Table = dict[str, list[Line]]  # the lines of each row, by its name


def _heading(column: str) -> str:
    return '' if column in ('row', 'side') else column


def _parse(text: str) -> Table:
    cells = [[cell.strip() for cell in line[1:-1].split('|')] for line in text.splitlines() if line.startswith('|')]
    table: Table = {}
    name = ''
    for each in cells[2:]:
        line = {heading or COLUMNS[number]: cell for number, (heading, cell) in enumerate(zip(cells[0], each))}
        name = line['row'] or name
        table.setdefault(name, []).append(line)
    return table


def _format(table: Table) -> str:
    lines = [line for row in table.values() for line in row]
    columns = [column for column in COLUMNS if any(line.get(column) for line in lines)]
    cells = [[_heading(column) for column in columns], ['---' if column in COLUMNS[:3] else '--:' for column in columns],
             *([line.get(column, '') for column in columns] for line in lines)]
    return ''.join(f'| {" | ".join(each)} |\n' for each in cells)


def _texts(figures: dict[str, Any]) -> dict[str, str]:
    pause = {'pause': duration(figures['longest_pause_ns'])} if 'longest_pause_ns' in figures else {}
    return {'rate': rate(figures['rate_msgs_per_s']), **pause,
            **{name: duration(ns) for name, ns in figures.get('rtt_ns', {}).items()}}


def _lines(row: dict[str, Any], runs: str) -> list[Line]:
    lines = []
    for side, figures in row['sides'].items():
        texts = _texts(figures)
        lines.append({'side': side + (' (rate not reached)' if figures['is_late'] else ''),
                      **{column: texts[name] for name, column in TIMES.items() if row['is_latency']},
                      'messages': texts['rate'] if 'pause' in texts or not row['is_latency'] else '',
                      'longest pause': texts.get('pause', ''), **loads(figures)})
    lines += [{'side': f'*{ratio_name(ratio)}*', FIGURES[ratio['figure']]: f'*{ratio_text(ratio)}*'} for ratio in row['ratios']]
    lines[0].update({'row': row['name'], 'stolen': stolen(row), 'runs': runs})
    return lines


def markdown(rows: list[dict[str, Any]]) -> str:
    return _format({f'{row["subject"]}: {row["name"]}': _lines(row, str(row['runs'])) for row in rows})


def _rewrite(text: str, subject: str, change: Callable[[str], str]) -> str:
    return BLOCK.sub(lambda block: f'{block[1]}\n{change(block["text"])}\n{block[4]}' if block['subject'] == subject
                     else block[0], text)


def _put_row(block: str, row: dict[str, Any], runs: str) -> str:
    pictures = {line for line in block.splitlines() if line.startswith('![')}
    if row['picture']:
        pictures.add(f'![Percentiles: {row["name"]}](curves/{row["picture"]}.svg)')
    return _format({**_parse(block), row['name']: _lines(row, runs)}) + ''.join(f'\n{line}\n' for line in sorted(pictures))


def _put_summary(block: str, row: dict[str, Any], runs: str) -> str:
    table = _parse(block)
    for name, (title, side, form) in SUMMARY.items():
        if title == f'{row["subject"]}: {row["name"]}' and side in row['sides']:
            table[name] = [{'row': name, 'figure': form.format(**_texts(row['sides'][side])), 'runs': runs}]
    # Lines that were written by hand come last.
    return _format({name: table[name] for name in [*SUMMARY, *table] if name in table})


def _publish(readme: pathlib.Path, runs: int, result: dict[str, Any], changes: dict[str, Callable[[str, str], str]]) -> None:
    """Each change gets its subject's block, and the words for the runs and their machine."""
    text = readme.read_text(encoding='utf-8')
    letters = {facts: letter for letter, facts in re.findall(r'^- \*\*([A-Z])\*\*: (.*)$', text, re.MULTILINE)}
    letter = letters.setdefault(machine(result), min(set(string.ascii_uppercase) - set(letters.values())))
    for subject, change in changes.items():
        text = _rewrite(text, subject, lambda block: change(block, f'{runs} on {letter}'))
    # Text that was written by hand keeps a machine in the list, too.
    used = sorted(f'- **{each}**: {facts}\n' for facts, each in letters.items() if re.search(rf'\bon {each}\b', text))
    readme.write_text(_rewrite(text, 'machines', lambda _: ''.join(used)), encoding='utf-8')


def publish_text(subject: str, text: str, runs: int, result: dict[str, Any], readme: pathlib.Path) -> None:
    _publish(readme, runs, result, {subject: lambda _, words: f'{text}\nRuns: {words}, with `--seed {result["seed"]}`.\n'})


def publish(row: dict[str, Any], result: dict[str, Any], readme: pathlib.Path) -> None:
    """`result` is that of the run to which the row belongs."""
    _publish(readme, row['runs'], result, {row['subject']: lambda block, runs: _put_row(block, row, runs),
                                           'summary': lambda block, runs: _put_summary(block, row, runs)})
    if row['picture']:
        (readme.parent / 'curves').mkdir(exist_ok=True)
        (readme.parent / 'curves' / f'{row["picture"]}.svg').write_text(picture(row), encoding='utf-8')
