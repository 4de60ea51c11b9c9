"""Writes tests/golden/backup: a sequencer's backup with every kind of manifest."""
import json
import subprocess

from backup import GOLDEN, SequencerBackupTest
from harness import main


class Sample(SequencerBackupTest):
    def test_write(self):
        self.begin(megabytes=0, **{'log-max': '2m'})
        for _ in range(3):
            self.send(5, 40)
            self.snapshots()
            self.once()
        self.assertTrue(self.ask('backup', 'prune', self.saved, '--max-size', '0', '--yes')['removed'])
        self.purge_beyond(self.listed()['stretches'][0]['until']['position'])
        self.snapshots()
        self.assertEqual(self.backup('--once').wait(), 1)  # It records the gap.
        listed = self.listed()
        self.assertEqual(len(listed['gaps']), 1)
        GOLDEN.mkdir(exist_ok=True)
        (GOLDEN / 'list.json').write_text(json.dumps(listed, indent=1) + '\n', encoding='utf-8')
        subprocess.run(['tar', '-cJf', GOLDEN / 'saved.tar.xz', '--exclude=*.lock', '--exclude=prune.reserve', '-C', self.scratch,
                        'saved'], check=True)


if __name__ == '__main__':
    main()
