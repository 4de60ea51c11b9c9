"""Packs an installation with its DPDK and its other shared libraries, so that it works in any folder (lib/decisions/0156)."""
from __future__ import annotations

import datetime
import pathlib
import platform
import re
import shutil
import subprocess
import tempfile
from typing import Iterable

from staging import HERE, install_into, output_of

NOT_PACKED = re.compile(r'ld-linux|lib(c|m|dl|rt|pthread|gcc_s)\.so')
# These are only for a machine that lacks them, because the machine's own get its updates.
SPARES = {'lib/openssl': ('libssl.', 'libcrypto.'), 'lib/rdma': ('libibverbs.', 'libmlx', 'libmana.', 'libnl-')}
# The first needs D-Bus, and the second takes interfaces that nobody has named.
DRIVERS = re.compile(r'librte_(bus|mempool|net)_(?!pcap|vdev_netvsc)\w+\.so\.\d+')
HOST_FOLDERS = f'/usr/lib64:/usr/lib/{platform.machine()}-linux-gnu'
# The run path that CMake adds by itself would be gone after `cmake --install`.
CMAKE_RUN_PATH = """
set_target_properties(fulmar::client fulmar::c PROPERTIES
    INTERFACE_LINK_OPTIONS "-L${_fulmar_prefix}/lib;LINKER:-rpath,${_fulmar_prefix}/lib")
"""
CHANGED_LIBRARIES = """The libraries below were changed on {date}, when this tarball was made. Some are under the GNU LGPL.

patchelf has set the run path (DT_RPATH) of each, so that it finds its neighbours. In librte_eal, the name of the machine's folder
of drivers was also blanked. No machine code was changed. scripts/packaging/tarball.py in Fulmar's source makes these changes.

`apt-get source SOURCE=VERSION` fetches a library's source on {system}. The file SOURCE_VERSION in this
folder has its copyright and terms, and common-licenses/ has the full licences. The last column says LGPL if that file names the
LGPL. Fulmar's programs load the libraries dynamically, so you may replace each by your own build.

libstdc++ and libatomic are GCC's, the first without its debug symbols. The end of the file fulmar names their terms and source.

"""


def libraries_of(files: Iterable[pathlib.Path]) -> set[pathlib.Path]:
    loaded = map(pathlib.Path, re.findall(r'=> (/.*) \(', output_of('ldd', *files)))
    return {path for path in loaded if not NOT_PACKED.match(path.name)}


def cipher_library() -> pathlib.Path | None:
    """The file of intel-ipsec-mb that this build loads, if it was built for one."""
    header = pathlib.Path('/usr/include/intel-ipsec-mb.h')
    major = re.search(r'IMB_VERSION_STR "(\d+)', header.read_text()) if header.exists() else None
    return pathlib.Path(output_of('cc', f'-print-file-name=libIPSec_MB.so.{major[1]}').strip()) if major else None


def set_run_path(file: pathlib.Path, libraries: str) -> None:
    """Unlike a RUNPATH, an RPATH goes before the LD_LIBRARY_PATH of another DPDK."""
    output_of('patchelf', '--force-rpath', '--set-rpath', f'{libraries}:{HOST_FOLDERS}:{libraries}/openssl', file)


def add_libraries(top: pathlib.Path, programs: list[pathlib.Path]) -> set[pathlib.Path]:
    """Returns the originals."""
    eal = next(path for path in libraries_of(programs) if path.name.startswith('librte_eal.'))
    folder = re.findall(rb'/[!-~]*/dpdk/pmds-[\d.]+', eal.read_bytes())[0]
    drivers = [path for path in pathlib.Path(folder.decode()).iterdir() if DRIVERS.fullmatch(path.name)]
    loaded_later = [*drivers, *filter(None, [cipher_library()])]
    originals = {path.name: path for path in [*loaded_later, *libraries_of(programs + loaded_later)]}
    for name, library in originals.items():
        copy = top / next((place for place, names in SPARES.items() if name.startswith(names)), 'lib') / name
        copy.parent.mkdir(exist_ok=True)
        # DPDK would load all drivers in this folder of the machine. pmd_glue/packed_drivers.h loads the listed ones instead.
        copy.write_bytes(library.read_bytes().replace(folder, bytes(len(folder))))
        if name.startswith('libstdc++.'):
            output_of('strip', '--strip-unneeded', copy)
        set_run_path(copy, '$ORIGIN')
        if name.startswith('libxdp.'):
            shutil.copytree(library.parent / 'bpf', top / 'lib/bpf', ignore=shutil.ignore_patterns('xdpfilt*', 'xdpdump*'))
    with open(top / f'lib/{eal.name}.drivers', 'w') as listed:
        for driver in sorted(drivers, reverse=True):  # mlx5 needs a newer rdma-core than mlx4, so it chooses first.
            spare = top.glob(f'lib/rdma/lib{driver.name.removeprefix("librte_net_").partition(".")[0]}.*')
            print(driver.name, *(f'rdma/{file.name}' for file in spare), file=listed)
    return set(originals.values())


def add_licenses(top: pathlib.Path, libraries: set[pathlib.Path], c_licenses: pathlib.Path) -> None:
    folder = top / 'licenses'
    shutil.copytree('/usr/share/common-licenses', folder / 'common-licenses')
    shutil.copy(c_licenses, folder / 'fulmar')
    # dpkg knows some of them under /lib and others under /usr/lib.
    names = [prefix + str(path.resolve()).removeprefix('/usr') for path in libraries for prefix in ('', '/usr')]
    found = subprocess.run(['dpkg-query', '--search', *names], check=False, capture_output=True, text=True).stdout
    owners = {path.removeprefix('/usr'): package for package, path in re.findall(r'^([^\s:]+)\S* (/.*)', found, re.M)}
    # A DPDK that was built by hand has the same terms as Debian's.
    packages = {*owners.values(), 'libdpdk-dev', 'nlohmann-json3-dev'}
    sources = {}
    for line in output_of('dpkg-query', '--show', '--showformat', '${Package} ${source:Package} ${source:Version}\n',
                          *packages).splitlines():
        package, source, version = line.split()
        terms = pathlib.Path(shutil.copy(f'/usr/share/doc/{package}/copyright', folder / f'{source}_{version}'))
        is_lgpl = re.search(rb'LGPL|(Lesser|Library)\s+General\s+Public', terms.read_bytes())
        sources[package] = f'{source:<16} {version:<28} {"LGPL" if is_lgpl else ""}'.rstrip()
    rows = [f'{"FILE":<36} {"SOURCE":<16} {"VERSION":<28} TERMS']
    for path in sorted(libraries, key=lambda path: path.name):
        owner = owners.get(str(path.resolve()).removeprefix('/usr'), '')
        rows.append(f'{path.name:<36} {sources.get(owner, "(not from a package)")}')
    notice = CHANGED_LIBRARIES.format(date=datetime.date.today(), system=platform.freedesktop_os_release()['PRETTY_NAME'])
    (folder / 'CHANGED-LIBRARIES').write_text(notice + '\n'.join(rows) + '\n')


def make_relocatable(top: pathlib.Path, libdir: str) -> None:
    """Users' programs link the packed libraries by their whole names, so a program's own -lfmt still finds the machine's."""
    packed = {file.name.partition('.')[0].removeprefix('lib'): file.relative_to(top / 'lib')
              for file in [*top.glob('lib/*.so.*[0-9]'), *top.glob('lib/openssl/*')]}

    def with_packed(text: str) -> str:
        return re.sub(r'(?<=[ ";])-l(?!fulmar)(\w+)', lambda found: f'-l:{packed[found[1]]}' if found[1] in packed else '', text)

    for file in top.glob('lib/pkgconfig/*.pc'):
        text = re.sub(r'^prefix=.*', 'prefix=${pcfiledir}/../..', file.read_text()).replace(f'/{libdir}\n', '/lib\n')
        text = text.replace('Requires: pugixml\n', '').replace('-lfulmar ', '-Wl,-rpath,${libdir} -lfulmar -lpugixml ')
        # pkgconf joins such neighbouring flags into one, and then does not escape a path's spaces.
        text = re.sub(r'(-I\S+) -pthread (-idirafter\S+) (-std\S+)', r'\3 -pthread \1 \2', text)
        file.write_text(with_packed(text))
    file = top / 'lib/cmake/fulmar/fulmar-config.cmake'
    text = file.read_text().replace(f'/{libdir}/', '/lib/').replace('find_dependency(pugixml)\n', '')
    file.write_text(with_packed(text.replace('pugixml::pugixml', '"-lpugixml"')) + CMAKE_RUN_PATH)


def assemble(build: pathlib.Path, top: pathlib.Path) -> None:
    libdir = install_into(build, top)
    if libdir != 'lib':
        shutil.copytree(top / libdir, top / 'lib', symlinks=True, dirs_exist_ok=True)
        shutil.rmtree(top / libdir)
    for module in top.glob('lib/python3*'):  # The wheel has it.
        shutil.rmtree(module)
    programs, c_library = list(top.glob('bin/*')), (top / 'lib/libfulmar_c.so').resolve()
    output_of('strip', '--strip-unneeded', *programs, c_library)
    output_of('strip', '--strip-debug', *top.glob('lib/*.a'))
    add_licenses(top, add_libraries(top, programs), build / 'drivers/bindings/c/LICENSES')
    for file in [*programs, c_library]:
        set_run_path(file, '$ORIGIN/../lib')
    make_relocatable(top, libdir)
    shutil.copytree(HERE.parent / 'prometheus', top / 'prometheus')
    (top / 'share/doc/fulmar').rename(top / 'doc')
    (top / 'share/doc').rmdir()
    for manifest in top.glob('doc/apps/examples/*/Cargo.toml'):
        manifest.write_text(manifest.read_text().replace('../fulmar/rust', 'share/fulmar/rust'))
    (top / 'manual').symlink_to('doc/apps/manual')
    for pattern in ('*.service', '*.toml', '*.rules', '*.conf', 'postinst'):
        for file in HERE.glob(pattern):
            shutil.copy(file, top / 'share/fulmar')
    for script in ('install', 'selftest'):
        shutil.copy(HERE / script, top)


def write_tarball(build: pathlib.Path, name: str, to: pathlib.Path) -> pathlib.Path:
    file = to / f'{name}.tar.gz'
    with tempfile.TemporaryDirectory(prefix='fulmar-tarball-') as folder:
        assemble(build, pathlib.Path(folder, name))
        output_of('tar', '--create', '--gzip', '--owner=0', '--group=0', '--mode=a+rX,go-w', '--file', file,
                  '--directory', folder, name)
    return file
