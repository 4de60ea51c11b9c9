"""Scrapes daemons once a second as Prometheus would, and has promtool evaluate the alert rules on what was recorded."""
import json
import pathlib
import re
import subprocess
import threading
import time
import urllib.request

RULES = pathlib.Path(__file__).resolve().parents[2] / 'scripts/prometheus/fulmar.rules.yml'
SAMPLE = re.compile(r'^(\w+)(?:\{(.*)\})? (\S+)$', re.M)
WITHOUT_PROXY = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def fetch(address, path, seconds):
    """Returns None if the daemon does not answer, or answers with an error."""
    try:
        with WITHOUT_PROXY.open(f'http://{address}{path}', timeout=seconds) as answer:
            return answer.read().decode()
    except OSError:
        return None


class Recorder:
    def __init__(self, addresses, scratch):
        self._file = pathlib.Path(scratch, 'recorded.yml')
        self._names = set(re.findall(r'fulmar_\w+', RULES.read_text(encoding='utf-8')))
        self._began = time.monotonic()
        self._scrapes = {address: {} for address in addresses}  # by address, second and series
        self._ended = threading.Event()
        self._threads = [threading.Thread(target=self._scrape, args=(address,)) for address in addresses]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self._ended.set()
        for thread in self._threads:
            thread.join()

    def _second(self, moment):
        return int(moment - self._began)

    def _scrape(self, address):
        target = f'job="daemons",instance="{address}"'
        while True:
            text = fetch(address, '/metrics', 3)
            samples = {f'{name}{{{target},{labels}}}': value for name, labels, value in SAMPLE.findall(text or '')
                       if name in self._names}
            # A sample counts from the second after its arrival, so that no alert seems to fire sooner than it could.
            self._scrapes[address][self._second(time.monotonic()) + 1] = {f'up{{{target}}}': '1' if text else '0', **samples}
            if self._ended.wait(1 - (time.monotonic() - self._began) % 1):
                return

    def await_scrapes(self, count):
        while min(map(len, self._scrapes.values())) < count:
            time.sleep(0.1)

    def _series(self, until):
        for by_second in self._scrapes.values():
            scrapes = dict(by_second)
            for series in set().union(*scrapes.values()):
                values = [scrapes[second].get(series, 'stale') if second in scrapes else '_' for second in range(until + 1)]
                yield {'series': series, 'values': ' '.join(values)}

    def await_alert(self, alert, calm_until, deadline):
        """Returns when the alert first fired, which has to be after `calm_until`. Times are those of time.monotonic()."""
        while True:
            until = self._second(min(time.monotonic(), deadline))
            if (second := self._first_firing(alert, until)) is not None:
                assert second > self._second(calm_until), f'{alert} fires while all is well'
                return self._began + second
            assert until < self._second(deadline), f'{alert} does not fire in time'
            time.sleep(2)

    def has_any_fired(self):
        return self._first_firing('.+', self._second(time.monotonic())) is not None

    def _first_firing(self, alert, until):
        """The test expects that the alert never fires. If it does, promtool fails and prints the time."""
        query = f'min(min_over_time(timestamp(ALERTS{{alertname=~"{alert}",alertstate="firing"}})[{until + 1}s:1s]))'
        test = {'interval': '1s', 'input_series': list(self._series(until)),
                'promql_expr_test': [{'expr': query, 'eval_time': f'{until}s', 'exp_samples': []}]}
        tests = {'rule_files': [str(RULES)], 'evaluation_interval': '1s', 'tests': [test]}
        self._file.write_text(json.dumps(tests), encoding='utf-8')
        done = subprocess.run(['promtool', 'test', 'rules', self._file], capture_output=True, text=True, check=False)
        if done.returncode == 0:
            return None
        fired = re.search(r'got: ?"?\{\} ([\d.E+]+)', done.stdout + done.stderr)
        assert fired, f'promtool: {done.stdout}{done.stderr}'
        return round(float(fired[1]))
