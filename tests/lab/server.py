"""A virtual machine with a disk and with systemd as its first process, as servers have it."""
import base64
import json
import os
import shutil
import subprocess

from vm import Machine

HERE = os.path.dirname(os.path.abspath(__file__))
SHELL = """[Unit]
Description=Scripts of tests/lab/server.py
After=basic.target

[Service]
ExecStart=/usr/local/bin/vm_shell
Environment=HOME=/root LANG=C.UTF-8

[Install]
WantedBy=multi-user.target
"""


def make_disk(root, image):
    """With the files of a Debian that has systemd."""
    shutil.copy(f'{HERE}/vm_shell', f'{root}/usr/local/bin')
    units = f'{root}/etc/systemd/system'
    with open(f'{units}/vm-shell.service', 'w', encoding='ascii') as unit:
        unit.write(SHELL)
    os.makedirs(f'{units}/multi-user.target.wants', exist_ok=True)
    os.symlink('../vm-shell.service', f'{units}/multi-user.target.wants/vm-shell.service')
    subprocess.run(['mke2fs', '-q', '-t', 'ext4', '-d', root, image, '6G'], check=True)


class Server:
    """One start of it. The disk keeps what was written, for the next one."""

    def __init__(self, image, devices=(), settings='', memory_mib=4096, cores=2):
        disk = ['-drive', f'file={image},format=raw,if=virtio,cache=unsafe']
        self.machine = Machine([], [*devices, *disk], settings=f'DISK=/dev/vda systemd.show_status=0 {settings}',
                               memory_mib=memory_mib, cores=cores)
        self.is_starting = True

    def _read(self):
        line = self.machine.program.readline()
        assert line, f'the virtual machine ended: {self.machine.process.stdout[-4000:]}'
        return json.loads(line)

    def do(self, script):
        """As root, once whatever starts by itself has started."""
        if self.is_starting:
            self.is_starting = False
            self._read()
            self.do('systemctl is-system-running --wait || systemctl --failed --plain')
        self.machine.answer(base64.b64encode(script.encode()).decode())
        answer = self._read()
        said = base64.b64decode(answer['said']).decode(errors='replace')
        assert answer['status'] == 0, f'{script[:300]}: status {answer["status"]}: {said[-3000:]}'
        return said

    def cut_power(self):
        """It loses what its kernel has not written to the disk, and starts again."""
        self.machine.ask('set-action', reboot='reset')
        self.machine.ask('system_reset')
        self.is_starting = True

    def end(self, verb):
        """By `systemctl VERB`."""
        self.machine.answer(base64.b64encode(f'systemctl {verb}'.encode()).decode())
        self.machine.process.wait(300)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.machine.close()
