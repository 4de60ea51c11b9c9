"""Flags, JSON keys, routes and metrics of the last release: users' scripts name them, so that none may go. New ones are welcome.

usage: names.py                 the test
       names.py --write DIR     the lists of the programs that the environment names
"""
import json
import os
import pathlib
import shutil
import sys

from samples import Archive, Members, member_ports, numbers, start
from surface import ARCHIVE, GOLDEN, PROGRAMS, RELEASES, SIMULATE, flags_of
from watched import Watched

from harness import FULMAR, FULMARD, PERF, SystemTest, await_that, main, run, udp_port
from harness.json_keys import json_keys, missing_from, write_list
from harness.metrics import read

SBE = os.path.join(os.path.dirname(GOLDEN), 'sbe')
STANDBY = os.path.join(os.path.dirname(GOLDEN), 'standby/old-copy.tar.xz')


def flags():
    return set().union(*(flags_of(name, [program]) for name, program in PROGRAMS.items()))


class Outputs:
    """Runs whatever prints JSON, in situations where it has something to say."""

    def __init__(self, scratch):
        self.scratch = scratch
        self.keys = set()

    def take(self, name, text):
        found = json_keys(name, text)
        assert found, f'{name} printed no JSON: {text!r}'
        self.keys |= found

    def run(self, command, *arguments, statuses=(0,), **options):
        """A verb of `fulmar`, with what names it first."""
        process = run([FULMAR, *command.split(), '--json', *map(str, arguments)], 60, **options)
        assert process.returncode in statuses, f'fulmar {command} {arguments}: {process.output()}'
        self.take(f'fulmar {command}', process.stdout)

    def driver(self):
        """Of an archive, so that one driver serves all."""
        directory, driver = f'{self.scratch}/archive', f'{self.scratch}/driver'
        archive = Archive(directory, driver, '--port', 'udp,fault=loss:0.2+seed:7')
        at = ['--dir', driver]
        channel = f'aeron:udp?endpoint=localhost:{udp_port()}'
        subscriber = start([FULMAR, 'sub', '--json', *at, '--channel', channel, '--count', '2000'])
        self.run('pub', *at, '--channel', channel, '--message', 'x' * 500, '--count', 2000)
        subscriber.wait()
        self.take('fulmar sub', subscriber.stdout)
        run([FULMAR, 'sub', *at, '--channel', 'aeron:nonsense'])  # for the error log
        self.run('fault', *at)
        self.run('fault', *at, 'none')
        for verb in ('stat', 'errors', 'loss', 'channels'):
            self.run(verb, *at)
        self.run('doctor', *at, statuses=(0, 1))
        pong = start([FULMAR, 'pong', '--json', *at])
        self.run('ping', *at)
        self.run('streams', *at)
        self.run('log', *at, '--frames', 3)
        pong.stop()
        self.take('fulmar pong', pong.stdout)
        self.archive(archive, directory, at)

    def archive(self, archive, directory, at):
        recorder = start([FULMAR, 'archive', 'record', 'aeron:ipc', '1001', '--auto-stop', '--json', *at])
        recorder.await_line('subscribed')
        archive.publish('aeron:ipc', 1001, numbers(1, 3000))
        recorder.wait()
        self.take('fulmar archive record', recorder.stdout)
        self.run('archive list', *at)
        self.run('archive replay', 0, *at)
        self.run('archive replay', 0, '--to', 'aeron:ipc?ssc=true', '--stream', 7, *at)
        self.run('archive truncate', 0, 64 * 2000, *at)
        archive.verb('record', 'aeron:ipc', '1002', '--detach')
        live = start([FULMAR, 'pub', *at, '--channel', 'aeron:ipc', '--stream', '1002'], stdin=-1)
        live.send('1\n')
        await_that(lambda: archive.rows('--stream', '1002'), 'a recording')
        self.run('archive stop', 1, *at)
        copy = f'{self.scratch}/copy'
        other = start([ARCHIVE, '--dir', f'{copy}-driver', '--archive-dir', copy, '--replication-channel',
                       'aeron:udp?endpoint=localhost:0', '--driver', 'counters-buffer-length=1m'])
        other.await_line('ready in')
        self.run('archive replicate', 0, '--source', archive.channel, '--dir', f'{copy}-driver')
        other.stop()
        self.run('archive purge', 1, *at)
        archive.process.stop()
        for verb in ('ls', 'describe', 'dump', 'verify', 'du'):
            self.run(f'archive {verb}', '--archive-dir', directory)
        with open(f'{directory}/0-0.rec', 'r+b') as segment:
            segment.seek(5000)
            segment.write(b'?')
        self.run('archive verify', '--archive-dir', directory, statuses=(1,))
        self.run('archive repair', 0, '--copy', copy, '--archive-dir', directory)

    def cluster(self):
        members = Members(f'{self.scratch}', self.scratch, member_ports(3))
        at = ['--dir', f'{self.scratch}/driver{members.leader()}']
        self.run('cluster status', *at)
        self.run('cluster snapshot', *at)
        await_that(lambda: members.status(0)['snapshot'] > 0, 'the member that is verified below holds the snapshot', 30)
        for verb, *words in (('put', 'key', 'value'), ('get', 'key'), ('delete', 'key')):
            self.run(f'cluster {verb}', *words, *at, '--members', members.ingress)
        self.run('report', f'{self.scratch}/report.json', *at)
        self.run('cluster shutdown', *at)
        for process in members.processes:
            process.stop()
        self.run('cluster log', f'{self.scratch}/node0')
        self.run('cluster verify', f'{self.scratch}/node0')

    def recovery(self):
        """Of a standby's directory, with the marks of zones and of a takeover."""
        shutil.unpack_archive(STANDBY, f'{self.scratch}/standby')
        self.run('cluster recover', f'{self.scratch}/standby', '--give-up', 0)
        self.run('cluster verify', f'{self.scratch}/missing', statuses=(1,))  # A failure is JSON too.

    def schemas(self):
        schema = f'{self.scratch}/archive.xml'
        with open(schema, 'w', encoding='utf-8') as file:
            file.write(run([FULMAR, 'sbe', 'export', 'archive']).stdout)
        self.run('sbe decode', '--schema', schema, f'{SBE}/recording_0-0.rec')

    def site(self):
        site, program = f'{self.scratch}/prod', pathlib.Path(self.scratch, 'bank')
        program.write_text('#!/bin/sh\necho \'{"application": "bank", "version": 1}\'\n', 'ascii')
        program.chmod(0o755)
        self.run('init', 'prod', '127.0.0.1', '--out', site)
        for verb, *words in (('site rotate-login', 'admin'), ('site application', program), ('site gateway', 'desk'),
                             ('site remove', 'desk'), ('secure add', 'reader', 'audit'), ('secure renew',),
                             ('secure deny', 'audit'), ('secure status',)):
            self.run(verb, site, *words)

    def rounds(self):
        """A site takes one such step for each deploy, so each verb gets a site of its own."""
        for options, verb, *words in (([], 'secure rotate-authority'), (['--plain'], 'secure round', 'accept'),
                                      (['--plain'], 'site rotate-key'), ([], 'site standby', '10.0.0.2')):
            site = f'{self.scratch}/{verb.split()[1]}-site'
            self.run('init', 'prod', '10.0.0.1', *options, '--out', site)
            self.run(verb, site, *words)

    def project(self):
        inside = ['env', '-C', self.scratch, FULMAR]
        self.take('fulmar new', run([*inside, 'new', 'shop', '--json']).stdout)
        dev = start([*inside, 'dev', '--json'])
        ready = dev.await_line('"ready"', 60)
        self.take('fulmar dev', ready)
        page, _, token = json.loads(ready)['page'].partition('?token=')
        self.take('GET /api/messages', read(page + 'api/messages', token)[1])
        dev.stop()

    def measurements(self):
        """Each for a moment: what is asked for are the names."""
        def perf(name, *arguments):
            process = run([PERF, *name.split(), '--json', *arguments], 60, env={'TMPDIR': self.scratch})
            assert process.returncode == 0, f'fulmar-perf {name}: {process.output()}'
            self.take(f'fulmar-perf {name}', process.stdout)
        for name, first, second in (('echo', 'pong', 'ping'), ('stream', 'sub', 'pub'), ('raw', 'pong', 'ping')):
            inline = ['--inline'] if name != 'raw' else []
            device = [*inline, '--messages', '2000', '--warmup', '100', '--json', '--port']
            socket = f'{self.scratch}/{name}.sock'
            other = start([PERF, name, '--role', first, *device, f'memif:server:{socket}'])
            perf(name, '--role', second, *device, f'memif:client:{socket}')
            other.stop()
            self.take(f'fulmar-perf {name}', other.stdout)
        perf('archive', '--archive-dir', f'{self.scratch}/perf', '--bytes', '8m', '--duration', '0.2', '--sync', 'none',
             '--rounds', '1')
        for name in ('cluster', 'sequencer'):
            perf(name, '--members', '1', '--durability', 'memory', '--messages', '1000', '--duration', '0.2', '--warmup', '100')
        driver = start([FULMARD, '--dir', f'{self.scratch}/perf-driver'])
        driver.await_line('ready')
        perf('ipc', '--dir', f'{self.scratch}/perf-driver', '--messages', '100', '--warmup', '10')
        perf('crowd', '--dir', f'{self.scratch}/perf-driver', '--streams', '10', '--duration', '0.2', '--messages', '1000')
        driver.stop()
        perf('scale', 'streams', '--count', '10', '--duration', '0.01')
        for arguments in (['--count', '3'], ['--list-plants']):
            self.take('simulate', run([SIMULATE, '--json', *arguments], 60).stdout)


def outputs(scratch):
    """By the name of the list that a release has of them."""
    found = Outputs(scratch)
    found.driver()
    found.cluster()
    found.recovery()
    found.schemas()
    found.site()
    found.rounds()
    found.project()
    found.measurements()
    watched = Watched(found)
    watched.archive()
    watched.sequencer()
    # What the simulator counts follows the code.
    keys = {key for key in found.keys if not key.startswith('simulate: counts.')}
    return {'json_keys.txt': keys, 'routes.txt': watched.routes, 'metrics.txt': watched.metrics}


class Names(SystemTest):
    def tearDown(self):
        for process in start.processes:
            process.finish()
        start.processes.clear()

    def assert_kept(self, name, found):
        self.assertFalse(missing_from(found, os.path.join(RELEASES['e29665a5'], name)), 'scripts of users name what is gone')

    def test_every_flag(self):
        self.assert_kept('flags.txt', flags() | {'fulmar-node --open-replays'})  # CHANGELOG.md has a step for it.

    def test_every_key_of_json_route_and_metric(self):
        for name, found in outputs(self.scratch).items():
            self.assert_kept(name, found)


def write(directory):
    class Once(Names):
        def runTest(self):  # noqa: N802
            for name, found in {'flags.txt': flags(), **outputs(self.scratch)}.items():
                write_list(found, os.path.join(directory, name))
    Once().debug()


if __name__ == '__main__':
    if sys.argv[1:2] == ['--write']:
        write(sys.argv[2])
    else:
        main()
