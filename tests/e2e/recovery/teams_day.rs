//! A team's day: an Ansible INI with a bastion, sudo with a password and vault leftovers. A shipped runbook is checked and
//! carried out with no line changed.

use std::fs;
use std::net::Ipv4Addr;

use refloat::lab::{Fault, HostSpec, Isolation, LabSpec, best_mode};

use crate::support::controller::{Controller, fault};
use crate::support::lab::{TestLab, consul};
use crate::support::{tier, until};

const PASSWORD: &str = "correct-Horse-9";

/// `LAB` is the folder with the keys.
const HOSTS: &str = r#"
bastion ansible_host=10.66.0.20

[consul_servers]
consul-1 ansible_host=10.66.0.11
consul-2 ansible_host=10.66.0.12
consul-3 ansible_host=10.66.0.13

[private:children]
consul_servers

[private:vars]
ansible_ssh_common_args='-o ProxyCommand="ssh -F LAB/ssh_config -W %h:%p bastion"'

[all:vars]
ansible_user=ops
ansible_ssh_private_key_file=LAB/id
ansible_ssh_extra_args=-o UserKnownHostsFile=LAB/known_hosts
ansible_python_interpreter=/usr/bin/python3
"#;

const VARS: &str = r#"
ansible_become: yes
ansible_become_password: "{{ vault_sudo_password }}"
log_dir: /var/log
consul_log: "{{ log_dir }}/consul/current"
consul_retry_join: "{{ groups['consul_servers'] | map('extract', hostvars, 'ansible_host') | list }}"
consul_gossip_key: !vault |
  $ANSIBLE_VAULT;1.1;AES256
  62313365396662343061393464336163383764373764613633653634306231386433626436623361
"#;

const VAULT: &str = "$ANSIBLE_VAULT;1.1;AES256\n33363965326261303234626463623963633531343539616138316433353830356566\n";

#[test]
#[ignore = "needs a lab"]
fn a_shipped_runbook_recovers_a_fleet_as_ansible_describes_it() {
    let is_root = if best_mode() == Isolation::Root { Ok(()) } else { Err("needs root".to_owned()) };
    if !consul() || !tier("privilege", is_root) {
        return;
    }
    let mut spec = LabSpec::built_in("consul", 3);
    let name = "bastion".to_owned();
    let address = Ipv4Addr::new(10, 66, 0, 20);
    spec.hosts.push(HostSpec { name, address, groups: Vec::new(), ..spec.hosts[0].clone() });
    let controller = spec.gateway();
    let lab = TestLab::up(spec);
    lab.say("consul-1", "consul kv put demo/old 'from before'");
    let root = |host: &str, script: &str| lab.fault(&Fault::run(host, script));
    for host in ["consul-1", "consul-2", "consul-3"] {
        let harden = format!(
            "set -e; touch /etc/login.defs; echo ops:{PASSWORD} | chpasswd -c SHA512
             sed -i 's/NOPASSWD: //' /etc/sudoers
             sed -i '/^auth/s/pam_permit/pam_unix/' /etc/pam.d/sudo
             ip route add blackhole {controller}/32"
        );
        root(host, &harden).unwrap();
    }

    let env = Controller::at(&lab);
    fs::create_dir_all(env.path("production/group_vars/all")).unwrap();
    let inventory = env.write("production/hosts", &HOSTS.replace("LAB", lab.dir().to_str().unwrap()));
    env.write("production/group_vars/consul_servers.yml", VARS);
    env.write("production/group_vars/all/vault.yml", VAULT);
    let password = ["--become-pass-file", &env.write("password", PASSWORD)];
    let book = ["consul/quorum-loss", "-i", &inventory];

    // the morning
    let without = env.refloat(&[&["check"], &book[..]].concat());
    assert!(
        without.code == Some(1) && without.out.contains("a password is required"),
        "{}{}",
        without.out,
        without.err
    );
    let check = env.refloat(&[&["check"], &book[..], &password].concat());
    assert_eq!(check.code, Some(0), "{}{}", check.out, check.err);

    // the night
    fault(&lab, "kill consul-2 consul keep-down");
    fault(&lab, "power-off consul-3");
    until("nobody leads", || root("consul-1", "consul info | grep -qx '.leader_addr = '").is_ok());
    let subject =
        [&book[..], &["-p", "lost=consul-[2:3]", "-p", "canary_key=demo/old", "-p", "discard_data=true"]].concat();
    let confirm = format!("dc1@{}", &env.plan(&subject)[..8]);
    let ran = env.run(&[&subject[..], &password, &["--confirm", &confirm]].concat());
    assert_eq!(ran.closed()["verdict"], "recovered", "{}{}", ran.said.out, ran.said.err);
    root("consul-1", "consul kv get demo/old | grep -qx 'from before'").unwrap();
    assert!(!format!("{check:?}{ran:?}").contains(PASSWORD));
}
