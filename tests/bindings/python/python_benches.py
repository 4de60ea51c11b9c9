"""Applications on the bench: what it finds, what it can import, and what a callback can do wrong."""
import datetime
import enum
import functools
import gc
import importlib.util
import itertools
import locale
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal, localcontext

import fulmar
from harness import main, run
from python_rig import ROOT, PythonTest, python

INPUTS = [b'alice', b'bob'] * 100
ONCE = {'seeds': 1, 'processes': 0}


class Guests(fulmar.Application):
    def __init__(self):
        self.names = set()
        self.visits = 0

    def on_message(self, message, turn):
        self.names.add(message.data.decode())
        self.visits += 1
        turn.reply(self.answer().encode())

    def answer(self):
        return ' '.join(sorted(self.names))

    def save(self):
        yield b'%d' % self.visits
        yield from map(str.encode, sorted(self.names))

    def load(self, record, version):
        if record.isdigit():
            self.visits = int(record)
        else:
            self.names.add(record.decode())

    def state_hash(self):
        entries = fulmar.RunningHash()
        entries.add(self.visits, *sorted(self.names))
        return entries.value


class WithClock(Guests):
    def answer(self):
        return str(time.time_ns())


class WithForgottenField(Guests):
    def save(self):
        return itertools.islice(super().save(), 1, None)


class WithSet(Guests):
    def answer(self):
        return ' '.join(self.names)


class WithHashOfText(Guests):
    def state_hash(self):
        return hash(' '.join(sorted(self.names)))


class WithLocale(Guests):
    def answer(self):
        return locale.getencoding()


class Busy(Guests):
    """It reaches every callback, and the one that is named raises the error."""
    hash_interval = 1024

    def __init__(self, failing=None, error=None):
        super().__init__()
        self.reach = functools.partial(self.fail, failing, error)
        self.reach('__init__')

    @staticmethod
    def fail(failing, error, name):
        if name == failing:
            raise error

    def on_message(self, message, turn):
        self.reach('on_message')
        super().on_message(message, turn)
        turn.schedule(1, turn.time_ns + 1)
        if self.visits == 3:
            turn.publish(bytes(turn.max_length + 1))

    def on_timer(self, timer, turn):
        self.reach('on_timer')

    def on_source(self, source, event, turn):
        assert isinstance(source.name, str) and isinstance(event, fulmar.SourceEvent)
        self.reach('on_source')

    def on_refused(self, message, turn):
        self.reach('on_refused')

    def on_live(self, index):
        self.reach('on_live')

    def save(self):
        yield from super().save()
        self.reach('save')

    def save_older(self, version):
        self.reach('save_older')
        return self.save()

    def load(self, record, version):
        self.reach('load')
        super().load(record, version)

    def state_hash(self):
        self.reach('state_hash')
        return super().state_hash()

    def running_hash(self):
        self.reach('running_hash')
        return Guests.state_hash(self)


class BusyInPlace(Busy):
    oldest_version = 1

    def on_version(self, version):
        self.reach('on_version')


def handling(on_message):
    return type('Handler', (Guests,), {'on_message': lambda self, message, turn: on_message(message, turn)})


class Determinism(PythonTest):
    def test_a_sound_application_passes(self):
        outcome = fulmar.bench(Guests, INPUTS, seeds=4)
        self.assertEqual([message.data for message in outcome.order if message.cause][:2], [b'alice', b'alice bob'])
        self.assertEqual(outcome.outputs, 4 * len(INPUTS))
        self.assertGreater(min(outcome.crashes, outcome.snapshots), 0)

    def test_one_process_finds_a_clock_and_a_forgotten_field(self):
        for application in WithClock, WithForgottenField:
            with self.subTest(application), self.assertRaises(fulmar.DivergedError):
                fulmar.bench(application, INPUTS, processes=0)

    def test_children_find_a_set_a_hash_and_a_locale(self):
        for application, words, processes in ((WithSet, 'bob alice', 8), (WithHashOfText, 'state hashes', 2),
                                              (WithLocale, 'UTF-8', 2)):
            with self.subTest(application), self.assertRaisesRegex(fulmar.DivergedError, f'PYTHONHASHSEED.*{words}'):
                fulmar.bench(application, INPUTS, seeds=1, processes=processes)

    def test_the_hash_is_that_of_the_header(self):
        def mix(*words):
            value = 0x6a09e667f3bcc908
            for word in words:
                value = (value ^ word % 2**64) * 0x9e3779b97f4a7c15 % 2**64
                value = (value ^ value >> 32) * 0xd6e8feb86659fd93 % 2**64
                value ^= value >> 29
            return value

        entries = fulmar.RunningHash()
        entries.add('é', bytearray(b'a'), -1, 2**64 - 1, 1.0)
        entries.add(2**64)
        self.assertNotEqual(entries.value, mix(2, 0xa9c3, 1, 0x61, -1, -1, 0x3ff << 52))
        entries.remove(2**64)
        self.assertEqual(entries.value, mix(2, 0xa9c3, 1, 0x61, -1, -1, 0x3ff << 52))

    def test_the_hash_takes_decimals_times_uuids_and_enums(self):
        """BenchCases.java expects the same parts of Java's types."""
        def hash_of(*fields):
            entries = fulmar.RunningHash()
            entries.add('key', *fields)
            return entries.value

        side, rights = enum.Enum('Side', {'BUY': 'b', 'SELL': 's'}), enum.Flag('Rights', 'READ WRITE')
        noon = datetime.datetime(1969, 12, 31, 12, 0, 0, 5)
        for field, *parts in (
                (Decimal('-1.50'), -15, -1), (Decimal(1200), 12, 2), (Decimal('-0.00'), 0, 0), (Decimal('NaN'), 'NaN'),
                (Decimal(2**64 - 1), -1, 0), (Decimal(-2**100), '-0x1' + '0' * 25, 0), (datetime.date(1970, 2, 1), 31),
                (noon, -43_200, 5000), (noon.replace(tzinfo=datetime.timezone(datetime.timedelta(hours=1))), -46_800, 5000),
                (datetime.time(0, 1, 1, 1), 61_000_001_000), (datetime.timedelta(milliseconds=-1), -1, 999_000_000),
                (uuid.UUID('00010203-0405-0607-0809-0a0b0c0d0e0f'), bytes(range(16))), (side.SELL, 1),
                (rights.READ | rights.WRITE, 3), (enum.IntEnum('Level', {'LOW': 7}).LOW, 7)):
            with self.subTest(field), localcontext(prec=2):
                self.assertEqual(hash_of(field, side.BUY), hash_of(*parts, 0))
        first, second = (enum.Enum('Tick', names, type=Decimal) for names in ({'X': 1, 'Y': 2}, {'Y': 2}))
        self.assertEqual(hash_of(first.Y, second.Y), hash_of(1, 0))
        entries = fulmar.RunningHash()
        entries.add(Decimal('2.50'))
        entries.remove(Decimal('2.5'))
        self.assertEqual(entries.value, 0)
        self.assertRaisesRegex(TypeError, 'list.*one by one', hash_of, Decimal(1), [])
        self.assertRaisesRegex(TypeError, 'zone', hash_of, datetime.time(tzinfo=datetime.UTC))
        self.assertRaises(TypeError, entries.add, {'a'})


class Importing(PythonTest):
    SCRIPT = '''
        import fulmar
        class Names(fulmar.Application):
            def on_message(self, message, turn): turn.reply(b"%d" % hash("a"))
            def save(self): yield b"."
            def load(self, record, version): print("loaded")
        def test_it(): fulmar.bench(Names, [b"a"], seeds=1, processes=2)
        '''

    def assert_children_find_it(self, *command):
        self.enter_scratch()
        ended = run([sys.executable, *command], 60)
        self.assertRegex(ended.stdout + ended.stderr, 'DivergedError: seed 1: a process with PYTHONHASHSEED')

    def test_a_script_without_a_guard_in_an_unusual_folder(self):
        self.assert_children_find_it(self.write('grüße/script.py', self.SCRIPT + 'test_it()'))

    def test_a_module_of_a_package(self):
        self.write('package/other.py', '')
        self.write('package/__main__.py', self.SCRIPT + 'from . import other\n        if __name__ == "__main__": test_it()')
        self.assert_children_find_it('-m', 'package')

    def test_pytest(self):
        if not importlib.util.find_spec('pytest') and run(['/usr/bin/python3', '-c', 'import pytest']).returncode != 0:
            self.skipTest('it needs python3-pytest')
        self.write('tests/test_names.py', self.SCRIPT)
        self.enter_scratch()
        for mode in 'prepend', 'importlib':
            interpreter = sys.executable if importlib.util.find_spec('pytest') else '/usr/bin/python3'
            ended = run([interpreter, '-m', 'pytest', '-p', 'no:cacheprovider', f'--import-mode={mode}'], 60)
            self.assertIn('DivergedError: seed 1: a process with PYTHONHASHSEED', ended.stdout)

    def test_the_template_under_unittest(self):
        self.succeed([sys.executable, '-m', 'unittest', 'discover', ROOT / 'apps/examples/bank-python'])

    def test_what_no_child_can_import(self):
        for factory in handling(print), lambda: Guests():
            self.assertRaisesRegex(TypeError, 'top level of a file', fulmar.bench, factory, INPUTS)
        self.assertIn('top level of a file', run(python(self.SCRIPT + 'test_it()')).stderr)

    def test_a_child_opens_no_connection(self):
        script = self.write('script.py', self.SCRIPT + 'fulmar.Subscription("aeron:ipc", 1).close(); test_it()')
        self.assertIn('would repeat its subscription', run([sys.executable, script], 60).stderr)


class Callbacks(PythonTest):
    @staticmethod
    def run_busy(name, error):
        upgrade = BusyInPlace if name == 'on_version' else Busy
        return fulmar.bench(functools.partial(Busy, name, error), INPUTS * (3 if name == 'running_hash' else 1), seeds=2,
                            upgrade=functools.partial(upgrade, name, error), processes=0)

    def test_an_exception_in_each(self):
        self.assertGreater(self.run_busy(None, None).switches, 0)
        for name in ('__init__', 'on_message', 'on_timer', 'on_source', 'on_refused', 'on_live', 'on_version', 'save',
                     'save_older', 'load', 'state_hash', 'running_hash'):
            with self.subTest(name):
                with self.assertRaisesRegex(fulmar.DivergedError, r'OSError: two lines \(python_benches.py:\d+\)') as caught:
                    self.run_busy(name, OSError('two\nlines'))
                self.assertIn(f'in {name}\n', str(caught.exception))
                for blameless in KeyboardInterrupt, MemoryError:
                    self.assertRaises(blameless, self.run_busy, name, blameless())
        self.assertRaisesRegex(fulmar.DivergedError, 'SystemExit', self.run_busy, 'on_message', SystemExit(2))

    def test_what_a_few_inputs_must_show(self):
        class Names(fulmar.Application):
            def __init__(self):
                self.names = {}

            def on_message(self, message, turn):
                self.names[message.data] = None
                turn.reply(b' '.join(self.names))

            def save(self):
                return sorted(self.names)

            def load(self, record, version):
                self.names[record] = None

        class Late(Names):
            def on_message(self, message, turn):
                turn.schedule(1, turn.time_ns + 3600 * 10**9)

            def on_timer(self, timer, turn):
                raise OSError('an hour later')

        class Returning(Names):
            def on_message(self, message, turn):
                return b'answer'

        for application, words in (Names, 'b a'), (Late, 'an hour later'), (Returning, 'turn.reply'):
            with self.subTest(words), self.assertRaisesRegex(fulmar.DivergedError, words):
                fulmar.bench(application, [b'b', b'a', b'c', b'd'], processes=0)

    def test_wrong_arguments(self):
        def on_message(message, turn):
            self.assertRaisesRegex(TypeError, 'encode', turn.reply, 'text')
            self.assertRaises(TypeError, turn.publish, None)
            self.assertRaises(TypeError, turn.send, 1)
            self.assertRaises(ValueError, turn.send, 1 << 16, b'')
            self.assertRaises(ValueError, turn.cancel, -1)
            self.assertRaises(TypeError, turn.schedule, 1, 1.5)
            turn.reply(memoryview(b'fine'))

        self.assertEqual(fulmar.bench(handling(on_message), [b''], **ONCE).order[-1].data, b'fine')
        self.assertRaises(TypeError, fulmar.bench, Guests, ['text'])
        self.assertRaises(TypeError, fulmar.bench, Guests(), INPUTS)
        self.assertRaises(TypeError, fulmar.Message)
        self.assertRaises(TypeError, fulmar.Turn)

    def test_wrong_callbacks(self):
        async def on_message(self, message, turn):
            pass

        for members, words in (({'save': lambda self: ['text']}, 'encode'), ({'save': lambda self: b'all'}, 'yield'),
                               ({'save': lambda self: [b'']}, 'record'), ({'state_hash': lambda self: b''}, 'an int'),
                               ({'on_message': on_message}, 'async'), ({'hash_interval': -1}, 'hash_interval')):
            with self.subTest(words), self.assertRaisesRegex(fulmar.DivergedError, words):
                fulmar.bench(type('Wrong', (Guests,), members), INPUTS, processes=0)

    def test_a_snapshot_in_many_parts(self):
        class Large(Guests):
            def save(self):
                yield from super().save()
                yield from [b'-' * 300_000] * 8

            def load(self, record, version):
                if len(record) < 100:
                    super().load(record, version)

        self.assertGreater(fulmar.bench(Large, INPUTS, **ONCE).snapshots, 0)

    def test_a_kept_message_stays_and_a_kept_turn_raises(self):
        kept = []

        def on_message(message, turn):
            if kept:
                self.assertRaisesRegex(ValueError, 'turn is over', kept[-1][1].reply, b'late')
            kept.append((message, turn))

        fulmar.bench(handling(on_message), INPUTS, **ONCE)
        self.assertEqual({message.data for message, _ in kept}, set(INPUTS))
        turn = kept[0][1]
        for use in (lambda: turn.send(1, b''), lambda: turn.publish(b''), lambda: turn.schedule(1, 1), lambda: turn.cancel(1),
                    lambda: turn.time_ns, lambda: turn.max_length, lambda: turn.version):
            self.assertRaisesRegex(ValueError, 'turn is over', use)

    def test_another_thread_cannot_use_a_turn(self):
        with ThreadPoolExecutor(1) as pool:
            def on_message(message, turn):
                self.assertRaises(ValueError, pool.submit(turn.reply, b'').result)

            self.assertEqual(fulmar.bench(handling(on_message), [b''], **ONCE).outputs, 0)

    def test_ctrl_c_ends_the_bench(self):
        with self.assert_ctrl_c_ends_it():
            fulmar.bench(Guests, INPUTS, seeds=10**6, processes=0)

    def test_nothing_leaks(self):
        def allocated():
            self.run_busy(None, None)
            self.assertRaises(fulmar.DivergedError, self.run_busy, 'load', OSError)
            gc.collect()
            sys._clear_type_cache()
            return sys.getallocatedblocks()

        # The interpreter's caches fill at first.
        counts = [allocated() for _ in range(6)]
        self.assertLess(min(after - before for before, after in itertools.pairwise(counts)), 10)


if __name__ == '__main__':
    main()
