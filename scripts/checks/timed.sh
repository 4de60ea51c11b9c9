#!/usr/bin/env bash
# Runs a command, and appends a line to FILE: the user and system seconds of it and its children, and the command.
# usage: timed.sh FILE COMMAND...
file=$1
shift
line="$*"
TIMEFORMAT="%0U %0S ${line//%/%%}"
# Meson signals the whole group at a timeout, and waits only for this shell.
trap : INT TERM
{ time "$@" 2>&3 3>&-; } 3>&2 2>>"$file"
