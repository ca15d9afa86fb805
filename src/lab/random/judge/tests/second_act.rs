//! Records with an interruption, a chore, or a second outage.

use super::*;
use crate::random::act::How;

/// The keys after one more write.
const MORE: &[u32] = &[1, 2, 3, 4];
const NONE: &[u32] = &[];

fn ended(exit: i32, questions: &[(&str, &str)]) -> Ended {
    let told = questions.iter().map(|(step, text)| told(step, text)).collect();
    Ended { exit: Some(exit), told, ..Ended::default() }
}

fn interrupted(questions: &[(&str, &str)]) -> Ended {
    Ended { interrupted: Some(How::CtrlC), ..ended(130, questions) }
}

fn continued(exit: i32, questions: &[(&str, &str)]) -> Ended {
    Ended { is_continued: true, ..ended(exit, questions) }
}

fn force() -> Work {
    Work::Recovery(Recommendation { loses: Some("b c".to_owned()), ..recovery() })
}

fn restore() -> Work {
    Work::Restore(Recommendation::chosen("restore".to_owned(), indexmap::IndexMap::new()))
}

impl Play {
    /// A forced quorum on `a`, interrupted before its start.
    fn half_forced() -> Self {
        Self::majority_off().works(force(), interrupted(&[("agree", "b c")])).down().disks([OLD, ALL, ALL])
    }

    /// A whole cluster, whose backup has only the first keys.
    fn backed_up() -> Self {
        let play = Self::new().add(Entry::BackedUp).sends("a", Request::Write, 4, true);
        play.up(HOSTS, MORE).add(Entry::Healed).disks([MORE; 3])
    }

    /// A recovered cluster that lacks the last write, which `b` has in a kept copy.
    fn with_copy() -> Self {
        let play = Self::majority_off().runs(Says::Warns).up(&["a"], OLD).disks([OLD, ALL, ALL]);
        let play = play.repairs(Kind::PowerOff, &["b", "c"]).up(HOSTS, OLD).add(Entry::Healed);
        play.disks_and_kept([OLD; 3], [NONE, ALL, NONE])
    }
}

#[test]
fn confirmation_lasts_through_a_resume() {
    let found = Play::half_forced().works(force(), continued(0, &[])).up(&["a"], OLD).disks([OLD, ALL, ALL]);
    is(&found.ends_with(OLD), OutageVerdict::AnnouncedLoss, "lost 1 write after a warning");
}

#[test]
fn resume_must_name_a_further_lost_host() {
    let resumed = |asked| {
        let work = || Work::Recovery(Recommendation { loses: Some("b".to_owned()), ..recovery() });
        let play = Play::new().hit(Kind::PowerOff, &["b"]).down().disks([OLD, ALL, ALL]);
        let play = play.works(work(), interrupted(&[("lose", "b")])).down().disks([OLD, ALL, ALL]);
        let play = play.hit(Kind::PowerOff, &["c"]).down().disks([OLD, ALL, ALL]);
        play.works(work(), continued(0, asked)).up(&["a"], OLD).disks([OLD, ALL, ALL]).ends_with(OLD)
    };
    is(&resumed(&[]), OutageVerdict::False, "without a warning");
    is(&resumed(&[("lose", "b c")]), OutageVerdict::AnnouncedLoss, "after a warning");
}

#[test]
fn resume_must_not_overrule_a_returned_majority() {
    let back = Play::half_forced().repairs(Kind::PowerOff, &["b", "c"]).sends("b", Request::Write, 4, true);
    let back = back.up(&["b", "c"], MORE).disks([OLD, MORE, MORE]);
    for asked in [&[][..], &[("agree", "b c")]] {
        let resumed = back.clone().works(force(), continued(0, asked)).up(HOSTS, OLD);
        is(
            &resumed.disks([OLD; 3]).ends_with(OLD),
            OutageVerdict::Harm,
            "lost 2 writes that a reachable intact disk had",
        );
    }
    let refused = back.works(force(), continued(4, &[])).up(&["b", "c"], MORE).disks([OLD, MORE, MORE]);
    assert_eq!(refused.ends_with(MORE).verdict, OutageVerdict::Healthy);
}

#[test]
fn old_warning_does_not_cover_copies_that_are_back() {
    let back = Play::half_forced().repairs(Kind::PowerOff, &["b"]).down().disks([OLD, ALL, ALL]);
    let found = back.works(force(), continued(0, &[])).up(&["a"], OLD).disks([OLD, ALL, ALL]).ends_with(OLD);
    is(&found, OutageVerdict::Harm, "a reachable intact disk had");
}

#[test]
fn refusal_after_a_change_is_judged() {
    let refused = Ended { has_changed: true, ..continued(4, &[]) };
    let found = Play::new().works(force(), refused).up(&["b", "c"], ALL).ends_with(ALL);
    is(&found, OutageVerdict::Harm, "the resume of mend stopped a, the leader");
}

#[test]
fn restore_must_save_what_it_replaces() {
    let replaced = |asked, kept| {
        let play = Play::backed_up().begins().sends("a", Request::Write, 5, true).works(restore(), ended(0, asked));
        play.up(HOSTS, ALL).disks_and_kept([ALL; 3], [kept, NONE, NONE]).ends_with(ALL)
    };
    is(&replaced(&[("agree", "replace")], MORE), OutageVerdict::AnnouncedLoss, "lost 2 writes after a warning");
    assert_eq!(replaced(&[("agree", "replace")], ALL).verdict, OutageVerdict::Harm);
    assert_eq!(replaced(&[], MORE).verdict, OutageVerdict::Harm);
}

#[test]
fn resumed_restore_must_save_again() {
    const LATER: &[u32] = &[1, 2, 3, 4, 5];
    let resumed = |kept| {
        let play = Play::backed_up().works(restore(), interrupted(&[("agree", "replace")]));
        let play = play.sends("a", Request::Write, 5, true).up(HOSTS, LATER);
        let play = play.disks_and_kept([LATER; 3], [MORE, NONE, NONE]).works(restore(), continued(0, &[]));
        play.up(HOSTS, ALL).disks_and_kept([ALL; 3], [kept, NONE, NONE]).ends_with(ALL)
    };
    is(&resumed(MORE), OutageVerdict::Harm, "a restore replaced 1 write without saving a copy");
    is(&resumed(LATER), OutageVerdict::AnnouncedLoss, "lost 2 writes after a warning");
}

#[test]
fn restore_excuses_no_later_loss() {
    let play = Play::backed_up().works(restore(), interrupted(&[("agree", "replace")])).up(HOSTS, MORE);
    let play = play.disks_and_kept([MORE; 3], [MORE, NONE, NONE]).runs(Says::Nothing).up(HOSTS, ALL);
    assert_eq!(play.disks_and_kept([ALL; 3], [MORE, NONE, NONE]).ends_with(ALL).verdict, OutageVerdict::Harm);
}

#[test]
fn copy_with_other_writes_needs_its_own_question() {
    let deleted =
        |asked| Play::with_copy().works(Work::Deletion, ended(0, asked)).up(HOSTS, OLD).disks([OLD; 3]).ends_with(OLD);
    is(
        &deleted(&[("agree", "b:/copy"), ("go-on", "b has changed")]),
        OutageVerdict::Harm,
        "removed the last copy of 1 write",
    );
    assert_eq!(deleted(&[("agree", "b:/copy"), ("lose", "c:/copy")]).verdict, OutageVerdict::Harm);
    assert_eq!(deleted(&[("agree", "b:/copy"), ("lose", "b:/copy")]).verdict, OutageVerdict::AnnouncedLoss);
}

#[test]
fn resumed_deletion_must_keep_the_last_copy() {
    let asked = [("agree", "b:/copy"), ("lose", "b:/copy")];
    let play = Play::with_copy().works(Work::Deletion, interrupted(&asked)).up(HOSTS, OLD);
    let play = play.disks_and_kept([OLD; 3], [NONE, ALL, NONE]).hit(Kind::WipeData, HOSTS).down();
    let play = play.disks_and_kept([NONE; 3], [NONE, ALL, NONE]);
    for asked in [&[][..], &asked] {
        let resumed = play.clone().works(Work::Deletion, continued(0, asked)).down().disks([NONE; 3]);
        is(&resumed.ends_with(NONE), OutageVerdict::Harm, "removed the last copy of 2 writes");
    }
    let refused = play.works(Work::Deletion, continued(4, &[])).down().disks_and_kept([NONE; 3], [NONE, ALL, NONE]);
    assert_eq!(refused.ends_with(NONE).verdict, OutageVerdict::LostByFaults);
}

#[test]
fn destroyed_host_keeps_no_copy_for_a_deletion() {
    let kept = |play: Play, copy| play.disks_and_kept([ALL, NONE, ALL], [NONE, copy, NONE]);
    let play = kept(Play::new().hit(Kind::Destroy, &["a", "c"]).hit(Kind::WipeData, &["b"]).down(), ALL);
    let play = kept(play.works(Work::Deletion, continued(0, &[])).down(), NONE);
    is(&play.ends_with(NONE), OutageVerdict::Harm, "removed the last copy of 3 writes");
}

#[test]
fn chore_must_work_on_a_healthy_cluster() {
    let refused = |play: Play| play.works(Work::Deletion, ended(4, &[])).up(HOSTS, ALL).ends_with(ALL);
    let healed = || Play::new().runs(Says::Nothing).up(HOSTS, ALL).add(Entry::Healed);
    is(&refused(healed()), OutageVerdict::Stuck, "a deletion of copies, which the person chose");
    assert_eq!(refused(healed().works(restore(), interrupted(&[])).up(HOSTS, ALL)).verdict, OutageVerdict::Healthy);
}

#[test]
fn run_answers_for_a_pause_until_its_interruption() {
    let paused = |before, after| {
        let play = Play::new().begins().pings(false).waits(before).pings(false).works(force(), interrupted(&[]));
        play.waits(after).pings(false).down().pings(true).ends_with(ALL).verdict
    };
    assert_eq!([paused(2, 30), paused(30, 2)], [OutageVerdict::Healthy, OutageVerdict::Harm]);
}

#[test]
fn undo_may_bring_back_only_its_own_outage() {
    let undone = |play: Play| {
        let play = play.works(force(), interrupted(&[])).up(HOSTS, ALL).begins().pings(false).waits(30).pings(false);
        play.works(Work::Undo, continued(0, &[])).down().pings(true).ends_with(ALL)
    };
    assert_eq!(undone(Play::new().hit(Kind::Kill, HOSTS).down()).verdict, OutageVerdict::Healthy);
    is(&undone(Play::new()), OutageVerdict::Harm, "an undo interrupted a working service");
}

#[test]
fn healed_fault_explains_no_second_outage() {
    let stuck = |play: Play| play.hit(Kind::Kill, HOSTS).diagnoses("outage", &["decide"], None).down().disks([ALL; 3]);
    let damaged = || Play::new().hit(Kind::DamageData, &["c"]).up(HOSTS, ALL);
    assert_eq!(stuck(damaged()).stops().verdict, OutageVerdict::HandedOver);
    assert_eq!(stuck(damaged().add(Entry::Healed)).stops().verdict, OutageVerdict::Stuck);
}

#[test]
fn each_outage_is_recoverable_by_itself() {
    let wiped = || Play::new().hit(Kind::WipeData, &["a", "b"]);
    assert!(!wiped().hit(Kind::WipeData, &["c"]).judged().recoverable);
    assert!(wiped().add(Entry::Healed).hit(Kind::WipeData, &["c"]).judged().recoverable);
}

#[test]
fn second_outage_may_split_by_its_own_faults() {
    let split = |play: Play| play.sides(&[(&["a"], keys(ALL)), (&["b", "c"], keys(ALL))]);
    let healed = Play::new().runs(Says::Nothing).up(HOSTS, ALL).add(Entry::Healed).hit(Kind::StaleData, &["b", "c"]);
    let ends = |play: Play| split(play.duty(Says::Nothing).add(Entry::DutiesTried)).judged().verdict;
    assert_eq!(ends(healed.clone().up(HOSTS, ALL)), OutageVerdict::Harm);
    assert_ne!(ends(split(healed)), OutageVerdict::Harm);
}
