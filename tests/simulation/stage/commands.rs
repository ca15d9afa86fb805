//! The commands of generated runbooks: `VERB STEP HOST ITEM VALUE`. `HOST` is the host that the step is about.

use std::fmt;

use refloat_action::simulated::{bad, good};
use refloat_transport::{CommandAnswer, HostCommand};
use secrecy::ExposeSecret as _;

use super::world::{Effect, World};
use crate::story::book::{Body, Book, Host, Id};
use crate::story::yaml::NOTHING;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verb {
    Change,
    Revert,
    Save,
    /// A backup that is made again after a gap.
    SaveAgain,
    Restart,
}

/// A command that changes a host.
#[derive(Clone, Debug)]
pub struct CommandLine {
    pub verb: Verb,
    pub step: Id,
    pub subject: Host,
    pub item: String,
    /// Its last argument, or its secret.
    pub value: String,
}

pub fn words(command: &HostCommand) -> Vec<String> {
    shlex::split(&command.script).unwrap_or_default()
}

impl CommandLine {
    /// `None` for the scripts of refloat, except that which restarts a service.
    pub fn parse(command: &HostCommand, host: Host) -> Option<Self> {
        if command.call == "service" {
            let step = Id::parse(command.argv.as_ref()?.first()?)?;
            return Some(Self {
                verb: Verb::Restart,
                step,
                subject: host,
                item: NOTHING.into(),
                value: NOTHING.into(),
            });
        }
        let [verb, step, subject, item, value] = <[String; 5]>::try_from(words(command)).ok()?;
        let (verb, value) = match verb.as_str() {
            "change" => (Verb::Change, value),
            "revert" => (Verb::Revert, value),
            "save" => (if value.ends_with('+') { Verb::SaveAgain } else { Verb::Save }, NOTHING.to_owned()),
            _ => return None,
        };
        let secret = command.env.first().map(|(_, secret)| secret.expose_secret().to_owned());
        Some(Self {
            verb,
            step: Id::parse(&step)?,
            subject: Host::parse(&subject)?,
            item,
            value: secret.unwrap_or(value),
        })
    }

    pub fn effect(&self) -> Effect {
        (self.step, self.subject, self.item.clone())
    }

    pub fn take_effect(&self, world: &mut World) {
        world.lost.remove(&self.effect());
        if self.verb == Verb::Revert {
            world.effects.remove(&self.effect());
        } else {
            world.effects.insert(self.effect());
            world.unsaved.remove(&(self.step, self.subject));
        }
    }
}

impl fmt::Display for CommandLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} {} {} {} {}", self.verb, self.step, self.subject, self.item, self.value)
    }
}

/// Answers the command of a probe.
pub fn answer_probe(command: &HostCommand, book: &Book, world: &World) -> CommandAnswer {
    let holds = |holds: bool| CommandAnswer { exit: i32::from(!holds), ..CommandAnswer::default() };
    let words = words(command);
    let answer = || {
        let [verb, step, subject, rest @ ..] = &words[..] else { return None };
        let step = Id::parse(step)?;
        let subject = Host::parse(subject)?;
        match (verb.as_str(), rest, book.step(step).map(|step| &step.body)) {
            ("has", [item], _) => Some(holds(world.effects.contains(&(step, subject, item.clone())))),
            ("healthy", [], _) => Some(holds(!world.sick.contains(&(step, subject)))),
            ("show", [], Some(Body::Gather(reading))) => {
                let variant = world.reading(step, subject);
                let lines =
                    if reading.is_list { reading.list(step, variant) } else { vec![reading.word(step, variant)] };
                Some(good(lines.join("\n") + "\n"))
            }
            _ => None,
        }
    };
    answer().unwrap_or_else(|| bad(127, format_args!("{}: not found", command.script)))
}
