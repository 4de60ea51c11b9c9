"""The log says who has given each command."""
import json
import os
import pwd
import socket

from harness import FULMAR, await_that, main, run
from harness.book_rig import BookTest

USER = f'user:{pwd.getpwuid(os.getuid()).pw_name}@{socket.gethostname()}'


def carried_out(author, *commands):
    return [(author, stage, command) for command in commands for stage in ('begun', 'done')]


class Authors(BookTest):
    def export(self, *flags):
        return run([FULMAR, 'sequencer', 'log', '--member-dir', self.leader.dir, *flags]).stdout

    def exported(self, *flags):
        events = map(json.loads, self.export('--json', *flags).splitlines())
        return [(each['by'], each['stage'], each['command']) for each in events if 'by' in each]

    def await_exported(self, expected, *flags):
        await_that(lambda: len(self.exported(*flags)) >= len(expected), 'the records', 30)
        self.assertEqual(self.exported(*flags), expected)

    def test_a_login_is_named_and_a_refusal_leaves_nothing(self):
        self.members_with_operator(1)
        trader, operator = (['--credentials-file', self.login(name)] for name in ('trader', 'operator'))
        self.live('a', *trader)
        self.assertEqual(self.control('halt', 'book', *trader).returncode, 1)
        self.assertEqual(self.control('halt', 'nobody', *operator).returncode, 1)
        self.assertEqual(self.control('continue', 'book', *operator).returncode, 1)
        self.assertEqual(self.control('promote', 'book', 'x by login:eve', '--timeout', 1, *operator).returncode, 1)
        self.assert_done(self.control('halt', 'book', *operator))
        failed = [('login:operator', stage, 'sequencer promote book x%20by%20login%3Aeve') for stage in ('begun', 'failed')]
        self.await_exported(failed + carried_out('login:operator', 'sequencer halt book'))
        for flags in ([], ['--csv']):
            self.assertIn('by login:operator stage done recorded 2', self.export(*flags))

    def test_commands_through_a_followers_directory(self):
        self.members(3, level=6)
        self.live('a')
        follower, other = (member for member in self.cluster.members if member is not self.leader)
        commands = ['cluster suspend', 'cluster resume', 'cluster snapshot', f'cluster demote {other.id}']
        for command in ['cluster upgrade', *commands]:
            self.assert_done(run([FULMAR, *command.split(), '--dir', follower.driver_dir]))
        self.await_exported(carried_out(USER, 'cluster upgrade', *commands))
        self.assertEqual(self.exported('--source', 'book'), [])
        self.assertRegex(run([FULMAR, 'cluster', 'log', self.leader.dir]).stdout,
                         rf'{USER} begun cluster suspend\n +\d+ action .*\n.* done cluster suspend')

    def test_a_source_has_its_switches(self):
        self.members()
        self.live('a')
        desk = self.gateway()
        desk.ask(5)
        self.do('snapshot', 'book')
        self.waiting('b', version=2)
        self.do('switch', 'book', '--to', 2)
        self.assertEqual(desk.ask(1), 'position 6')
        self.await_exported(carried_out(USER, 'sequencer snapshot book', 'sequencer switch book --to 2'), '--source', 'book')
        self.assertIn('book has handed over', self.export('--source', 'book'))
        self.assertNotIn('tick', self.export('--source', 'desk'))


if __name__ == '__main__':
    main()
