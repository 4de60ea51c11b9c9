"""Where replays and canaries begin, and what they do with damage, mistakes and operators' commands."""
import json
import os
import pathlib
import signal
import tarfile

from harness import FULMAR, await_that, json_lines, main, run
from harness.sequencer_rig import PEER, SequencerTest


def damage(path):
    content = bytearray(path.read_bytes())
    content[len(content) // 2] ^= 1
    path.chmod(0o600)
    path.write_bytes(content)


class Rehearsal(SequencerTest):
    def ask(self, count, *args):
        gateway = self.peer('ask', '--count', count, *args)
        self.assertEqual(gateway.wait(60), 0, gateway.output())

    def command(self, *words):
        done = run([FULMAR, *words, '--dir', self.leader.driver_dir])
        self.assertEqual(done.returncode, 0, done.output())

    def back_up(self):
        backup = pathlib.Path(self.scratch, 'backup')
        self.command('backup', 'run', backup, '--once', '--members', self.cluster.ingress())
        return backup

    def replay(self, directory, *args, build='count', status=0, tool=FULMAR):
        done = run([PEER, build, '--replay', directory, '--tool', tool, *args])
        self.assertEqual(done.returncode, status, done.output())
        return {**json.loads(done.stdout), 'said': done.stderr}

    def canaries(self):
        return [(each['outputs'], each['differences']) for each in self.source('counter').get('canaries', [])]

    def test_a_replay_begins_where_the_application_did_or_at_a_snapshot(self):
        self.members()
        early = self.peer('ask', '--name', 'early', '--count', 5)
        early.await_line('"sequenced":5', 30)
        early.kill()
        self.command('cluster', 'snapshot')
        await_that(lambda: self.leader.status()['snapshot'] > 0, "the member's snapshot", 30)
        self.peer('count', '--start', 'now').await_line('live at index', 30)
        self.ask(20)
        self.command('sequencer', 'snapshot', 'counter')
        later = json.loads(self.status(None, '--json'))['index']
        self.ask(7)
        backup = self.back_up()
        self.leader.kill()  # Only the ring has the log's end.
        restored = pathlib.Path(self.scratch, 'restored')
        self.assertEqual(run([FULMAR, 'backup', 'restore', backup, '--to', 'end', '--member', f'0={restored}']).returncode, 0)
        for directory in (pathlib.Path(self.leader.dir), backup, restored):
            self.assertEqual(self.replay(directory)['outputs'], 27)
            self.assertEqual(self.replay(directory, '--to', later)['outputs'], 20)
            self.assertEqual(self.replay(directory, '--from', later)['outputs'], 7)
            self.assertEqual(self.replay(directory, build='miscount', status=1)['differences'], 18)
            self.assertIn('cannot begin before index', self.replay(directory, '--from', 1, status=2)['error'])
            self.assertIn('the log ends with index', self.replay(directory, '--from', 10**9, status=2)['error'])
            for snapshot in directory.glob('application-*'):
                damage(snapshot)
            without = self.replay(directory, '--from', later)
            self.assertEqual(without['outputs'], 7)
            self.assertIn('is damaged', without['said'])

        stopped = self.start([PEER, 'count', '--replay', backup, '--tool', FULMAR, '--break', later])
        await_that(lambda: os.waitid(os.P_PID, stopped.pid, os.WSTOPPED | os.WNOHANG), 'the stop')
        os.kill(stopped.pid, signal.SIGCONT)
        self.assertEqual(stopped.wait(), 0, stopped.output())
        self.assertIn('stopped before index', stopped.stderr)
        piece = max(backup.glob('*.piece'))
        damage(piece)
        self.assertIn(piece.name, self.replay(backup, status=2)['error'])

    def test_a_replay_warns_of_a_missing_piece_after_its_end(self):
        self.members()
        self.peer('count').await_line('live at index', 30)
        self.ask(5)
        end = json.loads(self.status(None, '--json'))['index']
        for _ in range(2):
            self.ask(5)
            backup = self.back_up()
        self.assertNotIn('may lack', self.replay(backup, '--to', end)['said'])
        piece = max(backup.glob('*.piece'))
        piece.unlink()
        partial = self.replay(backup, '--to', end)
        self.assertEqual(partial['outputs'], 5)
        self.assertIn(f'{piece.name} is missing or damaged, so this replay may lack a switch', partial['said'])

    def test_a_purged_log_is_replayed_from_the_oldest_snapshot(self):
        self.members(sequencer={'enabled': True, 'retention': '1ms'}, **{'log-term-length': '256k', 'segment-length': '256k'})
        self.peer('count').await_line('live at index', 30)

        def is_purged():
            self.ask(10_000)
            self.command('sequencer', 'snapshot', 'counter')
            self.command('cluster', 'snapshot')
            return self.leader.status()['log_begin'] > 0
        await_that(is_purged, 'a purge', 60)
        self.ask(3)
        self.leader.kill()
        self.assertGreater(self.replay(self.leader.dir)['from'], 20_000)
        for snapshot in pathlib.Path(self.leader.dir).glob('application-*'):
            snapshot.unlink()
        self.assertIn('neither a usable snapshot', self.replay(self.leader.dir, status=2)['error'])

    def test_the_directory_of_an_earlier_release_is_replayed(self):
        with tarfile.open(pathlib.Path(__file__).parents[1] / 'golden/release-579fdcf/sequencer/stored.tar.xz') as sample:
            sample.extractall(f'{self.scratch}/stored')
        self.assertGreater(self.replay(f'{self.scratch}/stored/node0')['outputs'], 0)

    def test_mistakes(self):
        self.assertIn('No such file', self.replay(f'{self.scratch}/"none', status=2)['error'])
        self.assertIn('member', self.replay(self.scratch, status=2)['error'])
        self.assertIn('--schema', self.replay(self.scratch, '--schema', f'{self.scratch}/none', status=2)['error'])
        for tool, words in ((f'{self.scratch}/none', '--tool'), ('true', 'has ended before'), ('echo', 'cannot read what')):
            self.assertIn(words, self.replay(self.scratch, tool=tool, status=2)['error'])
        for flags in (['--replay', 'x'], ['--from', 1], ['--schema', 'x'], ['--canary', '--snapshots', 'x'],
                      ['--canary', '--standby']):
            self.assertEqual(run([PEER, 'count', '--dir', self.dir, '--members', '0=127.0.0.1:1', *flags]).returncode, 2, flags)

    def test_a_canary_needs_its_application_and_is_never_promoted(self):
        self.members_with_operator(3)
        trader, operator = (['--credentials-file', self.login(name)] for name in ('trader', 'operator'))

        def assert_refused(login, words):
            refused = self.peer('count', '--canary', *login)
            self.assertEqual(refused.wait(), 1)
            self.assertIn(words, refused.stderr)
        assert_refused(trader, 'start a replica first')
        self.peer('count', '--replica', 'a', *trader).await_line('live at index', 30)
        assert_refused(operator, 'another principal')
        assert_refused([], 'is refused')
        self.ask(5, *trader)
        self.command('sequencer', 'snapshot', 'counter')
        self.peer('count', '--standby', '--replica', 'b', *trader).await_line('live at index', 30)
        canary = self.peer('miscount', '--canary', '--replica', 'b', '--json', *trader)
        canary.await_line('"live":true,"origin":"the snapshot', 30)
        self.command('sequencer', 'promote', 'counter')
        self.ask(10, *trader)
        await_that(lambda: self.canaries() == [(10, 6)], "the canary's counts", 30, canary)
        self.assertIn('6 differences in 10 outputs, first at index', self.control('status', *trader).stdout)
        self.assertRegex(run([FULMAR, 'top', '--once', '--dir', self.leader.driver_dir]).stdout, r'(?m)^counter +1 +10 +6 *$')
        events = json_lines(self.control('log', '--json', '--end', '--source', 'counter', *trader).stdout)
        self.assertEqual([each['replica'] for each in events if each['event'] == 'opened'], ['a', 'b'])

        self.leader.kill()
        self.leader = self.cluster.leader(self.leader)
        self.ask(1, *trader)
        await_that(lambda: self.canaries() == [(11, 7)], 'the counts at the next leader', 30, canary)
        self.command('sequencer', 'retire', 'counter', '--give-up')
        self.assertEqual(canary.wait(), 1)
        self.assertEqual(json_lines(canary.stdout)[-1]['end_reason'], 'RETIRED')
        await_that(lambda: 'canar' not in run([FULMAR, 'stat', '--dir', self.leader.driver_dir]).stdout, 'no counters', 30)


if __name__ == '__main__':
    main()
