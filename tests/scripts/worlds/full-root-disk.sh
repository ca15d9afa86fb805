#!/bin/bash
# the disk of `/` is full; Consul's data has one of its own
# who: anybody, one day
# lab: systemd
