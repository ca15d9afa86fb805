part: postgres/cluster
description: Which cluster is meant, and what an inventory may say about its servers.

params:
  cluster: { type: string, default: main, description: The name of the cluster on hosts that have several }

vars:
  pg_service: { type: string, optional: true, description: "Its unit, if a host has several" }
  pg_address: { type: string, optional: true, description: Where the other servers reach it }
  pg_port: { type: int, optional: true, description: Its port }
  pg_log: { type: log, optional: true, description: "Its log file, from which errors are quoted" }
  repl_user: { type: string, optional: true, description: "The role for replication, if no server has one set" }

defaults:
  sudo: true
  timeout: 150s
  env:
    CLUSTER: "{{params.cluster}}"
    PG_SERVICE: '{{vars.pg_service ?? ""}}'
    PG_PORT: '{{vars.pg_port ?? ""}}'
    RUN: "{{run.id}}"
