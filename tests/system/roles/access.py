"""Walks every cell of the table in apps/manual/reference/access.md with real processes."""
import concurrent.futures
import http.client
import os
import pathlib
import re
import shutil
import ssl
import struct
import subprocess
import unittest

import access_kinds
from harness import FULMARD, IS_ROOT, SMALL, limit, run, udp_port
from harness.certificates import ROLES
from harness.config import write_secret
from roles_rig import (CLUSTER, FEED, FULMAR, PEER, TRANSFERS, VISIT_ANSWERS, VISIT_REQUESTS, VISITS, RawClient, RolesTest,
                       await_that, main, message, pass_of)

ARCHIVE = os.environ.get('FULMAR_ARCHIVE', 'build/bin/fulmar-archive')
TOP = pathlib.Path(__file__).resolve().parents[3]
NOBODY = ['setpriv', '--reuid', '65534', '--regid', '65534', '--clear-groups']
PLACES = 7115  # a schema
LOGINS = {'no login': '', 'other user': '', 'login': 'trader'}  # The others show the admin's.
ROLE_COLUMNS = ('tenant', 'reader', 'gateway', 'operator', 'member')


def table():
    """Returns {request: {caller: whether it may}}."""
    lines = (TOP / 'apps/manual/reference/access.md').read_text().partition('| way in |')[2].partition('\n\n')[0].splitlines()
    callers = [cell.strip() for cell in lines[0].split('|')[1:-1]]
    rows = [[cell.strip() for cell in line.split('|')[2:-1]] for line in lines[2:]]
    return {row[0]: {caller: {'yes': True, 'no': False}[cell] for caller, cell in zip(callers, row[1:], strict=True)}
            for row in rows}


class Kinds(unittest.TestCase):
    def test_each_kind_of_request_has_a_row(self):
        text = '\n'.join(path.read_text() for pattern in ('*.h', '*.cc') for path in (TOP / 'lib').rglob(pattern))
        kinds = {name for schema, name in re.findall(r'Message<\s*(?:\w+::)*(\w+),\s*"(\w+)"', text)
                 if schema not in access_kinds.CLOSED_SCHEMAS.split()}
        for verbs in ('OperatorVerb', 'ControlVerb'):
            kinds |= {f'{verbs}.{verb}' for verb in re.findall(rf'sbe::Value<\s*"\w+",\s*{verbs}::k(\w+)>', text)}
        assigned = ' '.join([access_kinds.ENVELOPES, access_kinds.NO_REQUESTS, *access_kinds.ROWS.values()]).split()
        self.assertEqual(kinds, set(assigned), 'give each new kind a row in access_kinds.py and in access.md')
        self.assertLessEqual(set(access_kinds.ROWS), set(table()))


class Caller:
    """A driver of its own, with the login and the user of one column."""

    def __init__(self, test, column):
        self.test, self.name = test, column.replace(' ', '-')
        self.principal = LOGINS.get(column, 'admin')
        self.credentials = f'{self.principal}:secret'.encode() if self.principal else b''
        file = write_secret(f'{test.scratch}/{self.name}.login', f'{self.principal} secret\n')
        self.login = ['--credentials-file', file] if self.principal else []
        self.user = NOBODY if column == 'other user' else []
        self.dir = f'{test.public}/{self.name}'
        links = ['--secure-dir', test.folder(f'{self.name}.{column}')] if column in ROLE_COLUMNS else []
        driver = test.start([*self.user, f'{test.public}/fulmard', '--dir', self.dir, *SMALL, '--allow-raw', *links])
        driver.await_line('ready in')

    def start(self, *args):
        return self.test.start([*self.user, f'{self.test.public}/fulmar', *args, '--dir', self.dir])

    def ask(self, *args):
        return self.start(*args, *self.login, '--members', self.test.cluster.ingress(), '--timeout', self.test.patience)

    def ask_archive(self, *args):
        timeout = [] if args[0] == 'sub' else ['--timeout', self.test.patience]
        return self.start(*args, *self.login, '--archive', self.test.control, *timeout)

    def visit(self, *request):
        """Returns the answer, or the refusal's text."""
        client = RawClient(self.test, self.dir, self.test.member, VISIT_REQUESTS, VISIT_ANSWERS)
        try:
            return client.visit(message(*request), client.log_in(self.credentials))[1]
        finally:
            client.process.stop()


def succeeds(process):
    return process.wait(60) == 0, process.output()


def is_message(answer, schema, template):
    return answer[2:6] == struct.pack('<2H', template, schema), str(answer)


class Cells(RolesTest):
    """Each probe returns whether the request was granted, and what the caller was told."""

    def setUp(self):
        if not IS_ROOT:
            self.skipTest('it needs root, to become another user')
        super().setUp()
        self.addCleanup(os.umask, os.umask(0o022))
        os.chmod(self.scratch, 0o755)
        self.public = f'{self.scratch}/public'
        os.mkdir(self.public)
        os.chmod(self.public, 0o1777)
        for program in (FULMAR, FULMARD):
            shutil.copy(program, self.public)
        self.patience = 3

    def folder(self, name):
        folder = f'{self.scratch}/{name}.secure'
        if not os.path.exists(folder):
            self.authority.write_folder(folder, f'{name}.test', roles=ROLES + 'tenant *.tenant.test\n')
        return folder

    def serve(self, is_sealed):
        self.is_sealed = is_sealed
        logins = write_secret(f'{self.scratch}/logins', 'admin secret\ntrader secret\n')
        self.page_port = udp_port()
        self.token = write_secret(f'{self.scratch}/token', 'a-token-for-the-page\n')
        self.member = self.members(1, mode='require' if is_sealed else '', **{
            'credentials-file': logins, 'http': f'0.0.0.0:{self.page_port}', 'http-token-file': self.token})
        for directory in (self.cluster.dir, self.cluster.driver_dirs):
            os.chmod(directory, 0o755)
        self.own = self.sealed_driver('own.member', '--allow-raw') if is_sealed else self.driver()
        self.replica(self.own)
        self.tool(self.own, 'send', '1')  # Its gateway is the second source.
        self.tool(self.own, 'cluster', 'put', 'key', 'value')
        self.control = f'aeron:udp?endpoint=127.0.0.1:{udp_port()}'
        self.recordings = f'{self.scratch}/recordings'
        self.start([ARCHIVE, '--attach', self.own.dir, '--archive-dir', self.recordings, '--control-channel', self.control,
                    '--credentials-file', logins, '--segment-file-length', '1m', '--low-storage-space-threshold', '1m',
                    '--topics', 'prices.remote=true', '--topics',
                    f'prices.channel=aeron:udp?endpoint=127.0.0.1:{udp_port()}|term-length=64k']).await_line('ready')
        self.assertTrue(*succeeds(self.as_owner('pub', '--topic', 'prices', '--message', 'first')))

    def as_owner(self, *args):
        return self.start([FULMAR, *args, '--dir', self.own.dir, '--credentials-file', self.login])

    def arrives(self, receiver, sender=None):
        """A refusal may be silent, so the receiver has only so long."""
        try:
            receiver.child.wait(limit(self.patience))
        except subprocess.TimeoutExpired:
            pass
        is_granted = receiver.poll() == 0
        for process in filter(None, (receiver, sender)):
            process.stop()
        return is_granted, receiver.output()

    def read_inbox(self, caller):
        found = self.visitor.visit(PLACES, 1, 'qIBB', 0, 0, 4, 0)
        position, _, _, term, *history = struct.unpack_from('<qQqqQQ', found, 8)
        return is_message(caller.visit(PLACES, 8, 'QQqqQQQIHB', *history, term, position, 0, 3, 0, 0, 2, 0), PLACES, 9)

    def read_feed(self, caller):
        """The member writes a tick each second. A caller without a login shows the pass of a wrong one."""
        tag = '' if caller.user else f'|gtag={pass_of(caller.credentials or b"admin:guess")}'
        return self.arrives(caller.start('sub', '--channel', self.feed(self.member) + tag, '--stream', FEED, '--count', 1))

    def run_replica(self, caller):
        replica = self.start([PEER, 'count', '--replica', caller.name, '--dir', caller.dir, *caller.login,
                              '--members', self.cluster.ingress()])
        await_that(lambda: 'live at' in replica.stdout or replica.poll() is not None, 'a start or an end', 60)
        # The admin has opened this application first. Only a caller that has got in can hear of that.
        is_granted = replica.stop() == 0 if replica.poll() is None else 'belongs to another principal' in replica.output()
        return is_granted, replica.output()

    def store_snapshot(self, caller):
        answer = caller.visit(TRANSFERS, 3, 'IIQ', 1, 1, 1 << 40)
        return b'knows nothing of this snapshot' in answer, str(answer)

    def run_backup(self, caller):
        """The members' claim shows whether they have taken its report."""
        said = succeeds(caller.ask('backup', 'run', f'{self.public}/{caller.name}.backup', '--name', caller.name, '--once'))[1]
        return caller.name in self.backups(), said

    def backups(self):
        return [each['name'] for each in self.member.status()['backups']]

    def retire_backup(self, caller):
        name = f'old-{caller.name}'
        self.tool(self.own, 'backup', 'run', f'{self.scratch}/{name}', '--name', name, '--once')
        said = succeeds(caller.ask('backup', 'retire', name))[1]
        return name not in self.backups(), said

    def ask_as_stock_admin(self, caller):
        client = RawClient(self, caller.dir, self.member)
        event = client.open_session(credentials=caller.credentials)
        if client.session < 0:
            return False, str(event)
        client.send(message(CLUSTER, 26, 'qqqi', client.term, client.session, 2, 0, data=[b'']))
        answer = client.next(lambda each: struct.unpack_from('<H', each, 2)[0] in (2, 27))  # an end, or a response
        return struct.unpack_from('<H', answer, 2)[0] == 27 and answer[28:32] == bytes(4), str(answer)

    def delete_recording(self, caller):
        """The archive looks for the recording only after it has admitted the request."""
        said = succeeds(caller.ask_archive('archive', 'purge', 99))[1]
        return 'unknown recording' in said, said

    def receive_stream(self, caller):
        channel = f'control=127.0.0.1:{udp_port()}|control-mode=dynamic'
        sender = self.start([FULMAR, 'pub', '--dir', self.own.dir, '--channel', f'aeron:udp?{channel}|term-length=64k',
                             '--message', 'x', '--timeout', 60])
        return self.arrives(caller.start('sub', '--channel', f'aeron:udp?endpoint=127.0.0.1:0|{channel}', '--count', 1), sender)

    def send_stream(self, caller, parameters=''):
        endpoint = f'127.0.0.1:{udp_port()}'
        channel = f'aeron:udp?endpoint={endpoint}|term-length=64k{parameters}'
        receiver = self.start([FULMAR, 'sub', '--dir', self.own.dir, '--channel', channel, '--count', 1])
        await_that(lambda: endpoint in self.own.fulmar('stat').stdout, 'the subscription', 20, receiver)
        return self.arrives(receiver, caller.start('pub', '--channel', channel, '--message', 'x', '--timeout', 60))

    def get(self, path, token=''):
        trust = ssl.create_default_context()
        trust.check_hostname, trust.verify_mode = False, ssl.CERT_NONE
        connection = http.client.HTTPSConnection('127.0.0.1', self.page_port, timeout=20, context=trust) if self.is_sealed \
            else http.client.HTTPConnection('127.0.0.1', self.page_port, timeout=20)
        connection.request('GET', path, headers={'Authorization': f'Bearer {token}'} if token else {})
        status = connection.getresponse().status
        connection.close()
        return status

    def read_page(self, caller):
        self.assertEqual(self.get('/metrics', 'a-token-for-the-page'), 200)
        statuses = [self.get(path) for path in ('/metrics', '/api/service', '/api/status')]
        return 200 in statuses, str(statuses)

    def read_files(self, places, text):
        """No login and no certificate helps a user outside the group."""
        def probe(caller):
            search = ['grep', '-rlas', '-D', 'skip', text, *places]
            self.assertTrue(run(search).stdout, 'the owner finds it')
            found = run([*NOBODY, *search]).stdout
            return bool(found), found
        return probe

    def use_directory(self, caller):
        status = [f'{self.public}/fulmar', 'cluster', 'status', '--dir', self.member.driver_dir, '--timeout', 2]
        is_granted, said = succeeds(self.start([*NOBODY, *status]))
        return is_granted or self.read_files([self.member.driver_dir], 'admin:secret')(caller)[0], said

    def probes(self):
        def by_tool(*args):
            return lambda caller: succeeds(caller.ask(*args))

        def by_archive(*args):
            return lambda caller: succeeds(caller.ask_archive(*args))
        return {
            'query a service': by_tool('cluster', 'get', 'key'),
            'write to a service': by_tool('cluster', 'put', 'key', 'value'),
            'run a gateway': lambda caller: succeeds(caller.ask('send', '1')),
            "read another gateway's inbox": self.read_inbox,
            'read the live feed': self.read_feed,
            'replay the log': by_tool('sequencer', 'log', '--end'),
            'find a place in the log': lambda caller: is_message(caller.visit(PLACES, 1, 'qIBB', 0, 0, 4, 0), PLACES, 2),
            "read the log's files and snapshots": lambda caller: is_message(caller.visit(VISITS, 5, ''), VISITS, 6),
            'run a replica': self.run_replica,
            "store an application's snapshot": self.store_snapshot,
            'run a backup': self.run_backup,
            'retire a backup': self.retire_backup,
            'read the status': by_tool('cluster', 'status'),
            'give a `fulmar sequencer` command': by_tool('sequencer', 'snapshot', 'counter'),
            'give a `fulmar cluster` command': by_tool('cluster', 'snapshot'),
            'ask for a snapshot as a stock client': self.ask_as_stock_admin,
            'list and replay recordings': by_archive('archive', 'list'),
            'record': lambda caller: succeeds(caller.ask_archive(
                'archive', 'record', f'aeron:udp?endpoint=127.0.0.1:{udp_port()}', 7, '--remote', '--detach')),
            'delete, change or replicate recordings': self.delete_recording,
            'read a topic': by_archive('archive', 'replay', '--topic', 'prices', '--count', 1),
            "open a topic's writer": by_archive('pub', '--topic', 'prices', '--message', 'x'),
            'receive from a publication': self.receive_stream,
            'send to a subscription': self.send_stream,
            'send to a raw channel': lambda caller: self.send_stream(caller, '|raw=true'),
            'ask a probe': lambda caller: (self.get('/healthz') == 200, ''),
            'read the page or the metrics off loopback, without the token': self.read_page,
            "read a member's or an archive's files": self.read_files([self.member.dir, self.recordings], 'value\\|first'),
            "use a driver's directory": self.use_directory,
        }

    def walk(self, columns):
        callers = {column: Caller(self, column) for column in columns}
        self.visitor = callers['member' if self.is_sealed else 'admin']
        probes, rows = self.probes(), table()
        self.assertEqual(set(probes), set(rows))
        for request, cells in rows.items():
            self.patience = 3
            with concurrent.futures.ThreadPoolExecutor(len(callers)) as pool:
                outcomes = dict(zip(callers, pool.map(probes[request], callers.values())))
            for column, (is_granted, said) in outcomes.items():
                with self.subTest(request=request, caller=column):
                    if cells[column] and not is_granted:  # A busy machine may need longer.
                        self.patience = 30
                        is_granted, said = probes[request](callers[column])
                    self.assertEqual(is_granted, cells[column], said)


class Plain(Cells):
    def test_each_cell_without_a_role(self):
        self.serve(is_sealed=False)
        self.walk([column for column in next(iter(table().values())) if column not in ROLE_COLUMNS])


class Sealed(Cells):
    def test_each_cell_of_a_role(self):
        self.serve(is_sealed=True)
        self.walk(ROLE_COLUMNS)


if __name__ == '__main__':
    main()
