"""Unpacks the wheel for `meson install`, into the folder of the prefix that this Python reads.

If it reads none there, a .pth file in its own folder for packages names the new one.

usage: unpack.py WHEEL"""
import os
import pathlib
import shutil
import site
import sys
import zipfile


def folder_in(prefix: pathlib.Path) -> pathlib.Path:
    read = [pathlib.Path(each) for each in [*site.getsitepackages(), site.getusersitepackages()]]
    return next((each for each in read if each.is_relative_to(prefix / 'lib')), prefix / 'lib/python3/site-packages')


def point_to(folder: pathlib.Path) -> None:
    own = site.getsitepackages()[0]
    if str(folder) in [*site.getsitepackages(), site.getusersitepackages()]:
        return
    if os.environ.get('DESTDIR') or not os.access(own, os.W_OK):
        print(f'Python finds the module fulmar with PYTHONPATH={folder}')
    else:
        pathlib.Path(own, 'fulmar.pth').write_text(f'{folder}\n', encoding='utf-8')


def main() -> None:
    prefix = pathlib.Path(os.environ['MESON_INSTALL_PREFIX'])
    folder = folder_in(prefix)
    target = os.environ['MESON_INSTALL_DESTDIR_PREFIX'] / folder.relative_to(prefix)
    # A running program keeps the libraries that it has mapped.
    for old in [target / 'fulmar', *target.glob('fulmar_client-*.dist-info')]:
        shutil.rmtree(old, ignore_errors=True)
    os.umask(0o022)
    with zipfile.ZipFile(sys.argv[1]) as wheel:
        wheel.extractall(target)
    point_to(folder)


if __name__ == '__main__':
    main()
