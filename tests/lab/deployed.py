#!/usr/bin/env python3
"""`fulmar-perf sequencer --cluster` measures a sealed site across a line with a known delay. The median must be within 10 % of
the line's time: with the gateway beyond it, and with the application there too. The search must find a rate under a limit
above that time, and none under a limit below it."""
import os
import sys

import lab
from harness import await_that
from harness.measured_site import MeasuredSite
from harness.sites import Sites

DELAY_MS = 25
TOLERANCE = 0.1


def play(run):
    with Sites(DELAY_MS, out=run.out) as sites:
        hosts = [sites.near.host() for _ in range(4)]
        far = sites.far.host()
        site = MeasuredSite(sites.dir, [host.address for host in hosts[:3]], lambda at, *words: sites.start(hosts[at], *words))
        site.admit()

        def measure(*words):
            gateway = sites.start(far, *site.command('--machines', 'none', *words))
            assert gateway.wait(120) == 0, gateway.output()
            assert not site.names(), f'these names are left: {site.names()}'
            return site.results()

        def median_ms(crossings, *words):
            found = measure('--rates', 500, '--duration', 3, *words)['measurements'][0]['rtt_ns']['p50'] / 1e6
            run.say(f'{crossings} crossings of {DELAY_MS} ms: the median is {found:.1f} ms')
            assert abs(found / (crossings * DELAY_MS) - 1) <= TOLERANCE, f'{found} ms for {crossings} crossings'
            return {'known_ms': crossings * DELAY_MS, 'measured_ms': round(found, 1)}

        application = sites.start(hosts[3], *site.command('--role', 'application'))
        await_that(lambda: 'is live' in application.stderr, 'the application is live', 30, application)
        result = {'gateway_beyond': median_ms(2, '--role', 'gateway'), 'both_beyond': median_ms(4)}
        for limit_ms, is_met in ((3 * DELAY_MS, False), (16 * DELAY_MS, True)):
            rate = measure('--limit', f'{limit_ms}ms', '--duration', 3 if is_met else 0.2)['highest_rate']
            run.say(f'under {limit_ms} ms: {rate:.0f} a second')
            assert (rate > 0) == is_met, f'{rate} a second under {limit_ms} ms'
    return {'test': 'deployed', 'pass': True, **result, 'highest_rate': rate}


if __name__ == '__main__':
    arguments = lab.parser(__doc__, has_secure=False)
    arguments.parse_args()
    if os.geteuid() != 0:
        print('the lab deployed needs root, because each machine is a network namespace', file=sys.stderr)
        sys.exit(77)
    lab.main(arguments, play)
