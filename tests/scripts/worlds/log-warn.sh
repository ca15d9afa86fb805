#!/bin/bash
# Consul has `log_level = "warn"`
# who: teams that pay for their logs by the line
# lab: systemd
consul_config 'log_level = "warn"'
