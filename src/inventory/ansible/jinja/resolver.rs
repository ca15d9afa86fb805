//! Resolves one written value, and notes all that it reads on the way.

use std::fmt;
use std::sync::Arc;

use minijinja::value::ValueKind;
use minijinja::{Error, ErrorKind, Value};

use super::objects::{Container, Missing, Names};
use super::{NOT_EVALUATED, REDACTED, engine, in_vault, set_elsewhere};
use crate::ansible::scope::{AnsibleScope, Written, is_map, name_in_plays};
use crate::passwords::Secrecy;
use crate::var::InVault;
use crate::vault::{DecryptionNeed, VaultError};
use refloat_base::span::Span;
use refloat_base::sync::Mutex;
use refloat_text::yaml11::{UNSAFE, VAULT};
use refloat_text::{Literal, MAX_BYTES, MAX_DEPTH, Node, Scalar, Sp, Tree};

/// Ends all work on a value.
pub(super) enum Failure {
    TooLarge(Span),
    Vault(VaultError),
}

/// Why a part of an expression has no value. See [`Missing`].
#[derive(Clone, Debug)]
pub(super) struct Gap {
    pub(super) why: Sp<String>,
    /// Whether Ansible has no value either, so that a `default` applies.
    pub(super) is_unset: bool,
}

/// The gap that explains the others. A `default` cannot close it, unless it can close all.
pub(super) fn worst(gaps: Vec<Gap>) -> Option<Gap> {
    gaps.into_iter().min_by_key(|gap| gap.is_unset)
}

/// What has been read for a value.
pub(super) struct Trace {
    /// These two are kept here since the engine may drop an error, as when it compares.
    pub(super) failure: Option<Failure>,
    pub(super) gaps: Vec<Gap>,
    pub(super) secrecy: Secrecy,
    pub(super) vault: InVault,
    pub(super) reads: Option<Vec<(String, Written)>>,
    pub(super) has_decrypted: bool,
    pub(super) pieces: Vec<String>,
    /// Whether decrypted text was read since the last insertion into a text.
    has_new_piece: bool,
    /// The numbers of the current text. The engine forgets their spelling.
    numbers: Vec<Literal>,
    depth: usize,
    /// In bytes.
    size: usize,
}

impl Trace {
    pub(super) fn new() -> Self {
        Self {
            failure: None,
            gaps: Vec::new(),
            secrecy: Secrecy::None,
            vault: InVault::No,
            reads: Some(Vec::new()),
            has_decrypted: false,
            pieces: Vec::new(),
            has_new_piece: false,
            numbers: Vec::new(),
            depth: 0,
            size: 0,
        }
    }

    fn add_piece(&mut self, text: String) {
        if !self.pieces.contains(&text) {
            self.pieces.push(text);
        }
    }
}

/// Where a written value comes from.
#[derive(Clone, Debug)]
pub(super) struct Origin {
    pub(super) host: String,
    /// The var, for messages.
    pub(super) name: String,
    pub(super) is_decrypted: bool,
}

#[derive(Clone)]
pub(super) struct Resolver {
    pub(super) scope: Arc<AnsibleScope>,
    pub(super) need: Option<DecryptionNeed>,
    pub(super) trace: Arc<Mutex<Trace>>,
}

/// The engine asks for this. It must show no value.
impl fmt::Debug for Resolver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Resolver")
    }
}

impl Resolver {
    /// A written value with all its texts evaluated.
    pub(super) fn tree(&self, origin: &Origin, tree: &Tree) -> Result<Tree, Error> {
        let node = self.within_limits(tree, || match &tree.value {
            Node::List(items) => {
                items.iter().map(|item| self.tree(origin, item)).collect::<Result<_, _>>().map(Node::List)
            }
            Node::Map(entries) if is_map(tree) => {
                let entries = entries.iter().map(|(key, value)| Ok((key.clone(), self.tree(origin, value)?)));
                entries.collect::<Result<_, _>>().map(Node::Map)
            }
            Node::Map(_) if let Some(text) = tree.get(UNSAFE) => Ok(text.value.clone()),
            Node::Null | Node::Literal(_) => Ok(tree.value.clone()),
            Node::Map(_) | Node::Str(_) => {
                let earlier = self.trace.lock().numbers.len();
                let value = self.read(origin, tree)?;
                let numbers = self.trace.lock().numbers.split_off(earlier);
                self.node(&value, &numbers, tree.span)
            }
        });
        Ok(Tree::new(node?, tree.span))
    }

    /// A written value for the engine.
    pub(super) fn value(&self, origin: &Origin, tree: &Tree) -> Value {
        let value = self.apart(tree.span, || self.within_limits(tree, || self.read(origin, tree)));
        if origin.is_decrypted || tree.get(VAULT).is_some() {
            self.note_secret(&value);
        }
        value
    }

    /// Turns all that goes wrong in `work` into one missing value, so that the text which reads it may have a `default`.
    fn apart(&self, span: Span, work: impl FnOnce() -> Result<Value, Error>) -> Value {
        let earlier = std::mem::take(&mut self.trace.lock().gaps);
        let result = work();
        let gaps = std::mem::replace(&mut self.trace.lock().gaps, earlier);
        match (result, worst(gaps)) {
            (_, Some(gap)) => self.missing(gap),
            (Ok(value), None) => value,
            (Err(_), None) => self.unknown(NOT_EVALUATED, span),
        }
    }

    fn within_limits<T>(&self, tree: &Tree, read: impl FnOnce() -> Result<T, Error>) -> Result<T, Error> {
        let text = tree.get(UNSAFE).unwrap_or(tree).text();
        let is_over = {
            let mut trace = self.trace.lock();
            trace.secrecy = trace.secrecy.max(self.scope.passwords.at(tree.span));
            trace.size += 16 + text.map_or(0, str::len);
            trace.failure.is_some() || trace.depth > MAX_DEPTH || trace.size > MAX_BYTES
        };
        if is_over {
            return Err(self.fail(Failure::TooLarge(tree.span)));
        }
        if tree.entries().iter().map(|(key, _)| key.as_str()).chain(text).any(|text| text.contains(REDACTED)) {
            let why = format!("Ansible has masked it with `{REDACTED}`; let `ansible-inventory` write with `--output`");
            return Err(self.refuse(&why, tree.span));
        }
        self.trace.lock().depth += 1;
        let result = read();
        self.trace.lock().depth -= 1;
        result
    }

    fn read(&self, origin: &Origin, tree: &Tree) -> Result<Value, Error> {
        match &tree.value {
            _ if let Some(text) = tree.get(UNSAFE) => match text.text() {
                Some(text) => Ok(text.into()),
                None => Err(self.refuse(NOT_EVALUATED, tree.span)),
            },
            _ if let Some(encrypted) = tree.get(VAULT) => self.decrypt(encrypted.text().unwrap_or_default(), tree.span),
            Node::Str(text) if text.starts_with("ENC[AES256_GCM,") => {
                Err(self.refuse("it is encrypted with SOPS, which refloat does not run", tree.span))
            }
            Node::Str(text) if engine::is_jinja(text) => self.evaluate(&origin.host, text, tree.span),
            Node::Str(text) => Ok(text.as_str().into()),
            Node::Null => Ok(().into()),
            Node::Literal(literal) => {
                self.trace.lock().numbers.push(literal.clone());
                Ok(value_of(literal))
            }
            Node::List(_) | Node::Map(_) => {
                Ok(Value::from_object(Container { resolver: self.clone(), origin: origin.clone(), tree: tree.clone() }))
            }
        }
    }

    fn decrypt(&self, text: &str, span: Span) -> Result<Value, Error> {
        self.trace.lock().vault = InVault::Yes;
        let need = self.need.ok_or_else(|| self.refuse("it is encrypted with Ansible Vault", span))?;
        self.trace.lock().has_decrypted = true;
        self.scope.decrypt(text, need).map(Value::from).map_err(|error| self.fail(Failure::Vault(error)))
    }

    fn evaluate(&self, host: &str, text: &str, span: Span) -> Result<Value, Error> {
        engine::evaluate(text, Names { resolver: self.clone(), host: host.to_owned(), span }).map_err(|error| {
            match error.kind() {
                ErrorKind::UnknownFilter | ErrorKind::UnknownTest => {
                    self.refuse(&format!("{NOT_EVALUATED}: {}", error.detail().unwrap_or_default()), span)
                }
                ErrorKind::OutOfFuel => self.fail(Failure::TooLarge(span)),
                _ => error,
            }
        })
    }

    /// The result of a text. A number keeps the spelling that it has among `numbers`.
    fn node(&self, value: &Value, numbers: &[Literal], span: Span) -> Result<Node, Error> {
        if let Some(container) = value.downcast_object_ref::<Container>() {
            return Ok(self.tree(&container.origin, &container.tree)?.value);
        }
        let tree = |value: &Value| Ok::<_, Error>(Tree::new(self.node(value, numbers, span)?, span));
        let not_evaluated = || self.refuse(NOT_EVALUATED, span);
        match value.kind() {
            // it stays on the list, which the caller reads
            _ if Missing::is(value) => Ok(Node::Null),
            ValueKind::None => Ok(Node::Null),
            ValueKind::String => Ok(Node::Str(value.to_string())),
            ValueKind::Bool | ValueKind::Number => {
                literal_of(value, numbers).map(Node::Literal).ok_or_else(not_evaluated)
            }
            ValueKind::Seq | ValueKind::Iterable => {
                value.try_iter()?.map(|item| tree(&item)).collect::<Result<_, _>>().map(Node::List)
            }
            ValueKind::Map => {
                let entry = |key: Value| Ok((Sp::new(key.to_string(), span), tree(&value.get_item(&key)?)?));
                value.try_iter()?.map(entry).collect::<Result<_, _>>().map(Node::Map)
            }
            _ => Err(not_evaluated()),
        }
    }

    /// The value of a var, for the text at `span`.
    pub(super) fn var(&self, host: &str, name: &str, span: Span) -> Value {
        let written = match self.scope.written(host, name, self.need) {
            Ok(written) => written,
            Err(error) => return self.fail(Failure::Vault(error)).into(),
        };
        self.note_read(name, &written);
        if let Some(file) = &written.rival {
            return self.unknown(&set_elsewhere(name, file), span);
        }
        let origin = Origin { host: host.to_owned(), name: name.to_owned(), is_decrypted: written.is_decrypted };
        match &written.tree {
            Some(tree) => self.entry(&origin, name, Some(tree), span),
            None => self.unset(&origin, written.closed, span),
        }
    }

    /// A var or an entry of a map, whose name may make it a secret.
    pub(super) fn entry(&self, origin: &Origin, key: &str, tree: Option<&Tree>, span: Span) -> Value {
        let Some(tree) = tree else { return self.undefined(&format!("{}.{key}", origin.name), span) };
        let value = self.value(origin, tree);
        let mut secrecy = self.scope.passwords.of_name(key);
        // The name of the var that reads it may give no hint. A number or a switch is no password, whatever its name.
        if secrecy == Secrecy::Likely && value.as_str().is_some_and(|text| !text.is_empty()) {
            secrecy = Secrecy::Password;
            self.note_secret(&value);
        }
        let mut trace = self.trace.lock();
        trace.secrecy = trace.secrecy.max(secrecy);
        value
    }

    /// A var that no layer sets. If Ansible may know it, it is not missing: its `default` would be a guess.
    fn unset(&self, origin: &Origin, closed: Option<Span>, span: Span) -> Value {
        let Origin { host, name, .. } = origin;
        if name.starts_with("ansible_") {
            self.note_depends_on_host();
        }
        match (name.as_str(), closed) {
            ("ansible_host", _) => name_in_plays(host).into(),
            ("ansible_port" | "ansible_user", _) if let Some(tree) = self.scope.configured(host, name) => {
                self.value(origin, tree)
            }
            (name, _) if name.starts_with("ansible_") && !matches!(name, "ansible_port" | "ansible_user") => {
                let why = format!("`{name}` is not set in the inventory, and refloat does not gather Ansible's facts");
                self.unknown(&why, span)
            }
            (_, Some(file)) => {
                self.unknown(&format!("`{name}` may be in a file that is encrypted with Ansible Vault"), file)
            }
            (_, None) => self.undefined(name, span),
        }
    }

    fn undefined(&self, name: &str, span: Span) -> Value {
        self.missing(Gap { why: Sp::new(format!("`{name}` is not set in the inventory"), span), is_unset: true })
    }

    pub(super) fn unknown(&self, why: &str, span: Span) -> Value {
        self.missing(Gap { why: Sp::new(why.to_owned(), span), is_unset: false })
    }

    fn missing(&self, gap: Gap) -> Value {
        self.trace.lock().gaps.push(gap.clone());
        Value::from_object(Missing { resolver: self.clone(), gap })
    }

    pub(super) fn excuse(&self, gap: &Gap) {
        let mut trace = self.trace.lock();
        if let Some(at) = trace.gaps.iter().rposition(|other| other.why.value == gap.why.value) {
            trace.gaps.remove(at);
        }
    }

    /// The same as [`Self::unknown`], where no value can be returned.
    pub(super) fn refuse(&self, why: &str, span: Span) -> Error {
        self.unknown(why, span);
        ErrorKind::InvalidOperation.into()
    }

    /// Keeps the reason, and returns an error that ends the engine's work.
    fn fail(&self, failure: Failure) -> Error {
        self.trace.lock().failure.get_or_insert(failure);
        ErrorKind::InvalidOperation.into()
    }

    fn note_read(&self, name: &str, written: &Written) {
        let mut trace = self.trace.lock();
        trace.vault = trace.vault.max(in_vault(written));
        trace.has_decrypted |= written.is_decrypted;
        if let Some(reads) = &mut trace.reads
            && reads.iter().all(|(read, _)| read != name)
        {
            reads.push((name.to_owned(), written.clone()));
        }
    }

    fn note_secret(&self, value: &Value) {
        if matches!(value.kind(), ValueKind::String | ValueKind::Number) {
            let mut trace = self.trace.lock();
            trace.add_piece(value.to_string());
            trace.has_new_piece = true;
        }
    }

    pub(super) fn note_depends_on_host(&self) {
        self.trace.lock().reads = None;
    }

    /// An expression that has read decrypted text may give a part of it.
    pub(super) fn note_inserted(&self, text: &str) {
        let mut trace = self.trace.lock();
        if std::mem::take(&mut trace.has_new_piece) {
            trace.add_piece(text.to_owned());
        }
    }

    /// What a filter makes of decrypted text is a secret too.
    pub(super) fn note_derived(&self, input: &Value, result: &Value) {
        let mut trace = self.trace.lock();
        if let (Some(input), Some(result)) = (input.as_str(), result.as_str())
            && trace.pieces.iter().any(|piece| piece == input)
        {
            trace.add_piece(result.to_owned());
        }
    }
}

fn value_of(literal: &Literal) -> Value {
    match literal.scalar() {
        Scalar::Bool(flag) => flag.into(),
        Scalar::Int(number) => i64::try_from(number).map_or_else(|_| number.into(), Value::from),
        Scalar::Float(number) => number.into(),
    }
}

/// `None` if the number was read in two spellings, such as `1.1` and `1.10`.
fn literal_of(value: &Value, read: &[Literal]) -> Option<Literal> {
    let scalar = match value.kind() {
        ValueKind::Bool => return Some(Scalar::Bool(value.is_true()).into()),
        _ if value.is_integer() => Scalar::Int(value.clone().try_into().ok()?),
        _ => Scalar::Float(value.clone().try_into().ok()?),
    };
    let mut same = read.iter().filter(|literal| literal.scalar() == scalar);
    match same.next() {
        Some(first) => same.all(|other| other == first).then(|| first.clone()),
        None => Some(scalar.into()),
    }
}
