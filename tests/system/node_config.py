"""What a member says to a configuration that cannot be: one line with the place, what and how to mend it."""
import os

from harness import SystemTest, main, run

NODE = os.environ.get('FULMAR_NODE', 'build/bin/fulmar-node')
MEMBERS = '[members]\n0 = "127.0.0.1:20000"\n1 = "127.0.0.1:20010"\n2 = "127.0.0.1:20020"\n'


class NodeConfig(SystemTest):
    def refuse(self, text, *words):
        path = os.path.join(self.scratch, 'node.toml')
        with open(path, 'w', encoding='utf-8') as file:
            file.write(text)
        self.assert_refused(run([NODE, '--config', path]), 2, 'node.toml', *words)

    def test_an_unknown_key_is_refused_with_the_right_one(self):
        self.refuse(f'id = 0\ndir = "n"\ndurabilty = "all"\n{MEMBERS}', ':3', 'durabilty', "'durability'")

    def test_the_help_shows_one_word_after_each_flag(self):
        text = run([NODE, '--help']).stdout
        self.assertIn('--services VALUE', text)
        self.assertNotIn('VALUE ...', text)

    def test_a_member_has_to_be_one_of_the_members(self):
        self.refuse(f'id = 7\ndir = "n"\n{MEMBERS}', '7', '[members]')

    def test_a_durability_is_one_of_three(self):
        self.refuse(f'id = 0\ndir = "n"\ndurability = "most"\n{MEMBERS}', 'quorum, all or memory')

    def test_an_address_has_a_port(self):
        self.refuse('id = 0\ndir = "n"\n[members]\n0 = "localhost"\n', 'host:port')

    def test_members_of_one_host_need_four_ports_each(self):
        self.refuse('id = 0\ndir = "n"\n[members]\n0 = "localhost:20000"\n1 = "localhost:20003"\n',
                    'localhost:20000', 'localhost:20003', 'port')

    def test_clients_reach_only_members(self):
        self.refuse(f'id = 0\ndir = "n"\n{MEMBERS}[ingress]\n7 = "10.0.0.7:20000"\n', ':8', 'ingress.7', '[members]')

    def test_leaders_have_to_last(self):
        self.refuse(f'id = 0\ndir = "n"\nelection-timeout = "10ms"\n{MEMBERS}', 'election-timeout', 'heartbeat')

    def test_an_admin_is_a_client_that_can_be_told_from_others(self):
        self.refuse(f'id = 0\ndir = "n"\nadmins = ["operator"]\n{MEMBERS}', ':3', 'admins', 'credentials-file')
        credentials = os.path.join(self.scratch, 'credentials')
        with open(credentials, 'w', encoding='ascii') as file:
            file.write('operator secret\n')
        os.chmod(credentials, 0o600)
        path = os.path.join(self.scratch, 'node.toml')
        with open(path, 'w', encoding='ascii') as file:
            file.write(f'id = 0\ndir = "{self.scratch}/n"\ncredentials-file = "{credentials}"\n'
                       f'admins = ["operater"]\n{MEMBERS}')
        self.assert_refused(run([NODE, '--config', path]), 1, credentials, "'operater'")

    def test_every_setting_is_shown_with_its_origin(self):
        path = os.path.join(self.scratch, 'node.toml')
        with open(path, 'w', encoding='utf-8') as file:
            file.write(f'id = 1\ndir = "n"\n{MEMBERS}')
        shown = run([NODE, '--config', path, '--print-config', '--idle', 'yield'],
                    env={'FULMAR_NODE_DIR': '/env', 'FULMAR_NODE_MAX_SESSIONS': '7', 'FULMAR_NODE_NO_SUCH': '1'})
        self.assertEqual(shown.returncode, 0, shown.output())
        for line in (f'dir = n  (file {path}:2)', 'max-sessions = 7  (env FULMAR_NODE_MAX_SESSIONS)',
                     'idle = yield  (--idle)', 'services = echo  (default)',
                     'unused setting: FULMAR_NODE_NO_SUCH (env)'):
            self.assertIn(line + '\n', shown.stdout)
        shown = run([NODE, '--config', path, '--print-config'], env={'FULMAR_SECURE_DIR': '/nowhere'})
        self.assertIn('FULMAR_SECURE_DIR = /nowhere  (env', shown.stdout)

    def test_a_missing_file_is_named(self):
        self.assert_refused(run([NODE, '--config', '/nowhere/node.toml']), 2, '/nowhere/node.toml')

    def test_an_unknown_service_is_refused(self):
        path = os.path.join(self.scratch, 'node.toml')
        with open(path, 'w', encoding='utf-8') as file:
            file.write(f'id = 0\ndir = "{self.scratch}/n"\nservices = ["ecko"]\n{MEMBERS}')
        self.assert_refused(run([NODE, '--config', path]), 1, 'ecko', 'echo')


if __name__ == '__main__':
    main()
