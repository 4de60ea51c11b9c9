"""Drivers tell each other their names."""
from harness import FULMAR, FULMARD, SystemTest, await_that, json_lines, main, run, udp_port


class DriverNames(SystemTest):
    def named(self, name, port, neighbours):
        return self.driver('--resolver-neighbor-timeout', '3s', directory=f'{self.dir}-{name}', env={
            'AERON_NAME_RESOLVER_SUPPLIER': 'driver', 'AERON_DRIVER_RESOLVER_NAME': name,
            'AERON_DRIVER_RESOLVER_INTERFACE': f'0.0.0.0:{port}', 'AERON_DRIVER_RESOLVER_BOOTSTRAP_NEIGHBOR': neighbours})

    def await_counter(self, driver, label, value):
        await_that(lambda: any(line.get('label') == label and line['value'] == value
                               for line in json_lines(driver.fulmar('stat', '--json').stdout)), f'{label} is {value}')

    def test_a_channel_names_a_driver_that_a_third_one_has_told_of(self):
        first = udp_port()
        hub = self.named('hub', first, '')
        left, right = (self.named(name, port, f'no-port,localhost:{first}')
                       for name, port in (('left', udp_port()), ('right', 0)))
        self.await_counter(left, 'Resolver cache entries: name=left', 2)
        self.await_counter(left, f'Bootstrap neighbor: name=localhost:{first} resolved=127.0.0.1:{first}', 1)
        self.assertIn("'no-port' is not told this driver's name: write HOST:PORT", left.stdout)
        self.assertNotIn('unused', left.stdout)
        channel = f'aeron:udp?endpoint=right:{udp_port()}'
        subscriber = self.start([FULMAR, 'sub', '--dir', right.dir, '--channel', channel, '--count', 1])
        sent = left.fulmar('pub', '--channel', channel, '--message', 'hello')
        self.assertEqual((sent.returncode, subscriber.wait(), subscriber.stdout), (0, 0, 'hello\n'), sent.output())
        right.stop()
        self.await_counter(hub, f'Resolver neighbors: bound 0.0.0.0:{first}', 1)

    def test_mistakes_are_said(self):
        port = udp_port()
        self.named('first', port, '')
        for interface, words in ((f'0.0.0.0:{port}', 'in use'), ('localhost', 'write HOST:PORT')):
            self.assert_refused(run([FULMARD, '--dir', self.dir, '--resolver-name', 'a', '--resolver-interface', interface]),
                                1, 'resolver-interface', words)
        self.assertIn('it needs a resolver-name', self.driver('--resolver-interface', f'0.0.0.0:{port}').stdout)


if __name__ == '__main__':
    main()
