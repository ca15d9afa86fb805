#!/bin/bash
# Consul's API answers on the host's address, and not on 127.0.0.1
# who: servers whose API is for other hosts
# lab: runit
consul_config "client_addr = \"10.66.0.1$NUMBER\""
consul_variables "CONSUL_HTTP_ADDR=http://10.66.0.1$NUMBER:8500"
