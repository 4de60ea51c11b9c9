#!/usr/bin/env python3
"""Makes the manual's pages of commands, settings, troubles, alerts and metrics from the code's own tables.

usage: reference.py [FOLDER]    rewrites those pages; FOLDER has the built programs, and is build/bin by default
"""
from __future__ import annotations

import pathlib
import re
import sys
from collections.abc import Iterable

from manuals import Page, read

ROOT = pathlib.Path(__file__).resolve().parents[2]
FOLDER = 'apps/manual/reference'
MARK = "<!-- scripts/packaging/reference.py makes this page. Change the code's table, and run it again. -->\n"
# Adjacent literals are one text.
TEXT = r'(?:"(?:[^"\\\n]|\\.)*"\s*)+'
CHOICES = re.compile(r'\[\[(.*?)\]\]')
METRIC_SOURCES = [*ROOT.glob('lib/metrics/*.cc'), *ROOT.glob('apps/watch/*.cc'), ROOT / 'lib/health/member_health.h']
PRONOUNS = {'it': 'it', 'its': 'its', 'subject': 'NAME'}


def source(path: str) -> str:
    return re.sub(r'^\s*(//|#).*\n', '', (ROOT / path).read_text(encoding='utf-8'), flags=re.M)


def joined(literals: str) -> str:
    return re.sub(r'\\(.)', r'\1', ''.join(re.findall(r'"((?:[^"\\]|\\.)*)"', literals)))


def markdown(text: str) -> str:
    """Keeps a program's text from being read as a tag, as emphasis or as the end of a cell."""
    parts = text.strip().split('`')
    parts[::2] = [re.sub(r'([<*\[])', r'\\\1', part) for part in parts[::2]]
    return '`'.join(parts).replace('|', '\\|')


def table(heads: list[str], rows: Iterable[list[str]]) -> str:
    lines = [f'| {" | ".join(map(markdown, row))} |\n' for row in (heads, *rows)]
    return ''.join([lines[0], '|---' * len(heads) + '|\n', *lines[1:], '\n'])


def options(page: Page) -> str:
    rows = [[f'`{entry}`', meaning] for title, entries in page.sections.items() for entry, meaning in entries
            if not entry.startswith('-h,') and f'{page.name} {entry}' not in (verb.name for verb in page.verbs)]
    return table(['option', 'meaning'], rows) if rows else ''


def paragraph(lines: Iterable[str]) -> str:
    text = markdown(' '.join(lines))
    return f'{text[0].upper()}{text[1:].removesuffix(".")}.\n\n' if text else ''


def commands(programs: pathlib.Path) -> str:
    tool = read('fulmar', programs / 'fulmar')
    text = '# Commands\n\nThis is what `fulmar VERB --help` prints.\n\n'
    text += ''.join(f'- [{verb.name}](#{verb.name.replace(" ", "-")}): {markdown(verb.about)}\n' for verb in tool.verbs) + '\n'
    for verb in tool.all()[1:]:
        text += f'{"#" * len(verb.name.split())} {verb.name}\n\n{paragraph([verb.about])}`{verb.usage}`\n\n{options(verb)}'
        text += paragraph(verb.footer) if verb.footer != tool.footer else ''
    return text


def settings(programs: pathlib.Path) -> str:
    text = '# Settings\n\nDefaults are in brackets. [Configuration](configuration.md) says how to write values and files.\n\n'
    for name in ('fulmar-node', 'fulmard', 'fulmar-archive'):
        page = read(name, programs / name)
        text += f'## {name}\n\n{paragraph([page.about])}{options(page)}'
    replica = read('exchange_engine', programs / 'exchange_engine')
    return f'{text}## A replica\n\nThese are the options of `follow()` and `follow_checked()`.\n\n{options(replica)}'


def filled(template: str) -> str:
    """Words a template of lib/health/table.h as for a reader who knows no figure."""
    def choose(choices: re.Match[str]) -> str:
        plain = [choice for choice in choices[1].split('|') if set(re.findall(r'\{(.*?)\}', choice)) <= PRONOUNS.keys()]
        return plain[0] if plain else ''

    text = CHOICES.sub(choose, template)
    if text == '{it} ':  # It cannot do without a figure.
        text += CHOICES.findall(template)[0].split('|')[-1]
    text = re.sub(r'\{(\w+)\}', lambda name: PRONOUNS.get(name[1], name[1].upper()), text)
    return re.sub(r'<(.*?)>', r'`fulmar \1`', text)


def troubles() -> str:
    code = source('lib/health/table.cc')
    for name, text in re.findall(rf'std::string_view (k\w+) =\s*({TEXT});', code):
        code = code.replace(name, text)
    rows = []
    for row in code.split('{Kind::')[1:]:
        name, _, alert, sentence, remedy, *_ = [*map(joined, re.findall(TEXT, row.partition('\n});')[0])), '']
        severity, about = re.findall(r', k(\w+)', row)[:2]
        verbs = dict.fromkeys(re.sub(r' \S*\{.*?\}| --members| --dir \S+', '', verb) for verb in re.findall('<(.*?)>', remedy))
        others = ', '.join(f'`{verb}`' for verb in verbs if f'fulmar {verb.split(" --")[0]}' not in filled(remedy))
        rows.append([f'`{name}`', f'{about.lower()}, {severity.lower()}', filled(sentence), filled(remedy), others,
                     alert and f'`{alert}`'])
    return ('# Troubles\n\nA trouble is a state that stops or endangers the service. The status and `fulmar top` add '
            'names and figures, and choose\nthe remedy that fits the case.\n\n' +
            table(['name', 'about', 'what is wrong', 'what helps', 'other commands that it may name', 'alert'], rows))


def alerts() -> str:
    def field(name: str, rule: str) -> str:
        text = ''.join(re.findall(rf'^ +{name}: "?(.*?)"?$', rule, re.M))
        text = re.sub(r'\{\{ \$labels\.(\w+) \}\}', lambda label: label[1].upper(), text)
        return re.sub(r'\{\{ \$value.*?\}\}', 'N', text)

    rules = source('scripts/prometheus/fulmar.rules.yml').split('- alert: ')[1:]
    return ('# Alerts\n\n[Monitoring](monitoring.md#metrics-and-alerts) says how to install these rules.\n\n' +
            table(['alert', 'after', 'cause', 'what to do'],
                  ([f'`{rule.split()[0]}`', *(field(name, rule) for name in ('for', 'summary', 'description'))]
                   for rule in rules)))


def metrics() -> str:
    found: dict[str, str] = {}
    code = ''.join(source(str(path)) for path in sorted(METRIC_SOURCES, key=lambda path: path.name, reverse=True))
    arrays = re.findall(r'(?:std::array|auto) (k\w+)(?: =\s+std::to_array<std::string_view>\(\s*)?\{([^}]*)\}', code)
    states = {name: re.findall(r'"(\w+)"', texts) for name, texts in arrays}
    # The array of a metric's states is named before the metric, or in the options after its help.
    row = (r'(?:one_of\(\s*[\w:]+,\s*(?:\w+::)?(k\w+),\s*)?"(fulmar_\w+)",\s*(?:\.help =\s*)?'
           rf'({TEXT})(?:,\s*\{{[^}}]*\.states = (k\w+))?')
    for before, name, text, after in re.findall(row, code):
        array = before or after
        found.setdefault(name, joined(text) + (f' States: `{"`, `".join(states[array])}`.' if array else ''))
    return ('# Metrics\n\n[Monitoring](monitoring.md#metrics-and-alerts) says how to read them.\n\n' +
            table(['metric', 'meaning'], ([f'`{name}`', text] for name, text in sorted(found.items()))))


def pages(programs: pathlib.Path) -> dict[str, str]:
    """Returns the text of each page by its path in the repository."""
    texts = {'commands': commands(programs), 'settings': settings(programs), 'troubles': troubles(), 'alerts': alerts(),
             'metrics': metrics()}
    return {f'{FOLDER}/{name}.md': f'{MARK}{text.rstrip()}\n' for name, text in texts.items()}


if __name__ == '__main__':
    if len(sys.argv) > 2 or any(argument.startswith('-') for argument in sys.argv[1:]):
        sys.exit(__doc__)
    for page_path, page_text in pages(pathlib.Path(sys.argv[1]) if sys.argv[1:] else ROOT / 'build/bin').items():
        (ROOT / page_path).write_text(page_text, encoding='utf-8')
