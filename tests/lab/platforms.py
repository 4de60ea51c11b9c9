#!/usr/bin/env python3
"""The tarball on stand-ins for users' machines and networks. scripts/lab gives this process mounts of its own."""
import contextlib
import glob
import os
import pathlib
import shutil
import sys
import tempfile

import lab
from debian import CACHE, ENVIRONMENT, ROOT, Debian, command
from platforms_networks import play_networks

PARTS = ('el9', 'debian', 'card', 'networks')
# The guide's two examples. A user's machine has no variable but the path.
BUILD = 'fulmar new feed --stream; fulmar new bank; make -j2 -C feed; make -j2 -C bank'
STREAM = """
feed/subscriber --fulmar-port %s >/tmp/quotes &
feed/publisher --fulmar-port %s aeron:udp?endpoint=10.77.0.2:40123
until [ -s /tmp/quotes ]; do sleep 0.1; done
"""
FIRST_ANSWER = """
cp -r bank /tmp; cd /tmp/bank
fulmar dev -- ./bank &
until fulmar send "alice 100"; do kill -0 $!; sleep 0.2; done
./teller "alice 1"
"""
MEMBER = """
fulmar_*/install; fulmar_*/install
PATH=/usr/local/bin:/usr/bin:/bin; cd /tmp
fulmar init prod 127.0.0.1
cp -r prod/host0/etc/* /etc/fulmar
$(sed -n 's/%p/fulmar-node/; s/%i/prod/; s/^ExecStart=//p' /usr/lib/systemd/system/fulmar-node@.service) &
fulmar cluster found --cluster prod
fulmar status --cluster prod --wait
"""
# By name: a script, and what it must print.
STEPS = {
    'selftest': ('fulmar_*/selftest', 'PASS'),
    'memif': (STREAM % ('memif:server:/tmp/link', 'memif:client:/tmp/link'), ''),
    'af_xdp': (STREAM % ('af_xdp:right,ip=10.77.0.2/24', 'af_xdp:left,ip=10.77.0.1/24'), ''),
    'first answer': (FIRST_ANSWER, 'alice has 101'),
    'member': (MEMBER, 'links are sealed'),
}
ENTER = """
root=$1; shift
ip link set lo up; ip link add left up type veth peer name right; ip link set right up
mkdir -p "$root$PWD"; mount --bind . "$root$PWD"
mount -t proc proc "$root/proc"; mount -t sysfs sys "$root/sys"; mount -t bpf bpf "$root/sys/fs/bpf"
mount --rbind /dev "$root/dev"; mount -t tmpfs shm "$root/dev/shm"; mount -t tmpfs tmp "$root/tmp"
timeout 180 chroot "$root" "$@"
"""


@contextlib.contextmanager
def el9():
    """A root with RHEL 9's C library and GCC 11's runtimes. It has neither OpenSSL nor rdma-core."""
    parts = f'{CACHE}/el9'
    if not os.path.exists(f'{parts}/bin/bash-static'):
        command('micromamba', 'create', '-y', '-p', parts, '-c', 'conda-forge', 'sysroot_linux-64=2.34', 'libstdcxx-ng=11.4')
        command('sh', '-ec', 'cd "$0"; apt-get download bash-static; dpkg -x bash-static*.deb .', parts)
    with tempfile.TemporaryDirectory(prefix='fulmar-el9-') as root:
        command('sh', '-ec', """cd "$1"; chmod 755 .; mkdir -p bin usr/bin usr/lib64 etc proc sys dev tmp run var/run
            ln -s usr/lib64 lib64; cp "$0"/*/sysroot/lib64/*.so* "$0"/lib/libstdc++.so.6 "$0"/lib/libgcc_s.so.1 lib64
            cp /bin/busybox "$0"/*/sysroot/usr/bin/getent bin; cp "$0"/bin/bash-static bin/bash
            chroot . /bin/busybox --install -s /bin; ln -s /bin/env usr/bin
            printf 'root:x:0:0::/:\\nfulmar:x:900:900::/:\\n' >etc/passwd; echo 127.0.0.1 localhost >etc/hosts""", parts, root)
        yield root


def play_root(run, root, top):
    for name, (script, wanted) in STEPS.items():
        run.say(name)
        said = command('unshare', '--net', '--mount', '--pid', '--fork', '--kill-child', 'sh', '-ec', ENTER, 'sh', root,
                       *ENVIRONMENT, 'HOME=/tmp', 'bash', '-ec', f'cd "{top.parent}"; PATH="{top}/bin:$PATH"\n{script}')
        assert wanted in said, f'{name}: {said}'
        if not glob.glob(f'{root}/usr/lib*/**/libssl.so.3', recursive=True):  # Users' own programs need the machine's.
            shutil.copytree(top / 'lib/openssl', f'{root}/usr/lib64', dirs_exist_ok=True)
    return list(STEPS)


def play_part(run, part, top):
    run.say(f'== {part}')
    if part == 'networks':
        return play_networks(run, top / 'bin', top.parent / 'bank/bank')
    if part == 'card':
        with tempfile.TemporaryDirectory(dir=CACHE) as plain:  # The kernel's arguments cannot have a space.
            os.symlink(top / 'bin/fulmar-perf', f'{plain}/perf')
            command('env', '-C', ROOT, f'FULMAR_PERF={plain}/perf', sys.executable, 'tests/lab/pci.py', '--only', 'inline')
        return ['inline']
    if part == 'debian':
        with contextlib.closing(Debian(run, 'trixie', 'dpdk, librte-meta-net, librte-meta-mempool')) as debian:
            return play_root(run, debian.root, top)
    with el9() as root:
        return play_root(run, root, top)


def play(run):
    os.makedirs(CACHE, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix='with spaces ', dir=CACHE) as folder:
        if not run.options.tarball:
            run.say('making the tarball')
            command(f'{ROOT}/scripts/package', '--no-debian', '--out', f'{folder}/packages')
        command('tar', '-xf', run.options.tarball or glob.glob(f'{folder}/packages/*.tar.gz')[0], '-C', folder)
        top = next(pathlib.Path(folder).glob('fulmar_*'))
        with contextlib.chdir(folder):
            run.say('building the examples')
            command('env', '-i', f'PATH={top}/bin:/usr/local/bin:/usr/bin', 'PKG_CONFIG_LIBDIR=/nowhere', 'sh', '-ec', BUILD)
            return {'test': 'platforms', 'pass': True, **{part: play_part(run, part, top) for part in run.options.only}}


if __name__ == '__main__':
    arguments = lab.parser(__doc__, has_secure=False)
    arguments.add_argument('--only', nargs='+', choices=PARTS, default=PARTS)
    arguments.add_argument('--tarball', metavar='FILE', help='take this one instead of making one')
    arguments.parse_args()
    if os.geteuid() != 0 or not all(map(shutil.which, ('debootstrap', 'micromamba'))):
        print('scripts/lab: platforms skipped; it needs root, debootstrap and micromamba')
        sys.exit(77)
    lab.main(arguments, play)
