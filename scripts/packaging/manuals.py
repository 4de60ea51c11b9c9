"""Manual pages and the shell's completion, made from what programs say with --help, so that all three agree."""
from __future__ import annotations

import os
import pathlib
import re
import subprocess
from dataclasses import dataclass, field

SECTION = re.compile(r"^(\w[\w ,']*):$")
# One blank alone follows a long entry, which ends with VALUE or with the options that it excludes.
ENTRY = re.compile(r'^  (\S.*?Excludes:(?: --\S+)+(?= [a-z])|\S.*?(?=\s{2}|(?<= VALUE) |$))\s*(.+)?$')


@dataclass
class Page:
    """One --help."""
    name: str  # `fulmar archive record`
    about: str = ''
    usage: str = ''
    sections: dict[str, list[list[str]]] = field(default_factory=dict)  # of pairs: an entry, and what it means
    footer: list[str] = field(default_factory=list)
    verbs: list[Page] = field(default_factory=list)

    def words(self) -> list[str]:
        """What may follow the name."""
        flags = [flag for entry, _ in self.sections.get('Options', []) for flag in entry.split(' ')[0].split(',')]
        return [verb.name.split()[-1] for verb in self.verbs] + flags

    def all(self) -> list[Page]:
        return [self, *(page for verb in self.verbs for page in verb.all())]


def read(name: str, program: pathlib.Path) -> Page:
    # Defaults are shown as somebody has them whose environment says nothing.
    environment = {'PATH': os.environ['PATH'], 'FULMAR_DIR': '/dev/shm/aeron-<user>'}
    text = subprocess.run([program, *name.split()[1:], '--help'], env=environment, check=True, capture_output=True,
                          text=True).stdout
    page = Page(name)
    entries: list[list[str]] | None = None
    for line in text.splitlines():
        section, entry = SECTION.match(line), ENTRY.match(line)
        if line.startswith('Usage: '):
            page.usage = re.sub(r'^Usage: \S+', name.split()[0], line)
        elif section:
            entries = page.sections.setdefault(section[1], [])
        elif not page.usage:
            page.about += line
        elif entries is None or (line and not line.startswith(' ')):
            entries = None
            page.footer.append(line)
        elif entry and not line.startswith('   '):
            entries.append([entry[1], entry[2] or ''])
        elif entries and line:
            entries[-1][1] += ' ' + line.strip()
    # Verbs stand under headings of any name.
    names = [entry for title, listed in page.sections.items() if title != 'Positionals' for entry, _ in listed]
    page.verbs = [read(f'{name} {entry}', program) for entry in names if 'SUBCOMMAND' in page.usage and entry[0] != '-']
    return page


def plain(text: str) -> str:
    """As troff prints it."""
    text = text.strip().replace('\\', '\\e').replace('-', '\\-')
    return re.sub(r"^([.'])", r'\\&\1', text, flags=re.M)


def manual(name: str, program: pathlib.Path) -> str:
    top = read(name, program)
    lines = [f'.TH {name.upper()} 1', '.SH NAME', f'{plain(name)} \\- {plain(top.about)}', '.SH SYNOPSIS', plain(top.usage)]
    for page in top.all():
        if page is not top:
            lines += [f'.SH {plain(page.name).upper()}', plain(page.about), '.PP', plain(page.usage)]
        for title, entries in page.sections.items():
            lines.append(f'.SS {title}' if page is not top else f'.SH {title.upper()}')
            for entry, meaning in entries:
                lines += ['.TP', f'.B {plain(entry)}', plain(meaning) or '\\&']
    if any(top.footer):
        lines += ['.SH NOTES', *(plain(line) or '.PP' for line in top.footer if line)]
    return '\n'.join(lines) + '\n'


def completion(name: str, program: pathlib.Path) -> str:
    """For bash: verbs and options after a name, else files."""
    function = '_' + name.replace('-', '_')
    cases = '\n'.join(f"        '{page.name}') words='{' '.join(page.words())}' ;;" for page in read(name, program).all())
    return f'''# Verbs and options of {name}.
{function}() {{
    local path={name} words= word
    for word in "${{COMP_WORDS[@]:1:COMP_CWORD-1}}"; do
        case "$word" in -*) ;; *) {function}_words "$path $word" && path="$path $word" ;; esac
    done
    {function}_words "$path"
    mapfile -t COMPREPLY < <(compgen -W "$words" -- "${{COMP_WORDS[COMP_CWORD]}}")
}}
{function}_words() {{
    case "$1" in
{cases}
        *) return 1 ;;
    esac
}}
complete -o default -F {function} {name}
'''
