"""The leader of a sequencer tells waiting from death, keeps the log for its applications, and shows both."""
import json
import os

from harness import FULMAR, await_that, main, netns_pair, run
from harness.driver_files import Cnc
from harness.sequencer_rig import Cluster, Loopback, SequencerTest

COUNTER_CLIENT, COUNTER_SERVICE = os.environ['COUNTER_CLIENT'], os.environ['TODAY_SERVICE']
# From lib/sequencer/leader/status/counters.h.
INPUTS, INPUTS_STOPPED_MS, REPLICAS_LIVE, STANDBYS, VERSION_HIGHEST, LOG_CLAIM, GATEWAY = 7261, 7262, 7272, 7274, 7276, 7278, 7280
SUSPENDED, WHOLE_LOG, OPEN, GONE = 3, 1, 0, 1


class InNamespace(Loopback):
    """One member at an address that is not loopback."""

    def __init__(self, netns, address):
        self.netns, self.address = netns, address

    def host(self):
        host = super().host()
        host.netns, host.address = self.netns, self.address
        return host


class Writers(SequencerTest):
    def shown(self, kind, name=''):
        values = [value for _, each, value, label in Cnc(self.leader.driver_dir).counters() if each == kind and name in label]
        return values[0] if values else None

    def await_shown(self, kind, value, name=''):
        await_that(lambda: self.shown(kind, name) == value, f'counter {kind} to be {value}', 30, self.leader.process)

    def command(self, verb):
        answer = run([FULMAR, 'cluster', verb, '--dir', self.leader.driver_dir])
        self.assertEqual(answer.returncode, 0, answer.output())

    def replica(self, name, *args):
        replica = self.peer('count', '--replica', name, *args)
        replica.await_line('live at index', 30)
        return replica

    def assert_answered(self, count):
        gateway = self.peer('ask', '--count', count)
        self.assertEqual(gateway.wait(60), 0, gateway.output())
        return json.loads(gateway.stdout.splitlines()[-1])

    def test_a_suspension_ends_only_the_gateway_that_has_died(self):
        self.members(**{'session-timeout': '2s'})
        replica = self.replica('a')
        living = self.peer('ask', '--name', 'living', '--count', 0, '--window', 10, '--gateways', 2)
        others = self.clients
        self.clients = own = self.driver(directory=os.path.join(self.scratch, 'dying'))
        dying = self.peer('ask', '--name', 'dying', '--count', 0, '--window', 10, '--gateways', 2)
        self.clients = others
        for gateway in (living, dying):
            gateway.await_line('"sent"', 30)
        self.command('suspend')
        self.await_shown(INPUTS, SUSPENDED)
        await_that(lambda: self.shown(INPUTS_STOPPED_MS) > 3000, 'a suspension longer than the timeout', 30)
        self.assertEqual(self.shown(GATEWAY, 'dying'), OPEN)
        dying.kill()
        own.kill()
        self.await_shown(GATEWAY, GONE, 'dying')
        self.assertEqual(self.shown(GATEWAY, 'living'), OPEN)
        self.command('resume')
        self.assertEqual(living.stop(30), 0, living.output())
        self.assertEqual(json.loads(living.stdout.splitlines()[-1])['wrong'], 0)
        self.assertEqual(living.stderr + replica.stderr, '')

    def test_the_newer_of_two_replicas_with_one_name_goes_on(self):
        self.members()
        older = self.replica('main')
        newer = self.replica('main')
        self.assertEqual(older.wait(30), 1)
        self.assertIn("another replica has started under the name 'main'", older.stderr)
        self.assert_answered(3)
        # The session of a killed replica lasts for ten more seconds, and its successor does not wait for that.
        newer.kill()
        restarted = self.replica('main')
        self.assertEqual(self.assert_answered(3)['count'], 6)
        self.assertEqual(restarted.stderr, '')
        standby = self.replica('spare', '--standby')
        for kind in (REPLICAS_LIVE, STANDBYS, VERSION_HIGHEST):
            self.await_shown(kind, 1)
        standby.kill()
        self.await_shown(STANDBYS, 0)

    def test_a_cluster_client_on_another_machine_needs_no_channel(self):
        with netns_pair('10.78.0.1/24') as ((members, _), (elsewhere, interface)):
            self.assertEqual(run(['ip', '-n', elsewhere, 'addr', 'add', '10.78.0.2/24', 'dev', interface]).returncode, 0)
            with Cluster(InNamespace(members, '10.78.0.1'), members=1, settings={'services': [COUNTER_SERVICE]}) as cluster:
                cluster.start_all()
                cluster.leader()
                driver = self.driver(directory=os.path.join(self.scratch, 'elsewhere'), netns=elsewhere)
                command = [COUNTER_CLIENT, '--dir', driver.dir, '--members', cluster.ingress(), '--count', 2]
                counted = run(command, netns=elsewhere)
                self.assertEqual(counted.stdout.splitlines()[:2], ['1', '2'], counted.output())


if __name__ == '__main__':
    main()
