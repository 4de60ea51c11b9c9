"""A network and a mount namespace in which a test says what names of hosts mean. A script with such tests ends with
main_alone()."""
import os
import socket
import subprocess
import sys

from harness import IS_ROOT, SystemTest, main

PRIVATE = 'FULMAR_NAMES_ARE_PRIVATE'


def write(path, text):
    """In place, since the file is mounted elsewhere, too."""
    with open(path, 'w', encoding='ascii') as file:
        file.write(text)


class NamesTest(SystemTest):
    def setUp(self):
        super().setUp()
        if PRIVATE not in os.environ:
            self.skipTest('needs root, and unshare')
        self.hosts = self.mounted('/etc/hosts', '')
        self.mounted('/etc/nsswitch.conf', 'hosts: files dns\n')
        self.mounted('/etc/resolv.conf', 'nameserver 127.0.0.1\noptions timeout:30 attempts:5\n')
        self.call_peer('127.0.0.2')

    def mounted(self, path, text):
        own = os.path.join(self.scratch, os.path.basename(path))
        write(own, text)
        subprocess.run(['mount', '--bind', own, path], check=True)
        self.addCleanup(subprocess.run, ['umount', path], check=True)
        return own

    def call_peer(self, address):
        write(self.hosts, f'127.0.0.1 localhost\n{address} peer.test\n')

    def silent_name_server(self):
        server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.addCleanup(server.close)
        server.bind(('127.0.0.1', 53))
        server.settimeout(20)
        return server


def main_alone():
    if IS_ROOT and PRIVATE not in os.environ:
        os.environ[PRIVATE] = '1'
        os.execvp('unshare', ['unshare', '-nm', '--propagation', 'private', 'sh', '-c', 'ip link set lo up && exec "$@"',
                              'sh', sys.executable, *sys.argv])
    main()
