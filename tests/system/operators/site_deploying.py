"""`deploy` compares a site with its machines, and changes what differs. site_life.py does that to a cluster that serves."""
import shutil

from harness import FULMAR, await_that, main, run
from harness.machines import Machines, write_script
from harness.site_rig import HOSTS, MEMBER, SMALL_MEMBER, SiteRig, add_settings, files_in, replace_in

HOST = HOSTS[0]
DRIVER = 'fulmard@prod.teller'
DENIAL = 'deny teller.gateway.prod\n'


class Deploying(SiteRig):
    def make(self, hosts, *options, others=(), are_real=False):
        self.machines = Machines(self, *hosts, *others, are_real=are_real)
        self.init(*hosts, '--gateway', 'teller', *options)

    def state(self):
        return self.machines.files(), self.machines.processes()

    def roles(self, member=0):
        return self.machines[HOSTS[member]].path(f'/etc/fulmar/prod/host{member}.secure/roles').read_text()

    def test_a_dry_run_proposes_long_frames_for_a_new_site_whose_paths_all_take_them(self):
        self.make(HOSTS)
        for mtu, is_proposed in ((8243, False), (8244, True)):
            route = ['ip', 'route', 'replace', 'local', HOSTS[2], 'dev', 'lo', 'table', 'local', 'mtu', str(mtu)]
            self.assertEqual(run([*self.machines.in_network, *route]).returncode, 0)
            self.assertEqual('log-mtu = 8192' in self.deploy('--dry-run'), is_proposed, mtu)
        self.assertNotIn('log-mtu', self.deploy() + self.deploy('--dry-run'))

    def test_no_site_is_founded_with_long_frames_that_a_path_loses(self):
        self.make(HOSTS)
        add_settings(self.site, 'log-mtu = "8k"\n')
        switch = [*self.machines.in_network, 'tc', 'qdisc', 'replace', 'dev', 'lo', 'root', 'tbf', 'rate', '1gbit', 'limit', '1m']
        self.assertEqual(run([*switch, 'burst', '4k']).returncode, 0)
        before = self.state()
        self.assert_fails(self.try_deploy(), 'loses the frames of log-mtu = 8192')
        self.assertEqual(self.state(), before)
        self.assertEqual(run([*switch, 'burst', '100k']).returncode, 0)
        self.deploy()

    def test_a_dry_run_and_a_second_deploy_change_nothing(self):
        self.make([HOST], '--application', self.program())
        for change, step in ((['site gateway', 'till'], f'start {MEMBER}'), (['secure deny', 'teller'], DENIAL.strip())):
            self.change(*change)
            add_settings(self.site, '# An edit that no verb has seen yet.\n')
            before = self.state(), files_in(self.site)
            self.assertIn(step, self.deploy('--dry-run'))
            self.assertEqual((self.state(), files_in(self.site)), before)
            self.assertIn(step, self.deploy())
            before = self.state(), files_in(self.site)
            self.assertNotIn(step, self.deploy())
            self.assertEqual((self.state(), files_in(self.site)), before)

    def test_an_older_copy_is_refused_and_never_undoes_a_denial(self):
        self.make([HOST])
        self.deploy()
        older = shutil.copytree(self.site, self.top / 'older')
        self.change('secure deny', 'teller')
        self.change('site gateway', 'till')
        self.deploy()
        change, _, _, author, *_ = (self.site / 'generations').read_text().splitlines()[-1].split()
        self.change('site gateway', 'desk', site=older)
        before = self.state()
        self.assert_fails(self.try_deploy(site=older), 'older than', author, f'--supersede {change}')
        self.assertEqual(self.state(), before)

        self.deploy('--supersede', change, site=older)
        logins = self.machines[HOST].path('/etc/fulmar/prod/logins').read_text()
        self.assertEqual(('\ndesk ' in logins, '\ntill ' in logins, DENIAL in self.roles()), (True, False, True))
        self.assert_fails(self.try_deploy(), 'older than')
        self.change('secure deny', 'teller', '--undo', site=older)
        self.deploy(site=older)
        self.assertNotIn(DENIAL, self.roles())

    def test_a_new_folder_takes_over_only_when_told_and_keeps_the_data(self):
        self.make([HOST])
        self.deploy()
        host = self.machines[HOST]
        host.shell('mkdir -p /var/lib/fulmar/fulmar-node-prod/log && echo kept > /var/lib/fulmar/fulmar-node-prod/log/file')
        change = (self.site / 'generations').read_text().splitlines()[-1].split()[0]
        shutil.rmtree(self.site)
        self.init(HOST)
        before = self.state()
        self.assert_fails(self.try_deploy(), 'another folder', f'--supersede {change}')
        self.assertEqual(self.state(), before)
        self.deploy('--supersede', change)
        self.assertIn((self.site / 'admin.login').read_text(), host.path('/etc/fulmar/prod/logins').read_text())
        self.assertEqual(host.path('/var/lib/fulmar/fulmar-node-prod/log/file').read_text(), 'kept\n')

    def test_a_dead_host_does_not_hold_up_a_denial(self):
        self.make(HOSTS)
        self.deploy()
        self.change('secure deny', 'teller')
        with self.machines.away(HOST):
            self.assert_refused(self.try_deploy(), 1, HOST, 'needs another deploy')
        self.assertEqual([DENIAL in self.roles(member) for member in range(3)], [False, True, True])
        self.deploy()
        self.assertIn(DENIAL, self.roles())

    def test_damaged_files_are_repaired(self):
        self.make([HOST], '--application', self.program())
        self.deploy()
        before = self.machines.files()
        self.machines[HOST].shell('cd /etc/fulmar/prod; echo > host0.secure/key.pem; chmod 644 logins; rm bank.login')
        self.deploy('--no-wait')
        self.assertEqual(self.machines.files(), before)

    def test_a_secret_is_roots_and_only_its_service_reads_it(self):
        self.make([HOST], '--gateway', 'till', '--application', self.program(), '--application', self.program('ledger'))
        for words in ([], ['teller', HOST], ['till', HOST], ['backup', HOST]):
            self.deploy(*words)
        host = self.machines[HOST]
        self.assertEqual([path for path, (_, owner, _) in host.files().items() if owner != 0], [])
        readers = {'fulmar': {'logins', 'host0.secure/key.pem', 'host0.secure/token'}, 'nobody': set()}
        readers |= {f'fulmar-prod-{name}': {f'{name}.login'} for name in ('bank', 'ledger')}
        readers |= {f'fulmar-prod-{name}': {f'{name}.login', f'{name}.secure/key.pem', f'{name}.secure/token'}
                    for name in ('teller', 'till', 'backup')}
        for user, own in readers.items():
            with self.subTest(user):
                # A replica's service has the member's group.
                group = 'fulmar' if user.endswith(('bank', 'ledger')) else f'$(id -g {user})'
                as_user = f'setpriv --reuid {user} --regid {group} --init-groups'
                found = host.shell(f'''cd /etc/fulmar/prod
                    {as_user} sh -c 'for each; do if true < $each; then echo $each; fi; done' sh logins *.login */key.pem */token
                    {as_user} find /etc/fulmar /usr/local/lib/fulmar ! -type l -writable || true''')
                self.assertEqual(set(found.split()), own)

    def test_edited_units_and_data_files_are_sent_as_they_are(self):
        (self.top / 'rates.csv').write_text('1.1\n')
        self.make([HOST], '--application', self.program(), '--with', self.top / 'rates.csv')
        replace_in(self.site / 'host0/units/fulmar-replica@prod.bank.v1.service', 'RestartSec=1', 'RestartSec=7')
        self.deploy()
        host = self.machines[HOST]
        self.assertIn('RestartSec=7', host.path('/etc/systemd/system/fulmar-replica@prod.bank.v1.service').read_text())
        before = host.processes()
        (self.top / 'rates.csv').write_text('1.2\n')
        self.change('site application', self.program(), '--with', self.top / 'rates.csv')
        self.deploy('--no-wait')
        self.assertEqual(host.path('/usr/local/lib/fulmar/prod/bank.v1/rates.csv').read_text(), '1.2\n')
        self.assertEqual([unit for unit, pid in host.processes().items() if pid != before[unit]], ['fulmar-replica@prod.bank.v1'])

    def test_a_bad_setting_reaches_no_machine(self):
        self.make([HOST])
        add_settings(self.site, 'election-timeuot = "1s"\n')
        self.assert_fails(self.try_deploy(), 'election-timeuot')
        self.assertEqual(self.machines[HOST].files(), {})

    def test_settings_are_checked_against_the_log_with_the_units_variables(self):
        self.make([HOST], are_real=True)
        add_settings(self.site, 'segment-length = "1m"\nidle = "sleep"\n')
        drop_in = self.machines[HOST].path(f'/etc/systemd/system/{MEMBER}.service.d/override.conf')
        drop_in.parent.mkdir()
        drop_in.write_text('[Service]\nEnvironment=FULMAR_NODE_LOG_TERM_LENGTH=1m\n')
        self.deploy()
        before = self.state()
        add_settings(self.site, 'log-mtu = 1344\n')
        self.assert_fails(self.try_deploy(), 'mtu of 1408')
        self.assertEqual(self.state(), before)
        replace_in(self.description, 'log-mtu = 1344', 'election-timeout = "900ms"')
        drop_in.write_text('[Service]\nEnvironment=FULMAR_NODE_LOG_TERM_LENGTH=512k\n')
        self.assert_fails(self.try_deploy(), 'term length of 1048576')
        drop_in.write_text('[Service]\nEnvironment=FULMAR_NODE_LOG_TERM_LENGTH=1m\n')
        self.deploy()

    def test_only_the_first_deploy_founds_the_cluster(self):
        self.make(HOSTS, are_real=True)
        add_settings(self.site, SMALL_MEMBER)
        fresh_copy = shutil.copytree(self.site, self.top / 'copy')
        with self.machines.away(HOSTS[2]):
            self.assertNotIn('found the cluster', self.try_deploy().stdout)
        self.assertIn('found the cluster', self.deploy())
        self.machines.succeed(FULMAR, 'status', '--cluster', self.site, '--wait', '--timeout', 30)
        for machine in self.machines:
            machine.shell(f'systemctl stop {MEMBER} && rm -r /var/lib/fulmar/fulmar-node-prod/log')
        self.assertRegex(self.deploy(), 'disks are mounted.*fulmar cluster found')
        self.assertNotIn('found the cluster', self.try_deploy(site=fresh_copy).stdout)
        self.assertIn('is mounted', self.machines.attempt(FULMAR, 'status', '--cluster', self.site).stdout)
        self.machines.succeed(FULMAR, 'cluster', 'found', '--cluster', self.site, '--timeout', 60)

    def test_a_moved_gateway_leaves_its_former_machine(self):
        self.make([HOST], others=['one', 'two'])
        self.deploy('teller', 'one')
        replace_in(self.description, '["one"]', '["two"]')
        with self.machines.away('one'):
            self.assertIn('one may still run services', self.deploy())
        self.assertEqual([DRIVER in self.machines[name].processes() for name in ('one', 'two')], [True, True])
        self.deploy()
        self.assertEqual([DRIVER in self.machines[name].processes() for name in ('one', 'two')], [False, True])
        self.assertEqual([path for path in self.machines['one'].files() if 'teller' in path], [])
        self.assertNotIn('former-machines', self.described())

    def test_a_machine_under_two_names_keeps_all_its_services(self):
        self.make([HOST], others=['one'])
        self.machines.add_name('one', 'one.example')
        for words in ([], ['teller', 'one'], ['backup', 'root@one.example']):
            self.deploy(*words)
        before = self.machines.processes()
        self.assertEqual(set(before['one']), {DRIVER, 'fulmar-backup@prod'})
        self.deploy()
        replace_in(self.description, '["one"]', '["one.example"]')
        self.deploy()
        self.assertEqual(self.machines.processes(), before)

    def test_a_machine_with_an_older_package_is_named_and_left_alone(self):
        self.make([HOST], others=['one'])
        replace_in(self.description, '[gateway.teller]\nmachines = []', '[gateway.teller]\nmachines = ["one"]')
        self.machines['one'].get_older_package()
        refused = self.try_deploy()
        self.assert_refused(refused, 1, 'one is left as it is')
        self.assertRegex(refused.stderr, 'release|package')
        self.assertEqual((self.machines['one'].files(), list(self.machines[HOST].processes())), ({}, [MEMBER]))
        self.machines['one'].upgrade()
        self.deploy()
        self.assertIn(DRIVER, self.machines['one'].processes())

    def test_a_gateway_may_be_called_like_a_type_of_unit(self):
        """systemd takes fulmard@prod.swap for a swap device."""
        self.make([HOST], '--gateway', 'swap')
        host = self.machines[HOST]
        write_script(host.path('/run/first/systemctl'), '#!/bin/sh\necho "$@" >> /run/calls\nexec /run/bin/systemctl "$@"\n')
        self.deploy('swap', HOST)
        self.assertIn('fulmard@prod.swap', host.processes())
        self.assertEqual({word for word in host.path('/run/calls').read_text().split() if 'swap' in word},
                         {'fulmard@prod.swap.service'})

    def test_options_reach_the_replica_as_they_were_typed(self):
        self.make([HOST], are_real=True)
        add_settings(self.site, SMALL_MEMBER)
        options = ['--build', '%h $x ${HOME}', 'a "b" \'c\' \\d', ';', '', '@CLUSTER@']
        self.change('site application', self.program(), '--', *options)
        self.deploy('--no-wait')
        printed = ''.join(f'option <{option}>\n' for option in ['host0.v1', *options])
        await_that(lambda: printed in self.machines.journals(), f'the replica prints {printed}')


if __name__ == '__main__':
    main()
