#!/usr/bin/env python3
"""No order waits for a timer. The exchange's six processes run while none of their sleeps can end by its timeout, so an
order is answered only if each step of its way wakes the next. No time is judged."""
import contextlib
import os
import subprocess
import time
from unittest import mock

from separate_processes import Exchange
from harness import SLOW, SystemTest, await_that, main

FROZEN_TIMERS = os.path.abspath(os.environ.get('FROZEN_TIMERS', 'build/tests/lab/frozen_timers.so'))
ORDERS = 50


class NoFixedSleeps(SystemTest):
    def setUp(self):
        super().setUp()
        self.flag = os.path.join(self.scratch, 'frozen')
        self.enterContext(mock.patch.dict(os.environ, LD_PRELOAD=FROZEN_TIMERS, FROZEN_TIMERS_FILE=self.flag))

    def open(self, durability):
        # A frozen leader sends no heartbeats.
        exchange = self.enterContext(Exchange(durability, **{'election-timeout': '2s'}))
        gateway = self.enterContext(exchange.start('gateway', stdin=subprocess.PIPE))
        self.order(gateway, 1)
        return exchange, gateway

    def order(self, gateway, number, seconds=15):
        gateway.send('sell 1 FULM 1.00\n')
        await_that(lambda: gateway.stdout.count('accepted') >= number, f'order {number} is accepted', seconds, gateway)

    @contextlib.contextmanager
    def frozen(self):
        with open(self.flag, 'w', encoding='ascii'):
            pass
        try:
            time.sleep(0.02)  # Every thread that polls falls asleep meanwhile.
            yield
        finally:
            os.remove(self.flag)

    def answers_while_frozen(self, gateway):
        with self.frozen():
            for number in range(2, ORDERS + 2):
                self.order(gateway, number)

    def test_at_quorum(self):
        self.answers_while_frozen(self.open('quorum')[1])

    def test_in_memory_unless_the_engine_backs_off(self):
        exchange, gateway = self.open('memory')
        self.answers_while_frozen(gateway)
        exchange.engine.stop()
        with exchange.start('engine', '--idle', 'backoff') as engine:
            engine.await_line('live at index', 60)
            self.order(gateway, ORDERS + 2)
            with self.frozen(), self.assertRaisesRegex(AssertionError, 'is accepted: not within'):
                # A busy machine may keep the engine from its first sleep for a while.
                for number in range(ORDERS + 3, 2 * ORDERS):
                    self.order(gateway, number, 0.2 / SLOW)
                    time.sleep(0.02)


if __name__ == '__main__':
    main()
