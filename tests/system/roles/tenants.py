"""A tenant runs its own gateways, and everything else of a member is refused, also with a login that may do everything."""
import os
import pathlib
import struct

from harness import run
from harness.certificates import ROLES, replace
from roles_rig import (FEED, FULMAR, INGRESS, SEQUENCER, TRANSFERS, VISIT_ANSWERS, VISIT_REQUESTS, VISITS, RawClient, RolesTest,
                       await_that, connect_request, main, message)

PLACES = 7115  # a schema
NOT_ALLOWED = 'acme.tenant.test has the role tenant, which may not'
NOT_ITS_OWN = "choose a name that begins with 'acme.'"
SESSIONS_MAX = 128


class Tenants(RolesTest):
    def folder(self, name):
        folder = f'{self.scratch}/{name}.secure'
        if not os.path.exists(folder):
            self.authority.write_folder(folder, f'{name}.test', roles=ROLES + 'tenant *.tenant.test\n')
        return folder

    def test_a_tenant_gets_only_what_is_its_own(self):
        member = self.members(1)
        trusted, acme = self.sealed_driver('a.gateway'), self.sealed_driver('acme.tenant')
        self.replica(trusted)
        self.tool(trusted, 'send', '1')
        rival, own = 2, 3  # The application has the first id.

        with self.subTest('a gateway that names no application, and would read the feed'):
            gateway = self.gateway(acme, 'acme.desk')
            self.await_answers(gateway)
            self.assertEqual(gateway.stop(), 0, gateway.output())

        with self.subTest('a requester'):
            self.tool(acme, 'send', '1')
            self.assert_refused(self.gateway(acme, 'send-0'), 1, NOT_ITS_OWN)

        for words in (['cluster', 'status'], ['cluster', 'get', 'key'], ['sequencer', 'snapshot'],
                      ['sequencer', 'halt', 'acme.desk']):
            with self.subTest(words):
                tool = self.client(acme, FULMAR, *words)
                self.assertNotEqual(tool.wait(60), 0)
                self.assertIn(NOT_ALLOWED, tool.output())

        with self.subTest('the status, with a cluster file that names only the driver'):
            path = f'{self.scratch}/acme.toml'
            with open(path, 'w') as file:
                file.write(f'name = "test"\ndriver-dir = "{acme.dir}"\n')
                file.write(f'[members]\n0 = "{self.cluster.ingress().partition("=")[2]}"\n')
            tool = self.start([FULMAR, 'status', '--cluster', path, '--credentials-file', self.login])
            self.assertNotEqual(tool.wait(60), 0)
            self.assertIn(NOT_ALLOWED, ' '.join(tool.output().split()))

        with self.subTest('visits'):
            visitor = RawClient(self, acme.dir, member, VISIT_REQUESTS, VISIT_ANSWERS)
            ticket = visitor.log_in()

            def answer(*request):
                return visitor.visit(message(*request), ticket)[1]
            for request in ((VISITS, 5, ''), (VISITS, 7, 'qqQQi', 0, 0, 0, 0, 4096), (VISITS, 9, 'qqi', 0, 0, 4096),
                            (VISITS, 20, ''), (TRANSFERS, 3, 'IIQ', 1, 1, 1), (PLACES, 1, 'qIBB', 0, 1, 4, 0), (PLACES, 99, '')):
                self.assertIn(NOT_ALLOWED.encode(), answer(*request), request)
            found = answer(PLACES, 1, 'qIBB', 0, 0, 4, 0)
            position, _, _, term, *history = struct.unpack_from('<qQqqQQ', found, 8)
            self.assertEqual(found[80:84], bytes(4), 'the number of sources')

            def inbox(source):
                return answer(PLACES, 8, 'QQqqQQQIHB', *history, term, position, 0, 3, 0, 0, source, 0)
            self.assertEqual(struct.unpack_from('<2H', inbox(own), 2), (9, PLACES))
            self.assertIn(NOT_ITS_OWN.encode(), inbox(rival))
            self.assertIn(NOT_ITS_OWN.encode(), answer(PLACES, 6, 'QQQQqIH', *history, 1, 2, term, 1, rival))

        with self.subTest('a replay'):
            reader, entitled = (RawClient(self, each.dir, member, INGRESS, FEED) for each in (acme, trusted))
            reader.send(message(SEQUENCER, 21, 'qi', 0, -1, data=[reader.channel.encode()]) + ticket)
            other_ticket = RawClient(self, trusted.dir, member, VISIT_REQUESTS, VISIT_ANSWERS).log_in()
            entitled.send(message(SEQUENCER, 21, 'qi', 0, -2, data=[entitled.channel.encode()]) + other_ticket)
            entitled.next()

        with self.subTest('the feed'):
            feed = self.start([FULMAR, 'sub', '--dir', acme.dir, '--channel', self.feed(member), '--stream', FEED])
            self.await_refusal(member.driver_dir, 'acme.tenant.test', 'peer=reader')
            self.assertEqual((feed.stdout, reader.answers()), ('', []))

        with self.subTest('limits'):
            other = self.sealed_driver('other.tenant')
            client = RawClient(self, other.dir, member)
            self.assertIn(b'terms of at most', client.open_session('|term-length=2m'))
            client.send(*[connect_request(client.channel + '|term-length=64k|sparse=true')] * SESSIONS_MAX)
            for _ in range(SESSIONS_MAX):
                self.assertGreater(struct.unpack_from('<q', client.next_of(2), 8)[0], 0)
            self.assertIn(b"128 sessions, which is a tenant's limit", client.open_session('|term-length=64k'))
            RawClient(self, other.dir, member, channel=f'aeron:udp?endpoint={member.address}|term-length=2m')
            await_that(lambda: 'at most 1048576 bytes' in run([FULMAR, 'errors', '--dir', member.driver_dir]).stdout,
                       'the refusal of long terms')

    def test_a_tenant_reaches_only_its_applications(self):
        path = pathlib.Path(self.folder('m0.member'), 'tenants')
        replace(path, (pathlib.Path(__file__).parents[2] / 'golden/tenants').read_bytes() + b'acme ledger  # counter\n')
        self.members(1)
        trusted, acme, early, unlisted = map(self.sealed_driver, ('a.gateway', 'acme.tenant', 'early.tenant', 'late.tenant'))
        self.replica(trusted)
        self.tool(early, 'send', '1')
        for driver, options in (acme, []), (acme, ['--to', 'counter']), (unlisted, []):
            refused = self.client(driver, FULMAR, 'send', '1', *options)
            self.assertEqual(refused.wait(60), 1, refused.output())
            self.assertIn('"Name a tenant\'s applications"', refused.stderr)

        replace(path, b'acme other counter\n')
        await_that(lambda: self.client(acme, FULMAR, 'send', '1').wait(60) == 0, 'the longer list')
        gateway = self.gateway(acme, 'acme.desk')
        self.await_answers(gateway)
        replace(path, b'acme other\n')
        self.assertEqual(gateway.wait(60), 1)
        self.assertIn('"Name a tenant\'s applications"', gateway.stderr)

    def test_a_tenant_is_limited_and_denied(self):
        member = self.members(1)
        trusted, acme = self.sealed_driver('a.gateway'), self.sealed_driver('acme.tenant')
        self.replica(trusted)
        gateway, namesake = self.gateway(acme, 'acme.desk'), self.gateway(trusted, 'acme.other')
        self.await_answers(gateway, namesake)
        await_that(lambda: "'acme.other' is not of the tenant" in run([FULMAR, 'status', '--dir', member.driver_dir]).stdout,
                   'the trouble of the name')

        self.assertEqual(run([FULMAR, 'sequencer', 'limit', 'acme', '--rate', 1000, '--dir', member.driver_dir]).returncode, 0)
        self.await_answers(gateway)
        for name, status, text in [('later', 0, 'the limit is stored')] * 2 + [('acme.typo', 1, 'no gateway or tenant')]:
            limited = run([FULMAR, 'sequencer', 'limit', name, '--rate', 0, '--dir', member.driver_dir])
            self.assertEqual((limited.returncode, text in limited.output()), (status, True), limited.output())
        shut_out = self.client(self.sealed_driver('later.tenant'), FULMAR, 'send', '1')
        self.assertEqual(shut_out.wait(60), 3)
        self.assertIn('shut this gateway out', shut_out.output())

        replace(pathlib.Path(self.folder('m0.member'), 'roles'), f'deny acme.tenant.test\n{ROLES}'.encode())
        for program in gateway, self.gateway(acme, 'acme.late'):
            self.assertEqual(program.wait(60), 1)
            self.assertIn('the cluster has denied this tenant', program.output())


if __name__ == '__main__':
    main()
