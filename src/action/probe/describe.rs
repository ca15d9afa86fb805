//! Describes probes, for a reader new to refloat.

use crate::{clip, written};
use refloat_base::secret::MASK;
use refloat_template::{AnyText, EvalError, RenderedText, Scope};

use super::model::{CommandProbe, Probe, ProbeKind};

impl Probe {
    /// Describes the unrendered probe: "the file `/etc/web.conf`".
    pub fn asked(&self) -> String {
        let of = |what: &str, text: &dyn AnyText| format!("{what} {}", written(text));
        let what = match &self.kind {
            ProbeKind::Command(CommandProbe::Shell { text, .. }) => of("the command", text),
            ProbeKind::Command(CommandProbe::Argv { argv, .. }) => {
                let words: Vec<&str> = argv.iter().map(|word| word.source().value.as_str()).collect();
                format!("the program `{}`", words.join(" "))
            }
            ProbeKind::Command(CommandProbe::Script { source, .. }) => format!("the script `{}`", source.label()),
            ProbeKind::Read(text) => of("the file", text),
            ProbeKind::Path(text) => of("the path", text),
            ProbeKind::Http(request) => format!("the response of {}", request.describe()),
            ProbeKind::Port(text) => of("the port", text),
            ProbeKind::Service(text) => of("the service", text),
            ProbeKind::Process(text) => of("the processes", text),
            ProbeKind::Disk(text) => of("the free space at", text),
            ProbeKind::Fact(fact) => fact.subject().map(|text| of(fact.words().0, text)).unwrap_or_default(),
        };
        match &self.from {
            Some(from) => format!("{what}, asked from {}", from.words()),
            None => what,
        }
    }

    /// The request, rendered in a host's scope with secrets masked; `None` if it cannot be rendered.
    pub fn request(&self, scope: &dyn Scope) -> Option<String> {
        let said = |what: &str, rendered: Result<RenderedText, EvalError>| {
            let rendered = rendered.ok()?;
            let text = if rendered.secret { MASK.to_owned() } else { clip(&rendered.text) };
            Some(format!("{what} {text}"))
        };
        let what = match &self.kind {
            ProbeKind::Command(CommandProbe::Shell { text, .. }) => said("command", text.render(scope)),
            ProbeKind::Command(CommandProbe::Argv { argv, .. }) => {
                let words: Option<Vec<String>> = argv.iter().map(|word| said("", word.render(scope))).collect();
                words.map(|words| format!("program{}", words.concat()))
            }
            ProbeKind::Command(CommandProbe::Script { source, args, .. }) => {
                let words: Option<Vec<String>> = args.iter().map(|word| said("", word.render(scope))).collect();
                words.map(|words| format!("script {}{}", source.label(), words.concat()))
            }
            ProbeKind::Read(text) => said("file", text.render(scope)),
            ProbeKind::Path(text) => said("path", text.render(scope)),
            ProbeKind::Http(request) => said("GET", request.shown(scope)),
            ProbeKind::Port(text) => said("port", text.render(scope)),
            ProbeKind::Service(text) => said("service", text.render(scope)),
            ProbeKind::Process(text) => said("process", text.render(scope)),
            ProbeKind::Disk(text) => said("room at", text.render(scope)),
            ProbeKind::Fact(fact) => said(fact.key(), fact.subject()?.render(scope)),
        };
        let from = self.from.as_ref().map(|from| format!(", asked from {}", from.text())).unwrap_or_default();
        what.map(|what| format!("{what}{from}"))
    }

    /// A name that is stable across runs: the request, or its source if the request may vary.
    pub fn subject(&self, scope: &dyn Scope) -> String {
        let mut first = None;
        let mut varies = false;
        self.texts(&mut |text| {
            first.get_or_insert(text.source().value.as_str());
            let mut roots = text.references().iter().filter_map(|reference| reference.path.first());
            varies |= roots.any(|root| matches!(root.as_str(), "run" | "outputs" | "outcomes"));
        });
        let written = || format!("{} {}", self.kind.key(), clip(first.unwrap_or_default()));
        if varies { written() } else { self.request(scope).unwrap_or_else(written) }
    }

    /// The success condition, as a phrase that follows [`Probe::asked`]: "exists".
    pub fn success(&self) -> String {
        let either = |numbers: Vec<String>| numbers.join(" or ");
        let word: &str = match &self.kind {
            ProbeKind::Command(_) if !self.ok.codes.is_empty() => {
                &format!("exits with {}", either(self.ok.codes.iter().map(ToString::to_string).collect()))
            }
            ProbeKind::Http(_) if !self.ok.status.is_empty() => {
                &format!("has status {}", either(self.ok.status.iter().map(ToString::to_string).collect()))
            }
            ProbeKind::Command(_) => "succeeds",
            ProbeKind::Read(_) | ProbeKind::Disk(_) => "can be read",
            ProbeKind::Path(_) => "exists",
            ProbeKind::Http(_) => "has status 2xx",
            ProbeKind::Port(_) => "answers",
            ProbeKind::Service(_) => "runs",
            ProbeKind::Process(_) => "run",
            ProbeKind::Fact(fact) => fact.words().1,
        };
        match &self.matches {
            Some(pattern) => format!("{word} and matches {}", written(pattern)),
            None => word.to_owned(),
        }
    }
}
