#!/usr/bin/env python3
"""Three members run from the OCI image as the guide's StatefulSet says, and lose nothing when they get new addresses."""
import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading

import lab
from harness import await_that
from image_pods import ROOT, StatefulSet, command

PAGE = ROOT / 'apps/manual/guide/containers.md'
INSIDE = 'FULMAR_IMAGE_LAB_IS_INSIDE'


class Teller(threading.Thread):
    """Deposits 1 again and again, so the answers must count upwards."""

    def __init__(self, process):
        super().__init__(daemon=True)
        self.process, self.answered, self.failure, self.is_ending = process, 0, None, False

    def run(self):
        while not self.is_ending and not self.failure:
            print('alice 1', file=self.process.stdin, flush=True)
            answer = self.process.stdout.readline()
            if answer == f'alice has {self.answered + 1}\n':
                self.answered += 1
            else:
                self.failure = f'request {self.answered + 1} got {answer!r}'

    def await_more(self):
        wanted = self.answered + 50
        await_that(lambda: self.failure or self.answered >= wanted, 'further answers', 90)
        assert not self.failure, self.failure


def check_confinement(pod):
    user = pod.execute('id', '-u').strip()
    assert user != '0' and pod.execute('sh', '-c', f'getent passwd {user} || true') == '', f'the image knows the user {user}'
    assert re.search(r'^\S+ / \S+ ro,', pod.execute('cat', '/proc/mounts'), re.M), 'the root can be written'
    limit = pod.execute('sh', '-c', 'cd /sys/fs/cgroup; cat memory.max || cat memory/memory.limit_in_bytes')
    assert int(limit) == pod.memory_limit, f'the memory limit is {limit}'
    return int(user)


def check_waiting(members):
    """Members with empty volumes hear each other for several election timeouts, and elect nobody."""
    def status(pod):
        return json.loads(pod.execute('fulmar', 'cluster', 'status', '--json'))
    for pod in members.pods.values():
        await_that(lambda: all(each['connected'] for each in status(pod)['members']), f'{pod.name} hears all', 60)
    said = members.pods[0].execute('sh', '-c', 'fulmar status --wait --timeout 5 2>&1 || true')
    assert 'is mounted' in said and 'cluster found' in said, said
    assert [status(pod)['term'] for pod in members.pods.values()] == [0] * 3, 'empty members have held an election'
    members.check_alive()


def make_secrets(folder):
    """Runs the page's commands. The Secret becomes a folder, which the pods mount."""
    blocks = re.findall(r'^```sh\n(.*?)^```', PAGE.read_text(), re.M | re.S)
    commands = next(block for block in blocks if 'create secret' in block)
    kubectl = 'kubectl() { mkdir -m 755 "../secret-$4"; for each in "${@:5}"; do cp "${each#*=}" "../secret-$4"; done; }'
    command('bash', '-ec', f'cd "$0"; {kubectl}\n{commands}', folder)


def play_in(run, folder, stack):
    def start(name, *words, **options):
        process = subprocess.Popen([*map(str, words)], stderr=stack.enter_context(open(folder / f'{name}.log', 'w')), text=True,
                                   env={'FULMAR_DIR': '/dev/shm/clients'}, **options)
        stack.callback(process.wait)
        stack.callback(process.kill)
        return process

    def replace(what, signal, addresses):
        for index in addresses:
            members.delete(index, signal)
        for index, address in addresses.items():
            members.create(index, address)
        members.await_ready()
        members.pods[0].execute('fulmar', 'status', '--wait', '--whole', '--timeout', '90s')
        teller.await_more()
        run.say(f'{what}: {teller.answered} answers so far')

    make_secrets(folder)
    members = stack.enter_context(StatefulSet(PAGE, pathlib.Path(run.options.image), folder))
    members.create(0, 10)
    await_that(lambda: members.pods[0].probe('livenessProbe') == 200, 'a live first member', 30)
    assert members.pods[0].probe('readinessProbe') == 503, 'a lone member is ready'
    user = check_confinement(members.pods[0])
    members.create(1, 11)
    members.create(2, 12)
    check_waiting(members)
    members.pods[0].execute(*re.search(r'-- (fulmar cluster found)`', PAGE.read_text())[1].split())
    members.await_ready()
    run.say(f'three members are ready as user {user}')

    programs = members.root / 'opt/fulmar/bin'
    names = re.search(r'`--members (\S+)`', PAGE.read_text())[1]
    driver = start('driver', programs / 'fulmard', stdout=subprocess.PIPE)
    assert any('ready in' in line for line in driver.stdout), "the clients' driver has ended"
    start('bank', run.options.bank, '--members', names, '--replica', 'a', '--credentials-file', folder / 'secrets/bank.login',
          stdout=subprocess.DEVNULL)
    members.pods[0].execute('fulmar', 'status', '--wait', '--live', 'bank=1', '--timeout', '30s')
    teller = Teller(start('teller', programs / 'fulmar', 'send', '--members', names, '--timeout', '80',
                          '--credentials-file', folder / 'secrets/teller.login',
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    teller.start()
    teller.await_more()
    stranger = start('stranger', programs / 'fulmar', 'send', '--members', names, 'alice 1')
    assert stranger.wait(60) == 1, 'a client without a login has written'

    for index in (2, 1, 0):
        replace(f'member {index} was stopped, and has a new address', 'TERM', {index: 20 + index})
    for index in (2, 1, 0):
        replace(f'member {index} was killed, and has a new address', 'KILL', {index: 30 + index})
    replace('members 1 and 2 have swapped their addresses', 'TERM', {1: 32, 2: 31})
    replace('all members were killed, and have new addresses', 'KILL', {0: 40, 1: 41, 2: 42})
    members.delete(2, 'KILL')
    shutil.rmtree(folder / 'data-fulmar-2')
    members.create(2, 52)
    await_that(lambda: 'cluster replace 2' in members.pods[0].execute('fulmar', 'status'), 'the report of a lost disk', 60)
    members.pods[0].execute(*re.search(r'-- (fulmar cluster replace 2)`', PAGE.read_text())[1].split())
    replace('member 2 has lost its volume, and was replaced', 'KILL', {})
    teller.is_ending = True
    teller.join(90)
    assert not teller.failure and not teller.is_alive(), teller.failure or 'the last request has no answer'

    for pod in members.pods.values():
        def stored():
            log = pod.execute('fulmar', 'sequencer', 'log', '--member-dir', '/var/lib/fulmar/member')
            return log.count(': alice 1\n'), [int(number) for number in re.findall(r': alice has (\d+)$', log, re.M)]
        await_that(lambda: stored() == (teller.answered, [*range(1, teller.answered + 1)]),
                   f'each request and answer once in the log of {pod.name}', 30)
    for index in range(3):
        members.delete(index, 'KILL')
        shutil.rmtree(folder / f'data-fulmar-{index}')
    for index in range(3):
        members.create(index, 60 + index)
    check_waiting(members)
    run.say('three members without their volumes wait')
    return {'pass': True, 'user': user, 'replaced': members.created - 6, 'answered': teller.answered}


def play(run):
    with tempfile.TemporaryDirectory(prefix='fulmar-image-') as name:
        folder = pathlib.Path(name)
        try:
            with contextlib.ExitStack() as stack:
                return play_in(run, folder, stack)
        except AssertionError as error:
            tails = {log.stem: log.read_text()[-500:] for log in sorted(folder.glob('*.log'))}
            raise AssertionError(f'{json.dumps(tails)}\n{error}') from error
        finally:
            if run.out:
                command('cp', *folder.glob('*.log'), run.out)


def main():
    arguments = lab.parser(__doc__, has_secure=False)
    arguments.add_argument('--image', metavar='FILE', help='take this result of scripts/package --image')
    arguments.add_argument('--bank', default=ROOT / 'build/apps/examples/bank', metavar='FILE', help='the built example')
    options = arguments.parse_args()
    if os.geteuid() != 0:
        arguments.error('containers with limits need root: run it with sudo')
    if INSIDE in os.environ:
        lab.main(arguments, play)
    # Making the image needs the machine's network. All the rest happens in namespaces of its own.
    with tempfile.TemporaryDirectory(prefix='fulmar-packages-') as packages:
        if not options.image:
            subprocess.run([ROOT / 'scripts/package', '--no-debian', '--image', '--out', packages], stdout=sys.stderr, check=True)
        image = options.image or next(pathlib.Path(packages).glob('*.oci.tar'))
        sys.exit(subprocess.run(['unshare', '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc', sys.executable,
                                 *sys.argv, '--image', image], env={**os.environ, INSIDE: '1'}, check=False).returncode)


if __name__ == '__main__':
    main()
