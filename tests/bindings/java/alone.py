"""The jar without a cluster: the bench, and the loading of its libraries."""
import os
import re
import socket
import subprocess
import zipfile

from harness import FULMAR, IS_ROOT, await_that, main, run, udp_port
from harness.archive_rig import ARCHIVE
from java_rig import CASES, CLASS_PATH, JAR, JavaTest


class Alone(JavaTest):
    def test_the_bench(self):
        self.assertIn('testItFailsForEachTrap', self.assert_ends(self.java(*CLASS_PATH, 'BenchCases')).stdout)

    def test_a_topic_is_written_and_read_from_each_cursor(self):
        self.start([ARCHIVE, '--dir', self.dir, '--archive-dir', 'archive', '--topic', 't']).await_line('ready in')
        self.assertEqual(self.assert_ends(self.java(*CLASS_PATH, 'TopicCases', self.dir)).stdout, '[a, b, c]\n[b, c]\n[c]\n')
        await_that(lambda: run([FULMAR, 'archive', 'purge', '--dir', self.dir, '0']).returncode == 0, 'the run is purged')
        lost = self.assert_ends(self.java(*CLASS_PATH, 'TopicCases', self.dir, '2001-01-01T00:00:00Z')).stdout
        self.assertRegex(lost, '^REFUSED .*has deleted.* cursor t2-')

    def test_a_raw_server_answers_its_caller(self):
        self.driver('--port', 'udp', '--allow-raw')
        port = udp_port()
        self.java(*CLASS_PATH, 'RawEcho', self.dir, f'127.0.0.1:{port}').await_line('ready')
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as caller:
            caller.settimeout(30)
            caller.sendto(b'ping', ('127.0.0.1', port))
            self.assertEqual(caller.recvfrom(100), (b'ping %d' % caller.getsockname()[1], ('127.0.0.1', port)))

    def test_several_jvms_unpack_at_once(self):
        for jvm in [self.java(*CLASS_PATH, 'Probe', '--identify') for _ in range(3)]:
            self.assertIn('{"application":"probe","version":1}', self.assert_ends(jvm).stdout)

    def fat_jar(self, change):
        with zipfile.ZipFile('fat.jar', 'w') as fat:
            for path in JAR, CASES:
                with zipfile.ZipFile(path) as jar:
                    for name in jar.namelist():
                        if name.endswith('.class') and name != 'module-info.class':
                            fat.writestr(change(name.encode()).decode(), change(jar.read(name)))
                        elif '.so' in name:
                            fat.writestr(name, jar.read(name))
        return self.java('-cp', 'fat.jar', 'Probe', '--identify')

    def test_a_fat_jar_may_move_the_package_but_not_rename_its_classes(self):
        """The new names are as long as the old ones, so the class files stay valid."""
        moved = self.fat_jar(lambda code: re.sub(rb'(?<!META-INF/)fulmar/', b'my/lib/', code))
        self.assertIn('"probe"', self.assert_ends(moved).stdout)
        renamed = self.fat_jar(lambda code: code.replace(b'fulmar/Host', b'fulmar/Aaaa'))
        self.assert_refused(renamed, 1, 'renamed or removed fulmar/Host')

    def test_a_jar_that_cannot_load_says_why(self):
        self.assert_refused(self.java(*CLASS_PATH, '-Dos.arch=vax', 'Probe'), 1, 'Linux-vax', 'built on')
        unwritable = self.java(*CLASS_PATH, '-Djava.io.tmpdir=/proc', 'Probe')
        self.assert_refused(unwritable, 1, 'cannot unpack', '-Djava.io.tmpdir')

    def test_a_noexec_folder_says_so(self):
        unshare = ['unshare', '--mount', *([] if IS_ROOT else ['--user', '--map-root-user'])]
        if subprocess.run([*unshare, 'true'], check=False).returncode != 0:
            self.skipTest('this kernel gives no namespaces')
        mounted = [*unshare, 'sh', '-c', 'mount -t tmpfs -o noexec none "$0" && exec "$@"', self.temporary]
        self.assert_refused(self.java(*CLASS_PATH, 'Probe', prefix=mounted), 1, 'noexec', self.temporary, '-Djava.io.tmpdir')

    def test_what_the_jar_holds(self):
        with zipfile.ZipFile(JAR) as jar, open(JAR.replace('.jar', '.pom'), 'rb') as pom:
            self.assertEqual(jar.read('META-INF/maven/fulmar/fulmar/pom.xml'), pom.read())
            libraries = {os.path.basename(name): jar.extract(name) for name in jar.namelist() if '.so' in name}
        # A search path that leaves the private folder would load what anybody has put into the temporary one.
        for name, paths in (('libfulmar_jni.so', ['[$ORIGIN]']), ('libfulmar_c.so.1', [])):
            lines = subprocess.check_output(['readelf', '--dynamic', libraries[name]], text=True).splitlines()
            self.assertEqual([line.split()[-1] for line in lines if 'PATH)' in line], paths)
            self.assertEqual([line for line in lines if 'librte' in line], [])
        module = self.java('-p', JAR, '--add-modules', 'fulmar', '--enable-native-access=fulmar', '-cp', CASES,
                           'Probe', '--identify')
        self.assertIn('"probe"', self.assert_ends(module).stdout)


class Traps(JavaTest):
    def test_other_jvms_reveal_each_trap(self):
        self.assert_ends(self.java(*CLASS_PATH, '-Dtraps=enums,locale,charset,hash', 'BenchCases'))


if __name__ == '__main__':
    main()
