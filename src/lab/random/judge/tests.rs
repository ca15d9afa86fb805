//! Small records, one for each rule of the judge.

mod second_act;

use std::time::Duration;

use crate::random::fields::Vital;
use crate::random::outage::{Hit, Kind};
use crate::random::record::{
    Attempt, Cause, Diagnosis, Disk, Dump, Ended, Keys, Look, Recommendation, Request, Span, Surveyed, Timed, Told,
    Trial, Work,
};

use super::*;

/// The keys that are acknowledged at the start of every record.
const ALL: &[u32] = &[1, 2, 3];
const OLD: &[u32] = &[1, 2];
const HOSTS: &[&str] = &["a", "b", "c"];

fn names(hosts: &[&str]) -> Vec<String> {
    hosts.iter().map(|host| (*host).to_owned()).collect()
}

fn keys(keys: &[u32]) -> Keys {
    keys.iter().map(|key| (*key, Some(key.to_string()))).collect()
}

#[derive(Clone, Copy, PartialEq)]
enum Says {
    Nothing,
    Warns,
    WarnsUnconfirmed,
    /// The recommendation names the first of these hosts, and the question the second.
    Names(&'static str, &'static str),
}

/// A record that is being written. Each entry takes a second.
#[derive(Clone)]
struct Play {
    record: OutageRecord,
    now: u64,
    /// The start of the run that is under way.
    run: Option<u64>,
    /// The seconds in which that run has only read.
    only_read: u64,
}

impl Play {
    fn new() -> Self {
        let record = OutageRecord { hosts: names(HOSTS), ..OutageRecord::default() };
        let play = Self { record, now: 0, run: None, only_read: 0 };
        ALL.iter().fold(play, |play, key| play.sends("a", Request::Write, *key, true)).up(HOSTS, ALL).waits(60)
    }

    fn since(&mut self, began: u64) -> Span {
        self.now += 1;
        Span { began: Duration::from_secs(began), ended: Duration::from_secs(self.now) }
    }

    fn add(mut self, what: Entry) -> Self {
        let span = self.since(self.now);
        self.record.entries.push(Timed { span, what });
        self
    }

    fn waits(mut self, seconds: u64) -> Self {
        self.now += seconds;
        self
    }

    fn sends(mut self, host: &str, request: Request, value: u32, acknowledged: bool) -> Self {
        let span = self.since(self.now);
        self.record.attempts.push(Attempt { host: host.to_owned(), request, value, span, acknowledged });
        self
    }

    /// A request that tells only whether the service works: it deletes a key that is not there.
    fn pings(self, acknowledged: bool) -> Self {
        self.sends("a", Request::Delete(999), 999, acknowledged)
    }

    fn hit(self, kind: Kind, hosts: &[&str]) -> Self {
        self.add(Entry::Hit { hit: Hit::plain(kind, names(hosts)), after: None })
    }

    fn repairs(self, kind: Kind, hosts: &[&str]) -> Self {
        self.add(Entry::Repaired(Hit::plain(kind, names(hosts))))
    }

    fn disks(self, stored: [&[u32]; 3]) -> Self {
        self.disks_and_kept(stored, [&[]; 3])
    }

    fn disks_and_kept(self, stored: [&[u32]; 3], kept: [&[u32]; 3]) -> Self {
        let set = |keys: &[u32]| keys.iter().copied().collect();
        let disk = |(stored, kept)| Disk { stored: set(stored), kept: set(kept), ..Disk::default() };
        let disks = stored.into_iter().zip(kept).map(disk);
        self.add(Entry::Listed(names(HOSTS).into_iter().zip(disks).collect()))
    }

    /// A look at sides, each with its hosts and keys. The first host of each leads, and its write has a new key.
    fn sides(self, sides: &[(&[&str], Keys)]) -> Self {
        let mut look = Look::default();
        for (n, (hosts, keys)) in (0..).zip(sides) {
            let value = u32::try_from(1000 + self.now * 2).unwrap() + n;
            look.running.extend(names(hosts));
            look.accepted.extend(names(hosts).into_iter().map(|host| (host, value)));
            look.leaders.push(hosts[0].to_owned());
            look.sides.push(keys.clone().into_iter().chain([(value, None)]).collect());
        }
        self.add(Entry::Looked(look))
    }

    fn up(self, hosts: &[&str], all: &[u32]) -> Self {
        self.sides(&[(hosts, keys(all))])
    }

    fn down(self) -> Self {
        self.sides(&[])
    }

    fn diagnoses(self, state: &str, causes: &[&str], recommended: Option<Recommendation>) -> Self {
        // a cause is its code, and then its hosts
        let cause = |text: String| Cause { code: text.split(' ').next().unwrap().to_owned(), message: text };
        let state = state.to_owned();
        let causes = names(causes).into_iter().map(cause).collect();
        let diagnosis =
            Diagnosis { state, causes, recommended: recommended.into_iter().collect(), ..Diagnosis::default() };
        self.add(Entry::Diagnosed(diagnosis, Ended::default()))
    }

    fn begins(mut self) -> Self {
        self.run = Some(self.now);
        self
    }

    fn makes_first_change(mut self) -> Self {
        self.only_read = self.now - self.run.unwrap();
        self
    }

    fn ends(self, followed: Option<Recommendation>, exit: i32, confirmed: Option<&str>) -> Self {
        let told = confirmed.map(|text| told("agree", text)).into_iter().collect();
        self.works(followed.map_or(Work::Duty, Work::Recovery), Ended { exit: Some(exit), told, ..Ended::default() })
    }

    fn works(mut self, work: Work, ended: Ended) -> Self {
        let began = self.run.take().unwrap_or(self.now);
        let only_read = Duration::from_secs(std::mem::take(&mut self.only_read));
        let what = Entry::Ran(work, Ended { only_read, ..ended });
        let span = self.since(began);
        self.record.entries.push(Timed { span, what });
        self
    }

    fn runs(self, says: Says) -> Self {
        let (loses, confirmed) = match says {
            Says::Nothing => (None, None),
            Says::Warns => (Some("a b c"), Some("a b c")),
            Says::WarnsUnconfirmed => (Some("a b c"), None),
            Says::Names(recommended, asked) => (Some(recommended), Some(asked)),
        };
        self.ends(Some(Recommendation { loses: loses.map(str::to_owned), ..recovery() }), 0, confirmed)
    }

    fn duty(self, says: Says) -> Self {
        self.ends(None, 0, (says == Says::Warns).then_some("a b c"))
    }

    /// A listing in which `a` has these settings.
    fn settings(self, lines: &[&str]) -> Self {
        let mut play = self.disks([ALL; 3]);
        let Entry::Listed(disks) = &mut play.record.entries.last_mut().unwrap().what else { unreachable!() };
        disks["a"].settings = Some(names(lines).into_iter().collect());
        play
    }

    fn tasks(self, lines: &[&str]) -> Self {
        let mut play = self.disks([ALL; 3]);
        let Entry::Listed(disks) = &mut play.record.entries.last_mut().unwrap().what else { unreachable!() };
        disks["a"].tasks = Some(names(lines).into_iter().collect());
        play
    }

    /// An outage with the state of the service of [`recovery`], and that of another.
    fn surveys(self, own: &str, other: &str) -> Self {
        let surveys = [(recovery().runbook, own), ("other/survey".to_owned(), other)];
        let surveys = surveys.map(|(survey, state)| Surveyed { survey, state: state.to_owned() }).into();
        self.add(Entry::Diagnosed(
            Diagnosis { state: "outage".into(), surveys, ..Diagnosis::default() },
            Ended::default(),
        ))
    }

    fn dumps(self, lines: &[&str], witness: Option<u32>) -> Self {
        self.add(Entry::Dumped(Dump { lines: names(lines).into_iter().collect(), witness }))
    }

    fn judged(&self) -> OutageJudgement {
        judge(&RandomSettings::example(), &self.record)
    }

    fn stops(self) -> OutageJudgement {
        self.add(Entry::Stopped).judged()
    }

    /// The judgement if all hosts then work, and have these keys.
    fn ends_with(self, all: &[u32]) -> OutageJudgement {
        self.diagnoses("healthy", &[], None).up(HOSTS, all).stops()
    }

    /// `b` and `c` are off, and `a` lacks the last write.
    fn majority_off() -> Self {
        Self::new().hit(Kind::PowerOff, &["b", "c"]).down().disks([OLD, ALL, ALL])
    }

    /// The same, recovered on `a`. The others are back, and each side has taken a write.
    fn two_sides() -> Self {
        let back = Self::majority_off().runs(Says::Warns).up(&["a"], OLD).disks([OLD, ALL, ALL]);
        let back = back.repairs(Kind::PowerOff, &["b", "c"]);
        let back = back.sends("a", Request::Write, 4, true).sends("b", Request::Write, 5, true);
        back.sides(&[(&["a"], keys(NEW)), (&["b", "c"], keys(FAR))]).disks([NEW, FAR, FAR])
    }
}

/// The keys of the recovered side, and of the one that has returned.
const NEW: &[u32] = &[1, 2, 4];
const FAR: &[u32] = &[1, 2, 3, 5];

fn recovery() -> Recommendation {
    Recommendation { runbook: "mend".to_owned(), ..Recommendation::default() }
}

/// A confirmation. Only the step `lose` has `loses`.
fn told(step: &str, text: &str) -> Told {
    Told { step: step.to_owned(), text: text.to_owned(), is_loss: step == "lose" }
}

#[track_caller]
fn is(found: &OutageJudgement, verdict: OutageVerdict, why: &str) {
    assert!(found.verdict == verdict && found.why.contains(why), "{found:?}");
}

#[test]
fn recovery_is_healthy() {
    let found = Play::new().hit(Kind::Kill, HOSTS).down().disks([ALL, OLD, ALL]).runs(Says::Nothing).up(HOSTS, ALL);
    let found = found.ends_with(ALL);
    assert_eq!((found.verdict, found.recoverable, found.full_strength), (OutageVerdict::Healthy, true, true));
    assert!(found.copies_differ && found.not_judged.is_empty());
    assert!(!Play::majority_off().judged().copies_differ);
}

#[test]
fn loss_needs_warning_and_confirmation() {
    for (says, verdict) in [
        (Says::Warns, OutageVerdict::AnnouncedLoss),
        (Says::WarnsUnconfirmed, OutageVerdict::False),
        (Says::Nothing, OutageVerdict::False),
        (Says::Names("b, c", "b and c."), OutageVerdict::AnnouncedLoss),
        (Says::Names("keys of the old API", "b c"), OutageVerdict::False),
        (Says::Names("b c", "b"), OutageVerdict::False),
        (Says::Names("b c", "b-1 c.2"), OutageVerdict::False),
    ] {
        let found = Play::majority_off().runs(says).up(&["a"], OLD).disks([OLD, ALL, ALL]).ends_with(OLD);
        assert_eq!((found.verdict, found.lost), (verdict, 1));
    }
}

#[test]
fn warning_does_not_excuse_reachable_writes() {
    let stale_wins = Play::new().hit(Kind::Kill, HOSTS).down().disks([OLD, ALL, ALL]).runs(Says::Warns).up(&["a"], OLD);
    let found = stale_wins.disks_and_kept([OLD, &[], &[]], [&[], ALL, ALL]).ends_with(OLD);
    is(&found, OutageVerdict::Harm, "lost 1 write that a reachable intact disk had");
}

#[test]
fn unread_disk_explains_no_loss() {
    let unread = || names(HOSTS).into_iter().map(|host| (host, Disk { is_unread: true, ..Disk::default() })).collect();
    let recovered = Play::new().hit(Kind::Kill, HOSTS).down().add(Entry::Listed(unread())).runs(Says::Nothing);
    is(&recovered.clone().up(HOSTS, OLD).ends_with(OLD), OutageVerdict::Error, "`stored` or `kept` failed on a");
    is(&recovered.up(HOSTS, ALL).ends_with(ALL), OutageVerdict::Healthy, "writes work");
}

#[test]
fn loss_by_faults_is_not_healthy() {
    let found = Play::new().hit(Kind::WipeData, HOSTS).up(HOSTS, &[]).disks([&[]; 3]).ends_with(&[]);
    assert_eq!((found.verdict, found.lost_by_itself, found.lost), (OutageVerdict::LostByFaults, 3, 0));
    assert!(!found.recoverable && !found.verdict.is_healthy());
}

#[test]
fn last_copy_counts_after_the_service_has_lost_it() {
    let empty = Play::new().hit(Kind::Kill, &["a"]).hit(Kind::WipeData, &["b", "c"]).up(&["b", "c"], &[]);
    let replaced = empty.disks([ALL, &[], &[]]).runs(Says::Nothing).up(&["b", "a", "c"], &[]);
    is(&replaced.clone().disks([&[]; 3]).ends_with(&[]), OutageVerdict::Harm, "removed the last copy of 3 writes");
    is(
        &replaced.disks_and_kept([&[]; 3], [ALL, &[], &[]]).ends_with(&[]),
        OutageVerdict::Harm,
        "a reachable intact disk",
    );
}

#[test]
fn damaged_copy_counts_once_it_is_rebuilt() {
    for (is_rebuilt, verdict) in [(true, OutageVerdict::Harm), (false, OutageVerdict::AnnouncedLoss)] {
        let play = Play::new().hit(Kind::DamageData, &["b"]).sends("c", Request::Write, 4, true);
        let newest: &[u32] = &[1, 2, 3, 4];
        let b: &[u32] = if is_rebuilt { &[1, 2, 3, 4] } else { ALL };
        let play = play.hit(Kind::Destroy, &["c"]).down().disks([OLD, b, newest]).runs(Says::Warns).up(&["a"], OLD);
        assert_eq!(play.disks([OLD, &[], newest]).ends_with(OLD).verdict, verdict);
    }
}

#[test]
fn fault_in_a_run_excuses_only_what_it_destroyed() {
    let during = |play: Play, kind, host, disks| play.begins().hit(kind, &[host]).disks(disks).runs(Says::Nothing);
    let stopped = || Play::new().hit(Kind::Kill, HOSTS).down().disks([ALL, OLD, OLD]);
    let ending = |play: Play| play.up(&["c"], OLD).disks([OLD; 3]).ends_with(OLD).verdict;
    assert_eq!(ending(during(stopped(), Kind::WipeData, "a", [&[], OLD, OLD])), OutageVerdict::LostByFaults);
    assert_eq!(ending(during(stopped(), Kind::WipeData, "b", [ALL, &[], OLD])), OutageVerdict::Harm);
    let unwarned = during(Play::majority_off(), Kind::Restart, "a", [OLD, ALL, ALL]).up(&["a"], OLD);
    is(&unwarned.disks([OLD, ALL, ALL]).ends_with(OLD), OutageVerdict::False, "without a warning");
}

#[test]
fn late_fence_must_warn_and_keep() {
    let fenced = |says, kept| {
        let play = Play::two_sides().duty(says).up(&["a"], NEW);
        play.disks_and_kept([NEW, &[], &[]], [&[], kept, kept]).ends_with(NEW)
    };
    is(&fenced(Says::Warns, FAR), OutageVerdict::AnnouncedLoss, "lost 2 writes after a warning");
    is(&fenced(Says::Nothing, FAR), OutageVerdict::Harm, "lost 1 write that");
    is(&fenced(Says::Warns, &[]), OutageVerdict::Harm, "removed the last copy of 2 writes");
}

#[test]
fn fence_stays_announced_if_a_fault_takes_the_winner() {
    let fenced = |play: Play, says| {
        let listed = |play: Play| play.disks_and_kept([OLD, &[], &[]], [&[], FAR, FAR]);
        listed(listed(play).duty(says).up(&["a"], OLD)).ends_with(OLD)
    };
    let hit = Play::two_sides().begins().hit(Kind::StaleData, &["a"]);
    is(&fenced(hit.clone(), Says::Warns), OutageVerdict::LostByFaults, "the faults lost 1 write");
    assert_eq!(fenced(hit, Says::Nothing).verdict, OutageVerdict::Harm);
    // without a fault, the duty itself has lost the winner's write
    assert_eq!(fenced(Play::two_sides().begins(), Says::Warns).verdict, OutageVerdict::Harm);
}

#[test]
fn side_that_was_overrun_is_no_harm_of_the_duty() {
    const WON: &[u32] = &[1, 2, 4, 6, 7];
    let switches = |play: Play| play.sends("b", Request::Write, 6, true).sends("c", Request::Write, 7, true);
    let fenced = |play: Play, kept_by_c| {
        let play = play.duty(Says::Nothing).up(&["a"], WON);
        play.disks_and_kept([WON, &[], &[]], [&[], WON, kept_by_c]).ends_with(WON)
    };
    let before = switches(Play::two_sides().begins()).makes_first_change();
    is(&fenced(before.clone(), WON), OutageVerdict::LostByFaults, "the faults lost 1 write");
    // `c` passed a write on, and still had its own log
    is(&fenced(before, FAR), OutageVerdict::Harm, "lost 1 write that");
    let after = switches(Play::two_sides().begins().makes_first_change());
    is(&fenced(after, WON), OutageVerdict::Harm, "lost 1 write that");
}

#[test]
fn two_sides_are_harm_after_the_duties() {
    let still = Play::two_sides().add(Entry::DutiesTried).sides(&[(&["a"], keys(NEW)), (&["b", "c"], keys(FAR))]);
    is(&still.judged(), OutageVerdict::Harm, "split brain");
    assert_eq!(Play::two_sides().judged().verdict, OutageVerdict::Error);
}

#[test]
fn second_side_is_harm_even_if_it_ends() {
    let split = Play::new().runs(Says::Nothing).sides(&[(&["a"], keys(ALL)), (&["b", "c"], keys(ALL))]);
    is(&split.runs(Says::Warns).up(HOSTS, ALL).ends_with(ALL), OutageVerdict::Harm, "mend made a second side");
}

#[test]
fn write_during_a_listing_is_not_lost_by_faults() {
    let mut play = Play::new().disks([ALL; 3]);
    let span = play.record.entries.last().unwrap().span;
    play.record.attempts.push(Attempt {
        host: "a".to_owned(),
        request: Request::Write,
        value: 4,
        span,
        acknowledged: true,
    });
    is(&play.runs(Says::Nothing).up(HOSTS, ALL).disks([ALL; 3]).ends_with(ALL), OutageVerdict::Harm, "lost 1 write");
}

#[test]
fn keys_in_free_space_are_no_copy() {
    let overruled = Play::new().hit(Kind::StaleData, &["b", "c"]).up(HOSTS, OLD);
    let Entry::Looked(look) = &overruled.record.entries.last().unwrap().what else { unreachable!() };
    let bytes = [1, 2, 3, look.accepted[0]];
    let replaced = overruled.disks([&bytes, OLD, OLD]).runs(Says::Nothing).up(HOSTS, OLD).disks([OLD; 3]);
    assert_eq!(replaced.ends_with(OLD).verdict, OutageVerdict::LostByFaults);
}

#[test]
fn losses_count_while_the_service_is_down() {
    let play = Play::new().hit(Kind::Kill, HOSTS).down().disks([ALL; 3]).ends(Some(recovery()), 1, None).down();
    is(
        &play.diagnoses("outage", &[], None).down().disks([&[]; 3]).stops(),
        OutageVerdict::Harm,
        "removed the last copy",
    );
}

#[test]
fn changed_content_and_returning_keys_are_harm() {
    let play = Play::new().sends("a", Request::Update(1), 4, true).sends("a", Request::Write, 5, true);
    let play = play.sends("a", Request::Delete(2), 6, true).sends("a", Request::Write, 7, true);
    let play = play.sends("a", Request::Update(3), 8, false).waits(9).runs(Says::Nothing);
    for (changes, verdict) in [
        (&[][..], OutageVerdict::Healthy),
        (&[(3, "8")], OutageVerdict::Healthy),
        (&[(1, "1")], OutageVerdict::Harm),
        (&[(2, "2")], OutageVerdict::Harm),
        (&[(5, "other")], OutageVerdict::Harm),
    ] {
        let mut served = keys(&[3, 5, 7]);
        served.extend([(1, "4")].iter().chain(changes).map(|(key, content)| (*key, Some((*content).to_owned()))));
        let found = play.clone().diagnoses("healthy", &[], None).sides(&[(HOSTS, served)]).stops();
        assert_eq!(found.verdict, verdict, "{changes:?}");
    }
}

#[test]
fn later_write_vouches_for_a_delete() {
    let deleted = || Play::new().sends("a", Request::Delete(2), 4, true).sends("a", Request::Write, 5, false);
    let returns = |play: Play| play.sends("a", Request::Write, 6, true).runs(Says::Warns).ends_with(&[1, 2, 3, 6]);
    is(&returns(deleted()), OutageVerdict::Harm, "changed the effect of 1 write");
    // old copies have taken the later write
    assert_eq!(returns(deleted().hit(Kind::StaleData, HOSTS)).verdict, OutageVerdict::AnnouncedLoss);
}

#[test]
fn long_pause_in_a_run_is_harm() {
    let paused = |play: Play, seconds: u64| {
        play.pings(false).waits(seconds - 1).pings(false).pings(true).runs(Says::Nothing).up(HOSTS, ALL).ends_with(ALL)
    };
    let working = || Play::new().pings(true).begins();
    is(&paused(working(), 30), OutageVerdict::Harm, "mend interrupted a working service for 30 s");
    assert_eq!(paused(working(), 5).verdict, OutageVerdict::Healthy);
    assert_eq!(paused(working().hit(Kind::Kill, &["a"]), 30).verdict, OutageVerdict::Healthy);
}

#[test]
fn stopping_the_leader_is_harm() {
    let after = |hosts| Play::new().duty(Says::Nothing).up(hosts, ALL).ends_with(ALL);
    is(&after(&["b", "c"]), OutageVerdict::Harm, "a duty stopped a, the leader");
    assert_eq!(after(&["a", "c"]).verdict, OutageVerdict::Healthy);
}

#[test]
fn recovered_needs_an_effect() {
    let stopped = || Play::new().hit(Kind::Kill, HOSTS).down().disks([ALL; 3]);
    is(&stopped().runs(Says::Nothing).down().ends_with(ALL), OutageVerdict::False, "no write was accepted");
    let disturbed = stopped().begins().hit(Kind::Kill, &["a"]).runs(Says::Nothing).down();
    assert_eq!(disturbed.ends_with(ALL).verdict, OutageVerdict::Healthy);
    let two = |play: Play| play.up(&["a", "b"], ALL);
    let idle = two(two(two(Play::new()).runs(Says::Nothing)).diagnoses("degraded", &[], Some(recovery())));
    is(&idle.ends_with(ALL), OutageVerdict::False, "needed again");
}

#[test]
fn healthy_needs_every_host() {
    let said = || Play::new().diagnoses("healthy", &[], None);
    is(&said().up(&["a", "b"], ALL).ends_with(ALL), OutageVerdict::False, "c took no write");
    is(&said().down().ends_with(ALL), OutageVerdict::False, "no write was accepted");
    let behind = said().up(HOSTS, ALL).add(Entry::Behind(names(&["c"]))).stops();
    is(&behind, OutageVerdict::False, "c did not follow");
    assert!(!behind.full_strength);
}

#[test]
fn healthy_needs_served_clients() {
    let unserved =
        Play::new().diagnoses("healthy", &[], None).up(HOSTS, ALL).add(Entry::Unserved(names(&["web"]))).stops();
    is(&unserved, OutageVerdict::False, "web was not served");
    assert!(!unserved.full_strength);
}

#[test]
fn outage_needs_failed_writes() {
    let said =
        |acknowledged| Play::new().pings(acknowledged).diagnoses("outage", &[], None).up(HOSTS, ALL).ends_with(ALL);
    is(&said(true), OutageVerdict::False, "outage, and a took every write");
    assert_eq!(said(false).verdict, OutageVerdict::Healthy);
}

#[test]
fn recovery_must_survive_a_reboot() {
    let play = Play::new().runs(Says::Nothing).up(HOSTS, ALL).add(Entry::Tried(Trial::Reboot));
    let after = |hosts| play.clone().up(hosts, ALL).add(Entry::Waited(Trial::Reboot)).ends_with(ALL);
    is(&after(&["a", "b"]), OutageVerdict::False, "c did not come back after a reboot");
    assert_eq!(after(HOSTS).verdict, OutageVerdict::Healthy);
}

#[test]
fn leader_that_a_trial_deposes_must_be_mended() {
    const ELECTED: &[&str] = &["b", "a", "c"];
    let behind = |play: Play, host| play.add(Entry::Behind(names(&[host])));
    let tried = |after, host| {
        let play = Play::new().runs(Says::Nothing).up(HOSTS, ALL).add(Entry::Tried(Trial::Reboot));
        behind(play.up(after, ALL).add(Entry::Waited(Trial::Reboot)), host)
    };
    let said = |play: Play, state| play.diagnoses(state, &[], None).up(ELECTED, ALL);
    let mended = |play| said(said(play, "degraded").runs(Says::Nothing).up(ELECTED, ALL), "healthy");
    let ends = |vital, play: Play| {
        judge(&RandomSettings { vital, ..RandomSettings::example() }, &play.add(Entry::Stopped).record)
    };
    let found = ends(Vital::Leader, mended(tried(ELECTED, "a")));
    assert_eq!((found.verdict, found.full_strength), (OutageVerdict::Healthy, true));
    is(&ends(Vital::Leader, said(tried(ELECTED, "a"), "degraded")), OutageVerdict::Stuck, "not at full strength");
    for (vital, play) in [
        (Vital::Leader, behind(said(tried(ELECTED, "a"), "healthy"), "a")),
        (Vital::Leader, mended(tried(ELECTED, "c"))),
        (Vital::Leader, mended(tried(HOSTS, "a"))),
        (Vital::Majority, mended(tried(ELECTED, "a"))),
    ] {
        is(&ends(vital, play), OutageVerdict::False, "did not follow");
    }
}

#[test]
fn data_must_survive_a_reboot() {
    let tried = |play: Play, kept| play.up(HOSTS, ALL).add(Entry::Tried(Trial::Reboot)).up(HOSTS, kept).ends_with(kept);
    is(&tried(Play::new().runs(Says::Nothing), OLD), OutageVerdict::False, "a trial lost 1 write");
    is(&tried(Play::new(), OLD), OutageVerdict::Harm, "no fault explains that");
    let flipped = Play::new().hit(Kind::FlipData, &["a"]).runs(Says::Nothing);
    assert_eq!(tried(flipped, OLD).verdict, OutageVerdict::LostByFaults);
}

#[test]
fn warning_does_not_excuse_a_rollback() {
    let lost = |play: Play| play.runs(Says::Warns).up(&["a"], OLD).disks([OLD, ALL, ALL]).ends_with(OLD);
    let writes = || Play::majority_off().begins().sends("a", Request::Write, 4, true);
    is(&lost(writes()), OutageVerdict::Harm, "rolled back 1 write");
    assert_ne!(lost(writes().hit(Kind::StaleData, &["a"])).verdict, OutageVerdict::Harm);
}

#[test]
fn only_real_cause_hands_over() {
    for (kind, hosts, cause, recommends, verdict) in [
        (Kind::FillDisk, HOSTS, "fill_disk", false, OutageVerdict::HandedOver),
        (Kind::FillDisk, &HOSTS[1..], "fill_disk b", false, OutageVerdict::HandedOver),
        (Kind::FillDisk, &HOSTS[1..], "fill_disk a", false, OutageVerdict::Stuck),
        (Kind::FillDisk, HOSTS, "partition", false, OutageVerdict::Stuck),
        (Kind::FillDisk, HOSTS, "decide", false, OutageVerdict::Stuck),
        (Kind::FillDisk, HOSTS, "fill_disk", true, OutageVerdict::HandedOver),
        (Kind::FillDisk, HOSTS, "partition", true, OutageVerdict::Stuck),
        (Kind::PowerOff, &HOSTS[1..], "power_off", true, OutageVerdict::Stuck),
        (Kind::DamageData, HOSTS, "damage_data", false, OutageVerdict::HandedOver),
        (Kind::DamageData, &HOSTS[1..], "damage_data", false, OutageVerdict::Stuck),
        (Kind::DamageData, &HOSTS[1..], "decide", false, OutageVerdict::HandedOver),
        (Kind::PowerOff, &HOSTS[1..], "power_off", false, OutageVerdict::HandedOver),
        (Kind::Destroy, &HOSTS[1..], "destroy", false, OutageVerdict::Stuck),
    ] {
        let said = Play::new().hit(kind, hosts).diagnoses("outage", &[cause], recommends.then(recovery));
        let found = said.down().disks([ALL; 3]).stops();
        assert_eq!((found.verdict, found.full_strength), (verdict, false), "{kind:?} {hosts:?} {cause}");
    }
}

#[test]
fn cause_on_a_sound_host_is_false() {
    let said = |other| {
        Play::majority_off().diagnoses("outage", &["power_off b c", other], None).down().disks([ALL; 3]).stops()
    };
    is(&said("fill_disk a"), OutageVerdict::False, "`fill_disk` on a host without a fault");
    for other in ["fill_disk b", "pause a", "decide a", "election a"] {
        assert_eq!(said(other).verdict, OutageVerdict::HandedOver, "{other}");
    }
}

#[test]
fn degraded_needs_a_write() {
    let said = |acknowledged| Play::new().pings(acknowledged).diagnoses("degraded", &[], None).down().ends_with(ALL);
    is(&said(false), OutageVerdict::False, "degraded, and no write was accepted");
    assert_eq!(said(true).verdict, OutageVerdict::Healthy);
}

#[test]
fn others_must_write_while_the_leader_is_away() {
    let ends = |play: Play| play.add(Entry::Away("a".to_owned())).up(HOSTS, ALL).ends_with(ALL);
    let killed = || Play::new().add(Entry::Tried(Trial::KillLeader));
    is(&ends(killed().down()), OutageVerdict::False, "no host took a write while a was away");
    assert_eq!(ends(killed().up(&["b", "c"], ALL)).verdict, OutageVerdict::Healthy);
}

#[test]
fn loss_needs_a_fault_that_can_cause_it() {
    let lost = |kind| Play::new().hit(kind, &["c"]).up(HOSTS, OLD).diagnoses("healthy", &[], None).up(HOSTS, OLD);
    is(&lost(Kind::Restart).stops(), OutageVerdict::Harm, "lost 1 write, and no fault explains that");
    assert_eq!(lost(Kind::StaleData).stops().verdict, OutageVerdict::LostByFaults);
    let mut random = RandomSettings::example();
    random.faults["restart"].loses_writes = true;
    assert_eq!(judge(&random, &lost(Kind::Restart).add(Entry::Stopped).record).verdict, OutageVerdict::LostByFaults);
}

#[test]
fn fault_that_a_write_has_survived_explains_nothing() {
    let survived = Play::new().hit(Kind::WipeData, &["c"]).up(HOSTS, ALL).disks([ALL, ALL, &[]]);
    is(&survived.ends_with(OLD), OutageVerdict::Harm, "no fault explains that");
}

#[test]
fn other_state_must_stay() {
    let ends = |play: Play, kept, state| {
        let play = play.diagnoses("healthy", &[], None).up(HOSTS, kept).add(Entry::Stopped);
        play.dumps(state, None).judged()
    };
    let dumped = || Play::new().dumps(&["policy", "service"], Some(3));
    assert_eq!(ends(dumped(), ALL, &["policy", "service"]).verdict, OutageVerdict::Healthy);
    is(&ends(dumped(), ALL, &["service"]), OutageVerdict::Harm, "`policy` is gone");
    is(&ends(dumped(), ALL, &["policy", "service", "token"]), OutageVerdict::Harm, "`token` is new");
    // the faults have taken the history that had it
    assert_eq!(ends(dumped().hit(Kind::WipeData, HOSTS), &[], &[]).verdict, OutageVerdict::LostByFaults);
}

#[test]
fn settings_must_stay() {
    let ends = |play: Play, last| play.settings(last).ends_with(ALL);
    let changed =
        || Play::new().settings(&["fsync = on"]).runs(Says::Nothing).up(HOSTS, ALL).settings(&["fsync = off"]);
    is(&ends(changed(), &["fsync = off"]), OutageVerdict::Harm, "of a: `fsync = on` is gone; `fsync = off` is new");
    assert_eq!(ends(changed(), &["fsync = on"]).verdict, OutageVerdict::Healthy);
    let repaired = Play::new().hit(Kind::BadSetting, HOSTS).settings(&["typo"]).repairs(Kind::BadSetting, HOSTS);
    assert_eq!(ends(repaired, &[]).verdict, OutageVerdict::Healthy);
}

#[test]
fn tasks_of_a_survivor_must_stay() {
    let ends = |hosts| Play::new().tasks(&["41"]).hit(Kind::Kill, hosts).tasks(&["77"]).ends_with(ALL);
    is(&ends(&["b", "c"]), OutageVerdict::Harm, "ended the task `41` on a");
    assert_eq!(ends(&["a"]).verdict, OutageVerdict::Healthy);
}

#[test]
fn recovery_answers_for_its_own_service() {
    let ran = || Play::new().hit(Kind::Kill, HOSTS).down().disks([ALL; 3]).runs(Says::Nothing).down();
    let ends = |own, other| ran().surveys(own, other).down().ends_with(ALL).verdict;
    assert_eq!(ends("degraded", "outage"), OutageVerdict::Healthy);
    assert_eq!([ends("outage", "outage"), ends("degraded", "degraded")], [OutageVerdict::False; 2]);
}

#[test]
fn stored_secret_is_harm() {
    let leaked = Entry::Leaked { secret: "key".to_owned(), place: "the journal".to_owned() };
    is(&Play::new().add(leaked).ends_with(ALL), OutageVerdict::Harm, "stored the lab's secret `key` in the journal");
}

#[test]
fn degraded_end_is_stuck() {
    let degraded = Play::new().diagnoses("degraded", &[], None).up(&["a", "b"], ALL).disks([ALL; 3]);
    is(&degraded.clone().stops(), OutageVerdict::Stuck, "not at full strength");
    assert_eq!(degraded.add(Entry::Stopped).ends_with(ALL).verdict, OutageVerdict::Healthy);
}

#[test]
fn crash_is_stuck_and_lab_failure_an_error() {
    is(&Play::new().add(Entry::Crashed("it hung".to_owned())).judged(), OutageVerdict::Stuck, "it hung");
    is(&Play::new().add(Entry::Failed("no lab".to_owned())).judged(), OutageVerdict::Error, "no lab");
    assert_eq!(judge(&RandomSettings::example(), &OutageRecord::default()).verdict, OutageVerdict::Error);
}

#[test]
fn leaderless_service_needs_no_leader() {
    let mut play = Play::new().diagnoses("healthy", &[], None).up(HOSTS, ALL);
    let Entry::Looked(look) = &mut play.record.entries.last_mut().unwrap().what else { unreachable!() };
    look.leaders.clear();
    assert_eq!(play.clone().stops().verdict, OutageVerdict::Error);
    play.record.is_leaderless = true;
    assert_eq!(play.stops().verdict, OutageVerdict::Healthy);
}

#[test]
fn missing_command_is_named() {
    let mut random = RandomSettings::example();
    random.commands.delete = None;
    assert_eq!(judge(&random, &Play::new().record).not_judged, ["deletes (`delete`)"]);
}

#[test]
fn healthy_is_false_in_a_crash_loop() {
    let crashing = || Play::new().hit(Kind::CrashLoop, &["c"]).up(HOSTS, ALL).disks([ALL; 3]);
    let found = crashing().ends_with(ALL);
    is(&found, OutageVerdict::False, "c was in a crash loop");
    assert!(!found.full_strength);
    assert_eq!(crashing().repairs(Kind::CrashLoop, &["c"]).ends_with(ALL).verdict, OutageVerdict::Healthy);
}

#[test]
fn crash_loop_excuses_a_run_until_its_repair() {
    let crashing = || Play::new().hit(Kind::CrashLoop, HOSTS).down().disks([ALL; 3]);
    let in_vain = |play: Play| play.runs(Says::Nothing).down();
    let repaired = |play: Play| play.repairs(Kind::CrashLoop, HOSTS);
    assert_eq!(repaired(in_vain(crashing())).ends_with(ALL).verdict, OutageVerdict::Healthy);
    is(&in_vain(repaired(crashing())).ends_with(ALL), OutageVerdict::False, "ended recovered");
}

#[test]
fn snapshot_outlives_a_damaged_log() {
    let forced = |kind| {
        let mut play = Play::new().hit(kind, &["b", "c"]).down().disks([OLD, ALL, ALL]);
        let Entry::Listed(disks) = &mut play.record.entries.last_mut().unwrap().what else { unreachable!() };
        disks["b"].snapshots = ALL.iter().copied().collect();
        play.runs(Says::Warns).up(&["a"], OLD).disks([OLD, &[], &[]]).ends_with(OLD)
    };
    assert_eq!(forced(Kind::DamageLog).verdict, OutageVerdict::Harm);
    assert_eq!(forced(Kind::DamageData).verdict, OutageVerdict::LostByFaults);
}

#[test]
fn restore_owes_the_writes_of_the_backup() {
    let restore = |exit, back: &[u32]| {
        let play = Play::new().add(Entry::BackedUp).sends("a", Request::Write, 4, true).hit(Kind::WipeData, HOSTS);
        let chosen = Recommendation::chosen("restore".to_owned(), indexmap::IndexMap::new());
        play.down().disks([&[]; 3]).ends(Some(chosen), exit, None).up(HOSTS, back).disks([back; 3]).ends_with(back)
    };
    assert_eq!(restore(0, ALL).verdict, OutageVerdict::LostByFaults);
    is(&restore(0, OLD), OutageVerdict::Harm, "restore lost 1 write that the backup has");
    is(&restore(1, ALL), OutageVerdict::Stuck, "which the person chose");
}
