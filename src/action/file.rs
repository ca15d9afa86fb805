//! `file`: writes or deletes a file, and sets its owner and mode. It first stages a checksummed copy beside the
//! destination on all hosts of the step, then renames it on all. So a full disk on the last host leaves every host
//! unchanged, and no reader sees a partial file. See [`FileContent`] for the forms of content.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use schemars::JsonSchema;
use serde::Deserialize;

use crate::content::{ContentFields, ContentFormat, FileContent, FileState};
use crate::words::{absolute, invalid, owners};
use refloat_base::BoxFuture;
use refloat_base::diag::Diagnostics;
use refloat_base::diff::diff;
use refloat_base::digest::Digest;
use refloat_base::ids::UnitKey;
use refloat_template::{AnyText, CompiledText, EvalError, Plain, Text, TextContext, Value};
use refloat_text::{self as text, FileMode, Sp, Tree, schema};
use refloat_transport::{
    CommandAnswer, HostCommand, HostReader, HostWriter, LinkError, MAX_STDIN, UnitWork, WorkResult,
};

use super::check::{HostEffects, Prediction};
use super::copy::{self, CopyFile};
use super::describe::{also, owned};
use super::leaf::{ActionEntry, Decode};
use super::permissions::{ATTRIBUTES, FUNCTIONS, MOUNTED, WRITABLE};
use super::staging::{BACKUP, COMMON, PLACE, REPLACE, SETTLE, replacement_note};
use super::{
    Action, ActionContext, ActionDescription, ActionError, ActionResult, BuiltInScript, LogsToMark, PlaceholderPolicy,
    PreparedAction, RerunEffect, masking, wildcards, written,
};

mod simulated;

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are keys of the step, each on its own")]
pub struct FileAction {
    path: Text<Plain>,
    content: FileContent,
    owner: Option<Text<Plain>>,
    group: Option<Text<Plain>>,
    mode: Option<FileMode>,
    backup: bool,
    validate: Option<ContentFormat>,
    identical: bool,
    follow: bool,
    show_values: bool,
}

/// A file to write or delete.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "file", deny_unknown_fields)]
#[expect(clippy::struct_excessive_bools, reason = "they are keys of the step, each on its own")]
struct Fields {
    /// Its absolute path.
    path: Text<Plain>,
    /// A file in the folder `templates`, rendered for each host.
    template: Option<Sp<String>>,
    /// The content, written here.
    content: Option<Sp<String>>,
    /// A value that is written as JSON.
    json: Option<Tree>,
    /// A value that is written as YAML.
    yaml: Option<Tree>,
    /// A file beside the runbook, copied as it is. With `{{ }}`: an absolute path on the controller.
    upload: Option<Sp<String>>,
    /// `absent` deletes the file.
    state: Option<Sp<FileState>>,
    /// Its owner.
    owner: Option<Text<Plain>>,
    /// Its group.
    group: Option<Text<Plain>>,
    /// Its permission bits, in quotes: `"0640"`.
    mode: Option<FileMode>,
    /// Whether to keep a backup in `~/.refloat-backups`.
    #[serde(default)]
    backup: bool,
    /// The format that the content must have; else nothing is written.
    validate: Option<ContentFormat>,
    /// Whether all hosts must get the same content; else nothing is written.
    #[serde(default)]
    identical: bool,
    /// Whether to write through a symbolic link and into a folder that others can write.
    #[serde(default)]
    follow: bool,
    /// Whether the diff of a private file shows values.
    #[serde(default)]
    show_values: bool,
}

pub(super) const ENTRY: ActionEntry = ActionEntry {
    key: "file",
    about: "Writes or deletes a file, on all hosts or on none.",
    effect: "idempotent",
    example: "id: config\nhosts: web\nsudo: true\nfile: { path: /etc/web.conf, content: \"listen {{host.address}}\\n\", mode: \"0644\" }\n",
    schema: |g| {
        let mut schema = schema::fields::<Fields>(g);
        let forms = ["template", "content", "json", "yaml", "upload", "state"];
        schema::exactly_one(&mut schema, forms, Vec::new());
        schema
    },
    decode: Decode::Action(decode),
    simulated: simulated::CALLS,
};

fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Box<dyn Action>> {
    let fields: Fields = text::decode(tree, diags)?;
    absolute([&fields.path], diags);
    owners(fields.owner.iter().chain(&fields.group), diags);
    let Sp { value: path, span } = fields.path.source();
    if path.ends_with('/') {
        let message = format!("`{path}` ends with a slash, so it names a folder, not a file");
        diags.error("wrong-value", *span, message);
    }
    let Fields { template, content, json, yaml, upload, state, .. } = fields;
    let forms = ContentFields { template, content, json, yaml, upload, state };
    let content = forms.only(context(fields.validate, &fields.path.source().value), tree.span, diags)?;
    if let FileContent::Upload(name) = &content
        && name.value.contains("{{")
    {
        super::check_written_path(name, diags);
        let help = "write `copy: { from: PATH, from_host: controller, to: PATH }`";
        if !name.value.starts_with(['/', '{']) {
            diags.error("relative-path", name.span, "an `upload` with `{{ }}` must be an absolute path").help(help);
        } else if fields.validate.is_some() || fields.identical {
            let message = "an `upload` with `{{ }}` cannot have `validate` or `identical`";
            diags.error("not-on-this", name.span, message).help(format!("{help}; its `sha256` pins the content"));
        }
        let Fields { path, owner, group, mode, backup, follow, .. } = fields;
        let target = copy::Target { owner, group, mode, backup, follow };
        return Some(Box::new(CopyFile::upload(ENTRY.key, Text::new(name.clone()), path, target, name.span)));
    }
    Some(Box::new(FileAction {
        path: fields.path,
        content,
        owner: fields.owner,
        group: fields.group,
        mode: fields.mode,
        backup: fields.backup,
        validate: fields.validate,
        identical: fields.identical,
        follow: fields.follow,
        show_values: fields.show_values,
    }))
}

/// The escaping context for values: from `validate`, or else from the file name.
fn context(validate: Option<ContentFormat>, name: &str) -> TextContext {
    validate.map_or_else(|| TextContext::of_file(name), ContentFormat::context)
}

impl FileAction {
    /// Fails if the rendered path implies a format for which the inline values were not escaped.
    fn agrees(&self, path: &str) -> Result<(), EvalError> {
        let FileContent::Inline(_, text) = &self.content else { return Ok(()) };
        let meant = context(self.validate, path);
        if text.insertions().is_empty() || meant == text.context() {
            return Ok(());
        }
        Err(invalid(format!("`{path}` is {meant:?}, but its values were not escaped for that: set `validate:`")))
    }

    fn render(&self, cx: &ActionContext<'_>) -> Result<Option<(Vec<u8>, bool)>, EvalError> {
        let content = self.content.render(|name| context(self.validate, name), cx)?;
        // content with holes is only displayed, so skip validation
        if let (Some(validate), Some((bytes, _)), PlaceholderPolicy::No) = (self.validate, &content, cx.holes) {
            validate.check(bytes)?;
        }
        Ok(content)
    }
}

impl Action for FileAction {
    fn key(&self) -> &'static str {
        "file"
    }

    fn undoes_itself(&self) -> bool {
        true
    }

    fn writes_files(&self) -> bool {
        true
    }

    fn effect(&self) -> RerunEffect {
        RerunEffect::Idempotent
    }

    fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        visit(&self.path);
        self.content.texts(visit);
        self.owner.iter().chain(&self.group).for_each(|text| visit(text));
    }

    fn inline(&self) -> Option<(&Sp<String>, &CompiledText)> {
        match &self.content {
            FileContent::Inline(source, compiled) => Some((source, compiled)),
            _ => None,
        }
    }

    fn templates(&self) -> Vec<(&Sp<String>, TextContext)> {
        match &self.content {
            FileContent::Template(name) => vec![(name, context(self.validate, &name.value))],
            _ => Vec::new(),
        }
    }

    fn files(&self) -> Vec<&Sp<String>> {
        match &self.content {
            FileContent::Upload(name) => vec![name],
            _ => Vec::new(),
        }
    }

    fn brief(&self) -> String {
        let verb = if matches!(self.content, FileContent::Absent) { "delete" } else { "write" };
        format!("{verb} {}", self.path.source().value)
    }

    fn describe(&self) -> ActionDescription {
        let path = written(&self.path);
        let whose = owned(self.owner.as_ref(), self.group.as_ref(), self.mode);
        let more = also([
            self.validate.map(|kind| format!("only if it is valid {}", kind.word())),
            self.identical.then(|| "only if the content is the same on all hosts".to_owned()),
            self.backup.then(|| "a backup is kept".to_owned()),
        ]);
        let (made, text) = self.content.describe();
        match &self.content {
            FileContent::Absent => ActionDescription::new(format!("deletes the file {path}{more}")),
            _ => ActionDescription { what: format!("writes the file {path} {made}{whose}{more}"), text },
        }
    }

    fn prepare(&self, cx: &ActionContext<'_>) -> Result<Box<dyn PreparedAction>, EvalError> {
        let path = cx.path(&self.path)?;
        self.agrees(&path)?;
        let (content, secret) = self.render(cx)?.unzip();
        let secret = secret.unwrap_or_default();
        let is_private =
            secret || cx.is_sensitive || content.as_deref().is_some_and(refloat_base::named_secrets::has_secret);
        Ok(Box::new(Target {
            secret,
            new_mode: new_mode(is_private, self.group.is_some()),
            wildcard_test: wildcards::refusing_matches(&self.path, &path, 1),
            digest: content.as_ref().map(Digest::of),
            content,
            owner: self.owner.as_ref().map(|text| cx.render(text)).transpose()?.unwrap_or_default(),
            group: self.group.as_ref().map(|text| cx.render(text)).transpose()?.unwrap_or_default(),
            mode: self.mode.map(|mode| mode.to_string()).unwrap_or_default(),
            backup: backup_path(&path, self.backup, cx),
            follow: if self.follow { "follow" } else { "" },
            identical: self.identical,
            show_values: self.show_values,
            keeps: !cx.is_final,
            checker: None,
            edit_of: None,
            in_place: Arc::default(),
            work: cx.login.work(cx.timeout),
            path,
        }))
    }
}

/// The mode of a new file whose step sets none. A step that names a group means that group to read the file.
fn new_mode(is_private: bool, has_group: bool) -> &'static str {
    match (is_private, has_group) {
        (false, _) => "0644",
        (true, true) => "0640",
        (true, false) => "0600",
    }
}

/// The path of the backup inside the folder of backups; empty for no backup.
fn backup_path(path: &str, wanted: bool, cx: &ActionContext<'_>) -> String {
    if wanted { format!("{path}.before-{}", cx.run) } else { String::new() }
}

/// A rendered file.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the options are independent")]
pub(super) struct Target {
    path: String,
    /// `None` deletes the file.
    content: Option<Vec<u8>>,
    /// Whether the content contains a secret.
    secret: bool,
    digest: Option<Digest>,
    owner: String,
    group: String,
    mode: String,
    /// The mode of a new file, if `mode` is empty.
    new_mode: &'static str,
    /// See [`backup_path`].
    backup: String,
    /// See [`wildcards::refusing_matches`].
    wildcard_test: String,
    follow: &'static str,
    identical: bool,
    show_values: bool,
    /// Whether the old file is kept for an undo.
    pub(super) keeps: bool,
    /// The command that must accept the staged copy.
    checker: Option<String>,
    /// For an edit: the digest of the old content, and the diff.
    edit_of: Option<(Digest, String)>,
    /// Whether the last staging found the file already correct.
    in_place: Arc<AtomicBool>,
    work: UnitWork,
}

/// Writes the copy, for [`SETTLE`] to finish. Until then only its owner can read it; `chmod` is needed because a
/// folder's default ACL overrides the umask.
const STAGE: &str = r#"
writable "$dir"
if same; then echo same; exit 0; fi
replaceable
umask 077
trap 'rc=$?; [ "$rc" = 0 ] || rm -f -- "$staged" "$staged.mode"; exit "$rc"' EXIT
for left in "$staged" "$staged.mode"; do [ ! -e "$left" ] && [ ! -L "$left" ] || rm -f -- "$left"; done
: >"$staged"
set -- "$staged"; [ ! -f "$path" ] || set -- "$staged" "$path"
set -- $(LC_ALL=C stat -c '%u %g %a' -- "$@")
[ "$3" = 600 ] || chmod 600 -- "$staged" 2>/dev/null || :
LC_ALL=C cat >"$staged"
holds "$staged" "$digest" || { echo "the staged copy differs from what was sent; the disk may be full" >&2; exit 7; }
"#;

/// Runs the author's command on the staged copy.
const CHECK: &str = r#"
said=$(sh -ec "$checker" validate "$staged" 2>&1 </dev/null) || { echo "\`validate\` rejects the new $path: ${said:-exit $?}" >&2; exit 19; }
"#;

/// `keep` atomically saves the old state in a folder, then makes the backup. The folder is empty if there was no file.
/// Otherwise it has the file and, separately, its security label, which the home folder may not accept.
///
/// Where a copy may lack an access list, `keep_inode` also keeps a hard link to a file that is deleted. If the records are
/// on another file system and a list can matter, it is set aside beside the file, and purged as a deleted tree is.
const KEEP: &str = r#"
keep_inode() {
  ! ln -- "$path" "$refloat_kept.new/inode" 2>/dev/null || return 0
  favours_group "$path" || return 0
  aside=$(cd -P -- "$dir" && pwd)/${staged##*/}.removed
  ln -sfn -- "$aside" "${refloat_kept%.kept}.aside.kept"
  (umask 077; mkdir -p -- "$aside")
  ln -f -- "$path" "$aside/inode"
}
keep() {
  if [ -d "$refloat_kept" ]; then :
  elif [ ! -f "$path" ]; then (umask 077; LC_ALL=C; exec mkdir -- "$refloat_kept")
  else
    [ ! -e "$refloat_kept.new" ] || rm -rf -- "$refloat_kept.new"
    (umask 077; LC_ALL=C; exec mkdir -- "$refloat_kept.new")
    not_widened "$path" "$dir"
    copy "$path" "$refloat_kept.new/was" -L
    label "$path" >"$refloat_kept.new/label"
    [ -n "$digest" ] || ! is_blind || [ -L "$path" ] || keep_inode
    LC_ALL=C mv -- "$refloat_kept.new" "$refloat_kept"
  fi
  back_up
}
"#;

/// The same for a step with `undo: none`. The old file may be a key that is deleted on purpose, so the folder stays empty.
const KEEP_NOTHING: &str = r#"
keep() {
  [ -d "$refloat_kept" ] || (umask 077; LC_ALL=C; exec mkdir -- "$refloat_kept")
  back_up
}
"#;

/// An edit passes the digest that it read in `$9`, and the file must still have it. The edit records the digest of the
/// new content, which its undo cannot render. It echoes the diff from stdin, so that a resumed run gets the diff too.
const COMMIT: &str = r#"
if same; then rm -f -- "$staged"; echo same; exit 0; fi
holds "$staged" "$digest" || { echo "the staged copy is missing or was modified" >&2; exit 7; }
keep
if [ -n "${9-}" ]; then
  if [ ! -f "$path" ] || ! holds "$path" "$9"; then
    rm -rf -- "$refloat_kept" "$staged"
    if [ -f "$path" ] && holds "$path" "$digest"; then echo same; exit 0; fi
    echo "$path has changed since it was read, so it was not edited; run the step again" >&2; exit 14
  fi
  echo "$digest" >"$refloat_kept/written"
fi
new=; [ -e "$path" ] || new=1
linked
put_in_place
[ -z "$new" ] || policy_label "$path"
LC_ALL=C sync -- "$dir" 2>/dev/null || sync
echo changed
[ -z "${9-}" ] || cat
"#;

/// Prints a file of at most `$9` bytes, and its mode on stderr.
const READ: &str = r#"
[ -e "$path" ] || { echo "$path does not exist; create it with a file step" >&2; exit 15; }
[ -f "$path" ] || { echo "$path is not a regular file" >&2; exit 6; }
[ -r "$path" ] || { echo "$path cannot be read by $(id -un); add sudo: true" >&2; exit 10; }
[ "$(stat -c %s -- "$path")" -le "$9" ] || { echo "$path is larger than $9 bytes, the limit for an edit" >&2; exit 16; }
echo "mode ${found##* }" >&2
cat -- "$path"
"#;

/// Prints the path and the content of each file that matches one of the patterns, each followed by a NUL.
const READ_OTHERS: &str = r#"
unreadable() { echo "$1 may set the key too, and cannot be read by $(id -un); add sudo: true" >&2; exit 10; }
IFS=
for pattern; do
  folder=${pattern%/*}
  [ ! -d "$folder" ] || { [ -r "$folder" ] && [ -x "$folder" ]; } || unreadable "$pattern"
  for file in $pattern; do
    [ -f "$file" ] || continue
    [ -r "$file" ] || unreadable "$file"
    printf '%s\000' "$file"; tr -d '\000' <"$file"; printf '\000'
  done
done
"#;

const REMOVE: &str = r#"
if [ ! -e "$path" ] && [ ! -L "$path" ]; then echo same; exit 0; fi
replaceable
keep
rm -f -- "$path"
sync -- "$dir" 2>/dev/null || sync
echo changed
"#;

/// Restores the kept file, with one rename where that is possible. Fails if the file has neither the written nor the old content. Earlier
/// versions kept no `label`; their copy has the label of the home folder, which must not be restored.
const UNDO: &str = r#"
was=$refloat_kept/was
[ ! -f "$refloat_kept/written" ] || read -r digest <"$refloat_kept/written"
if [ -f "$was" ]; then
  if [ -f "$path" ] && [ "$(sum "$path")" = "$(sum "$was")" ] && [ "$(stat -c %u:%g:%a -- "$path")" = "$(stat -c %u:%g:%a -- "$was")" ]; then
    echo same; exit 0
  fi
elif [ ! -e "$path" ]; then echo same; exit 0; fi
if [ -e "$path" ] && [ "$(sum "$path")" != "$digest" ] && ! { [ -f "$was" ] && [ "$(sum "$path")" = "$(sum "$was")" ]; }; then
  echo "$path has been modified since" >&2; exit 8
fi
if [ ! -f "$was" ]; then rm -f -- "$path"; sync -- "$dir" 2>/dev/null || sync; echo changed; exit 0; fi
if in_place; then overwrite "$was" "$(modeof "$was")"; echo changed; exit 0; fi
umask 077
rm -f -- "$staged"
aside=$(readlink -- "${refloat_kept%.kept}.aside.kept") || aside=
inode=${aside:-$refloat_kept}/inode
if [ -f "$inode" ] && [ "$(sum "$inode")" = "$(sum "$was")" ] && ln -- "$inode" "$staged"; then
  rm -rf -- "${aside:-$inode}"
elif [ -e "$refloat_kept/label" ]; then
  read -r wanted <"$refloat_kept/label" || wanted=
  copy "$was" "$staged"
  relabel "$wanted" "$staged" "$path"
else cp -p -- "$was" "$staged"; fi
[ "$(stat -c %u:%g:%a -- "$staged")" = "$(stat -c %u:%g:%a -- "$was")" ] || { echo "cannot restore owner and mode" >&2; rm -f -- "$staged"; exit 9; }
sync -- "$staged" 2>/dev/null || sync
mv -f -- "$staged" "$path"
sync -- "$dir" 2>/dev/null || sync
echo changed
"#;

/// Prints the verb, the current file's metadata, and its content if it is small enough to show.
const COMPARE: &str = r#"
room() {
  writable "$dir"
  replaceable
  givable || exit 12
  [ ! -f "$path" ] || keepable "$path"
  if [ -z "$digest" ]; then space "$dir"; else holds_more "$dir"; fi
  [ "$free" -gt "$need" ] || { echo "no room in $dir: $free KiB are free" >&2; exit 11; }
}
need=$9
if [ -z "$digest" ]; then if [ -e "$path" ]; then room; echo remove; else echo same; fi
elif same; then echo same
elif [ -e "$path" ]; then
  room
  linked
  was=$(LC_ALL=C stat -c 'mode %a, owner %U, group %G, %s' -- "$path")
  echo "replace $was bytes"
  [ "${was##* }" -gt 65536 ] || LC_ALL=C cat -- "$path" 2>/dev/null || :
else room; echo create; fi
"#;

/// The size limit for showing a diff, in bytes.
const SHOWN: usize = 65_536;

/// The exit code of [`COMMIT`] when the staged copy is missing. The script has changed nothing.
const GONE: i32 = 7;

/// A lost connection removes the staged copy, so it is staged again. Each retry has its own part names, because a host
/// never runs the same part twice.
const AGAIN: [(&str, &str); 3] = [("stage-2", "commit-2"), ("stage-3", "commit-3"), ("stage-4", "commit-4")];

/// Stages a file for [`commit`].
pub(super) trait Staged: Sync {
    /// The file as last staged.
    fn target(&self) -> Cow<'_, Target>;
    fn stage_as(
        &self,
        part: &'static str,
        writer: &HostWriter<'_>,
    ) -> impl Future<Output = Result<(), ActionError>> + Send;
}

/// Puts the staged copy in place, or deletes the file.
pub(super) async fn commit(
    file: &impl Staged,
    writer: &HostWriter<'_>,
    logs: LogsToMark,
) -> Result<WorkResult, ActionError> {
    // a log watcher needs the claim to get its start position
    if logs.noted.is_none() && file.target().in_place.load(Ordering::SeqCst) {
        return Ok(WorkResult::default());
    }
    let work = |part| UnitWork { part, cursors: logs.sources.clone(), ..file.target().commit(writer) };
    let mut sent = work("");
    let mut done = writer.run(&sent, logs.noted).await?;
    for (stage, commit) in AGAIN {
        if done.exit != GONE || file.target().content.is_none() {
            break;
        }
        file.stage_as(stage, writer).await?;
        sent = work(commit);
        done = writer.run(&sent, None).await?;
    }
    super::succeed(done, &sent)
}

impl Staged for Target {
    fn target(&self) -> Cow<'_, Self> {
        Cow::Borrowed(self)
    }

    async fn stage_as(&self, part: &'static str, writer: &HostWriter<'_>) -> Result<(), ActionError> {
        let staged = super::staged_path(&self.path, writer);
        let text = match self.checker {
            Some(_) => format!("new_mode=$9 checker=${{10}}{STAGE}{SETTLE}{CHECK}"),
            None => format!("new_mode=$9{STAGE}{SETTLE}"),
        };
        let mut script = self.script(("file-stage", &text), &staged);
        script.args.push(self.new_mode.to_owned());
        script.args.extend(self.checker.clone());
        let command = HostCommand { stdin: self.content.clone().unwrap_or_default(), ..script.ask(&self.work) };
        let work = UnitWork { command, part, scratch: vec![staged], ..UnitWork::default() };
        let done = super::succeed(writer.run(&work, None).await?, &work)?;
        // an edit always commits, since the commit holds its record
        self.in_place.store(done.stdout == b"same\n" && self.edit_of.is_none(), Ordering::SeqCst);
        Ok(())
    }
}

impl Target {
    /// An existing file whose new content is not known yet.
    pub(super) fn existing(
        path: &str,
        backup: bool,
        follow: bool,
        checker: Option<String>,
        cx: &ActionContext<'_>,
    ) -> Self {
        Self {
            path: path.to_owned(),
            content: Some(Vec::new()),
            secret: false,
            digest: Some(Digest::of("")),
            owner: String::new(),
            group: String::new(),
            mode: String::new(),
            new_mode: "0600",
            wildcard_test: String::new(),
            backup: backup_path(path, backup, cx),
            follow: if follow { "follow" } else { "" },
            identical: false,
            show_values: false,
            keeps: !cx.is_final,
            checker,
            edit_of: Some((Digest::of(""), String::new())),
            in_place: Arc::default(),
            // the rest of the file may hold passwords that the redactor does not know
            work: HostCommand { secret: true, ..cx.login.command(cx.timeout) }.into(),
        }
    }

    /// Reads the current content. The answer fails if the file cannot be edited.
    pub(super) async fn read(&self, look: &dyn HostReader) -> Result<CommandAnswer, LinkError> {
        let mut script = self.script(("file-read", READ), "");
        script.args.push(MAX_STDIN.to_string());
        look.ask(&script.ask(&self.work)).await
    }

    /// Reads the files that match these patterns. See [`READ_OTHERS`].
    pub(super) async fn read_others(
        &self,
        look: &dyn HostReader,
        patterns: &[String],
    ) -> Result<CommandAnswer, LinkError> {
        let patterns: Vec<&str> = patterns.iter().map(String::as_str).collect();
        look.ask(&BuiltInScript::new("file-read-others", READ_OTHERS, &patterns).ask(&self.work)).await
    }

    /// Compares the file with the host's. The answer fails if it cannot be written. See [`COMPARE`].
    pub(super) async fn compare(&self, look: &dyn HostReader) -> Result<CommandAnswer, LinkError> {
        let mut script = self.script(("file-compare", &format!("{}{COMPARE}", self.wildcard_test)), "");
        script.args.push(self.content.as_ref().map_or(0, |content| content.len() / 1024 + 4).to_string());
        look.ask(&script.ask(&self.work)).await
    }

    /// This file with new content, derived from the content that was `read`.
    pub(super) fn edited(&self, read: &[u8], content: Vec<u8>, diff: &str) -> Self {
        let edit_of = Some((Digest::of(read), diff.to_owned()));
        Self { digest: Some(Digest::of(&content)), content: Some(content), edit_of, ..self.clone() }
    }

    /// The body for the digest, extended by other inputs of the content.
    pub(super) fn body_with(&self, more: &[String]) -> String {
        super::body(&self.work, &[&self.script(("", COMMIT), "").args, more].concat())
    }

    fn commit(&self, writer: &HostWriter<'_>) -> UnitWork {
        let (call, script) = if self.content.is_some() { ("file-commit", COMMIT) } else { ("file-remove", REMOVE) };
        let keep = if self.keeps { KEEP } else { KEEP_NOTHING };
        let mut script = self.script(
            (call, &format!("{}{BACKUP}{keep}{script}", self.wildcard_test)),
            &super::staged_path(&self.path, writer),
        );
        script.args.extend(self.edit_of.iter().map(|(read, _)| read.to_string()));
        let stdin = self.edit_of.as_ref().map(|(_, diff)| diff.as_bytes().to_vec()).unwrap_or_default();
        UnitWork { kept: vec![*writer.key()], ..HostCommand { stdin, ..script.ask(&self.work) }.into() }
    }

    fn script(&self, (call, script): (&'static str, &str), staged: &str) -> BuiltInScript {
        let digest = self.digest.map(|digest| digest.to_string()).unwrap_or_default();
        BuiltInScript::new(
            call,
            format!("{FUNCTIONS}{WRITABLE}{MOUNTED}{ATTRIBUTES}{REPLACE}{PLACE}{COMMON}\n{script}"),
            &[&self.path, staged, &digest, &self.owner, &self.group, &self.mode, self.follow, &self.backup],
        )
    }

    /// The diff of the content, or the reason why it is not shown.
    fn difference(&self, before: &[u8], old_mode: &str, seen: bool) -> String {
        let Some(content) = &self.content else { return String::new() };
        if self.secret {
            return "contains a secret: not shown".to_owned();
        }
        if content.len() > SHOWN || !seen {
            return "too large to show, or unreadable".to_owned();
        }
        match (std::str::from_utf8(before), std::str::from_utf8(content)) {
            (Ok(before), Ok(content)) if !before.contains('\0') && !content.contains('\0') => {
                let is_private = !self.show_values && masking::is_private(&self.path, &[old_mode, &self.mode]);
                masking::diff(&diff(before, content), is_private, None)
            }
            _ => "a binary file: not shown".to_owned(),
        }
    }
}

impl PreparedAction for Target {
    fn unsendable(&self) -> Option<String> {
        let size = self.content.as_ref().map_or(0, Vec::len);
        let most = MAX_STDIN;
        (size > most)
            .then(|| format!("a file of {size} bytes; the limit is {most}, and `copy` has none"))
            .or_else(|| self.work.unsendable())
    }

    fn summary(&self) -> String {
        let Some(content) = &self.content else { return format!("delete {}", self.path) };
        let mut words = format!("{} ({} bytes", self.path, content.len());
        for (name, value) in [("mode", &self.mode), ("owner", &self.owner), ("group", &self.group)] {
            if !value.is_empty() {
                words = words + ", " + name + " " + value;
            }
        }
        words + ")"
    }

    fn sends(&self) -> Vec<String> {
        let stage = format!("{STAGE}{SETTLE}");
        let all = if self.content.is_some() { &[&stage, COMMIT][..] } else { &[REMOVE] };
        all.iter().map(|script| self.script(("", script), "").text).collect()
    }

    fn makes(&self) -> HostEffects {
        let makes = HostEffects::paths(&self.path, [&*self.path]).through_links(self.follow == "follow");
        match self.content {
            Some(_) => makes.needing(self.path.rsplit_once('/').map_or("/", |(folder, _)| folder)),
            None => makes.removing(&self.path),
        }
    }

    fn writes(&self) -> Option<String> {
        Some(self.path.clone())
    }

    fn body(&self) -> String {
        self.body_with(&[])
    }

    fn identical(&self) -> Option<Digest> {
        self.identical.then_some(self.digest).flatten()
    }

    fn check<'a>(&'a self, look: &'a dyn HostReader) -> BoxFuture<'a, Result<Prediction, ActionError>> {
        Box::pin(async move {
            let answer = self.compare(look).await?;
            if answer.exit != 0 {
                return super::blocked(&answer);
            }
            let end = answer.stdout.iter().position(|byte| *byte == b'\n').unwrap_or(answer.stdout.len());
            let (line, before) = answer.stdout.split_at(end);
            let line = String::from_utf8_lossy(line);
            Ok(match line.split_once(' ').unwrap_or((&line, "")) {
                ("same", _) if self.content.is_none() => Prediction::Holds(format!("{} is absent", self.path)),
                ("same", _) => Prediction::Holds(self.summary()),
                _ if self.content.is_none() => Prediction::WouldChange(self.summary()),
                (verb, was) => {
                    let before = before.strip_prefix(b"\n").unwrap_or_default();
                    let seen = was.is_empty() || was.ends_with(&format!(" {} bytes", before.len()));
                    let mode = was.strip_prefix("mode ").and_then(|rest| rest.split(',').next()).unwrap_or_default();
                    let links = replacement_note(&self.path, &answer.stderr).unwrap_or_default();
                    let was = match was {
                        "" if self.mode.is_empty() && self.new_mode != "0644" => {
                            format!(", with the mode {}", self.new_mode)
                        }
                        "" => String::new(),
                        was => format!(", now {was}"),
                    };
                    let difference = self.difference(before, mode, seen);
                    Prediction::WouldChange(format!("{verb} {}{was}\n{difference}{links}", self.summary()))
                }
            })
        })
    }

    fn two_phase(&self) -> bool {
        self.content.is_some()
    }

    fn stage<'a>(&'a self, writer: &'a HostWriter<'a>) -> BoxFuture<'a, Result<(), ActionError>> {
        Box::pin(self.stage_as("stage", writer))
    }

    fn unstage<'a>(&'a self, writer: &'a HostWriter<'a>) -> BoxFuture<'a, Result<(), ActionError>> {
        Box::pin(async move {
            let BuiltInScript { args, .. } = self.script(("", ""), &super::staged_path(&self.path, writer));
            let script = BuiltInScript { call: "file-unstage", text: format!("{PLACE}rm -f -- \"$staged\""), args };
            let work = UnitWork { part: "unstage", ..script.work(&self.work) };
            super::succeed(writer.run(&work, None).await?, &work)?;
            Ok(())
        })
    }

    fn apply<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        logs: LogsToMark,
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let done = commit(self, writer, logs).await?;
            let changed = done.stdout.starts_with(b"changed");
            let result = Value::map([
                ("path", Value::str(&*self.path)),
                ("sha256", self.digest.map_or(Value::Null, |digest| Value::str(digest.to_string()))),
            ]);
            let mut applied = ActionResult::new(changed, result);
            applied.printed.note = replacement_note(&self.path, &done.stderr);
            Ok(applied)
        })
    }

    fn undoes(&self) -> Option<String> {
        Some(format!("{} as it was before", self.path))
    }

    fn undo<'a>(
        &'a self,
        writer: &'a HostWriter<'a>,
        applied: &'a [UnitKey],
    ) -> BoxFuture<'a, Result<ActionResult, ActionError>> {
        Box::pin(async move {
            let staged = super::staged_path(&self.path, writer);
            let work = UnitWork { scratch: vec![staged.clone()], ..self.work.clone() };
            super::put_back(writer, applied, self.script(("file-undo", UNDO), &staged), &work).await
        })
    }

    fn undo_by_hand(&self, _outputs: &serde_json::Value, kept: &str) -> Option<String> {
        let path = &self.path;
        let back = format!("restore {path} from {kept}/was");
        // without that folder the step changed nothing, so the file must stay
        self.keeps.then(|| match &self.content {
            Some(_) => format!(
                "{back}; if {kept} exists and is empty, delete {path}; if it does not exist, leave {path} as it is"
            ),
            None => back,
        })
    }
}
