"""Gateways, replicas, backups, an archive's clients and the tool behind NAT, with their default channels.
With --secure all links are sealed."""
import json
import os
import re
import shutil
import sys

from harness import FULMAR, IS_ROOT, await_that, json_lines, main, run
from harness.archive_rig import ARCHIVE, SMALL, ArchiveTest
from harness.cluster import PATIENT, Cluster
from harness.nat_network import NatSwitch
from harness.sealing import SEALING

PEER = os.environ.get('SEQUENCER_PEER', 'build/tests/system/sequencer_peer')
CONNECT_PEER = os.environ.get('CONNECT_PEER', 'build/tests/system/writers/connect_peer')


class Nat(ArchiveTest):
    def setUp(self):
        super().setUp()
        if not IS_ROOT or not shutil.which('nft'):
            self.skipTest('NAT needs root and the package nftables')
        try:
            self.network = NatSwitch()
            self.addCleanup(self.network.close)
            self.hosts = [self.network.hidden_host(), self.network.hidden_host()]
        except OSError as error:
            self.skipTest(f'this kernel has no namespaces or no NAT: {error}')
        self.login = f'{self.scratch}/login'
        with open(os.open(self.login, os.O_CREAT | os.O_WRONLY, 0o600), 'w', encoding='ascii') as file:
            file.write('operator secret\n')
        # Both hosts then have the same ports, too.
        self.drivers = [self.driver_on(host, f'{self.dir}{number}', '--receiver-port-range', '20200-20299')
                        for number, host in enumerate(self.hosts)]

    def driver_on(self, host, directory, *args):
        driver = SEALING.driver('gateway', directory, *args, netns=host.netns)
        self.addCleanup(driver.finish)
        return driver

    def members(self, count):
        self.cluster = Cluster(self.network, members=count, settings={
            **PATIENT, 'services': [], 'sequencer': {'enabled': True}, 'credentials-file': self.login,
            'admins': ['operator']})
        self.addCleanup(self.cluster.close)
        self.cluster.start_all()
        return self.cluster.leader()

    def launch(self, host, *args, env=None):
        return self.start([*args, *([] if env else ['--dir', self.drivers[host].dir]), '--members', self.cluster.ingress(),
                           '--credentials-file', self.login], env=env, netns=self.hosts[host].netns)

    def tool(self, host, *args):
        """A sealed one has a driver of its own, since a gateway's may give no commands."""
        tool = self.launch(host, FULMAR, *args, env=SEALING.environment('operator' if 'snapshot' in args else 'reader'))
        self.assertEqual(tool.wait(60), 0, tool.output())
        return tool.stdout

    def status(self, of):
        return json.loads(self.tool(1, of, 'status', '--json'))

    def gateway(self, host):
        return self.launch(host, PEER, 'ask', '--name', f'gateway{host}', '--count', 0, '--window', 1, '--gateways', 2)

    def await_answers(self, *gateways):
        def answered(gateway):
            lines = json_lines(gateway.stdout.partition('open\n')[2])
            return lines[-1]['answered'] if lines else 0
        # The first report may be of earlier answers.
        for gateway in gateways * 2:
            before = answered(gateway)
            await_that(lambda: answered(gateway) > before + 2, 'answers', 40, gateway)

    def test_everything_goes_on_under_a_new_leader(self):
        leader = self.members(3)
        self.network.route_to(self.hosts[0], leader.host)
        first = self.launch(0, PEER, 'count', '--replica', 'a')
        first.await_line('live at')
        gateways = [self.gateway(0), self.gateway(1)]
        self.await_answers(*gateways)
        self.tool(1, 'sequencer', 'snapshot', 'counter')

        leader.kill()
        self.cluster.leader(besides=leader)
        self.await_answers(*gateways)
        # No source has had to open again.
        self.assertEqual([source['epoch'] for source in self.status('sequencer')['sources']], [1, 1, 1])
        self.assertEqual(self.status('cluster')['role'], 'leader')

        # This replica downloads the snapshot, and gets the log after it by a replay.
        second = self.launch(1, PEER, 'count', '--replica', 'b')
        second.await_line('began with the snapshot')
        await_that(lambda: any(source.get('live') == 2 for source in self.status('sequencer')['sources']), 'two live replicas')
        self.assertEqual(first.stop(), 0, first.output())
        self.await_answers(*gateways)
        for process in [*gateways, second]:
            self.assertEqual(process.stop(), 0, process.output())

        backup = f'{self.scratch}/backup'
        self.tool(0, 'backup', 'run', backup, '--once')
        self.assertIn('counter', run([FULMAR, 'backup', 'list', backup, '--snapshots']).stdout)

    def test_a_container_on_the_host_of_a_member(self):
        near = self.members(3)
        self.hosts[1] = self.network.hidden_host(on=near.host)
        self.drivers[1] = self.driver_on(self.hosts[1], self.dir)
        self.launch(0, PEER, 'count', '--replica', 'a').await_line('live at')
        gateway = self.gateway(1)
        self.await_answers(gateway)

        near.kill()
        self.cluster.leader(besides=near)
        self.await_answers(gateway)
        self.cluster.start(near)
        self.cluster.await_caught_up(near)
        # The near member answers directly, and the leader only by a call.
        self.assertEqual(self.status('cluster')['role'], 'leader')
        self.assertEqual([source['epoch'] for source in self.status('sequencer')['sources']], [1, 1])
        self.tool(1, 'sequencer', 'snapshot', 'counter')
        self.assertEqual(gateway.stop(), 0, gateway.output())

    def test_an_archive_answers_and_replays(self):
        server = self.network.host()
        endpoint = f'{server.address}:8010'
        channel = f'aeron:udp?endpoint={endpoint}'
        self.start([ARCHIVE, '--dir', self.dir, '--archive-dir', f'{self.scratch}/archive', '--control-channel', channel, *SMALL],
                   env=SEALING.environment('member'), netns=server.netns).await_line('ready in')
        count = 10_000  # several windows
        recording = self.recorded(1001, count)
        for host, driver, mode in zip(self.hosts, self.drivers, ('archive', 'archive-waiting')):
            replay = run([FULMAR, 'archive', 'replay', recording, '--archive', channel, '--dir', driver.dir],
                         netns=host.netns)
            self.assertEqual((replay.returncode, len(replay.stdout.split())), (0, count), replay.stderr)
            peer = run([CONNECT_PEER, driver.dir, mode, endpoint, 20], 60, netns=host.netns)
            self.assertEqual((peer.returncode, peer.stdout), (0, '1\n2\n'), peer.output())

    def session_positions(self):
        images = re.findall(r'in stream 102 session (\S+).*\n(.*"sub-pos".*)', self.drivers[0].fulmar('streams').stdout)
        return {session: json.loads(counters)['rcv-pos'] for session, counters in images}

    def survive(self, change):
        self.members(1)
        self.launch(0, PEER, 'count', '--replica', 'a').await_line('live at')
        gateway = self.gateway(0)
        self.await_answers(gateway)
        change(self.hosts[0])
        self.await_answers(gateway)
        # Answers come by the feed, so they do not show that the two sessions still hear the leader.
        before = self.session_positions()
        await_that(lambda: sum(at > before.get(id_, at) for id_, at in self.session_positions().items()) == 2, 'replies')
        self.tool(1, 'sequencer', 'snapshot', 'counter')
        self.assertEqual(gateway.stop(), 0, gateway.output())

    def test_the_router_forgets_its_mappings(self):
        self.survive(self.network.forget_mappings)

    def test_the_host_gets_another_address(self):
        self.survive(lambda host: self.network.renumber(host, 3))


if __name__ == '__main__':
    if '--secure' in sys.argv:
        sys.argv.remove('--secure')
        SEALING.begin()
    main()
    if SEALING.is_on:
        print(json.dumps(SEALING.proof()))
