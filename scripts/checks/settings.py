#!/usr/bin/env python3
"""Finds settings that land in the programs' options and are never looked at again.

A unit test proves that each setting changes the options; this proves that somebody reads what it changed. A member
counts as read when a source names it that neither declares it nor binds it to its setting.

usage: settings.py     exit status 1 with one line per setting
"""
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
TABLES = ['drivers/driver_runtime/driver_setting_table.cc', 'apps/fulmar-archive/settings.cc',
          'apps/fulmar-node/settings.cc']
# Where members are declared, checked against each other, or copied whole.
DECLARATIONS = ['lib/agent/driver_options.h', 'drivers/driver_runtime/driver_settings.h',
                'lib/archive_server/options.h', 'drivers/archive_runtime/archive.h', 'drivers/node_runtime/node.h',
                'lib/cluster_member/options.h', 'lib/fulmar/driver.h']
FOLDERS = ['lib', 'drivers', 'apps', 'pmd_glue']
ROW = re.compile(r'\.add\w*\(\s*\{"([\w-]+)"[^}]*\},\s*\w+\.([\w.]+),', re.S)
ACCESSOR = re.compile(r'(\w+)\(\) const \{ return (.*); \}')


def bound_members(text: str) -> dict[str, str]:
    """Settings by name, with the last part of the member that they are bound to."""
    return {name: member.split('.')[-1] for name, member in ROW.findall(text)}


def unread(members: dict[str, str], sources: list[str]) -> list[str]:
    words = set()
    for source in sources:
        words.update(re.findall(r'(?:\.|->|&\w+::)(\w+)\b', source))
    return [name for name, member in members.items() if member not in words]


def through_accessors(declarations: str, sources: list[str]) -> str:
    """The words in each one-line accessor that a source calls, written as members that are read."""
    bodies = [body for name, body in ACCESSOR.findall(declarations) if not unread({name: name}, sources)]
    return ' '.join(f'.{word}' for body in bodies for word in re.findall(r'\w+', body))


def self_test() -> bool:
    table = 'table.add({"mtu", "aeron.mtu"}, s.mtu, kMtu, "A");\ntable\n    .add({"ttl"}, s.net.ttl, kTtl, "B")'
    members = bound_members(table)
    return members == {'mtu': 'mtu', 'ttl': 'ttl'} and unread(members, ['x = options.mtu;', 'int ttl = 0;']) == ['ttl']


def main() -> int:
    if not self_test():
        print('settings: the check does not find its own planted setting')
        return 1
    skipped = {ROOT / path for path in TABLES + DECLARATIONS}
    sources = [path.read_text(errors='replace') for folder in FOLDERS for path in (ROOT / folder).rglob('*')
               if path.suffix in ('.h', '.cc') and path not in skipped]
    sources.append(through_accessors('\n'.join((ROOT / path).read_text() for path in DECLARATIONS), sources))
    found = [f'{table}: {name} is read by nobody' for table in TABLES
             for name in unread(bound_members((ROOT / table).read_text()), sources)]
    print('\n'.join(found) if found else 'settings: ok')
    return 1 if found else 0


if __name__ == '__main__':
    sys.exit(main())
