//! Questions to a host. A pure reading looks up answers, and runs again once the missing ones are fetched together.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use indexmap::IndexMap;

use crate::{FactHost, ReadFailure};

const SCRIPT: &str = concat!(include_str!("../runsvdirs.sh"), include_str!("ask.sh"));
const MAX_ROUNDS: usize = 16;
const MAX_QUESTIONS: usize = 500;
/// The script sends one byte more of a longer file.
const MAX_FILE: usize = 1 << 20;

/// A kind that `ask.sh` knows, and its two texts.
pub(super) type Question = (&'static str, String, String);

/// The parts of one answer, by name.
#[derive(Clone, Debug, Default)]
pub(super) struct Answer(pub IndexMap<String, String>);

impl Answer {
    pub fn failed(&self, part: &str) -> bool {
        self.0.contains_key(&format!("{part}!"))
    }

    pub fn get(&self, part: &str) -> Option<&str> {
        if self.failed(part) { None } else { self.0.get(part).map(String::as_str) }
    }

    pub fn line(&self, part: &str) -> Option<&str> {
        self.get(part).map(|text| text.trim_end_matches('\n'))
    }

    /// The name in the part `user`, or the ID of a user without a name.
    pub fn user(&self) -> Option<String> {
        let (id, name) = self.line("user")?.split_once(' ')?;
        Some(if name == "UNKNOWN" { id } else { name }.into())
    }

    /// The text of the file at `path`; `None` if it is missing.
    pub fn file(&self, part: &str, path: &str) -> Result<Option<&str>, ReadFailure> {
        match self.get(part) {
            _ if self.failed(part) => Err(denied(path)),
            Some(text) if text.len() > MAX_FILE => Err(ReadFailure(format!("{path} is larger than 1 MiB"))),
            text => Ok(text),
        }
    }
}

pub(super) fn denied(what: &str) -> ReadFailure {
    ReadFailure(format!("cannot read {what}: add `sudo: true`"))
}

/// The host's answers so far.
#[derive(Debug, Default)]
pub(super) struct Answers {
    known: BTreeMap<Question, Answer>,
    missing: RefCell<BTreeSet<Question>>,
}

impl Answers {
    /// `None` means that this reading will be repeated, so its result does not count.
    pub fn ask(&self, kind: &'static str, subject: &str, more: &str) -> Option<&Answer> {
        let question = (kind, subject.replace('\0', ""), more.replace('\0', ""));
        let answer = self.known.get(&question);
        let mut missing = self.missing.borrow_mut();
        if answer.is_none() && missing.len() <= MAX_QUESTIONS {
            missing.insert(question);
        }
        answer
    }

    pub fn waits_for(&self, kind: &str) -> bool {
        self.missing.borrow().iter().any(|question| question.0 == kind)
    }

    pub fn file(&self, path: &str) -> Result<Option<&str>, ReadFailure> {
        self.ask("file", path, "").map_or(Ok(None), |answer| answer.file("text", path))
    }
}

/// Repeats a reading until it has all its answers.
pub(super) async fn settle<T>(host: &dyn FactHost, read: impl Fn(&Answers) -> T) -> Result<T, ReadFailure> {
    let mut answers = Answers::default();
    for _ in 0..MAX_ROUNDS {
        let result = read(&answers);
        let missing = answers.missing.take();
        if missing.is_empty() {
            return Ok(result);
        }
        if answers.known.len() + missing.len() > MAX_QUESTIONS {
            break;
        }
        let args: Vec<&str> = missing.iter().flat_map(|(kind, subject, more)| [*kind, subject, more]).collect();
        let said = split(&host.run(SCRIPT, &args).await?).filter(|said| said.len() == missing.len());
        let said =
            said.ok_or_else(|| ReadFailure("the host's answer about its processes and services is cut off".into()))?;
        answers.known.extend(missing.into_iter().zip(said));
    }
    Err(ReadFailure("too many processes, scripts and files take part in its start".into()))
}

fn split(said: &[u8]) -> Option<Vec<Answer>> {
    let said = String::from_utf8_lossy(said);
    let (mark, rest) = said.split_once('\n').filter(|(mark, _)| !mark.is_empty())?;
    let mut answers: Vec<Answer> = Vec::new();
    for part in rest.split(mark).skip(1) {
        match part.split_once('\n')? {
            ("", _) => answers.push(Answer::default()),
            (name, text) => drop(answers.last_mut()?.0.insert(name.into(), text.into())),
        }
    }
    answers.pop().filter(|end| end.0.is_empty()).map(|_| answers)
}
