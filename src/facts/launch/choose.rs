//! Collects the processes and services that match, and puts them in order.

use std::collections::BTreeSet;

use super::ask::Answers;
use super::container;
use super::model::{Launch, LaunchSubject, base};
use super::process::Table;
use super::service::{Role, Service};
use crate::ReadFailure;

/// The keys of a unit that name a program without starting it.
const ASIDES: &str = "Description Documentation After Before Wants Requires WantedBy PartOf Conflicts User Group";

pub(super) fn servers(answers: &Answers, subject: &LaunchSubject) -> Vec<Launch> {
    let named = subject.service.as_deref().filter(|name| !name.is_empty()).and_then(|name| Service::ask(answers, name));
    let installed: Vec<&str> =
        subject.names().filter_map(|name| answers.ask("program", name, "")?.line("path")).collect();
    let names = mentioning(answers, subject, named.map(|named| named.name));
    let Some(host) = answers.ask("host", "", "") else { return vec![Launch::default()] };
    let table = Table::new(answers, subject, host);

    let mut all = if subject.next_start { Vec::new() } else { table.servers(named) };
    let is_named = |launch: &Launch| named.is_some_and(|named| launch.service.as_deref() == Some(named.name));
    let has =
        |all: &[Launch], service: Service<'_>| all.iter().any(|launch| launch.service.as_deref() == Some(service.name));
    // the first reading of a running server has not seen its process yet, and must not start on its scripts
    let is_settled = !answers.waits_for("process");
    if let Some(Role::Starts(launch) | Role::Unclear(launch)) =
        named.filter(|named| is_settled && !has(&all, *named)).map(|named| named.role(answers, subject))
    {
        all.push(launch);
    }
    let with_disabled = subject.with_disabled || !all.iter().any(is_named);
    let mut services: Vec<Service<'_>> = names.iter().filter_map(|name| Service::ask(answers, name)).collect();
    services.sort_by_key(|service| !service.is_enabled());
    let mut unclear = None;
    for service in services.iter().filter(|service| is_settled && (with_disabled || service.is_enabled())) {
        match (!has(&all, *service)).then(|| service.role(answers, subject)) {
            Some(Role::Starts(launch)) => all.push(launch),
            Some(Role::Unclear(launch)) if subject.is_program(service.name) => unclear = unclear.or(Some(launch)),
            _ => {}
        }
    }
    if is_settled && host.get("engines").is_some() {
        add_containers(answers, subject, &table, &mut all);
    }
    // a process without a service may be that of the stopped service, started by hand
    all.sort_by_key(|launch| match (launch.running == Some(true), is_named(launch)) {
        (true, true) => 0,
        (true, false) if launch.service.is_none() => 1,
        (false, true) => 2,
        (true, false) => 3,
        (false, false) => 4,
    });
    if all.is_empty() {
        let program = installed.first().map(|path| (*path).to_owned());
        all.push(unclear.unwrap_or(Launch { found: Some(false), running: Some(false), program, ..Launch::default() }));
    }

    let unasked = named.iter().chain(&services).find_map(|service| service.error());
    let services: Vec<String> = all.iter().map(|launch| launch.service.clone().unwrap_or_default()).collect();
    for (nth, launch) in all.iter_mut().enumerate() {
        launch.others = [&services[..nth], &services[nth + 1..]].concat();
        if launch.pid.is_none() && !table.is_complete() {
            (launch.running, launch.found) = (None, launch.found.filter(|found| *found));
            launch.fail(ReadFailure("/proc hides the processes of other users: add `sudo: true`".into()));
        }
        if let Some(error) = unasked.clone()
            && launch.pid.is_none()
        {
            launch.found = launch.found.filter(|found| *found);
            launch.fail(error);
        }
        if launch.pid.is_none() && launch.error.is_some() {
            launch.program = launch.program.take().or_else(|| installed.first().map(|path| (*path).to_owned()));
        }
    }
    all
}

/// Gives the processes in containers their supervisors, and adds the containers that would start a server.
/// A server that the host itself runs needs no look at them.
fn add_containers(answers: &Answers, subject: &LaunchSubject, table: &Table<'_>, all: &mut Vec<Launch>) {
    let is_contained = |launch: &Launch| launch.pid.is_some() && launch.container.is_some() && launch.service.is_none();
    if !all.is_empty() && !all.iter().any(is_contained) {
        return;
    }
    let (containers, error) = container::on_host(answers);
    for container in containers {
        let runs = |launch: &Launch| match (launch.pid, container.pid) {
            (Some(pid), Some(top)) => table.descends(pid, top),
            _ => container.service.starts_with("kubelet:") && container.starts(answers, subject),
        };
        match all.iter_mut().find(|launch| is_contained(launch) && runs(launch)) {
            Some(launch) => container.adopt(answers, subject, launch),
            None => all.extend(container.stopped(answers, subject)),
        }
    }
    if all.is_empty() {
        all.extend(error.map(|error| Launch { error: Some(error.0), ..Launch::default() }));
    }
}

/// The other services that may start the program.
fn mentioning<'a>(answers: &'a Answers, subject: &'a LaunchSubject, named: Option<&str>) -> BTreeSet<&'a str> {
    let found: Vec<&str> = subject.names().filter_map(|name| answers.ask("mentions", name, "")?.get("lines")).collect();
    let service = |line: &'a str| {
        let (path, text) = line.split_once(':').filter(|(path, _)| path.starts_with('/'))?;
        let key = text.split('=').next()?.trim();
        if key.starts_with('#') || ASIDES.split(' ').any(|aside| aside == key) {
            return None;
        }
        let path = path.rsplit_once(".service.d/").map_or(path, |(unit, _)| unit);
        Some(base(path.trim_end_matches("/run").trim_end_matches(".service"))).filter(|name| !name.ends_with('@'))
    };
    let names = found.into_iter().flat_map(str::lines).filter_map(service).chain(subject.names().map(base));
    names.filter(|name| Some(*name) != named).collect()
}
