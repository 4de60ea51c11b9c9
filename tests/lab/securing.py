#!/usr/bin/env python3
"""A plain sequencer under load is secured in three rolling rounds. Then it gets new certificates and a new authority, denies a
gateway, and changes its keys a hundred times. No message is lost or doubled, and only restarts may cause elections."""
import contextlib
import json
import os
import tempfile
import time

import lab
from harness import FULMAR, Driver, Process, await_that, json_lines, run
from harness.certificates import ROLES, Authority, replace
from harness.cluster import PATIENT, TERM, Cluster
from harness.network import Loopback
from harness.sealing import EXPIRY, HANDSHAKES, LINKS_UP, PLAIN_PACKETS, Links

PEER = os.environ.get('SEQUENCER_PEER', 'build/tests/system/sequencer_peer')
SETTINGS = {'services': [], 'sequencer': {'enabled': True}, 'idle': 'sleep', 'log-term-length': '1m', 'segment-length': '1m',
            **PATIENT}
IN_FLIGHT = 8
KEY_LIFETIME = '200ms'
CUT_OFF_MAX_S = 2
# A link whose keys are from a removed authority ends after this time (LinkTable::kRenewalPatience).
RENEWAL_PATIENCE_S = 30


class ClientHost:
    """A driver with a gateway that always asks, and perhaps with a replica."""

    def __init__(self, cluster, name, has_replica=True):
        self.cluster, self.name, self.has_replica = cluster, name, has_replica
        self.driver_dir = f'{cluster.driver_dirs}/{name}'
        self.environment = {}
        self.processes = []
        self.runs = 0
        self.answered = 0  # to the gateways that have ended

    def launch(self, *args):
        self.processes.append(Process([PEER, *args, '--dir', self.driver_dir, '--members', self.cluster.ingress()]))
        return self.processes[-1]

    def start(self, *gateway_flags):
        self.runs += 1
        self.processes.append(Driver(self.driver_dir, '--term-buffer-sparse-file', 'true', env=self.environment))
        if self.has_replica:
            self.launch('count', '--replica', self.name).await_line('live at index', 60)
        self.gateway = self.launch('ask', '--name', f'{self.name}-{self.runs}', '--count', 0, '--window', IN_FLIGHT,
                                   '--gateways', 2, *gateway_flags)
        self.await_answers()

    def progress(self):
        last = self.gateway.stdout[:-1].rpartition('\n')[2]
        return json.loads(last) if last.startswith('{') else {'answered': 0}

    def await_answers(self):
        for _ in range(2):  # The first report may be of earlier answers.
            wanted = self.progress()['answered'] + 2 * IN_FLIGHT
            await_that(lambda: self.progress()['answered'] > wanted, f'answers to {self.name}', 30, self.gateway)

    def stop_gateway(self):
        """It ends when each of its messages is in the order once, and has one answer."""
        assert self.gateway.stop(30) == 0, self.gateway.output()[-1500:]
        found = self.progress()
        assert found['sent'] == found['sequenced'] == found['answered'] and not found['wrong'], f'{self.name}: {found}'
        self.answered += found['answered']

    def restart(self):
        self.stop_gateway()
        while self.processes:
            assert self.processes[-1].stop(30) == 0, self.processes[-1].output()[-1500:]
            self.processes.pop()
        self.start()

    def close(self):
        for process in reversed(self.processes):
            process.finish()


class Deployment:
    def __init__(self, stack, out):
        self.dir = stack.enter_context(tempfile.TemporaryDirectory(prefix='fulmar-securing-'))
        self.cluster = stack.enter_context(Cluster(Loopback(), out, settings=SETTINGS))
        self.hosts = [stack.enter_context(contextlib.closing(ClientHost(self.cluster, name))) for name in ('east', 'west')]
        self.guest = stack.enter_context(contextlib.closing(ClientHost(self.cluster, 'guest', has_replica=False)))
        self.names = {**{member: f'm{member.id}.member.test' for member in self.cluster.members},
                      **{host: f'{host.name}.gateway.test' for host in self.hosts}}
        self.authority = Authority(self.dir, 'first')
        self.days = 100  # Each renewal adds one, so that a driver's counter shows when it has read its files.
        for name in self.names.values():
            self.write_folder(name)
        self.cluster.start_all()
        self.cluster.leader()
        for host in self.hosts:
            host.start()

    def write_folder(self, name, authorities=()):
        return str(self.authority.write_folder(f'{self.dir}/{name}', name, self.days, authorities=authorities))

    def links(self):
        return [Links(each.driver_dir) for each in self.names]

    def await_answers(self):
        for host in self.hosts:
            host.await_answers()

    def keep_working(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.await_answers()

    def term(self):
        return max(member.counter(TERM) for member in self.cluster.members)

    @contextlib.contextmanager
    def without_election(self, what):
        term = self.term()
        yield
        self.await_answers()
        assert self.term() == term, f'{what} has caused {self.term() - term} elections'

    def roll(self, mode, **variables):
        """Restarts one driver after the other, while the others work."""
        for each, name in self.names.items():
            each.environment = {'FULMAR_SECURE_DIR': f'{self.dir}/{name}', 'FULMAR_SECURE': mode, **variables}
        for member in self.cluster.members:
            assert member.process.stop(30) == 0, member.output()
            self.cluster.start(member)
            self.cluster.await_caught_up(member)
            self.await_answers()
            await_that(lambda: member.status()['ready'], f'member {member.id} to be ready', 30, member.process)
        for host in self.hosts:
            host.restart()
        assert {links.mode for links in self.links()} == {mode}

    def renew(self, authorities):
        """Gives each driver a new key and certificate, and waits until it has read them and made a handshake."""
        self.days += 1
        drivers = [(links, links[EXPIRY], links[HANDSHAKES]) for links in self.links()]
        for name in self.names.values():
            self.write_folder(name, authorities)
        for links, expiry, handshakes in drivers:
            await_that(lambda: links[EXPIRY] > expiry and links[HANDSHAKES] > handshakes, f'the new certificate of {links.name}')

    def change_authority(self):
        """All trust both authorities, then show the new one's certificates, and then trust only that one."""
        both = [self.authority, Authority(self.dir, 'second')]
        self.renew(both)
        self.authority = both[1]
        self.renew(both)
        self.renew(both[1:])
        return both[0]

    def check_refused(self, former):
        """A certificate of the former authority is of no use any more."""
        folder = former.write_folder(f'{self.dir}/late', 'late.reader.test', authorities=[former, self.authority])
        with Process([FULMAR, 'sequencer', 'status', '--members', self.cluster.ingress()],
                     env={'FULMAR_SECURE_DIR': str(folder), 'FULMAR_DIR': f'{self.dir}/no-driver'}) as late:
            await_that(lambda: any('foreign' in links.refusals() for links in self.links()), 'the refusal of its certificate')
            late.finish()

    def deny_guest(self):
        """Returns the seconds from the denial to the last message that the gateway has read, by the leader's timestamps."""
        name, told = 'guest.gateway.test', f'{self.dir}/guest.told'
        self.guest.environment = {'FULMAR_SECURE_DIR': self.write_folder(name)}
        self.guest.start('--told', told)
        denied_at = time.time()
        for member in self.cluster.members:
            replace(self.authority.folder.parent / self.names[member] / 'roles', f'{ROLES}deny {name}\n'.encode())
        self.keep_working(CUT_OFF_MAX_S)
        written = self.source('guest-1')['sequence']
        self.keep_working(1)
        assert self.source('guest-1')['sequence'] == written, 'the denied gateway still writes'
        self.guest.gateway.kill()
        self.guest.close()
        self.guest.answered = written
        with open(told, encoding='ascii') as file:
            return int(file.readlines()[-1].split()[1]) / 1e9 - denied_at

    def source(self, name):
        status = run([FULMAR, 'sequencer', 'status', '--json', '--dir', self.cluster.leader().driver_dir])
        return next(source for source in json_lines(status.stdout)[-1]['sources'] if source['name'] == name)

    def await_new_keys(self, changes):
        """Waits until the leader has made so many handshakes for each other driver, and each of those at least so many.
        Returns the leader's. Other links may be idle, and then get no new keys."""
        leader = self.cluster.leader()
        drivers = {each: (links, links[HANDSHAKES]) for each, links in zip(self.names, self.links())}

        def made(each):
            links, before = drivers[each]
            return links[HANDSHAKES] - before

        def has_all():
            self.await_answers()
            return made(leader) >= changes * (len(drivers) - 1) and min(map(made, drivers)) >= changes
        await_that(has_all, f'{changes} changes of keys', 30 + 2 * changes)
        return made(leader)

    def count_messages(self):
        """Ends the load. The application's count must be the sum of what all gateways have put into the order."""
        for host in self.hosts:
            host.stop_gateway()
        last = self.hosts[0].launch('ask', '--name', 'last', '--count', 1)
        assert last.wait(30) == 0, last.output()
        counted = json.loads(last.stdout.splitlines()[-1])['count'] - 1
        answered = sum(host.answered for host in (*self.hosts, self.guest))
        assert counted == answered, f'the application has counted {counted} messages, and the gateways {answered}'
        return counted


def play(run_):
    changes = 10 if run_.options.short else 100
    with contextlib.ExitStack() as stack:
        deployment = Deployment(stack, run_.out)
        for mode in ('accept', 'send', 'require'):
            run_.say(f'secure = {mode}')
            deployment.roll(mode)
        assert all(links[LINKS_UP] and not links[PLAIN_PACKETS] for links in deployment.links()), 'a driver is not sealed'
        run_.say('new certificates, and then a new authority')
        with deployment.without_election('the change of certificates and authority'):
            deployment.check_refused(deployment.change_authority())
            deployment.keep_working(0 if run_.options.short else RENEWAL_PATIENCE_S + 1)
        run_.say('a gateway is denied')
        with deployment.without_election('the denial'):
            cut_off_s = deployment.deny_guest()
        assert cut_off_s <= CUT_OFF_MAX_S, f'the denied gateway has read on for {cut_off_s:.2f} s'
        # Short-lived keys come last, since their handshakes would hide whether changed files have an effect of their own.
        run_.say(f'{changes} changes of keys')
        deployment.roll('require', FULMAR_SECURE_KEY_LIFETIME=KEY_LIFETIME)
        with deployment.without_election('the change of keys'):
            handshakes = deployment.await_new_keys(changes)
        messages = deployment.count_messages()
    return {'test': 'securing', 'pass': True, 'messages': messages, 'changes_of_keys': changes, 'leader_handshakes': handshakes,
            'cut_off_s': round(cut_off_s, 2), 'seconds': round(time.monotonic() - run_.begin)}


if __name__ == '__main__':
    arguments = lab.parser(__doc__, has_secure=False)
    arguments.add_argument('--short', action='store_true', help="ten changes of keys, and no wait for the old authority's end")
    lab.main(arguments, play)
