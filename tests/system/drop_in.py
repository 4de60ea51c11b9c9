"""A member and an archive that start as root, with the environment of the packages' drop-in, leave no file to root.
The other drop-in attaches an archive to a driver."""
import os
import pathlib
import re
import unittest

from harness import FULMAR, IS_ROOT, SystemTest, main, run, udp_ports
from privileges import USER, identity

NODE = os.environ.get('FULMAR_NODE', 'build/bin/fulmar-node')
ARCHIVE = os.environ.get('FULMAR_ARCHIVE', 'build/bin/fulmar-archive')
DROP_IN = pathlib.Path(__file__).resolve().parents[2] / 'scripts/packaging/without-iommu.conf'
ENVIRONMENT = dict.fromkeys(re.findall(r'(FULMAR_\w+)=fulmar', DROP_IN.read_text()), str(USER))


@unittest.skipUnless(IS_ROOT, 'only root can give up being root')
class DropIn(SystemTest):
    def setUp(self):
        super().setUp()
        os.chown(self.scratch, USER, USER)
        self.state = pathlib.Path(self.scratch, 'state')

    def check(self, *command):
        process = self.start(command, env=ENVIRONMENT)
        process.await_line('ready')
        self.assertEqual(identity(process.pid), [USER] * 8)
        self.assertEqual(process.stop(), 0, process.output())
        self.assertEqual({file.stat().st_uid for file in [self.state, *self.state.iterdir()]}, {USER})

    def test_member(self):
        key = pathlib.Path(self.scratch, 'key')
        key.write_text('ab' * 32)
        key.chmod(0o440)
        os.chown(key, 0, USER)
        self.check(NODE, '--id', 0, '--members', f'0=127.0.0.1:{udp_ports(5)}', '--dir', self.state, '--driver-dir', self.dir,
                   '--key-file', key, '--log-term-length', '1m', '--segment-length', '1m')

    def test_archive(self):
        self.check(ARCHIVE, '--archive-dir', self.state, '--dir', self.dir)

    def test_attached_archive(self):
        self.check(ARCHIVE, '--archive-dir', self.state, '--attach', self.driver(env=ENVIRONMENT).dir)


class AttachedArchive(SystemTest):
    def test_a_reader_outlives_the_archive(self):
        drop_in = DROP_IN.with_name('attached-archive.conf').read_text()
        attach = re.search(r'^Environment=(\w+)=/dev/shm/fulmard-%i$', drop_in, re.M)[1]
        environment = {'FULMAR_DIR': f'{self.scratch}/inside', attach: self.driver().dir}
        command = [ARCHIVE, '--config', DROP_IN.with_name('fulmar-archive-main.toml'), '--archive-dir', f'{self.scratch}/state',
                   '--control-enabled', 'false']
        reader = None
        for word in 'before', 'after':
            archive = self.start(command, env=environment)
            archive.await_line('ready')
            reader = reader or self.start([FULMAR, 'sub', '--dir', self.dir, '--topic', 'example', '--from', 'beginning'])
            self.assertEqual(run([FULMAR, 'pub', '--dir', self.dir, '--topic', 'example', '--message', word]).returncode, 0)
            reader.await_line(word)
            self.assertEqual(archive.stop(), 0, archive.output())


if __name__ == '__main__':
    main()
