#!/bin/bash
# Creates the token that the agents of a secure kit use for themselves. Runs in the lab's namespaces.
# Arguments: seconds, then a host.
cd "$REFLOAT_LAB_DIR" || exit 1
export CONSUL_HTTP_ADDR=https://127.0.0.1:8501 CONSUL_CACERT=tls/ca.pem CONSUL_HTTP_TOKEN
CONSUL_HTTP_TOKEN=$(<token)
limit=$1 init=$(<"run/$2/init.pid")
acl() { # ACLs work a moment after the election
    until said=$(nsenter -n -t "$init" bin/consul acl "$@" 2>&1); do
        if ((SECONDS >= limit)); then
            echo "$said" >&2
            exit 1
        fi
        sleep 0.1
    done
}
acl policy create -name agents -rules 'node_prefix "" { policy = "write" } service_prefix "" { policy = "read" }'
acl token create -policy-name agents -secret "$(<agent-token)"
