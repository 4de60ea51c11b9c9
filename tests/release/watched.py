"""What monitoring and operators' scripts read from running daemons: routes, metrics, and the JSON of a sequencer's verbs."""
import json
import os
import re
import subprocess
import urllib.request

from harness import FULMAR, await_that, run, udp_port, udp_ports
from harness.config import write_config
from harness.json_keys import json_keys
from harness.metrics import read
from samples import Archive, numbers, start
from surface import NODE

PEER = os.environ['SEQUENCER_PEER']
ROUTES = ('/', '/healthz', '/readyz', '/metrics', '/api/overview', '/api/streams', '/api/members', '/api/recordings',
          '/api/applications')
MEMBER = {'admins': ['operator'], 'log-term-length': '256k', 'segment-length': '256k', 'election-timeout': '2s',
          'heartbeat-interval': '200ms', 'idle': 'sleep', 'http': '127.0.0.1:0', 'zone': 'main', 'sequencer': {'enabled': True}}


def metric_names(text):
    """`fulmar_up gauge` for each family, and `fulmar_name{label}` for each label of its samples."""
    found = set(re.findall(r'^# TYPE (.*)$', text, re.M))
    for name, labels in re.findall(r'^(\w+)\{(.*)\} \S+$', text, re.M):
        found.update(f'{name}{{{label}}}' for label in re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', labels))
    return found


def page_of(daemon):
    return re.search(r'http://[^/]+', daemon.await_line('http://'))[0]


def raise_level(driver):
    """The names must last at the newest level too. The release has no levels."""
    if 'upgrade' in run([FULMAR, 'cluster', '--help']).stdout:
        await_that(lambda: run([FULMAR, 'cluster', 'upgrade', '--dir', driver]).returncode == 0, 'the newest level', 30)


class Watched:
    """An archive that records and a sequencer with an application, each with --http."""

    def __init__(self, outputs):
        self.outputs = outputs
        self.scratch = outputs.scratch
        self.routes = set()
        self.metrics = set()

    def read_pages(self, daemon, driver, *more):
        address = page_of(daemon)
        for route in (*ROUTES, *more):
            with urllib.request.urlopen(address + route, timeout=30) as answer:
                self.routes.add(f'GET {route} {answer.headers.get_content_type()}')
                text = answer.read().decode()
            if route == '/metrics':
                self.metrics |= metric_names(text)
            elif route.startswith('/api/'):
                self.outputs.keys |= json_keys(f'GET {route}', f'{{"body": {text}}}')
        self.outputs.run('top', '--once', '--dir', driver)

    def archive(self):
        driver = f'{self.scratch}/watched-driver'
        archive = Archive(f'{self.scratch}/watched', driver, '--http', '127.0.0.1:0', '--topic', 'quotes')
        channel = f'aeron:udp?endpoint=localhost:{udp_port()}'
        archive.verb('record', channel, '1001', '--remote', '--detach')
        live = start([FULMAR, 'pub', '--dir', driver, '--channel', channel], stdin=subprocess.PIPE)
        live.send(''.join(f'{line}\n' for line in numbers(1, 10)))
        await_that(lambda: [row for row in archive.rows() if row['end_position'] > 0], 'a recording')
        self.topic('--topic', 'quotes', '--dir', driver)
        await_that(lambda: 'fulmar_topic_newest_message' in read(page_of(archive.process) + '/metrics')[1], "the topic's times")
        self.read_pages(archive.process, driver)
        self.outputs.run('history', '--count', 1000, '--dir', driver)
        live.stop()
        archive.process.stop()

    def topic(self, *at):
        self.outputs.run('pub', *at, '--message', 'text', '--count', 1)
        self.outputs.run('pub', *at, '--message', 'é', '--count', 1)  # It is printed in hex.
        self.outputs.run('sub', *at, '--from', 'beginning', '--count', 2)
        self.outputs.run('archive replay', *at)
        self.outputs.run('archive list', '--topics', *at[2:])

    def start_members(self):
        """Returns the members, their addresses, and the leader's number."""
        with open(os.open(f'{self.scratch}/login', os.O_WRONLY | os.O_CREAT, 0o600), 'w', encoding='ascii') as file:
            file.write('operator secret\n')
        ports = [udp_ports(5) for _ in range(3)]
        members = []
        for number in range(3):
            config = write_config(f'{self.scratch}/sequencer{number}.toml', {
                'id': number, 'dir': f'{self.scratch}/sequencer{number}',
                'driver-dir': f'{self.scratch}/sequencer-driver{number}', 'credentials-file': f'{self.scratch}/login',
                'members': {other: f'127.0.0.1:{port}' for other, port in enumerate(ports)}, **MEMBER})
            # It begins as the release's clusters did.
            members.append(start([NODE, '--config', config], env={'FULMAR_NODE_LEVEL': '6'}))
        leader = await_that(lambda: next((member for member in members if 'leads' in member.stdout), None), 'a leader', 30)
        return members, ','.join(f'{number}=127.0.0.1:{port}' for number, port in enumerate(ports)), members.index(leader)

    def send_until_sampled(self, leader, at):
        """The keys of an application's latency appear with its first sample."""
        def is_sampled():
            self.outputs.run('send', '--to', 'counter', 'request', *at)
            view = json.loads(read(page_of(leader) + '/api/service')[1])
            return any(((each['latency'] or {}).get('handling') or {}).get('samples') for each in view['applications'])
        await_that(is_sampled, 'a sample of the latency', 60)

    def sequencer(self):
        members, addresses, leader = self.start_members()
        driver = f'{self.scratch}/sequencer-driver{leader}'
        at = ['--dir', driver, '--members', addresses, '--credentials-file', f'{self.scratch}/login']
        replicas = [start([PEER, 'count', '--replica', name, '--no-check-snapshots', '--snapshots', f'{self.scratch}/{name}',
                           *more, *at])
                    for name, more in (('a', []), ('b', ['--standby']), ('c', ['--from-start']))]
        for replica in replicas:
            replica.await_line('live at index', 30)
        gateway = run([PEER, 'ask', '--count', 5, *at], 60)
        assert gateway.returncode == 0, gateway.output()
        gateway = start([PEER, 'ask', '--name', 'idle', '--count', 0, '--window', 0, *at])
        gateway.await_line('open', 30)
        self.outputs.run('sequencer snapshot', 'counter', *at)
        raise_level(driver)
        self.outputs.run('sequencer limit', 'idle', '--rate', 1000, '--to', 'counter', '--dir', driver)
        self.outputs.run('sequencer status', '--dir', driver)
        self.outputs.run('cluster status', '--dir', driver)
        self.send_until_sampled(members[leader], at)
        self.outputs.run('status', '--wait', '--whole', '--timeout', 30, '--dir', driver)
        self.read_pages(members[leader], driver, '/statusz', '/api/service')
        self.outputs.run('sequencer promote', 'counter', 'b', *at)
        self.outputs.run('sequencer halt', 'idle', *at)
        self.outputs.run('sequencer log', '--end', *at)
        self.outputs.run('sequencer switch', 'counter', '--to', 1, '--dry-run', '--dir', driver)
        self.backup(at, driver)
        follower = (leader + 1) % 3
        for verb, *words in (('members',), ('demote', follower), ('promote', follower), ('suspend',), ('resume',),
                             ('upgrade',), ('move', '--to', 'main'), ('remove', follower), ('transfer', (leader + 2) % 3)):
            self.outputs.run(f'cluster {verb}', *words, '--timeout', 30, '--dir', driver)
        for process in [gateway, *replicas, *members]:
            process.stop()

    def backup(self, at, driver):
        saved = f'{self.scratch}/saved'
        self.outputs.run('sequencer snapshot', 'counter', '--dir', driver)
        self.outputs.run('backup run', saved, '--once', '--name', 'nightly', *at)
        self.outputs.run('backup list', saved)
        self.outputs.run('backup verify', saved, *at)
        self.outputs.run('backup prune', saved, '--keep', '30d')
        self.outputs.run('backup restore', saved, '--to', 'end', '--member', f'0={self.scratch}/restored')
        for layer in ('cluster', 'sequencer'):
            self.outputs.run(f'{layer} status', '--dir', driver)
        self.outputs.run('backup retire', 'nightly', '--dir', driver)
        self.outputs.run('sequencer retire', 'idle', '--dir', driver)
