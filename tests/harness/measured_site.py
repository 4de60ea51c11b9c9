"""The members of a folder of `fulmar init`, and `fulmar-perf sequencer --cluster` against them."""
import json
import os
import pathlib
import re
import signal

from harness import FULMAR, PERF, await_that, limit, run

BANK = os.path.join(os.environ.get('FULMAR_EXAMPLES', 'build/apps/examples'), 'bank')
NODE = os.environ.get('FULMAR_NODE', 'build/apps/fulmar-node/fulmar-node')


class MeasuredSite:
    def __init__(self, top, addresses, start, *options):
        """start(host, *words) runs a program on a member's machine."""
        self.start = start
        self.top = pathlib.Path(top)
        self.folder = self.top / 'prod'
        self.gateways_file = self.folder / 'fulmar-perf/etc/prod/fulmar-perf.toml'
        self.tool('init', '--out', self.folder, 'prod', *addresses, '--application', os.path.abspath(BANK), *options)
        self.hosts = range(len(addresses))
        self.deploy()
        self.members = [start(host, NODE, '--config', self.top / f'member{host}.toml', '--durability', 'memory',
                              '--election-timeout', f'{limit(1000):.0f}ms', '--log-term-length', '4m') for host in self.hosts]
        await_that(lambda: any('leads in term' in member.stdout for member in self.members), 'a leader', 30, self.members[0])

    @staticmethod
    def tool(*words):
        done = run([FULMAR, *words])
        assert done.returncode == 0, done.output()
        return done.stdout

    def deploy(self):
        """The machines share one file system here, so each member gets its own paths."""
        for host in self.hosts:
            text = (self.folder / f'host{host}/etc/fulmar-node-prod.toml').read_text()
            text = re.sub('^http = .*\n', '', text, flags=re.M).replace('/etc/fulmar', f'{self.folder}/host{host}/etc')
            text = text.replace('"log"', f'"{self.top}/log{host}"').replace('/dev/shm/fulmar-node-prod', self.driver_of(host))
            (self.top / f'member{host}.toml').write_text(text)

    def driver_of(self, host):
        return f'{self.top}/driver{host}'

    def admit(self):
        self.tool('site', 'gateway', self.folder, 'fulmar-perf', '--application')
        self.deploy()
        for member in self.members:
            member.await_line('ready')
            member.child.send_signal(signal.SIGHUP)
            member.await_line('reloaded')

    def command(self, *words, cluster=None):
        report = [] if 'application' in words else ['--out', self.top / 'report']
        path = f'PATH={os.path.abspath(os.path.dirname(FULMAR))}:{os.environ["PATH"]}'
        return ['env', path, PERF, 'sequencer', '--cluster', cluster or self.folder, '--warmup', 200, *report, *words]

    def results(self):
        return json.loads((self.top / 'report/results.json').read_text())

    def status(self):
        asking = self.start(0, FULMAR, 'sequencer', 'status', '--json', '--cluster', self.folder)
        assert asking.wait() == 0, asking.output()
        return json.loads(asking.stdout)

    def names(self):
        """All that the cluster knows, and has not retired."""
        status = self.status()
        return {each['name'] for each in (*status['sources'], *status['retention']['applications'])}
