"""Makes an OCI image of the tarball on a minimal Debian. It needs no registry and no daemon."""
from __future__ import annotations

import pathlib
import platform
import re
import shutil
import sys
import tarfile
import tempfile

from staging import output_of

HOME = 'opt/fulmar'
# The image has no compiler and no browser.
LEFT_OUT = re.compile(r'(include|doc|manual|install|lib/(cmake|pkgconfig|\w+\.a))(/|$)')
VOLUME = 'var/lib/fulmar'
# These files would describe the machine that has made the image.
FORGET_MACHINE = 'cd "$1"; rm -f etc/apt/sources.list etc/apt/apt.conf.d/99mmdebstrap etc/hostname etc/resolv.conf'
SETTINGS = [
    '--config.user=65532:65532', '--config.cmd=fulmar', '--config.cmd=--help',
    f'--config.env=PATH=/{HOME}/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
    # The default has the user's name in it, and an arbitrary user has none.
    '--config.env=FULMAR_DIR=/dev/shm/fulmar',
    '--config.label=org.opencontainers.image.title=fulmar']


def write_base(file: pathlib.Path) -> None:
    """Installs this machine's release of Debian from this machine's sources."""
    sources = output_of('apt-get', 'indextargets', '--format', 'deb $(REPO_URI) $(RELEASE) $(COMPONENT)', 'Origin: Debian',
                        'Created-By: Packages', 'Component: main').splitlines()
    if not sources:
        sys.exit("scripts/package: apt knows no source of Debian for the image's base; run apt-get update, or give --base")
    proxies = [f'--aptopt={line}' for line in re.findall(r'^Acquire::\S*Proxy.*', output_of('apt-config', 'dump'), re.M)]
    partial = file.with_name(f'{file.name}.partial')
    output_of('mmdebstrap', '--variant=essential', '--format=tar', '--include=libstdc++6,libssl3', *proxies,
              '--dpkgopt=path-exclude=/usr/share/locale/*', '--dpkgopt=path-exclude=/usr/share/man/*',
              f'--customize-hook={FORGET_MACHINE}', platform.freedesktop_os_release()['VERSION_CODENAME'], partial,
              *sorted(set(sources)))
    partial.rename(file)


def write_layer(tarball: pathlib.Path, file: pathlib.Path) -> None:
    with tarfile.open(tarball) as source, tarfile.open(file, 'w') as layer:
        for member in source:
            inside = member.name.partition('/')[2]
            if not LEFT_OUT.match(inside):
                content = source.extractfile(member) if member.isfile() else None
                member.name, member.pax_headers = f'{HOME}/{inside}', {}
                layer.addfile(member, content)
        volume = tarfile.TarInfo(VOLUME)  # A new volume inherits this mode, so any user can write to it.
        volume.type, volume.mode = tarfile.DIRTYPE, 0o1777
        layer.addfile(volume)


def write_image(tarball: pathlib.Path, tag: str, base: pathlib.Path | None) -> pathlib.Path:
    """Writes an OCI archive beside the tarball. A `base` that does not exist yet is made."""
    for program in ('mmdebstrap', 'umoci'):
        if not shutil.which(program):
            sys.exit(f'scripts/package: an image needs {program}, which is missing; run scripts/setup --image')
    file = tarball.with_name(tarball.name.replace('.tar.gz', '.oci.tar'))
    with tempfile.TemporaryDirectory(prefix='fulmar-image-') as name:
        folder = pathlib.Path(name)
        base = base or folder / 'base.tar'
        if not base.exists():
            write_base(base)
        elif not base.is_file() or base.read_bytes()[257:262] != b'ustar':
            sys.exit(f'scripts/package: the base {base} is not an uncompressed tar file; unpack it, or name a new file')
        write_layer(tarball, folder / 'fulmar.tar')
        image = f'--image={folder}/layout:{tag}'
        output_of('umoci', 'init', f'--layout={folder}/layout')
        output_of('umoci', 'new', image)
        for layer in (base, folder / 'fulmar.tar'):
            output_of('umoci', 'raw', 'add-layer', image, layer)
        output_of('umoci', 'config', image, *SETTINGS, f'--config.label=org.opencontainers.image.version={tag}')
        output_of('umoci', 'gc', f'--layout={folder}/layout')
        output_of('tar', '--create', '--owner=0', '--group=0', '--mode=a+rX', '--file', file, '--directory', folder / 'layout',
                  'oci-layout', 'index.json', 'blobs')
    return file
