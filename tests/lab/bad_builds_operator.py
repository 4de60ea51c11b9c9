"""The operator of bad_builds.py, who knows nothing of the bug and does only what a trouble names first."""
import re
import shlex
import time

from harness import FULMAR, limit, run

READING_TIME = 1.5  # A remedy must stay in the status for so many seconds.
CORRECTION = 'corrected build'
# The supervisor does what the last three ask for, so the operator does not go on to their alternatives.
REMEDY = re.compile(rf'`(fulmar (?!\w+ status)[^`]*|kill -9 \d+)`|({CORRECTION})|start one|start a replica|start another')


def first_remedy(trouble):
    found = REMEDY.search(trouble['text'])
    return found and (found[1] or found[2])


class Operator:
    def __init__(self, site, say):
        self.site = site
        self.say = say
        self.actions = []  # each remedy, with what its command printed
        self._read_at = {}

    def look(self, status):
        now = time.monotonic()
        remedies = [(first_remedy(trouble), trouble['subject']) for trouble in status['troubles'] if first_remedy(trouble)]
        self._read_at = {each: self._read_at.get(each, now) for each in remedies}
        if remedies and now >= self._read_at[remedies[0]] + limit(READING_TIME):
            self._read_at = {}
            remedy, subject = remedies[0]
            self.say(f'    operator: {remedy}')
            self.actions.append((remedy.partition(' --dir')[0], self._apply(remedy, subject, status)))

    def _apply(self, remedy, subject, status):
        if remedy == CORRECTION:
            version = next(source['active_version'] for source in status['sources'] if source['name'] == subject)
            self.site.deploy(self.site.replicas_of(subject), app=subject, version=version)
            return ''
        program, *words = shlex.split(remedy)
        if program == 'kill':
            self.site.kill(int(words[-1]))
            return ''
        done = run([FULMAR, *words], 90)
        assert done.returncode == 0, f'the recommended `{remedy}` fails: {done.output()}'
        return done.stdout
