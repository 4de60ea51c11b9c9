"""Systems of Debian in folders, made by debootstrap and kept in ~/.cache/fulmar: clean ones to install packages in, and those
that packages are built in. Whoever uses this has mounts of his own, which end with him."""
import contextlib
import fcntl
import glob
import hashlib
import os
import re
import shlex
import shutil
import subprocess
import tempfile

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
CACHE = os.environ.get('FULMAR_DEBIAN_ROOT') or os.path.expanduser('~/.cache/fulmar')
ENVIRONMENT = ['env', '-i', 'PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', 'LANG=C.UTF-8', 'DEBIAN_FRONTEND=noninteractive']


def command(*words):
    # Not a pipe, which what a failed script leaves running would hold open.
    with tempfile.TemporaryFile('w+', errors='replace') as output:
        done = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT, check=False)
        output.seek(0)
        text = output.read()
    assert done.returncode == 0, f'{" ".join(words)[:300]}: status {done.returncode}: {text[-3000:]}'
    return text


def own_release():
    with open('/etc/os-release', encoding='utf-8') as file:
        return re.search('^VERSION_CODENAME=(.*)$', file.read(), re.M)[1]


def made(run, release, path):
    """A folder with that release, from this machine's own mirror."""
    if not os.path.exists(f'{path}/.complete'):
        run.say(f'making a Debian {release} in {path}')
        targets = command('apt-get', 'indextargets', '--format', '$(REPO_URI) $(CODENAME)', 'Created-By: Packages')
        mirror = next(line.split()[0] for line in targets.splitlines() if line.endswith(f' {own_release()}'))
        shutil.rmtree(path, ignore_errors=True)
        command('debootstrap', '--variant=minbase', release, path, mirror)
        open(f'{path}/.complete', 'w').close()
    return path


def lend_tools(root):
    command(f'{ROOT}/scripts/checks/lend_tools.sh', root)


def packages(run, release):
    """A folder with those of this checkout. Each release has libraries of its own, so another one builds them itself, from what
    is committed, where scripts/checks/debian.sh builds, too."""
    if release == own_release():
        run.say('making packages')
        command(f'{ROOT}/scripts/package', '--out', f'{CACHE}/built-{release}')
        return newest(f'{CACHE}/built-{release}')
    root = made(run, release, f'{CACHE}/{release}')
    run.say(f'making packages in {root}, which takes long the first time')
    if os.path.exists(f'{root}/fulmar/.git'):
        command('git', '-C', f'{root}/fulmar', 'fetch', '-q', ROOT, 'HEAD')
        command('git', '-C', f'{root}/fulmar', 'reset', '-q', '--hard', 'FETCH_HEAD')
    else:
        command('git', 'clone', '-q', ROOT, f'{root}/fulmar')
    for name in ('proc', 'sys', 'dev'):
        command('mount', '--rbind', f'/{name}', f'{root}/{name}')
    try:
        lend_tools(root)
        command('chroot', root, *ENVIRONMENT, 'HOME=/root', '/fulmar/scripts/setup')  # A new system has no Python.
        command('chroot', root, *ENVIRONMENT, 'HOME=/root', '/fulmar/scripts/package', '--out', '/fulmar/packages')
    finally:
        for name in ('proc', 'sys', 'dev'):
            subprocess.run(['umount', '--recursive', '--lazy', f'{root}/{name}'], check=False)
    return newest(f'{root}/fulmar/packages')


def newest(folder):
    """Without those of earlier builds."""
    latest = max(glob.glob(f'{folder}/fulmar_*.deb'), key=os.path.getmtime)
    version = os.path.basename(latest).split('_')[1]
    for file in glob.glob(f'{folder}/*.deb') + glob.glob(f'{folder}/*.tar.gz'):
        if f'_{version}_' not in file:
            os.unlink(file)
    for file in sorted(glob.glob(f'{folder}/*.whl'), key=os.path.getmtime)[:-1]:
        os.unlink(file)
    return folder


def layer(run, release, needs):
    """A folder with what these dependencies add to a clean system."""
    path = f'{CACHE}/layer-{release}-{hashlib.sha256(needs.encode()).hexdigest()[:12]}'
    if not os.path.exists(f'{path}/.complete'):
        run.say(f'installing packages in {path}')
        shutil.rmtree(path, ignore_errors=True)
        with contextlib.closing(Debian(run, release)) as debian:
            debian.apt('update')
            debian.apt('satisfy', '--no-install-recommends', shlex.quote(needs))
            command('cp', '--archive', f'{debian.top}/new', path)
        open(f'{path}/.complete', 'w').close()
    return path


class Debian:
    """A system that forgets what is done to it. It begins with the packages that satisfy `needs`, a line such as Depends has."""

    def __init__(self, run, release, needs=''):
        base = made(run, release, f'{CACHE}/clean-{release}')
        if needs:
            base = f'{layer(run, release, needs)}:{base}'
        self.top = tempfile.mkdtemp(prefix='fulmar-install-')
        self.root = f'{self.top}/root'
        for name in ('root', 'new', 'work'):
            os.mkdir(f'{self.top}/{name}')
        self.archives = f'{CACHE}/packages-{release}'
        os.makedirs(self.archives, exist_ok=True)
        layers = f'lowerdir={base},upperdir={self.top}/new,workdir={self.top}/work'
        mounts = [['-t', 'overlay', 'overlay', '-o', layers, ''], ['-t', 'proc', 'proc', '/proc'], ['--bind', '/sys', '/sys'],
                  ['-t', 'tmpfs', 'tmpfs', '/dev'], ['--bind', self.archives, '/var/cache/apt/archives']]
        for *words, place in mounts:
            command('mount', *words, self.root + place)
        for device in ('null', 'zero', 'urandom', 'random', 'full'):
            open(f'{self.root}/dev/{device}', 'w').close()
            command('mount', '--bind', f'/dev/{device}', f'{self.root}/dev/{device}')
        os.mkdir(f'{self.root}/dev/shm', 0o1777)
        os.chmod(f'{self.root}/dev/shm', 0o1777)
        os.symlink('/proc/self/fd', f'{self.root}/dev/fd')
        # Of Debian's installer.
        with open(f'{self.root}/etc/hosts', 'w', encoding='ascii') as hosts:
            hosts.write('127.0.0.1 localhost\n')

    def do(self, script, user='root', network=None):
        """Only root, who installs, sees the machine's network. Others get a new one, or that of this namespace's file."""
        alone = [] if user == 'root' else ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh']
        if network:
            alone = ['nsenter', f'--net={network}']
        inside = ['chroot', f'--userspec={user}:{user}', self.root, *ENVIRONMENT, 'HOME=/tmp']
        return command(*alone, *inside, 'timeout', '3600', 'sh', '-ec', script)

    def apt(self, *words):
        """One at a time: all systems of a release share what was fetched."""
        with open(f'{self.archives}.lock', 'w') as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            return self.do('apt-get -qq ' + ' '.join(words))

    def install(self, *names):
        return self.apt('install', '--no-install-recommends', *names)

    @contextlib.contextmanager
    def files(self):
        """The system's own, in a folder without what is mounted among them."""
        folder = f'{self.top}/files'
        os.makedirs(folder, exist_ok=True)
        command('mount', '--bind', self.root, folder)
        try:
            yield folder
        finally:
            command('umount', folder)

    def close(self):
        subprocess.run(['umount', '--recursive', self.root], check=False)
        shutil.rmtree(self.top, ignore_errors=True)
