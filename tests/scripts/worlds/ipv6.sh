#!/bin/bash
# Consul and ssh speak IPv6 only
# who: networks without IPv4 inside
# lab: systemd
ip addr add "fd00:66::1$NUMBER/64" dev eth0 nodad
sed -i -e "s/^bind_addr.*/bind_addr = \"fd00:66::1$NUMBER\"/" -e 's/^client_addr.*/client_addr = "::1"/' \
    -e 's/^retry_join .*/retry_join = ["[fd00:66::11]", "[fd00:66::12]", "[fd00:66::13]"]/' /etc/consul.d/10-server.hcl
consul_variables 'CONSUL_HTTP_ADDR=http://[::1]:8500'
