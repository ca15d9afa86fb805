runbook: examples/rotate-token
title: Rotate the token of a provider
description: |
  You make a token in the provider's console. The run tries it, and gives it to the web servers.
  **Do not undo the run once the old token is revoked.**
risk: reversible
applies_to: { group: web }
params:
  console: { type: string, default: "https://cdn.example.org/tokens" }
  api: { type: string, default: "https://cdn.example.org/api/whoami", description: A URL that needs a valid token }
defaults: { hosts: web, sudo: true }

steps:
  - id: create
    manual: |
      1. Open the list of tokens: {{params.console}}
      2. Choose **New token**, with the same rights as the old one.
  - id: token
    sensitive: true
    ask: { message: Paste the new token. }
  - id: works
    sensitive: true
    require:
      - read: /etc/web/token
        that: result.value != outputs.token.answer
        message: this is the token that is in use
      - http: { url: "{{params.api}}", headers: { Authorization: "Bearer {{outputs.token.answer}}" } }
        that: result.status == 200
        message: the provider does not accept this token
  - id: install
    rolling: 1
    on_failure: undo
    steps:
      - id: write
        file: { path: /etc/web/token, content: "{{outputs.token.answer}}\n" }
      - id: reload
        service: { name: web, state: reloaded }
      - id: healthy
        wait: { within: 30s, until: { http: "http://127.0.0.1:8080/healthz" } }
  - id: revoke
    manual: "Revoke the **old** token: {{params.console}}"
  - id: tell
    manual: { instructions: Note the date of the rotation in your list of secrets., optional: true }
