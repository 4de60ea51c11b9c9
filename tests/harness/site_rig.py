"""A folder `prod` of `fulmar init`, the verbs that change it, and its deploys to light machines."""
import json
import pathlib
import tomllib

from harness import FULMAR, SystemTest, run
from harness.machines import Machines, write_script

HOSTS = ['10.0.0.10', '10.0.0.11', '10.0.0.12']
MEMBER = 'fulmar-node@prod'
# A real member with these starts quickly, and needs little memory.
SMALL_MEMBER = 'log-term-length = "1m"\nsegment-length = "1m"\nidle = "sleep"\n'


def replace_in(file, old, new):
    text = file.read_text(encoding='utf-8')
    assert old in text, f'{file} has no {old!r}: {text}'
    file.write_text(text.replace(old, new, 1), encoding='utf-8')


def prepend(file, lines):
    """Puts keys before the first table of a file of settings, and leaves its head where it is."""
    lines_there = file.read_text(encoding='utf-8').splitlines(True)
    first = next(number for number, line in enumerate(lines_there) if not line.startswith('#'))
    file.write_text(''.join([*lines_there[:first], lines, *lines_there[first:]]), encoding='utf-8')


def add_settings(site, lines):
    """Adds settings of all members to a site's description."""
    file = site / 'site.toml'
    (header,) = (line for line in file.read_text(encoding='utf-8').splitlines(True) if line.startswith('[settings]'))
    replace_in(file, header, header + lines)


def write_idle_application(path, application='bank', version=1):
    """Its replica only notes its options, and waits."""
    write_script(path, f'''#!/bin/sh
echo '{json.dumps({'application': application, 'version': version})}'
case "$*" in *--identify*) exit ;; esac
printf 'option <%s>\\n' "$@"
exec sleep infinity
''')
    return path


def files_in(folder):
    return {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob('*') if path.is_file()}


class SiteRig(SystemTest):
    machines: Machines

    def setUp(self):
        super().setUp()
        self.top = pathlib.Path(self.scratch)
        self.site = self.top / 'prod'
        self.description = self.site / 'site.toml'

    def program(self, application='bank', version=1):
        return write_idle_application(self.top / f'{application}{version}', application, version)

    def try_init(self, *args):
        return run([FULMAR, 'init', 'prod', *args, '--out', self.site])

    def init(self, *args):
        made = self.try_init(*args)
        self.assertEqual(made.returncode, 0, made.output())

    def attempt(self, verb, *args, site=None):
        """verb: two words, such as `site remove`."""
        return run([FULMAR, *verb.split(), site or self.site, *args])

    def change(self, verb, *args, site=None):
        done = self.attempt(verb, *args, site=site)
        self.assertEqual(done.returncode, 0, done.output())
        return done.stdout

    def try_deploy(self, *args, site=None):
        return self.machines.attempt((site or self.site) / 'deploy', *args)

    def deploy(self, *args, site=None):
        return self.machines.succeed((site or self.site) / 'deploy', *args)

    def described(self):
        return tomllib.loads(self.description.read_text(encoding='utf-8-sig'))

    def file_of(self, member):
        return self.site / f'host{member}/etc/fulmar-node-prod.toml'

    def settings(self, member):
        return tomllib.loads(self.file_of(member).read_text(encoding='utf-8'))

    def assert_fails(self, process, *words):
        self.assertEqual(process.returncode, 1, process.output())
        for word in words:
            self.assertIn(word, process.stderr, process.output())
