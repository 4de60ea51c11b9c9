"""`fulmar sequencer log`: every byte in each format and from each source, and an error for whatever is missing."""
import csv
import glob
import io
import os
import random
import re

from harness import FULMAR, await_that, json_lines, main, run
from harness.sequencer_rig import SequencerTest

PEER = os.environ['RESTORE_PEER']


def unescaped(text):
    return re.sub(rb'\\(\\|x..)', lambda found: b'\\' if found[1] == b'\\' else bytes.fromhex(found[1][1:].decode()),
                  text.encode())


def messages_in_text(output):
    return [unescaped(line.partition(': ')[2]) for line in output.split('\n')[:-1] if line.split()[2] == 'message']


def messages_in_json(output):
    return [bytes.fromhex(event['hex']) for event in json_lines(output) if event['event'] == 'message']


def messages_in_csv(output):
    rows = [row for row in csv.DictReader(io.StringIO(output)) if row['event'] == 'message']
    assert not any(row['message'].lstrip().startswith(tuple('=+-@')) for row in rows)
    assert all(unescaped(row['message'].removeprefix("'")) == bytes.fromhex(row['hex']) for row in rows)
    return [bytes.fromhex(row['hex']) for row in rows]


class Export(SequencerTest):
    def log(self, *args):
        return run([FULMAR, 'sequencer', 'log', *args])

    def exported(self, *args):
        export = self.log(*args)
        self.assertEqual(export.returncode, 0, export.stderr)
        return export.stdout

    def send(self, messages):
        path = os.path.join(self.scratch, 'messages')
        with open(path, 'w', encoding='ascii') as file:
            file.writelines(message.hex() + '\n' for message in messages)
        sender = run([PEER, 'send', '--file', path, '--name', 'desk: 1', *self.where])
        self.assertEqual(sender.returncode, 0, sender.output())

    def test_random_bytes_come_back_and_damage_is_an_error(self):
        self.members(**{'log-term-length': '256k', 'segment-length': '256k', 'idle': 'sleep'})
        self.where = ['--dir', self.clients.dir, '--members', self.cluster.ingress()]
        backup = os.path.join(self.scratch, 'backup')
        self.start([FULMAR, 'backup', 'run', backup, '--piece-interval', 0.2, *self.where])
        draws = random.Random(7)
        messages = [b'', b'=1+1', b' @a', b"'", b'\\x41', b'a: b', b'"', b'\r\n', '\u2028\u00e4'.encode(), bytes(range(256)),
                    *(draws.randbytes(draws.choice([1, 2, 3, 17, 300, 5000])) for _ in range(400))]
        self.send(messages[:200])
        self.assertEqual(run([FULMAR, 'cluster', 'snapshot', '--dir', self.leader.driver_dir]).returncode, 0)
        await_that(lambda: glob.glob(f'{self.leader.dir}/state-*.snapshot'), "a member's snapshot", 30)
        self.send(messages[200:])
        order = [event for event in json_lines(self.exported(*self.where, '--end', '--json')) if event['event'] == 'message']
        last = order[-1]['index']
        await_that(lambda: self.log('--backup-dir', backup, '--from', last, '--to', last).returncode == 0, 'the backup', 30)
        await_that(lambda: self.log('--member-dir', self.leader.dir, '--to', last).returncode == 0, 'the log in the files')

        for source in (self.where, ['--member-dir', self.leader.dir], ['--backup-dir', backup]):
            for flags, read in (([], messages_in_text), (['--json'], messages_in_json), (['--csv'], messages_in_csv)):
                with self.subTest(source=source, flags=flags):
                    self.assertEqual(read(self.exported(*source, '--to', last, *flags)), messages)
            for key in ('index', 'time'):
                with self.subTest(source=source, by=key):
                    part = self.exported(*source, '--json', '--source', 'desk: 1',
                                         '--from', order[300][key], '--to', order[305][key])
                    self.assertEqual(json_lines(part), order[300:306])
            self.assert_refused(self.log(*source, '--end', '--from', last, '--to', last + 1000), 1, f'before index {last + 1000}')

        full = run(['sh', '-c', 'exec "$@" >/dev/full', 'sh', FULMAR, 'sequencer', 'log', '--backup-dir', backup])
        self.assert_refused(full, 1, 'incomplete', 'No space left')
        self.leader.process.stop()
        piece = max(glob.glob(f'{backup}/*.piece'), key=os.path.getsize)
        for path, source, words in ((piece, ['--backup-dir', backup], os.path.basename(piece)),
                                    (f'{self.leader.dir}/0-0.rec', ['--member-dir', self.leader.dir], 'cannot be read')):
            os.chmod(path, 0o600)
            with open(path, 'r+b') as file:
                file.seek(20_000)
                byte = file.read(1)[0]
                file.seek(20_000)
                file.write(bytes([byte ^ 1]))
            self.assert_refused(self.log(*source), 1, words)

    def test_mistakes_get_one_line(self):
        self.assert_refused(self.log(), 2, '--members, --member-dir or --backup-dir')
        self.assert_refused(self.log('--member-dir', self.scratch, '--to', 'noon'), 2, "'noon'")
        self.assert_refused(self.log('--member-dir', self.scratch, '--from', 5, '--to', 4), 2, 'after its end')
        self.assert_refused(self.log('--member-dir', self.scratch), 1, "a member's directory")
        self.assert_refused(self.log('--backup-dir', self.scratch), 1, 'holds no backup')


if __name__ == '__main__':
    main()
