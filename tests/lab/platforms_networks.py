"""A sealed site in each network of the guide's page on platforms. The kernel of a new namespace routes between the hosts' ports,
and the responder here answers their ARP."""
import contextlib
import os
import pathlib
import re
import socket
import sys
import threading

from debian import ROOT, command
from harness import Process

GUIDE = pathlib.Path(ROOT, 'apps/manual/guide/platforms.md')
ROUTERS_MAC = '12:34:56:78:9a:bc'
ARP = 0x0806


def answer_arp(interface, answers_all):
    own = bytes.fromhex(ROUTERS_MAC.replace(':', ''))
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as cable:
        cable.bind((interface, ARP))
        while frame := cable.recv(100):
            asker, asked = frame[22:32], frame[38:42]
            if frame[21] == 1 and (answers_all or asked[3] == 1):
                cable.send(asker[:6] + own + frame[12:21] + b'\2' + own + asked + asker)


def lay_cables(hosts, mtu, answers_all):
    pathlib.Path('/proc/sys/net/ipv4/ip_forward').write_text('1')
    command('sh', '-ec', 'ip link set lo up; ip address add 10.0.10.200/32 dev lo')
    for number, host in enumerate(hosts):
        command('sh', '-ec', f"""ip netns add {number}
            ip link add to{number} address {ROUTERS_MAC} mtu {mtu} up type veth peer name fast mtu {mtu} netns {number}
            ip -n {number} link set lo up; ip -n {number} link set fast up; ip route add {host} dev to{number}""")
        threading.Thread(target=answer_arp, args=(f'to{number}', answers_all), daemon=True).start()


def serve(bank, *words):
    for folder in ('/run', '/dev/shm'):
        command('mount', '-t', 'tmpfs', 'own', folder)
    os.chdir('/run')
    lay_cables(words[:3], 1460 if 'mtu=1460' in words[4] else 1500, '--router' not in words)
    assert 'warning' not in command('fulmar', 'init', 'prod', *words, '--ssh', 'a,b,c', '--application', bank)
    with contextlib.ExitStack() as processes:
        for number in range(3):
            etc = pathlib.Path(f'/run/prod/host{number}/etc')
            for file in etc.rglob('*.toml'):
                file.write_text(file.read_text().replace('/etc/fulmar', str(etc)).replace('/dev/shm/', f'/dev/shm/{number}'))
            inside = 'nsenter', f'--net=/run/netns/{number}'
            processes.enter_context(Process([*inside, 'fulmar-node', '--config', etc / 'fulmar-node-prod.toml',
                                             '--dir', f'log{number}', '--election-timeout', '2s'])).await_line('ready: ', 60)
            processes.enter_context(Process([*inside, bank, '--cluster', etc / 'prod/bank.toml']))
        command('fulmar', 'status', '--cluster', 'prod', '--wait', '--whole', '--live', 'bank=3', '--timeout', '60')
        assert 'alice has 100' in command('fulmar', 'send', '--cluster', 'prod', 'alice 100')


def play_networks(run, programs, bank):
    rows = dict(re.findall(r'^\| (.*) \| `(10\..*)` \|$', GUIDE.read_text(), re.M))
    assert len(rows) == 3, rows
    for name, words in rows.items():
        run.say(name)
        command('unshare', '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc', 'env',
                f'PATH={programs}:{os.environ["PATH"]}', f'PYTHONPATH={ROOT}/tests', sys.executable, __file__, str(bank),
                *re.sub(r'pci:[\w:.]+', 'af_packet:fast', words).split())
    return list(rows)


if __name__ == '__main__':
    assert os.getpid() == 1, 'play_networks() starts this in namespaces of its own'
    serve(*sys.argv[1:])
