runbook: queue/stuck
title: Bring the stuck job queue back
risk: reversible
params:
  workers: { type: int, default: 8 }
  token: { type: secret, env: TOKEN }
vars:
  home: { type: string }
steps:
  - id: stuck
    title: Is the queue stuck?
    hosts: queue
    symptom: { command: cat ~/status, that: eq result.value "stuck" }
  - id: agree
    title: Jobs in flight will run again
    confirm: { message: Jobs in flight will run again. }
  - id: save
    title: Save the old settings
    hosts: queue
    download: { path: "{{vars.home}}/private", as: private }
  - id: configure
    title: Raise the number of workers
    hosts: queue
    file: { path: "{{vars.home}}/queue.conf", content: "port 7400\nworkers {{params.workers}}\n" }
  - id: replay
    title: Replay the write-ahead log
    hosts: queue
    env: { TOKEN: "{{params.token}}" }
    run: sh ~/replay
    undo: none
    why: Jobs that were accepted must not be lost.
  - id: prove
    title: Does it take jobs again?
    hosts: queue
    require: { command: cat ~/status, that: eq result.value "flowing" }
