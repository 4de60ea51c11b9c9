"""A gateway that has only a bookmark reads the feed, or its inbox if it cannot get the feed."""
import fulmar
from harness import main
from harness.hindrances import dropping, leave_room, small_disk
from python_rig import MemberTest


class Bookmarks(MemberTest):
    def setUp(self):
        super().setUp()
        self.name = self.id().rpartition('test_')[2][:40]
        with self.open(receives=True) as screen:
            self.bookmark = screen.bookmark
        with fulmar.Gateway(self.members, 'prices', application='*', connect_timeout=30) as prices:
            prices.send(b'price').result()

    def open(self, **options):
        return fulmar.Gateway(self.members, self.name, application='*', connect_timeout=30, **options)

    def without_feed(self):
        """The feed and its replays have the stream id 110, which lies 16 bytes into a frame."""
        return dropping('meta l4proto udp @th,192,32 0x6e000000')

    def test_it_gets_what_others_have_sent_to_everybody(self):
        with self.assertNoLogs('fulmar'), self.open(bookmark=self.bookmark) as screen:
            self.assertEqual(screen.receive(30).data, b'price')

    def test_without_memory_it_takes_its_inbox(self):
        memory = small_disk(self)
        driver = self.driver(directory=f'{memory}/driver')
        leave_room(memory, 12)
        with self.assertLogs('fulmar') as logs, self.open(bookmark=self.bookmark, dir=driver.dir) as screen:
            self.assertGreater(screen.send(b'own', timeout=30).result().index, 0)
        self.assertRegex(str(logs.output), 'reads its inbox, and misses.*no space')

    def test_without_a_route_it_takes_its_inbox(self):
        with self.without_feed(), self.assertLogs('fulmar') as logs, self.open(bookmark=self.bookmark) as screen:
            self.assertGreater(screen.send(b'own', timeout=30).result().index, 0)
        self.assertRegex(str(logs.output), 'reads its inbox, and misses.* from index [1-9].*does not arrive')

    def test_a_feed_that_is_lost_later_costs_no_send(self):
        with self.assertLogs('fulmar') as logs, self.open(bookmark=self.bookmark) as screen:
            self.assertEqual(screen.receive(30).data, b'price')
            with self.without_feed():
                self.assertGreater(screen.send(b'own', timeout=60).result().index, 0)
        self.assertIn('reads its inbox', str(logs.output))

    def test_one_that_asks_for_the_feed_takes_nothing_else(self):
        with self.without_feed(), self.assertRaisesRegex(fulmar.Error, "the log's feed"):
            fulmar.Gateway(self.members, self.name, application='*', bookmark=self.bookmark, reads='feed', connect_timeout=5)


if __name__ == '__main__':
    main()
