"""The scene `quick-start` of `scripts/lab zones`. A takeover does not repeat the work that the standby's replicas have done."""
import json
import os
import time

from harness.network import _run
from harness.site_rig import add_settings
from zones_site import LIGHT, ZONES, TwoZones
from zones_takeover import COMMAND

PEER = os.environ.get('OVERLOAD_PEER', 'build/tests/lab/overload_peer')
HANDLER_S = 0.001
RATE = 800
LOAD_S = 60
ANSWERS_WITHIN_S = 20
REPLICA = 'fulmar-replica@prod.work.v1'
QUICK_STARTS = '/var/lib/fulmar/fulmar-replica-prod.work/quick-start.v1'


def deploy(site):
    _run('strip', '-o', str(site.top / 'work'), PEER)
    standby = ','.join(site.hosts[member].address for member in ZONES['standby'])
    site.succeed('env', '-u', 'FULMAR_CLUSTER', 'fulmar', 'init', 'prod', site.hosts[0].address, '--standby', standby,
                 '--application', 'work')
    add_settings(site.top / 'prod', LIGHT)
    (site.top / 'ops').symlink_to('prod')
    site.succeed('prod/deploy', desk='main')
    site.succeed('fulmar', 'status', '--wait', '--whole', '--live', 'work=1', desk='main')


def advice_in_a_long_replay(site):
    """Without their snapshots the replicas repeat all work, so the takeover runs out of time and says why."""
    machines = [site.machine(member) for member in ZONES['standby']]
    for machine in machines:
        machine.shell(f'systemctl stop {REPLICA} && rm -r {QUICK_STARTS}')
    for machine in machines:
        machine.shell(f'systemctl start {REPLICA}')
    waited = site.attempt(*COMMAND, '--timeout', 5)
    assert waited.returncode == 1 and 'caught up' in waited.stderr and 'halt' not in waited.output(), waited.output()
    return waited.stderr.splitlines()[-1]


def quick_start(run):
    with TwoZones(None) as site:
        deploy(site)
        run.say(f'a site with a handler of 1 ms takes {LOAD_S} s of load')
        load = json.loads(site.machine(0).shell(
            f'cd {site.top} && ./work offer {RATE} {LOAD_S} --cluster prod --dir /dev/shm/fulmar-node-prod'))
        work_s = load['answered'] * HANDLER_S
        assert work_s > ANSWERS_WITHIN_S, f'the machine is too busy, so a whole replay could be in time: {load}'
        status = site.attempt('fulmar', 'status', '--json', desk='main')
        # The status has the slowest replica. That is the only writer, which takes no quick-start snapshot.
        recovery_s = json.loads(status.stdout)['applications'][0]['recovery_ns'] / 1e9
        assert work_s <= recovery_s < 2 * LOAD_S, f'{work_s} s of work, and the status has {recovery_s} s to recover'
        with site.cut_line():
            began = time.monotonic()
            took_over = site.attempt(*COMMAND, '--yes')
            assert took_over.returncode == 0 and 'halt' not in took_over.output(), took_over.output()
            assert site.succeed('fulmar', 'send', 'again') == 'again\n'
            seconds = time.monotonic() - began
            assert seconds <= ANSWERS_WITHIN_S, f'the new zone has answered after {seconds:.1f} s: {took_over.output()}'
            advice = advice_in_a_long_replay(site)
    return {'answered': load['answered'], 'recovery_s': round(recovery_s, 1), 'answers_after_s': round(seconds, 1),
            'in_a_long_replay': advice}
