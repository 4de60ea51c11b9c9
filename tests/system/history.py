"""fulmar history: what clients asked a driver for, and what it told them, also after it died."""
import os
import signal

from harness import FULMAR, SystemTest, await_that, json_lines, main


class History(SystemTest):
    def told(self, driver, *args):
        shown = driver.fulmar('history', '--json', *args)
        self.assertEqual(shown.returncode, 0, shown.output())
        return json_lines(shown.stdout)

    def test_a_dead_driver_still_tells_what_it_refused(self):
        driver = self.driver('--port', 'udp')
        refused = driver.fulmar('sub', '--channel', 'aeron:udp?endpoint=\nnowhere')
        self.assertNotEqual(refused.returncode, 0)
        driver.child.kill()
        driver.wait()
        lines = self.told(driver)
        self.assertEqual([line['number'] for line in lines], list(range(1, len(lines) + 1)))
        asked = next(line for line in lines if line['what'] == 'add subscription')
        answer = next(line for line in lines if line['what'] == 'refused')
        self.assertEqual(asked['channel'], 'aeron:udp?endpoint=\nnowhere')
        self.assertEqual((asked['by'], answer['by'], answer['id']), ('client', 'driver', asked['id']))
        text = driver.fulmar('history').stdout.splitlines()
        self.assertEqual(len(text), len(lines), 'what users typed stays on its line')
        self.assertEqual(len(self.told(driver, '--count', '2')), 2)

    def test_follow_goes_on_with_the_next_driver(self):
        driver = self.driver()
        follow = self.start([FULMAR, 'history', '--dir', driver.dir, '--follow'])
        driver.fulmar('pub', '--channel', 'aeron:ipc?alias=first', '--timeout', '0.2', '--message', 'x')
        await_that(lambda: 'close client' in follow.stdout, 'the first publication', process=follow)
        self.assertIn('alias=first', follow.stdout)
        # The reader looks again only when the second history is as long as the first.
        follow.child.send_signal(signal.SIGSTOP)
        driver.stop()
        second = self.driver()
        second.fulmar('pub', '--channel', 'aeron:ipc?alias=second', '--timeout', '0.2', '--message', 'x')
        follow.child.send_signal(signal.SIGCONT)
        await_that(lambda: 'alias=second' in follow.stdout, 'the second publication', process=follow)
        self.assertEqual(follow.stop(), 0, follow.output())

    def test_log_passes_over_a_buffer_that_has_just_been_deleted(self):
        driver = self.driver()
        gone = f'{driver.dir}/publications/1.logbuffer'
        os.symlink('nowhere', gone)  # It is listed, and cannot be opened.
        self.assertEqual([driver.fulmar('log', *files).returncode for files in ([], [gone])], [0, 1])

    def test_the_event_log_has_the_events_that_were_asked_for(self):
        path = f'{self.scratch}/events'
        driver = self.driver(env={'AERON_EVENT_LOG': 'admin', 'AERON_EVENT_LOG_DISABLE': 'CMD_OUT_COUNTER_READY',
                                  'AERON_EVENT_LOG_FILENAME': path})
        driver.fulmar('pub', '--channel', 'aeron:ipc', '--timeout', '0.01', '--message', 'x')
        rendered = driver.fulmar('log', '--events').stdout
        self.assertEqual(driver.stop(), 0, driver.output())
        with open(path, encoding='utf-8') as file:
            logged = file.read()
        self.assertRegex(logged, r'(?m)^\[\d+\.\d{9}\] DRIVER: CMD_IN_ADD_EXCLUSIVE_PUBLICATION .* channel="aeron:ipc"$')
        self.assertIn('CMD_OUT_EXCLUSIVE_PUBLICATION_READY', logged)
        self.assertIn('counter ready', rendered)
        self.assertNotIn('COUNTER_READY', logged)

    def test_what_the_event_log_cannot_do_stops_no_driver(self):
        driver = self.driver('--event-log', 'FRAME_IN,CMD_IN_CLIENT_CLOSE', '--event-log-filename', f'{self.scratch}/no/file')
        driver.fulmar('pub', '--channel', 'aeron:ipc', '--timeout', '0.01', '--message', 'x')
        driver.await_line('DRIVER: CMD_IN_CLIENT_CLOSE')
        self.assertEqual(driver.stdout.count('DRIVER: '), 1)
        self.assertIn('FRAME_IN is not logged', driver.stdout)
        self.assertIn(f'cannot open {self.scratch}/no/file', driver.stdout)

    def test_where_there_is_no_driver(self):
        nothing = self.start([FULMAR, 'history', '--dir', self.dir])
        self.assert_refused(nothing, 1, self.dir)


if __name__ == '__main__':
    main()
