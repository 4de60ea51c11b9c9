"""Makes Debian packages of this checkout, for this release of Debian and its processors.

fulmar                the programs, their services, scripts that make a server ready, manual pages and the shell's completion
libfulmar-dev         headers and libraries for C and C++, with the driver on kernel sockets; needs no DPDK
libfulmar-driver-dev  the library for programs with a DPDK driver inside
libfulmar-c1          the shared library for C
python3-fulmar        the wheel's files, for Debian's Python
libfulmar-java        the jar, its sources and its POM
fulmar-dbgsym         what a debugger needs of the programs and the shared library

It also leaves the wheel, the jar, the POM, and a tarball of all this with its own DPDK, for other distributions.
With --image it makes an OCI image of that tarball, for containers."""
from __future__ import annotations

import argparse
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import zipfile

from image import write_image
from manuals import completion, manual
from staging import install_into, output_of
from tarball import cipher_library, libraries_of, write_tarball

ROOT = pathlib.Path(__file__).resolve().parents[2]
DAEMONS = ['fulmard', 'fulmar-archive', 'fulmar-node']
PROGRAMS = ['fulmar', *DAEMONS, 'fulmar-perf']
DESCRIPTIONS = {
    'fulmar': 'low-latency messaging: media driver, archive, cluster and tools',
    'libfulmar-dev': 'client library of Fulmar',
    'libfulmar-driver-dev': 'media driver of Fulmar as a library',
    'libfulmar-c1': 'C library of Fulmar',
    'python3-fulmar': 'Fulmar for Python',
    'libfulmar-java': 'Fulmar for Java',
    'fulmar-dbgsym': 'debug symbols for fulmar',
}
SECTIONS = {'fulmar': 'net', 'libfulmar-c1': 'libs', 'python3-fulmar': 'python', 'libfulmar-java': 'java',
            'fulmar-dbgsym': 'debug'}
WITH_C_LIBRARY = ('libfulmar-c1', 'python3-fulmar', 'libfulmar-java')
C_LICENSES = 'drivers/bindings/c/LICENSES'
# It has GCC's libstdc++, for Fulmar's programs and for those that link its C++ libraries. Debian's is too old.
RUNTIME = 'usr/lib/fulmar'
CMAKE_RUN_PATH = f'\nset_target_properties(fulmar::client PROPERTIES INTERFACE_LINK_OPTIONS "LINKER:-rpath,/{RUNTIME}")\n'
# DPDK loads these when it starts, so that no program is linked to them.
DRIVERS_OF_DPDK = 'librte-meta-bus, librte-meta-mempool, librte-meta-net'


def release() -> str:
    return re.findall(r"version: '([\d.]+)'", (ROOT / 'meson.build').read_text())[0]


def version() -> str:
    """Later commits have higher ones."""
    commit = output_of('git', '-C', ROOT, 'log', '-1', '--format=%cd.%h', '--date=format-local:%Y%m%d%H%M%S')
    return f'{release()}+{commit.strip()}'


def move(source: pathlib.Path, below: pathlib.Path, out: pathlib.Path) -> None:
    """To the same place below `out`, in /usr."""
    target = out / 'usr' / source.relative_to(below)
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.move(source, target)


def package_of(file: pathlib.Path) -> str:
    if file.parent.name == 'bin':
        return 'fulmar'
    if file.name.startswith('libfulmar_c.so.'):
        return 'libfulmar-c1'
    return 'libfulmar-driver-dev' if file.name in ('libfulmar_driver.a', 'fulmar-driver.pc') else 'libfulmar-dev'


def stage(build: pathlib.Path, out: pathlib.Path) -> None:
    """Puts what `meson install` leaves into a folder for each package."""
    installed = out / 'all'
    install_into(build, installed)
    for file in sorted(path for path in installed.rglob('*') if path.is_file()):
        # Later steps add the other languages, in Debian's way.
        if file.is_relative_to(installed / 'share') or file.relative_to(installed).parts[1].startswith('python'):
            continue
        if file.suffix == '.pc':
            text = re.sub('^prefix=.*', 'prefix=/usr', file.read_text())
            text = text.replace('-Wl,-rpath,${libdir} ', '')
            file.write_text(text.replace(' -lfulmar ', f' -Wl,-rpath,/{RUNTIME} -lfulmar '))
        if file.name == 'fulmar-config.cmake':
            file.write_text(file.read_text() + CMAKE_RUN_PATH)
        move(file, installed, out / package_of(file))
    move(installed / 'share/fulmar/scripts', installed, out / 'fulmar')
    move(installed / 'share/fulmar/rust', installed, out / 'libfulmar-dev')
    shutil.rmtree(installed)


def binding(build: pathlib.Path, pattern: str) -> pathlib.Path:
    """Returns the file of a binding's target."""
    files = [pathlib.Path(file) for target in json.loads(output_of('meson', 'introspect', '--targets', build))
             for file in target['filename'] if pathlib.Path(file).match(f'drivers/bindings/{pattern}')]
    if not files:
        sys.exit(f'scripts/package: the build has no {pattern}, because its tools are missing; run scripts/setup --bindings')
    return files[0]


def add_control_file(package: pathlib.Path, name: str, text: str) -> None:
    file = package / 'DEBIAN' / name
    file.parent.mkdir(exist_ok=True)
    file.write_text(text)
    file.chmod(0o755 if text.startswith('#!') else 0o644)


def add_python(package: pathlib.Path, wheel: pathlib.Path) -> None:
    folder = package / 'usr/lib/python3/dist-packages'
    with zipfile.ZipFile(wheel) as archive:
        # Without this list, pip leaves the files to apt.
        archive.extractall(folder, [name for name in archive.namelist() if not name.endswith('.dist-info/RECORD')])
    add_control_file(package, 'postinst', f'#!/bin/sh\nexec py3compile -p {package.name}\n')
    add_control_file(package, 'prerm', f'#!/bin/sh\nexec py3clean -p {package.name}\n')


def add_java(package: pathlib.Path, jar: pathlib.Path) -> None:
    repository = package / 'usr/share/maven-repo/fulmar/fulmar' / release()
    repository.mkdir(parents=True)
    (package / 'usr/share/java').mkdir()
    shutil.copy(jar, package / 'usr/share/java')
    shutil.copy(jar.with_suffix('.pom'), package / 'usr/share/java')
    shutil.copy(jar.with_suffix('.pom'), repository / f'fulmar-{release()}.pom')
    (repository / f'fulmar-{release()}.jar').symlink_to(f'../../../../java/{jar.name}')
    shutil.copy(jar.with_stem('fulmar-sources'), package / 'usr/share/java')
    (repository / f'fulmar-{release()}-sources.jar').symlink_to('../../../../java/fulmar-sources.jar')


def split_symbols(out: pathlib.Path, programs: list[pathlib.Path]) -> None:
    for program in programs:
        build_id = re.findall(r'Build ID: (\w+)', output_of('readelf', '-n', program))[0]
        symbols = out / 'fulmar-dbgsym/usr/lib/debug/.build-id' / build_id[:2] / f'{build_id[2:]}.debug'
        symbols.parent.mkdir(parents=True, exist_ok=True)
        output_of('objcopy', '--only-keep-debug', '--compress-debug-sections', program, symbols)
        output_of('strip', '--strip-unneeded', program)
        symbols.chmod(0o644)
    for library in out.glob('*-dev/usr/lib/**/*.a'):
        output_of('strip', '--strip-debug', library)


def add_texts(out: pathlib.Path) -> None:
    share = out / 'fulmar/usr/share'
    for folder in ('man/man1', 'bash-completion/completions'):
        (share / folder).mkdir(parents=True)
    shutil.copytree(ROOT / 'scripts/prometheus', share / 'fulmar/prometheus')
    for program in PROGRAMS:
        path = out / 'fulmar/usr/bin' / program
        (share / f'man/man1/{program}.1').write_text(manual(program, path))
        output_of('gzip', '-9n', share / f'man/man1/{program}.1')
        (share / f'bash-completion/completions/{program}').write_text(completion(program, path))


def add_services(out: pathlib.Path) -> None:
    package, sources = out / 'fulmar', ROOT / 'scripts/packaging'
    for pattern, folder in (('*.service', 'usr/lib/systemd/system'), ('*.toml', 'etc/fulmar'),
                            ('*.rules', 'usr/lib/udev/rules.d'), ('without-iommu.conf', 'usr/share/fulmar'),
                            ('attached-archive.conf', 'usr/share/fulmar')):
        (package / folder).mkdir(parents=True, exist_ok=True)
        for file in sources.glob(pattern):
            shutil.copy(file, package / folder)
    shutil.copy(sources / 'without-iommu.conf', package / 'usr/share/fulmar/af-xdp.conf')
    (package / 'usr/lib/sysusers.d').mkdir()
    shutil.copy(sources / 'sysusers.conf', package / 'usr/lib/sysusers.d/fulmar.conf')
    (package / 'DEBIAN').mkdir()
    # An upgrade leaves what somebody has changed there.
    files = sorted(str(file.relative_to(package)) for file in (package / 'etc').rglob('*.toml'))
    (package / 'DEBIAN/conffiles').write_text(''.join(f'/{file}\n' for file in files))
    for script in ('postinst', 'prerm'):
        shutil.copy(sources / script, package / 'DEBIAN')
        (package / 'DEBIAN' / script).chmod(0o755)


def add_cxx_runtime(package: pathlib.Path, programs: list[pathlib.Path]) -> None:
    runtime = next(path for path in libraries_of(programs) if path.name.startswith('libstdc++.'))
    (package / RUNTIME).mkdir()
    output_of('strip', '--strip-unneeded', '-o', package / RUNTIME / runtime.name, runtime)
    for program in programs:
        output_of('patchelf', '--set-rpath', '$ORIGIN/../lib/fulmar', program)


def shared_libraries(programs: list[pathlib.Path]) -> str:
    """The packages that have them, with the versions that they need."""
    with tempfile.TemporaryDirectory() as folder:
        (pathlib.Path(folder) / 'debian').mkdir()
        (pathlib.Path(folder) / 'debian/control').write_text('Source: fulmar\n\nPackage: fulmar\nArchitecture: any\n')
        # Debian's libgcc is enough, and the compiler's own is of no package.
        debians = '/lib/' + output_of('dpkg-architecture', '--query', 'DEB_HOST_MULTIARCH').strip()
        return output_of('dpkg-shlibdeps', '-O', f'-l{debians}', *programs, cwd=folder).strip().partition('=')[2]


def write_package(build: pathlib.Path, out: pathlib.Path, name: str, needs: str, to: pathlib.Path, number: str) -> pathlib.Path:
    folder = out / name
    (folder / 'DEBIAN').mkdir(exist_ok=True)
    documents = folder / 'usr/share/doc' / name
    documents.mkdir(parents=True)
    shutil.copy(build / C_LICENSES if name in ('fulmar', *WITH_C_LIBRARY) else ROOT / 'LICENSE', documents / 'copyright')
    fields = {
        'Package': name, 'Version': number, 'Architecture': output_of('dpkg', '--print-architecture').strip(),
        'Maintainer': output_of('git', '-C', ROOT, 'log', '-1', '--format=%an <%ae>').strip(),
        'Section': SECTIONS.get(name, 'libdevel'),
        'Priority': 'optional', 'Depends': needs, 'Description': DESCRIPTIONS[name],
    }
    if name in ('fulmar', 'libfulmar-dev', *WITH_C_LIBRARY) and (cipher := cipher_library()):
        fields['Recommends'] = f'libipsec-mb{cipher.suffix[1:]}'
    (folder / 'DEBIAN/control').write_text(''.join(f'{key}: {value}\n' for key, value in fields.items()))
    for path in folder.rglob('*'):
        if not path.is_symlink():
            path.chmod(0o755 if path.is_dir() or path.stat().st_mode & 0o100 else 0o644)
    file = to / f'{name}_{number}_{fields["Architecture"]}.deb'
    output_of('dpkg-deb', '--root-owner-group', '-Zxz', '-z1', '--build', folder, file)
    return file


def write_debian_packages(build: pathlib.Path, wheel: pathlib.Path, jar: pathlib.Path, to: pathlib.Path, number: str) -> None:
    with tempfile.TemporaryDirectory(prefix='fulmar-package-') as folder:
        out = pathlib.Path(folder)
        out.chmod(0o755)
        stage(build, out)
        add_texts(out)
        add_services(out)
        add_python(out / 'python3-fulmar', wheel)
        add_java(out / 'libfulmar-java', jar)
        add_control_file(out / 'libfulmar-c1', 'shlibs', f'libfulmar_c 1 libfulmar-c1 (>= {release()})\n')
        add_control_file(out / 'libfulmar-c1', 'triggers', 'activate-noawait ldconfig\n')
        programs = [out / 'fulmar/usr/bin' / program for program in PROGRAMS]
        library = next((out / 'libfulmar-c1').rglob('libfulmar_c.so.1')).resolve()
        add_cxx_runtime(out / 'fulmar', list((out / 'fulmar/usr/bin').iterdir()))
        needs, runtime = shared_libraries(programs), shared_libraries([library])
        split_symbols(out, [*(out / 'fulmar/usr/bin').iterdir(), library])
        library.chmod(0o644)
        own = f'(= {number})'
        for name, depends in {
                'fulmar': f'{needs}, {DRIVERS_OF_DPDK}, python3',
                'libfulmar-c1': runtime,
                'python3-fulmar': f'{runtime}, python3 (>= 3.11)',
                'libfulmar-java': runtime,
                'libfulmar-dev': f'libfulmar-c1 {own}, libpugixml-dev, libssl-dev',
                'libfulmar-driver-dev': f'libfulmar-dev {own}, libdpdk-dev, libhwloc-dev, libnuma-dev, libfmt-dev',
                'fulmar-dbgsym': f'fulmar {own} | libfulmar-c1 {own}'}.items():
            print(os.path.relpath(write_package(build, out, name, depends, to, number)), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog='scripts/package', description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--out', default='packages', metavar='DIR', help='where to put them [packages]')
    parser.add_argument('--no-build', action='store_true', help='take the newer programs of build/ and build-debug/')
    parser.add_argument('--no-debian', action='store_true', help='make only the tarball, the wheel and the jar')
    parser.add_argument('--image', action='store_true', help="also make an OCI image; it fetches Debian from apt's sources")
    parser.add_argument('--base', type=pathlib.Path, metavar='FILE',
                        help="the image's Debian as a tar file; it is made if it is missing, and reused otherwise")
    arguments = parser.parse_args()
    if arguments.base and not (arguments.image and arguments.base.parent.is_dir()):
        parser.error('--base needs --image, and a file in a folder that exists')
    built = [folder for folder in (ROOT / 'build-debug', ROOT / 'build') if (folder / 'bin/fulmar').exists()]
    build = ROOT / 'build-debug'
    if arguments.no_build:
        build = max(built, key=lambda folder: (folder / 'bin/fulmar').stat().st_mtime, default=ROOT / 'build')
    if not arguments.no_build:
        subprocess.run([ROOT / 'scripts/setup', '--bindings', '--docs', *['--image'] * arguments.image], check=True)
        subprocess.run([ROOT / 'scripts/build', 'debug', '--', 'build.ninja'], check=True)
    if not shutil.which('doxygen'):
        sys.exit("scripts/package: the tarball's API reference needs doxygen, which is missing; run scripts/setup --docs")
    wheel, jar = binding(build, 'python/*.whl'), binding(build, 'java/fulmar.jar')
    if not arguments.no_build:
        targets = [os.path.relpath(file.resolve(), build.resolve()) for file in (wheel, jar, jar.with_stem('fulmar-sources'))]
        subprocess.run([ROOT / 'scripts/build', 'debug', '--installed', '--', *targets], check=True)
    to = pathlib.Path(arguments.out).resolve()
    to.mkdir(parents=True, exist_ok=True)
    number = version()
    if not arguments.no_debian:
        write_debian_packages(build, wheel, jar, to, number)
    tarball = write_tarball(build, f'fulmar_{number}_{os.uname().machine}', to)
    print(os.path.relpath(tarball), flush=True)
    if arguments.image:
        print(os.path.relpath(write_image(tarball, release(), arguments.base)))
    for file in (wheel, jar, jar.with_suffix('.pom'), jar.with_stem('fulmar-sources')):
        print(os.path.relpath(shutil.copy(file, to)))


if __name__ == '__main__':
    main()
