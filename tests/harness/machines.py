"""Light machines to which a site is deployed. They need root.

A machine has its own processes, users, /etc, /var/lib, /usr/local, /run, /var/tmp and /dev/shm, and sees the test's scratch
folder. All machines and the operator share one private network, in which 10.0.0.0/24 is local. A stand-in for ssh enters
them, and tests/readme/systemctl plays systemd."""
import contextlib
import os
import pathlib
import unittest

from harness import FULMAR, FULMARD, IS_ROOT, Process, await_that, run

NODE = os.environ.get('FULMAR_NODE', 'build/bin/fulmar-node')
STAND_INS = pathlib.Path(__file__).resolve().parents[1] / 'readme'
INSTALLED = ('/etc/fulmar', '/etc/systemd/system', '/usr/local/lib/fulmar')

NETWORK = 'ip link set lo up && ip address add 10.0.0.1/24 dev lo && echo ready && exec sleep infinity'
SSH = '''#!/bin/sh
folder=${0%/*} machine=${1##*@}
echo "$1" >> "$folder/logins"
if [ ! -e "$folder/$machine.pid" ] || [ -e "$folder/$machine.away" ]; then
    echo "ssh: connect to host $machine port 22: No route to host" >&2
    exit 255
fi
read -r pid < "$folder/$machine.pid"
shift
export PATH=/run/first:/run/bin:/usr/sbin:/usr/bin
exec nsenter --net=/proc/$pid/ns/net --mount=/proc/$pid/ns/mnt --pid=/proc/$pid/ns/pid_for_children sh -c "$*"
'''
# It takes the place of service.py. A service is then a process that only has the environment of its drop-ins.
PRETENDING = r'''#!/bin/sh
[ "$1" != --show ] || exit 0
exec 9> "$2"
flock 9
trap '' HUP
env -i $(cat "/etc/systemd/system/$1.service.d"/*.conf 2> /dev/null | sed -n 's/^Environment=//p') \
    setsid sleep infinity < /dev/null > /dev/null 2>&1 &
echo $! >&9
echo $! > "$2.main"
'''
# The programs are mounted, because the services' users may not reach the build.
BOOT = '''set -e
cd "$folder/.."
scratch=$PWD
for each in /dev/shm /var/tmp; do mount -t tmpfs tmpfs $each; done
for each in /run /var/lib; do mount -t tmpfs -o mode=755 tmpfs $each; done
mkdir -p "$scratch" /run/bin /run/first /run/.etc/new /run/.etc/work /run/.local/new /run/.local/work
mount --no-canonicalize --bind . "$scratch"
mount -t overlay -o lowerdir=/etc,upperdir=/run/.etc/new,workdir=/run/.etc/work overlay /etc
mount -t overlay -o lowerdir=/usr/local,upperdir=/run/.local/new,workdir=/run/.local/work overlay /usr/local
mkdir -p $installed
for each in $installed; do mount -t tmpfs -o mode=755 tmpfs $each; done
for each; do
    : > "/run/bin/${each##*/}"
    mount --bind "$each" "/run/bin/${each##*/}"
done
ln -s "$systemctl" /run/bin/systemctl
: > /run/journal
mount --bind "$folder/hosts" /etc/hosts
echo ready
sleep infinity & wait
'''


def write_script(path, text):
    path.write_text(text, encoding='utf-8')
    path.chmod(0o755)


class Machine:
    def __init__(self, fleet, name, process):
        self.fleet, self.name, self.pid = fleet, name, process.pid

    def path(self, path):
        return pathlib.Path(f'/proc/{self.pid}/root{path}')

    def attempt(self, script):
        return run([self.fleet.ssh, self.name, script], 120)

    def shell(self, script):
        done = self.attempt(script)
        assert done.returncode == 0, f'{script} on {self.name}: {done.output()}'
        return done.stdout

    def processes(self):
        """Returns the process id of each service that runs."""
        ids = {file.stem: file.read_text().strip() for file in self.path('/run/services').glob('*.main')}
        return {unit: pid for unit, pid in ids.items() if self.path(f'/proc/{pid}/exe').exists()}

    def files(self, *folders):
        """Returns the content, the owner and the mode of each file that is installed, or is in those folders."""
        root = str(self.path(''))
        return {str(path).removeprefix(root): (path.read_bytes(), path.stat().st_uid, path.stat().st_mode)
                for folder in folders or INSTALLED for path in self.path(folder).rglob('*') if path.is_file()}

    def get_older_package(self):
        """Its `fulmar` does not know the verb that a deploy runs there."""
        write_script(self.path('/run/first/fulmar'), '''#!/bin/sh
[ "$1 $2" = 'site machine' ] || exec /run/bin/fulmar "$@"
echo "fulmar site: unknown 'machine'; see fulmar site --help" >&2
exit 2
''')

    def upgrade(self):
        self.path('/run/first/fulmar').unlink()


class Machines:
    """Their services only pretend to run, unless `are_real`. Then no cluster answers, and a restart needs --no-wait."""

    def __init__(self, test, *names, are_real=False):
        if not IS_ROOT:
            raise unittest.SkipTest('a deploy adds users to its machines, which needs root')
        self.test = test
        self.folder = pathlib.Path(test.scratch, 'machines')
        self.folder.mkdir()
        self.ssh = self.folder / 'ssh'
        write_script(self.ssh, SSH)
        write_script(self.folder / 'service.py', PRETENDING)
        write_script(self.folder / 'systemctl', (STAND_INS / 'systemctl').read_text(encoding='utf-8'))
        self.systemctl = (STAND_INS if are_real else self.folder) / 'systemctl'
        (self.folder / 'logins').touch()
        (self.folder / 'hosts').write_text('127.0.0.1 localhost\n10.0.0.12 third.example\n', encoding='ascii')
        network = self.own(Process(['unshare', '--net', 'sh', '-c', NETWORK]))
        self.await_ready(network)
        self.in_network = ['nsenter', f'--net=/proc/{network.pid}/ns/net']
        self.by_name = {}
        self.add(*names)

    def __getitem__(self, name):
        return self.by_name[name]

    def __iter__(self):
        return iter(self.by_name.values())

    def own(self, process):
        self.test.addCleanup(process.kill)
        return process

    @staticmethod
    def await_ready(process):
        await_that(lambda: 'ready' in process.stdout or process.poll() is not None, 'a machine starts')
        if 'not permitted' in process.stderr or 'unknown filesystem' in process.stderr:
            raise unittest.SkipTest(f'this kernel gives no such namespaces: {process.stderr}')
        assert 'ready' in process.stdout, process.output()

    def add(self, *names):
        programs = [os.path.abspath(program) for program in (FULMAR, FULMARD, NODE)]
        for name in names:
            process = self.own(Process(
                [*self.in_network, 'unshare', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc', 'sh', '-c', BOOT,
                 'sh', *programs], env={'folder': str(self.folder), 'systemctl': str(self.systemctl),
                                        'installed': ' '.join(INSTALLED)}))
            self.await_ready(process)
            self.by_name[name] = Machine(self, name, process)
            self.add_name(name, name)

    def add_name(self, machine, name):
        (self.folder / f'{name}.pid').write_text(f'{self[machine].pid}\n', encoding='ascii')

    @contextlib.contextmanager
    def away(self, *names):
        """These machines do not answer ssh. Their services go on."""
        marks = [self.folder / f'{name}.away' for name in names]
        for mark in marks:
            mark.touch()
        try:
            yield
        finally:
            for mark in marks:
                mark.unlink()

    def logins(self):
        """Returns each [USER@]HOST that ssh was given."""
        return set((self.folder / 'logins').read_text(encoding='utf-8').split())

    def files(self):
        return {machine.name: machine.files() for machine in self}

    def processes(self):
        return {machine.name: machine.processes() for machine in self}

    def journals(self):
        return ''.join(f'\n{each.name}:\n{each.path("/run/journal").read_text(errors="replace")[-2000:]}' for each in self)

    def attempt(self, *command, first_in_path=None):
        """Runs an operator's command."""
        folders = [first_in_path, os.path.abspath(os.path.dirname(FULMAR)), os.environ['PATH']]
        return run([*self.in_network, *command], 200,
                   env={'SSH': str(self.ssh), 'PATH': ':'.join(str(folder) for folder in folders if folder)})

    def succeed(self, *command):
        done = self.attempt(*command)
        assert done.returncode == 0, f'{command}: {done.output()}{self.journals()}'
        return done.stdout
