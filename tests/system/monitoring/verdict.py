"""`fulmar status`, `top` and /statusz give one verdict, and `fulmar report` tells no secret."""
import json
import os
import pathlib
import re
import shlex
import signal

from harness import FULMAR, await_that, json_lines, main, run, udp_port
from harness.book_rig import BookTest
from harness.config import write_config
from harness.hindrances import dropping, leave_room, small_disk
from harness.metrics import read

STAMP = r'\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z'


def without_age(line):
    return re.sub(r' for (less than 1|[\d.]+) s:', ' for AGE:', line, count=1)


class Verdict(BookTest):
    def serve(self, count, *login, **settings):
        """Starts members that have pages."""
        self.pages = [f'127.0.0.1:{udp_port()}' for _ in range(count)]
        self.members(count, **settings)
        for member in self.cluster.members:
            member.process.stop()
        for member in self.cluster.members:
            self.restart(member)
        self.remote = ['--members', self.cluster.ingress(), *login]
        self.passes('--wait', '--whole')
        self.leader = self.cluster.leader()
        self.followers = [member for member in self.cluster.members if member is not self.leader]

    def restart(self, member):
        self.cluster.start(member, http=self.pages[member.id])

    def passes(self, *args):
        done = run([FULMAR, 'status', *self.remote, *args], 60)
        self.assertEqual(done.returncode, 0, done.output())
        return done.stdout

    def await_line(self, words, status):
        """Returns the screen of the first check that begins with the words."""
        def check():
            done = run([FULMAR, 'status', '--check', *self.remote])
            return done if without_age(done.stdout).startswith(words) else None
        done = await_that(check, words, 30)
        self.assertEqual(done.returncode, status, done.output())
        return done.stdout

    def paste(self, *where):
        remedy = run([FULMAR, 'status', *where]).stdout.split('`')[1]
        done = run([FULMAR, *shlex.split(remedy)[1:]], 60)
        self.assertEqual(done.returncode, 0, f'{remedy}: {done.output()}')
        return remedy

    def await_probe(self, member, status, words):
        def is_so():
            answer = read(f'http://{self.pages[member.id]}/statusz')
            return answer[0] == status and words in answer[1]
        await_that(is_so, f'{status} and {words!r} at member {member.id}', 30)

    def await_service(self, member, is_wanted):
        """Returns the first view on the member's page that `is_wanted` accepts."""
        def look():
            view = json.loads(read(f'http://{self.pages[member.id]}/api/service')[1])
            return view if is_wanted(view) else None
        return await_that(look, f'the view at member {member.id}', 30)

    def test_members_of_a_plain_cluster_fail_one_by_one(self):
        self.serve(3, sequencer={'enabled': False}, services=['kv'])
        self.assertRegex(self.passes('--check'), r'^No problems\n\nmember \d leads, and the cluster can bear 1 failure\n')
        first, second = self.followers
        view = json.loads(run([FULMAR, 'status', '--json', '--dir', first.driver_dir]).stdout)['cluster']
        self.assertEqual(view['view_of'], self.leader.id)
        self.assertEqual(run([FULMAR, 'cluster', 'suspend', '--dir', first.driver_dir]).returncode, 0)
        self.await_line('Stopped for AGE: the cluster is suspended', 1)
        self.assertIn('--dir', self.paste(*self.remote))  # These members have no admins.
        first.kill()
        self.assertNotIn('also', self.await_line(f'At risk for AGE: member {first.id} cannot be reached: start it', 0))
        self.assertEqual(run([FULMAR, 'status', '--whole', *self.remote]).returncode, 1)
        self.await_probe(second, 200, 'At risk')

        second.kill()
        cause = (f'member {self.leader.id} reaches neither a leader nor enough members for an election, '
                 f'since members {first.id} and {second.id} cannot be reached')
        screen = self.await_line(f'Stopped for AGE: {cause}', 1)
        self.assertNotIn('also', screen)
        self.await_probe(self.leader, 503, cause)
        alone = self.await_service(self.leader, lambda each: each['cluster'] and each['cluster']['leader'] is None)
        self.assertEqual((alone['view']['note'], alone['verdict']['cause']['name']),
                         (f'member {self.leader.id} reaches no leader, so this is only what it knows itself', 'no_quorum'))
        for where in (['--dir', self.leader.driver_dir], self.remote):
            top = run([FULMAR, 'top', '--once', *where]).stdout
            self.assertEqual(without_age(top).splitlines()[0], without_age(screen).splitlines()[0])
        verdict = json.loads(self.passes('--json'))['verdict']
        self.assertEqual((verdict['state'], verdict['cause']['name']), ('stopped', 'no_quorum'))
        self.assertGreater(verdict['cause']['age_s'], 1)
        await_that(lambda: self.passes().splitlines()[1] == json.loads(self.passes('--json'))['view']['note'],
                   'the note below the verdict', 30)

        self.leader.kill()
        done = run([FULMAR, 'status', '--wait', '--timeout', '500ms', *self.remote])
        self.assertEqual((done.returncode, done.stdout[:26]), (1, 'Stopped: no member answers'), done.output())
        waiting = self.start([FULMAR, 'status', '--wait', '--whole', *self.remote])
        for member in self.cluster.members:
            self.restart(member)
        self.assertEqual((waiting.wait(60), waiting.stdout[:12]), (0, 'No problems\n'), waiting.output())

    def test_an_application_fails_and_its_remedy_is_pasted(self):
        login = ['--credentials-file', self.login('operator')]
        self.serve(3, *login, sequencer={'away-max': '200ms'}, admins=['operator'],
                   **{'credentials-file': login[1], 'remote-commands': True})
        replicas = [self.live(name, *login, bug='throws') for name in 'ab']
        desk = self.gateway('desk', *login)
        self.assertEqual(desk.ask(5), 'position 5')
        self.passes('--wait', '--live', 'book=2')
        follower = self.followers[0]
        done = run([FULMAR, 'status', '--wait', '--timeout', 30, '--live', 'book=2', '--dir', follower.driver_dir], 60)
        self.assertEqual(done.returncode, 0, done.output())
        view = self.await_service(follower, lambda each: each['view']['is_leaders'])
        self.assertEqual((view['view']['of'], view['view']['asked']), (self.leader.id, follower.id))
        self.assertEqual({each['id']: each['address'] for each in view['members']},
                         {each.id: each.address for each in self.cluster.members})
        self.assertEqual(sorted(each['name'] for each in view['applications'][0]['replicas']), ['a', 'b'])
        self.assertEqual([(each['name'], each['state']) for each in view['gateways']], [('desk', 'open')])
        overview = json.loads(read(f'http://{self.pages[follower.id]}/api/overview')[1])
        self.assertEqual((overview['service']['view']['asked'], overview['has_messages']), (follower.id, False))
        done = run([FULMAR, 'status', '--live', 'book=3', *self.remote])
        self.assertEqual((done.returncode, done.stderr), (1, "fulmar status: 'book' has 2 of 3 live replicas\n"))

        for replica in replicas:
            replica.child.send_signal(signal.SIGSTOP)
        self.await_probe(self.leader, 503, "'book' has stopped handling messages")
        self.await_probe(self.followers[0], 503, "'book' has stopped handling messages")
        self.assertEqual(read(f'http://{self.pages[self.leader.id]}/readyz')[0], 200)
        for replica in replicas:
            replica.child.send_signal(signal.SIGCONT)
        self.await_probe(self.followers[0], 200, 'No problems')

        index = desk.index(desk.post('odd'))
        for name, replica in zip('ab', replicas):
            replica.wait()
            self.await_error(self.begin(name, *login, bug='throws'), 'is parked')
        line = f"Stopped for AGE: 'book' throws at index {index} in on_message (bad request): pass that event with"
        await_that(lambda: json.loads(self.passes('--json'))['applications'][0]['parked'] == 2, 'two parked replicas', 30)
        screen = self.await_line(line, 1)
        self.assertNotIn('also', screen)
        top = run([FULMAR, 'top', '--once', '--dir', self.leader.driver_dir]).stdout
        self.assertTrue(without_age(top).startswith(line), top)
        self.assertRegex(top, r'\nbook +away +0 +2 .*see above\n +replicas: [ab], [ab] \(parked, ')
        self.assertEqual((top.count('throws at index'), top.count('no live replica')), (1, 0), top)
        rows = json_lines(run([FULMAR, 'top', '--once', '--json', '--dir', self.leader.driver_dir]).stdout)
        self.assertEqual([row['follows_cause'] for row in rows if row.get('name') == 'book'], [True])
        self.assertEqual([row['follows_cause'] for row in rows if row['kind'] == 'member'], [False] * 3)
        self.assertEqual(len(re.findall(r'replica +[ab] +is parked', self.do('status'))), 2)
        for member in self.cluster.members:
            view = self.await_service(member, lambda each: each['view']['is_leaders'] and each['applications'][0]['parked'] == 2)
            self.assertIn(f'`fulmar sequencer skip book {index} --dir {member.driver_dir}`', view['verdict']['cause']['text'])
            self.assertEqual(view['applications'][0]['problem'], {'number': 0, 'is_consequence': False})

        cluster_file = pathlib.Path(self.scratch, 'my cluster.toml')
        write_config(cluster_file, {'name': 'prod', 'credentials-file': 'operator',
                                    'members': {each.id: each.address for each in self.cluster.members}})
        screen = run([FULMAR, 'status'], env={'FULMAR_CLUSTER': str(cluster_file)}).stdout
        self.assertIn(f'`fulmar sequencer skip book {index}`', screen)
        self.paste('--cluster', cluster_file)
        self.assertEqual(run([FULMAR, 'cluster', 'suspend', *self.remote]).returncode, 0)
        self.await_line('Stopped for AGE: the cluster is suspended', 1)
        self.assertNotIn('--dir', self.paste(*self.remote))
        self.assertTrue(self.passes('--wait', '--live', 'book=2').startswith('No problems'))

    def test_a_followers_overview_has_all_troubles(self):
        def names_at(member):
            verdict = json.loads(read(f'http://{self.pages[member.id]}/api/overview')[1])['verdict']
            return [each['name'] for each in (verdict['cause'], *verdict['others']) if each]
        self.serve(3)
        self.followers[0].kill()
        self.assertEqual(run([FULMAR, 'cluster', 'suspend', '--dir', self.leader.driver_dir]).returncode, 0)
        for member in (self.leader, self.followers[1]):
            await_that(lambda: names_at(member) == ['suspended', 'unreachable'], f'both troubles at member {member.id}', 30)

    def test_a_member_is_not_ready_while_its_full_disk_holds_the_gateways(self):
        disk = small_disk(self)
        self.serve(1, fill=lambda directory: os.symlink(disk, f'{directory}/node0'))
        probe = f'http://{self.pages[0]}/readyz'
        leave_room(disk, 1)
        await_that(lambda: 'a disk is full' in read(probe)[1], 'the reason', 30)
        self.assertEqual(read(probe)[0], 503)
        leave_room(disk, 1024)
        await_that(lambda: read(probe)[0] == 200, 'readiness', 30)

    def test_a_client_whose_long_packets_are_lost_stops_the_service(self):
        self.serve(1, **{'session-timeout': '60s'})
        self.live('a')
        desk = self.gateway()
        with dropping(f'udp dport {self.leader.port} udp length > 1300'):
            request = desk.post('5' + ' ' * 5000)
            self.await_probe(self.leader, 503, "a client's messages do not reach the leader")
            self.await_line('Stopped for AGE: ', 1)
            other = self.gateway('other')
            await_that(lambda: other.ask(0) and read(f'http://{self.pages[0]}/statusz')[1].startswith('At risk'),
                       'a service that serves others', 30)
        self.assertEqual(desk.answer(request), 'position 5')
        self.await_probe(self.leader, 200, '')

    def test_wrong_conditions_are_usage_errors(self):
        for wish in ('book', 'book=0', '=1', 'book=x'):
            self.assertEqual(run([FULMAR, 'status', '--live', wish]).returncode, 2, wish)

    def test_a_report_has_no_secret_and_works_while_the_cluster_is_down(self):
        secrets = {'key': '5e' * 32, 'login': 'planted-login', 'service': 'planted-option', 'driver': '987654321',
                   'environment': 'planted-variable', 'message': 'planted-message', 'exception': 'bad request'}
        files = {'key': secrets['key'], 'logins': f'book {secrets["login"]}', 'login': f'book {secrets["login"]}'}
        for name, text in files.items():
            files[name] = pathlib.Path(self.scratch, name)
            files[name].touch(0o600)
            files[name].write_text(text + '\n')
        login = ['--credentials-file', files['login']]
        self.members(1, sequencer={'away-max': '200ms'}, services=[f'{os.environ["STEP_SERVICE"]}?1 {secrets["service"]}'],
                     **{'key-file': str(files['key']), 'credentials-file': str(files['logins']),
                        'driver-settings': [f'timer-interval={secrets["driver"]}ns']})
        replica = self.live('a', *login, bug='throws')
        desk = self.gateway('desk', *login)
        desk.ask(f'1 {secrets["message"]}')
        desk.post('odd')
        replica.wait()
        self.await_error(self.begin('a', *login, bug='throws'), 'is parked')
        here = ['--dir', self.leader.driver_dir]
        await_that(lambda: secrets['exception'] in run([FULMAR, 'errors', *here]).stdout, 'the error', 30)

        def report(name, *where):
            path = pathlib.Path(self.scratch, name)
            done = run([FULMAR, 'report', path, *where], env={'TOKEN': secrets['environment']})
            self.assertEqual(done.returncode, 0, done.output())
            self.assertEqual([kind for kind, secret in secrets.items() if secret in path.read_text()], [], path.read_text())
            told = json.loads(path.read_text())
            self.assertIn('sequencer.away-max = 200ms', told['driver']['settings'])
            self.assertRegex(str(told['driver']['errors']), r'throws at index \d+ in on_message')
            return told
        self.assertEqual(report('up', *here)['status']['verdict']['cause']['name'], 'throws')
        before = pathlib.Path(self.scratch, 'up').read_text()
        self.assertEqual(run([FULMAR, 'report', f'{self.scratch}/up', *here]).returncode, 1)
        self.assertEqual(pathlib.Path(self.scratch, 'up').read_text(), before)

        self.leader.process.stop()
        files['key'].unlink()
        self.assertEqual(run([self.leader.program, '--config', self.cluster.configure(self.leader)]).returncode, 1)
        cluster_file = pathlib.Path(self.scratch, 'cluster.toml')
        write_config(cluster_file, {'name': 'prod', 'driver-dir': self.leader.driver_dir, 'members': {0: self.leader.address}})
        down = report('down', '--cluster', cluster_file, '--timeout', '300ms')
        self.assertEqual(down['status']['verdict']['cause']['name'], 'no_answer')
        self.assertIn(str(files['key']), down['driver']['last_failure'])

    def test_lines_get_the_time_and_json_stays_json(self):
        self.members(1, timestamps=True)
        self.assertRegex(self.leader.process.stdout, rf'^({STAMP} .*\n)+')
        self.assertRegex(self.live('a', '--timestamps').stdout, rf'^{STAMP} live at index')
        replica = self.begin('b', '--timestamps', '--json')
        self.assertRegex(json_lines(replica.await_line('"index"'))[0]['time'], STAMP)


if __name__ == '__main__':
    main()
