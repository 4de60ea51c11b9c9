"""Sealed links as apps/manual/reference/link-format.md describes them.

It uses nothing of Fulmar, so that neither can hide the other's mistake.
"""
import collections
import hashlib
import struct

from cryptography.hazmat.primitives.ciphers.aead import AESGCM

ALPN, LABEL, EXPORTED_BYTES = 'fulmar-link/1', 'EXPERIMENTAL-fulmar-link-1', 352
SENDER, RECEIVER = 0, 1
MARK, ANSWERS, FROM_RECEIVER, SIGNAL, KEY_NUMBER = 1 << 31, 1 << 30, 1 << 29, 1 << 28, (1 << 28) - 1
QUESTION, ANSWER, TO_SERVER, TO_CLIENT, UNKNOWN_KEY, NO_LINKS, LINKS_ONLY = range(1, 8)
CHALLENGE, PROOF, WRONG_PEER = 1, 2, 3
READY, REFUSED = 1, 2
PIECE_DATA_MAX = 1140


def run_id(random, name):
    return random + hashlib.sha256(name.encode()).digest()[:8]


def is_link_packet(datagram):
    return datagram[:4] == struct.pack('<I', MARK)


def is_plain(datagram):
    return struct.unpack_from('<I', datagram)[0] < MARK


class Packet(collections.namedtuple('Packet', 'type side number run cookie index acknowledged data',
                                    defaults=(0, 0, b'', b'', 0, 0, b''))):
    LAYOUT = struct.Struct('<IBB2xQ16s24sHH')
    LENGTHS = {QUESTION: 56, ANSWER: 56, TO_SERVER: 60, TO_CLIENT: 60, UNKNOWN_KEY: 16, NO_LINKS: 16, LINKS_ONLY: 16}

    @classmethod
    def read(cls, datagram):
        return cls(*cls.LAYOUT.unpack_from(datagram.ljust(cls.LAYOUT.size, b'\0'))[1:], datagram[cls.LAYOUT.size:])

    def __bytes__(self):
        return self.LAYOUT.pack(MARK, *self[:-1])[:self.LENGTHS[self.type]] + self.data


class Greeting(collections.namedtuple('Greeting', 'type reason key_number generation run', defaults=(0, 0, 0, b''))):
    LAYOUT = struct.Struct('<BB2xIQ16s')

    @classmethod
    def read(cls, message):
        return cls(*cls.LAYOUT.unpack(message))

    def __bytes__(self):
        return self.LAYOUT.pack(*self)


def key_and_nonce(exported, is_from_server, from_side, to_side, counter):
    secret = exported[44 * (4 * is_from_server + 2 * from_side + to_side):][:44]
    return secret[:32], (int.from_bytes(secret[32:], 'big') ^ counter).to_bytes(12, 'big')


def seal(exported, is_from_server, to_side, word, counter, port, content):
    key, nonce = key_and_nonce(exported, is_from_server, bool(word & FROM_RECEIVER), to_side, counter)
    header = struct.pack('<II', word, counter)
    return header + AESGCM(key).encrypt(nonce, content, header + struct.pack('<H', port))


def unseal(exported, is_from_server, to_side, port, datagram):
    """Returns the first word and the content. A wrong tag raises InvalidTag."""
    word, counter = struct.unpack_from('<II', datagram)
    key, nonce = key_and_nonce(exported, is_from_server, bool(word & FROM_RECEIVER), to_side, counter)
    return word, AESGCM(key).decrypt(nonce, datagram[8:], datagram[:8] + struct.pack('<H', port))
