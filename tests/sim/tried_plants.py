"""Fails for a planted bug that no test tries with --check-plants.  usage: tried_plants.py SIMULATOR BUILD_DIRECTORY"""
import json
import re
import subprocess
import sys

from test_targets import introspect


def main(simulator, build):
    def output(*arguments):
        return subprocess.check_output([simulator, *arguments], text=True)

    def plants_of(*arguments):
        return {json.loads(line)['plant'] for line in output(*arguments, '--list-plants', '--json').splitlines()}

    tried = set().union(*(plants_of(*test['cmd'][1:]) for test in introspect(build, '--tests')
                          if '--check-plants' in test['cmd']))
    profiles = re.findall(r'^  ([a-z-]+): ', output('--help').partition('Profiles:')[2], re.M)
    plants = {plant: profile for profile in profiles for plant in plants_of('--profile', profile)}
    for plant in sorted(plants.keys() - tried):
        print(f'no test tries the plant {plant}: add one with --profile {plants[plant]} --check-plants')
    print(f'tests try {len(tried)} of {len(plants)} plants')
    return 0 if tried and tried == plants.keys() else 1


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
