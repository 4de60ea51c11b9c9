"""Prints quotes until Ctrl-C. For a DPDK port, start `fulmard --port PORT` first: this program attaches to a driver that runs."""
import argparse
import contextlib

import fulmar
from publisher import QUOTE_STREAM, SCHEMA


def text_of(message: fulmar.Message) -> str:
    quote = SCHEMA.decode(message.data)
    return f'quote {quote["number"]}: {quote["symbol"]} at {quote["cents"]}'


if __name__ == '__main__':
    words = argparse.ArgumentParser(description=__doc__)
    words.add_argument('channel', nargs='?', default='aeron:udp?endpoint=0.0.0.0:40123')
    with fulmar.Subscription(words.parse_args().channel, QUOTE_STREAM) as quotes, contextlib.suppress(KeyboardInterrupt):
        for message in quotes:
            print(text_of(message), flush=True)
