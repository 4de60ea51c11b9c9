"""Runs the pages' command blocks as a reader would paste them: each page in one shell, and in order. Checks the pages' links, and
the errors that they quote. guide.py runs the guide."""
import os
import pathlib
import re
import unittest

import reference
from harness import IS_ROOT, main
from pages import BUILD, GUIDE, INSTALL, ROOT, STREAM_GUIDE, TRAP, PageTest, all_pages, blocks, commands, fenced, table, text_of

# The pages leave the election timeout at its default, which is too short beside other tests.
PROGRAMS = f'PATH={BUILD}/bin:$PATH\nexport FULMAR_NODE_ELECTION_TIMEOUT=1s\n'
NOT_COMMANDS = {'c', 'cpp', 'ini', 'java', 'json', 'mermaid', 'python', 'rust', 'text', 'toml'}
# The README's two commands. The test `demo` runs the first as its first act, and CI runs the second.
RUN_ELSEWHERE = {'scripts/demo stream', 'scripts/test'}
QUICK_BUILDS = f'{INSTALL}export CXXFLAGS=-O0 FULMAR_NODE_ELECTION_TIMEOUT=1s\n'
# Its commands record how earlier releases wrote the samples, which must never be written again.
RECORDS = {'tests/golden/README.md'}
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
# The commands that cause the errors of errors.md. `driver` is a running driver.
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


def quoted(page, head):
    """Returns the texts in backticks in the first column of the table with this head."""
    return [text for row in table(page, head) for text in re.findall('`(.*?)`', row[0])]


def prose_of(page):
    return re.sub('^```.*?^```$', '', text_of(page), flags=re.M | re.S)


def anchors(page):
    return {re.sub(r'[^\w -]', '', head.lower()).replace(' ', '-') for head in re.findall('^#+ (.*)', prose_of(page), re.M)}


def links(page):
    """Returns those that stay within the repository."""
    return [link for link in re.findall(r'\]\(([^)\s]+)\)', prose_of(page)) if not link.startswith('https://')]


def unexplained_blocks(text):
    """Returns the blocks that may be commands, are not run, and do not say why."""
    return [content for language, content in fenced(re.sub(r'(?<=<!-- not run: )\w.* -->\n```\w+', '\n```text', text))
            if language and language not in NOT_COMMANDS
            and not commands(content) <= RUN_ELSEWHERE]


class Text(unittest.TestCase):
    def test_links_lead_somewhere(self):
        found = [(page, link) for page in all_pages() for link in links(page)]
        self.assertGreater(len(found), 50)
        for page, link in found:
            file, _, anchor = link.partition('#')
            target = (ROOT / page).parent / file if file else ROOT / page
            self.assertTrue(target.exists(), f'{page}: {link}')
            self.assertTrue(not anchor or anchor in anchors(target), f'{page}: {link}')

    def test_errors_name_steps_of_the_changelog(self):
        sources = (file for folder in ('lib', 'drivers', 'apps') for file in (ROOT / folder).rglob('*')
                   if file.suffix in ('.cc', '.h', '.py', '.java', '.rs'))
        named = {title for file in sources for title in re.findall(r'see \\?"([^"\\]+)\\?" in CHANGELOG', file.read_text())}
        self.assertIn('Found a new cluster', named)
        self.assertEqual(named - set(re.findall(r'^\| \*\*(.*?)\*\* \|', text_of('CHANGELOG.md'), re.M)), set())

    def test_the_readme_quotes_its_example(self):
        """The block is the whole file without its first comment. Checkout.test_installing builds and runs that file."""
        self.assertEqual(blocks('README.md', 'cpp'), [re.sub(r'\A(//.*\n)+', '', text_of('apps/examples/hello.cc'))])

    def test_three_pages_have_the_same_layers(self):
        readme, concepts = (re.findall(r'^ (\S.*?)  ', blocks(page, 'text')[0], re.M)
                            for page in ('README.md', 'apps/manual/guide/concepts.md'))
        self.assertEqual(len(readme), 6)
        self.assertEqual(concepts, readme)
        self.assertEqual(re.findall('<b>(.*?)</b>', blocks('lib/README.md', 'mermaid')[0]), readme)

    def test_the_index_has_every_page(self):
        pages = {f'{page.parent.name}/{page.name}' for page in (ROOT / 'apps/manual').glob('*/*.md')}
        self.assertEqual(pages - set(links('apps/manual/README.md')), set())

    def test_generated_pages_are_current(self):
        for page, text in reference.pages(pathlib.Path(BUILD, 'bin')).items():
            self.assertTrue(text == text_of(page), f'{page} is out of date: run scripts/packaging/reference.py')

    def test_generated_pages_lack_no_row(self):
        for page, head, pattern, sources in (('troubles', 'name', r'\{Kind::k\w+,\s+"(\w+)"', ['lib/health/table.cc']),
                                             ('alerts', 'alert', r'alert: (\w+)', ['scripts/prometheus/fulmar.rules.yml']),
                                             ('metrics', 'metric', r'"(fulmar_\w+)"', reference.METRIC_SOURCES)):
            self.assertEqual(set(quoted(f'{reference.FOLDER}/{page}.md', head)),
                             {name for source in sources for name in re.findall(pattern, text_of(source))})

    def test_a_block_that_is_not_run_says_why(self):
        self.assertEqual(unexplained_blocks('```bash\nls\n```\n<!-- not run: a reason -->\n```sh\nls\n```\n'), ['ls\n'])
        for page in all_pages():
            self.assertEqual(unexplained_blocks(text_of(page)), [],
                             f'{page}: remove the block\'s language, or put "<!-- not run: REASON -->" before it')

    def test_every_page_with_commands_has_a_test(self):
        tested = {*STREAM_GUIDE, *GUIDE, *re.findall(r"run_page\('(.*?)'", text_of('tests/readme/readme.py')),
                  *re.findall(r"^PAGE = '(.*?)'", text_of('tests/lab/zones_site.py'), re.M)}
        self.assertEqual({page for page in all_pages() if blocks(page)} - RECORDS, tested)


class Checkout(PageTest):
    """These pages run ninja in the build."""

    def test_installing(self):
        self.link_checkout()
        self.run_page('README.md', {'hello\n': 1})

    def test_contributing(self):
        self.link_checkout()
        self.run_page('.github/CONTRIBUTING.md', {'stale-read': 2, 'last_seed': 1})


class Programs(PageTest):
    """These pages compile programs against an installation."""

    def test_building(self):
        self.link_checkout()
        self.run_page('apps/manual/reference/building.md', {'hello\n': 1, '"message":': 1}, prepare=INSTALL)

    @unittest.skipUnless(list(pathlib.Path(BUILD).glob('drivers/bindings/python/*.whl')), 'the build has no Python module')
    def test_moving_from_kafka(self):
        self.run_page('apps/manual/reference/from-kafka.md', {'one order of 2000 messages\n': 1}, prepare=QUICK_BUILDS)

    def test_rings(self):
        self.run_page('apps/manual/reference/rings.md', {'sum 50005000\n': 1}, prepare=INSTALL)


class Bypass(PageTest):
    """The guide's pages on streams and on DPDK ports."""

    def test_the_first_part(self):
        printed = {'first-stream': {'quote 5:': 2}, 'one-to-many': {'quote 1:': 5, 'quote 5:': 5, 'quote 20:': 1},
                   'recording': {'late quote': 50, 'market closed': 1}, 'bypass': {'quote 5:': 1 + IS_ROOT, 'p50': 2 + IS_ROOT}}
        script = ''.join(f'echo "== {page}"\n' + ''.join(block for block in blocks(page) if IS_ROOT or 'af_xdp' not in block)
                         for page in STREAM_GUIDE)
        shell = self.run_script(f'{TRAP}{QUICK_BUILDS}{script}test -z "$(jobs -r)"\n', 900)
        for part in shell.stdout.split('== apps/manual/guide/')[1:]:
            for text, count in printed[part.partition('.md')[0]].items():
                self.assertEqual(part.count(text), count, f'{text!r}: {part} {shell.stderr}')

    @unittest.skipUnless(IS_ROOT, 'af_xdp needs root')
    def test_the_bank(self):
        self.run_page('apps/manual/guide/bank-bypass.md', {'alice has 100': 1, 'members 0, 1, 2: kernel bypass': 1},
                      prepare=QUICK_BUILDS)

    @unittest.skipUnless(IS_ROOT, 'af_xdp needs root')
    def test_a_feed(self):
        self.run_page('apps/manual/guide/feed.md', {
            'messages: 123\n': 1, 'all quotes, in order\n': 2, 'messages from line A': 2, 'DEMO000001': 6},
            prepare=QUICK_BUILDS)

    @unittest.skipUnless(list(pathlib.Path(BUILD).glob('drivers/bindings/python/*.whl')), 'the build has no Python module')
    def test_one_install_brings_python(self):
        self.run_script(f'{TRAP}{INSTALL}fulmar new feed --stream --language python\nmake -C feed check\n')


class Commands(PageTest):
    def test_streams(self):
        self.run_page('apps/manual/reference/streams.md', {'hello\n': 2, 'recording 0': 1}, prepare=PROGRAMS)

    def test_networks(self):
        self.run_page('apps/manual/reference/networks.md', {'hello\n': 1}, prepare=PROGRAMS)

    def test_services(self):
        self.run_page('apps/manual/reference/services.md', {'blue\n': 1, 'leader is member': 1}, prepare=PROGRAMS)

    def test_backup(self):
        self.run_page('apps/manual/reference/backup.md', {
            'restorable ': 1, 'is confirmed up to': 1, '  manifest-0': 1, 'nothing to remove': 1}, prepare=PROGRAMS)

    def test_changing_the_members(self):
        self.run_page('apps/manual/reference/cluster.md', {
            ' is added, ': 2, ' is a voter': 2, 'member 0 is removed': 1, '2 voters bear no more': 1, 'blue\n': 1},
            prepare=PROGRAMS)

    def test_monitoring(self):
        self.run_page('apps/manual/reference/monitoring.md', {'No problems': 1, 'fulmar_up 1\n': 1}, prepare=PROGRAMS)

    def test_settings(self):
        self.run_page('apps/manual/reference/configuration.md', {'mtu-length = 8k': 1}, prepare=PROGRAMS)

    def test_moving_from_aeron(self):
        self.run_page('apps/manual/reference/from-aeron.md', {'mtu-length = 8k': 1}, prepare=PROGRAMS)

    def test_auditing_and_upgrading_the_exchange(self):
        self.link_checkout()
        self.run_page('apps/examples/exchange/upgrade.md', {
            'message from engine': 1, '"NewOrder",,1015,6000,2,': 1, 'Done. History': 1, '"live":true': 1, '"verdict":"equal"': 1,
            'exit status 1\n': 1, '"message": "Rejected"': 1, '"quantity": 5000': 1, 'first at index': 1, 'outputs compared': 1,
            'version 2 by hand-over': 1, 'has ended with 75': 1, 'version 1 in place': 1}, prepare=PROGRAMS)

    def test_an_exchange(self):
        self.link_checkout()
        self.run_page('apps/examples/exchange/README.md', {'executed: 100 at 10.15, 0 left': 2, '"pass": true': 1})

    def test_what_is_promised(self):
        self.link_checkout()
        self.run_page('tests/README.md', {'"seeds":5': 1})

    def test_a_server(self):
        self.link_checkout()
        machine = os.path.join(self.folder, 'machine')
        for path, text in SERVER.items():
            file = pathlib.Path(machine, path)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(f'{text}\n', encoding='ascii')
        self.run_page('scripts/README.md', {'echo 512 >': 1, 'Nothing was changed': 3, 'echo 0000:03:00.0 >': 1},
                      prepare=f'mount --bind {machine} /sys\n')

    def test_troubles(self):
        """The page quotes what programs really say."""
        page = 'apps/manual/reference/errors.md'
        shell = self.run_script(f'{PROGRAMS}export FULMAR_DIR=/dev/shm/one\nfulmard & driver=$!\n'
                                'until fulmar stat >/dev/null 2>&1; do sleep 0.1; done\n' +
                                ''.join(f'{command}\n' for command in TROUBLES.values()) + 'true')
        for text in TROUBLES:
            self.assertIn(text, shell.stdout + shell.stderr)
        folders = ('apps/watch', 'lib/agent', 'lib/cluster', 'lib/cluster_client', 'lib/cluster_member', 'lib/metrics',
                   'lib/health', 'lib/sequencer', 'pmd_glue')
        sources = ''.join(file.read_text(encoding='utf-8') for folder in folders for file in (ROOT / folder).rglob('*.[ch]*'))
        sources = re.sub(r'\{(its?)\}', r'\1', sources)  # as `top` fills in the table of troubles
        for text in {*quoted(page, 'what a program says'), *quoted(page, '`fulmar top` says')} - TROUBLES.keys():
            self.assertIn(text, sources)


if __name__ == '__main__':
    main()
