//! Validates addresses, logins, roles and limits after decoding. Reads no secret.

use std::collections::{BTreeSet, HashMap};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use super::mount::MountPath;
use super::network;
use super::passwords;
use super::settings::{AccessRule, NAME_RULE, NameList, ServerLimits, each, is_name};
use crate::caller::area;
use crate::settings::ServeSettings;
use refloat_base::diag::Diagnostics;
use refloat_base::digest::Digest;
use refloat_base::nearest::nearest;
use refloat_base::span::Span;
use refloat_notify as notify;
use refloat_project as project;
use refloat_text::Sp;

pub(super) const DEFAULT_ADDRESS: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 7380);

pub fn validate(settings: &ServeSettings, diags: &Diagnostics) {
    addresses(settings, diags);
    logins(settings, diags);
    roles(settings, diags);
    scopes(settings, diags);
    limits(&settings.limits.unwrap_or_default(), diags);
    if let Some(listen) = &settings.listen
        && !diags.has_errors()
        && let Ok(address) = listen.value.parse()
        && let Err(why) = exposure(settings, address)
    {
        diags.error("missing-key", listen.span, why.to_string());
    }
}

/// Whether only this machine can reach the server.
fn is_private(settings: &ServeSettings, address: SocketAddr) -> bool {
    let url = settings.url.as_ref().and_then(|url| network::secure_url(&url.value));
    address.ip().to_canonical().is_loopback()
        && each(settings.proxy.as_ref()).is_empty()
        && url.is_none_or(|url| network::is_loopback(&url))
}

pub(super) fn allows_links(settings: &ServeSettings, address: SocketAddr) -> bool {
    !has_logins(settings) && is_private(settings, address)
}

fn has_logins(settings: &ServeSettings) -> bool {
    settings.oidc.is_some() || settings.users.as_ref().is_some_and(|users| !users.is_empty())
}

/// Other machines can reach the server, and these settings are missing.
#[derive(Debug, thiserror::Error)]
#[error("other machines can reach this server, so serve.yaml needs {}", .0.join(" and "))]
pub struct ExposedError(Vec<&'static str>);

/// Refuses a server that other machines could reach without TLS or logins.
pub(super) fn exposure(settings: &ServeSettings, address: SocketAddr) -> Result<(), ExposedError> {
    let has_tokens = settings.tokens.as_ref().is_some_and(|tokens| !tokens.is_empty());
    let is_encrypted = settings.tls.is_some() || !each(settings.proxy.as_ref()).is_empty();
    let needs = [
        (has_logins(settings) || has_tokens, "logins (`users`, `oidc` or `tokens`)"),
        (is_encrypted || address.ip().is_loopback(), "TLS (`tls` or `proxy`)"),
        (has_https_url(settings), "an https `url`"),
    ];
    let missing: Vec<&str> = needs.iter().filter(|(has, _)| !has).map(|(_, what)| *what).collect();
    if missing.is_empty() || is_private(settings, address) {
        return Ok(());
    }
    Err(ExposedError(missing))
}

fn has_https_url(settings: &ServeSettings) -> bool {
    settings.url.as_ref().and_then(|url| network::secure_url(&url.value)).is_some_and(|url| url.scheme() == "https")
}

/// Reports a wrong value, unless the decoder already has.
fn wrong(span: Span, message: &str, help: &str, diags: &Diagnostics) {
    if !span.is_nowhere() && !diags.has_errors_within(span) {
        diags.error("wrong-value", span, message).help(help);
    }
}

fn addresses(settings: &ServeSettings, diags: &Diagnostics) {
    if let Some(listen) = settings.listen.as_ref().filter(|listen| listen.value.parse::<SocketAddr>().is_err()) {
        wrong(listen.span, "expected an IP address and a port", "write `127.0.0.1:7380` or `'[::]:443'`", diags);
    }
    if let Some(url) = &settings.url {
        let parsed = network::secure_url(&url.value);
        let needs_https = settings.tls.is_some() || settings.proxy.is_some();
        if parsed.is_none() || (needs_https && !has_https_url(settings)) {
            wrong(url.span, "expected an https URL", "write `https://HOST`, with a port and a path if needed", diags);
        } else if parsed.as_ref().and_then(MountPath::of).is_none() {
            let help = "a path has letters, digits and `-._~` between single slashes; leave out a login, `?` and `#`";
            wrong(url.span, "expected only a host, a port and a plain path", help, diags);
        }
    }
    for proxy in each(settings.proxy.as_ref()) {
        if network::parse(&proxy.value).is_none() {
            wrong(proxy.span, "expected an IP address or a network", "write `127.0.0.1` or `10.0.4.0/24`", diags);
        } else if settings.url.is_none() {
            wrong(proxy.span, "`proxy` needs `url`", "add the https address that people open", diags);
        }
    }
}

fn logins(settings: &ServeSettings, diags: &Diagnostics) {
    let check_name = |name: &str, span: Span| {
        if !is_name(name) {
            wrong(span, &format!("invalid name `{}`", name.escape_debug()), NAME_RULE, diags);
        }
    };
    let users: BTreeSet<&str> = settings.users.iter().flatten().map(|(name, _)| name.as_str()).collect();
    for (name, user) in settings.users.iter().flatten() {
        if !passwords::is_hash(&user.password.value) {
            let help = "run `refloat serve password`, and put what it prints in quotes";
            wrong(user.password.span, "expected an Argon2 hash", help, diags);
        }
        check_name(name, user.password.span);
    }
    let mut seen = HashMap::new();
    for (name, token) in settings.tokens.iter().flatten() {
        let span = token.sha256.span;
        let help = "make a token with `refloat serve token NAME`";
        match token.sha256.value.parse::<Digest>().map(|digest| (digest, seen.insert(digest, name))) {
            Err(_) => wrong(span, "expected 64 hexadecimal digits", help, diags),
            Ok((_, Some(other))) => wrong(span, &format!("`{other}` has the same token"), help, diags),
            Ok((digest, None)) if digest == Digest::of("") => wrong(span, "the token is empty", help, diags),
            Ok(_) => check_name(name, span),
        }
        match &token.user {
            Some(user) if settings.oidc.is_none() && !users.is_empty() => known("user", user, &users, diags),
            Some(user) => check_name(&user.value, user.span),
            None => {}
        }
    }
    if let Some(oidc) = &settings.oidc {
        if network::secure_url(&oidc.issuer.value).is_none() {
            wrong(oidc.issuer.span, "expected an https URL", "copy `issuer` from the provider's settings", diags);
        }
        oidc.client_secret.as_ref().inspect(|secret| notify::validate_secret(secret, diags));
    }
}

fn roles(settings: &ServeSettings, diags: &Diagnostics) {
    let local = || settings.users.iter().flatten();
    let of_tokens = settings.tokens.iter().flatten().map(|(name, token)| token.acts_as(name));
    let all_users: BTreeSet<&str> = local().map(|(name, _)| name.as_str()).chain(of_tokens).collect();
    let all_groups: BTreeSet<&str> =
        local().flat_map(|(_, user)| each(user.groups.as_ref())).map(String::as_str).collect();
    // a provider's names are known only at login
    let all_are_known = settings.oidc.is_none();
    for rule in settings.roles.iter().flatten() {
        let AccessRule { users, groups, may, .. } = &rule.value;
        let users = each(users.as_ref());
        let groups = each(groups.as_ref());
        if users.is_empty() && groups.is_empty() {
            wrong(rule.span, "this rule names nobody", "add `users` or `groups`", diags);
        } else if may.is_empty() {
            wrong(rule.span, "this rule gives no role", "add `view`, `check`, `approve` or `run` to `may`", diags);
        }
        for user in users.iter().filter(|user| !all_users.contains(user.value.as_str())) {
            if let Some(token) = settings.tokens.as_ref().and_then(|tokens| tokens.get(&user.value)) {
                let message = format!("this token acts as `{}`", token.acts_as(&user.value));
                wrong(user.span, &message, "give the role to that person", diags);
            } else if all_are_known {
                known("user", user, &all_users, diags);
            }
        }
        if all_are_known {
            for group in groups {
                known("group", group, &all_groups, diags);
            }
        }
    }
}

/// A rule for an unknown area or inventory would silently grant nothing.
fn scopes(settings: &ServeSettings, diags: &Diagnostics) {
    let rules = || settings.roles.iter().flatten().map(|rule| &rule.value);
    let has_areas = settings.areas().next().is_some();
    let runbooks = if has_areas { settings.entries() } else { Vec::new() };
    let areas: BTreeSet<&str> = runbooks.iter().map(|entry| area(&entry.name)).collect();
    let named = settings.inventories.as_ref().filter(|all| !all.is_empty());
    let inventories = named.map_or_else(|| BTreeSet::from(["default"]), |all| all.keys().map(String::as_str).collect());
    for rule in rules() {
        for area in rule.areas.iter().flat_map(|all| all.value.iter()).filter(|one| !refloat_text::is_kebab(&one.value))
        {
            wrong(area.span, "invalid area", "an area is the part of a runbook's name before the slash", diags);
        }
        all_known(("area", "areas"), rule.areas.as_ref(), &areas, diags);
        all_known(("inventory", "inventories"), rule.inventories.as_ref(), &inventories, diags);
    }
    for rule in settings.approvals.iter().flatten().filter(|rule| rule.areas.is_some()) {
        // a runbook that is not offered may be used
        let others: Vec<String> = project::catalog().into_iter().map(|listed| listed.name()).collect();
        let all = others.iter().map(|name| area(name)).chain(areas.iter().copied()).collect();
        all_known(("area", "areas"), rule.areas.as_ref(), &all, diags);
    }
}

fn all_known((what, key): (&str, &str), names: Option<&Sp<NameList>>, all: &BTreeSet<&str>, diags: &Diagnostics) {
    let Some(names) = names else { return };
    if names.value.is_empty() {
        wrong(names.span, &format!("this rule has no {what}"), &format!("leave `{key}` out for all"), diags);
    }
    let is_wrong = |name: &&Sp<String>| !all.contains(name.value.as_str()) && !diags.has_errors_within(name.span);
    for name in names.value.iter().filter(is_wrong) {
        let help = nearest(&name.value, all.iter().copied()).map_or_else(
            || format!("the server's {key}: {}", all.iter().copied().collect::<Vec<_>>().join(", ")),
            |near| format!("did you mean `{near}`?"),
        );
        diags.error("unknown-name", name.span, format!("unknown {what} `{}`", name.value)).help(help);
    }
}

fn known(what: &str, name: &Sp<String>, all: &BTreeSet<&str>, diags: &Diagnostics) {
    if !all.contains(name.value.as_str()) {
        let help = nearest(&name.value, all.iter().copied()).map_or_else(
            || "add it under `users`, or remove it here".to_owned(),
            |near| format!("did you mean `{near}`?"),
        );
        diags.error("unknown-name", name.span, format!("unknown {what} `{}`", name.value)).help(help);
    }
}

fn limits(limits: &ServerLimits, diags: &Diagnostics) {
    let help = "leave the key out for the default";
    let counts = [limits.requests_per_minute, limits.failed_logins_per_minute, limits.connections];
    for count in counts.into_iter().flatten().filter(|count| count.value == 0) {
        wrong(count.span, "expected at least 1", help, diags);
    }
    for time in [limits.timeout, limits.session, limits.stream].into_iter().flatten() {
        if !(Duration::from_secs(1)..=Duration::from_hours(365 * 24)).contains(&time.value.0) {
            wrong(time.span, "expected 1s to 365d", help, diags);
        }
    }
}
