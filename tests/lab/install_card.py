"""Packaged services on PCI network devices. The server has two behind an IOMMU, joined by a cable. It is made ready by the
commands that `fulmar doctor` names, and each service opens its device as the user fulmar."""
from pci import cables

ARGUMENTS, PAIRS = cables(['virtio'], has_iommu=True)
KERNEL_SETTINGS = 'intel_iommu=on'
MODULES = ('vfio-pci', 'vfio_iommu_type1')
# A server has them, and a minimal Debian has not.
PACKAGES = ('udev', 'kmod')
LEFT, RIGHT = (end['address'] for end in PAIRS[0]['ends'])
COMMON = f'''
left={LEFT} right={RIGHT}
cards="fulmard@left fulmard@right"
node_of() {{ echo "/dev/vfio/$(basename "$(readlink "/sys/bus/pci/devices/$1/iommu_group")")"; }}
at() {{ end=$1; shift; runuser -u trader -- env FULMAR_DIR="/dev/shm/fulmard-$end" fulmar "$@"; }}
'''
BIND = '''
cd /
for address in $left $right; do
    advice=$(fulmar doctor | grep -o "sudo /[^ ]*/nic bind $address --apply")
    ${advice#sudo } --keep
    test "$(stat --format %U "$(node_of "$address")")" = fulmar
done
'''
# DPDK loads all its drivers at each start, which takes an emulated processor long.
START = '''
configure() {
    printf 'port = ["pci:%s,ip=%s/24"]\\nterm-buffer-length = "1m"\\n' "$2" "$3" >"/etc/fulmar/fulmard-$1.toml"
    mkdir "/etc/systemd/system/fulmard@$1.service.d"
    printf '[Service]\\nTimeoutStartSec=600\\n' >"/etc/systemd/system/fulmard@$1.service.d/slow.conf"
}
configure left $left 10.1.0.1
configure right $right 10.1.0.2
systemctl daemon-reload
systemctl enable --now $cards || { journalctl --quiet --unit fulmard@left --unit fulmard@right; exit 1; }
'''
STREAM = '''
systemctl is-active $cards || { journalctl --quiet --boot --unit fulmard@left --unit fulmard@right; exit 1; }
for unit in $cards; do
    process=$(systemctl show --property MainPID --value "$unit")
    grep -Eq "^Uid:\\s$(id -u fulmar)\\s" "/proc/$process/status"
    ls -l "/proc/$process/fd" | grep -q /dev/vfio/
done
channel='aeron:udp?endpoint=10.1.0.2:40123'
at right sub --channel "$channel" --count 1 &
echo "over the cable" | at left pub --channel "$channel" --timeout 120
wait $!
'''
END = '''
systemctl disable --now $cards
/usr/share/fulmar/scripts/nic --undo
test ! -e "$(node_of $left)"
'''


def play_first_start(server, step):
    step('devices for services', lambda: server.do(COMMON + BIND))
    step('services on PCI ports', lambda: server.do(COMMON + START + STREAM), 'over the cable')


def play_second_start(server, step):
    step('PCI ports after a restart', lambda: server.do(COMMON + STREAM), 'over the cable')
    step('devices given back', lambda: server.do(COMMON + END))
