"""One site with real members lives through a changed setting, a host that leaves, and a restore while a voter is away."""
import shutil
import subprocess

from harness import FULMAR, await_that, main
from harness.machines import Machines
from harness.measured_site import BANK
from harness.site_rig import HOSTS, MEMBER, SMALL_MEMBER, SiteRig, add_settings

ADDED = ['10.0.0.13', '10.0.0.14']
BACKUP = '/var/lib/fulmar/fulmar-backup-prod'
STATE = '/var/lib/fulmar/fulmar-node-prod'


class SiteLife(SiteRig):
    def tool(self, *words):
        return self.machines.succeed(FULMAR, *words, '--cluster', self.site)

    def send(self, request):
        return self.tool('send', '--timeout', 60, request)

    def await_whole(self, replicas):
        self.tool('status', '--wait', '--whole', '--live', f'bank={replicas}', '--timeout', 90)

    def await_backup_of(self, answer):
        await_that(lambda: answer in self.machines['vault'].attempt(f'fulmar sequencer log --backup-dir {BACKUP}/current').stdout,
                   f'the backup has {answer!r}', 60)

    def learners(self):
        return [member for member, keys in self.described()['member'].items() if keys.get('learner')]

    def add_host(self, member):
        address = ADDED[member - len(HOSTS)]
        self.change('secure add', 'member', address)
        self.deploy(f'host{member}')
        self.tool('cluster', 'add', member, f'{address}:20000', '--timeout', '60s')

    def change_a_setting(self):
        before = self.machines.processes()
        add_settings(self.site, 'session-timeout = "30s"\n')
        for _ in range(2):
            self.assertEqual(self.deploy().count('runs with former settings'), 3)
        self.assertEqual(self.machines.processes(), before)
        self.deploy('--restart')
        self.assertEqual([host for host in HOSTS if self.machines[host].processes()[MEMBER] == before[host][MEMBER]], [])
        self.assertNotIn('--restart', self.deploy())
        self.assertEqual(self.send('alice 1'), 'alice has 101\n')

    def replace_the_first_host(self):
        self.add_host(3)
        self.tool('cluster', 'promote', 3, '--timeout', '60s')
        self.change('site remove', 'host0')
        self.deploy()
        self.await_whole(3)
        former = self.machines[HOSTS[0]]
        self.assertEqual((former.processes(), [path for path in former.files() if path.endswith('key.pem')]), ({}, []))
        self.assertTrue(former.path(f'{STATE}/log.of-host0/member.vote').exists())
        self.assertIn('deny host0.member.prod\n', self.machines[HOSTS[1]].path('/etc/fulmar/prod/host1.secure/roles').read_text())
        self.assertEqual(self.send('alice 1'), 'alice has 102\n')

    def restore_with_a_learner_and_without_a_voter(self):
        self.add_host(4)
        self.await_whole(4)
        self.deploy()
        self.assertEqual(self.learners(), ['4'])
        self.await_backup_of('alice has 102')
        self.machines['vault'].shell(f'tar -C {BACKUP} -c current | tar -C {self.top} -x')
        self.assertEqual(self.send('alice 1000'), 'alice has 1102\n')
        self.machines.succeed(FULMAR, 'backup', 'restore', self.top / 'current', '--to', 'end',
                              *(f'--member={member}={self.site}/host{member}/restored' for member in (1, 2, 3)))
        absent = self.machines[HOSTS[2]]
        absent.shell(f'systemctl stop fulmar-replica@prod.bank.v1 {MEMBER}')
        with self.machines.away(absent.name):
            self.assert_fails(self.try_deploy(), f'{absent.name} is left as it is')
        self.assertEqual(self.send('alice 1'), 'alice has 103\n')
        self.assertEqual(list(self.site.glob('host*/restored')), [])
        self.assertEqual(self.machines[HOSTS[1]].path(f'{STATE}/log').stat().st_mode & 0o077, 0)

        absent.shell(f'systemctl start {MEMBER}')  # It boots with its former log.
        self.deploy()
        self.await_whole(4)
        self.deploy()
        self.assertEqual((self.learners(), 'restore' in self.described()), (['4'], False))
        for host in (*HOSTS[1:], *ADDED):
            self.assertEqual(len(list(self.machines[host].path(STATE).glob('log.before-*'))), 1, host)
        self.assertEqual(self.send('alice 1'), 'alice has 104\n')

    def deploy_as_a_routine(self):
        self.await_backup_of('alice has 104')
        backup = self.machines['vault'].path(BACKUP)
        (former,) = backup.glob('before-*')
        shutil.rmtree(former)
        before = self.machines.processes(), (backup / 'current').stat().st_ino
        self.change('site gateway', 'teller')
        self.deploy()
        self.assertEqual((self.machines.processes(), (backup / 'current').stat().st_ino), before)
        self.assertEqual(list(backup.glob('before-*')), [])
        self.await_backup_of(self.send('alice 1').strip())

    def test_a_whole_life(self):
        self.machines = Machines(self, *HOSTS, *ADDED, 'vault', are_real=True)
        subprocess.run(['strip', '-o', self.top / 'bank', BANK], check=True)  # Each deploy hashes it.
        self.init(*HOSTS, '--application', self.top / 'bank')
        add_settings(self.site, SMALL_MEMBER)
        self.deploy()
        self.deploy('backup', 'vault')
        self.await_whole(3)
        self.assertEqual(self.send('alice 100'), 'alice has 100\n')
        self.change_a_setting()
        self.replace_the_first_host()
        self.restore_with_a_learner_and_without_a_voter()
        self.deploy_as_a_routine()


if __name__ == '__main__':
    main()
