#!/usr/bin/env python3
"""What operators, disks and clients do wrong while a cluster works: a leader's disk is full, a member starts on another
one's directory or on an old copy of its own, a second process is the same member, a client's message is longer than the
log takes. Each is told in one line, and nothing that was acknowledged is lost."""
import os
import shutil
import subprocess

import lab
from harness import PERF, Process
from harness.cluster import NODE, Cluster
from harness.network import Loopback

# Little disks fill up soon; each segment is made before it is needed.
SETTINGS = {'log-term-length': '256k', 'segment-length': '256k'}
TOO_LONG = 40_000  # bytes, of which a term of 256 KiB takes an eighth at once


def last_line(process, what):
    """Of what it said, which names the cause."""
    line = process.stderr.strip().splitlines()[-1]
    assert what in line, f'it does not say "{what}": {line}'
    return line


class SmallDisk:
    """A file system of its own for one directory, where we may mount one."""

    def __init__(self, directory):
        self.dir = directory
        os.makedirs(directory, exist_ok=True)
        self.is_there = os.geteuid() == 0 and self._mount('size=4m')

    def _mount(self, options):
        return subprocess.run(['mount', '-t', 'tmpfs', '-o', options, 'none', self.dir], capture_output=True).returncode == 0

    def grow(self):
        assert self._mount('remount,size=256m'), 'the disk cannot be made larger'

    def close(self):
        if self.is_there:
            subprocess.run(['umount', '-l', self.dir], capture_output=True)


def play_full_disk(cluster, load, disk):
    """Its leader leaves with one line, others go on, and it comes back when there is room."""
    victim = cluster.members[0]
    if cluster.leader() is not victim:
        cluster.order(cluster.leader(), 'transfer', victim)
    said = victim.process
    assert said.wait(120) not in (0, None), 'a member without room for its log goes on'
    line = last_line(said, 'No space left on device')
    load.await_answers(100)
    disk.grow()
    cluster.start(victim)
    cluster.await_caught_up(victim, 60)
    return line


def play_others_directory(cluster):
    """A directory copied from another member is refused."""
    leader = cluster.leader()
    other, victim = sorted(cluster.members[1:], key=lambda member: member is leader)
    other.kill()  # The copy of a log that is being written may be refused as damaged instead.
    copy = shutil.copytree(other.dir, f'{other.dir}.copy')
    cluster.start(other)
    cluster.await_caught_up(other)
    victim.kill()
    aside = f'{victim.dir}.aside'
    os.rename(victim.dir, aside)
    os.rename(copy, victim.dir)
    cluster.begin_start(victim)
    assert victim.process.wait(30) not in (0, None), 'a member starts on the directory of another one'
    line = last_line(victim.process, f'that of member {other.id}')
    shutil.rmtree(victim.dir)
    os.rename(aside, victim.dir)
    cluster.start(victim)
    cluster.await_caught_up(victim)
    return line


def play_old_copy(cluster, load):
    """A follower's disk is put back to what it was: it says so, has no vote until it has caught up, and does."""
    leader = cluster.leader()
    victim = next(member for member in cluster.members[1:] if member is not leader)  # the first may be on a mount
    victim.kill()
    old = f'{victim.dir}.old'
    shutil.copytree(victim.dir, old)
    cluster.start(victim)
    load.await_answers(1000)
    cluster.await_caught_up(victim)
    victim.kill()
    shutil.rmtree(victim.dir)
    os.rename(old, victim.dir)
    cluster.start(victim)
    cluster.await_caught_up(victim)
    assert cluster.leader() is leader, 'it was put back under another leader, which cannot know'
    told = [line for line in victim.output().splitlines() if 'has lost what it had acknowledged' in line]
    assert told, f'it does not say that its disk is an old one: {victim.output()}'
    return told[0]


def play_second_process(cluster):
    """One more process with a member's configuration ends at once, and the first one does not mind."""
    member = cluster.members[2]
    second = Process([NODE, '--config', os.path.join(cluster.dir, f'node{member.id}.toml')], netns=member.host.netns)
    assert second.wait(30) not in (0, None), 'two processes are one member'
    assert member.is_up(), member.output()
    return last_line(second, 'in use by another process')


def play_too_long(cluster):
    """The client knows what the log takes, and sends nothing longer."""
    client = Process([PERF, 'cluster', '--inline', '--ingress', cluster.ingress(), '--egress',
                      cluster.network.egress(cluster.leader()), '--size', TOO_LONG, '--duration', 1])
    assert client.wait(30) not in (0, None), 'a message is taken which the log cannot have'
    return last_line(client, 'a command has at most')


def play(run):
    with Cluster(Loopback(), run.out, settings=SETTINGS) as cluster:
        disk = SmallDisk(cluster.members[0].dir)
        try:
            cluster.start_all()
            load = cluster.load('--clients', 4, '--in-flight', 16)
            load.await_answers(100)
            lines = {}
            if disk.is_there:
                lines['full disk'] = play_full_disk(cluster, load, disk)
            else:
                run.say('full disk: skipped, for only root mounts a small one')
            lines['too long'] = play_too_long(cluster)
            lines['second process'] = play_second_process(cluster)
            lines["another's directory"] = play_others_directory(cluster)
            lines['old copy'] = play_old_copy(cluster, load)
            load.await_answers(100)
            judged = load.result()
        finally:
            disk.close()
    for what, line in lines.items():
        run.say(f'{what}: {line}')
    return {'test': 'misfits', 'pass': judged['pass'], 'lost': judged['lost'], 'repeated': judged['repeated'],
            'linearizable': judged['linearizable'], 'said': lines}


if __name__ == '__main__':
    lab.main(lab.parser(__doc__, has_secure=False), play)
