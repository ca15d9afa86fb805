//! Recognises the kinds of dynamic inventories.

use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

use super::consul::ConsulCatalog;
use super::error::{Result, SourceError};
use super::kubernetes::PodQuery;
use super::notice::NoticePrinter;
use super::{charts, plugin, script};
use refloat_base::diag::Diagnostics;
use refloat_base::span::Sources;
use refloat_controller as controller;
use refloat_text as text;

/// Something that is asked for hosts.
pub enum DynamicSource {
    Program,
    /// A plugin of Ansible: the lines of its configuration, and the sources that it builds on.
    Plugin(Vec<String>, Vec<PathBuf>),
    Kubernetes(PodQuery),
    Consul(ConsulCatalog),
}

impl DynamicSource {
    /// The kind of a file; `None` if it lists hosts itself. `earlier` are the sources before it.
    pub fn of(file: &Path, earlier: impl Iterator<Item = PathBuf>) -> Result<Option<Self>> {
        if let Some((chart, settings)) = charts::split(file) {
            return Ok(Some(Self::Kubernetes(charts::pods(chart, settings)?)));
        }
        if script::is_program(file)? {
            return Ok(Some(Self::Program));
        }
        let Ok(text) = text::read(file) else { return Ok(None) };
        if let Some(plugin) = top_level(&text, "plugin") {
            let lines = text.lines().map(str::trim_end).filter(|line| !is_blank(line));
            let inputs = if plugin.ends_with("constructed") { earlier.collect() } else { Vec::new() };
            return Ok(Some(Self::Plugin(lines.map(str::to_owned).collect(), inputs)));
        }
        match top_level(&text, "source").as_deref() {
            None => Ok(None),
            Some("kubernetes") => Ok(Some(Self::Kubernetes(settings(&text)?))),
            Some("consul") => Ok(Some(Self::Consul(settings(&text)?))),
            Some(other) => Err(SourceError::UnknownSource(other.to_owned())),
        }
    }

    /// Asks for the hosts. `last` is the last good answer.
    pub fn ask(&self, file: &Path, last: Option<&str>, timeout: Duration, tell: NoticePrinter) -> Result<String> {
        match self {
            Self::Program => script::run(file, timeout),
            Self::Plugin(_, inputs) => plugin::list(file, inputs, timeout, tell),
            Self::Kubernetes(pods) => pods.list(timeout, tell),
            Self::Consul(catalog) => catalog.list(last, timeout, tell),
        }
    }

    /// Whether its last answer is used when it fails. Pods cannot be entered without their API, and a program may fail
    /// on purpose.
    pub fn falls_back(&self) -> bool {
        matches!(self, Self::Plugin(..) | Self::Consul(_))
    }

    /// The inputs that decide its hosts, apart from its path.
    pub fn scope(&self) -> String {
        match self {
            Self::Program => String::new(),
            Self::Plugin(lines, inputs) => {
                let inputs: Vec<_> = inputs.iter().map(|input| input.to_string_lossy()).collect();
                json!([lines, inputs, plugin::ACCOUNT.map(controller::var)]).to_string()
            }
            Self::Kubernetes(pods) => json!([pods, controller::var("KUBECONFIG")]).to_string(),
            Self::Consul(catalog) => json!([catalog, catalog.address()]).to_string(),
        }
    }
}

fn is_blank(line: &str) -> bool {
    line.trim().is_empty() || line.trim_start().starts_with('#') || line.starts_with("---")
}

/// The name under a top-level key; a group of that name has a map there. The YAML is not parsed, because a plugin's
/// configuration may use tags that only Ansible knows.
fn top_level(text: &str, key: &str) -> Option<String> {
    if let Ok(json) = serde_json::from_str::<Json>(text) {
        return json[key].as_str().map(str::to_owned);
    }
    let first = text.lines().find(|line| !is_blank(line))?;
    let indent = first.strip_suffix(first.trim_start())?;
    let quotes = ['"', '\''];
    let mut entries = text.lines().filter_map(|line| line.strip_prefix(indent)?.split_once(':'));
    let (_, rest) = entries.find(|(name, _)| name.trim_end().trim_matches(quotes) == key)?;
    let name = rest.split_whitespace().next()?.trim_matches(quotes);
    (name.starts_with(char::is_alphabetic) && name != "null").then(|| name.to_owned())
}

/// The settings of a built-in source, or its mistakes with their lines.
pub(super) fn settings<T: DeserializeOwned>(text: &str) -> Result<T> {
    let mut sources = Sources::default();
    let diags = Diagnostics::new();
    let tree = text::parse(sources.add("", text), text, &diags);
    let settings = tree.and_then(|tree| text::decode(&text::split(&tree, &["source"]).1, &diags));
    let settings = if diags.has_errors() { None } else { settings };
    settings.ok_or_else(|| {
        let mistakes = diags.sorted().into_iter().map(|found| {
            let line = found.span.map_or(1, |span| sources.position(span).0);
            let help = found.help.map(|help| format!(" ({help})")).unwrap_or_default();
            format!("line {line}: {}{help}", found.message)
        });
        SourceError::Settings(mistakes.collect())
    })
}
