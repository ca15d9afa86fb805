//! Renders the commands and answers of `random` with the names of the lab's kit and the current addresses.

use std::sync::LazyLock;

use indexmap::IndexMap;
use regex::Regex;

use crate::names::Names;
use crate::stored::{self, Stored};
use crate::{Isolation, LabEndpoint, LabError};
use refloat_base::diag::Diagnostics;
use refloat_base::secret::Redactor;
use refloat_base::span::Sources;
use refloat_template::{Shell, Text, Value};
use refloat_text::Sp;

use super::world::LabChoice;

/// Braces without one of these names are text, such as a format for `docker inspect`.
static READS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\{\{([^}]*[^\w.}])?(hosts?|groups|settings|values|logs|lab)\b").expect("a valid pattern")
});

/// The texts of one lab.
pub(super) struct Texts<'a> {
    world: &'a LabChoice,
    mode: Isolation,
    /// The values of its kit; none before it has started.
    values: IndexMap<String, Stored>,
    secrets: Redactor,
}

impl<'a> Texts<'a> {
    pub(super) fn new(world: &'a LabChoice, mode: Isolation, values: IndexMap<String, Stored>) -> Self {
        let secrets = Redactor::default();
        values.values().for_each(|value| stored::learn(&value.value(), &secrets));
        Self { world, mode, values, secrets }
    }

    /// Before the lab has started.
    pub(super) fn foreseen(world: &'a LabChoice) -> Self {
        Self::new(world, Isolation::Root, IndexMap::new())
    }

    /// Reports the mistakes of the commands, and of the lab's answers.
    pub(super) fn check<'c>(
        &self,
        commands: impl Iterator<Item = &'c Sp<String>>,
        sources: &Sources,
        diags: &Diagnostics,
    ) {
        let Some(host) = self.world.hosts.first() else { return };
        let on_host = self.names(Some(host), &[]);
        let elsewhere = self.names(None, &[]);
        for text in commands.filter_map(template) {
            on_host.check(&text, sources, diags);
        }
        for text in self.world.answers.values().flat_map(|given| &given.0) {
            elsewhere.check(text, sources, diags);
        }
    }

    /// `moved` has the hosts that may have left their first addresses.
    fn names(&self, host: Option<&str>, moved: &[LabEndpoint]) -> Names {
        let mut spec = self.world.spec.clone();
        for host in &mut spec.hosts {
            host.address =
                moved.iter().find(|place| place.name == host.name).map_or(host.address, |place| place.address);
        }
        spec.names(self.mode, &self.values, host)
    }

    /// A command for a host. It may have secrets.
    pub(super) fn command(&self, written: &Sp<String>, host: &str, moved: &[LabEndpoint]) -> Result<String, LabError> {
        let Some(text) = template(written) else { return Ok(written.value.clone()) };
        let rendered = text.render(&self.names(Some(host), moved)).map_err(|error| self.wrong(host, &error))?;
        match rendered.unknown.first() {
            Some(_) => Err(self.wrong(host, &"a value is not known")),
            None => Ok(rendered.text),
        }
    }

    /// The person's answers, by the id of the step. They may contain secrets.
    pub(super) fn answers(&self, moved: &[LabEndpoint]) -> Result<IndexMap<String, Vec<String>>, LabError> {
        let names = self.names(None, moved);
        let mut all = IndexMap::new();
        for (step, given) in &self.world.answers {
            let mut items = Vec::new();
            for text in &given.0 {
                let value = text.value(&names).map_err(|error| self.wrong(step, &error))?;
                items.extend_from_slice(value.as_list().unwrap_or(std::slice::from_ref(&value)));
            }
            let typed: Option<Vec<String>> = items.iter().map(Value::to_text).collect();
            let typed = typed.filter(|typed| !typed.is_empty());
            all.insert(step.clone(), typed.ok_or_else(|| self.wrong(step, &"expected one or more strings"))?);
        }
        Ok(all)
    }

    /// A text without the secrets of the kit.
    pub(super) fn masked(&self, text: &str) -> String {
        self.secrets.redact(text).as_str().to_owned()
    }

    /// Masks the kit's secrets in the error of a command on a host.
    pub(super) fn masked_error(&self, host: &str, error: LabError) -> LabError {
        match error {
            LabError::Program { stderr, .. } => {
                LabError::Program { program: format!("the command on {host}"), stderr: self.masked(&stderr) }
            }
            other => other,
        }
    }

    fn wrong(&self, subject: &str, why: &dyn std::fmt::Display) -> LabError {
        LabError::Fault { why: self.masked(&format!("`random`, for {subject}: {why}")) }
    }
}

/// A command as a template; `None` if it reads nothing.
fn template(written: &Sp<String>) -> Option<Text<Shell>> {
    READS.is_match(written).then(|| Text::new(written.clone()))
}

#[cfg(test)]
mod tests {
    use refloat_base::span::Span;

    use super::super::file::RandomSettings;
    use super::*;

    /// The lab `one` of a drill with the kit `consul-secure`, which has a token among its values.
    fn parse(more: &str, write: &str) -> (RandomSettings, Vec<String>) {
        let lab = "{ kit: consul-secure, hosts: { 'c-[1:2]': { groups: [ consul_servers ] }, other: } }";
        RandomSettings::parse(&format!(
            "{{ labs: {{ one: {{ lab: {lab}, answers: {{ b: own }} }} }}, service: db, data: /data, faults: {{ kill: }}, \
             commands: {{ write: '{write}', read: a, leads: a, stored: a }}, {more} }}"
        ))
    }

    fn texts(random: &RandomSettings) -> Texts<'_> {
        let keys = Stored::List(["key one", "key two"].map(|key| Stored::Secret(key.to_owned())).into());
        Texts::new(&random.labs["one"], Isolation::Root, [("token".to_owned(), keys)].into())
    }

    #[test]
    fn commands_read_values_and_present_addresses() {
        let (random, findings) = parse("", "put {{host.name}} {{hosts[1].address}} {{values.token[0]}}");
        assert_eq!(findings, [""; 0]);
        let moved = [LabEndpoint { name: "c-2".to_owned(), address: [10, 66, 1, 12].into(), port: 22 }];
        let texts = texts(&random);
        let command = texts.command(&random.commands.write, "c-1", &moved).unwrap();
        assert_eq!(shlex::split(&command).unwrap(), ["put", "c-1", "10.66.1.12", "key one"]);
        assert!(!texts.masked(&command).contains("key one"));
        let foreign = Sp::new("inspect -f {{.State.host}}".to_owned(), Span::NOWHERE);
        assert_eq!(texts.command(&foreign, "c-1", &[]).unwrap(), foreign.value);
    }

    #[test]
    fn answers_of_lab_replace_general_ones() {
        let (random, findings) = parse("answers: { a: [ first, '{{values.token}}' ], b: general }", "a");
        assert_eq!(findings, [""; 0]);
        let answers = texts(&random).answers(&[]).unwrap();
        assert_eq!(answers["a"], ["first", "key one", "key two"]);
        assert_eq!(answers["b"], ["own"]);
    }

    #[test]
    fn group_has_the_hosts_of_the_service() {
        let (random, _) = parse("hosts: consul_servers", "a");
        assert_eq!(random.labs["one"].hosts, ["c-1", "c-2"]);
        assert!(random.outage("one: kill other").is_err());
        assert_eq!(parse("", "a").0.labs["one"].hosts.len(), 3);
    }

    #[test]
    fn mistakes_are_found_before_a_lab_starts() {
        for (more, write, why) in [
            ("", "put {{values.none}}", "there is no `values.none`"),
            ("answers: { a: '{{host.name}}' }", "a", "there is no `host`"),
            ("hosts: none", "a", "no host in the group `none`"),
        ] {
            let (_, findings) = parse(more, write);
            assert!(findings.len() == 1 && findings[0].contains(why), "{findings:?}");
        }
    }
}
