"""The tarball works in any folder with the libraries that came with it, and needs no newer runtimes than RHEL 9 has."""
import os
import pathlib
import re
import shutil
import socket
import tempfile
import zipfile

from harness import SystemTest, main, run, udp_ports
from tarball import assemble

NEWEST = {'GLIBC': (2, 34), 'GCC': (7, 0, 0), 'OPENSSL': (3, 0, 3)}


class Unpacked(SystemTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.top = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix='fulmar unpacked ')), 'fulmar')
        assemble(pathlib.Path(os.environ['FULMAR_BUILD']), cls.top)

    def test_no_symbol_is_newer_than_the_promise(self):
        if os.confstr('CS_GNU_LIBC_VERSION') != 'glibc 2.36':
            self.skipTest('only a tarball from Debian 12 has that promise')
        for archive in [*self.top.glob('share/*/*.whl'), *self.top.glob('share/java/fulmar.jar')]:
            with zipfile.ZipFile(archive) as files:
                files.extractall(self.top / archive.name)
        binaries = [*self.top.glob('bin/*'), *self.top.rglob('*.so'), *self.top.rglob('*.so.*[0-9]')]
        needs = {(file.name, name, version) for file in binaries for name, version in re.findall(
            r'\b([A-Z]+)_([\d.]+)$', run(['objdump', '-p', file]).stdout.partition('Version References')[2], re.M)}
        self.assertIn(('fulmard', 'GLIBC', '2.34'), needs)
        self.assertEqual([need for need in needs if tuple(map(int, need[2].split('.'))) > NEWEST.get(need[1], (999,))], [])

    def test_nothing_loads_the_machines_libstdcxx(self):
        for file in [*self.top.glob('bin/*'), self.top / 'lib/libfulmar_c.so']:
            loaded = {pathlib.Path(each).resolve() for each in re.findall(r'=> (.*)/libstdc', run(['ldd', file]).stdout)}
            self.assertEqual(loaded, {self.top / 'lib'} if file.parent.name == 'bin' else set(), file)

    def test_the_notice_names_the_source_of_each_changed_library(self):
        notice = (self.top / 'licenses/CHANGED-LIBRARIES').read_text()
        rows = {line.split()[0]: line.split()[1:] for line in notice.partition('\nFILE ')[2].splitlines()[1:]}
        self.assertEqual(set(rows), {file.name for file in self.top.glob('lib/**/*.so.*[0-9]') if 'fulmar' not in file.name})
        source, version, terms = rows['libnuma.so.1']
        self.assertEqual((source, terms, len(rows['libz.so.1'])), ('numactl', 'LGPL', 2))
        self.assertTrue((self.top / f'licenses/numactl_{version}').exists())

    def test_it_has_the_manual_the_examples_and_the_api_reference(self):
        self.assertIn('[examples](../../examples)', (self.top / 'manual/reference/building.md').read_text())
        self.assertTrue((self.top / 'manual/reference/../../examples/bank/bank.cc').exists())
        if not shutil.which('doxygen'):
            self.skipTest('doxygen is missing; run scripts/setup --docs')
        self.assertIn('fulmar_gateway_open', (self.top / 'doc/api/c_8h.html').read_text())
        page = (self.top / 'doc/api/classfulmar_1_1Client.html').read_text()
        self.assertIn('add_publication', page)
        self.assertNotRegex(page, 'conductor_|arrivals')

    def test_each_relative_link_in_its_documents_leads_to_a_file(self):
        links = [(page, link) for page in self.top.glob('doc/**/*.md')
                 for link in re.findall(r'\]\(([^\s#:)]+)[#)]', page.read_text(encoding='utf-8'))]
        links += [(manifest, link) for manifest in self.top.glob('doc/**/Cargo.toml')
                  for link in re.findall(r'path = "(.*?)"', manifest.read_text())]
        self.assertIn((self.top / 'doc/README.md', 'apps/manual/README.md'), links)
        self.assertEqual([(file, link) for file, link in links if not (file.parent / link).exists()], [])
        self.assertIn('[](auto message, auto)', (self.top / 'manual/reference/building.md').read_text())

    def test_it_loads_its_own_dpdk_and_the_machines_openssl(self):
        failed = run([self.top / 'bin/fulmard', '--dir', self.dir, '--port', 'vdev:[net_pcap0],ip=10.0.0.1/24'],
                     env={'LD_DEBUG': 'libs', 'LD_DEBUG_OUTPUT': f'{self.scratch}/loaded'})
        self.assertIn('has no driver net_pcap', failed.stderr)
        loaded = pathlib.Path(f'{self.scratch}/loaded.{failed.pid}').read_text()
        self.assertIn('librte_net_memif', loaded)
        self.assertEqual({pathlib.Path(each).resolve() for each in re.findall(r'calling init: (.*)/librte_', loaded)},
                         {self.top / 'lib'})
        self.assertRegex(loaded, r'calling init: (/usr)?/lib\S*/libssl')
        self.assertTrue((self.top / 'lib/openssl/libssl.so.3').exists())

    def test_selftest_passes_and_fails_when_a_member_cannot_start(self):
        port = udp_ports(13)
        passed = run([self.top / 'selftest', port], 60)
        self.assertEqual((passed.returncode, passed.stdout.splitlines()[-1], passed.stderr), (0, 'PASS', ''), passed.output())
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as taken:
            taken.bind(('127.0.0.1', port + 1))
            failed = run([self.top / 'selftest', port], 60)
        self.assertEqual((failed.returncode, failed.stdout.splitlines()[-1]), (1, 'FAIL'), failed.output())
        self.assertIn(f'Address already in use by process {os.getpid()} ', failed.stderr)


if __name__ == '__main__':
    main()
