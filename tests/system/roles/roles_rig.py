"""Members with sealed links, drivers with a role each, and a client that writes the protocol's messages itself."""
import hashlib
import os
import struct
import subprocess

from harness import FULMAR, SystemTest, await_that, json_lines, main, udp_port
from harness.certificates import Authority
from harness.cluster import PATIENT, Cluster
from harness.driver_files import Cnc
from harness.network import Loopback

__all__ = ['FULMAR', 'await_that', 'main', 'udp_port']

PEER = os.environ.get('SEQUENCER_PEER', 'build/tests/system/sequencer_peer')
ROLES_PEER = os.environ.get('ROLES_PEER', 'build/tests/system/roles/roles_peer')
HANDSHAKES, LAST_REFUSAL = 7502, 7504  # types of counters
CLUSTER, SEQUENCER, VISITS, TRANSFERS = 111, 7107, 7113, 7117  # schemas
INGRESS, EGRESS, FEED, VISIT_REQUESTS, VISIT_ANSWERS = 101, 102, 110, 7113, 7114  # streams
FEED_PORT = 4  # after the member's own
LOGIN = b'admin:secret'


def pass_of(credentials):
    """Returns the `gtag` with which a stock subscriber joins a feed."""
    return int(hashlib.sha256(b'feed ' + credentials).hexdigest()[:15], 16)


PASS = pass_of(LOGIN)


def counter(directory, kind):
    """Returns its value and its label."""
    return next((value, label) for _, each, value, label in Cnc(directory).counters() if each == kind)


def message(schema, template, layout, *fields, data=()):
    """Encodes a message of SBE."""
    block = struct.pack('<' + layout, *fields)
    head = struct.pack('<4H', len(block), template, schema, 17 if schema == CLUSTER else 1)
    return head + block + b''.join(struct.pack('<I', len(each)) + each for each in data)


def connect_request(channel, credentials=LOGIN):
    return message(CLUSTER, 3, 'qii', 1, EGRESS, 0x300, data=[channel.encode(), credentials, b''])


class RawClient:
    def __init__(self, test, driver, member, stream=INGRESS, answer_stream=EGRESS, channel=None):
        self.endpoint = f'127.0.0.1:{udp_port()}'
        self.channel = f'aeron:udp?endpoint={self.endpoint}'
        channel = channel or f'aeron:udp?endpoint={member.address}|term-length=64k'
        self.process = test.start([ROLES_PEER, driver, 'tell', channel, stream, self.channel, answer_stream],
                                  stdin=subprocess.PIPE)
        self._taken = 0

    def send(self, *messages):
        self.process.send(''.join(each.hex() + '\n' for each in messages))

    def answers(self):
        return [bytes.fromhex(line) for line in self.process.stdout.splitlines()]

    def next(self, is_wanted=lambda answer: True):
        """Skips answers up to the next one that is wanted, and returns that."""
        def look():
            return next(((at, each) for at, each in enumerate(self.answers()) if at >= self._taken and is_wanted(each)), None)
        at, answer = await_that(look, 'an answer', 20, self.process)
        self._taken = at + 1
        return answer

    def next_of(self, template):
        return self.next(lambda answer: struct.unpack_from('<H', answer, 2)[0] == template)

    def open_session(self, parameters='', credentials=LOGIN):
        """Sets `session` and `term`, and returns the event."""
        self.send(connect_request(self.channel + parameters, credentials))
        event = self.next_of(2)
        self.session, _, self.term = struct.unpack_from('<3q', event, 8)
        return event

    def visit(self, request, ticket=b''):
        """Returns the answer's step and bytes."""
        return self._ask(message(VISITS, 1, 'QqB', 1, 1, 0, data=[self.endpoint.encode(), ticket, request]))

    def log_in(self, credentials=LOGIN):
        """Returns a visitor's ticket."""
        return self._ask(message(VISITS, 3, 'QqBB', 1, 1, 0, 0, data=[self.endpoint.encode(), credentials]))[1]

    def _ask(self, envelope):
        self.send(envelope)
        answer = self.next(lambda each: each[28] < 6)  # Later steps are news about the cluster.
        return answer[28], answer[38:]


class RolesTest(SystemTest):
    def setUp(self):
        super().setUp()
        self.authority = Authority(self.scratch)
        self.login = f'{self.scratch}/login'
        with open(os.open(self.login, os.O_CREAT | os.O_WRONLY, 0o600), 'w', encoding='ascii') as file:
            file.write('admin secret\n')

    def folder(self, name):
        """name: such as `a.gateway`."""
        folder = f'{self.scratch}/{name}.secure'
        return folder if os.path.exists(folder) else str(self.authority.write_folder(folder, f'{name}.test'))

    def sealed_driver(self, name, *args, **options):
        return self.driver('--secure-dir', self.folder(name), *args, directory=f'{self.scratch}/{name}', **options)

    def new_cluster(self, count, network=None, **settings):
        """Its one login may do everything, so only roles set limits. A RawClient sends no keep-alives."""
        self.cluster = Cluster(network or Loopback(), members=count, settings={
            **PATIENT, 'sequencer': {'enabled': True}, 'credentials-file': self.login, 'admins': ['admin'],
            'remote-commands': True, 'log-term-length': '1m', 'segment-length': '1m',
            'session-timeout': '300s', **settings})
        self.addCleanup(self.cluster.close)

    def links_of(self, member, mode='require'):
        """Returns its settings. The default for channels must not keep clients out."""
        links = [f'secure-dir={self.folder(f"m{member.id}.member")}', f'secure={mode}', 'secure-peer=member']
        return {'driver-settings': links if mode else []}

    def members(self, count, network=None, mode='require', **settings):
        """Returns the leader."""
        self.new_cluster(count, network, **settings)
        for member in self.cluster.members:
            self.cluster.begin_start(member, **self.links_of(member, mode))
        for member in self.cluster.members:
            member.await_ready()
        return self.cluster.leader()

    def client(self, driver, *args, **options):
        return self.start([*args, '--dir', driver.dir, '--members', self.cluster.ingress(), '--credentials-file', self.login],
                          **options)

    def tool(self, driver, *args, **options):
        tool = self.client(driver, FULMAR, *args, **options)
        self.assertEqual(tool.wait(60), 0, tool.output())
        return tool.stdout

    def replica(self, driver, name='a', program=PEER, **options):
        replica = self.client(driver, program, 'count', '--replica', name, **options)
        replica.await_line('live at')
        return replica

    def gateway(self, driver, name='asker', program=PEER, **options):
        return self.client(driver, program, 'ask', '--name', name, '--count', 0, '--window', 1, '--gateways', 2, **options)

    def await_answers(self, *gateways):
        def answered(gateway):
            lines = json_lines(gateway.stdout.partition('open\n')[2])
            self.assertFalse(lines and lines[-1]['wrong'], gateway.output())
            return lines[-1]['answered'] if lines else 0
        # The first report may be of earlier answers.
        for gateway in gateways * 2:
            before = answered(gateway)
            await_that(lambda: answered(gateway) > before + 2, 'answers', 40, gateway)

    def await_output(self, member, text):
        await_that(lambda: text in member.output(), f'{text!r} from member {member.id}', 20, member.process)

    def await_refusal(self, directory, *words):
        await_that(lambda: all(word in counter(directory, LAST_REFUSAL)[1] for word in words), f'a refusal with {words}')

    def feed(self, member):
        return f'aeron:udp?endpoint=localhost:0|control-mode=dynamic|control={member.host.address}:{member.port + FEED_PORT}'
