"""A virtual machine for labs that need what this machine does not have, such as devices. It needs no KVM, and runs Debian's
kernel. Its programs are those of this machine, whose files it reads, unless it has a disk."""
import fcntl
import glob
import json
import os
import shutil
import socket
import subprocess
import tempfile

from harness import Process, limit

HERE = os.path.dirname(os.path.abspath(__file__))
# What it takes to see the files of the machine around it, or those of a disk.
FIRST_MODULES = ('virtio_pci', '9pnet_virtio', '9p', 'overlay', 'virtio_blk', 'ext4', 'crc32c_generic')
PACKAGE = 'linux-image-amd64'


def _run(*command, cwd=None, **more):
    done = subprocess.run(command, cwd=cwd, capture_output=True, check=False, **more)
    assert done.returncode == 0, f'{" ".join(command)}: {done.stderr.decode(errors="replace").strip()[-2000:]}'
    return done.stdout


def _kernel():
    """Folder of Debian's kernel package, unpacked. It is fetched once, into the user's cache, and never installed."""
    cache = os.path.join(os.environ.get('XDG_CACHE_HOME') or os.path.expanduser('~/.cache'), 'fulmar')
    os.makedirs(cache, exist_ok=True)
    tree = os.path.join(cache, 'kernel')
    with open(f'{tree}.lock', 'w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # while another run unpacks it
        if not os.path.exists(tree):
            words = _run('apt-cache', 'depends', '--important', PACKAGE).decode().split()
            package = next((word for word in words if word.startswith('linux-image-') and word != PACKAGE), None)
            assert package, f'apt knows no package {PACKAGE}, which this lab takes its kernel from: apt-get update'
            with tempfile.TemporaryDirectory(dir=cache) as scratch:
                _run('apt-get', 'download', package, cwd=scratch)
                _run('dpkg-deb', '-x', *glob.glob(f'{scratch}/*.deb'), f'{scratch}/kernel')
                release = os.listdir(f'{scratch}/kernel/lib/modules')[0]
                _run('/usr/sbin/depmod', '-b', f'{scratch}/kernel', release)
                os.rename(f'{scratch}/kernel', tree)
    return tree


def _copy_modules(modules, names, target):
    """With those that they need."""
    with open(f'{modules}/modules.dep') as lines:
        needs = {os.path.basename(file)[:-len('.ko')]: [file, *others.split()]
                 for file, others in (line.split(':') for line in lines)}
    for file in {file for name in names for file in needs[name]}:
        os.makedirs(os.path.dirname(f'{target}/{file}'), exist_ok=True)
        shutil.copy(f'{modules}/{file}', f'{target}/{file}')


def install_modules(names, root):
    """Gives the system in the folder `root` these modules of the machine's kernel."""
    modules = glob.glob(f'{_kernel()}/lib/modules/*')[0]
    release = os.path.basename(modules)
    _copy_modules(modules, names, f'{root}/lib/modules/{release}')
    for file in ('modules.order', 'modules.builtin', 'modules.builtin.modinfo'):
        shutil.copy(f'{modules}/{file}', f'{root}/lib/modules/{release}')
    _run('/usr/sbin/depmod', '-b', root, release)


def _first_files(modules, target):
    """An archive with busybox, the first process and the modules that it needs."""
    with tempfile.TemporaryDirectory() as root:
        inside = root + '/lib/modules/' + os.path.basename(modules)
        for folder in ('bin', 'dev', 'proc', 'sys', 'below', 'above', 'files', inside):
            os.makedirs(os.path.join(root, folder))
        shutil.copy(shutil.which('busybox'), f'{root}/bin/busybox')
        shutil.copy(f'{HERE}/vm_init', f'{root}/init')
        os.chmod(f'{root}/init', 0o755)
        shutil.copy(f'{modules}/modules.dep', inside)
        _copy_modules(modules, FIRST_MODULES, inside)
        names = '\n'.join(os.path.relpath(os.path.join(folder, name), root)
                          for folder, folders, files in os.walk(root) for name in folders + files)
        with open(target, 'wb') as archive:
            archive.write(_run('busybox', 'cpio', '-o', '-H', 'newc', cwd=root, input=names.encode()))


class Machine:
    """Runs `program` as root and ends with it. The program has a line to us, its second serial port, on which both sides
    write JSON. `prefix` is a command that runs QEMU; `settings` are the kernel's, and with DISK=/dev/vda among them the first
    process is that of the disk, which starts `program` itself."""

    def __init__(self, program, devices, prefix=(), settings='', memory_mib=2048, cores=3):
        kernel = _kernel()
        modules = glob.glob(f'{kernel}/lib/modules/*')[0]
        self.scratch = tempfile.mkdtemp(prefix='fulmar-vm-')
        _first_files(modules, f'{self.scratch}/first')
        listeners = {}
        for name in ('program', 'control'):
            listeners[name] = socket.socket(socket.AF_UNIX)
            listeners[name].bind(f'{self.scratch}/{name}')
            listeners[name].listen()
            listeners[name].settimeout(limit(60))
        # Instructions for long copies take this processor longer than loops do.
        command = [*prefix, 'qemu-system-x86_64', '-accel', 'tcg,thread=multi', '-cpu', 'max,-erms,-fsrm',
                   '-machine', 'q35', '-nodefaults', '-display', 'none', '-no-reboot', '-smp', str(cores), '-m', str(memory_mib),
                   '-kernel', glob.glob(f'{kernel}/boot/vmlinuz-*')[0], '-initrd', f'{self.scratch}/first',
                   '-append', f'console=ttyS0 quiet panic=-1 no_timer_check {settings} MODULES={modules} -- {" ".join(program)}',
                   '-virtfs', 'local,path=/,mount_tag=files,security_model=none,readonly=on,multidevs=remap',
                   '-serial', 'stdio', '-serial', f'unix:{self.scratch}/program', '-qmp', f'unix:{self.scratch}/control']
        self.process = Process([*command, *devices])
        try:
            self.program, self.control = (self._accept(listeners[name]) for name in ('program', 'control'))
            self.ask('qmp_capabilities')
        except BaseException:  # also who interrupts us
            self.close()
            raise

    def _accept(self, listener):
        with listener:
            try:
                connection = listener.accept()[0]
            except TimeoutError:
                raise AssertionError(f'the virtual machine did not start: {self.process.output()}') from None
        connection.settimeout(limit(900))
        return connection.makefile('rw')

    def ask(self, command, **arguments):
        """Of QEMU."""
        self.control.write(json.dumps({'execute': command, 'arguments': arguments}) + '\n')
        self.control.flush()
        for line in self.control:
            answer = json.loads(line)
            if 'return' in answer or 'error' in answer:
                assert 'return' in answer, f'{command} {arguments}: {answer}'
                return
        raise AssertionError(f'the virtual machine ended: {self.process.output()}')

    def answer(self, value):
        self.program.write(json.dumps(value) + '\n')
        self.program.flush()

    def said(self):
        """What the program writes to us, until it ends."""
        for line in self.program:
            yield json.loads(line)

    def close(self):
        self.process.kill()
        shutil.rmtree(self.scratch, ignore_errors=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()
