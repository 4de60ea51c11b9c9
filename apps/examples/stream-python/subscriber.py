"""Prints quotes until Ctrl-C: python3 subscriber.py [CHANNEL]. FULMAR_DIR may name a driver, such as one on a DPDK port."""
import contextlib
import sys

import fulmar
from publisher import QUOTE_STREAM, SCHEMA


def text_of(message: fulmar.Message) -> str:
    quote = SCHEMA.decode(message.data)
    return f'quote {quote["number"]}: {quote["symbol"]} at {quote["cents"]}'


if __name__ == '__main__':
    channel = sys.argv[1] if len(sys.argv) > 1 else 'aeron:udp?endpoint=0.0.0.0:40123'
    with fulmar.Subscription(channel, QUOTE_STREAM) as quotes, contextlib.suppress(KeyboardInterrupt):
        for message in quotes:
            print(text_of(message), flush=True)
