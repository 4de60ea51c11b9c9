"""The deployment of `fulmar init` on three servers with systemd. No file of it is edited.

Each installation takes over a minute on emulated processors. So tests/readme/guide.py has the longer procedures."""
import contextlib
import tempfile

from server import Server, make_disk
from vm import install_modules

ADDRESSES = ['10.0.0.10', '10.0.0.11', '10.0.0.12']
# Emulated processors would hold elections all the time, and take long to fill large buffers. A member reads these from its
# environment.
KERNEL_SETTINGS = ' '.join(f'systemd.setenv=FULMAR_NODE_{setting}' for setting in (
    'ELECTION_TIMEOUT=10s', 'HEARTBEAT_INTERVAL=500ms', 'SESSION_TIMEOUT=60s', 'LOG_TERM_LENGTH=1m', 'SEGMENT_LENGTH=1m'))
PACKAGES = ('g++', 'make', 'pkg-config', 'kmod', 'iproute2', 'openssh-client', 'openssh-server')
PREPARE = r'''
cd /root
fulmar new bank
cd bank
make CXXFLAGS=
ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
echo "10.0.0.* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/root/.ssh/known_hosts
'''
JOIN = 'modprobe virtio_net; ip address add %s/24 dev eth0; ip link set eth0 up'
# The first server is also the operator's machine, and the gateway's. The last one has the backup.
OPERATOR = '''
cd /root/bank
export FULMAR_CLUSTER=$PWD/prod
settled() { timeout 300 sh -c 'until fulmar sequencer status --timeout 60 | grep "3 live"; do sleep 1; done'; }
send() { fulmar send --timeout 120 "$1"; }
'''
STEPS = (
    ('site', f'''
fulmar init prod {" ".join(ADDRESSES)} --application ./bank --gateway teller
prod/deploy
settled
send "alice 100"
''', 'alice has 100'),
    ('gateway and backup of a site', '''
prod/deploy teller 10.0.0.10
prod/deploy backup 10.0.0.12
install teller /usr/local/bin
runuser -u fulmar -- /usr/local/bin/teller --cluster /etc/fulmar/prod/teller.toml "alice 1"
''', 'alice has 101'),
    ("a host's folder on another host", '''
if prod/host1/install; then exit 1; fi
''', 'is of another host or cluster'),
    ('reload on a site', '''
member=$(systemctl show --property MainPID fulmar-node@prod)
systemctl reload fulmar-node@prod
until journalctl --unit fulmar-node@prod | grep "reloaded clients"; do sleep 1; done
test "$member" = "$(systemctl show --property MainPID fulmar-node@prod)"
''', 'reloaded clients'),
    ('halt on a site', '''
replica=$(systemctl show --property MainPID fulmar-replica@prod.bank.v1)
fulmar sequencer halt bank --timeout 120
fulmar cluster shutdown 1 --timeout 120
until [ "$(ssh 10.0.0.11 systemctl is-active fulmar-node@prod)" = inactive ]; do sleep 1; done
test "$replica" = "$(systemctl show --property MainPID fulmar-replica@prod.bank.v1)"
fulmar sequencer status --timeout 120
systemctl is-enabled fulmar-node@prod fulmar-replica@prod.bank.v1 fulmard@prod.teller
''', 'gone, halted'))


def cable(number, folder):
    """The first machine has a hub, and the others reach it through sockets in `folder`."""
    card = ['-device', f'virtio-net-pci,netdev=own,mac=52:54:00:00:00:1{number},romfile=']
    if number > 0:
        return ['-netdev', f'stream,id=own,addr.type=unix,addr.path={folder}/cable{number}', *card]
    words = ['-netdev', 'hubport,id=own,hubid=0', *card]
    for other in range(1, len(ADDRESSES)):
        words += ['-netdev', f'stream,id=to{other},server=on,addr.type=unix,addr.path={folder}/cable{other}',
                  '-netdev', f'hubport,id=port{other},hubid=0,netdev=to{other}']
    return words


def play_site(debian, step):
    """debian: has the packages fulmar and libfulmar-dev, and systemd"""
    debian.install(*PACKAGES)
    step('programs of a site', lambda: debian.do(PREPARE))
    with tempfile.TemporaryDirectory(prefix='fulmar-site-') as folder, contextlib.ExitStack() as stack:
        with debian.files() as root:
            install_modules(['virtio_net'], root)
            make_disk(root, f'{folder}/disk')
        servers = []
        for number, address in enumerate(ADDRESSES):
            # With -snapshot each machine's writes go to a file of its own.
            servers.append(stack.enter_context(Server(
                f'{folder}/disk', ['-snapshot', *cable(number, folder)], f'net.ifnames=0 {KERNEL_SETTINGS}', 2048)))
            servers[-1].do(JOIN % address)
        for name, script, *expected in STEPS:
            try:
                step(name, lambda script=script: servers[0].do(OPERATOR + script), *expected)
            except AssertionError as error:
                journals = [server.do('journalctl --quiet --output cat --lines 8 --unit "fulmar*"') for server in servers]
                raise AssertionError(f'{str(error)[-1800:]}\n' + '\n'.join(text[-700:] for text in journals)) from error
