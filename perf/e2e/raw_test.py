"""`echo` and `stream` on raw channels, and `raw` on kernel sockets, which can be their other end."""
import json
import os
import subprocess
import sys
import tempfile
from typing import Any

HOST = f'127.{os.getpid() % 250 + 1}.90.1'
LOOPBACK = '--port', 'udp', '--channel', f'aeron:udp?endpoint={HOST}:20123|raw=true', \
    '--reply-channel', f'aeron:udp?endpoint={HOST}:20124|raw=true'


def start(*words: str) -> 'subprocess.Popen[str]':
    return subprocess.Popen(['timeout', '60', sys.argv[1], *words, '--inline', '--hugepages', 'off', '--size', '32-1400',
                             '--json'], stdout=subprocess.PIPE, text=True)


def measure(first: list[str], other: list[str]) -> list[Any]:
    """The end that asks begins first, so it has to wait for the other."""
    with start(*first) as one, start(*other) as another:
        said = [each.communicate()[0] for each in (one, another)]
    assert (one.returncode, another.returncode) == (0, 0), (first, other, said)
    return [json.loads(each) for each in said]


def echo(verbs: tuple[str, str], first: tuple[str, ...], other: tuple[str, ...]) -> None:
    counts = '--messages', '50', '--warmup', '5'
    ping, pong = measure([verbs[0], '--role=ping', *first, *counts], [verbs[1], '--role=pong', *other, *counts])
    assert (ping['messages'], ping['lost'], pong['messages']) == (50, 0, 55) and ping['rtt_ns']['p50'] > 0, (ping, pong)


def stream(verbs: tuple[str, str], first: tuple[str, ...], other: tuple[str, ...]) -> Any:
    pub, sub = measure([verbs[0], '--role=pub', *first, '--messages', '5000'], [verbs[1], '--role=sub', *other])
    assert pub['messages'] == sub['messages'] + sub['lost'] == 5000, (pub, sub)
    return sub


for pair in (('echo', 'raw'), ('raw', 'echo')):
    echo(pair, LOOPBACK, LOOPBACK)
for pair in (('stream', 'raw'), ('raw', 'stream')):
    stream(pair, LOOPBACK, LOOPBACK)

with tempfile.TemporaryDirectory() as folder:
    def memif(role: str, more: str = '') -> tuple[str, ...]:
        return '--port', f'memif:{role}:{folder}/link{more}', '--channel', 'aeron:udp?endpoint=10.77.0.2:40123|raw=true'
    echo(('echo', 'echo'), memif('client'), memif('server'))
    assert stream(('stream', 'stream'), memif('client'), memif('server'))['lost'] == 0
    # Marks are lost too.
    lossy = stream(('stream', 'stream'), memif('client'), memif('server', ',fault=loss:0.3'))
    assert 1000 < lossy['lost'] < 2000 and lossy['overruns'] == 0, lossy

for words, why in ((('--idle', '1', *LOOPBACK), '--idle needs'), (('--size', '9000', *LOOPBACK), '--size is at most')):
    refused = subprocess.run([sys.argv[1], 'echo', '--role=ping', '--inline', *words], capture_output=True, text=True)
    assert refused.returncode == 2 and why in refused.stderr, refused
