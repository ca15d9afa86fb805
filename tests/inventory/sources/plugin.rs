//! The real `ansible-inventory`, with a plugin whose API is a file.

use std::fs::{self, File};
use std::time::{Duration, SystemTime};

use super::{Site, installed};

const PLUGIN: &str = "
import signal
from ansible.plugins.inventory import BaseInventoryPlugin
from ansible.utils.unsafe_proxy import wrap_var

class InventoryModule(BaseInventoryPlugin):
    NAME = 'rack'

    def verify_file(self, path):
        return True

    def parse(self, inventory, loader, path, cache=True):
        inventory.add_group('web')
        for word in open('api').read().split():
            if word == 'DOWN':
                raise Exception('the API is down')
            elif word == 'HANG':
                signal.pause()
            elif word == 'WARN':
                self.display.warning('the login has expired')
            else:
                inventory.add_host(word, 'web')
                inventory.set_variable(word, 'ansible_host', wrap_var(word + '.invalid'))
";
const CONFIG: &str = "cloud/1.yml";

fn site() -> Option<Site> {
    installed("ansible", &["ansible-inventory"]).then(|| {
        let site = Site::new();
        site.write(".ansible/plugins/inventory/rack.py", PLUGIN);
        site.write(CONFIG, "\u{feff}---\r\n# ours\r\nplugin: 'rack' # local\r\n");
        site.write("api", "a b");
        site
    })
}

#[test]
fn the_last_good_answer_stands_in_with_its_age() {
    let Some(mut site) = site() else { return };
    assert!(!site.ask(0, CONFIG, &[]).contains("warning"));
    let cached =
        fs::read_dir(site.path(".cache/refloat/inventories")).expect("a cache").flatten().next().expect("a file");
    File::open(cached.path()).expect("a file").set_modified(SystemTime::now() - Duration::from_hours(73)).expect("set");
    for (api, timeout, why) in
        [("a DOWN", "2m", "the API is down"), ("WARN", "2m", "has expired"), ("HANG", "2s", "timed out")]
    {
        site.write("api", api);
        site.set("REFLOAT_INVENTORY_TIMEOUT", timeout);
        let said = site.ask(0, CONFIG, &[why, "Using its last answer, 3 days old"]);
        assert!(!said.contains("ini plugin"), "{said}");
        assert_eq!(site.hosts(CONFIG, &["address"]), ["a.invalid", "b.invalid"]);
    }
    site.bundle(CONFIG);
    let bundled = site.path("refloat/inventory/inventory.yaml").metadata().and_then(|meta| meta.modified());
    assert!(bundled.expect("a time").elapsed().expect("past") > Duration::from_hours(72));

    // the hosts of one account do not stand in for those of another
    site.write("api", "DOWN");
    site.set("REFLOAT_INVENTORY_TIMEOUT", "2m");
    site.set("AWS_PROFILE", "staging");
    site.ask(3, CONFIG, &["the API is down"]);
    site.set("PATH", "/nowhere");
    site.ask(3, CONFIG, &["install ansible-core"]);
}

#[test]
fn a_folder_has_constructed_groups_and_vars_with_a_vault() {
    let Some(site) = site() else { return };
    site.write("cloud/2.yml", "plugin: ansible.builtin.constructed\ngroups:\n  first: inventory_hostname == 'a'\n");
    site.write("cloud/group_vars/first.yml", "ansible_user: ops\n");
    site.write("cloud/group_vars/web/vault.yml", "$ANSIBLE_VAULT;1.1;AES256\n3030\n");
    site.ask(0, "cloud", &[]);
    assert_eq!(site.hosts("cloud", &["host", "user"]), ["a ops", "b null"]);
}

#[test]
fn a_plugin_gets_the_settings_above_it() {
    let Some(site) = site() else { return };
    site.write("team/ansible.cfg", "[defaults]\ninventory_plugins = plugins\nvault_password_file = not-here\n");
    site.write("team/plugins/shelf.py", &PLUGIN.replace("'rack'", "'shelf'"));
    site.write("team/cloud/1.yml", "plugin: shelf\n");
    assert_eq!(site.hosts("team/cloud/1.yml", &["address"]), ["a.invalid", "b.invalid"]);
}

#[test]
fn a_plugin_works_with_every_verb() {
    let Some(site) = site() else { return };
    site.works_with_every_verb(CONFIG, CONFIG, || site.write("api", "a"));
}

#[test]
fn the_answer_is_not_taken_from_what_ansible_prints() {
    // as ansible-core 2.22, which masks only what it prints
    const MASKING: &str = r#"#!/bin/sh
while [ $# -gt 1 ] && [ "$1" != --output ]; do shift; done
list() { echo "{\"db\": {\"hosts\": [\"a\"], \"vars\": {\"ansible_host\": \"$1.invalid\"}}}"; }
if [ "$1" = --output ]; then list postgres >"$2"; else list '$REDACTED$'; fi
"#;
    let mut site = Site::new();
    site.write("bin/ansible-inventory", MASKING);
    site.mode("bin/ansible-inventory", 0o755);
    site.set("PATH", &format!("{}:/usr/bin:/bin", site.path("bin").display()));
    site.write(CONFIG, "plugin: rack\n");
    assert_eq!(site.hosts(CONFIG, &["address"]), ["postgres.invalid"]);
}
