#!/bin/bash
# the inventory has names that only ssh's configuration knows
# who: people with a jump host and a long `~/.ssh/config`
# open: with one survivor, quorum-loss fails once it has stopped Consul, and starts it again: no port is left that answers the controller
# lab: systemd
