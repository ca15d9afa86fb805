//! The part of Jinja that refers to other vars: `{{ a }}`, `{{ a.b[0] }}`, `{{ hostvars[groups['db'][0]].ip }}`, and a few
//! filters. Anything else gives no value, only the reason and the place.

use std::collections::HashMap;

use super::data::{ALL, Data, UNGROUPED};
use crate::base::span::Span;
use crate::inventory::model::Details;
use crate::inventory::passwords::{Passwords, Secrecy};
use crate::text::yaml11::{UNSAFE, VAULT};
use crate::text::{self, MAX_BYTES, MAX_DEPTH, Node, Scalar, Sp, Tree};

/// What references can name.
pub(super) struct Scope<'a> {
    pub(super) data: &'a Data,
    /// The vars and the groups of each host.
    pub(super) hosts: HashMap<&'a str, (Details, &'a [String])>,
    pub(super) passwords: &'a Passwords,
}

/// The value of a var, or why it has none.
pub(super) type Resolved = Result<Tree, Sp<String>>;

impl Scope<'_> {
    /// The value of a host's var, and the most secret thing that went into it.
    pub(super) fn resolve(&self, host: &str, name: &str, tree: &Tree) -> (Resolved, Secrecy) {
        let mut resolver = Resolver { scope: self, depth: 0, size: 0, secrecy: self.passwords.of_name(name) };
        let value = resolver.tree(host, tree).map_err(|error| match error {
            Error::Undefined(name) => name.map(|name| format!("`{name}` is not set in the inventory")),
            Error::Unsupported(why) => why,
        });
        (value, resolver.secrecy)
    }
}

enum Error {
    /// A name that `default` can replace.
    Undefined(Sp<String>),
    Unsupported(Sp<String>),
}

fn unsupported(why: impl Into<String>, span: Span) -> Error {
    Error::Unsupported(Sp::new(why.into(), span))
}

fn not_evaluated(span: Span) -> Error {
    unsupported("refloat does not evaluate this Jinja", span)
}

enum Expr {
    Constant(Node),
    /// A var, and keys in it.
    Path(String, Vec<Self>),
    Filter(Box<Self>, String, Option<Box<Self>>),
}

struct Parser<'a> {
    rest: &'a str,
    /// How many more words the expression may have.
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
        Some(expr)
    }

    fn operand(&mut self) -> Option<Expr> {
        if let Some(quote) = ["'", "\""].into_iter().find(|quote| self.eat(quote)) {
            let (text, rest) = self.rest.split_once(quote).filter(|(text, _)| !text.contains('\\'))?;
            self.rest = rest;
            return Some(Expr::Constant(Node::Str(text.to_owned())));
        }
        let name = match self.word()? {
            "true" | "True" => return Some(Expr::Constant(true.into())),
            "false" | "False" => return Some(Expr::Constant(false.into())),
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
    scope: &'a Scope<'a>,
    depth: usize,
    /// Bytes that were read for this var.
    size: usize,
    secrecy: Secrecy,
}

impl Resolver<'_> {
    fn tree(&mut self, host: &str, tree: &Tree) -> Result<Tree, Error> {
        self.secrecy = self.secrecy.max(self.scope.passwords.at(tree.span));
        self.size += 16 + tree.get(UNSAFE).unwrap_or(tree).text().map_or(0, str::len);
        if self.depth > MAX_DEPTH || self.size > MAX_BYTES {
            return Err(unsupported("it refers to itself, or is too large", tree.span));
        }
        self.depth += 1;
        let node = match (&tree.value, tree.get(UNSAFE)) {
            (_, Some(text)) => Ok(text.value.clone()),
            _ if tree.get(VAULT).is_some() => Err(unsupported("it is encrypted with Ansible Vault", tree.span)),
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

    fn template(&mut self, host: &str, text: &str, span: Span) -> Result<Node, Error> {
        if text.contains("{%") || text.contains("{#") {
            return Err(not_evaluated(span));
        }
        let (mut filled, mut rest) = (String::new(), text);
        while let Some((before, after)) = rest.split_once("{{") {
            let mut parser = Parser { rest: after, words: 16 };
            let expr = parser.expr().filter(|_| parser.eat("}}")).ok_or_else(|| not_evaluated(span))?;
            let value = self.eval(host, &expr, span)?;
            // a reference that stands alone keeps its type
            if after.len() + 2 == text.len() && parser.rest.is_empty() {
                return Ok(value);
            }
            filled.extend([before, &printed(&value, span)?]);
            rest = parser.rest;
        }
        Ok(Node::Str(filled + rest))
    }

    fn eval(&mut self, host: &str, expr: &Expr, span: Span) -> Result<Node, Error> {
        match expr {
            Expr::Constant(node) => Ok(node.clone()),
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
                _ => Err(not_evaluated(span)),
            },
        }
    }

    fn path(&mut self, host: &str, name: &str, keys: &[String], span: Span) -> Result<Node, Error> {
        let Scope { data, hosts, passwords } = self.scope;
        let (details, groups) = &hosts[host];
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
                (Node::Str(host.split('.').next().unwrap_or(host).to_owned()), keys)
            }
            ("inventory_hostname" | "inventory_hostname_short", _) => (Node::Str(host.to_owned()), keys),
            ("inventory_dir", _) if data.hosts.contains_key(host) => {
                (Node::Str(data.hosts[host].folder.display().to_string()), keys)
            }
            ("hostvars" | "groups" | "vars" | "inventory_file" | "playbook_dir", _) => return Err(not_evaluated(span)),
            _ => match details.written.iter().rev().find_map(|vars| vars.get(name)) {
                Some(tree) => {
                    self.secrecy = keys
                        .iter()
                        .map(|key| passwords.of_name(key))
                        .fold(self.secrecy.max(passwords.of_name(name)), Ord::max);
                    (self.tree(host, tree)?.value, keys)
                }
                None if name == "ansible_host" => (Node::Str(host.to_owned()), keys),
                None => return Err(missing(name, details, span)),
            },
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
}

/// A var that Ansible may know is not undefined: its `default` would be a guess.
fn missing(name: &str, details: &Details, span: Span) -> Error {
    if name.starts_with("ansible_") && !matches!(name, "ansible_port" | "ansible_user") {
        unsupported(format!("`{name}` is not set in the inventory, and refloat does not gather Ansible's facts"), span)
    } else if let Some(file) = details.encrypted.last() {
        unsupported(format!("`{name}` may be in a file that is encrypted with Ansible Vault"), *file)
    } else {
        Error::Undefined(Sp::new(name.to_owned(), span))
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
