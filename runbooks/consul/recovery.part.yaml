part: consul/recovery
description: What a runbook needs that changes servers while there may be no leader.
include: consul/access
lock: consul-{{params.datacenter ?? targets.servers[0].name}}

params:
  recovery_token:
    type: secret
    env: CONSUL_RECOVERY_TOKEN
    optional: true
    description: >-
      Where ACLs are on: acl.tokens.agent_recovery (agent_master before 1.11). A server without a leader may know no
      other token
