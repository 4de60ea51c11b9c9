"""Runs the whole guide in one shell, as its reader does. No file is edited by hand. Its packets show nothing.

A machine has its own network, processes, /etc, /var/lib and /dev/shm. A bridge joins the machines and the reader's shell."""
import pathlib
import shutil

from capture import CAPTURE, leaks
from pages import ALONE, BUILD, GUIDE, INSTALL, ROOT, TRAP, PageTest, blocks, table
from harness import IS_ROOT, main

DEPLOYING = 'apps/manual/guide/deploying.md'
MACHINES = ['10.0.0.10', '10.0.0.11', '10.0.0.12', '10.0.0.13', '10.0.0.20']
# Each deployment copies the programs, so they are stripped.
# The reader gives `fulmar dev` a terminal of its own. The default timeouts of an election and of a switch are too short
# beside other tests.
READER = '''export CXXFLAGS='-O0 -s' FULMAR_NODE_ELECTION_TIMEOUT=1s
fulmar() {
    if [ "$1 ${2:-}" = 'sequencer switch' ]; then command fulmar "$@" --timeout 60; return; fi
    if [ "$1" != dev ]; then command fulmar "$@"; return; fi
    env --default-signal=INT fulmar "$@" > ../dev.log &
    until grep ^ready ../dev.log; do kill -0 $!; sleep 0.1; done
}
'''
STAND_INS = {
    'ssh': 'exec nsenter --all --wd=/ --target "$(< "$HOME/$1.pid")" '
           'env -i PATH=/usr/local/bin:/usr/bin:/usr/sbin sh -c "${*:2}"',
    'scp': 'tar -C "$(dirname "$1")" -c "$(basename "$1")" | ssh "${2%%:*}" tar -C "${2#*:}" -x',
}
# What `apt install` of the package does. The programs are mounted, because the user fulmar may not reach the build.
PACKAGE = f'''mount -t tmpfs tmpfs /dev/shm
mount -t proc proc /proc
overlay /etc
overlay /usr/bin
for folder in /var/lib /usr/local /run; do mount -t tmpfs -o mode=755 tmpfs $folder; done
getent passwd fulmar > /dev/null || useradd --system --user-group fulmar
mkdir -p /etc/fulmar /etc/systemd/system /usr/local/bin /run/systemd/system
for program in fulmar fulmard fulmar-node; do
    touch /usr/bin/$program
    mount --bind {BUILD}/apps/$program/$program /usr/bin/$program
done
ln -sf {ROOT}/tests/readme/systemctl /usr/bin/systemctl
ln -s $HOME/$address.log /run/journal
'''
# What each page prints.
PRINTED = {
    'first-answer': ['alice has 100\n', 'declined: alice has only 70\n', 'No problems\n', ': alice has 70\n'],
    'writing': ['all replicas computed the same\n'],
    'deploying': ['alice has 100\n', 'alice has 70\n', 'alice has 75\n', 'At risk', 'fulmar-prod-teller'],
    'operating': ['bob has 7\n', *(f'{host}: restart fulmar-node@prod\n' for host in MACHINES[:3])],
    'backup': ['restorable ', 'nothing to remove', 'alice has 76\n'],
    'new-builds': ['"verdict":"equal"', '"verdict":"different"', 'version 2 by hand-over', 'alice now has 77\n'],
    'bugs': ['(unlucky): pass that event with `fulmar sequencer skip bank ', 'alice now has 91\n'],
    'upgrading': ['at the newest level'],
    'security': ['night-shift.operator.prod', 'member 3 is added', ' denied ', 'Step 3 of 3', 'alice now has 92\n'],
}
# After the guide, the rotated login works, and the removed one does not.
LAST = '''ssh 10.0.0.20 'teller --cluster /etc/fulmar/prod/teller.toml "alice 1"' | grep 'alice now has 93'
if ssh 10.0.0.20 'teller --cluster /etc/fulmar/prod/till.toml "alice 1"'; then false; fi
ssh 10.0.0.10 stat -c %U.%a /etc/fulmar/prod/host0.secure/key.pem | grep -x root.440
if ssh 10.0.0.10 runuser -u fulmar-prod-bank -g fulmar -- cat /etc/fulmar/prod/host0.secure/key.pem; then false; fi
printf 'GET /metrics HTTP/1.0\\r\\nAuthorization: Bearer %s\\r\\n\\r\\n' "$(< prod/ops/ops.secure/token)" |
    openssl s_client -quiet -verify_return_error -verify_ip 10.0.0.13 -CAfile prod/ops/ops.secure/authority.pem 10.0.0.13:9464 |
    grep '200 OK'
'''


def firewall():
    """Returns a command that closes every port but those of the page's table."""
    if not shutil.which('nft'):
        print('nft is missing, so the table of ports is not checked; install the package nftables')
        return ''
    rules = ''.join(f'{protocol.lower()} dport {ports} accept; ' for ports, protocol, *_ in table(DEPLOYING, 'port'))
    return ("nft 'table ip manual { chain input { type filter hook input priority 0; policy drop; "
            f"ct state established,related accept; {rules}}}; }}'\n")


class Guide(PageTest):
    def machines(self):
        """Returns the commands that make the machines."""
        folder = pathlib.Path(self.folder)
        (folder / 'bin').mkdir()
        for name, command in STAND_INS.items():
            (folder / 'bin' / name).write_text(f'#!/bin/bash\n{command}\n', encoding='utf-8')
            (folder / 'bin' / name).chmod(0o755)
        boot = f'set -e\n{PACKAGE}{firewall()}touch $HOME/$address.log\nsleep infinity & wait\n'
        (folder / 'boot').write_text(boot, encoding='utf-8')
        return f'''PATH=$HOME/bin:$PATH
export -f overlay
ip link add switch up type bridge
ip address add 10.0.0.1/24 dev switch
for address in {" ".join(MACHINES)}; do
    address=$address {" ".join(ALONE)} bash $HOME/boot &
    until [ -e $HOME/$address.log ]; do kill -0 $!; sleep 0.05; done
    pid=$(tr -d ' ' < /proc/$!/task/$!/children)
    echo $pid > $HOME/$address.pid
    ip link add to$pid master switch up type veth peer name eth0 netns $pid
    ssh $address "ip link set lo up; ip address add $address/24 dev eth0; ip link set eth0 up"
done
'''

    def test_from_nothing_to_production(self):
        script = f'{TRAP}{INSTALL}{READER}'
        for page in GUIDE if IS_ROOT else GUIDE[:GUIDE.index(DEPLOYING)]:
            script += f'{self.machines() + CAPTURE if page == DEPLOYING else ""}echo "== {page}"\n{"".join(blocks(page))}'
        try:
            shell = self.run_script(script + (LAST if IS_ROOT else ''), timeout=1800)
        except AssertionError as error:
            journals = [f'{log.name}:\n{log.read_text()[-3000:]}' for log in sorted(pathlib.Path(self.folder).glob('*.log'))]
            raise AssertionError('\n'.join([str(error), *journals])) from None
        for part in shell.stdout.split('== apps/manual/guide/')[1:]:
            for text in PRINTED[part.partition('.md')[0]]:
                self.assertIn(text, part)
        self.assertNotIn('warning:', shell.stderr)
        if not IS_ROOT:
            self.skipTest('the first pages pass; the services of the others run as the user fulmar, which needs root')
        self.assertEqual(leaks(self.folder), set())


if __name__ == '__main__':
    main()
