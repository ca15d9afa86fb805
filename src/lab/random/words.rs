//! Reads an outage from the words in which it is shown.

use super::act::{Chore, How, Interruption, Moment, Move, REPAIR, Reaction, Word as _};
use super::condition::Condition;
use super::file::RandomSettings;
use super::outage::{GeneratedOutage, Hit, THEN, When, roles};
use super::record::Recommendation;

/// The word before a runbook that the person chooses.
pub(super) const RUN: &str = "run";

/// Why a text is not a valid outage of a drill.
#[derive(Debug, thiserror::Error)]
pub enum NoOutage {
    #[error("no {what} `{name}`; available: {known}")]
    Unknown { what: &'static str, name: String, known: String },
    #[error("expected `LAB: FAULT HOST...; FAULT HOST...` or `LAB from HOST: ...`")]
    Form,
    #[error("the fault `{0}` needs hosts, or roles such as `leader`")]
    NoHosts(String),
    #[error("expected `@N` from 1 on, or `@duty`, before at most one fault; found `@{0}`")]
    When(String),
    #[error("expected `run RUNBOOK NAME=VALUE...`")]
    Run,
    #[error("a partition needs hosts on its other side")]
    OneSide,
    #[error("expected `@N` from 0 on, or `@STEP`, before `{0}`")]
    Moment(&'static str),
    #[error(
        "after an interruption, expected faults or `repair`, and then `resume`, `undo`, `take-over` or `delete-copies`"
    )]
    NoReaction,
    #[error("`{0}` needs the journal, which is lost with the laptop; use `take-over`")]
    NoJournal(&'static str),
    #[error("`restore-backup` needs the key `restore` in the drill")]
    NoRestore,
    #[error("`{0}` is out of place; expected `LAB: FAULTS; CHORE; @N INTERRUPTION; FAULTS; REACTION; then: FAULTS`")]
    Order(String),
}

pub(super) fn unknown<S: AsRef<str>>(what: &'static str, name: &str, known: impl Iterator<Item = S>) -> NoOutage {
    let known: Vec<String> = known.map(|name| name.as_ref().to_owned()).collect();
    NoOutage::Unknown { what, name: name.to_owned(), known: known.join(", ") }
}

impl RandomSettings {
    /// Reads an outage from the words in which it is shown.
    pub fn outage(&self, words: &str) -> Result<GeneratedOutage, NoOutage> {
        let (head, body) = words.split_once(':').ok_or(NoOutage::Form)?;
        let mut outage = self.head(head)?;
        let lab = &outage.lab.clone();
        let items: Vec<&str> = body.split(';').map(str::trim).filter(|item| !item.is_empty()).collect();
        let (items, again) =
            items.split_at(items.iter().position(|item| item.starts_with(THEN)).unwrap_or(items.len()));
        let mut items = items.iter().copied().peekable();
        while let Some(item) = items.next_if(|item| Chore::named(item).is_none() && interrupts(item).is_none()) {
            self.add_to_first_act(&mut outage, item)?;
        }
        outage.chore = items.next_if(|item| Chore::named(item).is_some()).and_then(Chore::named);
        if outage.chore == Some(Chore::RestoreBackup) && self.restore.is_none() {
            return Err(NoOutage::NoRestore);
        }
        if let Some((moment, how)) = items.next_if(|item| interrupts(item).is_some()).and_then(interrupts) {
            let moment = Moment::named(moment).ok_or(NoOutage::Moment(how.word()))?;
            let mut meanwhile = Vec::new();
            while let Some(item) = items.next_if(|item| Reaction::named(item).is_none()) {
                meanwhile.push(if item == REPAIR { Move::Repair } else { Move::Hit(self.hit(item, lab)?) });
            }
            let reaction = items.next().and_then(Reaction::named).ok_or(NoOutage::NoReaction)?;
            if !reaction.can_follow(how) {
                return Err(NoOutage::NoJournal(reaction.word()));
            }
            outage.interruption = Some(Interruption { moment, how, meanwhile, reaction });
        }
        if let Some(item) = items.next() {
            return Err(NoOutage::Order(item.to_owned()));
        }
        for (at, item) in again.iter().enumerate() {
            outage.again.push(self.hit(if at == 0 { item[THEN.len()..].trim() } else { item }, lab)?);
        }
        Ok(outage)
    }

    /// Reads `LAB from HOST with CONDITION`.
    fn head(&self, head: &str) -> Result<GeneratedOutage, NoOutage> {
        let (head, condition) = match head.split_once(" with ") {
            Some((head, name)) => (head, Some(condition(name.trim())?)),
            None => (head, None),
        };
        let (lab, from) = head.split_once(" from ").map_or((head, None), |(lab, host)| (lab, Some(host.trim())));
        let all = &self.labs.get(lab).ok_or_else(|| unknown("lab", lab, self.labs.keys()))?.hosts;
        if let Some(other) = from.filter(|from| !all.iter().any(|host| host == from)) {
            return Err(unknown("host", other, all.iter()));
        }
        Ok(GeneratedOutage {
            lab: lab.to_owned(),
            from: from.map(str::to_owned),
            condition,
            ..GeneratedOutage::default()
        })
    }

    fn add_to_first_act(&self, outage: &mut GeneratedOutage, item: &str) -> Result<(), NoOutage> {
        let (first, rest) = item.split_once(' ').unwrap_or((item, ""));
        match first.strip_prefix('@') {
            None if first == RUN => outage.chosen.push(chosen(rest).ok_or(NoOutage::Run)?),
            None => outage.before.push(self.hit(item, &outage.lab)?),
            Some(word) => {
                let when = if outage.during.is_none() { When::named(word) } else { None };
                let when = when.ok_or_else(|| NoOutage::When(word.to_owned()))?;
                outage.during = Some((when, self.hit(rest, &outage.lab)?));
            }
        }
        Ok(())
    }

    fn hit(&self, words: &str, lab: &str) -> Result<Hit, NoOutage> {
        let is_word = How::named(words).is_some() || Reaction::named(words).is_some() || Chore::named(words).is_some();
        if is_word || words == REPAIR || words.starts_with('@') || words.starts_with(THEN) {
            return Err(NoOutage::Order(words.to_owned()));
        }
        let (name, named) = words.split_once(' ').unwrap_or((words, ""));
        let all = &self.labs[lab].hosts;
        let kind = self.faults_of(lab).find(|(known, _)| *known == name).map(|(_, rule)| rule.kind);
        let kind = kind.ok_or_else(|| unknown("fault", name, self.faults_of(lab).map(|(name, _)| name)))?;
        let named: Vec<&str> = named.split_whitespace().collect();
        if named.is_empty() {
            return Err(NoOutage::NoHosts(name.to_owned()));
        }
        let known: Vec<String> =
            all.iter().cloned().chain(roles(all.len()).filter(|role| !all.contains(role))).collect();
        if let Some(other) = named.iter().find(|name| !known.iter().any(|host| host == **name)) {
            return Err(unknown("host", other, known.iter()));
        }
        let hosts: Vec<String> = known.into_iter().filter(|host| named.contains(&host.as_str())).collect();
        if kind.has_sides() && hosts.len() >= all.len() {
            return Err(NoOutage::OneSide);
        }
        Ok(Hit { kind, name: name.to_owned(), hosts })
    }
}

fn condition(name: &str) -> Result<Condition, NoOutage> {
    let mut all = Condition::ALL.into_iter();
    all.find(|known| known.name() == name)
        .ok_or_else(|| unknown("condition", name, Condition::ALL.map(Condition::name).iter()))
}

/// Reads `RUNBOOK NAME=VALUE...`.
fn chosen(words: &str) -> Option<Recommendation> {
    let mut words = words.split_whitespace();
    let runbook = words.next()?.to_owned();
    let params = words.map(|word| word.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned())));
    Some(Recommendation::chosen(runbook, params.collect::<Option<_>>()?))
}

/// Reads `@MOMENT HOW`.
fn interrupts(item: &str) -> Option<(&str, How)> {
    let (moment, how) = item.strip_prefix('@')?.split_once(' ')?;
    Some((moment, How::named(how.trim())?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrong_words_are_refused() {
        for (words, why) in [
            ("three", "expected `LAB:"),
            ("two: kill h-1", "no lab `two`; available: one, three"),
            ("one with rain: kill h-1", "no condition `rain`; available: slow_start"),
            ("one: kill", "the fault `kill` needs hosts"),
            ("one: melt h-1", "no fault `melt`"),
            ("one: kill h-2", "no host `h-2`; available: h-1"),
            ("one from h-2: kill h-1", "no host `h-2`; available: h-1"),
            ("one: run db/start fast", "expected `run RUNBOOK"),
            ("one: partition h-1", "its other side"),
            ("one: @0 kill h-1", "expected `@N` from 1 on"),
            ("one: @1 kill h-1; @2 kill h-1", "at most one"),
            ("one: @duty ctrl-c; resume", "or `@STEP`, before `ctrl-c`"),
            ("one: @-1 ctrl-c; resume", "expected `@N` from 0 on"),
            ("one: ctrl-c; resume", "`ctrl-c` is out of place"),
            ("one: @1 ctrl-c; repair", "and then `resume`"),
            ("one: @1 ctrl-c; then: kill h-1", "and then `resume`"),
            ("one: @1 lose-laptop; undo", "`undo` needs the journal"),
            ("one: kill h-1; resume", "`resume` is out of place"),
            ("one: @1 ctrl-c; resume; kill h-1", "`kill h-1` is out of place"),
            ("one: @1 ctrl-c; @2 ctrl-c; resume", "`@2 ctrl-c` is out of place"),
            ("one: delete-copies; kill h-1", "`kill h-1` is out of place"),
            ("one: then: kill h-1; then: kill h-1", "is out of place"),
            ("one: kill h-1; then:", "no fault ``"),
        ] {
            let error = RandomSettings::example().outage(words).unwrap_err().to_string();
            assert!(error.contains(why), "{words}: {error}");
        }
    }

    #[test]
    fn faults_belong_to_their_act() {
        let words = "three: kill h-1; @2 stop h-2; delete-copies; @0 ctrl-c; repair; reboot leader; resume; \
                     then: destroy h-2 h-3; stop h-1";
        let outage = RandomSettings::example().outage(words).unwrap();
        let interruption = outage.interruption.as_ref().unwrap();
        assert_eq!((outage.before.len(), interruption.meanwhile.len(), outage.again.len()), (1, 2, 2));
        assert_eq!((outage.chore, interruption.reaction), (Some(Chore::DeleteCopies), Reaction::Resume));
        assert_eq!(outage.to_string(), words);
    }

    #[test]
    fn deletion_after_an_interruption_is_no_chore() {
        let outage = RandomSettings::example().outage("one:  @3  lose-laptop ;delete-copies;").unwrap();
        assert_eq!((outage.chore, outage.to_string().as_str()), (None, "one: @3 lose-laptop; delete-copies"));
    }

    #[test]
    fn interruption_may_name_its_step() {
        let outage = RandomSettings::example().outage("one: @put-aside ctrl-c; undo").unwrap();
        assert_eq!(outage.to_string(), "one: @put-aside ctrl-c; undo");
        assert_eq!(outage.interruption.unwrap().moment, Moment::During("put-aside".to_owned()));
    }

    #[test]
    fn own_fault_may_be_named_like_a_reaction() {
        let mut random = RandomSettings::example();
        random.faults.insert("resume".to_owned(), random.faults["kill"].clone());
        let words = "one: resume h-1; @1 ctrl-c; resume h-1; resume";
        assert_eq!(random.outage(words).unwrap().hits().count(), 2);
    }

    #[test]
    fn restore_needs_its_key() {
        let random = RandomSettings { restore: None, ..RandomSettings::example() };
        assert!(matches!(random.outage("one: restore-backup"), Err(NoOutage::NoRestore)));
    }
}
