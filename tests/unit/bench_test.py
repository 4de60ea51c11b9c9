"""scripts/bench: medians and ratios, rates that were not reached, pages in which names stay text, rows that are published
one by one, and programs on other machines."""
import pathlib
import tempfile
import xml.dom.minidom

from bench import measure, median_of, rows_of_one_machine
from hosts import Failed, Host, through_ssh
from own_core import rows as own_core_rows
from page import duration, page, power_of_ten
from programs import Programs
from published import BLOCK, SUMMARY, publish
from raw_channels import rows as raw_rows
from rows import Ratio, Row, device_rows
from wires import memif


def figures(rate, p50, target='max'):
    return {'rate_msgs_per_s': rate, 'rate_target': target,
            'rtt_ns': {'p50': p50, 'p90': 2 * p50, 'p99': 3 * p50, 'p999': 40 * p50, 'p9999': 500 * p50}}


middle = median_of([figures(10, 3000), figures(30, 1000), figures(20, 9000)])
assert middle['rate_msgs_per_s'] == 20 and middle['rtt_ns']['p50'] == 3000 and not middle['is_late']
assert median_of([figures(90, 1, 100.0)])['is_late']
assert not median_of([figures(99, 1, 100.0)])['is_late']

assert [duration(ns) for ns in (999, 1040, 20_000, 3e7, 2e10)] == ['999 ns', '1.04 us', '20.0 us', '30.0 ms', '20.0 s']
assert [power_of_ten(exponent) for exponent in (2, 3, 5, 6, 10)] == ['100 ns', '1 us', '100 us', '1 ms', '10 s']

sides = {'Fulmar': median_of([figures(90, 2000, 100.0)]), '<b>peer</b>': median_of([figures(100, 1500, 100.0)])}
row = {'subject': 'streams', 'picture': None, 'name': 'a & b', 'command': 'echo --size 32', 'sides': sides,
       'ratios': [], 'runs': 3, 'stolen_percent': 0.0}
result = {'seconds': 1, 'env': {'cpu': '<i>'}, 'failed': {'broken': 'no answer <here>'},
          'rows': [{**row, 'is_latency': True}, {**row, 'is_latency': False}]}
text = page(result)
assert '<b>peer' not in text and '&lt;b&gt;peer' in text and 'a &amp; b' in text and '<i>' not in text
assert text.count('rate not reached') == 2 and 'no answer &lt;here&gt;' in text
assert text.count('<polyline') == 2 and text.count('<rect') == 2
assert 'src=' not in text and 'http' not in text


def host_with(*lines):
    """One whose /proc/stat begins with these lines, one after the other."""
    answers = iter(lines)

    class StandIn(Host):
        def ask(self, *_):
            return next(answers)
    return StandIn(pathlib.Path('/nowhere'))


# A ratio is the median of those of each turn. That of the two medians is 1.5 here, so the page shows a range.
ours, floor = (iter([figures(1, p50) for p50 in each]) for each in ((1000, 3000, 4000), (500, 2500, 2000)))
durable = measure(Row('cluster', 'durable', '', True, {'ours': ours.__next__, 'floor': floor.__next__},
                      ratios=[Ratio('ours to floor', 'ours', 'floor', 'p999', 1.5)]),
                  3, host_with('cpu  100 0 0 100 0 0 0 100 0 0', 'cpu  150 5 10 900 70 5 5 125 0 0'))
assert durable['ratios'][0]['value'] == 2 and durable['stolen_percent'] == 25, durable
assert 'ours to floor, above its limit of 1.5: 1.20 to 2.00; stolen time 25.0 %' in page({**result, 'rows': [durable]})

# Further runs may bring the two together.
ours, floor = (iter([{**figures(1, p50), 'idle_percent': 40} for p50 in each]) for each in ((10, 30, 40, 50), (5, 25, 20, 20)))
agreed = measure(Row('cluster', 'agreed', '', True, {'Fulmar': ours.__next__, 'floor': floor.__next__}),
                 3, host_with(*['cpu  0 0 0 0 0 0 0 0 0 0'] * 2), 2)
assert agreed['runs'] == 4 and 'floor: idle 40 %; Fulmar to floor: 2.00;' in page({**result, 'rows': [agreed]})

PAGE = '''before
<!-- scripts/bench: summary -->
|  | figure | runs |
| --- | --- | --: |
| by hand | 51 ms | 1 on A |
<!-- end -->
<!-- scripts/bench: machines -->
- **A**: cpu first
- **B**: cpu second
<!-- end -->
<!-- scripts/bench: streams -->
|  |  | messages | runs |
| --- | --- | --: | --: |
| a & b | stale | 1 | 5 on B |
|  | stale too | 2 |  |
| other | Fulmar | 3 | 5 on A |
|  | peer | 4 |  |
<!-- end -->
<!-- scripts/bench: cluster -->
<!-- end -->
after
'''
with tempfile.TemporaryDirectory() as folder:
    readme = pathlib.Path(folder, 'README.md')
    readme.write_text(PAGE)
    measured = [{**row, 'is_latency': True, 'picture': 'first'}, {**row, 'is_latency': False, 'name': '32 B over memif'}, durable]
    for each in measured:
        publish(each, result, readme)
    once = readme.read_text()
    assert once.startswith('before\n') and once.endswith('after\n') and 'stale' not in once and '(curves/first.svg)' in once
    for line in ('| a & b | Fulmar (rate not reached) | 2.00 us | 6.00 us | 80.0 us | 1.00 ms |  | 0.0 % | 3 on C |',
                 '| other | Fulmar |  |  |  |  | 3 |  | 5 on A |\n|  | peer |  |  |  |  | 4 |  |  |',
                 '| a stream of 32 B over memif | 0.1 k/s | 3 on C |\n| by hand | 51 ms | 1 on A |',
                 '|  | *ours to floor, above its limit of 1.5* |  |  | *1.20 to 2.00* |  |  |  |',
                 '- **A**: cpu first\n- **C**: cpu <i>, --seconds 1\n\n'):
        assert line in once, (line, once)
    assert len(xml.dom.minidom.parse(f'{folder}/curves/first.svg').getElementsByTagName('polyline')) == 2
    for each in measured:
        publish(each, result, readme)
    assert readme.read_text() == once

# Each row has its place on the real page, and each line of the summary has its row.
here = Host(pathlib.Path(__file__).resolve().parents[2])
programs = Programs(here, 1, None)
catalogue = device_rows(programs, memif(here), memif(here, is_as_card=True)) + rows_of_one_machine(programs)
catalogue += raw_rows(programs, memif(here), memif(here)) + own_core_rows(programs)
assert {each.subject for each in catalogue} <= {block[1] for block in BLOCK.findall((here.top / 'perf/README.md').read_text())}
assert {(title, side) for title, side, _ in SUMMARY.values()} <= \
    {(f'{each.subject}: {each.name}', side) for each in catalogue for side in each.sides}
assert all({ratio.side, ratio.other} <= set(each.sides) for each in catalogue for ratio in each.ratios)

# Like ssh, this hands one line to a shell, and passes no signal on.
SSH = ('sh', '-c', 'for line; do :; done; sh -c "$line"; exit $?', 'ssh')
remote = Host(pathlib.Path('/nowhere'), prefix=SSH, is_remote=True)
assert remote.ask('printf', '%s', "a 'b' $HOME; *") == "a 'b' $HOME; *"
endless = remote.start(['sleep', '1000'])
endless.end()
assert endless.status == 128 + 15, 'a program ends with its connection'
for ssh, why in ((SSH, 'cannot run fulmar-perf'), (('false',), 'cannot be reached')):
    try:
        through_ssh('beta', ssh, pathlib.Path('/nowhere'))
    except Failed as error:
        assert f'beta {why}' in str(error), error
    else:
        raise AssertionError(why)
