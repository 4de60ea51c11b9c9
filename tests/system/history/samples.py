"""What the tests of tests/golden/history share."""
import json

from harness import FULMAR, json_lines, run
from harness.sequencer_rig import SequencerTest
from harness.stored_files import LOG_SCHEMAS, Files

SETTINGS = {'idle': 'sleep', 'log-term-length': '256k', 'segment-length': '256k', 'snapshot-interval': '0'}


class HistoryTest(SequencerTest):
    def tool(self, *args):
        """Returns the output of a command that must succeed."""
        done = run([FULMAR, *args], 60)
        self.assertEqual(done.returncode, 0, done.output())
        return done.stdout

    def order_member(self, *args):
        return self.tool(*args, '--dir', self.leader.driver_dir)

    def ask(self, count, *args):
        """Returns the counter's last answer."""
        gateway = self.peer('ask', '--count', count, *args)
        self.assertEqual(gateway.wait(60), 0, gateway.output())
        return json.loads(gateway.stdout.splitlines()[-1])['count']

    def messages(self, stored):
        """Those of the directories. A backup is judged by its chain and by what it restores."""
        files = Files(self.scratch, (*LOG_SCHEMAS, 'cluster-history', 'sequencer-claims'))
        return {f'{folder}/{name}': messages for folder in ('node0', 'restored', 'a')
                for name, messages in sorted(files.messages(f'{stored}/{folder}').items())}

    def describe_backup(self, backup):
        return {'order': json_lines(self.tool('sequencer', 'log', '--json', '--backup-dir', backup)),
                'verified': json_lines(self.tool('backup', 'verify', backup, '--json'))}
