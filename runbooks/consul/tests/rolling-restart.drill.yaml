drill: consul/rolling-restart
title: One server hangs, and all three restart
runbook: consul/rolling-restart
lab: { kit: consul-secure, hosts: { "consul-[1:3]": { groups: [consul_servers] } } }

faults:
  - run: { hosts: consul_servers, command: "pgrep -x consul >/var/tmp/old-process" }
  - pause: { hosts: consul-3, process: consul }
  - wait: { hosts: consul-1, timeout: 2m, until: consul-admin kv put drill/led x }
expect: { outcome: ok, changed: [ stop, start ] }

verify:
  - id: is-new
    hosts: consul_servers
    run: |
      new=$(pgrep -x consul)
      [ "$new" != "$(cat /var/tmp/old-process)" ]

variants:
  - name: the token has the least policy, and joins
    params: &least { token: "{{values.least_token}}", recovery_token: null }
    faults:
      - run:
          hosts: consul_servers
          command: |
            pgrep -x consul >/var/tmp/old-process
            sed -i 's/^retry_join.*/leave_on_terminate = true/' /etc/consul.d/10-server.hcl
    expect: { outcome: ok, changed: [ join ] }

  - name: the token may write only the key refloat/canary
    params: *least
    faults:
      - run:
          hosts: consul-1
          command: |
            sed 's|key_prefix "refloat/"|key "refloat/canary"|; /^agent/s/write/read/' /etc/least-policy.hcl |
              consul-admin acl policy update -name least -rules -
    expect: { outcome: refused, step: cluster-safe, message: "refloat/canary/consul-3, agent:write on consul-1", changed: [] }
    verify: []

  - name: the units have Type=notify, and no list of servers to join
    lab: { kit: consul, systemd: true, hosts: { "consul-[1:3]": { groups: [consul_servers] } } }
    faults:
      - run:
          hosts: consul_servers
          command: |
            mkdir -p /etc/systemd/system/consul.service.d
            printf '[Service]\nType=notify\nKillSignal=SIGTERM\n' >/etc/systemd/system/consul.service.d/notify.conf
            systemctl daemon-reload
            sed -i /^retry_join/d /etc/consul.d/10-server.hcl
    expect: { outcome: ok, changed: [ join ] }
    verify: [ { id: is-ready, hosts: consul_servers, require: { command: systemctl is-active consul } } ]

  - name: consul validate finds an error behind that of a missing flag
    lab: &plain { kit: consul, hosts: { "consul-[1:3]": { groups: [consul_servers] } } }
    faults: [ run: { hosts: consul-2, command: "echo 'encrypt = \"no key\"' >/etc/consul.d/30-new.hcl" } ]
    expect: { outcome: refused, step: cluster-safe, message: encrypt has invalid key, changed: [] }
    verify: []

  - name: a CA file is gone
    lab: *plain
    faults: [ run: { hosts: consul-2, command: "echo 'ca_file = \"/etc/gone.pem\"' >/etc/consul.d/30-new.hcl" } ]
    expect: { outcome: refused, step: cluster-safe, message: /etc/gone.pem, changed: [] }
    verify: []
