"""Each row of the manual's table of limits has a probe, which hands in more than that row allows."""
import functools
import os
import pathlib
import re
import resource
import socket

from harness import FULMAR, FULMARD, SLOW, json_lines, limit, main, run
from lone_member import ARCHIVE, NODE, LoneMemberTest

PAGE = pathlib.Path(__file__).parents[3] / 'apps/manual/reference/limits.md'
ENDLESS = '/dev/zero'
# A sanitizer reserves terabytes of addresses.
CAPPED = ['prlimit', '--core=0', *([f'--as={1 << 30}'] if SLOW == 1 else [])]
# Longer than the wait for any probe, so that a timeout cannot pass for a refusal.
PATIENT = ('--timeout', '600')
PROBES = {}


def table():
    """Returns each input's limit as a number."""
    rows = PAGE.read_text('utf-8').partition('| input | limit | note |\n|---|---|---|\n')[2].partition('\n\n')[0]
    limits = {}
    for row in rows.splitlines():
        name, cell = row[2:].split(' | ')[:2]
        number, _, unit = cell.partition(' ')
        limits[name] = int(number.replace(',', '')) * {'': 1, 'bytes': 1, 'KiB': 1 << 10, 'MiB': 1 << 20}[unit]
    return limits


def probe(row):
    """Turns a method into a test, which gives it the row's limit as `self.most`."""
    def decorate(method):
        def test(self):
            self.most = table()[row]
            method(self)
        PROBES[row] = test
        return test
    return decorate


def schema(body, types=''):
    return ('<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe" xmlns:xi="http://www.w3.org/2001/XInclude" id="1" '
            f'version="0"><types>{types}</types>{body}</sbe:messageSchema>')


def processor_time():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


class Limits(LoneMemberTest):
    most = 0

    def refused(self, *command, stdin=os.devnull, says=None):
        """The line must name the limit, unless `says` has other words. A busy machine does not stretch processor time."""
        with open(stdin, 'rb') as source:
            before = processor_time()
            process = run([*CAPPED, *command], seconds=20, stdin=source)
            spent = processor_time() - before
        self.assertIn(process.returncode, (1, 2, 3), process.output()[:2000])
        self.assert_one_line(process)
        self.assertRegex(process.stderr, says or rf'\b{self.most}\b')
        self.assertLess(len(process.stderr), 600, process.stderr)
        self.assertLess(spent, SLOW)

    def file(self, name, text):
        return self.write(name, text.encode())

    def too_long(self, name):
        """Returns a file of zeros that takes no room, and would not fit under the cap."""
        path = self.write(name, b'')
        os.truncate(path, 4 << 30)
        return path

    def refused_as_toml(self, text):
        path = self.file('given.toml', text)
        self.refused(NODE, '--config', path, '--print-config')
        self.refused(FULMAR, 'status', '--cluster', path)
        os.makedirs(f'{self.scratch}/site', exist_ok=True)
        self.file('site/site.toml', text)
        self.refused(FULMAR, 'site', 'gateway', f'{self.scratch}/site', 'desk')

    def orders(self):
        return self.file('orders.xml', run([FULMAR, 'sbe', 'export', 'example']).stdout)

    def send(self):
        return FULMAR, 'send', '--members', f'0={self.address}', *PATIENT

    def sequencer(self):
        self.member(services=None, log_term_length=None, segment_length=None, sequencer={'enabled': True})

    def test_the_rows_and_the_probes_are_the_same(self):
        self.assertEqual(set(table()), set(PROBES))

    def test_a_pipe_needs_a_writer_who_may_be_slow(self):
        pipe = f'{self.scratch}/pipe'
        os.mkfifo(pipe, 0o600)
        for command in ([FULMARD, '--config', pipe], self.member_command(key_file=pipe), [FULMAR, 'status', '--cluster', pipe]):
            self.refused(*command, says='a pipe without a writer')
        slow = run(['bash', '-c', f'{FULMARD} --config <(sleep 1; echo "mtu-length = 1024") --print-config'])
        self.assertRegex(slow.stdout, 'mtu-length = "?1(024|k)')

    @probe('a `--config` file')
    def test_config(self):
        for daemon in FULMARD, ARCHIVE, NODE:
            self.refused(daemon, '--config', ENDLESS, '--print-config')

    @probe('a properties file')
    def test_properties(self):
        self.refused(FULMARD, ENDLESS, '--print-config')
        many = self.file('many.properties', ''.join(f'aeron.k{number}=1\n' for number in range(60_000)))
        before = processor_time()
        self.assertEqual(run([FULMARD, many, '--print-config']).returncode, 0)
        self.assertLess(processor_time() - before, SLOW)

    @probe('a cluster file')
    def test_cluster_file(self):
        self.refused(FULMAR, 'status', '--cluster', ENDLESS)

    @probe('`site.toml`')
    def test_site(self):
        os.mkdir(f'{self.scratch}/site')
        self.refused(FULMAR, 'site', 'gateway', os.path.dirname(self.too_long('site/site.toml')), 'desk')

    @probe('keys, tables and items of lists in a TOML file')
    def test_toml_keys(self):
        self.refused_as_toml(''.join(f'k{number}=1\n' for number in range(4 * self.most)))
        self.refused_as_toml(''.join(f'[k{number}.a]\n' for number in range(self.most + 1)))

    @probe('parts of a TOML key')
    def test_toml_parts(self):
        for parts in self.most + 1, 200_000:
            self.refused_as_toml('.'.join('a' * parts) + ' = 1')

    @probe("a TOML key with its table's name")
    def test_toml_key_length(self):
        self.refused_as_toml(f'[{"a" * 500_000}]\n' + ''.join(f'k{number}=1\n' for number in range(10_000)))

    @probe('nested TOML values')
    def test_toml_nesting(self):
        self.refused_as_toml('a = ' + '{a = ' * 10_000)

    @probe('a `credentials-file`')
    def test_credentials(self):
        path = self.too_long('logins')
        self.refused(*self.member_command(credentials_file=path), '--print-config')
        self.refused(ARCHIVE, '--dir', self.dir, '--credentials-file', path, '--print-config')
        self.refused(*self.send(), '--credentials-file', path, 'hello')

    @probe('a line of a `credentials-file`')
    def test_credentials_line(self):
        self.refused(*self.member_command(credentials_file=self.file('logins', 'a ' + 'b' * self.most)), '--print-config')

    @probe('a `key-file`')
    def test_key(self):
        self.refused(*self.member_command(key_file=self.too_long('key')), '--print-config')

    @probe("a token's file")
    def test_token(self):
        self.refused(FULMARD, '--dir', self.dir, '--http', '0', '--http-token-file', self.too_long('token'), '--print-config')

    @probe('a key, a certificate or `roles` in a `secure-dir`')
    def test_secure_dir(self):
        names = 'key.pem', 'certificate.pem', 'authority.pem', 'roles'
        for long in names:
            for name in names:
                self.write(name, b'')
            self.too_long(long)
            self.refused(*self.member_command(secure_dir=self.scratch), '--print-config', says=rf'{long} .*\b{self.most}\b')

    @probe('an SBE schema')
    def test_schema(self):
        self.refused(FULMAR, 'sbe', 'decode', '--schema', ENDLESS)
        self.refused(FULMAR, 'sbe', 'import', '-', stdin=ENDLESS)

    @probe('nested groups or composites of a schema')
    def test_schema_nesting(self):
        deep = 50_000
        groups = '<sbe:message name="m" id="1">' + '<group name="g" id="2">' * deep + '</group>' * deep + '</sbe:message>'
        for text in schema(groups), schema('', '<composite name="c">' * deep + '</composite>' * deep):
            self.refused(FULMAR, 'sbe', 'import', self.file('deep.xml', text))

    @probe('nested includes of a schema')
    def test_schema_includes(self):
        for number in range(self.most + 1):
            self.file(f'{number}.xml', f'<xi:include xmlns:xi="http://www.w3.org/2001/XInclude" href="{number + 1}.xml"/>')
        self.refused(FULMAR, 'sbe', 'import', self.file('top.xml', schema('<xi:include href="0.xml"/>')), says='too deep')

    @probe('a line for `pub` or `send`')
    def test_line(self):
        self.refused(*self.send(), stdin=ENDLESS)
        self.refused(*self.publisher(), stdin=ENDLESS)

    def publisher(self):
        self.driver()
        self.start([FULMAR, 'sub', '--dir', self.dir, '--channel', 'aeron:ipc'])
        return FULMAR, 'pub', '--dir', self.dir, '--channel', 'aeron:ipc'

    @probe('a line for `sbe decode --hex`')
    def test_hex_line(self):
        self.refused(FULMAR, 'sbe', 'decode', '--hex', '--schema', self.orders(), stdin=ENDLESS)

    @probe('a message in a file for `sbe decode`')
    def test_decoded_message(self):
        self.refused(FULMAR, 'sbe', 'decode', '--schema', self.orders(), stdin=ENDLESS, says='stdin at 0')
        data = '<composite name="d"><type name="length" primitiveType="uint32"/>' \
               '<type name="varData" primitiveType="uint8" length="0"/></composite>'
        path = self.file('data.xml', schema('<sbe:message name="m" id="1"><data name="d" id="2" type="d"/></sbe:message>', data))
        head = bytes([0, 0, 1, 0, 1, 0, 0, 0]) + self.most.to_bytes(4, 'little')
        self.refused(FULMAR, 'sbe', 'decode', '--schema', path, self.write('long', head + bytes(self.most)))

    def test_a_file_for_sbe_decode_may_be_longer_than_any_message(self):
        message = bytes([0xf1, 0xff, 1, 0, 1, 0, 0, 0]) + bytes(0xfff1)
        decoded = run([FULMAR, 'sbe', 'decode', '--schema', self.file('empty.xml', schema('<sbe:message name="m" id="1"/>')),
                       self.write('long', message * 600)])
        self.assertEqual(decoded.returncode, 0, decoded.stderr)
        self.assertEqual([each['position'] for each in json_lines(decoded.stdout)], [len(message) * n for n in range(600)])

    @probe('a segment of a recording (`.rec`)')
    def test_segment(self):
        os.symlink(ENDLESS, f'{self.scratch}/endless.rec')
        for path in f'{self.scratch}/endless.rec', self.too_long('long.rec'):
            self.refused(FULMAR, 'sbe', 'decode', '--schema', self.orders(), path)

    @probe('nested JSON for `send`')
    def test_json(self):
        for opening in '[', '{"a":':
            self.refused(*self.send(), '--schema', self.orders(), stdin=self.file('deep.json', opening * 2_000_000))

    @probe('a channel')
    def test_channel(self):
        self.driver()
        self.refused(FULMAR, 'sub', '--dir', self.dir, '--channel', 'aeron:ipc?alias=' + 'a' * self.most)

    @probe("a port's description")
    def test_port(self):
        self.refused(FULMARD, '--port', 'udp:' + 'a' * self.most, '--print-config')

    @probe("a topic's name")
    def test_topic(self):
        self.driver()
        for name in 'a' * (self.most + 1), 'a' * 9000:
            self.refused(ARCHIVE, '--dir', f'{self.scratch}/archive', '--topic', name, '--print-config')
            for verb in 'pub', 'sub':
                self.refused(FULMAR, verb, '--dir', self.dir, '--topic', name)

    @probe("open runs in a topic's cursor")
    def test_cursor(self):
        self.driver()
        text = 't1-1-ffff-' + ''.join(f'{each:x}.0-' for each in range(self.most + 1))
        check = functools.reduce(lambda fnv, byte: (fnv ^ byte) * 0x01000193 % (1 << 32), text.encode(), 0x811c9dc5)
        self.refused(FULMAR, 'sub', '--dir', self.dir, '--topic', 'a', '--from', f'{text}{check:x}', says='cursor')

    @probe("a cluster's name")
    def test_cluster_name(self):
        self.refused(FULMAR, 'init', 'a' * (self.most + 1), '10.0.0.1', '--out', f'{self.scratch}/site')

    @probe('the name of an application, a replica or a gateway')
    def test_name(self):
        self.sequencer()
        for length in self.most + 1, 100_000:
            self.refused(*self.send(), '--to', 'a' * length, 'hello')

    @probe('a key of the service `kv`')
    def test_kv_key(self):
        self.refused(FULMAR, 'cluster', 'get', 'a' * (self.most + 1), '--members', f'0={self.address}', *PATIENT)

    def members(self):
        return [f'{number}=127.0.0.1:{20000 + 10 * number}' for number in range(self.most + 1)]

    @probe('members of a cluster')
    def test_members(self):
        self.refused(NODE, '--id', 0, '--dir', self.dir, *(f'--members={each}' for each in self.members()), '--print-config')
        os.mkdir(f'{self.scratch}/site')
        hosts = ''.join(f'[member.{number}]\naddress = "10.0.0.{number + 1}"\n' for number in range(self.most + 1))
        self.file('site/site.toml', f'name = "test"\n{hosts}')
        self.refused(FULMAR, 'site', 'gateway', f'{self.scratch}/site', 'desk')

    @probe('members that a client is given')
    def test_known_members(self):
        self.refused(FULMAR, 'send', '--members', ','.join(self.members()), *PATIENT, 'hello')

    @probe("a stream's message")
    def test_message(self):
        line = self.write('line', b'a' * (self.most + 1))
        self.refused(*self.publisher(), stdin=line)
        os.truncate(line, self.most)
        self.refused(FULMAR, 'pub', '--dir', self.dir, '--channel', 'aeron:ipc', stdin=line, says=f'takes {(1 << 20) // 8}')

    @probe('a sequenced message')
    def test_request(self):
        self.sequencer()
        self.refused(*self.send(), '--to', '*', stdin=self.write('line', b'a' * (self.most + 1)))

    @probe('an HTTP request')
    def test_http(self):
        port = int(re.search(r':(\d+)/', self.driver('--http', '0').await_line('http://'))[1])
        with socket.create_connection(('127.0.0.1', port), limit(20)) as connection:
            connection.sendall(b'GET / HTTP/1.1\r\nCookie: '.ljust(self.most, b'a'))
            head, _, body = connection.makefile('rb').read().decode().partition('\r\n\r\n')
        self.assertEqual(head.split()[1], '431')
        self.assertRegex(body, rf'\A.*\b{self.most}\b.*\n\Z')


if __name__ == '__main__':
    main()
