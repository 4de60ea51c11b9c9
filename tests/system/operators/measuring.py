"""`fulmar-perf sequencer --cluster` measures a sealed site, and leaves no name behind.
`scripts/lab deployed` checks its figures."""
import json
import os
import pathlib
import signal
import tomllib

from harness import SystemTest, await_that, main, run
from harness.measured_site import BANK, MeasuredSite

QUICK = '--duration', 0.3, '--machines', 'none'


class Measuring(SystemTest):
    def site(self, *options):
        network = f'127.{os.getpid() % 250 + 1}.79'
        return MeasuredSite(self.scratch, [f'{network}.{host + 1}' for host in range(3)],
                            lambda _, *words: self.start(words), *options)

    def assert_gone(self, site):
        await_that(lambda: not site.names() & {'fulmar-perf', 'fulmar-perf-gateway'}, 'the names of the measurement are retired')

    def live_application(self, site):
        application = self.start(site.command('--role', 'application', '--admin', site.folder, cluster=site.gateways_file))
        await_that(lambda: 'is live' in application.stderr and any(each.get('live') for each in site.status()['applications']),
                   'it is live', 60, application)
        return application

    def test_it_says_what_admits_it_and_leaves_a_page(self):
        site = self.site()
        refused = run(site.command(*QUICK))
        self.assertEqual(refused.returncode, 2, refused.output())
        self.assertIn(f'fulmar site gateway {site.folder} fulmar-perf --application && {site.folder}/deploy', refused.stderr)
        site.admit()
        ssh = pathlib.Path(self.scratch, 'ssh')
        ssh.write_text('#!/bin/sh\n[ $1 = up ] && echo \'{"check":"cores","verdict":"note","text":"<b>few</b>"}\'\n')
        ssh.chmod(0o755)
        done = run(site.command('--duration', 0.3, '--rates', '200,1000', '--machines', 'up,down'), 90, env={'SSH': str(ssh)})
        self.assertEqual(done.returncode, 0, done.output())
        self.assertIn('stay in the log', done.stderr.splitlines()[0])
        found = site.results()
        self.assertEqual((found['is_sealed'], found['durability'], [each['rate_target'] for each in found['measurements']]),
                         (True, 'memory', [200, 1000]))
        self.assertEqual({each['machine']: each['has_answered'] for each in found['doctors']},
                         {'this machine': True, 'up': True, 'down': False})
        page = (site.top / 'report/index.html').read_text()
        self.assertEqual((page.count('<polyline'), '<b>' in page, 'few' in page), (2, False, True))
        self.assert_gone(site)

        # No round trip is that short.
        again = run(site.command('--duration', 0.05, '--machines', 'none', '--limit', '1us', '--json'), 90)
        self.assertEqual((again.returncode, json.loads(again.stdout)['highest_rate']), (0, 0), again.output())
        self.assert_gone(site)
        site.tool('site', 'remove', site.folder, 'fulmar-perf')
        settings = tomllib.loads((site.folder / 'host1/etc/fulmar-node-prod.toml').read_text())['sequencer']
        self.assertEqual((settings['applications'], settings['logins']), (['bank'], {'bank': 'bank'}))

    def test_an_operator_may_not_write_and_gets_the_same_advice(self):
        site = self.site('--operator', 'anna')
        refused = run(site.command(*QUICK, cluster=site.folder / 'anna'), 90)
        self.assertEqual(refused.returncode, 2, refused.output())
        self.assertIn('fulmar-perf --application', refused.stderr)
        self.assert_gone(site)

    def test_beside_an_application_and_until_ctrl_c(self):
        site = self.site()
        site.admit()
        self.start([BANK, '--cluster', site.folder / 'host0/etc/prod/bank.toml', '--dir', site.driver_of(0),
                    '--replica', 'one']).await_line('live')
        refused = run(site.command(*QUICK))
        self.assertEqual((refused.returncode, 'other applications (bank)' in refused.stderr), (2, True), refused.output())
        words = '--beside-others', '--machines', 'none', '--rates', 200, '--duration', 600
        measuring = self.start(site.command(*words))
        await_that(lambda: any(each['sequence'] > 300 for each in site.status()['gateways']), 'it measures', 60, measuring)
        status = site.status()
        self.assertEqual([each['application'] for each in status['gateways']], ['fulmar-perf'])
        self.assertEqual({each['name']: each['sequence'] for each in status['applications']}['bank'], 0)
        second = run(site.command(*words))
        self.assertEqual((second.returncode, 'another measurement' in second.stderr), (2, True), second.output())
        self.assertEqual(site.tool('send', '--cluster', site.folder, 'alice 1'), 'alice has 1\n')
        measuring.child.send_signal(signal.SIGINT)
        self.assertEqual((measuring.wait(60), site.results()['why']), (1, 'it was interrupted'), measuring.output())
        self.assert_gone(site)
        self.assertIn('bank', site.names())

    def test_each_end_on_its_own_machine(self):
        site = self.site()
        site.admit()
        gateway = site.command('--role', 'gateway', '--rates', 200, '--admin', site.folder, *QUICK, cluster=site.gateways_file)
        early = run(gateway)
        self.assertEqual((early.returncode, '--role application' in early.stderr), (2, True), early.output())
        application = self.live_application(site)
        done = run(gateway, 90)
        self.assertEqual((done.returncode, application.wait(60)), (0, 0), done.output() + application.output())
        self.assert_gone(site)

        # A retirement begins with a halt, and the application may end before it reads the rest.
        application = self.live_application(site)
        site.tool('sequencer', 'halt', 'fulmar-perf', '--cluster', site.folder)
        self.assertEqual(application.wait(60), 0, application.output())
        self.assert_gone(site)


if __name__ == '__main__':
    main()
