//! The risks of all products. The recordings lack the answers that only risks need, so `sound` adds them.

use serde_json::{Value as Json, json};

use super::recording::Recording;

const NOW: i64 = 1_800_000_000;
const DAY: i64 = 86_400;
const SYSTEMS: [&str; 5] = ["consul", "etcd", "nomad", "postgres", "vault"];
const POSTGRES: &str = "archive_mode=off\nmax_connections=100\nserver_version=15.18 (Debian)\narchive_discards=f\n";

fn printed(text: &str) -> Json {
    json!({ "exit": 0, "stdout": text, "stderr": "" })
}

fn recorded(system: &str) -> Recording {
    let mut recording = Recording::of(system, "healthy");
    recording.context.risks = true;
    recording
}

/// A cluster in which every risk is ruled out.
fn sound(system: &str) -> Recording {
    let mut all = recorded(system);
    for host in all.hosts() {
        all = all.change(&host, r#"{"volume""#, |answer| answer["free_percent"] = 50.into());
        let answers = [
            (r#"{"service""#, json!({ "state": "running", "enabled": true })),
            ("absent.sh", printed("")),
            (" validate ", printed("")),
            ("nomad version", printed("Nomad v1.11.3\n")),
            ("risks.sh", printed(POSTGRES)),
        ];
        all = answers.iter().fold(all, |all, (words, answer)| all.like(&host, words, answer));
        all = match system {
            "etcd" => next_start(all, &host, |_| {}),
            "postgres" => all.change(&host, "files.sh", |answer| append(answer, "Data page checksum version=1")),
            _ => all,
        };
    }
    all
}

/// Puts a line before those of an answer.
fn append(answer: &mut Json, line: &str) {
    answer["stdout"] = format!("{line}\n{}", answer["stdout"].as_str().unwrap()).into();
}

/// Gives an etcd its present settings for its next start, with a change.
fn next_start(all: Recording, host: &str, change: impl Fn(&mut Json)) -> Recording {
    let mut next = all.answer(host, r#"settings "etcd": name"#);
    change(&mut next["values"]);
    all.add(host, r#"settings "etcd" at the next start: name, …"#, &next)
}

/// The entries that have this key, each as `CODE HOSTS: TEXT`.
fn lines(all: &Recording, key: &str) -> Vec<String> {
    let risks = all.survey()["risks"].take();
    let line = |code: &str, entry: &Json| {
        let hosts: Vec<&str> = entry["hosts"].as_array()?.iter().filter_map(Json::as_str).collect();
        Some(format!("{code} {}: {}", hosts.join(","), entry[key].as_str()?))
    };
    let codes = risks.as_object().unwrap().iter();
    codes.flat_map(|(code, all)| all.as_array().unwrap().iter().filter_map(|entry| line(code, entry))).collect()
}

#[track_caller]
fn assert_only(all: &Recording, start: &str) {
    let found = lines(all, "message");
    assert!(matches!(&found[..], [one] if one.starts_with(start)), "{found:#?}");
    assert_eq!(all.survey()["ways"], sound_like(all).survey()["ways"], "a risk proposes nothing");
}

fn sound_like(all: &Recording) -> Recording {
    sound(all.hosts()[0].split('-').next().unwrap())
}

fn time(days: i64) -> String {
    jiff::Timestamp::from_second(NOW + days * DAY).unwrap().to_string()
}

/// A file of certificates, each with its subject, its issuer and its days left.
fn certificates(all: &[(&str, &str, i64)]) -> Json {
    let link = |(subject, issuer, days): &(&str, &str, i64)| json!({ "subject": subject, "issuer": issuer, "not_after": time(*days) });
    json!({ "not_after": time(all[0].2), "seconds_left": all[0].2 * DAY, "chain": all.iter().map(link).collect::<Vec<_>>() })
}

fn with_tls(system: &str, own: &[(&str, &str, i64)], ca: &[(&str, &str, i64)]) -> Recording {
    let files = match system {
        "consul" => json!({ "rpc_cert": "/own", "rpc_ca": "/ca" }),
        "etcd" => json!({ "peer_cert_file": "/own", "peer_trusted_ca_file": "/ca" }),
        _ => json!({ "cert": "/own", "ca": "/ca", "tls_rpc_on": ["true"] }),
    };
    let host = format!("{system}-2");
    let set = |answer: &mut Json| answer["values"].as_object_mut().unwrap().extend(files.as_object().unwrap().clone());
    let all = sound(system).change(&host, "settings ", set);
    all.add(&host, r#"{"certificate":"/own"}"#, &certificates(own)).add(
        &host,
        r#"{"certificate":"/ca"}"#,
        &certificates(ca),
    )
}

#[test]
fn sound_clusters_have_none() {
    for all in SYSTEMS.map(sound) {
        assert_eq!([lines(&all, "message"), lines(&all, "unchecked")].concat(), [""; 0]);
    }
}

#[test]
fn runs_ask_for_none() {
    assert!(SYSTEMS.iter().all(|system| Recording::of(system, "healthy").survey()["risks"].is_null()));
}

#[test]
fn missing_answers_rule_nothing_out() {
    for system in SYSTEMS {
        let all = recorded(system);
        let host = format!("{system}-1");
        let unchecked = lines(&all, "unchecked");
        for code in ["disk_nearly_full", "start_would_fail"] {
            assert!(unchecked.iter().any(|line| line.starts_with(&format!("{code} {host}"))), "{unchecked:#?}");
        }
        assert_eq!(lines(&all, "message"), [""; 0]);
        let silent = lines(&sound(system).silent(&host), "unchecked");
        assert!(silent.contains(&format!("certificate_ends {host}: the host cannot be reached")), "{silent:#?}");
    }
}

#[test]
fn timeouts_make_no_risk() {
    for (asked, all) in SYSTEMS.iter().flat_map(|system| sound(system).with_each_timeout()) {
        assert_eq!(lines(&all, "message"), [""; 0], "{asked}");
    }
}

#[test]
fn certificates_end() {
    let ca = [("ca", "ca", 900)];
    for system in ["consul", "etcd", "nomad"] {
        let of = |days| with_tls(system, &[("own", "ca", days)], &ca).survey();
        let found = &of(2)["risks"]["certificate_ends"][0];
        assert_eq!(found["message"], "A certificate ends in 2 days, on 2027-01-17: /own.");
        assert_eq!(json!([found["hosts"], found["date"]]), json!([[format!("{system}-2")], time(2)]));
        assert_eq!(json!([of(2)["state"], of(29)["risks"]["certificate_ends"]]), json!(["healthy", []]));
    }
    let short = |answer: &mut Json| *answer = certificates(&[("own", "ca", 3)]);
    assert_only(&sound("postgres").change("postgres-2", "certificate", short), "certificate_ends postgres-2: A");
    assert_only(&sound("vault").change("vault-2", r#"{"certificate":{"#, short), "certificate_ends vault-2: The");
}

#[test]
fn only_issuers_count() {
    let own = [("own", "mid", 90), ("mid", "ca", 90)];
    let of = |own: &[_], ca: &[_]| lines(&with_tls("consul", own, ca), "message");
    assert_eq!(of(&own, &[("other", "other", 1), ("ca", "ca", 90)]), [""; 0]);
    assert_eq!(of(&own, &[("ca", "ca", 1), ("ca", "ca", 900)]), [""; 0], "it has a successor");
    let ends = |what| [format!("ca_ends consul-2: A CA ends in 5 days, on 2027-01-20: {what}.")];
    assert_eq!(of(&own, &[("other", "other", 900), ("ca", "ca", 5)]), ends("ca in /ca"));
    assert_eq!(of(&[own[0], ("mid", "ca", 5)], &[("ca", "ca", 90)]), ends("mid in /own"));
}

#[test]
fn disks_fill() {
    for system in SYSTEMS {
        let host = format!("{system}-3");
        let with =
            |key: &str, free: u64| sound(system).change(&host, r#"{"volume""#, |answer| answer[key] = free.into());
        assert_only(&with("free_percent", 10), &format!("disk_nearly_full {host}: A disk is 90% full"));
        assert_only(
            &with("free_inodes_percent", 2),
            &format!("disk_nearly_full {host}: A disk has used 98% of its inodes"),
        );
        assert_eq!(lines(&with("free_percent", 11), "message"), [""; 0]);
    }
}

#[test]
fn quota_fills() {
    let size = |answer: &mut Json| {
        let mut live: Json = serde_json::from_str(answer["stdout"].as_str().unwrap()).unwrap();
        live["db_size"] = 1700.into();
        answer["stdout"] = live.to_string().into();
    };
    let quota = |answer: &mut Json| answer["quota_backend_bytes"] = "2000".into();
    let all = sound("etcd").change("etcd-1", "state.sh", size);
    let all = all
        .hosts()
        .iter()
        .fold(all.clone(), |all, host| all.change(host, "settings ", |answer| quota(&mut answer["values"])));
    let found = &all.survey()["risks"]["quota_nearly_full"][0];
    assert_eq!(json!([found["hosts"], found["figure"], found["unit"]]), json!([["etcd-1"], 85, "percent"]));
}

#[test]
fn validator_is_quoted() {
    let says = |system: &str, error: &str| {
        sound(system).like(&format!("{system}-1"), " validate ", &json!({ "exit": 1, "stdout": "", "stderr": error }))
    };
    let typo = "Config validation failed: failed to parse a.hcl: 1 error occurred:\n\t* invalid config key log_levle\n";
    let invalid = "start_would_fail consul-1: `consul validate` rejects the settings: failed to parse a.hcl: invalid config key log_levle.";
    assert_only(&says("consul", typo), invalid);
    assert_only(&says("nomad", "Error loading a.hcl: unexpected keys x"), "start_would_fail nomad-1");
    assert_eq!(lines(&says("consul", "Config validation failed: data_dir cannot be empty"), "message"), [""; 0]);
}

#[test]
fn next_start_fails() {
    let gone = sound("vault").like("vault-1", "absent.sh", &printed("/etc/vault.key\n"));
    assert_only(&gone, "start_would_fail vault-1: The settings name /etc/vault.key, which does not exist.");
    let torn = sound("vault").change("vault-1", "settings ", |answer| answer["malformed"] = "a.hcl, line 2".into());
    assert_only(&torn, "start_would_fail vault-1: The settings are invalid: a.hcl, line 2.");
    let moved = next_start(sound("etcd"), "etcd-3", |answer| answer["data_dir"] = "/srv".into());
    assert_only(&moved, "start_would_fail etcd-3: The next start takes its data from /srv, not from /var/lib/etcd");
    for (value, words) in [("soon", "which is no number"), ("1", "less than five heartbeats")] {
        let all = next_start(sound("etcd"), "etcd-3", |answer| answer["election_timeout"] = value.into());
        assert!(lines(&all, "message")[0].contains(words));
    }
}

#[test]
fn etcd_3_7_lacks_the_experimental_flags() {
    let with = |version: &str, key: &str| {
        let tools = printed(&format!("path=/usr/bin\nprogram=/usr/bin/etcd\nversion={version}\nmanifest=\n"));
        let mut next = sound("etcd").answer("etcd-3", r#"settings "etcd": name"#);
        next["outline"] = json!({ key: "true" });
        let all = sound("etcd").add("etcd-3", r#"settings "etcd" at the next start: name, …"#, &next);
        lines(&all.forget("etcd-3", "tools.sh").like("etcd-3", "tools.sh", &tools), "message").concat()
    };
    let flag = "--experimental-initial-corrupt-check";
    assert!(with("3.7.1", flag).contains(&format!("start_would_fail etcd-3: The next start has {flag}")));
    assert!(!with("3.6.5", flag).contains(flag) && !with("3.7.1", &flag[2..]).contains(&flag[2..]));
}

#[test]
fn issuer_in_ca_path_is_judged() {
    let in_folder = |answer: &mut Json| {
        answer["values"]["rpc_ca"] = Json::Null;
        answer["values"]["rpc_ca_path"] = "/cas".into();
    };
    let ending = with_tls("consul", &[("server", "ca", 90)], &[("ca", "ca", 9)])
        .change("consul-2", "settings ", in_folder)
        .add("consul-2", r#"{"certificate":"/renewed"}"#, &certificates(&[("ca", "ca", 900)]))
        .add("consul-2", r#"{"certificate":"/other"}"#, &certificates(&[("other", "other", 900)]));
    let with = |files| ending.clone().like("consul-2", "ca-files.sh", &printed(files));
    assert_only(&with("/other\n/ca\n"), "ca_ends consul-2");
    assert_eq!(lines(&with("/ca\n/renewed\n"), "message"), [""; 0]);
}

#[test]
fn only_running_servers_must_be_enabled() {
    let off = json!({ "state": "running", "enabled": false });
    assert_only(&sound("vault").like("vault-2", r#"{"service""#, &off), "not_enabled vault-2: The service vault");
    let mut stopped = Recording::of("nomad", "stopped");
    stopped.context.risks = true;
    let all = stopped.hosts().iter().fold(stopped.clone(), |all, host| {
        all.change(host, r#"{"service""#, |answer| answer["enabled"] = false.into())
    });
    let running = all.survey()["each"].as_object().unwrap().values().filter(|server| server["running"] == true).count();
    let named =
        all.survey()["risks"]["not_enabled"].as_array().unwrap().iter().find_map(|entry| entry["figure"].as_u64());
    assert!(running < 3 && named.unwrap_or(0) == running as u64, "{running} {named:?}");
}

#[test]
fn minority_differs() {
    let old = sound("nomad").like("nomad-1", "nomad version", &printed("Nomad v1.9.0"));
    assert_only(&old, "versions_differ nomad-1: The version on disk is `1.9.0`, but `1.11.3` on nomad-2, nomad-3.");
    let low = sound("postgres").like("postgres-3", "risks.sh", &printed(&POSTGRES.replace("=100", "=50")));
    assert_only(&low, "settings_differ postgres-3: max_connections is `50`, but `100` on");
    let later = next_start(sound("etcd"), "etcd-2", |answer| answer["max_request_bytes"] = "9".into());
    assert_only(&later, "settings_differ etcd-2: max-request-bytes on disk is `9`");
    let usual = next_start(sound("etcd"), "etcd-2", |answer| answer["max_request_bytes"] = "1572864".into());
    assert_eq!(lines(&usual, "message"), [""; 0]);
}

#[test]
fn bootstrap_is_left_on() {
    let all = sound("consul").change("consul-1", "settings ", |answer| answer["values"]["bootstrap"] = true.into());
    assert!(
        matches!(&lines(&all, "remedy")[..], [one] if one.starts_with("bootstrap_on consul-1") && one.ends_with("= 3."))
    );
    let all = sound("nomad").change("nomad-1", "settings ", |answer| answer["values"]["expect"] = "1".into());
    assert!(matches!(&lines(&all, "message")[..], [one] if one.starts_with("bootstrap_on nomad-1")));
}

#[test]
fn voters_are_counted() {
    let edited = |from: &str, to: &str| {
        let edit =
            |answer: &mut Json| answer["stdout"] = answer["stdout"].as_str().unwrap().replacen(from, to, 1).into();
        let all = sound("consul").hosts().iter().fold(sound("consul"), |all, host| all.change(host, "raft.sh", edit));
        lines(&all, "message").concat()
    };
    assert!(edited("Suffrage:Voter", "Suffrage:Nonvoter").starts_with("few_voters consul-1,consul-2,consul-3: With 2"));
    assert!(
        edited("[{Suffrage", "[{Suffrage:Voter ID:4 Address:10.66.0.14:8300} {Suffrage").starts_with("even_voters")
    );
}

#[test]
fn wal_is_at_risk() {
    let says = |more: &str| sound("postgres").like("postgres-1", "risks.sh", &printed(&format!("{more}\n{POSTGRES}")));
    assert_only(
        &says("slot=old 209715200\nslot=new 4096"),
        "slot_holds_wal postgres-1: The inactive slot old holds 200.0",
    );
    assert_only(&says("archive_discards=t"), "archive_discards postgres-1");
    assert_only(&says("hba=/etc/pg_hba.conf, line 4"), "start_would_fail postgres-1");
    let plain = |answer: &mut Json| {
        answer["stdout"] = answer["stdout"]
            .as_str()
            .unwrap()
            .replace("sum version=1", "sum version=0")
            .replace("hints setting=on", "")
            .into();
    };
    assert_only(&sound("postgres").change("postgres-2", "files.sh", plain), "no_rewind postgres-2");
}

/// Each server has a backup of this age in hours, or none, or does not answer.
fn with_backups(system: &str, ages: [Result<Option<i64>, ()>; 3], max_age: &str) -> Recording {
    let vars = json!({ format!("{system}_backups"): "/b", format!("{system}_backups_max_age"): max_age });
    let all = sound(system);
    all.hosts().iter().zip(ages).fold(all.clone(), |all, (host, age)| {
        let all = all.set(host, "vars", vars.clone());
        let Ok(age) = age else { return all };
        let file = age.map(|hours| format!("{} /b/a b", NOW - hours * 3600)).unwrap_or_default();
        all.add(host, "backups.sh /b", &printed(&format!("{NOW}\n{file}\n")))
    })
}

#[test]
fn one_recent_backup_is_enough() {
    let none = Ok(None);
    let aged = |hours| Ok(Some(hours));
    for system in SYSTEMS {
        assert_only(&with_backups(system, [none; 3], ""), "backup_missing");
    }
    let of = |ages, max_age| with_backups("vault", ages, max_age);
    let risks = |ages, max_age| [lines(&of(ages, max_age), "message"), lines(&of(ages, max_age), "unchecked")].concat();
    assert_eq!(risks([Err(()), aged(25), aged(99)], ""), [""; 0]);
    assert_eq!(risks([none, aged(72), aged(99)], "4d"), [""; 0]);
    let old = &of([none, aged(72), aged(99)], "").survey()["risks"]["backup_old"][0];
    assert_eq!(old["message"], "The newest backup is 3 days old, and the limit is 26h: /b/a b on vault-2.");
    assert_eq!(json!([old["date"], old["spoils"]]), json!([time(-3), ["vault/snapshot-restore"]]));
    for unread in [of([Err(()), none, aged(99)], ""), of([none, none, aged(-48)], ""), of([aged(1); 3], "1w")] {
        assert_eq!((lines(&unread, "message").len(), lines(&unread, "unchecked").len()), (0, 2));
    }
}

#[test]
fn old_copies_are_a_risk() {
    let kept = |days: i64, name: &str| printed(&format!("now {NOW}\ncopy {} - /var/lib/x/{name}\n", NOW - days * DAY));
    let name = "raft.fenced-01mbd1ayd3a1sv1tmjs5xte9mx";
    for system in SYSTEMS {
        let host = &sound(system).hosts()[1];
        assert_only(&sound(system).like(host, "copies.sh", &kept(31, name)), &format!("copies_old {host}"));
    }
    let listed = |answer: Json| sound("consul").like("consul-1", "copies.sh", &answer).survey();
    assert_eq!(listed(kept(29, name))["risks"]["copies_old"], json!([]));
    assert_eq!(listed(kept(29, name))["copies"]["kept"][0]["run"], "01mbd1ayd3a1sv1tmjs5xte9mx");
    // a person has made this one
    assert_eq!(listed(kept(31, "raft.old-backup"))["copies"]["kept"], json!([]));
    let denied = json!({ "exit": 2, "stdout": "", "stderr": "ls: Permission denied" });
    assert_eq!(listed(denied)["copies"]["unread"].as_array().unwrap().len(), 1);
}
