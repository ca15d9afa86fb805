//! One suite for both stores. Each case gets an empty journal, opened twice as two processes would.

use std::time::Duration;

use futures_util::future::join_all;
use refloat::base::clock::Timestamp;
use refloat::event::{BlobRef, EventKind, OutputStream, RunHeader, RunMode, Verdict};
use refloat::journal::{
    Journal, JournalError, JournalLocation, ListFilter, LockName, RunRequestAnswer, RunRequestKind, RunRequestResult,
    RunStatus,
};
use serde_json::json;

use super::events::{at, begin, closed, id, note, open, opened, resumed, text, unit};
use super::upkeep::{packs, prunes};
use crate::support::postgres::Postgres;

type Outcome = Result<(), JournalError>;

async fn suite(empty: impl Fn(&str) -> JournalLocation) {
    macro_rules! cases {
        ($($case:ident),*) => {$(
            let location = empty(stringify!($case));
            Box::pin($case(&open(&location), &open(&location))).await.expect(stringify!($case));
        )*};
    }
    cases!(events, owners, files, bundles, lists, last_answers, documents, requests, locks, packs, prunes);
}

#[tokio::test]
async fn sqlite() {
    let folder = tempfile::tempdir().expect("a folder");
    suite(|case| JournalLocation::local(&folder.path().join(case))).await;
}

#[tokio::test]
async fn postgresql() {
    let Some(server) = Postgres::start() else { return };
    suite(|_| {
        server.sql("DROP SCHEMA IF EXISTS refloat CASCADE");
        at(&server.url())
    })
    .await;
}

async fn events(one: &Journal, other: &Journal) -> Outcome {
    assert!(matches!(other.latest().await, Err(JournalError::NoRuns { .. })));
    let run = id("r1");
    let log = begin(one, "r1").await;
    let mut follower = other.follow(&run, 3);
    let written = join_all((0..200).map(|n| log.record(note(&format!("{n} '\\ \0 ü 🚢"))))).await;
    assert_eq!(other.verify(&run, None).await?, log.head());
    for events in written {
        assert_eq!(follower.next().await?, events?.pop());
    }
    let last = log.record(note("last")).await?.pop();
    drop(log);
    assert_eq!((follower.next().await?, follower.next().await?), (last, None));
    assert!(matches!(other.begin(opened("r1"), b"other").await, Err(JournalError::Exists { .. })));
    begin(one, "r20").await;
    assert_eq!((other.find("r2").await?, other.find("@2").await?), (id("r20"), run.clone()));
    assert!(matches!(other.find("r").await, Err(JournalError::Ambiguous { .. })));
    assert!(matches!(other.find("%\0").await, Err(JournalError::NoSuchRun { .. })));
    assert_eq!(other.openings(|opened| Some(opened.run.clone())).await?, [id("r20"), run]);
    Ok(())
}

async fn owners(one: &Journal, other: &Journal) -> Outcome {
    let run = id("r1");
    let log = begin(one, "r1").await;
    let key = *log.start(unit("r1")).await?[0].key();
    for journal in [one, other] {
        assert!(matches!(journal.resume(&run, resumed()).await, Err(JournalError::Alive { .. })));
        assert!(journal.owner(&run).starts_with(&format!("process {}", std::process::id())));
    }
    let _unrelated = begin(one, "r2").await;
    drop(log);
    assert_eq!(other.summary(&run).await?.status, RunStatus::CutOff);
    let (first, second) = tokio::join!(one.resume(&run, resumed()), other.resume(&run, resumed()));
    assert_ne!(first.is_ok(), second.is_ok());
    assert!(first.or(second)?.reclaim(&key).is_ok());
    assert_eq!(other.resumed().await?.len(), 1);
    Ok(())
}

async fn files(one: &Journal, other: &Journal) -> Outcome {
    let run = id("r1");
    let log = begin(one, "r1").await;
    let large: Vec<u8> = (0..=250).cycle().take(1_200_000).collect();
    let mut kept = vec![(log.state().header().stored.clone(), b"plan".to_vec())];
    let replaced = log.artifact("dump".into(), b"first".to_vec()).await?;
    kept.push((log.artifact("dump".into(), large.clone()).await?, large));
    for bytes in [b"one\0\xff".to_vec(), Vec::new(), b"two".to_vec()] {
        kept.push((log.blob(bytes.clone()).await?.0, bytes));
    }
    log.transcribe(|_, _| json!(1));
    drop(log);
    let log = other.resume(&run, resumed()).await?;
    kept.push((log.blob(b"three".to_vec()).await?.0, b"three".to_vec()));
    log.transcribe(|_, _| json!(2));
    log.record(note("all before this is stored")).await?;
    for (blob, bytes) in kept {
        assert!(one.blob(&run, &blob).await?.is_some_and(|read| read == bytes), "{blob:?}");
    }
    assert_eq!(one.blob(&run, &replaced).await?, None);
    assert_eq!(one.blob(&run, &BlobRef { len: u64::MAX, ..replaced }).await?, None);
    assert_eq!(one.transcript(&run).await?, Some(vec![json!(1), json!(2)]));
    Ok(())
}

async fn bundles(one: &Journal, other: &Journal) -> Outcome {
    let folder = tempfile::tempdir().expect("a folder");
    let laptop = open(&JournalLocation::local(&folder.path().join("state")));
    let run = id("r1");
    let log = begin(one, "r1").await;
    let key = *log.start(unit("r1")).await?[0].key();
    let output = |(blob, omitted): (BlobRef, u64)| {
        vec![EventKind::UnitOutput { key, stream: OutputStream::Stdout, blob, omitted, tail: text("") }]
    };
    log.record(output(log.blob(b"here".to_vec()).await?)).await?;
    drop(log);
    one.give_away(&run, "the laptop").await?;
    assert!(matches!(other.resume(&run, resumed()).await, Err(JournalError::Away { .. })));
    laptop.import(other.export(&run).await?).await?;
    let log = laptop.resume(&run, resumed()).await?;
    for bytes in ["there", "and more"] {
        log.record(output(log.blob(bytes.into()).await?)).await?;
    }
    drop(log);
    one.import(laptop.export(&run).await?).await?;
    assert_eq!(other.export(&run).await?, laptop.export(&run).await?);
    other.note(&run, "ada", "one way").await?;
    laptop.note(&run, "bob", "another").await?;
    assert!(matches!(one.import(laptop.export(&run).await?).await, Err(JournalError::Diverged { .. })));
    Ok(())
}

async fn listed(journal: &Journal, filter: &ListFilter) -> String {
    journal.list(filter).await.expect("listed").iter().map(|row| row.run.as_str()).collect()
}

async fn lists(one: &Journal, other: &Journal) -> Outcome {
    let of_bob = RunHeader {
        runbook: "db/vacuum".into(),
        operator: "bob".into(),
        reason: Some(text("100% FÜLL")),
        ..opened("b")
    };
    let check = RunHeader { mode: RunMode::Check, ..opened("c") };
    for (first, verdict) in [(opened("a"), Verdict::Recovered), (of_bob, Verdict::Failed), (check, Verdict::Ready)] {
        one.begin(first, b"").await?.record(closed(verdict)).await?;
    }
    begin(one, "d").await;
    let _running = begin(one, "e").await;
    let all = ListFilter::default;
    let state = |state: &str| ListFilter { states: vec![state.to_owned()], ..all() };
    for (filter, expected) in [
        (all(), "edcba"),
        (ListFilter { before: Some(id("e")), limit: Some(2), ..all() }, "dc"),
        (ListFilter { run: Some(id("b")), ..all() }, "b"),
        (ListFilter { runbook: Some("web/restart".into()), mode: Some(RunMode::Run), ..all() }, "eda"),
        (ListFilter { areas: Some(vec!["db".into()]), limit: Some(1), ..all() }, "b"),
        (ListFilter { areas: Some(Vec::new()), ..all() }, ""),
        (ListFilter { who: Some("bob".into()), drill: Some(false), limit: Some(1), ..all() }, "b"),
        (ListFilter { text: Some("% füLL".into()), limit: Some(1), ..all() }, "b"),
        (ListFilter { text: Some("'\0".into()), ..all() }, ""),
        (ListFilter { since: Some(Timestamp(1)), until: Some(Timestamp(i64::MAX)), ..all() }, "edcba"),
        (state("running"), "e"),
        (state("interrupted"), "d"),
        (state("failed"), "b"),
    ] {
        assert_eq!(listed(other, &filter).await, expected, "{filter:?}");
    }
    let read = one.summary(&id("b")).await?.state;
    one.resume_from(&read, resumed()).await?;
    assert!(matches!(one.resume_from(&read, resumed()).await, Err(JournalError::ResumedMeanwhile { .. })));
    assert_eq!(listed(other, &state("interrupted")).await, "db");
    Ok(())
}

async fn last_answers(one: &Journal, other: &Journal) -> Outcome {
    for run in ["a", "b", "c", "d", "e", "f", "g", "h"] {
        let runbook = if run == "f" { "db/vacuum" } else { "web/restart" }.to_owned();
        let log = one.begin(RunHeader { mode: RunMode::Check, runbook, ..opened(run) }, b"").await?;
        log.record(closed(if matches!(run, "b" | "c") { Verdict::Failed } else { Verdict::Ready })).await?;
    }
    assert_eq!(listed(other, &ListFilter { last_answers: true, ..ListFilter::default() }).await, "hfdc");
    Ok(())
}

async fn documents(one: &Journal, other: &Journal) -> Outcome {
    let old = json!({ "z": "\0", "a": 1.0 });
    let new = json!(2);
    for (key, value) in [("b", &new), ("b", &old), ("Z", &new), ("a", &new)] {
        one.put("kind", key, value).await?;
    }
    one.remove("kind", "a").await?;
    assert_eq!(other.documents("kind").await?, [("Z".to_owned(), new.clone()), ("b".to_owned(), old.clone())]);
    assert!(!other.swap("kind", "b", None, None).await? && other.swap("other", "b", None, None).await?);
    for (before, after) in [(None, Some(&old)), (Some(&old), Some(&new)), (Some(&new), None)] {
        let swaps = join_all([one, other, one, other].map(|journal| journal.swap("other", "b", before, after))).await;
        assert_eq!(swaps.into_iter().filter(|swapped| *swapped.as_ref().expect("answered")).count(), 1);
        assert_eq!(one.get("other", "b").await?.as_ref(), after);
    }
    Ok(())
}

async fn requests(one: &Journal, other: &Journal) -> Outcome {
    let run = id("r1");
    let log = begin(one, "r1").await;
    let want = RunRequestKind::Cancel { now: true };
    let long = Duration::from_mins(1);
    assert_eq!(other.ask(&run, "withdrawn", &want, Duration::ZERO).await?, RunRequestResult::Silent);
    let mut requests = log.requests()?;
    let (reply, ()) = tokio::join!(other.ask(&run, "bob", &want, long), async {
        let request = requests.next().await.expect("heard");
        assert_eq!(request.want, want);
        requests.answer(&request, &RunRequestAnswer::Accepted(request.by.clone())).await.expect("answered");
    });
    assert_eq!(reply?, RunRequestResult::Answered(RunRequestAnswer::Accepted("bob".into())));
    let (reply, ()) = tokio::join!(other.ask(&run, "eve", &want, long), async {
        assert_eq!(requests.next().await.expect("heard").by, "eve");
        drop(log);
    });
    assert_eq!(reply?, RunRequestResult::Gone);
    Ok(())
}

async fn locks(one: &Journal, other: &Journal) -> Outcome {
    let _unrelated = one.try_lock(LockName::Runbook("web"), "r0").await?.expect("free");
    for name in [LockName::Runbook("../any name"), LockName::Notify("abc")] {
        let lock = one.try_lock(name, "r1").await?.expect("free");
        assert!(one.try_lock(name, "r1").await?.is_none() && other.try_lock(name, "r2").await?.is_none());
        assert_eq!(other.holder(name).await?.as_deref(), Some("r1"));
        drop(lock);
        assert!(other.try_lock(name, "r2").await?.is_some());
    }
    Ok(())
}
