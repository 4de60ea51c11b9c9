"""A ClusteredService in Aeron's own container on our members, with a stock client."""
import types

from harness.container_rig import ContainerCluster
from harness.sealing import SEALING
from multi import java_program


def check_service(bench, figures, ballast=0, is_sealed=False):
    program = java_program(bench, 'Tally')
    if is_sealed:
        SEALING.begin()
        bench.stack.callback(setattr, SEALING, 'is_on', False)

    def command(role, directory, *words):
        return program(types.SimpleNamespace(dir=directory), role, *words)
    with ContainerCluster(command, ballast=ballast, **{'election-timeout': '1s'}) as cluster:
        figures['the state of all three'] = cluster.live_through(rounds=5)
        member = cluster.members[0]
        member.process.stop()
        cluster.containers[member].wait(10)  # It takes 15 s if it only sees its driver end.
        if is_sealed:
            figures['sealed'] = SEALING.proof()


CHECKS = {
    'service: a stock container with snapshots of 64 MiB': lambda *args: check_service(*args, ballast=64 << 20),
    'service: a stock container on sealed links': lambda *args: check_service(*args, is_sealed=True),
}
