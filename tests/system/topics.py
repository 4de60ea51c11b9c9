"""Topics and times with the archive and the tool: restarts, retention, cursors, and what users get wrong."""
import datetime
import glob
import os
import pathlib
import signal
import socket
import subprocess
import tarfile
import threading

from harness import FULMAR, await_that, file_sizes, json_lines, main, run, udp_port
from harness.archive_rig import ARCHIVE, ArchiveTest
from harness.driver_files import Cnc
from harness.hindrances import freezable_disk, leave_room, small_disk

CLIENT_HEARTBEAT = 11
GOLDEN = os.path.join(os.path.dirname(__file__), '../golden/topics/archive.tar.xz')
SECOND_GOLDEN = GOLDEN.replace('archive.tar', 'archive-2.tar')
TURNS_GOLDEN = GOLDEN.replace('archive.tar', 'turns.tar')
THIRD_GOLDEN = GOLDEN.replace('archive.tar', 'archive-3.tar')
APPENDED_GOLDEN = GOLDEN.replace('archive.tar', 'appended.tar')


def numbers(first, last, width=0):
    return ''.join(f'{number:0{width}}\n' for number in range(first, last + 1))


def now():
    return datetime.datetime.now(datetime.UTC).isoformat()


class Topics(ArchiveTest):
    def table(self, text):
        path = os.path.join(self.scratch, 'archive.toml')
        with open(path, 'w') as file:
            file.write(text)
        return path

    def attached(self, *options):
        archive = self.start([ARCHIVE, '--attach', self.dir, '--archive-dir', os.path.join(self.scratch, 'archive'), *options])
        archive.await_line('ready in')
        return archive

    def write(self, text, topic='t', *options):
        with open(os.path.join(self.scratch, 'lines'), 'w+') as file:
            file.write(text)
            file.seek(0)
            sent = run([FULMAR, 'pub', '--dir', self.dir, '--topic', topic, *options], stdin=file)
        self.assertEqual(sent.returncode, 0, sent.output())

    def read(self, *options, status=0):
        return self.verb('replay', '--topic', 't', *options, status=status)

    def summary(self):
        return self.lines('list', '--topics')[0]

    def test_a_reader_and_a_writer_outlive_a_killed_archive(self):
        self.driver('--port', 'udp')
        archive = self.attached('--topic', 't')
        readers = [self.start([FULMAR, 'sub', '--dir', self.dir, '--topic', 't', '--from', 'beginning', '--count', '3', *live])
                   for live in ([], ['--live'])]
        writer = self.start([FULMAR, 'pub', '--dir', self.dir, '--topic', 't'], stdin=subprocess.PIPE)
        writer.send('1\n')
        for reader in readers:
            reader.await_line('1')
        archive.kill()
        await_that(lambda: 'connecting to the archive again' in readers[0].stderr, 'the reader notices', 3)
        self.attached('--topic', 't')
        writer.send('2\n3\n')
        writer.child.stdin.close()
        self.assertEqual(writer.wait(), 0, writer.output())
        for reader in readers:
            self.assertEqual((reader.wait(), reader.stdout), (0, numbers(1, 3)))
            self.assertNotIn('missing', reader.stderr)
        self.assertEqual(self.summary()['gaps'], 0)

    def test_each_outage_of_a_raw_topic_is_a_gap(self):
        self.driver('--port', 'udp')
        address = ('127.0.0.1', udp_port())
        table = self.table(f'[topics.t]\nchannel = "aeron:udp?endpoint={address[0]}:{address[1]}|raw=true|term-length=64k"\n')
        feed = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        for word, end in ('first', signal.SIGTERM), ('second', signal.SIGKILL), ('third', None):
            archive = self.attached('--config', table)
            await_that(lambda: feed.sendto(word.encode(), address) and word in self.read().stdout, word)
            if end:
                archive.child.send_signal(end)
                archive.wait()
                outage = now()
        late = self.read('--from', outage)
        self.assertEqual((set(late.stdout.split()), late.stderr.count('datagrams may be missing')), ({'third'}, 1))
        read = self.read()
        self.assertEqual(list(dict.fromkeys(read.stdout.split())), ['first', 'second', 'third'])
        self.assertEqual(read.stderr.count('datagrams may be missing'), 2, read.stderr)

    def test_what_the_socket_of_a_raw_topic_drops_is_a_gap_in_its_place(self):
        address = ('127.0.0.1', udp_port())
        table = self.table(f'[topics.t]\nchannel = "aeron:udp?endpoint={address[0]}:{address[1]}|raw=true|so-rcvbuf=128k"\n')
        archive = self.archive('archive', None, '--config', table)
        feed = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))

        def has_recorded(word):
            return feed.sendto(word, address) and any(word in path.read_bytes() for path in pathlib.Path(
                self.scratch, 'archive').glob('*.rec'))
        await_that(lambda: has_recorded(b'first'), 'the recording')
        archive.child.send_signal(signal.SIGSTOP)
        threads = pathlib.Path(f'/proc/{archive.pid}/task')
        await_that(lambda: all('T (stopped)' in path.read_text() for path in threads.glob('*/status')), 'the archive stops')
        for number in range(3000):
            feed.sendto(b'%d' % number, address)
        archive.child.send_signal(signal.SIGCONT)
        await_that(lambda: has_recorded(b'last'), 'a later datagram')
        await_that(lambda: self.summary()['gaps'] > 0, 'the count of gaps')

        def replay():
            return json_lines(run([FULMAR, 'archive', 'replay', '--dir', self.dir, '--topic', 't', '--json']).stdout)
        await_that(lambda: any(line.get('message') == 'last' for line in replay()), 'the replay')
        lines = [line for line in replay() if line.get('message') != 'first']
        place = [line.get('cause') for line in lines].index('OVERRUN')
        self.assertEqual([int(line['message']) for line in lines[:place]], list(range(place)))
        self.assertGreaterEqual(lines[place]['length'], 3000 - place)
        gaps = self.summary()['gaps']
        self.assertEqual(archive.stop(), 0)
        self.archive('archive', None, '--config', table)
        await_that(lambda: self.summary()['gaps'] == gaps + 1, 'the stored count, and the outage')

    def test_an_archive_outlives_a_frozen_disk(self):
        disk = freezable_disk(self)
        driver = self.driver('--port', 'udp')
        self.start([ARCHIVE, '--attach', self.dir, '--archive-dir', f'{disk}/archive', '--topic', 't']).await_line('ready in')

        def heartbeat_ms():
            return min(line['value'] for line in json_lines(driver.fulmar('stat', '--json').stdout)
                       if line.get('type') == CLIENT_HEARTBEAT)
        subprocess.run(['fsfreeze', '--freeze', disk], check=True)
        try:
            # The archive enters a stray request into the errors of its mark file.
            driver.fulmar('pub', '--channel', 'aeron:ipc?term-length=64k', '--stream', 10, '--message', 'hello')
            frozen_ms = heartbeat_ms()
            await_that(lambda: heartbeat_ms() > frozen_ms + 3000, "the archive's heartbeats", 9)
        finally:
            subprocess.run(['fsfreeze', '--unfreeze', disk], check=True)
        self.write('thawed\n')
        await_that(lambda: any(pathlib.Path(disk, 'archive/archive-mark.dat').read_bytes()[8192:]), 'the error in the mark file')

    def test_a_reader_starts_at_a_time_or_a_cursor(self):
        self.archive('archive', None, '--topic', 't')
        self.write(numbers(1, 3))
        between = now()
        self.write(numbers(4, 6))
        self.assertEqual(self.read().stdout, numbers(1, 6))
        self.assertEqual(self.read('--from', between).stdout, numbers(4, 6))
        self.assertEqual(self.read('--from', '2001-01-01').stdout, numbers(1, 6))
        self.assertEqual(self.read('--from', 'now').stdout, '')
        self.assertEqual(self.verb('replay', '0', '--from', between).stdout, '')
        cursors = [line['cursor'] for line in json_lines(self.read('--json').stdout)[:6]]
        for count, cursor in enumerate(cursors, 1):
            self.assertEqual(self.read('--from', cursor).stdout, numbers(count + 1, 6))
        self.refused('replay', '--topic', 't', '--from', cursors[0][:-1], words=['cursor', 'damaged'])
        self.refused('replay', '--topic', 't', '--from', '2200-01-01', words=['is in the future'])
        self.refused('replay', '--topic', 't', '--from', 'yesterday', words=['beginning, now, a time'])
        self.refused('replay', '--topic', 'other', words=["no topic 'other'"])

    def test_an_emptied_archive_refuses_a_cursor(self):
        archive = self.archive('archive', None, '--topic', 't')
        self.write('1\n')
        cursor = json_lines(self.read('--json').stdout)[0]['cursor']
        archive.stop()
        self.archive('archive', None, '--topic', 't', '--dir-delete-on-start')
        self.write('2\n')
        self.refused('replay', '--topic', 't', '--from', cursor, words=['emptied'])

    def test_runs_that_were_purged_or_that_old_notes_lack_are_gaps(self):
        archive = self.archive('archive', None, '--topic', 't')
        for number in 1, 2, 3:
            self.write(f'{number}\n')
        await_that(lambda: all(line['stop_position'] > 0 for line in self.lines('list')), 'the runs end')
        self.verb('purge', '1')
        self.assertRegex(self.read(status=1).stderr, 'were purged|a purge has deleted them')
        notes = pathlib.Path(self.scratch, 'archive/archive.topics')
        backup = notes.read_bytes()
        self.write('4\n5\n')
        cursor = json_lines(self.read('--json', status=1).stdout)[-3]['cursor']
        archive.stop()
        notes.write_bytes(backup)
        archive = self.archive('archive', None, '--topic', 't')
        self.write('6\n')
        later = self.read('--from', cursor, status=1)
        self.assertEqual(later.stdout, '6\n')
        self.assertIn('whole runs', later.stderr)
        self.assertIn('lacks recordings of its stream from 3 on', archive.output())

    def test_damaged_marks_skip_no_message(self):
        self.archive('archive', None, '--topic', 't')
        writer = self.start([FULMAR, 'pub', '--dir', self.dir, '--topic', 't'], stdin=subprocess.PIPE)
        writer.send('1\n')
        await_that(lambda: self.read().stdout == '1\n', 'the first message')
        between = now()
        writer.send('2\n')
        await_that(lambda: self.read('--from', between).stdout == '2\n', 'the second message alone')
        with open(glob.glob(f'{self.scratch}/archive/*.time')[0], 'r+b') as file:
            file.write(b'x' * 48)
        for replay in self.read('--from', between), self.verb('replay', '0', '--from', between):
            self.assertEqual(replay.stdout, '1\n2\n')
            self.assertIn('marks of time', replay.stderr)

    def test_a_reader_passes_damage_with_a_gap(self):
        self.archive('archive', None, '--config', self.table('[topics.t]\nchannel = "aeron:ipc?term-length=64k"\n'))
        self.write(numbers(1, 2000, 1000))
        for segment, offset in (0, 300_000), (1 << 20, 500_000):
            with open(f'{self.scratch}/archive/0-{segment}.rec', 'r+b') as file:
                file.seek(offset)
                file.write(b'x' * 100)
        lines = [line for line in self.lines('replay', '--topic', 't', status=1) if 'pass' not in line]
        expected = 1
        for before, line in zip([{}, *lines], lines):
            if 'message' in line:
                self.assertTrue(int(line['message']) == expected or before['cause'] == 'DAMAGED')
                expected = int(line['message']) + 1
        self.assertEqual(expected, 2001)
        self.assertIn(sum('message' in line for line in lines), range(1700, 2000))

    def test_a_reader_passes_a_missing_and_a_short_segment(self):
        self.archive('archive', None, '--config', self.table('[topics.t]\nchannel = "aeron:ipc?term-length=64k"\n'))
        self.write(numbers(1, 5000, 1000))
        os.remove(f'{self.scratch}/archive/0-{1 << 20}.rec')
        os.truncate(f'{self.scratch}/archive/0-{3 << 20}.rec', 100_000)
        lines = [line for line in self.lines('replay', '--topic', 't', status=1) if 'pass' not in line]
        self.assertEqual([line['position'] + line['length'] for line in lines if line.get('cause') == 'DAMAGED'],
                         [2 << 20, 4 << 20])
        self.assertEqual(int(lines[-1]['message']), 5000)

    def test_a_reader_gets_nothing_whose_checksum_is_lost(self):
        table = self.table('[topics.t]\nchannel = "aeron:ipc?term-length=64k"\n')
        archive = self.archive('archive', None, '--config', table)
        self.write(numbers(1, 5000, 1000))
        os.remove(f'{self.scratch}/archive/0-{1 << 20}.crc')
        with open(f'{self.scratch}/archive/0-{3 << 20}.crc', 'r+b') as file:
            file.write(bytes(os.path.getsize(file.name)))
        lines = [line for line in self.lines('replay', '--topic', 't', status=1) if 'pass' not in line]
        self.assertEqual([(line['position'], line['length']) for line in lines if line.get('cause') == 'DAMAGED'],
                         [(1 << 20, 1 << 20), (3 << 20, 1 << 20)])
        self.assertEqual(int(lines[-1]['message']), 5000)
        archive.stop()
        verified = run([FULMAR, 'archive', 'verify', '--archive-dir', f'{self.scratch}/archive'])
        self.assertEqual(verified.returncode, 1, verified.output())
        for name in f'0-{1 << 20}.crc', f'0-{3 << 20}.':
            self.assertIn(name, verified.stdout)
        repaired = run([FULMAR, 'archive', 'repair', '0', '--new-checksums', '--archive-dir', f'{self.scratch}/archive'])
        self.assertEqual(repaired.returncode, 0, repaired.output())
        self.archive('archive', None, '--config', table)
        self.assertEqual(self.read().stdout, numbers(1, 5000, 1000))

    def test_retention_bounds_the_disk_and_leaves_a_gap(self):
        table = self.table('[topics.t]\nchannel = "aeron:ipc?term-length=64k"\nkeep-bytes = "1m"\n')
        self.archive('archive', None, '--config', table)
        plain = self.recorded(1001, 10)
        self.write('first\n')
        cursor = json_lines(self.read('--json').stdout)[0]['cursor']
        self.write(numbers(1, 5000, 1000))
        await_that(lambda: sum(file_sizes(f'{self.scratch}/archive', '2-*.rec')) <= 17 << 16, 'retention')
        gap, *messages, result = json_lines(self.read('--from', cursor, '--json', status=1).stdout)
        self.assertEqual((gap['cause'], result['pass']), ('PURGED', False))
        followed = run([FULMAR, 'sub', '--dir', self.dir, '--topic', 't', '--from', cursor, '--count', '1'])
        self.assertEqual((followed.returncode, followed.stdout.count('\n')), (1, 1))
        self.assertEqual([int(line['message']) for line in messages], list(range(5001 - len(messages), 5001)))
        self.assertGreater(len(messages), 500)
        self.assertEqual(self.read().stderr, '')
        self.assertIn('retention has deleted', self.read('--from', '2001-01-01', status=1).stderr)
        self.assertEqual(self.verb('replay', str(plain)).stdout, numbers(1, 10))

    def test_the_table_is_read_again_and_a_topic_that_leaves_keeps_its_messages(self):
        archive = self.archive('archive', None, '--config', self.table('[topics.t]\n'))
        self.write('1\n')
        self.refused('stop', '--channel', 'aeron:ipc', '--stream', str(self.summary()['stream_id']), words=['topic t'])
        self.table(f'[topics.t]\nchannel = "aeron:udp?endpoint=127.0.0.1:{udp_port()}"\nremote = true\n')
        archive.child.send_signal(signal.SIGHUP)
        await_that(lambda: 'udp' in self.summary()['channel'], 'the new channel')
        self.write('2\n', 't', '--archive', archive.channel)
        self.table('[topics.u]\n')
        archive.child.send_signal(signal.SIGHUP)
        await_that(lambda: not self.summary()['is_recorded'], 'the topic leaves')
        self.assertEqual(self.read('--archive', archive.channel).stdout, '1\n2\n')

    def test_a_topic_that_returns_to_the_table_has_an_outage(self):
        archive = self.archive('archive', None, '--config', self.table('[topics.t]\nstream = 7\n'))
        run([FULMAR, 'pub', '--dir', self.dir, '--channel', self.summary()['channel'], '--stream', '7', '--message', 'plain'])
        await_that(lambda: self.read().stdout, 'the plain message')
        for table, is_recorded in ('[topics.u]\n', False), ('[topics.t]\nstream = 7\n', True):
            self.table(table)
            archive.child.send_signal(signal.SIGHUP)
            await_that(lambda: self.summary()['is_recorded'] == is_recorded, 'the new table')
        await_that(lambda: 'plain publishers may be missing' in self.read().stderr, 'the gap')

    def test_a_reader_passes_a_segment_that_is_cut_short(self):
        archive = self.archive('archive', None, '--topic', 't')
        self.write(numbers(1, 3000, 1000))
        self.write('later\n')
        archive.stop()
        os.truncate(f'{self.scratch}/archive/0-0.rec', 600_000)
        self.archive('archive', None, '--topic', 't')
        told = self.verb('replay', '--topic', 't', status=1).stdout
        self.assertTrue(told.startswith(numbers(1, 100, 1000)) and told.endswith('later\n'))
        self.assertEqual(self.summary()['gaps'], 1)

    def test_a_lost_list_of_runs_is_named(self):
        archive = self.archive('archive', None, '--topic', 't')
        self.write('1\n')
        archive.stop()
        os.remove(f'{self.scratch}/archive/archive.topics')
        archive = self.archive('archive', None, '--topic', 't')
        await_that(lambda: 'topic t begins empty' in archive.stderr, 'the warning')

    def test_a_wrong_table_gets_one_line(self):
        for text, words in (('[topics."a/b"]\n', 'needs another name'), ('[topics.t]\nkep = "1d"\n', "did you mean 'keep'"),
                            ('[topics.t]\nkeep = 7\n', 'unit'), ('[topics.t]\nkeep-bytes = 200\n', 'unit'),
                            ('[[topics]]\nname = "t"\n', 'topics'), ('[topics.t]\nremote = true\n', 'UDP channel'),
                            ('[topics.t]\nchannel = "udp://x"\n', "publishers' channel"),
                            ('[topics.t]\nchannel = "aeron:udp?endpont=localhost:1"\n', 'endpoint'),
                            ('[topics.t]\nchannel = "aeron:ipc?term-length=3m"\n', 'term-length'),
                            ('[topic.t]\nkeep = "1d"\n', 'name its table [topics.t]'),
                            ('[topics.t]\nstream = 10\n', 'own requests'),
                            ('[topics.a]\nstream = 5\n[topics.b]\nstream = 5\n', 'same channel and stream')):
            with self.subTest(text):
                refused = run([ARCHIVE, '--dir', self.dir, '--archive-dir', self.scratch + '/a', '--config', self.table(text)])
                self.assertNotEqual(refused.returncode, 0)
                self.assert_one_line(refused, words)

    def test_an_empty_table_with_a_wrong_name_gets_a_warning(self):
        archive = self.archive('archive', None, '--config', self.table('[topic.t]\n'))
        self.assertIn('name its table [topics.t]', archive.stderr)

    def test_a_topic_that_cannot_be_recorded_is_a_trouble(self):
        self.archive('archive', None, '--topic', 't', '--low-storage-space-threshold', '1000000g')
        await_that(lambda: 'cannot record it' in run([FULMAR, 'top', '--once', '--dir', self.dir]).stdout, 'the trouble')
        refused = run([FULMAR, 'pub', '--dir', self.dir, '--topic', 't', '--message', 'x', '--timeout', '0.3'])
        self.assert_refused(refused, 1, 'does not record it now')

    def test_a_reader_beyond_max_replays_is_refused(self):
        self.archive('archive', None, '--topic', 't', '--max-replays', '1')
        self.start([FULMAR, 'sub', '--dir', self.dir, '--topic', 't'])
        await_that(lambda: self.summary()['readers'] == 1, 'the first reader')
        self.refused('replay', '--topic', 't', words=['max-replays'])

    def test_a_writer_beyond_the_limit_is_refused(self):
        self.archive('archive', None, '--config', self.table('[topics.t]\nchannel = "aeron:ipc?term-length=64k"\n'))
        write = [FULMAR, 'pub', '--dir', self.dir, '--topic', 't']
        for _ in range(64):
            self.start(write, stdin=subprocess.PIPE).send('x\n')
        await_that(lambda: self.read().stdout == 'x\n' * 64, 'all writers are recorded', 60)
        self.assert_refused(run([*write, '--message', 'x']), 1, 'has its 64 publishers')

    def test_a_detached_recording_returns_until_it_is_stopped(self):
        archive = self.archive()
        self.verb('record', 'aeron:ipc', '1001', '--detach')
        archive.kill()
        archive = self.archive()
        self.publish(1001, 1, 3)
        await_that(lambda: self.lines('list') and self.verb('replay', '0').stdout == numbers(1, 3), 'the recording')
        self.recorded(1001, 2)
        await_that(lambda: self.publish(1001, 1, 1) and len(self.lines('list')) > 2, 'it outlasts another recorder')
        self.verb('record', 'aeron:ipc', '1001', '--detach')
        self.verb('stop', '--channel', 'aeron:ipc', '--stream', '1001')
        archive.stop()
        self.archive()
        self.refused('stop', '--channel', 'aeron:ipc', '--stream', '1001', words=['no recording found'])

    def resume_a_detached_recording(self):
        """Recording 0 has the numbers 1 to 3. Returns its description from the next archive."""
        archive = self.archive()
        self.verb('record', 'aeron:ipc', '1001', '--detach')
        self.publish(1001, 1, 3)
        await_that(lambda: self.lines('list') and self.verb('replay', '0').stdout == numbers(1, 3), 'the recording')
        archive.stop()
        self.archive()
        return self.lines('list', '0')[0]

    def start_writer(self, channel):
        return self.start([FULMAR, 'pub', '--dir', self.dir, '--channel', channel, '--stream', '1001'], stdin=subprocess.PIPE)

    def await_recordings(self, *texts):
        def recorded():
            return [self.verb('replay', str(each['recording_id'])).stdout for each in self.lines('list')]
        await_that(lambda: ''.join(found := recorded()).endswith(texts[-1]) and len(found) >= len(texts), 'the last message')
        self.assertEqual([text for text in recorded() if text], list(texts))

    def test_a_resumed_recording_leaves_an_extension_its_stream(self):
        old = self.resume_a_detached_recording()
        channel, term = f'aeron:ipc?session-id={old["session_id"]}', old['initial_term_id']
        self.verb('record', channel, '1001', '--extend', '0', '--detach')
        self.start_writer(f'{channel}|term-length=256k|init-term-id={term}|term-id={term}|term-offset={old["stop_position"]}'
                          ).send(numbers(4, 6))
        await_that(lambda: self.verb('replay', '0').stdout == numbers(1, 6), 'the extension')
        self.publish(1001, 7, 9)
        self.await_recordings(numbers(1, 6), numbers(7, 9))

    def test_a_resumed_recording_pauses_while_a_client_records_its_stream(self):
        self.resume_a_detached_recording()
        channel = 'aeron:ipc?session-id=77'
        writer = self.start_writer(channel)
        writer.send('4\n')
        self.await_recordings(numbers(1, 3), '4\n')
        self.verb('record', channel, '1001', '--detach')
        await_that(lambda: self.lines('list', '1')[0]['stop_position'] > 0, 'the resumed recording ends')
        writer.send('5\n')
        self.await_recordings(numbers(1, 3), '4\n', '5\n')
        self.verb('stop', '--channel', channel, '--stream', '1001')
        await_that(lambda: len(self.lines('list')) == 4, 'the archive records the stream again')
        writer.send('6\n')
        self.await_recordings(numbers(1, 3), '4\n', '5\n', '6\n')

    def test_no_message_is_lost_when_a_client_begins_and_ends_recording(self):
        self.resume_a_detached_recording()
        channel, has_stopped, sent = 'aeron:ipc?session-id=77', threading.Event(), [3]
        writer = self.start_writer(channel)

        def write():
            while not has_stopped.wait(0.0002):
                sent[0] += 1
                writer.send(f'{sent[0]}\n')

        def recorded():
            replays = [self.verb('replay', str(each['recording_id'])).stdout for each in self.lines('list')]
            return set(map(int, ''.join(replays).split()))

        thread = threading.Thread(target=write)
        thread.start()
        try:
            for count in (2, 4, 6):
                await_that(lambda: len(self.lines('list')) == count, 'the archive records the stream')
                self.verb('record', channel, '1001', '--detach')
                await_that(lambda: self.lines('list', str(count - 1))[0]['stop_position'] > 0, 'the resumed recording ends')
                self.verb('stop', '--channel', channel, '--stream', '1001')
        finally:
            has_stopped.set()
            thread.join()
        writer.send('0\n')
        await_that(lambda: 0 in recorded(), 'the last message')
        self.assertEqual(set(range(sent[0] + 1)) - recorded(), set())

    def test_a_detached_recording_lets_its_stream_pass_a_full_disk(self):
        disk = small_disk(self)
        self.archive(disk, None, '--low-storage-space-threshold', '1m')
        self.verb('record', 'aeron:ipc', '1001', '--detach')
        writer = self.start_writer('aeron:ipc')

        def newest():
            writer.send('last\n')
            return run([FULMAR, 'archive', 'replay', '--dir', self.dir, str(len(self.lines('list')) - 1)]).stdout
        await_that(newest, 'the first recording')
        leave_room(disk, 0)
        writer.send(numbers(1, 8000, 1000))
        leave_room(disk, 100)
        await_that(lambda: len(self.lines('list')) > 1 and newest().endswith('last\n'), 'another recording')

    def test_the_sample_of_the_formats_opens(self):
        with tarfile.open(GOLDEN) as sample:
            sample.extractall(self.scratch)
        archive = self.archive('archive', None, '--topic', 't')
        with open(f'{self.scratch}/starts') as file:
            for start in file.read().split():
                self.assertEqual(self.read('--from', start).stdout, numbers(2, 4))
        archive.stop()
        with open(f'{self.scratch}/archive/archive.topics', 'r+') as file:
            file.write('F')
        refused = run([ARCHIVE, '--dir', self.dir, '--archive-dir', f'{self.scratch}/archive'])
        self.assert_refused(refused, 1, 'archive.topics', 'damaged')

    def write_second_sample(self):
        archive = self.archive('archive', None, '--topic', 't')
        self.write(numbers(1, 2))
        run([FULMAR, 'pub', '--dir', self.dir, '--channel', self.summary()['channel'], '--stream', self.summary()['stream_id'],
             '--message', '3'])
        await_that(lambda: self.read().stdout == numbers(1, 3), 'the plain message')
        with open(f'{self.scratch}/cursor', 'w') as file:
            file.write(self.lines('replay', '--topic', 't')[0]['cursor'])
        archive.stop()
        with tarfile.open(SECOND_GOLDEN, 'x:xz') as sample:
            for name in ('archive', 'cursor'):
                sample.add(f'{self.scratch}/{name}', name)

    def test_the_sample_of_the_second_formats_opens(self):
        with tarfile.open(SECOND_GOLDEN) as sample:
            sample.extractall(self.scratch)
        self.archive('archive', None, '--topic', 't')
        with open(f'{self.scratch}/cursor') as file:
            cursor = file.read().strip()
        self.assertTrue(cursor.startswith('t2-'))
        self.assertEqual(self.read('--from', cursor).stdout, numbers(2, 3))

    def write_sample_of_turns(self):
        archive = self.archive('archive', None, '--config', self.table('[topics.t]\nchannel = "aeron:ipc?term-length=64k"\n'))
        writers = [self.start([FULMAR, 'pub', '--dir', self.dir, '--topic', 't'], stdin=subprocess.PIPE) for _ in range(2)]
        for number in range(1, 9):
            writers[number % 2].send(f'{number}\n')
            await_that(lambda: self.read().stdout == numbers(1, number), 'the message')
        archive.stop()
        with tarfile.open(TURNS_GOLDEN, 'x:xz') as sample:
            sample.add(f'{self.scratch}/archive', 'archive')

    def test_the_sample_of_turns_opens_in_its_order_without_its_times(self):
        with tarfile.open(TURNS_GOLDEN) as sample:
            sample.extractall(self.scratch)
        for marks in glob.glob(f'{self.scratch}/archive/*.time'):
            os.remove(marks)
        self.archive('archive', None, '--topic', 't')
        self.assertEqual(self.read().stdout, numbers(1, 8))

    def write_third_sample(self):
        """Is run by name, as tests/golden/README.md says."""
        address = ('127.0.0.1', udp_port())
        table = self.table(f'[topics.t]\nchannel = "aeron:udp?endpoint={address[0]}:{address[1]}|raw=true|term-length=64k"\n')
        archive = self.archive('archive', None, '--config', table)
        await_that(lambda: self.summary()['is_recorded'], 'the subscription')
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as feed:
            for datagram in b'1', bytes(60_000), b'3':
                feed.sendto(datagram, address)
        await_that(lambda: self.summary()['gaps'] == 1 and self.read_past_losses() == '1\n3\n', 'the gap')
        archive.stop()
        with tarfile.open(THIRD_GOLDEN, 'x:xz') as sample:
            sample.add(f'{self.scratch}/archive', 'archive')

    def write_sample_of_appended_runs(self):
        table = self.table('[topics.t]\nchannel = "aeron:ipc?term-length=64k"\nkeep-bytes = "1m"\n')
        archive = self.archive('archive', None, '--config', table)
        for number in range(1, 71):
            self.write(f'{number}\n')
        await_that(lambda: all(line['stop_position'] > 0 for line in self.lines('list')), 'the runs end')
        archive.kill()
        with tarfile.open(APPENDED_GOLDEN, 'x:xz') as sample:
            sample.add(f'{self.scratch}/archive', 'archive')

    def test_the_sample_with_appended_runs_opens_and_is_whole_after_an_end(self):
        with tarfile.open(APPENDED_GOLDEN) as sample:
            sample.extractall(self.scratch)
        notes = pathlib.Path(self.scratch, 'archive/archive.topics')
        self.assertGreater(notes.read_text().count('crc32c'), 1)
        archive = self.archive('archive', None)
        self.assertEqual(self.read().stdout, numbers(1, 70))
        archive.stop()
        self.assertEqual(notes.read_text().count('crc32c'), 1)

    def read_past_losses(self):
        return run([FULMAR, 'archive', 'replay', '--dir', self.dir, '--topic', 't']).stdout

    def test_the_sample_with_a_raw_gap_opens(self):
        with tarfile.open(THIRD_GOLDEN) as sample:
            sample.extractall(self.scratch)
        self.archive('archive', None)
        replay = self.verb('replay', '--topic', 't', status=1)
        self.assertEqual((replay.stdout, self.summary()['gaps']), ('1\n3\n', 2), 'the stored gap, and the outage')

    def test_a_repair_takes_the_order_from_a_backup(self):
        for folder in self.scratch, f'{self.scratch}/backup':
            with tarfile.open(TURNS_GOLDEN) as sample:
                sample.extractall(folder)
        os.remove(f'{self.scratch}/archive/0-0.crc')
        os.truncate(f'{self.scratch}/archive/1-0.crc', 0)
        for recording in '01':
            repaired = run([FULMAR, 'archive', 'repair', recording, '--archive-dir', f'{self.scratch}/archive',
                            '--copy', f'{self.scratch}/backup/archive'])
            self.assertEqual((repaired.returncode, repaired.stderr), (0, ''))
        self.archive('archive', None, '--topic', 't')
        self.assertEqual(self.read().stdout, numbers(1, 8))


class Deaths(ArchiveTest):
    def test_a_killed_subscriber_holds_nobody_back_and_a_stopped_one_is_not_dead(self):
        self.driver('--port', 'udp')
        stream = ['--dir', self.dir, '--channel', 'aeron:ipc?term-length=64k']
        killed, stopped = (self.start([FULMAR, 'sub', *stream]) for _ in range(2))
        publisher = self.start([FULMAR, 'pub', *stream], stdin=subprocess.PIPE)
        await_that(lambda: publisher.send('x\n') or (killed.stdout and stopped.stdout), 'both subscribers')
        stopped.child.send_signal(signal.SIGSTOP)
        killed.kill()
        await_that(lambda: run([FULMAR, 'stat', '--dir', self.dir]).stdout.count('sub-pos') == 1, 'the death is noticed', 3)
        stopped.child.send_signal(signal.SIGCONT)
        publisher.send('last\n')
        stopped.await_line('last')

    def test_a_topics_reader_outlasts_a_stop_that_ends_a_subscriber(self):
        self.archive('archive', None, '--topic', 't', '--driver', 'client-liveness-timeout=2s')
        write = [FULMAR, 'pub', '--dir', self.dir, '--topic', 't', '--message']
        reader = self.start([FULMAR, 'sub', '--dir', self.dir, '--topic', 't', '--from', 'beginning', '--count', '2'])
        run([*write, 'before'])
        reader.await_line('before')
        reader.child.send_signal(signal.SIGSTOP)
        for _ in range(2):
            subscriber = self.start([FULMAR, 'sub', '--dir', self.dir, '--channel', 'aeron:ipc'])
            run([FULMAR, 'pub', '--dir', self.dir, '--channel', 'aeron:ipc', '--message', 'x'])
            subscriber.child.send_signal(signal.SIGSTOP)
            await_that(lambda: sum(counter[1] == CLIENT_HEARTBEAT for counter in Cnc(self.dir).counters()) <= 2, 'a timeout')
            subscriber.child.send_signal(signal.SIGCONT)
            self.assertEqual(subscriber.wait(), 1)
        run([*write, 'after'])
        reader.child.send_signal(signal.SIGCONT)
        self.assertEqual((reader.wait(), reader.stdout), (0, 'before\nafter\n'), reader.stderr)

    def test_a_subscriber_notices_its_killed_driver(self):
        driver = self.driver('--port', 'udp')
        subscriber = self.start([FULMAR, 'sub', '--dir', self.dir, '--channel', 'aeron:ipc'])
        run([FULMAR, 'pub', '--dir', self.dir, '--channel', 'aeron:ipc', '--message', 'x'])
        driver.kill()
        self.assertEqual(subscriber.wait(3), 1)
        self.assertIn('has died', subscriber.stderr)


if __name__ == '__main__':
    main()
