#!/usr/bin/env python3
"""Checks an echo over memif whose links are sealed: it takes the fast path, allocates nothing, and makes no system call.
It also compares the instructions from a request's arrival to its reply's departure with their limit.

callgrind sees each call of the C library's allocator, whoever makes it. The thread for handshakes is not counted.
echo_calls.cc says where each count begins and ends.

usage: sealed_echo.py ECHO_CALLS [--cipher auto|openssl] [--keep FILE] [DRIVER_SETTING=VALUE...]
  ECHO_CALLS    the program: perf/instructions/echo_calls of a build
  --cipher      the drivers' `secure-cipher`; with auto, intel-ipsec-mb must seal
  --keep        keeps the profile of the answers, for callgrind_annotate
exit status: 0 passed, 1 failed, 77 not judged
"""
import argparse
import dataclasses
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from count import output_under_callgrind

# By `secure-cipher`: the most instructions, and the function that is called once for each sealed packet. OpenSSL is 3.0.
CIPHERS = {'auto': (2800, re.compile(r'.*IpsecMbCipher::seal\(.*')), 'openssl': (6400, re.compile('EVP_EncryptFinal_ex'))}
# A reply at a term's end takes the general path.
FAST_SHARE_MIN = 0.99
ALLOCATOR = re.compile(r'(malloc|calloc|realloc|memalign|aligned_alloc|posix_memalign|valloc|pvalloc|rte_[mzc]alloc\w*)(\'\d+)?')


@dataclasses.dataclass
class Profile:
    counted: int
    fast: int
    instructions: int
    trace: list[str]  # the system calls of the thread that echoes
    calls: dict[str, int]  # of each function

    def calls_of(self, pattern: re.Pattern[str]) -> int:
        return sum(count for name, count in self.calls.items() if pattern.fullmatch(name))


def write_secure_dir(folder: pathlib.Path) -> None:
    """Both ends share a certificate, which is its own authority."""
    subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes',
                    '-subj', '/CN=echo.test', '-addext', 'subjectAltName=DNS:echo.test',
                    '-keyout', folder / 'key.pem', '-out', folder / 'certificate.pem'], capture_output=True, check=True)
    shutil.copy(folder / 'certificate.pem', folder / 'authority.pem')
    (folder / 'roles').write_text('gateway echo.test\n', encoding='ascii')


def profile(echo_calls: str, what: str, folder: pathlib.Path, settings: list[str]) -> Profile:
    out, log = folder / f'{what}.out', folder / f'{what}.log'
    flags = ['--instr-atstart=no', '--collect-atstart=no', '--compress-strings=no',
             '--trace-syscalls=yes', f'--log-file={log}']
    said = output_under_callgrind(flags, str(out), [echo_calls, what, f'{folder}/{what}.sock', f'secure-dir={folder}', *settings])
    text = out.read_text(encoding='utf-8')
    trace = re.findall(r'SYSCALL\[\d+,1\]\(\d+\) (\w+)', log.read_text(encoding='utf-8', errors='replace'))
    calls: dict[str, int] = {}
    # A call that was made outside the count has a line without instructions.
    for name, count in re.findall(r'^cfn=(.*)\ncalls=(\d+) .*\n\S+ [1-9]', text, re.M):
        calls[name] = calls.get(name, 0) + int(count)
    counted, fast = map(int, said.split())
    return Profile(counted, fast, int(re.findall(r'^totals: (\d+)', text, re.M)[0]), trace, calls)


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument('echo_calls')
    arguments.add_argument('--cipher', choices=CIPHERS, default='auto')
    arguments.add_argument('--keep')
    arguments.add_argument('settings', nargs='*')
    options = arguments.parse_intermixed_args()
    if shutil.which('valgrind') is None:
        print('valgrind is not installed; run scripts/setup')
        return 77
    with tempfile.TemporaryDirectory() as scratch:
        folder = pathlib.Path(scratch)
        write_secure_dir(folder)
        settings = [f'secure-cipher={options.cipher}', *options.settings]
        answer, whole = (profile(options.echo_calls, what, folder, settings) for what in ('answer', 'whole'))
        if options.keep:
            shutil.copy(folder / 'answer.out', options.keep)
    instructions, allocations = answer.instructions / answer.counted, whole.calls_of(ALLOCATOR)
    answer_max, sealing = CIPHERS[options.cipher]
    sealings = whole.calls_of(sealing)
    begin, end = [at for at, name in enumerate(whole.trace) if name == 'sys_getppid'][-2:]
    system_calls = whole.trace[begin + 1:end]
    checks = {
        f'{instructions:.1f} instructions from arrival to departure, of at most {answer_max}': instructions <= answer_max,
        f'{sealings} packets sealed in {whole.counted} round trips': sealings >= 2 * whole.counted,
        f'{answer.fast} of {answer.counted} replies took the fast path': answer.fast >= FAST_SHARE_MIN * answer.counted,
        f'{allocations} allocations, of which the program makes one on purpose': allocations == 1,
        ' '.join([f'{len(system_calls)} system calls', *sorted(set(system_calls))]): not system_calls}
    print(f'a sealed echo over memif, with secure-cipher={options.cipher}')
    for claim, holds in checks.items():
        print(f'  {"ok" if holds else "FAILED":<6} {claim}')
    return 0 if all(checks.values()) else 1


if __name__ == '__main__':
    sys.exit(main())
