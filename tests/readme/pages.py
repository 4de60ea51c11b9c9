"""Reads the pages' blocks and tables, and runs their commands in a shell that is cut off from the machine."""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from harness import IS_ROOT, SystemTest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = os.environ.get('FULMAR_BUILD', str(ROOT / 'build'))
# A private network, process tree and shared memory, which all end with the shell. Installed files go to memory.
ALONE = ['unshare', *([] if IS_ROOT else ['--user', '--map-root-user']), '--net', '--mount', '--pid', '--fork', '--kill-child']
PREPARE = '''set -e
ip link set lo up
mount -t tmpfs tmpfs /dev/shm
mount -t proc proc /proc
overlay() {
    mkdir -p /dev/shm/.overlays$1/{new,work}
    mount -t overlay overlay -o lowerdir=$1,upperdir=/dev/shm/.overlays$1/new,workdir=/dev/shm/.overlays$1/work $1
}
overlay /usr/local
packages=$(python3 -c 'import site; print(site.getsitepackages()[0])')
[[ $packages = /usr/local/* ]] || overlay $packages
set +e
'''
TRAP = '''set -E
trap 'echo "status $? of: $BASH_COMMAND"; exit 1' ERR
'''
INSTALL = f'meson install -C {BUILD} --no-rebuild --quiet\n'


def text_of(page):
    return (ROOT / page).read_text(encoding='utf-8')


# The numbered pages of the guide's two parts, in the order of the manual's index. tests/bindings runs those of other languages.
STREAM_GUIDE, GUIDE = ([f'apps/manual/{page}' for page in re.findall(r'\n\d+\. .*?\((guide/.*?)\)', part)]
                       for part in text_of('apps/manual/README.md').split('\n### ')[1:])


def all_pages():
    folders = ('.github', 'apps', 'lib', 'perf', 'scripts', 'tests')
    pages = (str(page.relative_to(ROOT)) for folder in folders for page in (ROOT / folder).rglob('*.md'))
    return ['README.md', 'CHANGELOG.md', *sorted(pages)]


def fenced(text):
    """Returns the language and the content of each block, also of an indented one."""
    return [(language.strip(), content) for _, language, content in re.findall(r'^( *)```(.*?)\n(.*?)^\1```$', text, re.M | re.S)]


def blocks(page, language=''):
    """Returns a page's blocks of one language. Those without a language are the commands that the tests run."""
    return [content for its_language, content in fenced(text_of(page)) if its_language == language]


def commands(block):
    return {line.partition('#')[0].strip() for line in block.splitlines()}


def table(page, head):
    """Returns the cells of each row of the table whose first column has this head."""
    rows = re.search(rf'^\| {re.escape(head)} \|.*\n\|.*\n((?:\|.*\n)+)', text_of(page), re.M)[1].splitlines()
    return [[cell.strip() for cell in row.split('|')[1:-1]] for row in rows]


class PageTest(SystemTest):
    def setUp(self):
        super().setUp()
        if subprocess.run([*ALONE, 'bash', '-c', PREPARE], capture_output=True, check=False).returncode != 0:
            raise unittest.SkipTest('this kernel gives no namespaces of its own')
        # The blocks write their files here. They cannot see the test's /dev/shm.
        self.folder = tempfile.mkdtemp(prefix='fulmar-readme-')
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)

    def link_checkout(self):
        """Makes the folder look like a checkout with a finished build."""
        for name in os.listdir(ROOT):
            if not name.startswith('build'):
                os.symlink(ROOT / name, os.path.join(self.folder, name))
        os.symlink(BUILD, os.path.join(self.folder, 'build'))

    def run_script(self, script, timeout=300):
        shell = self.start([*ALONE, 'bash', '-c', f'{PREPARE}cd {self.folder}\n{script}'], env={
            'HOME': self.folder, 'PYTHONPATH': '',
            'CCACHE_DIR': os.environ.get('CCACHE_DIR', os.path.expanduser('~/.cache/ccache'))})
        self.assertEqual(shell.wait(timeout), 0, shell.output())
        return shell

    def run_page(self, page, printed, prepare=''):
        """Runs a page's blocks in one shell. It must leave no program running, so that a reader can go on to the next page.

        printed: texts that the blocks print, and how often at least."""
        shell = self.run_script(f'{TRAP}{prepare}{"".join(blocks(page))}test -z "$(jobs -r)"\n')
        for text, count in printed.items():
            self.assertGreaterEqual(shell.stdout.count(text), count, f'{text!r}: {shell.output()}')
        return shell
