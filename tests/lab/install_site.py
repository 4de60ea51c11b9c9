"""The deployment of `fulmar init` on servers with systemd, on kernel sockets. Only the step that changes a setting edits a file.

Emulated processors are slow, so tests/readme/guide.py has the longer procedures."""
import contextlib
import os

from install_hosts import Host, journals_on_failure

# The first server is also the operator's machine. The last one also has the gateways and the backup.
# Each takes two real processors, or its replica never catches up.
ADDRESSES = ['10.0.0.10', '10.0.0.11', '10.0.0.12'][:3 if len(os.sched_getaffinity(0)) >= 6 else 1]
FIRST, LAST = 0, len(ADDRESSES) - 1
UNITS = 'fulmar-node@prod fulmar-replica@prod.bank.v1 fulmard@prod.teller fulmard@prod.swap fulmar-backup@prod'
INIT = f"""
echo "a rate of 2 %" >rates.txt
fulmar init prod {" ".join(ADDRESSES)} --application ./bank --with rates.txt --gateway teller --gateway swap
prod/deploy
settled {len(ADDRESSES)}
send "alice 100"
"""
# systemd would take a unit whose name ends with .swap for a swap device.
CLIENTS = f'for part in teller swap backup; do prod/deploy $part {ADDRESSES[LAST]}; done'
TRADERS = """
for gateway in teller swap; do useradd --groups fulmar-prod-$gateway trader-$gateway; done
"""
TRADE = """
runuser -u trader-teller -- /usr/local/bin/teller --cluster /etc/fulmar/prod/teller.toml "alice 1"
runuser -u trader-swap -- fulmar send --cluster /etc/fulmar/prod/swap.toml --timeout 120 "alice 1"
"""
# Prints each secret with those who can open it. Services are tried with the user and the groups of their processes.
READERS = rf"""
secrets=$(ls -d /etc/fulmar/prod/logins /etc/fulmar/prod/*.login /etc/fulmar/prod/*.secure/key.pem /var/lib/fulmar/*/)
opens='for secret; do if true <$secret; then echo $secret $0; fi 2>/dev/null; done'
for unit in {UNITS}; do
    ids=$(awk '/^Uid/ {{ print "--reuid", $2 }} /^Gid/ {{ print "--regid", $2 }}' /proc/$(pid_of $unit.service)/status)
    setpriv $ids --init-groups sh -c "$opens" $unit $secrets
done
for user in trader-teller trader-swap nobody; do runuser -u $user -- sh -c "$opens" $user $secrets; done
"""
OWN_SECRETS = {
    'fulmar-node@prod': {'logins', f'host{LAST}.secure/key.pem', 'fulmar-node-prod/'},
    'fulmar-replica@prod.bank.v1': {'bank.login', 'fulmar-replica-prod.bank/'},
    'fulmar-backup@prod': {'backup.login', 'backup.secure/key.pem', 'fulmar-backup-prod/'},
    **{reader: {f'{gateway}.login', f'{gateway}.secure/key.pem'}
       for gateway in ('teller', 'swap') for reader in (f'fulmard@prod.{gateway}', f'trader-{gateway}')},
}
SANDBOX = """
replica=$(pid_of fulmar-replica@prod.bank.v1)
inside() { nsenter --target $replica --mount --wd setpriv --reuid fulmar-prod-bank --regid fulmar --init-groups "$@"; }
grep -E '^(CapBnd|NoNewPrivs)' /proc/$replica/status
install -d -m 777 /srv/open
touch /tmp/outside
fails inside touch /srv/open/file
fails inside ls /tmp/outside
fails inside touch rates.txt
inside touch /var/lib/fulmar/fulmar-replica-prod.bank/file
inside cat rates.txt
"""
BACKUP = """
timeout 300 sh -c 'until fulmar backup verify /var/lib/fulmar/fulmar-backup-prod/current; do sleep 1; done'
"""
RELOAD = """
member=$(pid_of fulmar-node@prod)
systemctl reload fulmar-node@prod
until journalctl --unit fulmar-node@prod | grep "reloaded clients"; do sleep 1; done
test "$member" = "$(pid_of fulmar-node@prod)"
"""
SETTING = r"""
member=$(pid_of fulmar-node@prod)
sed -i '/^\[settings\]/a max-sessions = 100' prod/site.toml
prod/deploy
test "$member" = "$(pid_of fulmar-node@prod)"
"""
RESTART = """
member=$(pid_of fulmar-node@prod)
prod/deploy --restart
test "$member" != "$(pid_of fulmar-node@prod)"
"""
RETURN = f"""
for unit in {UNITS}; do timeout 300 sh -c "until systemctl is-active $unit.service; do sleep 1; done"; done
"""
HALT = f"""
replica=$(pid_of fulmar-replica@prod.bank.v1)
fulmar sequencer halt bank --cluster prod --timeout 120
until journalctl -u fulmar-replica@prod.bank.v1 | grep 'has halted this build'; do sleep 1; done
test "$replica" != "$(pid_of fulmar-replica@prod.bank.v1)"
fulmar sequencer status --cluster prod --timeout 120 | grep 'gone, halted'
fulmar cluster shutdown {LAST} --cluster prod --timeout 120
until [ "$(ssh {ADDRESSES[LAST]} systemctl is-active fulmar-node@prod)" = inactive ]; do sleep 1; done
systemctl is-enabled fulmar-node@prod fulmar-replica@prod.bank.v1
"""


def cable(number, folder):
    """The first machine has a hub, and the others reach it through sockets in `folder`."""
    card = ['-device', f'virtio-net-pci,netdev=own,mac=52:54:00:00:00:1{number},romfile=']
    if number > 0:
        return ['-netdev', f'stream,id=own,addr.type=unix,addr.path={folder}/cable{number}', *card]
    words = ['-netdev', 'hubport,id=own,hubid=0', *card]
    for other in range(1, len(ADDRESSES)):
        words += ['-netdev', f'stream,id=to{other},server=on,addr.type=unix,addr.path={folder}/cable{other}',
                  '-netdev', f'hubport,id=port{other},hubid=0,netdev=to{other}']
    return words


def check_secrets(host):
    found = {}
    for line in host.run(READERS).splitlines():
        secret, reader = line.split()
        found.setdefault(reader, set()).add(secret.removeprefix('/etc/fulmar/prod/').removeprefix('/var/lib/fulmar/'))
    assert found == OWN_SECRETS, f'others than their owners can open secrets, or an owner cannot: {found}'


def play_steps(hosts, step):
    def on(number, name, script, *expected):
        step(name, lambda: hosts[number].run(script), *expected)

    first, last = hosts[FIRST], hosts[LAST]
    on(FIRST, 'site', INIT, 'alice has 100')
    on(FIRST, 'gateways and backup of a site', CLIENTS)
    step('empty second plan', first.check_plan)
    on(LAST, "gateways' own users", TRADERS + TRADE, 'alice has 101', 'alice has 102')
    on(LAST, 'backup of a site', BACKUP)
    step('secrets of a site', lambda: check_secrets(last))
    on(LAST, "replica's sandbox and data file", SANDBOX, 'CapBnd:\t0000000000000000', 'NoNewPrivs:\t1', 'a rate of 2 %')
    if len(hosts) > 1:
        on(FIRST, "a host's folder on another host", 'fails prod/host1/install', 'is of another host or cluster')
    on(FIRST, 'reload on a site', RELOAD, 'reloaded clients')
    on(FIRST, 'changed setting', SETTING, '--restart')
    step('restarts that are due', lambda: first.check_plan(restarts_due=len(hosts)))
    on(FIRST, 'restart of a site', RESTART)
    last.do('sync /etc/passwd /etc/group')  # of the traders
    last.cut_power()
    on(LAST, 'services after a power cut', RETURN)
    on(FIRST, 'site after the power cut', f'settled {len(hosts)}')
    on(LAST, 'gateways after the power cut', TRADE, 'alice has 103', 'alice has 104')
    step('empty last plan', first.check_plan)
    on(FIRST, 'halt on a site', HALT, 'gone, halted')


def play_site(disk, step):
    with contextlib.ExitStack() as stack:
        hosts = [stack.enter_context(Host(disk, [address], cable(number, os.path.dirname(disk)), cores=2))
                 for number, address in enumerate(ADDRESSES)]
        for host in hosts:
            host.do('systemctl is-active ssh addresses')
        with journals_on_failure(hosts):
            play_steps(hosts, step)
