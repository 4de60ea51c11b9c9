"""Python and Java in two clean Debians that have no C compiler. One has the packages. The other has only the wheel and the jar,
and runs the guide's programs against a member in the first."""
import contextlib
import pathlib
import re
import shutil

from debian import ROOT, command

USER = 'daemon'
LACKS = 'for name in %s; do ! command -v $name || exit 1; done'
NO_COMPILER = LACKS % 'cc c++ gcc clang as ld'
NO_DRIVER = LACKS % 'fulmar fulmard' + '; test -z "$(find /usr -name "librte_*" -o -name "libhwloc*" -o -name "libpugixml*")"'
# It holds a lock until it has ended, since it outlives the shell that could wait for it.
START = '''
exec 9>lock; flock 9; : >said
%s >said 2>&1 &
echo $! >pid
timeout 120 sh -c 'until grep -q "%s" said; do sleep 0.1; done' || { cat said; exit 1; }
'''
STOP = 'kill "$(cat pid)"; flock --timeout 60 lock true'


class Folder:
    """A user's folder in one of the systems."""

    def __init__(self, debian, network, name):
        self.debian, self.network, self.name = debian, network, name
        self.path = pathlib.Path(debian.root, 'tmp', name)
        debian.do(f'mkdir -p /tmp/{name}', USER)

    def do(self, script):
        return self.debian.do(f'cd /tmp/{self.name}\n{script}', USER, self.network)

    @contextlib.contextmanager
    def running(self, program, until):
        self.do(START % (program, until))
        try:
            yield
        finally:
            self.do(STOP)


@contextlib.contextmanager
def loopback(debian):
    """A network namespace for both systems."""
    file = pathlib.Path(debian.top, 'network')
    file.touch()
    command('unshare', f'--net={file}', 'ip', 'link', 'set', 'lo', 'up')
    try:
        yield file
    finally:
        command('umount', str(file))


def try_project(debian, network, step, language, build, program):
    Folder(debian, network, language).do(f'fulmar new bank --language {language}')
    project = Folder(debian, network, f'{language}/bank')
    project.do(build)
    with project.running(f'fulmar dev -- {program}', '^ready'):
        step(f'first answer in {language}', lambda: project.do('fulmar send "alice 100"'), 'alice has 100')


def try_guide(cluster, own, step, language, name_pattern, replica, gateway):
    page = pathlib.Path(ROOT, f'apps/manual/guide/{language}.md').read_text(encoding='utf-8')
    for program in re.findall(f'^```{language}\n(.*?)^```$', page, re.M | re.S):
        name = re.search(name_pattern, program)[1] + ('.py' if language == 'python' else '.java')
        (own.path / name).write_text(program, encoding='utf-8')
    with cluster.running('fulmar dev', '^ready'):
        settings = (cluster.path / '.fulmar/cluster.toml').read_text(encoding='utf-8')
        (own.path / 'cluster.toml').write_text(re.sub('driver-dir.*', '', settings), encoding='utf-8')
        shutil.chown(shutil.copy(cluster.path / '.fulmar/login', own.path), own.path.stat().st_uid)
        with own.running(f'FULMAR_CLUSTER=cluster.toml {replica}', 'live'):
            step(f"the guide's {language}", lambda: own.do(f'FULMAR_CLUSTER=cluster.toml {gateway}'),
                 re.search('^```text\n(.*?)^```$', page, re.M | re.S)[1])
            step(f'a snapshot in {language}', lambda: cluster.do('fulmar sequencer snapshot --timeout 100'))


def play_languages(packaged, bare, step):
    """Both systems have what scripts/package made in /packages."""
    packaged.apt('update')
    packaged.install('./packages/fulmar_*.deb', './packages/python3-fulmar_*.deb')
    step('no compiler and no pip', lambda: packaged.do(NO_COMPILER + '; ' + LACKS % 'pip pip3'))
    with loopback(packaged) as network:
        try_project(packaged, network, step, 'python', 'true', 'python3 bank.py')
        packaged.install('default-jdk-headless', './packages/libfulmar-java_*.deb')
        try_project(packaged, network, step, 'java', 'sh build.sh', 'java -jar bank.jar')

        bare.apt('update')
        bare.install('python3-venv', 'default-jdk-headless')
        step('neither DPDK nor fulmard', lambda: bare.do(f'{NO_COMPILER}; {NO_DRIVER}'))
        python, java = Folder(bare, network, 'python'), Folder(bare, network, 'java')
        step('the wheel', lambda: python.do('python3 -m venv venv; venv/bin/pip install --no-index /packages/*.whl'))
        try_guide(Folder(packaged, network, 'for-python'), python, step, 'python', r'# (\w+)\.py',
                  'venv/bin/python bank.py', 'venv/bin/python teller.py')
        try_guide(Folder(packaged, network, 'for-java'), java, step, 'java', r'public class (\w+)',
                  'java -cp /packages/fulmar.jar Total.java', 'java -cp /packages/fulmar.jar Adder.java')

    packaged.install('./packages/libfulmar-c1_*.deb')
    step('the C library', lambda: packaged.do('python3 -c \'import ctypes; ctypes.CDLL("libfulmar_c.so.1").fulmar_version\''))
    packaged.do('python3 -c "import fulmar"; ls -L /usr/share/maven-repo/fulmar/fulmar/*/*.jar')
    packaged.apt('purge', 'python3-fulmar', 'libfulmar-java')
    step('removal of the bindings', lambda: packaged.do('test ! -e /usr/lib/python3/dist-packages/fulmar'))
