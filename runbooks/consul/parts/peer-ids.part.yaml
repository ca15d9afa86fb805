part: consul/peer-ids
description: |
  Reads the Raft protocol of the only server, and the IDs by which its Raft knows the servers.
  A stopped one tells neither.
needs: { steps: [ server ], params: [ token ], targets: [ server ] }

steps:
  - id: see
    title: How does Raft identify its only server?
    hosts: server
    env: { CONSUL_HTTP_TOKEN: "{{params.recovery_token ?? params.token}}" }
    gather:
      protocol:
        command: timeout 5 consul info || exit 1
        parse: kv
        value: int(result.value.protocol_version)
        optional: true
      # While leadership comes and goes, Consul may stop answering for good (hashicorp/consul#6852). Its log then
      # tells by what Raft looks for it; only protocol 3 writes that line.
      peers:
        command: |
          echo id address
          exit=0
          raft=$(timeout 5 consul info) || exit=$?
          if [ "$exit" = 124 ]; then
            case {{outputs.server.log}} in
              journal:*) unit={{outputs.server.log}}; journalctl -o cat -n 20000 -u "${unit#journal:}" ;;
              *) tail -n 20000 {{outputs.server.log}} ;;
            esac | sed -n 's/.*using fallback address: id=\([^ ]*\) fallback=\([^ ]*\).*/\1 \2/p' | tail -n 1
          else
            echo "$raft" | tr '{}' '\n\n' | sed -n 's/^Suffrage:.* ID:\(.*\) Address:\(.*\)$/\1 \2/p'
          fi
        parse: table
        optional: true
