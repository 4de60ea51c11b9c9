#!/usr/bin/env python3
"""Compiles the Java sources, and packs them with the POM and stripped copies of the native libraries."""
import argparse
import pathlib
import shutil
import subprocess
import tempfile

# Java's names of processors, where they differ from Meson's.
ARCHITECTURES = {'x86_64': 'amd64'}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ('jdk', 'strip', 'cpu', 'version', 'pom', 'license', 'c-library', 'glue', 'output'):
        parser.add_argument(f'--{name}', required=True)
    parser.add_argument('sources', nargs='+')
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as scratch:
        root = pathlib.Path(scratch, 'root')
        native = root / 'META-INF/fulmar' / f'Linux-{ARCHITECTURES.get(args.cpu, args.cpu)}'
        maven = root / 'META-INF/maven/fulmar/fulmar'
        for folder in (native, maven):
            folder.mkdir(parents=True)
        for library, name in ((args.c_library, 'libfulmar_c.so.1'), (args.glue, 'libfulmar_jni.so')):
            subprocess.run([args.strip, '--strip-unneeded', '-o', native / name, library], check=True)
        shutil.copy(args.pom, maven / 'pom.xml')
        (maven / 'pom.properties').write_text(f'groupId=fulmar\nartifactId=fulmar\nversion={args.version}\n', encoding='ascii')
        shutil.copy(args.license, root / 'META-INF')
        manifest = pathlib.Path(scratch, 'manifest')
        manifest.write_text(f'Implementation-Title: Fulmar\nImplementation-Version: {args.version}\n', encoding='ascii')
        quick = '-J-XX:TieredStopAtLevel=1'
        subprocess.run([f'{args.jdk}/bin/javac', quick, '--release', '17', '-g', '-Xlint:all', '-encoding', 'UTF-8',
                        '--module-version', args.version, '-d', root, *args.sources], check=True)
        subprocess.run([f'{args.jdk}/bin/jar', quick, '--create', '--file', args.output, '--manifest', manifest, '-C', root, '.'],
                       check=True)


if __name__ == '__main__':
    main()
