part: nomad/causes
description: The sentences of nomad/survey.
needs:
  parts: [ nomad/look, raft/causes ]
  targets: [ foreign, unclear, denied, unplaced, wedged, locked_out, elsewhere ]

steps:
  - id: causes
    causes:
      - code: partition
        when: not empty(targets.cut)
        message: >-
          {{join(targets.cut)}} and the other servers do not reach each other. Repair the network or the firewall: Nomad
          needs the ports {{last(targets.cut[0].outputs.server.rpc_address.split(":"))}} for RPC and
          {{last(targets.cut[0].outputs.server.serf_address.split(":"))}} for gossip, the latter with TCP and UDP.
      - code: file_access
        when: not empty(outputs.raft.causes.file_access)
        message: >-
          {{#each targets.up.filter(h => h.name in outputs.raft.causes.file_access)}}On {{name}},
          {{outputs.faults.files}}. {{/each}}Correct the owner or the mount for Nomad, and delete nothing.
      - code: settings
        when: not empty(targets.unclear)
        message: >-
          {{#each targets.unclear}}The settings of {{name}} cannot all be read: {{outputs.server.settings_error ?? ""}}.
          {{/each}}If that is a mistake, correct it before Nomad starts again.
      - code: crash
        when: not empty(outputs.raft.causes.crash)
        message: >-
          {{outputs.raft-causes.crash}}{{#if outputs.raft.leads}} If it names damaged data, run nomad/rejoin with
          discard_data=true.{{/if}}
      - code: not_installed
        when: not empty(outputs.raft.causes.not_installed)
        message: >-
          No service runs a Nomad server on {{join(outputs.raft.causes.not_installed)}}. Install and configure one, or
          set `nomad_service` in the inventory.
      - code: in_charge
        when: not empty(targets.foreign)
        message: >-
          Nomad runs under {{targets.foreign[0].outputs.server.in_charge ?? ""}} on {{join(targets.foreign)}}. The
          recoveries need a service of systemd or runit.
      - code: token
        when: [ not empty(targets.denied), not empty(params.token) ]
        message: >-
          Nomad refuses NOMAD_TOKEN. Export a management token. If all servers have lost their data, the tokens are gone
          too: bootstrap ACLs, and restore a snapshot.
      - code: token
        when: [ empty(params.token), targets.up.any(h => h.outputs.server.acls and h.name not in targets.outsiders) ]
        message: Nomad has ACLs on. Export a management token as NOMAD_TOKEN.
      - code: bootstraps
        when: not empty(outputs.raft.causes?.bootstraps)
        message: >-
          {{join(outputs.raft.causes?.bootstraps ?? [])}} has no data that can be read and `bootstrap_expect = 1`, so
          Nomad would start a cluster of its own. Change that setting.
      - code: address
        when: not empty(targets.unplaced)
        message: Nomad's settings do not give the address of {{join(targets.unplaced)}}. Set the var `nomad_address`.
      - code: address
        when: [ not empty(targets.wedged), empty(outputs.raft.readdress.hosts) ]
        message: Raft has the leader at an old address. Nomad corrects that once it has three servers.
      - code: waits_for
        when: not empty(targets.locked_out)
        message: Nomad cannot decrypt its keyring, which Vault wraps. Unseal or recover Vault first.
      - code: requests_fail
        when: targets.copies.any(h => h.outputs.faults.request == "keyring")
        message: >-
          Nomad cannot decrypt its keyring, so variables and workload identities fail. Repair the service that its
          `keyring` block names, or put the files of server/keystore back.
      - code: requests_fail
        when: not empty(targets.walled)
        message: >-
          No other server reaches the API at {{join(targets.walled.map(h => h.outputs.server.api_place))}}, so clients
          may not either. Repair the firewall; if it is meant so, set `nomad_addr` in the inventory.
      - code: requests_fail
        when: not empty(outputs.raft.causes.requests_fail)
        message: "{{outputs.raft-causes.requests_fail}}"
      - code: other_cluster
        when: not empty(targets.elsewhere)
        message: >-
          {{join(targets.elsewhere)}} knows no leader, and is of another region. To look at that one, name its servers
          with `-p servers=`.
