#!/bin/bash
# whoever logs in reaches ssh on the servers and no port of Consul
# who: most networks in which production has a zone of its own
# lab: systemd
for port in 8300 8301 8302 8500 8501; do
    ip rule add to 10.66.0.1 ipproto 6 sport $port blackhole
done
