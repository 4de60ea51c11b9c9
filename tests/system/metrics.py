"""`fulmar metrics` and `fulmar top`: what a monitoring system and people read of a driver, and of one that is gone."""
import json
import os
import shutil
import signal
import subprocess
from http.client import HTTPConnection

from harness import FULMAR, SystemTest, await_that, json_lines, main, udp_port, udp_ports
from harness.metrics import read, samples

CHANNEL = 'aeron:udp?endpoint=localhost:40123|alias=a"b\\c'


class Metrics(SystemTest):
    def serve(self, driver, *args):
        server = self.start([FULMAR, 'metrics', '--dir', driver.dir, '--http', '127.0.0.1:0', *args])
        return server, server.await_line('http://').split(' ')[0].removesuffix('/')

    def test_streams_are_told_and_what_users_typed_stays_text(self):
        driver = self.driver('--port', 'udp')
        sub = self.start([FULMAR, 'sub', '--dir', driver.dir, '--channel', CHANNEL])
        pub = self.start([FULMAR, 'pub', '--dir', driver.dir, '--channel', CHANNEL], stdin=subprocess.PIPE)
        pub.send('hello\n')
        sub.await_line('hello')
        _, address = self.serve(driver)

        def position():
            status, text = read(f'{address}/metrics')
            self.assertEqual(status, 200)
            return [value for (name, labels), value in samples(text).items()
                    if name == 'fulmar_subscriber_position_bytes' and r'alias=a\"b\\c"' in labels]
        self.assertEqual(await_that(lambda: position() == [64.0] and position(), 'the message in the metrics'), [64.0])
        self.assertRegex(driver.fulmar('stat', '--match', 'sub-pos').stdout, r' 64  sub-pos.*  \[64 B\]\n')
        once = driver.fulmar('metrics')
        self.assertEqual(samples(once.stdout)['fulmar_up', None], 1)
        if shutil.which('promtool'):
            judged = subprocess.run(['promtool', 'check', 'metrics'], input=once.stdout, capture_output=True, text=True)
            self.assertEqual((judged.returncode, judged.stderr), (0, ''))

    def test_it_says_what_is_the_matter_with_a_stream(self):
        driver = self.driver('--port', 'udp')
        lonely = self.start([FULMAR, 'pub', '--dir', driver.dir, '--channel', 'aeron:udp?endpoint=localhost:40999'],
                            stdin=subprocess.PIPE)
        sub = self.start([FULMAR, 'sub', '--dir', driver.dir, '--channel', CHANNEL])
        pub = self.start([FULMAR, 'pub', '--dir', driver.dir, '--channel', CHANNEL], stdin=subprocess.PIPE)
        pub.send('hello\n')
        sub.await_line('hello')
        _, address = self.serve(driver)

        def look():
            told = {(line['direction'], line['channel']): line['matter'] for line in json_lines(
                driver.fulmar('top', '--once', '--json').stdout)}
            shown = json.loads(read(f'{address}/api/streams')[1])
            return {(line['direction'], line['channel']) for line in shown} == set(told) and told

        def matters():
            return await_that(look, '`top` and the page list the same streams')
        lone = ('out', 'aeron:udp?endpoint=localhost:40999')
        await_that(lambda: lone in matters(), 'the publication without a subscriber')
        self.assertEqual(matters(), {lone: 'nobody has subscribed to it', ('out', CHANNEL): '', ('in', CHANNEL): ''})
        os.kill(sub.pid, signal.SIGSTOP)
        pub.send('not read\n')
        await_that(lambda: matters()['in', CHANNEL] == 'fulmar-sub has stopped reading', 'the subscriber that stands still')
        os.kill(sub.pid, signal.SIGCONT)
        sub.await_line('not read')
        self.assertEqual(matters()['in', CHANNEL], '')
        lonely.stop()
        other = self.start([FULMAR, 'sub', '--dir', driver.dir, '--channel', lone[1], '--stream', '7'])
        lonely = self.start([FULMAR, 'pub', '--dir', driver.dir, '--channel', 'aeron:udp?endpoint=localhost:40999'],
                            stdin=subprocess.PIPE)
        await_that(lambda: matters().get(lone) ==
                   'nobody has subscribed to it, but to stream 7 of this channel', 'the wrong stream id')
        self.assertEqual(matters()['in', lone[1]], 'nobody publishes to it')
        other.stop()
        await_that(lambda: ('in', lone[1]) not in matters(), 'the subscription has ended')
        lonely.stop()
        driver.stop()
        gone = driver.fulmar('top')
        self.assertEqual((gone.returncode, gone.stderr.count('\n')), (1, 1), gone.output())

    def test_a_driver_that_ends_is_down_and_one_that_comes_back_is_up(self):
        driver = self.driver('--port', 'udp')
        server, address = self.serve(driver)
        self.assertEqual(read(f'{address}/readyz'), (200, 'ready\n'))
        driver.stop()
        self.assertEqual(read(f'{address}/readyz')[0], 503)
        self.assertEqual(samples(read(f'{address}/metrics')[1])['fulmar_up', None], 0)
        self.assertEqual(read(f'{address}/healthz'), (200, 'alive\n'))
        self.driver('--port', 'udp', directory=driver.dir)
        self.assertEqual(read(f'{address}/readyz'), (200, 'ready\n'))
        self.assertEqual(server.stop(), 0, server.output())

    def test_who_has_no_token_reads_nothing(self):
        driver = self.driver('--port', 'udp')
        token_file = f'{self.dir}-token'
        # As an editor of Windows saves it.
        with open(token_file, 'w', encoding='utf-8-sig', opener=lambda name, flags: os.open(name, flags, 0o600)) as file:
            file.write('secret \r\n')
        self.addCleanup(os.unlink, token_file)
        _, address = self.serve(driver, '--token-file', token_file)
        for token in (None, 'secre', 'secret2'):
            for path in ('metrics', 'api/streams', 'none'):
                self.assertEqual(read(f'{address}/{path}', token)[0], 401)
        status, page = read(f'{address}/')
        self.assertEqual(status, 200)
        self.assertNotIn(driver.dir, page)
        self.assertEqual(read(f'{address}/metrics', 'secret')[0], 200)
        driver.stop()
        self.assertEqual(read(f'{address}/readyz'), (503, 'Send the token to read the reason.\n'))
        self.assertIn(driver.dir, read(f'{address}/readyz', 'secret')[1])

    def test_browsers_neither_keep_a_thread_nor_make_it_compress(self):
        _, address = self.serve(self.driver('--port', 'udp'))
        browser = HTTPConnection(address.removeprefix('http://'), timeout=10)
        self.addCleanup(browser.close)
        browser.request('GET', '/api/streams', headers={'Accept-Encoding': 'gzip, br'})
        with browser.getresponse() as answer:
            self.assertEqual((answer.read(), answer.headers['Connection']), (b'[]', 'close'))

    def test_daemons_have_the_same_pages(self):
        http = ['--http', '127.0.0.1:0']
        archive = [os.environ['FULMAR_ARCHIVE'], '--archive-dir', f'{self.scratch}/archive', '--dir', f'{self.scratch}/a',
                   '--control-channel', f'aeron:udp?endpoint=localhost:{udp_port()}']
        for process in (self.driver(*http), self.start([*archive, *http])):
            address = process.await_line('http://').split(' ')[0].removesuffix('/')
            self.assertEqual(read(f'{address}/readyz'), (200, 'ready\n'))
            self.assertEqual(samples(read(f'{address}/metrics')[1])['fulmar_up', None], 1)

    def test_a_member_is_ready_when_it_has_a_leader(self):
        port = udp_ports(8)

        def member(number):
            members = ['--members', f'0=127.0.0.1:{port}', '--members', f'1=127.0.0.1:{port + 4}']
            return self.start([os.environ['FULMAR_NODE'], '--id', number, '--dir', f'{self.scratch}/{number}', *members,
                               '--http', '127.0.0.1:0'])
        address = member(0).await_line('http://').split(' ')[0].removesuffix('/')
        self.assertEqual(read(f'{address}/readyz'), (503, 'the member knows no leader\n'))
        member(1)
        await_that(lambda: read(f'{address}/readyz') == (200, 'ready\n'), 'two of two have a leader')

    def test_an_address_that_cannot_be_had_is_named(self):
        driver = self.driver('--port', 'udp')
        server, address = self.serve(driver)
        taken = address.removeprefix('http://')
        for wanted, why in ((taken, f'cannot listen at {taken}: Address already in use by process {server.pid} (fulmar)'),
                            ('127.0.0.1', "the address '127.0.0.1' lacks the port")):
            refused = driver.fulmar('metrics', '--http', wanted)
            self.assertEqual(refused.returncode, 1)
            self.assertIn(why, refused.stderr)
            self.assertEqual(refused.stderr.count('\n'), 1)


if __name__ == '__main__':
    main()
