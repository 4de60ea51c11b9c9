#!/usr/bin/env python3
"""A sequencer lives through a long life under load. Its log is purged again and again while drawn events overlap, and twice all
members lose their disks and are restored from the backup. In the end every message is in the history once, with one answer."""
import collections
import concurrent.futures
import contextlib
import json
import random
import shutil
import signal
import sys
import tempfile
import threading
import time

import lab
from harness import FULMAR, run
from year_audit import Audit, final_history
from year_site import Site

DISASTERS = 2
GATEWAYS = (1, 2)
RATE = 200  # of each gateway
AUDITOR_EVERY, GUEST_EVERY = 50, 20
Form = collections.namedtuple('Form', 'seconds log_max message_length purges')
LONG = Form(seconds=540, log_max=8 << 20, message_length=200, purges=20)
SHORT = Form(seconds=27, log_max=4 << 20, message_length=600, purges=2)


class Life:
    def __init__(self, site, form, say):
        self.site, self.form, self.say = site, form, say
        self.guests = []
        self.cuts = []
        self.counts = collections.Counter()
        self.events = [self.lose_replicas, self.replace_members, self.host_member, self.change_guest,
                       self.restart_gateways, self.kill_backup, self.switch_version]
        self._replicas = threading.Lock()  # held while replicas are stopped or started
        self._members = threading.Lock()  # held while members are changed

    def begin(self):
        site = self.site
        site.cluster.start_all()
        site.await_full_strength()
        site.begin_backup()
        site.add_replica('ledger', 'a', 1, has_folder=True)
        site.add_replica('ledger', 'b', 1)
        site.add_replica('ledger', 'standby', 1, '--standby')
        site.add_replica('auditor', 'a', AUDITOR_EVERY, has_folder=True)
        self.add_guest('oldest')
        site.await_ready(*site.replicas())
        site.wait(lambda: site.operate('cluster', 'status')['backups'], "the backup's claim")
        for number in GATEWAYS:
            site.add_gateway(number, RATE, self.form.message_length)
        site.await_ready(*site.gateways())

    def add_guest(self, start):
        self.guests.append(f'guest-{len(self.guests)}')
        return self.site.add_replica(self.guests[-1], 'a', GUEST_EVERY, '--start', start)

    def has_answered(self, application):
        status = self.site.ask('sequencer', 'status') or {}
        return any(source['name'] == application and source['sequence'] > 0 for source in status.get('sources', []))

    # ---- events, which overlap

    def lose_replicas(self, _draws):
        with self._replicas:
            running = [self.site.services[name] for name in self.site.replicas() if self.site.services[name].process]
            for replica in running:
                replica.kill()
                if replica.folder:
                    shutil.rmtree(replica.folder)
            for replica in running:
                replica.start()
        self.site.await_ready('ledger/a', 'ledger/b', 'ledger/standby')

    def replace_members(self, draws):
        site, auditor = self.site, self.site.services['auditor/a']
        with self._replicas:
            auditor.kill()
            shutil.rmtree(auditor.folder, ignore_errors=True)
        site.operate('sequencer', 'halt', 'auditor')
        with self._members:
            for member in draws.sample(site.cluster.members, len(site.cluster.members)):
                site.lose_disk(member)
                site.cluster.start(member)
                site.take_in(member)
        site.operate('sequencer', 'continue', 'auditor')
        with self._replicas:
            auditor.start()
        site.await_ready('auditor/a')

    def host_member(self, draws):
        """A fourth member joins with a new id and address, votes, leads for a while, and leaves."""
        site = self.site
        with self._members:
            member = site.cluster.new_member(3 + self.counts['host_member'])
            site.cluster.start(member)
            site.change_member(False, 'add', member.id, member.address)
            site.change_member(True, 'promote', member.id)
            site.operate('cluster', 'transfer', member.id)
            site.live_for(draws.uniform(0, 2))
            site.change_member(False, 'demote', member.id)
            site.change_member(None, 'remove', member.id)
            site.cluster.members.remove(member)
            site.lose_disk(member)

    def change_guest(self, draws):
        site, leaving = self.site, self.guests[-1]
        with self._replicas:
            joining = self.add_guest(draws.choice(['oldest', 'now']))
        site.await_ready(joining)
        site.wait(lambda: self.has_answered(leaving) and self.has_answered(self.guests[-1]), 'answers of both guests')
        # A replica that starts after the retirement would register the name again.
        with self._replicas:
            site.await_ready(f'{leaving}/a')
            site.operate('sequencer', 'retire', leaving, '--give-up')
            site.wait(site.services[f'{leaving}/a'].has_ended, f'the end of {leaving}')
            del site.services[f'{leaving}/a']

    def restart_gateways(self, draws):
        for name in self.site.gateways():
            self.site.services[name].kill()
            self.site.live_for(draws.uniform(0, 1))
            self.site.services[name].start()
        self.site.await_ready(*self.site.gateways())

    def switch_version(self, _draws):
        version = 2 - self.counts['switch_version'] % 2
        with self._replicas:
            self.site.await_ready('ledger/a', 'ledger/b', 'ledger/standby')
            self.site.operate('sequencer', 'switch', 'ledger', '--to', str(version))

    def kill_backup(self, draws):
        self.site.services['backup'].kill()
        self.site.live_for(draws.uniform(0, 2))
        self.site.services['backup'].start()
        self.site.await_backup()

    # ---- the calendar

    def overlap(self, events, draws):
        def happen(event, own_draws):
            self.site.live_for(own_draws.uniform(0, 2))
            event(own_draws)
            self.counts[event.__name__] += 1
        self.say(', '.join(event.__name__.replace('_', ' ') for event in events))
        with concurrent.futures.ThreadPoolExecutor(len(events)) as pool:
            for outcome in [pool.submit(happen, event, random.Random(draws.random())) for event in events]:
                outcome.result()

    def season(self, first_events, draws):
        end = time.monotonic() + self.form.seconds / (DISASTERS + 1)
        self.overlap(first_events, draws)
        while self.form is LONG and time.monotonic() < end:
            self.overlap(draws.sample(self.events, draws.randint(2, len(self.events))), draws)
        self.site.live_for(max(0, end - time.monotonic()))

    def disaster(self, draws):
        """The cut follows the last event, so that no retirement or halt is undone."""
        site = self.site
        safe = site.await_backup()
        site.live_for(draws.uniform(0, 1))
        for member in site.cluster.members:
            site.lose_disk(member)
        site.services['backup'].kill()
        restore = [FULMAR, 'backup', 'restore', site.backups[-1], '--json', '--to']
        end = json.loads(succeed(*restore, 'end'))['cut']['index']
        members = [word for member in site.cluster.members for word in ('--member', f'{member.id}={member.dir}')]
        restored = json.loads(succeed(*restore, draws.choice(['end', draws.randint(safe, end)]), *members))
        self.cuts.append(restored['cut']['index'])
        self.say(f'all disks are lost, and the backup is restored to index {self.cuts[-1]}')
        site.cluster.start_all()
        site.begin_backup()
        site.await_full_strength()
        for number in GATEWAYS:
            site.wait(lambda: restored['history'] in read_text(site.journal(number)), f'gateway {number} in the new history')
        site.await_ready(*site.services)

    def end(self):
        """Returns an index up to which the backup has every message and every answer."""
        site = self.site
        for name in site.gateways():
            gateway = site.services[name]
            gateway.args[2] = 0
            site.await_ready(name)
            gateway.process.child.send_signal(signal.SIGTERM)
            site.wait(gateway.has_ended, f'the last message of {name}')
        last_input = site.operate('sequencer', 'status')['index']

        def have_answered():
            sources = (site.ask('sequencer', 'status') or {}).get('sources', [])
            applied = {source['name']: max((replica['applied'] for replica in source.get('replicas', [])), default=0)
                       for source in sources}
            return min(applied.get(name, 0) for name in ('ledger', 'auditor')) >= last_input
        site.wait(have_answered, 'the applications to handle the last message')
        # A replica's outputs reach the log before its report of the next tick does.
        last_input = site.operate('sequencer', 'status')['index'] + 1
        site.wait(have_answered, 'the last answers')
        last_index = site.operate('sequencer', 'status')['index']
        backup = site.services.pop('backup')
        backup.kill()
        succeed(*backup.args, '--once')
        return last_index


def read_text(path):
    with open(path, encoding='ascii') as file:
        return file.read()


def succeed(*args):
    command = run(args, 120)
    assert command.returncode == 0, f'{args}: {command.output()[-2000:]}'
    return command.stdout.splitlines()[-1]


def live(life, draws):
    life.begin()
    events = draws.sample(life.events, len(life.events))
    for number in range(DISASTERS + 1):
        life.season(events if life.form is LONG else events[number::DISASTERS + 1], draws)
        if number < DISASTERS:
            life.disaster(draws)
    return life.end()


def judge(life, last_index):
    site = life.site
    for backup in site.backups:
        succeed(FULMAR, 'backup', 'verify', backup)
    audit = Audit(final_history(site.backups, life.cuts, last_index))
    audit.check_founder('ledger', 1)
    audit.check_founder('auditor', AUDITOR_EVERY)
    for guest in life.guests:
        audit.check_guest(guest, GUEST_EVERY)
    resent = sum(audit.check_gateway(number, site.journal(number), life.cuts) for number in GATEWAYS)
    assert site.purges >= life.form.purges, f'the log was purged only {site.purges} times'
    return {'messages': len(audit.inputs), 'indexes': last_index, 'refusals': audit.refusals, 'cuts': life.cuts,
            'sent_again_after_cuts': resent, 'purges': site.purges, 'longest_log': site.longest_log, 'log_max': site.log_max,
            'events': dict(life.counts), 'restarts': sum(service.restarts for service in site.services.values())}


def play(run_):
    form = SHORT if run_.options.short else LONG
    with contextlib.ExitStack() as stack:
        directory = tempfile.mkdtemp(prefix='year-', dir=run_.out)
        if not run_.out:
            stack.callback(shutil.rmtree, directory, ignore_errors=True)
        site = Site(stack, directory, stack.enter_context(tempfile.TemporaryDirectory(dir='/dev/shm')), form.log_max)
        life = Life(site, form, run_.say)
        try:
            last_index = live(life, random.Random(run_.options.seed))
        except AssertionError:
            print(*site.describe(), sep='\n', file=sys.stderr)
            raise
        figures = judge(life, last_index)
    return {'test': 'year', 'pass': True, 'seed': run_.options.seed, 'seconds': round(time.monotonic() - run_.begin), **figures}


if __name__ == '__main__':
    arguments = lab.parser(__doc__)
    arguments.add_argument('--seed', type=int, default=1, help='of the events')
    arguments.add_argument('--short', action='store_true', help='each kind of event once, in about a minute')
    lab.main(arguments, play)
