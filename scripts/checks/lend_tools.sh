#!/usr/bin/env bash
# Gives a Debian in a folder this machine's GCC and CMake, because Debian's own are too old. Run it in a mount namespace.
# usage: lend_tools.sh ROOT
# exit status: 0 done, 77 they cannot be lent
set -euo pipefail
root=$1

# lend FOLDER
lend() {
    if [ "$1" = /usr ] || [ "$1" = /usr/local ]; then
        echo "lend_tools.sh: GCC or CMake is installed in $1, which the other system needs for itself: install it in a folder of its own" >&2
        exit 77
    fi
    mkdir -p "$root$1"
    mountpoint -q "$root$1" || mount --bind -o ro "$1" "$root$1"
}

for name in cc gcc c++ g++; do
    program=$(realpath --no-symlinks "$(command -v "$("$name" -v 2>&1 | sed -n 's/^COLLECT_GCC=//p')")")
    lend "${program%/bin/*}"
    printf '#!/bin/sh\nexec "%s" --sysroot=/ "$@"\n' "$program" >"$root/usr/local/bin/$name"
    chmod 755 "$root/usr/local/bin/$name"
done
program=$(realpath "$(command -v cmake)")
lend "${program%/bin/*}"
ln -sf "$program" "$root/usr/local/bin/cmake"

# It is copied, so that virtual machines from this folder have it too. The loader reads this list before Debian's.
cp -L "$(c++ -print-file-name=libstdc++.so.6)" "$root/usr/local/lib"
echo /usr/local/lib >"$root/etc/ld.so.conf.d/00-lent.conf"
ldconfig -r "$root"
