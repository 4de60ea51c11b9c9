"""Programs and a service as users of the release wrote them, compiled with today's headers and libraries; and the same
service as its object was made then, from the headers that tests/golden/release/include and release-579fdcf/include keep."""
import os

from harness import SystemTest, main, run, udp_port, udp_ports
from harness.config import write_config
from samples import ARCHIVE_ARGS, member_ports
from surface import ARCHIVE, NODE

PROGRAMS = os.environ['RELEASE_PROGRAMS']
SERVICES = {'today': os.environ['RELEASE_SERVICE'], 'release': os.environ['RELEASE_SERVICE_OBJECT'],
            '579fdcf': os.environ['SECOND_SERVICE_OBJECT']}
MEMBER = {'log-term-length': '1m', 'segment-length': '1m',
          'driver-settings': ['counters-buffer-length=1m', 'dir-delete-on-start=true']}


class Programs(SystemTest):
    def cases(self, file, env=None):
        process = run([PROGRAMS, f'--source-file=*/{file}.cc'], 100, env=env)
        self.assertEqual(process.returncode, 0, process.output())
        self.assertNotIn(' 0 passed', process.stdout)

    def test_streams(self):
        self.cases('streams')

    def test_archive(self):
        channels = []
        for name in ('archive', 'copy'):
            channels.append(f'aeron:udp?endpoint=localhost:{udp_port()}')
            archive = self.start([ARCHIVE, '--dir', f'{self.dir}-{name}', '--archive-dir',
                                  os.path.join(self.scratch, name), '--control-channel', channels[-1],
                                  '--replication-channel', 'aeron:udp?endpoint=localhost:0', *ARCHIVE_ARGS])
            archive.await_line('ready in')
        self.cases('archive', {'FULMAR_DIR': f'{self.dir}-archive', 'ARCHIVE_CHANNEL': channels[0],
                               'ARCHIVE_COPY': channels[1], 'FREE_PORT': str(udp_port())})

    def test_versions(self):
        self.test_sequencer('versions')

    def test_requests(self):
        self.test_sequencer('requests')

    def test_inboxes(self):
        self.test_sequencer('inboxes')

    def test_sequencer(self, file='sequencer'):
        members = f'0=127.0.0.1:{udp_ports(5)}'
        member = self.start([NODE, '--id', 0, '--dir', os.path.join(self.scratch, 'node'), '--driver-dir', self.dir,
                             '--members', members, '--sequencer.enabled', 'true', '--log-term-length', '1m',
                             '--segment-length', '1m'])
        member.await_line('leads in term')
        self.cases(file, {'FULMAR_DIR': self.dir, 'SEQUENCER_MEMBERS': members,
                          'SNAPSHOTS': os.path.join(self.scratch, 'snapshots')})

    def test_cluster(self):
        for built, service in SERVICES.items():
            with self.subTest(built=built):
                port = member_ports(1)[0]
                config = write_config(f'{self.scratch}/node.toml', {
                    'id': 0, 'dir': f'{self.scratch}/{built}/node', 'driver-dir': f'{self.scratch}/{built}/driver',
                    'services': ['kv', f'{service}?welcome'], **MEMBER, 'members': {0: f'127.0.0.1:{port}'}})
                environment = {'FULMAR_DIR': os.path.join(self.scratch, built, 'driver'),
                               'CLUSTER_MEMBERS': f'0=127.0.0.1:{port}'}
                for _ in range(2):  # the second one loads what the first one kept
                    member = self.start([NODE, '--config', config])
                    member.await_line('leads in term')
                    self.cases('cluster', environment)
                    self.assertEqual(member.stop(), 0, member.output())


if __name__ == '__main__':
    main()
