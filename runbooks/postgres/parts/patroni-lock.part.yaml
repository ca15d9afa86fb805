part: postgres/patroni-lock
description: The verification of each recovery through Patroni. Include it with the primary as `hosts`.
needs: { parts: [ postgres/access ] }

steps:
  - id: locked
    title: Wait until it has Patroni's lock
    why: A paused Patroni lets a primary run without the lock, and demotes it at the resume.
    env: { PATRONICTL_CONFIG_FILE: "{{outputs.server.patroni?.settings}}" }
    wait:
      within: 3m
      every: 1s
      until:
        command:
          script: patronictl.sh
          args:
            - list
            - '{{outputs.server.patroni?.ctl ?? "patronictl"}}'
            - '{{outputs.server.patroni?.scope ?? ""}}'
        parse: json
        timeout: 1m
        that: result.value.any(it => it.Member == outputs.server.patroni?.name and it.Role == "Leader")
        message: it runs as a primary without Patroni's lock; see `refloat diagnose`
