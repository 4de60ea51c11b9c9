"""`simulate --expect` passes only if one seed has all the named counts.  usage: expect_test.py SIMULATOR"""
import json
import subprocess
import sys
import unittest

SIMULATOR = sys.argv.pop(1)
SEEDS = range(1, 21)


def simulate(*arguments):
    return subprocess.run([SIMULATOR, '--profile', 'log', *map(str, arguments)], capture_output=True, text=True, check=False)


class Expect(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        counts = {seed: json.loads(simulate('--seed', seed).stdout)['counts'] for seed in SEEDS}
        cls.seen = {seed: {name for name, value in counts[seed].items() if value > 0} for seed in SEEDS}
        # Each of two neighbouring seeds has a count that the other lacks.
        cls.seed = next(one for one, other in zip(SEEDS, SEEDS[1:])
                        if cls.seen[one] - cls.seen[other] and cls.seen[other] - cls.seen[one])
        cls.present = min(cls.seen[cls.seed] - cls.seen[cls.seed + 1])
        cls.absent = min(cls.seen[cls.seed + 1] - cls.seen[cls.seed])

    def test_a_seed_with_the_count_passes(self):
        for more in [], ['--verbose']:
            self.assertEqual(simulate('--seed', self.seed, '--expect', self.present, *more).returncode, 0)

    def test_a_count_that_stays_zero_fails_in_one_line(self):
        both = f'{self.present},{self.absent}'
        run = simulate('--seed', self.seed, '--expect', both)
        self.assertEqual(run.returncode, 1)
        self.assertFalse(json.loads(run.stdout)['pass'])
        self.assertRegex(run.stderr, rf'\A.* counts no {self.absent}: .* --expect {both}`.*\n\Z')

    def test_counts_of_different_seeds_do_not_add_up(self):
        run = simulate('--seed', self.seed, '--count', 2, '--expect', f'{self.present},{self.absent}')
        self.assertEqual(run.returncode, 1)
        self.assertIn('none of 2 seeds', run.stderr)

    def test_a_range_lists_the_seeds_with_the_count(self):
        run = simulate('--seed', SEEDS[0], '--count', len(SEEDS), '--expect', self.absent)
        self.assertEqual(run.returncode, 0)
        self.assertEqual(json.loads(run.stdout)['reached_by'], [seed for seed in SEEDS if self.absent in self.seen[seed]])

    def search(self, *more):
        run = simulate('--search', '--seed', self.seed, *more)
        return run.returncode, json.loads(run.stdout)['last_seed']

    def test_a_search_ends_at_the_first_seed_with_the_count_or_at_its_bound(self):
        self.assertEqual(self.search('--count', 9, '--expect', self.present), (0, self.seed))
        self.assertEqual(self.search('--count', 9, '--expect', self.absent), (0, self.seed + 1))
        self.assertEqual(self.search('--count', 1, '--expect', self.absent), (1, self.seed))
        self.assertEqual(self.search('--count', 2, '--expect', self.absent, '--stride', 7)[1], self.seed + 7)

    def test_a_search_does_not_pass_a_seed_that_fails(self):
        found = json.loads(simulate('--check-plants').stdout.splitlines()[0])
        run = simulate('--search', '--seed', found['seed'], '--count', 99, '--expect', self.present, '--plant', found['plant'])
        self.assertEqual((run.returncode, json.loads(run.stdout)['seeds']), (1, 1))
        self.assertIn(found['failure'], run.stderr)

    def test_an_unknown_count_is_a_usage_error(self):
        run = simulate('--expect', 'nothing')
        self.assertEqual(run.returncode, 2)
        self.assertIn("unknown count 'nothing'", run.stderr)


if __name__ == '__main__':
    unittest.main()
