//! The part of Jinja that refers to other vars: `{{ a }}`, `{{ a.b[0] }}`, `{{ hostvars[groups['db'][0]].ip }}`, `~`, and a
//! few filters. Anything else gives no value, only the reason and the place.

use std::path::Path;
use std::sync::Arc;

use super::data::{ALL, UNGROUPED};
use super::scope::{AnsibleScope, Written, is_map, name_in_plays};
use crate::passwords::Secrecy;
use crate::var::{HostVar, InVault};
use crate::vault::{DecryptionNeed, VaultError};
use refloat_base::span::Span;
use refloat_text::yaml11::{UNSAFE, VAULT};
use refloat_text::{self as text, MAX_BYTES, MAX_DEPTH, Node, Scalar, Sp, Tree};

/// A written value, resolved for a host.
pub(super) struct Resolved {
    pub(super) var: HostVar,
    /// The vars that it was made of. `None`: it depends on more than those, such as the name of the host.
    pub(super) reads: Option<Vec<(String, Written)>>,
    /// The decrypted texts that were inserted.
    pub(super) pieces: Vec<String>,
}

impl Resolved {
    /// As the value of a var, whose name and layer may make it a secret.
    pub(super) fn named(&self, scope: &AnsibleScope, name: &str, written: &Written) -> HostVar {
        let mut var = self.var.clone();
        var.secrecy = var.secrecy.max(scope.passwords.of_name(name));
        var.vault = var.vault.max(in_vault(written));
        if written.is_decrypted {
            // the reason may quote it
            var.value = var.value.map_err(|why| why.map(|_| NOT_EVALUATED.to_owned()));
        }
        if let Some(file) = &written.rival {
            var.value = Err(Sp::new(set_elsewhere(name, file), var.written.span));
        }
        var
    }
}

fn set_elsewhere(name: &str, file: &Path) -> String {
    format!("{} sets `{name}` too, and refloat runs no plays or roles", file.display())
}

/// What ansible-core 2.22 prints instead of a text that it takes for a secret.
pub(crate) const REDACTED: &str = "$REDACTED$";

const NOT_EVALUATED: &str = "refloat does not evaluate this Jinja";
const TOO_LARGE: &str = "it refers to itself, or is too large";

/// The environment variables that `lookup` may read. Any other may be a secret, which would be shown and stored.
const LOGIN: [&str; 3] = ["USER", "LOGNAME", "HOME"];

/// Without a need, nothing is decrypted, and nothing fails.
pub(super) fn resolve(
    scope: &AnsibleScope,
    host: &str,
    tree: &Arc<Tree>,
    need: Option<DecryptionNeed>,
) -> Result<Resolved, VaultError> {
    let mut resolver = Resolver {
        scope,
        need,
        depth: 0,
        nested: 0,
        size: 0,
        secrecy: Secrecy::None,
        vault: InVault::No,
        reads: Some(Vec::new()),
        decrypted: 0,
        pieces: Vec::new(),
    };
    let value = match resolver.tree(host, tree) {
        Ok(mut value) => escape(&mut value).map(|()| if value == **tree { Arc::clone(tree) } else { Arc::new(value) }),
        Err(Error::Vault(error)) => return Err(error),
        // the reason may quote decrypted text
        Err(_) if resolver.decrypted > 0 => Err(Sp::new(NOT_EVALUATED.to_owned(), tree.span)),
        Err(Error::Undefined(name)) => Err(name.map(|name| format!("`{name}` is not set in the inventory"))),
        Err(Error::Unsupported(why)) => Err(why),
    };
    let Resolver { secrecy, vault, reads, pieces, .. } = resolver;
    Ok(Resolved { var: HostVar { written: Arc::clone(tree), value, vault, secrecy }, reads, pieces })
}

fn in_vault(written: &Written) -> InVault {
    if written.is_decrypted { InVault::Yes } else { written.closed.map_or(InVault::No, InVault::Maybe) }
}

/// Braces that are left are text, and must not become an expression of refloat.
fn escape(tree: &mut Tree) -> Result<(), Sp<String>> {
    match &mut tree.value {
        Node::Str(text) if text.contains("\\{{") || text.contains("{{{{") => {
            return Err(Sp::new("refloat cannot keep these braces as text".to_owned(), tree.span));
        }
        Node::Str(text) if text.contains("{{") => *text = text.replace("{{", "\\{{"),
        Node::List(items) => items.iter_mut().try_for_each(escape)?,
        Node::Map(entries) => entries.iter_mut().try_for_each(|(_, value)| escape(value))?,
        _ => {}
    }
    Ok(())
}

enum Error {
    /// A name that `default` can replace.
    Undefined(Sp<String>),
    Unsupported(Sp<String>),
    Vault(VaultError),
}

fn unsupported(why: impl Into<String>, span: Span) -> Error {
    Error::Unsupported(Sp::new(why.into(), span))
}

fn not_evaluated(span: Span) -> Error {
    unsupported(NOT_EVALUATED, span)
}

enum Expr {
    Constant(Node),
    /// A var, and keys in it.
    Path(String, Vec<Self>),
    Filter(Box<Self>, String, Option<Box<Self>>),
    /// `a ~ b`
    Joined(Box<Self>, Box<Self>),
    /// `lookup('env', 'USER')`
    Env(String),
}

struct Parser<'a> {
    rest: &'a str,
    /// The number of words that the expression may still have.
    words: usize,
}

impl<'a> Parser<'a> {
    fn eat(&mut self, token: &str) -> bool {
        self.rest.trim_start().strip_prefix(token).map(|rest| self.rest = rest).is_some()
    }

    fn word(&mut self) -> Option<&'a str> {
        self.words = self.words.checked_sub(1)?;
        let text = self.rest.trim_start();
        self.rest = text.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || c == '_');
        Some(&text[..text.len() - self.rest.len()]).filter(|word| !word.is_empty())
    }

    fn expr(&mut self) -> Option<Expr> {
        let mut expr = self.operand()?;
        while self.eat("|") {
            let name = self.word()?.to_owned();
            let argument = if self.eat("(") { Some(self.expr().filter(|_| self.eat(")"))?.into()) } else { None };
            expr = Expr::Filter(expr.into(), name, argument);
        }
        if self.eat("~") { Some(Expr::Joined(expr.into(), self.expr()?.into())) } else { Some(expr) }
    }

    /// The arguments of `lookup`.
    fn lookup(&mut self) -> Option<Expr> {
        let mut text = |end| match self.operand()? {
            Expr::Constant(Node::Str(text)) if self.eat(end) => Some(text),
            _ => None,
        };
        let (plugin, name) = (text(",")?, text(")")?);
        (matches!(&*plugin, "env" | "ansible.builtin.env") && LOGIN.contains(&&*name)).then_some(Expr::Env(name))
    }

    fn operand(&mut self) -> Option<Expr> {
        if let Some(quote) = ["'", "\""].into_iter().find(|quote| self.eat(quote)) {
            let (text, rest) = self.rest.split_once(quote).filter(|(text, _)| !text.contains('\\'))?;
            (self.rest, self.words) = (rest, self.words.checked_sub(1)?);
            return Some(Expr::Constant(Node::Str(text.to_owned())));
        }
        let name = match self.word()? {
            "true" | "True" => return Some(Expr::Constant(true.into())),
            "false" | "False" => return Some(Expr::Constant(false.into())),
            "lookup" if self.eat("(") => return self.lookup(),
            word if word.as_bytes()[0].is_ascii_digit() => return Some(Expr::Constant(text::whole(word)?.into())),
            word => word.to_owned(),
        };
        let mut keys = Vec::new();
        loop {
            if self.eat(".") {
                keys.push(Expr::Constant(Node::Str(self.word()?.to_owned())));
            } else if self.eat("[") {
                keys.push(self.expr().filter(|_| self.eat("]"))?);
            } else {
                return Some(Expr::Path(name, keys));
            }
        }
    }
}

struct Resolver<'a> {
    scope: &'a AnsibleScope,
    need: Option<DecryptionNeed>,
    depth: usize,
    /// The nesting depth of the current expression.
    nested: usize,
    /// Bytes that were read for this var.
    size: usize,
    secrecy: Secrecy,
    vault: InVault,
    reads: Option<Vec<(String, Written)>>,
    /// The number of decrypted values that were read.
    decrypted: usize,
    pieces: Vec<String>,
}

impl Resolver<'_> {
    fn tree(&mut self, host: &str, tree: &Tree) -> Result<Tree, Error> {
        self.secrecy = self.secrecy.max(self.scope.passwords.at(tree.span));
        self.size += 16 + tree.get(UNSAFE).unwrap_or(tree).text().map_or(0, str::len);
        if self.depth > MAX_DEPTH || self.size > MAX_BYTES {
            return Err(unsupported(TOO_LARGE, tree.span));
        }
        let keys = tree.entries().iter().map(|(key, _)| key.as_str());
        if keys.chain(tree.get(UNSAFE).unwrap_or(tree).text()).any(|text| text.contains(REDACTED)) {
            let why = format!("Ansible has masked it with `{REDACTED}`; let `ansible-inventory` write with `--output`");
            return Err(unsupported(why, tree.span));
        }
        self.depth += 1;
        let node = match (&tree.value, tree.get(UNSAFE)) {
            (_, Some(text)) => Ok(text.value.clone()),
            _ if let Some(encrypted) = tree.get(VAULT) => self.decrypt(encrypted.text().unwrap_or_default(), tree.span),
            (Node::Str(text), _) if text.starts_with("ENC[AES256_GCM,") => {
                Err(unsupported("it is encrypted with SOPS, which refloat does not run", tree.span))
            }
            (Node::Str(text), _) => self.template(host, text, tree.span),
            (Node::List(items), _) => {
                items.iter().map(|item| self.tree(host, item)).collect::<Result<_, _>>().map(Node::List)
            }
            (Node::Map(entries), _) => {
                let entries = entries.iter().map(|(key, value)| Ok((key.clone(), self.tree(host, value)?)));
                entries.collect::<Result<_, _>>().map(Node::Map)
            }
            (other, _) => Ok(other.clone()),
        };
        self.depth -= 1;
        Ok(Tree::new(node?, tree.span))
    }

    fn decrypt(&mut self, text: &str, span: Span) -> Result<Node, Error> {
        self.vault = InVault::Yes;
        let need = self.need.ok_or_else(|| unsupported("it is encrypted with Ansible Vault", span))?;
        self.decrypted += 1;
        self.scope.decrypt(text, need).map(Node::Str).map_err(Error::Vault)
    }

    fn template(&mut self, host: &str, text: &str, span: Span) -> Result<Node, Error> {
        if text.contains("{%") || text.contains("{#") {
            return Err(not_evaluated(span));
        }
        let (mut filled, mut rest) = (String::new(), text);
        while let Some((before, after)) = rest.split_once("{{") {
            let mut parser = Parser { rest: after, words: 32 };
            let expr = parser.expr().filter(|_| parser.eat("}}")).ok_or_else(|| not_evaluated(span))?;
            // a reference that stands alone keeps its type
            if after.len() + 2 == text.len() && parser.rest.is_empty() {
                return self.eval(host, &expr, span);
            }
            filled.extend([before, &self.insert(host, &expr, span)?]);
            rest = parser.rest;
        }
        Ok(Node::Str(filled + rest))
    }

    /// A part of a longer text.
    fn insert(&mut self, host: &str, expr: &Expr, span: Span) -> Result<String, Error> {
        let decrypted = self.decrypted;
        let text = printed(&self.eval(host, expr, span)?, span)?;
        self.pieces.extend((self.decrypted > decrypted).then(|| text.clone()));
        Ok(text)
    }

    fn eval(&mut self, host: &str, expr: &Expr, span: Span) -> Result<Node, Error> {
        if self.nested > 2 * MAX_DEPTH {
            return Err(unsupported(TOO_LARGE, span));
        }
        self.nested += 1;
        let value = self.value(host, expr, span);
        self.nested -= 1;
        value
    }

    fn value(&mut self, host: &str, expr: &Expr, span: Span) -> Result<Node, Error> {
        match expr {
            Expr::Constant(node) => Ok(node.clone()),
            Expr::Env(name) => Ok(Node::Str((self.scope.project.env.var)(name).unwrap_or_default())),
            Expr::Joined(left, right) => {
                let (left, right) = (self.insert(host, left, span)?, self.insert(host, right, span)?);
                Ok(Node::Str(left + &right))
            }
            Expr::Path(name, keys) => {
                let keys = keys.iter().map(|key| printed(&self.eval(host, key, span)?, span));
                let keys = keys.collect::<Result<Vec<_>, _>>()?;
                self.path(host, name, &keys, span)
            }
            Expr::Filter(input, name, argument) => match (name.as_str(), self.eval(host, input, span), argument) {
                ("default" | "d", Err(Error::Undefined(_)), Some(default)) => self.eval(host, default, span),
                ("default" | "d", value, Some(_)) => value,
                ("string", value, None) => printed(&value?, span).map(Node::Str),
                ("lower", value, None) => Ok(Node::Str(printed(&value?, span)?.to_lowercase())),
                ("upper", value, None) => Ok(Node::Str(printed(&value?, span)?.to_uppercase())),
                ("int", value, None) => {
                    printed(&value?, span)?.parse::<i128>().map(Node::from).map_err(|_| not_evaluated(span))
                }
                (_, Err(error @ Error::Vault(_)), _) => Err(error),
                _ => Err(not_evaluated(span)),
            },
        }
    }

    fn path(&mut self, host: &str, name: &str, keys: &[String], span: Span) -> Result<Node, Error> {
        let AnsibleScope { data, hosts, .. } = self.scope;
        let (_, groups) = &hosts[host];
        if name == "hostvars" || name == "group_names" || name.starts_with("inventory_") {
            self.reads = None;
        }
        let list =
            |names: Vec<&str>| Node::List(names.iter().map(|n| Tree::new(Node::Str((*n).into()), span)).collect());
        let is_listed = |group: &str| data.groups.contains_key(group) && ![ALL, UNGROUPED].contains(&group);
        let (mut value, keys) = match (name, keys) {
            ("hostvars", [other, name, keys @ ..]) if hosts.contains_key(other.as_str()) => {
                return self.path(other, name, keys, span);
            }
            ("groups", [group, keys @ ..]) if is_listed(group) => (list(Vec::from_iter(data.hosts_of(group))), keys),
            ("group_names", _) => {
                let mut names: Vec<&str> = groups.iter().map(String::as_str).collect();
                names.sort_unstable();
                (list(names), keys)
            }
            ("inventory_hostname_short", _) if host.parse::<std::net::IpAddr>().is_err() => {
                (Node::Str(name_in_plays(host).split('.').next().unwrap_or(host).to_owned()), keys)
            }
            ("inventory_hostname" | "inventory_hostname_short", _) => (Node::Str(name_in_plays(host).to_owned()), keys),
            ("inventory_dir", _) if data.hosts.contains_key(host) => {
                (Node::Str(data.hosts[host].folder.display().to_string()), keys)
            }
            ("hostvars" | "groups" | "vars" | "inventory_file" | "playbook_dir" | "omit", _) => {
                return Err(not_evaluated(span));
            }
            _ => self.var(host, name, keys, span)?,
        };
        for key in keys {
            let inner = match value {
                Node::Map(entries) => entries.into_iter().rfind(|(name, _)| name.value == *key).map(|(_, tree)| tree),
                Node::List(items) => key.parse().ok().and_then(|at| items.into_iter().nth(at)),
                _ => return Err(not_evaluated(span)),
            };
            value = inner.ok_or_else(|| Error::Undefined(Sp::new(format!("{name}.{key}"), span)))?.value;
        }
        Ok(value)
    }

    /// The value of a var, or of the part that the first keys choose, and the keys that are left.
    fn var<'k>(
        &mut self,
        host: &str,
        name: &str,
        mut keys: &'k [String],
        span: Span,
    ) -> Result<(Node, &'k [String]), Error> {
        let scope = self.scope;
        let written = scope.written(host, name, self.need).map_err(Error::Vault)?;
        let (tree, closed) = (written.tree.clone(), written.closed);
        self.vault = self.vault.max(in_vault(&written));
        self.decrypted += usize::from(written.is_decrypted);
        let rival = written.rival.clone();
        if let Some(reads) = self.reads.as_mut().filter(|reads| reads.iter().all(|(read, _)| read != name)) {
            reads.push((name.to_owned(), written));
        }
        if let Some(file) = rival {
            return Err(unsupported(set_elsewhere(name, &file), span));
        }
        let Some(tree) = tree else { return Ok((self.unset(host, name, closed, span)?, keys)) };
        let names = keys.iter().map(String::as_str).chain([name]);
        self.secrecy = names.map(|name| scope.passwords.of_name(name)).fold(self.secrecy, Ord::max);
        // another entry of a map may be encrypted
        let mut part = &*tree;
        while let Some(inner) = keys.first().filter(|_| is_map(part)).and_then(|key| part.get(key)) {
            (part, keys) = (inner, &keys[1..]);
        }
        Ok((self.tree(host, part)?.value, keys))
    }

    /// A var that no layer sets. If Ansible may know it, it is not undefined: its `default` would be a guess.
    fn unset(&mut self, host: &str, name: &str, closed: Option<Span>, span: Span) -> Result<Node, Error> {
        if name.starts_with("ansible_") {
            self.reads = None;
        }
        match (name, closed) {
            ("ansible_host", _) => Ok(Node::Str(name_in_plays(host).to_owned())),
            ("ansible_port" | "ansible_user", _) if let Some(tree) = self.scope.configured(host, name) => {
                Ok(tree.value.clone())
            }
            _ if name.starts_with("ansible_") && !matches!(name, "ansible_port" | "ansible_user") => {
                let why = format!("`{name}` is not set in the inventory, and refloat does not gather Ansible's facts");
                Err(unsupported(why, span))
            }
            (_, Some(file)) => {
                Err(unsupported(format!("`{name}` may be in a file that is encrypted with Ansible Vault"), file))
            }
            (_, None) => Err(Error::Undefined(Sp::new(name.to_owned(), span))),
        }
    }
}

/// A scalar as Jinja inserts it.
fn printed(node: &Node, span: Span) -> Result<String, Error> {
    match node {
        Node::Str(text) => Ok(text.clone()),
        Node::Literal(literal) => Ok(match literal.scalar() {
            Scalar::Bool(true) => "True".to_owned(),
            Scalar::Bool(false) => "False".to_owned(),
            number => number.to_string(),
        }),
        _ => Err(unsupported(format!("refloat does not insert {} into a string", node.kind()), span)),
    }
}
