"""Directories that the releases' programs wrote, opened by today's: an archive's, and three members' of a cluster."""
import json
import os
import shutil
import tarfile

from samples import Archive, Members, member_ports, numbers
from surface import RELEASES

from harness import FULMAR, SystemTest, await_that, json_lines, main, run


class Stored(SystemTest):
    golden = RELEASES['d41944b']

    def unpack(self, name):
        """The directory, and what the release said of it."""
        directory = os.path.join(self.scratch, name)
        with tarfile.open(os.path.join(self.golden, f'{name}.tar.xz')) as archive:
            archive.extractall(directory)
        with open(os.path.join(self.golden, f'{name}.json'), encoding='ascii') as file:
            return directory, json.load(file)

    def assert_has(self, row, known):
        """New keys are welcome."""
        self.assertEqual({key: row.get(key) for key in known}, known)


class StoredArchive(Stored):
    def test_all_recordings_are_listed_sound_and_replayed(self):
        directory, recordings = self.unpack('archive')
        for recording in recordings:
            row = recording['row']
            # Of the request that asked for the list.
            del row['control_session_id'], row['correlation_id']
            if row['active']:
                # It was when its archive was killed.
                row.update(active=False, stop_position=row['end_position'])
                del row['stop_timestamp_ms']
        ended = [recording['row'] for recording in recordings if 'stop_timestamp_ms' in recording['row']]

        def offline(verb):
            process = run([FULMAR, 'archive', verb, '--json', '--archive-dir', directory])
            self.assertEqual(process.returncode, 0, process.output())
            return json_lines(process.stdout)
        listed = {row['recording_id']: row for row in offline('ls')}
        self.assertEqual(set(listed), {recording['row']['recording_id'] for recording in recordings})
        for row in ended:
            self.assert_has(listed[row['recording_id']], row)
        self.assertEqual(offline('verify')[-1]['bad'], 0)

        archive = Archive(directory, self.dir)
        self.addCleanup(archive.process.finish)
        listed = {row['recording_id']: row for row in archive.rows()}
        for recording in recordings:
            with self.subTest(recording=recording['row']['recording_id']):
                self.assert_has(listed[recording['row']['recording_id']], recording['row'])
                self.assertEqual(archive.verb('replay', str(recording['row']['recording_id'])).splitlines(),
                                 numbers(*recording['numbers']))
        # And what comes now goes beside it.
        new = archive.record('aeron:ipc', 1001, numbers(1, 100))
        self.assertGreater(new, max(listed))
        self.assertEqual(archive.verb('replay', str(new)).splitlines(), numbers(1, 100))


class StoredCluster(Stored):
    def start_members(self, directory, absent=None):
        members = Members(directory, self.scratch, member_ports(3), absent=absent)
        for process in members.processes:
            self.addCleanup(process.finish)
        return members

    def test_members_have_their_state_and_sessions(self):
        directory, before = self.unpack('cluster')
        members = self.start_members(directory)
        members.leader()
        for was, now in zip(before, members.await_equal()):
            with self.subTest(member=was['member']):
                self.assertEqual(now['level'], 6)
                self.assertGreaterEqual(now['commit'], was['commit'])
                for key in ('snapshot', 'sessions', 'log_begin', 'durability'):
                    self.assertEqual(now[key], was[key], key)
                self.assertEqual([member['disk'] for member in now['members']],
                                 [member['disk'] for member in was['members']])
        self.assertIn(' 1 passed', members.clients('read').stdout)
        self.assertEqual(len({state['state_hash'] for state in members.await_equal()}), 1)

    def test_two_members_serve_without_the_third(self):
        members = self.start_members(self.unpack('cluster')[0], absent=2)
        self.assertEqual(members.status(members.leader())['level'], 6)
        self.assertIn(' 1 passed', members.clients('read').stdout)

    def test_a_member_without_its_log_is_taken_in_again(self):
        directory, _ = self.unpack('cluster')
        shutil.rmtree(os.path.join(directory, 'node1'))
        members = self.start_members(directory)
        leader = members.leader()

        def is_taken_in():
            # Refused until it was heard, and once it is done.
            run([FULMAR, 'cluster', 'replace', '1', '--dir', f'{self.scratch}/driver{leader}'])
            own = next(member for member in members.status(leader)['members'] if member['id'] == 1)
            return own['voter'] and members.status(1)['role'] in ('follower', 'leader')
        await_that(is_taken_in, 'the emptied member votes again', 60)
        self.assertIn(' 1 passed', members.clients('read').stdout)


class SecondArchive(StoredArchive):
    golden = RELEASES['579fdcf']


class SecondCluster(StoredCluster):
    golden = RELEASES['579fdcf']


class ThirdArchive(StoredArchive):
    golden = RELEASES['f94f2fc1']


class ThirdCluster(StoredCluster):
    golden = RELEASES['f94f2fc1']


class FourthArchive(StoredArchive):
    golden = RELEASES['725b6284']


class FourthCluster(StoredCluster):
    golden = RELEASES['725b6284']


class FifthArchive(StoredArchive):
    golden = RELEASES['4d1ab0a0']


class FifthCluster(StoredCluster):
    golden = RELEASES['4d1ab0a0']


class SixthArchive(StoredArchive):
    golden = RELEASES['93c2c880']

    def test_the_detached_recording_goes_on(self):
        archive = Archive(self.unpack('archive')[0], self.dir)
        self.addCleanup(archive.process.finish)
        archive.publish('aeron:ipc', 1005, numbers(1, 10))
        await_that(lambda: [row['end_position'] for row in archive.rows('--stream', '1005')] == [1500 * 64, 10 * 64],
                   'a second recording')


class SixthCluster(StoredCluster):
    golden = RELEASES['93c2c880']
    test_a_member_without_its_log_is_taken_in_again = None  # The older samples try that.


class SeventhArchive(SixthArchive):
    golden = RELEASES['e29665a5']


class SeventhCluster(SixthCluster):
    golden = RELEASES['e29665a5']


if __name__ == '__main__':
    main()
