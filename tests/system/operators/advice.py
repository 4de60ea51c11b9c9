"""Follows the advice of a message to the letter."""
import os
import re

from harness import FULMAR, run


def follow(text, verb, **options):
    """Gives the first command in backticks that has this verb to a shell; returns the finished process."""
    found = re.search(rf'`(fulmar \w+ {verb}\b[^`]*)`', text)
    assert found, f'no advice to {verb} in: {text}'
    path = os.path.dirname(os.path.abspath(FULMAR)) + os.pathsep + os.environ['PATH']
    return run(['bash', '-c', found[1]], env={'PATH': path, **options.pop('env', {})}, **options)
