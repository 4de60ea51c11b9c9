"""fulmar new and fulmar dev."""
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import sys
import unittest
import urllib.error
import urllib.parse
import urllib.request

from harness import await_that, json_lines, main, run, udp_ports
from harness.browser import CHROMIUM, Browser
from harness.dev_rig import BANK, BOOK, TELLER, TOOL, DevTest

FEED = pathlib.Path(__file__).resolve().parents[3] / 'apps/examples/feed'


def is_running(pid):
    try:
        return ') Z' not in pathlib.Path(f'/proc/{pid}/stat').read_text()
    except (FileNotFoundError, ProcessLookupError):
        return False


def fetch(url, **headers):
    """Returns the status and the body."""
    try:
        with urllib.request.urlopen(urllib.request.Request(url, headers=headers)) as page:
            return page.status, page.read()
    except urllib.error.HTTPError as refusal:
        with refusal:
            return refusal.code, refusal.read()


def ask(dev, route, **headers):
    page, token = dev.ready['page'].split('?token=')
    return fetch(page + route, Authorization=f'Bearer {token}', **headers)


def messages_of(dev, **query):
    status, body = ask(dev, f'api/messages?{urllib.parse.urlencode(query)}')
    assert status == 200, body
    return json.loads(body)


def await_answer(dev, answer):
    """Returns the newest request, once the page has this answer to it."""
    return await_that(lambda: [each for each in messages_of(dev)['messages'][:1]
                               if [reply['content'] for reply in each['answers']] == [answer]], 'the answer on the page')[0]


class New(DevTest):
    def test_the_name_is_in_every_file(self):
        self.assertEqual(run([TOOL, 'new', 'order-book']).returncode, 0)
        self.assertEqual(sorted(os.listdir('order-book')),
                         ['.gitignore', 'Makefile', 'order-book.cc', 'order-book.h', 'order-book_test.cc', 'teller.cc'])
        self.assertIn('follow_checked<OrderBook>("order-book"', pathlib.Path('order-book/order-book.cc').read_text())

    def test_a_feed_handler_is_a_copy_of_the_example(self):
        self.assert_refused(run([TOOL, 'new', 'itch', '--feed', '--language', 'java']), 2, 'only in C++')
        self.assert_refused(run([TOOL, 'new', 'itch', '--feed', '--stream']), 2, 'excludes')
        self.assertEqual(run([TOOL, 'new', 'itch', '--feed']).returncode, 0)
        copy, example = ({file.name: file.read_text() for file in folder.iterdir()} for folder in (pathlib.Path('itch'), FEED))
        self.assertEqual(copy, example)

    @unittest.skipUnless(shutil.which('make'), 'needs make')
    def test_another_driver_links_a_built_project_again(self):
        for name, kind, program in (('feed', ['--stream'], 'publisher'), ('itch', ['--feed'], 'handler'),
                                    ('bank', [], 'teller')):
            self.assertEqual(run([TOOL, 'new', name, *kind]).returncode, 0)
            make = ['make', '-C', name, program, f'CXX=touch {program}; echo linked', 'FULMAR=libraries']
            linked = []
            for driver in ('fulmar-socket-driver', 'fulmar-socket-driver', 'fulmar-driver', 'fulmar-socket-driver'):
                linked.append('linked' in run([*make, f'DRIVER={driver}']).stdout)
                for file in pathlib.Path(name).iterdir():
                    os.utime(file, (1e9, 1e9))
            self.assertEqual(linked, [True, False, True, True], name)

    def test_a_bad_name_and_an_existing_folder_change_nothing(self):
        for name in ('../x', 'a"b', "a'b", 'a b', '$(x)', '', '1st', 'check', 'x' * 41, 'two\nlines'):
            self.assert_refused(run([TOOL, 'new', name]), 2, 'name')
        os.mkdir('bank')
        self.assert_refused(run([TOOL, 'new', 'bank']), 1, 'exists already')
        self.assertEqual((os.listdir('.'), os.listdir('bank'), os.path.exists('../x')), (['bank'], [], False))


class Dev(DevTest):
    def test_it_answers_restarts_what_ends_and_leaves_nothing(self):
        dev = self.dev('--size', '3', '--', BANK)
        self.assertEqual(self.send('alice 100'), 'alice has 100\n')
        with urllib.request.urlopen(dev.ready['page']) as page:
            self.assertIn(b'<html', page.read())
        first = self.children_of(dev)
        self.assertEqual(len(first), 6)
        for pid, words in first.items():
            if words[0] == BANK or words[1:3] == ['--id', '0']:
                os.kill(pid, signal.SIGKILL)
        self.assertEqual(run([TELLER, 'alice -30'], 60).stdout, 'alice has 70\n')
        await_that(lambda: len(self.children_of(dev)) == 6, 'all run again')

        def has_page():
            try:
                return b'alice has 70' in ask(dev, 'api/messages')[1]
            except OSError:
                return False
        await_that(has_page, 'the page after the restart', 60)
        started = [*first, *self.children_of(dev)]
        self.assertTrue(self.shared_memory())
        dev.child.send_signal(signal.SIGINT)
        self.assertEqual((dev.wait(), dev.stderr), (0, ''))
        self.assertEqual(([pid for pid in started if is_running(pid)], self.shared_memory()), ([], []))
        self.assert_refused(self.begin_dev('--size', '1'), 1, '--size 3', '--fresh')

    @unittest.skipUnless(CHROMIUM, 'chromium is missing; run scripts/setup --checks')
    def test_a_browser_shows_a_request_beside_its_answer(self):
        dev = self.dev('--', BANK)
        self.send('alice 5')
        self.send('b' * 100_000 + ' 1')
        browser = Browser()
        self.addCleanup(browser.close)
        browser.open(dev.ready['page'] + '#messages')
        await_that(lambda: len(browser.texts('#message-list .answers .message')) == 2, 'two answers', 60)
        long, short = (' '.join(text.split()) for text in browser.texts('#message-list li'))
        self.assertIn('cut short', long)
        shown = re.fullmatch(r'#\d+ (\S+) → bank \d{4}-\S+Z 7 B, text alice 5 '
                             r'#(\d+) bank → \1 after [\d.]+ \S*s 11 B, text alice has 5', short)
        self.assertTrue(shown, short)
        self.assertRegex(browser.texts('#message-heading')[0], r'Indexes \d+ to \d+ were read')
        browser.type('[name=index]', shown[2])
        browser.press('Enter')
        await_that(lambda: browser.texts('#message-list .content') == ['alice 5', 'alice has 5'], 'the search', 30)
        self.assertEqual(browser.events('Runtime.exceptionThrown'), [])
        # The page shows these only for a longer or a purged log.
        found = messages_of(dev)
        self.assertLess({'older', 'note', 'cause'}, {*found, *found['messages'][0]})

    def test_its_page_finds_messages_and_a_member_has_none(self):
        members = ''.join(f'<type name="{name}" primitiveType="uint16"/>'
                          for name in ('blockLength', 'templateId', 'schemaId', 'version'))
        schema = pathlib.Path('s.xml')
        schema.write_text('<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe" package="s" id="7" version="0"><types>'
                          f'<composite name="messageHeader">{members}</composite></types>'
                          '<sbe:message name="M" id="3"><field name="n" id="1" type="uint8"/></sbe:message></sbe:messageSchema>')
        dev = self.dev('--schema', 's.xml', '--', BANK)
        markup = '<img/src="x"/onerror=alert(1)>&amp;\\zoë'
        self.send(f'{markup} 5')
        first = await_answer(dev, f'{markup} has 5')
        answer = first['answers'][0]
        self.assertEqual((first['content'], first['format'], answer['from'], answer['to'], answer['cause']),
                         (f'{markup} 5', 'text', 'bank', first['from'], first['index']))
        self.send('--schema', 's.xml', '{"message":"M","fields":{"n":1}}')
        second = await_answer(dev, 'expected ACCOUNT AMOUNT')
        self.assertEqual(second['content'], {'message': 'M', 'fields': {'n': 1}})

        self.assertEqual(messages_of(dev, index=answer['index'])['messages'], [first])
        self.assertEqual(messages_of(dev, before=messages_of(dev, limit=1)['older'])['messages'], [first])
        self.assertEqual(messages_of(dev, time='2000-01-01 01:00+01:00', limit=1)['messages'], [first])
        self.assertEqual(messages_of(dev, **{'from': 'bank'})['messages'], [second, first])
        self.assertEqual(messages_of(dev, to=first['from'])['messages'][-1], first)
        self.assertIn("'nobody'", messages_of(dev, to='nobody')['note'])
        schema.write_text(schema.read_text().replace('name="n"', 'name="count"'))
        self.assertEqual(messages_of(dev)['messages'][0]['content']['fields'], {'count': 1})
        schema.write_text('<')
        broken = messages_of(dev)
        self.assertEqual((broken['messages'][0]['content'], 's.xml' in broken['note']), ('010003000700000001', True))

        self.assertEqual(fetch(dev.ready['page'].partition('?')[0] + 'api/messages')[0], 401)
        self.assertEqual(ask(dev, 'api/messages?limit=many')[0], 400)
        for host, status in (('localhost:1', 200), ('localhost.example', 403)):
            self.assertEqual(ask(dev, 'api/messages', Host=host)[0], status)
        self.assertIs(json.loads(ask(dev, 'api/overview')[1])['has_messages'], True)
        self.assertTrue(all(isinstance(each, dict) for each in json_lines(dev.stdout)))
        node = self.start([os.environ['FULMAR_NODE'], '--id', '0', '--dir', f'{self.scratch}/log', '--driver-dir', self.dir,
                           '--members', f'0=127.0.0.1:{udp_ports(5)}', '--sequencer.enabled', 'true', '--log-term-length', '1m',
                           '--segment-length', '1m', '--http', '0'])
        own_page = re.search(r'http://\S+/', node.await_line('http://', 60))[0]
        self.assertEqual(fetch(own_page + 'api/messages')[0], 404)

    def test_two_in_one_folder_and_in_two(self):
        first = self.dev('--', BANK)
        self.assert_refused(self.begin_dev('--fresh', '--', BANK), 1, f'process {first.pid}')
        self.assertEqual(self.send('alice 1'), 'alice has 1\n')
        self.enter('other')
        self.dev('--', BANK)
        self.assertEqual(self.send('alice 5'), 'alice has 5\n')

    def test_after_a_kill_it_goes_on_although_its_port_is_taken(self):
        dev = self.dev('--', BANK)
        self.send('alice 100')
        children = self.children_of(dev)
        dev.kill()
        await_that(lambda: not any(map(is_running, children)), 'its processes end')
        self.assertEqual(self.shared_memory(), [])
        with socket.socket(type=socket.SOCK_DGRAM) as rival:
            rival.bind(('127.0.0.1', urllib.parse.urlsplit(dev.ready['page']).port + 1))
            self.assertNotEqual(self.dev('--', BANK).ready['page'], dev.ready['page'])
            self.assertEqual(self.send('alice 1'), 'alice has 101\n')

    def test_a_build_that_disagrees_gets_one_line_and_changes_nothing(self):
        dev = self.dev('--', BOOK)
        self.assertEqual((self.send('5'), self.send('odd')[:8], self.send('0')), ('position 5\n', 'rejected', 'position 5\n'))
        dev.stop()
        for bug in ('twice', 'clock', 'throws', 'aborts'):
            changed = self.begin_dev('--', BOOK, env={'BUG': bug})
            self.assert_refused(changed, 1, 'log of earlier runs', '--fresh')
        dev = self.dev('--', BOOK)
        self.assertEqual(self.send('1'), 'position 6\n')
        dev.stop()
        self.assert_refused(self.begin_dev('--', BOOK, env={'BUG': 'twice', 'VERSION': '2'}), 1, 'disagrees', '--fresh',
                            '--replica next', 'sequencer switch')
        self.dev('--fresh', '--', BOOK, env={'BUG': 'twice', 'VERSION': '2'})
        self.assertEqual(self.send('1'), 'position 1\n')

    def test_a_snapshot_that_does_not_load_is_named(self):
        dev = self.dev('--', BOOK)
        self.assertEqual(self.send('5'), 'position 5\n')
        dev.stop()
        self.assert_refused(self.begin_dev('--', BOOK, env={'BUG': 'throws-load'}), 1, 'snapshot', 'bad request')

    def test_an_accepted_answer_does_not_cost_the_state(self):
        clock = {'BUG': 'clock'}
        dev = self.dev('--', BOOK, env=clock)
        self.assertEqual((self.send('5'), self.send('odd')[:8]), ('position 5\n', 'rejected'))
        await_that(lambda: run([TOOL, 'sequencer', 'continue', 'book'], 60).returncode == 0, 'the acceptance', 60)
        dev.stop()
        for position in (6, 7):
            dev = self.dev('--', BOOK, env=clock)
            self.assertEqual(self.send('1'), f'position {position}\n')
            dev.stop()
        self.assert_refused(self.begin_dev('--', BOOK, env={'BUG': 'throws-always'}), 1, 'bad request', '--unchecked')

    def test_a_message_can_be_skipped_after_a_stop(self):
        throws = {'BUG': 'throws'}
        dev = self.dev('--', BOOK, env=throws)
        self.assertEqual(self.send('5'), 'position 5\n')
        sender = self.start([TOOL, 'send', 'odd'])
        dev.await_line('bad request', 60)
        sender.kill()
        dev.stop()
        self.assert_refused(self.begin_dev('--', BOOK, env=throws), 1, 'bad request', '--unchecked')
        dev = self.begin_dev('--unchecked', '--', BOOK, env=throws)
        skip = await_that(lambda: re.search(r'sequencer skip book \d+', run([TOOL, 'status']).stdout), 'the advice', 60)
        skipped = run([TOOL, *skip[0].split()], 60)
        self.assertEqual(skipped.returncode, 0, skipped.output())
        dev.await_line('"ready"', 60)
        self.assertEqual(self.send('1'), 'position 6\n')

    def test_a_stopped_one_and_a_copy_of_its_folder_say_what_to_start(self):
        dev = self.dev('--', BANK)
        self.assertIn('"has_member":true', run([TOOL, 'report', '--json']).stdout)
        shutil.copytree('.fulmar', '../copy/.fulmar', ignore=shutil.ignore_patterns('member*'))
        self.assert_refused(run(['env', '-C', '../copy', TOOL, 'send', 'a 1']), 2, '`fulmar dev` is not running')
        dev.stop()
        self.assert_refused(run([TELLER, 'a 1']), 1, '`fulmar dev` is not running')

    def test_what_a_program_prints_comes_at_once_and_whole(self):
        program = 'import os, sys\nfor n in range(30000): print("line", n)\nos.execv(sys.argv[1], sys.argv[1:])'
        dev = self.dev('--', sys.executable, '-c', program, BANK)
        printed = [each['line'] for each in json_lines(dev.stdout) if each.get('process', '').endswith(' a')]
        self.assertEqual(printed[:30000], [f'line {n}' for n in range(30000)])

    def test_a_script_is_named_and_watched(self):
        script, module = pathlib.Path('bank.py'), pathlib.Path('rules.py')
        script.write_text(f'import os, sys\nprint("\\033[1;31mred\\033[0m")\nos.execv({BANK!r}, sys.argv)')
        module.touch()
        dev = self.dev('--', sys.executable, '-X', 'dev', 'bank.py')
        self.assertIn({'process': 'bank.py b', 'line': 'red'}, json_lines(dev.stdout))
        for file, advice in ((module, 'if the application imports it, start'), (script, 'start')):
            os.utime(file, (0, 0))
            dev.await_line(f'{file} has changed: {advice}')

    def test_a_script_that_cannot_start_shows_its_error_once_for_each_replica(self):
        self.assert_refused(self.begin_dev('--', sys.executable, 'bank.py'), 1, 'bank.py', 'is not there')
        self.assert_refused(self.begin_dev('--', 'true', '--', 'bank.py'), 1, 'bank.py', 'is not there')
        pathlib.Path('bank.py').write_text('import fulmer')
        dev = self.begin_dev('--', 'bank.py')
        self.assert_refused(dev, 1, 'bank.py', 'printed above')
        self.assertEqual(dev.stdout.count("No module named 'fulmer'"), 2)

    def test_what_is_no_replica_gets_one_line(self):
        self.assert_refused(self.begin_dev('--', './bank'), 1, 'make')
        self.assertEqual(os.listdir('.'), [])
        self.assert_refused(self.begin_dev('--', 'false'), 1, 'follow_checked')


if __name__ == '__main__':
    main()
