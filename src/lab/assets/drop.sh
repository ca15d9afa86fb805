#!/bin/bash
# Drops packets at the lab's bridge, without an answer. Runs in the lab's namespaces.
# Arguments: rules for nft, each after the name of its chain. Without any, all packets pass again.
set -eu
{
    echo 'add table bridge lab'
    for chain in forward output; do
        echo "add chain bridge lab $chain { type filter hook $chain priority 0; }"
    done
    [ $# != 0 ] || echo 'flush table bridge lab'
    for rule in "$@"; do
        echo "add rule bridge lab $rule drop"
    done
} | nft -f -
