#!/usr/bin/env bash
# Runs a command in the processor time that others leave. The caller gives it a session of its own, as Meson does for each test.
# Where the kernel groups processes by session, only the priority of the session counts.
{ echo 19 >/proc/self/autogroup; } 2>/dev/null
exec nice -n 19 "$@"
