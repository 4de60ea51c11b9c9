"""The steps that `fulmar new` prints give an answer in Python and in Java, also with a name that the language cannot take."""
import json
import os
import pathlib
import shlex

from harness import json_lines, main, run
from harness.dev_rig import TOOL, DevTest

JAR = {'FULMAR_JAR': os.environ.get('FULMAR_JAR', '')}


class Project(DevTest):
    def succeed(self, *command):
        done = run(command, 120, env=JAR)
        self.assertEqual(done.returncode, 0, done.output())
        return done.stdout

    def follow_steps(self, name, language):
        """Returns the running `fulmar dev`."""
        enter, *steps, last = map(shlex.split, self.succeed(TOOL, 'new', name, '--language', language).splitlines()[1:])
        self.assertEqual((enter, last[:2]), (['cd', name], ['fulmar', 'dev']))
        os.chdir(name)
        for step in steps:
            self.succeed(*step)
        dev = self.dev(*last[2:], env=JAR)
        self.assertEqual(self.send('--to', name, 'alice 100'), 'alice has 100\n')
        return dev

    def assert_labels(self, dev, name):
        self.assertEqual({line['process'] for line in json_lines(dev.stdout) if 'process' in line}, {f'{name} a', f'{name} b'})

    def assert_deployable(self, file, name):
        self.succeed(TOOL, 'init', 'prod', '10.0.0.10', '--application', file)
        os.remove(file)
        self.assertEqual(json.loads(self.succeed(f'prod/host0/programs/{name}.v1', '--identify'))['application'], name)


class Python(Project):
    def test_from_new_to_a_site(self):
        dev = self.follow_steps('queue', 'python')
        self.assertEqual(self.succeed('python3', 'teller.py', 'alice -30'), 'alice has 70\n')
        dev.stop()
        self.assert_labels(dev, 'queue_app.py')
        dev = self.dev('--', './queue_app.py')
        self.assertEqual(self.send('alice 1'), 'alice has 71\n')
        dev.stop()
        self.assert_deployable('queue_app.py', 'queue')

    def test_a_build_that_disagrees_is_named(self):
        self.follow_steps('bank', 'python').stop()
        script = pathlib.Path('bank.py')
        script.write_text(script.read_text().replace(' has ', ' owns '))
        self.assert_refused(self.begin_dev('--', 'python3', 'bank.py'), 1, 'bank.py disagrees', '--fresh')

    def test_awkward_names_can_be_imported(self):
        for name in ('Order-Book', 'class', 'None', 'fulmar', 'unittest', 'iterator'):
            self.succeed(TOOL, 'new', name, '--language', 'python')
            (test,) = pathlib.Path(name).glob('test_*.py')
            self.succeed('python3', test)


class Java(Project):
    def test_from_new_to_a_site(self):
        dev = self.follow_steps('tree-map', 'java')
        self.assertEqual(self.succeed('java', '-cp', 'tree-map.jar', 'Teller', 'alice -30'), 'alice has 70\n')
        dev.stop()
        self.assert_labels(dev, 'tree-map.jar')
        dev = self.dev('--', 'java', '-Xmx256m', '-cp', 'classes', 'TreeMapApp')
        self.assertEqual(self.send('alice 1'), 'alice has 71\n')
        self.assert_labels(dev, 'TreeMapApp')
        os.utime('classes/TreeMapApp.class', (0, 0))
        dev.await_line('classes/TreeMapApp.class has changed')
        dev.stop()
        self.assert_deployable('tree-map.jar', 'tree-map')

    def test_a_new_stream_passes_its_test(self):
        self.succeed(TOOL, 'new', 'feed', '--stream', '--language', 'java')
        self.succeed('sh', 'feed/build.sh')
        (jar,) = pathlib.Path('feed').glob('*.jar')
        self.succeed('java', '-cp', jar, 'StreamTest')


if __name__ == '__main__':
    main()
