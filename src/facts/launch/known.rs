//! Adds what the inventory says about a service to what its host shows.

use super::ask::Answers;
use super::model::{COMMANDS, Launch, LaunchSubject};
use super::script::Start;
use super::service::{Role, Service};
use crate::ReadFailure;
use refloat_base::service::{ServiceCommands, ServiceDescription, ServiceDescriptions};

pub(super) fn complete(
    answers: &Answers,
    subject: &LaunchSubject,
    services: &ServiceDescriptions,
    all: &mut Vec<Launch>,
) {
    let is_meant = |(name, known): &(&String, &ServiceDescription)| {
        subject.service.as_ref() == Some(name) || subject.is_program(known.program.as_deref().unwrap_or(name))
    };
    for (name, known) in services {
        if let Some(stopped) =
            known.commands.as_ref().and_then(|commands| by_commands(answers, subject, name, commands))
        {
            all.retain(|launch| {
                launch.pid.is_some() || launch.found != Some(false) && launch.service.as_ref() != Some(name)
            });
            match all
                .iter_mut()
                .find(|launch| launch.pid.is_some() && launch.service.as_ref().is_none_or(|own| own == name))
            {
                Some(launch) => {
                    (launch.supervisor, launch.service, launch.parent) = (stopped.supervisor, stopped.service, None);
                }
                None => all.insert(0, stopped),
            }
        } else if let Some(first) = all.first_mut()
            && known.commands.is_some()
            && is_meant(&(name, known))
        {
            let program = subject.programs.join(" or ");
            first.fail(ReadFailure(format!("`runs` of the service {name} in the inventory does not start {program}")));
        } else if let Some(first) = all.first_mut().filter(|launch| launch.pid.is_none() && is_meant(&(name, known))) {
            as_last_seen(answers, subject, (name, known), first);
        }
    }
}

/// The start by a command line, unless that is of another program.
fn by_commands(answers: &Answers, subject: &LaunchSubject, name: &str, commands: &ServiceCommands) -> Option<Launch> {
    let source = format!("`runs` of the service {name} in the inventory");
    let mut start = Start::new(answers, subject, &source);
    start.read(&source, &commands.runs);
    let supervisor = Some(COMMANDS.into());
    let service = Some(name.into());
    Some(Launch { found: Some(true), running: Some(false), supervisor, service, ..start.server? })
}

/// Fills in a server that does not run, and that its host does not show or explain.
fn as_last_seen(
    answers: &Answers,
    subject: &LaunchSubject,
    (name, known): (&str, &ServiceDescription),
    target: &mut Launch,
) {
    let program = known.program.as_deref().and_then(|path| answers.ask("program", path, "")?.line("path"));
    if target.found == Some(false) {
        match (Service::ask(answers, name).map(|service| service.role(answers, subject)), program) {
            (Some(Role::Starts(launch) | Role::Unclear(launch)), _) => *target = launch,
            (_, Some(program)) => {
                let why = format!("{program} ran as the service {name}, which no supervisor of this host shows now");
                (target.found, target.service, target.error) = (Some(true), Some(name.into()), Some(why));
            }
            (_, None) => return,
        }
    }
    if target.error.is_some() {
        target.program = program.map(Into::into).or(target.program.take());
        target.data.clone_from(&known.data);
    }
}
