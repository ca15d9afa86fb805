//! The examples and exit codes at the end of each verb's help.

pub const REFLOAT: &str = "\
Examples:
  refloat diagnose consul-1
  refloat runbooks
  refloat show consul/quorum-loss
  refloat check consul/quorum-loss -i inventory.yaml -p lost=consul-3
  refloat run consul/quorum-loss -i inventory.yaml -p lost=consul-3
  refloat report

An inventory is a file that lists your hosts; `refloat diagnose HOST` offers to write it. The manual: `refloat help topics`.

Exit codes:
  · 0    success
  · 1    failed after the first change
  · 2    invalid command line
  · 3    invalid file or param
  · 4    refused before the first change
  · 5    needs attention: an outcome is unknown, or an undo is incomplete
  · 6    a host, file or the journal is unavailable; nothing was changed
  · 7    handed over to a person
  · 8    every step is done, but the symptom is not gone
  · 70   bug in refloat
  · 75   detached: the run continues or can be resumed
  · 130  cancelled";

pub const PLAN: &str = "\
Examples:
  refloat plan consul/quorum-loss -i inventory.yaml -p lost=consul-3
  refloat plan consul/quorum-loss -i inventory.yaml -p lost=consul-3 --out plan.json
  refloat run --plan plan.json

A saved plan contains no secrets. `--out` replaces an older plan, but no other file.

Exit codes:
  · 0    shown
  · 2    invalid command line
  · 3    invalid file or param
  · 4    the plan cannot be saved";

pub const COPIES: &str = "\
Examples:
  refloat copies consul-1
  refloat copies -i inventory.yaml --delete consul-2:/var/lib/consul/raft.fenced-RUN
  refloat copies -i inventory.yaml --delete RUN    # all that this run has kept

No recovery deletes data: it sets it aside, in or beside the data folder. A deletion cannot be undone, and is refused unless \
the cluster is healthy. It asks a second time for a copy that may have writes which the cluster lacks.

To bring a copy back, with the runbook of its system:
  refloat run consul/snapshot-restore -p snapshot_host=HOST -p snapshot=PATH    # also nomad/… and vault/…
  refloat run etcd/backup-restore -p backup_host=HOST -p backup=PATH -p discard_data=true
For more, and for PostgreSQL: refloat help restore";

pub const DUTY: &str = "\
Examples:
  refloat duty                # list what is left to do
  refloat duty @1             # finish it on all hosts of this run
  refloat duty @1 consul-3    # finish it on one host
  refloat duty @1 -i inventory.yaml    # a host has a new address
  refloat duty @1 consul-3/fence --close --reason 'disk was shredded'
  refloat duty RUN -i inventory.yaml --close --reason 'mended by hand'    # an open run of the diagnosis

A step with `reach: later` skips an unreachable host and leaves its work as a duty of the run. A host that starts its \
services at boot may rejoin the cluster before its duty is done; if it must not, isolate it first. If a host was rebuilt, \
close its duty.

The guards of a duty are asked again first. At a terminal, a destructive run asks before it changes a host. If a guard \
from before the duty no longer holds, a person must confirm. Afterwards the run's verification is repeated; while it fails, the \
run needs attention, and this command repeats it.

Secrets are not stored. Those from a variable, a file, a command or the inventory are read again; pass the others \
with `-p`.

Exit codes:
  · 0    all done
  · 1    failed
  · 2    invalid command line
  · 3    invalid param
  · 4    refused
  · 5    needs attention: an outcome is unknown, or the verification no longer holds
  · 6    a host is still unreachable, or the journal cannot be read";

pub const VALIDATE: &str = "\
Examples:
  refloat validate
  refloat validate runbooks/web/api-is-down.yaml -i inventory.yaml

Exit codes:
  · 0    no mistakes
  · 2    invalid command line
  · 3    mistakes found";

pub const REPORT: &str = "\
Examples:
  refloat report
  refloat report --incident
  refloat report --format html > report.html
  refloat report @2 --format markdown > post-mortem.md
  refloat report @2 --as-test > runbooks/web/api-is-down.test.yaml
  refloat report @2 --verify

Exit codes:
  · 0    shown
  · 1    the history is corrupt
  · 2    invalid command line
  · 6    no such run, or the journal cannot be read";

pub const DRILL: &str = "\
Examples:
  refloat drill consul/quorum-loss
  refloat drill consul/quorum-loss --variant main -n 5
  refloat drill consul/quorum-loss --variant main --keep    # then again with --lab FOLDER
  refloat drill runbooks --quiet --skip-passed              # go on after a stop or a fix
  refloat drill consul/own-backup --backup backup.snap --program ./consul
  refloat drill --history
  refloat drill consul/outages --random 20 --seed 1 --jobs 2

A drill starts a lab, breaks it, runs the runbook, verifies the result and removes the lab.
Several drills run at once, the longest first; each is shown when it ends.

With `--random`, the faults come from a seed, and a simulated person follows `refloat diagnose`.

Exit codes:
  · 0    all as expected
  · 1    a drill ended differently, or an outage as `harm`, `false` or `stuck`
  · 3    invalid file
  · 4    refused: this machine cannot run a lab (see `refloat doctor`), or others can write a file
  · 6    the journal or a file is unavailable, or an outage could not be judged
  · 130  cancelled";

pub const TEST: &str = "\
Examples:
  refloat test
  refloat test consul/quorum-loss
  refloat test consul/quorum-loss --case alone --show

Exit codes:
  · 0    all cases passed
  · 1    a case failed
  · 2    invalid command line
  · 3    invalid file";

pub const ACTIONS: &str = "\
Examples:
  refloat actions
  refloat actions service";

pub const SCHEMA: &str = "\
Examples:
  refloat schema > runbook.schema.json
  refloat schema inventory > inventory.schema.json
  refloat schema openapi    # the API of `refloat serve`

Editors with the YAML language server find the schema by the first line of a file:
  # yaml-language-server: $schema=runbook.schema.json";

pub const NOTIFY: &str = "\
Examples:
  refloat notify --test
  refloat notify --test team    # only this channel
  refloat notify                # send now what failed before

Checks and runs notify the channels in refloat.yaml:
  notify:
    team: { slack: { url: { env: SLACK_URL } } }
    office: { teams: { url: { env: TEAMS_URL } } }
    pager: { pagerduty: { routing_key: { file: pager.key } }, only: outage }
    ops: { mail: { host: smtp.example.org, from: refloat@example.org, to: ops@example.org } }
    bot: { webhook: { url: https://example.org/refloat, secret: { env: BOT_KEY } } }

A test triggers a PagerDuty alert and resolves it at once, which may page somebody.

Exit codes:
  · 0    every channel accepted its messages
  · 1    a channel failed
  · 2    wrong command line
  · 3    invalid settings, or no channels
  · 6    the journal cannot be used";

pub const DOCTOR: &str = "\
Examples:
  refloat doctor
  refloat doctor -i inventory.yaml    # also check the age of the inventory
  refloat doctor -v                   # list what each kit needs

Exit codes:
  · 0    nothing is missing
  · 1    something is missing";

pub const ATTACH: &str = "\
Examples:
  refloat attach       # the latest run
  refloat attach @2

Ctrl-C stops watching; the run continues.

Exit codes: that of the run, or 75 if the run has not ended";

pub const CANCEL: &str = "\
Examples:
  refloat cancel @1          # let running steps finish, start no others
  refloat cancel @1 --now    # also stop running steps on the hosts

Nothing is undone, even if the runbook says `on_failure: undo`. Afterwards, continue with `refloat resume`, or undo the \
changes with `refloat undo`.";

pub const APPROVE: &str = "\
Examples:
  refloat approve               # list the runs that wait on this machine
  refloat approve 01kd3v7q2m    # read the plan and the question, then decide
  refloat approve 01kd3v7q2m --refuse --reason 'db-1 is still up'

Use your own login on the machine of the run, without sudo or su.

Exit codes:
  · 0    listed, or your decision is recorded
  · 2    invalid command line
  · 4    nothing is recorded: the run does not wait, you may not approve, or there is no terminal
  · 6    the run did not answer
  · 130  you left without a decision";

pub const NOTE: &str = "\
Examples:
  refloat note @1 'power-cycled the switch by hand'";

pub const RUNBOOKS: &str = "\
Examples:
  refloat runbooks
  refloat runbooks copy consul/quorum-loss
  refloat runbooks copy examples/disk-full host/disk-full    # all examples: refloat help examples

Exit codes:
  · 0    done
  · 2    no such runbook, or it cannot have that name
  · 4    a file exists already
  · 6    a file cannot be written";

pub const READINESS: &str = "\
Examples:
  refloat readiness
  refloat readiness consul --max-age 8d    # with weekly checks
  refloat readiness --forget web/old       # after you removed a runbook

It reads the journal, and asks no host. `refloat check` brings it up to date.

Exit codes:
  · 0    all are ready
  · 1    one is not ready, invalid or outdated, or none was checked
  · 2    invalid command line
  · 6    the journal cannot be read";

pub const RUNS: &str = "\
Examples:
  refloat runs
  refloat runs --status failed --since 7d
  refloat runs consul/quorum-loss --chart
  refloat runs --export @1 run.refloat    # move a run to another machine,
  refloat runs --import run.refloat       # and import it there
  refloat runs --prune --kind check --until 30d --dry-run
  refloat runs --backup /backup/refloat-monday
  refloat runs --verify --state /backup/refloat-monday
  refloat runs --dismiss @1               # end its failure for board, pager and metrics
  refloat runs --repair                   # save what is left of a corrupt journal
  refloat runs --migrate --store postgres://db/refloat

An exported run has no secret params and no downloads, but all that a report shows, and the values that steps have read.
It can be resumed on one machine only: to resume it here again, import it back.
--prune keeps open runs, runs with open duties, and the checks and drills that readiness shows.

Exit codes:
  · 0    done
  · 2    invalid command line
  · 3    invalid serve.yaml
  · 4    refused: the run is still in progress, or the file is invalid
  · 6    the journal cannot be read";

pub const LAB: &str = "\
Examples:
  refloat lab up 3                        # three hosts that run Consul
  refloat lab up 2 --group redis          # two hosts for your own service: redis-1 and redis-2
  refloat lab ssh consul-1
  refloat lab break power-off consul-2
  refloat lab run -- refloat diagnose consul-1    # a command inside its network
  refloat lab down";

pub const BUNDLE: &str = "\
Examples:
  refloat bundle refloat.tar.gz -i INVENTORY                            for the stick in the drawer
  refloat bundle refloat.tar.gz -i INVENTORY --binary refloat-static    with a refloat that runs on any Linux

On the other machine:
  tar xzf refloat.tar.gz && cd refloat
  ./refloat run NAME -i inventory

Exit codes:
  · 0    written
  · 2    wrong command line
  · 3    invalid inventory or runbook
  · 4    the file exists and is no bundle, or a secret would be in it
  · 6    a file cannot be read or written";

pub const DIAGNOSE: &str = "\
Examples:
  refloat diagnose consul-1
  refloat diagnose --namespace vault --context prod    # the pods of a Helm chart
  refloat diagnose -i inventory.yaml
  refloat diagnose consul -i inventory.yaml -p servers=dc2
  refloat diagnose ops@consul-1 --all-members --save evidence.json

With hosts, refloat logs in as `ssh HOST` would, finds the systems that run there, and asks before it goes on to their other \
members. The manual has more: `refloat help diagnose.md`.

A diagnosis only reads, and recommends the mildest recovery first. At a terminal it stays until the cluster is whole: it \
offers each recovery and duty, looks again, and can wait for hosts. If you leave earlier, the exit code is that of the \
last run, but never 0 in an outage.

Exit codes:
  · 0    healthy
  · 1    degraded, outage or unknown; with --fail-on-risk also a risk
  · 2    invalid command line
  · 3    invalid inventory, or no server was found
  · 130  cancelled";

pub const ALERT: &str = "\
Examples:
  refloat alert alertname=DiskAlmostFull instance=10.0.0.12:9100 mountpoint=/srv -i inventory.yaml
  refloat alert --rules /etc/prometheus/rules/*.yml /etc/prometheus/prometheus.yml

The labels choose the runbooks whose `alert` they match, and fill their params. Each runbook judges its symptom, and runs the \
looks before its first gate or change. A server does the same when Alertmanager calls it.

`--rules` lists the alerts without a runbook, and the runbooks whose alert or label no rule has. It asks no host.

Exit codes:
  · 0    the runbooks have looked; with --rules: all fit their rules
  · 1    no runbook is for this alert; with --rules: one does not fit
  · 2    invalid command line
  · 3    invalid file
  · 4    a label was refused, or no runbook applies to the inventory
  · 6    the symptom could not be judged";

pub const CHECK: &str = "\
Examples:
  refloat check -i inventory.yaml
  refloat check consul/quorum-loss -i inventory.yaml -p lost=consul-3 --now
  refloat check consul/quorum-loss -i inventory.yaml --diff
  refloat check --notify 'printenv REFLOAT_CHANGE | mail -s refloat ops@example.com'

A check tells whether a run could start, with all reasons why not, and whether the outage is present. Params that you do \
not set take the value under `rehearse` in the runbook, and hosts take turns in its roles. Without `-p`, a runbook that `refloat diagnose` would recommend \
gets the params that it would recommend.

The channels in refloat.yaml get one message for each cause that is new or gone: see `refloat notify --help`.

The command of `--notify` gets the change as JSON on standard input, and as text in `REFLOAT_CHANGE`; `--webhook` sends the same JSON. Its header \
`X-Refloat-Signature` is `sha256=` and the HMAC-SHA256 of the body, with the key in `REFLOAT_WEBHOOK_SECRET`. If either \
fails, the next check sends it again; the exit code stays the same.

Exit codes:
  · 0    ready
  · 1    not ready; with --fail-on-risk also a risk
  · 2    invalid command line
  · 3    invalid file or param
  · 4    with --now: no outage; with --plan: the plan is out of date
  · 6    the journal is unavailable
  · 130  cancelled";

pub const RESUME: &str = "\
Examples:
  refloat resume                                     # the newest run that can be resumed
  refloat resume @1 --retry-failed
  refloat resume @1 --skip recover/note
  refloat resume @1 --mark recover/fence@web-3=ok    # you saw that it took effect

A run keeps its original plan: later edits to its files do not count. Completed steps do not run again. An interrupted \
undo is resumed as an undo.

Secrets are not stored. Those from a variable, a file, a command or the inventory are read again; pass the others \
with `-p`.

To resume a run on another machine, see `refloat runs --export`.

Exit codes: as for `refloat run`";

pub const RUN: &str = "\
Examples:
  refloat run consul/quorum-loss -i inventory.yaml -p lost=consul-3
  refloat run consul/quorum-loss -i inventory.yaml -p lost=consul-3 --step
  refloat run --plan plan.json
  refloat run --plan plan.json --confirm dc1@1a2b3c4d    # without a terminal

`--confirm` takes the answer and the first 8 or more digits of the plan's digest, which `refloat plan` prints.

A saved plan is refused if its files would now do something else; refloat shows the difference. If the files are not on \
this machine, the plan runs as saved. Secrets are not saved: those from a variable, a file, a command or the inventory \
are read again. Pass the others with `-p`, those of a host as `HOST/NAME=VALUE`.

Before `--takeover`, make sure that the other run has to end. OWNER is its ID, from the refusal message.

Exit codes:
  · 0    success
  · 1    failed after the first change
  · 2    invalid command line
  · 3    invalid file or param
  · 4    refused before the first change
  · 5    needs attention: an outcome is unknown, or an undo is incomplete
  · 6    a host or the journal is unavailable; nothing was changed
  · 7    handed over to a person
  · 8    every step is done, but the symptom is not gone
  · 75   detached: resume the run, or watch it with `refloat attach`
  · 130  cancelled";

pub const HOSTS: &str = "\
Examples:
  refloat hosts -i inventory.yaml
  refloat hosts 'web:!web-3' -i inventory.yaml
  refloat hosts web -i inventory.yaml --ping
  refloat hosts web-1 -i hosts.ini    # each value with its origin
  refloat hosts -i hosts.ini --convert > inventory.yaml

Without -i, the inventory is that of refloat.yaml, else that of ansible.cfg, else inventory.yaml. At a terminal the table is cut to fit; a pipe \
gets all of it.

Exit codes:
  · 0    shown; with --ping, all hosts are reachable
  · 2    invalid command line
  · 3    invalid inventory or selector
  · 6    with --ping: a host is unreachable";

pub const COMPLETIONS: &str = "\
Examples:
  refloat completions bash > ~/.local/share/bash-completion/completions/refloat
  refloat completions zsh > ~/.zfunc/_refloat
  refloat completions fish > ~/.config/fish/completions/refloat.fish

In bash, zsh and fish, Tab also completes runbooks, their params and runs. For zsh, put `fpath+=~/.zfunc` before `compinit` in ~/.zshrc.";

pub const MAN: &str = "\
Examples:
  refloat man | man -l -
  refloat man ~/.local/share/man/man1    # then: man refloat-run";

pub const NEW: &str = "\
At a terminal it asks for what you leave out.

Examples:
  refloat new web/restart
  refloat new shop/api-is-down --pattern fail-over --service api --hosts shop
  refloat new db/restore --from wiki/restore.md

Exit codes:
  · 0    written
  · 2    wrong command line
  · 3    the page cannot be read, is empty or is too large
  · 4    a file exists already, nothing was written
  · 6    cannot write";

pub const UNDO: &str = "\
Examples:
  refloat undo @1
  refloat undo @1 --yes --reason 'slower than before'
  refloat undo @1 --confirm undo@1a2b3c4d    # a destructive run, without a terminal

Changes are undone newest first: files, folders, links, moves and services by refloat itself, everything else by the `undo` \
steps of the runbook. refloat lists them and asks before it starts. If one change on a host cannot be undone, all changes on \
that host stay.

After a point of no return, a run cannot be undone; refloat then says how to continue. To continue an interrupted undo, repeat \
the command.

Hosts keep the data for an undo for at least a week. That of a run that has failed, or has open duties, \
stays until the run is done or undone, or until you delete it with --discard.

PLAN is the first 8 or more digits of the plan's digest, which `refloat report` shows.

Exit codes:
  · 0    undone, or nothing to undo
  · 2    invalid command line
  · 3    invalid param
  · 4    refused; nothing was changed
  · 5    incomplete; refloat shows how to undo the rest by hand
  · 6    no host is reachable, or the journal is unavailable
  · 75   detached: repeat the command to continue
  · 130  cancelled";

pub const WHY: &str = "\
Examples:
  refloat why recover/stop@consul-1    # why a step ran on a host
  refloat why @1 choose                # why a run chose these hosts
  refloat why safe                     # what the guards of a step found

It shows the guards and answers that let a step run, the values it used, and where each came from.

UNIT is the path or ID of a step, or STEP@HOST. Write STEP[ITEM]@HOST for an item of a loop, and STEP@HOST:PLACE if another \
host did the work.

Exit codes:
  · 0    shown
  · 2    no such step or unit
  · 6    no such run, or the journal cannot be read";
