"""What programs and scripts of users name: flags and configuration keys.

Each function asks running programs, never our source, so that it asks today's as it asked the release's.
"""
import os
import re

from harness import FULMAR, FULMARD, PERF, run

ARCHIVE = os.environ['FULMAR_ARCHIVE']
NODE = os.environ['FULMAR_NODE']
SIMULATE = os.environ['SIMULATE']
GOLDEN = os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), 'golden/release')
RELEASES = {'d41944b': GOLDEN,
            **{commit: f'{GOLDEN}-{commit}'
               for commit in ('579fdcf', 'f94f2fc1', '725b6284', '4d1ab0a0', '93c2c880', 'e29665a5')}}
PROGRAMS = {'fulmard': FULMARD, 'fulmar': FULMAR, 'fulmar-archive': ARCHIVE, 'fulmar-node': NODE, 'fulmar-perf': PERF,
            'simulate': SIMULATE}


def flags_of(name, command):
    """`fulmar archive record --detach`, a line each, for a program and all its verbs."""
    text = run([*command, '--help']).stdout
    found = {name}
    for option in re.findall(r'^  (-\S+)', text, re.M):
        found.update(f'{name} {flag}' for flag in option.split(','))
    for verb in re.findall(r'^  ([a-z]\S*)  ', text, re.M) if 'SUBCOMMAND' in text else []:
        found |= flags_of(f'{name} {verb}', [*command, verb])
    return found
