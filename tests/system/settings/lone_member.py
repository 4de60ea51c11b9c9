"""A cluster of one member, for tests of its configuration and its output."""
import os

from harness import SystemTest, udp_ports
from harness.config import config_text

NODE = os.environ.get('FULMAR_NODE', 'build/bin/fulmar-node')
ARCHIVE = os.environ.get('FULMAR_ARCHIVE', 'build/bin/fulmar-archive')


class LoneMemberTest(SystemTest):
    def setUp(self):
        super().setUp()
        self.address = f'127.0.0.1:{udp_ports(5)}'

    def write(self, name, content, mode=0o600):
        path = os.path.join(self.scratch, name)
        with open(path, 'wb') as file:
            file.write(content)
        os.chmod(path, mode)
        return path

    def member_command(self, **keys):
        """Takes the keys of its file, with _ for -. None leaves a key out."""
        keys = {'id': 0, 'dir': f'{self.scratch}/data', 'driver_dir': f'{self.scratch}/member', 'idle': 'sleep',
                'services': 'kv', 'log_term_length': '64k', 'segment_length': '64k',
                'driver_settings': 'counters-buffer-length=1m', **keys}
        settings = {key.replace('_', '-'): value for key, value in keys.items() if value is not None}
        text = config_text({**settings, 'members': {0: self.address}})
        return [NODE, '--config', self.write('node.toml', text.encode())]

    def member(self, **keys):
        member = self.start(self.member_command(**keys))
        member.await_line('leads', 60)
        return member
