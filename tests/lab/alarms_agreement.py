"""Checks that all members show one view of the service while the lab `alarms` brings about a trouble."""
import collections
import json
import re
import time
import urllib.error
from concurrent.futures import ThreadPoolExecutor

from alarms_recorder import WITHOUT_PROXY
from harness import FULMAR, limit, run

AGREED_WITHIN = 3
STATES = {'No problems': 'ok', 'At risk': 'at_risk', 'Stopped': 'stopped'}
WITHOUT_LEADER = ('no_leader', 'no_quorum')
# An age, a size or an index, which changes from one look to the next. A member's id is none of them.
FIGURE = re.compile(r'\d[\d.]* (?:[num]?s|min|h|[kMGT]?B)\b|(?<=index )\d+')
APPLICATION_ADVICE = re.compile(r"fulmar sequencer|replica|'counter'")

# `text` has the cause and its remedy. /statusz has no other fields, so they are None there.
Verdict = collections.namedtuple('Verdict', 'state text name subject commands', defaults=[None] * 3)


def page_of(daemon, path):
    """/statusz has its verdict in an answer with the status 503 too."""
    try:
        with WITHOUT_PROXY.open(f'http://{daemon.http}{path}', timeout=limit(AGREED_WITHIN)) as answer:
            return answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.read().decode()
    except OSError as error:
        return str(error)


def comparable(text, daemon):
    """Leaves out the figures, and the way in which a command reaches the member that was asked."""
    own = rf" --dir (?:{re.escape(daemon.driver_dir)}|DRIVER-DIR)| on this member's machine"
    return FIGURE.sub('N', re.sub(own, '', text))


class Answer:
    """What one member says in one place. `verdict` is None if that is no verdict, and `service` if it is no JSON."""

    def __init__(self, daemon, text):
        self.text = text.strip()
        self.service = self.verdict = None
        if text.startswith('{'):
            self.service = json.loads(text)
            cause = self.service['verdict']['cause'] or {}
            self.verdict = Verdict(self.service['verdict']['state'], comparable(cause.get('text', ''), daemon), cause.get('name'),
                                   cause.get('subject'), [comparable(each, daemon) for each in cause.get('commands', [])])
        elif headline := re.match('|'.join(STATES), text):
            self.verdict = Verdict(STATES[headline[0]], comparable(self.text.partition(': ')[2], daemon))

    def agrees_with(self, verdict):
        if self.service:
            return self.verdict == verdict and self.service['view']['is_leaders']
        return self.verdict == Verdict(verdict.state, verdict.text)

    def admits_no_leader(self):
        """The cause is that there is no leader, and nothing is advised about an application."""
        if not self.service:
            return (self.verdict is not None and self.verdict.state == 'stopped' and not APPLICATION_ADVICE.search(self.text)
                    and re.search('knows no leader|reaches neither a leader', self.verdict.text))
        return (self.verdict.state == 'stopped' and self.verdict.name in WITHOUT_LEADER and not self.service['view']['is_leaders']
                and not APPLICATION_ADVICE.search(json.dumps(self.service['verdict'])))


def statusz(daemon):
    return Answer(daemon, page_of(daemon, '/statusz'))


def api(daemon):
    return Answer(daemon, page_of(daemon, '/api/service'))


def status(daemon):
    done = run([FULMAR, 'status', '--json', '--dir', daemon.driver_dir])
    return Answer(daemon, done.stdout if 'verdict' in json.loads(done.stdout or '{}') else done.stderr)


def is_frozen(member):
    with open(f'/proc/{member.process.pid}/stat', encoding='ascii') as stat:
        return stat.read().rpartition(') ')[2].startswith('T')


def running_daemons(world):
    members = world.cluster.members if world.cluster else []
    return {member.id: world.daemon_of(member) for member in members if member.is_up() and not is_frozen(member)}


def leader_of(daemon, world):
    """Asks the member's own counter, and not the view that is under test. Returns None if it follows no running member."""
    known = re.search(r'^fulmar_cluster_leader\{.*\} (\d+)$', page_of(daemon, '/metrics'), re.M)
    return running_daemons(world).get(int(known[1])) if known else None


def names(verdict, trouble):
    if not trouble.stops and not trouble.endangers:
        return True
    return verdict.state == ('stopped' if trouble.stops else 'at_risk') and (trouble.stops or trouble.endangers) in verdict.text


def await_naming(world, trouble, deadline):
    """Returns when the leader's verdict first named the trouble. Without a leader, any member's verdict counts."""
    while True:
        leader = world.cluster.leads_now()
        daemons = [world.daemon_of(leader)] if leader else running_daemons(world).values()
        answers = [look(daemon) for daemon in daemons for look in (statusz, api)]
        if any(each.verdict and names(each.verdict, trouble) for each in answers):
            return time.monotonic()
        assert time.monotonic() < deadline, f'no verdict names the trouble: {[each.verdict or each.text for each in answers]}'
        time.sleep(0.1)


def await_place(look, daemon, world, trouble, since):
    """Returns after how many seconds a member has said there what it has to."""
    while True:
        answer = look(daemon)
        elapsed = time.monotonic() - since
        # The leader is asked each time, since its remedy may change while the trouble lasts.
        leader = leader_of(daemon, world)
        leaders = api(leader).verdict if leader else None
        assert elapsed <= limit(AGREED_WITHIN), (
            f'after {elapsed:.1f} s, {look.__name__} at {daemon.driver_dir} says {answer.verdict or answer.text}, and '
            + (f'its leader says {leaders}' if leader else f'it has no leader: {answer.text}'))
        if not leader and answer.admits_no_leader():
            return elapsed
        if leaders and names(leaders, trouble) and answer.agrees_with(leaders):
            return elapsed
        time.sleep(0.1)


def await_agreement(world, trouble, deadline):
    """Waits until the leader names the trouble, and then for each running member at /statusz, /api/service and `fulmar status`.

    Returns the seconds that the slowest of them took, or None if no member runs.
    """
    if not running_daemons(world):
        return None
    since = await_naming(world, trouble, deadline)
    places = [(look, daemon) for daemon in running_daemons(world).values() for look in (statusz, api, status)]
    with ThreadPoolExecutor(len(places)) as pool:
        waits = [pool.submit(await_place, look, daemon, world, trouble, since) for look, daemon in places]
        return round(max(wait.result() for wait in waits), 1)
