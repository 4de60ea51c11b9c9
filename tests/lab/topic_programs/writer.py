"""writer.py LIFE ARCHIVE: writes numbered messages to the topic t, and prints each range that a flush has confirmed."""
import itertools
import sys

import fulmar

BATCH = 50

with fulmar.TopicWriter('t', archive=sys.argv[2], connect_timeout=60) as topic:
    for first in itertools.count(0, BATCH):
        for number in range(first, first + BATCH):
            topic.offer(f'{sys.argv[1]} {number} '.encode().ljust(4000), None)
        try:
            topic.flush(None)
            print(sys.argv[1], first, first + BATCH, flush=True)
        except fulmar.EndedError:
            raise
        except fulmar.Error as loss:
            print(loss, file=sys.stderr)
