"""A leader that has lost the interface of its [ingress] address passes the lead on."""
import os
import subprocess
import sys
import time

from harness import FULMAR, await_that, main, run
from harness.cluster_rig import MEMBERS, ClusterTest

OWN_NETWORK = 'FULMAR_TEST_OWN_NETWORK'
HAND_OVER_S = 3  # twice the time after which a leader gives way


def ip(words):
    subprocess.run(['ip', *words.split()], check=True)


class LostIngress(ClusterTest):
    def setUp(self):
        if OWN_NETWORK not in os.environ:
            self.skipTest('needs a network namespace')
        super().setUp()
        ip('link set lo up')
        for member in MEMBERS:
            ip(f'link add in{member} up type veth peer name switch{member}')
            self.addCleanup(ip, f'link del in{member}')
            ip(f'link set switch{member} up')

    def start_member(self, member, **settings):
        ingress = {each: f'10.9.{each}.1:20000' for each in MEMBERS}
        self.start_node(member, idle='sleep', sequencer={'enabled': True}, ingress=ingress, **settings)

    def start_on_sockets(self, members=MEMBERS):
        for member in members:
            ip(f'addr add 10.9.{member}.1/24 dev in{member}')
            self.start_member(member)
        await_that(lambda: self.status(self.leader())['failures_bearable'] == 1, 'three sound voters', 30)
        self.await_lost()

    def await_lost(self, *members):
        def lost(status):
            return {int(each['subject']) for each in status['troubles'] if each['name'] == 'ingress_lost'}
        await_that(lambda: all(lost(status) == set(members) for status in self.all_status()), f'only {members} cut off', 30)

    def assert_serves(self, member):
        await_that(lambda: self.leader() == member, f'member {member} as the leader', 30)
        done = run([FULMAR, 'cluster', 'put', 'key', 'value', '--dir', f'{self.scratch}/driver{member}',
                    '--members', f'{member}=10.9.{member}.1:20000', '--timeout', 30], 60)
        self.assertEqual(done.returncode, 0, done.output())

    def test_the_lead_goes_to_the_member_that_clients_reach(self):
        self.start_on_sockets()
        first = self.leader()
        second, third = (member for member in MEMBERS if member != first)
        ip(f'link set in{second} down')
        ip(f'addr flush dev in{first}')
        self.await_lost(first, second)
        self.assert_serves(third)
        self.assert_refused(self.verb(third, 'transfer', first), 1, '[ingress]')

        ip(f'link set switch{third} down')
        self.await_lost(*MEMBERS)
        term = self.status(third)['term']
        time.sleep(HAND_OVER_S)  # Nothing is to happen.
        self.assertEqual(self.status(third)['term'], term)

        ip(f'addr add 10.9.{first}.1/24 dev in{first}')
        self.assert_serves(first)
        ip(f'link set in{second} up')
        ip(f'link set switch{third} up')
        self.await_lost()

    def test_the_lead_moves_after_a_break_that_the_leader_cannot_see(self):
        self.start_on_sockets()
        first = self.leader()
        ip('rule add priority 2 table local')
        self.addCleanup(ip, 'rule del priority 2')
        ip('rule del priority 0')
        self.addCleanup(ip, 'rule add priority 0 table local')
        ip(f'rule add priority 1 to 10.9.{first}.1 blackhole')
        self.addCleanup(ip, 'rule del priority 1')
        members = ','.join(f'{each}=10.9.{each}.1:20000' for each in sorted(MEMBERS, key=lambda each: each == first))
        done = run([FULMAR, 'cluster', 'put', 'key', 'value', '--dir', self.driver().dir,
                    '--members', members, '--timeout', 30], 60)
        self.assertEqual(done.returncode, 0, done.output())
        self.assertNotEqual(self.leader(), first)
        self.await_lost()

    def test_a_leader_that_ends_passes_over_a_member_without_its_ingress(self):
        self.start_on_sockets()
        first = self.leader()
        second, third = (member for member in MEMBERS if member != first)
        ip(f'addr flush dev in{second}')
        self.await_lost(second)
        self.nodes[first].stop()
        self.assertEqual(self.leader(), third)

    def test_a_port_without_a_link_counts_too(self):
        socket = f'{self.scratch}/memif'
        self.start_member(0, port=['udp', f'memif:server:{socket},ip=10.9.0.1/24'])
        clients = self.driver('--port', f'memif:client:{socket},ip=10.9.0.2/24')
        self.start_on_sockets((1, 2))
        self.verb(0, 'transfer', 0)
        await_that(lambda: self.leader() == 0, 'member 0 as the leader', 30)
        clients.stop()
        self.await_lost(0)
        await_that(lambda: self.leader() != 0, 'another leader', 30)


if __name__ == '__main__':
    enter = ['unshare', '--net', *([] if os.geteuid() == 0 else ['--map-current-user', '--keep-caps'])]
    if OWN_NETWORK not in os.environ and subprocess.run([*enter, 'true'], check=False).returncode == 0:
        os.execvpe('unshare', [*enter, sys.executable, *sys.argv], {**os.environ, OWN_NETWORK: '1'})
    main()
