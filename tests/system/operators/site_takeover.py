"""`fulmar cluster takeover` on a deployed site, whose old zone goes on running."""
import json
import os
import pathlib
import subprocess
import tarfile

from harness import FULMAR, await_that, json_lines, main, run
from harness.json_keys import json_keys, missing_from, write_list
from harness.machines import Machines
from harness.site_rig import HOSTS, MEMBER, SMALL_MEMBER, SiteRig, add_settings, replace_in

BANK = os.path.join(os.environ.get('FULMAR_EXAMPLES', 'build/apps/examples'), 'bank')
SAMPLE = pathlib.Path(__file__).resolve().parents[2] / 'golden/standby/old-copy.tar.xz'
KEYS = SAMPLE.parents[1] / 'release-e29665a5/site_json_keys.txt'
MAIN = '10.0.0.20'


class SiteTakeover(SiteRig):
    def setUp(self):
        super().setUp()
        self.keys = set()

    def noted(self, verb, output):
        self.keys |= json_keys(f'fulmar {verb}', output)
        return output

    def try_tool(self, *args):
        return self.machines.attempt(FULMAR, *args, '--cluster', self.site)

    def tool(self, *args):
        return self.machines.succeed(FULMAR, *args, '--cluster', self.site)

    def await_lack(self, lack):
        def standby():
            zones = json.loads(self.try_tool('cluster', 'status', '--json').stdout or '{}').get('zones', [])
            return next((json.dumps(zone) for zone in zones if zone['name'] == 'standby'), '')
        await_that(lambda: lack in standby(), f'the standby has {lack}', 60)

    def refuse_a_setting_that_the_log_cannot_take(self):
        before = self.machines.files()
        add_settings(self.site, 'log-mtu = 1344\n')
        self.assert_fails(self.try_deploy(), 'mtu of 1408')
        self.assertEqual(self.machines.files(), before)
        replace_in(self.description, 'log-mtu = 1344\n', '')

    def miss_a_deploy(self):
        self.change('site gateway', 'till')
        with self.machines.away(*HOSTS):
            self.try_deploy()
        self.await_lack('logins')
        add_settings(self.site, 'snapshot-interval = "64m"\n')  # The members' restarts stay due.
        self.noted('site deploy', self.deploy('--json'))
        self.await_lack('"ready": true')

    def take_over(self):
        command = 'cluster', 'takeover', '--to', 'standby'
        before = self.machines.processes()
        plan = self.noted('cluster takeover', self.tool(*command, '--dry-run', '--json'))
        self.assertEqual(json_lines(plan)[-1]['given_up'], [0])
        self.assertEqual(self.machines.processes(), before)
        self.assert_fails(self.try_tool('cluster', 'takeover', '--to', 'north'), '--ssh')
        self.assert_fails(self.try_tool(*command, '--dry-run', '--give-up', '9'), 'which is no member')
        self.assert_fails(self.try_tool(*command), 'is a standby again')
        self.await_lack('"ready": true')

        self.assertIn('has taken over', self.noted('cluster takeover', self.tool(*command, '--yes', '--json')))
        self.assertIn('after position', self.tool(*command))
        self.assert_fails(self.try_tool(*command, '--abort'), 'cannot be undone')
        self.assert_fails(self.try_tool('cluster', 'takeover', '--to', 'main', '--yes'), "zone 'standby' has taken over")

    def test_the_stored_old_copy_is_recovered(self):
        log = self.top / 'log'
        with tarfile.open(SAMPLE) as sample:
            sample.extractall(log)
        done = json.loads(run([FULMAR, 'cluster', 'recover', log, '--give-up', 0, '--json']).stdout)
        self.assertEqual((done['last_index'], done['removes_newer_log'], done['lost_applications']), (19, True, []))
        self.assertEqual(list(log.glob('old-copy*')), [])
        self.assertIn('alice has 100', run([FULMAR, 'sequencer', 'log', '--member-dir', log, '--json']).stdout)

    def lose_the_main_zone(self):
        self.machines = Machines(self, MAIN, *HOSTS, are_real=True)
        subprocess.run(['strip', '-o', self.top / 'bank', BANK], check=True)  # Each deploy hashes it.
        self.init(MAIN, '--standby', ','.join(HOSTS), '--application', self.top / 'bank')
        add_settings(self.site, SMALL_MEMBER)
        replace_in(self.description, 'newcomer = true\n', '')  # as in a table that was added by hand
        self.deploy()
        self.tool('status', '--wait', '--live', 'bank=1')
        self.tool('send', 'alice 100')
        self.refuse_a_setting_that_the_log_cannot_take()
        self.miss_a_deploy()
        self.take_over()
        self.machines[MAIN].shell(f'systemctl stop {MEMBER}')
        self.assertEqual(self.tool('send', 'alice 1'), 'alice has 101\n')
        await_that(lambda: 'no_standby' in self.try_tool('status', '--json').stdout, 'the status misses the standby', 60)
        members = json.loads(self.tool('cluster', 'status', '--json'))['members']
        self.assertEqual({each['id'] for each in members if each['voter']}, {1, 2, 3})

    def test_a_standby_takes_over(self):
        self.lose_the_main_zone()
        self.assertFalse(missing_from(self.keys, KEYS), 'scripts of users name what is gone')

    def test_a_new_site_with_one_voter_needs_no_restart(self):
        self.machines = Machines(self, MAIN, HOSTS[0], are_real=True)
        self.init(MAIN, '--standby', HOSTS[0])
        add_settings(self.site, SMALL_MEMBER)
        self.deploy()
        self.assertEqual(json_lines(self.deploy('--json'))[-1]['restarts_due'], [])
        await_that(lambda: self.try_tool('status').stdout.startswith('No problems'), 'a status without troubles', 15)

    def write_sample(self):
        """Is run by name, as tests/golden/README.md says."""
        self.lose_the_main_zone()
        write_list(self.keys, KEYS)


if __name__ == '__main__':
    main()
