"""A sealed sequencer whose members, replicas and gateway are all on DPDK ports. Its files are those of `fulmar init`, with the
changes that the guide's page on the bank without the kernel names."""
import json
import os
import pathlib
import re
import subprocess

from harness import FULMAR, await_that, limit, run
from harness.bypass_rig import BANK, CPUS, LOAD, NODE, assert_one_thread_on

HOSTS = range(3)
GATEWAY = 3


class BypassSite:
    def __init__(self, start, folder, network, devices, requests, is_emulated=False):
        """start(machine, *words, **options) runs a program. devices: of the three hosts, and of the gateway's machine."""
        self.start, self.folder, self.network, self.devices = start, pathlib.Path(folder), network, devices
        self.requests = requests
        # Parties that back off would take all of an emulated processor.
        self.members_idle, self.replicas_idle = ('sleep', 'wake') if is_emulated else ('backoff', 'backoff')
        self.members, self.replicas, self.load = [], [], None
        made = run(['env', '-C', folder, os.path.abspath(FULMAR), 'init', 'prod',
                    *(f'{network}.{10 + host}' for host in HOSTS),
                    '--application', os.path.abspath(BANK), '--gateway', 'teller'])
        assert made.returncode == 0, made.output()

    def placement(self, machine):
        return f'port = "{self.devices[machine]},ip={self.network}.{10 + machine}/24"\ncpu = {self.cpu_of(machine)}\n'

    @staticmethod
    def cpu_of(machine):
        return CPUS[machine % len(CPUS)]

    def driver_of(self, host):
        return f'/dev/shm/{self.folder.name}-{host}'

    def edited(self, path, host, first_lines=''):
        """The machines share one file system here, so each has its own paths. The page needs a kernel's address, and has none."""
        file = self.folder / 'prod' / path
        text = re.sub('^http = .*\n', '', file.read_text(), flags=re.M)
        text = text.replace('/etc/fulmar', f'{self.folder}/prod/host{host}/etc').replace('"log"', f'"{self.folder}/log{host}"')
        file.write_text(first_lines + text.replace('/dev/shm/fulmar-node-prod', self.driver_of(host)))
        return file

    def elect(self):
        for host in HOSTS:
            settings = self.edited(f'host{host}/etc/fulmar-node-prod.toml', host,
                                   f'{self.placement(host)}idle = "{self.members_idle}"\n')
            self.members.append(self.start(host, NODE, '--config', settings, '--election-timeout', f'{limit(500):.0f}ms',
                                           '--session-timeout', f'{limit(10):.0f}s', '--log-term-length', '1m',
                                           '--segment-length', '1m'))
        await_that(self.leader, 'a leader', 30)

    def serve(self):
        for host in HOSTS:
            file = self.edited(f'host{host}/etc/prod/bank.toml', host, f'cpu = {self.cpu_of(host + 1)}\n')
            self.replicas.append(self.start(host, BANK, '--cluster', file, '--replica', f'host{host}',
                                            '--idle', self.replicas_idle))
            self.replicas[-1].await_line('live', 20)
        file = self.edited('teller/etc/prod/teller.toml', GATEWAY, self.placement(GATEWAY) + 'secure-dir = "teller.secure"\n')
        self.load = self.start(GATEWAY, LOAD, '--cluster', file, '--fulmar-idle', 'backoff', 'alice', self.requests,
                               stdin=subprocess.PIPE)
        self.allow(self.requests // 3, self.requests // 3)

    def allow(self, made, ended):
        self.load.send(f'{made}\n')
        self.load.await_line(f'ended {ended}\n', 60)

    def leader(self):
        for member in self.members:
            assert member.poll() is None or member.child.signals, member.output()
        terms = {int(term): member for member in self.members if member.poll() is None
                 for term in re.findall(r'^leads in term (\d+)', member.stdout, re.M)}
        return terms[max(terms)] if terms else None

    def parties(self):
        directory = self.driver_of(self.members.index(self.leader()))
        return json.loads(run([FULMAR, 'status', '--dir', directory, '--json', '--timeout', limit(10)]).stdout)['parties']

    def placed(self):
        if len(CPUS) > 1:
            for host in HOSTS:
                assert_one_thread_on(self.members[host], self.cpu_of(host))
                assert_one_thread_on(self.replicas[host], self.cpu_of(host + 1))
            assert_one_thread_on(self.load, self.cpu_of(GATEWAY))
        parties = await_that(lambda: len(found := self.parties()) == 7 and found, 'all parties are in the status')
        bypasses = not self.devices[0].startswith('af_packet')
        for party in parties:
            assert party['dpdk'] and party['bypasses_kernel'] == bypasses and party['cpu'] is not None, parties

    def failover(self):
        """The leader dies with requests in flight, and its replica with it."""
        self.allow(2 * self.requests // 3, self.requests // 3 + 1000)
        self.leader().kill()
        self.load.await_line(f'ended {2 * self.requests // 3}\n', 60)
        await_that(lambda: any(party['kind'] == 'gateway' for party in self.parties()), 'the new leader knows the gateway')

    def finish(self):
        self.load.child.stdin.close()
        assert self.load.wait(60) == 0 and f'made {self.requests}, wrong 0, open 0' in self.load.stdout, self.load.output()


def kernel_udp(snmp):
    """Takes the text of /proc/net/snmp, and returns how many datagrams that kernel has sent, delivered or refused."""
    names, values = (line.split()[1:] for line in snmp.splitlines() if line.startswith('Udp:'))
    return sum(int(value) for name, value in zip(names, values) if name in ('InDatagrams', 'NoPorts', 'OutDatagrams'))
