"""The deployment page with `--plain`, whose packets show what guide.py must not find. Then the three rounds secure it under load,
and it moves to a firm's authority."""
import pathlib
import re

import guide
from capture import CAPTURE, EVERYTHING, leaks
from harness import IS_ROOT, main
from pages import BUILD, ROOT, TRAP, PageTest, blocks

SECURITY = 'apps/manual/guide/security.md'
PREPARE = f'''PATH={BUILD}/apps/fulmar:$PATH
trap 'tail -n 20 $HOME/*.log >&2' EXIT
mkdir bank
for program in bank teller; do strip -o bank/$program {BUILD}/apps/examples/$program; done
'''
PLAIN = '''prod/deploy backup 10.0.0.20
until ssh 10.0.0.20 fulmar sequencer log --backup-dir /var/lib/fulmar/fulmar-backup-prod/current 2>&1 |
    grep -q 'alice has 75'; do sleep 0.5; done
fulmar secure add prod member 10.0.0.13
prod/deploy host3
fulmar cluster add 3 10.0.0.13:20000 --timeout 60s
fulmar cluster promote 3 --timeout 60s
for step in 1 2 3; do
    fulmar site rotate-key prod && prod/deploy
done
cp packets plain-packets
(while [ ! -e enough ]; do fulmar send --cluster prod --timeout 60 "bob 1" >> answers 2> /dev/null || exit; sleep 0.3; done) &
load=$!
'''
SEALED = '''touch enough
wait $load
fulmar status --wait --whole --live bank=4
for host in 10 11 12 13; do ssh 10.0.0.$host fulmar stat --dir /dev/shm/fulmar-node-prod | grep 'member require'; done
ssh 10.0.0.20 'teller --cluster /etc/fulmar/prod/teller.toml "carol 1"'
until ssh 10.0.0.20 fulmar sequencer log --backup-dir /var/lib/fulmar/fulmar-backup-prod/current 2>&1 |
    grep -q 'carol has 1'; do sleep 0.5; done
prod/deploy > again
if grep ': restart ' again; then exit 1; fi
'''
# The guide's three steps to a firm's authority, with new names.
FIRM = f'''firm() {{ PYTHONPATH={ROOT}/tests python3 -B -c "import pathlib; from harness import certificates; $1"; }}
firm "firm = certificates.Authority('.', 'firm')
for each in pathlib.Path('prod').rglob('*.secure'):
    role = dict(teller='gateway', backup='reader', ops='operator').get(each.stem, 'member')
    firm.write_folder('firm/' + each.name, each.stem + '.' + role + '.test')"
for step in 1 2 3; do
    for folder in $(find prod -name '*.secure'); do
        new=firm/${{folder##*/}}
        case $step in
            1) for file in authority.pem roles; do cat $new/$file >> $folder/$file; done ;;
            2) cp $new/key.pem $new/certificate.pem $folder ;;
            3) cp $new/authority.pem $new/roles $folder ;;
        esac
    done
    prod/deploy
done
fulmar status --wait --whole --live bank=4
ssh 10.0.0.20 'teller --cluster /etc/fulmar/prod/teller.toml "carol 1"'
until ssh 10.0.0.20 fulmar sequencer log --backup-dir /var/lib/fulmar/fulmar-backup-prod/current 2>&1 |
    grep -q 'carol has 2'; do sleep 0.5; done
mv plain-packets packets
'''


class Rounds(PageTest):
    machines = guide.Guide.machines

    def test_a_plain_deployment_is_readable_and_becomes_secure(self):
        if not IS_ROOT:
            self.skipTest('the services run as the user fulmar, which needs root')
        page = ''.join(blocks(guide.DEPLOYING)).replace('fulmar init', 'fulmar init --plain')
        (rounds,) = blocks(SECURITY, 'sh')
        shell = self.run_script(f'{TRAP}{PREPARE}{self.machines()}{CAPTURE}cd bank\n{page}{PLAIN}{rounds}{SEALED}{FIRM}',
                                timeout=900)
        self.assertEqual(leaks(self.folder), EVERYTHING | {'ops'})
        self.assertEqual(len(re.findall(r'^[\d.]+: restart fulmar-node@prod$', shell.stdout, re.M)), 4 * 4)
        answers = pathlib.Path(self.folder, 'answers').read_text().splitlines()
        self.assertGreater(len(answers), 3 * 4)
        self.assertEqual(answers, [f'bob has {count + 1}' for count in range(len(answers))])


if __name__ == '__main__':
    main()
