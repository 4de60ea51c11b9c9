"""Names of hosts: peers that come back under another address, and name servers that do not answer. Runs in a network
and a mount namespace of its own, where it says what names mean."""
import os
import subprocess

from harness import FULMAR, await_that, private_names, run, udp_port


class Names(private_names.NamesTest):
    def tool(self, command, driver, channel, *args):
        return self.start([FULMAR, command, '--dir', driver.dir, '--channel', channel, *args], stdin=subprocess.PIPE)

    def second_driver(self):
        return self.driver(directory=os.path.join(self.scratch, 'second'))

    def await_channel(self, driver, text):
        await_that(lambda: text in driver.fulmar('stat').stdout, f'a channel with {text}')

    def publish_until_heard(self, pub, sub):
        """Whoever joins late hears what is said from then on."""
        def said():
            try:
                pub.send('hello\n')
            except BrokenPipeError:
                return True  # The publisher exits when its subscriber leaves, and it may be the first to exit.
            return sub.poll() is not None
        await_that(said, 'a message at the new address', 40)
        self.assertEqual(sub.wait(), 0, sub.output())
        self.assertIn('hello', sub.stdout)

    # ---- a peer comes back elsewhere ---------------------------------------------------------------

    def test_a_subscription_finds_who_sends_behind_its_control_address(self):
        sending, receiving = self.driver(), self.second_driver()
        control, own = udp_port(), udp_port()
        sub = self.tool('sub', receiving, f'aeron:udp?endpoint=127.0.0.4:{own}|control=peer.test:{control}', '--count', '1')
        self.await_channel(receiving, f'peer.test:{control}')
        self.call_peer('127.0.0.3')
        pub = self.tool('pub', sending, f'aeron:udp?control-mode=dynamic|control=127.0.0.3:{control}', '--timeout', '40')
        self.publish_until_heard(pub, sub)

    def test_a_publication_that_a_spy_keeps_connected_finds_its_receiver(self):
        sending, receiving = self.driver(), self.second_driver()
        port = udp_port()
        channel = f'aeron:udp?endpoint=peer.test:{port}'
        spy = self.tool('sub', sending, f'aeron-spy:{channel}')
        pub = self.tool('pub', sending, f'{channel}|ssc=true', '--timeout', '40')
        pub.send('first\n')
        spy.await_line('first')
        self.call_peer('127.0.0.3')
        sub = self.tool('sub', receiving, f'aeron:udp?endpoint=127.0.0.3:{port}', '--count', '1')
        self.publish_until_heard(pub, sub)

    # ---- a name server keeps silent ----------------------------------------------------------------

    def assert_others_are_served(self, driver):
        for channel in ('aeron:ipc', f'aeron:udp?endpoint=127.0.0.1:{udp_port()}'):
            sub = self.tool('sub', driver, channel, '--count', '1')
            pub = run([FULMAR, 'pub', '--dir', driver.dir, '--channel', channel, '--message', 'served'])
            self.assertEqual(pub.returncode, 0, pub.output())
            self.assertEqual(sub.wait(), 0, sub.output())
            self.assertIn('served', sub.stdout)

    def test_a_destination_without_an_answer_holds_up_no_other_client(self):
        driver, server = self.driver(), self.silent_name_server()
        self.tool('pub', driver, 'aeron:udp?control-mode=manual', '--destination', 'aeron:udp?endpoint=pod.test:40123')
        self.assertIn(b'pod', server.recv(512))
        self.assert_others_are_served(driver)

    def test_many_names_without_an_answer_hold_up_neither_clients_nor_the_end_of_a_driver(self):
        driver, server = self.driver(), self.silent_name_server()
        for index in range(4):
            self.tool('sub', driver, f'aeron:udp?endpoint=pod-{index}.test:40123')
        asked = set()
        while len(asked) < 4:
            asked.add(server.recv(512).split(b'pod-')[1][:1])
        self.assert_others_are_served(driver)
        self.assertEqual(driver.stop(), 0, driver.output())


if __name__ == '__main__':
    private_names.main_alone()
