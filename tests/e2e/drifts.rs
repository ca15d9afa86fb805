//! A green check predicts the run. Each test plants one drift on a random server, checks, causes an outage that this server
//! survives, and recovers. `REFLOAT_SEED` chooses the servers.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use refloat::lab::{Fault, Kit, LabManager, LabSpec};
use serde_json::Value;

use crate::support::controller::{Controller, fault};
use crate::support::lab::{TestLab, machine, systemd};
use crate::support::terminal::Terminal;
use crate::support::{CommandOutput, seed, tier, until};

/// A product as its kit installs it.
struct System {
    name: &'static str,
    kit: &'static str,
    recovery: &'static str,
    service: &'static str,
    data: &'static str,
    settings: &'static str,
    /// A command that succeeds once a survivor knows of the outage.
    has_noticed: &'static str,
}

const CONSUL: System = System {
    name: "consul",
    kit: "consul-secure",
    recovery: "consul/quorum-loss",
    service: "consul",
    data: "/var/lib/consul",
    settings: "/etc/consul.d/10-server.hcl",
    has_noticed: "consul-admin info | grep -q 'leader_addr = $'",
};

const ETCD: System = System {
    name: "etcd",
    kit: "etcd-debian",
    recovery: "etcd/quorum-loss-restore",
    service: "etcd",
    data: "/var/lib/etcd",
    settings: "/etc/default/etcd",
    has_noticed: "! etcd-admin --command-timeout 2s get ready",
};

const NOMAD: System = System {
    name: "nomad",
    kit: "nomad",
    recovery: "nomad/quorum-loss",
    service: "nomad",
    data: "/var/lib/nomad",
    settings: "/etc/nomad.d/server.hcl",
    has_noticed: "[ $(nomad-api 'status/leader?stale' | wc -c) = 2 ]",
};

const VAULT: System = System {
    name: "vault",
    kit: "vault",
    recovery: "vault/quorum-loss",
    service: "vault",
    data: "/var/lib/vault",
    settings: "/etc/vault.d/vault.hcl",
    has_noticed: "vault-api sys/leader | grep -q '\"is_self\":false'",
};

const POSTGRES: System = System {
    name: "postgres",
    kit: "postgres",
    recovery: "postgres/failover",
    service: "postgresql@15-main",
    data: "/var/lib/postgresql",
    settings: "/etc/postgresql/15/main/postgresql.conf",
    has_noticed: "true",
};

/// The effect of a drift on the recovery.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Effect {
    None,
    /// The run fails or is refused.
    Breaks,
    /// The run ends well, but leaves a step undone.
    Spoils,
}

enum Drift {
    /// A command of root. It has `SERVICE`, `DATA` and `SETTINGS`.
    Script(&'static str),
    /// A fault of the lab at the data folder.
    Disk(&'static str),
    /// A command that prints the token of the check and of the run.
    Token(&'static str),
}

struct Scene<'a> {
    system: &'a System,
    lab: &'a TestLab,
    env: Controller<'a>,
    host: String,
    vars: Vec<(String, String)>,
}

impl Scene<'_> {
    fn as_root(&self, verb: &str, host: &str, script: &str) {
        let System { service, data, settings, .. } = self.system;
        let script = format!("SERVICE={service} DATA={data} SETTINGS={settings}\n{script}");
        let fault = Fault::parse(&[verb, host, &script]).expect("a fault");
        self.lab.fault(&fault).unwrap_or_else(|error| panic!("{script}: {error}"));
    }

    fn plant(&mut self, drift: &Drift) {
        match drift {
            Drift::Script(script) => self.as_root("run", &self.host, script),
            Drift::Disk(name) => fault(self.lab, &format!("{name} {} {}", self.host, self.system.data)),
            Drift::Token(script) => self.vars.push(("CONSUL_HTTP_TOKEN".to_owned(), self.lab.say(&self.host, script))),
        }
    }

    fn vars(&self) -> Vec<(&str, &str)> {
        self.vars.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect()
    }

    fn json(&self, verb: &str) -> (CommandOutput, Value) {
        let said = self.env.refloat_with(&self.vars(), &[verb, "-i", &self.env.inventory(), "--output", "json"]);
        let document = serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{error}: {said:?}"));
        (said, document)
    }

    /// Lets the drifted server be the one that the recovery needs. Returns the params of the run.
    fn cause_outage(&self) -> Vec<String> {
        let all = (1..=3).map(|n| format!("{}-{n}", self.system.name));
        let mut lost: Vec<String> = all.filter(|host| *host != self.host).collect();
        if self.system.name == "postgres" {
            self.as_root("run", &lost[1], "systemctl stop $SERVICE");
            self.as_root("run", &lost[0], "sql 'insert into notes values (1)'");
            self.as_root(
                "wait",
                &lost[0],
                "[ $(sql 'select count(*) from pg_stat_replication where sent_lsn < pg_current_wal_lsn()') = 0 ]",
            );
            lost.truncate(1);
        }
        for host in &lost {
            fault(self.lab, &format!("power-off {host}"));
        }
        self.as_root("wait", &self.host, self.system.has_noticed);
        match self.system.name {
            "etcd" => Vec::new(),
            "postgres" => vec!["-p".to_owned(), format!("primary={}", lost[0])],
            _ => vec!["-p".to_owned(), format!("lost={}", lost.join(","))],
        }
    }

    /// Runs the recovery, and agrees to all that it asks.
    fn recover(&self, params: &[String]) -> (Option<i32>, String) {
        let inventory = self.env.inventory();
        let words =
            ["run", self.system.recovery, "-i", &inventory].into_iter().chain(params.iter().map(String::as_str));
        let mut terminal = Terminal::start(&mut self.env.typed(&self.vars(), &words.collect::<Vec<_>>()));
        let mut secrets = self.lab.secrets();
        while let Some(prompt) = terminal.prompt() {
            terminal.types(&match prompt.strip_prefix("Type ") {
                Some(rest) if rest.contains(", or no to stop") => rest.split(' ').next().expect("a word").to_owned(),
                _ if prompt.ends_with("] ") => "y".to_owned(),
                _ if prompt.starts_with("sudo password") => "unknown".to_owned(),
                _ => secrets.next().unwrap_or_else(|| panic!("an unexpected question: {prompt}")),
            });
        }
        terminal.end()
    }
}

fn play(system: &System, name: &str, drift: &Drift, effect: Effect) {
    let missing = Kit::built_in(system.kit).missing(&machine());
    if !systemd() || !tier(system.name, if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) }) {
        return;
    }
    let mut dice = DefaultHasher::new();
    (seed(), system.name, name).hash(&mut dice);
    // the first host of PostgreSQL is the primary, which the outage takes
    let number = if system.name == "postgres" { 2 + dice.finish() % 2 } else { 1 + dice.finish() % 3 };
    let lab = TestLab::up(LabSpec { class: LabManager::Systemd, ..LabSpec::built_in(system.kit, 3) });
    let env = Controller::at(&lab).patient();
    let vars = lab.env().expect("the kit's variables");
    let mut scene = Scene { system, lab: &lab, env, host: format!("{}-{number}", system.name), vars };
    until("a healthy cluster", || scene.json("diagnose").1["state"] == "healthy");
    scene.plant(drift);
    if effect == Effect::None {
        until("a healthy cluster", || scene.json("diagnose").1["state"] == "healthy");
    }

    let (said, check) = scene.json("check");
    let row = check["runbooks"].as_array().expect("rows").iter().find(|row| row["runbook"] == system.recovery);
    let row = row.unwrap_or_else(|| panic!("{} was not checked: {said:?}", system.recovery));
    let (code, screen) = scene.recover(&scene.cause_outage());
    println!("{} on {}: {}: {}; the run exits {code:?}", name, scene.host, row["state"], row["reason"]);
    assert_eq!(code == Some(0), effect != Effect::Breaks, "{screen}");
    match effect {
        Effect::None => assert_eq!(said.code, Some(0), "{:#}", check["runbooks"]),
        Effect::Breaks | Effect::Spoils => assert_eq!(row["state"], "not_ready", "{row:#}\n{screen}"),
    }
}

const NO_SUDO: Drift =
    Drift::Script("sed -i '/^ops/d' /etc/sudoers /etc/sudoers.d/* 2>/dev/null || true; ! su ops -c 'sudo -n true'");
const NO_LOGIN: Drift = Drift::Script("usermod -s /usr/sbin/nologin ops");
const DISK_FULL: Drift = Drift::Disk("fill-disk");
const READ_ONLY: Drift = Drift::Script("mount --bind $DATA $DATA && mount -o remount,bind,ro $DATA");
const MASKED: Drift = Drift::Script("rm -f /etc/systemd/system/$SERVICE.service; systemctl mask $SERVICE");
const ROOT_ONLY: Drift = Drift::Script("chown root:root $SETTINGS && chmod 700 $SETTINGS");
const TYPO: Drift = Drift::Script("echo 'log_levle = \"info\"' >>$SETTINGS");
const BAD_SYNTAX: Drift = Drift::Script("echo '}' >>$SETTINGS");
const PROGRAM_GONE: Drift = Drift::Script(
    r"cd /etc/systemd/system; mkdir -p $SERVICE.service.d
      printf '[Service]\nExecStart=\nExecStart=/opt/old/server\n' >$SERVICE.service.d/old.conf; systemctl daemon-reload",
);
const NO_TAR: Drift = Drift::Script("mount --bind /dev/null /usr/bin/tar");
const NO_PERL: Drift = Drift::Script("mount --bind /dev/null /usr/bin/perl");
const STRAY_FILES: Drift = Drift::Script("cp -a $SETTINGS $SETTINGS.bak; echo note >$DATA/NOTES.txt");

macro_rules! drifts {
    ($($module:ident: $system:ident { $($name:ident: $drift:expr => $effect:ident,)* })*) => {$(
        mod $module {
            use super::*;
            $(
                #[test]
                #[ignore = "needs a lab"]
                fn $name() {
                    play(&$system, stringify!($name), &$drift, Effect::$effect);
                }
            )*
        }
    )*};
}

drifts! {
    consul: CONSUL {
        sudo_rule_lost: NO_SUDO => Breaks,
        login_locked: NO_LOGIN => Breaks,
        disk_full: DISK_FULL => Breaks,
        read_only_mount: READ_ONLY => Breaks,
        unit_masked: MASKED => Breaks,
        settings_only_for_root: ROOT_ONLY => Breaks,
        syntax_of_settings: BAD_SYNTAX => Breaks,
        typo_in_settings: TYPO => Breaks,
        program_of_unit_gone: PROGRAM_GONE => Breaks,
        peers_info_gone: Drift::Script("rm $DATA/raft/peers.info") => Breaks,
        token_unknown: Drift::Token("cat /proc/sys/kernel/random/uuid") => Breaks,
        token_only_reads: Drift::Token(
            r#"consul-admin acl policy create -name reads -rules 'operator = "read" key_prefix "" { policy = "read" }
                 node_prefix "" { policy = "read" } agent_prefix "" { policy = "read" }' >/dev/null
               consul-admin acl token create -policy-name reads | awk '/SecretID/ { print $2 }'"#
        ) => Breaks,
        tar_missing: NO_TAR => Spoils,
        quiet_log: Drift::Script(
            r#"echo 'log_level = "warn"' >/etc/consul.d/90-log.hcl; systemctl restart consul"#
        ) => None,
        service_renamed: Drift::Script(
            "systemctl disable --now consul; cd /etc/systemd/system; mv consul.service kv.service
             systemctl daemon-reload; systemctl enable --now kv"
        ) => None,
        folder_moved: Drift::Script(
            "systemctl stop consul; mkdir -p /srv; mv $DATA /srv/kv; sed -i s,$DATA,/srv/kv, /etc/systemd/system/consul.service
             systemctl daemon-reload; systemctl start consul"
        ) => None,
        stray_files: STRAY_FILES => None,
        unused_program_missing: NO_PERL => None,
    }
    etcd: ETCD {
        login_locked: NO_LOGIN => Breaks,
        sudo_rule_lost: NO_SUDO => Breaks,
        read_only_mount: READ_ONLY => Breaks,
        unit_masked: MASKED => Breaks,
        program_of_unit_gone: PROGRAM_GONE => Breaks,
        stray_files: STRAY_FILES => None,
    }
    nomad: NOMAD {
        read_only_mount: READ_ONLY => Breaks,
        unit_masked: MASKED => Breaks,
        syntax_of_settings: BAD_SYNTAX => Breaks,
        typo_in_settings: TYPO => Breaks,
        settings_only_for_root: ROOT_ONLY => Breaks,
        stray_files: STRAY_FILES => None,
    }
    postgres: POSTGRES {
        sudo_rule_lost: NO_SUDO => Breaks,
        login_locked: NO_LOGIN => Breaks,
        disk_full: DISK_FULL => Breaks,
        psql_missing: Drift::Script("mount --bind /dev/null /usr/lib/postgresql/15/bin/psql") => Breaks,
        stray_files: STRAY_FILES => None,
    }
    vault: VAULT {
        read_only_mount: READ_ONLY => Breaks,
        unit_masked: MASKED => Breaks,
        syntax_of_settings: BAD_SYNTAX => Breaks,
        sudo_rule_lost: NO_SUDO => Breaks,
        stray_files: STRAY_FILES => None,
    }
}
