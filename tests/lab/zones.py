#!/usr/bin/env python3
"""Two sealed zones of three hosts, with a round trip of 20 ms and 0.1 % loss each way, run the guide's page on a standby under
load. Moves lose and double nothing, whoever is killed or wherever the line is cut. A takeover is killed at each step. The old
zone's export then has every answered message that is lost, and that zone becomes the standby. A second site measures how
soon a takeover answers after a minute of load."""
import os
import sys
import time

import lab
from zones_load import Load
from zones_moves import STEPS, VICTIMS, Moves
from zones_quick_start import quick_start
from zones_site import DELAY_MS, LOSS, PAGE, ZONES, TwoZones
from zones_takeover import Takeover

SCENES = ('kills', 'cuts', 'takeover', 'quick-start')
MOVE = 'Move there and back'


def deploy(run, site):
    """Returns the round trip that the leader measures, in ms."""
    site.deploy_first_zone()
    run.say('the first zone is deployed')
    site.type_next('Deploy it')
    site.hand_out_logins()
    status = site.await_calm('main')
    assert 'zone standby' in (screen := site.type_next('Watch it')) and 'links are sealed' in screen, screen
    round_trip_ms = status['zones'][1]['round_trip_ns'] / 1e6
    assert round_trip_ms >= 2 * DELAY_MS, f'the leader measures a round trip of {round_trip_ms} ms'
    return round(round_trip_ms, 1)


def audit(site, loads):
    """Ends the loads. The order must have each request and each answer once. Returns the time of each."""
    for load in loads:
        load.finish()
    events = [event for event in site.order() if event['event'] == 'message']
    for load in loads:
        logged = [event['message'] for event in events if event['message'].startswith(f'{load.account} ')]
        assert logged == [text for payment in load.payments for text in (payment.request, payment.answer)], \
            f'the order differs from what the gateway of {load.account} has sent and heard'
    return {event['message']: event['time_ns'] / 1e9 for event in events}


def move_by_page(site, moves):
    with site.without_folder():
        moves.by_page(MOVE)
    site.succeed('prod/deploy')  # The next move begins by checking the votes.
    with site.without_folder():
        moves.by_page(MOVE)


def follow_page(run, scenes):
    result = {}
    with TwoZones(run.out) as site:
        site.callback(run.write, 'page.json', site.typed)
        result['round_trip_ms'] = deploy(run, site)
        run.say('both zones are deployed')
        moves = Moves(run, site, [Load(site, zone, f'from-{zone}') for zone in ZONES])
        site.callback(run.write, 'moves.json', moves.done)
        for load in moves.loads:
            load.await_answers()
        move_by_page(site, moves)
        faults = [(turn % STEPS + 1, VICTIMS[turn % len(VICTIMS)]) for turn in range(run.options.rounds) if 'kills' in scenes]
        faults += [(step + 1, 'line') for step in range(STEPS) if 'cuts' in scenes]
        with site.without_folder():
            for fault in faults:
                moves.make(*fault)
            if moves.serving != 'main':
                moves.make()
        ordered_at = audit(site, moves.loads)
        result['answered'] = sum(len(load.payments) for load in moves.loads)
        result['longest_wait'] = {
            'undisturbed': moves.longest_wait(ordered_at, lambda fault: not fault),
            'kills': moves.longest_wait(ordered_at, lambda fault: any(victim in fault for victim in VICTIMS)),
            'cuts': moves.longest_wait(ordered_at, lambda fault: 'line' in fault)}
        if 'takeover' in scenes:
            result['takeover'] = Takeover(run, site).play()
            moves.serving, moves.loads = 'standby', [Load(site, zone, f'back-{zone}') for zone in ZONES]
            moves.make()
            audit(site, moves.loads)
            assert not any(site.untyped.values()), f'these commands of {PAGE} have not run: {site.untyped}'
    return {**result, 'moves': len(moves.done), 'disturbed_moves': len(faults),
            'terms_if_undisturbed': [move['terms'] for move in moves.done if not move['fault']],
            'move_seconds': lab.quantiles(move['seconds'] for move in moves.done)}


def play(run):
    scenes = run.options.only or SCENES
    result = {'test': 'zones', 'pass': True, 'scenes': scenes, 'loss': LOSS}
    if set(scenes) - {'quick-start'}:
        result.update(follow_page(run, scenes))
    if 'quick-start' in scenes:
        result['quick_start'] = quick_start(run)
    return {**result, 'seconds': round(time.monotonic() - run.begin)}


if __name__ == '__main__':
    arguments = lab.parser(__doc__, has_secure=False)
    arguments.add_argument('--rounds', type=int, default=20, help='moves in which a member or the tool is killed')
    arguments.add_argument('--only', action='append', choices=SCENES, help='this scene; all but the last follow two plain moves')
    arguments.parse_args()
    if os.geteuid() != 0:
        print('the lab zones needs root, because each machine has its own namespaces and users', file=sys.stderr)
        sys.exit(77)
    lab.main(arguments, play)
