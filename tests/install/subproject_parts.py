"""A project with this repository as a subproject compiles only the parts that it asks for. Ninja only lists the commands."""
import os
import pathlib
import re

from harness import SystemTest, main, run

ROOT = pathlib.Path(__file__).resolve().parents[2]
CLIENT = {'drivers/client_runtime', 'drivers/memory_map', 'lib/archive_client', 'lib/base', 'lib/client', 'lib/cluster_client',
          'lib/config', 'lib/connecting', 'lib/layout', 'lib/observe', 'lib/port', 'lib/ring', 'lib/sbe', 'lib/term', 'lib/wire',
          'pmd_glue'}
PROJECT = """project('user', 'cpp', default_options: 'cpp_std=c++20')
subproject('fulmar')
executable('client', 'main.cc', dependencies: dependency('fulmar'))
foreach part : ['driver', 'socket-driver', 'sequencer', 'c']
    executable(part, 'main.cc', dependencies: dependency('fulmar-' + part), build_by_default: false)
endforeach
"""


class SubprojectParts(SystemTest):
    def output_of(self, *command):
        process = run(command, 120)
        self.assertEqual(process.returncode, 0, process.output())
        return process.stdout

    def compiled(self, target):
        """Fulmar's sources that the target needs."""
        commands = self.output_of('ninja', '-C', f'{self.scratch}/build', '-t', 'commands', target)
        return set(re.findall(r' -c \S*subprojects/fulmar/(\S+)', commands))

    def test_only_what_is_asked_for_is_compiled(self):
        project = pathlib.Path(self.scratch)
        (project / 'subprojects').mkdir()
        (project / 'subprojects/fulmar').symlink_to(ROOT)
        (project / 'meson.build').write_text(PROJECT, encoding='ascii')
        (project / 'main.cc').write_text('int main() {}\n', encoding='ascii')
        self.output_of('meson', 'setup', project / 'build', project)

        by_default = self.compiled('all')
        self.assertEqual({os.path.dirname(source) for source in by_default}, CLIENT)
        self.assertEqual(by_default, self.compiled('client'))
        self.assertIn('pmd_glue/eal.cc', self.compiled('driver'))
        self.assertEqual({source for source in self.compiled('socket-driver') if re.search('pmd_glue|dpdk', source)},
                         {'pmd_glue/cpu_claims.cc', 'pmd_glue/kernel_cpus.cc', 'pmd_glue/placement.cc',
                          'pmd_glue/polling_core.cc'})
        self.assertIn('drivers/bindings/c/gateway.cc', self.compiled('c'))
        self.assertIn('lib/sequencer/client/gateway/gateway.cc', self.compiled('sequencer'))

    def test_the_libraries_are_configured_without_dpdk(self):
        """pkg-config knows only the libraries that the manual names for this."""
        modules = pathlib.Path(self.scratch, 'modules')
        modules.mkdir()
        for name in ('pugixml', 'CLI11', 'tomlplusplus'):
            (modules / f'{name}.pc').symlink_to(self.output_of('pkg-config', '--path', name).strip())
        self.output_of('env', f'PKG_CONFIG_LIBDIR={modules}', 'CMAKE=none', 'meson', 'setup', '-Ddpdk=disabled',
                       f'{self.scratch}/build', ROOT)
        commands = self.output_of('ninja', '-C', f'{self.scratch}/build', '-t', 'commands', 'all')
        self.assertIn('libfulmar_socket_driver.a', commands)
        self.assertIn('libfulmar_c.so', commands)
        self.assertIn('no_openssl.cc', commands)
        self.assertNotRegex(commands, 'libssl|-lssl')
        sources = [pathlib.Path(self.scratch, 'build', name) for name in re.findall(r' -c (\S+)', commands)]
        self.assertGreater(len(sources), 100)
        self.assertEqual([source for source in sources if source.exists() and
                          re.search(r'#include <(rte_|hwloc|numa|fmt/|openssl/)', source.read_text(encoding='utf-8'))], [])


if __name__ == '__main__':
    main()
