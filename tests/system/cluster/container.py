"""Members with services = ["aeron"], beside a stand-in for Aeron's Java container."""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import socket
import tarfile
import time

from harness import FULMAR, IS_ROOT, SystemTest, await_that, limit, main, run, udp_port
from harness.cluster import NODE
from harness.container_rig import ContainerCluster, said
from harness.metrics import read

SAMPLE = pathlib.Path(__file__).parents[2] / 'golden/container.tar.xz'
EMPTY_SAMPLE = SAMPLE.with_name('container-empty.tar.xz')
SPARE_SAMPLE = SAMPLE.parent / 'release-e29665a5/container-spare.tar.xz'
SECOND_SAMPLE = SAMPLE.with_name('container-2.tar.xz')
COUNTING = {'container.empty-snapshots': True}


class ContainerTest(SystemTest):
    def cluster(self, members=3, **options):
        return self.enterContext(ContainerCluster(lambda *words: [os.environ['TALLY'], *words], members, **options))

    def serving(self, members=3, **options):
        cluster = self.cluster(members, **options)
        cluster.start_pairs()
        cluster.await_answers()
        cluster.await_whole()
        return cluster

    def writing_nothing(self, **settings):
        cluster = self.cluster(1, **settings)
        (cluster.folder(cluster.members[0]) / 'write-nothing').touch()
        return cluster, cluster.members[0]

    def await_verdict(self, cluster, member, *words):
        await_that(lambda: all(word in cluster.fulmar(member, 'status').stdout.partition('\n')[0] for word in words), str(words))

    def await_error(self, member, text):
        await_that(lambda: text in member.process.stderr, text, 20, member.process)


class Life(ContainerTest):
    def test_the_state_outlives_leaders_restarts_and_a_restore(self):
        self.cluster(ballast=3 << 20).live_through(rounds=1)

    def test_an_install_ends_the_container_and_the_member_awaits_the_next(self):
        cluster = self.serving()
        member = cluster.members[cluster.leader().id - 1]
        cluster.leave_behind(member)
        others = [each for each in cluster.members if each is not member]
        cluster.kill_pairs(*others)
        cluster.start_pairs(member)
        self.await_verdict(cluster, member, 'neither a leader nor enough members')
        cluster.start_pairs(*others)
        self.assertEqual(cluster.containers[member].wait(), 1)
        cluster.start_container(member)
        cluster.settle()

    def test_a_minor_version_changes_on_one_member_at_a_time(self):
        cluster = self.serving()
        member = cluster.members[cluster.leader().id - 1]
        for version, verdict in (('1.0.0', 'differ'), ('0.2.0', 'No problems')):
            cluster.kill_pairs(member)
            cluster.start_pairs(member, **{'container.app-version': version})
            self.await_verdict(cluster, member, verdict)

    def test_the_memory_of_a_snapshot_is_returned(self):
        if b'__asan_init' in pathlib.Path(NODE).read_bytes():
            self.skipTest('the sanitizer keeps freed memory')
        cluster = self.serving(1, ballast=64 << 20)
        status = pathlib.Path(f'/proc/{cluster.members[0].process.child.pid}/status')

        def kilobytes():
            return int(status.read_text().partition('RssAnon:')[2].split()[0])
        before = kilobytes()
        for _ in range(2):
            cluster.snapshot()
        await_that(lambda: kilobytes() < before + 20_000, 'the freed memory')

    def write_sample(self):
        cluster = self.serving(1, ballast=20_000)
        cluster.snapshot()
        cluster.await_answers()
        print(cluster.settle())
        cluster.members[0].process.stop()
        with tarfile.open(SAMPLE, 'x:xz') as sample:
            sample.add(cluster.members[0].dir, '.')

    def test_the_stored_sample_opens(self):
        cluster = self.cluster(1)
        with tarfile.open(SAMPLE) as sample:
            sample.extractall(cluster.members[0].dir)
        cluster.start_pairs()
        await_that(lambda: cluster.settle()['requests'] == 234, 'all stored requests')
        cluster.await_answers()


class State(ContainerTest):
    def restarted(self, cluster, **settings):
        cluster.kill_pairs()
        cluster.start_pairs(**settings)
        cluster.await_whole()

    def with_empty_snapshot(self):
        cluster = self.cluster()
        for member in cluster.members:
            (cluster.folder(member) / 'write-nothing').touch()
        cluster.start_pairs(**COUNTING)
        cluster.await_answers()
        cluster.await_whole()
        cluster.snapshot()
        return cluster

    def replace(self, cluster, member, **settings):
        shutil.rmtree(member.dir)
        cluster.start_pairs(member, **settings)
        await_that(lambda: cluster.fulmar(cluster.leader(), 'cluster', 'replace', member.id).returncode == 0, 'its new disk')

    def versions(self, cluster, count):
        file = cluster.folder(cluster.members[0]) / 'versions'
        return await_that(lambda: file.exists() and len(seen := file.read_text().split()) == count and seen, 'the terms')

    def unpack(self, sample, member):
        with tarfile.open(sample) as files:
            files.extractall(member.dir)

    def pack(self, sample, cluster):
        print(cluster.settle())
        cluster.members[0].process.stop()
        with tarfile.open(sample, 'x:xz') as files:
            files.add(cluster.members[0].dir, '.')

    def test_a_snapshot_without_state_fails_whether_it_is_commanded_or_not(self):
        cluster, member = self.writing_nothing(**{'snapshot-interval': '128k'})
        cluster.start_pairs()
        cluster.await_answers(600)
        self.await_verdict(cluster, member, 'At risk', 'onTakeSnapshot wrote nothing')
        self.assert_refused(cluster.fulmar(member, 'cluster', 'snapshot', '--wait'), 1, 'onTakeSnapshot wrote nothing')
        requests = cluster.settle()['requests']
        self.restarted(cluster)
        await_that(lambda: cluster.settle()['requests'] >= requests, 'the state from the log')
        self.assertEqual(list(pathlib.Path(member.dir).glob('state*')), [])

    def test_a_new_member_gets_the_whole_log_if_the_leader_has_passed_over_its_snapshot(self):
        cluster = self.with_empty_snapshot()
        requests = cluster.settle()['requests']
        self.restarted(cluster)
        cluster.kill_pairs(new := cluster.members[cluster.leader().id - 1])
        self.replace(cluster, new)
        cluster.await_answers(200)
        self.assertGreater(cluster.settle()['requests'], requests)
        self.assertNotIn('is not used', new.process.stderr)

    def test_a_new_member_that_keeps_its_log_installs_no_empty_snapshot(self):
        cluster, new = self.behind_empty_snapshots(is_new=True)
        self.await_error(new, 'is not used: onTakeSnapshot wrote nothing')
        self.assertEqual(new.status()['log_begin'], 0)
        cluster.kill_pairs(new)
        cluster.start_pairs(new, **COUNTING)
        status = [FULMAR, 'cluster', 'status', '--json', '--dir', new.driver_dir]  # A member that begins anew may not answer.
        await_that(lambda: re.search('"log_begin":[1-9]', run(status).stdout), 'the install that the error advises', 60)

    def test_a_service_without_state_may_say_so(self):
        cluster, member = self.writing_nothing(**{'snapshot-interval': '128k'}, **COUNTING)
        cluster.start_pairs()
        await_that(lambda: cluster.await_answers() or member.status()['log_begin'] > 0, 'a purge', 60)

    def test_a_directory_whose_log_is_gone_behind_an_empty_snapshot_opens_and_loses_no_more(self):
        cluster, member = self.writing_nothing(**{'snapshot-interval': '128k'})
        cluster.start_pairs(**COUNTING)
        await_that(lambda: cluster.await_answers() or member.status()['log_begin'] > 0, 'a purge', 90)
        cluster.kill_pairs()
        cluster.start_pairs()
        self.await_verdict(cluster, member, 'has started from a snapshot to which its service wrote nothing')
        before = member.status()
        await_that(lambda: cluster.await_answers() or member.status()['log_end'] > before['log_end'] + (400 << 10),
                   'more log', 90)
        self.assertEqual([member.status()[key] for key in ('log_begin', 'snapshot')], [before['log_begin'], before['snapshot']])

    def behind_empty_snapshots(self, is_new=False):
        """Returns the cluster, and a member with the whole log or with none. The others have purged theirs."""
        cluster = self.cluster(**{'snapshot-interval': '128k'})
        for member in cluster.members:
            (cluster.folder(member) / 'write-nothing').touch()
        whole, *others = cluster.members
        cluster.start_pairs(*others, **COUNTING)
        cluster.start_pairs(whole)
        cluster.await_answers()
        cluster.await_whole()
        cluster.kill_pairs(whole)
        end = cluster.leader().status()['log_end']
        await_that(lambda: cluster.await_answers() or all(each.status()['log_begin'] > end for each in others), 'a purge', 90)
        if is_new:
            self.replace(cluster, whole)
        else:
            cluster.start_pairs(whole)
        return cluster, whole

    def test_a_member_that_keeps_its_log_installs_no_empty_snapshot(self):
        _, whole = self.behind_empty_snapshots()
        self.await_error(whole, 'is not used: onTakeSnapshot wrote nothing')
        self.assertEqual(whole.status()['log_begin'], 0)

    def write_empty_sample(self):
        cluster, _ = self.writing_nothing(**COUNTING)
        cluster.start_pairs()
        cluster.await_answers()
        cluster.snapshot()
        cluster.await_answers()
        self.pack(EMPTY_SAMPLE, cluster)

    def test_an_older_releases_snapshot_without_state_is_passed_over(self):
        cluster, member = self.writing_nothing()
        self.unpack(EMPTY_SAMPLE, member)
        cluster.start_pairs(**{'container.app-version': '0.0.7'})
        await_that(lambda: cluster.settle()['requests'] == 235, 'all stored requests')
        self.assertIn('so the whole log is replayed', member.process.output())
        self.assertEqual(self.versions(cluster, 2), ['7', '7'])

    def test_the_sample_with_a_spare_snapshot_opens_whole(self):
        cluster, member = self.writing_nothing(**{'snapshot-interval': '128k'})
        self.unpack(SPARE_SAMPLE, member)
        cluster.start_pairs()
        await_that(lambda: cluster.settle()['requests'] == 265, 'all stored requests')
        self.assertEqual(list(pathlib.Path(member.dir).glob('state.*')), [])
        cluster.await_answers()

    def write_second_sample(self):
        cluster, _ = self.writing_nothing(**COUNTING)
        cluster.start_pairs()
        cluster.await_answers()
        cluster.snapshot()
        self.restarted(cluster, **{'container.app-version': '0.0.2'})
        self.versions(cluster, 1)
        cluster.members[0].process.stop()
        with tarfile.open(SECOND_SAMPLE, 'x:xz') as files:
            files.add(cluster.members[0].dir, '.')

    def test_the_sample_with_a_version_and_a_commanded_snapshot_opens(self):
        cluster, member = self.writing_nothing()
        self.unpack(SECOND_SAMPLE, member)
        cluster.start_pairs(**{'container.app-version': '0.0.3'})
        self.assertEqual(self.versions(cluster, 3), ['1', '2', '3'])
        self.assertIn('so the whole log is replayed', member.process.output())

    def test_a_replayed_term_keeps_its_version(self):
        cluster = self.serving(1)
        self.restarted(cluster, **{'container.app-version': '0.1.0'})
        self.assertEqual(self.versions(cluster, 2), ['1', '256'])

    def test_a_start_with_a_wrong_major_version_does_no_lasting_harm(self):
        cluster = self.serving(1)
        member = cluster.members[0]
        requests = cluster.settle()['requests']
        cluster.kill_pairs()
        cluster.start_pairs(**{'container.app-version': '2.0.0'})
        self.assert_refused(member.process, 1, 'set container.app-version to its own')
        cluster.start_pairs(**{'container.app-version': '0.0.1'})
        cluster.await_answers()
        self.assertGreater(cluster.settle()['requests'], requests)

    def test_a_term_that_has_run_keeps_its_major_version(self):
        cluster = self.serving(1)
        (cluster.folder(cluster.members[0]) / 'major').write_text('-1')
        self.restarted(cluster, **{'container.app-version': '1.0.0'})
        self.assertEqual(self.versions(cluster, 2), ['1', '65536'])

    def test_a_snapshot_without_state_is_not_taken_from_another_member(self):
        cluster = self.cluster(**{'snapshot-interval': '128k'})
        for member in cluster.members:
            (cluster.folder(member) / 'write-nothing').touch()
        odd, *others = cluster.members
        cluster.start_pairs(*others)
        cluster.start(odd, **COUNTING)
        cluster.await_answers()
        cluster.start_container(odd)
        cluster.await_answers(600)
        for member in others:
            self.await_error(member, 'is not used: onTakeSnapshot wrote nothing')
            self.assertEqual(member.status()['log_begin'], 0)

    def test_a_cluster_is_not_whole_before_its_new_leader_has_heard_from_all(self):
        cluster = self.serving(**{'election-timeout': '2s'})
        cluster.kill_pairs(killed := cluster.leader())
        checked = cluster.fulmar(cluster.leader(besides=killed), 'status', '--whole')
        self.assertEqual(checked.returncode, 1, checked.output())

    def test_the_wait_for_a_whole_cluster_outlasts_a_long_election_timeout(self):
        cluster = self.serving(**{'election-timeout': '2s'})
        leader = cluster.leader()
        cluster.kill_pairs(cluster.members[leader.id - 1])
        waiting = self.start([FULMAR, 'status', '--wait', '--whole', '--dir', leader.driver_dir])
        await_that(lambda: 'is missing' in waiting.stderr, 'the wait', 20, waiting)

    def test_the_first_snapshot_can_be_given_up(self):
        cluster = self.serving(1)
        cluster.await_answers(600)
        cluster.snapshot()
        cluster.await_answers(200)
        requests = cluster.settle()['requests']
        cluster.kill_pairs()
        next(pathlib.Path(cluster.members[0].dir).glob('*.snapshot')).unlink()
        cluster.start_pairs()
        await_that(lambda: cluster.settle()['requests'] >= requests, 'the state from the log')

    def test_an_exception_shows_and_keeps_that_members_state_out_of_snapshots(self):
        cluster = self.serving()
        member, other = (cluster.members[cluster.leader().id - back] for back in (1, 2))
        (cluster.folder(member) / 'throw').touch()
        (cluster.folder(other) / 'fail-snapshot').touch()
        self.await_verdict(cluster, cluster.leader(), 'At risk', f"member {member.id}'s Java container has caught an exception")
        cluster.fulmar(cluster.leader(), 'cluster', 'snapshot')
        await_that(lambda: all(each.status()['snapshot'] > 0 for each in cluster.members), "the leader's snapshot")
        self.assertLess(next(pathlib.Path(member.dir).glob('*.snapshot')).stat().st_size, 100_000)


class SmallDisks(ContainerTest):
    @contextlib.contextmanager
    def small_disk(self, member, size='6m'):
        os.makedirs(member.dir, exist_ok=True)
        if not IS_ROOT or run(['mount', '-t', 'tmpfs', '-o', f'size={size}', 'small', member.dir]).returncode != 0:
            self.skipTest('mount does not work here')
        try:
            yield member
        finally:
            run(['umount', '--lazy', member.dir])

    def test_requests_wait_when_the_room_runs_out_and_go_on_with_more(self):
        cluster, member = self.writing_nothing(**{'snapshot-interval': '128k'})
        with self.small_disk(member, '2m'):
            cluster.start_pairs()
            cluster.await_answers()
            await_that(lambda: cluster.fulmar(member, 'status').stdout.startswith('Stopped'), 'the wait', 90, member.process)
            self.await_verdict(cluster, member, 'no snapshot succeeds, so requests wait')
            self.assertEqual(member.status()['log_begin'], 0)
            answered = await_that(lambda: (state := said(cluster.containers[member]))['timers'] == 0 and state['requests'],
                                  'a pause')
            run(['mount', '-o', 'remount,size=32m', member.dir])
            await_that(lambda: said(cluster.containers[member])['requests'] > answered + 50, 'more requests', 40, member.process)

    def move_to_small_disk(self, member, size):
        shutil.move(member.dir, saved := f'{self.scratch}/saved')
        self.enterContext(self.small_disk(member, size))
        shutil.copytree(saved, member.dir, dirs_exist_ok=True)

    def beyond_a_small_disk(self):
        """Returns a member that is down, with a small disk, and the others, whose whole log does not fit there."""
        cluster = self.cluster(**{'snapshot-interval': '512k'})
        for member in cluster.members:
            (cluster.folder(member) / 'write-nothing').touch()
        cluster.start_pairs()
        cluster.await_answers()
        cluster.await_whole()
        cluster.kill_pairs(small := cluster.members[cluster.leader().id - 1])
        await_that(lambda: cluster.await_answers(200) or cluster.leader().status()['log_end'] > 3 << 20, 'the log', 120)
        cluster.caller.kill()
        self.assertEqual(cluster.leader().status()['log_begin'], 0)
        self.move_to_small_disk(small, '2m')
        return cluster, small

    def test_a_member_waits_for_room_while_the_others_keep_their_log(self):
        cluster, small = self.beyond_a_small_disk()
        cluster.start(small)
        await_that(lambda: 'no room to catch up' in cluster.fulmar(small, 'status').stdout, 'the trouble', 20, small.process)
        run(['mount', '-o', 'remount,size=32m', small.dir])
        await_that(lambda: small.status()['log_end'] > 3 << 20, 'the catch-up', 60, small.process)
        self.assertEqual(small.status()['log_begin'], 0)


class Outages(ContainerTest):
    def check_outage(self, begin):
        cluster = self.serving()
        former = cluster.leader()
        began = time.monotonic()
        begin(cluster, former)
        leader = cluster.leader(besides=former)
        cluster.await_answers(1)
        self.assertLess(time.monotonic() - began, limit(15))
        self.await_verdict(cluster, leader, 'At risk', f'member {former.id}')
        return cluster, former

    def test_a_hung_container_loses_the_lead_and_catches_up(self):
        cluster, former = self.check_outage(lambda cluster, leader: (cluster.folder(leader) / 'hang').touch())
        self.await_verdict(cluster, cluster.leader(), 'Java container has stopped reading')
        self.assert_refused(cluster.fulmar(cluster.leader(), 'cluster', 'transfer', former.id), 1, 'Java container')
        (cluster.folder(former) / 'hang').unlink()
        self.await_verdict(cluster, former, 'No problems')
        cluster.settle()

    def test_a_pause_within_the_election_timeout_keeps_the_lead_and_holds_requests_back(self):
        cluster = self.serving(1, **{'election-timeout': '6s'})
        member = cluster.members[0]
        container = cluster.containers[member].child
        container.send_signal(signal.SIGSTOP)
        began, commit = time.monotonic(), member.status()['commit']
        self.await_verdict(cluster, member, 'Java container')
        self.assertGreater(time.monotonic() - began, 5.5)
        self.assertLess(member.status()['commit'] - commit, 64 << 10)
        container.send_signal(signal.SIGCONT)
        cluster.await_answers()

    def test_a_new_leader_calls_a_client_whose_session_the_service_has_closed(self):
        cluster = self.serving(1, **{'session-timeout': '3s'})
        cluster.await_answers(250)  # The service closes the first session at request 211.
        await_that(lambda: cluster.settle()['sessions'] == 0, 'the end of all sessions')
        cluster.kill_pairs()
        cluster.driver.kill()
        logged = run([FULMAR, 'cluster', 'log', cluster.members[0].dir, '--json']).stdout
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
            client.bind(('127.0.0.1', int(re.search(r'endpoint=[^:]+:(\d+)', logged)[1])))
            client.settimeout(limit(20))
            cluster.start_pairs()
            self.assertTrue(client.recv(2048))

    def test_a_stopped_container_loses_the_lead(self):
        self.check_outage(lambda cluster, leader: cluster.containers[leader].child.send_signal(signal.SIGSTOP))

    def test_a_restarted_container_ends_an_idle_member_at_once(self):
        cluster = self.serving(1, **{'driver-settings': ['client-liveness-timeout=100s', 'publication-unblock-timeout=200s']})
        member = cluster.members[0]
        cluster.settle()
        # The driver notices the death of our own clients at once. A killed JVM only falls silent.
        cluster.containers[member].child.send_signal(signal.SIGSTOP)
        self.await_verdict(cluster, member, 'Stopped', 'Java container')
        cluster.start_container(member)
        self.assert_refused(member.process, 1, 'the Java container has ended')

    def test_a_killed_container_ends_its_member(self):
        cluster, former = self.check_outage(lambda cluster, leader: cluster.containers[leader].kill())
        self.assertEqual(former.process.wait(), 1)
        self.assertIn('the Java container has ended', former.process.stderr.splitlines()[-1])
        cluster.start_pairs(former)
        cluster.settle()


class Mistakes(ContainerTest):
    def test_a_member_without_a_container_votes_and_stores_but_does_not_lead(self):
        cluster = self.cluster()
        cluster.start_all()
        first = cluster.members[2]
        self.await_verdict(cluster, first, 'Stopped', 'Java container has not started')
        (cluster.folder(first) / 'fail-start').touch()
        cluster.start_container(first).wait()
        self.await_error(first, 'has failed to start')
        self.assertIsNone(cluster.leads_now())
        (cluster.folder(first) / 'fail-start').unlink()
        cluster.start_container(first)
        cluster.await_answers()
        self.await_verdict(cluster, first, 'At risk', "member 0's Java container has not started")

    def test_a_follower_is_ready_only_with_its_container(self):
        cluster = self.serving()
        member, page = cluster.members[cluster.leader().id - 1], f'127.0.0.1:{udp_port()}'
        cluster.kill_pairs(member)
        cluster.start(member, http=page)
        await_that(lambda: read(f'http://{page}/statusz')[1].startswith('At risk'), 'the leader')
        self.assertEqual(read(f'http://{page}/readyz')[0], 503)
        cluster.start_container(member)
        await_that(lambda: read(f'http://{page}/readyz')[0] == 200, 'readiness')

    def test_a_second_container_and_malformed_messages_change_nothing(self):
        cluster = self.serving(1)
        member = cluster.members[0]
        first, second = cluster.containers[member], cluster.start_container(member)
        self.await_error(member, 'a second Java container')
        for stream in (10, 105, 7183):
            cluster.fulmar(member, 'pub', '--channel', 'aeron:ipc', '--stream', stream, '--message', 'no message of a container')
            self.await_error(member, f'unexpected message on IPC stream {stream}:')
        cluster.await_answers()
        self.assertEqual(said(second)['position'], 0)
        cluster.containers[member] = first
        cluster.settle()

    def test_an_answer_beyond_an_eighth_of_the_logs_term_ends_the_session_and_changes_no_state(self):
        cluster = self.serving()
        (order := cluster.folder(cluster.leader()) / 'answer-long').touch()
        await_that(lambda: 'does not fit the response channel' in said(cluster.caller).get('end', ''), 'the reason')
        order.unlink()
        cluster.await_answers()
        cluster.settle()

    def test_commands_and_queries_are_refused(self):
        cluster = self.serving(1)
        for words in (('put', 'a', 'b'), ('get', 'a')):
            refused = cluster.fulmar(cluster.members[0], 'cluster', *words, '--members', cluster.ingress())
            self.assert_refused(refused, 1, 'neither commands nor queries')

    def test_a_failed_snapshot_ends_nobody(self):
        cluster = self.cluster()
        orders = [cluster.folder(member) / 'fail-snapshot' for member in cluster.members]
        for order in orders:
            order.touch()
        cluster.start_pairs()
        cluster.await_answers()
        cluster.await_whole()
        member = cluster.leader()
        for _ in range(2):
            self.assert_refused(cluster.fulmar(member, 'cluster', 'snapshot', '--wait'), 1, 'could not take it', 'onTakeSnapshot')
        self.await_verdict(cluster, member, 'At risk', 'onTakeSnapshot')
        for order in orders:
            order.unlink()
        cluster.await_answers()
        cluster.snapshot()

    def test_another_time_unit_is_named(self):
        cluster = self.serving()
        odd = cluster.members[cluster.leader().id - 1]
        cluster.kill_pairs(odd)
        cluster.start(odd, **{'time-unit': 'us'})
        self.await_error(cluster.leader(), 'time-unit = "us"')
        with cluster.start_container(odd):
            self.assertEqual(odd.process.wait(), 1)
        self.assertIn('need time-unit = "ms"', odd.process.stderr)
        cluster.start_pairs(odd)
        cluster.snapshot()
        cluster.kill_pairs(odd)
        cluster.begin_start(odd, **{'time-unit': 'us'})
        self.assertEqual(odd.process.wait(), 1)
        self.assertIn('need time-unit = "ms"', odd.process.stderr)

    def test_a_directory_of_another_service_is_refused_and_stays_usable(self):
        cluster = self.cluster(1)
        member = cluster.members[0]
        for has_snapshot in (False, True):
            cluster.start(member, services=['echo'])
            cluster.await_answers()
            if has_snapshot:
                cluster.snapshot()
            member.process.stop()
            cluster.caller.kill()
            cluster.begin_start(member)
            cluster.start_container(member)
            self.assert_refused(member.process, 1, 'another service')
            cluster.containers[member].kill()
        cluster.start(member, services=['echo'])
        cluster.await_answers()

    def test_wrong_settings_are_refused(self):
        start = [NODE, '--id', 0, '--dir', self.scratch, '--members', '0=127.0.0.1:20000', '--services=aeron', '--print-config']
        self.assertRegex(run(start).stdout, r'time-unit += ms')
        file = pathlib.Path(self.scratch, 'node.toml')
        file.write_text('[aeron]\napp-version = "1.0.0"\n')
        self.assertIn("'app-version' belongs under [container]", run([*start, '--config', file]).stderr)
        for words, reason in ((('--services', 'kv'), 'runs alone'), (('--sequencer.enabled', 'true'), 'runs alone'),
                              (('--container.app-version', '1.256.0'), 'three numbers'),
                              (('--container.empty-snapshots', 'auto'), 'in CHANGELOG.md'),
                              (('--container.archive-stream', 105), 'has another use')):
            self.assert_refused(run([*start, *words]), 2, reason)


if __name__ == '__main__':
    main()
