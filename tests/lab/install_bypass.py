"""The deployment of `fulmar init --port --cpus` on a server with two emulated cards behind an IOMMU, joined by a cable. The
kernel keeps one, for ssh and for the tool. The commands that `deploy` prints make the server ready, and no file is edited."""
import json
import re

import install_card as card
from install_hosts import Host, journals_on_failure

SSH, KERNEL, MEMBER = '10.0.0.10', '10.0.1.20', '10.0.1.10'
INIT = f'fulmar init %s {MEMBER} --ssh {SSH} --port pci:%s --prefix 24 --cpus 1-2 --application ./bank\n'
UNTOUCHED = 'test ! -e /etc/fulmar/prod'
# A minimal Debian has neither sudo nor GRUB, and the scripts run as root.
SUDO = 'sudo() { "$@"; }; ln -sf /bin/true /usr/sbin/update-grub\n'


def check_parties(host):
    parties = json.loads(host.run('fulmar status --cluster prod --timeout 120 --json'))['parties']
    places = {party['kind']: (party['bypasses_kernel'], party['cpu'], party['spins']) for party in parties}
    assert (places['member'], places['replica']) == ((True, 1, True), (True, 2, True)), parties


def play_steps(host, step):
    said = step('card that carries ssh', lambda: host.run(INIT % ('wrong', card.LEFT) + 'fails wrong/deploy'),
                f'{card.LEFT} (eth0) carries ssh')
    assert 'nic bind' not in said, said
    said = step('host that is not ready', lambda: host.run(INIT % ('prod', card.RIGHT) + f'fails prod/deploy; {UNTOUCHED}'),
                'scripts/hugepages', f'scripts/nic bind {card.RIGHT}', 'scripts/cpus 1,2')
    step('commands of the plan', lambda: host.run(SUDO + '\n'.join(re.findall('sudo /.*--apply', said))))
    step('site on a card', lambda: host.run('prod/deploy; settled 1; send "alice 100"'), 'kernel bypass', 'alice has 100')
    step('cores of a site', lambda: check_parties(host))
    step('empty plan on a card', host.check_plan)
    host.do('sync')  # of what the scripts keep
    host.cut_power()
    step('card after a power cut', lambda: host.run('settled 1; send "alice 1"'), 'kernel bypass', 'alice has 101')


def play_bypass(disk, step):
    with Host(disk, [SSH, KERNEL], card.ARGUMENTS, card.KERNEL_SETTINGS, cores=3) as host, journals_on_failure([host]):
        play_steps(host, step)
