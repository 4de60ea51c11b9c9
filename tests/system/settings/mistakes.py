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
