"""The host of the operator in the lab `alarms`. It has a network and a /dev/shm of its own, and a cable to the lab's host."""
import os
import subprocess

from harness import Process, run
from harness.network import Host, Loopback

LAB_ADDRESS = '10.77.0.1'


class Cable(Loopback):
    """All members listen at the lab's end of the cable."""

    def host(self):
        return Host(LAB_ADDRESS)


class OtherHost:
    """The lab has to be in a network namespace of its own."""
    network = Cable()

    def __init__(self):
        self._holder = Process(['unshare', '--net', '--mount', 'sh', '-c', 'mount -t tmpfs shm /dev/shm && echo up && exec cat'],
                               stdin=subprocess.PIPE)
        self._holder.await_line('up')
        plug = 'ip link set lo up && ip addr add {}/24 dev cable && ip link set cable up'
        subprocess.run(f'ip link add cable type veth peer name cable netns {self._holder.pid} && {plug.format(LAB_ADDRESS)}',
                       shell=True, check=True)
        done = self.run(['sh', '-c', plug.format('10.77.0.2')])
        assert done.returncode == 0, done.output()

    def run(self, args):
        return run(['nsenter', '--target', self._holder.pid, '--net', '--mount', f'--wd={os.getcwd()}', *args])

    def close(self):
        self._holder.kill()
