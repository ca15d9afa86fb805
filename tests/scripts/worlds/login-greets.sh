#!/bin/bash
# sshd has a banner, and the login's `.bashrc` greets
# who: hosts with a legal notice, and most accounts that people have had for years
# lab: runit
echo 'Authorized users only.' >/etc/issue.net
sshd_config 'Banner /etc/issue.net'
echo 'echo Welcome!' >/home/ops/.bashrc
