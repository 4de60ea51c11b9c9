"""A sequencer has a distant learner, loses machines, or lets a member catch up through a bottleneck."""
import json
import os
import pathlib
import time
from unittest import mock

from harness import FULMAR, await_that, file_sizes, run
from harness.cluster import COMMIT, LEADS, ROLE, TERM, TIMEOUTS, WRITTEN, Cluster
from harness.sites import Sites, bytes_sent, ip
from large_state import PEER
from separate_processes import PROGRAMS

SMALL_BUFFERS = os.path.abspath(os.environ.get('SMALL_BUFFERS', 'build/tests/lab/small_buffers.so'))
MB = 1_000_000
SLOW_LINK_MBIT = 20
FIXED_WINDOW_MB_S = 1.3  # A window of 128 KiB gives a learner this rate at 80 ms.


def comes_true(condition, seconds):
    """Waits like await_that, but leaves the judgement to the caller, who has figures to report either way."""
    end = time.monotonic() + seconds
    while not (value := condition()) and time.monotonic() < end:
        time.sleep(0.05)
    return bool(value)


class Sequencer:
    """Members with default settings and a driver for their clients, each on a near host."""

    def __init__(self, sites, members, **settings):
        self.sites = sites
        self.cluster = sites.enter_context(Cluster(sites.near, sites.out, members))
        self.cluster.settings = {'sequencer': {'enabled': True}, **TIMEOUTS, **settings}
        self.cluster.start_all()
        self.cluster.leader()
        self.driver = sites.driver(sites.near.host())
        self.ingress = self.cluster.ingress()

    def client(self, *args, driver=None):
        return self.sites.client(driver or self.driver, *args, '--members', self.ingress)

    def command(self, *words):
        answer = run([FULMAR, *words, '--dir', self.cluster.leader().driver_dir, '--timeout', 30], 40)
        assert answer.returncode == 0, answer.output()

    def term(self):
        return max(member.counter(TERM) for member in self.cluster.members)

    def add_far_learner(self, **environment):
        member = self.cluster.new_member(len(self.cluster.members))
        member.host = self.sites.far.host()
        with mock.patch.dict(os.environ, environment):
            self.cluster.start(member)
        self.command('cluster', 'add', member.id, member.address)
        return member

    def fill(self, log_mb, snapshot_mb=0):
        """Returns the position that the log has reached."""
        replica = self.client(PEER, 'replica', 'tally', snapshot_mb)
        replica.await_line('live at index')
        sender = self.client(PEER, 'send', '--length', 4000, '--count', log_mb * MB // 4000)
        assert sender.wait(120) == 0, sender.output()
        if snapshot_mb:
            self.command('sequencer', 'snapshot', 'tally')
        return self.cluster.leader().counter(COMMIT)


def distant_learner(out, has_small_buffers=False):
    with Sites(delay_ms=40, out=out) as sites:
        sequencer = Sequencer(sites, 1)
        end = sequencer.fill(60)
        assert not has_small_buffers or os.path.exists(SMALL_BUFFERS), f'{SMALL_BUFFERS} is missing; scripts/lab builds it'
        learner = sequencer.add_far_learner(**({'LD_PRELOAD': SMALL_BUFFERS} if has_small_buffers else {}))
        await_that(lambda: learner.counter(WRITTEN) > MB, 'the first megabyte', 30, learner.process)
        begin, before = time.monotonic(), learner.counter(WRITTEN)

        def names_limit():
            time.sleep(0.5)  # Each look starts a program.
            return 'net.core.rmem_max' in run([FULMAR, 'cluster', 'status', '--dir', learner.driver_dir]).stdout
        if has_small_buffers:
            is_named = comes_true(names_limit, 20)
        else:
            comes_true(lambda: learner.counter(WRITTEN) >= end, 6)
        rate = round((learner.counter(WRITTEN) - before) / MB / (time.monotonic() - begin), 2)
    if has_small_buffers:
        return {'mb_per_s': rate}, {"the learner's status names net.core.rmem_max": is_named}
    return ({'mb_per_s': rate, 'rmem_max': int(pathlib.Path('/proc/sys/net/core/rmem_max').read_text())},
            {'the learner gets 3.9 MB/s, for which net.core.rmem_max should be 4 MiB': rate >= 3 * FIXED_WINDOW_MB_S})


def dead_machines(out):
    with Sites(out=out) as sites:
        sequencer = Sequencer(sites, 5)
        sequencer.client(f'{PROGRAMS}/exchange_engine').await_line('live at index')

        def orders(name, count):
            """Returns the round trips if all orders are answered, and otherwise the gateway's last words."""
            load = sequencer.client(f'{PROGRAMS}/exchange_load', '--name', name, '--rate', 200, '--count', count, '--patience', 5)
            if not comes_true(lambda: load.poll() is not None, 20) or load.wait():
                load.finish()
                return {'failure': (load.stdout + load.stderr).strip()[-400:]}
            return {f'{key}_us': value // 1000 for key, value in json.loads(load.stdout)['rtt_ns'].items()}

        # Live readers would take this machine's processors, and so make the median that is to be kept an easy one.
        before = orders('before', 600)
        assert 'failure' not in before, before
        drivers = [sites.driver(sites.near.host()) for _ in range(20)]
        readers = []
        for number, driver in enumerate(drivers):
            readers.append(sequencer.client(f'{PROGRAMS}/exchange_engine', '--standby', '--replica', f'r{number}', driver=driver))
            if len(readers) % 5 == 0:  # More at once would run into timeouts on a busy machine.
                for reader in readers:
                    reader.await_line('live at index', 60)
        leader, term = sequencer.cluster.leader(), sequencer.term()
        members = [member for member in sequencer.cluster.members if member is not leader][:2]
        off = [each.host for each in members + drivers]
        # The cables go first, so that nobody hears a farewell or an ICMP refusal.
        for host in off:
            sites.near.cut(host)
        for each in members + readers + drivers:
            each.kill()
        for host in set(sites.near.hosts) - set(off):
            ip(host, 'neigh flush all')
        after = orders('after', 1200)
        elections = sequencer.term() - term
    checks = {'every order is answered': 'failure' not in after}
    if 'failure' not in after:
        checks['the median is at most twice that before'] = after['p50_us'] <= 2 * before['p50_us']
    return {'before': before, 'after': after, 'elections': elections}, checks


def catch_up(out, log_mb, snapshot_mb=0):
    """A far voter returns, and shares a slow link with a new backup. The third voter is killed meanwhile. The leader then
    depends on the heartbeats that cross the link; otherwise the two near voters would refuse any election."""
    with Sites(out=out) as sites:
        sequencer = Sequencer(sites, 2, **{'election-timeout': '1s'})
        cluster, far = sequencer.cluster, sequencer.add_far_learner()
        cluster.await_caught_up(far)
        sequencer.command('cluster', 'promote', far.id)
        cluster.await_caught_up(far)
        far.kill()
        end = sequencer.fill(log_mb, snapshot_mb)
        leader, term = cluster.leader(), sequencer.term()
        sites.narrow(SLOW_LINK_MBIT, 64)
        begin, sent_before = time.monotonic(), sum(map(bytes_sent, sites.near.hosts))
        copy, driver = f'{sites.dir}/backup', sites.driver(sites.far.host(), role='reader')
        backup = sequencer.client(FULMAR, 'backup', 'run', copy, '--piece-interval', 0.5, driver=driver)
        await_that(lambda: sum(file_sizes(copy, '*')) > 100_000, 'the backup begins', 30, backup)
        cluster.start(far)
        await_that(lambda: far.counter(WRITTEN) > 100_000, 'the member begins to catch up', 30, far.process)
        next(member for member in cluster.members if member not in (leader, far)).kill()
        roles = set()

        def has_all():
            roles.add(leader.counter(ROLE))
            return far.counter(COMMIT) >= end and max(file_sizes(far.dir, '*.snapshot'), default=0) >= snapshot_mb * MB
        has_caught_up = comes_true(has_all, 30)
        figures = {'seconds': round(time.monotonic() - begin, 1), 'log_mb': round(far.counter(WRITTEN) / MB, 1),
                   'backup_mb': round(sum(file_sizes(copy, '*')) / MB, 1),
                   'sent_mb': round((sum(map(bytes_sent, sites.near.hosts)) - sent_before) / MB, 1),
                   'elections': sequencer.term() - term}
        return figures, {'the member catches up within 30 s': has_caught_up, 'the backup goes on': backup.poll() is None,
                         'at most twice what the link carries is sent':
                             figures['sent_mb'] <= 2 * figures['seconds'] * SLOW_LINK_MBIT / 8,
                         'the leader stays, with no election': figures['elections'] == 0 and roles == {LEADS}}
