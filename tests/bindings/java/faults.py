"""Java's gateways and replicas under misuse, signals and exceptions."""
import os
import re
import shutil
import signal
import socket
import subprocess
import time

from harness import await_that, main
from java_rig import CASES, CLASS_PATH, JAR, TOOL, ClusterTest


class Gateways(ClusterTest):
    def setUp(self):
        super().setUp()
        self.application = self.probe('probe')

    def script(self, *args, **options):
        return self.java(*CLASS_PATH, 'Script', *args, **options)

    def count(self):
        return int(self.send('probe', '!count'))


class Quick(Gateways):
    def test_a_jvm_ends_with_open_gateways(self):
        for how, status in (('return', 0), ('exit', 3)):
            before = self.count()
            self.assertEqual(self.assert_ends(self.script(how), status).stderr, '')
            self.assertEqual(self.count(), before + 100)
        self.assertEqual(self.assert_ends(self.script('loaders', JAR, CASES)).stdout, 'hello\nhello\n')
        self.assertEqual(self.assert_ends(self.script('action')).stdout, 'stored\n')
        for wait in ('open', 'call', 'poll'):
            script = self.script(wait)
            script.await_line('waiting')
            self.assertEqual(len(self.private_drivers()), 2)
            script.child.send_signal(signal.SIGINT)
            self.assertEqual((script.wait(20), script.stderr), (130, ''))

    def test_the_cases(self):
        cases = self.assert_ends(self.java(*CLASS_PATH, 'GatewayCases'))
        self.assertIn("'other' was never closed", cases.stderr)
        print(re.search('bytes for .*', cases.stdout)[0])


class Pause(Gateways):
    def test_a_pause_of_fifteen_seconds_loses_nothing(self):
        """A garbage collector stops Java's threads, and not the library's."""
        def pause_the_handler(_):
            self.assertEqual(self.send('probe', '!pause'), 'awake')

        def stop_the_gateway_with_its_driver(script):
            script.child.send_signal(signal.SIGSTOP)
            time.sleep(15)
            script.child.send_signal(signal.SIGCONT)

        for expected, pause in ((100, pause_the_handler), (200, stop_the_gateway_with_its_driver)):
            script = self.script('pause', stdin=subprocess.PIPE)
            script.await_line('waiting')
            pause(script)
            script.send('\n')
            self.assertEqual(self.assert_ends(script).stdout, f'waiting\n{expected}\n')
            if pause is pause_the_handler:  # The gateway's own thread has kept the idle session.
                self.assertEqual(script.stderr, '')


class Replicas(ClusterTest):
    def request(self, application, text):
        return self.start([TOOL, 'send', '--to', application, '--timeout', '100', text],
                          env={'FULMAR_CLUSTER': str(self.cluster)})

    def test_signals_end_it_properly(self):
        joined = self.replica(*CLASS_PATH, 'Total')
        self.assertEqual(self.send('total', '01234567'), '01234567')
        self.assert_ends(self.tool('sequencer', 'snapshot', 'total'))
        waiting = self.java(*CLASS_PATH, 'Probe', '--dir', self.dir)
        await_that(lambda: waiting.stderr, 'it waits for a driver', process=waiting)
        for replica, number in ((joined, signal.SIGTERM), (waiting, signal.SIGINT)):
            replica.child.send_signal(number)
            self.assert_ends(replica)
        self.assertIn('follow has returned', waiting.stdout)
        await_that(lambda: not self.source('total')['replicas'], 'it has left')
        self.replica(*CLASS_PATH, 'Total')
        self.assertEqual(self.send('total', '0' * 8), '`abcdefg')
        self.assert_ends(self.java(*CLASS_PATH, 'Probe', '--nonsense'), 2)

    def test_on_another_thread_it_leaves_the_signals_to_the_jvm(self):
        replica = self.probe('embedded', '-Dembedded=true')
        replica.child.send_signal(signal.SIGTERM)
        self.assertNotIn('follow has returned', self.assert_ends(replica, 143).stdout)

    def test_an_interrupt_by_a_handler_ends_nothing_and_an_impossible_array_is_an_exception(self):
        replica = self.probe('idioms')
        self.assertEqual([self.send('idioms', text) for text in ('!interrupt', '!count')], ['interrupted', '0'])
        self.request('idioms', '!array')
        self.assertIn('sequencer skip', self.assert_ends(replica, 1).stderr)

    def test_a_check_binds_no_port_again_and_writes_no_log(self):
        with socket.create_server(('127.0.0.1', 0)) as first, socket.create_server(('127.0.0.1', 0)) as second:
            debugger, jmx = first.getsockname()[1], second.getsockname()[1]
        options = [f'-Dcom.sun.management.jmxremote.{each}'
                   for each in (f'port={jmx}', 'host=127.0.0.1', 'authenticate=false', 'ssl=false')]
        with open(f'{self.scratch}/options', 'w', encoding='ascii') as file:
            file.write('# The check needs the name.\n-Dname="watched"\n'
                       f'-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:{debugger}\n')
        self.replica(*CLASS_PATH, f'@{self.scratch}/options', f'-Xlog:gc:file={self.scratch}/gc.log', 'Probe',
                     env={'JDK_JAVA_OPTIONS': ' '.join(options)})
        self.send('watched', 'one')
        self.assert_ends(self.tool('sequencer', 'snapshot', 'watched'))
        self.assertEqual([name for name in os.listdir(self.scratch) if name.startswith('gc.log')], ['gc.log'])

    def test_an_exception_can_be_skipped(self):
        first = self.probe('thrower')
        sender = self.request('thrower', '!throw')
        summary = r'java.lang.NumberFormatException: For input string: .?"thirteen.?" \(Probe.java:\d+\)'
        self.assertRegex(self.assert_ends(first, 1).stderr, summary)
        self.assertIn('at Probe.onMessage', first.stderr)
        parked = self.java(*CLASS_PATH, '-Dname=thrower', 'Probe')
        skip = await_that(lambda: re.search(summary + r'.*fulmar (sequencer skip thrower \d+)', self.tool('status').stdout),
                          'it is parked', 60, parked)
        self.assert_ends(self.java(*CLASS_PATH, 'Script', 'refused', 'thrower'))
        # Only other classes make another build, which tries the event again.
        os.mkdir('more')
        shutil.copy(CASES, 'more/Other.class')
        other = self.java('-cp', f'{CLASS_PATH[1]}:more', '-Dname=thrower', 'Probe')
        self.assertRegex(self.assert_ends(other, 1).stderr, summary)
        self.assert_ends(self.tool(*skip[1].split()))
        self.assertEqual(self.assert_ends(sender).stdout, 'skipped !throw\n')
        parked.stop()
        for callback in ('onSkipped', 'onLive'):
            failed = self.java(*CLASS_PATH, '-Dname=thrower', f'-Dthrows={callback}', 'Probe', '--build', callback)
            self.assertIn(f'planted in {callback} (Probe.java:', self.assert_ends(failed, 1).stderr)

    def test_a_full_heap_and_an_exit_end_the_process(self):
        for name, status, words in (('hoard', 1, 'memory'), ('exit', 9, '')):
            replica = self.probe(name, '-Xmx16m')
            self.request(name, f'!{name}')
            self.assertIn(words, self.assert_ends(replica, status).stderr)
            verdict = self.tool('status').stdout
            self.assertNotIn(f'skip {name}', verdict)
            self.assertEqual(bool(re.search(f"'{name}' runs out of memory.*more memory", verdict)), name == 'hoard', verdict)

    def test_a_snapshot_is_checked_by_a_new_jvm(self):
        self.probe('forgetful', '-Dforgets=true')
        self.send('forgetful', 'x')
        refused = self.assert_ends(self.tool('sequencer', 'snapshot', 'forgetful'), 1)
        self.assertIn('hash', refused.output())


if __name__ == '__main__':
    main()
