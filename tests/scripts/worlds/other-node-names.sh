#!/bin/bash
# Consul calls its nodes otherwise than the inventory calls the hosts
# who: machines in a cloud, which name themselves
# lab: systemd
consul_config "node_name = \"ip-10-66-0-1$NUMBER\""
