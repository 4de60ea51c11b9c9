#!/usr/bin/env python3
"""Adds the manual, the examples and the API reference to an installation. `meson install` runs it."""
from __future__ import annotations

import argparse
import os
import pathlib
import re
import shutil
import sys

from api_reference import ROOT, write_reference

# Code comes first, because a C++ lambda looks like a link.
CODE_OR_LINK = re.compile(r'(?s:```.*?```)|`[^`]*`|!?\[(?P<text>[^][]*)\]\((?P<path>[^\s#:)]+)(?:#[^\s)]*)?\)')


def copy_manual(folder: pathlib.Path) -> None:
    """Adds what its pages link to as well. All files keep their paths in the checkout, so the links work."""
    linked = {(page.parent / link).resolve() for page in ROOT.glob('apps/manual/**/*.md')
              for link in re.findall(r'\]\((\.\./[^)#]+)', page.read_text(encoding='utf-8'))}
    for source in {ROOT / 'apps/manual', ROOT / 'apps/examples', *linked}:
        for file in filter(pathlib.Path.is_file, [source, *source.rglob('*')]):
            if {'__pycache__', 'target', 'Cargo.lock'}.isdisjoint(file.relative_to(ROOT).parts):
                (folder / file.relative_to(ROOT)).parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(file, folder / file.relative_to(ROOT))
                (folder / file.relative_to(ROOT)).chmod(0o755 if file.stat().st_mode & 0o100 else 0o644)


def remove_dead_links(page: pathlib.Path) -> None:
    """A link to a file that only the checkout has becomes its text."""
    def kept(found: re.Match[str]) -> str:
        return found['text'] if found['path'] and not (page.parent / found['path']).exists() else found[0]
    page.write_text(CODE_OR_LINK.sub(kept, page.read_text(encoding='utf-8')), encoding='utf-8')


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('folder', help="where to put them, below Meson's prefix or the current folder")
    folder = pathlib.Path(os.environ.get('MESON_INSTALL_DESTDIR_PREFIX', ''), parser.parse_args().folder)
    os.umask(0o022)
    copy_manual(folder)
    for page in folder.rglob('*.md'):
        remove_dead_links(page)
    for manifest in folder.glob('apps/examples/*/Cargo.toml'):
        crate = os.path.relpath(folder.parent.parent / 'fulmar/rust', manifest.parent)
        manifest.write_text(manifest.read_text().replace('../../../drivers/bindings/rust', crate))
    if shutil.which('doxygen'):
        shutil.rmtree(folder / 'api', ignore_errors=True)  # An earlier release may have had other pages.
        write_reference(folder / 'api')
    elif not os.environ.get('MESON_INSTALL_QUIET'):
        print('The API reference is left out, because doxygen is missing: install it, and install Fulmar again.', file=sys.stderr)


if __name__ == '__main__':
    main()
