#!/bin/bash
# sudo does not look for programs where `consul` is
# who: the Red Hat family with Consul in `/usr/local/bin`
# lab: systemd
sed -i 's,/opt/lab/bin:,,' /etc/sudoers
