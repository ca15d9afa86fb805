#!/bin/bash
# sshd has `AllowTcpForwarding no`
# who: hosts hardened after CIS, or by dev-sec's Ansible roles
# lab: systemd
sshd_config 'AllowTcpForwarding no'
