#!/bin/bash
# the API wants a certificate of its clients as well: `verify_incoming = true`
# who: Consul as its security guide wants it, with nobody left out
# lab: systemd consul-secure
consul_config 'verify_incoming = true'
install -o ops -m 600 /etc/consul.d/server.key /home/ops/consul.key
install -o ops -m 644 /etc/consul.d/server.pem /home/ops/consul.pem
echo 'export CONSUL_CLIENT_CERT=/home/ops/consul.pem CONSUL_CLIENT_KEY=/home/ops/consul.key' >>/home/ops/.bashrc
consul_variables CONSUL_CLIENT_CERT=/home/ops/consul.pem CONSUL_CLIENT_KEY=/home/ops/consul.key
