#!/usr/bin/env python3
"""Drivers on pairs of PCI network devices, each pair joined by a cable, in a virtual machine that emulates them: round
trips, streams, raw channels, a device that is reset, a link that is taken away and given back, datagrams of 9000 bytes, and the
kernel's stack at the other end, with and without a VLAN.
`tap` is no PCI device, and here because the machine's kernel has rules for it.
Another machine plays scenarios: an echo between inline drivers, also on vfio without an IOMMU, a sequencer that loses its leader,
a sealed one whose every party has a card and a core, and bonds that lose links.
A third frees processors for a driver's agents, and starts again."""
import itertools
import os

import lab
from vm import Machine, limit

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
GUEST = os.path.join(TESTS, 'lab', 'pci_guest.py')
PROGRAMS = {'FULMARD': 'build/apps/fulmard/fulmard', 'FULMAR': 'build/apps/fulmar/fulmar',
            'FULMAR_PERF': 'build/perf/e2e/fulmar-perf', 'ASK_RESET': 'build/tests/dpdk/ask_reset.so',
            'FULMAR_NODE': 'build/apps/fulmar-node/fulmar-node', 'SEQUENCER_PEER': 'build/tests/system/sequencer_peer',
            'FULMAR_EXAMPLES': 'build/apps/examples', 'INLINE_TELLER_LOAD': 'build/tests/system/bypass/inline_teller_load'}
QUEUES = 4
DEVICES = {'e1000e': 'e1000e', 'e1000': 'e1000', 'vmxnet3': 'vmxnet3', 'virtio': 'virtio-net-pci',
           'virtio-4': f'virtio-net-pci,mq=on,vectors={2 * QUEUES + 2}', 'tap': None}
# The cards of each scenario, by cable.
SCENARIOS = {'inline': [['virtio', 'e1000e']], 'sequencer': [['virtio'] * 4], 'bypass': [['virtio'] * 4],
             'active-backup': [['virtio', 'virtio']] * 2, 'lacp': [['e1000e', 'e1000']] * 2, 'no-iommu': [['virtio'] * 2]}
FIRST_SLOT = 4
# Three for agents, and as many for the rest.
CORES_TO_FREE = 6
# Only taps have several queues. They and the bridge between them are in a network namespace that ends with the machine.
TAPS = """set -e
ip link add cable type bridge
ip link set dev cable mtu 9216 up
for end in 0 1; do
    ip tuntap add dev virtio-4.$end mode tap multi_queue
    ip link set dev virtio-4.$end master cable mtu 9216 up
done
exec "$@"
"""


def cables(kinds, has_iommu):
    """QEMU's arguments, and what the guest is to know of each pair."""
    # A process maps its memory at the addresses that it has, which take 48 bits.
    arguments, pairs = ['-device', 'intel-iommu,aw-bits=48'] if has_iommu else [], []
    slots = itertools.count(FIRST_SLOT)
    for number, kind in enumerate(kinds):
        pair = {'kind': kind, 'ends': []}
        pairs.append(pair)
        if kind == 'tap':
            pair['ends'] = [{'name': 'tap'}, {'name': 'kernel'}]
            continue
        cards = [(cable, card) for cable, ends in enumerate(SCENARIOS.get(kind, [[kind, kind]])) for card in ends]
        for end, (cable, card) in enumerate(cards):
            more = ',iommu_platform=on,disable-legacy=on' if has_iommu and card.startswith('virtio') else ''
            slot = next(slots)
            name = f'{kind}.{end}'
            wire = (f'tap,ifname={name},queues={QUEUES},script=no,downscript=no' if kind == 'virtio-4' else
                    f'hubport,hubid={2 * number + cable}')
            arguments += ['-netdev', f'{wire},id=cable-{name}',
                          '-device', f'{DEVICES[card]}{more},id={name},netdev=cable-{name},mac=52:54:00:00:00:{slot:02x},'
                                     f'romfile=,addr={slot:#x}']
            pair['ends'].append({'name': name, 'address': f'0000:00:{slot:02x}.0'})
    return arguments, pairs


def play_machine(run, kinds, part, results, has_iommu=False, settings='', **more):
    """part: of what the guest can play. Returns the arguments that the kernel is to have at the next start."""
    devices, pairs = cables(kinds, has_iommu)
    environment = {name: os.path.abspath(os.environ.get(name, path)) for name, path in PROGRAMS.items()}
    program = ['/usr/bin/env', f'FULMAR_TEST_SLOW={limit(10):.0f}', 'PYTHONDONTWRITEBYTECODE=1', f'PYTHONPATH={TESTS}',
               *(f'{name}={path}' for name, path in environment.items()), '/usr/bin/python3', GUEST]
    own_network = ['unshare', '--map-root-user', '--net', 'sh', '-c', TAPS, 'sh'] if 'virtio-4' in kinds else []
    where = 'with an IOMMU' if has_iommu else 'without an IOMMU'
    run.say(f'starting a virtual machine {where}')
    settings += ' intel_iommu=on' if has_iommu else ''
    with Machine(program, devices, own_network, settings, **more) as machine:
        done, arguments = False, ''
        for line in machine.said():
            if 'ready' in line:
                machine.answer({'pairs': pairs, 'has_iommu': has_iommu, 'part': part})
            elif 'link' in line:
                machine.ask('set_link', name=line['link'], up=line['up'])
                machine.answer(True)
            elif 'step' in line:
                result, step = results[line['nic']], f'{line["step"]} {where}'
                if line['why']:
                    result['failed'][step] = line['why']
                else:
                    result['passed'].append(step)
                run.say(f'{line["nic"]:13} {line["step"]:9} {line["why"] or "passed"}')
            arguments = line.get('arguments', arguments)
            done = 'done' in line
        assert done, f'the virtual machine ended early: {machine.process.stdout[-4000:]}'
    return arguments


def play(run):
    kinds = run.options.nics.split(',') if run.options.nics and not run.options.only else []
    scenarios = run.options.only or (list(SCENARIOS) if kinds == list(DEVICES) else [])
    scenarios = [name for name in scenarios if name != 'no-iommu' or run.options.iommu != 'yes']
    unknown = [kind for kind in kinds if kind not in DEVICES]
    assert not unknown, f'--nics: there is no {unknown[0]}; one of {" ".join(DEVICES)}'
    results = {name: {'pass': False, 'passed': [], 'failed': {}} for name in ['machine', *kinds, *scenarios]}
    rounds = {'no': [False], 'yes': [True], 'both': [False, True]}[run.options.iommu] if kinds else []
    for has_iommu in rounds:
        play_machine(run, kinds, 'short' if has_iommu and len(rounds) == 2 else 'all', results, has_iommu)
    if scenarios:
        play_machine(run, scenarios, 'scenarios', results, run.options.iommu == 'yes')
    if kinds in ([], list(DEVICES)) and not run.options.only:
        arguments = play_machine(run, [], 'free', results, cores=CORES_TO_FREE)
        play_machine(run, [], 'restart', results, settings=arguments, cores=CORES_TO_FREE)
    for result in results.values():
        result['pass'] = bool(result['passed']) and not result['failed']
    return {'test': 'pci', 'pass': all(result['pass'] for result in results.values()), 'machine': results.pop('machine'),
            'scenarios': {name: results.pop(name) for name in scenarios}, 'nics': results}


if __name__ == '__main__':
    arguments = lab.parser(__doc__, has_secure=False)
    arguments.add_argument('--nics', default=','.join(DEVICES), metavar='KIND,...',
                           help='only these; default: %(default)s; empty: only the machine that starts again')
    arguments.add_argument('--only', nargs='+', choices=SCENARIOS, metavar='SCENARIO',
                           help='only these, of: %(choices)s; they have an IOMMU only with --iommu yes')
    arguments.add_argument('--iommu', choices=['no', 'yes', 'both'], default='both',
                           help='without one, drivers use hugepages, with one, plain memory; default: both in turn, the second '
                                'with what depends on it')
    lab.main(arguments, play)
