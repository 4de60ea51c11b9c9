"""Puts a run's figures into perf/README.md: a table for each subject, and pictures of the percentile curves."""
from __future__ import annotations

import pathlib
import re
from typing import Any

from page import duration, picture, rate, stamp

COLUMNS = {'p50': 'p50', 'p99': 'p99', 'p999': 'p99.9', 'p9999': 'p99.99'}
# The text between the two comments is written here.
BLOCK = re.compile(r'(<!-- scripts/bench: (?P<subject>[a-z ]+) -->\n).*?(<!-- end -->\n)', re.DOTALL)


def table(rows: list[dict[str, Any]]) -> str:
    times = COLUMNS if any(row['is_latency'] for row in rows) else {}
    has_rates = not all(row['is_latency'] for row in rows)
    lines = [['', '', *times.values(), *(['messages'] if has_rates else [])]]
    lines.append(['---'] * 2 + ['--:'] * (len(lines[0]) - 2))
    for row in rows:
        for number, (side, figures) in enumerate(row['sides'].items()):
            cells = ['' if number else row['name'], side + (' (rate not reached)' if figures['is_late'] else '')]
            cells += [duration(figures['rtt_ns'][name]) if row['is_latency'] else '' for name in times]
            lines.append(cells + (['' if row['is_latency'] else rate(figures['rate_msgs_per_s'])] if has_rates else []))
    return ''.join(f'| {" | ".join(cells)} |\n' for cells in lines)


def publish(result: dict[str, Any], readme: pathlib.Path) -> None:
    def fill(block: re.Match[str]) -> str:
        if block['subject'] == 'machine':
            return f'{block[1]}{stamp(result)}\n{block[3]}'
        rows = [row for row in result['rows'] if row['subject'] == block['subject']]
        pictures = ''.join(f'\n![Percentiles: {row["name"]}](curves/{row["picture"]}.svg)\n' for row in rows if row['picture'])
        return f'{block[1]}\n{table(rows)}{pictures}\n{block[3]}'

    (readme.parent / 'curves').mkdir(exist_ok=True)
    for row in result['rows']:
        if row['picture']:
            (readme.parent / 'curves' / f'{row["picture"]}.svg').write_text(picture(row), encoding='utf-8')
    readme.write_text(BLOCK.sub(fill, readme.read_text(encoding='utf-8')), encoding='utf-8')
