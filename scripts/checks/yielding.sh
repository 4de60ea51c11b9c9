#!/usr/bin/env bash
# Runs a command in the processor time that others leave. The caller gives it a session of its own, as Meson does for each test.
# Where the kernel groups processes by session, only the priority of the session counts.
# Without root, the kernel takes one such change in 100 ms.
for _ in 1 2 3 4 5; do
    { [ ! -w /proc/self/autogroup ] || echo 19 >/proc/self/autogroup; } 2>/dev/null && break
    sleep 0.1
done
exec nice -n 19 "$@"
