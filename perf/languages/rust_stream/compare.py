#!/usr/bin/env python3
"""Measures a stream through the Rust crate and through the C library, in alternating runs.

pkg-config must find an installed fulmar-c. The exit status is 1 if Rust reaches less than 0.9 of C's rate.
"""
import argparse
import os
import pathlib
import shlex
import shutil
import statistics
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
TARGET = 0.9


def build(folder: pathlib.Path) -> dict[str, pathlib.Path]:
    """Cargo gets a copy, because it writes beside the sources."""
    for package in (HERE, ROOT / 'drivers/bindings/rust'):
        shutil.copytree(package, folder / package.relative_to(ROOT), ignore=shutil.ignore_patterns('target', 'Cargo.lock'))
    flags = shlex.split(subprocess.check_output(['pkg-config', '--cflags', '--libs', 'fulmar-c'], text=True))
    subprocess.run(['cc', '-O2', HERE / 'stream.c', '-o', folder / 'c', *flags], check=True)
    subprocess.run(['cargo', 'build', '--quiet', '--offline', '--release', '--target-dir', folder],
                   cwd=folder / HERE.relative_to(ROOT), check=True)
    return {'C': folder / 'c', 'Rust': folder / 'release/rust-stream'}


def rates_of(program: pathlib.Path, messages: int, env: dict[str, str]) -> tuple[float, float]:
    """Returns the messages for each second of the clock, and for each second of the thread's processor time."""
    with subprocess.Popen([program], stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=env, text=True) as child:
        def run(count: int) -> tuple[float, int]:
            assert child.stdout is not None
            print(count, file=child.stdin, flush=True)
            return float(child.stdout.readline()), int(pathlib.Path(f'/proc/{child.pid}/schedstat').read_text().split()[0])
        _, begin = run(1_000_000)  # It touches the stream's memory.
        rate, end = run(messages)
    return rate, messages * 1e9 / (end - begin)


def report(clock: str, c: list[float], rust: list[float]) -> float:
    """Returns the median of the pairs' ratios."""
    ratios = [ours / theirs for ours, theirs in zip(rust, c)]
    for name, values, unit in (('C, M/s', c, 1e6), ('Rust, M/s', rust, 1e6), ('Rust to C', ratios, 1)):
        low, median, high = (value / unit for value in statistics.quantiles(values))
        print(f'{name}, by {clock}: median {median:.2f}, quartiles {low:.2f} to {high:.2f}')
    return statistics.median(ratios)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--pairs', type=int, default=31, help='the number of runs of each language')
    parser.add_argument('--messages', type=int, default=5_000_000, help='in each run')
    arguments = parser.parse_args()
    libraries = subprocess.check_output(['pkg-config', '--variable=libdir', 'fulmar-c'], text=True).strip()
    env = {**os.environ, 'LD_LIBRARY_PATH': libraries}
    rates: dict[str, list[tuple[float, float]]] = {'C': [], 'Rust': []}
    with tempfile.TemporaryDirectory() as folder:
        programs = build(pathlib.Path(folder))
        for pair in range(arguments.pairs):
            for language in sorted(programs, reverse=pair % 2 == 1):
                rates[language].append(rates_of(programs[language], arguments.messages, env))
    ratios = [report(clock, [run[at] for run in rates['C']], [run[at] for run in rates['Rust']])
              for at, clock in enumerate(('the clock', 'processor time'))]
    return 0 if min(ratios) >= TARGET else 1


if __name__ == '__main__':
    sys.exit(main())
