#!/usr/bin/env bash
# Builds and tests this checkout on another release of Debian, with its libraries and this machine's compiler. What is committed is tested.
set -euo pipefail

usage() {
    cat <<'HELP'
usage: scripts/checks/debian.sh [RELEASE] [SUITE...]
  RELEASE   trixie, which is Debian 13, unless you say another one
  SUITE     of the tests: unit and dpdk, unless you say others
The system lies in ~/.cache/fulmar/RELEASE, or in FULMAR_DEBIAN_ROOT/RELEASE, and stays there: another run builds only what is new.
It needs root, debootstrap and 6 GB. Packages come from this machine's own mirror.
exit status: 0 passed, 1 failed, 77 skipped, as this machine has no root or debootstrap
HELP
}

case "${1:-}" in -h | --help) usage; exit 0 ;; esac
release=${1:-trixie}
shift || true
suites=("$@")
[ ${#suites[@]} -gt 0 ] || suites=(unit dpdk)
top=$(cd "$(dirname "$0")/../.." && pwd)
root=${FULMAR_DEBIAN_ROOT:-$HOME/.cache/fulmar}/$release

if [ "$(id -u)" -ne 0 ] || ! command -v debootstrap >/dev/null; then
    echo "scripts/checks/debian.sh: skipped; it needs root and debootstrap: apt-get install debootstrap"
    exit 77
fi

# The mirror that this machine's own release comes from.
mirror() {
    local own
    own=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    apt-get indextargets --format "\$(REPO_URI) \$(CODENAME)" 'Created-By: Packages' |
        awk -v own="$own" '$2 == own { print $1; exit }'
}

if [ ! -e "$root/.complete" ]; then
    echo "making a Debian $release in $root"
    rm -rf "$root"
    mkdir -p "$root"
    debootstrap --variant=minbase "$release" "$root" "$(mirror)" >"$root.log" 2>&1 ||
        { tail -n 5 "$root.log" >&2; exit 1; }
    touch "$root/.complete"
fi

if [ -d "$root/fulmar/.git" ]; then
    git -C "$root/fulmar" fetch -q "$top" HEAD
    git -C "$root/fulmar" reset -q --hard FETCH_HEAD
else
    git clone -q "$top" "$root/fulmar"
fi

# What is mounted and started here goes with the namespace, and that goes with this process.
# shellcheck disable=SC2016
exec unshare --mount --pid --fork --kill-child sh -ec '
    root=$1 top=$2; shift 2
    mount --make-rprivate /
    mount --bind "$root" "$root"
    mount -t proc proc "$root/proc"
    mount --rbind /sys "$root/sys"
    mount --rbind /dev "$root/dev"
    "$top/scripts/checks/lend_tools.sh" "$root"
    exec chroot "$root" env HOME=/root LANG=C.UTF-8 sh -ec "
        cd /fulmar
        scripts/setup
        scripts/build --configure
        scripts/build -- \$(python3 scripts/checks/test_targets.py build $*)
        for suite in $*; do suites=\"\$suites --suite \$suite\"; done
        exec meson test -C build --no-rebuild --print-errorlogs -t 8 \$suites"
' sh "$root" "$top" "${suites[@]}"
