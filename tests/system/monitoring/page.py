"""The live page in Chromium shows what a server tells it. tests/system/watching.py tries it with real processes."""
import time
import unittest

from harness import await_that, main
from harness.browser import CHROMIUM, Browser
from page_server import PageServer, found, gateway, message, part, stream

MARKUP = '<img src=x onerror=alert(1)></script><i>'
TABS = ['Service', 'Latency', 'Gateways', 'This driver', 'Messages']


def trouble(text):
    return {'name': 'parked', 'severity': 'critical', 'subject': 'engine', 'text': text, 'commands': []}


@unittest.skipUnless(CHROMIUM, 'chromium is missing; run scripts/setup --checks')
class Page(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = PageServer()
        cls.addClassCleanup(cls.server.server_close)
        cls.addClassCleanup(cls.server.shutdown)
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)

    def setUp(self):
        self.server.reset()
        self.overview = self.server.overview
        self.service = self.overview['service']
        self.texts = self.browser.texts

    def tearDown(self):
        self.assertEqual(self.browser.events('Runtime.exceptionThrown'), [])
        self.assertEqual(self.browser.evaluate('document.querySelectorAll("img, i").length'), 0)
        self.browser.open('about:blank')

    def open(self, tab='', **size):
        self.browser.open(f'{self.server.url}#{tab}', **size)
        await_that(lambda: self.texts('main'), 'the first answer')

    def refresh(self):
        """Does what the page does once a second."""
        self.browser.evaluate('look()')

    def await_text(self, selector, *words):
        await_that(lambda: any(all(word in text for word in words) for text in self.texts(selector)), f'{selector} with {words}')

    def assert_text(self, selector, *words):
        text = '\n'.join(self.texts(selector))
        self.assertEqual([word for word in words if word not in text], [], text)

    def focused(self):
        return self.browser.evaluate('document.activeElement.id')

    def first_cells(self, table):
        return self.texts(f'#{table} td:first-child')

    def stop_the_engine(self):
        others = [trouble(f'backup {number} is silent') for number in range(1, 8)]
        cause = trouble("'engine' is parked: go back with `fulmar sequencer switch engine --to 2 --dir /dev/shm/member2`")
        self.service['verdict'] = {'state': 'stopped', 'headline': 'Stopped for 12 s', 'cause': cause, 'others': others}
        self.service['applications'][0]['problem'] = {'number': 0, 'is_consequence': False}
        self.service['backups'][0]['problem'] = {'number': 7, 'is_consequence': False}
        self.service['gateways'][0]['problem'] = self.service['cluster']['problem'] = {'number': 0, 'is_consequence': True}
        self.overview['streams'][0].update(severity='critical', matter='it has stopped reading', follows_cause=True)

    def test_a_follower_shows_the_service_and_its_own_driver(self):
        self.open()
        self.assertEqual(self.texts('[role=tab]'), TABS)
        self.assert_text('header', 'exchange', 'No problems', 'View of leader 0, through member 2', '0.3 s old')
        self.assert_text('#figures', 'member 0', '9,248', '552,794', 'taken')
        self.assert_text('#service-members', '0\tleader\t10.0.0.10:20000\t10.0.1.10:20001\tlondon\tpci:0000:3b:00.0\t0.5.0',
                         'kernel bypass, cpu 3', '2 (here)')
        self.assert_text('#service-applications', 'engine\trunning\t3\t2\t1')
        self.assert_text('#replicas', 'engine\teast\twriter\tlive\tkernel bypass, cpu 5', 'risk\twest\tstandby, eager')
        self.assert_text('#zones, #backups, #certificates', 'slough', '900 µs', 'vault\t4.1 kB\t2 s', 'member-0\t2100-01-01')
        self.browser.screenshot('service')
        self.assertEqual(self.browser.evaluate('document.querySelectorAll("#streams *, #latencies *").length'), 0)
        self.browser.click('#driver-tab')
        self.assertEqual(self.first_cells('members'), ['2 (here)'])
        self.assert_text('#members', '6 GB\t55 s')
        self.assertEqual(self.texts('#service-members'), [])

    def test_tabs_that_would_be_empty_are_left_out(self):
        self.overview['has_messages'] = False
        self.service.update(applications=[], gateways=[])
        self.service['cluster']['index'] = None
        self.open('messages')
        self.assertEqual(self.texts('[role=tab]'), ['Service', 'This driver'])
        self.assert_text('#figures', 'Committed log')
        self.overview['service'] = None
        self.refresh()
        self.assertEqual(self.texts('[role=tab]'), [])
        self.assertEqual(self.first_cells('members'), ['1', '2 (here)'])

    def test_a_cause_shows_once_and_rows_point_to_it(self):
        self.stop_the_engine()
        self.open()
        self.assertEqual(self.texts('#state'), ['Stopped'])
        self.assertEqual(self.texts('body')[0].count('is parked'), 1)
        self.assertEqual(self.texts('tr.critical td:first-child'), ['engine'])
        self.browser.screenshot('cause')
        self.browser.click('#backups a')
        self.assertEqual(self.texts(':focus'), ['Problem 7 backup 7 is silent'])
        for tab, words in (('gateways', 'Follows from the cause'), ('driver', 'See the cause')):
            self.browser.click(f'#{tab}-tab')
            self.assertEqual((self.texts('td a'), self.texts('tr.critical, tr.warning')), ([words], []))
            self.browser.click(f'#{tab}-panel td a')
            self.assertEqual((self.focused(), self.browser.evaluate('location.hash')), ('problem-0', f'#{tab}'))
        self.assertNotIn('stopped reading', self.texts('body')[0])

    def test_a_view_that_is_not_the_leaders_or_is_old_says_so(self):
        self.stop_the_engine()
        self.service['view'].update(of=2, is_leaders=False, note='member 2 knows no leader')
        self.open()
        self.assertEqual(self.texts('#troubles > *')[0], "Not the leader's view member 2 knows no leader")
        self.assertEqual(self.texts('#view'), ['Own view of member 2 · 0.3 s old'])
        self.service['view']['age_s'] = 8
        self.service.update(cluster=None, members=[], applications=[], gateways=None, certificates=None)
        self.refresh()
        self.assert_text('#view', 'Old view', '8.0 s old')

    def test_latency_has_its_parts_on_a_logarithmic_axis(self):
        self.open('latency')
        self.refresh()
        self.assert_text('[data-key=engine]', 'over the last 10 s', 'Handling\t20 µs\t40 µs\t200 µs\t2 ms\t9,000',
                         'Unanswered samples: 4', 'held for: 250 ms')
        self.assert_text('[data-key=risk]', 'Request commit\t–', 'It has an eager replica')
        self.assert_text('#latency-panel', "gateways' queues are not included")

        def of_chart(selector, value):
            return self.browser.evaluate(f'[...document.querySelectorAll("#latency-chart-0 {selector}")].map(each => {value})')
        self.assertEqual(of_chart('.label', 'each.textContent'), ['p99.9 9 ms', 'p99 900 µs', 'p90 180 µs', 'p50 90 µs'])
        p999, p99, _, p50 = of_chart('path', 'each.getBBox().y')
        self.assertAlmostEqual(p50 - p99, p99 - p999, 2)
        self.assertGreater(p50, p99)
        self.assertEqual(len(set(of_chart('path', 'getComputedStyle(each).strokeDasharray'))), 4)
        self.browser.click('[value=handling]')
        self.assertEqual(of_chart('.label', 'each.textContent')[-1], 'p50 20 µs')

    def test_latency_begins_with_the_last_ten_minutes(self):
        now = time.time_ns() // 10**6
        self.server.past_latencies = [{'time_ms': now - 1000 * age, 'applications': {'engine': {'total': part(7_000)}}}
                                      for age in (900, *range(540, 0, -3))]
        self.open('latency')
        path = 'document.querySelector("#latency-chart-0 path.p50_ns").getAttribute("d")'
        await_that(lambda: self.browser.evaluate(path).count('L') >= 179, 'one line through the past')
        tooltips = self.browser.evaluate('[...at("latency-chart-0").querySelectorAll("title")].map(each => each.textContent)')
        self.assertEqual(sum('p50 7 µs' in each for each in tooltips), 180)

    def test_latency_says_when_it_is_idle_and_marks_a_new_leader(self):
        self.open('latency')
        self.refresh()
        self.assertEqual(self.texts('text.mark'), [])
        self.assertNotIn('no answered', self.texts('[data-key=engine]')[0])
        self.service['cluster']['leader'] = None
        self.refresh()
        self.service['cluster']['leader'] = 1
        self.service['applications'][0]['latency'].update(total=None, request_commit=None, handling=None, answer_commit=None)
        self.refresh()
        self.assert_text('[data-key=engine]', 'There were no answered requests in the last 10 s.')
        drawn = '[...at("latency-chart-0").querySelectorAll(".label, text.mark")].map(each => each.textContent)'
        self.assertEqual(self.browser.evaluate(drawn), ['new leader 1'])

    def test_links_are_plain_or_sealed(self):
        for member, mode in zip(self.service['members'], ('off', 'send', 'require')):
            member['links'] = mode
        self.open()
        self.assert_text('#service-members', '\tplain\t', '\tround send\t', '\tsealed\t')

    def test_many_answers_are_folded_and_hex_is_grouped(self):
        fills = [message(index, 'engine', None, 'fill', cause=7) for index in range(8, 308)]
        self.server.messages = lambda query: found(
            message(400, 'desk', None, '00ff3c693e207e7f41', format='hex'), message(7, 'desk', None, 'order', answers=fills))
        self.open('messages')
        self.await_text('[data-key="400"] .answers', 'no answer')
        self.assertEqual(self.texts('.hex'), ['00ff 3c69 3e20 7e7f  ..<i> ~.\n41                   A'])
        for count, title in ((3, 'Show'), (300, 'Hide'), (3, 'Show')):
            self.assertEqual(self.browser.evaluate('document.querySelectorAll(".answers .message").length'), count)
            self.assertEqual(self.texts('.answers > button'), [f'{title} 297 more answers'])
            self.browser.click('.answers > button')

    def test_a_new_process_replaces_the_messages_that_are_being_read(self):
        self.server.messages = lambda query: found(message(7, 'desk', None, 'erased'))
        self.open('messages')
        self.await_text('li', 'erased')
        self.browser.evaluate('document.querySelector("li .link").focus()')
        self.server.messages = lambda query: found(message(4, 'desk', None, 'fresh'))
        self.overview['pid'] += 1
        self.refresh()
        self.await_text('li', 'fresh')

    def test_pause_stands_beside_the_name_on_a_phone(self):
        self.open(width=375, height=700)
        self.assertLess(*self.browser.evaluate('''[at("pause").offsetTop,
            document.querySelector("h1").getBoundingClientRect().bottom]'''))

    def test_a_thousand_gateways_and_streams_sort_filter_and_page(self):
        self.service['gateways'] = [gateway(number) for number in range(1, 1001)]
        self.overview['streams'] = [stream(number) for number in range(1, 1001)]
        self.open('gateways')
        self.browser.click('#service-gateways-next')
        self.assert_text('.pager', '51 to 100 of 1,000')
        self.assertEqual(self.first_cells('service-gateways'), [f'desk-{number}' for number in range(51, 101)])
        self.browser.screenshot('gateways')
        for first in ('desk-857', 'desk-1000', 'desk-1'):
            self.browser.click('#service-gateways-by-messages')
            self.assertEqual(self.first_cells('service-gateways')[0], first)
        self.browser.type('#filter', 'desk-99')
        self.assertEqual(self.first_cells('service-gateways'), ['desk-99', *(f'desk-99{digit}' for digit in range(10))])
        self.browser.click('#driver-tab')
        self.browser.click('#streams-by-bytes_per_s')
        self.browser.click('#streams-next')
        self.assertEqual(self.texts('#streams td:nth-child(3)'), [str(number) for number in range(950, 900, -1)])
        self.browser.click('#gateways-tab')
        self.assert_text('#service-gateways h2', '11 of 1,000')

    def test_a_refresh_keeps_what_the_reader_has_done(self):
        self.service['gateways'] = [gateway(number) for number in range(1, 1001)]
        self.open('gateways', width=390, height=700)
        self.browser.type('#filter', 'desk')
        self.browser.click('#service-gateways-next')
        self.browser.evaluate('''at('service-gateways-next').focus();
            getSelection().selectAllChildren(document.querySelector('[data-key=desk-60] td'));
            document.querySelector('#service-gateways .scrolls').scrollLeft = 80; scrollTo(0, 200)''')
        self.service['gateways'].insert(52, self.service['gateways'].pop(59))
        self.refresh()
        self.assertEqual(self.first_cells('service-gateways')[:4], ['desk-51', 'desk-52', 'desk-60', 'desk-53'])
        self.assertEqual(self.browser.evaluate('''[document.activeElement.id, String(getSelection()), at('filter').value, scrollY,
            document.querySelector('#service-gateways .scrolls').scrollLeft]'''),
                         ['service-gateways-next', 'desk-60', 'desk', 200, 80])

    def test_a_request_stands_beside_its_answers_and_markup_stays_text(self):
        fill = message(8, 'engine', None, {'order': 2**63 - 1, MARKUP: [{'price': MARKUP}]}, after_ns=85_100, cause=7)
        self.server.messages = lambda query: found(
            message(9, 'desk', 'engine', 'long ' * 200 + 'end', is_cut=True), message(7, MARKUP, MARKUP, MARKUP, answers=[fill]),
            note=f'The search stopped at {MARKUP}')
        self.open('messages')
        self.await_text('li > .message', '#7', f'{MARKUP} → {MARKUP}', '2026-01-31T12:00:00.000000001Z')
        self.assert_text('[data-key="7"] .answers', '#8', 'engine → everybody', 'after 85.1 µs')
        self.assertEqual(self.texts('.answers dd:not(:has(dl))'), [str(2**63 - 1), MARKUP])
        self.assert_text('#message-note', f'The search stopped at {MARKUP}')
        self.assertNotIn('long end', self.texts('li')[0])
        self.browser.click('li summary')
        self.refresh()
        self.assert_text('li', 'long end', 'cut short')

    def test_messages_are_refreshed_until_somebody_searches_or_pages(self):
        asked = []

        def answer(query):
            asked.append(query)
            return 'noon is no time' if 'time' in query else found(message(len(asked), 'desk', None, f'of {query}'), older=40)
        self.server.messages = answer
        self.open('messages')
        first = await_that(lambda: self.texts('li .link'), 'a message')
        self.refresh()
        await_that(lambda: self.texts('li .link') != first, 'a newer message')
        self.browser.type('[name=from]', 'a&b')
        self.browser.type('[name=to]', 'engine')
        self.browser.press('Enter')
        self.await_text('li', "{'from': 'a&b', 'to': 'engine'}")
        self.browser.click('#older')
        self.await_text('li', "{'from': 'a&b', 'to': 'engine', 'before': '40'}")
        searched, [link] = len(asked), self.texts('li .link')
        self.refresh()
        self.browser.click('li .link')
        self.await_text('li', 'index')
        self.assertEqual(asked[searched:], [{'index': link.removeprefix('#')}])
        self.browser.type('[name=time]', 'noon')
        self.browser.press('Enter')
        self.await_text('#message-note .critical', 'noon is no time')
        self.browser.click('#newest')
        self.await_text('li', 'of {}')

    def test_the_keyboard_reaches_tabs_and_tables(self):
        self.open()
        self.browser.press('Tab', 'Tab')
        for key, tab in (('ArrowLeft', 'messages'), ('ArrowRight', 'service'), ('End', 'messages'), ('Home', 'service'),
                         ('ArrowRight', 'latency'), ('ArrowRight', 'gateways')):
            self.browser.press(key)
            self.assertEqual(self.browser.evaluate('[location.hash, document.activeElement.ariaSelected]'), [f'#{tab}', 'true'])
            self.assertEqual(self.focused(), f'{tab}-tab')
            self.assertEqual((len(self.texts('[role=tabpanel]')), len(self.texts(f'#{tab}-panel'))), (1, 1))
        self.browser.press('Tab', 'Tab', 'Enter', 'Enter')
        self.assertEqual(self.focused(), 'service-gateways-by-name')
        self.assertEqual(self.first_cells('service-gateways'), ['desk-3', 'desk-2', 'desk-1'])

    def test_no_tab_is_wider_than_a_phone(self):
        self.stop_the_engine()
        long_name = 'x' * 100
        self.service['cluster']['name'] = self.service['applications'][1]['name'] = self.overview['dir'] = long_name
        self.server.messages = lambda query: found(message(1, long_name, None, {long_name: long_name}))
        self.open('messages', width=390, height=800)
        self.await_text('li', long_name)
        for tab in ('service', 'latency', 'gateways', 'driver', 'messages'):
            self.browser.click(f'#{tab}-tab')
            page, window = self.browser.evaluate('[document.body.scrollWidth, document.documentElement.clientWidth]')
            self.assertLessEqual(page, window, tab)


if __name__ == '__main__':
    main()
