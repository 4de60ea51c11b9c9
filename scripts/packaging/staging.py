"""What the Debian packages and the tarball both begin with."""
from __future__ import annotations

import json
import pathlib
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent


def output_of(*command: str | pathlib.Path, cwd: str | None = None) -> str:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, check=False, cwd=cwd)
    if done.returncode != 0:
        sys.exit(f'scripts/package: {command[0]} failed: {(done.stderr or done.stdout).strip()[-2000:]}')
    return done.stdout


def install_into(build: pathlib.Path, folder: pathlib.Path) -> str:
    """Makes the folder from what `meson install` puts below its prefix. Returns the libraries' place in it."""
    options = {each['name']: each['value'] for each in json.loads(output_of('meson', 'introspect', '--buildoptions', build))}
    with tempfile.TemporaryDirectory(dir=folder.parent) as root:
        output_of('meson', 'install', '-C', build, '--no-rebuild', '--destdir', root)
        pathlib.Path(root + options['prefix']).rename(folder)
    return str(options['libdir'])
