drill: examples/certificate-expires
title: The file is renewed, and nginx still serves a certificate with three days left
runbook: examples/certificate-expires
params: { host: web-1, file: /etc/web/cert.pem, name: shop.example, port: 8443, service: web }
expect: { outcome: ok, changed: [ reload ] }

lab: { kit: web, hosts: { web-1: { groups: [ web ] } } }

setup:
  - id: tls
    hosts: web
    sudo: true
    steps:
      - id: issuer
        file:
          path: /etc/web/issue
          mode: "0755"
          content: |
            #!/bin/sh
            openssl req -config /dev/null -x509 -newkey rsa:2048 -noenc -keyout /etc/web/key.pem -out /etc/web/cert.pem \
              -days "$1" -subj "/CN=$2" -addext "subjectAltName=DNS:$2"
      - { id: first, run: /etc/web/issue 90 shop.example }
      - id: listen
        edit:
          path: /etc/web/nginx.conf
          matches: listen 8080
          line: listen 8443 ssl; ssl_certificate /etc/web/cert.pem; ssl_certificate_key /etc/web/key.pem;
      - { id: restart, service: { name: web, state: restarted } }
      - { id: serves, wait: { within: 30s, until: { port: 8443 } } }

faults:
  - &expires
    run:
      hosts: web
      command: |
        /etc/web/issue 3 shop.example
        sv restart web
        until openssl s_client -connect 127.0.0.1:8443 </dev/null | openssl x509 | cmp - /etc/web/cert.pem; do sleep 0.2; done
  - run: { hosts: web, command: /etc/web/issue 90 shop.example }

verify:
  - id: lasts
    hosts: web
    require: { certificate: { port: 8443 }, that: result.seconds_left > duration("80d") }

variants:
  - name: the file was not renewed
    faults: [ *expires ]
    expect: { outcome: handed-over, step: not-renewed, changed: [] }
    verify: []

  - name: the file is for another name
    faults: [ *expires, { run: { hosts: web, command: /etc/web/issue 90 blog.example } } ]
    expect: { outcome: refused, step: fits, changed: [] }
    verify: []

  - name: the key does not fit the file
    faults: [ *expires, { run: { hosts: web, command: "/etc/web/issue 90 shop.example; openssl genrsa -out /etc/web/key.pem" } } ]
    expect: { outcome: failed, step: renewed, message: the old certificate is still served }
    verify: []
