#!/bin/bash
# sshd has `AllowTcpForwarding no`, and the hosts have neither curl nor wget
# who: hardened hosts with as few packages as can be
# lab: systemd
sshd_config 'AllowTcpForwarding no'
for program in curl wget; do
    # what cannot be executed is not found
    [ ! -e /usr/bin/$program ] || mount --bind /dev/null /usr/bin/$program
done
