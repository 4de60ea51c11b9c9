#!/usr/bin/env bash
# A developer's first five minutes, with the installation that PATH and pkg-config find. It prints the answers.
set -euo pipefail
work=$(mktemp -d "${TMPDIR:-/tmp}/first answer.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"

fulmar new order-book
cd order-book
make -j2 CXXFLAGS='-Wall -Wextra -Werror' all check
exec 3< <(exec fulmar dev -- ./order-book)
dev=$!
trap 'kill "$dev"; wait "$dev"; rm -rf "$work"' EXIT
grep -q -m1 '^ready' <&3
fulmar send "alice 100"
./teller "alice -30"
