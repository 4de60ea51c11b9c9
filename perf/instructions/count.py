#!/usr/bin/env python3
"""Counts the instructions that a message, a command or an idle duty cycle takes, and compares them with the baseline.

callgrind counts the same number on every run of one program, however busy the machine is. Other compilers and C
libraries make other instructions: where the baseline has none of this build, the figures are shown and not judged.

usage: count.py HOT_PATHS RECORDING_CALLS [--update]
  HOT_PATHS, RECORDING_CALLS   the programs: perf/instructions/hot_paths, perf/micro/recording_calls of a build
  --update                     makes these figures the baseline; the commit that does so says what they buy
exit status: 0 within the tolerance, 1 more than it, 77 not judged
"""
import argparse
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

BASELINE = pathlib.Path(__file__).with_name('baseline.json')
TOLERANCE = 0.03
# Arguments of hot_paths, and what its functions measured_NAME are called here.
STREAMS = {
    'exclusive': {'offer': 'offer, exclusive', 'send': 'sender', 'insert': 'receiver', 'poll': 'poll'},
    'shared': {'offer': 'offer, shared'},
    'idle-0': {'total': 'duty cycle of two drivers'},
    'idle-1000': {'total': 'duty cycle of two drivers, 1000 idle streams'},
    'rings': {'spsc_bytes': 'ring, SPSC, any length', 'mpsc_bytes': 'ring, MPSC, any length',
              'spsc_fixed': 'ring, SPSC, fixed size', 'mpsc_fixed': 'ring, MPSC, fixed size'},
    'cluster': {'total': 'cluster command', 'leader': 'cluster command, leader'},
    'sequencer': {'total': 'sequenced message', 'leader': 'sequenced message, leader',
                  'gateway': 'sequenced message, gateway', 'other_member': 'sequenced message, follower',
                  'application': 'sequenced message, replica'},
    'sequencer-16': {'leader': 'sequenced message, leader, 16 followers', 'observer': 'sequenced message, standby'},
    'sequencer-backup': {'leader': 'sequenced message, leader, with a backup'},
    'backup': {'backup': 'sequenced message, backup, without SHA-256'},
    'sequencer-jumbo': {'leader': 'sequenced message, leader, MTU 8192'},
    'inbox-0': {'leader': 'sequenced message, inbox, leader', 'other_member': 'sequenced message, inbox, follower',
                'gateway': 'sequenced message, inbox, gateway'},
    'inbox-1': {'leader': 'sequenced message, inbox, leader, 1 idle'},
    'inbox-1000': {'leader': 'sequenced message, inbox, leader, 1000 idle'},
    'lone': {'total': 'lone request', 'leader': 'lone request, leader', 'other_member': 'lone request, follower',
             'application': 'lone request, replica', 'requester': 'lone request, requester'},
    'lone-inbox': {'total': 'lone request, inbox', 'leader': 'lone request, inbox, leader',
                   'other_member': 'lone request, inbox, follower', 'application': 'lone request, inbox, replica',
                   'requester': 'lone request, inbox, requester'},
    'lone-eager': {'total': 'lone request, eager', 'leader': 'lone request, eager, leader',
                   'other_member': 'lone request, eager, follower', 'beside': 'lone request, eager, replica',
                   'requester': 'lone request, eager, requester'},
}
# These functions are the turns of so many processes, and a figure is their mean.
PROCESSES = {'other_member': 2, 'observer': 15}
RECORDED_BYTES = 288


def run_callgrind(options: list[str], out: str, command: list[str]) -> int:
    """Has callgrind write the file `out`, and returns the number that the program prints."""
    return int(output_under_callgrind(options, out, command))


def output_under_callgrind(options: list[str], out: str, command: list[str]) -> str:
    # Meson has the C library fill what it allocates, which would be counted.
    plain = {name: value for name, value in os.environ.items() if name != 'MALLOC_PERTURB_'}
    # callgrind counts the one instruction of a long copy once for each byte, so the library is to use its loop.
    plain['GLIBC_TUNABLES'] = ':'.join(f'glibc.cpu.x86_rep_{name}_threshold={1 << 30}' for name in ('movsb', 'stosb'))
    run = subprocess.run(['valgrind', '--tool=callgrind', f'--callgrind-out-file={out}', *options, *command], env=plain,
                         capture_output=True, text=True, check=False)
    if run.returncode != 0:
        sys.exit(f'{" ".join(command)} failed under callgrind:\n{run.stderr}')
    return run.stdout


def callgrind(look_at: str, command: list[str]) -> tuple[int, dict[str, int]]:
    """How many messages the program says went through, and the instructions inside each function of the pattern."""
    with tempfile.TemporaryDirectory() as scratch:
        out = f'{scratch}/out'
        # callgrind hides the processor's instructions for SHA-256, and their stand-in would outweigh a backup's own work.
        messages = run_callgrind([f'--toggle-collect={look_at}', '--toggle-collect=SHA256_Update'], out, command)
        table = subprocess.run(['callgrind_annotate', '--inclusive=yes', '--threshold=100', out],
                               capture_output=True, text=True, check=True).stdout
    functions: dict[str, int] = {}
    for count, name in re.findall(r'^ *([\d,]+) .*?\bmeasured_(\w+)[<(]', table, re.M):
        functions[name] = max(functions.get(name, 0), int(count.replace(',', '')))
    total = re.search(r'^ *([\d,]+) .*PROGRAM TOTALS', table, re.M)
    if total is None:
        sys.exit(f'callgrind_annotate gives no totals:\n{table}')
    functions['total'] = int(total[1].replace(',', ''))
    return messages, functions


def count(hot_paths: str, recording_calls: str) -> dict[str, float]:
    found = {}
    for argument, names in STREAMS.items():
        messages, functions = callgrind('*::measured_*', [hot_paths, argument])
        for function, name in names.items():
            found[name] = round(functions[function] / PROCESSES.get(function, 1) / messages, 1)
    messages, functions = callgrind('fulmar::bench::record_blocks(*',
                                    [recording_calls, str(RECORDED_BYTES), str(1 << 20), '16'])
    found['recording'] = round(functions['total'] / messages, 1)
    return found


def build_of(hot_paths: str) -> str:
    """All that the figures depend on besides our source."""
    program = subprocess.run([hot_paths, 'build'], capture_output=True, text=True, check=True).stdout.strip()
    valgrind = subprocess.run(['valgrind', '--version'], capture_output=True, text=True, check=True).stdout.strip()
    # Libraries choose their copies and checksums by it.
    cpu = re.search(r'\bavx2\b', pathlib.Path('/proc/cpuinfo').read_text(encoding='ascii', errors='replace'))
    return f'{program}, {valgrind}, {"avx2" if cpu else "no avx2"}'


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument('hot_paths')
    arguments.add_argument('recording_calls')
    arguments.add_argument('--update', action='store_true')
    options = arguments.parse_args()
    if shutil.which('valgrind') is None:
        print('valgrind is not installed; run scripts/setup')
        return 77
    build = build_of(options.hot_paths)
    baselines = json.loads(BASELINE.read_text(encoding='utf-8')) if BASELINE.exists() else {}
    baseline = baselines.get(build, {})
    found = count(options.hot_paths, options.recording_calls)

    print(f'instructions a message, {build}')
    worse = []
    for name, value in found.items():
        was = baseline.get(name)
        change = '' if was is None else f'{(value / was - 1) * 100:+6.1f} %'
        print(f'  {name:<46} {value:>9} {"-" if was is None else was:>9} {change}')
        if was is not None and value > was * (1 + TOLERANCE):
            worse.append(name)
    if options.update:
        baselines[build] = found
        BASELINE.write_text(json.dumps(baselines, indent=4, sort_keys=True) + '\n', encoding='utf-8')
        print(f'{BASELINE.name} has these figures now')
        return 0
    if not baseline:
        print('not judged: the baseline has no figures of this build; --update adds them')
        return 77
    if worse:
        print(f'more than {TOLERANCE:.0%} above the baseline: {", ".join(worse)}. Find what was added with '
              'callgrind_annotate; where it is worth its price, run this with --update.')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
