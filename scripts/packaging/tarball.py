"""Packs the programs with their shared libraries, so that they run from any folder without an installation.

The C library is not packed: the machine's own has to be at least as new as the one that the programs were built with. The packed
OpenSSL is only for a machine without version 3, because the machine's own gets its updates.
"""
from __future__ import annotations

import pathlib
import platform
import re
import shutil
import subprocess
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
LAUNCHER = '''#!/bin/sh
# Runs the program of the same name with the libraries that came with it.
top=$(dirname "$(dirname "$(readlink -f "$0")")")
openssl=":$top/lib/openssl"
for own in /usr/lib64/libssl.so.3 /usr/lib/%s/libssl.so.3; do [ ! -e "$own" ] || openssl=; done
LD_LIBRARY_PATH="$top/lib$openssl${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}" exec "$top/libexec/%s" "$@"
'''


def libraries_of(programs: list[pathlib.Path]) -> dict[pathlib.Path, str]:
    """Returns each library that the programs load, with the name of its Debian package if it has one."""
    loaded = subprocess.run(['ldd', *programs], check=True, capture_output=True, text=True).stdout
    paths = {pathlib.Path(path) for path in re.findall(r'=> (/.*) \(', loaded)}
    # dpkg knows some of them under /lib and others under /usr/lib.
    names = [prefix + str(path).removeprefix('/usr') for path in paths for prefix in ('', '/usr')]
    found = subprocess.run(['dpkg-query', '--search', *names], check=False, capture_output=True, text=True).stdout
    packages = {name: package for package, name in re.findall(r'^([^\s:]+)\S* /.*/(.*)$', found, re.M)}
    return {path: packages.get(path.name, '') for path in paths if packages.get(path.name) != 'libc6'}


def copy_machine_scripts(prefix: pathlib.Path) -> None:
    """The programs' messages name them, and look for them in this place (pmd_glue/script_path.h)."""
    folder = prefix / 'share/fulmar/scripts'
    folder.mkdir(parents=True)
    for name in ('nic', 'hugepages', 'cpus', 'machine.py'):
        shutil.copy(HERE.parent / name, folder)


def write_tarball(programs: list[pathlib.Path], name: str, to: pathlib.Path) -> pathlib.Path:
    with tempfile.TemporaryDirectory(prefix='fulmar-tarball-') as folder:
        top = pathlib.Path(folder, name)
        for part in ('bin', 'lib/openssl', 'libexec', 'licenses'):
            (top / part).mkdir(parents=True)
        for program in programs:
            subprocess.run(['strip', '--strip-unneeded', '-o', top / 'libexec' / program.name, program], check=True)
            (top / 'bin' / program.name).write_text(LAUNCHER % (f'{platform.machine()}-linux-gnu', program.name))
            (top / 'bin' / program.name).chmod(0o755)
        for library, package in libraries_of(programs).items():
            shutil.copy(library, top / ('lib/openssl' if library.name.startswith(('libssl.', 'libcrypto.')) else 'lib'))
            terms = pathlib.Path('/usr/share/doc', package, 'copyright')
            if terms.exists():
                shutil.copy(terms, top / 'licenses' / package)
        shutil.copy(HERE.parents[1] / 'LICENSE', top / 'licenses/fulmar')
        shutil.copytree(HERE.parent / 'prometheus', top / 'prometheus')
        shutil.copy(HERE / 'selftest', top)
        copy_machine_scripts(top)
        file = to / f'{name}.tar.gz'
        subprocess.run(['tar', '--create', '--use-compress-program', 'gzip -1', '--owner=0', '--group=0', '--mode=a+rX',
                        '--file', file, '--directory', folder, name], check=True)
    return file
