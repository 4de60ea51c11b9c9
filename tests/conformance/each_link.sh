#!/usr/bin/env bash
# Runs the suite on a memif and on a ring, with each arrangement of queues. It stops at the first run that fails or is skipped.
set -eu
for queues in 'one pair' 'two pairs' 'two threads'; do
    for link in memif ring; do
        echo "== $link, $queues"
        FULMAR_TEST_LINK=$link FULMAR_TEST_QUEUES=$queues "$@"
    done
done
