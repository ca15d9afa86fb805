#!/bin/bash
# Consul's API is on port 9500
# who: hosts where something else has port 8500
# lab: runit
consul_config 'ports { http = 9500 }'
consul_variables CONSUL_HTTP_ADDR=http://127.0.0.1:9500
