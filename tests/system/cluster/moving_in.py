"""The import of an Aeron Cluster's state, and logins through its authenticator."""
import copy
import hashlib
import json
import os
import pathlib
import shutil
import struct
import tarfile
import time

from harness import FULMAR, SystemTest, await_that, main, run, udp_port
from harness.cluster import NODE
from harness.container_rig import ContainerCluster, said

SAMPLE = pathlib.Path(__file__).parents[2] / 'golden/aeron-cluster.tar.xz'
ENTRY = struct.Struct('<5q2i16x')  # recording, term, base, position, time, service, type
TERM, SNAPSHOT = 0, 1


def stand_in(*words):
    return [os.environ['TALLY'], *words]


class Import(SystemTest):
    def setUp(self):
        super().setUp()
        self.old, self.new = pathlib.Path(self.scratch, 'old'), pathlib.Path(self.scratch, 'new')
        self.unpack()

    def unpack(self):
        shutil.rmtree(self.old, ignore_errors=True)
        with tarfile.open(SAMPLE) as sample:
            sample.extractall(self.old)
        self.entries = [list(each) for each in ENTRY.iter_unpack((self.old / 'cluster/recording.log').read_bytes())]
        self.term = [each for each in self.entries if each[6] == TERM][-1]
        self.service, self.module = self.entries[-2:]

    def attempt(self, *more, witness=('--member-count', 1)):
        (self.old / 'cluster/recording.log').write_bytes(b''.join(ENTRY.pack(*each) for each in self.entries))
        return run([FULMAR, 'cluster', 'import', '--cluster-dir', self.old / 'cluster', '--archive-dir', self.old / 'archive',
                    '--dir', self.new, *witness, *more])

    def assert_not_imported(self, *words):
        self.assert_refused(self.attempt(), 1, *words)
        self.assertFalse(self.new.exists())
        self.unpack()

    def patch(self, path, offset, data):
        with open(self.old / path, 'r+b') as file:
            file.seek(offset)
            file.write(data)

    def follower(self, member):
        folder = shutil.copytree(self.old / 'cluster', self.old.with_name(f'follower{member}'))
        self.patch(folder / 'cluster-mark.dat', 64, struct.pack('<i', member))
        return folder

    def test_three_members_go_on_from_the_sample(self):
        def contents():
            return {path: hashlib.sha256(path.read_bytes()).digest() for path in self.old.rglob('*') if path.is_file()}
        before = contents()
        imported = self.attempt('--json', '--log-term-length', '128k')
        self.assertEqual(imported.returncode, 0, imported.output())
        self.assertEqual(contents(), before)
        facts = json.loads(imported.stdout)
        self.assertEqual([facts[key] for key in ('position', 'time_ns', 'time_unit', 'app_version')],
                         [self.module[3], self.module[4] * 10**6, 'ms', '0.0.1'])
        self.assertTrue(facts['timers'] and facts['messages'] and facts['sessions'], facts)
        verified = run([FULMAR, 'backup', 'verify', self.new])
        self.assertEqual(verified.returncode, 0, verified.output())

        cluster = self.enterContext(ContainerCluster(stand_in, **{'segment-length': '64m'}))
        cluster.restore_from(self.new)
        cluster.start_pairs()
        await_that(lambda: cluster.settle()['sessions'] == 0, 'the end of the old sessions')
        state = cluster.settle()
        self.assertEqual(state['requests'], json.loads((self.old / 'state.json').read_text())['requests'])
        self.assertGreater(state['position'], facts['position'])
        cluster.await_answers()
        cluster.await_whole()
        killed = cluster.leader()
        cluster.kill_pairs(killed)
        cluster.await_answers()
        cluster.kill_pairs(*(each for each in cluster.members if each is not killed))
        cluster.start_pairs()
        cluster.await_answers()
        cluster.settle()

    def test_a_member_that_may_lack_requests_is_refused(self):
        self.patch('cluster/cluster-mark.dat', 16, struct.pack('<q', int(time.time() * 1000)))
        self.assert_not_imported('is running', "ClusterTool's shutdown")
        self.term[3] = -1
        self.assert_not_imported('has noted no shutdown')
        self.service[6] = self.module[6] = SNAPSHOT - 2**31
        self.assert_not_imported('requests follow the last valid snapshot')
        self.entries = [self.term]
        self.assert_not_imported('no valid snapshot')

    def test_a_leader_that_has_not_noted_the_shutdown_needs_a_witness(self):
        witness = self.follower(1)

        def attempt(entries):
            (witness / 'recording.log').write_bytes(b''.join(ENTRY.pack(*each) for each in entries))
            return self.attempt(witness=('--member-count', 3, '--witness', witness))
        seen = copy.deepcopy(self.entries)
        self.term[3] = -1
        self.assert_refused(self.attempt(), 1, 'has noted no shutdown', '--witness')
        self.assert_refused(attempt(self.entries), 1, 'is no witness', "if none has, start Aeron's members again")
        self.assert_refused(attempt([[*seen[0][:3], seen[2][3], *seen[0][4:]], *seen[1:3]]), 1, 'but the witness at')
        later_term = [0, 1, seen[0][3], seen[0][3] + 96, 0, -1, TERM]
        self.assert_refused(attempt([*seen, later_term]), 1, 'but the witness at')
        self.assert_refused(attempt(seen[:-2]), 1, 'but the witness at')
        self.new = witness / 'new'
        self.assert_refused(attempt(seen), 1, 'inside an old directory')
        self.new = witness.with_name('new')
        self.assertEqual(attempt(seen).returncode, 0)

    def test_half_of_the_members_must_show_the_shutdown(self):
        def attempt(count, *witnesses):
            return self.attempt(witness=['--member-count', count, *(word for each in witnesses for word in ('--witness', each))])
        own, first, second, unnamed = (self.follower(member) for member in range(4))
        (unnamed / 'cluster-mark.dat').unlink()
        self.assert_refused(self.attempt(witness=()), 1, 'later requests', '--member-count')
        self.assert_refused(attempt(3), 1, 'later requests', '1 follower as --witness')
        self.assert_refused(attempt(3, own), 1, 'given twice')
        self.assert_refused(self.attempt('--any-role', witness=('--member-count', 3, '--witness', unnamed)), 1, 'is no witness')
        self.assert_refused(attempt(5, first), 1, '2 followers')
        self.assert_refused(attempt(5, first, first), 1, 'given twice')
        went_on = self.follower(4)
        with open(went_on / 'recording.log', 'ab') as entries:
            entries.write(ENTRY.pack(0, 1, self.term[3], self.term[3] + 96, 0, -1, TERM))
        for witnesses in (first, went_on), (went_on, first):
            self.assert_refused(attempt(5, *witnesses), 1, 'but the witness at')
        self.assertFalse(self.new.exists())
        self.assertEqual(attempt(5, first, second).returncode, 0)

    def test_a_members_id_refutes_too_low_a_count(self):
        log = self.old / 'archive/0-0.rec'
        self.patch('cluster/cluster-mark.dat', 64, struct.pack('<i', 2))
        self.patch(log, 32 + 8 + 32, struct.pack('<i', 2))  # the leader in the first term's event
        self.assert_not_imported('has the id 2', '--member-count')

    def test_only_a_leaders_timers_are_trusted(self):
        self.patch('cluster/cluster-mark.dat', 64, struct.pack('<i', 2))
        self.assert_not_imported('member 2 was a follower', 'the directories of member 0')
        self.entries.append([0, 1, self.term[3], self.term[3], 0, -1, TERM])  # A later leader has not taken the snapshot.
        self.assertEqual(self.attempt().returncode, 0)
        shutil.rmtree(self.new)
        mark = 'archive/archive-mark.dat'
        self.patch(mark, (self.old / mark).read_bytes().index(b'driver-0'), b'driver-1')
        self.assert_not_imported('another media driver', 'both directories of one member')
        (self.old / 'cluster/cluster-mark.dat').unlink()
        self.assert_not_imported('no cluster-mark.dat', '--any-role')
        (self.old / 'archive/0-0.rec').unlink()
        self.assert_refused(self.attempt(), 1, 'no longer shows who has led', '--any-role')
        forced = self.attempt('--any-role')
        self.assertEqual((forced.returncode, 'may fire twice' in forced.stderr), (0, True), forced.output())

    def test_what_a_member_cannot_run_is_refused(self):
        self.entries.insert(-2, [*self.service[:5], 1, SNAPSHOT])
        self.assert_not_imported('several services')
        self.entries.append([*self.service[:6], 7])
        self.assert_not_imported('unknown type 7')
        self.patch(f'archive/{self.module[0]}-0.rec', 38, struct.pack('<H', 18))
        self.assert_not_imported('version 18', 'newer than Aeron 1.53')

    def test_damage_is_refused(self):
        for recording in self.module[0], self.service[0]:
            segment = f'archive/{recording}-0.rec'
            (self.old / segment).unlink()
            self.assert_not_imported(f'{recording}-0.rec', "another member's")
            os.truncate(self.old / segment, 100)
            self.assert_not_imported('damaged or cut short')
            self.patch(segment, 96, bytes(32))
            self.assert_not_imported('damaged or cut short')
        self.service[0], self.module[0] = self.entries[-4][0], self.entries[-3][0]
        self.assert_not_imported('is not the snapshot that recording.log names')
        self.service[0] = 999
        self.assert_not_imported('the catalog lacks it')

    def test_an_empty_snapshot_is_imported_only_for_a_service_without_state(self):
        def empty_snapshot():  # The service's only frame becomes padding.
            self.patch(f'archive/{self.service[0]}-0.rec', 320 + 6, bytes(2))
        empty_snapshot()
        self.assert_not_imported('onTakeSnapshot wrote nothing', '--empty-snapshots')
        empty_snapshot()
        self.assertEqual(self.attempt('--empty-snapshots').returncode, 0)
        restored = run([FULMAR, 'backup', 'restore', self.new, '--to', 'end', f'--member=0={self.scratch}/member'])
        self.assertIn('container.empty-snapshots = true', restored.stdout, restored.output())

    def test_the_old_directories_take_no_backup(self):
        self.new = self.old / 'cluster/../archive/new'
        self.assert_not_imported('inside an old directory')

    def test_a_wrong_time_unit_does_not_blame_the_only_snapshot(self):
        self.assertEqual(self.attempt('--log-term-length', '128k').returncode, 0)
        cluster = self.enterContext(ContainerCluster(stand_in, 1, **{'segment-length': '64m', 'time-unit': 'us'}))
        cluster.restore_from(self.new)
        cluster.begin_start(member := cluster.members[0])
        self.assert_refused(member.process, 1, 'need time-unit = "ms"')
        self.assertNotIn('elsewhere', member.process.stderr)

    def test_an_interrupted_import_restores_nothing_and_can_be_repeated(self):
        self.assertEqual(self.attempt().returncode, 0)
        max(self.new.glob('manifest-*')).unlink()
        self.assertEqual(run([FULMAR, 'backup', 'restore', self.new, '--to', 'end']).returncode, 1)
        self.assert_refused(self.attempt(), 1, 'not empty', 'interrupted import')
        shutil.rmtree(self.new)
        self.assertEqual(self.attempt().returncode, 0)


class Logins(SystemTest):
    def serving(self, members, **settings):
        self.cluster = self.enterContext(ContainerCluster(stand_in, members, authenticator='ipc', **settings))
        for member in self.cluster.members:
            (self.cluster.folder(member) / 'authenticate').touch()
        self.cluster.start_pairs()
        self.cluster.await_whole()
        return self.cluster

    def log_in(self, *shown, stream=101):
        return self.start(stand_in('login', self.cluster.driver.dir, self.cluster.ingress(), stream, *shown))

    def assert_rejected(self, client, why):
        client.wait()
        self.assertIn(why, client.stdout)

    def await_principal(self, member, name):
        file = self.cluster.folder(member) / 'principal'
        await_that(lambda: file.exists() and file.read_text() == name, f'the principal {name}')

    def await_trouble(self, member, is_shown):
        await_that(lambda: ('authenticator does not answer' in self.cluster.fulmar(member, 'status').stdout) == is_shown,
                   'the verdict on the authenticator')

    def test_challenges_work_under_each_leader_and_the_login_file_ends_no_session(self):
        logins = pathlib.Path(self.scratch, 'logins')
        logins.write_text('operator 0123456789abcdef0123456789abcdef\n')
        logins.chmod(0o600)
        cluster = self.serving(3, **{'credentials-file': str(logins), 'ingress-stream': 2001})
        first = self.log_in('alice', 'more', 'proof', stream=2001)
        first.await_line('logged in')
        self.assertIn('challenge first\nchallenge second\n', first.stdout)
        killed = cluster.leader()
        cluster.kill_pairs(killed)
        leader = cluster.leader(besides=killed)
        self.await_principal(leader, 'alice:trader')
        self.log_in('admin').await_line('logged in')
        self.await_principal(leader, 'admin')
        for shown in ['alice', 'wrong'], ['operator:0123456789abcdef0123456789abcdef'], ['long'], ['x' * 1000], ['']:
            self.assert_rejected(self.log_in(*shown), 'were not accepted')
        self.assert_rejected(self.log_in('silent'), 'has not answered in time')  # The sessions were checked meanwhile.
        self.assertNotIn('ended', first.stdout)
        self.assertEqual(said(cluster.containers[leader])['sessions'], 2)

    def test_a_member_without_its_authenticator_shows_and_gives_up_the_lead(self):
        cluster = self.serving(3)
        first = cluster.leader()
        (cluster.folder(first) / 'authenticate').unlink()
        self.await_trouble(cluster.leader(besides=first, seconds=30), True)
        self.log_in('admin').await_line('logged in')

    def test_a_member_without_the_setting_never_leads_beside_one_that_has_it(self):
        cluster = self.serving(3)
        _, strict, lax = cluster.members
        cluster.kill_pairs()
        cluster.start_pairs(lax, authenticator='file', **{'election-timeout': '300ms'})  # It wins the election.
        cluster.start_pairs(strict)
        await_that(lambda: 'stricter than this member in authenticator' in lax.output(), 'its report')
        await_that(lambda: cluster.leads_now() is strict, 'the strict leader', 30)
        self.assert_rejected(self.log_in('nobody', 'wrong'), 'were not accepted')

    def test_a_backup_needs_a_login_beside_the_authenticator(self):
        cluster = self.serving(1)
        for words in ['backup', 'run', f'{self.scratch}/backup', '--once'], ['backup', 'retire', 'any'], ['cluster', 'status']:
            refused = run([FULMAR, *words, '--members', cluster.ingress(), '--dir', cluster.driver.dir])
            self.assertIn('"Tools of a Java cluster log in"', refused.output())
            self.assertNotEqual(refused.returncode, 0)

    def test_unanswered_challenges_keep_nobody_out(self):
        cluster = self.serving(1)
        flood = stand_in('flood', cluster.driver.dir, cluster.members[0].address, f'127.0.0.1:{udp_port()}', 300)
        self.start(flood).await_line('challenged 300')
        self.start([*flood[:-1], 5000])
        await_that(lambda: 'turned logins away' in cluster.fulmar(cluster.members[0], 'status').stdout, 'the trouble')

    def test_a_flood_keeps_no_other_client_out(self):
        cluster = self.serving(1)
        self.start(stand_in('flood', cluster.driver.dir, cluster.members[0].address, f'127.0.0.1:{udp_port()}', 10**9))
        await_that(lambda: 'turned logins away' in cluster.fulmar(cluster.members[0], 'status').stdout, 'the trouble')
        for _ in range(3):
            self.log_in('alice', 'proof').await_line('logged in')

    def test_silence_rejects_everybody_and_shows(self):
        member = self.serving(1).members[0]
        self.await_trouble(member, False)
        (self.cluster.folder(member) / 'authenticate').unlink()
        self.await_trouble(member, True)
        self.assertRegex(self.cluster.fulmar(member, 'status').stdout, '^Stopped')
        for client in [self.log_in('admin') for _ in range(8)]:
            self.assert_rejected(client, 'has not answered in time')
        (self.cluster.folder(member) / 'authenticate').touch()
        self.log_in('slow', 'proof').await_line('logged in')
        self.await_principal(member, 'alice:trader')
        self.await_trouble(member, False)
        self.assertRegex(self.cluster.fulmar(member, 'status').stdout, '^At risk.*turned logins away')
        await_that(lambda: said(self.cluster.containers[member])['sessions'] == 1, 'only the last session')

    def test_wrong_settings_are_refused(self):
        start = [NODE, '--id', 0, '--dir', self.scratch, '--members', '0=127.0.0.1:20000', '--print-config']
        self.assert_refused(run([*start, '--services=echo', '--authenticator=ipc']), 2, 'needs services = ["aeron"]')
        self.assert_refused(run([*start, '--services=aeron', '--ingress-stream=104']), 2, 'has another use')


if __name__ == '__main__':
    main()
