#!/usr/bin/env python3
"""One replica of the application. `python3 bank.py --help` lists its options.

An application is a class that receives requests and answers them. It runs as several replicas, which must all
compute the same. So it reads no clock, no file and no random number, and never iterates over a set.
"""
import re
from collections.abc import Iterator

import fulmar

REQUEST = re.compile(rb"\s*(\S{1,64})\s+([+-]?)0*(\d{1,10})\s*")


class Bank(fulmar.Application):
    def __init__(self) -> None:
        self.balances: dict[bytes, int] = {}

    # A request is a text such as "alice 100" or "alice -30".
    def on_message(self, message: fulmar.Message, turn: fulmar.Turn) -> None:
        turn.reply(self.book(message.data))

    # A bad request gets an answer too. An exception would stop every replica at that request.
    def book(self, request: bytes) -> bytes:
        words = REQUEST.fullmatch(request)
        if not words or not -2**31 <= (amount := int(words[2] + words[3])) < 2**31:
            return b"expected ACCOUNT AMOUNT"
        account = words[1]
        balance = self.balances.setdefault(account, 0)
        if balance + amount < 0:
            return b"declined: %s has only %d" % (account, balance)
        self.balances[account] = balance + amount
        return b"%s has %d" % (account, balance + amount)

    # A replica that starts again loads the newest snapshot. This one has a record for each account.
    def save(self) -> Iterator[bytes]:
        for account, balance in sorted(self.balances.items()):
            yield b"%s %d" % (account, balance)

    def load(self, record: bytes, version: int) -> None:
        account, balance = record.split()
        self.balances[account] = int(balance)

    # Replicas compare this number, and it checks each snapshot. It must cover the whole state.
    def state_hash(self) -> int:
        entries = fulmar.RunningHash()
        for account, balance in self.balances.items():
            entries.add(account, balance)
        return entries.value


if __name__ == "__main__":
    # Raise the version before you deploy a build that answers differently than the one in production.
    raise SystemExit(fulmar.follow("bank", 1, Bank))
