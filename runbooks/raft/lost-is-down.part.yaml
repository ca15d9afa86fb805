part: raft/lost-is-down
description: Makes sure that no lost server answers on its Raft port. It follows the fence, and `still` asks it again.

steps:
  - id: lost-is-down
    require:
      - down: { hosts: lost, ports: [ "{{outputs.server.rpc_address}}" ], from: [controller, survivors] }
        message: it is not certain that the lost servers are down
      - every:
          hosts: newest
          when: not empty(params.unlisted)
          command: { script: reach.sh, args: [ "2", '{{params.unlisted.join(" ")}}' ] }
          parse: json
          that: empty(result.value.not_down)
        message: a server in `unlisted` has come back
