"""The alert rules and the dashboard ask for metrics that exist, and every rule is tested."""
import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from harness import main

ROOT = pathlib.Path(__file__).resolve().parents[3]
FOLDER = ROOT / 'scripts/prometheus'
RULES = (FOLDER / 'fulmar.rules.yml').read_text(encoding='utf-8')
ALERTS = set(re.findall(r'- alert: (\w+)', RULES))
MANUAL = ' '.join(page.read_text(encoding='utf-8') for page in (ROOT / 'apps/manual').rglob('*.md'))


def dashboard_queries():
    panels = json.loads((FOLDER / 'fulmar.dashboard.json').read_text(encoding='utf-8'))['panels']
    return [target['expr'].replace('$__rate_interval', '1m') for panel in panels for target in panel.get('targets', [])]


class AlertRules(unittest.TestCase):
    def test_each_rule_has_a_test_in_which_it_fires_and_one_in_which_it_does_not(self):
        tests = (FOLDER / 'fulmar.rules.test.yml').read_text(encoding='utf-8')
        self.assertGreater(len(ALERTS), 30)
        self.assertEqual(set(re.findall(r'alertname: (\w+)\n +exp_alerts:\n +- exp_labels', tests)), ALERTS)
        self.assertEqual(set(re.findall(r'\{eval_time: \w+, alertname: (\w+)\}', tests)), ALERTS)

    def test_the_manual_names_only_alerts_that_exist(self):
        self.assertEqual(set(re.findall(r'`(Fulmar\w+)`', MANUAL)) - ALERTS, set())

    def test_the_metrics_exist(self):
        sources = ''.join(file.read_text(encoding='utf-8')
                          for pattern in ('lib/metrics/*.cc', 'apps/watch/*.cc', 'lib/health/member_health.h')
                          for file in ROOT.glob(pattern))
        text = ' '.join([RULES, MANUAL, *dashboard_queries()])
        wanted = {name.removesuffix('_bucket') for name in re.findall(r'\bfulmar_[a-z][a-z_]*', text)}
        wanted -= set(re.findall(r'\bfulmar_[a-z_]+', (ROOT / 'drivers/bindings/c/fulmar/c.h').read_text()))  # They are C's.
        self.assertEqual(wanted - set(re.findall(r'"(fulmar_[a-z_]+)"', sources)), set())

    @unittest.skipUnless(shutil.which('promtool'), "promtool is missing; install Debian's package prometheus")
    def test_promtool_agrees(self):
        with tempfile.NamedTemporaryFile('w', encoding='utf-8') as dashboard:
            rules = [{'record': f'query{number}', 'expr': query} for number, query in enumerate(dashboard_queries())]
            json.dump({'groups': [{'name': 'dashboard', 'rules': rules}]}, dashboard)
            dashboard.flush()
            for command in (['check', 'rules', 'fulmar.rules.yml', dashboard.name], ['test', 'rules', 'fulmar.rules.test.yml']):
                judged = subprocess.run(['promtool', *command], cwd=FOLDER, capture_output=True, text=True, check=False)
                self.assertEqual(judged.returncode, 0, judged.stdout + judged.stderr)


if __name__ == '__main__':
    main()
