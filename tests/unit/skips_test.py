"""A doctest case that cannot run counts as skipped, and hides no other case's result.

usage: skips_test.py PROGRAM        the program of skipping_cases.cc
"""
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

SUMMARISE = pathlib.Path(__file__).resolve().parents[2] / 'scripts/checks/summarise.py'
MESON_RESULTS = {0: 'OK', 77: 'SKIP'}


def summary_of(cases):
    """Returns the lines that scripts/test would print for a test of these cases."""
    ran = subprocess.run([sys.argv[1], f'--test-case={cases}'], capture_output=True, text=True, check=False)
    entry = {'name': 'unit / cases', 'result': MESON_RESULTS.get(ran.returncode, 'FAIL'), 'stdout': ran.stdout}
    with tempfile.TemporaryDirectory() as results:
        pathlib.Path(results, 'log.json').write_text(json.dumps(entry), encoding='utf-8')
        summary = subprocess.run([sys.executable, SUMMARISE, results], capture_output=True, text=True, check=False)
    return summary.stdout.splitlines()


class Skips(unittest.TestCase):
    def test_a_program_whose_only_case_skips_is_skipped(self):
        self.assertEqual(summary_of('skips')[-1], '0 passed, 0 failed, 1 skipped')

    def test_the_other_cases_still_pass(self):
        self.assertEqual(summary_of('passes,skips'),
                         ['skipped: unit / cases: skips: no such device', '1 passed, 0 failed, 1 skipped'])

    def test_a_skip_hides_no_failure(self):
        self.assertEqual(summary_of('fails,skips')[-1], '0 passed, 1 failed, 1 skipped')
        self.assertEqual(summary_of('fails and skips')[-1], '0 passed, 1 failed, 0 skipped')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])
