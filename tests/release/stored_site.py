"""The folders that `fulmar init` of the release 725b6284 wrote, changed and run by today's programs.

All programs have the clock of the day after that, so the certificates never expire."""
import json
import os
import pathlib
import shutil
import time
import unittest.mock

from samples import pack
from surface import NODE, RELEASES

from harness import FULMAR, SystemTest, main, run, udp_ports

PEER = os.environ['SEQUENCER_PEER']
SAMPLE = pathlib.Path(RELEASES['725b6284'], 'site.tar.xz')
DAY = 24 * 3600


class SiteTest(SystemTest):
    def setUp(self):
        super().setUp()
        self.top = pathlib.Path(self.scratch, 'site')

    def unpack(self):
        shutil.unpack_archive(SAMPLE, self.top)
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

    def deploy(self, site):
        """It reaches no machine, but the folder notes that it has."""
        self.succeed(self.top / site / 'deploy', env={'SSH': 'echo', 'PATH': f'{os.path.dirname(FULMAR)}:{os.environ["PATH"]}'})

    def write_sample(self):
        """Run this by name to write the sample; see tests/golden/README.md."""
        self.top.mkdir()
        (self.top / 'written').write_text(str(int(time.time())))
        common = ['--application', self.program(1), '--gateway', 'teller']
        self.succeed(FULMAR, 'init', 'prod', '127.0.0.1', '--out', self.top / 'prod', *common, '--operator', 'ops',
                     '--reader', 'audit')
        self.succeed(FULMAR, 'init', 'plain', '10.0.0.10', '10.0.0.11', '10.0.0.12', '--out', self.top / 'plain', *common,
                     '--plain')
        self.deploy('plain')
        self.succeed(FULMAR, 'site', 'rotate-key', self.top / 'plain')
        pack(self.top, SAMPLE)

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
        self.deploy('prod')
        drivers = json.loads(self.succeed(FULMAR, 'secure', 'status', site, '--json'))['drivers']
        self.assertEqual({each['name'].split('.')[0]: each['fault'] for each in drivers},
                         dict.fromkeys(['admin', 'backup', 'desk', 'host0', 'ops', 'teller']))
        self.assert_serves(port, operator)

    def test_a_plain_site_finishes_its_change_of_keys(self):
        def keys():
            return [line.split()[0] for line in (self.top / 'plain/host1/etc/plain/members.key').read_text().splitlines()]
        self.unpack()
        _, new = keys()
        for _ in range(2):
            self.deploy('plain')
            self.succeed(FULMAR, 'site', 'rotate-key', self.top / 'plain')
        self.assertEqual(keys(), [new])
        self.succeed(NODE, '--config', self.install('plain/host1') / 'etc/fulmar-node-plain.toml', '--print-config')


if __name__ == '__main__':
    main()
