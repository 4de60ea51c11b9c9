"""`fulmar top`, the live page in Chromium and /api/ show the same trouble of real processes, and name who has it."""
import json
import os
import signal
import unittest

from harness import FULMAR, await_that, json_lines, main, on_terminal, run, udp_port
from harness.browser import CHROMIUM, Browser
from harness.metrics import read, samples
from harness.sequencer_rig import SequencerTest

MARKUP = '<img src=x onerror=alert(1)>'


def top(directory, kind):
    lines = json_lines(run([FULMAR, 'top', '--dir', directory, '--once', '--json']).stdout)
    return [line for line in lines if line['kind'] == kind]


@unittest.skipUnless(CHROMIUM, 'chromium is missing; run scripts/setup --checks')
class Watching(SequencerTest):
    @classmethod
    def setUpClass(cls):
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)

    def watch(self, directory, *args):
        server = self.start([FULMAR, 'metrics', '--dir', directory, '--http', '0', *args])
        self.address = server.await_line('http://127.0.0.1:').split(' ')[0]
        self.browser.open(self.address)

    def tearDown(self):
        self.leave()

    def leave(self):
        self.assertEqual(self.browser.events('Runtime.exceptionThrown'), [])
        asked = {event['request']['url'] for event in self.browser.events('Network.requestWillBeSent')}
        self.browser.open('about:blank')
        self.assertEqual(asked - {'data:,', f'{self.address}api/latency'}, {self.address, f'{self.address}api/overview'})

    def await_text(self, selector, *words):
        try:
            await_that(lambda: any(all(word in text for word in words) for text in self.browser.texts(selector)),
                       f'{selector} with {words}', 20)
        except AssertionError as error:
            self.fail(f'{error}; the page says {self.browser.texts("body")[0][:3000]}')

    def streams(self, driver, name, channel, *args):
        process = self.start([os.environ['MANY_STREAMS'], '--dir', driver.dir, '--name', name, '--channel', channel, *args])
        process.await_line('open', 120)
        return process

    def test_one_lossy_stream_stands_out_of_a_thousand(self):
        link = f'aeron:udp?endpoint=127.0.0.1:{udp_port()}'
        far = self.driver('--port', 'udp,fault=loss:0.1', directory=f'{self.scratch}/far')
        self.streams(self.clients, 'prices', 'aeron:ipc?term-length=64k', '--stream', 1, '--publish', 1000, '--subscribe', 1000,
                     '--interval', 200)
        self.streams(self.clients, 'orders', link, '--stream', 5000, '--publish', 1)
        self.streams(far, 'venue', link, '--stream', 5000, '--subscribe', 1)
        self.watch(self.clients.dir)
        self.await_text('#troubles :only-child', f'stream 5000 {link}', 'receivers ask for lost data')
        self.await_text('#streams h2', '2,001')
        self.await_text('#streams tbody tr.warning:first-child', '5000', 'orders')
        self.await_text('#lossy', 'stream 5000')
        self.await_text('#loss-chart rect.warning')
        self.await_text('#delay-chart rect.out')
        self.browser.screenshot('lossy')
        self.browser.type('#filter', '77')
        self.assertEqual([row.split('\t')[2] for row in self.browser.texts('#streams tbody tr')], ['77', '77'])
        self.browser.click('#lossy button')
        self.assertEqual([row.split('\t')[2] for row in self.browser.texts('#streams tbody tr')], ['5000'])

        def first_screen():
            text = on_terminal([FULMAR, 'top', '--dir', self.clients.dir], until='prints all)')
            return 'lost data' in text and text.splitlines()
        lines = await_that(first_screen, 'the loss in fulmar top')
        self.assertLess(len(lines), 24)
        self.assertRegex(' '.join(lines[3:5]), r'^\S*out +\S+ +5000 .* orders .*receivers ask for lost data')

    def test_a_reader_that_stands_still_is_named_as_text(self):
        reader = self.streams(self.clients, MARKUP, 'aeron:ipc?alias=<i>x</i>', '--subscribe', 1)
        self.streams(self.clients, 'feed', 'aeron:ipc?term-length=64k', '--publish', 1)
        self.watch(self.clients.dir)
        self.await_text('#streams tbody tr', 'alias=<i>x</i>', MARKUP)
        os.kill(reader.pid, signal.SIGSTOP)
        self.await_text('#troubles .critical', f'{MARKUP} has stopped reading')
        self.await_text('#streams tbody tr', 'feed', f'{MARKUP}\tits publisher has to wait')
        self.await_text('#delay-chart rect.critical')
        self.assertEqual(self.browser.evaluate('document.querySelectorAll("img, i").length'), 0)
        self.browser.screenshot('stuck')
        os.kill(reader.pid, signal.SIGCONT)
        self.await_text('#state', 'No problems')

    def test_a_member_behind_and_the_applications_beside_its_leader(self):
        self.members(3)
        beside = ['--dir', self.leader.driver_dir, '--members', self.cluster.ingress()]
        self.start([os.environ['SEQUENCER_PEER'], 'count', *beside, '--replica', 'east'])
        gateway = self.start([os.environ['SEQUENCER_PEER'], 'ask', *beside, '--name', 'desk', '--window', 1, '--count', 0])
        gateway.await_line('open', 30)
        self.watch(self.leader.driver_dir)
        self.await_service()
        self.await_text('#service-members tbody tr.none', f'{self.leader.id} (here)', 'leader')
        self.browser.click('#driver-tab')
        self.await_text('#members tbody tr.none', f'{self.leader.id} (here)', 'leader')
        self.await_text('#applications tbody tr.none', 'counter/east')
        self.peer('miscount', '--canary', '--from-start')
        self.await_text('#programs thead', 'Canaries', 'Differences')
        self.await_text('#programs tbody tr.notice', 'a canary that differs')
        self.assertEqual(self.browser.texts('#streams tbody tr.none'), [])
        self.browser.click('#own-streams')
        self.await_text('#streams tbody tr.none', 'consensus')
        streams = json.loads(read(f'{self.address}api/streams')[1])
        self.assertEqual([row for row in streams if 'but to stream' in row['matter']], [])
        slow = next(member for member in self.cluster.members if member is not self.leader)
        slow.send_signal(signal.SIGSTOP)
        self.addCleanup(slow.send_signal, signal.SIGCONT)
        self.await_text('#troubles p.warning', 'At risk for', f'member {slow.id} cannot be reached: start it')
        behind = 'it is behind the committed log by'

        def is_lag_shown():
            rows = [row for row in json.loads(read(f'{self.address}api/members')[1]) if behind in row['matter']]
            words = 'See the cause' if rows and rows[0]['follows_cause'] else behind
            return rows and any(row.startswith(f'{slow.id}\t') and words in row for row in self.browser.texts('#members tr'))
        await_that(is_lag_shown, "the lag in the slow member's row")
        self.browser.screenshot('cluster')
        self.assertRegex(run([FULMAR, 'top', '--dir', self.leader.driver_dir, '--once', '--all']).stdout,
                         rf'(?m)^{slow.id} .*it is behind the committed log by [\d.]+ \w?B$')
        await_that(lambda: [row['member_id'] for row in json.loads(read(f'{self.address}api/members')[1]) if row['matter']]
                   == [slow.id], 'only the slow member has a trouble')
        metrics = samples(read(f'{self.address}metrics')[1])
        self.assertGreater(metrics['fulmar_cluster_member_lag_seconds', f'{{cluster="0",member="{slow.id}"}}'], 0.9)
        slow.send_signal(signal.SIGCONT)
        self.assertEqual({row['name'] for row in top(self.leader.driver_dir, 'application')}, {'counter/east', 'desk'})
        await_that(lambda: len(self.browser.texts('#members tbody tr.none')) == 3, 'the member has caught up', 30)
        self.leave()
        self.check_each_tab_of_a_follower(next(each for each in self.cluster.members if each not in (self.leader, slow)))

    def await_service(self):
        """Every member's page has to show this."""
        self.await_text('#figures', f'member {self.leader.id}', 'Failures it can bear\n1', 'Inputs\ntaken')
        self.await_text('#service-applications tbody tr', 'counter\trunning')
        self.await_text('#service-applications td:nth-child(4)', '1')
        self.await_text('#replicas tbody tr', 'counter\teast', 'live')
        self.browser.click('#gateways-tab')
        self.await_text('#service-gateways tbody tr', 'desk\topen')
        self.browser.click('#service-tab')

    def check_each_tab_of_a_follower(self, follower):
        self.watch(follower.driver_dir)
        self.await_text('#view', f'View of leader {self.leader.id}, through member {follower.id}')
        self.await_service()
        self.assertEqual(self.browser.texts('[role=tab]'), ['Service', 'Latency', 'Gateways', 'This driver'])
        self.await_text('#service-members tbody tr', f'{follower.id} (here)\tvoter')
        self.browser.screenshot('follower')
        self.browser.click('#latency-tab')
        self.await_text('#latencies section', 'counter', 'Handling', 'Unanswered samples')
        self.await_text('#latency-chart-0 .label.p999_ns')
        self.browser.screenshot('latency')
        self.browser.click('#driver-tab')
        self.await_text('#members tbody tr', f'{follower.id} (here)', 'follower')

    def test_a_recording_behind_a_token_until_the_driver_ends(self):
        self.start([os.environ['FULMAR_ARCHIVE'], '--attach', self.clients.dir, '--archive-dir', f'{self.scratch}/archive',
                    '--control-channel', f'aeron:udp?endpoint=localhost:{udp_port()}']).await_line('ready in')
        self.streams(self.clients, 'feed', 'aeron:ipc', '--stream', 42, '--publish', 1)
        self.assertEqual(run([FULMAR, 'archive', 'record', 'aeron:ipc', 42, '--detach', '--dir', self.clients.dir]).returncode, 0)
        with open(os.open(f'{self.scratch}/token', os.O_CREAT | os.O_WRONLY, 0o600), 'w', encoding='ascii') as file:
            file.write('secret')
        self.watch(self.clients.dir, '--token-file', f'{self.scratch}/token')
        self.await_text('#state', 'This page needs a token')
        self.browser.type('#token', 'secret')
        self.browser.click('#login button')
        self.await_text('#recordings tbody tr', '0\taeron:ipc\t42')
        [recording] = top(self.clients.dir, 'recording')
        self.assertEqual((recording['recording_id'], recording['stream_id']), (0, 42))
        # One sync of a busy disk can take longer than a look.
        await_that(lambda: top(self.clients.dir, 'recording')[0]['bytes_per_s'] > 0, 'the recording grows', 30)
        self.browser.screenshot('recording')
        self.clients.stop()
        self.await_text('#state.critical', f'driver in {self.clients.dir}')
        self.await_text('main.stale')


if __name__ == '__main__':
    main()
