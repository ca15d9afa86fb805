//! The cases of the suite for both stores that pack and prune.

use refloat::base::clock::Timestamp;
use refloat::base::digest::Digest;
use refloat::event::{EventKind, OutputStream, RunHeader, RunMode, Verdict};
use refloat::journal::prune::{KeepReason, OldRun};
use refloat::journal::{DrillResult, Journal, JournalError, ListFilter, RunLog};
use serde_json::json;

use super::events::{begin, closed, id, note, opened, resumed, text, unit};

type Outcome = Result<(), JournalError>;

/// 16 kB that compress to no less than half.
fn plan() -> Vec<u8> {
    (0..250).flat_map(|n| Digest::of(n.to_string()).to_string().into_bytes()).collect()
}

async fn end(log: RunLog, verdict: Verdict) -> Outcome {
    log.record(closed(verdict)).await?;
    log.pack().await;
    Ok(())
}

async fn check(journal: &Journal, run: &str, verdict: Verdict) -> Outcome {
    let log = journal.begin(RunHeader { mode: RunMode::Check, ..opened(run) }, &plan()).await?;
    log.transcribe(|_, _| json!(run));
    end(log, verdict).await
}

/// A run that has started a change on the host `a`.
async fn changing(journal: &Journal, run: &str) -> Result<RunLog, JournalError> {
    let log = begin(journal, run).await;
    let key = *log.start(unit(run)).await?[0].key();
    let (blob, omitted) = log.blob(b"output".to_vec()).await?;
    log.record(vec![EventKind::UnitOutput { key, stream: OutputStream::Stdout, blob, omitted, tail: text("") }])
        .await?;
    log.end(key, refloat::event::Outcome::Changed, refloat::base::secret::RedactedJson::default(), 1).await?;
    Ok(log)
}

pub async fn packs(one: &Journal, other: &Journal) -> Outcome {
    check(one, "c1", Verdict::Ready).await?;
    let run = id("c2");
    let log = one.begin(RunHeader { mode: RunMode::Check, ..opened("c2") }, &plan()).await?;
    log.transcribe(|_, _| json!("ü"));
    log.record([note("a\nb \0"), closed(Verdict::Ready)].concat()).await?;
    let events = other.events(&run).await?;
    let state = log.state();
    let head = log.head();
    let mut follower = other.follow(&run, 3);
    log.pack().await;
    drop(log);
    assert_eq!(other.packed_like(state.header(), 9).await?, [id("c2"), id("c1")]);
    assert_eq!(other.openings(|_| Some(())).await?.len(), 0, "no event is loose");
    assert_eq!((other.events(&run).await?, other.verify(&run, Some(head.digest)).await?), (events.clone(), head));
    assert_eq!((follower.next().await?.as_ref(), follower.next().await?), (events.last(), None));
    assert_eq!((other.find("@1").await?, other.find("c1").await?), (id("c2"), id("c1")));

    other.note(&run, "ada", "seen").await?;
    assert_eq!(one.verify(&run, Some(head.digest)).await?.seq, head.seq + 1);
    assert_eq!(one.list(&ListFilter { mode: Some(RunMode::Check), ..ListFilter::default() }).await?.len(), 2);
    assert_eq!(one.blob(&run, &state.header().stored).await?, Some(plan()));
    assert_eq!(one.transcript(&run).await?, Some(vec![json!("ü")]));

    // an undo goes on with the transcript
    let run = id("r1");
    let log = changing(one, "r1").await?;
    log.transcribe(|_, _| json!(1));
    end(log, Verdict::Recovered).await?;
    assert_eq!(other.packed_like(other.summary(&run).await?.state.header(), 9).await?, [id("r1")]);
    let log = other.resume(&run, refloat::event::RunTakeover { verb: "undo".into(), ..resumed() }).await?;
    log.transcribe(|_, _| json!(2));
    end(log, Verdict::Recovered).await?;
    assert_eq!(one.transcript(&run).await?, Some(vec![json!(1), json!(2)]));
    one.verify(&run, None).await.map(drop)
}

fn names<'a>(runs: impl IntoIterator<Item = &'a OldRun>) -> String {
    runs.into_iter().map(|old| old.run.as_str()).collect::<Vec<_>>().join(" ")
}

pub async fn prunes(one: &Journal, other: &Journal) -> Outcome {
    end(begin(one, "a0").await, Verdict::Failed).await?;
    end(changing(one, "a1").await?, Verdict::Recovered).await?;
    drop(changing(one, "a2").await?);
    for run in ["a3", "a4"] {
        end(changing(one, run).await?, Verdict::Recovered).await?;
    }
    for (run, verdict) in
        [("b0", Verdict::Failed), ("b1", Verdict::NeedsAttention), ("b2", Verdict::Cancelled), ("b3", Verdict::Refused)]
    {
        end(begin(one, run).await, verdict).await?;
    }
    let _running = begin(one, "b4").await;
    for run in ["c1", "c2", "c3", "c4"] {
        check(one, run, Verdict::Ready).await?;
    }
    for run in ["d1", "d2"] {
        end(one.begin(RunHeader { drill: true, ..opened(run) }, b"plan").await?, Verdict::NeedsAttention).await?;
        one.add_drill(&DrillResult { at: run.to_owned(), run: Some(run.to_owned()), ..DrillResult::default() }).await?;
    }
    let until = |at| [ListFilter { until: Some(Timestamp(at)), ..ListFilter::default() }];
    assert!(other.plan_prune(&until(1), &[]).await?.delete.is_empty());
    let pruning = other.plan_prune(&until(i64::MAX), &[id("b3")]).await?;
    let kept = |why| names(pruning.keep.iter().filter(|(_, kept)| *kept == why).map(|(old, _)| old));
    assert_eq!(
        [KeepReason::Open, KeepReason::Readiness, KeepReason::Supersedes].map(kept),
        ["b4 b3 b1 b0 a2", "d2 c4 c1", "a4"]
    );
    assert_eq!(names(&pruning.delete), "d1 c3 c2 b2 a3 a1 a0");

    // taken up since the plan
    drop(one.resume(&id("b2"), resumed()).await?);
    assert_eq!(names(&other.prune(&pruning.delete, |_| {}).await?), "d1 c3 c2 a3 a1 a0");
    let left = one.ids(99).await?;
    assert_eq!(left, ["d2", "c4", "c1", "b4", "b3", "b2", "b1", "b0", "a4", "a2"].map(id));
    assert_eq!((one.list(&ListFilter::default()).await?.len(), one.drills().await?.len()), (left.len(), 1));
    assert_eq!(one.transcript(&id("c2")).await?, None);
    for run in left {
        one.verify(&run, None).await?;
    }
    Ok(())
}
