"""Sends quotes. For a DPDK port, start `fulmard --port PORT` first: this program attaches to a driver that runs."""
import argparse
import pathlib

import fulmar

QUOTE_STREAM = 1001
SCHEMA = fulmar.Schema(pathlib.Path(__file__).with_name('quote.xml'))


def publish(channel: str, count: int = 5) -> None:
    with fulmar.Publication(channel, QUOTE_STREAM) as quotes:
        for number in range(1, count + 1):
            # It waits while there is no subscriber, or no room, and then raises TimeoutError.
            quotes.offer(SCHEMA.encode('Quote', {'number': number, 'cents': 1000 + number, 'symbol': 'ACME'}))


if __name__ == '__main__':
    words = argparse.ArgumentParser(description=__doc__)
    words.add_argument('channel', nargs='?', default='aeron:udp?endpoint=localhost:40123')
    words.add_argument('count', nargs='?', default=5, type=int)
    publish(**vars(words.parse_args()))
