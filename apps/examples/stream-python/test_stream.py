"""Quotes go through a driver inside this process, and arrive as they were sent."""
import unittest

import fulmar
from publisher import QUOTE_STREAM, publish
from subscriber import text_of

CHANNEL = 'aeron:ipc?term-length=64k'


class Stream(unittest.TestCase):
    def test_quotes_arrive_in_order(self) -> None:
        with fulmar.Subscription(CHANNEL, QUOTE_STREAM) as quotes:
            publish(CHANNEL)
            self.assertEqual([text_of(quotes.receive(10)) for _ in range(2)],
                             ['quote 1: ACME at 1001', 'quote 2: ACME at 1002'])
