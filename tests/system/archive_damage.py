"""What users hear of recordings that are not what was recorded, and logging in to an archive."""
import os
import re
import shutil
import signal

from harness import FULMAR, Process, await_that, copy_while_running, main, run
from harness.archive_rig import ARCHIVE, ArchiveTest

FRAME = 64  # of a line of up to 32 characters


def numbers(first, last):
    return ''.join(f'{number}\n' for number in range(first, last + 1))


class ArchiveDamage(ArchiveTest):
    def flip(self, name, offset):
        with open(os.path.join(self.scratch, 'archive', name), 'r+b') as file:
            file.seek(offset)
            byte = file.read(1)[0]
            file.seek(offset)
            file.write(bytes([byte ^ 4]))

    def errors(self):
        return run([FULMAR, 'errors', '--dir', self.dir]).stdout

    def test_an_archive_ends_when_its_directory_is_deleted_or_replaced(self):
        self.driver()
        deleted, replaced = (
            self.start([ARCHIVE, '--attach', self.dir, '--archive-dir', f'{self.scratch}/{name}', *options])
            for name, options in (('deleted', ()),
                                  ('replaced', ('--local-control-stream-id', 30, '--threading', 'dedicated'))))
        deleted.await_line('ready in')
        replaced.await_line('ready in')
        shutil.rmtree(f'{self.scratch}/deleted')
        copy_while_running(f'{self.scratch}/replaced', f'{self.scratch}/copy')
        os.rename(f'{self.scratch}/copy/archive.lock', f'{self.scratch}/replaced/archive.lock')
        for name, archive in (('deleted', deleted), ('replaced', replaced)):
            words = f'{self.scratch}/{name} or its archive.lock was deleted, moved or replaced'
            self.assert_refused(archive, 1, words)
            self.assertIn(words, self.errors())

    def test_an_archive_without_its_catalog_does_not_start_empty(self):
        archive = self.archive()
        recording = self.recorded(1001, 10)
        self.assertEqual(archive.stop(), 0)
        directory = os.path.join(self.scratch, 'archive')
        os.rename(f'{directory}/archive.catalog', f'{self.scratch}/backup')
        self.assert_refused(self.start([ARCHIVE, '--dir', self.dir, '--archive-dir', directory]), 1,
                            f'{recording}-0.rec but no archive.catalog', 'restore the catalog')
        self.assertNotIn('archive.catalog', os.listdir(directory))
        shutil.copy(f'{self.scratch}/backup', f'{directory}/archive.catalog')
        archive = self.archive()
        self.assertEqual(self.verb('replay', str(recording)).stdout, numbers(1, 10))

        # The backup is older than this recording.
        later = self.recorded(1002, 10)
        self.assertEqual(archive.stop(), 0)
        shutil.copy(f'{self.scratch}/backup', f'{directory}/archive.catalog')
        self.archive()
        self.assertIn(f'such as recording {later}', self.errors())
        self.assertIn('its catalog lacks recordings', run([FULMAR, 'top', '--once', '--dir', self.dir]).stdout)
        self.assertGreater(self.recorded(1003, 10), later)

    def test_the_errors_name_a_recording_that_a_full_disk_cut_short(self):
        self.archive('archive', None, '--storage-fault', 'space:4500k', '--low-storage-space-threshold', '1k')
        self.verb('record', 'aeron:ipc', '1001', '--detach')
        self.publish(1001, 1, 2 * (1 << 20) // FRAME)
        await_that(lambda: re.search('recording 0: .*space', self.errors()), 'the error is listed')

    def test_a_replay_that_ends_early_says_so_and_how_far_it_came(self):
        self.archive()
        recording = str(self.recorded(1001, 5000))
        sound = str(self.recorded(1002, 10))
        self.assertNotIn('damage', self.lines('list', recording)[0])
        self.flip(f'{recording}-0.rec', 4000 * FRAME + 33)
        replay = self.verb('replay', recording, status=1)
        count = len(replay.stdout.splitlines())
        self.assertEqual(replay.stdout, numbers(1, count))
        self.assertLess(count, 4001)
        self.assert_one_line(replay, f'the replay of recording {recording} ended early, at {count * FRAME} after {count} '
                             'messages', 'are not what was recorded',
                             f'`fulmar archive repair {recording} --copy DIR --archive-dir /')
        last = self.lines('replay', recording, status=1)[-1]
        self.assertEqual(last, {'messages': last['messages'], 'position': last['messages'] * FRAME, 'pass': False})

        # From then on the list names it, until it is cut back to what is sound.
        damage = self.lines('list', recording)[0]['damage']
        begin, end = map(int, re.match('damaged from ([0-9]+) to ([0-9]+): ', damage).groups())
        self.assertLessEqual(count * FRAME, begin)
        self.assertGreater(begin, 0)
        self.assertLessEqual(begin, 4000 * FRAME)
        self.assertLess(4000 * FRAME, end)
        self.assertIn(damage, self.verb('list').stdout)
        self.assertNotIn('damage', self.lines('list', sound)[0])
        self.verb('truncate', recording, str(begin))
        self.assertNotIn('damage', self.lines('list', recording)[0])
        self.assertEqual(self.verb('replay', recording).stdout, numbers(1, begin // FRAME))

    def topic_of_small_blocks(self, count):
        """Each message is a block of its own."""
        self.archive('archive', None, '--topic', 't')
        writer = self.start([FULMAR, 'pub', '--dir', self.dir, '--topic', 't'], stdin=-1)
        reader = self.start([FULMAR, 'sub', '--dir', self.dir, '--topic', 't', '--from', 'beginning', '--count', count])
        for number in range(1, count + 1):
            writer.send(f'{number}\n')
            reader.await_line(str(number))
        writer.child.stdin.close()
        self.assertEqual((writer.wait(), reader.wait()), (0, 0))

    def test_a_topics_replay_goes_on_at_the_next_sound_block_and_fails_at_its_end(self):
        self.topic_of_small_blocks(30)
        for number in 10, 11, 12, 20:
            self.flip('0-0.rec', (number - 1) * FRAME + 32)
        replay = self.verb('replay', '--topic', 't', status=1)
        self.assertEqual(replay.stdout, numbers(1, 9) + numbers(13, 19) + numbers(21, 30))
        self.assertEqual(replay.stderr.count('are missing'), 2, replay.stderr)
        self.assertIn('lacks messages at 2 of the gaps', replay.stderr.splitlines()[-1])
        self.assertIn({'messages': 26, 'pass': False}, self.lines('replay', '--topic', 't', status=1))
        self.assertEqual(self.verb('replay', '--topic', 't', '--count', '9').stdout, numbers(1, 9))
        self.refused('replay', '0', words=[f'positions {9 * FRAME} to {12 * FRAME} '])
        self.assertEqual(self.verb('replay', '0', '--from', str(20 * FRAME)).stdout, numbers(21, 30))

    def test_without_checksums_a_topics_replay_goes_on_at_the_next_term(self):
        self.archive('archive', None, '--topics', 't.channel=aeron:ipc?term-length=64k', '--require-checksums', 'false')
        writer = self.start([FULMAR, 'pub', '--dir', self.dir, '--topic', 't'], stdin=-1)
        writer.send(numbers(1, 2000))
        writer.child.stdin.close()
        self.assertEqual(writer.wait(), 0)
        os.remove(f'{self.scratch}/archive/0-0.crc')
        self.flip('0-0.rec', 10 * FRAME + 8)  # the frame's offset in its term
        self.assertEqual(self.verb('replay', '--topic', 't', status=1).stdout, numbers(1, 10) + numbers(1025, 2000))

    def test_a_topic_that_has_lost_its_checksums_is_not_read_and_listed_as_damaged(self):
        self.topic_of_small_blocks(30)
        os.remove(f'{self.scratch}/archive/0-0.crc')
        self.assertEqual(self.verb('replay', '--topic', 't', status=1).stdout, '')
        self.assertIn('lacks their checksums', self.lines('list')[0]['damage'])

    def test_what_was_damaged_while_no_archive_ran_is_named_by_the_list(self):
        archive = self.archive()
        self.verb('record', 'aeron:ipc', '1001', '--detach')
        publisher = Process([FULMAR, 'pub', '--dir', self.dir, '--channel', 'aeron:ipc', '--stream', '1001'], stdin=-1)
        self.addCleanup(publisher.finish)
        for last in (1000, 2000):
            publisher.send(numbers(last - 999, last))
            await_that(lambda: [row for row in self.lines('list') if row['end_position'] == last * FRAME], 'the recording')
        archive.child.send_signal(signal.SIGKILL)
        archive.child.wait()
        publisher.kill()
        self.flip('0-0.rec', 500 * FRAME + 33)
        self.dir = os.path.join(self.scratch, 'next-driver')
        self.archive()
        row = self.lines('list')[0]
        self.assertTrue(row['damage'].startswith('damaged from '), row)
        self.assertFalse(row['active'])
        self.assertEqual(row['end_position'], 2000 * FRAME)

    def test_verify_sees_a_changed_byte_in_the_catalog(self):
        archive = self.archive()
        recording = self.recorded(1001, 100)
        self.recorded(1002, 100)
        self.verb('purge', str(recording))
        directory = os.path.join(self.scratch, 'archive')
        verify = [FULMAR, 'archive', 'verify', '--json', '--archive-dir', directory]

        def check(what, status):
            process = run(verify)
            self.assertEqual(process.returncode, status, f'{what}: {process.output()}')
            return process
        check('of a running archive', 0)
        archive.stop()
        check('of a stopped one', 0)
        length = os.path.getsize(os.path.join(directory, 'archive.catalog'))
        self.assertGreater(length, 400)
        # Somewhere in the header, in the entry of the recording that was purged, and in the other one's.
        for offset in (9, 28, 32 + 5, 32 + 40, 200, 300, 350):
            self.flip('archive.catalog', offset)
            text = check(offset, 1)
            self.assertIn('archive.catalog' if not text.stderr else 'catalog', text.stdout + text.stderr)
            self.flip('archive.catalog', offset)
        check('put right again', 0)

    def test_a_client_logs_in_by_a_file(self):
        secrets = os.path.join(self.scratch, 'secrets')

        def write(name, text, mode=0o600):
            path = os.path.join(self.scratch, name)
            with open(path, 'w') as file:
                file.write(text)
            os.chmod(path, mode)
            return path
        write('secrets', 'ann apple\nbob berry cherry\n')
        archive = self.archive('archive', None, '--credentials-file', secrets)
        self.refused('list', words=['AUTHENTICATION_REJECTED'])
        for who in ('ann apple\n', '# asked twice\nbob berry cherry\n'):
            self.assertEqual(self.lines('list', '--credentials-file', write('mine', who)), [])
        self.refused('list', '--credentials-file', write('mine', 'ann berry\n'), words=['AUTHENTICATION_REJECTED'])
        self.refused('list', '--credentials-file', write('mine', 'bob berry\n'), words=['challenge'])
        self.refused('list', '--credentials-file', secrets, words=['2 principals', 'PRINCIPAL SECRET'])
        self.refused('list', '--credentials-file', write('mine', 'ann apple\n', 0o644), words=['everybody can read'])
        self.refused('list', '--credentials-file', '/no/such/file', words=['/no/such/file'])

        # Another archive logs in there to copy a recording.
        mine = write('mine', 'ann apple\n')
        recorder = self.start([FULMAR, 'archive', 'record', 'aeron:ipc', '1001', '--auto-stop', '--json', '--dir', self.dir,
                               '--credentials-file', mine])
        recorder.await_line('subscribed')
        self.publish(1001, 1, 100)
        self.assertEqual(recorder.wait(), 0, recorder.output())
        self.dir = os.path.join(self.scratch, 'second-driver')
        self.archive('second', self.dir)
        self.verb('replicate', '0', '--source', archive.channel, status=1)
        self.verb('replicate', '0', '--source', archive.channel, '--source-credentials-file', mine)
        self.assertEqual(self.verb('replay', '0').stdout, numbers(1, 100))


if __name__ == '__main__':
    main()
