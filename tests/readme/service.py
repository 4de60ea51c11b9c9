#!/usr/bin/env -S python3 -IS
"""Starts a service for the stand-in of systemctl, and supervises it as its unit file and its drop-ins say.

It obeys ExecStart, Type=notify, User, Group, UMask, Environment, EnvironmentFile, StateDirectory, StateDirectoryMode,
WorkingDirectory, Restart, RestartSec, RestartPreventExitStatus and SuccessExitStatus.

usage: service.py UNIT PID_FILE | --show Environment UNIT | --show EnvironmentFiles UNIT"""
import fcntl
import grp
import os
import pathlib
import pwd
import re
import select
import shlex
import signal
import socket
import subprocess
import sys

UNIT_FOLDERS = ['/etc/systemd/system', pathlib.Path(__file__).resolve().parents[2] / 'scripts/packaging']
SIGNALS = {signal.SIGTERM, signal.SIGCHLD}
START_TIMEOUT = 60


class Service:
    """The section [Service] of a unit and its drop-ins. Each key has a list of values, which an empty one clears."""

    def __init__(self, name):
        self.name = name
        self.values = {}
        prefix, at, instance = name.partition('@')
        files = [path for unit in (name, prefix + at) for folder in UNIT_FOLDERS
                 if (path := pathlib.Path(folder, f'{unit}.service')).exists()]
        if not files:
            sys.exit(f'Unit {name}.service not found.')
        drop_ins = {path.name: path for unit in (prefix + at, name)
                    for path in pathlib.Path(UNIT_FOLDERS[0], f'{unit}.service.d').glob('[!.]*.conf')}
        specifiers = {'%': '%', 'p': prefix, 'i': instance}
        for file in [files[0], *(path for _, path in sorted(drop_ins.items()))]:
            section = ''.join(re.findall(r'^\[Service\]$(.*?)(?=^\[|\Z)', file.read_text(), re.M | re.S))
            for key, text in re.findall(r'^(\w+)=(.*)$', section.replace('\\\n', ' '), re.M):
                value = re.sub('%(.)', lambda found: specifiers[found[1]], text.strip())
                self.values[key] = [*self.values.get(key, []), value] if value else []

    @property
    def user(self):
        """It need not exist before the service starts."""
        return pwd.getpwnam(self.last('User', 'root'))

    @property
    def group(self):
        return grp.getgrnam(self.last('Group')).gr_gid if self.last('Group') else self.user.pw_gid

    def last(self, key, default=''):
        return (self.values.get(key) or [default])[-1]

    def words(self, key):
        return [word for value in self.values.get(key, []) for word in shlex.split(value)]

    def make_state_directories(self):
        """As systemd does, it looks into a directory only if the directory itself has another owner."""
        owner = (self.user.pw_uid, self.group)
        for name in self.words('StateDirectory'):
            folder = pathlib.Path('/var/lib', name)
            folder.mkdir(parents=True, exist_ok=True)
            folder.chmod(int(self.last('StateDirectoryMode', '0755'), 8))
            if (folder.stat().st_uid, folder.stat().st_gid) != owner:
                for path in [*folder.rglob('*'), folder]:
                    os.lchown(path, *owner)

    def environment(self):
        environment = {'PATH': '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin'}
        if folders := self.words('StateDirectory'):
            environment['STATE_DIRECTORY'] = ':'.join(f'/var/lib/{name}' for name in folders)
        environment.update(pair.split('=', 1) for pair in self.words('Environment'))
        for file in self.values.get('EnvironmentFile', []):
            environment.update(re.findall(r'^(\w+)="?(.*?)"?$', pathlib.Path(file).read_text(), re.M))
        return environment

    def command(self, environment):
        """A word $NAME becomes the variable's words, ${NAME} its text, and $$ one dollar sign."""
        (line,) = self.values['ExecStart']
        command = []
        for word in shlex.split(line.removeprefix('!')):
            if re.fullmatch(r'\$\w+', word):
                command += shlex.split(environment.get(word[1:], ''))
            else:
                command.append(re.sub(r'\$\$|\$\{(\w+)\}', lambda name: environment.get(name[1], '') if name[1] else '$', word))
        return command

    def spawn(self, notify_path):
        self.make_state_directories()
        environment = self.environment()
        command = self.command(environment)
        # The default election timeout is too short beside other tests.
        environment.update(NOTIFY_SOCKET=notify_path, FULMAR_NODE_ELECTION_TIMEOUT='1s')
        identity = {} if self.last('ExecStart').startswith('!') else {
            'user': self.user.pw_uid, 'group': self.group, 'extra_groups': os.getgrouplist(self.user.pw_name, self.group)}
        return subprocess.Popen(
            command, umask=int(self.last('UMask', '0022'), 8), cwd=self.last('WorkingDirectory', '/'), env=environment,
            preexec_fn=lambda: signal.pthread_sigmask(signal.SIG_SETMASK, []), **identity)

    def is_restarted_after(self, status):
        has_failed = status not in (0, -signal.SIGTERM) and str(status) not in self.words('SuccessExitStatus')
        return (str(status) not in self.words('RestartPreventExitStatus') and
                (self.last('Restart') == 'always' or (self.last('Restart') == 'on-failure' and has_failed)))


def supervise(service, notify_path, main_file, first_run):
    """Runs the service until it is stopped, or ends for good. The pipe `first_run` has a byte once the first process
    runs, and is closed when that process has ended."""
    while True:
        child = service.spawn(notify_path)
        main_file.write_text(f'{child.pid}\n')
        if not first_run.closed:
            first_run.write(b'.')
        is_stopped = False
        while child.poll() is None:
            if signal.sigwait(SIGNALS) == signal.SIGTERM:
                is_stopped = True
                child.terminate()
        main_file.unlink()
        print(f'{service.name} ended with status {child.returncode}', flush=True)
        first_run.close()
        if (is_stopped or not service.is_restarted_after(child.returncode) or
                signal.sigtimedwait({signal.SIGTERM}, float(service.last('RestartSec', '0.1')))):
            return


def detach(kept):
    """Leaves the caller's process group and closes its files, so that nobody waits for the service or interrupts it."""
    os.setpgid(0, 0)  # A session of its own would get its own share of the processors, and starve the test.
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    for output in (1, 2):
        os.dup2(os.open('/run/journal', os.O_WRONLY | os.O_APPEND | os.O_CREAT), output)
    for number in set(map(int, os.listdir('/proc/self/fd'))) - {0, 1, 2, *kept}:
        os.closerange(number, number + 1)


def has_started(service, notifications, first_run):
    if not os.read(first_run, 1):
        return False
    while service.last('Type') == 'notify':
        if notifications not in select.select([notifications, first_run], [], [], START_TIMEOUT)[0]:
            return False
        if b'READY=1' in notifications.recv(4096):
            break
    return True


def start(name, pid_path):
    os.umask(0o022)
    service = Service(name)
    notify_path = f'@fulmar-{os.urandom(8).hex()}'
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notifications, open(pid_path, 'w') as pid_file:
        notifications.bind(notify_path.replace('@', '\0', 1))
        fcntl.flock(pid_file, fcntl.LOCK_EX)
        signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
        reader, writer = os.pipe()
        if os.fork() == 0:
            notifications.close()
            print(os.getpid(), file=pid_file, flush=True)
            # The reader stays open here, so that the byte can be written after the caller was killed.
            detach({pid_file.fileno(), reader, writer})
            supervise(service, notify_path, pathlib.Path(f'{pid_path}.main'), open(writer, 'wb', buffering=0))
            os._exit(0)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)
        os.close(writer)
        if not has_started(service, notifications, reader):
            sys.exit(f'Job for {name}.service failed. See /run/journal for details.')


def show(name, unit):
    service = Service(unit)
    if name == 'Environment':
        print('Environment=' + ' '.join(f'"{word}"' if ' ' in word else word for word in service.words('Environment')))
    for file in service.values.get('EnvironmentFile', []) if name == 'EnvironmentFiles' else []:
        print(f'EnvironmentFiles={file} (ignore_errors=no)')


if __name__ == '__main__':
    show(*sys.argv[2:]) if sys.argv[1] == '--show' else start(*sys.argv[1:])
