#!/bin/bash
# all ports of Consul are others: server RPC on 9300, gossip on 9301, the API on 9500
# who: several datacenters on the same hosts
# lab: runit
consul_config 'ports {' '  http = 9500' '  server = 9300' '  serf_lan = 9301' '  serf_wan = 9302' '  dns = -1' '}'
consul_variables CONSUL_HTTP_ADDR=http://127.0.0.1:9500
