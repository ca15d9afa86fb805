//! `refloat hosts` against `ansible-inventory --list`.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

use serde_json::{Value, json};

use super::{Tree, generate, has_ansible};

/// The groups and the vars of each host.
type Hosts = BTreeMap<String, (BTreeSet<String>, Value)>;

#[test]
fn written_trees_are_read_as_ansible_reads_them() {
    let trees: Vec<&str> = include_str!("trees.txt").split("\n=== ").skip(1).collect();
    assert!(trees.len() >= 60);
    compare(&trees);
}

#[test]
fn generated_trees_are_read_as_ansible_reads_them() {
    let count = std::env::var("REFLOAT_TREES").map_or(60, |count| count.parse().expect("a number"));
    let trees: Vec<String> = (0..count).map(generate::tree).collect();
    compare(&trees.iter().map(String::as_str).collect::<Vec<_>>());
}

fn compare(texts: &[&str]) {
    if !has_ansible() {
        return;
    }
    let trees: Vec<Tree> = texts.iter().map(|text| Tree::new(text)).collect();
    for (tree, text) in trees.iter().zip(texts) {
        tree.write(".sources", text.lines().next().and_then(|line| line.split_once(": ")).expect("sources").1);
    }
    let mut python = Command::new("/usr/bin/python3");
    python.args(["-c", include_str!("reference.py")]).args(trees.iter().map(|tree| tree.root()));
    python.env_clear().env("HOME", trees[0].path(".home")).env("PATH", "/usr/bin:/bin").env("LC_ALL", "C.UTF-8");
    let output = python.env("ANSIBLE_INVENTORY_UNPARSED_FAILED", "true").output().expect("Python starts");
    assert!(output.status.success(), "{output:?}");
    let differs = |(tree, text): (&Tree, &&str)| check(tree, text).err().map(|how| format!("=== {text}{how}\n"));
    let different: Vec<String> = trees.iter().zip(texts).filter_map(differs).collect();
    assert!(different.is_empty(), "{} trees differ:\n{}", different.len(), different.concat());
}

fn check(tree: &Tree, text: &str) -> Result<(), String> {
    let sources = format!("-i {}", tree.read(".sources").replace(' ', " -i "));
    let found = tree.hosts(&sources);
    if text.starts_with("refused") {
        let has_line = found["diagnostics"]["diagnostics"][0]["place"]["line"].is_number();
        return same("refusal", &(has_line, true), &(true, tree.read(".list").is_empty()));
    }
    let answer = |name| serde_json::from_str::<Value>(&tree.read(name)).map_err(|_| tree.read(".errors"));
    let mut expected = Hosts::new();
    collect(&answer(".list")?, "all", &BTreeSet::new(), &mut expected);
    same("hosts", &hosts(&found)?, &expected)?;

    let meaning = answer(".meaning")?;
    for host in items(&found) {
        let meant = &meaning[name(&host["host"])];
        for (var, written) in entries(&host["vars"]).filter(|(var, _)| host["unresolved"].get(var).is_none()) {
            let value = host["resolved"].get(var).unwrap_or(written).to_string().replace("\\\\{{", "{{");
            same(var, &serde_json::from_str(&value).ok().as_ref(), &meant["vars"].get(var))?;
        }
        for (key, value) in entries(&meant["connect"]).filter(|(key, _)| host["connect"].get(key).is_some()) {
            same(key, &host["connect"][key]["value"], value)?;
        }
        if text.starts_with("references") || text.starts_with("filters") {
            same("unresolved", &host["unresolved"], &json!({}))?;
        }
    }

    let copy = Tree::new("");
    copy.write("list", &tree.read(".list"));
    same("the output of --list", &hosts(&copy.hosts("-i list"))?, &expected)?;
    copy.write("own.yaml", &name(&tree.hosts(&format!("{sources} --convert"))["text"]));
    let converted = copy.hosts("-i own.yaml");
    let converted_hosts = hosts(&converted)?;
    // a comment says what differs
    if !copy.read("own.yaml").starts_with('#') {
        let groups = |hosts: Hosts| hosts.into_iter().map(|(name, (groups, _))| (name, groups)).collect::<Vec<_>>();
        same("converted groups", &groups(converted_hosts), &groups(expected))?;
        for (new, old) in items(&converted).zip(items(&found)) {
            ["address", "user", "port", "via"].iter().try_for_each(|key| same(key, &new[key], &old[key]))?;
            for (var, written) in entries(&old["vars"]).filter(|(var, _)| !var.starts_with("ansible_")) {
                let value = old["resolved"].get(var).unwrap_or(written);
                // numbers such as 1.10 keep their spelling, as strings
                if value.is_string() || new["vars"][var].is_null() {
                    same(&format!("converted {var}"), &new["vars"][var], value)?;
                }
            }
        }
    }
    Ok(())
}

fn hosts(found: &Value) -> Result<Hosts, String> {
    let host = |host: &Value| (name(&host["host"]), (items(&host["groups"]).map(name).collect(), host["vars"].clone()));
    found.as_array().map(|all| all.iter().map(host).collect()).ok_or_else(|| found.to_string())
}

/// Adds the hosts of a group of `--list`, and of the groups in it.
fn collect(list: &Value, group: &str, groups: &BTreeSet<String>, hosts: &mut Hosts) {
    for host in items(&list[group]["hosts"]).map(name) {
        let vars = list["_meta"]["hostvars"].get(&host).cloned().unwrap_or(json!({}));
        hosts.entry(host).or_insert((BTreeSet::new(), vars)).0.extend(groups.clone());
    }
    for child in items(&list[group]["children"]).map(name) {
        collect(list, &child, &(groups | &BTreeSet::from([child.clone()])), hosts);
    }
}

fn same<T: PartialEq + serde::Serialize>(what: &str, found: &T, expected: &T) -> Result<(), String> {
    if found == expected {
        Ok(())
    } else {
        Err(format!("{what}:\n   found {}\nexpected {}", json!(found), json!(expected)))
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn entries(map: &Value) -> impl Iterator<Item = (&String, &Value)> {
    map.as_object().into_iter().flatten()
}

fn name(value: &Value) -> String {
    value.as_str().expect("a string").to_owned()
}
