#!/usr/bin/env python3
"""Checks that each lab of scripts/lab is in its help, and has a short form in a part of `scripts/check full`.

exit status: 0 all have, 1 findings
"""
from __future__ import annotations

import re
import sys

from new_lines import ROOT

SHORT_FORMS = 'tests/lab/short_forms.txt'
PARTS = 'scripts/checks/parts.txt'


def findings(script: str, short_forms: str, parts: str) -> list[str]:
    arms = re.findall(r'^ {4}([a-z][a-z |-]*)\)', script, re.M)
    labs = {name.strip() for arm in arms for name in arm.split('|')}
    described = set(re.findall(r'^  ([a-z][a-z-]*)  ', script, re.M))
    short = set(re.findall(r'^[^#\s]+', short_forms, re.M))
    in_parts = set(' '.join(re.findall(r'^\S+ +labs (.*)', parts, re.M)).split())
    return [*(f'the lab {name} has no short form: add a line to {SHORT_FORMS}' for name in sorted(labs - short)),
            *(f'the lab {name} is not in the help of scripts/lab: describe it there' for name in sorted(labs - described)),
            *(f'the lab {name} is in no part: add it to a line of {PARTS}' for name in sorted(labs - in_parts)),
            *(f'scripts/lab cannot run {name}: remove it from its help, {SHORT_FORMS} and {PARTS}'
              for name in sorted((short | described | in_parts) - labs))]


def finds_planted_labs() -> bool:
    script = '  one   a lab\n  two   another\n    one | two) run ;;\n    three)\n'
    return [line.split(':')[0] for line in findings(script, '# two\none --short\nthree\nfour\n', 'a  labs two three\n')] == [
        'the lab two has no short form', 'the lab three is not in the help of scripts/lab', 'the lab one is in no part',
        'scripts/lab cannot run four']


def main() -> int:
    if not finds_planted_labs():
        print('labs: the check does not find its own planted labs')
        return 1
    found = findings((ROOT / 'scripts/lab').read_text(), (ROOT / SHORT_FORMS).read_text(), (ROOT / PARTS).read_text())
    print('\n'.join(found) or 'labs: ok')
    return 1 if found else 0


if __name__ == '__main__':
    sys.exit(main())
