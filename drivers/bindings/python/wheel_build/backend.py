"""The build backend for pip (PEP 517). It lets Meson build the wheel without DPDK, and downloads nothing."""
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import sysconfig
import tempfile
from typing import NoReturn

import pack

TOP = pathlib.Path(__file__).resolve().parents[4]
OPTIONS = ['-Ddpdk=disabled', '-Dunity=on', '-Dunity_size=100', '-Doptimization=2', '-Ddebug=false', '--wrap-mode=nodownload']
# Debian's packages, by what they provide.
LIBRARIES = {'pugixml': 'libpugixml-dev', 'CLI11': 'libcli11-dev', 'tomlplusplus': 'libtomlplusplus-dev'}


class UnsupportedOperation(Exception):
    pass


def missing_packages() -> list[str]:
    programs = {shlex.split(os.environ.get('CXX') or 'c++')[0]: 'g++-16', 'meson': 'meson', 'ninja': 'ninja-build',
                'pkg-config': 'pkg-config', 'strip': 'binutils'}
    missing = [package for program, package in programs.items() if not shutil.which(program)]
    missing += [package for library, package in LIBRARIES.items()
                if 'pkg-config' in missing or subprocess.run(['pkg-config', '--exists', library]).returncode != 0]
    if not pathlib.Path(sysconfig.get_path('include'), 'Python.h').exists():
        missing.append('python3-dev')
    return missing if pack.python_with_wheel() else [*missing, 'python3-wheel']


def check_machine() -> None:
    if sys.platform != 'linux':
        sys.exit('fulmar-client runs only on Linux')
    if not (TOP / 'meson.build').exists():
        sys.exit('cannot build fulmar-client outside its repository: install it from a whole checkout, or from a git URL')
    if missing := missing_packages():
        sys.exit(f'cannot build fulmar-client, because tools are missing: install {" ".join(missing)}, or install a built wheel')


def prepare_metadata_for_build_wheel(metadata_directory: str, config_settings: object = None) -> str:
    check_machine()
    version = re.findall(r"\bversion: '(.*?)'", (TOP / 'meson.build').read_text(encoding='utf-8'))[0]
    return pack.write_metadata(pathlib.Path(metadata_directory), version).name


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: str | None = None) -> str:
    check_machine()
    # With these, pip hides the installed modules, and Meson is one of them.
    environment = {name: value for name, value in os.environ.items() if name not in ('PYTHONPATH', 'PYTHONNOUSERSITE')}
    with tempfile.TemporaryDirectory() as temporary:
        build, machine = pathlib.Path(temporary, 'build'), pathlib.Path(temporary, 'machine.ini')
        machine.write_text(f"[binaries]\npython3 = '''{sys.executable}'''\n", encoding='utf-8')
        # A compiler takes much memory, so more jobs than processors would only risk running out.
        jobs = str(len(os.sched_getaffinity(0)))
        for command in (['meson', 'setup', str(build), str(TOP), f'--native-file={machine}', *OPTIONS],
                        ['ninja', '-C', str(build), '-j', jobs, 'python-wheel']):
            if subprocess.run(command, env=environment).returncode != 0:
                sys.exit(f'cannot build fulmar-client, because {command[0]} has failed: see its output above')
        wheel, = build.glob('drivers/bindings/python/*.whl')
        shutil.copy(wheel, wheel_directory)
        return wheel.name


def build_sdist(sdist_directory: str, config_settings: object = None) -> NoReturn:
    raise UnsupportedOperation('fulmar-client has no source distribution, because it needs the whole repository: build a wheel')
