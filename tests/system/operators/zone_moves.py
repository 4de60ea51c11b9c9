"""`fulmar cluster move` gives the votes to another zone and back, or refuses and changes nothing."""
import json

from harness import FULMAR, await_that, main, run
from harness.cluster import Cluster
from harness.network import Loopback
from harness.sequencer_rig import SequencerTest

EAST, WEST = [0, 1, 2], [3, 4, 5]


class ZoneMoves(SequencerTest):
    def start_zones(self):
        self.cluster = Cluster(Loopback(), settings={
            'log-term-length': '256k', 'segment-length': '256k', 'remote-commands': True, 'admins': ['operator'],
            'credentials-file': self.login('operator')})
        self.addCleanup(self.cluster.close)
        self.cluster.start_all(zone='east')
        self.cluster.leader()
        for number in WEST:
            member = self.cluster.new_member(number)
            self.cluster.start(member, zone='west')
            self.assert_done(self.as_admin('add', number, member.address, '--timeout', 30))

    def as_admin(self, *args):
        return run([FULMAR, 'cluster', *args, '--members', self.cluster.ingress(), '--credentials-file', self.login('operator')],
                   180, env={'FULMAR_DIR': self.clients.dir})

    def on_leader(self, *args):
        return run([FULMAR, 'cluster', *args, '--dir', self.cluster.leader().driver_dir], 180)

    def voters(self):
        return sorted(member['id'] for member in self.cluster.leader().status()['members'] if member['voter'])

    def move(self, give, zone, voters):
        """Returns the steps."""
        answer = give('move', '--to', zone, '--json')
        self.assert_done(answer)
        self.assertEqual(self.voters(), voters)
        self.assertIn(self.cluster.leader().id, voters)
        return [(step['step'], step['member']) for step in json.loads(answer.stdout)['steps']]

    def test_there_and_back(self):
        self.start_zones()
        self.assert_refused(self.as_admin('move', '--to', 'north'), 1, "'east', 'west'", 'nothing was changed')

        steps = self.move(self.as_admin, 'west', WEST)
        self.assertEqual({step for step in steps if step[0] != 'transfer'},
                         {('promote', number) for number in WEST} | {('demote', number) for number in EAST})
        self.assertEqual(self.move(self.as_admin, 'west', WEST), [])

        # A move that has begun is undone by naming the zone that it was to leave.
        self.assert_done(self.as_admin('promote', 0, '--timeout', 30))
        self.assertIn(('demote', 0), self.move(self.as_admin, 'west', WEST))

        # The tool goes on when its member has lost the lead, and a dead voter does not stop it.
        dead = next(self.cluster.members[number] for number in WEST if number != self.cluster.leader().id)
        dead.kill()
        await_that(lambda: self.cluster.leader().status()['failures_bearable'] == 0, 'the news of the dead voter', 30)
        self.move(self.on_leader, 'east', EAST)

        refused = self.as_admin('move', '--to', 'west')
        self.assert_refused(refused, 1, f'member {dead.id}', 'does not answer', 'nothing was changed')
        self.assertEqual(self.voters(), EAST)

    def test_the_status_names_a_learner_that_the_serving_zone_needs_as_a_voter(self):
        def advice():
            verdict = json.loads(run([FULMAR, 'status', '--json', '--dir', self.cluster.leader().driver_dir]).stdout)['verdict']
            return {each['name']: each['text'] for each in [verdict['cause'], *verdict['others']] if each}.get(
                'learner_in_serving_zone')

        self.start_zones()
        self.assertIsNone(advice())
        # A member that was off during a takeover returns in this way.
        learner = next(number for number in EAST if number != self.cluster.leader().id)
        self.assert_done(self.as_admin('demote', learner, '--timeout', 30))
        self.assertIn(f'cluster promote {learner}', await_that(advice, 'the status names the learner', 15))
        self.assert_done(self.as_admin('promote', learner, '--timeout', 30))
        await_that(lambda: not advice(), 'the trouble ends', 15)

    def test_a_move_fails_if_an_application_has_no_writer(self):
        self.members(zone='east', idle='sleep')
        self.peer('count', '--replica', 'a').await_line('live at index', 30)
        await_that(lambda: (self.source('counter') or {}).get('live') == 1, 'a live writer', 30)
        self.assert_done(self.on_leader('move', '--to', 'east'))

        self.assert_done(run([FULMAR, 'sequencer', 'halt', 'counter', '--dir', self.leader.driver_dir, '--timeout', 30], 60))
        answer = self.on_leader('move', '--to', 'east', '--json')
        ending = json.loads(answer.stdout)
        self.assertEqual((answer.returncode, ending['pass'], ending['finished']), (1, False, True), answer.output())
        for words in ("zone 'east' has the votes and the lead, but", "'counter' is halted", 'sequencer continue counter'):
            self.assertIn(words, ending['outcome'])


if __name__ == '__main__':
    main()
