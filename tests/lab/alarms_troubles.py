"""The troubles of the lab `alarms`.

Each is a generator of three steps. The first starts healthy processes and yields the daemon that the operator watches. The second
brings the trouble about. The third ends it as the manual says.
"""
import collections
import shutil
import signal
import subprocess

from alarms_world import AWAY_MAX, ELECTION_TIMEOUT
from harness import FULMAR, await_that

# A client or a driver counts as silent after so many seconds, and a reader as late.
CLIENT_SILENCE = 3
DRIVER_SILENCE = 10
BEHIND_AFTER = 1
# An application counts as stalled after 3 s. An idle order gets its next tick up to 1 s before they begin.
STALLED_AFTER = 4
# A backup lags after two minutes, and the rule waits for half a minute more.
BACKUP_LAGS_AFTER = 150
# A stream misses its receivers after 5 s, and a leader counts as stalled after 5 s more.
NO_COMMITS_AFTER = 10
SMALL_LOG = '4m'

Trouble = collections.namedtuple('Trouble', 'name steps timeout alert words stops endangers')
TROUBLES = {}


def trouble(alert, *words, timeout=0, stops=None, endangers=None):
    """`top` and the page each have to say one of the `words`. The product waits for `timeout` seconds on purpose.

    `stops` or `endangers` is the cause that `fulmar status` has to name. With neither, its check has to pass.
    """
    def register(steps):
        name = steps.__name__.replace('_', '-')
        TROUBLES[name] = Trouble(name, steps, timeout, alert, words, stops, endangers)
    return register


@trouble('FulmarClusterMemberUnreachable', 'cannot be reached', timeout=ELECTION_TIMEOUT, endangers='cannot be reached')
def dead_member(world):
    yield world.start_cluster()
    world.followers[0].kill()
    yield
    world.start_members(world.followers[0])


@trouble('FulmarClusterWithoutLeader', 'knows no leader', 'too few members are left', timeout=2 * ELECTION_TIMEOUT,
         stops='reaches neither a leader nor enough members for an election, since members')
def lost_quorum(world):
    world.start_cluster()
    survivor, other = world.followers
    yield world.daemon_of(survivor)
    other.kill()
    world.leader.kill()
    yield
    world.start_members(other, world.leader)


@trouble('FulmarClusterCommitsNothing', 'the leader gets no work done', timeout=NO_COMMITS_AFTER,
         stops='too few members receive its log')
def closed_log_port(world):
    yield world.start_cluster()
    with world.closed_ports(member.port + 2 for member in world.cluster.members):
        yield


@trouble('FulmarTargetDown', 'has been silent for', 'does not answer', timeout=DRIVER_SILENCE, stops='no member answers')
def all_dead(world):
    yield world.start_cluster()
    for member in world.cluster.members:
        member.kill()
    yield
    world.start_members(*world.cluster.members)


@trouble('FulmarClusterMemberLostDisk', 'has lost its disk', timeout=ELECTION_TIMEOUT, endangers='has lost its disk')
def emptied_member(world):
    yield world.start_service()
    emptied = world.followers[0]
    emptied.kill()
    shutil.rmtree(emptied.dir)
    world.start_members(emptied)
    yield
    world.command('cluster', 'replace', emptied.id)


@trouble('FulmarClusterMemberBehind', 'is behind the committed log', 'cannot be reached', timeout=BEHIND_AFTER,
         endangers='cannot be reached')
def frozen_member(world):
    leader = world.start_service()
    world.peer('ask', '--name', 'busy', '--count', 0, '--window', 1).await_line('open', 30)
    yield leader
    world.followers[0].send_signal(signal.SIGSTOP)
    yield
    world.followers[0].send_signal(signal.SIGCONT)


@trouble('FulmarClusterSuspended', 'is suspended', stops='the cluster is suspended')
def suspended_cluster(world):
    yield world.start_service()
    world.command('cluster', 'suspend')
    yield
    world.command('cluster', 'resume')


@trouble('FulmarClusterClockWrong', 'clock is wrong', endangers='clock is wrong')
def wrong_clock(world):
    world.set_clock(0, 0)
    yield world.start_cluster()
    world.set_clock(world.followers[0].id, 3600)
    yield
    world.set_clock(world.followers[0].id, 0)


@trouble('FulmarClusterTimeAhead', "time is ahead of the members' clocks", endangers='time is ahead')
def clocks_set_back(world):
    def set_clocks(seconds_ahead):
        for member_id in range(3):
            world.set_clock(member_id, seconds_ahead)
    set_clocks(600)
    yield world.start_service()
    set_clocks(0)
    yield
    set_clocks(600)


@trouble('FulmarClusterDiskLow', 'disk is nearly full', 'has only its reserve left', endangers='has only its reserve left')
def full_member_disk(world):
    disk = world.small_disk()
    world.start_cluster(disk)
    world.let_lead(world.cluster.members[1])
    yield world.daemon_of(world.cluster.members[0])
    world.leave_room(disk, 4)
    yield
    world.leave_room(disk, 1024)


@trouble('FulmarSequencerRefusing', "gateways' messages are refused", 'has no live replica', timeout=AWAY_MAX,
         stops="'counter' has no live replica")
def refusing_sequencer(world):
    yield world.start_service()
    world.replica.stop()
    yield
    world.start_replica('a')


@trouble('FulmarApplicationStalled', 'has stopped handling messages', timeout=STALLED_AFTER,
         stops="'counter' has stopped handling messages")
def stuck_application(world):
    yield world.start_service()
    world.replica.child.send_signal(signal.SIGSTOP)
    yield
    world.replica.kill()
    world.start_replica('b')


def start_wrong_replicas(world, *names):
    replicas = [world.peer('miscount', '--replica', name) for name in names]
    for replica in replicas:
        await_that(lambda replica=replica: 'has computed another message' in replica.stderr, 'a difference', 30, replica)
    return replicas


@trouble('FulmarReplicaDiverged', 'a replica that has diverged', endangers='a replica that has diverged')
def diverged_replica(world):
    yield world.start_service()
    [wrong] = start_wrong_replicas(world, 'b')
    yield
    wrong.stop()
    world.start_replica('b')
    # One of two has diverged, so the application takes no snapshots until an operator decides.
    world.command('sequencer', 'continue', 'counter')


@trouble('FulmarApplicationHeld', 'is held because its replicas disagree', stops="'counter' is held")
def held_application(world):
    yield world.start_service()
    wrong = start_wrong_replicas(world, 'b', 'c')
    yield
    for replica in wrong:
        replica.stop()
    world.command('sequencer', 'continue', 'counter')


@trouble('FulmarClaimNearLimit', 'over four fifths of the limit', endangers='over four fifths of the limit')
def holder_near_limit(world):
    leader = world.start_service(log_max=SMALL_LOG)
    backup = world.start_backup(f'{world.scratch}/backup')
    yield leader
    backup.stop()
    world.fill_until_held('nightly', 0.82)
    yield
    world.command('sequencer', 'retire', 'nightly')


@trouble('FulmarSequencerRefusing', "the log is full until 'counter' has a new snapshot", timeout=AWAY_MAX,
         stops='the log is full')
def full_log(world):
    yield world.start_service(log_max=SMALL_LOG)
    # No gateway waits for a halted application, so only the limit can stop this one.
    world.command('sequencer', 'halt', 'counter')
    gateway = world.peer('ask', '--name', 'flood', '--count', 0, '--window', 1_000_000)
    await_that(lambda: world.order_status()['inputs'] != 'taken', 'a hold', 60, gateway)
    gateway.kill()
    yield
    world.command('sequencer', 'continue', 'counter')
    world.start_replica('a')


@trouble('FulmarDiskAtReserve', 'has only its reserve left', stops='has only its reserve left')
def disk_at_reserve(world):
    disk = world.small_disk()
    world.start_service(first_disk=disk)
    # Gateways wait only if the disk is the leader's, or if too few others have room.
    yield world.let_lead(world.cluster.members[0])
    world.leave_room(disk, 6)
    yield
    world.leave_room(disk, 1024)


@trouble('FulmarBackupLags', 'over half of the limit', timeout=BACKUP_LAGS_AFTER, endangers='over half of the limit')
def lagging_backup(world):
    disk = world.small_disk()
    leader = world.start_service(log_max=SMALL_LOG)
    world.start_backup(f'{disk}/backup')
    yield leader
    world.leave_room(disk, 0)
    world.fill_until_held('nightly', 0.55)
    yield
    world.leave_room(disk, 1024)


@trouble('FulmarClientSilent', 'its process has been silent for', timeout=CLIENT_SILENCE)
def frozen_replica(world):
    world.start_service()
    frozen = world.start_replica('b')
    yield world.daemon('clients')
    frozen.child.send_signal(signal.SIGSTOP)
    yield
    frozen.kill()


@trouble('FulmarStreamDelayed', 'has stopped reading', timeout=BEHIND_AFTER)
def stopped_subscriber(world):
    driver = world.start_driver()
    stream = ['--dir', driver.dir, '--channel', 'aeron:ipc']
    subscriber = world.start([FULMAR, 'sub', *stream])
    publisher = world.start([FULMAR, 'pub', *stream], stdin=subprocess.PIPE)
    publisher.send('read\n')
    subscriber.await_line('read')
    yield world.daemon('clients')
    subscriber.child.send_signal(signal.SIGSTOP)
    publisher.send('not read\n')
    yield
    subscriber.kill()
    publisher.stop()


@trouble('FulmarDriverDown', 'has been silent for', timeout=DRIVER_SILENCE)
def dead_driver(world):
    driver = world.start_driver(serves=False)
    world.start([FULMAR, 'metrics', '--dir', driver.dir, '--http', world.daemon('clients').http]).await_line('http://')
    yield world.daemon('clients')
    driver.kill()
    yield
    world.start_driver(serves=False)


@trouble('FulmarArchiveDiskLow', 'its disk is nearly full')
def full_archive_disk(world):
    disk = world.small_disk()
    yield world.start_archive(f'{disk}/archive')
    world.leave_room(disk, 4)
    yield
    world.leave_room(disk, 1024)
