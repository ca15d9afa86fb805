//! The remark on a version that has never run.

use serde_json::{Value as Json, json};

use super::recording::Recording;
use refloat_systems::tested::{CONSUL, ETCD, NOMAD, PATRONI, POSTGRES, VAULT};

fn printed(text: &str) -> Json {
    json!({ "exit": 0, "stdout": text, "stderr": "" })
}

fn untested(recording: &Recording, way: Option<&str>) -> Vec<String> {
    recording.output(way, json!({})).untested.into_iter().map(|version| version.name).collect()
}

#[test]
fn only_major_and_minor_count() {
    let name = |versions: &[&str]| CONSUL.untested(versions).map(|version| version.name);
    for tested in [&["1.8.7"][..], &["1.8.19"], &["1.7.3"], &["0.9.3"], &["dev"], &[]] {
        assert_eq!(name(tested), None, "{tested:?}");
    }
    assert_eq!(name(&["1.8.7", "1.10.0", "1.9.4"]).unwrap(), "Consul 1.10");
    assert_eq!(name(&["2.0.0-rc1+ent"]).unwrap(), "Consul 2.0");
    assert!(POSTGRES.untested(["18.9"]).is_none());
    let remark = POSTGRES.untested(["19"]).unwrap().remark;
    assert_eq!(remark, "No drill has run with PostgreSQL 19: `refloat drill postgres/failover`.");
}

#[test]
fn limits_are_those_of_the_manual() {
    let table = include_str!("../../../tests/manual/versions.tsv");
    let rows: Vec<Vec<&str>> = table.lines().map(|line| line.split('\t').collect()).collect();
    for program in [CONSUL, ETCD, NOMAD, PATRONI, POSTGRES, VAULT] {
        let drilled = rows.iter().filter(|row| row[0] == program.name && row[3].contains("drill"));
        let numbers = |row: &Vec<&str>| -> Vec<u32> {
            row[1].split('.').take(program.newest.len()).map(|number| number.parse().unwrap()).collect()
        };
        assert_eq!(drilled.map(numbers).max().unwrap(), program.newest, "{}", program.name);
    }
}

#[test]
fn each_product_tells_a_newer_version() {
    let replaced = |system, host, asked, from: &'static str, to: &'static str| {
        Recording::of(system, "healthy").change(host, asked, move |answer| {
            assert!(answer.to_string().contains(from), "{answer}");
            *answer = serde_json::from_str(&answer.to_string().replace(from, to)).unwrap();
        })
    };
    let telling = |system, host, line| Recording::of(system, "healthy").like(host, " version", &printed(line));
    for (recording, way, name) in [
        (replaced("consul", "consul-2", "consul version", "v1.8.7", "v1.22.4"), "force", "Consul 1.22"),
        (replaced("etcd", "etcd-2", "tools.sh", "version=3.5", "version=3.7"), "force", "etcd 3.7"),
        (replaced("postgres", "postgres-2", "files.sh", "version=15", "version=19"), "failover", "PostgreSQL 19"),
        (telling("nomad", "nomad-2", "Nomad v2.0.1\nBuildDate"), "force", "Nomad 2.0"),
        (telling("vault", "vault-2", "Vault v2.1.0 (abc), built"), "force", "Vault 2.1"),
        (telling("vault", "vault-2", "OpenBao v2.0.3 (abc)"), "force", "OpenBao 2.0"),
    ] {
        assert_eq!(untested(&recording, Some(way)), [name]);
        assert!(untested(&recording, None).is_empty(), "a survey does not ask");
    }
    assert!(untested(&telling("vault", "vault-2", "Vault v2.0.9"), Some("force")).is_empty());
}
