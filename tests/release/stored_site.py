"""The folders that `fulmar init` of the releases wrote, changed and run by today's programs.

All programs have the clock of the day after that, so the certificates never expire."""
import json
import os
import pathlib
import shutil
import time
import tomllib
import unittest.mock

from samples import pack
from surface import NODE, RELEASES

from harness import FULMAR, SystemTest, main, run, udp_ports
from harness.machines import Machines
from harness.site_rig import HOSTS, SMALL_MEMBER, files_in, prepend, replace_in, write_idle_application

PEER = os.environ['SEQUENCER_PEER']
SAMPLE = pathlib.Path(RELEASES['725b6284'], 'site.tar.xz')
DAY = 24 * 3600


class SiteTest(SystemTest):
    def setUp(self):
        super().setUp()
        self.top = pathlib.Path(self.scratch, 'site')

    def unpack(self, sample=SAMPLE):
        shutil.unpack_archive(sample, self.top)
        shift = pathlib.Path(self.scratch, 'shift')
        shift.write_text(str(int((self.top / 'written').read_text()) + DAY - int(time.time())))
        self.enterContext(unittest.mock.patch.dict(os.environ, LD_PRELOAD=os.environ['CLOCK_SHIFT'], CLOCK_SHIFT_FILE=str(shift)))

    def succeed(self, *command, **options):
        done = run(command, 60, **options)
        self.assertEqual(done.returncode, 0, done.output())
        return done.stdout


class StoredSite(SiteTest):
    def program(self, version):
        path = pathlib.Path(self.scratch, f'counter{version}')
        path.write_text(f"#!/bin/sh\necho '{json.dumps({'application': 'counter', 'version': version})}'\n")
        path.chmod(0o755)
        return path

    def install(self, folder, port=20000):
        """Returns a copy of a folder whose files name its own paths, as `install` would put them into /etc/fulmar."""
        copy = pathlib.Path(self.scratch, 'installed', folder)
        shutil.rmtree(copy, ignore_errors=True)
        shutil.copytree(self.top / folder, copy)
        changes = {'/etc/fulmar/': f'{copy}/etc/', '/dev/shm/fulmar-node-prod': self.dir, '"log"': f'"{self.scratch}/log"',
                   '127.0.0.1:20000': f'127.0.0.1:{port}', '127.0.0.1:9464': '127.0.0.1:0'}
        for file in copy.rglob('*.toml'):
            text = file.read_text()
            for old, new in changes.items():
                text = text.replace(old, new)
            file.write_text(text)
        return copy

    def assert_serves(self, port, operator):
        etc = self.install('prod/host0', port) / 'etc'
        member = self.start([NODE, '--config', etc / 'fulmar-node-prod.toml'])
        member.await_line('leads in term', 30)
        replica = self.start([PEER, 'count', '--cluster', etc / 'prod/counter.toml', '--replica', 'host0.v1'])
        replica.await_line('live at index', 30)
        self.succeed(FULMAR, 'status', '--wait', '--live', 'counter=1', '--timeout', 30, '--cluster', operator / 'cluster.toml')
        self.succeed(FULMAR, 'sequencer', 'snapshot', 'counter', '--timeout', 30, '--cluster', operator / 'cluster.toml')
        for process in (replica, member):
            self.assertEqual(process.stop(), 0, process.output())

    def test_a_sealed_site_runs_before_and_after_changes(self):
        self.unpack()
        site, port = self.top / 'prod', udp_ports(5)
        operator = self.install('prod/ops', port)  # It keeps the release's certificate.
        self.assert_serves(port, operator)
        for words in (('site', 'gateway', site, 'desk'), ('site', 'application', site, self.program(2)),
                      ('site', 'remove', site, 'audit'), ('secure', 'renew', site)):
            self.succeed(FULMAR, *words)
        drivers = json.loads(self.succeed(FULMAR, 'secure', 'status', site, '--json'))['drivers']
        self.assertEqual({each['name'].split('.')[0]: each['fault'] for each in drivers},
                         dict.fromkeys(['admin', 'backup', 'desk', 'host0', 'ops', 'teller']))
        self.assert_serves(port, operator)

    def test_a_plain_site_finishes_its_change_of_keys(self):
        def keys():
            return [line.split()[0] for line in (self.top / 'plain/host1/etc/plain/members.key').read_text().splitlines()]
        self.unpack()
        _, new = keys()
        machines = Machines(self, *HOSTS)
        for _ in range(2):
            machines.succeed(FULMAR, 'site', 'deploy', self.top / 'plain')
            self.succeed(FULMAR, 'site', 'rotate-key', self.top / 'plain')
        self.assertEqual(keys(), [new])
        self.succeed(NODE, '--config', self.install('plain/host1') / 'etc/fulmar-node-plain.toml', '--print-config')


def meaning_of(path, content):
    """Comments and the order of keys do not count in a file of settings, nor does the purpose of a port."""
    if path.endswith('.toml'):
        # This value has become the default.
        return tomllib.loads(content.decode().replace('recovery-time = "10s"', ''))
    if path.endswith('.env'):
        return {line.replace('"', '') for line in content.decode().splitlines() if not line.startswith('#')}
    if path.endswith('ports.txt'):
        return [line.partition(':')[0] for line in content.decode().splitlines() if not line.startswith('#')]
    return content


class Takeover(SiteTest):
    def setUp(self):
        super().setUp()
        self.unpack()

    def test_the_first_verb_reproduces_every_setting(self):
        for name in ('prod', 'plain'):
            with self.subTest(name):
                site = self.top / name
                prepend(site / f'host0/etc/fulmar-node-{name}.toml', 'log-mtu = 1024\n')
                prepend(site / f'teller/etc/fulmard-{name}.teller.toml', 'mtu-length = 1024\n')
                before = {path: meaning_of(path, content) for path, content in files_in(site).items()}
                self.succeed(FULMAR, 'site', 'application', site, site / 'host0/programs/counter.v1')
                after = {path: meaning_of(path, content) for path, content in files_in(site).items()}
                changed = {path.rpartition('/')[2] for path in before if after.get(path) != before[path]}
                self.assertEqual(changed - {'restored'}, {'deploy', 'install'})
                described = after['site.toml']
                table = described if len(described['member']) == 1 else described['member']['0']
                self.assertEqual((described['shared-user'], table['settings']['log-mtu']), (True, 1024))

    def take_over(self, site, machines):
        """The released scripts have filled the machines."""
        def secrets():
            return {(machine.name, str(path)): path.read_bytes() for machine in machines
                    for pattern in ('[!.]*.secure/*', '*.login', 'logins', 'members.key')
                    for path in machine.path(f'/etc/fulmar/{site.name}').glob(pattern)}
        old_copy = shutil.copytree(site, self.top / 'old copy')
        before, processes = secrets(), machines.processes()
        self.assertNotRegex(machines.succeed(FULMAR, 'site', 'deploy', site), 'restart fulmar|--restart')
        after = secrets()
        self.assertEqual([key for key in before if after.get(key) != before[key]], [])
        self.assertEqual(machines.processes(), processes)

        self.assertIn('exec fulmar site deploy', (site / 'deploy').read_text())
        files = machines.files()
        self.assertNotRegex(machines.succeed(site / 'deploy'), 'restart fulmar|--restart')
        for part in ('host0', 'teller', 'backup'):
            refused = machines.attempt(old_copy / 'deploy', part)
            self.assertEqual(refused.returncode, 1, refused.output())
            self.assertIn('is of another host or cluster', refused.stderr)
        self.assertEqual((machines.files(), machines.processes()), (files, processes))

    def test_a_sealed_site_keeps_its_certificates(self):
        site = self.top / 'prod'
        machines = Machines(self, '127.0.0.1', 'desk')
        for words in ([], ['teller', 'desk'], ['backup', 'desk']):
            machines.succeed(site / 'deploy', *words)
        self.assertEqual([len(each.processes()) for each in machines], [2, 2])
        self.take_over(site, machines)

    def test_a_running_site_keeps_its_log(self):
        site = self.top / 'plain'
        machines = Machines(self, *HOSTS, 'desk', are_real=True)
        for host in site.glob('host*'):
            prepend(host / 'etc/fulmar-node-plain.toml', SMALL_MEMBER)
            write_idle_application(host / 'programs/counter.v1', 'counter')
        for words in ([], ['teller', 'desk'], ['backup', 'desk']):
            machines.succeed(site / 'deploy', *words)
        machines.succeed(FULMAR, 'cluster', 'found', '--cluster', site, '--timeout', 60)
        whole = FULMAR, 'status', '--cluster', site, '--wait', '--whole', '--timeout', 60
        machines.succeed(*whole)

        def data():
            """Programs append to the files, and replace some. The folders stay."""
            return {str(path): (path.stat().st_ino, path.stat().st_uid) for machine in machines
                    for path in machine.path('/var/lib/fulmar').glob('*/*') if path.is_dir()}
        before = data()
        self.assertEqual(sorted(os.path.basename(path) for path in before), ['current', 'log', 'log', 'log'])
        self.take_over(site, machines)
        self.assertEqual(data(), before)
        machines.succeed(*whole)


class DescribedSite(SiteTest):
    """A folder that has site.toml, rendered.json and generations."""
    SAMPLE = SAMPLE.parents[1] / 'site/described.tar.xz'
    program = StoredSite.program

    def write_sample(self):
        """Run this by name to write the sample; see tests/golden/README.md."""
        self.top.mkdir()
        site, rates = self.top / 'prod', pathlib.Path(self.scratch, 'rates.txt')
        rates.write_text('2 %\n')
        self.succeed(FULMAR, 'init', 'prod', '10.0.0.10', '10.0.0.11', '10.0.0.12', '--standby', '10.0.0.30', '--plain',
                     '--out', site, '--application', self.program(1), '--with', rates, '--gateway', 'teller', '--operator', 'ops')
        self.succeed(FULMAR, 'site', 'remove', site, 'host0')
        prepend(site / 'host1/etc/fulmar-node-prod.toml', 'max-sessions = 100\n')
        self.SAMPLE.parent.mkdir(exist_ok=True)
        pack(self.top, self.SAMPLE)

    def test_it_keeps_its_secrets_its_generations_and_its_last_edit(self):
        shutil.unpack_archive(self.SAMPLE, self.top)
        site = self.top / 'prod'
        before = files_in(site)
        self.succeed(FULMAR, 'secure', 'add', site, 'gateway', 'teller')
        after = files_in(site)
        kept = [path for path in before if path.startswith(('secrets/', 'builds/')) or '/etc/' in path]
        self.assertEqual([meaning_of(path, after[path]) for path in kept], [meaning_of(path, before[path]) for path in kept])
        self.assertTrue(after['generations'].startswith(before['generations']))
        described = meaning_of('site.toml', before['site.toml'])
        described['member']['1']['settings'] = {'max-sessions': 100}
        self.assertEqual(meaning_of('site.toml', after['site.toml']), described)


class FifthSite(SiteTest):
    """Sealed folders of the release 4d1ab0a0, whose authority may sign only for its own networks."""
    SAMPLE = pathlib.Path(RELEASES['4d1ab0a0'], 'site.tar.xz')
    PLACE = ['--zone', 'main']
    program, install, assert_serves = StoredSite.program, StoredSite.install, StoredSite.assert_serves

    def write_sample(self):
        """Run this by name to write the sample; see tests/golden/README.md."""
        self.top.mkdir()
        (self.top / 'written').write_text(str(int(time.time())))
        common = ['--application', self.program(1), '--gateway', 'teller', '--operator', 'ops']
        self.succeed(FULMAR, 'init', 'prod', '127.0.0.1', '--out', self.top / 'prod', *common)
        self.succeed(FULMAR, 'secure', 'add', self.top / 'prod', 'tenant', 'acme', '--application', '*')
        self.succeed(FULMAR, 'init', 'zones', *HOSTS, '--standby', '10.0.0.30', '--out', self.top / 'zones', *common)
        pack(self.top, self.SAMPLE)

    def test_it_runs_before_and_after_a_renewal(self):
        self.unpack(self.SAMPLE)
        port = udp_ports(5)
        operator = self.install('prod/ops', port)
        self.assert_serves(port, operator)
        self.succeed(FULMAR, 'secure', 'renew', self.top / 'prod')
        self.assert_serves(port, operator)

    def test_a_verb_keeps_every_setting_and_secret(self):
        self.unpack(self.SAMPLE)
        for site, zone in ((self.top / 'prod', []), (self.top / 'zones', self.PLACE)):
            before = files_in(site)
            self.succeed(FULMAR, 'secure', 'add', site, 'gateway', 'teller')
            after = files_in(site)
            kept = [path for path in before if path.endswith(('.toml', '.pem', '.login')) or '/etc/' in path]
            self.assertEqual([path for path in kept if meaning_of(path, after[path]) != meaning_of(path, before[path])], [])
            self.succeed(FULMAR, 'secure', 'add', site, 'member', '192.0.2.1', *zone)
            self.succeed(FULMAR, 'secure', 'status', site)


class SixthSite(FifthSite):
    """Sealed folders of the release 93c2c880. The members of `zones` have DPDK ports with routers."""
    SAMPLE = pathlib.Path(RELEASES['93c2c880'], 'site.tar.xz')
    PLACE = [*FifthSite.PLACE, '--ssh', '192.0.2.101']

    def write_sample(self):
        """Run this by name to write the sample; see tests/golden/README.md."""
        self.top.mkdir()
        (self.top / 'written').write_text(str(int(time.time())))
        common = ['--application', self.program(1), '--gateway', 'teller', '--operator', 'ops']
        self.succeed(FULMAR, 'init', 'prod', '127.0.0.1', '--out', self.top / 'prod', *common)
        self.succeed(FULMAR, 'init', 'zones', '10.0.0.10', '--standby', '10.0.1.10', '--out', self.top / 'zones', *common)
        for subnet in ('10.0.0', '10.0.1'):
            address = f'address = "{subnet}.10"\n'
            replace_in(self.top / 'zones/site.toml', address,
                       f'{address}ssh = "{subnet}.110"\nport = "af_xdp:eth1"\nrouter = "{subnet}.1"\n')
        self.succeed(FULMAR, 'secure', 'add', self.top / 'zones', 'tenant', 'acme', '--application', '*')
        pack(self.top, self.SAMPLE)


class SeventhSite(SixthSite):
    """The same folders of the release e29665a5, with `quick-starts`."""
    SAMPLE = pathlib.Path(RELEASES['e29665a5'], 'site.tar.xz')


if __name__ == '__main__':
    main()
