"""follow(): its signals, its exit statuses, its failures, and the check of its snapshots."""
import os
import re
import shutil
import signal
import subprocess
import sys
import tarfile
import time
import venv

import fulmar
from harness import FULMAR, await_that, main, run, udp_port
from harness.cluster import Cluster
from harness.network import Loopback
from python_rig import HERE, ROOT, SEQUENCER, MemberTest, PythonTest, python

PUPPET = [sys.executable, HERE / 'puppet.py']
STORED_COUNT = 660


class Replicas(MemberTest):
    def setUp(self):
        super().setUp()
        self.name = self.id().rpartition('test_')[2][:40]

    def replica(self, program=PUPPET, **options):
        replica = self.start([*program, self.name, '--members', self.members], **options)
        replica.await_line('live')
        return replica

    def gateway(self):
        gateway = fulmar.Gateway(self.members, 'to-' + self.name, application=self.name)
        self.addCleanup(gateway.close, 0)
        return gateway

    def test_flags(self):
        self.assertIn('--canary', self.succeed([*PUPPET, 'name', '--help']).stdout)
        self.assertEqual(run([*PUPPET, 'name', '--nonsense']).returncode, 2)
        self.assertRaises(TypeError, fulmar.follow, 'name', 1, 'no factory')
        self.assertRaises(ValueError, fulmar.follow, 'name', -1, dict)

    def test_signals_end_it_between_events(self):
        for number in signal.SIGINT, signal.SIGTERM:
            with self.subTest(number), self.assert_nothing_is_left():
                replica = self.replica()
                with fulmar.Gateway(self.members, 'sleeper', application=self.name) as gateway:
                    before = replica.stdout.count('sleeping')
                    gateway.send(b'sleep 0.5')
                    await_that(lambda: replica.stdout.count('sleeping') > before, 'it is in the callback')
                    replica.child.send_signal(number)
                    self.assertEqual((replica.wait(), replica.stderr), (0, ''))

    def test_threads_run_and_ctrl_c_works_while_it_waits(self):
        for members in self.members, f'0=127.0.0.1:{udp_port()}':
            replica = self.start([*PUPPET, self.name, '--members', members], stdin=subprocess.PIPE)
            await_that(lambda: 'live' in replica.stdout or replica.stderr, 'it waits', 30, replica)
            replica.send('hello\n')
            replica.await_line('thread: hello')
            replica.child.stdin.close()
            replica.child.send_signal(signal.SIGINT)
            self.assertEqual(replica.wait(), 0, replica.output())

    def test_another_ctrl_c_ends_a_callback_that_hangs(self):
        def has_ended():
            replica.child.send_signal(signal.SIGINT)
            time.sleep(0.3)
            return replica.poll() is not None

        replica = self.replica()
        self.gateway().send(b'sleep 600')
        replica.await_line('sleeping')
        await_that(has_ended, 'it ends')
        self.assertIn('KeyboardInterrupt', replica.stderr)
        self.assertNotIn('skip', replica.stderr)

    def test_an_exception_can_be_skipped(self):
        replica = self.replica()
        pending = self.gateway().request(b'throw', 60)
        self.assertEqual(replica.wait(), 1)
        self.assertRegex(replica.stderr, r'(?s)Traceback.*in do_throw')
        status = await_that(lambda: 'skip' in (text := self.status()) and text, 'the status names the event')
        self.assertRegex(status, r"KeyError: 'unlucky' \(puppet.py:\d+\)")
        self.control('skip', self.name, re.search(rf'skip {self.name} (\d+)', status)[1])
        failed = run([*PUPPET, self.name, '--members', self.members, '--build', 'faulty'], env={'SKIP_THROWS': '1'})
        self.assertEqual(failed.returncode, 1)
        self.assertRegex(failed.stderr, r"(?s)in on_skipped.*KeyError: 'again'")
        self.replica()
        self.assertEqual(pending.result().data, b'skipped')

    def test_a_refusal_is_raised_or_logged(self):
        self.replica()
        gateway = self.gateway()
        self.control('retire', self.name, '--give-up')
        self.assertRaises(fulmar.RefusedError, gateway.call, b'echo')
        with self.assertLogs('fulmar') as logged:
            gateway.send(b'echo')
            await_that(lambda: logged.output, 'the refusal in the log')
        self.assertIn('nobody has asked for its result', logged.output[-1])

    def status(self):
        return run([FULMAR, 'sequencer', 'status', '--dir', self.member.driver_dir]).stdout

    def test_one_lack_of_memory_is_no_witness(self):
        replica = self.replica()
        self.gateway().send(b'exhaust')
        self.assertNotEqual(replica.wait(), 0)
        self.assertIn('memory', replica.stderr)
        self.assertNotIn(f'skip {self.name}', replica.stderr + self.status())

    def test_the_check_runs_a_package_in_its_environment(self):
        """Both are named by relative paths, and the program changes its directory."""
        self.enter_scratch()
        os.mkdir('package')
        shutil.copy(HERE / 'puppet.py', 'package/__main__.py')
        venv.create('environment', symlinks=True)
        checks = self.write('checks', '')
        for number, program in enumerate([['-m', 'package'], ['package/__main__.py']], 1):
            replica = self.replica(['environment/bin/python', *program], env={'CHECKS': checks})
            with self.gateway() as gateway:
                self.assertEqual(int(gateway.call(b'add one').data), number)
            self.control('snapshot', self.name)
            self.assertEqual(checks.read_text(), f'{self.scratch}/environment\n' * 2 * number)  # The start tries a check.
            self.assertEqual(replica.stop(), 0)

    def test_a_program_that_cannot_run_twice_does_not_start(self):
        failed = run(python('''
            import fulmar, socket, sys
            from puppet import Puppet
            only_one = socket.socket(socket.AF_UNIX)
            only_one.bind("\\0" + sys.argv[1])
            sys.exit(fulmar.follow("once", 1, Puppet, ["--members", sys.argv[1]]))
            ''', self.members), env={'PYTHONPATH': f'{os.environ["PYTHONPATH"]}:{HERE}'})
        self.assertEqual(failed.returncode, 1, failed.output())
        self.assertRegex(failed.stderr, 'cannot be checked: .*in use.*is_snapshot_check')

    def test_an_empty_snapshot_counts(self):
        self.replica(python('''
            import fulmar, sys
            class Echo(fulmar.Application):
                def on_message(self, message, turn): turn.reply(message.data)
                def save(self): return []
                def load(self, record, version): pass
                def state_hash(self): return 0
            sys.exit(fulmar.follow(sys.argv[1], 1, Echo, sys.argv[2:]))
            '''))
        self.gateway().call(b'hello')
        self.control('snapshot', self.name)

    def test_a_check_by_changed_files_says_so(self):
        script = self.write('edited.py', (HERE / 'puppet.py').read_text())
        replica = self.replica([sys.executable, script])
        self.gateway().call(b'add one')
        script.write_text(script.read_text().replace('return entries.value', 'return 7'))
        self.start([FULMAR, 'sequencer', 'snapshot', self.name, '--dir', self.member.driver_dir])
        await_that(lambda: 'fails its check' in replica.stderr, 'the check has ended')
        self.assertIn('files have changed', replica.stderr)

    def test_on_a_thread(self):
        with self.assert_nothing_is_left():
            ended = self.succeed(python('''
                import fulmar, sys, threading
                from puppet import Puppet
                def follow(**options):
                    print("status", fulmar.follow("threaded", 1, Puppet, ["--members", sys.argv[1]], **options))
                class Puppet(Puppet):
                    def on_live(self, index): live.release()
                live, stop = threading.Semaphore(0), threading.Event()
                first = threading.Thread(target=follow, kwargs={"stop": stop})
                first.start()
                live.acquire()
                stop.set()
                first.join()
                threading.Thread(target=follow, daemon=True).start()
                live.acquire()
                ''', self.members), env={'PYTHONPATH': f'{os.environ["PYTHONPATH"]}:{HERE}'})
        self.assertIn('status 0', ended.stdout)

    def test_the_build_covers_imported_sources(self):
        def build(rules):
            self.write('rules.py', rules)
            return self.succeed([sys.executable, script]).stdout

        script = self.write('script.py', 'import fulmar._replica, rules; print(fulmar._replica._build())')
        self.assertEqual(build('limit = 1'), build('limit = 1'))
        self.assertNotEqual(build('limit = 1'), build('limit = 2'))


class AddedHash(PythonTest):
    """The log of tests/golden/release-e29665a5/unhashed.tar.xz is purged. Its snapshot and its hashes are of records."""

    def test_an_application_of_0_5_0_adds_its_state_hash(self):
        golden = ROOT / 'tests/golden/release-e29665a5'
        cluster = Cluster(Loopback(), members=1, settings={**SEQUENCER, 'log-term-length': '256k', 'segment-length': '256k'})
        self.addCleanup(cluster.close)
        with tarfile.open(golden / 'unhashed.tar.xz') as stored:
            stored.extractall(cluster.dir)
        cluster.start_all()
        place = ['--members', cluster.ingress()]
        refused = run([sys.executable, golden / 'programs/unhashed.py', *place])
        self.assertEqual(refused.returncode, 2)
        self.assertIn('def state_hash(self)', refused.stderr)
        hashed = python('''
            import fulmar, unhashed
            class Count(unhashed.Count):
                def state_hash(self): return self.count
            raise SystemExit(fulmar.follow("count", 1, Count))
            ''', *place)
        for count, name in enumerate('ab', STORED_COUNT + 1):
            replica = self.start([*hashed, '--replica', name],
                                 env={'PYTHONPATH': f'{os.environ["PYTHONPATH"]}:{golden}/programs'})
            replica.await_line('began with the snapshot', 60)
            replica.await_line('live at index', 60)
            with fulmar.Gateway(cluster.ingress(), 'desk') as gateway:
                self.assertEqual(int(gateway.call(b'one').data), count)
            self.succeed([FULMAR, 'sequencer', 'snapshot', 'count', name, '--dir', cluster.leader().driver_dir])
            self.assertEqual((replica.stop(), replica.stderr), (0, ''))


if __name__ == '__main__':
    main()
