"""A member and an archive that start as root, with the environment of the packages' drop-in, leave no file to root."""
import os
import pathlib
import re
import unittest

from harness import IS_ROOT, SystemTest, main, udp_ports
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


if __name__ == '__main__':
    main()
