//! `sudo`, `env`, `cwd` and `timeout`: set on a step, or inherited from its group or from `defaults`.

use std::time::Duration;

use indexmap::IndexMap;
use serde::Deserialize;

use refloat_base::diag::Diagnostics;
use refloat_base::patience::stretch;
use refloat_base::span::Span;
use refloat_template::{AnyText, Plain, Text};
use refloat_text::{self as text, Dur, Node, Scalar, Sp, Tree};

const DEFAULT_TIMEOUT: Duration = Duration::from_mins(5);
const DEFAULT_GIVE_UP: Duration = Duration::from_secs(30);

/// The user, environment, working directory and timeouts of a step.
#[derive(Clone, Debug, Default)]
pub struct StepEnvironment {
    /// Another user.
    pub sudo: Option<Sudo>,
    pub env: IndexMap<String, Text<Plain>>,
    pub cwd: Option<Text<Plain>>,
    pub timeout: Option<Duration>,
    /// Span of `timeout`.
    pub timeout_at: Option<Span>,
    /// Longest time a command may go without output.
    pub idle_timeout: Option<Duration>,
    /// Longest wait for a host whose connection is lost, or for a started service that has ended.
    pub give_up_after: Option<Duration>,
}

/// `sudo: true`, `sudo: postgres`, `sudo: false` (back to the login).
#[derive(Clone, Debug)]
pub enum Sudo {
    /// The login itself.
    No,
    /// This user.
    User(Text<Plain>),
}

/// `sudo: { user: postgres, method: sudo }`.
#[derive(Deserialize)]
struct Fields {
    user: Text<Plain>,
    method: Option<Sp<String>>,
}

fn is_boolean(word: &str) -> bool {
    ["yes", "no", "on", "off", "y", "n", "true", "false"].contains(&word.to_ascii_lowercase().as_str())
}

impl Sudo {
    pub fn decode(tree: &Tree, diags: &Diagnostics) -> Option<Self> {
        match &tree.value {
            Node::Literal(literal) if literal.scalar() == Scalar::Bool(false) => Some(Self::No),
            Node::Literal(literal) if literal.scalar() == Scalar::Bool(true) => {
                Some(Self::User(Text::new(Sp::new("root".to_owned(), tree.span))))
            }
            // YAML 1.1 took these for booleans, and nobody means a user of that name
            Node::Str(word) if is_boolean(word) => {
                diags
                    .error("wrong-type", tree.span, format!("expected a boolean or a user, found the string `{word}`"))
                    .help("write `sudo: true` for root, or `sudo: false`");
                None
            }
            Node::Str(_) => text::decode(tree, diags).map(|user| Self::of(user, diags)),
            Node::Map(_) => {
                let fields: Fields = text::decode(tree, diags)?;
                if let Some(method) = fields.method.filter(|method| method.value != "sudo") {
                    let message = format!("expected `sudo`, found `{}`", method.value);
                    diags
                        .error("sudo-method", method.span, message)
                        .help("the method depends on the host: set `connect: { become_method: … }` in the inventory");
                }
                Some(Self::of(fields.user, diags))
            }
            other => {
                diags
                    .error("wrong-type", tree.span, format!("expected a boolean or a user, found {}", other.kind()))
                    .help("write `sudo: true` for root, or `sudo: postgres`");
                None
            }
        }
    }

    fn of(user: Text<Plain>, diags: &Diagnostics) -> Self {
        let Sp { value, span } = user.source();
        if user.is_literal() && !refloat_base::privilege::is_user(value) {
            diags.error("wrong-value", *span, format!("expected a user name, found `{value}`"));
        }
        Self::User(user)
    }
}

impl StepEnvironment {
    /// With what the outer ones say where these say nothing.
    pub fn within(mut self, outer: &Self) -> Self {
        let mut env = outer.env.clone();
        env.append(&mut self.env);
        Self {
            sudo: self.sudo.or_else(|| outer.sudo.clone()),
            env,
            cwd: self.cwd.or_else(|| outer.cwd.clone()),
            timeout: self.timeout.or(outer.timeout),
            timeout_at: self.timeout_at.or(outer.timeout_at),
            idle_timeout: self.idle_timeout.or(outer.idle_timeout),
            give_up_after: self.give_up_after.or(outer.give_up_after),
        }
    }

    pub fn timeout(&self) -> Duration {
        stretch(self.timeout.unwrap_or(DEFAULT_TIMEOUT))
    }

    /// An action's longest wait for a lost connection; `None` means until its timeout, which the author has chosen.
    pub fn reconnect_within(&self) -> Option<Duration> {
        self.give_up_after.or(self.timeout.is_none().then_some(DEFAULT_GIVE_UP))
    }

    /// Every text, for the reference check.
    pub fn texts<'a>(&'a self, visit: &mut dyn FnMut(&'a dyn AnyText)) {
        if let Some(Sudo::User(user)) = &self.sudo {
            visit(user);
        }
        self.env.values().for_each(|text| visit(text));
        self.cwd.iter().for_each(|text| visit(text));
    }

    /// From the four keys, decoded.
    pub(super) fn from_fields(
        sudo: Option<&Tree>,
        env: IndexMap<Sp<String>, Text<Plain>>,
        cwd: Option<Text<Plain>>,
        timeout: Option<Sp<Dur>>,
        diags: &Diagnostics,
    ) -> Self {
        for name in env.keys() {
            let plain = |b: u8| b.is_ascii_alphanumeric() || b == b'_';
            if name.is_empty() || name.as_bytes()[0].is_ascii_digit() || !name.bytes().all(plain) {
                diags
                    .error(
                        "env-name",
                        name.span,
                        format!("expected the name of an environment variable, found `{}`", name.value),
                    )
                    .help("use letters, digits and `_`, and no digit first");
            }
        }
        if let Some(zero) = timeout.as_ref().filter(|timeout| timeout.value.0.is_zero()) {
            let message = "expected a timeout greater than 0";
            diags.error("wrong-value", zero.span, message).help("write for example `timeout: 30s`");
        }
        Self {
            sudo: sudo.and_then(|tree| Sudo::decode(tree, diags)),
            env: env.into_iter().map(|(name, text)| (name.value, text)).collect(),
            cwd,
            timeout: timeout.map(|t| t.value.0),
            timeout_at: timeout.map(|t| t.span),
            idle_timeout: None,
            give_up_after: None,
        }
    }
}
