"""Replicas wait for what comes late or is slow, end when their driver does, and say which of the two it is."""
import os
import signal

from harness import IS_ROOT, SLOW, await_that, json_lines, main, udp_ports
from harness.network import Loopback, Switch  # the rig has put the labs on the path
from readers_rig import ReadersTest


class OutsideIngress(Loopback):
    """Clients reach a member at another address and port than members do."""

    def __init__(self):
        self.address = f'127.0.0.2:{udp_ports(5)}'

    def ingress(self, member):
        return self.address

    def settings(self, member, members):
        return {**super().settings(member, members), 'ingress': {str(member.id): self.address}}


class Waiting(ReadersTest):
    def test_a_replica_waits_for_its_driver_and_for_the_cluster(self):
        self.plan()
        replica = self.peer('replica', '--replica', 'early')
        impatient = self.peer('replica', '--replica', 'impatient')
        self.await_error(replica, 'waiting: no media driver in')
        self.assertEqual(impatient.stop(), 0, impatient.output())
        self.driver()
        bounded = self.peer('replica', '--connect-timeout', 1, '--json')
        gateway = self.peer('ask', '--timeout', 500)
        self.await_error(replica, 'waiting for the cluster')
        self.assertEqual((bounded.wait(), json_lines(bounded.stdout)[-1]['end_reason']), (1, 'TIMED_OUT'), bounded.output())
        self.assertEqual((gateway.wait(), gateway.stdout), (1, 'open: TIMED_OUT\n'), gateway.output())
        self.run_members()
        replica.await_line('live at index', 60)
        self.assertEqual(self.ask('reply 3'), ['3 bytes'])

    def test_a_snapshot_may_take_longer_to_load_than_the_cluster_to_answer(self):
        self.members()
        snapshots = ('--snapshots', os.path.join(self.scratch, 'snapshots'))
        self.assertEqual(self.replica('a', *snapshots).stop(), 0)
        timeout = round(4 * SLOW)
        self.replica('a', *snapshots, '--connect-timeout', timeout, env={'LOAD_MS': str(timeout * 1000 + 200)})

    def test_a_replica_goes_on_after_a_handler_that_outlasts_its_session(self):
        self.members(**{'session-timeout': '2s'})
        replica = self.replica('a')
        self.assertEqual(self.ask('sleep 3000', 'reply 3'), ['10', '3 bytes'])
        self.assertIn('ended the session', replica.stderr)
        self.assertEqual(replica.stop(), 0, replica.output())

    def test_a_standby_is_not_live_without_its_driver_and_ends(self):
        self.members()
        standby = self.peer('replica', '--replica', 'standby', '--standby', '--json')

        def reports():
            """The application prints a line of its own among them."""
            return json_lines(standby.stdout.replace('caught up\n', ''))

        def await_live(is_live):
            await_that(lambda: reports() and reports()[-1]['live'] == is_live, f'live is {is_live}', 30, standby)
        await_live(True)
        self.clients.child.send_signal(signal.SIGSTOP)
        await_live(False)
        self.clients.child.send_signal(signal.SIGCONT)
        await_live(True)
        self.clients.stop()
        self.assertEqual(standby.wait(), 1, standby.output())
        last = reports()[-1]
        self.assertEqual((last['live'], last['end_reason']), (False, 'DRIVER_GONE'))
        self.assertIn('the media driver has shut down', standby.stderr)

    def test_a_gateway_tells_fenced_from_a_name_that_is_taken(self):
        self.members()
        first = self.peer('ask', '--say', 'nobody answers')
        first.await_line('open: NONE', 60)
        self.ask()
        self.assertEqual((first.wait(), first.stdout), (0, 'open: NONE\nend: FENCED\n'))
        self.replica('a')
        clash = self.peer('ask', '--name', 'obedient')
        self.assertEqual((clash.wait(), clash.stdout), (1, 'open: NAME_TAKEN\n'), clash.output())

    def test_a_replica_gets_live_where_clients_have_an_address_of_their_own(self):
        self.members(network=OutsideIngress())
        self.replica('a')
        self.assertEqual(self.ask('reply 3'), ['3 bytes'])

    def test_programs_on_another_machine_need_no_channel(self):
        if not IS_ROOT:
            self.skipTest('network namespaces need root')
        try:
            network = Switch()
        except OSError as error:
            self.skipTest(f'this machine makes no network namespaces: {error}')
        self.addCleanup(network.close)
        self.plan(network=network)
        self.run_members()
        elsewhere = network.host().netns
        self.driver(netns=elsewhere)
        self.replica('a', netns=elsewhere)
        self.assertEqual(self.ask('reply 3', netns=elsewhere), ['3 bytes'])


if __name__ == '__main__':
    main()
