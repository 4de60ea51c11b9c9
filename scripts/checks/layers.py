#!/usr/bin/env python3
"""Checks that includes point one way, and that DPDK, hwloc, libnuma and liburing stay in their rooms.

`layers.py --self-test` proves that a violation is found.
"""
import pathlib
import re
import sys
import tempfile

# What the parts of a sequencer that run in a member stand on.
ON_MEMBER = {'sequencer/order', 'sequencer/state', 'cluster_member', 'cluster_log', 'cluster', 'archive', 'raft', 'client',
             'health', 'config', 'port', 'wire', 'base', 'fulmar'}
# What each module of lib/ may include besides itself; `fulmar` headers are the public vocabulary.
ALLOWED = {
    'fulmar': {'base', 'term', 'wire', 'layout', 'client', 'observe', 'port', 'ring', 'config'},
    'base': {'fulmar'},
    'ring': {'base', 'fulmar'},
    'wire': {'base', 'fulmar', 'port'},
    'sbe': {'base', 'fulmar'},
    'layout': {'base', 'fulmar'},
    'port': {'base', 'fulmar'},
    'config': {'base', 'fulmar', 'port'},
    'observe': {'ring', 'layout', 'base', 'fulmar'},
    'wake': {'layout', 'port', 'base', 'fulmar'},
    'net': {'wire', 'config', 'port', 'base', 'fulmar'},
    'term': {'wire', 'layout', 'base', 'fulmar'},
    'transport': {'term', 'wire', 'observe', 'base', 'layout', 'port', 'config', 'fulmar'},
    'raft': {'base', 'fulmar'},
    'client': {'wake', 'term', 'ring', 'layout', 'wire', 'config', 'port', 'base', 'observe', 'fulmar'},
    'connecting': {'client', 'config', 'base', 'fulmar'},
    'secure': {'ring', 'layout', 'config', 'port', 'base', 'fulmar'},
    'agent': {'secure', 'wake', 'transport', 'net', 'port', 'ring', 'layout', 'config', 'observe', 'term', 'wire', 'base',
              'fulmar'},
    'archive': {'fulmar', 'base', 'wire', 'port'},
    'sequencer/order': {'base', 'fulmar'},
    'sequencer/application': {'sequencer/order', 'base', 'fulmar'},
    'sequencer/bench': {'sequencer/application', 'sequencer/order', 'base', 'fulmar'},
    'sequencer/client': {'sequencer/application', 'sequencer/order', 'cluster_client', 'cluster', 'client', 'config', 'base',
                         'connecting', 'fulmar'},
    'sequencer/state': {'sequencer/order', 'cluster', 'base', 'fulmar'},
    'sequencer/snapshots': ON_MEMBER,
    'sequencer/places': ON_MEMBER,
    'sequencer/retention': ON_MEMBER | {'sequencer/snapshots', 'sequencer/places'},
    'sequencer/leader': ON_MEMBER | {'sequencer/snapshots', 'sequencer/places', 'sequencer/retention'},
    'operator_client': {'sequencer/leader', 'cluster_client', 'cluster', 'connecting', 'config', 'base', 'fulmar'},
    'backup': {'sequencer/order', 'sequencer/state', 'cluster_client', 'cluster_log', 'cluster', 'archive', 'raft', 'client',
               'config', 'port', 'wire', 'base', 'fulmar'},
    'archive_streams': {'archive', 'client', 'port', 'wire', 'base', 'fulmar'},
    'archive_client': {'archive', 'connecting', 'client', 'config', 'wire', 'base', 'fulmar'},
    'archive_server': {'archive', 'archive_client', 'archive_streams', 'client', 'config', 'layout', 'observe', 'port', 'ring',
                       'wire', 'base', 'fulmar'},
    'cluster_client': {'cluster', 'connecting', 'client', 'config', 'wire', 'base', 'fulmar'},
    'cluster': {'archive', 'base', 'fulmar', 'port', 'raft', 'wire'},
    'cluster_services': {'base', 'fulmar'},
    'health': {'cluster', 'layout', 'observe', 'raft', 'config', 'base', 'fulmar'},
    'cluster_member': {'archive', 'archive_streams', 'base', 'client', 'cluster', 'cluster_log', 'fulmar', 'layout',
                       'health', 'config', 'port', 'raft', 'wire'},
    'cluster_bridge': {'archive', 'archive_server', 'base', 'client', 'cluster', 'cluster_member', 'config', 'fulmar', 'health',
                       'layout', 'raft', 'wire'},
    'metrics': {'archive', 'archive_server', 'cluster_member', 'sequencer/client', 'sequencer/leader', 'observe', 'layout',
                'config', 'health', 'base', 'fulmar'},
    'cluster_log': {'archive', 'base', 'cluster', 'fulmar', 'port', 'raft', 'wire'},
}
DPDK_ROOMS = ('pmd_glue', 'drivers/packet_dpdk', 'tests/dpdk', 'perf/micro', 'perf/instructions/echo_calls.cc')
URING_ROOMS = ('drivers/storage_file', 'perf/micro/socket_relay.cc')
# Calls that a sans-IO module may not make: clocks, files, sockets, threads.
IO_HEADERS = re.compile(r'^(sys/socket|sys/mman|fcntl|unistd|pthread|netinet/.*|arpa/.*)\.h$|^(thread|fstream|iostream|chrono)$')
# These files use only the pure functions of such a header.
PURE_USES = {('lib/port/endpoint.cc', 'arpa/inet.h'), ('lib/base/utc_text.cc', 'chrono')}
# Only start_thread() keeps the program's signals away from a new thread.
THREAD_START = re.compile(r'std::j?thread( \w+)?[({]|thread_\(\s*\[|pthread_create|std::async')
# Each of these folders may include the rest of sequencer/client, which includes neither.
CLIENT_SIDES = ('sequencer/client/gateway/', 'sequencer/client/replica/')
INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]', re.M)


def module_of(path: str) -> str:
    """Returns the module of a path below lib/. Each folder of the sequencer is one."""
    folders = path.split('/')[:-1]
    return '/'.join(folders[:2] if folders[:1] == ['sequencer'] else folders[:1])


def violations(root: pathlib.Path):
    for path in sorted(root.rglob('*')):
        if path.suffix not in ('.h', '.c', '.cc') or any(p.startswith(('build', '.')) for p in path.relative_to(root).parts):
            continue
        relative = path.relative_to(root).as_posix()
        parts = relative.split('/')
        text = path.read_text(errors='replace')
        if parts[0] == 'drivers' and THREAD_START.search(text):
            yield f'{relative}: starts a thread that takes signals; use drivers/workers/start_thread.h'
        for kind, header in INCLUDE.findall(text):
            if re.match(r'(rte_|hwloc|numa)', header) and not relative.startswith(DPDK_ROOMS):
                yield f'{relative}: includes {header}; only {", ".join(DPDK_ROOMS[:2])} may'
            if header == 'liburing.h' and not relative.startswith(URING_ROOMS):
                yield f'{relative}: includes {header}; only {URING_ROOMS[0]} may'
            if header == 'fmt/core.h':
                yield f'{relative}: includes {header}, which lacks fmt::format in fmt 12; include fmt/format.h'
            if parts[0] != 'lib':
                continue
            if header == 'base/plant.h' and path.suffix == '.h':
                yield f'{relative}: includes {header}; only .cc files may, as the simulator compiles those once more'
            module = module_of('/'.join(parts[1:]))
            if module == 'sequencer/client' and any(header.startswith(side) and side not in relative for side in CLIENT_SIDES):
                yield f'{relative}: includes {header}; what gateways and replicas share belongs in sequencer/client itself'
            if IO_HEADERS.match(header) and (relative, header) not in PURE_USES:
                yield f'{relative}: includes {header}; lib/ has no sockets, files, threads or clocks'
            if kind == '"' and '/' in header:
                target = module_of(header)
                if target in ('drivers', 'pmd_glue', 'apps', 'tests', 'perf'):
                    yield f'{relative}: lib/ may not include {header}'
                elif target != module and (root / 'lib' / target).is_dir() and target not in ALLOWED.get(module, set()):
                    yield f'{relative}: {module} may not include {target} ({header})'


def self_test() -> bool:
    with tempfile.TemporaryDirectory() as directory:
        root = pathlib.Path(directory)
        (root / 'lib/base').mkdir(parents=True)
        (root / 'lib/base/a.h').write_text('#include "transport/image.h"\n#include <rte_mbuf.h>\n#include <thread>\n#include <liburing.h>\n')
        for module in ('transport', 'sequencer/order', 'cluster', 'cluster_client', 'cluster_log', 'cluster_member'):
            (root / 'lib' / module).mkdir(parents=True)
            if module.startswith('cluster'):
                (root / 'lib' / module / 'a.h').write_text('#include "sequencer/order/schema.h"\n')
        (root / 'lib/sequencer/client').mkdir()
        (root / 'lib/sequencer/client/a.h').write_text('#include "sequencer/client/replica/a.h"\n')
        (root / 'drivers').mkdir()
        (root / 'drivers/a.cc').write_text('auto thread = std::thread(run);\n')
        return len(list(violations(root))) == 10


def main() -> int:
    if not self_test():
        print('layers: the check does not find its own planted violations')
        return 1
    found = list(violations(pathlib.Path(__file__).resolve().parents[2]))
    print('\n'.join(found) if found else 'layers: ok')
    return 1 if found else 0


if __name__ == '__main__':
    sys.exit(main())
