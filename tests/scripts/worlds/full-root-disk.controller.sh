#!/bin/bash
for host in consul-1 consul-2 consul-3; do
    "$REFLOAT_BIN" lab --dir . break fill-disk $host /
done
