"""How tests get into stages, and how scripts/check takes turns among its parts."""
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import stages

ROOT = pathlib.Path(__file__).resolve().parents[2]
TABLE = {
    'first': {'tier': 'first', 'release': ['suite:unit+ring', 'system streams'], 'asan': ['ring *']},
    'one': {'tier': 'later', 'seconds': 1, 'release': ['system *']},
    'two': {'tier': 'later', 'seconds': 1, 'release': ['sim *']},
    'long': {'tier': 'full', 'release': ['sim *']},
}
PARTS = 'a  scripts/test --stage first one\nb  scripts/test --stage two long\n'


def test(name, *suites):
    return {'name': name, 'suite': [f'fulmar:{suite}' for suite in suites], 'is_parallel': True}


TESTS = [test('ring bytes', 'unit', 'ring', 'sanitized'), test('system streams', 'system'), test('system names', 'system'),
         test('sim log', 'sim'), test('sim year', 'long')]


class Stages(unittest.TestCase):
    def faults(self, tests, parts=PARTS):
        return [fault.split(':')[0] for fault in stages.faults_of(TABLE, tests, parts)]

    def test_a_test_is_in_the_first_stage_that_takes_it(self):
        self.assertEqual(self.faults(TESTS), [])
        names = {name: [each['name'] for each in stages.chosen(TABLE, TESTS, 'release', 'any', [name])] for name in TABLE}
        self.assertEqual(names, {'first': ['ring bytes', 'system streams'], 'one': ['system names'], 'two': ['sim log'],
                                 'long': ['sim year']})

    def test_a_test_in_no_stage_is_a_fault(self):
        for stray in (test('base hex', 'unit'), test('system year', 'system', 'long'), test('system x', 'system', 'sanitized')):
            self.assertEqual(self.faults([*TESTS, stray]), [f"'{stray['name']}' is in no stage"])

    def test_a_pattern_without_a_test_is_a_fault(self):
        self.assertEqual(self.faults(TESTS[:-1]), ["'sim *' takes no test for the stage long"])

    def test_a_build_without_some_languages_may_leave_patterns_unused(self):
        self.assertEqual(stages.faults_of(TABLE, TESTS[:-1], PARTS, is_complete=False), [])

    def test_a_stage_that_nobody_would_run_is_a_fault(self):
        for stage in ({'tier': 'latter'}, {'tier': 'later'}):
            self.assertEqual(len(stages.faults_of({**TABLE, 'a': stage}, TESTS, PARTS.replace('two', 'two a'))), 1)

    def test_a_stage_in_no_part_is_a_fault(self):
        self.assertEqual(self.faults(TESTS, PARTS.replace(' long', '')), ['the stage long is in no part'])

    def test_the_commit_chooses_where_the_circle_begins(self):
        self.assertEqual([stages.circle(TABLE, commit) for commit in ('a0', 'a1')], [['one', 'two'], ['two', 'one']])

    def test_the_tests_of_a_stage_that_was_not_reached_count_as_skipped(self):
        with tempfile.TemporaryDirectory() as results:
            pathlib.Path(results, 'log.json').write_text('{"name": "a", "result": "OK"}\n')
            pathlib.Path(results, 'two.unreached').write_text('sim log\nsim raft\n')
            lines = subprocess.check_output([sys.executable, ROOT / 'scripts/checks/summarise.py', results], text=True)
        self.assertRegex(lines, 'not reached: the stage two .*\n1 passed, 0 failed, 2 skipped\n$')


class Parts(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / 'parts').write_text(f'# Three parts.\na  true\nb  step inner test -e {self.folder}/fixed\nc  true\n')

    def check(self, *words):
        """Returns the exit status, and the parts that ran."""
        # A file's time has a resolution of milliseconds, so the passes so far are made a minute older.
        for file in self.folder.glob('fulmar/passes/*'):
            os.utime(file, (0, file.stat().st_mtime - 60 - (file.name == '.round')))
        done = subprocess.run([ROOT / 'scripts/check', *words], capture_output=True, text=True, check=False,
                              env={**os.environ, 'XDG_CACHE_HOME': self.folder, 'FULMAR_CHECK_PARTS': self.folder / 'parts'})
        return done.returncode, ''.join(name for name in 'abc' if f'== {name}\n' in done.stdout)

    def test_next_runs_the_part_whose_run_is_oldest(self):
        self.assertEqual([self.check('next') for _ in range(5)], [(0, 'a'), (1, 'b'), (0, 'c'), (0, 'a'), (1, 'b')])

    def test_a_failure_takes_an_earlier_pass_back(self):
        (self.folder / 'fixed').touch()
        (self.folder / 'fulmar/passes').mkdir(parents=True)
        (self.folder / 'fulmar/passes/.round').touch()
        self.assertEqual(self.check('part', 'b'), (0, 'b'))
        (self.folder / 'fixed').unlink()
        self.assertEqual([self.check('part', 'b'), self.check('full')], [(1, 'b'), (1, 'abc')])

    def test_full_goes_on_until_all_parts_have_passed(self):
        self.assertEqual([self.check('full') for _ in range(2)], [(1, 'abc'), (1, 'b')])
        (self.folder / 'fixed').touch()
        self.assertEqual([self.check('full') for _ in range(2)], [(0, 'b'), (0, 'abc')])


if __name__ == '__main__':
    unittest.main()
