"""A backup follows a cluster through crashes, gaps and a full disk, and `verify` finds what was done to it."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import urllib.error
import urllib.request

from harness import FULMAR, IS_ROOT, SystemTest, await_that, json_lines, main, run, udp_ports
from harness.cluster import Cluster
from harness.network import Loopback

ROOT = pathlib.Path(__file__).resolve().parents[3]
PEER = os.environ['STATE_PEER']
GOLDEN = ROOT / 'tests/golden/backup'
PAGE = (ROOT / 'apps/manual/reference/backup.md').read_text(encoding='utf-8')
CHECK_CHAIN = re.search(r'^check_chain\(\).*?^\)$', PAGE, re.M | re.S)[0]


def change_byte(path, at):
    with open(path, 'r+b') as file:
        file.seek(at)
        byte = file.read(1)[0]
        file.seek(at)
        file.write(bytes([byte ^ 1]))


class BackupTest(SystemTest):
    def members(self, count=1, **settings):
        self.driver()
        self.cluster = Cluster(Loopback(), members=count, settings={
            'idle': 'sleep', 'log-term-length': '256k', 'segment-length': '256k', **settings})
        self.addCleanup(self.cluster.close)
        self.cluster.start_all()
        self.leader = self.cluster.leader()
        self.saved = pathlib.Path(self.scratch, 'saved')
        self.at = ['--dir', self.dir, '--members', self.cluster.ingress()]

    def backup(self, *args, directory=None):
        return self.start([FULMAR, 'backup', 'run', directory or self.saved, *self.at, '--piece-size', '128k',
                           '--piece-interval', '100ms', *args])

    def once(self, *args, **options):
        process = self.backup('--once', *args, **options)
        self.assertEqual(process.wait(), 0, process.output())
        return process

    def ask(self, *args):
        done = run([FULMAR, *args, '--json'])
        self.assertEqual(done.returncode, 0, done.output())
        return json_lines(done.stdout)[-1]

    def listed(self):
        return self.ask('backup', 'list', self.saved)

    def check_chain(self, directory):
        return run(['sh', '-c', f'{CHECK_CHAIN}\ncheck_chain {directory}'])

    def assert_sound(self):
        verdict = self.ask('backup', 'verify', self.saved, *self.at)
        self.assertEqual(verdict['confirmed_until'], verdict['last_manifest'])
        by_hand = self.check_chain(self.saved)
        self.assertEqual((by_hand.returncode, by_hand.stdout[:64]), (0, verdict['head']), by_hand.output())
        return verdict['head']

    def await_claim(self, write):
        """Until the backup has reported log that `write` has added."""
        before = self.leader.status()['commit']
        write()
        await_that(lambda: any(each['position'] > before for each in self.leader.status()['backups']), 'the claim', 20)


class SequencerBackupTest(BackupTest):
    def begin(self, megabytes=1, **sequencer):
        self.members(services=[], sequencer={'enabled': True, **sequencer})
        self.start([PEER, 'replica', 'tally', megabytes, '--replica', 'a', *self.at]).await_line('live', 30)

    def send(self, count=300, length=1000):
        sender = run([PEER, 'send', '--count', count, '--length', length, *self.at])
        self.assertEqual(sender.returncode, 0, sender.output())

    def snapshots(self):
        self.ask('sequencer', 'snapshot', 'tally', '--dir', self.leader.driver_dir)
        self.member_snapshot()

    def member_snapshot(self):
        before = self.leader.status()['snapshot']
        self.ask('cluster', 'snapshot', '--dir', self.leader.driver_dir)
        await_that(lambda: self.leader.status()['snapshot'] != before, "the member's snapshot")

    def purge_beyond(self, position):
        for _ in range(40):
            self.send(1000)
            if self.leader.status()['log_begin'] > position:
                return
        self.fail(f'nothing is purged: {self.leader.output()}')


class Sequencer(SequencerBackupTest):
    def assert_found(self, damage, *words, args=(), by_hand=True):
        """Damages a copy of the backup."""
        copy = pathlib.Path(self.scratch, 'copy')
        shutil.rmtree(copy, ignore_errors=True)
        shutil.copytree(self.saved, copy)
        damage(copy)
        self.assert_refused(run([FULMAR, 'backup', 'verify', copy, *args]), 1, *words)
        self.assertEqual(self.check_chain(copy).returncode != 0, by_hand, words)
        return copy

    def test_it_resumes_and_every_damage_is_found(self):
        self.begin()
        running = self.backup()
        running.await_line('following')
        self.assert_refused(self.backup(), 1, 'in use', str(running.pid))
        self.send()
        self.send(2, 20000)
        running.kill()
        self.snapshots()
        self.send()
        self.once()
        head = self.assert_sound()
        listed = self.listed()
        self.assertEqual([each['restorable_from']['index'] for each in listed['stretches']], [0])
        self.assertGreater(listed['stretches'][0]['until']['index'], 1200)
        self.assertEqual(self.leader.status()['backups'][0]['head'], head)
        snapshot = listed['application_snapshots'][0]['file']
        self.assertEqual((self.saved / snapshot).read_bytes(),
                         next(pathlib.Path(self.leader.dir).glob('**/application-*.snapshot')).read_bytes())
        pieces = [json.loads(path.read_text()).get('file', '') for path in sorted(self.saved.glob('manifest-*'))]
        pieces = [name for name in pieces if name.endswith('.piece')]
        manifests = sorted(path.name for path in self.saved.glob('manifest-*'))

        def swap(copy):
            (copy / pieces[1]).rename(copy / 'swapped')
            (copy / pieces[2]).rename(copy / pieces[1])
            (copy / 'swapped').rename(copy / pieces[2])

        def rewrite(name):
            return lambda copy: (copy / name).write_text((copy / name).read_text().replace('"written": "20', '"written": "19'))

        def remove(name):
            return lambda copy: (copy / name).unlink()

        self.assert_found(lambda copy: change_byte(copy / pieces[2], 40), pieces[2], 'changed')
        self.assert_found(lambda copy: change_byte(copy / snapshot, 70000), snapshot, 'changed')
        holed = self.assert_found(remove(pieces[1]), pieces[1], 'missing')
        self.assert_refused(run([FULMAR, 'backup', 'restore', holed, '--to', 'end', '--from', '1']), 1, pieces[1], '--from end')
        self.assert_refused(self.backup(directory=self.leader.dir), 1, 'directory of a member')
        self.assert_refused(run(['sh', '-c', f'{FULMAR} backup verify {self.saved} >/dev/full']), 1, 'cannot be written')
        self.assert_found(swap, f'{pieces[1]} is out of order')
        self.assert_found(rewrite(manifests[2]), manifests[2], 'replaced')
        self.assert_found(remove(manifests[0]), manifests[0], 'missing')
        self.assert_found(rewrite(manifests[-1]), 'end is missing or replaced', args=self.at, by_hand=False)
        cut = self.assert_found(remove(manifests[-1]), 'end is missing', args=['--head', head], by_hand=False)
        self.assert_refused(self.backup(directory=cut), 2, head, 'has lost its end')

        index = listed['application_snapshots'][0]['at']['index']
        self.ask('sequencer', 'snapshot', 'tally', '--drop', index, '--dir', self.leader.driver_dir)
        self.once()
        self.assertTrue(self.listed()['application_snapshots'][0]['withdrawn'])

        running = self.backup()
        self.await_claim(self.send)
        self.ask('sequencer', 'retire', 'backup', '--dir', self.leader.driver_dir)
        self.assertEqual(running.wait(), 2, running.output())
        self.assertEqual(self.leader.status()['backups'], [])

        self.once('--name', 'old')
        self.send(10)
        self.assertIn('fulmar backup retire old', self.once('--name', 'new').stdout)
        self.assertEqual(self.ask('backup', 'verify', self.saved, *self.at)['members_head_of'], 'new')
        last = max(self.saved.glob('manifest-*')).name
        self.assert_found(remove(last), '--name', args=self.at, by_hand=False)
        self.assert_found(remove(last), 'end is missing', args=[*self.at, '--name', 'new'], by_hand=False)

        (self.saved / pieces[1]).unlink()
        warned = self.backup('--once', '--name', 'new')
        self.assertEqual(warned.wait(), 1, warned.output())
        self.assertIn(f'{pieces[1]} is missing', warned.stderr)

    def test_it_records_a_gap_and_is_pruned_while_it_runs(self):
        self.begin(**{'log-max': '2m'})
        self.send()
        self.once()
        end = self.listed()['stretches'][0]['until']
        self.purge_beyond(end['position'])
        late = self.backup('--once')
        self.assertEqual(late.wait(), 1, late.output())
        self.assertIn(f'purged index {end["index"] + 1} to', late.stdout)
        verified = run([FULMAR, 'backup', 'verify', self.saved, '--json'])
        verdict = json_lines(verified.stdout)[0]
        self.assertEqual((verified.returncode, verdict['ok'], verdict['gaps']), (1, False, 1), verified.output())
        self.assertIn('the backup has a gap', verdict['damage'][-1]['text'])

        def has_trouble():
            return 'backup_gap' in [each['name'] for each in self.leader.status()['troubles']]
        await_that(has_trouble, 'the trouble')
        running = self.backup()
        self.snapshots()
        self.await_claim(lambda: self.send(10))
        await_that(lambda: not self.listed()['stretches'][-1]['lacking'], "the application's snapshot")
        self.assertEqual([gap['after'] for gap in self.listed()['gaps']], [end])

        prune = ['backup', 'prune', self.saved, '--max-size', '0']
        names = self.ask(*prune)['names']
        self.assertTrue(names and all((self.saved / name).exists() for name in names))
        if IS_ROOT:
            os.chown(self.saved / 'backup.lock', 1, -1)
            self.assert_refused(run([FULMAR, *prune, '--yes']), 1, 'runs as user 1')
            os.chown(self.saved / 'backup.lock', 0, -1)
        self.assertFalse(any((self.saved / name).exists() for name in self.ask(*prune, '--yes')['names']))
        self.send(10)
        await_that(lambda: not has_trouble(), 'the end of the trouble')
        self.assertEqual(running.stop(), 0, running.output())
        self.assert_sound()
        self.assertEqual([(bool(each['restorable_from']), each['lacking']) for each in self.listed()['stretches']], [(True, [])])

    def test_a_deleted_piece_is_a_trouble_and_stops_a_pruning(self):
        self.begin(megabytes=0)
        for _ in range(3):
            self.send(5)
            self.snapshots()
            self.send(5)
            self.once()
        prune = ['backup', 'prune', self.saved, '--max-size', '0']
        removable = self.ask(*prune)['names']
        running = self.backup()
        self.await_claim(lambda: self.send(1))
        piece = min(path for path in self.saved.glob('log-*.piece') if path.name not in removable)
        aside = piece.rename(f'{self.scratch}/aside')
        self.assert_refused(run([FULMAR, *prune, '--yes']), 1, piece.name)
        self.assertTrue(removable and all((self.saved / name).exists() for name in removable))
        await_that(lambda: f'{piece.name} was deleted' in running.stderr, 'the trouble', 60, running)
        aside.rename(piece)
        running.await_line('works again')

    def test_one_run_fails_while_its_end_cannot_be_restored(self):
        self.begin(megabytes=0)
        self.send(5)
        self.snapshots()
        self.send(5)
        self.once()
        first = self.listed()['last_manifest'] + 1
        oldest = [path for path in self.saved.iterdir() if path.suffix in ('.json', '.piece', '.snapshot')]
        self.send(5)
        self.member_snapshot()
        self.once()
        for path in oldest:
            path.unlink()
        self.ask('backup', 'prune', self.saved, '--first-manifest', first, '--yes')
        self.assert_refused(self.backup('--once'), 1, 'cannot be restored', 'fulmar sequencer snapshot tally')
        self.send(5)
        self.snapshots()
        self.once()

    def test_it_is_of_use_without_its_oldest_files(self):
        self.begin(megabytes=0)
        self.once()
        oldest = [*self.saved.glob('manifest-*'), *self.saved.glob('log-*')]
        first = ['--first-manifest', self.listed()['last_manifest'] + 1]
        for _ in range(2):
            self.send(5)
            self.snapshots()
            self.once()
        self.assert_refused(run([FULMAR, 'backup', 'prune', self.saved, *first, '--yes']), 1, 'is still there')
        oldest.pop().unlink()
        doubted = run([FULMAR, 'backup', 'list', self.saved])
        self.assertEqual(doubted.returncode, 1, doubted.output())
        self.assertRegex(doubted.stderr, 'not all of this may be restorable.*piece is missing')
        for path in oldest:
            path.unlink()
        self.assert_refused(run([FULMAR, 'backup', 'verify', self.saved]), 1, f'--first-manifest {first[1]}')
        self.assertTrue(self.ask('backup', 'verify', self.saved, *first)['ok'])
        rest = self.ask('backup', 'list', self.saved, *first)['stretches'][0]
        exported = self.ask('sequencer', 'log', '--backup-dir', self.saved, *first, '--from', rest['after']['index'] + 1)
        self.assertGreater(exported['index'], rest['after']['index'])
        self.ask('backup', 'prune', self.saved, *first, '--yes')
        self.send(5)
        self.once()
        self.assert_sound()

        # A member starts with the settings that a restore prints.
        made = self.ask('backup', 'restore', self.saved, '--to', 'end', '--member', f'0={self.scratch}/restored')
        settings = re.search(r'They need (.*)\.$', '\n'.join(made['next_steps']), re.M)[1].split(', ')
        config = pathlib.Path(self.scratch, 'restored.toml')
        own = ['id = 0', f'dir = "{self.scratch}/restored"', f'driver-dir = "{self.scratch}/restored.d"', 'idle = "sleep"',
               f'members.0 = "127.0.0.1:{udp_ports(5)}"']
        config.write_text('\n'.join(settings + own), encoding='utf-8')
        self.assertEqual([each.split()[0] for each in settings], ['log-term-length', 'log-mtu', 'services', 'sequencer.enabled'])
        self.start([os.environ['FULMAR_NODE'], '--config', config]).await_line('ready: ', 30)


class PlainCluster(BackupTest):
    def put(self, length=10):
        self.ask('cluster', 'put', 'key', 'v' * length, *self.at)

    def test_it_outlasts_the_leader_rests_when_idle_and_ends_when_retired(self):
        self.members(3, **{'serve-backups': True})
        running = self.backup('--json', '--status-interval', '500ms')
        self.await_claim(self.put)
        self.assert_refused(self.backup(directory=f'{self.saved}2'), 1, 'another backup', '--name')
        self.leader.kill()
        self.leader = self.cluster.leader()
        self.put(20000)

        def is_at_rest():
            last = [line for line in json_lines(running.stdout) if line['event'] == 'status'][-3:]
            return len(last) == 3 and last[0] == last[2] and last[0]['lag_bytes'] == 0 and last[0]['end']['position'] > 20000
        await_that(is_at_rest, 'a second without a new piece', 20, running)
        self.assert_sound()
        self.ask('backup', 'retire', 'backup', '--dir', self.leader.driver_dir)
        self.assertEqual(running.wait(), 2)
        self.assertIn('retired', running.stderr)
        self.assertEqual(self.leader.status()['backups'], [])

    def test_it_needs_the_setting_and_stays_with_its_history(self):
        self.members()
        self.assert_refused(self.backup(), 2, 'serve-backups = true')
        for is_first in (True, False):
            self.leader.kill()
            shutil.rmtree(self.leader.dir)
            self.cluster.start(self.leader, **{'serve-backups': True})
            await_that(lambda: self.leader.status()['serving'], 'the new history', 30, self.leader.process)
            if is_first:
                self.once()
        self.assert_refused(self.backup(), 2, 'another history', 'a new one')
        self.assert_refused(run([FULMAR, 'backup', 'verify', self.saved, *self.at]), 1, 'do not know its head')

    def test_it_logs_in_and_only_an_admin_retires_it(self):
        def secret(name, text):
            path = pathlib.Path(self.scratch, name)
            path.touch(0o600)
            path.write_text(text, encoding='ascii')
            return str(path)
        self.members(**{'serve-backups': True, 'credentials-file': secret('all', 'saver one\noperator two\ntrader three\n'),
                        'admins': ['operator'], 'backup-clients': ['saver']})
        saver = ['--credentials-file', secret('saver', 'saver one\n')]
        self.assert_refused(self.backup(), 2, '--credentials-file')
        self.assert_refused(self.backup('--credentials-file', secret('trader', 'trader three\n')), 2, '`backup-clients`')
        self.assertEqual(self.leader.status()['backups'], [])
        self.once(*saver)
        retire = ['backup', 'retire', 'backup', *self.at]
        self.assert_refused(run([FULMAR, *retire, *saver]), 1, '`admins`')
        self.ask(*retire, '--credentials-file', secret('operator', 'operator two\n'))
        self.assertEqual(self.leader.status()['backups'], [])

    def test_it_waits_on_a_full_disk_until_it_is_pruned(self):
        self.members(**{'serve-backups': True})
        self.saved.mkdir()
        mount = ['mount', '-t', 'tmpfs', '-o', 'size=512k', 'tmpfs', self.saved]
        if not IS_ROOT or subprocess.run(mount, check=False).returncode != 0:
            self.skipTest('a small disk needs root')
        self.addCleanup(subprocess.run, ['umount', '--lazy', self.saved], check=False)
        running = self.backup('--http', '127.0.0.1:0')
        address = re.search(r'http://\S+/', running.await_line('http://'))[0]
        # A pruning removes only the pieces that were written before the snapshot, and never the last one.
        for _ in range(4):
            self.put(30000)
        self.await_claim(self.put)
        self.ask('cluster', 'snapshot', '--dir', self.leader.driver_dir)
        running.await_line('copied')
        self.await_claim(self.put)
        with open(self.saved / 'filler', 'wb', buffering=0) as filler, self.assertRaises(OSError):
            while True:
                filler.write(bytes(4096))
        self.put()

        def metrics():
            with urllib.request.urlopen(address + 'metrics') as answer:
                return answer.read().decode()
        await_that(lambda: 'fulmar_backup_disk_full{backup="backup"} 1' in metrics(), 'a full disk', 10, running)
        self.assertRegex(metrics(), r'fulmar_backup_lag_bytes\S+ [1-9]')
        with self.assertRaisesRegex(urllib.error.HTTPError, '503'):
            urllib.request.urlopen(address + 'readyz')
        self.assertTrue(self.ask('backup', 'prune', self.saved, '--keep', '0s', '--yes')['removed'])
        running.await_line('works again')
        self.assertEqual(running.stop(), 0, running.output())
        self.assertIn('make room', running.stderr)
        self.assert_sound()


class Stored(BackupTest):
    def test_the_snapshot_of_a_cancelled_hand_over_replaces_no_other(self):
        """f94f2fc1 has written `whole`, and its `prune` has made `pruned` of that."""
        subprocess.run(['tar', '-xf', GOLDEN / 'cancelled.tar.xz', '-C', self.scratch, '--no-same-owner'], check=True)
        whole, self.saved = pathlib.Path(self.scratch, 'whole'), pathlib.Path(self.scratch, 'pruned')
        self.assertEqual(self.ask('backup', 'prune', whole, '--max-size', '0', '--yes')['held_by'], 'engine')
        self.assertEqual(self.ask('backup', 'verify', whole)['lacking'], [])
        self.ask('backup', 'restore', whole, '--to', 'end', '--member', f'0={self.scratch}/restored')
        self.assertEqual(self.listed()['stretches'][-1]['lacking'], ['engine'])
        self.assert_refused(run([FULMAR, 'backup', 'verify', self.saved]), 1, 'no usable snapshot of engine')

    def test_the_sample_verifies_and_restores(self):
        subprocess.run(['tar', '-xf', GOLDEN / 'saved.tar.xz', '-C', self.scratch], check=True)
        self.saved = pathlib.Path(self.scratch, 'saved')
        stored = json.loads((GOLDEN / 'list.json').read_text(encoding='utf-8'))
        listed = self.listed()
        self.assertEqual({key: listed[key] for key in stored}, stored)
        verdict = json_lines(run([FULMAR, 'backup', 'verify', self.saved, '--head', stored['head'], '--json']).stdout)[0]
        self.assertEqual(verdict['confirmed_until'], verdict['last_manifest'])
        self.assertEqual(['has a gap' in each['text'] for each in verdict['damage']], [True])
        self.ask('backup', 'restore', self.saved, '--to', 'end', '--member', f'0={self.scratch}/restored')


if __name__ == '__main__':
    main()
