"""A gateway, a replica and the tool work behind NAT over sealed links, also under a new leader."""
import json
import shutil

from harness import IS_ROOT
from harness.nat_network import NatSwitch
from roles_rig import RolesTest, main


class ThroughNat(RolesTest):
    def test_a_gateway_goes_on_under_a_new_leader(self):
        if not IS_ROOT or not shutil.which('nft'):
            self.skipTest('NAT needs root and the package nftables')
        try:
            network = NatSwitch()
            self.addCleanup(network.close)
            hidden = {'netns': network.hidden_host().netns}
        except OSError as error:
            self.skipTest(f'this kernel has no namespaces or no NAT: {error}')
        driver = self.sealed_driver('hidden.gateway', **hidden)
        leader = self.members(3, network)
        self.replica(driver, **hidden)
        gateway = self.gateway(driver, **hidden)
        self.await_answers(gateway)
        leader.kill()
        self.cluster.leader(besides=leader)
        self.await_answers(gateway)
        # This replica gets the log by a replay.
        self.replica(driver, 'b', **hidden)
        sources = json.loads(self.tool(driver, 'sequencer', 'status', '--json', **hidden))['sources']
        self.assertEqual([source['epoch'] for source in sources], [1, 1], 'no source has had to open again')


if __name__ == '__main__':
    main()
