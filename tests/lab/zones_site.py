"""The machines of `scripts/lab zones`, the line between them, and an operator who types the guide's page.

Each zone has three hosts and a desk, from which an operator's commands and a gateway run."""
import contextlib
import json
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import tempfile
import types
import urllib.request

from harness import FULMAR, Process, await_that, json_lines
from harness.machines import Machines
from harness.metrics import samples
from harness.network import _run
from harness.site_rig import MEMBER, add_settings
from harness.sites import Sites, inside

PAGE = 'apps/manual/guide/standby.md'
ROOT = pathlib.Path(__file__).resolve().parents[2]
BANK = os.path.join(os.environ.get('FULMAR_EXAMPLES', 'build/apps/examples'), 'bank')
DELAY_MS = 10
LOSS = 0.001
ZONES = {'main': (0, 1, 2), 'standby': (3, 4, 5)}
# Six members with these fit on a small machine. The stand-in for systemd gives them an election timeout of a second.
LIGHT = 'log-term-length = "1m"\nsegment-length = "1m"\nheartbeat-interval = "35ms"\n'
LOG = '/var/lib/fulmar/fulmar-node-prod/log'
# A packet counts as the first kind that it matches. The rest is mostly flow control, and what the replicas read.
TRAFFIC = {'log': 'udp dport { 20002, 20003 }', 'consensus': 'udp dport 20001', 'clients': 'udp dport { 20000, 20004 }',
           'rest': ''}


def other_than(zone):
    return next(name for name in ZONES if name != zone)


def blocks_of_page():
    """Returns the command blocks below each heading."""
    sections = re.split('^## (.*)\n', (ROOT / PAGE).read_text(encoding='utf-8'), flags=re.M)[1:]
    return {heading: [block for language, block in re.findall(r'^```(\w*)\n(.*?)^```$', text, re.M | re.S) if not language]
            for heading, text in zip(sections[::2], sections[1::2])}


class PromptSites(Sites):
    """The delay line runs before all other processes. On a busy machine its queue would otherwise grow to seconds."""

    def start(self, place, *args, **options):
        return super().start(place, 'nice', '-n', -15, *args, **options)


class TwoZones(contextlib.ExitStack):
    def __init__(self, out):
        super().__init__()
        self.untyped = blocks_of_page()
        self.typed = []
        try:
            self.top = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix='fulmar-zones-')))
            self.top.chmod(0o755)
            self.sites = self.enter_context(PromptSites(DELAY_MS, LOSS))
            self.hosts = [site.host() for site in (self.sites.near, self.sites.far) for _ in range(3)]
            self.desks = dict(zip(ZONES, (self.sites.near.host(), self.sites.far.host())))
            self.machines = Machines(types.SimpleNamespace(scratch=self.top, addCleanup=self.callback), are_real=True)
            for host in self.hosts:
                self.machines.in_network = ['nsenter', f'--net=/run/netns/{host.netns}']
                self.machines.add(host.address)
            if out:
                self.callback(self._keep_journals, out)
        except BaseException:
            self.close()
            raise

    def machine(self, member):
        return self.machines[self.hosts[member].address]

    def journal(self, member):
        return self.machine(member).path('/run/journal').read_text(errors='replace')

    def _keep_journals(self, out):
        for member in range(len(self.hosts)):
            pathlib.Path(out, 'members', f'{member}.log').write_text(self.journal(member), encoding='utf-8')

    def at_desk(self, words, desk):
        """Returns a command that runs these words there. Each has its own /dev/shm, so a killed tool leaves nothing behind."""
        path = f'{self.machines.folder}:{os.path.abspath(os.path.dirname(FULMAR))}:{os.environ["PATH"]}'
        return ['ip', 'netns', 'exec', self.desks[desk].netns, 'sh', '-c', 'mount -t tmpfs tmpfs /dev/shm && exec "$@"', 'sh',
                'env', '-C', str(self.top), f'PATH={path}', f'FULMAR_CLUSTER={self.top}/ops', *map(str, words)]

    def start(self, *words, desk='standby'):
        process = Process(self.at_desk(words, desk))
        self.callback(process.kill)
        return process

    def attempt(self, *words, **options):
        process = self.start(*words, **options)
        process.wait(120)
        return process

    def succeed(self, *words, **options):
        done = self.attempt(*words, **options)
        assert done.returncode == 0, f'{words}: {done.output()}'
        return done.stdout

    def next_block(self, heading, **chosen):
        """Returns the command that runs the next block below a heading of the page.

        chosen: what the reader puts in place of the examples that the block assigns."""
        block = re.sub(r'10\.0\.([01])\.1([012])', lambda ours: self.hosts[3 * int(ours[1]) + int(ours[2])].address,
                       self.untyped[heading].pop(0))
        for name, value in chosen.items():
            block, count = re.subn(rf'\b{name}=\S+', f'{name}={value}', block)
            assert count == 1, f'{PAGE} does not set {name} below "{heading}"'
        return ['bash', '-ec', block]

    def type_next(self, heading, **chosen):
        done = self.attempt(*(command := self.next_block(heading, **chosen)))
        self.typed.append({'commands': command[-1], 'output': done.stdout, 'errors': done.stderr})
        assert done.returncode == 0, self.typed[-1]
        return done.stdout

    def deploy_first_zone(self):
        """Leaves the site as the page on deploying does."""
        _run('strip', '-o', str(self.top / 'bank'), BANK)
        self.succeed('env', '-u', 'FULMAR_CLUSTER', 'fulmar', 'init', 'prod', *(host.address for host in self.hosts[:3]),
                     '--application', 'bank', '--operator', 'ops')
        add_settings(self.top / 'prod', LIGHT)
        (self.top / 'ops').symlink_to('prod/ops')
        self.succeed('prod/deploy', desk='main')
        self.succeed('fulmar', 'status', '--wait', '--whole', '--live', 'bank=3', desk='main')

    def hand_out_logins(self):
        """From now on, the operator and the gateways have their own copies."""
        (self.top / 'ops').unlink()
        shutil.copytree(self.top / 'prod/ops', self.top / 'ops')
        shutil.copytree(self.top / 'prod/admin.secure', self.top / 'gateway/admin.secure')
        for name in ('cluster.toml', 'admin.login'):
            shutil.copy(self.top / 'prod' / name, self.top / 'gateway')

    @contextlib.contextmanager
    def without_folder(self):
        (self.top / 'prod').rename(self.top / 'lost')
        yield
        (self.top / 'lost').rename(self.top / 'prod')

    @contextlib.contextmanager
    def cut_line(self):
        """Nothing is refused: it only does not arrive."""
        ends = [(site.netns, site.uplink) for site in (self.sites.near, self.sites.far)]
        for netns, device in ends:
            _run('tc', '-n', netns, 'qdisc', 'replace', 'dev', device, 'root', 'pfifo', 'limit', '0')
        with self.machines.away(*(self.hosts[member].address for member in ZONES['main'])):
            yield
        for netns, device in ends:
            _run('tc', '-n', netns, 'qdisc', 'del', 'dev', device, 'root')

    def kill(self, member):
        """Its unit starts it again after a second."""
        self.machine(member).shell(f'kill -KILL "$(cat /run/services/{MEMBER}.main)"')

    def last_leader(self):
        """Returns the member whose journal has the highest term. That is quicker than a question."""
        return max((int(term), member) for member in range(len(self.hosts))
                   for term in re.findall(r'^leads in term (\d+)', self.journal(member), re.M))[1]

    def own_status(self, member):
        """Returns what a member says through its directory, or nothing while it does not run."""
        asked = self.machine(member).attempt('fulmar cluster status --json --timeout 2 --dir /dev/shm/fulmar-node-prod')
        return json.loads(asked.stdout) if asked.returncode == 0 else {}

    def status(self, desk='standby'):
        """Returns the leader's status, or nothing while there is no leader."""
        asked = self.attempt('fulmar', 'cluster', 'status', '--json', desk=desk)
        status = json.loads(asked.stdout) if asked.returncode == 0 else {}
        return status if status.get('serving') and status['role'] == 'leader' else {}

    def await_calm(self, serving):
        """Waits until only one zone votes, and the other one could take over. Returns the leader's status."""
        seen = {}
        wanted = {member: 'voter' if zone == serving else 'permanent_learner' for zone in ZONES for member in ZONES[zone]}

        def is_calm():
            seen.clear()
            seen.update(self.status(serving))
            return (seen and {each['id']: each['standing'] for each in seen['members']} == wanted and
                    [zone['name'] for zone in seen['zones'] if zone['ready']] == list(ZONES))
        try:
            await_that(is_calm, f'{serving} serves, and both zones are ready', 60)
        except AssertionError as error:
            raise AssertionError(f'{error}: {json.dumps(seen)}') from None
        return seen

    def order(self):
        return json_lines(self.succeed('fulmar', 'sequencer', 'log', '--end', '--json'))

    def nft(self, member, *words):
        return subprocess.run(['ip', 'netns', 'exec', self.hosts[member].netns, 'nft', *words], capture_output=True, text=True,
                              check=True).stdout

    def begin_count(self, member):
        rules = ' '.join(f'iifname eth0 {match} counter accept comment "{name}";' for name, match in TRAFFIC.items())
        self.nft(member, f'table ip counted {{ chain arriving {{ type filter hook input priority 0; {rules} }}; }}')

    def bytes_received(self, member):
        """Returns how much of each kind of TRAFFIC has come from other hosts since begin_count()."""
        listed = self.nft(member, 'list table ip counted')
        return {name: int(count) for count, name in re.findall(r'bytes (\d+) accept comment "(\w+)"', listed)}

    def metrics(self, member):
        host, keys = self.hosts[member], self.top / 'ops/ops.secure'
        trusting = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=keys / 'authority.pem'))
        request = urllib.request.Request(f'https://{host.address}:9464/metrics', headers={
            'Authorization': f'Bearer {(keys / "token").read_text().strip()}'})
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), trusting)
        with inside(host), opener.open(request, timeout=10) as page:
            return samples(page.read().decode())

    def full_segments(self, member):
        """Returns the inode and the time of the last write of each segment of a member's log but the newest."""
        files = sorted(self.machine(member).path(LOG).glob('0-*.rec'), key=lambda file: int(file.stem[2:]))
        return {file.name: (file.stat().st_ino, file.stat().st_mtime_ns) for file in files[:-1]}
