//! `copy`: copies a file of any size, on one host or between two. Like `file`, it stages the copy beside the
//! destination on all hosts of the step, then renames it on all. The bytes pass through this process in blocks.

use std::sync::{Arc, Weak};

use schemars::{JsonSchema, json_schema};
use serde::Deserialize;

use refloat_base::diag::Diagnostics;
use refloat_base::span::Span;
use refloat_base::sync::Mutex;
use refloat_inventory::{HostName, Selector};
use refloat_template::{AnyText, EvalError, Plain, Text};
use refloat_text::schema::forms;
use refloat_text::{self as text, FileMode, Node, Scalar, Sp, Tree};
use refloat_transport::HostCommand;

use super::describe::{also, owned};
use super::leaf::{ActionEntry, Decode};
use super::transfer::{SourceUser, Transfer, TransferOrigin, TransferSource};
use super::words::{invalid, owners, whole_path};
use super::{Action, ActionContext, ActionDescription, PlaceholderPolicy, PreparedAction, RerunEffect, written};
use crate::supply::LikelySupply;

mod ends;
mod job;
mod scripts;
mod simulated;
mod stream;

use ends::{Patience, Receiver, Sender, Sums, whole};
use job::Job;

#[derive(Debug)]
pub struct CopyFile {
    /// The action's key: `copy`, or `file` for an upload.
    key: &'static str,
    transfer: Transfer,
    target: Target,
    sha256: Option<Text<Plain>>,
    /// Source checksums, shared by the hosts that are being copied to.
    sums: Mutex<Weak<Sums>>,
}

/// The keys that `copy` has in common with `file`.
#[derive(Debug)]
pub(super) struct Target {
    pub owner: Option<Text<Plain>>,
    pub group: Option<Text<Plain>>,
    pub mode: Option<FileMode>,
    pub backup: bool,
    pub follow: bool,
}

/// A file to copy.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "copy", deny_unknown_fields)]
struct Fields {
    /// The file to read. On the controller it may be relative to the project's folder.
    from: Text<Plain>,
    /// The one host that has the file, or `controller`; by default the host that gets the copy.
    #[schemars(with = "Option<Selector>")]
    from_host: Option<Tree>,
    /// The user that reads the file: `true` for root, a name, or `false` for the login user; by default as the step's
    /// `sudo`.
    #[schemars(with = "Option<UserForm>")]
    from_sudo: Option<Tree>,
    /// The path of the copy. On the controller it may be relative to the project's folder.
    to: Text<Plain>,
    /// Owner of the copy.
    owner: Option<Text<Plain>>,
    /// Group of the copy.
    group: Option<Text<Plain>>,
    /// Permission bits of the copy, in quotes: `"0640"`.
    mode: Option<FileMode>,
    /// Whether to keep the replaced file in `~/.refloat-backups`.
    #[serde(default)]
    backup: bool,
    /// Whether to write through a symbolic link and into a folder that others can write.
    #[serde(default)]
    follow: bool,
    /// The SHA-256 that the file must have; else nothing is written.
    sha256: Option<Text<Plain>>,
}

forms! {
    /// The forms of `from_sudo`.
    UserForm, "copy-from-sudo" => |_| json_schema!({ "type": ["boolean", "string"], "examples": [false, "postgres"] });
}

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "copy",
    about: "Copies a file of any size: from the controller, to it, on a host or between hosts.",
    effect: "idempotent",
    example: "id: send\nhosts: web\ncopy: { from: dumps/web.db, from_host: controller, to: /var/lib/web/web.db, mode: \"0600\" }\n",
    schema: |g| g.subschema_for::<Fields>(),
    decode: Decode::Action(decode),
    simulated: simulated::CALLS,
};

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn Action>> {
    let Fields { from, from_host, from_sudo, to, owner, group, mode, backup, follow, sha256 } =
        text::decode(tree, diags)?;
    owners(owner.iter().chain(&group), diags);
    for written @ Sp { value: path, span } in [from.source(), to.source()] {
        super::check_written_path(written, diags);
        if path.ends_with('/') {
            let message = format!("`{path}` ends with a slash, so it names a folder, not a file");
            diags.error("wrong-value", *span, message).help("add the name of the file; pack a folder with `tar` first");
        }
    }
    if let Some(Sp { value, span }) = sha256.as_ref().filter(|sum| sum.is_literal()).map(Text::source)
        && !is_sha256(value)
    {
        diags.error("wrong-value", *span, not_sha256(value));
    }
    let host = from_host.map_or(TransferOrigin::Receiver, |tree| source_host(&tree, diags));
    let user = from_sudo.map_or(Some(SourceUser::Step), |tree| source_user(&tree, diags))?;
    let transfer = Transfer { from, host, user, to };
let target = Target { owner, group, mode, backup, follow };
    Some(Box::new(CopyFile { key: ENTRY.key, transfer, target, sha256, sums: Mutex::default() }))
}

fn source_host(tree: &Tree, diags: &Diagnostics) -> TransferOrigin {
    match tree.value.text() {
        Some(text) if text.replace(' ', "") == "{{host.name}}" => TransferOrigin::Subject,
        _ => TransferOrigin::Named(Selector::decode_anyway(tree, diags)),
    }
}

fn source_user(tree: &Tree, diags: &Diagnostics) -> Option<SourceUser> {
    let user = match &tree.value {
        Node::Literal(literal) if literal.scalar() == Scalar::Bool(false) => return Some(SourceUser::Login),
        Node::Literal(literal) if literal.scalar() == Scalar::Bool(true) => {
            Text::new(Sp::new("root".to_owned(), tree.span))
        }
        _ => text::decode(tree, diags)?,
    };
    owners([&user], diags);
    Some(SourceUser::Other(user))
}

fn is_sha256(text: &str) -> bool {
    text.len() == 64 && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn not_sha256(text: &str) -> String {
    format!("expected a SHA-256 of 64 hexadecimal digits, found `{text}`")
}

impl CopyFile {
    /// Implements a `file` whose `upload` is a template: a copy from the controller, read as its login user.
    pub(super) fn upload(key: &'static str, from: Text<Plain>, to: Text<Plain>, target: Target, span: Span) -> Self {
        let host = TransferOrigin::Named(Selector::controller(span));
        let transfer = Transfer { from, host, user: SourceUser::Login, to };
        Self { key, transfer, target, sha256: None, sums: Mutex::default() }
    }

    /// Renders a path on `host`, and returns its base folder if it is relative. The path stays relative, so that a test
    /// can describe it wherever the project is.
    fn path(
        &self,
        text: &Text<Plain>,
        host: &str,
        cx: &ActionContext<'_>,
    ) -> Result<(String, Option<String>), EvalError> {
        let path = cx.command(text)?;
        if path.is_empty() || path.ends_with('/') {
            return Err(invalid(format!("`{path}` names no file")));
        }
        if path.starts_with('/') || host != HostName::CONTROLLER || self.key != ENTRY.key {
            return Ok((whole_path(path, text.source())?, None));
        }
        whole_path(format!("/{path}"), text.source())?;
        Ok((path, cx.route.project.clone()))
    }

    /// The checksum cache, shared with the other hosts for which the step is currently rendered.
    fn sums(&self) -> Arc<Sums> {
        let mut shared = self.sums.lock();
        let sums = shared.upgrade().unwrap_or_default();
        *shared = Arc::downgrade(&sums);
        sums
    }
}

impl Action for CopyFile {
    fn key(&self) -> &'static str {
        self.key
    }

    fn likely_supplies(&self) -> Option<Vec<LikelySupply>> {
        // an empty path may also be that of a program or a unit
        Some(vec![LikelySupply::Path(String::new())])
    }

    fn effect(&self) -> RerunEffect {
        RerunEffect::Idempotent
    }

    fn undoes_itself(&self) -> bool {
        true
    }

    fn writes_files(&self) -> bool {
        true
    }

    fn outputs(&self) -> &'static [&'static str] {
        &["path", "size_bytes", "changed"]
    }

    fn transfer(&self) -> Option<&Transfer> {
        Some(&self.transfer)
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        let Transfer { from, to, user, .. } = &self.transfer;
        let user = if let SourceUser::Other(user) = user { Some(user) } else { None };
        let Target { owner, group, .. } = &self.target;
        [from, to].into_iter().chain(user).chain(owner).chain(group).chain(&self.sha256).for_each(|text| visit(text));
    }

    fn brief(&self) -> String {
        let from = match &self.transfer.host {
            TransferOrigin::Receiver => String::new(),
            TransferOrigin::Subject => " from each host".to_owned(),
            TransferOrigin::Named(hosts) => format!(" from {}", hosts.words()),
        };
        format!("copy {}{from} to {}", self.transfer.from.source().value, self.transfer.to.source().value)
    }

    fn describe(&self) -> ActionDescription {
        let Transfer { from, to, host, .. } = &self.transfer;
        let host = match host {
            TransferOrigin::Receiver => String::new(),
            TransferOrigin::Subject => " from each host".to_owned(),
            TransferOrigin::Named(selector) => format!(" from {}", selector.text()),
        };
        let Target { owner, group, mode, backup, .. } = &self.target;
        let whose = owned(owner.as_ref(), group.as_ref(), *mode);
        let more = also([
            self.sha256.as_ref().map(|sum| format!("only if its SHA-256 is {}", written(sum))),
            backup.then(|| "a backup is kept".to_owned()),
        ]);
        ActionDescription::new(format!("copies the file {}{host} to {}{whose}{more}", written(from), written(to)))
    }

    fn prepare(&self, cx: &ActionContext<'_>) -> Result<Box<dyn PreparedAction>, EvalError> {
        let route = &cx.route;
let target = &self.target;
        let render = |text: &Option<Text<Plain>>| text.as_ref().map(|text| cx.render(text)).transpose();
        let sha256 = render(&self.sha256)?.map(|sum| sum.trim().to_ascii_lowercase());
        if let Some(sum) = sha256.as_ref().filter(|sum| !is_sha256(sum) && cx.holes != PlaceholderPolicy::Anywhere) {
            return Err(invalid(not_sha256(sum)));
        }
        let (from, from_folder) = self.path(&self.transfer.from, &route.source, cx)?;
        let (path, folder) = self.path(&self.transfer.to, &route.receiver, cx)?;
        let patience = Patience {
            total: route.timeout_is_set.then_some(cx.timeout),
            idle: cx.idle_timeout.unwrap_or(cx.timeout),
            request: cx.timeout,
        };
        let sender = Sender {
            source: TransferSource { host: route.source.clone(), path: whole(from_folder.as_deref(), &from) },
            path: from,
            // the step's `cwd` and `env` apply only to the receiver
            command: HostCommand { user: route.source_user.clone(), cwd: from_folder, ..HostCommand::default() },
            sums: self.sums(),
            has_holes: false.into(),
            patience,
        };
        let receiver = Receiver {
            host: route.receiver.clone(),
            subject: route.subject.clone(),
            owner: render(&target.owner)?.unwrap_or_default(),
            group: render(&target.group)?.unwrap_or_default(),
            mode: target.mode.map(|mode| mode.to_string()).unwrap_or_default(),
            backup: if target.backup { format!("{path}.before-{}", cx.run) } else { String::new() },
            inherited_bits: match (cx.is_sensitive, &target.group) {
                (false, _) => 0o755,
                (true, Some(_)) => 0o750,
                (true, None) => 0o700,
            },
            follow: target.follow,
            keeps: !route.no_undo,
            command: HostCommand { shell: None, cwd: folder, ..cx.login.command(cx.timeout) },
            patience,
            path,
        };
        Ok(Box::new(Job::new(sender, receiver, sha256)))
    }
}
