"""Stock Aeron's cluster client, on our driver, with a cluster of our members and with one of its own: every message
comes back in order, and comes back still when the leader is killed."""
import json
import os

from archives import SETTINGS
from bench import await_that, need, our_program
from harness import Process
from harness.config import write_config
from multi import java_program

# Each member has an address of the loopback net to itself, so that every port there is free.
ENDPOINTS = {member: f'127.{os.getpid() % 250 + 1}.77.{member + 1}:20000' for member in range(3)}
INGRESS = ','.join(f'{member}={endpoint}' for member, endpoint in ENDPOINTS.items())


class OurMember(Process):
    LEADS = 'leads in term'

    def __init__(self, bench, member, service='echo'):
        config = write_config(os.path.join(bench.scratch, f'member-{member}.toml'), {
            'id': member, 'dir': f'{bench.scratch}/member-{member}', 'services': [service],
            'driver-dir': f'{bench.scratch}/driver-{member}', 'members': ENDPOINTS})
        super().__init__([our_program('fulmar-node', 'apps/fulmar-node'), '--config', config])


class OurMemberWithContainer(OurMember):
    def __init__(self, bench, member):
        program = java_program(bench, 'ClusterEchoNode')
        super().__init__(bench, member, 'aeron')
        self.dir = f'{bench.scratch}/driver-{member}'
        bench.started(Process(program(self, f'{bench.scratch}/container-{member}')))


class StockMember(Process):
    LEADS = 'LEADER'

    def __init__(self, bench, member):
        self.dir = os.path.join(bench.scratch, f'driver-{member}')
        program = java_program(bench, 'ClusterEchoNode', {**SETTINGS, 'aeron.cluster.leader.heartbeat.timeout': '2s'})
        super().__init__(program(self, member, INGRESS, bench.scratch))


def start_members(bench, kind):
    members = [bench.started(kind(bench, member)) for member in ENDPOINTS]
    for member in members:
        member.await_line('ready', 60)
    return members


def leader_of(members):
    """Who says last that it leads. A stock member may say so before it says that it is ready."""
    for member in members:
        roles = [line for line in member.stdout.splitlines() if not line.startswith('ready')]
        if member.poll() is None and roles and member.LEADS in roles[-1]:
            return member
    return None


def check_cluster(bench, figures, kind):
    members = start_members(bench, kind)
    program, driver = java_program(bench, 'ClusterEcho'), bench.fulmard('--port', 'udp')

    def echo(messages, size, in_flight):
        return bench.started(Process(program(driver, INGRESS, 'aeron:udp?endpoint=localhost:0', messages, size,
                                             in_flight)))

    def result(client):
        need(client.wait(180) == 0, client.output())
        return json.loads(client.stdout.splitlines()[-1])

    for messages, size, in_flight in ((2_000, 32, 1), (50_000, 288, 64), (500, 20_000, 2)):
        said = result(echo(messages, size, in_flight))
        need(said['new_leaders'] + said['reconnects'] == 0, f'a leader was lost: {said}')
        figures[f'{size} B, {in_flight} in flight'] = \
            f'p50 {said["p50_us"]} us, p99 {said["p99_us"]} us, {said["msgs_per_s"]}/s'

    client = echo(50_000, 32, 16)
    client.await_line('half', 60)
    await_that(lambda: leader_of(members), 'a leader', 30).kill()
    said = result(client)
    need(said['new_leaders'] + said['reconnects'] > 0, f'nobody noticed that the leader was killed: {said}')
    figures['leader killed'] = (f'{said["longest_pause_ms"]} ms without an echo, {said["sent_again"]} sent again, '
                                f'{said["repeated"]} echoed twice, {said["reconnects"]} new sessions')


CHECKS = {
    'cluster: a stock client with stock members': lambda *args: check_cluster(*args, StockMember),
    'cluster: a stock client with our members': lambda *args: check_cluster(*args, OurMember),
    'cluster: a stock client and container with our members': lambda *args: check_cluster(*args, OurMemberWithContainer),
}
