"""An eager replica beside each member of a lab's sequencer."""
from typing import Any, Callable

from harness import FULMAR, await_that, run

REPLICAS_EAGER = 7498  # the type of the leader's counter


class EagerReplicas:
    """Each uses its member's driver, and so ends with that member."""

    def __init__(self, cluster: Any, start: Callable[..., Any]) -> None:
        """start(*flags) starts one replica."""
        self.cluster = cluster
        self.start = start
        self.running: dict[int, tuple[Any, Any]] = {}  # by member: its process, and the replica's

    def revive(self) -> None:
        """Does what a supervisor would, and returns when the leader's replica reads ahead."""
        await_that(self._look, 'an eager replica beside the leader', 60)

    def _look(self) -> bool:
        for member in self.cluster.members:
            beside, replica = self.running.get(member.id, (None, None))
            if beside is member.process and replica.poll() is None:
                continue
            if replica is not None:
                replica.kill()
                replica.finish()
            self.running[member.id] = (member.process, self.start('--eager', '--replica', f'eager-{member.id}', '--dir',
                                                                  member.driver_dir, '--members', self.cluster.ingress()))
        leader = self.cluster.leader()
        return bool(leader.counter(REPLICAS_EAGER) == 1) and ', eager' in run([FULMAR, 'sequencer', 'status', '--dir',
                                                                              leader.driver_dir]).stdout

    def close(self) -> None:
        for _, replica in self.running.values():
            replica.finish()
