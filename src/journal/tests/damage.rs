//! Tests of damaged files: no run begins in one, and its readable rows are saved.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use super::*;
use crate::SavedPart;

const PAGE: usize = 4096;

impl TempJournal {
    fn file(&self, name: &str) -> PathBuf {
        self.temp.path().join("state").join(name)
    }

    fn refused(&self) -> JournalError {
        let state = self.temp.path().join("state");
        Journal::open(&state, Arc::new(TestClock::default()), Redactor::default()).err().expect("refused")
    }

    /// The offset of the root page of `requests`, which holds no event.
    fn requests(&self) -> usize {
        let root = "SELECT rootpage FROM sqlite_schema WHERE name = 'requests'";
        let page: i64 = self.sql().query_row(root, [], |row| row.get(0)).expect("there");
        (usize::try_from(page).expect("a page") - 1) * PAGE
    }

    fn damage(&self, at: usize) {
        let mut file = fs::read(self.file("journal.db")).expect("ours");
        file[at] = 0xff;
        fs::write(self.file("journal.db"), file).expect("ours");
    }

    fn repair(&self) -> BTreeMap<RunId, SavedPart> {
        let repaired =
            Journal::repair(&self.temp.path().join("state")).expect("repairs").expect("something is corrupt");
        assert!(repaired.kept.exists());
        repaired.runs.into_iter().collect()
    }
}

/// Runs that fill some pages, with events that are longer than one.
async fn filled(place: &TempJournal) -> BTreeMap<RunId, Vec<Event>> {
    let journal = place.open();
    let mut all = BTreeMap::new();
    for name in ["01a", "01b", "01c", "01d", "01e", "01f"] {
        let log = begun(&journal, name).await;
        for words in [40, 700, 3_000, 9_000, 100] {
            record(&log, note(&name.repeat(words / 3))).await;
        }
        record(&log, closed()).await;
        all.insert(run(name), journal.events(&run(name)).await.expect("sound"));
    }
    all
}

#[tokio::test]
async fn whichever_page_is_damaged_no_run_begins_and_all_that_is_left_is_saved() {
    let place = TempJournal::new();
    let before = filled(&place).await;
    let whole = fs::read(place.file("journal.db")).expect("ours");
    let pages = whole.len() / PAGE;
    assert!(pages > 20, "{pages}");
    let mut saved_whole = 0;
    let mut saved_partly = 0;
    let mut lost = 0;
    for (page, bytes) in (0..pages).flat_map(|page| [(page, 1), (page, PAGE)]) {
        let mut damaged = whole.clone();
        damaged[page * PAGE..][..bytes].fill(0xff);
        fs::write(place.file("journal.db"), &damaged).expect("ours");
        let error = place.refused();
        assert!(matches!(error, JournalError::Corrupt { .. }), "page {page}, {bytes} bytes: {error}");
        assert!(error.to_string().contains("refloat runs --repair --state "), "{error}");

        let runs = place.repair();
        assert_eq!(runs.len(), before.len());
        let journal = place.open();
        for (run, saved) in runs {
            let history = journal.history(&run).await;
            match saved {
                SavedPart::Whole => {
                    saved_whole += 1;
                    assert_eq!(journal.events(&run).await.expect("whole"), before[&run], "page {page}");
                }
                SavedPart::Open { events } => {
                    saved_partly += 1;
                    let found = journal.events(&run).await.expect("sound");
                    assert_eq!(found, before[&run][..usize::try_from(events).expect("few")], "page {page}");
                }
                SavedPart::Partly { events, damage } => {
                    saved_partly += 1;
                    let history = history.expect("read");
                    assert_eq!(history.events, before[&run][..usize::try_from(events).expect("few")]);
                    assert_eq!(history.damage, Some(damage));
                    assert!(journal.resume(&run, resumed()).await.is_err(), "nobody goes on behind a gap");
                }
                SavedPart::Lost => {
                    lost += 1;
                    assert!(matches!(history, Err(JournalError::NoSuchRun { .. })));
                }
            }
        }
        begun(&journal, "02").await;
        drop(journal);
        let kept = (1..).map(|n| place.file(&format!("journal.damaged-{n}.db"))).take_while(|kept| kept.exists());
        assert_eq!(fs::read(kept.last().expect("kept")).expect("ours"), damaged);
        fs::remove_dir_all(place.file("blobs/02")).expect("ours");
    }
    // a page holds the rows of one or two runs, and the ends of long rows
    assert!(
        saved_whole > 9 * (saved_partly + lost) / 2 && saved_partly > 0 && lost > 0,
        "{saved_whole} {saved_partly} {lost}"
    );
}

#[tokio::test]
async fn a_journal_that_is_gone_while_its_runs_have_left_output_is_no_new_one() {
    let place = TempJournal::new();
    drop(begun(&place.open(), "r1").await);
    fs::write(place.file("journal.db"), "").expect("ours");
    let empty = place.refused().to_string();
    assert!(empty.contains("is empty, and the output of 1 run is still beside it"), "{empty}");
    fs::remove_file(place.file("journal.db")).expect("ours");
    let missing = place.refused().to_string();
    assert!(missing.contains("is missing") && missing.contains("--state FOLDER"), "{missing}");
    assert!(!place.file("journal.db").exists(), "who is refused makes none");
    assert_eq!(place.repair(), BTreeMap::from([(run("r1"), SavedPart::Lost)]));
    begun(&place.open(), "r2").await;
}

#[tokio::test]
async fn what_was_never_written_back_from_the_log_is_saved_too() {
    let place = TempJournal::new();
    let copy = TempJournal::new();
    drop(begun(&place.open(), "r1").await);
    copy.open();
    let journal = place.open();
    let log = begun(&journal, "r2").await;
    record(&log, note(&"only in the log".repeat(1_000))).await;
    record(&log, closed()).await;
    // as in a crash of the machine: the file is never closed
    for name in ["journal.db", "journal.db-wal"] {
        fs::copy(place.file(name), copy.file(name)).expect("ours");
    }
    copy.damage(place.requests());
    assert_eq!(
        copy.repair(),
        BTreeMap::from([(run("r1"), SavedPart::Open { events: 1 }), (run("r2"), SavedPart::Whole)])
    );
    let events = journal.events(&run("r2")).await.expect("sound");
    assert_eq!(copy.open().events(&run("r2")).await.expect("sound"), events);
}

#[tokio::test]
async fn a_run_whose_end_is_missing_is_not_taken_for_one_that_was_cut_off() {
    let place = TempJournal::new();
    let journal = place.open();
    let log = begun(&journal, "r1").await;
    record(&log, step("stop")).await;
    record(&log, note("last")).await;
    log.transcribe(|after, _| serde_json::json!({ "after": after }));
    drop((log, journal));
    place.sql().execute("DELETE FROM events WHERE seq > 1", []).expect("shortened");
    place.damage(place.requests());
    let damage = HistoryDamage::Gap { expected: 2, found: 3 };
    assert_eq!(place.repair(), BTreeMap::from([(run("r1"), SavedPart::Partly { events: 1, damage })]));
}

#[tokio::test]
async fn a_whole_journal_is_left_as_it_is_and_one_in_use_too() {
    let place = TempJournal::new();
    let journal = place.open();
    let log = begun(&journal, "r1").await;
    let state = place.temp.path().join("state");
    assert!(matches!(Journal::repair(&state), Err(JournalError::Alive { .. })));
    drop((log, journal));
    let before = fs::read(place.file("journal.db")).expect("ours");
    assert!(Journal::repair(&state).expect("looks").is_none());
    assert_eq!(fs::read(place.file("journal.db")).expect("ours"), before);
    assert!(matches!(Journal::repair(&place.temp.path().join("none")), Err(JournalError::NoJournal { .. })));
}

#[tokio::test]
async fn what_is_left_of_a_damaged_journal_can_be_read_before_it_is_repaired() {
    let place = TempJournal::new();
    let before = filled(&place).await;
    let mut file = fs::read(place.file("journal.db")).expect("ours");
    // the root of the events is the second page
    file[PAGE..2 * PAGE].fill(0);
    fs::write(place.file("journal.db"), file).expect("ours");
    let journal = Journal::read(&place.temp.path().join("state")).expect("opens");
    let found = journal.list(&ListFilter::default()).await.expect("listed");
    assert!(found.len() + 2 >= before.len(), "{}", found.len());
    assert!(journal.latest().await.is_ok() && journal.openings(|opened| Some(opened.run.clone())).await.is_ok());
    let whole = journal.events(&found[0].run).await;
    assert_eq!(whole.expect("whole"), before[&found[0].run]);
}

/// The clock of the journal stands still at its beginning; ids are those of a clock that was ahead.
#[tokio::test]
async fn the_run_that_began_last_is_the_newest_also_when_the_clock_was_set_back() {
    let place = TempJournal::new();
    let journal = place.open();
    begun(&journal, "7aaaaaaaaa0000000000000000").await;
    let next = journal.new_run().await.expect("an id");
    begun(&journal, next.as_str()).await;
    assert_eq!(journal.latest().await.expect("there"), next);
    assert_eq!(journal.list(&ListFilter::default()).await.expect("there")[0].run, next);
}
