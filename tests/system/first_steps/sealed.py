"""The tool and C++ programs that are told to use sealed links never use a driver that seals less."""
from harness import main, run
from harness.dev_rig import BANK, TELLER, TOOL
from harness.sealed_rig import SealedTest


class Sealed(SealedTest):
    def test_which_driver_is_used(self):
        self.start([BANK, '--cluster', self.cluster_file('one'), '--dir', self.member_dir])
        send = [TOOL, 'send', '--timeout', '30', '--to', 'bank', 'a 1']
        self.output_of([TOOL, 'status', '--cluster', self.file, '--wait', '--live', 'bank=1'])
        self.assertEqual(self.output_of([*send, '--members', f'0={self.address}'], env=self.variables('teller')), 'a has 1\n')

        found = {'FULMAR_CLUSTER': str(self.file), 'FULMAR_DIR': self.dir}
        for total, settings, why in ((2, [], 'has no secure-dir'),
                                     (3, ['--secure-dir', self.top / 'teller.secure', '--secure', 'send'], 'has secure = send')):
            driver = self.driver(*settings)
            self.assertEqual(self.output_of(send, env=found), f'a has {total}\n')
            for command in ([TELLER, 'a 1'], [BANK], [TOOL, 'sub']):
                self.assert_refused(run(command, env=found), 1, why, f'--secure-dir {self.top}/teller.secure --secure require')
            self.assert_refused(run([TELLER, 'a 1', '--members', f'0={self.address}', '--dir', self.dir],
                                    env=self.variables('teller')), 1, why)
            driver.stop()

        # The tool keeps its own name beside a reader's driver, unless that is named.
        self.driver(env=self.variables('audit'))
        self.assertEqual(self.output_of(send, env=found), 'a has 4\n')
        self.assert_refused(run([TOOL, 'sub'], env=found), 1, 'runs as audit.reader.orders', '--secure-dir')
        to_members = [TOOL, 'pub', '--dir', self.dir, '--channel', f'aeron:udp?endpoint={self.address}|peer=nobody.orders']
        self.await_refusal_of([*to_members, '--message', 'x', '--timeout', '2'], 'the channel is not for this peer')
        self.assertIn('audit.reader.orders', run([*send, '--cluster', self.file, '--dir', self.dir], 60).stderr)


if __name__ == '__main__':
    main()
