runbook: examples/rolling-reboot
title: Reboot the web servers one by one, without an alert
description: |
  Takes each server out of the backend `web` of haproxy, silences its alerts, and reboots it. A server that does not come
  back stops the run. It stays out of haproxy, and its silence ends after 15 minutes.
risk: reversible
applies_to: [ { group: web }, { group: haproxy } ]
params:
  alertmanager: { type: string, default: "http://127.0.0.1:9093" }

steps:
  - id: roll
    hosts: web
    rolling: 1
    steps:
      - id: all-up
        run_on: haproxy
        require:
          command: echo "show stat" | socat stdio /run/haproxy/admin.sock | cut -d, -f1,2,18 | grep ^web,
          parse: lines         # the servers, and their sum
          that: len(result.value) > 2 and result.value.all(row => row.ends_with(",UP"))
          message: haproxy must have two or more servers, and all must be up
      - id: drain
        run_on: haproxy
        still: all-up
        run: echo "set server web/{{host.name}} state drain" | socat stdio /run/haproxy/admin.sock
        undo: [ { run: &ready 'echo "set server web/{{host.name}} state ready" | socat stdio /run/haproxy/admin.sock' } ]
      - id: idle
        run_on: haproxy
        require:
          command: echo "show stat" | socat stdio /run/haproxy/admin.sock | cut -d, -f1,5,18 | grep -Fx web,0,DRAIN
          within: 2m
          message: the server is not drained, or still has connections
      - id: silence
        run_on: controller
        run: >-
          amtool --alertmanager.url={{params.alertmanager}} silence add --duration=15m
          --author={{run.operator}} --comment="reboot, run {{run.id}}" "instance=~{{host.name}}(:[0-9]+)?"
        undo: [ { run: &lift "amtool --alertmanager.url={{params.alertmanager}} silence expire {{outputs.silence.value}}" } ]
      - id: reboot
        sudo: true
        still: idle
        reboot: { within: 10m }
        undo: none
      - id: healthy
        wait: { within: 2m, until: { http: "http://127.0.0.1:8080/healthz" } }
      - id: ready
        run_on: haproxy
        run: *ready
        undo: none
      - id: serves             # UP alone may be from before the reboot, while a check is about to time out
        run_on: haproxy
        wait:
          within: 1m
          until:
            command: >-
              echo "show stat" | socat stdio /run/haproxy/admin.sock | cut -d, -f1,2,18,37 |
              grep -Fx web,{{host.name}},UP,L7OK
      - id: lift
        run_on: controller
        run: *lift
        undo: none
