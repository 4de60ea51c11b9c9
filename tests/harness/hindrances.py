"""Small file systems and dropped packets, for a test that runs under tests/system/isolated. Both need root."""
import contextlib
import os
import shutil
import subprocess
import tempfile
import unittest

from harness import IS_ROOT


def need_own_namespace(kind):
    if not IS_ROOT or os.readlink(f'/proc/self/ns/{kind}') == os.readlink(f'/proc/{os.getppid()}/ns/{kind}'):
        raise unittest.SkipTest('needs root, and namespaces of its own')


def small_disk(test):
    """Returns a folder with a gigabyte of room."""
    need_own_namespace('mnt')
    folder = tempfile.mkdtemp(dir=test.scratch)
    subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=1g', 'tmpfs', folder], check=True)
    test.addCleanup(subprocess.run, ['umount', '--lazy', folder], check=True)
    return folder


def freezable_disk(test):
    """Returns a folder on a file system that `fsfreeze` can stop."""
    need_own_namespace('mnt')
    folder, image = tempfile.mkdtemp(dir=test.scratch), os.path.join(test.scratch, 'disk')
    made = subprocess.run(f'truncate -s 400m {image} && mkfs.ext4 -q {image} && mount -o loop {image} {folder}', shell=True,
                          capture_output=True, check=False)
    if made.returncode != 0:
        raise unittest.SkipTest('needs mkfs.ext4 and a loop device')
    test.addCleanup(subprocess.run, ['umount', '--lazy', folder], check=True)
    return folder


def leave_room(disk, megabytes):
    size = shutil.disk_usage(disk).used + (megabytes << 20)
    subprocess.run(['mount', '-o', f'remount,size={size}', disk], check=True)


@contextlib.contextmanager
def dropping(match):
    """Drops the arriving packets that this expression of nftables matches."""
    need_own_namespace('net')
    subprocess.run(['nft', f'table ip lossy {{ chain arriving {{ type filter hook input priority 0; {match} drop; }}; }}'],
                   check=True)
    try:
        yield
    finally:
        subprocess.run(['nft', 'delete table ip lossy'], check=True)
