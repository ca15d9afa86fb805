# refloat: allow(advice-not-followed) it starts no server, so it overrules no copy
runbook: nomad/try-write
title: Does Nomad take a write?
description: |
  For `refloat diagnose --try-write`. It writes a variable of refloat's own through one server, reads it, and deletes it.
owner: platform-team
risk: reversible
applies_to: { group: nomad_servers }
include: nomad/access

steps:
  - id: cluster
    inspect: { system: nomad, require: proof, pick: [ guide ] }

  - id: write
    title: Write a test variable, and read it back
    why: The variable belongs to refloat. Nomad encrypts it, so it also proves the keyring.
    hosts: guide
    timeout: 1m
    http: { api: nomad, method: PUT, path: /v1/var/refloat/try-write, json: { Items: { run: "{{run.id}}" } }, idempotent: true }
    verify: { http: { api: nomad, path: /v1/var/refloat/try-write }, parse: json, that: result.body.Items.run == run.id }
    undo: none

  - id: tidy
    title: Delete the test variable
    why: It belongs to refloat.
    hosts: guide
    http: { api: nomad, method: DELETE, path: /v1/var/refloat/try-write, idempotent: true }
    undo: none
