"""Serves the live page as the build joins it, with answers that a test makes up and changes."""
import http.server
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse

WATCH = pathlib.Path(__file__).resolve().parents[3] / 'apps/watch'
LISTS = ('clusters', 'members', 'sources', 'applications', 'archives', 'topics', 'recordings',
         'ports', 'paths', 'links', 'streams')
CALM = {'severity': 'none', 'matter': '', 'follows_cause': False}
# A double cannot hold this time.
NOON_NS = 1_769_860_800_000_000_001


def joined_page():
    inputs = re.findall(r"'(page/\w+\.(?:html|css|js))'", (WATCH / 'meson.build').read_text())
    with tempfile.NamedTemporaryFile() as source:
        subprocess.run([sys.executable, 'page/embed.py', source.name, *inputs], cwd=WATCH, check=True)
        return re.search(rb'R"page\((.*?)\)page"', source.read(), re.S)[1]


def part(p50_ns):
    return {'samples': 9000, 'p50_ns': p50_ns, 'p90_ns': 2 * p50_ns, 'p99_ns': 10 * p50_ns, 'p999_ns': 100 * p50_ns}


def application(name, is_eager):
    replicas = [{'name': each, 'role': role, 'state': 'live', 'version': 3, 'messages_behind': 2, 'eager': is_eager}
                for each, role in (('east', 'writer'), ('west', 'standby'))]
    latency = {'window_ns': 10**10, 'unanswered': 4, 'held_ns': 25 * 10**7, 'total': part(90_000),
               'request_commit': None if is_eager else part(30_000), 'handling': part(20_000), 'answer_commit': part(40_000)}
    return {'name': name, 'state': 'running', 'live': 2, 'parked': 0, 'diverged': 0, 'standbys': 1, 'version': 3,
            'messages_behind': 2, 'snapshot_age_ns': 55 * 10**9, 'replicas': replicas, 'latency': latency, 'problem': None}


def gateway(number):
    return {'name': f'desk-{number}', 'state': 'open', 'inputs': 'taken', 'recipient': 'engine', 'messages': number * 7 % 1000,
            'last_index': 5000 + number, 'problem': None}


def stream(number):
    return {'kind': 'stream', 'direction': 'out', 'channel': 'aeron:ipc', 'stream_id': number, 'session_id': 0,
            'clients': ['prices'], 'bytes_per_s': 1000 * number, 'backlog': 0, 'delay_s': 0, 'losses_per_s': 0,
            'round_trip_s': 0, 'window': 0, 'waits_for': '', 'purpose': '', **CALM}


def message(index, sender, recipient, content, after_ns=0, **more):
    return {'index': index, 'time_ns': NOON_NS + after_ns, 'from': sender, 'to': recipient, 'cause': None, 'length': 24,
            'format': 'text' if isinstance(content, str) else 'sbe', 'content': content, 'is_cut': False, 'answers': [], **more}


def found(*messages, older=None, note=None):
    return {'messages': messages, 'older': older, 'searched': {'first': 1, 'last': 90}, 'note': note}


def service():
    return {
        'verdict': {'state': 'ok', 'headline': 'No problems', 'cause': None, 'others': []},
        'view': {'of': 0, 'asked': 2, 'is_leaders': True, 'age_s': 0.3, 'note': None},
        'cluster': {'name': 'exchange', 'leader': 0, 'term': 2, 'failures_bearable': 1, 'commit': 26_922_048, 'index': 552_794,
                    'messages_per_s': 9248, 'gateways': 3, 'inputs': 'taken', 'problem': None},
        'members': [{'id': i, 'address': f'10.0.0.1{i}:20000', 'member_address': f'10.0.1.1{i}:20001', 'zone': zone,
                     'state': 'voter' if i else 'leader', 'bytes_behind': 2700 if i else None, 'links': 'require',
                     'ports': ['pci:0000:3b:00.0'], 'release': '0.5.0', 'problem': None}
                    for i, zone in enumerate(('london', 'london', 'slough'))],
        'applications': [application('engine', False), application('risk', True)],
        'gateways': [gateway(number) for number in (1, 2, 3)],
        'backups': [{'name': 'vault', 'bytes_behind': 4096, 'report_age_ns': 2 * 10**9, 'problem': None}],
        'zones': [{'name': 'slough', 'members': [2], 'voters': [2], 'indexes_behind': 12, 'seconds_behind': 0.002,
                   'round_trip_ns': 900_000, 'ready': True, 'lack': '', 'problem': None}],
        'certificates': [{'member': 0, 'name': 'member-0', 'expires_at_s': 4_102_444_800, 'problem': None}],
        'parties': [{'kind': kind, 'name': name, 'bypasses_kernel': True, 'dpdk': True, 'cpu': cpu, 'shares_core': False,
                     'spins': True, 'remedy': ''} for kind, name, cpu in (('member', '0', 3), ('replica', 'engine/east', 5))],
        'notes': []}


def follower():
    """Returns the overview of a sound follower."""
    here = {'kind': 'member', 'cluster_id': 0, 'member_id': 2, 'local': True, 'role': 'follower', 'term': 2,
            'position': 26_922_048, 'backlog': 0, 'delay_s': 0, 'standing': 'voter', 'clock_difference_s': None,
            'disk_free': 6 * 10**9, 'snapshot_age_s': 55, **CALM}
    other = {**here, 'member_id': 1, 'local': False, 'role': 'unknown', 'position': None, 'disk_free': None}
    return {'dir': '/dev/shm/member2', 'pid': 183, 'verdict': None, 'service': service(), 'has_messages': True,
            **{name: [] for name in LISTS}, 'members': [other, here], 'streams': [stream(1), stream(2)]}


class PageServer(http.server.ThreadingHTTPServer):
    """`messages` gets the query of /api/messages, and returns the answer, or an error's text."""

    def __init__(self):
        super().__init__(('127.0.0.1', 0), Handler)
        self.page = joined_page()
        self.url = f'http://127.0.0.1:{self.server_port}/'
        self.reset()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def reset(self):
        self.overview = follower()
        self.past_latencies = []
        self.messages = lambda query: found()

    def handle_error(self, request, client_address):
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, client_address)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        if url.path == '/':
            return self.answer(200, 'text/html; charset=utf-8', self.server.page)
        if url.path == '/api/overview':
            answer = {**self.server.overview, 'time_ms': time.time_ns() // 10**6}
        elif url.path == '/api/latency':
            answer = self.server.past_latencies
        else:
            answer = self.server.messages(dict(urllib.parse.parse_qsl(url.query)))
        if isinstance(answer, str):
            return self.answer(400, 'text/plain', answer.encode())
        return self.answer(200, 'application/json', json.dumps(answer).encode())

    def answer(self, status, kind, body):
        self.send_response(status)
        self.send_header('Content-Type', kind)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass
