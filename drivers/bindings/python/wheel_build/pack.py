"""Makes the wheel from the files that Meson has built.

usage: pack.py VERSION WHEEL FILE...

A FILE whose name begins with LICENSE goes into the metadata, and the others go into the package.
"""
import pathlib
import shutil
import subprocess
import sys
import tempfile
import tomllib

PROJECT = tomllib.loads((pathlib.Path(__file__).parents[1] / 'pyproject.toml').read_text(encoding='utf-8'))['project']


def python_with_wheel() -> str | None:
    """A virtual environment seldom has the module, but the system's interpreter can pack any wheel."""
    for python in sys.executable, 'python3', '/usr/bin/python3':
        command = [python, '-E', '-m', 'wheel', 'version']
        if shutil.which(python) and subprocess.run(command, capture_output=True, cwd='/').returncode == 0:
            return python
    return None


def write_metadata(folder: pathlib.Path, version: str) -> pathlib.Path:
    info = folder / f'{PROJECT["name"].replace("-", "_")}-{version}.dist-info'
    info.mkdir()
    lines = ['Metadata-Version: 2.1', f'Name: {PROJECT["name"]}', f'Version: {version}', f'Summary: {PROJECT["description"]}',
             f'License: {PROJECT["license"]["text"]}', f'Requires-Python: {PROJECT["requires-python"]}',
             *(f'Classifier: {each}' for each in PROJECT['classifiers'])]
    (info / 'METADATA').write_text('\n'.join(lines) + '\n', encoding='utf-8')
    return info


def pack(version: str, wheel: pathlib.Path, files: list[pathlib.Path]) -> None:
    python = python_with_wheel() or sys.exit('cannot pack the wheel, because Python lacks its module: install python3-wheel')
    with tempfile.TemporaryDirectory() as temporary:
        folder = pathlib.Path(temporary)
        info = write_metadata(folder, version)
        tag = wheel.stem.split('-', 2)[2]
        (info / 'WHEEL').write_text(f'Wheel-Version: 1.0\nGenerator: fulmar\nRoot-Is-Purelib: false\nTag: {tag}\n')
        (folder / 'fulmar').mkdir()
        for file in files:
            copy = shutil.copy(file, info if file.name.startswith('LICENSE') else folder / 'fulmar')
            if '.so' in file.suffixes:
                subprocess.run(['strip', '--strip-unneeded', copy], check=True)
        subprocess.run([python, '-E', '-m', 'wheel', 'pack', '--dest-dir', wheel.parent.resolve(), folder],
                       check=True, stdout=subprocess.DEVNULL, cwd='/')


if __name__ == '__main__':
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    pack(sys.argv[1], pathlib.Path(sys.argv[2]), [*map(pathlib.Path, sys.argv[3:])])
