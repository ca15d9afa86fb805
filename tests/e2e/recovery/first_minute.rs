//! A newcomer who is not root goes from one host name and an empty folder to a recovered cluster.

use std::fs;
use std::process::Command;

use refloat::lab::{Kit, LabSpec};
use serde_json::Value;

use crate::support::controller::{api, fault};
use crate::support::lab::{TestLab, consul, machine, systemd};
use crate::support::terminal::Terminal;
use crate::support::{Capture as _, TestEnv, tier, until};

/// Gives a user a home with the lab's keys, in mounts of its own, and runs refloat as that user. Arguments: the home, the lab, the
/// program, the user's ID, and the words for refloat. ssh finds its settings by the home in /etc/passwd.
const AS_USER: &str = r#"
home=$1 lab=$2 program=$3 uid=$4
shift 4
if [ ! -d "$home/.ssh" ]; then
  mkdir "$home/.ssh" "$home/work"
  cp "$lab/id" "$lab/known_hosts" "$home/.ssh"
  sed "s,$lab,$home/.ssh," "$lab/ssh_config" >"$home/.ssh/config"
  echo "newcomer:x:$uid:$uid::$home:/bin/sh" >"$home/passwd"
  touch "$home/refloat"
  chown -R "$uid" "$home"
fi
mount --bind "$home/passwd" /etc/passwd
mount --bind "$program" "$home/refloat"
cd "$home/work"
[ "$uid" = 0 ] && become= || become="setpriv --reuid $uid --regid $uid --clear-groups"
exec $become env -i HOME="$home" PATH=/usr/bin:/bin TERM=dumb "$home/refloat" "$@"
"#;

struct Newcomer<'a> {
    lab: &'a TestLab,
    env: TestEnv,
}

impl Newcomer<'_> {
    fn types(&self, line: &str) -> Command {
        // without root, the lab's namespace shows this user as root
        let uid = if rustix::process::getuid().is_root() { "4242" } else { "0" };
        let folder = self.lab.inventory_path().parent().expect("a folder").display().to_string();
        let home = self.env.root().display().to_string();
        let enter = self.lab.enter();
        let mut command = self.env.program(&enter[0], &[]);
        command.args(&enter[1..]).args([
            "unshare",
            "--mount",
            "sh",
            "-ec",
            AS_USER,
            "sh",
            &home,
            &folder,
            TestEnv::bin(),
            uid,
        ]);
        command.args(line.split(' '));
        command
    }

    fn diagnoses(&self, words: &str) -> Value {
        let said = self.types(&format!("diagnose {words} --output json")).capture();
        serde_json::from_str(&said.out).unwrap_or_else(|_| panic!("{said:?}"))
    }
}

#[test]
#[ignore = "needs a lab"]
fn one_host_name_leads_to_a_recovery() {
    if !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("consul", 3));
    let user = Newcomer { lab: &lab, env: TestEnv::new() };
    until("a healthy cluster", || user.diagnoses("consul-1 --all-members")["state"] == "healthy");

    let check = user.types("check consul -i consul-1,consul-2,consul-3 -p servers=all").capture();
    check.is(0, "left out (it is for Raft protocol 2): consul/failed-server-remove-offline");
    assert!(check.all().lines().count() <= 25, "{check:?}");

    fault(&lab, "power-off consul-2");
    fault(&lab, "power-off consul-3");
    until("no leader", || api(&lab, "consul-1", "/v1/status/leader") == "");
    let unasked = user.diagnoses("consul-1");
    assert_eq!(
        (&unasked["state"], &unasked["recommended"]),
        (&"unknown".into(), &Value::Array(Vec::new())),
        "{unasked:#}"
    );

    let mut terminal = Terminal::start(&mut user.types("diagnose consul-1"));
    for (question, answer) in [
        ("also has consul-2, consul-3. Log in there too, to read? [Y/n] ", ""),
        ("Save these hosts as inventory.yaml? [Y/n] ", ""),
        ("Start consul/quorum-loss? [y/N] ", "y"),
        ("Type dc1 to continue", "dc1"),
        ("? [Y/n] ", "n"),
    ] {
        terminal.shows(question);
        terminal.types(answer);
    }
    let (code, screen) = terminal.end();
    assert_eq!(code, Some(0), "{screen}");
    assert_eq!(api(&lab, "consul-1", "/v1/status/peers").as_array().map(Vec::len), Some(1));

    // the saved inventory still has the servers that the cluster has dropped
    let after = user.diagnoses("-i inventory.yaml");
    assert_eq!((&after["state"], after["duties"].as_array().map(Vec::len)), (&"degraded".into(), Some(2)), "{after:#}");
    assert_eq!(fs::read_dir(user.env.path("work")).expect("a folder").count(), 1);
}

#[test]
#[ignore = "needs a lab"]
fn aliases_behind_a_jump_host_recover() {
    if !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("consul", 3));
    let user = Newcomer { lab: &lab, env: TestEnv::new() };
    until("a healthy cluster", || user.diagnoses("consul-1 --all-members")["state"] == "healthy");
    // only the lab's hosts can look up consul-3
    let aliases = "Host gate\n HostName 10.66.0.11\nHost kv-b\n HostName 10.66.0.12\nHost kv-c\n HostName consul-3\n\
        Host kv-*\n ProxyJump gate\n";
    let config = user.env.path(".ssh/config");
    let old = fs::read_to_string(&config).unwrap();
    fs::write(&config, [aliases, &old[old.find("Host *").unwrap()..]].concat()).unwrap();
    let found = user.diagnoses("kv-b --all-members");
    let names: Vec<_> = found["hosts"].as_array().unwrap().iter().map(|row| &row["server"]).collect();
    assert_eq!(serde_json::json!([found["state"], names]), serde_json::json!(["healthy", ["kv-b", "gate", "kv-c"]]));

    fault(&lab, "power-off consul-2");
    fault(&lab, "power-off consul-3");
    until("no leader", || api(&lab, "consul-1", "/v1/status/leader") == "");
    let mut terminal = Terminal::start(&mut user.types("diagnose gate"));
    for (question, answer) in [
        ("also has kv-b, kv-c. Log in there too, to read? [Y/n] ", ""),
        ("Save these hosts as inventory.yaml? [Y/n] ", ""),
        ("Start consul/quorum-loss? [y/N] ", "y"),
        ("Type dc1 to continue", "dc1"),
        ("? [Y/n] ", "n"),
    ] {
        terminal.shows(question);
        terminal.types(answer);
    }
    let (code, screen) = terminal.end();
    assert_eq!(code, Some(0), "{screen}");
    assert!(!screen.contains("behind the jump host") && !screen.contains("unlisted="), "{screen}");

    fault(&lab, "power-off consul-1");
    user.types("diagnose -i inventory.yaml").capture().is(1, "If that is down, kv-b, kv-c may still run");
}

/// The `lost` hosts have no power until refloat offers to wait for them. The person agrees to all that it asks.
fn one_sitting(kit: &str, from: &str, lost: &[&str]) -> Option<String> {
    let missing = Kit::built_in(kit).missing(&machine());
    let system = kit.split('-').next().unwrap();
    if !(systemd() && tier(system, if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) })) {
        return None;
    }
    let lab = TestLab::up(LabSpec::built_in(kit, 3));
    let user = Newcomer { lab: &lab, env: TestEnv::new() };
    let mut secrets = lab.secrets();
    let look = || user.diagnoses(&format!("{system} -i {system}-1,{system}-2,{system}-3 -p servers=all --state probe"));
    until("a healthy cluster", || look()["state"] == "healthy");
    let power = |how: &str| lost.iter().for_each(|host| fault(&lab, &format!("power-{how} {host}")));
    power("off");
    until("an outage", || look()["state"] == "outage");
    // without the primary, refloat asks for the other servers, once
    let mut others = Some(format!("{system}-1 {system}-3"));

    let mut terminal = Terminal::start(&mut user.types(&format!("diagnose {from}")));
    let mut are_back = false;
    for _ in 0..40 {
        let Some(prompt) = terminal.prompt() else { break };
        assert!(!prompt.starts_with("Look again"), "a run has failed");
        if prompt.starts_with("Wait for") && !std::mem::replace(&mut are_back, true) {
            power("on");
        }
        terminal.types(&match prompt.strip_prefix("Type ") {
            Some(rest) if rest.contains(", or no to stop") => rest.split(' ').next().unwrap().to_owned(),
            _ if prompt.starts_with("Name the other") => others.take().unwrap(),
            _ if prompt.ends_with("] ") => "y".to_owned(),
            _ => secrets.next().expect("no question for a secret"),
        });
    }
    let (code, screen) = terminal.end();
    println!("{screen}");
    assert_eq!((code, are_back), (Some(0), true));
    assert!(secrets.take(5).all(|secret| !screen.contains(&secret)));
    let after = user.diagnoses("-i inventory.yaml");
    let found = (&after["state"], after["hosts"].as_array().map(Vec::len), after["duties"].as_array().map(Vec::len));
    assert_eq!(found, (&"healthy".into(), Some(3), Some(0)), "{after:#}");
    let report = user.types("report --incident").capture();
    for words in ["was without service for", "finished the pending fence", "Found healthy again"] {
        report.is(0, words);
    }
    Some(screen)
}

#[test]
#[ignore = "needs a lab"]
fn sitting_mends_consul() {
    one_sitting("consul", "consul-1", &["consul-2", "consul-3"]);
}

#[test]
#[ignore = "needs a lab"]
fn sitting_asks_once_for_the_token() {
    let screen = one_sitting("consul-secure", "consul-1", &["consul-2", "consul-3"]);
    assert!(screen.is_none_or(|screen| screen.matches("consul needs `token`").count() == 1));
}

#[test]
#[ignore = "needs a lab"]
fn sitting_mends_etcd() {
    one_sitting("etcd", "etcd-1", &["etcd-2", "etcd-3"]);
}

#[test]
#[ignore = "needs a lab"]
fn sitting_mends_nomad() {
    one_sitting("nomad", "nomad-1", &["nomad-2", "nomad-3"]);
}

#[test]
#[ignore = "needs a lab"]
fn sitting_mends_postgres() {
    one_sitting("postgres", "postgres-2", &["postgres-1"]);
}

#[test]
#[ignore = "needs a lab"]
fn sitting_mends_vault() {
    one_sitting("vault", "vault-1", &["vault-2", "vault-3"]);
}

#[test]
#[ignore = "needs a lab"]
fn sitting_mends_the_stack() {
    let missing = Kit::built_in("stack").missing(&machine());
    if !(systemd() && tier("vault", if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) })) {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("stack", 3));
    let user = Newcomer { lab: &lab, env: TestEnv::new() };
    let mut keys = lab.secrets();
    let task = || lab.say("node-1", "pgrep -xf '/bin/sleep 777777'");
    let power = |how: &str| ["node-2", "node-3"].map(|host| fault(&lab, &format!("power-{how} {host}")));
    let before = task();
    power("off");
    until("outages", || {
        let found = user.diagnoses("node-1 node-2 node-3 --state probe");
        found["surveys"].as_array().unwrap().iter().all(|it| it["state"] == "outage")
    });

    let mut terminal = Terminal::start(&mut user.types("diagnose node-1"));
    let mut asked = Vec::new();
    while let Some(prompt) = terminal.prompt()
        && asked.len() < 20
    {
        if prompt.starts_with("Wait for node-2") {
            power("on");
        }
        let answer = match prompt.strip_prefix("Type ") {
            Some(rest) => rest.split(' ').next().unwrap(),
            None if prompt.ends_with("] ") => "y",
            None => {
                terminal.types(&keys.next().unwrap());
                continue;
            }
        };
        terminal.types(answer);
        asked.push(prompt);
    }
    let (code, screen) = terminal.end();
    assert!(code == Some(0) && asked.len() <= 12, "{asked:#?}\n{screen}");
    for once in ["Log in there too", "Type dc1", "Type global", "Wait for node-2", "nomad/rejoin"] {
        assert_eq!(asked.iter().filter(|it| it.contains(once)).count(), 1, "{once}: {asked:#?}");
    }
    let after = user.diagnoses("-i inventory.yaml");
    assert_eq!((&after["state"], after["hosts"].as_array().map(Vec::len)), (&"healthy".into(), Some(9)), "{after:#}");
    assert_eq!(task(), before);
}

/// Takes Consul away from runit, so that no supervisor shows it.
const BY_PIDFILE: &str = r"sudo -n sh -ec 'sv -w 30 stop consul; rm -r /etc/service/consul /etc/sv/consul /etc/init.d/consul
mv /var/lib/consul /srv/kv; mkdir /etc/boot; touch /etc/boot/consul'";

const COMMANDS: &str = "
connect:
  services:
    consul:
      commands:
        runs: consul agent -config-dir=/etc/consul.d -data-dir=/srv/kv
        start: setsid consul agent -config-dir=/etc/consul.d -data-dir=/srv/kv -pid-file=/run/kv.pid >>/var/log/kv 2>&1 &
        stop: kill -INT $(cat /run/kv.pid)
        pid: cat /run/kv.pid
        enable: touch /etc/boot/consul
        disable: rm -f /etc/boot/consul
        enabled: test -e /etc/boot/consul
vars: { consul_log: /var/log/kv }
";

#[test]
#[ignore = "needs a lab"]
fn inventory_describes_a_service() {
    if !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("consul", 3));
    let user = Newcomer { lab: &lab, env: TestEnv::new() };
    until("a healthy cluster", || user.diagnoses("consul-1 --all-members")["state"] == "healthy");
    user.types("diagnose consul-1 --all-members --save-inventory saved.yaml").capture().is(0, "Saved");
    let saved = user.env.read("work/saved.yaml");
    assert_eq!(saved.matches("data: /var/lib/consul").count(), 3, "{saved}");

    for host in ["consul-1", "consul-2", "consul-3"] {
        lab.say(host, BY_PIDFILE);
    }
    let saved = saved.replace("/var/lib/consul", "/srv/kv");
    user.env.write("work/moved.yaml", &saved);
    let found = user.diagnoses("-i moved.yaml");
    assert!(found["hosts"].as_array().unwrap().iter().all(|it| it["index"].as_u64() > Some(0)), "{found:#}");
    assert!(found["causes"].as_array().unwrap().iter().all(|it| it["code"] != "no_data"), "{found:#}");

    // a forced quorum starts, stops and fences through the commands
    user.env.write("work/inventory.yaml", &(saved + COMMANDS));
    let mut terminal = Terminal::start(&mut user.types("diagnose -i inventory.yaml"));
    terminal.answers("Start consul/rejoin-after-leave? [y/N] ", "y");
    let (code, screen) = terminal.end();
    assert_eq!(code, Some(0), "{screen}");
    user.env
        .write("work/wrong.yaml", &user.env.read("work/inventory.yaml").replace("pid: cat /run/kv.pid", "pid: echo 1"));
    let restart = user.types("run consul/rolling-restart -i wrong.yaml --yes").capture();
    assert!(!restart.success() && !restart.all().contains("changed ("), "{restart:?}");
    let line = "run consul/quorum-loss -i inventory.yaml -p lost=consul-2,consul-3 -p discard_data=true";
    lab.say("consul-2", "sudo -n pkill -KILL -x consul");
    fault(&lab, "power-off consul-3");
    until("no leader", || api(&lab, "consul-1", "/v1/status/leader") == "");
    let mut terminal = Terminal::start(&mut user.types(line));
    terminal.answers("Type dc1 to continue", "dc1");
    let (code, screen) = terminal.end();
    assert_eq!(code, Some(0), "{screen}");
    assert_eq!(api(&lab, "consul-1", "/v1/status/peers").as_array().map(Vec::len), Some(1));
    assert_eq!(lab.say("consul-2", "ls /etc/boot"), "");
}
