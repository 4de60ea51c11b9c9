"""Emulated hosts for a site: each has systemd, the package, the bank's programs, and an sshd that admits the others' root."""
import contextlib
import json
import tempfile

import install_card as card
from server import Server, make_disk
from vm import install_modules

HOSTS_NEED = 'systemd-sysv, udev, kmod, iproute2, openssh-client, openssh-server'
# Emulated processors would hold elections all the time, and take long to fill large buffers. A member reads these from its
# environment.
PATIENCE = ' '.join(f'systemd.setenv=FULMAR_NODE_{setting}' for setting in (
    'ELECTION_TIMEOUT=10s', 'HEARTBEAT_INTERVAL=500ms', 'SESSION_TIMEOUT=60s', 'LOG_TERM_LENGTH=1m', 'SEGMENT_LENGTH=1m'))
# An emulated host stands still while this machine is busy, and its watchdogs would then end the services.
KERNEL_SETTINGS = f'mitigations=off net.ifnames=0 systemd.service_watchdogs=no {PATIENCE}'
# Each host makes its own machine-id at its first start. The default key exchange takes an emulated processor seconds.
PREPARE = r'''
ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
echo "10.0.0.* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/root/.ssh/known_hosts
echo 'KexAlgorithms ecdh-sha2-nistp256' >/root/.ssh/config
cat >/etc/systemd/system/addresses.service <<'END'
[Unit]
Before=network-online.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=modprobe virtio_net
ExecStart=sh -ec 'for each in $$(echo $$ADDRESSES | tr , " "); do ip address add $$each/24 dev eth0; done'
ExecStart=ip link set eth0 up
[Install]
WantedBy=multi-user.target
END
systemctl enable addresses
systemctl mask timers.target getty.target e2scrub_reap.service
: >/etc/machine-id
install /root/bank/teller /usr/local/bin
rm -r /packages /var/lib/apt/lists
'''
# What every script begins with.
COMMON = '''
cd /root/bank
pid_of() { systemctl show --property MainPID --value "$1"; }
fails() { if "$@"; then echo "this should have failed: $*"; exit 1; fi; }
settled() { fulmar status --cluster prod --wait --live "bank=$1" --timeout 300; }
send() { fulmar send --cluster prod --timeout 120 "$1"; }
'''


@contextlib.contextmanager
def hosts_disk(debian):
    """debian: has the package fulmar, HOSTS_NEED, and the programs in /root/bank"""
    debian.do(PREPARE)
    with tempfile.TemporaryDirectory(prefix='fulmar-site-') as folder:
        with debian.files() as root:
            install_modules(['virtio_net', *card.MODULES], root)
            make_disk(root, f'{folder}/disk')
        yield f'{folder}/disk'


class Host(Server):
    """Its first card has the addresses. What it writes goes to a file of its own, so all hosts can have the same disk."""

    def __init__(self, disk, addresses, devices, settings='', cores=1):
        own = f'systemd.setenv=ADDRESSES={",".join(addresses)} {settings}'
        super().__init__(disk, ['-snapshot', *devices], f'{KERNEL_SETTINGS} {own}', 3072, cores)

    def run(self, script):
        return self.do(COMMON + script)

    def check_plan(self, restarts_due=0):
        """Fails unless a deploy from this host changes nothing."""
        result = json.loads(self.run('prod/deploy --json').splitlines()[-1])
        assert not result['changed'] and len(result['restarts_due']) == restarts_due, result


@contextlib.contextmanager
def journals_on_failure(hosts):
    try:
        yield
    except AssertionError as error:
        journals = [host.do('journalctl --quiet --output cat --lines 12 --unit "fulmar*"') for host in hosts]
        raise AssertionError('\n'.join([str(error)[-1800:], *(text[-2100 // len(hosts):] for text in journals)])) from error
