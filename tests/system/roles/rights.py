"""Each role tries each action with a login that may do everything, and one peer tries to use what is another's."""
import pathlib
import struct

from harness.certificates import ROLES, replace
from roles_rig import (CLUSTER, FEED, FULMAR, INGRESS, PASS, PEER, SEQUENCER, TRANSFERS, VISIT_ANSWERS, VISIT_REQUESTS, VISITS,
                       RawClient, RolesTest, await_that, connect_request, main, message, udp_port)

SESSION, WRITE, COMMAND = 'open a session', 'write', 'give commands'
# For each action, what a role is told that it may not do. A role that is not named succeeds.
READING = {}
QUERYING = {'reader': SESSION}
WRITING = {'reader': SESSION, 'operator': WRITE}
REPLICATING = {'reader': 'run a replica', 'operator': 'run a replica'}
STORING = {'reader': 'store a snapshot', 'operator': 'store a snapshot'}
COMMANDING = {'reader': COMMAND, 'gateway': COMMAND}
COMMANDING_IN_SESSION = {'reader': SESSION, 'gateway': COMMAND}
RETIRING = {'reader': 'retire a backup', 'gateway': 'retire a backup'}


class Rights(RolesTest):
    def by_tool(self, *args):
        def attempt(role):
            tool = self.client(self.drivers[role], FULMAR, *(each.format(role) for each in args))
            return '' if tool.wait(60) == 0 else tool.output()
        return attempt

    def by_replica(self, *args):
        def attempt(role):
            replica = self.client(self.drivers[role], PEER, 'count', '--replica', role + ''.join(args), *args)
            await_that(lambda: 'live at' in replica.stdout or replica.poll() is not None, 'a start or an end')
            return '' if replica.poll() is None and replica.stop() == 0 else replica.output()
        return attempt

    def read_feed(self, role):
        channel = f'{self.feed(self.member)}|gtag={PASS}'
        reader = self.drivers[role].fulmar('sub', '--channel', channel, '--stream', FEED, '--count', 1)
        return reader.output() if reader.returncode else ''

    def store_snapshot(self, role):
        client = RawClient(self, self.drivers[role].dir, self.member, VISIT_REQUESTS, VISIT_ANSWERS)
        _, text = client.visit(message(TRANSFERS, 3, 'IIQ', 1, 1, 1 << 40), client.log_in())
        return '' if b'knows nothing of this snapshot' in text else str(text)

    def ask_as_stock_admin(self, role):
        client = RawClient(self, self.drivers[role].dir, self.member)
        event = client.open_session()
        if client.session < 0:
            return str(event)
        client.send(message(CLUSTER, 26, 'qqqi', client.term, client.session, 2, 0, data=[b'']))
        answer = client.next_of(27)
        return str(answer) if struct.unpack_from('<i', answer, 28)[0] else ''

    def test_each_role_tries_each_action(self):
        self.member = self.members(1)
        self.drivers = {role: self.sealed_driver(f'x.{role}') for role in ('reader', 'gateway', 'operator', 'member')}
        self.replica(self.drivers['gateway'])
        self.tool(self.drivers['gateway'], 'cluster', 'put', 'key', 'value')
        actions = {
            'status': (self.by_tool('cluster', 'status'), READING),
            'sequencer status': (self.by_tool('sequencer', 'status'), READING),
            'feed': (self.read_feed, READING),
            'query': (self.by_tool('cluster', 'get', 'key'), QUERYING),
            'put': (self.by_tool('cluster', 'put', 'key', '{}'), WRITING),
            'request': (self.by_tool('send', '1'), WRITING),
            'replay': (self.by_tool('sequencer', 'log', '--end'), READING),
            'instruct replicas': (self.by_tool('sequencer', 'snapshot', 'counter'), COMMANDING_IN_SESSION),
            'replica': (self.by_replica(), REPLICATING),
            'standby': (self.by_replica('--standby'), REPLICATING),
            'canary': (self.by_replica('--canary'), REPLICATING),
            'store a snapshot': (self.store_snapshot, STORING),
            'command': (self.by_tool('cluster', 'snapshot'), COMMANDING),
            'stock command': (self.ask_as_stock_admin, COMMANDING_IN_SESSION),
            'backup': (self.by_tool('backup', 'run', self.scratch + '/backup-{}', '--name', '{}', '--once'), READING),
            'retire a backup': (self.by_tool('backup', 'retire', '{}'), RETIRING),
        }
        for action, (attempt, refusals) in actions.items():
            for role in self.drivers:
                with self.subTest(action=action, role=role):
                    said = attempt(role)
                    if role not in refusals:
                        self.assertEqual(said, '')
                        continue
                    self.assertIn(f'x.{role}.test has the role {role}, which may not {refusals[role]}: use the', said)
                    self.assertIn('file `roles`', said)

        for role in ('reader', 'gateway', 'operator'):
            for port in range(self.member.port + 1, self.member.port + 4):
                with self.subTest(action=f"a member's port {port}", role=role):
                    directory = self.drivers[role].dir
                    channel = f'aeron:udp?endpoint=127.0.0.1:{port}'
                    sender = self.start([FULMAR, 'pub', '--dir', directory, '--channel', channel, '--message', 'x'])
                    self.await_refusal(directory, f':{port} has refused this driver', 'not for this peer')
                    sender.stop()

    def test_a_peer_cannot_use_what_is_anothers(self):
        self.member = self.members(1)
        a, b = self.sealed_driver('a.gateway'), self.sealed_driver('b.gateway')
        owner, other = RawClient(self, a.dir, self.member), RawClient(self, b.dir, self.member)

        def opening(client):
            return message(SEQUENCER, 2, 'qQqqQB', 0, 0, 0, client.session, 77, 0, data=[b'desk', b''])

        def batch(sequence):
            return message(SEQUENCER, 1, 'QIIqQQHHI', 0, 0, 0, owner.session, sequence, 0, 1, 1, 1) + bytes(32)

        # The driver shows only its last refusal, and this case is refused for the shortest time.
        with self.subTest('a ticket, and a replay'):
            first, second = (RawClient(self, each.dir, self.member, VISIT_REQUESTS, VISIT_ANSWERS) for each in (a, b))
            ticket, hello = first.log_in(), message(VISITS, 4, '')
            self.assertEqual((first.visit(hello, ticket)[0], second.visit(hello, ticket)[0]), (0, 2), 'an answer, and "log in"')
            reader = RawClient(self, a.dir, self.member, INGRESS, FEED)

            def replay(session):
                return message(SEQUENCER, 21, 'qi', 0, session, data=[reader.channel.encode()])
            other.send(replay(-1) + second.log_in())
            self.await_refusal(self.member.driver_dir, reader.endpoint, 'peer=b.gateway.test')
            self.assertEqual(reader.answers(), [])
            reader.send(replay(-2) + ticket)
            reader.next()

        with self.subTest('answers go to the peer that has asked'):
            for parameters in ('', '|peer=a.gateway.test', '|peer=reader', '|ats=false', '|tags=1,2'):
                other.send(connect_request(owner.channel + parameters))
            self.await_refusal(self.member.driver_dir, owner.endpoint, 'a.gateway.test', 'peer=b.gateway.test')
            other.send(connect_request('aeron:ipc'))
            self.await_output(self.member, 'refused a session to b.gateway.test: its response channel does not lead')
            other.open_session('|peer=a.gateway.test|ats=false|tags=3,4')
            self.assertGreater(other.session, 0)
            self.assertEqual(owner.answers(), [])

        with self.subTest('a session, and its source'):
            owner.open_session()
            owner.send(opening(owner))
            owner.next_of(40)
            before = self.member.status()['sessions']
            other.send(message(CLUSTER, 4, 'qq', owner.term, owner.session), batch(1), opening(other))
            self.assertIn(b'that writer belongs to another peer', other.next_of(43))
            self.await_output(self.member, 'refused a message of b.gateway.test: its session belongs to a.gateway.test')
            self.assertEqual(self.member.status()['sessions'], before)
            owner.send(opening(owner))
            self.assertEqual(struct.unpack_from('<IQ', owner.next_of(40), 26), (1, 0), 'the epoch and its last message')

        with self.subTest("a session of a program on the member's driver"):
            beside = RawClient(self, self.member.driver_dir, self.member, channel='aeron:ipc')
            beside.open_session()
            other.send(message(CLUSTER, 4, 'qq', beside.term, beside.session))
            self.await_output(self.member, 'refused a message of b.gateway.test: its session belongs to a program beside')

        with self.subTest('clients at one fixed port'):
            channel = f'aeron:udp?endpoint=127.0.0.1:{udp_port()}'
            stock = self.start([FULMAR, 'sub', '--dir', b.dir, '--channel', channel])
            await_that(lambda: channel.partition('=')[2] in b.fulmar('stat').stdout, 'the subscription', process=stock)
            ours = self.client(b, FULMAR, 'cluster', 'status', '--channel', channel)
            self.assert_refused(ours, 1, 'peer=!reader', 'give both the same')
            self.tool(b, 'cluster', 'status', '--channel', channel + '|peer=!reader')

    def test_a_gateway_that_has_become_a_reader_ends(self):
        self.members(1, **{'session-timeout': '3s'})
        self.replica(self.sealed_driver('b.gateway'))
        driver = self.sealed_driver('a.gateway')
        gateway = self.gateway(driver)
        self.await_answers(gateway)
        replace(pathlib.Path(self.folder('m0.member'), 'roles'), f'reader a.gateway.test\n{ROLES}'.encode())
        self.assertEqual(gateway.wait(60), 1, gateway.output())
        self.assert_refused(self.gateway(driver), 1, 'a.gateway.test has the role reader')

    def test_a_timeout_says_why_the_link_was_refused(self):
        self.member = self.members(1)
        roles = pathlib.Path(self.folder('m0.member'), 'roles')
        replace(roles, f'deny gone.gateway.test\n{ROLES}'.encode())
        self.await_output(self.member, str(roles))
        for driver, reason in ((self.sealed_driver('gone.gateway'), 'it is denied'), (self.driver(), 'it takes only sealed')):
            def all_say_why():
                tools = [self.client(driver, FULMAR, *words, '--timeout', 2)
                         for words in (['cluster', 'status'], ['cluster', 'get', 'key'], ['backup', 'retire', 'none'])]
                self.assertNotIn(0, [tool.wait() for tool in tools])
                return all(f'has refused this driver: {reason}' in tool.stderr for tool in tools)
            # On a busy machine, the refusal may come after the timeout.
            await_that(all_say_why, reason)


if __name__ == '__main__':
    main()
