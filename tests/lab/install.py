#!/usr/bin/env python3
"""The packages of this checkout in a clean Debian, which has neither the checkout nor a compiler: the demo's stream over a lossy
link, a message by hand, a cluster's member, then programs of one's own against the libraries, Python and Java, and sites on
sockets and on cards. scripts/lab gives this process mounts of its own."""
import contextlib
import glob
import os
import re
import shutil
import sys

import lab
from debian import ROOT, Debian, command, lend_tools, own_release, packages
from harness.config import config_text
from install_bypass import play_bypass
from install_hosts import HOSTS_NEED, hosts_disk
from install_languages import play_languages
from install_services import play_services
from install_site import play_site

# As the services' user, who has no rights, in an empty folder.
AS_USER = 'cd "$(mktemp -d)"'
PKG_CONFIG = 'g++ -I/user /user/%s.cc -o /tmp/%s $(pkg-config --cflags --libs %s)\n'
# Of Meson's unity builds some sizes are wrong: scripts/checks/unity.py sees to that of scripts/build.
MESON = '''
cd /user
meson setup /tmp/meson -Dunity=on %s -Dfulmar:optimization=0
ninja -C /tmp/meson client driver sequencer
'''
TARBALL = AS_USER + '''
tar -xf /packages/fulmar_*.tar.gz
timeout 60 ./fulmar_*/selftest
mkdir -p -m 700 /tmp/dpdk  # as this user's programs leave it for those of the next steps
'''
STREAM = AS_USER + '''
fulmar-perf stream --role sub --inline --port memif:server:$PWD/link,fault=loss:0.01 --messages 100000 --json >sub &
fulmar-perf stream --role pub --inline --port memif:client:$PWD/link --messages 100000 --size 32-4096 --json
wait $!
cat sub
'''
MESSAGE = AS_USER + '''
export FULMAR_DIR=/dev/shm/by-hand
fulmard --port udp >driver &
driver=$!
until grep -q ready driver; do kill -0 $!; sleep 0.1; done
fulmar sub --count 1 &
echo hello | fulmar pub
wait $!
%s
kill $driver
wait $driver
'''
CONFIG = {'id': 0, 'dir': 'node', 'services': ['kv'], 'driver-dir': '/dev/shm/member', 'members': {0: '127.0.0.1:20000'}}
MEMBER = AS_USER + f'''
cat >node.toml <<END
{config_text(CONFIG)}END
fulmar-node --config node.toml >said &
fulmar cluster found --dir /dev/shm/member
until grep -q "leads in term" said; do kill -0 $!; sleep 0.1; done
fulmar cluster status --dir /dev/shm/member
kill $!
wait $!
'''


def package(debian, name):
    return './packages/' + os.path.basename(glob.glob(f'{debian.root}/packages/{name}_*.deb')[0])


def try_programs(debian, step):
    step('tarball', lambda: debian.do(TARBALL, 'daemon'), 'PASS')
    debian.apt('update')
    step('install', lambda: debian.install(package(debian, 'fulmar')))
    texts = debian.do('zcat /usr/share/man/man1/fulmar.1.gz; cat /usr/share/bash-completion/completions/fulmar')
    assert re.search(r'\bstat\b.* errors\b', texts), texts
    step('stream', lambda: debian.do(STREAM, 'fulmar'), '"lost":0')
    step('message', lambda: debian.do(MESSAGE % '', 'fulmar'), 'hello')
    step('member', lambda: debian.do(MEMBER, 'fulmar'))


def try_libraries(debian, step):
    """With pkg-config, CMake and Meson, in this order: a library is not to hide that another lacks something."""
    shutil.copytree(f'{ROOT}/tests/install/user', f'{debian.root}/user')
    debian.install('g++', 'pkg-config', package(debian, 'libfulmar-dev'), package(debian, 'libfulmar-c1'))
    lend_tools(debian.root)
    assert not glob.glob(f'{debian.root}/usr/include/dpdk')
    step('client by pkg-config', lambda: debian.do(PKG_CONFIG % ('client', 'client', 'fulmar')))
    step('its message', lambda: debian.do(MESSAGE % '/tmp/client', 'fulmar'), 'hello', 'hello')
    step('driver on sockets', lambda: debian.do(PKG_CONFIG % ('socket_driver', 'socket_driver', 'fulmar-socket-driver')))
    step('its echo', lambda: debian.do(f'{AS_USER}; /tmp/socket_driver', 'fulmar'), 'hello')
    step('C by pkg-config', lambda: debian.do('gcc -std=c99 /user/c/stream.c -o /tmp/c $(pkg-config --cflags --libs fulmar-c)'))
    step('its stream', lambda: debian.do('/tmp/c', 'fulmar'), 'hello')
    debian.install('make', package(debian, 'libfulmar-driver-dev'))
    step('driver by pkg-config', lambda: debian.do(PKG_CONFIG % ('driver', 'driver', 'fulmar-driver')))
    step('its own message', lambda: debian.do('/tmp/driver', 'fulmar'), 'hello')
    step('all by CMake', lambda: debian.do('cmake -S /user -B /tmp/made && cmake --build /tmp/made'))
    for name in ('driver', 'sequencer'):
        step(f'its {name}', lambda: debian.do(f'/tmp/made/{name}', 'fulmar'), 'hello')
    shutil.copy(f'{ROOT}/tests/install/first_answer.sh', f'{debian.root}/user')
    step('first answer', lambda: debian.do('bash /user/first_answer.sh', 'daemon'),
         'all replicas computed the same', 'alice has 100')


def try_sources(debian, step):
    """A project of Meson's takes a git URL, and builds what it uses."""
    debian.install('git', 'meson', 'libcli11-dev', 'libtomlplusplus-dev')
    command('git', 'clone', '--quiet', '--bare', ROOT, f'{debian.root}/fulmar.git')
    with open(f'{ROOT}/apps/manual/reference/building.md', encoding='utf-8') as page:
        wrap = re.search(r'^```ini\n(\[wrap-git\]\n.*?)^```$', page.read(), re.M | re.S)[1]
    os.mkdir(f'{debian.root}/user/subprojects')
    with open(f'{debian.root}/user/subprojects/fulmar.wrap', 'w', encoding='utf-8') as file:
        file.write(re.sub('^revision = .*$', 'revision = HEAD', wrap, flags=re.M).replace('/path/to/fulmar', '/fulmar.git'))
    with open(f'{ROOT}/scripts/build', encoding='utf-8') as script:
        unity_size = re.search(r'-Dunity_size=\d+', script.read())[0]
    step('all by Meson', lambda: debian.do(MESON % unity_size))
    step('its driver', lambda: debian.do('/tmp/meson/driver', 'fulmar'), 'hello')


def try_parts(debian, older, step):
    try_programs(debian, step)
    debian.install('systemd-sysv')
    play_services(debian, older, step)
    try_libraries(debian, step)
    debian.apt('purge', 'fulmar', 'libfulmar-dev')
    step('removal', lambda: debian.do(
        'left=$(ls -d /usr/bin/fulmar* /etc/fulmar /usr/include/fulmar || true); echo "$left" | grep -c ^/ && exit 1; true'))
    try_sources(debian, step)


def try_sites(debian, options, step):
    debian.install(package(debian, 'fulmar'))
    lend_tools(debian.root)
    if options.bank:
        os.mkdir(f'{debian.root}/root/bank')
        for program in ('bank', 'teller'):
            command('strip', '-o', f'{debian.root}/root/bank/{program}', f'{options.bank}/{program}')
    else:
        debian.apt('update')
        debian.install('g++', 'make', 'pkg-config', package(debian, 'libfulmar-dev'), package(debian, 'libfulmar-c1'))
        step('programs of a site', lambda: debian.do('cd /root; fulmar new bank; make -C bank CXXFLAGS='))
    with hosts_disk(debian) as disk:
        if options.only in (None, 'site'):
            play_site(disk, step)
        if options.only in (None, 'cards'):
            play_bypass(disk, step)


def play(run):
    results = []

    def step(name, action, *expected):
        output = action()
        begin = 0
        for text in expected:
            begin = output.find(text, begin) + len(text)
            assert begin >= len(text), f'{name}: {text} is missing in {output[-3000:]}'
        results.append(name)
        run.say(f'{name}: passed')
        return output

    folder = run.options.packages or packages(run, run.options.release)

    @contextlib.contextmanager
    def clean(needs=''):
        with contextlib.closing(Debian(run, run.options.release, needs)) as debian:
            shutil.copytree(folder, f'{debian.root}/packages')
            yield debian

    if run.options.only in (None, 'parts'):
        with clean() as debian:
            try_parts(debian, run.options.older, step)
    if run.options.only in (None, 'languages'):
        with clean() as packaged, clean() as bare:
            play_languages(packaged, bare, step)
    if run.options.only in (None, 'site', 'cards'):
        depends = command('dpkg-deb', '--field', glob.glob(f'{folder}/fulmar_*.deb')[0], 'Depends').strip()
        with clean(f'{HOSTS_NEED}, {depends}') as debian:
            try_sites(debian, run.options, step)
    return {'lab': 'install', 'release': run.options.release, 'passed': results, 'pass': True}


if __name__ == '__main__':
    if os.geteuid() != 0 or not shutil.which('debootstrap'):
        print('scripts/lab: install skipped; it needs root and debootstrap: apt-get install debootstrap')
        sys.exit(77)
    arguments = lab.parser(__doc__, has_secure=False)
    arguments.add_argument('--release', default=own_release(), help='of Debian; [%(default)s]')
    arguments.add_argument('--packages', metavar='DIR', help='take what scripts/package made there')
    arguments.add_argument('--older', metavar='FILE', help='upgrade this package of an older build; else the same one with a '
                                                           'lower version')
    arguments.add_argument('--bank', metavar='DIR', help='deploy the programs bank and teller of this folder, such as '
                                                         'build/apps/examples; else they are built against the packages')
    arguments.add_argument('--only', choices=['parts', 'languages', 'site', 'cards'],
                           help='languages: Python and Java; site: `fulmar init` on sockets; cards: with --port; parts: the rest')
    lab.main(arguments, play)
