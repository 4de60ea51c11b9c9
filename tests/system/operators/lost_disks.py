"""What the status, the readiness probe and `recover` say about members whose disks are lost or were copied."""
import json
import os
import shutil
import signal
import socket
import subprocess
import urllib.error
import urllib.request

from advice import follow
from harness import FULMAR, await_that, copy_while_running, main, run
from harness.cluster_rig import MEMBERS, SEGMENT, ClusterTest


class LostDisks(ClusterTest):
    def setUp(self):
        super().setUp()
        self.http = {}

    def start_member(self, member, durability='quorum', **options):
        with socket.socket() as probe:
            probe.bind(('127.0.0.1', 0))
            self.http[member] = probe.getsockname()[1]
        self.start_node(member, more=f'durability = "{durability}"\nidle = "sleep"\nhttp = "{self.http[member]}"', **options)

    def start_sound_cluster(self):
        """Returns the leader and the two followers."""
        for member in MEMBERS:
            self.start_member(member)
        leader = self.leader()
        await_that(lambda: self.status(leader)['failures_bearable'] == 1, 'three sound voters', 30)
        return leader, *(member for member in MEMBERS if member != leader)

    def readiness(self, member):
        """Returns the status code and the text of /readyz."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(f'http://127.0.0.1:{self.http[member]}/readyz', timeout=10) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as refusal:
            return refusal.code, refusal.read().decode()

    def test_a_member_that_differs_from_a_quorum_is_not_ready(self):
        for member, service in zip(MEMBERS, ('kv', 'kv', 'echo')):
            self.start_member(member, services=[service])
        await_that(lambda: 'differs from a quorum' in self.readiness(2)[1], 'the reason', 30)
        self.assertEqual(self.readiness(2)[0], 503)
        self.assertFalse(self.status(2)['ready'])
        await_that(lambda: self.readiness(0)[0] == self.readiness(1)[0] == 200, 'the others are ready', 30)

    def await_trouble(self, at, name, member):
        return await_that(lambda: next((each['text'] for each in self.status(at)['troubles']
                                        if (each['name'], each['subject']) == (name, str(member))), None), name, 30)

    def await_readiness(self, members, code):
        await_that(lambda: all(self.readiness(member)[0] == code for member in members), f'{code} from {members}', 30)

    def test_nobody_is_ready_while_durability_all_waits_for_a_voter(self):
        for member in MEMBERS:
            self.start_member(member, 'all')
        self.await_readiness(MEMBERS, 200)
        for member in MEMBERS:
            self.nodes[member].stop()
            for other in set(MEMBERS) - {member}:
                await_that(lambda: 'commits nothing' in self.readiness(other)[1], 'the outage', 30)
                self.assertFalse(self.status(other)['ready'])
            self.start_member(member, 'all')
            self.await_readiness(MEMBERS, 200)

    def test_a_member_with_another_durability_has_not_lost_its_disk(self):
        leader, member, _ = self.start_sound_cluster()
        self.put(leader, 'first')
        self.nodes[member].stop()
        self.start_member(member, 'memory')
        self.assertIn('with another `durability`', self.await_trouble(leader, 'restarted', member))
        top = run([FULMAR, 'top', '--once', '--dir', f'{self.scratch}/driver{leader}'])
        self.assertNotIn('lost its disk', self.verb(leader, 'status').stdout + top.stdout)
        self.assertEqual(self.verb(leader, 'replace', member).returncode, 0)
        # It votes again. But it would promise less than the others, so it serves nobody.
        await_that(lambda: 'restarted' not in {each['name'] for at in (leader, member) for each in self.status(at)['troubles']},
                   'its vote', 30)
        await_that(lambda: self.readiness(member)[0] == 503 and 'differs' in self.readiness(member)[1], 'the reason', 30)

        self.nodes[member].stop()
        self.start_member(member)
        self.await_trouble(member, 'restarted', member)
        self.assertEqual(follow(self.await_trouble(leader, 'restarted', member), 'replace').returncode, 0)
        self.await_readiness([member], 200)

    def test_the_others_show_a_low_disk(self):
        self.mount_small_disk(2)
        self.start_sound_cluster()
        for member in MEMBERS:
            self.await_trouble(member, 'disk_low', 2)
        self.assertIn("2's disk is nearly full", run([FULMAR, 'top', '--once', '--dir', f'{self.scratch}/driver0']).stdout)

    def test_the_status_shows_a_member_that_is_behind(self):
        leader, member, _ = self.start_sound_cluster()
        self.nodes[member].child.send_signal(signal.SIGSTOP)
        self.put(leader, 'later')
        self.await_trouble(leader, 'member_behind', member)
        self.nodes[member].child.send_signal(signal.SIGCONT)
        await_that(lambda: not self.status(leader)['troubles'], 'no trouble', 30)

    def test_the_status_names_a_ring_that_cannot_be_made(self):
        in_the_way = f'{self.directory(0)}/member.ring'
        os.makedirs(in_the_way)
        self.start_sound_cluster()
        await_that(lambda: 'cannot make its member.ring' in self.verb(0, 'status').stdout, 'the trouble', 30)
        os.rmdir(in_the_way)
        await_that(lambda: 'member.ring' not in self.verb(0, 'status').stdout, 'the next attempt', 30)

    def test_a_member_ends_in_order_when_its_ring_is_deleted(self):
        leader, *_ = self.start_sound_cluster()
        await_that(lambda: '"ring"' in run([FULMAR, 'cluster', 'verify', self.directory(leader), '--json']).stdout, 'a ring', 30)
        self.put(leader, 'kept')
        os.remove(f'{self.directory(leader)}/member.ring')
        self.assertEqual(self.nodes[leader].wait(), 1)
        self.assertIn('member.ring was deleted or replaced', self.nodes[leader].stderr)
        self.start_member(leader)
        await_that(lambda: self.readiness(leader)[0] == 200, 'it votes again', 30)

    def test_a_member_ends_when_its_directory_is_deleted(self):
        leader, member, _ = self.start_sound_cluster()
        shutil.rmtree(self.directory(member))
        self.assertEqual(self.nodes[member].wait(), 1)
        line = self.nodes[member].stderr.splitlines()[-1]
        self.assertIn(f'{self.directory(member)} or its archive.lock was deleted', line)
        self.assertIn('archive.lock was deleted', run([FULMAR, 'errors', '--dir', f'{self.scratch}/driver{member}']).stdout)
        await_that(lambda: self.status(leader)['failures_bearable'] == 0, 'the leader counts it no longer', 30)

        self.start_member(member)
        await_that(lambda: self.readiness(member)[0] == 503 and 'has lost its disk' in self.verb(leader, 'status').stdout,
                   'the leader sees the empty directory', 30)
        # It gets no vote before it has acknowledged anything, however short the log is.
        self.nodes[member].child.send_signal(signal.SIGSTOP)
        replaced = follow(line.replace(f'/driver{member}', f'/driver{leader}'), 'replace')
        self.assertEqual(replaced.returncode, 0, replaced.output())
        self.put(leader, 'later')
        self.assertEqual([each['id'] for each in self.status(leader)['members'] if not each['voter']], [member])
        self.nodes[member].child.send_signal(signal.SIGCONT)
        await_that(lambda: self.status(leader)['failures_bearable'] == 1, 'three sound voters', 30)

    def mount_small_disk(self, member):
        os.mkdir(self.directory(member))
        mount = ['mount', '-t', 'tmpfs', '-o', 'size=2m', 'tmpfs', self.directory(member)]
        if subprocess.run(mount, capture_output=True, check=False).returncode != 0:
            self.skipTest('this user may not mount a small disk')
        self.addCleanup(subprocess.run, ['umount', '--lazy', self.directory(member)], check=False)

    def start_put(self, key, value):
        members = ','.join(f'{member}=127.0.0.1:{port}' for member, port in enumerate(self.ports))
        return self.start([FULMAR, 'cluster', 'put', key, value, '--dir', f'{self.scratch}/driver0', '--members', members])

    def fill_disks(self):
        """Stores values until a member ends. Returns that member's process and the size of the state."""
        value = 'x' * 30_000
        for key in range(100):
            put = self.start_put(key, value)
            await_that(lambda: any(process.poll() is not None for process in (put, *self.nodes.values())), 'an outcome', 30)
            if ended := [node for node in self.nodes.values() if node.poll() is not None]:
                put.kill()
                return ended[0], (key + 1) * len(value)
        self.fail('the disks never filled')

    def test_the_advice_for_full_disks_shortens_the_log(self):
        for member in MEMBERS:
            self.mount_small_disk(member)
        self.start_sound_cluster()
        ended, state_size = self.fill_disks()
        self.assertEqual(ended.wait(), 1)
        self.assertIn('make room on that disk', ended.stderr.splitlines()[-1])
        for node in self.nodes.values():
            node.stop()

        leader, *_ = self.start_sound_cluster()
        self.verb(leader, 'snapshot')
        await_that(lambda: 'last snapshot failed' in self.verb(leader, 'status').stdout, 'no snapshot fits', 30)
        advice = self.verb(leader, 'status').stdout
        self.assertIn("first make room for two snapshots and a segment on every member's disk", advice)
        for member in MEMBERS:
            size = shutil.disk_usage(self.directory(member)).total + 2 * state_size + SEGMENT
            subprocess.run(['mount', '-o', f'remount,size={size}', self.directory(member)], check=True)
        for _ in range(2):
            before = self.status(leader)['snapshot']
            self.assertEqual(follow(advice, 'snapshot').returncode, 0)
            await_that(lambda: self.status(leader)['snapshot'] > before, 'the status shows the new snapshot', 30)
        self.await_cut()
        self.assertEqual(self.start_put('more', 'x' * 30_000).wait(), 0)
        self.assertNotIn('last snapshot failed', self.verb(leader, 'status').stdout)

    def empty(self, member):
        self.assertEqual(self.nodes[member].stop(), 0)
        shutil.rmtree(self.directory(member))
        self.start_member(member)

    def seen(self, member, by):
        return next(each for each in self.status(by)['members'] if each['id'] == member)

    def put(self, beside, value):
        done = run([FULMAR, 'cluster', 'put', 'key', value, '--dir', f'{self.scratch}/driver{beside}',
                    '--members', f'{beside}=127.0.0.1:{self.ports[beside]}', '--timeout', 30], 60)
        self.assertEqual(done.returncode, 0, done.output())

    def test_an_emptied_member_is_not_ready_until_it_is_replaced(self):
        leader, emptied, other = self.start_sound_cluster()
        self.assertIn('can bear 1 more failure', self.verb(leader, 'status').stdout)
        self.empty(emptied)
        for member in MEMBERS:
            await_that(lambda: self.seen(emptied, by=member)['standing'] == 'lost_disk', f'the news at {member}', 30)
        self.assertFalse(self.seen(emptied, by=leader)['voter'])
        self.assertEqual(self.status(leader)['failures_bearable'], 0)
        self.assertFalse(self.status(emptied)['ready'])
        await_that(lambda: f'replace {emptied} --dir {self.scratch}/driver{emptied}`' in self.status(emptied)['why_not_ready'],
                   'a command that is ready to paste', 30)
        await_that(lambda: 'replace' in self.readiness(emptied)[1], 'a probe that names the cure', 30)
        self.assertEqual(self.readiness(emptied)[0], 503)
        self.assert_refused(self.verb(leader, 'transfer', emptied), 1, 'lost its disk')

        text = self.verb(emptied, 'status').stdout
        self.assertRegex(text, rf'member {emptied} +no vote lost its disk')
        self.assertIn(f'`fulmar cluster replace {emptied} --dir {self.scratch}/driver{emptied}`', text)
        replaced = follow(self.readiness(emptied)[1], 'replace', env={'FULMAR_DIR': f'{self.scratch}/driver{emptied}'})
        self.assertIn(f'taking member {emptied} in', replaced.stdout, replaced.output())
        await_that(lambda: self.readiness(emptied)[0] == 200, 'a member that is ready', 30)
        self.assertEqual(self.nodes[other].stop(), 0)
        self.put(leader, 'after the next stop')

    def test_without_a_quorum_of_disks_the_status_names_recover(self):
        survivor, *lost = self.start_sound_cluster()
        self.empty(lost[0])
        self.nodes[lost[1]].kill()
        await_that(lambda: self.status(survivor)['leader'] < 0, 'the end of the quorum', 30)
        await_that(lambda: f'cluster replace {lost[0]}' in self.verb(survivor, 'status').stdout, 'replace', 30)
        self.assertFalse(self.status(survivor)['needs_recovery'], 'the dead member may come back with its disk')
        shutil.rmtree(self.directory(lost[1]))
        self.start_member(lost[1])
        for member in MEMBERS:
            await_that(lambda: 'recover' in self.verb(member, 'status').stdout, f'recover at {member}', 30)
        self.assertTrue(self.status(survivor)['needs_recovery'])
        advice = self.verb(survivor, 'status').stdout
        self.assertRegex(advice, r'(?s)status --members .*only if no member leads.*move the directory aside')
        self.assertNotIn('empty it', advice)

        self.assertEqual(self.nodes[survivor].stop(), 0)
        plan = run([FULMAR, 'cluster', 'recover', self.directory(survivor)])
        done = follow(plan.stdout, 'recover')
        self.assertIn('cluster replace', done.stdout, done.output())
        self.start_member(survivor)
        self.assertEqual(self.leader(), survivor)
        self.empty(lost[0])
        await_that(lambda: self.status(survivor)['removed'] == lost, 'members that were given up', 30)
        # The emptied member hears no leader, and points to the status that has one.
        text = self.verb(lost[0], 'status').stdout
        self.assertNotIn('too few voters', text)
        remote = follow(text, 'status', env={'FULMAR_DIR': f'{self.scratch}/none'})
        self.assertIn(f'leader is member {survivor}', remote.stdout, remote.output())
        replaced = follow(remote.stdout, 'replace')
        self.assertEqual(replaced.returncode, 0, replaced.output())
        await_that(lambda: self.readiness(lost[0])[0] == 200, 'a second voter', 30)

    def test_recover_names_the_end_that_a_copy_of_a_running_member_has(self):
        leader, *_ = self.start_sound_cluster()
        # `cp -r` may copy the ring and a segment's checksums some time before the segment.
        await_that(lambda: '"ring"' in run([FULMAR, 'cluster', 'verify', self.directory(leader), '--json']).stdout, 'a ring', 30)
        early = [shutil.copy(f'{self.directory(leader)}/{name}', self.scratch) for name in ('member.ring', '0-0.crc')]
        self.put(leader, 'between the two')
        copy = copy_while_running(self.directory(leader), f'{self.scratch}/copy')
        for path in early:
            shutil.copy(path, copy)

        plan = json.loads(run([FULMAR, 'cluster', 'recover', copy, '--json']).stdout)
        text = run([FULMAR, 'cluster', 'recover', copy]).stdout
        self.assertEqual(follow(text, 'recover').returncode, 0)
        log = map(json.loads, run([FULMAR, 'cluster', 'log', copy, '--json']).stdout.splitlines())
        advice = text.partition('without a sequencer')[2].replace(' DIR', f' {self.directory(leader)}')
        lost = map(json.loads, follow(advice, 'log').stdout.splitlines())
        self.assertEqual([b'between the two' in bytes.fromhex(line['hex']) for line in lost if line['kind'] == 'message'], [True])
        new_term = [line for line in log if line['kind'] == 'term'][-1]
        self.assertGreaterEqual(int(new_term['text'].split(':')[0]), plan['next_term'])
        self.assertEqual(plan['log_end'], new_term['position'])
        self.assertIn(f'commands after position {new_term["position"]} are lost', text)
        self.assertIn(f'The files go on to {plan["frames_end"]}', text)


if __name__ == '__main__':
    main()
