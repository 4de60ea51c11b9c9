"""scripts/bench: medians, rates that were not reached, pages in which names stay text, and programs on other machines."""
import pathlib
import sys
import tempfile
import xml.dom.minidom

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / 'perf' / 'bench'))
from bench import median_of  # noqa: E402
from hosts import Failed, Host, through_ssh  # noqa: E402
from page import duration, page, power_of_ten  # noqa: E402
from published import publish  # noqa: E402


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
row = {'subject': 'streams', 'picture': None, 'name': 'a & b', 'command': 'echo --size 32', 'sides': sides}
result = {'runs': 3, 'env': {'cpu': '<i>'}, 'failed': {'broken': 'no answer <here>'},
          'rows': [{**row, 'is_latency': True}, {**row, 'is_latency': False}]}
text = page(result)
assert '<b>peer' not in text and '&lt;b&gt;peer' in text and 'a &amp; b' in text and '<i>' not in text
assert text.count('rate not reached') == 2 and 'no answer &lt;here&gt;' in text
assert text.count('<polyline') == 2 and text.count('<rect') == 2
assert 'src=' not in text and 'http' not in text

with tempfile.TemporaryDirectory() as folder:
    readme = pathlib.Path(folder, 'README.md')
    readme.write_text('before\n<!-- scripts/bench: streams -->\nstale\n<!-- end -->\nafter\n')
    result['rows'][0]['picture'] = 'first'
    publish(result, readme)
    once = readme.read_text()
    assert once.startswith('before\n') and once.endswith('after\n') and 'stale' not in once and '(curves/first.svg)' in once
    assert '| a & b | Fulmar (rate not reached) | 2.00 us | 6.00 us | 80.0 us | 1.00 ms |  |' in once, once
    assert len(xml.dom.minidom.parse(f'{folder}/curves/first.svg').getElementsByTagName('polyline')) == 2
    publish(result, readme)
    assert readme.read_text() == once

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
