"""`fulmar init` writes a site's folder, `fulmar site` changes it, and both refuse bad input without a trace.

tests/readme/guide.py and `scripts/lab install` run such a folder."""
import functools
import json
import os
import pathlib
import subprocess
import tomllib
import zipapp

from harness import FULMAR, SystemTest, main, run
from harness.machines import Machines

HOSTS = ['10.0.0.10', '10.0.0.11', 'third.example:21000']


class SiteFolder(SystemTest):
    def setUp(self):
        super().setUp()
        self.top = pathlib.Path(self.scratch, "a blank and a ' quote")
        self.top.mkdir()
        self.site = self.top / 'prod'
        self.bank = self.program('bank')

    def program(self, application, version=1):
        path = self.top / f'build of {application} {version}'.replace('/', '')
        path.write_text(f"#!/bin/sh\necho starting\necho '{json.dumps({'application': application, 'version': version})}'\n")
        path.chmod(0o755)
        return path

    def init(self, *args):
        return run([FULMAR, 'init', '--out', self.site, *args])

    def make(self, *args):
        made = self.init('prod', *HOSTS, '--application', self.bank, '--gateway', 'teller', '--json', *args)
        self.assertEqual(made.returncode, 0, made.output())
        return json.loads(made.stdout)

    def try_change(self, verb, *args):
        return run([FULMAR, 'site', verb, self.site, *args])

    def change(self, verb, *args):
        changed = self.try_change(verb, *args)
        self.assertEqual(changed.returncode, 0, changed.output())

    def files(self):
        return {path: path.is_file() and path.read_bytes() for path in self.top.rglob('*')}

    def for_members(self, name):
        """The words of each line of a file that all members have."""
        (text,) = {(self.site / f'host{number}/etc/prod/{name}').read_text() for number in range(3)}
        return [line.partition('#')[0].split() for line in text.splitlines()]

    def settings(self, host='host2'):
        """They are checked by the member itself."""
        etc = self.site / host / 'etc'
        trial = pathlib.Path(self.scratch, 'trial.toml')
        trial.write_text((etc / 'fulmar-node-prod.toml').read_text().replace('/etc/fulmar/', f'{etc}/'))
        checked = run([os.environ['FULMAR_NODE'], '--config', trial, '--print-config'])
        self.assertEqual((checked.returncode, checked.stderr), (0, ''))
        return tomllib.loads((etc / 'fulmar-node-prod.toml').read_text())

    @functools.cached_property
    def machines(self):
        return Machines(self, '10.0.0.10', '10.0.0.11', 'third.example', '10.0.0.20')

    def deploy(self, *args):
        return self.machines.attempt(self.site / 'deploy', *args)

    def deploy_to_nobody(self, *args):
        return run([self.site / 'deploy', *args], env={'SSH': 'false', 'PATH': f'{os.path.dirname(FULMAR)}:{os.environ["PATH"]}'})

    def test_each_machine_gets_what_it_needs_and_no_other_secret(self):
        deploy = self.make()['next'][0]
        self.assertEqual(subprocess.run(['sh', '-c', f'test -x {deploy}'], check=False).returncode, 0)
        self.assertEqual(self.site.stat().st_mode & 0o777, 0o700)
        settings = self.settings()
        self.assertEqual((settings['id'], settings['http'], settings['members']['0'], settings['sequencer']['applications']),
                         (2, 'third.example:21000', '10.0.0.10:20000', ['bank']))
        self.assertIn('udp 21001-21003 ', (self.site / 'host2/ports.txt').read_text())
        secrets = dict(self.for_members('logins'), **{
            f'key of {file.parent.stem}': file.read_text() for file in self.site.rglob('key.pem')})
        self.assertEqual(len(set(secrets.values())), 4 + 7)
        self.assertNotIn('key-file', settings)
        for machine, logins in (('teller', {'teller'}), ('backup', {'backup'}), ('host1', {'admin', 'backup', 'bank', 'teller'})):
            texts = ''.join(path.read_text() for path in (self.site / machine).rglob('*') if path.is_file())
            self.assertEqual({name for name, secret in secrets.items() if secret in texts}, {*logins, f'key of {machine}'})
        for path, content in self.files().items():
            self.assertNotRegex(content or b'', b'@[A-Z_]+@', path)

    def test_bad_input_gets_one_line_and_changes_nothing(self):
        before = self.files()
        for words, *args in (('name', '../x', 'a'), ('name', 'a"b', 'a'), ('no host', 'prod', 'a;b'),
                             ('no host', 'prod', '1.2.3'), ('already', 'prod', 'a', '--gateway', 'admin'),
                             ('no host', 'prod', '0.0.0.0'), ('no host', 'prod', 'a\nb'), ('no host', 'prod', ''),
                             ('port', 'prod', 'a:65500'), ('port', 'prod', 'a:'), ('1, 3 or 5', 'prod', 'a', 'b'),
                             ('twice', 'prod', 'a', 'b', 'A:21000'), ('cannot read', 'prod', 'a', '--application', 'none'),
                             ('something else', 'prod', 'a', '--gateway', 'host1')):
            with self.subTest(args):
                self.assert_refused(self.init(*args), 1, words)
        self.assertEqual(self.files(), before)
        self.assert_refused(self.try_change('rotate-key'), 1, 'is no site')

        self.make()
        teller, odd = self.program('teller'), self.program('../x')
        before = self.files()
        self.assert_refused(self.init('prod', 'a'), 1, 'exists')
        for words, *args in (('name', 'gateway', '../x'), ('already', 'gateway', 'bank'), ('neither', 'remove', '../prod/teller'),
                             ('neither', 'remove', 'backup'), ('no login', 'rotate-login', 'nobody'),
                             ('certificates', 'rotate-key'),
                             ('already', 'application', teller), ('name', 'application', odd),
                             ('identify', 'application', '/bin/true'),
                             ('unit', 'application', self.bank, '--', '--build', 'a\nUser=root')):
            with self.subTest(args):
                self.assert_refused(self.try_change(*args), 1, words)
        self.assert_refused(self.deploy_to_nobody('teller', '-oProxyCommand=x'), 2, '-oProxyCommand')
        self.assert_refused(self.deploy_to_nobody('--', 'teller', '-oProxyCommand=x'), 1, 'a machine is')
        self.assertEqual(self.files(), before)

    def test_applications_come_and_go(self):
        self.make()
        self.change('application', self.program('ledger'), '--', '--start', 'now')
        for version in (1, 2):
            self.change('application', self.program('ledger', version))
            unit = self.site / f'host1/units/fulmar-replica@prod.ledger.v{version}.service'
            self.assertIn(' --start now\n', unit.read_text())
        self.change('application', self.program('bank', 2))
        self.change('remove', 'bank.v1')
        self.assertEqual(sorted(os.listdir(self.site / 'host1/programs')), ['bank.v2', 'ledger.v1', 'ledger.v2'])
        self.assertEqual(self.settings()['sequencer']['applications'], ['bank', 'ledger'])
        self.assertEqual(self.settings()['sequencer']['logins'], {'bank': 'bank', 'ledger': 'ledger'})
        for name in ('bank.v2', 'ledger', 'teller'):
            self.change('remove', name)
        self.assertEqual(self.settings()['sequencer']['applications'], [])
        self.assertEqual(self.settings()['sequencer']['logins'], {})
        self.assertEqual([name for name, _ in self.for_members('logins')], ['admin', 'backup'])

    def test_members_of_an_older_site_get_the_logins_only_when_the_operator_has_added_the_key(self):
        self.make()
        files = list(self.site.glob('host*/etc/fulmar-node-prod.toml'))
        for file in files:
            file.write_text(''.join(line for line in file.read_text().splitlines(True) if not line.startswith('logins')))
        self.change('application', self.program('ledger'))
        self.assertNotIn('logins', self.settings()['sequencer'])
        for file in files:
            file.write_text(file.read_text() + 'logins = {risk = "teller"}\n')
        self.change('application', self.program('ledger'))
        self.assertEqual(self.settings()['sequencer']['logins'], {'bank': 'bank', 'ledger': 'ledger', 'risk': 'teller'})
        before = self.files()
        self.assert_refused(self.try_change('remove', 'teller'), 1, "'risk' runs as 'teller'")
        self.assertEqual(self.files(), before)

    def test_a_script_must_run_alone_and_a_zipapp_gets_its_interpreter(self):
        self.make()
        source = self.top / 'source'
        source.mkdir()
        (source / 'rules.py').write_text(f"print('{json.dumps({'application': 'ledger', 'version': 3})}')")
        script = source / '__main__.py'
        script.write_text('import rules')
        self.assert_refused(self.try_change('application', script), 1, '#!/usr/bin/env python3')
        for saved in b'\xef\xbb\xbf#!/usr/bin/env python3\n', b'#!/usr/bin/env python3\r\n':
            script.write_bytes(saved)
            self.assert_refused(self.try_change('application', script), 1, 'UTF-8 with LF')
        script.write_text('#!/usr/bin/env python3\nimport rules')
        before = self.files()
        refused = self.try_change('application', script)
        self.assertRegex(refused.stderr, "No module named 'rules'\n.*python3 -m zipapp")
        self.assertEqual((refused.returncode, self.files()), (1, before))
        zipapp.create_archive(source, self.top / 'ledger.pyz')
        self.change('application', self.top / 'ledger.pyz')
        self.assertIn('ledger', run([self.site / 'host2/programs/ledger.v3']).stdout)

    def test_a_byte_order_mark_does_not_hide_a_login_from_its_change(self):
        self.change_first_login('utf-8-sig')

    def test_utf_16_does_not_hide_a_login_from_its_change(self):
        self.change_first_login('utf-16')

    def test_a_removed_login_is_gone_however_its_line_was_saved(self):
        self.make('--plain')
        for name, path, saved in (('tab', 'secrets/logins', '{}\t'), ('indent', 'secrets/logins', ' {} '),
                                  ('marked', 'host*/etc/prod/logins', '\ufeff{} ')):
            self.change('gateway', name)
            for file in self.site.glob(path):
                *others, own = file.read_text().splitlines(keepends=True)
                file.write_text(saved.format(name) + own.removeprefix(f'{name} ') + ''.join(others))
            self.change('remove', name)
            self.assertNotIn(own.split()[1], (self.site / 'host0/etc/prod/logins').read_text())

    def change_first_login(self, encoding):
        self.make('--plain')
        logins = self.site / 'secrets/logins'
        name, former = logins.read_text().split()[:2]
        logins.write_text(logins.read_text(), encoding)
        for _ in range(3):
            self.change('rotate-login', name)
            self.assertEqual(self.deploy('teller', '10.0.0.20').returncode, 0)
            self.assertEqual(self.deploy().returncode, 0)
        self.assertNotIn(former, (self.site / 'host1/etc/prod/logins').read_text())

    def test_no_host_is_left_out(self):
        self.make()
        (self.site / 'host1/machines').write_bytes(b'admin@10.0.0.11')
        deployed = self.deploy()
        self.assertEqual((deployed.returncode, self.machines.logins()), (0, {'10.0.0.10', 'admin@10.0.0.11', 'third.example'}),
                         deployed.output())
        self.assertIn('fulmar-node@prod', self.machines['10.0.0.11'].processes())
        (self.site / 'host1/machines').write_bytes(b'')
        self.assert_refused(self.deploy(), 1, 'host1/machines is empty')

    def test_a_secret_changes_in_three_steps_that_are_each_deployed(self):
        self.make('--plain')
        self.assertEqual(self.deploy('teller', '10.0.0.20').returncode, 0)

        def steps(verb, look):
            seen = [look()]
            for _ in range(3):
                self.change(*verb)
                self.assertEqual(self.deploy_to_nobody().returncode, 1)
                self.assert_refused(self.try_change(*verb), 1, 'has not reached all machines')
                self.machines.succeed(self.site / 'deploy')
                for machine, part, name in (('10.0.0.20', 'teller', 'teller.login'), ('10.0.0.11', 'host1', 'logins'),
                                            ('third.example', 'host2', 'members.key')):
                    self.assertEqual(self.machines[machine].path(f'/etc/fulmar/prod/{name}').read_text(),
                                     (self.site / part / 'etc/prod' / name).read_text())
                seen.append(look())
            return seen

        keys = steps(['rotate-key'], lambda: [key for key, in self.for_members('members.key')])
        old, new = keys[1]
        self.assertEqual(keys, [[old], [old, new], [new, old], [new]])
        logins = steps(['rotate-login', 'teller'], lambda: (
            [secret for name, secret in self.for_members('logins') if name == 'teller'],
            (self.site / 'teller/etc/prod/teller.login').read_text().split()[1]))
        old, new = logins[1][0]
        self.assertEqual(logins, [([old], old), ([old, new], old), ([old, new], new), ([new], new)])


if __name__ == '__main__':
    main()
