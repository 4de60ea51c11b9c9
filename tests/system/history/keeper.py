"""Members keep applications' snapshots, and a member that joins gets all that claims cover."""
import glob
import json
import os
import shutil

from harness import FULMAR, SystemTest, await_that, json_lines, main, run
from harness.cluster import Cluster
from harness.network import Loopback

PEER = os.environ['STATE_PEER']


def files_of(member, pattern='application-*'):
    return {os.path.basename(path): path for path in glob.glob(f'{member.dir}/**/{pattern}', recursive=True)}


def content(path):
    with open(path, 'rb') as file:
        return file.read()


class Keeping(SystemTest):
    def members(self, sequencer=None, **settings):
        self.clients = self.driver()
        self.cluster = Cluster(Loopback(), settings={
            'services': [], 'idle': 'sleep', 'log-term-length': '256k', 'segment-length': '256k',
            'heartbeat-interval': '50ms',
            'sequencer': {'enabled': True, **(sequencer or {})}, **settings})
        self.addCleanup(self.cluster.close)
        self.cluster.start_all()
        self.cluster.leader()

    def peer(self, *args):
        return self.start([PEER, *args, '--dir', self.dir, '--members', self.cluster.ingress()])

    def replica(self, megabytes=1):
        process = self.peer('replica', 'tally', megabytes, '--replica', 'a')
        process.await_line('live', 30)
        return process

    def send(self, count=1, length=8):
        """Returns how many messages the application has had."""
        sender = self.peer('send', '--count', count, '--length', length)
        self.assertEqual(sender.wait(), 0, sender.output())
        return json.loads(sender.stdout.splitlines()[-1])['last']

    def attempt(self, *args):
        return run([FULMAR, *args, '--dir', self.cluster.leader().driver_dir])

    def command(self, *args):
        await_that(lambda: self.attempt(*args).returncode == 0, ' '.join(args), 30)

    def await_same_files(self):
        def look():
            first, *others = [set(files_of(member)) for member in self.cluster.members]
            is_whole = all(name.endswith('.snapshot') for name in first)
            return is_whole and all(first == other for other in others) and first
        return sorted(await_that(look, 'the same files on every member', 20))

    def take_members_snapshot(self):
        before = self.cluster.leader().status()['snapshot']
        self.command('cluster', 'snapshot')
        await_that(lambda: all(member.status()['snapshot'] > before for member in self.cluster.members), 'snapshots')

    def verify(self, member):
        """Returns the exit status, the state of each application's snapshot, and the applications that cannot start."""
        done = run([FULMAR, 'cluster', 'verify', member.dir, '--json'])
        *lines, total = json_lines(done.stdout)
        states = {line['application_snapshot']: line['state'] for line in lines if 'application_snapshot' in line}
        return done.returncode, states, total['lost_applications']

    def restart_all(self):
        for member in self.cluster.members:
            member.kill()
        self.cluster.start_all()
        await_that(lambda: self.cluster.leader().status()['serving'], 'a leader that has applied its log', 30)

    def replace(self, member):
        member.kill()
        shutil.rmtree(member.dir)
        self.cluster.start(member)
        self.command('cluster', 'replace', str(member.id))
        self.cluster.await_caught_up(member)
        await_that(lambda: self.cluster.leader().status()['members'][member.id]['voter'], 'its promotion', 30)

    def test_state_outlives_the_replacement_of_every_member(self):
        self.members({'log-max': '2m'})
        replica = self.replica()
        for _ in range(20):
            self.send(500, 1000)
            if all(member.status()['log_begin'] > 0 for member in self.cluster.members):
                break
        self.assertIn('purged', self.cluster.leader().output())
        count = self.send(100, 1000)
        replica.kill()
        # The claimed log spans two terms, and the members start from snapshots in the second.
        self.restart_all()
        self.take_members_snapshot()
        self.restart_all()
        kept = set(self.await_same_files())
        for member in self.cluster.members:
            self.replace(member)
            at_promotion = set(files_of(member))
            self.assertLessEqual(at_promotion, kept)
            # After their restart, the others may still have had a file that the log no longer lists.
            self.assertLessEqual(set(self.await_same_files()), at_promotion)
            self.assertNotIn('cluster recover', member.output())
        self.assertIn('from member', self.replica().await_line('began with'))
        self.assertEqual(self.send(), count + 1)

        last = self.cluster.members[0]
        for member in self.cluster.members:
            member.kill()
        for path in files_of(last).values():
            os.remove(path)
        self.assertEqual(self.verify(last)[::2], (1, ['tally']))
        self.assertIn('the application tally cannot start', run([FULMAR, 'cluster', 'recover', last.dir]).stdout)

    def test_the_member_with_the_last_snapshot_stays_until_another_has_it(self):
        self.members({'log-max': '2m'})
        replica = self.replica(megabytes=0)
        await_that(lambda: self.send(500, 1000) and all(member.status()['log_begin'] > 0 for member in self.cluster.members),
                   'a purge', 60)
        count = self.send()
        replica.kill()
        self.await_same_files()
        *others, holder = self.cluster.members
        for member in self.cluster.members:
            member.kill()
        for member in others:
            for path in files_of(member).values():
                os.remove(path)
        for member in others:
            self.cluster.start(member)

        def is_refused(verb):
            done = self.attempt('cluster', verb, holder.id, '--timeout', '1s')
            self.assertEqual(done.returncode, 1, done.output())
            return "may have the last copy of the state of 'tally'" in done.stderr
        await_that(lambda: is_refused('remove') and is_refused('demote'), 'the refusals', 30)
        self.cluster.start(holder)
        self.await_same_files()
        self.command('cluster', 'remove', str(holder.id))
        holder.kill()
        self.replica(megabytes=0)
        self.assertEqual(self.send(), count + 1)

    def test_a_member_joins_at_the_beginning_of_a_log_that_was_never_purged(self):
        self.members()
        replica = self.replica()
        self.send(600, 1000)
        replica.kill()
        self.take_members_snapshot()
        self.restart_all()
        joiner = next(member for member in self.cluster.members if member is not self.cluster.leader())
        self.replace(joiner)
        self.assertEqual(joiner.status()['log_begin'], 0)

    def test_a_backup_holds_a_plain_log_up_to_its_limit(self):
        self.members({'enabled': False}, services=['kv'], **{
            'serve-backups': True, 'snapshot-interval': '128k', 'backup-log-max': '1536k'})
        at = ['--dir', self.dir, '--members', self.cluster.ingress()]

        def grow_until(condition, what):
            load = self.cluster.load('--clients', 4, '--in-flight', 64, '--questions', 0, '--rate', 4000)
            await_that(lambda: condition(self.cluster.leader().status()), what, 60, load)
            load.stop()
        grow_until(lambda status: status['log_begin'] > 0, 'a purge')
        done = run([FULMAR, 'backup', 'run', os.path.join(self.scratch, 'saved'), '--once', *at])
        self.assertEqual(done.returncode, 0, done.output())
        claim = await_that(lambda: self.cluster.leader().status()['backups'], 'the claim')[0]['position']
        grow_until(lambda status: status['snapshot'] > claim + (5 << 17), 'five more snapshots')

        self.replace(next(member for member in self.cluster.members if member is not self.cluster.leader()))
        for member in self.cluster.members:
            self.assertTrue(0 < member.status()['log_begin'] <= claim, member.status())
        grow_until(lambda status: status['log_begin'] > claim, 'the claim to give way')
        leader = self.cluster.leader()
        await_that(lambda: any('fulmar backup retire' in line and 'a gap' in line for line in leader.status()['advice']),
                   'advice about the gap')
        await_that(lambda: "have removed log that backup 'backup' lacks" in
                   run([FULMAR, 'top', '--once', '--dir', leader.driver_dir]).stdout, 'an alarm in top')

    def test_members_repair_their_files_and_survive_a_death_during_a_transfer(self):
        self.members()
        replica = self.replica(megabytes=4)
        for _ in range(3):
            self.send()
            self.command('sequencer', 'snapshot', 'tally')
        names = self.await_same_files()

        leader = self.cluster.leader()
        follower, other = [member for member in self.cluster.members if member is not leader]
        self.cluster.await_caught_up(follower)
        follower.kill()
        paths = files_of(follower)
        self.assertEqual(self.verify(follower), (0, dict.fromkeys(names, 'sound'), []))
        with open(paths[names[0]], 'r+b') as file:
            file.write(b'damaged')
        os.rename(paths[names[1]], paths[names[1]].replace(names[1], 'application-fetched.new'))
        shutil.copy(paths[names[2]], paths[names[2]].replace(names[2], 'application-9-v1-9.snapshot'))
        status, states, _ = self.verify(follower)
        self.assertEqual((status, states[names[0]], states[names[1]]), (1, 'damaged', 'missing'))
        self.cluster.start(follower)
        await_that(lambda: f'{names[0]} is damaged' in follower.process.stderr, 'a line about the damage')
        self.assertEqual(self.await_same_files(), names)
        await_that(lambda: content(paths[names[0]]) == content(files_of(leader)[names[0]]), 'a whole copy')

        self.send()
        asking = self.start([FULMAR, 'sequencer', 'snapshot', 'tally', '--dir', leader.driver_dir])
        await_that(lambda: set(files_of(leader)) != set(names), 'the transfer to begin')
        leader.kill()
        asking.kill()
        await_that(lambda: set(files_of(other, 'application-*.snapshot')) - set(names), 'a new snapshot', 30)
        self.cluster.start(leader)
        self.await_same_files()
        replica.kill()
        self.replica(megabytes=4)
        self.assertEqual(self.send(), 5)


if __name__ == '__main__':
    main()
