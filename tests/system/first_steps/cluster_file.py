"""The file that names a cluster: where it is looked for, how it may be written, and whom it is trusted with."""
import os
import pathlib
import unittest

from harness import IS_ROOT, main, run
from harness.dev_rig import BANK, TELLER, TOOL, DevTest

STATUS = [TOOL, 'sequencer', 'status']


class ClusterFile(DevTest):
    def setUp(self):
        super().setUp()
        self.dev('--', BANK)
        self.file = pathlib.Path('.fulmar/cluster.toml').resolve()
        self.text = self.file.read_text()

    def assert_works(self, command, **options):
        ended = run(command, **options)
        self.assertEqual(ended.returncode, 0, ended.output())
        return ended

    def test_where_it_is_found(self):
        self.assertEqual(self.assert_works(STATUS).stderr, '')
        self.assert_works([TOOL, 'stat'])
        for variable in ('FULMAR_DIR', 'AERON_DIR'):
            self.assert_refused(run([TELLER, 'a 1'], env={variable: self.scratch}), 1, 'no cluster is named', variable)
        self.assert_refused(run([TOOL, 'send', '--dir', self.scratch, 'a 1']), 2, 'no cluster is named')
        self.enter('elsewhere')
        self.assert_refused(run([TOOL, 'send', 'a 1']), 2, 'no cluster is named')
        self.assert_works([TELLER, 'a 1', f'--cluster={self.file.parent}'])
        named = {'FULMAR_CLUSTER': str(self.file)}
        self.assertEqual(self.assert_works([TOOL, 'sequencer', 'snapshot'], env=named).stderr, 'cluster dev\n')
        self.assert_refused(run([*STATUS, '--cluster', '']), 2, 'empty')
        # The file's login does not go to members that a flag names, although they are the same here.
        members = self.text.split('\n')[-2].replace(' ', '').replace('"', '')
        self.assertEqual(run([*STATUS, '--members', members], env=named).returncode, 1)
        self.assert_refused(run([*STATUS, '--members', members, '--cluster', self.file]), 2, 'give one')

    def test_the_variable_is_named_beside_another_dev_cluster(self):
        named = {'FULMAR_CLUSTER': str(self.file)}
        self.assertEqual(self.assert_works([TELLER, 'a 1'], env=named).stderr, '')
        self.enter('other')
        os.mkdir('.fulmar')
        pathlib.Path('.fulmar/cluster.toml').write_text('name = "other"\n[members]\n0 = "127.0.0.1:1"\n')
        for command in ([TELLER, 'a 1'], [TOOL, 'send', 'a 1'], STATUS):
            self.assertRegex(self.assert_works(command, env=named).stderr, r'\Acluster dev, which FULMAR_CLUSTER names.*\n\Z')
        self.assertEqual(self.assert_works([TOOL, 'send', 'a 1', '--cluster', self.file], env=named).stderr, 'cluster dev\n')

    def test_as_people_save_it(self):
        for data in (('\ufeff' + self.text.replace('\n', '  # note\r\n')).encode(),
                     self.text.encode('utf-16'), self.text.strip().encode()):
            self.file.write_bytes(data)
            self.assert_works(STATUS)
        for text, words in ((self.text.replace('name', 'nmae'), "did you mean 'name'"),
                            ('id = 0\n' + self.text, "not a member's"),
                            (self.text.replace('"dev"', 'dev'), 'in quotes'), ('', 'no name'), ('name = "x"\n', 'no members'),
                            ('secure = "send"\n' + self.text, 'no secure-dir'),
                            ('secure = "off"\n' + self.text, 'accept, send or require'),
                            ('name = "x"\nmembers = "0=a:1"\n', 'a table'), (self.text + 'login = "x"\n', 'host:port')):
            self.file.write_text(text)
            self.assert_refused(run(STATUS), 2, 'cluster.toml', words)

    def test_a_file_that_is_found_unasked_stays_in_its_folder(self):
        outside = pathlib.Path('secret')
        outside.write_text('dev x\n')
        os.symlink(outside.resolve(), '.fulmar/link')
        for old, new, words in (('127.0.0.1', '192.0.2.1', 'loopback'), ('"login"', '"../secret"', 'outside'),
                                ('[members]', 'secure-dir = ".."\n[members]', 'outside'),
                                ('"login"', '"link"', 'outside'), ('/dev/shm/fulmar-dev-', '/dev/shm/', 'outside')):
            self.file.write_text(self.text.replace(old, new))
            self.assert_refused(run(STATUS), 2, words, '--cluster')

    @unittest.skipUnless(IS_ROOT, 'it needs a file of another user')
    def test_a_file_of_another_user_must_be_named(self):
        os.chown(self.file, 65534, 65534)
        self.assert_refused(run(STATUS), 2, 'another user')
        self.assert_works([*STATUS, '--cluster', '.fulmar'])

    def test_a_file_of_another_cluster_is_refused_by_the_members(self):
        pathlib.Path('.fulmar/other').write_text('dev another-secret\n')
        os.chmod('.fulmar/other', 0o600)
        self.file.write_text(self.text.replace('"login"', '"other"'))
        self.assert_refused(run([TELLER, 'a 1']), 1, 'credentials')


if __name__ == '__main__':
    main()
