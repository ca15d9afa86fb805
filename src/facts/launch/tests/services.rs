//! Stopped services. The answers of `systemctl` were recorded from systemd 252.

use proptest::prelude::*;
use serde_json::json;

use super::{Recorded, fails, is, subject};
use crate::launch::{Launch, LaunchSubject, find, on_host, unit};
use crate::testing::finish;

const WRITTEN: &str = r#"[Service]
ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/bin/etcd --name \"a b\" \"$$@\" ; echo" x\x41 $$N ${A} \
  $OPT %H ""
StandardOutput=append:/var/log/%p.log
"#;
const SHOWN: &str = r#"Type=notify
MainPID=0
ExecStart={ path=/bin/bash ; argv[]=/bin/bash -c GOMAXPROCS=$(nproc) /usr/bin/etcd --name "a b" "$$@" ; echo xA $$N ${A} $OPT vault-1  ; ignore_errors=no ; start_time=[n/a] ; stop_time=[n/a] ; pid=0 ; code=(null) ; status=0/0 }
ExecStop={ path=/usr/bin/consul ; argv[]=/usr/bin/consul leave ; ignore_errors=no ; start_time=[n/a] ; stop_time=[n/a] ; pid=0 ; code=(null) ; status=0/0 }
Environment="A=b c" "Q=it\"s" N=vault-1 "OPT=-x 'y z'" "NL=a\nb\$c"
EnvironmentFiles=/etc/default/odd (ignore_errors=yes)
EnvironmentFiles=/etc/a b.env (ignore_errors=no)
WorkingDirectory=!/var/lib
BindPaths=/srv/data:/data:rbind
User=vault
KillSignal=2
Id=odd.service
LoadState=loaded
UnitFileState=enabled
"#;

fn odd(written: &str) -> Recorded {
    Recorded::new().with("service vault", &[("unit", SHOWN), ("text", written)])
}

fn run(script: &str) -> Launch {
    Recorded::new().runit("vault", script).file("/etc/default/vault", "OPTS='-a -b'\r\nexport SEEN=1\n").best()
}

#[test]
fn a_unit_keeps_its_quotes_and_variables() {
    let host = odd(WRITTEN).file("/etc/a b.env", "N=file\n");
    let launch = host.best();
    let env =
        json!({ "A": "b c", "Q": "it\"s", "N": "file", "OPT": "-x 'y z'", "NL": "a\nb$c", "GOMAXPROCS": "\u{fffc}" });
    is(&launch, &json!({ "error": null, "running": false, "args": "--name|a b|$N|b c|-x|y z|vault-1|", "env": env }));
    is(&launch, &json!({ "service": "odd", "user": "vault", "folder": "/var/lib", "log": "/var/log/odd.log" }));
    is(&launch, &json!({ "unit_type": "notify", "stop_signal": "INT", "stop_command": "/usr/bin/consul leave" }));
    let paths = finish(on_host(&host, &launch, &["/data/raft".into(), "/database".into()]));
    assert_eq!(paths.unwrap(), ["/srv/data/raft", "/database"]);
}

#[test]
fn a_unit_that_cannot_be_read_says_why() {
    fails(&odd(WRITTEN).best(), "/etc/a b.env is missing");
    fails(&odd(WRITTEN).with("file /etc/default/odd", &[("text!", "")]).best(), "sudo: true");
    fails(&odd("ExecStart=etcd 'new'").file("/etc/a b.env", "").best(), "daemon-reload");
    let masked = Recorded::new().with("service vault", &[("unit", "MainPID=0\nId=vault.service\nLoadState=masked\n")]);
    fails(&masked.best(), "is masked");
    is(&masked.best(), &json!({ "found": true, "running": false }));
    is(&Recorded::new().with("service vault", &[("unit!", "")]).best(), &json!({ "found": null }));
}

#[test]
fn an_environment_file_is_no_script() {
    let read = unit::variables("# A=1\nA = x $y  z \r\nB=\"1\n\\\"2\"\nexport C=1\nD=a\\\nb # c\nE='q\\'");
    let expected = [("A", "x $y  z"), ("B", "1\n\"2"), ("D", "ab # c"), ("E", "q\\")];
    assert_eq!(read, expected.map(|(name, value)| (name.into(), value.into())));
}

#[test]
fn scripts_give_their_arguments() {
    for (script, args) in [
        ("exec vault server \\\n  -a 'b c' \"\" 2>&1 # -d", "-a|b c|"),
        ("[ -f /etc/default/vault ] && . /etc/default/vault\nexec vault server $OPTS \"$OPTS\"", "-a|-b|-a -b"),
        ("if [ -r /none ]; then X=1; else X=2; fi; vault server $X $UNSET ${Y:-$X}", "2|2"),
        ("exec vault server -n=$(hostname) -i=$(curl \"a)\" | tr a b) `id` $HANDED", "-n=vault-1|-i=?|?|?"),
        ("X=1; if grep -q a b; then X=2; fi; exec vault server $X", "?"),
        ("cat >f <<E\nvault server -no '\nE\nmain() { exec bao-2.1 server \"$@\"; }\nmain -yes", "-yes"),
        ("set -- -a; case $1 in -b) exit ;; -a | -c) set -- \"$@\" -d ;; esac; etcd --version; etcd $*", "-a|-d"),
        ("exec su -s /bin/sh db -c 'exec nice -n 5 etcd -a'", "-a"),
    ] {
        is(&run(script), &json!({ "error": null, "args": args }));
    }
}

#[test]
fn a_script_gives_user_folder_variables_and_log() {
    let script =
        ". /etc/default/vault; cd /srv || exit 1\nexec >>out 2>&1\nA=1 exec chpst -u db:db -e ./env env B=2 start -x";
    let host = Recorded::new().runit("vault", script).file("/etc/default/vault", "HIDDEN=1\nset -a\nSEEN=1");
    let host = host.with("variables /srv/env", &[("=C", "3 \nmore")]);
    let host =
        host.with("program start", &[("path", "/bin/start"), ("script", "#!/bin/sh\nexec /opt/safe server $1$HIDDEN")]);
    let launch = host.with("program /opt/safe", &[("path", "/opt/safe"), ("real", "/opt/vault\n")]).best();
    is(&launch, &json!({ "error": null, "user": "db", "folder": "/srv", "log": "/srv/out", "program": "/opt/safe" }));
    is(&launch, &json!({ "args": "-x", "env": { "SEEN": "1", "A": "1", "B": "2", "C": "3" } }));
    is(&run("exec etcd"), &json!({ "user": "root", "folder": "/etc/service/vault", "log": "/var/log/vault/current" }));
}

#[test]
fn what_a_script_hides_is_an_error() {
    for (script, error) in [
        ("exec /opt/secret", "does not show how"),
        ("if a; then exec etcd -a; else exec etcd -b; fi", "several ways"),
        ("export $(cat f); exec etcd", "sets variables"),
        ("eval \"$(a)\"; exec etcd", "runs text"),
        ("cd $(a); exec etcd", "its folder"),
        ("exec unshare -m sh -c 'mount --bind /a /b && exec etcd'", "mounts of its own"),
        ("exec etcd 'open", "no shell script"),
        ("f() { f; f; }; f; exec etcd", "too long"),
        ("exec podman run --rm hashicorp/vault", "container"),
    ] {
        fails(&run(script), error);
        is(&run(script), &json!({ "found": true }));
    }
    is(&run("exec podman run hashicorp/vault"), &json!({ "container": "podman" }));
    let busy = Recorded::new().runit("vault", "exec /opt/secret").with("service vault", &[("pid", "7\n")]);
    is(&busy.best(), &json!({ "running": null }));
}

#[test]
fn another_use_is_no_match() {
    for script in ["exec vault agent -config=a", "exec etcd gateway start"] {
        let host = Recorded::new().runit("vault", script).with("program vault", &[("path", "/bin/vault")]);
        is(&host.best(), &json!({ "found": false, "running": false, "error": null, "program": "/bin/vault" }));
    }
}

#[test]
fn enabled_services_come_first() {
    let host = Recorded::new().runit("a", "exec etcd").with("service a", &[("down", "")]).runit("b", "exec bao server");
    let host = host.with("mentions vault", &[("lines", "/etc/sv/a/run:vault\n/etc/sv/b/run:vault\n")]);
    is(&host.best(), &json!({ "service": "b", "others": ["a"] }));
}

#[test]
fn disabled_service_counts_on_request() {
    let host = Recorded::new().runit("vault", "exec etcd").runit("a", "exec etcd").with("service a", &[("down", "")]);
    let host = host.with("mentions vault", &[("lines", "/etc/sv/a/run:vault\n")]);
    let others = |with_disabled| finish(find(&host, &LaunchSubject { with_disabled, ..subject() })).remove(0).others;
    assert_eq!([others(false), others(true)], [vec![], vec!["a".to_owned()]]);
}

#[test]
fn init_scripts_are_followed() {
    let openrc = "#!/sbin/openrc-run\ncommand=/usr/sbin/$RC_SVCNAME\ncommand_args=\"server ${opts}\"\ncommand_user=db:db\ndepend() {\n need net\n}";
    let host =
        Recorded::new().with("service vault", &[("init", openrc)]).file("/etc/conf.d/vault", "opts=\"-a 'b c'\"");
    is(&host.best(), &json!({ "error": null, "supervisor": "openrc", "user": "db", "args": "-a|b c", "log": null }));
    let init = "#!/bin/sh\nD=/bin/etcd\ncase \"$1\" in\nstop) $D -no ;;\nstart) start-stop-daemon --start -c db --exec $D -- -a\nesac";
    let host = Recorded::new().with("service vault", &[("init", init)]);
    is(&host.best(), &json!({ "error": null, "supervisor": "init", "user": "db", "args": "-a" }));
}

#[test]
fn growing_and_nested_scripts_end() {
    for script in ["A=a;".to_owned() + &"A=$A$A;".repeat(99), "(".repeat(9999), "\"$(".repeat(9999), "env ".repeat(999)]
    {
        assert!(run(&script).error.is_some());
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..ProptestConfig::default() })]
    #[test]
    fn no_text_panics(text in r#"(etcd |exec |if |then |fi|case |esac|eval |env |sh -c |<<|\$\{|[-$"'`\\(){};&|<>=#%@:é1aA \n]){0,30}"#) {
        run(&text);
        odd(&format!("ExecStart={text}")).file("/etc/a b.env", &text).best();
    }
}

const INSPECTED: &str = r#"[{ "Name": "/secrets", "Path": "docker-entrypoint.sh", "Args": ["vault", "server", "-config=/c"],
  "State": { "Pid": 0 }, "Config": { "User": "100:1000" }, "GraphDriver": { "Data": { "LowerDir": "/top:/base" } },
  "Mounts": [{ "Destination": "/c", "Source": "/srv/c" }] }, { "Name": "/web", "Path": "nginx" }]"#;

#[test]
fn stopped_container_is_read_from_its_engine() {
    let host = Recorded::new().with("host", &[("engines", "")]).with("containers", &[("docker", INSPECTED)]);
    let launch = host.with("program /base/bin/vault", &[("path", "/base/bin/vault\n")]).best();
    let wanted = json!({ "service": "docker:secrets", "running": false, "user": "100", "program": "/base/bin/vault" });
    is(&launch, &wanted);
    assert_eq!(launch.stopped_path("/c/a.hcl").unwrap(), "/srv/c/a.hcl");
    assert!(launch.stopped_path("/data").is_err(), "the host's folder of that name is another one");
}

#[test]
fn engine_without_answer_is_not_an_empty_host() {
    let host = Recorded::new().with("host", &[("engines", "")]).with("containers", &[("docker", ""), ("docker!", "")]);
    is(&host.best(), &json!({ "found": null, "error": "cannot read the containers of docker" }));
}

#[test]
fn script_starts_as_supervisors_user() {
    let user = |run, parts| Recorded::new().runit("vault", run).with("service vault", parts).best().user.unwrap();
    assert_eq!(user("exec vault server", &[("user", "1000 ops\n")]), "ops");
    assert_eq!(user("exec vault server", &[("user", "1000 UNKNOWN\n")]), "1000");
    assert_eq!(user("exec chpst -u db vault server", &[("user", "0 root\n")]), "db");
    assert_eq!(user("exec vault server", &[("user!", "")]), "root");
}
