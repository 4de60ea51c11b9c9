"""One application does not hurt another: gateways for one application, the list of applications, and loops."""
import json

from harness import FULMAR, await_that, json_lines, main, run
from harness.book_rig import BookTest

SOON = {'away-max': '200ms'}


def top(directory):
    rows = json_lines(run([FULMAR, 'top', '--dir', directory, '--once', '--json']).stdout)
    return {each['name']: each['text'] for row in rows for each in row.get('troubles', [])}


class Apart(BookTest):
    def running(self, app, *args, **build):
        replica = self.live('a', *args, app=app, **build)
        self.await_source(app, state='running')
        return replica

    def await_source(self, name, **facts):
        await_that(lambda: facts.items() <= (self.source(name, self.cluster.leader()) or {}).items(), f'{name} has {facts}', 30)

    def await_top(self, directory, name):
        return await_that(lambda: top(directory).get(name), f'{name} in top', 30)

    def assert_ends(self, process, text):
        self.assertNotEqual(process.wait(30), 0)
        self.assertIn(text, process.stderr)
        self.assertEqual(len(process.stderr.splitlines()), 1, process.stderr)

    def restart(self, member, applications):
        member.process.stop()
        self.cluster.start(member, sequencer={'enabled': True, 'applications': applications})

    def test_a_gateway_depends_only_on_its_application_also_after_an_election(self):
        self.members(3, sequencer=SOON)
        book, _ = self.running('book'), self.running('bank')
        desk, till = self.gateway('desk', '--application', 'book'), self.gateway('till', '--application', 'bank')
        everybody = self.gateway('all')
        self.assertEqual([desk.ask(5), till.ask(7), desk.ask(1)], ['position 5', 'position 7', 'position 6'])
        book.stop()
        self.await_source('desk', application='book', inputs='refused')
        self.leader.kill()
        self.await_source('till', application='bank', inputs='taken')
        self.assertEqual([desk.ask(1), everybody.ask(1), till.ask(1)], 2 * ['refused: book is away'] + ['position 8'])
        self.assertIn('book is away', self.await_top(self.clients.dir, 'gateway_refused'))
        self.running('book')
        self.assertEqual(desk.ask(1), 'position 7')
        await_that(lambda: 'gateway_refused' not in top(self.clients.dir), 'the end of the refusals', 30)

    def test_an_application_that_is_behind_holds_only_its_own_gateway(self):
        self.members(sequencer={'lead-max': 2000}, **{'session-timeout': '60s', 'log-term-length': '4m', 'segment-length': '4m'})
        self.running('book', bug='hangs')
        self.running('bank')
        desk, till = self.gateway('desk', '--application', 'book'), self.gateway('till', '--application', 'bank')
        self.assertEqual(desk.ask(1), 'position 1')
        desk.index(desk.post('odd'))
        self.assertEqual(till.ask(*[1] * 3000), 'position 3000')
        await_that(lambda: self.source('desk')['inputs'] != 'taken', 'a gateway that must wait', 30)

    def test_an_optional_halted_retired_or_unknown_application(self):
        self.members(sequencer=SOON)
        book = self.running('book', '--optional')
        desk, everybody = self.gateway('desk', '--application', 'book'), self.gateway('all')
        for name in ('boko', 'all'):
            self.assert_ends(self.gateway('desk', '--application', name, is_open=False), f"has no application '{name}'")
        self.assertEqual(desk.ask(1), 'position 1')
        self.await_source('book', optional=True)
        book.stop()
        self.assertNotIn('no gateway waits', self.await_trouble('away')['text'])
        self.assertEqual(desk.ask(1), 'refused: book is away')
        everybody.index(everybody.post(0))
        self.do('halt', 'book')
        await_that(lambda: desk.ask(1) == 'refused: book, which is halted, is away', 'the halt as the reason')
        self.do('retire', 'book', '--give-up')
        await_that(lambda: desk.ask(1) == 'refused: book, which is retired, is away', 'the retirement as the reason')
        self.assert_ends(self.gateway('late', '--application', 'book', is_open=False), "has no application 'book'")
        self.running('book')
        self.assertEqual(desk.ask(4), 'position 4')

    def test_top_shows_a_held_gateway(self):
        self.members(sequencer={'away-max': '1h'})
        self.running('book').stop()
        desk = self.gateway('desk', '--application', 'book')
        self.await_source('desk', inputs='held')
        request = desk.post(3)
        self.await_top(self.clients.dir, 'gateway_held')
        self.running('book')
        self.assertEqual(desk.answer(request), 'position 3')
        await_that(lambda: 'gateway_held' not in top(self.clients.dir), 'the end of the hold', 30)

    def test_a_copy_that_is_not_listed_leaves_no_trace(self):
        self.members(sequencer={'applications': ['book']})
        self.running('book')
        self.assert_ends(self.begin('a', app='test-copy'), "does not have 'test-copy' in `sequencer.applications`")
        self.assertNotIn('test-copy', self.do('status', '--json'))

    def test_a_list_that_comes_later_ends_nothing_without_an_operator(self):
        self.members(3)
        book = self.running('book')
        other = next(member for member in self.cluster.members if member is not self.leader)
        self.restart(other, ['bank'])
        await_that(lambda: 'other sequencer.applications' in json.dumps(self.leader.status()), 'the difference', 30)
        transfer = [FULMAR, 'cluster', 'transfer', other.id, '--dir', self.leader.driver_dir]
        await_that(lambda: run(transfer) and self.cluster.leads_now() is other, 'a leader with the list', 30)
        self.assertEqual(self.await_trouble('unlisted')['subject'], 'book')
        self.await_top(other.driver_dir, 'unlisted')
        self.assertEqual(self.gateway().ask(2), 'position 2')
        self.do('halt', 'book')
        book.wait(30)
        self.assert_ends(self.begin('a'), '`sequencer.applications`')
        self.assertNotIn('unlisted', self.troubles())

    def test_a_loop_names_both(self):
        self.members()
        book, _ = self.running('book', bug='chatty'), self.running('bank', bug='chatty')
        self.gateway('desk', '--application', 'book').post('odd')
        self.assertRegex(self.await_trouble('answer_loop', 60)['text'], "'book' and 'bank'|'bank' and 'book'")
        self.assertRegex(self.await_trouble('answer_loop')['text'], 'corrected build.*halt')
        self.assertRegex(self.await_top(self.leader.driver_dir, 'answer_loop'), "and '(book|bank)' answer each other")
        self.do('halt', 'book')
        book.wait(30)
        await_that(lambda: 'answer_loop' not in self.troubles(), 'the end of the alarm', 30)


if __name__ == '__main__':
    main()
