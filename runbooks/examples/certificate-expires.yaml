runbook: examples/certificate-expires
title: Serve the renewed certificate before the old one expires
description: Compares the certificate that a port serves with its file. If the file was renewed, it reloads the service.
risk: reversible
params:
  host: { type: host }
  file: { type: path, example: /etc/letsencrypt/live/example.org/fullchain.pem }
  name: { type: string, example: example.org, description: The name that clients ask for }
  port: { type: int, default: 443 }
  service: { type: string, default: nginx }
  days: { type: int, min: 1, default: 14, description: How long a certificate must still last }
defaults: { hosts: host, sudo: true }

steps:
  - id: expires
    symptom:
      certificate: &served { port: "127.0.0.1:{{params.port}}", server_name: "{{params.name}}" }
      that: result.seconds_left < params.days * duration("1d")
      message: the certificate lasts for over {{params.days}} days
  - id: see
    look:
      served_until: { certificate: *served, value: result.not_after }
      served_names: { certificate: *served, value: result.names }
      file: openssl x509 -in {{params.file}} -noout -subject -issuer -dates -ext subjectAltName
      file_days: { certificate: { path: "{{params.file}}" }, value: result.seconds_left / duration("1d") }
  - id: not-renewed
    when: outputs.see.file_days < params.days
    end: { as: handed-over, message: "{{params.file}} was not renewed. Renew it, and run this again." }
  - id: fits
    require:
      certificate: { path: "{{params.file}}" }
      that: result.valid and subset(outputs.see.served_names, result.names)
      message: "{{params.file}} is not valid yet, or lacks a name that is served now"
  - id: reload
    service: { name: "{{params.service}}", state: reloaded }
    undo: none
  - id: renewed
    wait:
      within: 30s
      until:
        certificate: *served
        that: result.seconds_left >= params.days * duration("1d")
        message: the old certificate is still served; read the log of {{params.service}}
