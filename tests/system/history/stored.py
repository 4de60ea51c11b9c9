"""What a member, a replica and a backup once stored at level 2 (tests/golden/history), opened by today's programs. Also the
directories of level 1, whose level is raised."""
import json
import os
import shutil
import tarfile

from harness import await_that, main
from samples import SETTINGS, HistoryTest

GOLDEN = os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', '..', 'golden')


class StoredHistory(HistoryTest):
    def unpack(self, sample):
        self.stored = os.path.join(self.scratch, 'stored')
        with tarfile.open(os.path.join(GOLDEN, sample, 'stored.tar.xz')) as archive:
            archive.extractall(self.stored)
        with open(os.path.join(GOLDEN, sample, 'stored.json'), encoding='ascii') as file:
            return json.load(file)

    def start_from(self, *folders):
        def fill(directory):
            for number, folder in enumerate(folders):
                shutil.copytree(f'{self.stored}/{folder}', f'{directory}/node{number}')
        self.members(len(folders), fill, **SETTINGS)
        await_that(lambda: self.leader.status()['serving'], 'a leader that serves', 30)

    def start_replica(self, name, *args):
        """Returns the process, and the line that says where its state came from."""
        replica = self.peer('count', '--replica', name, *args)
        replica.await_line('live at index', 30)
        return replica, replica.await_line('began with')

    def test_each_message_is_in_its_place(self):
        known = self.unpack('history')
        for name, lines in self.describe_backup(f'{self.stored}/backup').items():
            # A line may have new keys.
            wanted = known.pop(name)
            self.assertEqual([{key: line.get(key) for key in each} for line, each in zip(lines, wanted, strict=True)], wanted)
        del known['facts']
        self.assertEqual(self.messages(self.stored), known)

    def test_the_members_log_has_no_unknown_entry(self):
        self.unpack('history')
        for flags in ([], ['--commands']):
            kinds = {line.split()[1] for line in self.tool('cluster', 'log', f'{self.stored}/node0', *flags).splitlines()}
            self.assertEqual(kinds & {'unknown', 'other', 'note', 'order'}, {'note', 'order'} if flags else {'note'})

    def test_a_member_and_replicas_go_on_from_there(self):
        facts, = self.unpack('history')['facts']
        self.start_from('node0')
        status = self.leader.status()
        self.assertEqual((status['history'], status['branch']), (facts['history'], facts['branch']))
        self.assertEqual([backup['name'] for backup in status['backups']], ['nightly'])
        self.assertIn('from member 0', self.start_replica('empty')[1])
        self.assertNotIn('from member', self.start_replica('a', '--snapshots', f'{self.stored}/a')[1])
        self.assertEqual(self.ask(2), facts['count'] + 2)

    def test_a_rise_from_level_2_keeps_the_history_and_the_snapshots(self):
        facts, = self.unpack('history')['facts']
        self.start_from('node0')
        self.assertEqual(self.leader.status()['level'], 6)
        self.order_member('cluster', 'upgrade')
        status = self.leader.status()
        self.assertEqual((status['level'], status['history'], status['branch']), (7, facts['history'], facts['branch']))
        self.assertEqual([backup['name'] for backup in status['backups']], ['nightly'])
        self.assertIn('from member 0', self.start_replica('empty')[1])
        self.assertEqual(self.ask(2), facts['count'] + 2)

    def check_restored(self, folder, facts):
        self.start_from(folder)
        self.assertEqual(self.leader.status()['branch']['cause'], 'restored')
        self.assertIn('from member 0', self.start_replica('empty')[1])
        self.assertEqual(self.ask(2), facts['count'] + 2)

    def test_the_restored_directory_goes_on(self):
        self.check_restored('restored', self.unpack('history')['facts'][0])

    def test_the_backup_restores(self):
        facts, = self.unpack('history')['facts']
        self.tool('backup', 'restore', f'{self.stored}/backup', '--to', 'end', '--member', f'0={self.stored}/today')
        self.check_restored('today', facts)

    def test_the_directories_of_the_release_reach_the_newest_level(self):
        sources = self.unpack('release-579fdcf/sequencer')['sources']
        self.start_from('node0', 'node1', 'node2')
        self.assertEqual(self.leader.status()['level'], 6)
        await_that(lambda: not self.leader.status()['upgrade_waits_for'], 'all members have reported', 30)
        self.order_member('cluster', 'upgrade')
        replica, _ = self.start_replica('c', '--no-await-switch', '--snapshots', f'{self.stored}/c')
        # The replica's snapshot has three answers that were never sent.
        answered = next(source['sequence'] for source in sources if source['name'] == 'counter') + 3
        self.assertEqual(self.ask(2), answered + 2)
        self.order_member('sequencer', 'snapshot', 'counter')
        self.assertIn('from member', self.start_replica('empty')[1])
        replica.kill()
        self.assertEqual(self.ask(2), answered + 4)

    def test_a_raise_keeps_the_log_of_a_snapshot_that_is_only_in_a_folder(self):
        self.stored = os.path.join(self.scratch, 'stored')
        shutil.unpack_archive(os.path.join(GOLDEN, 'history/first-level.tar.xz'), self.stored)
        self.members(1, lambda directory: shutil.copytree(f'{self.stored}/node0', f'{directory}/node0'),
                     **{**SETTINGS, 'sequencer': {'enabled': True, 'retention': '0'}})
        for _ in range(2):  # A purge would follow the second one.
            before = self.leader.status()['snapshot']
            self.order_member('cluster', 'snapshot')
            await_that(lambda before=before: self.leader.status()['snapshot'] > before, "the member's snapshot", 30)
        await_that(lambda: "replica 'a'" in self.order_member('sequencer', 'status'), 'the claim in the status', 10)
        replica = self.peer('count', '--replica', 'a', '--snapshots', f'{self.stored}/a')
        await_that(lambda: 'switch counter --to VERSION' in replica.output(), 'the advice', 30, replica)
        self.order_member('sequencer', 'switch', 'counter', '--to', 1)
        replica.await_line('live at index', 30)
        self.assertIn('in its folder', replica.await_line('began with'))
        self.assertEqual(self.ask(1), 30_002)


if __name__ == '__main__':
    main()
