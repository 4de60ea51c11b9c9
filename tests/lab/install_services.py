"""The services of the packages on a server: a driver, an archive and a cluster, through an upgrade, a restart of the machine and
deaths of their processes."""
import glob
import os
import re
import shutil
import subprocess
import tempfile

import install_card as card
from harness.config import config_text
from server import Server, make_disk
from vm import install_modules

# One member makes a cluster here: an emulated processor has too much to do with three. Other labs have them.
UNITS = 'fulmard@main fulmar-archive@main fulmar-node@0'
# CAP_NET_ADMIN, CAP_NET_RAW, CAP_IPC_LOCK and CAP_SYS_NICE.
RIGHTS = '0000000000807000'
# What each script may use. A trader is somebody who has programs on this machine, and is in the group fulmar.
COMMON = f'''
units="{UNITS}"
trader() {{ runuser -u trader -- env FULMAR_DIR=/dev/shm/fulmard-main "$@"; }}
in_archive() {{ runuser -u trader -- env FULMAR_DIR=/dev/shm/fulmar-archive-main fulmar "$@"; }}
store() {{ trader fulmar cluster "$@" --timeout 60 --members 0=127.0.0.1:20000; }}
main_process() {{ systemctl show --property MainPID --value "$1"; }}
restarted() {{
    until [ "$(systemctl show --property NRestarts --value "$1")" -gt "$2" ] && systemctl is-active --quiet "$1"; do
        sleep 0.2
    done
}}
'''
CONFIG = {'id': 0, 'dir': 'log', 'services': ['kv'], 'election-timeout': '5s', 'heartbeat-interval': '1s',
          'members': {0: '127.0.0.1:20000'}}
START = f'''
useradd --groups fulmar trader
cat >/etc/fulmar/fulmar-node-0.toml <<END
{config_text(CONFIG)}END
echo "# a setting of this machine
term-buffer-length = \\"1m\\"" >>/etc/fulmar/fulmard-main.toml
systemctl enable --now $units
fulmar cluster found --dir "/dev/shm/fulmar-$(main_process fulmar-node@0)" --timeout 120
'''
ARE_RIGHTS = '''
for unit in $units; do
    grep -E "^(Uid|CapEff|CapBnd)" "/proc/$(main_process "$unit")/status"
done
'''
STREAM = '''
trader fulmar sub --count 1 &
echo hello | trader fulmar pub --timeout 60
wait $!
'''
# An emulated processor may take longer to create a log of the default 192 MiB than a client waits for its driver.
RECORD = '''
in_archive archive record aeron:ipc 1001 --auto-stop --timeout 60 &
echo kept | in_archive pub --channel 'aeron:ipc?term-length=1m' --timeout 60
wait $!
'''
UPGRADE = '''
before=$(for unit in $units; do main_process "$unit"; done)
DEBIAN_FRONTEND=noninteractive dpkg --install %s
test "$before" = "$(for unit in $units; do main_process "$unit"; done)"
grep -q "a setting of this machine" /etc/fulmar/fulmard-main.toml
dpkg-query --show --showformat '${Version}' fulmar
'''
DATA = '''
systemctl is-active $units
in_archive archive replay 0 --timeout 60
store get place
'''
DEATH = '''
for unit in fulmard@main fulmar-archive@main fulmar-node@0; do
    kill -KILL "$(main_process "$unit")"
    restarted "$unit" 0
done
'''
WATCHDOG = '''
for unit in fulmard@main fulmar-archive@main; do kill -STOP "$(main_process "$unit")"; done
for unit in fulmard@main fulmar-archive@main; do
    restarted "$unit" 1
    journalctl --quiet --unit "$unit" | grep "Watchdog timeout"
done
'''
END = '''
systemctl stop $units
for unit in $units; do systemctl show --property Result --value "$unit"; done
'''


def older(package, folder):
    """The same, with a lower version than any, and with a line in its settings that the newer one has not."""
    subprocess.run(['dpkg-deb', '--raw-extract', package, f'{folder}/older'], check=True)
    for file, pattern, text in (('DEBIAN/control', '^Version: .*$', 'Version: 0.0.1'),
                                ('etc/fulmar/fulmar-archive-main.toml', r'\A', '# Settings of an older version.\n')):
        path = f'{folder}/older/{file}'
        with open(path, encoding='utf-8') as old:
            changed = re.sub(pattern, text, old.read(), flags=re.M)
        with open(path, 'w', encoding='utf-8') as new:
            new.write(changed)
    subprocess.run(['dpkg-deb', '-Znone', '--build', f'{folder}/older', f'{folder}/older.deb'], check=True, capture_output=True)
    return f'{folder}/older.deb'


def play_first_start(server, package, step):
    do = server.do
    step('services', lambda: do(COMMON + START))
    lines = do(COMMON + ARE_RIGHTS).splitlines()
    assert len(lines) == 9 and not [line for line in lines if line.startswith('Uid:\t0\t')], lines
    assert all(line.endswith(RIGHTS) for line in lines if 'Cap' in line), lines
    step('stream of services', lambda: do(COMMON + STREAM), 'hello')
    step('recording of services', lambda: do(COMMON + RECORD))
    step('cluster of services', lambda: do(COMMON + 'store put place Lerwick; store get place'), 'Lerwick')
    step('upgrade', lambda: do(COMMON + UPGRADE % package), re.search('_(.*)_', package)[1])


def play_second_start(server, step):
    do = server.do
    step('data after a restart', lambda: do(COMMON + DATA), 'kept', 'Lerwick')
    step('stream after a restart', lambda: do(COMMON + STREAM), 'hello')
    step('death', lambda: do(COMMON + DEATH + DATA + STREAM), 'kept', 'Lerwick', 'hello')
    step('watchdog', lambda: do(COMMON + WATCHDOG + STREAM), 'hello')
    said = step('end of services', lambda: do(COMMON + END))
    assert said.split() == ['success'] * 3, said


def play_services(debian, old_package, step):
    """debian: has the packages in /packages, and systemd"""
    package = os.path.basename(glob.glob(f'{debian.root}/packages/fulmar_*.deb')[0])
    with tempfile.TemporaryDirectory(prefix='fulmar-server-') as folder:
        shutil.copy(old_package or older(f'{debian.root}/packages/{package}', folder), f'{debian.root}/packages/older.deb')
        debian.do('dpkg --install --force-downgrade --force-confnew /packages/older.deb')
        debian.install(*card.PACKAGES)
        with debian.files() as root:
            install_modules(card.MODULES, root)
            make_disk(root, f'{folder}/disk')
        with Server(f'{folder}/disk', card.ARGUMENTS, card.KERNEL_SETTINGS) as server:
            play_first_start(server, f'/packages/{package}', step)
            card.play_first_start(server, step)
            server.end('reboot')
        with Server(f'{folder}/disk', card.ARGUMENTS, card.KERNEL_SETTINGS) as server:
            card.play_second_start(server, step)
            play_second_start(server, step)
            server.end('poweroff')
