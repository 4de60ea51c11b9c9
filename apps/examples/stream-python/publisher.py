"""Sends five quotes: python3 publisher.py [CHANNEL]. FULMAR_DIR may name a driver, such as one on a DPDK port."""
import pathlib
import sys

import fulmar

QUOTE_STREAM = 1001
SCHEMA = fulmar.Schema(pathlib.Path(__file__).with_name('quote.xml'))


def publish(channel: str) -> None:
    with fulmar.Publication(channel, QUOTE_STREAM) as quotes:
        for number in range(1, 6):
            # It waits while there is no subscriber, or no room, and then raises TimeoutError.
            quotes.offer(SCHEMA.encode('Quote', {'number': number, 'cents': 1000 + number, 'symbol': 'ACME'}))


if __name__ == '__main__':
    publish(sys.argv[1] if len(sys.argv) > 1 else 'aeron:udp?endpoint=localhost:40123')
