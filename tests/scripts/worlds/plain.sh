#!/bin/bash
# nothing: the lab as `refloat lab up --systemd` makes it
# who: Debian's own package of Consul, with the hosts' defaults
# lab: systemd
