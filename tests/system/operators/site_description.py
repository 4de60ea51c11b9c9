"""A site's `site.toml` as people edit it, the edits of its subfolders that flow back, and what `fulmar init` derives."""
import codecs
import os
import shutil
import tomllib

from harness import main
from harness.machines import write_script
from harness.site_rig import HOSTS, SiteRig, add_settings, files_in, prepend, replace_in

CARD = 'pci:0000:03:00.0'


class Described(SiteRig):
    def setUp(self):
        super().setUp()
        self.init(*HOSTS, '--application', self.program(), '--gateway', 'teller')

    def try_render(self):
        """This verb has nothing of its own to change."""
        return self.attempt('secure add', 'gateway', 'teller')

    def render(self):
        self.change('secure add', 'gateway', 'teller')

    def assert_not_rendered(self, *words):
        before = files_in(self.site)
        self.assert_refused(self.try_render(), 1, *words)
        self.assertEqual(files_in(self.site), before)

    def on_all_hosts(self, key):
        return [self.settings(member).get(key) for member in range(3)]


class Standby(Described):
    STANDBY = ['10.0.0.30', '10.0.0.31', '10.0.0.32']

    def test_a_zone_is_added_as_learners_with_standby_replicas(self):
        self.change('site standby', *self.STANDBY, '--zone', 'west')
        members = [self.settings(member) for member in range(6)]
        self.assertEqual([each['zone'] for each in members], ['main'] * 3 + ['west'] * 3)
        self.assertEqual([len(each['members']) for each in members], [3] * 3 + [6] * 3, 'only the voters found the cluster')
        self.assertEqual([each.get('may-found') for each in members], [None] * 3 + [False] * 3)
        self.assertEqual({each['election-timeout'] for each in members}, {'500ms'})
        units = [(self.site / f'host{member}/units/fulmar-replica@prod.bank.v1.service').read_text() for member in range(6)]
        self.assertEqual(['--standby-until-vote' in unit for unit in units], [False] * 3 + [True] * 3)

    def test_the_voters_keep_listing_a_founder_that_has_lost_its_vote(self):
        replace_in(self.description, '[member.2]\n', '[member.2]\nlearner = true\n')
        self.render()
        self.assertIn('2', self.settings(0)['members'], 'the log has no address of a founder')

    def test_a_zone_needs_its_own_hosts_and_name(self):
        before = files_in(self.site)
        self.assert_refused(self.attempt('site standby', HOSTS[0]), 1, 'its own hosts')
        self.assert_refused(self.attempt('site standby', self.STANDBY[0], '--zone', 'main'), 1, 'its own name')
        self.assert_refused(self.attempt('site standby', self.STANDBY[0], '--zone', 'a b'), 1, "a zone's name")
        self.assertEqual(files_in(self.site), before)
        self.change('site standby', self.STANDBY[0])
        self.assert_refused(self.attempt('secure add', 'member', self.STANDBY[1]), 1, '--zone')
        self.change('secure add', 'member', self.STANDBY[1], '--zone', 'standby')
        self.assertIs(self.described()['member']['4']['standby'], True)


class Description(Described):
    def test_comments_survive_the_verbs(self):
        add_settings(self.site, '# Agreed with the network team.\nelection-timeout = "150ms"  # not less\n')
        replace_in(self.description, '[member.1]\n', '# The rack by the door.\n[member.1]  # rented\n')
        before = self.description.read_text()
        self.change('site gateway', 'till')
        self.change('site application', self.program(version=2))
        self.change('secure add', 'member', '10.0.0.13')
        self.change('site remove', 'till')
        after = iter(self.description.read_text().splitlines())
        self.assertEqual([line for line in before.splitlines() if line and line not in after], [])
        self.assertEqual({self.settings(member)['election-timeout'] for member in range(4)}, {'150ms'})

    def test_it_is_read_as_editors_save_it(self):
        add_settings(self.site, 'log-mtu = 1024  # Größe\n')
        text = self.description.read_text()
        for name, saved in (('marked', '\ufeff' + text), ('windows', text.replace('\n', '\r\n')), ('unended', text.rstrip())):
            with self.subTest(name):
                self.description.write_bytes(saved.encode())
                self.change('site gateway', name)
                self.assertEqual((self.on_all_hosts('log-mtu'), set(self.described()['gateway'])), ([1024] * 3, {'teller', name}))
                self.assertIn('# Größe', self.description.read_text())
                self.change('site remove', name)
        self.description.write_bytes(codecs.BOM_UTF16_LE + text.encode('utf-16-le'))
        self.assert_not_rendered('site.toml', 'UTF-8')

    def test_a_slip_gets_one_line_and_changes_nothing(self):
        text = self.description.read_text()
        address = 'address = "10.0.0.11"\n'
        for old, new, *words in (
                (address, address + 'cpsu = "2"\n', 'member.1.cpsu', 'member.1.cpus'),
                ('name = "prod"\n', 'name = "prod"\nelection-timeout = "1s"\n', 'election-timeout', '[settings]'),
                (address, address + 'gateway = "10.0.0.1"\n', 'member.1.gateway', '`router` below [member.1]', '[gateway.NAME]'),
                (address, address + 'settings.router = "10.0.0.1"\n', 'member.1.settings.router', '`router` below [member.1]'),
                ('name = "prod"\n', 'name = "prod"\nrouter = "10.0.0.1"\n', '`router` below [member.ID]'),
                ('[settings]', '[settings]\nrouter = "10.0.0.1"', 'settings.router', '`router` below [member.ID]'),
                ('[backup]', '[backup]\ngateway = "10.0.0.1"', 'backup.gateway', '`router` below [member.ID]'),
                (address, address + 'learner = "perhaps"\n', 'member.1.learner', 'true or false'),
                (address, address + 'prefix = 33\n', 'member.1.prefix', '1 to 32'),
                (address, address + 'settings = 1\n', 'member.1.settings', 'is a table'),
                (address, address + 'cpus = "3-2"\n', 'processors'),
                (address, address + 'ssh = "-oProxyCommand=x"\n', 'is no machine'),
                (address, 'address = ["a", "b"]\n', 'member.1.address', 'one value'),
                (address, 'address = "10.0.0.10"\n', 'own host'),
                (address, '', 'member.1.address', 'is missing'),
                (address, 'address = "10.0.0.11\n', 'site.toml'),
                ('[member.1]', '[member.one]', 'names no member'),
                ('name = "prod"', 'name = "live"', 'cannot be renamed')):
            with self.subTest(new):
                self.description.write_text(text)
                replace_in(self.description, old, new)
                self.assert_not_rendered(*words)

    def test_an_entry_that_has_vanished_takes_nothing_away(self):
        text = self.description.read_text()
        for entry, *words in (('[gateway.teller]\nmachines = []\n', 'no longer has teller', f'site remove {self.site} teller'),
                              ('[member.2]\naddress = "10.0.0.12"\n', 'no longer has [member.2]'),
                              ('[application.bank.v1]\noptions = []\n', 'no longer has bank.v1')):
            with self.subTest(entry):
                self.description.write_text(text)
                replace_in(self.description, entry, '')
                before = files_in(self.site)
                self.assert_refused(self.attempt('site gateway', 'till'), 1, *words)
                self.assertEqual(files_in(self.site), before)
        self.description.unlink()
        self.assert_not_rendered('site.toml is missing')


class HandEdits(Described):
    def assert_rendered_again(self, *parts):
        """The description alone now gives the same settings."""
        files = [file for part in parts for file in (self.site / part).rglob('*.toml')]
        before = [tomllib.loads(file.read_text()) for file in files]
        for file in files:
            file.unlink()
        self.render()
        self.assertEqual([tomllib.loads(file.read_text()) for file in files], before)

    def test_a_setting_of_one_host_stays_its_own_and_that_of_all_becomes_common(self):
        prepend(self.file_of(1), 'idle = "sleep"  # a shared machine\n')
        for member in range(3):
            prepend(self.file_of(member), 'log-mtu = 1024\n')
        prepend(self.site / 'teller/etc/fulmard-prod.teller.toml', 'mtu-length = 2048\n')
        self.render()
        described = self.described()
        self.assertEqual((described['settings'], [each.get('settings') for each in described['member'].values()]),
                         ({'log-mtu': 1024}, [None, {'idle': 'sleep'}, None]))
        self.assertEqual(described['gateway']['teller']['driver'], {'mtu-length': 2048})
        self.assertIn('# a shared machine', self.file_of(1).read_text())
        self.assert_rendered_again('host0', 'host1', 'teller')

    def test_a_removed_key_stays_away(self):
        add_settings(self.site, 'log-mtu = 1024\n')
        self.render()
        replace_in(self.file_of(0), 'log-mtu = 1024\n', '')
        replace_in(self.file_of(2), 'remote-commands = true\n', '')
        self.render()
        self.assert_rendered_again('host0', 'host2')
        self.assertEqual((self.on_all_hosts('log-mtu'), self.on_all_hosts('remote-commands')),
                         ([None, 1024, 1024], [True, True, None]))

    def test_an_item_of_a_list_joins_those_that_the_verbs_add(self):
        for member in range(3):
            replace_in(self.file_of(member), 'admins = ["admin"]', 'admins = ["admin", "teller"]')
        self.change('secure add', 'operator', 'ann')
        self.assertEqual([sorted(admins) for admins in self.on_all_hosts('admins')], [['admin', 'ann', 'teller']] * 3)
        self.assertEqual(self.described()['settings'], {'admins': ['teller']})
        self.change('site remove', 'teller')
        self.assertEqual(self.on_all_hosts('admins'), [['admin', 'ann']] * 3)

    def test_a_new_site_leaves_the_recovery_time_to_the_members_unless_it_says_otherwise(self):
        described = self.site / 'site.toml'
        described.write_text('quick-starts = true\n' + described.read_text())  # The sites of 0.5.0 have this key.
        self.render()
        self.assertNotIn('recovery-time', self.settings(0)['sequencer'])
        add_settings(self.site, 'sequencer.recovery-time = "1s"\n')
        self.render()
        self.assertEqual(self.settings(0)['sequencer']['recovery-time'], '1s')

    def test_machines_flow_back_and_the_page_stays(self):
        page = self.settings(1)['http']
        (self.site / 'teller/machines').write_bytes(b'10.0.0.20\r\nroot@desk\r\n')
        (self.site / 'host1/machines').write_text('admin@jump.example\n')
        self.render()
        described = self.described()
        self.assertEqual((described['gateway']['teller']['machines'], described['member']['1']['ssh'], self.settings(1)['http']),
                         (['10.0.0.20', 'root@desk'], 'admin@jump.example', page))

    def test_a_key_that_has_changed_in_both_places_is_refused(self):
        add_settings(self.site, 'log-mtu = 1024\n')
        prepend(self.file_of(1), 'log-mtu = 2048\n')
        self.assert_not_rendered('log-mtu', 'in both', 'site.toml', 'host1/etc/fulmar-node-prod.toml')
        replace_in(self.file_of(1), '2048', '1024')
        self.render()
        self.assertEqual(self.on_all_hosts('log-mtu'), [1024] * 3)

    def test_an_edited_unit_stays_until_it_has_to_change(self):
        unit = self.site / 'host1/units/fulmar-replica@prod.bank.v1.service'
        replace_in(unit, 'RestartSec=1', 'RestartSec=7')
        self.render()
        self.assertIn('RestartSec=7', unit.read_text())
        self.assert_refused(self.attempt('site application', self.program(), '--', '--eager'), 1, str(unit), 'was edited')


class Derived(SiteRig):
    def test_data_files_lie_beside_the_program_and_pass_to_the_next_build(self):
        (self.top / 'rates').mkdir()
        (self.top / 'rates/euro.csv').write_text('1.1\n')
        (self.top / 'name').write_text('bank')
        for version in (1, 2):
            write_script(self.top / f'bank{version}', f'''#!/bin/sh
name=$(cat name) && echo '{{"application": "'$name'", "version": {version}}}'
''')
        self.assertIn('--with', self.try_init(HOSTS[0], '--application', self.top / 'bank1').stderr)
        self.assert_refused(self.try_init(HOSTS[0], '--application', self.top / 'bank1', '--with', self.top / 'none'), 1, 'none')
        self.init(HOSTS[0], '--application', self.top / 'bank1', '--with', self.top / 'name', '--with', self.top / 'rates')
        shutil.rmtree(self.top / 'rates')
        self.change('site application', self.top / 'bank2')
        for build in ('bank.v1', 'bank.v2'):
            self.assertEqual(set(files_in(self.site / 'host0/programs' / build)), {build, 'name', 'rates/euro.csv'})
            self.assertIn(f'\nWorkingDirectory=/usr/local/lib/fulmar/prod/{build}\n',
                          (self.site / f'host0/units/fulmar-replica@prod.{build}.service').read_text())
        self.change('site application', self.top / 'bank2', '--with', self.top / 'name')
        self.assertEqual(sorted(os.listdir(self.site / 'host0/programs/bank.v2')), ['bank.v2', 'name'])

    def test_each_host_has_its_own_address_on_the_card(self):
        self.init(*HOSTS, '--ssh', 'db1.example.com,root@db2.example.com,db3.example.com', '--port', CARD, '--prefix', 22,
                  '--cpus', '2-3', '--application', self.program(), '--eager')
        self.change('secure add', 'member', '10.0.0.13', '--ssh', 'db4.example.com')
        for member in range(4):
            host = self.site / f'host{member}'
            settings = self.settings(member)
            self.assertEqual((settings['port'], settings['cpu']), (f'{CARD},ip=10.0.0.{10 + member}/22', 2))
            self.assertEqual(tomllib.loads((host / 'etc/prod/bank.toml').read_text())['cpu'], 3)
            self.assertIn(' --eager\n', (host / 'units/fulmar-replica@prod.bank.v1.service').read_text())
            self.assertTrue((host / 'machines').read_text().endswith(f'db{member + 1}.example.com\n'))
        self.assertNotIn('port', tomllib.loads((self.site / 'cluster.toml').read_text()))

    def test_a_host_that_is_added_beside_edited_ports_has_its_own_address(self):
        self.init(*HOSTS, '--ssh', 'db1.example.com,db2.example.com,db3.example.com')
        for member, address in enumerate(HOSTS):
            prepend(self.file_of(member), f'port = "{CARD},ip={address}/16"\n')
        self.change('secure add', 'member', '10.0.0.13', '--ssh', 'db4.example.com')
        self.assertEqual(self.settings(3)['port'], f'{CARD},ip=10.0.0.13/16')
        self.change('secure add', 'member', '10.0.0.14')
        self.assertEqual(self.settings(4)['port'], f'{CARD},ip=10.0.0.14/16')

    def test_what_a_card_cannot_do_is_refused(self):
        for words, *args in (('name another one for ssh', '10.0.0.10', '--port', CARD),
                             ('IPv4', 'fd00::10', '--port', CARD, '--ssh', 'db1'),
                             ('IPv4', 'db1.example.com', '--port', CARD, '--ssh', 'db1'),
                             ('one for each', *HOSTS, '--ssh', 'db1,db2'), ('processors', '10.0.0.10', '--cpus', '2,2'),
                             ('add --application', '10.0.0.10', '--eager')):
            with self.subTest(args):
                self.assert_refused(self.try_init(*args), 1, words)
                self.assertFalse(self.site.exists())

    def test_hosts_may_have_ipv6_addresses(self):
        self.init('fd00::10', '[fd00::11]', '[FD00::12]:21000')
        self.assertEqual(list(self.settings(0)['members'].values()), ['[fd00::10]:20000', '[fd00::11]:20000', '[fd00::12]:21000'])
        self.assertEqual((self.settings(1)['http'], (self.site / 'host2/machines').read_text()),
                         ('[fd00::11]:9464', 'fd00::12\n'))
        before = files_in(self.site)
        self.change('secure add', 'member', '[fd00::12]:21000')
        self.assertEqual(files_in(self.site), before)
        for word in ('::', '[fd00::13', 'fd00::13::1'):
            self.assert_refused(self.attempt('secure add', 'member', word), 1, 'no host')


if __name__ == '__main__':
    main()
