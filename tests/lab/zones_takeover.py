"""The takeover of `scripts/lab zones`. The line is cut while the old zone goes on serving its own gateway."""
import re
import time

from harness import await_that, json_lines
from zones_load import Load
from zones_site import LOG, ROOT, ZONES

TAKE_OVER = 'Take over after a disaster'
BRING_BACK = 'Bring the old zone back'
COMMAND = ('fulmar', 'cluster', 'takeover', '--to', 'standby')
STEPS = ('looking', 'stopping', 'marking', 'recovering', 'starting', 'waiting')
ALERTS = ('FulmarZoneBehind', 'FulmarZoneNotReady')
SILENT_AFTER_S = 2
USAGE_ERROR = 2
# Requests that the bank only rejects. They make the log much longer than all that the members tell each other in a takeover.
BALLAST = (40, 100_000)


def firing(site, member):
    """Returns the alerts whose rule holds for the standby on this member's metrics. These rules fire without a delay."""
    rules = (ROOT / 'scripts/prometheus/fulmar.rules.yml').read_text(encoding='utf-8')
    watched = {re.search(rf'alert: {alert}\n +expr: .*\((\w+)\) == 1\n +labels:', rules)[1]: alert for alert in ALERTS}
    return {watched[name] for (name, labels), value in site.metrics(member).items()
            if name in watched and 'zone="standby"' in labels and value == 1}


def is_suspended(site, member):
    return any(name == 'fulmar_cluster_superseded' and value == 1 for (name, _), value in site.metrics(member).items())


def messages(events):
    return {event['message'] for event in events if event['event'] == 'message'}


class Takeover:
    def __init__(self, run, site):
        self.run, self.site = run, site
        self.result = {}

    def lengthen_log(self):
        """Returns the leader. A snapshot follows the ballast, or the replicas would fetch that when they start again."""
        count, length = BALLAST
        (self.site.top / 'ballast').write_text(f'{"x" * length}\n' * count, encoding='ascii')
        self.site.succeed('sh', '-c', 'fulmar send --cluster gateway < ballast', desk='main')
        self.site.succeed('fulmar', 'sequencer', 'snapshot', 'bank', '--timeout', 60, desk='main')
        leader = self.site.await_calm('main')
        await_that(lambda: all(self.site.own_status(member)['commit'] >= leader['commit'] for member in ZONES['standby']),
                   'the standby has the long log', 60)
        return leader['member']

    def await_alerts(self, leader):
        began = time.monotonic()
        await_that(lambda: firing(self.site, leader) == set(ALERTS), 'the alerts of a cut line', 30)
        self.result['alerts'] = {'firing': ALERTS, 'after_s': round(time.monotonic() - began, 1)}

    def interrupt(self, step):
        """Kills the command when it begins this step."""
        tool = self.site.start(*COMMAND, '--yes')
        await_that(lambda: step in tool.stdout, f'the takeover is {step}', 60)
        tool.kill()

    def await_unchanged(self):
        await_that(lambda: all(self.site.own_status(member) for member in ZONES['standby']), 'the members run', 30)
        assert not any(list(self.site.machine(member).path(LOG).glob('takeover-*')) for member in ZONES['standby'])

    def rehearse(self):
        site = self.site
        assert 'all messages after index' in site.succeed(*COMMAND, '--dry-run')
        self.await_unchanged()
        refused = site.attempt('sh', '-c', 'echo no | "$@"', 'sh', *COMMAND)
        assert refused.returncode == 1 and 'is a standby again' in refused.stderr, refused.output()
        self.await_unchanged()
        self.interrupt('marking')
        site.succeed(*COMMAND, '--abort')
        self.await_unchanged()

    def take_over(self):
        """Returns the last index that is kept, and the position of the cut."""
        site = self.site
        self.rehearse()
        plan = json_lines(site.succeed(*COMMAND, '--dry-run', '--json'))[-1]
        kept, log_end = plan['kept'], plan['lost_behind']
        segments = {member: site.full_segments(member) for member in kept}
        for member in kept:
            site.begin_count(member)
        began = time.monotonic()
        for step in STEPS:
            self.interrupt(step)
        printed = site.type_next(TAKE_OVER)
        self.result['serves_after_s'] = round(time.monotonic() - began, 1)
        assert site.attempt(*COMMAND, '--abort').returncode == 1, 'a finished takeover was undone'
        await_that(lambda: {each['id'] for each in site.status().get('members', []) if each['standing'] == 'voter'} ==
                   set(ZONES['standby']), 'the kept members vote', 30)
        received = {member: site.bytes_received(member) for member in kept}
        # Each gets at least the new term, so the count sees the log's ports.
        assert all(0 < each['log'] < log_end / 2 for each in received.values()), \
            f'the log has {log_end} bytes, and the kept members have received {received}'
        for member, before in segments.items():
            assert before and before.items() <= site.full_segments(member).items(), f'member {member} has rewritten its log'
        self.result['kept'] = {'members': kept, 'log_bytes': log_end, 'bytes_received': received}
        assert f'after position {log_end}:' in printed, printed
        return plan['last_index'], log_end

    def await_suspension(self, returned):
        """The old zone is offered one more request when its time is up, by a gateway that knows no other members."""
        site = self.site
        time.sleep(max(0, returned + SILENT_AFTER_S - time.time()))
        both = (site.top / 'gateway/cluster.toml').read_text(encoding='utf-8')
        (site.top / 'gateway/old.toml').write_text(re.sub('^[345] = .*\n', '', both, flags=re.M), encoding='utf-8')
        late = site.attempt('fulmar', 'send', '--cluster', 'gateway/old.toml', '--timeout', 2, 'late 1', desk='main')
        assert late.returncode not in (0, USAGE_ERROR), f'a request to the old zone: {late.output()}'
        self.result['late_request'] = late.stderr.splitlines()[-1]
        await_that(lambda: all(is_suspended(site, member) for member in ZONES['main']), 'the old zone is suspended', 30)
        refused = site.attempt('prod/deploy')
        assert refused.returncode == 1 and 'takeover' in refused.stderr, f'a deploy beside the old zone: {refused.output()}'

    def check_exports(self, old_load, last_index, returned):
        exports = [json_lines(file.read_text(encoding='utf-8')) for file in self.site.top.glob('lost-*.json')]
        assert len(exports) == len(ZONES['main']), 'a host has no export'
        longest = max(exports, key=len)
        assert longest[0]['index'] == last_index + 1, f'the takeover has printed {last_index}, and the export begins {longest[0]}'
        survived, exported = messages(self.site.order()), messages(longest)
        lost = [payment for payment in old_load.payments if payment.request not in survived]
        assert lost, 'the old zone has answered nothing while the line was cut'
        missing = [payment for payment in lost if not {payment.request, payment.answer} <= exported]
        assert not missing, f'the export lacks {missing}'
        twice = [payment for payment in old_load.payments if payment.request in survived & exported]
        assert not twice, f'the export has what the new history has too: {twice}'
        last = max(event['time_ns'] for event in longest if event['event'] == 'message') / 1e9 - returned
        assert last <= SILENT_AFTER_S, f'the old zone has taken a message {last:.1f} s after the line returned'
        self.result.update(last_index=last_index, answered_and_lost=len(lost), exported=len(longest),
                           last_message_after_return_s=round(last, 2))

    def play(self):
        """Leaves the old zone as the standby. Its time to fall silent counts from the line's return, which is stricter."""
        site = self.site
        leader = self.lengthen_log()
        old_load = Load(site, 'main', 'old')
        old_load.await_answers()
        assert not firing(site, leader), 'an alert fires while all is well'
        with site.without_folder(), site.cut_line():
            self.await_alerts(leader)
            self.run.say('the cut line has fired the alerts')
            last_index, position = self.take_over()
            self.run.say(f'the standby has taken over after index {last_index}')
            new_load = Load(site, 'standby', 'new')
            for load in (new_load, old_load):
                load.await_answers()
        returned = time.time()
        self.await_suspension(returned)
        old_load.abandon()
        site.type_next(BRING_BACK, position=position)
        self.check_exports(old_load, last_index, returned)
        site.await_calm('standby')
        new_load.finish()
        self.run.say(f'the old zone is the standby, and has exported {self.result["exported"]} events')
        return self.result
