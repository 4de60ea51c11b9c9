"""Packs the programs with their shared libraries, so that they run from any folder without an installation.

The C library is not packed: the machine's own has to be at least as new as the one that the programs were built with.
"""
from __future__ import annotations

import pathlib
import re
import shutil
import subprocess
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
LAUNCHER = '''#!/bin/sh
# Runs the program of the same name with the libraries that came with it.
top=$(dirname "$(dirname "$(readlink -f "$0")")")
LD_LIBRARY_PATH="$top/lib${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}" exec "$top/libexec/%s" "$@"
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
        for part in ('bin', 'lib', 'libexec', 'licenses'):
            (top / part).mkdir(parents=True)
        for program in programs:
            subprocess.run(['strip', '--strip-unneeded', '-o', top / 'libexec' / program.name, program], check=True)
            (top / 'bin' / program.name).write_text(LAUNCHER % program.name)
            (top / 'bin' / program.name).chmod(0o755)
        for library, package in libraries_of(programs).items():
            shutil.copy(library, top / 'lib')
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
