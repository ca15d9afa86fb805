part: raft/fence-holds
description: As raft/lost-is-down, and for pods too. Only other pods reach a pod, so the controller's view proves nothing.
needs: { parts: [ raft/must-force ] }

steps:
  - id: lost-is-down
    require:
      - down:
          hosts: "lost:!in_pods"
          ports:               # a name in Raft may resolve only on the servers, or no longer
            - >-
              {{outputs.server.rpc_address if outputs.server.rpc_address.matches("^[0-9.]+:|]:")
              else concat(host.address, ":", last(outputs.server.rpc_address.split(":")))}}
          from: [ controller, survivors ]
        message: it is not certain that the lost servers are down
      - every:
          hosts: newest
          when: not empty(targets.in_pods)
          command:
            script: reach.sh
            args:
              - "2"
              - >-
                {{targets.in_pods.map(h => h.outputs.server.rpc_address
                if h.outputs.server.rpc_address.matches("^[0-9.]+:|]:")
                else concat(h.address, ":", last(h.outputs.server.rpc_address.split(":"))))
                .filter(place => place.matches("^[0-9.]+:|]:")).join(" ")}}
          parse: json
          that: empty(result.value.not_down)
        message: a lost pod still answers on its Raft port
      - every:
          hosts: newest
          when: not empty(params.unlisted)
          command: { script: reach.sh, args: [ "2", '{{params.unlisted.join(" ")}}' ] }
          parse: json
          that: empty(result.value.not_down)
        message: a server in `unlisted` has come back
