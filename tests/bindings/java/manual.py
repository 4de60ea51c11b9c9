"""The guide's programs as they are pasted, and the project of `fulmar new`."""
import os
import pathlib
import re
import shutil

from harness import await_that, main, run
from java_rig import JAR, JAVA, ROOT, ClusterTest

PAGE = (ROOT / 'apps/manual/guide/java.md').read_text(encoding='utf-8')
CPP_BANK = os.path.abspath(os.environ.get('BANK', 'build/apps/examples/bank'))
REQUESTS = ['alice 100', ' alice\t+5 ', 'alice -500', 'bob -1', 'zoë 2147483647', 'x 2147483648', 'x 5x', 'x', 'x 1 2',
            'x' * 65 + ' 1']


class Manual(ClusterTest):
    def test_the_programs_run_from_their_sources(self):
        for program in re.findall('^```java\n(.*?)^```$', PAGE, re.M | re.S):
            pathlib.Path(re.search(r'public class (\w+)', program)[1] + '.java').write_text(program, encoding='utf-8')
        self.replica('-cp', JAR, 'Total.java')
        self.assertEqual(self.assert_ends(self.java('-cp', JAR, 'Adder.java')).stdout,
                         re.search('^```text\n(.*?)^```$', PAGE, re.M | re.S)[1])
        self.assert_ends(self.tool('sequencer', 'snapshot', 'total', '--timeout', '100'))
        # The source launcher of Java 17 takes one file. Its classes are on no class path, like those of a test runner.
        lines = [line for name in ('TotalTest', 'Total') for line in pathlib.Path(f'{name}.java').read_text().splitlines(True)]
        pathlib.Path('both.java').write_text(''.join(sorted(lines, key=lambda line: not line.startswith('import'))))
        self.assert_ends(self.java('-cp', JAR, 'both.java'))

    def test_the_bank_equals_that_in_cpp(self):
        shutil.copytree(ROOT / 'apps/examples/bank-java', 'my bank')
        tools = {'FULMAR_JAR': JAR, 'PATH': f'{os.path.dirname(shutil.which(JAVA))}:{os.environ["PATH"]}'}
        self.assertEqual(self.assert_ends(run(['sh', 'my bank/build.sh'], 200, env=tools)).stderr, '')
        jar = 'my bank/bank.jar'
        self.assertIn('computed the same', self.assert_ends(self.java('-cp', jar, 'BankTest')).stdout)
        self.replica('-jar', jar, '--replica', 'java')
        self.environment = {**self.environment, 'LC_ALL': 'C.UTF-8'}
        answers = self.assert_ends(self.java('-cp', jar, 'Teller', '--cluster', self.cluster, *REQUESTS)).stdout.splitlines()
        self.assertEqual(answers[1:3], ['alice has 105', 'declined: alice has only 105'])

        # One replica compares each answer, and the other loads Java's snapshot and compares its hash.
        cpp = [CPP_BANK, '--cluster', self.cluster]
        self.start([*cpp, '--replica', 'replays', '--from-start']).await_line('live')
        self.assert_ends(self.tool('sequencer', 'snapshot', 'bank', 'java', '--timeout', '100'))
        self.start([*cpp, '--replica', 'loads']).await_line('live')
        self.assertEqual(self.send('bank', 'zoë 1'), 'zoë has 2147483648')
        await_that(lambda: '3 live, 0 diverged' in self.tool('sequencer', 'status').stdout, 'all agree')


if __name__ == '__main__':
    main()
