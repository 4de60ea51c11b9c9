#!/usr/bin/env bash
# Runs the suite on a memif and on a ring, with each arrangement of queues. It counts as skipped if a run was.
set -u
status=0
for queues in 'one pair' 'two pairs' 'two threads'; do
    for link in memif ring; do
        echo "== $link, $queues"
        FULMAR_TEST_LINK=$link FULMAR_TEST_QUEUES=$queues "$@" || { status=$?; [ $status -eq 77 ] || exit $status; }
    done
done
exit $status
