"""Runs apps/manual/guide/deploying.md on three hosts, with the programs of apps/manual/guide/writing.md.

A host is a root shell with its own network, processes, /etc, /var/lib and /dev/shm. A bridge joins the hosts."""
import pathlib
import re
import shutil
import subprocess
import unittest

from pages import ALONE, BUILD, INSTALL, PREPARE, ROOT, TRAP, PageTest, blocks, table
from harness import IS_ROOT, main

PAGE = 'apps/manual/guide/deploying.md'
# What `apt install` of the package does. The programs are mounted, because the user fulmar may not reach the build.
PACKAGE = f'''overlay /etc
overlay /usr/bin
mount -t tmpfs -o mode=755 tmpfs /var/lib
getent passwd fulmar > /dev/null || useradd --system --user-group fulmar
mkdir -p /etc/fulmar /etc/systemd/system
cp {ROOT}/scripts/packaging/*.toml /etc/fulmar/
for program in fulmar fulmard fulmar-node; do
    touch /usr/bin/$program
    mount --bind {BUILD}/apps/$program/$program /usr/bin/$program
done
systemctl() {{ {ROOT}/tests/readme/systemctl.py "$@"; }}
'''


def firewall():
    """Returns commands that close every port but those of the page's table."""
    rules = ''.join(f'{protocol.lower()} dport {ports} accept; ' for ports, protocol, *_ in table(PAGE, 'port'))
    return ("nft 'table ip manual { chain input { type filter hook input priority 0; policy drop; "
            f"ct state established,related accept; {rules}counter; }}; }}'\n")


class Host:
    def __init__(self, test):
        self.shell = test.start([*ALONE, 'bash'], stdin=subprocess.PIPE)
        self._script = pathlib.Path(test.folder, f'script-{self.shell.pid}')
        self._count = 0
        self.run(PREPARE + TRAP)

    def run(self, commands):
        """Returns what the host has printed meanwhile."""
        begin = len(self.shell.stdout)
        self._count += 1
        self._script.write_text(commands, encoding='utf-8')
        self.shell.send(f'source {self._script} < /dev/null; echo "script {self._count} is done"\n')
        try:
            self.shell.await_line(f'script {self._count} is done', 60)
        except AssertionError as error:
            raise AssertionError(f'{commands}\n{self.shell.stdout[-6000:]}\n{self.shell.stderr[-6000:]}') from error
        return self.shell.stdout[begin:]


class Deployment(PageTest):
    def setUp(self):
        if not IS_ROOT:
            raise unittest.SkipTest('the services run as the user fulmar, which needs root')
        super().setUp()

    def host(self):
        host = Host(self)
        self.addCleanup(host.shell.kill)  # unshare ignores SIGTERM.
        return host

    def make_hosts(self):
        switch = self.host()
        switch.run('ip link add switch up type bridge\n')
        hosts = [self.host() for _ in range(3)]
        for number, host in enumerate(hosts):
            subprocess.run(['ip', 'link', 'add', f'host{number}', 'netns', str(switch.shell.pid), 'type', 'veth',
                            'peer', 'name', 'eth0', 'netns', str(host.shell.pid)], check=True)
            switch.run(f'ip link set host{number} master switch up\n')
            host.run(f'ip address add 10.0.0.1{number}/24 dev eth0\nip link set eth0 up\n{PACKAGE}'
                     f'cd {self.folder}/site\nid={number} address=10.0.0.1{number}\n')
        return hosts

    def test_three_hosts(self):
        programs = [block for block in blocks('apps/manual/guide/writing.md')
                    if re.search(r'^g\+\+ (bank|teller)\.cc', block, re.M)]
        first, *others = blocks(PAGE)
        self.assertTrue(first.startswith('# On the build machine\n'), first)
        self.run_script(f'{TRAP}{INSTALL}{"".join(programs)}{first}')

        hosts = self.make_hosts()
        if shutil.which('nft'):
            for host in hosts:
                host.run(firewall())
        else:
            print('nft is missing, so the table of ports is not checked; install the package nftables')
        for block in others:
            for host in {'# On every host': hosts, '# On host 0': hosts[:1]}[block.partition('\n')[0]]:
                host.run(block)

        output = hosts[0].shell.stdout
        for text in ('alice has 100\n', 'alice has 70\n', 'fulmar-node@main ended with status 0', 'bank ended with status 1'):
            self.assertIn(text, output)
        self.assertNotIn('warning:', hosts[0].shell.stderr)
        self.assertIn('fulmar_up 1', hosts[1].run(
            "exec 3<> /dev/tcp/10.0.0.10/9464\nprintf 'GET /metrics HTTP/1.0\\r\\n\\r\\n' >&3\ngrep ^fulmar_up <&3\n"))
        self.assertIn('status 1', hosts[0].run(
            'FULMAR_DIR=/dev/shm/fulmard-main TELLER_LOGIN=teller:wrong ./teller $members "alice 1" || echo status $?\n'))
        hosts[1].run('fulmar sequencer halt bank\n')
        for host in hosts:
            host.shell.await_line('bank ended with status 3')


if __name__ == '__main__':
    main()
