"""What is typed wrong is refused in one line that says what to type: exit status 2, and nothing started."""
import json
import os
import pathlib
import socket

from harness import FULMAR, FULMARD, PERF, SystemTest, await_that, json_lines, main, run, udp_port


def kilobytes(path, field):
    """Of a file that the kernel has for people: a line for each field."""
    with open(path, encoding='ascii') as file:
        return next(int(line.split()[1]) for line in file if line.startswith(field + ':'))


class CommandLine(SystemTest):
    def refused(self, args, *words, env=None, status=2, is_json=False):
        with self.subTest(args=' '.join(args[1:]), env=env):
            process = run(args, env=env)
            self.assertEqual(process.returncode, status, process.output())
            self.assert_one_line(process, *words)
            if is_json:
                told = json.loads(process.stdout)
                self.assertEqual((told['pass'], [word for word in words if word not in told['error']]), (False, []))
            else:
                self.assertEqual(process.stdout, '')

    def test_a_refusal_is_json_too_unless_it_would_pass_for_a_row(self):
        self.refused([FULMAR, 'status', '--json', '--dri'], '--dri', is_json=True)
        self.refused([FULMAR, 'cluster', 'transfer', '--json'], 'MEMBER', is_json=True)
        self.refused([FULMAR, 'secure', 'renew', self.dir, '--json'], self.dir, status=1, is_json=True)
        self.refused([FULMAR, 'cluster', 'move', '--to', 'b', '--json', '--members', 'x=y'], 'x=y', status=1, is_json=True)
        self.refused([FULMAR, 'stat', '--json', '--dir', self.dir], self.dir, status=1)

    def test_unknown_words_get_the_nearest_known_one(self):
        self.refused([FULMARD, '--threding', 'shared'], 'threding', 'threading')
        self.refused([FULMARD, '--dri=/tmp/x'], '--dri')
        self.refused([FULMARD, '-Daeron.mtu.lenght=8k', '--no-such-thing', '1'], 'no-such-thing')
        self.refused([FULMARD], 'FULMAR_PROT', 'FULMAR_PORT', env={'FULMAR_PROT': 'udp'})
        self.refused([FULMAR, 'sta'], 'stat')
        self.refused([FULMAR, 'stat', '--jsn'], '--json')
        self.refused([FULMAR], 'fulmar --help')

    def test_foreign_names_are_kept_and_told(self):
        process = run([FULMARD, '--dir', self.dir, '-Daeron.no.such.thing=1', '--print-config'],
                      env={'AERON_NO_SUCH_THING': '1'})
        self.assertEqual(process.returncode, 0, process.output())
        self.assertIn('aeron.no.such.thing', process.stdout)
        self.assertIn('AERON_NO_SUCH_THING', process.stdout)

    def test_values_out_of_range_name_the_limit(self):
        self.refused([FULMARD, '--mtu-length', '33'], 'mtu-length', '33')
        self.refused([FULMARD, '--term-buffer-length', '100k'], 'term-buffer-length')
        self.refused([FULMARD, '--client-liveness-timeout', 'soon'], 'client-liveness-timeout', 'soon')
        self.refused([FULMARD, '--threading', 'both'], 'both', 'dedicated')
        self.refused([FULMARD, '--config', '/nonexistent.toml'], '/nonexistent.toml')
        self.refused([FULMARD], 'AERON_MTU_LENGTH', env={'AERON_MTU_LENGTH': 'big'})

    def test_a_wrong_number_or_time_says_what_to_type(self):
        members = ['--members', f'0=127.0.0.1:{udp_port()}']
        for verb in (['sequencer', 'snapshot', 'engine', *members], ['cluster', 'snapshot'], ['archive', 'list'], ['pub']):
            self.refused([FULMAR, *verb, '--timeout', 'soon'], '--timeout', "'soon' is not a time", 'such as 30s')
            self.refused([FULMAR, *verb, '--timeout', '0s'], '--timeout', 'is not a number above 0')
        self.refused([FULMAR, 'stat', '--watch', '1y'], '--watch', "'1y' is not a time")
        self.refused([FULMAR, 'sub', '--count', 'many'], '--count', "'many' is not a number above 0")
        self.refused([FULMAR, 'archive', 'dump', '--from=-1'], '--from', "'-1' is not a number of 0 or more")

    def test_a_time_may_have_a_unit(self):
        driver = self.driver()
        for typed, seconds in (('0.05', '0.05'), ('50ms', '0.05'), ('20000US', '0.02'), ('1s', '1')):
            with self.subTest(typed=typed):
                unheard = driver.fulmar('pub', '--message', 'x', '--channel', 'aeron:ipc', '--timeout', typed)
                self.assert_refused(unheard, 1, f' {seconds} s')

    def test_flags_and_settings_read_values_alike(self):
        shown = run([FULMARD, '--image-liveness-timeout', '1h', '--term-buffer-length', '4MB', '--print-config']).stdout
        self.assertIn('image-liveness-timeout = 3600s ', shown)
        self.assertIn('term-buffer-length = 4m ', shown)
        driver = self.driver()
        reader = self.start([FULMAR, 'sub', '--dir', self.dir, '--channel', 'aeron:ipc', '--stream', '10', '--count', '09'])
        sent = driver.fulmar('pub', '--channel', 'aeron:ipc', '--stream', '010', '--message', 'x', '--count', '9',
                             '--timeout', '2w')
        self.assertEqual((sent.returncode, reader.wait()), (0, 0), sent.output() + reader.output())
        self.assertEqual(reader.stdout.splitlines().count('x'), 9)

    def test_a_command_that_deletes_refuses_an_ambiguous_value(self):
        for flag, value, why in (('--keep', '1M', 'minutes or months'), ('--keep', '6m', 'write 6min'),
                                 ('--keep', '30', 'has no unit'), ('--max-size', '500', 'counts bytes')):
            self.refused([FULMAR, 'backup', 'prune', self.scratch, flag, value, '--yes'], flag, why)

    def test_output_that_cannot_be_written_is_a_failure(self):
        self.driver()
        for verb in ('stat', 'metrics'):
            self.refused(['sh', '-c', 'exec "$@" >/dev/full', 'sh', FULMAR, verb, '--dir', self.dir], 'incomplete', status=1)

    def test_an_empty_list_of_members_verifies_no_backup(self):
        self.refused([FULMAR, 'backup', 'verify', self.scratch, '--members', ''], '--members')

    def test_ports_that_cannot_be(self):
        for spec, *words in [('upd', 'udp'), ('udp,mtu=5', 'mtu'), ('udp,ip=1.2.3', '1.2.3'),
                             ('udp,fault=loss:2', 'loss:2'), ('udp,fualt=none', 'fault'),
                             ('af_packet:', 'af_packet'), ('memif:server:relative.sock', 'absolute'),
                             ('', "port ''")]:
            with self.subTest(spec=spec):
                process = run([FULMARD, '--dir', self.dir, '--port', spec])
                self.assertIn(process.returncode, (1, 2), process.output())
                self.assert_one_line(process, *words)
                self.assertFalse(os.path.exists(self.dir), 'nothing is made for a driver that cannot start')

    def test_print_config_shows_each_origin(self):
        config = os.path.join(self.scratch, 'driver.toml')
        with open(config, 'w', encoding='ascii') as file:
            file.write('mtu-length = "4096"\nterm-buffer-length = "2m"\nipc-mtu-length = "2048"\n')
        process = run([FULMARD, '--dir', self.dir, '--config', config, '-Daeron.ipc.mtu.length=4k',
                       '--term-buffer-length', '4m', '--print-config'],
                      env={'AERON_TERM_BUFFER_LENGTH': '8m', 'AERON_IPC_MTU_LENGTH': '8k'})
        self.assertEqual(process.returncode, 0, process.output())
        shown = dict(line.split(' = ', 1) for line in process.stdout.splitlines() if ' = ' in line)
        self.assertEqual(shown['dir'], f'{self.dir}  (--dir)')
        self.assertRegex(shown['mtu-length'], r'^(4k|4096)  \(.*driver\.toml.*\)$')
        self.assertRegex(shown['term-buffer-length'], r'^4m  \(--term-buffer-length\)$')
        self.assertRegex(shown['ipc-mtu-length'], r'^4k  \(-D.*\)$')
        self.assertRegex(shown['timer-interval'], r'\(default\)$')
        self.assertFalse(os.path.exists(self.dir), 'printing starts no driver')

    def test_properties_as_editors_save_them(self):
        text = 'aeron.mtu.length=4096\n'
        for saved in (text.encode('utf-8-sig'), text.encode('utf-16')):
            path = os.path.join(self.scratch, 'driver.properties')
            with open(path, 'wb') as file:
                file.write(saved)
            process = run([FULMARD, path, '--print-config'])
            self.assertIn('mtu-length = 4k  (file ', process.stdout)
        with open(path, 'wb'):
            pass
        self.assertEqual(run([FULMARD, path, '--print-config']).returncode, 0, 'an empty file says nothing')
        self.assert_refused(run([FULMARD, self.scratch, '--print-config']), 2, self.scratch)

    def test_the_main_thread_polls_where_it_is_the_invoker(self):
        driver = self.driver(env={'AERON_THREADING_MODE': 'INVOKER'})
        tasks = pathlib.Path(f'/proc/{driver.pid}/task')
        self.assertEqual({name.read_text().strip() for name in tasks.glob('*/comm')}, {'fulmard', 'fulmar-resource'})
        sub = self.start([FULMAR, 'sub', '--dir', driver.dir, '--count', '1', '--channel', 'aeron:ipc'])
        pub = driver.fulmar('pub', '--message', 'polled', '--channel', 'aeron:ipc')
        self.assertEqual(pub.returncode, 0, pub.output())
        self.assertEqual(sub.wait(), 0, sub.output())
        self.assertIn('polled', sub.stdout)
        self.assertEqual(driver.stop(), 0, driver.output())
        self.assertIn('ended: signal', driver.stdout)

    def test_a_table_of_names(self):
        port = udp_port()
        table = 'node0,127.0.0.1,127.0.0.2|node1,127.0.0.3,127.0.0.4'
        driver = self.driver(env={'AERON_NAME_RESOLVER_SUPPLIER': 'csv_table', 'AERON_NAME_RESOLVER_INIT_ARGS': table})
        channel = f'aeron:udp?endpoint=node0:{port}'
        sub = self.start([FULMAR, 'sub', '--dir', driver.dir, '--count', '1', '--channel', channel])
        pub = driver.fulmar('pub', '--message', 'by name', '--channel', channel)
        self.assertEqual(pub.returncode, 0, pub.output())
        self.assertEqual(sub.wait(), 0, sub.output())
        labels = [counter['label'] for counter in json_lines(driver.fulmar('stat', '--json').stdout)]
        self.assertIn('name node1: 0 is 127.0.0.3, 1 is 127.0.0.4', labels)

    def test_losses_as_the_stock_driver_is_told_of_them(self):
        arguments = 'rate=0.5|seed=7|recv-msg-mask=0x2'
        driver = self.driver(env={'AERON_UDP_CHANNEL_INCOMING_INTERCEPTORS': 'loss',
                                  'AERON_UDP_CHANNEL_TRANSPORT_BINDINGS_LOSS_ARGS': arguments})
        self.assertIn('port udp injects faults: loss:0.5+seed:7+dir:rx+frames:data\n', driver.stdout)

    def test_what_is_not_obeyed_is_told_and_ends_nothing(self):
        os.mkdir(self.dir)
        driver = self.driver('--dir-warn-if-exists', 'true', '--eal=--no-telemetry',
                             env={'AERON_DPDK_IP': '10.0.0.1', 'AERON_NAME_RESOLVER_SUPPLIER': 'mine'})
        for line in (f'{self.dir} exists', 'unused setting: AERON_DPDK_IP (env)',
                     "unused setting: name-resolver='mine' (env AERON_NAME_RESOLVER_SUPPLIER): "
                     'must be default or csv-table',
                     "unused setting: eal='--no-telemetry': no port is a device of DPDK"):
            self.assertEqual(driver.stdout.count(line + '\n'), 1, driver.output())
            self.assertIn('WARNING: ' + line,
                          [error['error'] for error in json_lines(driver.fulmar('errors', '--json').stdout)])
        self.assertEqual(driver.stderr, '')

    def test_directory_from_the_environment(self):
        for name in ('AERON_DIR', 'FULMAR_DIR'):
            process = run([FULMARD, '--print-config'], env={name: self.dir})
            self.assertIn(f'dir = {self.dir}  (env {name})', process.stdout)
            process = run([FULMAR, 'stat'], env={name: self.dir})
            self.assert_refused(process, 1, self.dir, 'fulmard --dir')

    def test_an_empty_directory_is_none(self):
        named = run([FULMARD, '--print-config'], env={'USER': 'alice'}).stdout
        self.assertIn('dir = /dev/shm/aeron-alice  (default)', named)
        empty = run([FULMARD, '--print-config'], env={'USER': 'alice', 'AERON_DIR': ''}).stdout
        self.assertIn('dir = /dev/shm/aeron-alice  (env AERON_DIR)', empty)

    def test_default_directory_is_the_same_for_both(self):
        for env in ({'USER': 'somebody-else'}, {}):
            with self.subTest(env=env):
                shown = run(['env', *([] if env else ['-u', 'USER']), FULMARD, '--print-config'], env=env)
                directory = next(line.split()[2] for line in shown.stdout.splitlines()
                                 if line.startswith('dir = '))
                text = run(['env', *([] if env else ['-u', 'USER']), FULMAR, 'stat', '--help'], env=env).stdout
                self.assertIn(directory, text)

    def test_missing_interface(self):
        for device in ('af_packet:nosuchif0', 'af_xdp:nosuchif0'):
            with self.subTest(device=device):
                process = run([FULMARD, '--dir', self.dir, '--port', device + ',ip=10.77.0.1/24'])
                self.assertEqual(process.returncode, 1, process.output())
                self.assert_one_line(process, 'nosuchif0')
                self.assertFalse(os.path.exists(self.dir))

    def test_port_in_use(self):
        driver = self.driver()
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as taken:
            taken.bind(('127.0.0.1', 0))
            port = taken.getsockname()[1]
            sub = driver.fulmar('sub', '--channel', f'aeron:udp?endpoint=127.0.0.1:{port}')
            self.assertEqual(sub.returncode, 1, sub.output())
            self.assert_one_line(sub, str(port), 'in use')
        # The driver is as good as before.
        free = udp_port()
        sub = self.start([FULMAR, 'sub', '--dir', driver.dir, '--count', '1', '--channel',
                          f'aeron:udp?endpoint=127.0.0.1:{free}'])
        pub = driver.fulmar('pub', '--message', 'x', '--channel', f'aeron:udp?endpoint=127.0.0.1:{free}')
        self.assertEqual(pub.returncode, 0, pub.output())
        self.assertEqual(sub.wait(), 0, sub.output())

    def test_channels_that_cannot_be(self):
        driver = self.driver()
        for channel, *words in [('aeron:upd?endpoint=localhost:40123', 'upd'),
                                ('aeron:udp', 'endpoint'),
                                ('aeron:udp?endpoint=localhost', 'localhost'),
                                ('aeron:udp?endpoint=localhost:99999', '99999'),
                                ('aeron:udp?endpoint=no.such.host.invalid:1', 'no.such.host.invalid'),
                                ('aeron:udp?endpoint=localhost:40123|mtu=7', 'mtu'),
                                ('nonsense', 'nonsense'),
                                ('aeron:ipc?term-length=100', 'term-length')]:
            with self.subTest(channel=channel):
                pub = driver.fulmar('pub', '--message', 'x', '--channel', channel)
                self.assertEqual(pub.returncode, 1, pub.output())
                self.assert_one_line(pub, *words)
        self.assertEqual(len([line for line in json_lines(driver.fulmar('errors', '--json').stdout)]), 8)

    def test_a_driver_inside_takes_hugepages_or_not(self):
        if kilobytes('/proc/meminfo', 'HugePages_Free') < 64:
            self.skipTest('this machine has too few hugepages: scripts/hugepages 128m')
        for choice, takes_some in (('on', True), ('off', False)):
            for role in (['echo', '--role', 'pong'], ['stream', '--role', 'sub']):
                with self.subTest(choice=choice, role=role):
                    process = self.start([PERF, *role, '--inline', '--port', 'ring:a', '--hugepages', choice])
                    stat = [FULMAR, 'stat', '--dir', f'/dev/shm/fulmar-{process.pid}']
                    await_that(lambda: 'rcv-channel' in run(stat).stdout, 'the subscription', process=process)
                    self.assertEqual(kilobytes(f'/proc/{process.pid}/status', 'HugetlbPages') > 0, takes_some)

    def test_round_trips_are_measured_beside_idle_streams(self):
        driver = self.driver()
        common = ['--dir', driver.dir, '--idle', '5', '--warmup', '0', '--json']
        self.start([PERF, 'echo', '--role', 'pong', *common])
        ping = run([PERF, 'echo', '--role', 'ping', '--messages', '20', *common], 60)
        self.assertEqual(ping.returncode, 0, ping.output())
        figures = json_lines(ping.stdout)[-1]
        self.assertEqual((figures['messages'], figures['idle_streams']), (20, 5))

    def test_a_measurement_that_runs_for_a_time_says_that_it_ignores_a_count(self):
        common = [PERF, 'crowd', '--dir', self.driver().dir, '--streams', '1', '--duration', '0.01']
        self.assertIn('--messages is ignored', run([*common, '--messages', '5'], 60).stderr)
        self.assertNotIn('--messages', run(common, 60).stderr)

    def test_hugepages_that_are_not_there(self):
        if kilobytes('/proc/meminfo', 'HugePages_Total') > 0:
            self.skipTest('this machine has hugepages')
        process = run([PERF, 'raw', '--role', 'pong', '--port', 'ring:a', '--hugepages', 'on'])
        self.assertIn(process.returncode, (1, 2), process.output())
        self.assert_one_line(process, 'hugepages')


if __name__ == '__main__':
    main()
