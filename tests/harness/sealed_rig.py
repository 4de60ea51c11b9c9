"""One member with sealed links, in a deployment that is made by hand."""
import os
import pathlib

from harness import FULMAR, SystemTest, run, udp_ports
from harness.config import write_config


class SealedTest(SystemTest):
    def setUp(self):
        super().setUp()
        self.top = pathlib.Path(self.scratch, 'orders')
        for role, name in (('member', 'one'), ('gateway', 'teller'), ('reader', 'audit')):
            self.output_of([FULMAR, 'secure', 'add', self.top, role, name])
        self.address = f'127.0.0.1:{udp_ports(5)}'
        self.member_dir = f'{self.scratch}/member'
        self.start([os.environ['FULMAR_NODE'], '--id', '0', '--dir', f'{self.scratch}/log', '--driver-dir', self.member_dir,
                    '--members', f'0={self.address}', '--log-term-length', '1m', '--segment-length', '1m'],
                   env={'FULMAR_NODE_SEQUENCER_ENABLED': 'true', **self.variables('one')}).await_line('ready')
        self.file = self.cluster_file('teller')

    def variables(self, driver):
        return {'FULMAR_SECURE_DIR': f'{self.top}/{driver}.secure'}

    def cluster_file(self, driver):
        return write_config(self.top / f'{driver}.toml',
                            {'name': 'orders', 'secure-dir': f'{driver}.secure', 'members': {0: self.address}})

    def output_of(self, command, **options):
        ended = run(command, 60, **options)
        self.assertEqual(ended.returncode, 0, ended.output())
        return ended.stdout
