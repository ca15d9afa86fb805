//! Real labs: isolated hosts, effective faults and complete cleanup.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use refloat::lab::{Fault, Isolation, Lab, LabError, LabManager, LabSpec};

use crate::support::lab::{TestLab, consul, consul_program, machine, namespaces, sshd, systemd};
use crate::support::{Capture as _, TestEnv, tier, until};

/// nobody: ssh wants its user to have a name
const ORDINARY: &str = "65534";

fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

fn bare(n: u16) -> LabSpec {
    LabSpec::numbered("node", n, "nodes")
}

fn fault(lab: &Lab, line: &str) {
    let words: Vec<&str> = line.split(' ').collect();
    lab.fault(&Fault::parse(&words).unwrap()).unwrap_or_else(|e| panic!("{line}: {e}"));
}

/// Whether a host can open a connection to another one's sshd.
fn reaches(lab: &TestLab, from: &str, to: &str) -> bool {
    lab.try_say(from, &format!("timeout 3 bash -c 'exec 3<>/dev/tcp/{to}/22'")).0 == Some(0)
}

fn hosts_are_hosts(lab: &TestLab) {
    for (name, address) in [("node-1", "10.66.0.11"), ("node-2", "10.66.0.12")] {
        assert_eq!(lab.say(name, "hostname"), name);
        assert_eq!(lab.say(name, "whoami"), "ops");
        assert!(lab.say(name, "ip -4 -brief address show eth0").contains(address));
        assert!(lab.say(name, &format!("mkdir -p ~/own; touch ~/own/{name}; ls ~/own")) == name, "own files");
        let (code, text) = lab.try_say(name, "sudo -n touch /usr/refloat-was-here");
        assert_ne!(code, Some(0), "/usr is writable");
        assert!(text.contains("Read-only file system") || text.contains("Permission denied"), "{text}");
        assert!(lab.say(name, "cat /proc/1/cmdline | tr '\\0' ' '").contains("/opt/lab/init"), "own process tree");
        assert_eq!(lab.say(name, "sudo -n test -e /etc/refloat-drill && sudo -n -u consul -- echo fine"), "fine");
        let (code, _) = lab.try_say(name, "sudo -n bash -c 'echo 1 > /proc/sys/vm/swappiness'");
        assert_ne!(code, Some(0), "the machine's sysctls are writable");
    }
    assert_ne!(lab.say("node-1", "cat /etc/ssh/host_key.pub"), lab.say("node-2", "cat /etc/ssh/host_key.pub"));
    assert!(reaches(lab, "node-1", "node-2"), "names resolve and hosts reach each other");
    let by_address = lab.ssh("node-1").map(|mut words| {
        "10.66.0.11".clone_into(words.last_mut().unwrap());
        Command::new(&words[0]).args(&words[1..]).arg("hostname").output().unwrap().stdout
    });
    assert_eq!(by_address.unwrap(), b"node-1\n");
}

#[test]
#[ignore = "needs a lab"]
fn hosts_have_their_own_name_address_files_and_processes() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(bare(2));
    hosts_are_hosts(&lab);
    if lab.mode() == Isolation::Root {
        assert_eq!(lab.say("node-1", "sudo -n id -un; sudo -n -u consul id -un"), "root\nconsul");
        assert_eq!(lab.say("node-1", "stat -c %U ~; sudo -n stat -c %U /etc/shadow"), "ops\nroot");
    }
}

/// The part of the next test that runs as somebody else.
#[test]
#[ignore = "started by the_same_for_an_ordinary_user"]
fn as_an_ordinary_user() {
    assert!(!is_root());
    let lab = TestLab::up(bare(2));
    assert_eq!(lab.mode(), Isolation::User);
    hosts_are_hosts(&lab);
    lab.say("node-1", "sudo -n chown consul:consul ~ && echo kept > /var/lib/file");
    fault(&lab, "power-off node-1");
    fault(&lab, "power-on node-1");
    fault(&lab, "new-address node-1");
    fault(&lab, "reboot node-1");
    fault(&lab, "run node-1 true");
    fault(&lab, "fill-disk node-1 /var/lib");
    assert!(lab.try_say("node-1", "echo more > /var/lib/more").1.contains("No space left"));
    assert_eq!(lab.say("node-1", "cat /var/lib/file"), "kept");
    fault(&lab, "partition node-1 / node-2");
    assert!(!reaches(&lab, "node-1", "node-2"));
    let traces = Traces::of(&lab);
    drop(lab);
    traces.are_gone();
    if std::env::var_os("REFLOAT_CONSUL").is_some() {
        let lab = TestLab::up(LabSpec::built_in("consul", 3));
        assert_eq!(lab.say("consul-1", "consul operator raft list-peers").matches("true").count(), 3);
    }
}

#[test]
#[ignore = "needs a lab"]
fn the_same_for_an_ordinary_user() {
    if !namespaces() {
        return;
    }
    let this = std::env::current_exe().unwrap();
    let inner = ["--exact", "e2e::lab::as_an_ordinary_user", "--ignored", "--nocapture"];
    if !is_root() {
        let output = Command::new(this).args(inner).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
        return;
    }
    // root becomes someone without rights, in a folder of their own
    let folder = tempfile::tempdir().unwrap();
    fs::set_permissions(folder.path(), fs::Permissions::from_mode(0o777)).unwrap();
    let test = folder.path().join("test");
    fs::copy(this, &test).unwrap();
    let mut command = Command::new("setpriv");
    command.args(["--reuid", ORDINARY, "--regid", ORDINARY, "--clear-groups"]).arg(test).args(inner);
    command.current_dir(folder.path()).env("HOME", folder.path()).env("TMPDIR", folder.path());
    if consul() {
        let program = folder.path().join("consul");
        fs::copy(consul_program().unwrap(), &program).unwrap();
        command.env("REFLOAT_CONSUL", program);
    }
    let output = command.output().unwrap();
    let said = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && said.contains("1 passed"), "{said}");
}

#[test]
#[ignore = "needs a lab"]
fn a_lab_host_says_how_it_is_reached() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(bare(1));
    let ping = |enter: &[String]| {
        let output =
            TestEnv::in_repository().behind(enter, &["hosts", "--ping", "-i"]).arg(lab.inventory_path()).capture();
        (output.code, output.out)
    };
    let (code, said) = ping(&[]);
    let way = format!("start the command with `refloat lab --dir {} run --`", lab.dir().display());
    assert!(code == Some(6) && said.contains(&way), "{said}");
    let (code, said) = ping(&lab.enter());
    assert!(code == Some(0) && said.contains("yes, as ops"), "{said}");
}

#[test]
#[ignore = "needs a lab"]
fn lab_run_knows_the_hosts_by_name_and_address() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(bare(2));
    let line = format!("lab --dir {} run -- {} hosts --ping -i node-1,10.66.0.12", lab.dir().display(), TestEnv::bin());
    let said = TestEnv::new().ends(0, &line).out;
    assert_eq!(said.matches("yes, as ops").count(), 2, "{said}");
}

#[test]
#[ignore = "needs a lab"]
fn two_labs_with_the_same_addresses_do_not_see_each_other() {
    if !namespaces() {
        return;
    }
    let one = TestLab::up(bare(1));
    let two = TestLab::up(bare(1));
    one.say("node-1", "echo one > ~/which");
    two.say("node-1", "echo two > ~/which");
    assert_eq!(one.hosts(), two.hosts());
    assert_eq!((one.say("node-1", "cat ~/which"), two.say("node-1", "cat ~/which")), ("one".into(), "two".into()));
    drop(one);
    assert_eq!(two.say("node-1", "cat ~/which"), "two");
}

/// What could stay behind of a lab.
struct Traces {
    folder: String,
    networks: BTreeSet<String>,
    interfaces: Vec<String>,
}

impl Traces {
    fn of(lab: &Lab) -> Self {
        let outer = lab.outer_pid().unwrap();
        let mut family = BTreeSet::from([outer]);
        // children have later numbers or not: go on until no more are found
        loop {
            let known = family.len();
            let children = processes().into_iter().filter(|&pid| parent(pid).is_some_and(|p| family.contains(&p)));
            family.extend(children.collect::<Vec<_>>());
            if family.len() == known {
                break;
            }
        }
        let networks: BTreeSet<String> = family.iter().filter_map(|&pid| network(pid)).collect();
        assert!(networks.len() > lab.hosts().len(), "a network per host and one for the lab: {networks:?}");
        Self { folder: lab.dir().display().to_string(), networks, interfaces: interfaces() }
    }

    fn are_gone(&self) {
        until("the end of the lab's processes", || {
            !processes().into_iter().filter_map(network).any(|n| self.networks.contains(&n))
        });
        assert!(!fs::read_to_string("/proc/self/mountinfo").unwrap().contains(&self.folder));
        assert_eq!(interfaces(), self.interfaces);
    }
}

fn processes() -> Vec<u32> {
    fs::read_dir("/proc").unwrap().filter_map(|e| e.ok()?.file_name().to_str()?.parse().ok()).collect()
}

fn parent(pid: u32) -> Option<u32> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    stat.rsplit(')').next()?.split_ascii_whitespace().nth(1)?.parse().ok()
}

fn network(pid: u32) -> Option<String> {
    fs::read_link(format!("/proc/{pid}/ns/net")).ok().map(|l| l.display().to_string())
}

fn interfaces() -> Vec<String> {
    let mut names: Vec<String> = fs::read_dir("/sys/class/net")
        .unwrap()
        .map(|e| e.unwrap().file_name().to_string_lossy().into_owned())
        .collect();
    names.sort();
    names
}

#[test]
#[ignore = "needs a lab"]
fn down_leaves_nothing() {
    if !namespaces() {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let dir = folder.path().join("lab");
    let lab = Lab::up(&dir, bare(2), &machine(), &mut |_| {}).unwrap();
    let traces = Traces::of(&lab);
    assert!(matches!(Lab::up(&dir, bare(1), &machine(), &mut |_| {}), Err(LabError::AlreadyUp { .. })));
    lab.down().unwrap();
    traces.are_gone();
    assert!(!dir.exists());
    assert!(matches!(Lab::open(&dir), Err(LabError::NotUp { .. })));
}

#[test]
#[ignore = "needs a lab"]
fn one_kill_takes_everything_away_and_the_folder_can_be_used_again() {
    if !namespaces() {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let dir = folder.path().join("lab");
    let lab = Lab::up(&dir, bare(2), &machine(), &mut |_| {}).unwrap();
    let traces = Traces::of(&lab);
    let outer = lab.outer_pid().unwrap().to_string();
    assert!(Command::new("kill").args(["-KILL", &outer]).status().unwrap().success());
    traces.are_gone();
    assert!(matches!(Lab::open(&dir), Err(LabError::NotUp { .. })));
    Lab::up(&dir, bare(1), &machine(), &mut |_| {}).unwrap().down().unwrap();
    assert!(!dir.exists());
}

#[test]
#[ignore = "needs a lab"]
fn a_folder_with_other_things_is_not_touched() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("thesis"), "years of work").unwrap();
    if sshd() {
        let spec = LabSpec { mode: Some(Isolation::Loopback), ..bare(1) };
        let refused = Lab::up(folder.path(), spec, &machine(), &mut |_| {});
        assert!(matches!(refused, Err(LabError::NotALab { .. })), "{refused:?}");
    }
    assert!(matches!(Lab::remove(folder.path()), Err(LabError::NotUp { .. })));
    assert!(folder.path().join("thesis").exists());
}

#[test]
#[ignore = "needs a lab"]
fn a_power_off_ends_all_and_keeps_the_disk() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(bare(2));
    lab.say("node-1", "echo kept > ~/file; echo kept | sudo -n tee /var/lib/file; echo gone > /tmp/file");
    fault(&lab, "power-off node-1");
    assert!(!reaches(&lab, "node-2", "node-1"));
    assert_eq!(lab.try_say("node-1", "true").0, Some(255));
    let kill = Fault::parse(&["kill", "node-1", "sshd"]).unwrap();
    assert!(matches!(lab.fault(&kill), Err(LabError::NoPower { .. })));
    fault(&lab, "power-on node-1");
    assert_eq!(lab.say("node-1", "cat ~/file; sudo -n cat /var/lib/file; ls /tmp"), "kept\nkept");
    assert!(reaches(&lab, "node-2", "node-1"));
    let again = Fault::parse(&["power-on", "node-1"]).unwrap();
    assert!(lab.fault(&again).unwrap_err().to_string().contains("node-1 is already powered on"));
    // the others answer the controller as before: it keeps its hardware address, whosoever's card is gone
    let controller = || {
        let words = [lab.enter(), ["ip", "-br", "link", "show", "br0"].map(str::to_owned).to_vec()].concat();
        let said = Command::new(&words[0]).args(&words[1..]).output().unwrap().stdout;
        String::from_utf8(said).unwrap().split_whitespace().nth(2).expect("an address").to_owned()
    };
    let before = controller();
    for host in ["node-1", "node-2"] {
        fault(&lab, &format!("power-off {host}"));
        assert_eq!(controller(), before, "without {host}");
        fault(&lab, &format!("power-on {host}"));
    }
}

#[test]
#[ignore = "needs a lab"]
fn links_and_partitions() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(bare(3));
    fault(&lab, "partition node-1 / node-2 node-3");
    assert!(!reaches(&lab, "node-1", "node-2"));
    assert!(!reaches(&lab, "node-3", "node-1"));
    assert!(reaches(&lab, "node-2", "node-3"));
    fault(&lab, "heal");
    assert!(reaches(&lab, "node-1", "node-2"));
    fault(&lab, "cut-link node-3");
    assert!(!reaches(&lab, "node-1", "node-3"));
    fault(&lab, "mend-link node-3");
    until("the link is up", || reaches(&lab, "node-1", "node-3"));
    let stranger = Fault::parse(&["cut-link", "node-9"]).unwrap();
    assert!(lab.fault(&stranger).unwrap_err().to_string().contains("node-1, node-2, node-3"));
}

#[test]
#[ignore = "needs a lab"]
fn dropped_requests_get_no_answer() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(bare(2));
    let knock = |from, to| lab.try_say(from, &format!("timeout 2 bash -c 'exec 3<>/dev/tcp/{to}/22'")).0;
    fault(&lab, "drop node-1 / node-2 80");
    assert_eq!(knock("node-1", "node-2"), Some(0));
    fault(&lab, "drop node-1 / node-2");
    assert_eq!((knock("node-1", "node-2"), knock("node-2", "node-1")), (Some(124), Some(0)));
    let from_operator = || {
        let words = lab.enter();
        let knock = ["timeout", "2", "bash", "-c", "exec 3<>/dev/tcp/10.66.0.11/22"];
        Command::new(&words[0]).args(&words[1..]).args(knock).status().unwrap().code()
    };
    fault(&lab, "hide node-1");
    fault(&lab, "reboot node-1");
    assert_eq!(from_operator(), Some(124));
    lab.fault(&Fault::parse(&["wait", "node-2", "exec 3<>/dev/tcp/node-1/22"]).unwrap()).unwrap();
    fault(&lab, "heal");
    assert_eq!((from_operator(), knock("node-1", "node-2")), (Some(0), Some(0)));
}

#[test]
#[ignore = "needs a lab"]
fn disk_faults_last_until_their_repair() {
    if !namespaces() || !tier("privilege", if is_root() { Ok(()) } else { Err("not root".to_owned()) }) {
        return;
    }
    let lab = TestLab::up(bare(1));
    lab.say("node-1", "sudo install -d -o ops /var/lib/d; seq 1000 | tee ~/old >/var/lib/d/log");
    let works = || lab.try_say("node-1", "cmp ~/old /var/lib/d/log && touch /var/lib/d/log").0 == Some(0);
    for (spoil, repair) in [("unmount", "mount"), ("read-only", "writable"), ("change-owner", "restore-owner")] {
        fault(&lab, &format!("{spoil} node-1 /var/lib/d"));
        assert!(!works(), "{spoil}");
        fault(&lab, "reboot node-1");
        assert!(!works(), "{spoil}, after a boot");
        fault(&lab, &format!("{repair} node-1 /var/lib/d"));
        assert!(works(), "{repair}");
    }
    for (spoil, bytes) in [("flip-data", "8"), ("tear-data", "308")] {
        fault(&lab, &format!("{spoil} node-1 /var/lib/d"));
        assert_eq!(lab.say("node-1", "cmp -l ~/old /var/lib/d/log | wc -l"), bytes);
    }
}

#[test]
#[ignore = "needs a lab"]
fn a_process_is_kept_down_whatever_its_service_is_called() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(bare(1));
    // one is the process of its service, the other a child of it
    lab.say(
        "node-1",
        "sudo -n mkdir /etc/sv/nap /etc/sv/follow
         printf '#!/bin/sh\\nexec sleep 1000\\n' | sudo -n tee /etc/sv/nap/run
         printf '#!/bin/sh\\ntail -f /dev/null\\necho over\\n' | sudo -n tee /etc/sv/follow/run
         sudo -n chmod 755 /etc/sv/nap/run /etc/sv/follow/run
         sudo -n ln -s /etc/sv/nap /etc/sv/follow /etc/service/",
    );
    for (service, process) in [("nap", "sleep"), ("follow", "tail")] {
        until("it runs", || lab.try_say("node-1", &format!("pgrep -x {process}")).0 == Some(0));
        fault(&lab, &format!("kill node-1 {process} keep-down"));
        let status = lab.try_say("node-1", &format!("sudo -n sv status {service}")).1;
        assert!(status.starts_with("down: "), "{status}");
    }
}

#[test]
#[ignore = "needs a lab"]
fn kill_outlasts_a_namesake() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(bare(1));
    // `finish` starts a process of the same name, as a run that asks the server by its client would
    let install = r"set -e
        cp /bin/sleep /opt/nap
        mkdir /etc/sv/nap
        printf '%s\n' '#!/bin/sh' 'exec /opt/nap 1000' >/etc/sv/nap/run
        printf '%s\n' '#!/bin/sh' '/opt/nap 1000 &' 'until pgrep -x nap; do :; done' >/etc/sv/nap/finish
        chmod 755 /etc/sv/nap/run /etc/sv/nap/finish
        ln -s /etc/sv/nap /etc/service/";
    lab.fault(&Fault::run("node-1", install)).unwrap();
    let runs = || lab.try_say("node-1", "pgrep -x nap").0 == Some(0);
    until("it runs", runs);
    fault(&lab, "kill node-1 nap keep-down");
    assert!(!runs());
}

#[test]
#[ignore = "needs a lab"]
fn a_full_disk_is_full() {
    if !namespaces() {
        return;
    }
    let lab = TestLab::up(bare(1));
    let peers = "/var/lib/raft/peers.json";
    lab.say("node-1", &format!("sudo -n mkdir /var/lib/raft; echo old | sudo -n tee {peers}"));
    fault(&lab, &format!("fill-disk node-1 {peers}"));
    let (code, text) = lab.try_say("node-1", &format!("echo new | sudo -n tee {peers}.new"));
    assert!(code != Some(0) && text.contains("No space left on device"), "{text}");
    assert_eq!(lab.say("node-1", &format!("sudo -n cat {peers}; echo x > ~/elsewhere; cat ~/elsewhere")), "old\nx");
    fault(&lab, &format!("free-disk node-1 {peers}"));
    lab.say("node-1", &format!("echo new | sudo -n tee {peers}.new"));
    // an empty disk can be full too
    fault(&lab, "free-disk node-1 /var/lib");
    lab.say("node-1", "sudo -n rm -r /var/lib/raft");
    fault(&lab, "fill-disk node-1 /var/lib");
    assert!(lab.try_say("node-1", "echo x | sudo -n tee /var/lib/x").1.contains("No space left"));
}

/// The states of the Consul servers as one of them sees them; empty while nobody leads.
fn peers(lab: &TestLab, host: &str) -> Vec<String> {
    let (_, table) = lab.try_say(host, "consul operator raft list-peers");
    let state = |line: &str| {
        line.split_ascii_whitespace().nth(3).filter(|w| *w == "leader" || *w == "follower").map(str::to_owned)
    };
    let mut states: Vec<String> = table.lines().filter_map(state).collect();
    states.sort();
    states
}

#[test]
#[ignore = "needs a lab"]
fn consul_elects_dies_and_comes_back() {
    if !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec::built_in("consul", 3));
    assert_eq!(peers(&lab, "consul-1"), ["follower", "follower", "leader"]);
    lab.say("consul-1", "consul kv put greeting hello");
    fault(&lab, "kill consul-1 consul");
    until("runit starts it again", || lab.try_say("consul-1", "pgrep -x consul").0 == Some(0));
    fault(&lab, "kill consul-3 consul keep-down");
    assert!(lab.say("consul-3", "sudo -n sv status consul").starts_with("down: consul"));
    until("two lead on", || lab.try_say("consul-1", "consul kv get greeting") == (Some(0), "hello".into()));
    assert_ne!(lab.try_say("consul-3", "pgrep -x consul").0, Some(0));
    let log = lab.say("consul-2", "cat /var/log/consul/current");
    assert!(log.contains("agent.server"), "{log}");
    if lab.mode() == Isolation::Root {
        assert_eq!(
            lab.say("consul-1", "sudo -n stat -c '%U %a' /var/lib/consul /var/lib/consul/node-id"),
            "consul 750\nconsul 600"
        );
    }
}

#[test]
#[ignore = "needs a lab"]
fn hosts_with_systemd() {
    if !systemd() || !consul() {
        return;
    }
    let lab = TestLab::up(LabSpec { class: LabManager::Systemd, ..LabSpec::built_in("consul", 3) });
    assert_eq!(lab.say("consul-1", "cat /proc/1/comm; sudo -n systemctl is-active consul"), "systemd\nactive");
    assert!(lab.try_say("consul-1", "sudo -n systemctl --failed --no-legend --no-pager").1.is_empty());
    assert_eq!(peers(&lab, "consul-2"), ["follower", "follower", "leader"]);
    assert!(lab.say("consul-1", "sudo -n journalctl -u consul.service --no-pager").contains("agent.server"));
    lab.say("consul-1", "sudo -n systemctl stop consul");
    // Debian's unit stops Consul by SIGINT, to which it exits 1: a stopped Consul is `failed`, here as there
    assert_eq!(lab.try_say("consul-1", "sudo -n systemctl is-active consul"), (Some(3), "failed".into()));
    assert_eq!(lab.say("consul-2", "sudo -n systemctl is-active consul"), "active");
    fault(&lab, "kill consul-2 consul keep-down");
    until("it failed for good", || lab.try_say("consul-2", "sudo -n systemctl is-active consul").1 == "failed");
    lab.say("consul-2", "echo kept | sudo -n systemd-cat -t before; sudo -n journalctl --sync");
    fault(&lab, "power-off consul-2");
    fault(&lab, "power-on consul-2");
    until("it starts with its host", || lab.try_say("consul-2", "sudo -n systemctl is-active consul").1 == "active");
    assert_eq!(lab.say("consul-2", "journalctl -t before -o cat --no-pager"), "kept");
    let traces = Traces::of(&lab);
    let record = fs::read_to_string(lab.dir().join("lab.json")).expect("the lab's record");
    let record: serde_json::Value = serde_json::from_str(&record).expect("JSON");
    let id = record["id"].as_str().expect("an id");
    let cgroups = cgroups_of(id);
    assert!(cgroups.iter().any(|c| c.contains("consul-1")), "{cgroups:?}");
    drop(lab);
    traces.are_gone();
    assert_eq!(cgroups_of(id), BTreeSet::new());
}

#[test]
#[ignore = "needs a lab"]
fn faults_work_on_units_that_the_kit_does_not_know() {
    if !systemd() {
        return;
    }
    let lab = TestLab::up(LabSpec { class: LabManager::Systemd, ..bare(1) });
    let install = r#"set -e
        cp /bin/sh /opt/db
        echo 'while :; do /opt/db -c "sleep 1; :" & sleep 0.1; done' >/opt/serve
        printf '%s\n' [Service] 'ExecStartPre=/bin/test -e /opt/serve' 'ExecStart=/opt/db /opt/serve' Restart=always \
            [Install] WantedBy=multi-user.target >/etc/systemd/system/db@.service
        systemctl enable --now db@15-main"#;
    lab.fault(&Fault::run("node-1", install)).unwrap();
    let runs = || lab.try_say("node-1", "pgrep -x db").0 == Some(0);
    fault(&lab, "kill node-1 db keep-down");
    until("it failed for good", || lab.try_say("node-1", "sudo -n systemctl is-active db@15-main").1 == "failed");
    assert!(!runs());
    fault(&lab, "reboot node-1");
    until("it starts with its host", runs);
    fault(&lab, "wipe-data node-1 /opt/serve");
    fault(&lab, "restart node-1 db@15-main");
    assert!(!runs());
    let unknown = lab.fault(&Fault::parse(&["start", "node-1", "none"]).unwrap()).unwrap_err();
    assert!(unknown.to_string().contains("there is no service none"), "{unknown}");
}

/// The cgroup folders of a lab, and any that a host has made outside of its own: none of the machine's has such a name.
fn cgroups_of(id: &str) -> BTreeSet<String> {
    let output = Command::new("find").args(["/sys/fs/cgroup", "-type", "d"]).output().unwrap();
    let all = String::from_utf8_lossy(&output.stdout).into_owned();
    let outside = |path: &str| path.contains("/consul.service") && !path.contains("refloat-lab-");
    all.lines().filter(|path| path.contains(id) || outside(path)).map(str::to_owned).collect()
}

#[test]
#[ignore = "needs a lab"]
fn without_namespaces_there_is_loopback() {
    if !sshd() {
        return;
    }
    let had_privsep = fs::exists("/run/sshd").unwrap();
    let spec = LabSpec { mode: Some(Isolation::Loopback), ..bare(2) };
    let mut said = Vec::new();
    let folder = tempfile::tempdir().unwrap();
    let lab = Lab::up(&folder.path().join("lab"), spec.clone(), &machine(), &mut |m| said.push(m.to_owned())).unwrap();
    let other = TestLab::up(spec);
    assert!(said.iter().any(|m| m.contains("no faults")), "{said:?}");
    assert!(lab.enter().is_empty());
    assert_ne!(lab.hosts()[0].address, other.hosts()[0].address);
    let output = lab.exec("node-2", &["sh", "-c", "echo $REFLOAT_LAB_HOST; sudo -n echo fine"]).unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stdout), "node-2\nfine\n");
    let cut = Fault::parse(&["cut-link", "node-1"]).unwrap();
    assert!(matches!(lab.fault(&cut), Err(LabError::NoFaultsHere { .. })));
    // what a session leaves running belongs to the lab and ends with it
    let output = lab.exec("node-1", &["sh", "-c", "setsid sleep 1000 </dev/null >/dev/null 2>&1 & echo $!"]).unwrap();
    let left: u32 = String::from_utf8_lossy(&output.stdout).trim().parse().unwrap();
    assert!(parent(left).is_some());
    let places = lab.hosts().to_vec();
    lab.down().unwrap();
    let is_free = |p: &refloat::lab::LabEndpoint| std::net::TcpListener::bind((p.address, p.port)).is_ok();
    assert!(places.iter().all(is_free));
    assert!(fs::read_to_string(format!("/proc/{left}/stat")).is_err_and(|_| true) || is_zombie(left));
    assert_eq!(other.say("node-1", "echo $REFLOAT_LAB_HOST"), "node-1");
    drop(other);
    assert_eq!(fs::exists("/run/sshd").unwrap(), had_privsep);
}

fn is_zombie(pid: u32) -> bool {
    fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|s| s.contains(") Z "))
}
