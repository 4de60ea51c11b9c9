"""reader.py START ARCHIVE: prints `LIFE NUMBER CURSOR` for each message of the topic t, and `gap CAUSE` for each gap."""
import sys

import fulmar

with fulmar.TopicReader('t', sys.argv[1], archive=sys.argv[2], on_gap=lambda gap: print('gap', gap.cause, flush=True)) as topic:
    for message in topic:
        life, number = message.data.split()
        sys.stdout.write(f'{int(life)} {int(number)} {topic.cursor}\n')
        sys.stdout.flush()
