"""Sessions last while the members go from round to round, whether they were opened in the clear or sealed."""
import json

from roles_rig import RawClient, RolesTest, main


class Rounds(RolesTest):
    def restart(self, member, mode):
        member.process.stop()
        self.cluster.start(member, **self.links_of(member, mode))
        self.cluster.leader()

    def test_sessions_of_earlier_rounds(self):
        member = self.members(1, mode=None)
        accepting = self.sealed_driver('early.gateway', '--secure', 'accept')
        self.replica(accepting)
        gateways = [self.gateway(accepting, 'early')]
        self.await_answers(*gateways)

        self.restart(member, 'accept')
        sending = self.sealed_driver('late.gateway', '--secure', 'send')
        gateways.append(self.gateway(sending, 'late'))
        self.await_answers(*gateways)
        sealed = RawClient(self, sending.dir, member)
        sealed.open_session()

        self.restart(member, 'send')
        self.await_answers(*gateways)
        sealed.next_of(6)
        sources = json.loads(self.tool(accepting, 'sequencer', 'status', '--json'))['sources']
        self.assertEqual([source['epoch'] for source in sources], [1, 1, 1], 'no source has had to open again')

        # A plain member finds a name in the log's response channel.
        self.restart(member, None)
        sealed.next_of(6)
        self.await_answers(gateways[0])
        self.assertNotIn('peer=', member.process.output())


if __name__ == '__main__':
    main()
