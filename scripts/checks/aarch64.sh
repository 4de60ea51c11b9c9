#!/usr/bin/env bash
# Cross-builds the unit tests of rings, terms and wire formats for aarch64, and runs them under QEMU. Warnings are errors.
# That tries the layouts and the unsigned char of Arm. It cannot try its weaker order of memory: QEMU keeps the host's.
# These modules need no library, so they are built without Meson, which would ask for every dependency's Arm build.
set -euo pipefail
cd "$(dirname "$0")/../.."

compiler=aarch64-linux-gnu-g++
if ! command -v $compiler >/dev/null || ! command -v qemu-aarch64 >/dev/null; then
    echo "$compiler or qemu-aarch64 is missing; on Debian: apt-get install g++-aarch64-linux-gnu qemu-user"
    exit 77
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
flags=(-std=c++23 -pthread -I. -Ilib -Werror -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wold-style-cast -Wcast-align -Wformat=2
    -Wundef -Wno-missing-field-initializers -Wno-restrict -DDOCTEST_CONFIG_SUPER_FAST_ASSERTS)

# unit NAME OPTIMIZATION SOURCE...: the sources are compiled as one, as in the usual build.
unit() {
    printf '#include "%s"\n' "${@:3}" >"$work/$1.cc"
    $compiler "${flags[@]}" "$2" "-DFULMAR_GOLDEN_DIR=\"$PWD/tests/golden\"" -c "$work/$1.cc" -o "$work/$1.o"
}

unit main -O0 tests/unit/main.cc tests/unit/golden_directory.cc
for module in base layout ring term wire; do unit "$module" -O2 lib/"$module"/*.cc; done
for module in ring term wire; do unit "${module}_tests" -O0 tests/unit/"$module"/*_test.cc; done
$compiler -pthread -static "$work"/*.o -o "$work/tests"
$compiler --version | sed -n 1p
qemu-aarch64 --version | sed -n 1p
qemu-aarch64 "$work/tests"
