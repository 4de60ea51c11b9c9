"""Packs the directories of a sequencer as a sample for tests/golden, and decodes the messages in them."""
import json
import os
import struct
import tarfile

from harness import FULMAR, json_lines, run

# Small files; one leader for all of it; sessions end soon, so that an application without replicas is noticed.
SETTINGS = {'election-timeout': '2s', 'heartbeat-interval': '200ms',
            'log-term-length': '256k', 'segment-length': '256k', 'snapshot-interval': '0', 'session-timeout': '3s',
            'sequencer': {'enabled': True, 'away-max': '200ms'}}
LOG_SCHEMAS, MEMBER_SCHEMA, APPLICATION_SCHEMA = ('cluster', 'sequencer'), 'cluster-snapshot', 'sequencer-snapshot'


def as_recording(records):
    """Messages in frames of a stream, which say where each ends."""
    frames = b''
    for record in records:
        length = 32 + len(record)
        header = struct.pack('<iBBHiiiiq', length, 0, 0xC0, 1, len(frames), 1, 1, 0, 0)
        frames += (header + record).ljust((length + 31) // 32 * 32, b'\0')
    return frames


def is_of_member(path):
    return path.endswith('.snapshot') and not os.path.basename(path).startswith('application-')


def records(path):
    """Those of a snapshot: each stands behind its length, and none behind the last."""
    with open(path, 'rb') as file:
        content = file.read()
    # lib/cluster/snapshot_file.h and lib/sequencer/application/snapshot_format.h: what comes before the first.
    at = 32 + struct.unpack_from('<I', content, 12)[0] if is_of_member(path) else 16
    found = []
    while at < len(content):
        length = struct.unpack_from('<I', content, at)[0]
        if length == 0:
            break
        found.append(content[at + 4:at + 4 + length])
        at += 4 + length
    return found


def as_lines(lists):
    """JSON with each entry of the lists on a line of its own."""
    return '{\n' + ',\n'.join(f'{json.dumps(name)}: [\n' + ',\n'.join(map(json.dumps, entries)) + '\n]'
                              for name, entries in lists.items()) + '\n}\n'


def pack(stored, out):
    os.makedirs(out, exist_ok=True)
    with tarfile.open(os.path.join(out, 'stored.tar.xz'), 'w:xz') as archive:
        archive.add(stored, '.', filter=lambda info: info.replace(mtime=0, uid=0, gid=0, uname='', gname='', deep=False))


class Files:
    """What lies in stored directories, by the schemas of today."""

    def __init__(self, scratch, log_schemas=LOG_SCHEMAS):
        self.scratch = scratch
        self.log_schemas = log_schemas

    def decode(self, protocol, path):
        """The messages of a file that are of this protocol."""
        schema = os.path.join(self.scratch, f'{protocol}.xml')
        with open(schema, 'w', encoding='ascii') as file:
            file.write(run([FULMAR, 'sbe', 'export', protocol]).stdout)
        return [line for line in json_lines(run([FULMAR, 'sbe', 'decode', '--json', '--schema', schema, path]).stdout)
                if 'message' in line]

    def messages(self, directory):
        """By the file's name below the directory: all of them, with their fields."""
        found = {}
        for folder, _, names in os.walk(directory):
            for name in sorted(names):
                path = os.path.join(folder, name)
                key = os.path.relpath(path, directory)
                if name.endswith('.rec'):
                    found[key] = sorted((message for protocol in self.log_schemas
                                         for message in self.decode(protocol, path)),
                                        key=lambda message: message['position'])
                elif 'snapshot' in name:
                    bare = os.path.join(self.scratch, 'records.rec')
                    with open(bare, 'wb') as file:
                        file.write(as_recording(records(path)))
                    found[key] = self.decode(MEMBER_SCHEMA if is_of_member(name) else APPLICATION_SCHEMA, bare)
        return found
