"""A project with this repository as a subproject compiles only the parts that it asks for. Ninja only lists the commands."""
import os
import pathlib
import re
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../system'))

from harness import SystemTest, main, run  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]
CLIENT = {'drivers/client_runtime', 'drivers/memory_map', 'lib/archive_client', 'lib/base', 'lib/client', 'lib/cluster_client',
          'lib/config', 'lib/connecting', 'lib/layout', 'lib/observe', 'lib/port', 'lib/ring', 'lib/sbe', 'lib/term', 'lib/wire'}
PROJECT = """project('user', 'cpp', default_options: 'cpp_std=c++20')
subproject('fulmar')
executable('client', 'main.cc', dependencies: dependency('fulmar'))
foreach part : ['driver', 'sequencer']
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
        self.assertIn('lib/sequencer/client/gateway.cc', self.compiled('sequencer'))


if __name__ == '__main__':
    main()
