"""One page with all figures and curves: no scripts, and nothing from elsewhere."""
from __future__ import annotations

import html
import math
from typing import Any

from programs import Figures

PERCENTILES = {'p50': 50.0, 'p90': 90.0, 'p99': 99.0, 'p999': 99.9, 'p9999': 99.99}
# What a side may say about its machine's load, each with its heading and its form.
LOADS = {'leader_ns_per_message': ("the leader's time", '{:,.0f} ns'), 'idle_percent': ('idle', '{:.0f} %'),
         'trips': ('trips', '{:.2f}'), 'lost_percent': ('lost', '{:.1f} %'),
         'subject_ns_per_message': ('its time', '{:,.0f} ns'), 'subject_busy_percent': ('busy', '{:.0f} %'),
         'others_busy_percent': ('others busy', '{:.0f} %'), 'storage_ns_per_message': ('storage', '{:,.0f} ns'),
         'log_mb_per_s': ('log', '{:,.0f} MB/s')}
COLOURS = ('#0b6e99', '#c0562b', '#6b7f2a', '#8a4f9e', '#b8860b', '#2f8f83')
WIDTH, HEIGHT, LEFT, BOTTOM = 560, 220, 60, 28
STYLE = '''body{font:15px/1.5 system-ui,sans-serif;max-width:76em;margin:2em auto;padding:0 1em;color:#222;background:#fff}
h1{font-size:1.6em}h2{font-size:1.1em;margin:2.2em 0 .4em}table{border-collapse:collapse;margin:.6em 0}
td,th{padding:.2em .9em .2em 0;text-align:right;border-bottom:1px solid #ddd;font-variant-numeric:tabular-nums}
td:first-child,th:first-child{text-align:left}
code{font-size:.85em;color:#555}.late{color:#b00020}
.row{display:flex;flex-wrap:wrap;gap:2em;align-items:center}svg text{font:11px system-ui,sans-serif;fill:#555}
@media(prefers-color-scheme:dark){body{background:#181a1b;color:#ddd}td,th{border-color:#444}
code,svg text{color:#aaa;fill:#aaa}}'''


def duration(ns: float) -> str:
    """With three significant digits."""
    for unit, scale in (('ns', 1.0), ('us', 1e3), ('ms', 1e6)):
        if ns / scale < 999.5:
            return f'{ns / scale:#.3g}'.rstrip('.') + f' {unit}'
    return f'{ns / 1e9:,.1f} s'


def power_of_ten(exponent: int) -> str:
    unit = ('ns', 'us', 'ms', 's')[min(exponent // 3, 3)]
    return f'{10 ** (exponent - 3 * min(exponent // 3, 3))} {unit}'


def rate(per_s: float) -> str:
    return f'{per_s / 1e6:,.2f} M/s' if per_s >= 1e6 else f'{per_s / 1e3:,.1f} k/s'


def stolen(row: dict[str, Any]) -> str:
    return f'{row["stolen_percent"]:.1f} %'


def ratio_name(ratio: dict[str, Any]) -> str:
    limit = '' if ratio['limit'] is None else \
        f', {"within" if ratio["value"] <= ratio["limit"] else "above"} its limit of {ratio["limit"]:g}'
    return f'{ratio["name"]}{limit}'


def ratio_text(ratio: dict[str, Any]) -> str:
    return ' to '.join(f'{value:.2f}' for value in ratio.get('range', [ratio['value']]))


def loads(figures: Figures) -> dict[str, str]:
    return {heading: form.format(figures[name]) for name, (heading, form) in LOADS.items() if name in figures}


def remarks(row: dict[str, Any]) -> list[str]:
    """What a row has besides its sides' rates and percentiles."""
    return [*(f'longest pause {duration(figures["longest_pause_ns"])}' for figures in row['sides'].values()
              if 'longest_pause_ns' in figures),
            *(f'{side}: {name} {text}' for side, figures in row['sides'].items() for name, text in loads(figures).items()),
            *(f'{ratio_name(ratio)}: {ratio_text(ratio)}' for ratio in row['ratios']), f'stolen time {stolen(row)}']


def _place(percentile: float) -> float:
    """By the share of messages that took longer, which tails are about."""
    return LEFT + (WIDTH - LEFT - 20) * (-math.log10(1 - percentile / 100) - 0.25) / 3.85


def _curves(sides: dict[str, Figures]) -> str:
    """Percentiles of each side, both axes logarithmic."""
    values = [figures['rtt_ns'][name] for figures in sides.values() for name in PERCENTILES]
    low, high = math.floor(math.log10(max(min(values), 1))), math.ceil(math.log10(max(*values, 2)))
    high = max(high, low + 1)

    def level(ns: float) -> float:
        return 10 + (HEIGHT - BOTTOM - 10) * (high - math.log10(max(ns, 1))) / (high - low)

    parts = []
    for exponent in range(low, high + 1):
        y = level(10 ** exponent)
        parts.append(f'<line x1="{LEFT}" x2="{WIDTH - 10}" y1="{y:.1f}" y2="{y:.1f}" stroke="#8884"/>'
                     f'<text x="{LEFT - 6}" y="{y + 4:.1f}" text-anchor="end">{power_of_ten(exponent)}</text>')
    for percentile in PERCENTILES.values():
        parts.append(f'<text x="{_place(percentile):.1f}" y="{HEIGHT - 8}" text-anchor="middle">{percentile:g} %</text>')
    for colour, figures in zip(COLOURS, sides.values()):
        points = ' '.join(f'{_place(at):.1f},{level(figures["rtt_ns"][name]):.1f}' for name, at in PERCENTILES.items())
        parts.append(f'<polyline points="{points}" fill="none" stroke="{colour}" stroke-width="2.5"/>')
    return '\n'.join(parts)


def curves(sides: dict[str, Figures]) -> str:
    return f'<svg viewBox="0 0 {WIDTH} {HEIGHT}" width="{WIDTH}" role="img" aria-label="percentiles">{_curves(sides)}</svg>'


def picture(row: dict[str, Any]) -> str:
    """A row's curves as a file of their own, with a title and a legend."""
    top = 26 + 16 * len(row['sides'])
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {top + HEIGHT}" width="{WIDTH}" '
             'font-family="sans-serif" font-size="11" fill="#444">', '<rect width="100%" height="100%" fill="#fff"/>',
             f'<text x="{LEFT}" y="18" font-size="13" font-weight="bold">{html.escape(row["name"])}</text>']
    for i, (colour, name) in enumerate(zip(COLOURS, row['sides'])):
        parts.append(f'<rect x="{LEFT}" y="{31 + 16 * i}" width="14" height="3" fill="{colour}"/>'
                     f'<text x="{LEFT + 20}" y="{36 + 16 * i}">{html.escape(name)}</text>')
    return '\n'.join([*parts, f'<g transform="translate(0 {top})">', _curves(row['sides']), '</g></svg>\n'])


def bars(sides: dict[str, Figures]) -> str:
    most = max(figures['rate_msgs_per_s'] for figures in sides.values()) or 1
    height = 34 * len(sides) + 6
    parts = [f'<svg viewBox="0 0 {WIDTH} {height}" width="{WIDTH}" role="img" aria-label="messages a second">']
    for i, (colour, figures) in enumerate(zip(COLOURS, sides.values())):
        length = (WIDTH - 100) * figures['rate_msgs_per_s'] / most
        parts.append(f'<rect x="0" y="{34 * i + 4}" width="{length:.1f}" height="24" rx="2" fill="{colour}"/>'
                     f'<text x="{length + 8:.1f}" y="{34 * i + 20}">{rate(figures["rate_msgs_per_s"])}</text>')
    return ''.join([*parts, '</svg>'])


def _table(row: dict[str, Any]) -> str:
    has_latency = all('rtt_ns' in figures for figures in row['sides'].values())
    head = ['', 'rate', *(f'{at:g} %' for at in PERCENTILES.values() if has_latency)]
    lines = [''.join(f'<th>{each}</th>' for each in head)]
    for colour, (name, figures) in zip(COLOURS, row['sides'].items()):
        told = html.escape(name) + (' <span class="late">rate not reached</span>' if figures['is_late'] else '')
        cells = [f'<span style="color:{colour}">&#9632;</span> {told}', rate(figures['rate_msgs_per_s'])]
        cells += [duration(figures['rtt_ns'][at]) for at in PERCENTILES if has_latency]
        lines.append(''.join(f'<td>{cell}</td>' for cell in cells))
    return '<table>' + ''.join(f'<tr>{line}</tr>' for line in lines) + '</table>'


def machine(result: dict[str, Any]) -> str:
    """Where and how it was measured."""
    hosts = ['the ends on {} and {}'.format(*result['hosts'])] if result.get('hosts') else []
    return ', '.join([*(f'{name} {value}' for name, value in result['env'].items()), *hosts, f'--seconds {result["seconds"]:g}'])


def page(result: dict[str, Any]) -> str:
    parts = ['<!doctype html><html lang="en"><head><meta charset="utf-8"><title>How fast Fulmar is here</title>',
             f'<meta name="viewport" content="width=device-width"><style>{STYLE}</style></head><body>',
             f'<h1>How fast Fulmar is here</h1><p>Measured with {html.escape(machine(result))}. '
             'The figures are medians of runs in which the sides took turns.</p>']
    for row in result['rows']:
        drawn = curves(row['sides']) if row['is_latency'] else bars(row['sides'])
        parts.append(f'<h2>{html.escape(row["subject"].capitalize())}: {html.escape(row["name"])}</h2>'
                     f'<div class="row">{drawn}{_table(row)}</div>'
                     f'<p>Runs: {row["runs"]}; {html.escape("; ".join(remarks(row)))}.</p>'
                     f'<code>{html.escape(row["command"])}</code>')
    for name, why in result['failed'].items():
        parts.append(f'<h2>{html.escape(name)}</h2><p class="late">{html.escape(why)}</p>')
    return ''.join([*parts, '</body></html>\n'])
