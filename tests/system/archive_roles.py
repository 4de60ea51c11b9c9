"""Archives with sealed links, and a driver for each role: the cases of tests/archive_peer/roles_test.cc, and the tool."""
import os

from harness import FULMAR, main, run
from harness.archive_rig import ArchiveTest
from harness.certificates import Authority

CLIENTS = ['ann.reader.test', 'teller.gateway.test', 'till.gateway.test', 'night.operator.test', 'm0.member.test']


class ArchiveRoles(ArchiveTest):
    def setUp(self):
        super().setUp()
        self.authority = Authority(self.scratch)

    def folder(self, name):
        return self.authority.write_folder(f'{self.scratch}/{name}.secure', name)

    def sealed_archive(self, name, *options):
        return self.archive(f'{name}.archive', f'{self.scratch}/{name}', '--driver', f'secure-dir={self.folder(name)}', *options)

    def test_every_role(self):
        first = self.sealed_archive('archive.reader.test', '--driver', 'secure-peer=member')
        second = self.sealed_archive('copy.reader.test')
        for name in CLIENTS:
            self.driver('--secure-dir', self.folder(name), directory=f'{self.scratch}/{name}')
        cases = run([os.environ['ARCHIVE_ROLES']], 200, env={
            'ARCHIVE_DRIVERS': self.scratch, 'ARCHIVE_CONTROL_CHANNEL': first.channel, 'ARCHIVE_SECOND_CHANNEL': second.channel})
        self.assertEqual(cases.returncode, 0, cases.stdout + first.stderr + second.stderr)
        self.assertIn('ann.reader.test has the role reader, and only an operator', first.stderr)
        self.assertRegex(first.stderr, "peer=ann.reader.test: its control session is another client's")
        self.assertIn("it is in this machine's shared memory, but the client is on night.operator.test", first.stderr)

    def test_programs_on_the_archives_driver_need_no_change(self):
        archive = self.sealed_archive('archive.reader.test')
        cases = run([os.environ['ARCHIVE_PEER'], '--test-case=*response*,*merge*,*persistent*'], 200, env={
            'FULMAR_DIR': f'{self.scratch}/archive.reader.test', 'ARCHIVE_CONTROL_CHANNEL': archive.channel})
        self.assertEqual(cases.returncode, 0, cases.stdout + archive.stderr)

    def test_a_timeout_says_why_the_link_was_refused(self):
        archive = self.sealed_archive('archive.reader.test')
        self.driver()
        self.await_refusal_of([FULMAR, 'archive', 'list', '--dir', self.dir, '--archive', archive.channel, '--timeout', 2],
                              'it takes only sealed packets')


if __name__ == '__main__':
    main()
