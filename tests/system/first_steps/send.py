"""fulmar send."""
import json
import os
import pathlib
import re
import signal
import subprocess

from harness import await_that, json_lines, limit, main, run
from harness.config import write_config
from harness.dev_rig import BANK, BOOK, TOOL, DevTest

GOLDEN = pathlib.Path(__file__).resolve().parents[2] / 'golden/sbe'


class Send(DevTest):
    def lines(self, data, *args):
        return subprocess.run([TOOL, 'send', *args], input=data, capture_output=True, timeout=120, check=False)

    def test_lines_as_people_save_them(self):
        self.dev('--', BANK)
        sent = self.lines('\ufeffalice 1\r\n\r\nalice 2\r\nzoë 3'.encode())
        self.assertEqual((sent.returncode, sent.stdout.decode()), (0, 'alice has 1\nalice has 3\nzoë has 3\n'))
        self.assertEqual(sent.stderr, b'cluster dev\n')
        self.assertEqual(self.lines('alice 1\n'.encode('utf-16')).returncode, 2)
        unread = run(['sh', '-c', 'exec "$0" send </', TOOL])
        self.assertEqual(unread.returncode, 1)
        self.assertIn('cannot read the input after 0 lines', unread.stderr)
        self.assertEqual(self.send('alice', '-3'), 'alice has 0\n')

    def test_it_sends_no_more_after_its_output_has_failed(self):
        self.dev('--', BANK)
        failed = run(['sh', '-c', 'yes alice 1 | head -n 200 | "$0" send >/dev/full', TOOL])
        self.assertEqual(failed.returncode, 4)
        self.assertIn('line 2: not sent', failed.stderr)
        self.assertEqual(self.send('alice', '0'), 'alice has 1\n')

    def test_a_window_keeps_the_order_and_tells_each_outcome(self):
        self.dev('--', BANK)
        count = 20_000
        sent = self.lines(b'alice 1\n' * count, '--window', '1000000')
        self.assertEqual((sent.returncode, sent.stdout.decode()), (0, ''.join(f'alice has {n + 1}\n' for n in range(count))))
        stopped = self.lines(b'bob 1\nbob 1\n' + b'x' * (2 << 20) + b'\nbob 1\n', '--window', '8')
        self.assertEqual((stopped.returncode, stopped.stdout), (3, b'bob has 1\nbob has 2\n'))
        self.assertIn(b'line 3: refused', stopped.stderr)
        # A program that waits for each answer gets it, although the window has room.
        sender = self.start([TOOL, 'send', '--window', '8'], stdin=subprocess.PIPE)
        for total in 3, 4:
            sender.send('bob 1\n')
            sender.await_line(f'bob has {total}', 60)

    def test_brackets_arrive_as_they_were_typed(self):
        self.dev('--', BANK)
        self.assertEqual(self.send('["alice",1]', '5'), '["alice",1] has 5\n')

    def test_many_at_once_share_few_names(self):
        self.dev('--', BANK)
        for _ in range(10):
            self.send('alice 1')
        self.assertLessEqual(len(self.sources()), 4)
        senders = [self.start([TOOL, 'send'], stdin=subprocess.PIPE) for _ in range(6)]
        for account in ('bob', 'carol'):
            for sender in senders:
                sender.send(f'{account} 1\n')
            self.assertEqual(sorted(sender.await_line(account, 60) for sender in senders),
                             [f'{account} has {n}\n' for n in range(1, 7)])

    def test_the_exit_status_tells_the_ends_apart(self):
        dev = self.dev('--', BANK, '--', BOOK)
        for args, words in ((['1'], 'name one of'), (['--to', 'bnak', '1'], "no application 'bnak'")):
            ended = run([TOOL, 'send', *args])
            self.assertEqual(ended.returncode, 1, ended.output())
            self.assertIn(words, ended.stderr)
        self.assertEqual(self.send('--to', 'book', '1'), 'position 1\n')
        too_long = self.lines(b'x' * (2 << 20) + b'\nalice 1\n', '--to', 'bank')
        self.assertEqual((too_long.returncode, too_long.stdout), (3, b''))
        replicas = [pid for pid, words in self.children_of(dev).items() if words[0] == BANK]
        for pid in replicas:
            os.kill(pid, signal.SIGSTOP)
        late = run([TOOL, 'send', '--to', 'bank', '--json', '--timeout', limit(4), 'alice 1'])
        for pid in replicas:
            os.kill(pid, signal.SIGCONT)
        told = json.loads(late.stdout)
        self.assertEqual((late.returncode, told['outcome'], told['in_order']), (4, 'timed_out', True))
        # If the pause has outlasted the replicas' sessions, requests are refused until they are back.
        answer = await_that(lambda: run([TOOL, 'send', '--to', 'bank', 'alice 1'], 60).stdout, 'an answer')
        self.assertEqual(answer, 'alice has 2\n')
        self.assertEqual(run([TOOL, 'sequencer', 'halt', 'bank']).returncode, 0)
        refused = run([TOOL, 'send', '--to', 'bank', 'alice 1'])
        self.assertEqual(refused.returncode, 3, refused.output())
        self.assertEqual(run([TOOL, 'sequencer', 'halt', 'book']).returncode, 0)
        await_that(lambda: re.match('Stopped.* is halted', run([TOOL, 'status']).stdout), 'nobody answers, which is no mere risk')

    def test_json_becomes_the_bytes_that_the_stock_encoder_writes(self):
        self.dev('--', BANK)
        wanted = []
        for order in ('little', 'big'):
            schema = pathlib.Path(f'{order}.xml')
            schema.write_text((GOLDEN / 'every_construct.xml').read_text().replace('littleEndian', f'{order}Endian'))
            samples = json.loads((GOLDEN / f'every_construct_{order}.json').read_text())['messages']
            samples = [each for each in samples if each['version'] == 3]
            requests = ''.join(json.dumps({'message': each['name'], 'fields': each['fields']}) + '\n' for each in samples)
            sent = self.lines(requests.encode(), '--schema', schema)
            self.assertEqual(sent.returncode, 0, sent.stderr)
            wanted += [each['hex'] for each in samples]
        logged = json_lines(run([TOOL, 'sequencer', 'log', '--end', '--json']).stdout)
        self.assertEqual([each['hex'] for each in logged if 'hex' in each and not each.get('cause')], wanted)

    def test_json_sets_further_members_of_the_header(self):
        self.dev('--', BANK)
        members = ''.join(f'<type name="{name}" primitiveType="uint16"/>'
                          for name in ('blockLength', 'templateId', 'schemaId', 'version', 'sequence', 'source'))
        pathlib.Path('s.xml').write_text(
            '<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe" package="s" id="7" version="0"><types>'
            f'<composite name="messageHeader">{members}</composite></types><sbe:message name="M" id="3"/></sbe:messageSchema>')
        sent = self.lines(b'{"message":"M","header":{"sequence":5}}\n{"message":"M"}\n', '--schema', 's.xml')
        self.assertEqual(sent.returncode, 0, sent.stderr)
        logged = json_lines(run([TOOL, 'sequencer', 'log', '--end', '--json']).stdout)
        self.assertEqual([each['hex'] for each in logged if 'hex' in each and not each.get('cause')],
                         ['000003000700000005000000', '000003000700000000000000'])

    def test_bad_json_is_not_sent(self):
        write_config('cluster.toml', {'name': 'none', 'members': {0: '127.0.0.1:1'}})
        for text, words in (('{', 'no JSON'), ('{"fields":{"a":1,"a":2}}', 'has two'),
                            ('{"message":"Nope"}', 'Fields, Nested'), ('{"message":"Nested"}', "'orderId' needs"),
                            ('{"message":"Nested","fields":{"orderId":-1}}', 'uint64'),
                            ('{"message":"Nested","fields":{"orderId":1,"txt":""}}', "no field 'txt'"),
                            ('{"message":"OnlyData","fields":{"payload":"xy"}}', 'hexadecimal'),
                            ('{"message":"OnlyData","fields":{"payload":"%s"}}' % ('00' * 65536), 'length')):
            ended = self.lines(text.encode(), '--cluster', '.', '--schema', GOLDEN / 'every_construct.xml')
            self.assertEqual(ended.returncode, 2, ended.stderr)
            self.assertIn(words, ended.stderr.decode())


if __name__ == '__main__':
    main()
