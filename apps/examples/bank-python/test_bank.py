"""Run it with `python3 -m unittest`, or with pytest."""
import unittest

import fulmar
from bank import Bank


class BankTest(unittest.TestCase):
    def test_all_replicas_compute_the_same(self) -> None:
        # Three replicas run in memory. They lag, crash and restart from snapshots, differently with each seed.
        requests = [b"account%d %d" % (number % 7, 30 if number % 3 else -50) for number in range(500)]
        fulmar.bench(Bank, [*requests, b"nonsense"])
