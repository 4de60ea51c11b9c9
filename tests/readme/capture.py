"""Records every IP packet between the guide's machines, and searches the record for what must stay secret.

usage: capture.py FILE      It makes the file when it listens."""
import pathlib
import re
import socket
import struct
import sys

CAPTURE = f'''python3 {pathlib.Path(__file__).resolve()} $HOME/packets &
until [ -e $HOME/packets ]; do kill -0 $!; sleep 0.05; done
'''
ETH_P_ALL, SO_RCVBUFFORCE = 3, 33
# A VisitAnswer (lib/cluster/visit_schema.h) whose step is kTicket
TICKET = re.compile(re.escape(struct.pack('<HH', 2, 7113)) + b'.{22}\x04', re.S)
EVERYTHING = {'request', 'answer', 'ticket', 'admin', 'backup', 'bank', 'teller'}


def leaks(folder):
    """Returns what the packets show: the guide's messages, tickets, and the names of the secrets in `prod`."""
    packets = pathlib.Path(folder, 'packets').read_bytes()
    for source, target in ((1, 10), (10, 11), (10, 13), (13, 10), (20, 10), (10, 20)):
        assert bytes([10, 0, 0, source, 10, 0, 0, target]) in packets, f'no packet from 10.0.0.{source} to 10.0.0.{target}'
    site = pathlib.Path(folder, 'prod')
    sought = [('request', 'alice 100'), ('answer', 'alice has'),
              *(('token', file.read_text().strip()) for file in site.rglob('token')),
              *(line.split() for line in (site / 'host0/etc/prod/logins').read_text().splitlines())]
    return {name for name, text in sought if text.encode() in packets} | ({'ticket'} if TICKET.search(packets) else set())


def record(path):
    with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_ALL)) as wire, \
            open(path, 'wb', buffering=0) as file:
        wire.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)
        while True:
            packet, (interface, _, kind, *_) = wire.recvfrom(1 << 17)
            # A bridged packet comes by twice.
            if interface == 'switch' or kind != socket.PACKET_OUTGOING:
                file.write(packet)


if __name__ == '__main__':
    record(sys.argv[1])
