"""How links begin again, and how they end by themselves."""
from harness import await_that, main
from links_rig import LinksTest, Stream


class Lifetimes(LinksTest):
    def test_an_expired_certificate_gets_no_new_keys(self):
        clock = self.clock()
        ours = self.linked(self.folder('ours.member.test'), '--secure-key-lifetime', '1s', env=clock.env)
        theirs = self.linked(self.folder('theirs.gateway.test', days=1))
        stream, witness = self.stream(theirs, ours), self.stream(self.linked(self.folder('witness.gateway.test')), ours)
        witness.check()
        await_that(lambda: stream.check() or theirs.count('handshakes') >= 2, 'new keys')

        clock.shift(2 * 24 * 3600)
        ours.await_log('refused theirs.gateway.test', 'its certificate has expired')
        theirs.await_log('has refused this driver: its certificate has expired')
        ours.await_log('theirs.gateway.test', 'has ended', seconds=60)
        arrived, refused = stream.received(), ours.count('refused expired')
        stream.offer()
        ours.await_count('refused expired', refused + 2)
        witness.check()
        self.assertEqual(stream.received(), arrived)

        self.folder('theirs.gateway.test')
        self.stream(theirs, ours).check()

    def test_either_end_restarts(self):
        folders = self.folder('source.gateway.test'), self.folder('target.member.test')
        source, target = map(self.linked, folders)
        first = self.stream(source, target)
        first.check()

        # The publication stays, and its datagrams have a key that the new run does not know.
        for process in (target, first.subscriber):
            process.kill()
        target = self.linked(folders[1], '--dir-delete-on-start', 'true')
        subscriber = self.subscriber(target, first.port)
        await_that(lambda: first.offer() or subscriber.stdout, 'the same publication reaches the new run')
        target.await_count('refused unknown-key')

        for process in (source, first.publisher):
            process.kill()
        source = self.linked(folders[0], '--dir-delete-on-start', 'true')
        Stream(self.publisher(source, first.port), subscriber, first.port).check()
        target.await_count('handshakes', 2)


if __name__ == '__main__':
    main()
