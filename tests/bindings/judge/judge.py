"""One application runs as C++, C, Python and Java replicas at once, behind a gateway in each language."""
import json
import re
import signal

from harness import FULMAR, await_that, main
from harness.judge_rig import BINDINGS, COMMANDS, GATEWAYS, LANGUAGES, JudgeTest, cells_of

RESTART = 75


class Together(JudgeTest):
    def test_all_languages_agree_through_everything(self):
        self.serve(members=3)
        self.live(LANGUAGES)
        self.open(GATEWAYS)
        self.pass_an_interval()
        self.kill_the_leader()
        self.kill_each_replica()
        self.kill_each_gateway()
        self.skip_with_each_witness()
        self.switch_in_place()
        self.load_each_snapshot_in_each_language()
        self.run_canaries()
        self.replay()
        self.hand_over_and_back()
        self.audit()

    def kill_the_leader(self):
        """It dies with a batch of each gateway on the way to it."""
        leader = self.cluster.leader()
        leader.send_signal(signal.SIGSTOP)
        self.post()
        await_that(lambda: all(gateway.has_sent() for gateway in self.gateways), 'the batches', 60)
        with self.under_load():
            leader.kill()
        self.cluster.start(leader)

    def kill_each_replica(self):
        with self.under_load():
            for language in LANGUAGES:
                self.replicas[language].kill()
                self.live([language])

    def kill_each_gateway(self):
        """Each loses the last answers of a batch, and misses all those of the next one."""
        for gateway in self.gateways:
            gateway.ask('a' * 8)
        places = [[line for line in gateway.lines() if line.kind.startswith('answers:')][-4] for gateway in self.gateways]
        for replica in self.replicas.values():
            replica.child.send_signal(signal.SIGSTOP)
        for gateway in self.gateways:
            gateway.post('ast')

        def last_requests():
            logged = {each.get('hex'): each['index'] for each in self.log()}
            indexes = [logged.get(gateway.requests[-1].encode().hex()) for gateway in self.gateways]
            return all(indexes) and indexes
        indexes = await_that(last_requests, 'the requests in the order', 60)
        self.missed = {gateway.name: gateway.requests[-6:] for gateway in self.gateways}
        # The leader may take a batch in parts, so its last requests may follow its first answers.
        logged = {each.get('hex'): each['index'] for each in self.log()}
        self.earlier = {gateway.name: [each for each in gateway.requests[-11:] if logged[each.encode().hex()] > place.index]
                        for gateway, place in zip(self.gateways, places)}
        for gateway in self.gateways:
            gateway.process.kill()
        for replica in self.replicas.values():
            replica.child.send_signal(signal.SIGCONT)
        for gateway, place in zip(self.gateways, places):
            gateway.resume_after(place)
        self.assertEqual([gateway.previous() for gateway in self.gateways], indexes)
        self.work()

    def skip_with_each_witness(self):
        for skips, (language, gateway) in enumerate(zip(LANGUAGES, self.gateways[::-1]), 1):
            self.stop(LANGUAGES)
            witness, = self.live([language], fault='throws')
            gateway.post('axa')
            self.assertEqual(witness.wait(), 1, witness.output())
            self.replicas[language] = self.begin(language, fault='throws')
            self.await_error(self.replicas[language], 'is parked')
            told = await_that(lambda: re.search(r'throws at index (\d+) in on_message \(.*planted in', self.do('status')),
                              f'the exception of {language} in the status', 30)
            self.do('skip', 'tally', told[1])
            self.assertEqual(gateway.await_answers().skips, skips)
        with self.under_load():
            self.live(LANGUAGES)

    def switch(self, version):
        return json.loads(self.do('switch', 'tally', '--to', version, '--json', '--timeout', 100))['way']

    def switch_in_place(self):
        with self.under_load():
            for version in (2, 1, 2):
                self.assertEqual(self.switch(version), 'in place')
        self.assertEqual(self.gateways[0].ask('a').switches, 3)

    def load_each_snapshot_in_each_language(self):
        for author in LANGUAGES:
            before = self.tally()['index']
            with self.under_load():
                self.assertEqual(self.tally()['unchecked'], [])
                self.do('snapshot', 'tally', author, '--timeout', 60)
                index = max(map(int, re.findall(r'at index (\d+): version', self.do('status'))))
                self.assertGreaterEqual(index, before)
                for replica in self.live(LANGUAGES):
                    self.assertIn(f'the snapshot at index {index} ', replica.await_line('began with'))

    def run_canaries(self):
        canaries = [self.begin(language, '--canary', '--json', name=f'canary-{language}') for language in LANGUAGES]
        for canary in canaries:
            canary.await_line('"snapshots":1', 60)
        self.pass_an_interval()
        index = self.tally()['index']
        await_that(lambda: sum(each['applied'] >= index for each in self.tally()['canaries']) == len(canaries), 'canaries', 60)
        for canary in canaries:
            self.assertEqual(canary.stop(), 0, canary.output())
            found = json.loads(canary.stdout.splitlines()[-1])
            self.assertEqual((found['differences'], found['outputs'] > 500, found['states'] > 0), (0, True, True), found)

    def replay(self):
        flags = ['--replay', self.cluster.leader().dir, '--tool', FULMAR, '--to', self.tally()['index']]
        replays = [self.start([*COMMANDS[language], *flags]) for language in LANGUAGES]
        for replay in replays:
            self.assertEqual(replay.wait(120), 0, replay.output())
        found, *others = [json.loads(replay.stdout) for replay in replays]
        self.assertEqual(others, [found] * len(others))
        self.assertEqual((found['verdict'], found['from'], found['versions'], found['snapshots']), ('equal', 1, [1, 2], 1))
        self.assertGreaterEqual(found['states'], found['to'] // 1024)

    def hand_over_and_back(self):
        """Each language takes over as version 3, and writes the older layout for the next one."""
        for language, following in zip(LANGUAGES, LANGUAGES[1:] + LANGUAGES[:1]):
            for incoming, version in ((language, 3), (following, 2)):
                name = f'{incoming}-{version}'
                replica = self.begin(incoming, '--await-switch', name=name, version=version)
                self.await_error(replica, 'waits for `fulmar sequencer switch')
                with self.under_load():
                    self.assertEqual(self.switch(version), 'by hand-over')
                    self.assertEqual({each.wait() for each in self.replicas.values()}, {RESTART})
                    self.replicas = {name: replica}

    def audit(self):
        """Each request was handled once, and each gateway has received exactly what the order has for it."""
        ends = [gateway.ask('a') for gateway in self.gateways]
        self.assertTrue(all(ends[-1]), f'a callback was never called: {ends[-1]}')
        log = self.log()
        self.assertLessEqual({1024, 2048, 3072}, {each['at'] for each in log if each.get('function') == 'running_hash'})
        for gateway in self.gateways:
            with self.subTest(gateway.name):
                lines = [line for line in gateway.lines() if line.kind != 'earlier']
                answers = [line for line in lines if len(line.data) > 64]
                self.assertEqual([(line.data[:-64].decode(), cells_of(line.data).count) for line in answers],
                                 [(request, count) for count, request in enumerate(gateway.requests, 1)])
                # What the killed process has missed reaches the next one as plain messages.
                self.assertEqual([(line.kind, line.data[:-64].decode()) for line in lines if line.kind != 'message'],
                                 [(f'answers:{each}', each) for each in gateway.requests
                                  if each not in self.missed[gateway.name]])
                self.assertEqual([line.data.decode() for line in gateway.lines() if line.kind == 'earlier'],
                                 self.earlier[gateway.name])
                due = [(each['index'], bytes.fromhex(each['hex'])) for each in log
                       if each['event'] == 'message' and each['from'] == 'tally' and each.get('to') in (gateway.name, '', None)]
                settled = answers[-1].index
                self.assertEqual([(line.index, line.data) for line in lines if line.index <= settled],
                                 [each for each in due if each[0] <= settled])


class Apart(JudgeTest):
    def history(self, languages, **settings):
        """Leaves a log that has the request at which faults strike, and a hash after it."""
        self.serve(**{'on-divergence': 'continue'})
        self.live(languages, **settings)
        self.open(['cpp'])[0].ask('x')
        self.pass_an_interval()

    def find(self, language, fault, words, **settings):
        replica = self.begin(language, '--from-start', name=f'{language}-{fault}', fault=fault, **settings)
        self.await_error(replica, words)
        await_that(lambda: [each['name'] for each in self.tally()['replicas'] if 'differs' in each] == [f'{language}-{fault}'],
                   'the difference in the status', 30)
        replica.stop()

    def test_a_planted_difference_is_found_in_each_language(self):
        self.history(['cpp'])
        for language in LANGUAGES:
            replica = self.begin(language, name='forgetful', fault='forgets')
            replica.await_line('live at index', 60)
            self.assertIn('forgets a part of the state', self.tool('snapshot', 'tally', 'forgetful', '--timeout', 60).stderr)
            replica.stop()
        for language in LANGUAGES:
            self.find(language, 'answers', 'has computed another message')
            self.find(language, 'drifts', 'by running_hash')

    def test_only_replicas_that_take_no_snapshots_may_lack_a_hash(self):
        self.serve(**{'on-divergence': 'continue'})
        for language in BINDINGS:
            refused = self.begin(language, name=f'{language}-refused', unhashed=1)
            self.assertEqual(refused.wait(60), 2)
            self.sound.remove(refused)
            self.assertIn('has no state hash', refused.stderr)
            self.begin(language, '--from-start', unhashed=1).await_line('live at index', 60)
        self.open(['cpp'])[0].ask('x')
        self.pass_an_interval()
        self.assertIn(1024, [each['at'] for each in self.log() if each['event'] == 'state'])
        for language in BINDINGS:
            self.find(language, 'drifts', 'has a different state', unhashed=1)

    def crash_and_park(self, languages, **place):
        self.serve()
        for skips, language in enumerate(languages, 1):
            replica, = self.live([language], fault='crashes', **place)
            gateway, = self.gateways or self.open(['cpp'])
            gateway.post('axa')
            self.assertNotEqual(replica.wait(), 0, replica.output())
            self.assertNotEqual(self.begin(language, fault='crashes', **place).wait(60), 0)
            self.replicas[language] = self.begin(language, fault='crashes', **place)
            self.await_error(self.replicas[language], 'is parked')
            told = await_that(lambda: re.search(r'dies at index (\d+) in on_message', self.do('status')), 'the deaths', 30)
            self.do('skip', 'tally', told[1])
            self.assertEqual(gateway.await_answers().skips, skips)
            self.stop([language])

    def test_each_parks_after_two_crashes(self):
        self.crash_and_park(LANGUAGES)

    def test_each_parks_on_a_driver_of_its_own(self):
        self.crash_and_park(BINDINGS, has_driver=False)

    def test_each_parks_after_two_ends_for_lack_of_memory(self):
        self.serve()
        for skips, language in enumerate(BINDINGS, 1):
            replica, = self.live([language], fault='exhausts')
            gateway, = self.gateways or self.open(['cpp'])
            gateway.post('x')
            self.assertEqual(replica.wait(), 1, replica.output())
            self.assertIn('memory', replica.stderr.lower())
            index = await_that(lambda: re.search(r'runs out of memory at index (\d+)', self.do('status')), 'the cause', 30)[1]
            # One such end does not count against the request.
            self.assertEqual(self.tool('skip', 'tally', index, '--timeout', 1).returncode, 1)
            self.assertEqual(self.begin(language, fault='exhausts').wait(60), 1)
            self.replicas[language] = self.begin(language, fault='exhausts')
            self.await_error(self.replicas[language], 'is parked')
            await_that(lambda: re.search(f'more memory.*skip tally {index}.*innocent', self.do('status')), 'the remedies', 30)
            self.do('skip', 'tally', index)
            self.assertEqual(gateway.await_answers().skips, skips)
            self.stop([language])


if __name__ == '__main__':
    main()
