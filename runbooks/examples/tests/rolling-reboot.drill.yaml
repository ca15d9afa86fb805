drill: examples/rolling-reboot
title: Two web servers are rebooted
runbook: examples/rolling-reboot
params: { alertmanager: "http://{{values.monitor}}:9093" }
expect: { outcome: ok, changed: [ drain, silence, reboot, ready, lift ] }

lab:
  kit: monitoring
  hosts: { "web-[1:2]": { groups: [ web ] }, lb-1: { groups: [ haproxy ] }, monitor-1: { groups: [ monitor ] } }

setup:
  - id: mark                   # a boot empties /run
    hosts: web
    sudo: true
    run: touch /run/not-rebooted
  - &all-up
    id: all-up
    hosts: haproxy
    wait:
      within: 1m
      until:
        command: echo "show stat" | socat stdio /run/haproxy/admin.sock | cut -d, -f1,18 | grep -x web,UP
        parse: lines
        that: len(result.value) == 3

faults:
  - before: reboot             # it fails the drill unless an alert of this server would be silenced
    run:
      hosts: monitor
      command: |
        amtool --alertmanager.url=http://127.0.0.1:9093 alert add Down instance=web-1:9100
        amtool --alertmanager.url=http://127.0.0.1:9093 alert query --silenced | grep Down

verify:
  - { id: rebooted, hosts: web, require: { path: /run/not-rebooted, that: not result.exists } }
  - *all-up
  - id: no-silence
    hosts: monitor
    require:
      http: http://127.0.0.1:9093/api/v2/silences
      parse: json
      that: result.body.map(silence => silence.status.state) == ["expired", "expired"]

variants:
  - name: a colleague has drained a server
    faults:
      - run: { hosts: haproxy, command: echo "set server web/web-1 state drain" | socat stdio /run/haproxy/admin.sock }
    expect: { outcome: refused, step: all-up, changed: [] }
    verify: [ { id: not-rebooted, hosts: web, require: { path: /run/not-rebooted } } ]
