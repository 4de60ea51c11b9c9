"""`fulmar secure` changes a folder of `fulmar init`, or one for a deployment that was made by hand.

tests/readme/guide.py and tests/readme/rounds.py deploy such changes."""
import functools
import hashlib
import json
import os
import pathlib
import re
import shutil
import tempfile
import tomllib

from harness import FULMAR, SystemTest, await_that, main, run, udp_port
from harness.certificates import ROLES, Authority, age, openssl, replace
from harness.cluster_rig import MEMBERS, ClusterTest
from harness.machines import Machines, write_script
from harness.site_rig import HOSTS, SMALL_MEMBER, add_settings

DAY = 24 * 3600


class SecureFolder(SystemTest):
    def setUp(self):
        super().setUp()
        self.top = pathlib.Path(self.scratch, 'My_Orders')

    def init(self, *args):
        made = run([FULMAR, 'init', 'My_Orders', '10.0.0.10', '10.0.0.11', 'third.example', '--out', self.top, *args])
        self.assertEqual(made.returncode, 0, made.output())

    def attempt(self, verb, *args):
        return run([FULMAR, 'secure', verb, self.top, *args])

    def secure(self, verb, *args):
        ended = self.attempt(verb, *args, '--json')
        self.assertEqual(ended.returncode, 0, ended.output())
        return json.loads(ended.stdout)

    def drivers(self, key):
        return {pathlib.Path(each['folder']).stem: each[key] for each in self.secure('status')['drivers']}

    def dir_of(self, driver):
        (found,) = self.top.rglob(f'{driver}.secure')
        return found

    def files(self):
        return {str(path.relative_to(self.top)): path.read_bytes() for path in self.top.rglob('*')
                if path.is_file() and path.name != 'deployed'}

    def contents(self):
        """Leaves out the list of changes, which only grows."""
        return {path: content for path, content in self.files().items() if os.path.basename(path) != 'generations'}

    def notes(self):
        return '\n'.join(self.secure('status')['notes'])

    def settings(self, host):
        return tomllib.loads((self.top / host / 'etc/fulmar-node-My_Orders.toml').read_text())

    @functools.cached_property
    def machines(self):
        return Machines(self, '10.0.0.10', '10.0.0.11', 'third.example')

    def try_deploy(self, *args):
        return self.machines.attempt(self.top / 'deploy', *args)

    def deploy(self, *args):
        return self.machines.succeed(self.top / 'deploy', *args)

    def assert_repeatable(self, *words):
        self.secure(*words)
        before = self.files()
        self.secure(*words)
        self.assertEqual(self.files(), before)

    def test_names_roles_and_certificates(self):
        self.init('--gateway', 'a_b', '--gateway', 'A-B_', '--operator', 'night-shift', '--reader', 'x' * 40)
        self.assertEqual(set(self.drivers('name').values()), {f'{name}.my-orders' for name in (
            'admin.member', 'host0.member', 'host1.member', 'host2.member', 'a-b.gateway', 'a-b-2.gateway',
            'night-shift.operator', 'backup.reader', 'x' * 40 + '.reader')})
        self.assertEqual(self.drivers('role')['night-shift'], 'operator')
        self.assertEqual(self.settings('host1')['admins'], ['admin', 'night-shift'])
        self.assertIn('secure-peer=member', self.settings('host1')['driver-settings'])
        self.secure('renew')
        host = self.dir_of('host1')
        made = int((host / 'key.pem').stat().st_mtime)
        for purpose, time in (('sslserver', made - DAY // 2), ('sslclient', made + 364 * DAY)):
            openssl('verify', '-x509_strict', '-purpose', purpose, '-attime', time, '-verify_ip', '10.0.0.11',
                    '-CAfile', host / 'authority.pem', host / 'certificate.pem')

    def test_the_first_tenant_brings_its_role_and_never_gets_the_token(self):
        self.init()
        roles = self.dir_of('host0') / 'roles'
        self.assertNotIn('tenant', roles.read_text(), 'older drivers would reject the file')
        added = self.attempt('add', 'tenant', 'Acme', '--application', 'bank')
        for advice in "must begin with 'acme.'.", "The limits of 'Acme' do not hold for it", 'Upgrade first':
            self.assertIn(advice, ' '.join(added.stdout.split()), added.output())
        self.secure('add', 'tenant', 'other', '--application', 'bank')
        self.assertEqual(roles.read_text().count('tenant   *.tenant.my-orders\n'), 1)
        self.secure('renew')
        self.secure('renew', '--token')
        self.assertEqual(self.drivers('role')['Acme'], 'tenant')
        self.assertFalse((self.dir_of('Acme') / 'token').exists())
        self.assertNotIn('token is missing', self.notes())
        denied = self.attempt('deny', 'other')
        self.assertIn('is denied', denied.stdout, denied.output())
        self.assertNotIn('knows', denied.stdout)

    def test_a_new_tenant_names_its_applications_and_an_earlier_one_keeps_all(self):
        def lines():
            copies = {path.parent.stem: path.read_text() for path in self.top.rglob('tenants')}
            self.assertEqual((sorted(copies), len(set(copies.values()))), (members, 1))
            return [line for line in copies['host0'].splitlines() if not line.startswith('#')]
        self.init()
        members = ['admin', 'host0', 'host1', 'host2']
        self.secure('add', 'tenant', 'early', '--application', 'bank')
        for path in list(self.top.rglob('tenants')):
            path.unlink()  # The release 0.5.0 wrote none.
        before = self.files()
        self.assert_refused(self.attempt('add', 'tenant', 'acme'), 1, '"Name a tenant\'s applications"')
        self.assert_refused(self.attempt('add', 'gateway', 'acme', '--application', 'bank'), 1, 'is for a tenant')
        self.assert_refused(self.attempt('add', 'tenant', 'acme', '--application', 'a\nearly'), 2, "one application's name")
        self.assertEqual(self.files(), before)
        self.secure('add', 'tenant', 'acme', '--application', 'bank', '--application', 'Risk')
        self.secure('add', 'tenant', 'acme')
        self.assertEqual(lines(), ['early *', 'acme bank Risk'])
        self.secure('add', 'tenant', 'early', '--application', 'bank')
        self.secure('add', 'member', '10.0.0.13')
        members.append('host3')
        self.assertEqual(lines(), ['acme bank Risk', 'early bank'])

    def test_a_plain_site_has_a_token_and_keeps_it_when_it_is_sealed(self):
        self.init('--plain')
        first = (self.top / 'secrets/token').read_text()
        self.assertEqual(self.settings('host1')['http-token-file'], '/etc/fulmar/My_Orders/token')
        (self.top / 'secrets/token').unlink()  # The release 0.5.0 wrote none.
        self.secure('renew', '--token')
        token = (self.top / 'secrets/token').read_text()
        self.assertNotEqual(token, first)
        self.assertEqual((self.top / 'host1/etc/My_Orders/token').read_text(), token)
        self.secure('round', 'accept')
        self.assertNotIn('http-token-file', self.settings('host1'))
        self.assertEqual((self.dir_of('host1') / 'token').read_text(), token)

    def test_a_host_is_added_with_the_settings_of_the_others(self):
        self.init()
        for number in range(3):
            file = self.top / f'host{number}/etc/fulmar-node-My_Orders.toml'
            edited = 'log-mtu = 1024\n'.join(file.read_text().partition(f'id = {number}\n')[::2])
            own = 'idle = "sleep"\n' if number == 0 else ''
            file.write_text(edited.replace('dir = "log"', f'id={number}\n{own}dir = "log"'))
        others = [self.settings(f'host{number}') for number in range(3)]
        self.assert_repeatable('add', 'member', '10.0.0.13:21000')
        self.assertEqual([self.settings(f'host{number}') for number in range(3)], others)
        new = self.settings('host3')
        self.assertNotIn('idle', new)
        self.assertEqual((new['id'], new['log-mtu'], new['http'], len(new['members'])), (3, 1024, '10.0.0.13:21000', 4))
        self.assertEqual((new['driver-settings'], new['secure-dir']), (
            ['receiver-port-range=21100-21199', 'secure-peer=member'], '/etc/fulmar/My_Orders/host3.secure'))
        self.assertEqual(tomllib.loads((self.top / 'cluster.toml').read_text())['members'], new['members'])

    def test_a_denied_or_removed_driver_stays_out(self):
        self.init('--gateway', 'teller', '--operator', 'ann')
        clean = self.contents()
        self.assert_repeatable('deny', 'host1')
        self.assertIn('host1 is denied, so 10.0.0.11 gets nothing', self.deploy())
        self.assertEqual([bool(files) for files in self.machines.files().values()], [True, False, True])
        self.secure('deny', 'host1', '--undo')
        self.assertEqual(self.contents(), clean)

        self.secure('deny', self.drivers('fingerprint')['teller'])
        self.secure('renew')
        self.assertEqual(self.drivers('role')['teller'], 'denied')
        self.assertIn('teller.secure stays denied', self.secure('renew', 'teller')['outcome'])
        self.assertEqual(self.drivers('role')['teller'], 'gateway')

        self.assertEqual(run([FULMAR, 'site', 'remove', self.top, 'ann']).returncode, 0)
        self.assertEqual(self.settings('host2')['admins'], ['admin'])
        self.assert_repeatable('add', 'operator', 'ann')
        self.assertEqual(self.drivers('name')['ann'], 'ann-2.operator.my-orders')
        self.assertIn('deny ann.operator.my-orders\n', (self.dir_of('host2') / 'roles').read_text())

    def test_a_denied_driver_is_not_handed_out_again(self):
        self.init('--operator', 'night')
        self.secure('deny', 'night')
        self.secure('deny', 'host1')
        self.assert_refused(self.attempt('add', 'operator', 'night'), 1, 'is denied', f'fulmar site remove {self.top} night')
        self.assert_refused(self.attempt('add', 'member', '10.0.0.11'), 1, f'remove {self.dir_of("host1")}')
        shutil.rmtree(self.dir_of('host1'))
        self.secure('add', 'member', '10.0.0.11')
        self.assertEqual(self.drivers('name')['host1'], 'host1-2.member.my-orders')
        self.assertIn('still denied', self.secure('renew', 'night')['outcome'])
        self.assertIn('old copies of its key work again', self.secure('deny', 'night', '--undo')['outcome'])
        self.secure('deny', '*.operator.my-orders')
        self.assert_refused(self.attempt('add', 'operator', 'day'), 1, 'pattern', 'day.operator.my-orders')
        self.assert_refused(self.attempt('deny', 'night', '--undo'), 1, 'stays denied', 'night.secure/roles')

    def test_a_denial_that_a_member_lacks_is_a_fault(self):
        for role, name in (('member', 'first'), ('member', 'second'), ('gateway', 'quotes')):
            self.secure('add', role, name)
        before = (self.dir_of('second') / 'roles').read_bytes()
        self.secure('deny', 'quotes')
        replace(self.dir_of('second') / 'roles', before)
        status = self.attempt('status')
        self.assertEqual(status.returncode, 1)
        self.assertIn(f'not by those of second.secure: run `fulmar secure deny {self.top} quotes.gateway.', status.stderr)
        self.secure('deny', 'quotes.gateway.my-orders')
        self.assertEqual(self.drivers('role'), {'first': 'member', 'second': 'member', 'quotes': 'denied'})
        self.secure('add', 'gateway', 'host1')
        self.assertEqual(self.drivers('role')['host1'], 'gateway')
        self.top = self.dir_of('first')
        self.assertEqual(self.drivers('role'), {'first': 'member'})

    def test_the_denial_of_an_authority_is_seen(self):
        root = Authority(self.scratch)
        branch = Authority(self.scratch, 'branch', root)
        root.write_folder(self.top / 'first.secure', 'first.member.test')
        branch.write_folder(self.top / 'quotes.secure', 'quotes.gateway.test')
        of_root, of_branch = (
            'sha256:' + hashlib.sha256(openssl('x509', '-in', each.certificate, '-outform', 'DER')).hexdigest()
            for each in (root, branch))
        self.assert_refused(self.attempt('deny', of_root), 1, 'all members')
        self.assertIn(' is denied', self.secure('deny', of_branch)['outcome'])
        self.assertEqual(self.drivers('role'), {'first': 'member', 'quotes': 'denied'})

    def test_the_token_is_replaced_everywhere(self):
        self.init('--operator', 'night')
        self.secure('deny', 'night')
        self.deploy()
        before = self.contents()
        self.secure('renew', '--token')
        changed = {path: content for path, content in self.contents().items() if content != before[path]}
        self.assertEqual(set(changed), {path for path in before if path.endswith('/token') and 'night' not in path})
        self.assertEqual(len(set(changed.values())), 1)
        self.assertRegex(self.notes(), ' for host0, host1, host2$')
        self.secure('deny', 'night', '--undo')
        self.assertIn((self.dir_of('night') / 'token').read_bytes(), changed.values())

    def test_a_denial_of_nobody_is_told_and_one_that_stops_the_cluster_is_refused(self):
        self.init()
        self.assertIn('No driver of this folder has the name', self.secure('deny', 'hots1.member.my-orders')['outcome'])
        self.secure('deny', 'host0')
        before = self.files()
        self.assert_refused(self.attempt('deny', 'host1'), 1, 'would leave 1 of 3 members', '--yes')
        self.assertEqual(self.files(), before)
        self.secure('deny', 'host1', '--yes')
        self.secure('deny', 'host1')
        before = self.files()
        for peer, words in (('admin', 'own certificate'), (self.drivers('fingerprint')['admin'], 'own certificate'),
                            ('*.member.my-orders', 'all members'), ('host2', 'all members')):
            self.assert_refused(self.attempt('deny', peer, '--yes'), 1, words)
        self.assertEqual(self.files(), before)

    def test_a_change_is_noted_until_it_has_reached_all_machines(self):
        self.init('--gateway', 'teller', '--operator', 'night')
        self.deploy()
        self.machines.add('one', 'two')
        self.deploy('teller', 'one')
        self.assertEqual(self.notes(), '')
        self.secure('deny', 'night')
        self.assertRegex(self.notes(), 'have not reached all machines.* for host0, host1, host2, teller$')
        with self.machines.away('10.0.0.11', 'one'):
            self.assertEqual(self.try_deploy().returncode, 1)
        self.deploy('teller', 'two')
        self.assertRegex(self.notes(), ' for host1, teller$')
        self.deploy()
        self.assertEqual(self.notes(), '')
        with open(self.dir_of('host2') / 'roles', 'a', encoding='ascii') as roles:
            roles.write('# by hand\n')
        self.secure('renew', 'teller')
        self.assertRegex(self.notes(), ' for host2, teller$')

    def test_an_unusable_folder_keeps_a_change_from_no_other(self):
        self.init()
        Authority(self.scratch).write_folder(self.dir_of('host1'), 'host1.member.test', days=-1)
        deployed = self.try_deploy()
        self.assertRegex(deployed.stderr, "host1 is unusable, so 10.0.0.11 gets nothing.*this machine's clock says")
        self.assertEqual([bool(files) for files in self.machines.files().values()], [True, False, True])
        noted = [file.parent.name for file in sorted(self.top.glob('*/deployed')) if file.read_text()]
        self.assertEqual((deployed.returncode, noted), (1, ['host0', 'host2']))

    def test_unsuitable_certificates_of_members_are_named(self):
        self.init()
        firm = Authority(self.scratch)
        firm.write_folder(self.dir_of('host0'), 'same.member.test', addresses=['10.0.0.10'])
        firm.write_folder(self.dir_of('host1'), 'same.member.test')
        self.assertRegex(self.notes(), 'host1.secure has the same name as .*host0.secure')
        self.assertEqual(re.findall('lacks the IP address ([0-9.]+),', self.notes()), ['10.0.0.11'])
        firm.write_folder(self.dir_of('host2'), 'a.gateway.test')
        self.assert_refused(self.attempt('status'), 1, "host2.secure is a member's", 'the role gateway')

    def test_a_denied_member_comes_back_without_waiting_for_itself(self):
        self.machines = Machines(self, *HOSTS, are_real=True)
        self.machines.succeed(FULMAR, 'init', 'My_Orders', *HOSTS, '--out', self.top)
        add_settings(self.top, SMALL_MEMBER)
        status = FULMAR, 'status', '--cluster', self.top, '--wait', '--timeout', 60
        self.deploy()
        self.machines.succeed(*status, '--whole')
        self.secure('deny', 'host1')
        self.deploy()
        await_that(lambda: 'At risk' in self.machines.attempt(*status[:4]).stdout, 'the others go on without it', 60)
        before = self.machines.processes()
        shutil.rmtree(self.dir_of('host1'))
        self.assertEqual(self.secure('add', 'member', '10.0.0.11')['next'], [f'{self.top}/deploy'])
        self.assertNotIn('waiting', self.deploy())
        self.assertEqual([host for host in HOSTS if self.machines[host].processes() != before[host]], ['10.0.0.11'])
        self.machines.succeed(*status, '--whole')

    def test_a_renewal_restores_a_key_and_a_token(self):
        self.init()
        host = self.dir_of('host1')
        (host / 'token').unlink()
        self.assertIn(f'{host}/token is missing', self.notes())
        shutil.copy(self.dir_of('host0') / 'key.pem', host)
        self.assert_refused(self.attempt('renew', 'host1'), 1, 'key.pem does not belong')
        (host / 'key.pem').unlink()
        self.secure('renew', 'host1')
        self.assertNotIn('token is missing', self.notes())
        self.assertEqual((host / 'token').read_text(), (self.dir_of('host0') / 'token').read_text())

    def test_status_warns_of_certificates_that_the_members_do_not_know(self):
        made = run([FULMAR, 'init', 'My_Orders', f'127.0.0.1:{udp_port()}', '--out', self.top,
                    '--gateway', 'teller', '--reader', 'audit'])
        self.assertEqual(made.returncode, 0, made.output())

        def warned(cluster, *args):
            said = run([FULMAR, 'status', '--cluster', cluster, '--timeout', 0.1, *args],
                       env={'FULMAR_DIR': f'{self.scratch}/none'}).stderr
            return sorted(re.findall(r'warning: .*?(\w+)(?:\.secure|: the certificate of the driver .*) expires', said))
        self.assertEqual(warned(self.top), [])
        self.secure('renew', 'admin', 'teller', 'backup', 'audit', '--days', '7')
        self.assertEqual(warned(self.top), [])
        for folder in self.top.rglob('*.secure'):
            if folder.stem in ('admin', 'teller', 'backup', 'audit'):
                age(folder, self.top / 'authority', 1)
        self.assertEqual(warned(self.top), ['admin', 'audit', 'backup', 'teller'])
        self.assertEqual(warned(self.top / 'audit'), ['audit'])
        self.driver('--secure-dir', self.dir_of('teller'))
        self.assertEqual(warned(self.top / 'teller/etc/My_Orders/teller.toml', '--dir', self.dir), ['driver'])

    def test_a_new_name_restarts_a_driver_and_rejected_files_fail(self):
        self.init('--gateway', 'teller')
        firm = Authority(self.scratch)
        machine = self.machines['10.0.0.10']
        units = {'host0': 'fulmar-node@My_Orders', 'teller': 'fulmard@My_Orders.teller', 'backup': 'fulmar-backup@My_Orders'}
        for part, unit in units.items():
            with self.subTest(part):
                words = ['--no-wait', part] if part == 'host0' else [part, machine.name]
                processes = []
                for name in ('old', 'old', 'new'):
                    firm.write_folder(self.dir_of(part), f'{name}.member.test')
                    self.deploy(*words)
                    processes.append(machine.processes()[unit])
                self.assertEqual([each == processes[0] for each in processes], [True, True, False])
                if part != 'backup':
                    copy = shutil.copytree(self.dir_of(part), f'{self.scratch}/{part}.copy')
                    driver = self.driver('--secure-dir', copy, directory=f'{self.scratch}/{part}.driver')
                    machine.path('/dev/shm/' + unit.replace('@', '-')).symlink_to(driver.dir)
                    replace(pathlib.Path(copy, 'roles'), b'nonsense\n')
                    driver.await_line('the former file stays in force')
                    self.assert_refused(self.try_deploy(*words), 1, 'has rejected its new files', 'roles')

    def test_the_authority_changes_and_a_firms_files_stay(self):
        self.secure('add', 'member', 'one', '--address', '::1')
        self.assert_repeatable('add', 'gateway', 'two')
        firm = Authority(self.scratch)
        theirs = firm.write_folder(pathlib.Path(self.scratch, 'theirs'), 'two.gateway.my-orders')
        for folder in self.top.glob('*.secure'):
            trusted = folder / 'authority.pem'
            trusted.write_bytes((trusted.read_bytes() + firm.certificate.read_bytes()).replace(b'\n', b'\r\n').strip())
        for name in ('key.pem', 'certificate.pem'):
            shutil.copy(theirs / name, self.dir_of('two'))
        first = self.drivers('fingerprint')
        self.assert_refused(self.attempt('renew', 'two'), 1, 'yourself')
        seen = []
        for _ in range(3):
            self.secure('rotate-authority')
            self.assert_refused(self.attempt('rotate-authority'), 1, 'has not reached all machines')
            (self.top / 'undeployed').unlink()
            seen.append(((self.dir_of('two') / 'authority.pem').read_text().count('BEGIN'),
                         [name for name, now in self.drivers('fingerprint').items() if now != first[name]]))
        self.assertEqual(seen, [(3, []), (3, ['one']), (2, ['one'])])
        self.assertIn('stay: two.secure', self.secure('renew', '--days', '20')['outcome'])
        self.assertEqual(self.drivers('fingerprint')['two'], first['two'])
        self.assertNotIn('within 30 days', self.notes())
        age(self.dir_of('one'), self.top / 'authority', 20)
        self.assertIn('within 30 days: run `fulmar secure renew', self.attempt('status').stdout)
        self.secure('renew')
        firm.write_folder(self.dir_of('two'), 'two.gateway.test')
        age(self.dir_of('two'), firm.folder, 20)
        self.assertIn('two.secure expires within 30 days: replace key.pem', self.notes())
        self.assertNotIn('secure renew', self.notes())

        shutil.rmtree(self.top / 'authority')
        self.assertIn('of your own authority into three.secure', self.secure('add', 'reader', 'three')['outcome'])
        self.assert_refused(self.attempt('status'), 1, 'three.secure/key.pem')

    def test_a_firms_intermediate_authority_may_sign(self):
        root = Authority(self.scratch, 'root')
        shutil.copytree(Authority(self.scratch, parent=root).folder, self.top / 'authority')
        self.secure('add', 'member', 'one')
        shutil.copy(root.certificate, self.dir_of('one') / 'authority.pem')
        self.assertEqual(self.drivers('role'), {'one': 'member'})

    def test_rounds_go_one_at_a_time_and_back(self):
        self.init('--plain', '--gateway', 'teller', '--operator', 'ann')
        plain = self.contents()
        file = self.top / 'host1/etc/fulmar-node-My_Orders.toml'
        file.write_text(file.read_text().replace('driver-settings = [', 'driver-settings = [  # [ours]\n    '))
        self.assert_refused(self.attempt('round', 'require'), 1, 'take accept first')
        self.assert_repeatable('round', 'accept')
        self.assert_refused(self.attempt('round', 'send'), 1, 'has not reached all machines')
        self.assertNotIn('members.key', self.secure('round', 'off')['outcome'])
        self.assertEqual({name: content for name, content in self.files().items() if name in plain}, plain)
        for name in ('accept', 'send', 'require'):
            self.secure('round', name)
            self.deploy('--no-wait')
            status = self.secure('status')
            self.assertEqual((status['round'], len(status['notes']), len(status['drivers'])), (name, name != 'require', 7))
            settings = {path: content for path, content in self.files().items() if path.endswith(('.toml', '.env'))}
            for_older_programs = 'teller/etc/My_Orders/teller.toml'
            self.assertEqual(settings.pop(for_older_programs), plain[for_older_programs])
            self.assertEqual([content.count(name.encode()) for content in settings.values()], [1] * 8)
        self.assertEqual(self.drivers('role')['ann'], 'operator')

    def test_going_back_says_that_the_members_have_no_key(self):
        self.init()
        for name in ('send', 'accept', 'off'):
            self.assertIn('no members.key', self.secure('round', name)['outcome'])
            (self.top / 'undeployed').unlink()

    def test_a_members_own_secure_dir_becomes_its_key(self):
        self.init('--plain')
        file = self.top / 'host1/etc/fulmar-node-My_Orders.toml'
        file.write_text(file.read_text().replace('driver-settings = [', 'driver-settings = ["secure-dir=/ours", "secure=send", '))
        self.secure('round', 'accept')
        self.assertEqual([self.settings('host1')[key] for key in ('secure-dir', 'secure', 'driver-settings')],
                         ['/ours', 'accept', ['receiver-port-range=20100-20199']])

    def test_nothing_is_sent_if_a_denial_cannot_be_seen(self):
        self.init()
        self.secure('deny', 'host0')
        for older_or_missing in ('echo "no such verb" >&2; exit 2', 'exit 127'):
            write_script(pathlib.Path(self.scratch, 'fulmar'), f'#!/bin/sh\n{older_or_missing}\n')
            refused = self.machines.attempt(self.top / 'deploy', first_in_path=self.scratch)
            self.assertNotEqual(refused.returncode, 0)
            self.assertEqual((refused.stdout, self.machines.logins()), ('', set()))

    def test_gateways_of_a_plain_site_do_not_come_to_share_a_certificate(self):
        self.init('--plain', '--gateway', 'teller', '--gateway', 'till')
        machine = self.machines['10.0.0.10']
        for name in ('teller', 'till'):
            self.deploy(name, machine.name)
        self.secure('round', 'accept')
        self.deploy()
        for name in ('teller', 'till'):
            driver = tomllib.loads(machine.path(f'/etc/fulmar/fulmard-My_Orders.{name}.toml').read_text())
            said = json.loads(machine.shell(f'fulmar secure status --json {driver["secure-dir"]}'))
            self.assertEqual(said['drivers'][0]['name'], f'{name}.gateway.my-orders')
            self.assertIn(f'fulmard@My_Orders.{name}', machine.processes())

    def test_an_interrupted_step_is_taken_again(self):
        self.init()
        others = [top for top in ('/dev/shm', '/tmp') if os.stat(top).st_dev != self.top.stat().st_dev]
        if not others:
            self.skipTest('a rename fails only between two file systems')
        host = self.dir_of('host1')
        away = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=others[0])), host.name)
        for step in (1, 2, 3):
            shutil.move(host, away)
            host.symlink_to(away)
            self.assert_refused(self.attempt('rotate-authority'), 1, 'cannot replace')
            host.unlink()
            shutil.move(away, host)
            (self.top / 'undeployed').unlink()
            self.assertIn(f'Step {step} of 3', self.secure('rotate-authority')['outcome'])
            self.deploy()

    def test_bad_input_gets_one_line_and_changes_nothing(self):
        self.assert_refused(self.attempt('renew'), 1, 'fulmar secure add')
        self.assert_refused(self.attempt('add', 'member', '../x'), 1, 'name')
        self.assert_refused(self.attempt('add', 'member', 'x', '--address', '1.2.3.4,DNS:y'), 2, 'no IP address')
        self.assertFalse(self.top.exists())
        self.init('--gateway', 'teller')
        (self.top / 'authority/key.pem').write_text('none')
        before = self.files()
        for words, *args in (('name one of', 'deny', 'tellr'), ('no peer', 'deny', 'a.b\nmember *'),
                             ('no peer', 'deny', 'sha256:12'),
                             ('name one of', 'renew', 'nobody'), ('already', 'add', 'reader', 'teller'),
                             ('already', 'add', 'reader', 'backup'), ('something else', 'add', 'reader', 'authority'),
                             ('own host', 'add', 'member', '10.0.0.10:21000'), ('no host', 'add', 'member', 'a;b'),
                             ('not usable', 'renew'), ('take send first', 'round', 'accept')):
            with self.subTest(args):
                self.assert_refused(self.attempt(*args), 1, words)
        self.assertEqual(self.files(), before)


class DeniedReader(ClusterTest):
    def test_status_names_the_denial_that_only_the_leader_has(self):
        firm = Authority(self.scratch)
        folders = [firm.write_folder(f'{self.scratch}/m{member}.secure', f'm{member}.member.test') for member in MEMBERS]
        reader = firm.write_folder(f'{self.scratch}/audit.secure', 'audit.reader.test')
        for member in MEMBERS:
            self.start_node(member, more=f'idle = "sleep"\nsecure-dir = "{folders[member]}"')

        def is_told():
            leader = self.leader()
            for member in MEMBERS:
                replace(folders[member] / 'roles', (ROLES + 'deny audit.reader.test\n' * (member == leader)).encode())
            said = run([FULMAR, 'status', '--members', self.cluster.ingress()],
                       env={'FULMAR_SECURE_DIR': str(reader)}).stdout
            return re.search('(?s)leads, but does not answer here.*has refused this driver.*denied', said) and said
        said = await_that(is_told, "a follower's view, with the denial", 60)
        self.assertNotIn('check the network', said)


if __name__ == '__main__':
    main()
