"""Sealed streams between two drivers on poll-mode ports: memif and af_packet, each with one queue pair and with two."""
from harness import IS_ROOT, PERF, SystemTest, await_that, json_lines, main, netns_pair
from harness.sealing import HANDSHAKES, LINKS_UP, PLAIN_PACKETS, SEALING, Links

ADDRESSES = ('10.77.0.1', '10.77.0.2')
MESSAGES = 3000
FAULTS = 'loss:0.02+dup:0.02+reorder:0.02+seed:5'


class Sealed(SystemTest):
    def memif(self):
        return [(f'memif:{end}:{self.dir}.sock', None) for end in ('server', 'client')]

    def af_packet(self):
        if not IS_ROOT:
            self.skipTest('network namespaces and raw sockets need root')
        return [(f'af_packet:{interface}', netns) for netns, interface in self.enterContext(netns_pair())]

    def open(self, device, netns, address, queues):
        port = f'{device},ip={address}/24,queues={queues},fault={FAULTS}'
        driver = SEALING.driver('gateway', f'{self.dir}-{address}', '--port', port,
                                '--threading', 'dedicated' if queues == 2 else 'shared', '--hugepages', 'off', netns=netns)
        self.addCleanup(driver.finish)
        self.assertIn(f' queues={queues} ', driver.stdout)
        return driver

    def stream(self, source, sink, address):
        """The longer messages fill whole packets, to which the sealing must still fit."""
        common = ['--channel', f'aeron:udp?endpoint={address}:40123', '--size', '32-4000', '--messages', MESSAGES, '--warmup', 0,
                  '--timeout', 60, '--json']
        sub = self.start([PERF, 'stream', '--role', 'sub', '--dir', sink.dir, *common])
        pub = self.start([PERF, 'stream', '--role', 'pub', '--dir', source.dir, *common])
        for process in (pub, sub):
            self.assertEqual(process.wait(90), 0, process.output())
        figures = json_lines(sub.stdout)[-1]
        self.assertEqual([figures[key] for key in ('messages', 'lost', 'duplicated', 'out_of_order', 'corrupted')],
                         [MESSAGES, 0, 0, 0, 0])

    def check(self, ends, queues):
        drivers = [self.open(*end, address, queues) for end, address in zip(ends, ADDRESSES)]
        self.stream(drivers[0], drivers[1], ADDRESSES[1])
        self.stream(drivers[1], drivers[0], ADDRESSES[0])
        for driver in drivers:
            links = Links(driver.dir)
            # The port's duplicates are below the sealing, so the replay window meets them.
            await_that(lambda links=links: 'repeated' in links.refusals(), 'a refused duplicate')
            self.assertEqual([links[kind] for kind in (LINKS_UP, HANDSHAKES, PLAIN_PACKETS)], [1, 1, 0])
            self.assertNotIn('bad-tag', links.refusals())
            self.assertEqual(driver.stop_driver(), 0, driver.output())

    def test_memif_with_one_queue(self):
        self.check(self.memif(), 1)

    def test_memif_with_two_queues(self):
        self.check(self.memif(), 2)

    def test_af_packet_with_one_queue(self):
        self.check(self.af_packet(), 1)

    def test_af_packet_with_two_queues(self):
        self.check(self.af_packet(), 2)


if __name__ == '__main__':
    SEALING.begin()
    main()
