#!/bin/bash
# the inventory has names that only ssh's configuration knows
# who: people with a jump host and a long `~/.ssh/config`
# lab: systemd
