#!/usr/bin/env python3
"""Starts a service for the stand-in of systemctl, and supervises it as its unit file says.

It obeys ExecStart, Type=notify, User, UMask, Environment, EnvironmentFile, StateDirectory, WorkingDirectory, Restart,
RestartSec and RestartPreventExitStatus.

usage: service.py UNIT PID_FILE"""
import configparser
import fcntl
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys

UNIT_FOLDERS = ['/etc/systemd/system', pathlib.Path(__file__).resolve().parents[2] / 'scripts/packaging']
SIGNALS = {signal.SIGTERM, signal.SIGHUP, signal.SIGCHLD}


def service_of(name):
    prefix, at, instance = name.partition('@')
    file = next(path for unit in (name, prefix + at) for folder in UNIT_FOLDERS
                if (path := pathlib.Path(folder, f'{unit}.service')).exists())
    unit = configparser.ConfigParser(interpolation=None, strict=False)
    unit.read_string(file.read_text().replace('\\\n', ' ').replace('%p', prefix).replace('%i', instance))
    return unit['Service']


def spawn(service, notify_path):
    environment = {'PATH': '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin'}
    environment.update(pair.split('=', 1) for pair in shlex.split(service.get('Environment', '')))
    if 'EnvironmentFile' in service:
        environment.update(re.findall(r'^(\w+)="?(.*?)"?$', pathlib.Path(service['EnvironmentFile']).read_text(), re.M))
    command = re.sub(r'\$\{?(\w+)\}?', lambda name: environment.get(name[1], ''), service['ExecStart'])
    # The default election timeout is too short beside other tests.
    environment.update(NOTIFY_SOCKET=notify_path, FULMAR_NODE_ELECTION_TIMEOUT='1s')
    return subprocess.Popen(
        shlex.split(command), user=service['User'], group=service.get('Group', service['User']), extra_groups=[],
        umask=int(service.get('UMask', '0022'), 8), cwd=service.get('WorkingDirectory', '/'), env=environment,
        preexec_fn=lambda: signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS))


def supervise(name, service, notify_path):
    """Runs the service until it is stopped, or ends for good."""
    while True:
        child = spawn(service, notify_path)
        is_stopped = False
        while child.poll() is None:
            if (number := signal.sigwait(SIGNALS)) != signal.SIGCHLD:
                is_stopped |= number == signal.SIGTERM
                child.send_signal(number)
        print(f'{name} ended with status {child.returncode}', flush=True)
        is_restarted = service.get('Restart') == 'always' or (service.get('Restart') == 'on-failure' and child.returncode != 0)
        if (is_stopped or not is_restarted or str(child.returncode) in service.get('RestartPreventExitStatus', '').split() or
                signal.sigtimedwait({signal.SIGTERM}, float(service.get('RestartSec', '0.1')))):
            return


def start(name, pid_path):
    service = service_of(name)
    for folder in service.get('StateDirectory', '').split():
        pathlib.Path('/var/lib', folder).mkdir(parents=True, exist_ok=True)
        shutil.chown(pathlib.Path('/var/lib', folder), service['User'], service['User'])
    notify_path = f'@{name}-{os.getpid()}'
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notifications, open(pid_path, 'w') as pid_file:
        notifications.bind(notify_path.replace('@', '\0', 1))
        fcntl.flock(pid_file, fcntl.LOCK_EX)
        signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
        if (pid := os.fork()) == 0:
            notifications.close()
            os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
            for output in (1, 2):
                os.dup2(os.open('/run/journal', os.O_WRONLY | os.O_APPEND), output)
            supervise(name, service, notify_path)
            os._exit(0)
        print(pid, file=pid_file, flush=True)
        notifications.settimeout(60)
        while service.get('Type') == 'notify' and b'READY=1' not in notifications.recv(4096):
            pass


if __name__ == '__main__':
    start(*sys.argv[1:])
