"""Rows that compare sealed links with plain ones."""
from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence

from hosts import Host
from programs import PERF, Figures, Programs
from rows import ECHO, MIXED, STREAM, Ratio, Row, Side, inline, members, perf
from wires import Wire

SUBJECT = 'sealed links'
SEALED, PLAIN = 'sealed', 'plain'
SOCKETS_P99_MAX = 1.25


@contextlib.contextmanager
def secure_dirs(*drivers: tuple[Host, str]) -> Iterator[list[str]]:
    """Gives a `secure-dir` for each host and role. Each certificate is its own authority, so no key leaves its machine."""
    with contextlib.ExitStack() as stack:
        folders, certificates, roles = [], [], []
        for number, (host, role) in enumerate(drivers):
            folders.append(host.ask('mktemp', '-d', '-t', 'fulmar-bench-XXXXXX'))
            stack.callback(host.ask, 'rm', '-rf', '--', folders[-1])
            name = f'driver{number}.bench'
            certificates.append(host.ask(
                'openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '1',
                '-keyout', f'{folders[-1]}/key.pem', '-subj', f'/CN={name}', '-addext', f'subjectAltName=DNS:{name}'))
            roles.append(f'{role} {name}')
        for (host, _), folder, own in zip(drivers, folders, certificates):
            for file, lines in (('certificate.pem', [own]), ('authority.pem', certificates), ('roles', roles)):
                host.ask('sh', '-c', r'printf "%s\n" "$@" >"$0"', f'{folder}/{file}', *lines)
        yield folders


def _row(name: str, arguments: Sequence[str], is_latency: bool, sides: tuple[Side, Side], p99_max: float | None = None) -> Row:
    limits = {'p50': None, 'p99': p99_max} if is_latency else {'rate': None}
    ratios = [Ratio(f'sealed to plain, {figure}', SEALED, PLAIN, figure, limit) for figure, limit in limits.items()]
    return Row(SUBJECT, name, perf(*arguments, '-D', 'secure-dir=DIR'), is_latency, dict(zip((SEALED, PLAIN), sides)),
               is_quick=False, ratios=ratios)


def link_rows(programs: Programs, wire: Wire, hosts: tuple[Host, Host], p99_max: float | None = None) -> list[Row]:
    """`hosts` are those of the wire's ends."""
    def sides(test: str, roles: tuple[str, str], arguments: Sequence[str]) -> tuple[Side, Side]:
        def sealed() -> Figures:
            with secure_dirs((hosts[0], 'gateway'), (hosts[1], 'gateway')) as (first, other):
                own = ['-D', f'secure-dir={first}'], ['-D', f'secure-dir={other}']
                return inline(programs, wire, test, roles, arguments, own)()
        return sealed, inline(programs, wire, test, roles, arguments)

    small, mixed = ['--size', '32'], ['--size', MIXED, '--check', 'header']
    return [_row(f'a round trip of 32 B over {wire.name}', ['echo', *small], True, sides('echo', ECHO, small), p99_max),
            _row(f'a stream of {MIXED} B over {wire.name}', ['stream', *mixed], False, sides('stream', STREAM, mixed))]


def sequencer_rows(programs: Programs) -> list[Row]:
    """One thread does the work of all parties, so it seals and opens each packet."""
    arguments = members(programs, 'sequencer', 3, 'memif', 'memory')

    def sealed() -> Figures:
        with secure_dirs((programs.here, 'member'), (programs.here, 'gateway')) as (member, gateway):
            # The variable reaches the members' drivers, and the setting overrides it for the gateway's.
            return programs.run(['env', f'FULMAR_SECURE_DIR={member}', programs.here.program(PERF), *arguments,
                                 '-D', f'secure-dir={gateway}', '--json'])
    return [_row('one request through a sequencer over memif', arguments, True, (sealed, lambda: programs.measure(arguments)))]
