kit: postgres-delayed
description: PostgreSQL with slots, whose last standby applies changes an hour late
extends: postgres

settings: { slots: true }
files:
  /etc/lab-postgres/conf.d/delay.conf:
    when: host.name == hosts[-1].name
    content: "recovery_min_apply_delay = 1h\n"
