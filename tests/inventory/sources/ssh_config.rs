//! An `ssh_config` as the inventory.

use std::fs;
use std::process::Command;

use super::{Site, installed};
use crate::support::sshd::{self, Sshd};
use crate::support::tier;

const CONFIG: &str = "Include HOME/conf.d/*.conf HOME/missing
User top
Host web-1 web-2 # both
  HostName %h.invalid
HOST=\"db\" db.invalid
\tHostName = db.invalid
Host controller
  HostName db.invalid
  Port 2222
Host *.eu !old.eu
  Include HOME/eu
  Port 26
Match originalhost web-2
  Include HOME/second
Host *
  Port 22
";

fn site() -> Site {
    let site = Site::new();
    site.write("config", &CONFIG.replace("HOME/", &site.path("").display().to_string()));
    site.write("conf.d/a.conf", "# first\nHost a\n  User inner\n");
    site.write("conf.d/.hidden.conf", "Host hidden\n");
    site.write("eu", "Host new.eu old.eu elsewhere\n  ConnectTimeout 7\n");
    site.write("second", "Host web-?\n  Port 27\n");
    site
}

#[test]
fn each_machine_is_a_host_with_the_line_of_its_alias() {
    let site = site();
    let hosts = site.hosts("config", &["host", "address", "source"]).join("\n");
    assert_eq!(
        hosts.replace(&site.path("").display().to_string(), ""),
        "a a conf.d/a.conf:2\nweb-1 web-1 config:3\nweb-2 web-2 config:3\ndb db config:5\n\
         host-controller controller config:7\nnew.eu new.eu eu:1"
    );
}

#[test]
fn includes_start_at_home_and_mistakes_are_named() {
    let site = site();
    site.write(".ssh/more", "host b\r\n");
    site.write("config", "Include more ~/conf.d/a.conf\n");
    assert_eq!(site.hosts("config", &["host"]), ["b", "a"]);
    site.write(".ssh/more", "\nInclude more\n");
    site.ask(3, "config", &["more:2: Include is nested"]);
    site.write("config", "Host *\n  User ops\n");
    site.ask(3, "config", &["no `Host` line names a host"]);
    site.write("config", "\u{feff}Host a\n");
    site.ask(3, "config", &["byte-order mark"]);
}

#[test]
fn it_works_with_every_verb_and_means_the_same_in_a_bundle() {
    if !installed("sshd", &["ssh"]) {
        return;
    }
    let site = site();
    let resolved = |config: &str| {
        ["a", "web-1", "web-2", "db", "controller", "new.eu", "old.eu", "elsewhere"].map(|alias| {
            let output = Command::new("ssh").arg("-GF").arg(site.path(config)).arg(alias).output().expect("ssh");
            assert!(output.status.success(), "{output:?}");
            let settings = String::from_utf8_lossy(&output.stdout);
            settings.lines().filter(|line| !line.starts_with("globalknownhosts")).collect::<Vec<_>>().join("\n")
        })
    };
    let before = resolved("config");
    site.works_with_every_verb("config", "eu", || fs::remove_file(site.path("eu")).expect("removed"));
    assert_eq!(resolved("refloat/inventory/ssh_config"), before);
}

#[test]
fn ssh_connects_by_the_alias() {
    if !tier("sshd", sshd::available()) {
        return;
    }
    let site = Site::new();
    let sshd = Sshd::start("");
    let keys = sshd.path("ssh_config");
    site.write(
        "config",
        &format!("Host localhost\n  HostName 127.0.0.1\n  Port {}\n  Include {}\n", sshd.port, keys.display()),
    );
    assert!(site.ends(0, "hosts -i config --ping").out.contains("yes, as "));
}

#[test]
fn aliases_of_other_networks_do_not_count() {
    let file = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/jump_hosts.ssh_config");
    let config = refloat::inventory::SshConfig::read(&file, None).unwrap();
    let near = |host| config.neighbours(host).into_iter().map(|(alias, _)| alias).collect::<Vec<_>>();
    assert_eq!([near("gate"), near("db-a")], [["gate", "db-a", "db-b"]; 2]);
    assert_eq!(near("10.0.0.9"), ["gate"]);
}
