"""Mistakes on a command line or in a file end with status 2 and say what to write."""
import os

from harness import FULMAR, FULMARD, main, run
from lone_member import ARCHIVE, NODE, LoneMemberTest


def example(name):
    folder = os.environ.get('FULMAR_EXAMPLES')
    if folder is None:
        return f'build/bin/{name}'
    return os.path.join(folder, 'exchange' if name.startswith('exchange_') else '', name)


class Mistakes(LoneMemberTest):
    def test_the_empty_path_of_a_secret_is_refused(self):
        members, node = ('--members', f'0={self.address}'), self.member_command()
        archive, driver = [ARCHIVE, '--dir', self.dir], [FULMARD, '--dir', self.dir]
        cases = [([*daemon, '--print-config', f'--{key}', ''], {}) for daemon, keys in (
            (node, ('credentials-file', 'key-file', 'secure-dir', 'http-token-file')),
            (archive, ('credentials-file', 'http-token-file')), (driver, ('secure-dir', 'http-token-file'))) for key in keys]
        cases += [([*node, '--print-config'], {'FULMAR_NODE_CREDENTIALS_FILE': ''}),
                  ([*node, '--print-config', '--driver-settings', 'secure-dir='], {}),
                  ([FULMAR, 'send', *members, '--credentials-file', '', 'hello'], {}),
                  ([FULMAR, 'metrics', '--http', '0', '--token-file='], {}),
                  ([FULMAR, 'doctor', '--secure-dir', ''], {}),
                  ([example('exchange_risk'), *members, '--credentials-file', ''], {})]
        cases += [(command, {'FULMAR_SECURE_DIR': ''}) for command in (
            node, archive, driver, [FULMAR, 'send', *members, 'hello'], [example('exchange_risk'), *members])]
        for command, environment in cases:
            with self.subTest(command=command, environment=environment):
                refused = run(command, seconds=10, env=environment)
                self.assertIn(refused.returncode, (1, 2))
                self.assertIn('see "Empty paths are refused" in CHANGELOG.md', refused.stderr)

    def test_a_near_miss_of_a_protecting_key_is_refused(self):
        driver = self.driver()
        channel = f'aeron:udp?endpoint={self.address}'
        for key, meant in ('atss=true', 'ats='), ('ATS=true', 'ats='), ('pear=member', 'peer='):
            refused = driver.fulmar('pub', '--channel', f'{channel}|{key}', '--message', 'secret')
            self.assertEqual(refused.returncode, 1)
            self.assertIn(f'write {meant}', refused.stderr)
        reader = self.start([FULMAR, 'sub', '--dir', self.dir, '--channel', f'{channel}|later-key=1'])
        self.assertEqual(driver.fulmar('pub', '--channel', f'{channel}|later-key=1', '--message', 'public').returncode, 0)
        reader.await_line('public')

    def test_print_config_refuses_what_a_start_refuses(self):
        self.assertEqual(run([*self.member_command(), '--print-config']).returncode, 0)
        for keys, word in (({'id': 7}, '[members]'), ({'election_timeout': '10ms'}, 'heartbeat'),
                           ({'services': 'ecko'}, 'ecko'), ({'driver_settings': 'mtu-length=1'}, 'mtu-length'),
                           ({'key_file': self.write('key', b'short')}, '/key')):
            self.assert_refused(run([*self.member_command(**keys), '--print-config']), 2, word)
        self.assertFalse(os.path.exists(f'{self.scratch}/data'))
        self.assert_refused(run([ARCHIVE, '--driver', 'mtu-length=1', '--print-config']), 2, 'mtu-length')
        self.assert_refused(run([FULMARD, '--port', 'udp,nonsense=1', '--print-config']), 2, 'nonsense')

    def test_a_toml_file_needs_its_option(self):
        path = self.member_command()[-1]
        self.assert_refused(run([NODE, path]), 2, f'--config {path}')

    def test_a_bad_flag_of_an_example_is_status_2(self):
        for name in ('exchange_engine', 'exchange_gateway', 'counter_client'):
            self.assertEqual(run([example(name), '--help']).returncode, 0)
            self.assertEqual(run([example(name)]).returncode, 2)
            self.assertEqual(run([example(name), '--members', f'0={self.address}', '--nonsense']).returncode, 2)

    def test_a_time_flag_takes_minutes(self):
        engine = [example('exchange_engine'), '--members', f'0={self.address}', '--dir', f'{self.scratch}/none']
        for interval, status in (('30', 1), ('30s', 1), ('5m', 1), ('5sm', 2)):
            ended = run([*engine, '--snapshot-interval', interval, '--credentials-file', f'{self.scratch}/none'])
            self.assertEqual(ended.returncode, status, ended.output())
        # The limit is a day.
        self.assertEqual(run([*engine, '--connect-timeout', '1441m']).returncode, 2)

    def test_an_example_logs_in(self):
        login = self.write('login', b'desk secret\n')
        self.member(services='echo', credentials_file=login)
        clients = self.driver('--term-buffer-sparse-file', 'true')
        counter = [example('counter_client'), '--dir', clients.dir, '--members', f'0={self.address}', '--count', '1']
        self.assertEqual(run(counter).returncode, 1)
        ended = run([*counter, '--credentials-file', login])
        self.assertEqual(ended.returncode, 0, ended.output())
        for name in ('exchange_gateway', 'exchange_load'):
            self.assertIn('--credentials-file', run([example(name), '--help']).stdout)

    def test_a_refusal_names_the_directory(self):
        self.member()
        directory = f'{self.scratch}/member'
        refused = run([FULMAR, 'cluster', 'remove', '7', '--dir', directory])
        self.assert_refused(refused, 1, f'`fulmar cluster status --dir {directory}`')


if __name__ == '__main__':
    main()
