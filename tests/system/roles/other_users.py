"""Nothing that the programs make is open to other users of the machine, whatever the umask."""
import os
import pathlib
import shutil
import stat
import unittest

from harness import FULMAR, IS_ROOT, SystemTest, await_that, main, run, udp_ports
from harness.archive_rig import ARCHIVE


class OtherUsers(SystemTest):
    def setUp(self):
        super().setUp()
        self.addCleanup(os.umask, os.umask(0))
        self.top = pathlib.Path(self.scratch, 'made')

    def succeed(self, *words):
        ended = run([FULMAR, *words], 60)
        self.assertEqual(ended.returncode, 0, ended.output())

    def archive(self, directory, *options):
        archive = self.start([ARCHIVE, '--dir', self.top / 'memory/archive', '--archive-dir', directory, '--topic', 'quotes',
                              '--control-channel', 'aeron:udp?endpoint=127.0.0.1:0', *options])
        archive.await_line('ready', 60)
        return archive

    def test_no_file_has_bits_for_others(self):
        top, members = self.top, f'0=127.0.0.1:{udp_ports(5)}'
        self.start([os.environ['FULMAR_NODE'], '--id', '0', '--dir', top / 'data/log', '--driver-dir', top / 'memory/node',
                    '--members', members, '--sequencer.enabled', 'true', '--may-found', 'true', '--log-term-length', '1m',
                    '--segment-length', '1m']).await_line('ready', 60)
        reach = ['--dir', top / 'memory/node', '--members', members]
        self.start([os.environ['SEQUENCER_PEER'], 'count', '--replica', 'a', *reach]).await_line('live at', 60)
        self.succeed('send', '1', *reach)
        self.succeed('sequencer', 'snapshot', '--dir', top / 'memory/node')
        self.succeed('backup', 'run', top / 'backups/first', '--once', *reach)
        self.succeed('backup', 'restore', top / 'backups/first', '--to', 'end', '--member', f'0={top}/restored/log')
        self.archive(top / 'data/archive', '--mark-file-dir', top / 'marks')
        self.succeed('pub', '--topic', 'quotes', '--message', 'x', '--dir', top / 'memory/archive')
        self.driver('--event-log', 'admin', '--event-log-filename', top / 'events', directory=str(top / 'memory/driver'))
        self.succeed('init', 'prod', '10.0.0.10', '--plain', '--out', top / 'prod')
        self.succeed('secure', 'add', top / 'prod', 'gateway', 'teller')

        modes = {str(path): path.lstat().st_mode for path in [top, *top.rglob('*')] if not path.is_symlink()}
        self.assertEqual([path for path, mode in modes.items() if mode & stat.S_IRWXO], [])
        self.assertEqual([stat.S_IMODE(modes[f'{top}/{name}']) for name in ('events', 'memory/node/cnc.dat')], [0o660] * 2)

    def test_a_group_that_only_watches_cannot_read_streams(self):
        os.umask(0o022)
        driver = self.driver()
        self.start([FULMAR, 'pub', '--channel', 'aeron:ipc', '--message', 'x', '--dir', driver.dir])
        buffer = await_that(lambda: next((path for path in pathlib.Path(driver.dir).rglob('*.logbuffer') if path.stat().st_size),
                                         None), 'a buffer')
        self.assertEqual([stat.S_IMODE(path.stat().st_mode) for path in (buffer, pathlib.Path(driver.dir, 'cnc.dat'))],
                         [0o600, 0o640])

    def test_a_start_closes_the_directory_of_an_earlier_release(self):
        for name, before, after in ('old', 0o755, 0o750), ('shared', 0o1777, 0o1777):
            directory = pathlib.Path(self.scratch, name)
            directory.mkdir()
            directory.chmod(before)
            self.archive(directory).stop()
            self.assertEqual(stat.S_IMODE(directory.stat().st_mode), after)

    @unittest.skipUnless(IS_ROOT, 'it needs another user')
    def test_a_directory_that_another_user_has_opened_to_everybody_is_refused(self):
        directory = pathlib.Path(self.scratch, 'prepared')
        directory.mkdir()
        os.chown(directory, 65534, 65534)
        for option in '--dir', '--archive-dir', '--mark-file-dir':
            places = {'--dir': self.top / 'memory', '--archive-dir': self.top / 'data', option: directory}
            refused = run([ARCHIVE, *[word for pair in places.items() for word in pair]])
            self.assertNotEqual(refused.returncode, 0)
            self.assertIn('everybody can replace its files', refused.stderr)
        refused = run([ARCHIVE, '--dir', self.top / 'memory', '--archive-dir', self.top / 'data',
                       '--driver', f'secure-dir={directory}'])
        self.assertIn('and so choose who is trusted', refused.stderr)
        self.assertEqual(list(directory.iterdir()), [])

    @unittest.skipUnless(IS_ROOT, 'it needs another user')
    def test_another_user_is_told_to_join_the_group(self):
        os.chmod(self.scratch, 0o755)
        tool = shutil.copy(FULMAR, self.scratch)
        driver = self.driver()
        for verb in ['stat'], ['sub', '--channel', 'aeron:ipc']:
            refused = run(['setpriv', '--reuid', '65534', '--regid', '65534', '--clear-groups', tool, *verb, '--dir', driver.dir])
            self.assert_refused(refused, 1, 'join its group', '"Files are closed to other users"')
        joined = ['setpriv', '--reuid', '65534', '--regid', '65534', '--groups', str(os.getegid()), tool]
        self.assertEqual(run([*joined, 'stat', '--dir', driver.dir]).returncode, 0)
        sub = self.start([*joined, 'sub', '--channel', 'aeron:ipc', '--count', '1', '--dir', driver.dir])
        self.succeed('pub', '--channel', 'aeron:ipc', '--message', 'x', '--dir', driver.dir)
        self.assertEqual((sub.wait(), sub.stdout), (0, 'x\n'))


if __name__ == '__main__':
    main()
