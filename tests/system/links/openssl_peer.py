"""The other end of a link, made of `openssl s_client` or `s_server`, and a relay that carries its bytes in pieces."""
import os
import re
import select
import socket
import subprocess

import link_format as link
from harness import await_that, udp_port


class OpensslPeer:
    """With `dials` it is the client and a sender, and dials that port. Without, it is the server and a receiver at `port`."""

    def __init__(self, test, folder, name, *, dials=None, alpn=link.ALPN, version='-tls1_3', has_certificate=True):
        self.is_server = dials is None
        self.side, self.far_side = (link.RECEIVER, link.SENDER) if self.is_server else (link.SENDER, link.RECEIVER)
        self.run, self.key_number = link.run_id(os.urandom(8), name), 0x1234567
        self.udp = test.keep(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        self.udp.bind(('127.0.0.1', 0))
        self.port = dials or self.udp.getsockname()[1]
        self.driver_address = dials and ('127.0.0.1', dials)
        self.number = int.from_bytes(os.urandom(8), 'little')  # of the handshake; a server takes the client's
        self.cookie = os.urandom(24) if self.is_server else None
        self.driver_run = self.exported = self.greeting = None
        self.datagrams = []  # all that the driver has sent, but for the handshake
        self.output = b''
        self._pieces, self._acknowledged, self._received, self._counter = [], 0, 0, 0

        arguments = [version, '-CAfile', folder / 'authority.pem', '-verify_return_error',
                     '-keymatexport', link.LABEL, '-keymatexportlen', str(link.EXPORTED_BYTES)]
        arguments += ['-alpn', alpn] if alpn else []
        if has_certificate:
            chain = folder / 'certificate.pem'
            arguments += ['-key', folder / 'key.pem', '-cert', chain, '-cert_chain', chain]
        self._tls = test.keep(socket.socket())
        if self.is_server:
            port = udp_port()
            self._start(test, 's_server', '-accept', f'127.0.0.1:{port}', '-Verify', '9', '-num_tickets', '0', *arguments)
            await_that(lambda: self._tls.connect_ex(('127.0.0.1', port)) == 0, 'openssl listens')
        else:
            self._tls.bind(('127.0.0.1', 0))
            self._tls.listen()
            self._start(test, 's_client', '-connect', '%s:%d' % self._tls.getsockname(), '-nocommands', *arguments)
            await_that(lambda: select.select([self._tls], [], [], 0)[0], 'openssl connects')
            self._tls = test.keep(self._tls.accept()[0])
        self._readers = {self.udp: self._read_datagram, self._tls: self._read_tls, self._openssl.stdout: self._read_output}

    def _start(self, test, *arguments):
        self._openssl = test.keep(subprocess.Popen(['openssl', *arguments], bufsize=0, stdin=subprocess.PIPE,
                                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        test.addCleanup(self._openssl.kill)

    def until(self, condition, what):
        """Relays until the condition holds, and returns its value."""
        def relay():
            while ready := select.select(list(self._readers), [], [], 0)[0]:
                for source in ready:
                    if not self._readers[source]():
                        del self._readers[source]
            if self.cookie is None:
                self.send(link.Packet(link.QUESTION, number=self.number))
            else:
                for index in range(self._acknowledged, len(self._pieces)):
                    self._send_piece(index, self._pieces[index])
            return condition()
        try:
            return await_that(relay, what)
        except AssertionError as error:
            raise AssertionError(f'{error}; openssl has said {self.output[-1500:]!r}') from None

    def _read_tls(self):
        try:
            data = self._tls.recv(link.PIECE_DATA_MAX)
        except ConnectionResetError:
            return False
        self._pieces += [data] if data else []
        return data

    def _read_output(self):
        data = self._openssl.stdout.read(1 << 16)
        self.output += data
        return data

    def _read_datagram(self):
        datagram, self.driver_address = self.udp.recvfrom(1 << 16)
        packet = link.Packet.read(datagram) if link.is_link_packet(datagram) else link.Packet(None)
        if packet.type == link.QUESTION:
            self.send(link.Packet(link.ANSWER, self.side, packet.number, self.run, self.cookie))
        elif packet.type == link.ANSWER and not self.is_server:
            self.driver_run, self.cookie, self.far_side = packet.run, packet.cookie, packet.side
        elif packet.type in (link.TO_SERVER, link.TO_CLIENT):
            self._read_piece(packet)
        else:
            self.datagrams.append(datagram)
        return True

    def _read_piece(self, piece):
        if self.is_server and self._received == 0:
            self.number, self.driver_run = piece.number, piece.run
        if piece.number != self.number:
            return
        self._acknowledged = max(self._acknowledged, piece.acknowledged)
        if piece.data and piece.index == self._received and self._tls in self._readers:
            self._received += 1
            try:
                self._tls.sendall(piece.data)
            except BrokenPipeError:
                pass  # openssl has given up, and its output says why.
        if piece.data:
            self._send_piece(0, b'')

    def _send_piece(self, index, data):
        piece = link.Packet(link.TO_CLIENT, number=self.number, index=index, acknowledged=self._received, data=data)
        self.send(piece if self.is_server else piece._replace(type=link.TO_SERVER, run=self.run, cookie=self.cookie))

    def send(self, datagram):
        self.udp.sendto(bytes(datagram), self.driver_address)

    def await_output(self, pattern):
        return self.until(lambda: re.search(pattern, self.output, re.S), f'openssl says {pattern}')

    def greet(self):
        """Completes the handshake, and returns the driver's greeting."""
        own = bytes(link.Greeting(link.READY, key_number=self.key_number, generation=1, run=self.run))
        keys = rb'Keying material: ([0-9A-F]+)\n'
        self.exported = bytes.fromhex(self.await_output(keys)[1].decode())
        if not self.is_server:
            self._openssl.stdin.write(own)
        self.greeting = link.Greeting.read(self.await_output(keys + rb'[^\x01\x02]*([\x01\x02].{31})')[2])
        if self.is_server:
            self._openssl.stdin.write(own)
        return self.greeting

    def greet_and_close(self):
        """As the client. Nothing is relayed until openssl has ended, so close_notify shares the greeting's piece."""
        self.await_output(rb'Keying material: [0-9A-F]+\n')
        self._openssl.stdin.write(bytes(link.Greeting(link.READY, key_number=self.key_number, generation=1, run=self.run)))
        self._openssl.stdin.close()
        await_that(lambda: self._openssl.poll() is not None, 'openssl ends')
        self.until(lambda: self._tls not in self._readers and self._acknowledged == len(self._pieces), 'all has arrived')
        self._received += 1  # the driver's greeting
        self._send_piece(0, b'')

    def seal(self, content, flags=0, port=None):
        word = link.MARK | flags | self.greeting.key_number | (link.ANSWERS | link.FROM_RECEIVER if self.is_server else 0)
        self._counter += 1
        return link.seal(self.exported, self.is_server, self.far_side, word, self._counter - 1, port or self.port, content)

    def await_opened(self, is_wanted, what):
        """Opens the driver's datagrams until is_wanted(first word, content), and returns that content."""
        def find():
            while self.datagrams:
                word, content = link.unseal(self.exported, not self.is_server, self.side, self.port, self.datagrams.pop(0))
                assert word & link.KEY_NUMBER == self.key_number
                if is_wanted(word, content):
                    return content
        return self.until(find, what)
