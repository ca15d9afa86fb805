//! The model of probes, and their decoding.

use std::time::Duration;

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::check::ObservedChanges;
use crate::command::inline_script;
use crate::reach::{RequestParts, RequestTemplate};
use crate::{InvokedCommand, InvokedProgram, ScriptSource};
use refloat_base::diag::Diagnostics;
use refloat_base::patience::stretch;
use refloat_base::span::Span;
use refloat_inventory::Selector;
use refloat_template::{AnyText, Expr, Plain, Reference, Regex, Scope, Shell, Text, Url, Value};
use refloat_text::{self as text, Dur, Node, OneOrMany, Sp, Tree};

use super::fact::FactProbe;
use super::parse::ParseFormat;
use super::valid;

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(10);

/// The default for facts, which take several round trips.
const FACT_TIMEOUT: Duration = Duration::from_mins(1);

/// All keys of a probe.
pub const PROBE_KEYS: &[&str] = &[
    "command",
    "read",
    "path",
    "http",
    "port",
    "service",
    "process",
    "disk",
    "launch",
    "settings",
    "volume",
    "certificate",
    "last_exit",
    "raft_log",
    "etcd_log",
    "parse",
    "value",
    "matches",
    "optional",
    "timeout",
    "from",
    "ok_status",
    "ok_codes",
];

/// The keys that select the kind of probe.
pub(crate) const KINDS: &[&str] = &[
    "command",
    "read",
    "path",
    "http",
    "port",
    "service",
    "process",
    "disk",
    "launch",
    "settings",
    "volume",
    "certificate",
    "last_exit",
    "raft_log",
    "etcd_log",
];

/// A read-only question.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent of each other")]
pub struct Probe {
    pub span: Span,
    pub kind: ProbeKind,
    pub parse: Option<ParseFormat>,
    /// Selects a part of `result`.
    pub value: Option<Expr>,
    /// A pattern that the output must match.
    pub matches: Option<Text<Regex>>,
    /// Whether an absent subject counts as an answer.
    pub optional: bool,
    /// Whether it is an entry of a `look`, which shows a failure and goes on.
    pub in_look: bool,
    /// Whether `inspect` asks it, which shows no answer as it came.
    pub in_inspection: bool,
    pub timeout: Duration,
    /// Span of `timeout`, if it is written.
    pub timeout_at: Option<Span>,
    /// The host that runs the probe instead of its subject.
    pub from: Option<Selector>,
    pub ok: SuccessCodes,
    /// Whether a part failed to decode, so that the fields of its result are unknown.
    pub broken: bool,
    /// Extra kinds in the same map. They are already reported as an error, and kept for validation.
    pub also: Vec<ProbeKind>,
}

#[derive(Clone, Debug)]
pub enum ProbeKind {
    /// A command or an argument vector.
    Command(CommandProbe),
    /// The text of a file.
    Read(Text<Plain>),
    /// The metadata of a path.
    Path(Text<Plain>),
    /// A GET request.
    Http(Box<RequestTemplate>),
    /// Whether a TCP port answers.
    Port(Text<Plain>),
    /// The state of a service.
    Service(Text<Plain>),
    /// Whether a process of that name runs.
    Process(Text<Plain>),
    /// Space on the file system of a path.
    Disk(Text<Plain>),
    Fact(FactProbe),
}

/// `command:` as text or as a map.
#[derive(Clone, Debug)]
pub enum CommandProbe {
    /// Shell text.
    Shell {
        text: Text<Shell>,
        stdin: Option<Text<Plain>>,
        /// The host's shell by default.
        shell: Option<Text<Plain>>,
    },
    /// A program and its arguments, no shell involved.
    Argv { argv: Vec<Text<Plain>>, stdin: Option<Text<Plain>> },
    Script {
        source: ScriptSource,
        args: Vec<Text<Plain>>,
        stdin: Option<Text<Plain>>,
        /// By default the shell of the `#!` line, or else the host's.
        shell: Option<Text<Plain>>,
    },
}

/// A read-only check on a host.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "probe", deny_unknown_fields)]
pub(crate) struct ProbeFields {
    /// A command; it succeeds with exit code 0.
    #[schemars(with = "Option<crate::schema::CommandProbeForm>")]
    command: Option<Tree>,
    /// The text of a file.
    read: Option<Text<Plain>>,
    /// The metadata of a path, such as its kind, size and owner.
    path: Option<Text<Plain>>,
    /// A GET request from the host.
    #[schemars(with = "Option<crate::schema::HttpProbeForm>")]
    http: Option<Tree>,
    /// A TCP port, of the host or `address:port`.
    #[schemars(with = "Option<crate::schema::PortForm>")]
    port: Option<Tree>,
    /// The state of a service.
    service: Option<Text<Plain>>,
    /// Whether processes of this name run.
    process: Option<Text<Plain>>,
    /// Free space on the file system of a path.
    disk: Option<Text<Plain>>,
    /// How a server runs, or would start.
    #[schemars(with = "Option<crate::schema::LaunchForm>")]
    launch: Option<Tree>,
    /// The settings of a server, from its flags, variables and files.
    #[schemars(with = "Option<crate::schema::SettingsForm>")]
    settings: Option<Tree>,
    /// The file system of a path: whether it is mounted and writable, its room and its owner.
    #[schemars(with = "Option<crate::schema::VolumeForm>")]
    volume: Option<Tree>,
    /// A certificate, in a file or as a port serves it.
    #[schemars(with = "Option<crate::schema::CertificateForm>")]
    certificate: Option<Tree>,
    /// The reason why a service last ended.
    #[schemars(with = "Option<crate::schema::LastExitForm>")]
    last_exit: Option<Tree>,
    /// The Raft log of Consul, Nomad or Vault, from its files.
    #[schemars(with = "Option<crate::schema::RaftLogForm>")]
    raft_log: Option<Tree>,
    /// The Raft log of an etcd member, from its files.
    #[schemars(with = "Option<crate::schema::EtcdLogForm>")]
    etcd_log: Option<Tree>,
    /// The format in which to parse the output.
    #[schemars(with = "Option<crate::schema::ParseForm>")]
    parse: Option<Tree>,
    /// The part of `result` to use.
    value: Option<Expr>,
    /// A pattern that the output must match.
    matches: Option<Text<Regex>>,
    /// Whether "not found" is an answer: then the fields are null. A probe that could not be made stays unknown.
    #[serde(default)]
    optional: bool,
    /// Timeout; 10s by default, and 1m for a fact.
    timeout: Option<Sp<Dur>>,
    /// The host that runs the probe instead.
    #[schemars(with = "Option<refloat_inventory::Selector>")]
    from: Option<Tree>,
    /// For `http`: the statuses that count as success; 200 to 299 by default.
    ok_status: Option<OneOrMany<Sp<u16>>>,
    /// For `command`: the exit codes that count as success; 0 by default.
    ok_codes: Option<Sp<Vec<Sp<i32>>>>,
}

/// A command in its long form.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "probe-command", deny_unknown_fields)]
pub(crate) struct CommandFields {
    /// A shell command, or a script with a `#!` line.
    command: Option<Text<Shell>>,
    /// A program and its arguments, run without a shell.
    argv: Option<Vec<Text<Plain>>>,
    /// A script beside the runbook, in any language.
    script: Option<Sp<String>>,
    /// The arguments of a script.
    args: Option<Vec<Text<Plain>>>,
    /// Its standard input.
    stdin: Option<Text<Plain>>,
    /// Another shell, such as `bash`.
    shell: Option<Text<Plain>>,
    /// The exit codes that count as success; 0 by default.
    ok_codes: Option<Sp<Vec<Sp<i32>>>>,
}

/// A request in its long form.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "probe-request", deny_unknown_fields, transform = crate::reach::url_or_api)]
pub(crate) struct RequestFields {
    /// The URL, as the host sees it.
    url: Option<Text<Url>>,
    /// Instead of a URL: a known API, found by its variables (`CONSUL_HTTP_ADDR`, …) or at its usual address.
    #[schemars(with = "Option<crate::schema::ApiForm>")]
    api: Option<Sp<String>>,
    /// Beside `api`: the path, such as `/v1/status/leader`.
    path: Option<Text<Url>>,
    /// GET: a probe only reads.
    method: Option<Sp<String>>,
    /// The query of the URL, which is encoded for you. A list repeats a name, and null omits it.
    #[serde(default)]
    query: IndexMap<String, OneOrMany<Text<Plain>>>,
    /// Headers; null omits one.
    #[serde(default)]
    headers: IndexMap<String, Text<Plain>>,
    /// The user of a basic login.
    user: Option<Text<Plain>>,
    /// The password of `user`.
    password: Option<Text<Plain>>,
    /// The CA certificate, a file on the host.
    ca: Option<Text<Plain>>,
    /// The client certificate, a file on the host.
    cert: Option<Text<Plain>>,
    /// The key of `cert`, if it is in another file.
    key: Option<Text<Plain>>,
    /// The statuses that count as success; 200 to 299 by default.
    ok_status: Option<OneOrMany<Sp<u16>>>,
}

/// The statuses and exit codes that count as success. Empty lists mean 2xx and 0.
#[derive(Clone, Debug, Default)]
pub struct SuccessCodes {
    pub status: Vec<u16>,
    pub codes: Vec<i32>,
}

impl SuccessCodes {
    fn add_status(&mut self, written: Option<OneOrMany<Sp<u16>>>, diags: &Diagnostics) {
        self.status.extend(crate::reach::statuses(written, diags));
    }

    fn add_codes(&mut self, written: Option<&Sp<Vec<Sp<i32>>>>, diags: &Diagnostics) {
        crate::command::check_codes(written, diags);
        self.codes.extend(written.iter().flat_map(|codes| &codes.value).map(|code| code.value));
    }

    pub fn exit_codes(&self) -> &[i32] {
        if self.codes.is_empty() { &[0] } else { &self.codes }
    }
}

impl Probe {
    /// Whether a map has a key that selects a kind of probe.
    pub fn is_one(tree: &Tree) -> bool {
        KINDS.iter().any(|key| tree.get(key).is_some())
    }

    /// Whether a key selects a kind of probe.
    pub fn is_kind(key: &str) -> bool {
        KINDS.contains(&key)
    }

    /// Decodes the probe keys of a map, and leaves other keys to the caller. `None` after a reported error.
    pub fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        let (own, _) = text::split(tree, PROBE_KEYS);
        let named: Vec<_> = KINDS.iter().filter_map(|key| text::key_span(tree, key).map(|span| (*key, span))).collect();
        match named.as_slice() {
            [] => {
                if !diags.has_errors_within(tree.span) {
                    diags
                        .error("no-probe", tree.span, "no probe here")
                        .label("no probe")
                        .help(format!("write one of {}", KINDS.join(", ")));
                }
            }
            [_] => {}
            [(first, one), (second, two), ..] => {
                diags
                    .error("two-probes", *two, format!("`{second}` beside `{first}`: expected one probe"))
                    .label("the second probe")
                    .and(*one, "the first probe");
            }
        }
        let fields: ProbeFields = text::decode(&own, diags)?;
        let mut ok = SuccessCodes::default();
        let kinds = fields.kinds(&mut ok, diags);
        ok.add_status(fields.ok_status, diags);
        ok.add_codes(fields.ok_codes.as_ref(), diags);
        for (key, kind) in [("ok_status", "http"), ("ok_codes", "command")] {
            if let (Some(span), [(other, _)]) = (text::key_span(tree, key), named.as_slice())
                && *other != kind
            {
                let help = "`ok_status` belongs to `http`, and `ok_codes` to `command`";
                diags.error("no-effect", span, format!("`{key}` cannot be used with `{other}`")).help(help);
            }
        }
        for kind in &kinds {
            kind.check(diags);
        }
        let mut kinds = kinds.into_iter();
        let (kind, broken) = match kinds.next() {
            Some(kind) => (kind, named.len() > 1),
            None => (ProbeKind::Read(Text::new(Sp::new(String::new(), Span::NOWHERE))), true),
        };
        let timeout = if matches!(kind, ProbeKind::Fact(_)) { FACT_TIMEOUT } else { DEFAULT_TIMEOUT };
        Some(Self {
            span: tree.span,
            kind,
            parse: fields.parse.as_ref().and_then(|tree| ParseFormat::decode(tree, diags)),
            value: fields.value,
            matches: fields.matches,
            optional: fields.optional,
            in_look: false,
            in_inspection: false,
            timeout_at: fields.timeout.as_ref().map(|timeout| timeout.span),
            timeout: stretch(fields.timeout.map_or(timeout, |d| d.value.0)),
            from: fields.from.as_ref().map(|tree| Selector::decode_anyway(tree, diags)),
            ok,
            broken,
            also: kinds.collect(),
        })
    }

    /// The fields of its result; `None` if the probe is broken.
    pub fn fields(&self) -> Option<&'static [&'static str]> {
        (!self.broken).then(|| self.kind.fields())
    }

    /// Decodes a map that has only a probe.
    pub fn decode_whole(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        #[derive(Deserialize)]
        struct Nothing {}
        if tree.value.text().is_some() {
            let message = format!("a probe must be a map, found {}", tree.value.kind());
            let help = "write for example `{ command: web --version }`";
            diags.error("wrong-type", tree.span, message).help(help);
            return None;
        }
        let (_, rest) = text::split(tree, PROBE_KEYS);
        text::decode_beside::<Nothing>(&rest, PROBE_KEYS, diags);
        Self::decode(tree, diags)
    }

    /// The words of its command line, if it has one. All users of the host can read them.
    pub fn argv(&self) -> impl Iterator<Item = &Text<Plain>> {
        std::iter::once(&self.kind).chain(&self.also).flat_map(|kind| match kind {
            ProbeKind::Command(CommandProbe::Argv { argv: words, .. } | CommandProbe::Script { args: words, .. }) => {
                words.as_slice()
            }
            _ => &[],
        })
    }

    pub fn invoked(&self) -> Option<InvokedCommand<'_>> {
        let ProbeKind::Command(command) = &self.kind else { return None };
        let (program, shell, stdin) = match command {
            CommandProbe::Shell { text, stdin, shell } => (InvokedProgram::Inline(text), shell.as_ref(), stdin),
            CommandProbe::Argv { argv, stdin } => (InvokedProgram::Argv(argv), None, stdin),
            CommandProbe::Script { source, stdin, shell, .. } => {
                (InvokedProgram::Script(source), shell.as_ref(), stdin)
            }
        };
        Some(InvokedCommand { program, shell, stdin: stdin.as_ref(), ok_codes: self.ok.exit_codes(), provides: &[] })
    }

    /// Its shell command for people: with its values, or else as written.
    pub fn shell_text(&self, scope: &dyn Scope) -> Option<String> {
        let ProbeKind::Command(CommandProbe::Shell { text, .. }) = &self.kind else { return None };
        let rendered = text.render(scope).and_then(crate::words::visible);
        Some(rendered.unwrap_or_else(|_| text.source().value.clone()))
    }

    /// The script file that it runs, if any.
    pub fn script(&self) -> Option<&Sp<String>> {
        if let ProbeKind::Command(CommandProbe::Script { source, .. }) = &self.kind { source.name() } else { None }
    }

    /// Visits the templates that are rendered before the request. `value` reads the answer, so it is not among them.
    pub fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        for kind in std::iter::once(&self.kind).chain(&self.also) {
            kind.texts(visit);
        }
        self.matches.iter().for_each(|e| visit(e));
    }
}

impl ProbeKind {
    /// Reports invalid literal paths, names and URLs.
    fn check(&self, diags: &Diagnostics) {
        match self {
            // ports and facts are validated when they are decoded
            Self::Command(_) | Self::Port(_) | Self::Fact(_) => {}
            Self::Read(text) | Self::Path(text) | Self::Disk(text) => crate::words::absolute([text], diags),
            Self::Service(text) | Self::Process(text) => valid::literal(text, valid::is_name, diags),
            Self::Http(request) => {
                request.as_url().into_iter().for_each(|url| valid::literal(url, valid::is_url, diags));
            }
        }
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        match self {
            Self::Command(CommandProbe::Shell { text, stdin, shell }) => {
                visit(text);
                stdin.iter().chain(shell).for_each(|text| visit(text));
            }
            Self::Command(CommandProbe::Argv { argv, stdin }) => {
                for text in argv.iter().chain(stdin) {
                    visit(text);
                }
            }
            Self::Command(CommandProbe::Script { args, stdin, shell, .. }) => {
                args.iter().chain(stdin).chain(shell).for_each(|text| visit(text));
            }
            Self::Http(request) => request.texts(visit),
            Self::Fact(fact) => fact.texts().into_iter().for_each(|text| visit(text)),
            Self::Read(text)
            | Self::Path(text)
            | Self::Port(text)
            | Self::Service(text)
            | Self::Process(text)
            | Self::Disk(text) => visit(text),
        }
    }
}

impl ProbeFields {
    /// Decodes all kinds that are set. More than one is an error that is already reported.
    fn kinds(&self, ok: &mut SuccessCodes, diags: &Diagnostics) -> Vec<ProbeKind> {
        let mut kinds = Vec::new();
        kinds.extend(
            self.command.as_ref().and_then(|tree| CommandProbe::decode(tree, ok, diags)).map(ProbeKind::Command),
        );
        kinds.extend(self.http.as_ref().and_then(|tree| request(tree, ok, diags)).map(Box::new).map(ProbeKind::Http));
        kinds.extend(self.port.as_ref().and_then(|tree| valid::decode_port(tree, diags)).map(ProbeKind::Port));
        kinds.extend(self.read.clone().map(ProbeKind::Read));
        kinds.extend(self.path.clone().map(ProbeKind::Path));
        kinds.extend(self.service.clone().map(ProbeKind::Service));
        kinds.extend(self.process.clone().map(ProbeKind::Process));
        kinds.extend(self.disk.clone().map(ProbeKind::Disk));
        let facts = [
            ("launch", &self.launch),
            ("settings", &self.settings),
            ("volume", &self.volume),
            ("certificate", &self.certificate),
            ("last_exit", &self.last_exit),
            ("raft_log", &self.raft_log),
            ("etcd_log", &self.etcd_log),
        ];
        let facts = facts.into_iter().filter_map(|(key, tree)| FactProbe::decode(key, tree.as_ref()?, diags));
        kinds.extend(facts.map(ProbeKind::Fact));
        kinds
    }
}

impl CommandProbe {
    /// Decodes a string, or `{command | argv | script, args, stdin, shell, ok_codes}`.
    fn decode(tree: &Tree, ok: &mut SuccessCodes, diags: &Diagnostics) -> Option<Self> {
        if !matches!(tree.value, Node::Map(_)) {
            let text = crate::command::shell_text(tree, diags)?;
            return Some(match inline_script(&text, false) {
                Some(source) => Self::Script { source, args: Vec::new(), stdin: None, shell: None },
                None => Self::Shell { text, stdin: None, shell: None },
            });
        }
        let CommandFields { command, argv, script, args, stdin, shell, ok_codes } = text::decode(tree, diags)?;
        ok.add_codes(ok_codes.as_ref(), diags);
        let inline = command.as_ref().and_then(|text| inline_script(text, args.is_some()));
        crate::command::args_of_script(tree, script.is_some() || inline.is_some(), diags);
        if let Some(stdin) = &stdin {
            let words = if inline.is_none() { command.as_ref().map(crate::command::plain_words) } else { None };
            let words = words
                .or_else(|| argv.as_ref().map(|list| list.iter().map(|word| word.source().value.clone()).collect()));
            crate::command::read_as_program(&words.unwrap_or_default(), stdin, diags);
        }
        match (command, argv, script) {
            (Some(_), None, None) if let Some(source) = inline => {
                Some(Self::Script { source, args: args.unwrap_or_default(), stdin, shell })
            }
            (Some(text), None, None) => Some(Self::Shell { text, stdin, shell }),
            (None, None, Some(name)) => {
                Some(Self::Script { source: ScriptSource::File(name), args: args.unwrap_or_default(), stdin, shell })
            }
            (None, Some(argv), None) => {
                crate::command::shell_beside_argv(tree, diags);
                Some(Self::Argv { argv: crate::command::argv(argv, tree.span, diags), stdin })
            }
            _ => {
                crate::command::no_command(tree, diags);
                None
            }
        }
    }
}

/// Decodes a URL or a map.
fn request(tree: &Tree, ok: &mut SuccessCodes, diags: &Diagnostics) -> Option<RequestTemplate> {
    if !matches!(tree.value, Node::Map(_)) {
        return text::decode(tree, diags)
            .inspect(|url| crate::reach::check_blanks(url, diags))
            .map(RequestTemplate::url);
    }
    let RequestFields { url, api, path, query, method, headers, user, password, ca, cert, key, ok_status } =
        text::decode(tree, diags)?;
    ok.add_status(ok_status, diags);
    if let Some(method) = method.filter(|m| m.value != "GET") {
        diags
            .error("probe-changes", method.span, format!("a probe only reads: method {} is not allowed", method.value))
            .help("a request that changes something is a step: use the action `http`");
    }
    Some(RequestTemplate::decode(
        RequestParts { url, api, path, query, headers, user, password, ca, cert, key },
        tree,
        diags,
    ))
}

impl ProbeKind {
    /// The field that `gather` keeps without a `value`; `None` for the whole result.
    pub fn main_field(&self) -> Option<&'static str> {
        match self {
            Self::Command(_) | Self::Read(_) => Some("value"),
            Self::Http(_) => Some("body"),
            Self::Path(_) | Self::Port(_) | Self::Service(_) | Self::Process(_) | Self::Disk(_) | Self::Fact(_) => None,
        }
    }

    /// Whether other hosts may affect its answer.
    pub fn asks_others(&self) -> bool {
        matches!(self, Self::Http(_) | Self::Port(_) | Self::Command(_))
    }

    pub fn observes(&self) -> ObservedChanges {
        match self {
            Self::Http(_) | Self::Port(_) | Self::Service(_) | Self::Process(_) => ObservedChanges::Running,
            Self::Command(_) | Self::Read(_) | Self::Path(_) | Self::Disk(_) | Self::Fact(_) => {
                ObservedChanges::Anything
            }
        }
    }

    pub fn key(&self) -> &'static str {
        match self {
            Self::Command(_) => "command",
            Self::Read(_) => "read",
            Self::Path(_) => "path",
            Self::Http(_) => "http",
            Self::Port(_) => "port",
            Self::Service(_) => "service",
            Self::Process(_) => "process",
            Self::Disk(_) => "disk",
            Self::Fact(fact) => fact.key(),
        }
    }

    pub fn fields(&self) -> &'static [&'static str] {
        match self {
            Self::Command(_) => &["exit", "stdout", "stderr", "value"],
            Self::Read(_) => &["value", "size_bytes"],
            Self::Path(_) => {
                &["exists", "kind", "size_bytes", "mode", "owner", "group", "age_seconds", "target", "sha256"]
            }
            Self::Http(_) => &["status", "headers", "body", "value"],
            Self::Port(_) => &["open", "error"],
            Self::Service(_) => &["state", "enabled", "pid", "active_state", "sub_state", "type", "user", "command"],
            Self::Process(_) => &["count", "pids"],
            Self::Disk(_) => &["free_bytes", "free_percent", "free_inodes_percent"],
            Self::Fact(fact) => fact.fields(),
        }
    }

    /// A result with every field set to `value`.
    pub fn all(&self, value: &Value) -> Value {
        Value::map(self.fields().iter().map(|field| ((*field).to_owned(), value.clone())))
    }

    /// The fields that report the success or failure of the probe itself.
    fn telling(&self) -> &'static [&'static str] {
        match self {
            Self::Command(_) => &["exit", "stderr"],
            Self::Http(_) => &["status"],
            Self::Port(_) | Self::Fact(_) => &["error"],
            Self::Read(_) | Self::Path(_) | Self::Service(_) | Self::Process(_) | Self::Disk(_) => &[],
        }
    }

    /// Whether an expression checks the probe's success itself. It then gets the result even after a failure.
    pub fn judges(&self, expression: &Expr) -> bool {
        reads(expression, self.telling())
    }
}

/// Whether an expression reads one of these fields of `result`.
pub(super) fn reads(expression: &Expr, fields: &[&str]) -> bool {
    let path = |reference: &Reference| match reference.path.as_slice() {
        [result, field, ..] => result == "result" && fields.contains(&field.as_str()),
        _ => false,
    };
    expression.references().iter().any(path)
}
