"""The sequencer's log and the applications' snapshots that the release 579fdcf wrote, opened by today's programs."""
import os

from harness import main
from surface import RELEASES
from system import sequencer_stored


class SecondSequencer(sequencer_stored.StoredSequencer):
    golden = os.path.join(RELEASES['579fdcf'], 'sequencer')


if __name__ == '__main__':
    main()
