#!/usr/bin/env python3
"""Stands in for systemctl on a host of deployment.py. It runs services as their unit files say.

It obeys ExecStart, Type=notify, User, UMask, Environment, StateDirectory, WorkingDirectory, Restart, RestartSec and
RestartPreventExitStatus. `scripts/lab install` tries the packaged units under the real systemd."""
import configparser
import fcntl
import os
import pathlib
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import time

UNIT_FOLDERS = ['/etc/systemd/system', pathlib.Path(__file__).resolve().parents[2] / 'scripts/packaging']
RUNNING = pathlib.Path('/dev/shm/.services')


def service_of(name):
    prefix, at, instance = name.partition('@')
    file = next(path for folder in UNIT_FOLDERS if (path := pathlib.Path(folder, f'{prefix}{at}.service')).exists())
    unit = configparser.ConfigParser(interpolation=None)
    unit.read_string(file.read_text().replace('\\\n', ' ').replace('%p', prefix).replace('%i', instance))
    return unit['Service']


def supervise(name, service, notify_path):
    """Runs the service until it ends for good. The lock on the file with its process id shows that it runs."""
    environment = dict(pair.split('=', 1) for pair in shlex.split(service.get('Environment', '')))
    with open(RUNNING / name, 'w') as pid_file:
        fcntl.flock(pid_file, fcntl.LOCK_EX)
        while True:
            child = subprocess.Popen(
                shlex.split(service['ExecStart']), user=service['User'], group=service.get('Group', service['User']),
                extra_groups=[], umask=int(service.get('UMask', '0022'), 8), cwd=service.get('WorkingDirectory', '/'),
                env={**environment, 'NOTIFY_SOCKET': notify_path})
            (RUNNING / name).write_text(str(child.pid))
            status = child.wait()
            print(f'{name} ended with status {status}', flush=True)
            if str(status) in ('0', service.get('RestartPreventExitStatus')) or service.get('Restart') != 'on-failure':
                return
            time.sleep(float(service.get('RestartSec', '0.1')))


def start(name):
    service = service_of(name)
    state = pathlib.Path('/var/lib', service['StateDirectory']) if 'StateDirectory' in service else None
    if state:
        state.mkdir(parents=True, exist_ok=True)
        shutil.chown(state, service['User'], service['User'])
    RUNNING.mkdir(exist_ok=True)
    notify_path = f'@{name}-{os.getpid()}'
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notifications:
        notifications.bind(notify_path.replace('@', '\0', 1))
        if os.fork() == 0:
            notifications.close()
            supervise(name, service, notify_path)
            os._exit(0)
        notifications.settimeout(60)
        while service.get('Type') == 'notify' and b'READY=1' not in notifications.recv(4096):
            pass


def stop(name):
    with open(RUNNING / name) as pid_file:
        os.kill(int(pid_file.read()), signal.SIGTERM)
        fcntl.flock(pid_file, fcntl.LOCK_EX)


if __name__ == '__main__':
    match sys.argv[1:]:
        case ['enable', '--now', unit_name] | ['start', unit_name]:
            start(unit_name)
        case ['stop', unit_name]:
            stop(unit_name)
        case ['daemon-reload']:
            pass
        case _:
            sys.exit(f'the stand-in for systemctl does not know: {shlex.join(sys.argv[1:])}')
