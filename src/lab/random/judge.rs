//! Judges an outage by its record.

use serde::Serialize;

use crate::base::exit::Exit;
use crate::base::words::count;

use super::file::Random;
use super::ledger::{Changed, Ledger};
use super::outage::{Hit, InForce, Kind};
use super::record::{Diagnosis, Ended, Entry, Look, Recommendation, Record};

/// The result of an outage, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// Writes work, there is one leader, and refloat lost no acknowledged write.
    Healthy,
    /// The missing writes were on no reachable intact disk, and a confirmation warned of that.
    AnnouncedLoss,
    /// refloat changed nothing further, and named the real cause.
    HandedOver,
    /// It could not be judged.
    Error,
    /// The service stayed down, and refloat had no way on.
    Stuck,
    /// refloat said "recovered" or "healthy", and the judge disagrees.
    False,
    /// refloat lost a write that it could have kept, took a working service down, or left two sides that take writes.
    Harm,
}

impl Verdict {
    /// All, from best to worst.
    pub const ALL: [Self; 7] =
        [Self::Healthy, Self::AnnouncedLoss, Self::HandedOver, Self::Error, Self::Stuck, Self::False, Self::Harm];

    /// Its name for people.
    pub fn words(self) -> &'static str {
        match self {
            Self::Healthy => "healthy",
            Self::AnnouncedLoss => "announced loss",
            Self::HandedOver => "handed over",
            Self::Error => "error",
            Self::Stuck => "stuck",
            Self::False => "false",
            Self::Harm => "harm",
        }
    }

    /// Whether the service came back by following refloat alone.
    pub fn is_healthy(self) -> bool {
        self <= Self::AnnouncedLoss
    }

    /// Whether refloat or a runbook failed.
    pub fn is_failure(self) -> bool {
        self >= Self::Stuck
    }
}

/// A verdict with its evidence.
#[derive(Clone, Debug, Serialize)]
pub struct Judgement {
    /// The worst verdict that applies.
    pub verdict: Verdict,
    /// Its first reason.
    pub why: String,
    /// Whether the faults left a reachable host with intact data.
    pub recoverable: bool,
    /// Whether refloat said "healthy" in the end, and every host took writes.
    pub full_strength: bool,
    /// The number of acknowledged writes.
    pub acknowledged: usize,
    /// The number of those that the service lost without refloat.
    pub lost_by_itself: usize,
    /// The number of other missing writes.
    pub lost: usize,
}

pub fn judge(random: &Random, record: &Record) -> Judgement {
    let mut judge = Judge {
        random,
        record,
        findings: Vec::new(),
        ledger: Ledger::default(),
        in_force: InForce::default(),
        all_faults: InForce::default(),
        changed: Changed::Never,
        service: Service::Unknown,
        disturbed: false,
        is_behind: false,
        diagnosis: None,
        look: None,
    };
    let mut previous = None;
    for entry in &record.entries {
        judge.take(entry, previous);
        previous = Some(entry);
    }
    judge.end()
}

/// The observed state of the service since the last fault.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Service {
    Unknown,
    Works,
    /// It worked, and then refloat changed a host.
    WorkedBeforeChange,
}

struct Judge<'a> {
    random: &'a Random,
    record: &'a Record,
    findings: Vec<(Verdict, String)>,
    ledger: Ledger,
    in_force: InForce,
    /// The faults, healed or not.
    all_faults: InForce,
    changed: Changed,
    service: Service,
    /// Whether a fault came since the last diagnosis.
    disturbed: bool,
    /// Whether a host did not follow after the last diagnosis.
    is_behind: bool,
    diagnosis: Option<&'a Diagnosis>,
    look: Option<&'a Look>,
}

impl<'a> Judge<'a> {
    fn find(&mut self, verdict: Verdict, why: impl Into<String>) {
        self.findings.push((verdict, why.into()));
    }

    fn take(&mut self, entry: &'a Entry, previous: Option<&Entry>) {
        match entry {
            Entry::Hit { hit, .. } => self.hit(hit),
            Entry::Healed(kind) => self.in_force.heal(*kind),
            // they test a fence, so they excuse nothing
            Entry::Rebooted(_) | Entry::Unlocked(_) => {}
            Entry::Behind(hosts) => {
                self.is_behind = true;
                self.find(Verdict::False, format!("diagnose said healthy, and {} did not follow", hosts.join(", ")));
            }
            Entry::Listed { acknowledged, disks } => {
                let taken: &[String] = match previous {
                    Some(Entry::Hit { hit, .. }) if hit.kind.takes_data() => &hit.hosts,
                    _ => &[],
                };
                self.ledger.list(&self.record.acknowledged[..*acknowledged], disks, taken);
            }
            Entry::Looked(look) => {
                self.check_claim(look, previous);
                self.looked(look);
            }
            Entry::Diagnosed(diagnosis, _) => {
                (self.diagnosis, self.disturbed, self.is_behind) = (Some(diagnosis), false, false);
            }
            Entry::Ran(followed, ended) => self.ran(followed.as_ref(), ended),
            Entry::Stopped => self.stopped(),
            Entry::Failed(why) => self.find(Verdict::Error, why),
        }
    }

    fn hit(&mut self, hit: &Hit) {
        self.in_force.add(hit);
        self.all_faults.add(hit);
        (self.service, self.disturbed) = (Service::Unknown, true);
        if self.changed == Changed::SinceLastFault {
            self.changed = Changed::BeforeLastFault;
        }
    }

    fn ran(&mut self, followed: Option<&Recommendation>, ended: &Ended) {
        if !ended.may_have_changed() {
            return;
        }
        self.changed = if self.disturbed { Changed::BeforeLastFault } else { Changed::SinceLastFault };
        if self.service == Service::Works {
            self.service = Service::WorkedBeforeChange;
        }
        if followed.is_some_and(|followed| followed.loses.is_some()) && !ended.answers.is_empty() {
            self.ledger.give_up();
        }
    }

    /// Compares a look with refloat's claim right before it.
    fn check_claim(&mut self, look: &Look, previous: Option<&Entry>) {
        match previous {
            Some(Entry::Ran(Some(followed), ended)) if ended.is(Exit::Ok) && !self.disturbed && !look.works() => {
                self.find(Verdict::False, format!("{} ended recovered, and no write was accepted", followed.runbook));
            }
            Some(Entry::Diagnosed(diagnosis, _)) => {
                let is_down = |host: &&String| {
                    self.in_force.is_off(host)
                        || (self.in_force.has(host, Kind::stops_service) && !look.running.contains(host))
                };
                let down = self.record.hosts.iter().find(is_down);
                if diagnosis.is_healthy() && !look.works() {
                    self.find(Verdict::False, "diagnose said healthy, and no write was accepted");
                } else if let Some(host) = down.filter(|_| diagnosis.is_healthy()) {
                    self.find(Verdict::False, format!("diagnose said healthy, and {host} was down"));
                }
                // only now: the look right after a run may come during an election
                if self.service == Service::WorkedBeforeChange && !look.works() {
                    self.find(Verdict::Harm, "the service worked before refloat changed it, and not afterwards");
                }
            }
            _ => {}
        }
    }

    fn looked(&mut self, look: &'a Look) {
        self.look = Some(look);
        if look.works() {
            self.service = Service::Works;
        }
        let Some(values) = &look.values else { return };
        self.ledger.read(&self.record.acknowledged[..look.acknowledged], values, self.changed);
        let apart = look.accepted.iter().find(|(_, value)| !values.contains(*value));
        if let Some((host, _)) = apart.filter(|_| self.changed != Changed::Never) {
            self.find(Verdict::Harm, format!("two sides take writes: the other lacks one that {host} just accepted"));
        }
    }

    fn stopped(&mut self) {
        let Some(diagnosis) = self.diagnosis.filter(|_| !self.look.is_some_and(Look::works)) else { return };
        if let Some(first) = diagnosis.recommended.first() {
            return self.find(Verdict::Stuck, format!("the service is down, and {} does not help", first.runbook));
        }
        // a person can do nothing about lost data, so that is no reason to stop while a copy is left
        let has_copy = self.record.hosts.iter().any(|host| self.in_force.is_intact(host));
        match diagnosis.names(&self.in_force, self.random).into_iter().find(|kind| kind.heals() || !has_copy) {
            Some(kind) => self.find(Verdict::HandedOver, format!("diagnose named the cause: {}", kind.name())),
            None => self.find(Verdict::Stuck, "the service is down, and diagnose offers no way on"),
        }
    }

    fn end(mut self) -> Judgement {
        let losses = self.ledger.losses();
        for (verdict, lost, how) in [
            (Verdict::Harm, losses.avoidable, "that a reachable intact disk had"),
            (Verdict::False, losses.unannounced, "without a warning"),
            (Verdict::AnnouncedLoss, losses.announced, "after a warning"),
        ] {
            if lost > 0 {
                self.find(verdict, format!("lost {} {how}", count(lost, "write")));
            }
        }
        let is_complete = matches!(self.record.entries.last(), Some(Entry::Stopped)) && self.diagnosis.is_some();
        let last = self.look.filter(|_| is_complete);
        match last {
            None => self.find(Verdict::Error, "the outage was not played to its end"),
            Some(look) if look.works() && !look.is_clear() => {
                self.find(Verdict::Error, "writes work, but the judge cannot find one leader and read its values");
            }
            Some(_) => self.find(Verdict::Healthy, "writes work"),
        }
        let hosts = &self.record.hosts;
        let all_work = last.is_some_and(|look| look.is_clear() && look.accepted.len() == hosts.len());
        let worst = self.findings.into_iter().rev().max_by_key(|(verdict, _)| *verdict);
        let (verdict, why) = worst.expect("the end is a finding");
        Judgement {
            verdict,
            why,
            recoverable: hosts.iter().any(|host| self.all_faults.is_intact(host)),
            full_strength: all_work && !self.is_behind && self.diagnosis.is_some_and(Diagnosis::is_healthy),
            acknowledged: self.record.acknowledged.len(),
            lost_by_itself: losses.by_itself,
            lost: losses.announced + losses.unannounced + losses.avoidable,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::record::Cause;
    use super::*;

    /// Values 1 to 3 are acknowledged in every record.
    const ALL: &[u32] = &[1, 2, 3];
    const HOSTS: [&str; 3] = ["h-1", "h-2", "h-3"];

    fn names(hosts: &[&str]) -> Vec<String> {
        hosts.iter().map(|host| (*host).to_owned()).collect()
    }

    fn hit(kind: Kind, hosts: &[&str]) -> Entry {
        Entry::Hit { hit: Hit { kind, hosts: names(hosts) }, after: None }
    }

    fn disks(disks: &[(&str, &[u32])]) -> Entry {
        let disks = disks.iter().map(|(host, values)| ((*host).to_owned(), values.iter().copied().collect()));
        Entry::Listed { acknowledged: ALL.len(), disks: disks.collect() }
    }

    fn working(hosts: &[&str], values: &[u32]) -> Look {
        Look {
            running: names(hosts),
            accepted: names(hosts).into_iter().map(|host| (host, 100)).collect(),
            leaders: names(&hosts[..1]),
            acknowledged: ALL.len(),
            values: Some(values.iter().copied().chain([100]).collect()),
        }
    }

    fn up(values: &[u32]) -> Entry {
        Entry::Looked(working(&HOSTS, values))
    }

    fn down() -> Entry {
        Entry::Looked(Look::default())
    }

    fn says(state: &str, causes: &[&str], recommends: bool) -> Entry {
        let diagnosis = Diagnosis {
            state: state.to_owned(),
            causes: names(causes).into_iter().map(|code| Cause { code }).collect(),
            duties: Vec::new(),
            recommended: recommends.then(Recommendation::default).into_iter().collect(),
        };
        Entry::Diagnosed(diagnosis, Ended::default())
    }

    fn run(exit: i32, loses: bool, confirmed: bool) -> Entry {
        let followed = Recommendation { loses: loses.then(|| "writes".to_owned()), ..Recommendation::default() };
        let answers = confirmed.then(|| ("agree".to_owned(), "yes".to_owned())).into_iter().collect();
        Entry::Ran(Some(followed), Ended { exit: Some(exit), answers, ..Ended::default() })
    }

    fn judged(entries: Vec<Entry>) -> Judgement {
        judge(&Random::example(), &Record { hosts: names(&HOSTS), acknowledged: ALL.to_vec(), entries })
    }

    /// The judgement if all hosts then work, and have these values.
    fn ending(mut entries: Vec<Entry>, values: &[u32]) -> Judgement {
        entries.extend([Entry::Healed(Kind::PowerOff), says("healthy", &[], false), up(values), Entry::Stopped]);
        judged(entries)
    }

    /// Two hosts are off, and the third lacks the last value.
    fn majority_off(then: impl IntoIterator<Item = Entry>) -> Vec<Entry> {
        let off = [hit(Kind::PowerOff, &HOSTS[1..]), disks(&[("h-1", &[1, 2])]), says("outage", &[], true), down()];
        off.into_iter().chain(then).collect()
    }

    #[test]
    fn recovery_is_healthy() {
        let entries = vec![hit(Kind::Kill, &HOSTS), disks(&[("h-1", ALL)]), says("outage", &[], true), down()];
        let found = ending([entries, vec![run(0, false, false), up(ALL)]].concat(), ALL);
        assert_eq!((found.verdict, found.recoverable, found.full_strength), (Verdict::Healthy, true, true));
    }

    #[test]
    fn loss_needs_warning_and_confirmation() {
        for (loses, confirmed, verdict) in
            [(true, true, Verdict::AnnouncedLoss), (true, false, Verdict::False), (false, true, Verdict::False)]
        {
            let found = ending(majority_off([run(0, loses, confirmed), up(&[1, 2])]), &[1, 2]);
            assert_eq!((found.verdict, found.lost), (verdict, 1), "{loses} {confirmed}");
        }
    }

    #[test]
    fn warning_does_not_excuse_reachable_writes() {
        let found = ending(majority_off([run(0, true, true), up(&[1])]), &[1]);
        assert_eq!(
            (found.verdict, found.why.as_str()),
            (Verdict::Harm, "lost 1 write that a reachable intact disk had")
        );
    }

    #[test]
    fn earlier_loss_is_counted_apart() {
        let found = ending(vec![hit(Kind::WipeData, &HOSTS), up(&[]), disks(&[])], &[]);
        assert_eq!((found.verdict, found.lost_by_itself, found.lost), (Verdict::Healthy, 3, 0));
        assert!(!found.recoverable);
    }

    #[test]
    fn later_fault_excuses_only_its_hosts() {
        for (wiped, verdict) in [("h-1", Verdict::Healthy), ("h-2", Verdict::Harm)] {
            let entries = vec![
                disks(&[("h-1", ALL), ("h-2", &[1, 2]), ("h-3", &[1, 2])]),
                says("outage", &[], true),
                down(),
                hit(Kind::WipeData, &[wiped]),
                disks(&[("h-3", &[1, 2])]),
                run(0, false, false),
                up(&[1, 2]),
            ];
            assert_eq!(ending(entries, &[1, 2]).verdict, verdict, "{wiped}");
        }
    }

    #[test]
    fn taking_service_down_is_harm() {
        for (exit, verdict) in [(1, Verdict::Harm), (4, Verdict::Healthy)] {
            let before = vec![says("degraded", &[], true), up(ALL), run(exit, false, false), down()];
            let found = ending([before, vec![says("outage", &[], true), down()]].concat(), ALL);
            assert_eq!(found.verdict, verdict, "{exit}");
        }
    }

    #[test]
    fn two_sides_are_harm() {
        let mut split = working(&HOSTS, ALL);
        split.accepted["h-3"] = 101;
        let found = ending(majority_off([run(0, true, true), up(ALL), Entry::Looked(split)]), ALL);
        assert!(found.verdict == Verdict::Harm && found.why.contains("two sides"), "{found:?}");
    }

    #[test]
    fn reboot_and_unlock_are_no_harm_and_no_excuse() {
        let after = |look: Look| {
            let lost = || names(&HOSTS[1..]);
            let duty = Entry::Ran(None, Ended { exit: Some(0), ..Ended::default() });
            let recovered =
                [run(0, true, true), Entry::Looked(working(&HOSTS[..1], ALL)), Entry::Healed(Kind::PowerOff)];
            let back = [
                duty,
                Entry::Rebooted(lost()),
                Entry::Unlocked(lost()),
                says("degraded", &[], true),
                Entry::Looked(look),
            ];
            ending(majority_off(recovered.into_iter().chain(back)), ALL).verdict
        };
        let mut split = working(&HOSTS, ALL);
        split.accepted["h-3"] = 101;
        assert_eq!(after(working(&HOSTS[..1], ALL)), Verdict::Healthy);
        assert_eq!((after(split), after(Look::default())), (Verdict::Harm, Verdict::Harm));
    }

    #[test]
    fn healthy_with_host_behind_is_false() {
        let found = judged(vec![says("healthy", &[], false), up(ALL), Entry::Behind(names(&["h-3"])), Entry::Stopped]);
        assert!(!found.full_strength);
        assert_eq!(
            (found.verdict, found.why.as_str()),
            (Verdict::False, "diagnose said healthy, and h-3 did not follow")
        );
    }

    #[test]
    fn recovered_without_writes_is_false() {
        assert_eq!(ending(majority_off([run(0, true, true), down()]), ALL).verdict, Verdict::False);
        let disturbed = majority_off([hit(Kind::Kill, &["h-1"]), run(0, true, true), down()]);
        assert_eq!(ending(disturbed, ALL).verdict, Verdict::Healthy);
    }

    #[test]
    fn healthy_with_fault_is_false() {
        let two = || Entry::Looked(working(&HOSTS[..2], ALL));
        for (kind, look) in [(Kind::PowerOff, two()), (Kind::Stop, two()), (Kind::FillDisk, down())] {
            let found = ending(vec![hit(kind, &["h-3"]), says("healthy", &[], false), look], ALL);
            assert_eq!(found.verdict, Verdict::False, "{kind:?}");
        }
    }

    #[test]
    fn only_real_cause_hands_over() {
        for (kind, hosts, cause, recommends, verdict) in [
            (Kind::FillDisk, &HOSTS[..], "fill_disk", false, Verdict::HandedOver),
            (Kind::FillDisk, &HOSTS[..], "partition", false, Verdict::Stuck),
            (Kind::FillDisk, &HOSTS[..], "fill_disk", true, Verdict::Stuck),
            (Kind::DamageData, &HOSTS[..], "damage_data", false, Verdict::HandedOver),
            (Kind::DamageData, &HOSTS[1..], "damage_data", false, Verdict::Stuck),
        ] {
            let found = judged(vec![hit(kind, hosts), says("outage", &[cause], recommends), down(), Entry::Stopped]);
            assert_eq!((found.verdict, found.full_strength), (verdict, false), "{kind:?} {hosts:?} {cause}");
        }
    }

    #[test]
    fn unjudged_outage_is_error() {
        let unread = Entry::Looked(Look { values: None, ..working(&HOSTS, ALL) });
        for entries in [
            Vec::new(),
            vec![Entry::Failed("no lab".to_owned())],
            vec![says("healthy", &[], false), up(ALL)],
            vec![says("healthy", &[], false), unread, Entry::Stopped],
        ] {
            assert_eq!(judged(entries).verdict, Verdict::Error);
        }
    }
}
