drill: examples/rotate-token
title: nginx stands in for the provider, and accepts the tokens `old-token` and `new-token`
runbook: examples/rotate-token
params: { api: "http://127.0.0.1:8080/whoami" }
answers: { create: done, token: new-token, revoke: done, tell: skip }
expect: { outcome: ok, changed: [ write, reload ] }

lab: { kit: web, hosts: { "web-[1:2]": { groups: [ web ] } } }

setup:
  - id: provider
    hosts: web
    sudo: true
    steps:
      - { id: token, file: { path: /etc/web/token, content: "old-token\n", mode: "0600" } }
      - id: api
        edit:
          path: /etc/web/nginx.conf
          matches: listen 8080
          line: >-
            listen 8080;
            location = /whoami { if ($http_authorization !~ "^Bearer (old|new)-token$") { return 401; } return 200; }
      - { id: restart, service: { name: web, state: restarted } }
      - { id: answers, wait: { within: 30s, until: { http: "http://127.0.0.1:8080/whoami", that: result.status == 401 } } }

faults: []

verify:
  - id: private
    hosts: web
    sudo: true
    require:
      - { read: /etc/web/token, that: result.value == "new-token" }
      - { path: /etc/web/token, that: result.mode == "0600" }

variants:
  - name: the provider does not know the new token
    faults:
      - after: token
        run:
          hosts: web
          command: |
            sed -i 's/old|new/old/' /etc/web/nginx.conf
            sv restart web
            until (exec 3<>/dev/tcp/127.0.0.1/8080); do sleep 0.1; done
    expect: { outcome: refused, step: works, message: does not accept, changed: [] }
    verify: []
