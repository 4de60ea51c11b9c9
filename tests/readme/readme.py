"""The command blocks of the manual's pages, each page's run in one shell and in their order, as somebody would who pastes them;
and the errors that the page for operators quotes."""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../system'))

from harness import SystemTest, main  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = os.environ['FULMAR_BUILD']
# A network, processes and shared memory that nobody else has; all end with the shell. What is installed goes to memory.
ALONE = ['unshare', *([] if os.geteuid() == 0 else ['--user', '--map-root-user']), '--net', '--mount', '--pid',
         '--fork', '--kill-child']
PREPARE = '''set -e
ip link set lo up
mount -t tmpfs tmpfs /dev/shm
mount -t proc proc /proc
mkdir /dev/shm/new /dev/shm/work
mount -t overlay overlay -o lowerdir=/usr/local,upperdir=/dev/shm/new,workdir=/dev/shm/work /usr/local
set +e
'''
TRAP = '''set -E
trap 'echo "status $? of: $BASH_COMMAND"; exit 1' ERR
'''
# What the kernel says of a server with eight processors, hugepages and a network card of its own.
SERVER = {
    'devices/system/node/node0/meminfo': 'Node 0 MemTotal: 16777216 kB',
    'devices/system/node/node0/hugepages/hugepages-2048kB/nr_hugepages': '0',
    'devices/system/node/node0/hugepages/hugepages-2048kB/free_hugepages': '0',
    'devices/system/cpu/online': '0-7',
    'devices/system/cpu/cpu2/cpufreq/scaling_governor': 'powersave',
    'bus/pci/devices/0000:03:00.0/class': '0x020000',
    'bus/pci/devices/0000:03:00.0/driver_override': '(null)',
}
# By row of the table of errors in scripts/README.md, what brings it about; `driver` is one that runs.
TROUBLES = {
    'no driver in': 'fulmar sub --dir /dev/shm/nobody',
    'a driver is active in': 'fulmard',
    'no subscriber on': 'fulmar pub --message hello --timeout 0.1',
    'it belongs to no interface of this machine': 'fulmar sub --channel aeron:udp?endpoint=10.77.0.9:20000',
    'the kernel would answer beside the port':
        'ip link add one type veth peer name two; ip address add 10.77.0.9/24 dev one; ip link set one up; '
        'fulmard --dir other --port af_packet:one,ip=10.77.0.1/24',
    'is in use by another process':
        'fulmar-archive --attach /dev/shm/one --archive-dir recordings & '
        'until [ -e recordings/archive.catalog ]; do sleep 0.1; done; '
        'fulmar-archive --attach /dev/shm/one --archive-dir recordings',
    'no leader known':
        'fulmar-node --id 0 --dir member --driver-dir /dev/shm/member --members 0=127.0.0.1:20000 --members 1=127.0.0.1:20010 '
        '--members 2=127.0.0.1:20020 & until fulmar cluster status --dir /dev/shm/member 2>/dev/null; do sleep 0.1; done',
    'this machine stood still for': 'kill -STOP $driver; sleep 1.5; kill -CONT $driver; sleep 0.5',
}


def text_of(page):
    return (ROOT / page).read_text(encoding='utf-8')


def blocks(page):
    """Those without a language: others are no commands, or run in this test's own place (scripts/demo, scripts/test)."""
    return [text for language, text in re.findall(r'^```(\w*)\n(.*?)^```$', text_of(page), re.M | re.S) if not language]


def quoted(page, head):
    """What stands in backticks in the first column of the table with this head."""
    rows = re.search(rf'^\| {re.escape(head)} \|.*\n\|.*\n((?:\|.*\n)+)', text_of(page), re.M)[1].splitlines()
    return [text for row in rows for text in re.findall('`(.*?)`', row.split('|')[1])]


def anchors(page):
    return {re.sub(r'[^\w -]', '', head.lower()).replace(' ', '-') for head in re.findall('^#+ (.*)', text_of(page), re.M)}


class Links(unittest.TestCase):
    def test_lead_somewhere(self):
        folders = ('.github', 'apps', 'lib', 'perf', 'scripts', 'tests')
        pages = ['README.md', *(page.relative_to(ROOT) for folder in folders for page in (ROOT / folder).rglob('*.md'))]
        found = [(page, link) for page in pages
                 for link in re.findall(r'\]\(([^)\s]+)\)', re.sub('^```.*?^```$', '', text_of(page), flags=re.M | re.S))]
        self.assertGreater(len(found), 50)
        for page, link in found:
            file, _, anchor = link.partition('#')
            target = (ROOT / page).parent / file if file else ROOT / page
            self.assertTrue(target.exists(), f'{page}: {link}')
            self.assertTrue(not anchor or anchor in anchors(target), f'{page}: {link}')


class Readme(SystemTest):
    def setUp(self):
        super().setUp()
        if subprocess.run([*ALONE, 'sh', '-c', PREPARE], capture_output=True, check=False).returncode != 0:
            raise unittest.SkipTest('this kernel gives no namespaces of its own')
        # A checkout that takes the files that the blocks write; they do not see our /dev/shm.
        self.checkout = tempfile.mkdtemp(prefix='fulmar-readme-')
        self.addCleanup(shutil.rmtree, self.checkout, ignore_errors=True)
        for name in os.listdir(ROOT):
            if not name.startswith('build'):
                os.symlink(ROOT / name, os.path.join(self.checkout, name))
        os.symlink(BUILD, os.path.join(self.checkout, 'build'))

    def run_script(self, script):
        shell = self.start([*ALONE, 'bash', '-c', f'{PREPARE}cd {self.checkout}\n{script}'], env={
            'HOME': self.checkout, 'CCACHE_DIR': os.environ.get('CCACHE_DIR', os.path.expanduser('~/.cache/ccache'))})
        self.assertEqual(shell.wait(500), 0, shell.output())
        return shell

    def run_page(self, page, printed, prepare=''):
        """printed: what its blocks print, and how often at least."""
        shell = self.run_script(f'{prepare}{TRAP}' + ''.join(blocks(page)))
        for text, count in printed.items():
            self.assertGreaterEqual(shell.stdout.count(text), count, f'{text!r}: {shell.output()}')

    def test_a_stream_of_ones_own(self):
        self.run_page('README.md', {'my first message\n': 1, 'Bytes sent': 1})

    def test_programs(self):
        self.run_page('apps/README.md', {
            'hello\n': 4, 'blue\n': 1, 'recording 0': 1, '"message":': 1, 'leads in term': 1, 'p50': 1, 'mtu-length = 8k': 1})

    def test_monitoring(self):
        self.run_page('apps/manual/monitoring.md', {'No problems': 1, 'fulmar_up 1\n': 1}, prepare='PATH=$PWD/build/bin:$PATH\n')

    def test_an_exchange_and_an_application_of_ones_own(self):
        self.run_page('apps/examples/exchange/README.md', {
            'executed: 100 at 10.15, 0 left': 2, '"pass": true': 1, 'all replicas computed the same': 1,
            'executed: 10 at ': 1})

    def test_what_is_promised(self):
        self.run_page('tests/README.md', {'"seeds":5': 1})

    def test_contributing(self):
        self.run_page('.github/CONTRIBUTING.md', {'stale-read': 2, 'layers: ok': 1, 'sync: ok': 1})

    def test_a_server(self):
        machine = os.path.join(self.checkout, 'machine')
        for path, text in SERVER.items():
            file = pathlib.Path(machine, path)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(f'{text}\n', encoding='ascii')
        self.run_page('scripts/README.md', {'echo 512 >': 1, 'Nothing was changed': 3, 'echo 0000:03:00.0 >': 1},
                      prepare=f'mount --bind {machine} /sys\n')

    def test_troubles(self):
        """The page quotes what programs really say."""
        page = 'scripts/README.md'
        shell = self.run_script('PATH=$PWD/build/bin:$PATH\nexport FULMAR_DIR=/dev/shm/one\nfulmard & driver=$!\n'
                                'until fulmar stat >/dev/null 2>&1; do sleep 0.1; done\n' +
                                ''.join(f'{command}\n' for command in TROUBLES.values()) + 'true')
        for text in TROUBLES:
            self.assertIn(text, shell.stdout + shell.stderr)
        sources = ''.join(file.read_text(encoding='utf-8') for folder in ('apps/watch', 'lib/agent', 'lib/metrics', 'pmd_glue')
                          for file in (ROOT / folder).rglob('*.[ch]*'))
        for text in {*quoted(page, 'what a program says'), *quoted(page, '`fulmar top` says')} - TROUBLES.keys():
            self.assertIn(text, sources)


if __name__ == '__main__':
    main()
