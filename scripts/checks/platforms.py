#!/usr/bin/env python3
"""Checks the syntax of the product's sources with other platforms' compilers and headers, which it keeps in ~/.cache/fulmar.

exit status: 0 all compile, 1 some do not, 77 a tool is missing
"""
from __future__ import annotations

import argparse
import concurrent.futures
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

from new_lines import ROOT

CACHE = pathlib.Path.home() / '.cache/fulmar/headers'
CROSS = str(CACHE / 'aarch64/bin/aarch64-conda-linux-gnu-g++')
PLATFORMS = ('el9', 'dpdk', 'aarch64')


def output_of(*command: str | pathlib.Path, cwd: pathlib.Path = ROOT) -> str:
    return subprocess.run(command, cwd=cwd, check=True, stdout=subprocess.PIPE, text=True).stdout


def from_debian(release: str, architecture: str, *packages: str) -> pathlib.Path:
    """Unpacks them from this machine's own mirror, and leaves its apt as it is."""
    folder = CACHE / f'{release}-{architecture}'
    if not (folder / '.complete').exists():
        (folder / 'lists/partial').mkdir(parents=True, exist_ok=True)
        mirror = output_of('apt-get', 'indextargets', '--format', '$(REPO_URI)', 'Label: Debian').split()[0]
        (folder / 'sources.list').write_text(f'deb [arch={architecture}] {mirror} {release} main\n')
        apt = ['apt-get', '-qq', *(f'-o{each}' for each in (
            f'Dir::Etc::SourceList={folder}/sources.list', 'Dir::Etc::SourceParts=-', f'Dir::State::Lists={folder}/lists',
            f'Dir::Cache={folder}', 'Dir::State::Status=/dev/null', f'APT::Architecture={architecture}'))]
        output_of(*apt, 'update')
        output_of(*apt, 'download', *packages, cwd=folder)
        for package in folder.glob('*.deb'):
            output_of('dpkg', '-x', package, folder)
        (folder / '.complete').touch()
    return folder / 'usr/include'


def compiler_for(platform: str) -> list[str]:
    if platform == 'el9':  # It has the oldest fmt too.
        if not (CACHE / 'el9/include/fmt').exists():
            output_of('micromamba', 'create', '-y', '-p', CACHE / 'el9', '-c', 'conda-forge', 'sysroot_linux-64=2.34', 'fmt=8')
        return ['g++', f'--sysroot={next(CACHE.glob("el9/*/sysroot"))}', f'-isystem{CACHE}/el9/include',
                '-idirafter/usr/include', '-idirafter/usr/include/x86_64-linux-gnu']
    if platform == 'dpdk':
        headers = from_debian('sid', 'amd64', 'libdpdk-dev')
        return ['g++', f'-isystem{headers}/dpdk', f'-isystem{headers}/x86_64-linux-gnu/dpdk']
    headers = from_debian('bookworm', 'arm64', 'libdpdk-dev', 'libssl-dev', 'libhwloc-dev')
    if not os.path.exists(CROSS):
        output_of('micromamba', 'create', '-y', '-p', CACHE / 'aarch64', '-c', 'conda-forge', 'gxx_impl_linux-aarch64>=15',
                  'sysroot_linux-aarch64=2.34')
    return [CROSS, *(f'-isystem{headers}/{folder}' for folder in ('dpdk', 'aarch64-linux-gnu/dpdk', 'aarch64-linux-gnu')),
            '-idirafter/usr/include']


def errors_of(compiler: list[str], entry: dict[str, str]) -> str:
    flags = [word for word in shlex.split(re.sub(r'(-include|-isystem) ', r'\1', entry['command']))
             if word.startswith(('-I', '-D', '-isystem', '-std=', '-include')) or
             (word.startswith('-m') and CROSS not in compiler)]
    done = subprocess.run([*compiler, '-fsyntax-only', '-w', *flags, entry['file']],
                          cwd=entry['directory'], check=False, capture_output=True, text=True)
    return '' if done.returncode == 0 else '\n'.join(re.findall(r'.*error.*', done.stderr)[:5]) or 'it has failed'


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--only', nargs='+', choices=PLATFORMS, default=PLATFORMS)
    parser.add_argument('--files', default='', metavar='PATTERN', help='only the compilations whose file matches')
    options = parser.parse_args()
    if not shutil.which('micromamba'):
        print('platforms: it needs micromamba')
        return 77
    entries = [each for each in json.loads((ROOT / 'build/compile_commands.json').read_text())
               if re.match(r'(lib|pmd_glue|drivers|apps/(?!examples)|perf/e2e).*\.(cc|cpp)\.o', each['output']) and
               re.search(options.files, each['file']) and pathlib.Path(each['directory'], each['file']).exists()]
    has_failed = False
    for platform in options.only:
        chosen = [each for each in entries if platform != 'dpdk' or 'rte_config.h' in each['command']]
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            for done, errors in enumerate(pool.map(errors_of, [compiler_for(platform)] * len(chosen), chosen)):
                print(f'{platform} {done + 1}/{len(chosen)} {chosen[done]["file"]}: {errors or "ok"}', flush=True)
                has_failed = has_failed or bool(errors)
    return 1 if has_failed else 0


if __name__ == '__main__':
    sys.exit(main())
