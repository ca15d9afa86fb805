//! Kept copies beside the data in use: a cluster that has started empty, and what a deletion may lose.

use serde_json::{Value as Json, json};

use super::recording::Recording;

const RUN: &str = "01mbd1ayd3a1sv1tmjs5xte9mx";
const LATER: &str = "01mbd4ayd2a8001aqw9hbh0f7c";
/// The time at which the copies were set aside.
const MADE: i64 = 1000;

fn printed(text: &str) -> Json {
    json!({ "exit": 0, "stdout": text, "stderr": "" })
}

/// A log of either kind, with the start of each term. All its commands of the last term have this `mark`.
fn log(terms: &[[u64; 2]], index: u64, mark: u32) -> Json {
    let [term, first] = terms[terms.len() - 1];
    json!({
        "state": "read", "term": term, "index": index, "snapshot": terms[0][1] - 1, "cluster": "c",
        "terms": terms.iter().map(|[term, index]| json!({ "term": term, "index": index })).collect::<Vec<_>>(),
        "checksums": [{ "term": term, "index": first, "crc": (first..=index).map(|_| mark).collect::<Vec<_>>() }],
        "marks": { format!("{term}@{first}"): mark.to_string() },
    })
}

fn young(index: u64, mark: u32) -> Json {
    log(&[[1, 1], [2, 2]], index, mark)
}

/// A healthy cluster with copies.
#[derive(Clone)]
struct Scene {
    system: &'static str,
    /// The hosts with the copy, its kind, and its log.
    holders: &'static [usize],
    kind: &'static str,
    copy: Json,
    live: Json,
    snapshots: usize,
    /// Further lines of each host's listing.
    more: String,
}

impl Scene {
    fn started_empty(system: &'static str) -> Self {
        let kinds = [("consul", "useless"), ("nomad", "replaced"), ("vault", "old"), ("etcd", "before")];
        let kind = kinds.iter().find(|kind| kind.0 == system).unwrap().1;
        Self {
            system,
            holders: &[0, 1, 2],
            kind,
            copy: young(7, 1),
            live: young(30, 2),
            snapshots: 0,
            more: String::new(),
        }
    }

    fn rejoined(system: &'static str) -> Self {
        let kind = if system == "etcd" { "fenced" } else { "failed" };
        Self { holders: &[1], kind, live: young(30, 1), ..Self::started_empty(system) }
    }

    fn recording(&self) -> Recording {
        let mut recording = Recording::of(self.system, "healthy");
        for (n, host) in recording.hosts().iter().enumerate() {
            let path = format!("/d/log.{}-{RUN}", self.kind);
            let form = if self.system == "etcd" { "etcd" } else { "log" };
            let (copy, since) = if self.holders.contains(&n) {
                (format!("copy {MADE} 8 {path}\n{form} {path}\n"), MADE)
            } else {
                (String::new(), MADE - 1)
            };
            let listing = format!("{copy}{}store 16 0 {since} 5000\nsnapshots {}", self.more, self.snapshots);
            recording = if self.system == "etcd" {
                let usual = recording.answer(host, "etcd_log");
                let keys = ["term", "index", "terms", "marks", "snapshot"];
                let with = |log: &Json| {
                    let mut all = usual.clone();
                    for key in keys {
                        all[key] = log[key].clone();
                    }
                    all["mark"].take();
                    all
                };
                recording.change(host, "etcd_log", |answer| *answer = with(&self.live)).like(
                    host,
                    &path,
                    &with(&self.copy),
                )
            } else {
                recording.like(host, "checksums", &self.live).like(host, &path, &self.copy)
            };
            recording = recording.like(host, "copies.sh", &printed(&listing));
        }
        recording
    }

    fn state(&self) -> Json {
        self.recording().survey()["state"].take()
    }

    /// The first copy as a deletion sees it, beside a note of a forced quorum that has kept this entry.
    fn listed(&self, kept: Option<[u64; 2]>) -> Json {
        let mut recording = self.recording();
        if let Some([term, index]) = kept {
            let entry = json!({ "term": term, "index": index });
            let note = json!({ "run": RUN, "kept": "kept", "entry": entry, "checksums": [], "lost": [] });
            recording = recording.like("consul-1", "given-up.json", &json!({ "value": note.to_string() }));
        }
        recording.context.copies = true;
        recording.survey()["copies"]["kept"][0].take()
    }
}

const RAFT: [&str; 4] = ["consul", "etcd", "nomad", "vault"];

#[test]
fn empty_start_is_not_healthy() {
    for system in RAFT {
        let scene = Scene::started_empty(system);
        let found = scene.recording().survey();
        let message = found["messages"]["rolled_back"].as_str().unwrap();
        assert_eq!(found["state"], "degraded", "{system}");
        assert!(message.contains(&format!("{system}-1:/d/log.{}-{RUN}, up to index 7", scene.kind)), "{message}");
        assert!(message.contains(&format!("_host={system}-1")) && !message.contains("has lost writes"), "{message}");
    }
}

#[test]
fn snapshot_of_a_failed_restore_replaces_nothing() {
    for path in [format!("/d/restore-{LATER}.snap"), format!("/d/snapshot-{LATER}.db")] {
        let scene = Scene { more: format!("copy 2000 8 {path}\n"), ..Scene::rejoined("consul") };
        assert_eq!(scene.listed(None)["run"], LATER);
        let mut recording = Scene { copy: json!({ "state": "unknown" }), ..scene }.recording();
        recording.context.copies = true;
        let said = recording.survey()["copies"]["kept"].to_string();
        assert!(said.contains("was to load") && !said.contains("has replaced"), "{said}");
    }
}

#[test]
fn link_is_listed_with_its_target() {
    let scene = Scene { more: "link /mnt/raft\n".into(), ..Scene::rejoined("consul") };
    assert!(scene.listed(None)["summary"].as_str().unwrap().contains("link to /mnt/raft, which a deletion leaves"));
}

#[test]
fn snapshot_of_an_empty_start_hides_nothing() {
    assert_eq!(Scene { snapshots: 1, ..Scene::started_empty("consul") }.state(), "degraded");
}

#[test]
fn finished_restore_is_healthy() {
    for system in RAFT {
        let restored = Scene { live: log(&[[1, 4], [2, 5]], 30, 2), snapshots: 1, ..Scene::started_empty(system) };
        assert_eq!(restored.state(), "healthy", "{system}");
    }
}

#[test]
fn finished_rejoin_is_healthy() {
    for system in RAFT {
        assert_eq!(Scene { copy: young(7, 9), ..Scene::rejoined(system) }.state(), "healthy", "{system}");
    }
}

#[test]
fn data_that_was_copied_back_is_healthy() {
    for system in RAFT {
        assert_eq!(Scene { live: young(30, 1), ..Scene::started_empty(system) }.state(), "healthy", "{system}");
    }
}

#[test]
fn unread_log_is_not_checked() {
    let unread = Scene { live: json!({}), snapshots: 1, ..Scene::started_empty("consul") };
    assert!(unread.recording().survey()["summary"].as_str().unwrap().contains("the data that a run has set aside"));
    assert_eq!(Scene { snapshots: 0, ..unread }.state(), "degraded");
}

#[test]
fn primary_made_after_a_copy_is_not_healthy() {
    let healthy = Recording::of("postgres", "healthy");
    let primary = &healthy.survey()["primary"];
    let made = primary["system"].as_str().unwrap().parse::<u64>().unwrap() >> 32;
    let found = |at: u64, version: &Json| {
        let listing = format!("copy {at} - /main.before-{RUN}\npostgres {version}");
        healthy.clone().like("postgres-2", "copies.sh", &printed(&listing)).survey()["survey"].take()
    };
    let empty = found(made - 60, &primary["version"]);
    assert_eq!(empty["state"], "degraded");
    assert!(empty["causes"]["rolled_back"].as_str().unwrap().contains(&format!("postgres-2:/main.before-{RUN}")));
    assert_eq!(found(made + 60, &primary["version"])["state"], "healthy", "a rejoin");
    assert_eq!(found(made - 60, &json!(9))["state"], "healthy", "an upgrade");
}

#[test]
fn copy_is_harmless_only_with_proof() {
    let moved_on = log(&[[2, 900]], 950, 1);
    for system in RAFT {
        let may_have = |scene: Scene| scene.listed(None)["may_have_writes"] == true;
        let usual = || Scene::rejoined(system);
        assert!(!may_have(usual()), "{system}: a part of the log");
        assert!(!may_have(Scene { live: moved_on.clone(), ..usual() }), "{system}: the same term, long ago");
        assert!(may_have(Scene { live: log(&[[3, 900]], 950, 1), ..usual() }), "{system}: an earlier term");
        assert!(may_have(Scene { copy: young(31, 1), ..usual() }), "{system}: longer");
        assert!(may_have(Scene { copy: young(7, 9), ..usual() }), "{system}: other commands");
        assert!(may_have(Scene { copy: json!({ "terms": [], "marks": {} }), ..usual() }), "{system}: unread");
        assert!(may_have(Scene { live: moved_on.clone(), holders: &[0, 1, 2], ..usual() }), "{system}: no witness");
        let restored = format!("copy {MADE} 8 /d.before-{LATER}.snap\n");
        assert!(may_have(Scene { more: restored, ..usual() }), "{system}: a restore since");
    }
}

#[test]
fn fenced_copy_is_compared_with_the_kept_one() {
    let live = log(&[[2, 11], [3, 12]], 30, 5);
    let seen = |copy: Json| {
        let scene =
            Scene { kind: "fenced", copy, live: live.clone(), ..Scene::rejoined("consul") }.listed(Some([2, 11]));
        ["may_have_writes", "followed"].map(|key| scene[key] == true)
    };
    assert_eq!(seen(young(11, 1)), [false, false], "no newer");
    assert_eq!(seen(young(12, 1)), [true, false], "one write more");
    assert_eq!(seen(log(&[[2, 2], [3, 12]], 20, 6)), [true, false], "its side has elected a leader in the same term");
    assert_eq!(seen(log(&[[2, 11], [3, 12]], 20, 5)), [false, true], "overwritten");
}

#[test]
fn note_of_a_forced_quorum_does_not_outlast_a_wipe() {
    let may_have = |holders, live: Json| {
        let scene = Scene { kind: "before", holders, copy: young(11, 1), live, ..Scene::rejoined("consul") };
        scene.listed(Some([2, 11]))["may_have_writes"] == true
    };
    let moved_on = || log(&[[3, 900]], 950, 5);
    assert!(!may_have(&[1], moved_on()), "a member has its data of before");
    assert!(may_have(&[0, 1, 2], moved_on()), "all data is newer than the copy");
    assert!(may_have(&[1], young(5, 2)), "the log begins anew");
}

#[test]
fn followed_copy_is_marked_after_the_log_has_moved_on() {
    let seen = |snapshot: u64| {
        let mut copy = log(&[[2, 11], [3, 12]], 20, 5);
        (copy["applied"], copy["since"], copy["servers"]) = (snapshot.into(), 15.into(), json!([{ "id": "kept" }]));
        let scene = Scene { kind: "fenced", copy, live: log(&[[3, 900]], 950, 1), ..Scene::rejoined("consul") };
        let scene = scene.listed(Some([2, 11]));
        ["may_have_writes", "followed"].map(|key| scene[key] == true)
    };
    assert_eq!([seen(11), seen(0)], [[false, true], [true, false]]);
}
