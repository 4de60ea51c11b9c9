"""A project that names this repository as a subproject, in the words of the manual, builds what it uses of it and no more."""
import os
import re
import shutil
import tempfile

from harness import SystemTest, main, run

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))
# A header of ours that only one program includes, so that little is compiled again when it changes.
PROBE = '#pragma once\ninline const char* probe() { return "%s"; }\n'


class Subproject(SystemTest):
    def output_of(self, command, **options):
        process = run(command, 1500, **options)
        self.assertEqual(process.returncode, 0, process.output())
        return process.stdout

    def repository(self, path):
        """What is in this checkout, committed or not."""
        os.mkdir(path)
        files = self.output_of(['git', '-C', ROOT, 'ls-files', '-co', '--exclude-standard'])
        for file in files.splitlines():
            if os.path.exists(os.path.join(ROOT, file)):
                os.makedirs(os.path.join(path, os.path.dirname(file)), exist_ok=True)
                shutil.copy2(os.path.join(ROOT, file), os.path.join(path, file))
        with open(f'{path}/lib/fulmar/probe.h', 'w', encoding='ascii') as file:
            file.write(PROBE % 'first')
        git = ['git', '-C', path, '-c', 'user.name=test', '-c', 'user.email=test@localhost']
        for words in (['init', '-q', '-b', 'main'], ['add', '-A'], ['commit', '-q', '-m', 'all']):
            self.output_of([*git, *words])

    def test_programs_of_another_project(self):
        # On disk: the objects are many.
        folder = tempfile.mkdtemp(prefix='fulmar-subproject-')
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        project, repository = f'{folder}/user', f'{folder}/fulmar'
        self.repository(repository)
        shutil.copytree(os.path.join(HERE, 'user'), project)
        os.mkdir(f'{project}/subprojects')
        with open(f'{ROOT}/apps/manual/reference/building.md', encoding='utf-8') as page:
            wrap = re.search(r'^```ini\n(\[wrap-git\]\n.*?)^```$', page.read(), re.M | re.S)[1]
        with open(f'{project}/subprojects/fulmar.wrap', 'w', encoding='utf-8') as file:
            file.write(wrap.replace('/path/to/fulmar', repository))
        with open(f'{project}/client.cc', 'a', encoding='utf-8') as source:
            source.write('#include <fulmar/probe.h>\nconst int said = std::puts(probe());\n')
        build = f'{project}/build'
        self.output_of(['meson', 'setup', build, project, '-Dunity=on', '-Dunity_size=100', '-Dfulmar:optimization=0'])
        self.output_of(['ninja', '-C', build, 'all', 'client'])
        built = [file for _, _, files in os.walk(build) for file in files]
        self.assertFalse({'libfulmar_driver.a', 'libfulmar_sequencer.a', 'fulmard'} & set(built))
        self.driver()
        self.assertEqual(self.output_of([f'{build}/client'], env={'FULMAR_DIR': self.dir}), 'first\nhello\n')
        with open(f'{project}/subprojects/fulmar/lib/fulmar/probe.h', 'w', encoding='ascii') as file:
            file.write(PROBE % 'changed')
        self.output_of(['ninja', '-C', build, 'client', 'driver', 'socket_driver', 'sequencer'])
        self.assertEqual(self.output_of([f'{build}/client'], env={'FULMAR_DIR': self.dir}), 'changed\nhello\n')
        self.assertEqual([self.output_of([f'{build}/{name}']) for name in ('driver', 'sequencer')], ['hello\n', 'hello\n'])
        self.assertEqual(self.output_of(['env', '-C', self.scratch, f'{build}/socket_driver']), 'hello\n')


if __name__ == '__main__':
    main()
