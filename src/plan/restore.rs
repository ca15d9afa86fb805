//! Restores a stored plan, so that a resumed run uses the plan it began with and not the current files.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use indexmap::IndexMap;

use refloat_base::diag::{Diagnostic, Diagnostics};
use refloat_base::digest::Digest;
use refloat_base::span::{SourceId, Sources, Span};
use refloat_inventory::{Host, HostDetails, HostName, HostVars, Inventory, Selector};
use refloat_runbook::{self as runbook, Runbook};
use refloat_template::Value;
use refloat_text::{Node, Sp, Tree};

use super::external_values::{external_value, of_vars};
use super::params::listed;
use super::stored::{STRICT_SINCE, VERSIONS};
use super::stored_hosts::StoredHost;
use super::{OperatorInputs, Plan, StoredPlan};

/// Restores a plan. Secrets are not stored, so `given` must supply them. Returns `None` after reporting an error to `diags`.
pub fn restore(
    bytes: &[u8],
    digest: Digest,
    given: &OperatorInputs<'_>,
    sources: &mut Sources,
    diags: &Diagnostics,
) -> Option<Plan> {
    let stored: StoredPlan = match serde_json::from_slice(bytes) {
        Ok(stored) => stored,
        Err(error) => {
            let message = format!("the stored plan cannot be read: {error}");
            diags.push(Diagnostic::placeless("stored-plan", message).help(OTHER_VERSION));
            return None;
        }
    };
    if !VERSIONS.contains(&stored.version) {
        let message = format!("the stored plan has format {}, which this version cannot read", stored.version);
        diags.push(Diagnostic::placeless("stored-plan", message).help(OTHER_VERSION));
        return None;
    }
    diags.tolerate_slips();
    let source = sources.add(format!("{} (as it was planned)", stored.runbook), stored.text.as_str());
    let mut parts = |book: &str, name: &Sp<String>, sources: &mut Sources, _: &Diagnostics| {
        let text = stored.included.get(book)?.get(&name.value)?;
        Some(sources.add(format!("{} (as it was planned)", name.value), text.as_str()))
    };
    let mut runbook = runbook::parse_with_parts(source, "", &mut parts, sources, diags)?;
    let mut read: IndexMap<String, SourceId> = IndexMap::new();
    let mut find = |name: &Sp<String>, sources: &mut Sources, _: &Diagnostics| {
        let text = stored.parts.get(&name.value)?;
        let add = || sources.add(format!("{} (as it was planned)", name.value), text.as_str());
        Some(*read.entry(name.value.clone()).or_insert_with(add))
    };
    runbook::link(&mut runbook, &mut find, &mut parts, sources, diags);
    let at = Span::new(source, 0..0);
    let hooks = stored.hooks.iter().map(|step| tree(step, at)).collect();
    runbook.add_hooks(hooks, (&mut find, &mut parts), sources, diags);
    let shared: Vec<Arc<Tree>> = stored.shared.iter().map(|kept| Arc::new(tree(kept, at))).collect();
    let hosts = stored.hosts.iter().map(|(name, host)| Host {
        name: HostName::from(name.as_str()),
        span: at,
        address: host.address.clone(),
        user: host.user.clone(),
        port: host.port,
        connect: host.connect.clone(),
        groups: host.groups.clone(),
        vars: vars(&runbook, name, (host, &shared), given, at, diags),
        details: HostDetails::default(),
    });
    let inventory = Inventory::of_hosts(&stored.inventory, hosts.collect(), &stored.empty);
    let params = params(&runbook, &stored.params, given, diags);
    let part_params = |(path, kept): (&String, _)| {
        let (.., book) = runbook.parts().find(|(step, ..)| step.path == *path)?;
        Some((path.clone(), self::params(book, kept, given, diags)))
    };
    let parts = stored.part_params.iter().filter_map(part_params).collect();
    let mut runbook = runbook.with_params(&params, &parts, sources, diags);
    if stored.version < STRICT_SINCE {
        runbook = runbook.without_inheritance();
    }
    let kept = stored.vars.iter().flat_map(|(book, vars)| {
        vars.iter().map(|(name, kept)| ((book.clone(), name.clone()), Value::from_json(kept)))
    });
    let vars = kept.chain(runbook.books().flat_map(|book| of_vars(book, true, given, diags))).collect();
    let mut files = IndexMap::new();
    for (name, kept) in &stored.files {
        match kept.bytes() {
            Some(content) => drop(files.insert(name.clone(), Arc::from(content))),
            None => diags.push(Diagnostic::placeless("stored-plan", format!("the stored file `{name}` is corrupt"))),
        }
    }
    if diags.has_errors() {
        return None;
    }
    let names = |hosts: &Vec<String>| hosts.iter().map(|host| HostName::from(host.as_str())).collect();
    Some(Plan {
        file: None,
        runbook,
        inventory,
        params,
        parts,
        vars,
        targets: stored.targets.iter().map(|(name, hosts)| (name.clone(), names(hosts))).collect(),
        templates: stored.templates.iter().map(|(name, text)| (name.clone(), Arc::from(text.as_str()))).collect(),
        shell_rules: stored.shell_rules(),
        limit: stored.limit,
        files,
        stored: bytes.to_vec(),
        digest,
        awaited: Vec::new(),
        of_drill: IndexMap::new(),
        redactors: Mutex::default(),
        open_words: std::sync::OnceLock::new(),
    })
}

/// Restores a plan for display only, with placeholders for its secrets.
pub fn restore_shown(bytes: &[u8], digest: Digest) -> Option<Plan> {
    const INSTEAD: &str = "a secret";
    let stored: StoredPlan = serde_json::from_slice(bytes).ok()?;
    let of = |host: &str, name: &String| (format!("{host}/{name}"), INSTEAD.to_owned());
    let vars = stored.hosts.iter().flat_map(|(host, kept)| kept.vars.keys().map(move |name| of(host, name)));
    let secret = |(name, kept): &(&String, &serde_json::Value)| **kept == serde_json::json!({ "secret": name });
    let own = stored.params.iter().filter(secret).map(|(name, _)| (name.clone(), INSTEAD.to_owned()));
    let params: Vec<(String, String)> = vars.chain(own).collect();
    let instead = |_: &runbook::SecretFrom| Ok(Some(INSTEAD.to_owned()));
    let env = |_: &str| Some(INSTEAD.to_owned());
    let given =
        OperatorInputs { params: &params, written: None, limit: None, dry: false, env: &env, secrets: &instead };
    restore(bytes, digest, &given, &mut Sources::default(), &Diagnostics::new())
}

/// Whether `-p NAME=TEXT` agrees with a restored plan: it supplies a secret again, or repeats the plan's value.
pub fn keeps_param(plan: &Plan, name: &str, text: &str) -> bool {
    if let Some((_, var)) = name.split_once('/') {
        return plan.runbook.var_is_secret(var) == Some(true);
    }
    if let Some(hosts) = plan.targets.get(name)
        && plan.runbook.params.contains_key(name)
    {
        if listed(text).trim().is_empty() {
            return hosts.is_empty();
        }
        let selector =
            Selector::parse(&Sp::new(Selector::normalize(&listed(text)), Span::NOWHERE), &Diagnostics::new());
        let meant = selector.and_then(|selector| selector.resolve(&plan.inventory).ok());
        return meant.is_some_and(|meant| meant.len() == hosts.len() && meant.iter().all(|host| hosts.contains(host)));
    }
    let mut values = plan.params.get(name).into_iter().chain(plan.parts.values().filter_map(|part| part.get(name)));
    let given = plan.runbook.params.get(name).and_then(|param| param.limits.typed(&Value::str(text)).ok());
    values.any(|value| matches!(value, Value::Secret(_)) || Some(value) == given.as_ref())
}

const OTHER_VERSION: &str = "use the version of refloat that made the run; `refloat report` names it";

fn params(
    runbook: &Runbook,
    stored: &BTreeMap<String, serde_json::Value>,
    given: &OperatorInputs<'_>,
    diags: &Diagnostics,
) -> IndexMap<String, Value> {
    let mut params = IndexMap::new();
    for (name, param) in &runbook.params {
        let Some(kept) = stored.get(name) else { continue };
        // an optional secret that was not set is stored as null
        let value = if param.limits.kind.value == runbook::ValueType::Secret && !kept.is_null() {
            let written = given.params.iter().find(|(of, _)| of == name).map(|(_, text)| Value::str(text.as_str()));
            let Some(value) = written.or_else(|| external_value(param, given, diags)) else {
                let message = format!("the secret `{name}` is not stored with the plan");
                let help = match &param.env {
                    Some(variable) => format!("pass it again: -p {name}=…, or set {variable}"),
                    None => format!("pass it again: -p {name}=…"),
                };
                diags.error("missing-param", param.name.span, message).help(help);
                continue;
            };
            if value.as_str() == Some(refloat_base::secret::MASK) {
                let message = format!("the value of `{name}` is only the mask of that secret");
                diags
                    .error("wrong-value", param.name.span, message)
                    .help(format!("give the real value with `-p {name}=…`"));
                continue;
            }
            value
        } else {
            Value::from_json(kept)
        };
        match param.limits.typed(&value) {
            Ok(value) => {
                params.insert(name.clone(), value);
            }
            Err(why) => diags.push(Diagnostic::error("wrong-value", param.name.span, why.to_string())),
        }
    }
    params
}

/// Restores the vars of a host. Secrets must be passed again as `-p HOST/NAME=…`.
fn vars(
    runbook: &Runbook,
    host: &str,
    (stored, shared): (&StoredHost, &[Arc<Tree>]),
    given: &OperatorInputs<'_>,
    at: Span,
    diags: &Diagnostics,
) -> HostVars {
    let mut vars = BTreeMap::new();
    for (name, position) in &stored.shared {
        match shared.get(*position) {
            Some(value) => drop(vars.insert(name.clone(), Arc::clone(value))),
            None => diags.push(Diagnostic::placeless("stored-plan", format!("the stored var `{name}` is corrupt"))),
        }
    }
    for (name, kept) in &stored.vars {
        let value = if kept.is_null() || runbook.var_is_secret(name) != Some(true) {
            tree(kept, at)
        } else {
            let wanted = format!("{host}/{name}");
            let Some((_, text)) = given.params.iter().find(|(of, _)| *of == wanted) else {
                let message = format!("the secret `{name}` of {host} is not stored with the plan");
                let help = format!("pass it again: -p {wanted}=…");
                diags.push(Diagnostic::placeless("missing-param", message).help(help));
                continue;
            };
            Tree::new(Node::Str(text.clone()), at)
        };
        vars.insert(name.clone(), Arc::new(value));
    }
    vars.into_iter().collect()
}

/// Converts a stored value back to an inventory tree, keeping integers and floats distinct.
fn tree(json: &serde_json::Value, at: Span) -> Tree {
    use serde_json::Value as Json;
    let node = match json {
        Json::Null => Node::Null,
        Json::Bool(bool) => (*bool).into(),
        Json::Number(number) => match number.as_i64().map(i128::from).or_else(|| number.as_u64().map(i128::from)) {
            Some(int) => int.into(),
            None => number.as_f64().unwrap_or(f64::NAN).into(),
        },
        Json::String(text) => Node::Str(text.clone()),
        Json::Array(items) => Node::List(items.iter().map(|item| tree(item, at)).collect()),
        Json::Object(map) => {
            Node::Map(map.iter().map(|(name, value)| (Sp::new(name.clone(), at), tree(value, at))).collect())
        }
    };
    Tree::new(node, at)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::build;
    use refloat_runbook::TemplateFiles;

    const RUNBOOK: &str = r#"
runbook: test/keep
risk: reversible
params:
  word: { type: string }
  count: { type: int, default: 9007199254740993 }
  token: { type: secret, env: TOKEN }
  spare: { type: secret, env: SPARE, optional: true }
  lost: { type: hosts }
vars: { place: { type: path, default: /tmp }, zone: { type: string, env: ZONE, default: none }, sign: { type: secret, env: SIGN } }
targets: { rest: "servers:!lost" }
steps:
  - id: write
    hosts: servers
    env: { TOKEN: "{{params.token}}" }
    run: echo {{params.word}} >{{vars.place}}/x
"#;
    const INVENTORY: &str = r#"
inventory: here
connect: { user: ops, port: 2222, ssh_config: config }
hosts: { b-10: { address: 10.0.0.1 }, b-9: { address: 10.0.0.2, vars: { place: /srv, password: h1dden } }, other: }
groups: { servers: { hosts: "b-*" }, all_of_them: { children: servers } }
"#;

    fn planned() -> Plan {
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let source = sources.add("keep.yaml", RUNBOOK);
        let runbook = runbook::parse(source, &sources, &diags).expect("a runbook");
        let inventory = sources.add("inventory.yaml", INVENTORY);
        let inventory = Inventory::from_sources(&[(inventory, "/etc/ssh".into())], &sources, &diags).expect("one");
        let params = [("word", "a b"), ("lost", "b-9"), ("token", "s3cret")].map(|(n, v)| (n.to_owned(), v.to_owned()));
        let env =
            |name: &str| Some(name).filter(|name| ["ZONE", "SIGN"].contains(name)).map(|name| format!("{name}-1"));
        let given = OperatorInputs {
            params: &params,
            written: None,
            limit: None,
            dry: false,
            env: &env,
            secrets: &|_| Ok(None),
        };
        build(runbook, inventory, &TemplateFiles::new(), &given, &mut sources, &diags).unwrap_or_else(|| {
            panic!("{:?}", diags.into_sorted());
        })
    }

    fn again(bytes: &[u8], env: &dyn Fn(&str) -> Option<String>) -> Result<Plan, Vec<Diagnostic>> {
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let given = OperatorInputs { params: &[], written: None, limit: None, dry: false, env, secrets: &|_| Ok(None) };
        let plan = restore(bytes, Digest::of("plan"), &given, &mut sources, &diags);
        plan.ok_or_else(|| diags.into_sorted())
    }

    #[test]
    fn what_was_fixed_comes_back_and_a_secret_is_asked_for_again() {
        let plan = planned();
        for hidden in ["s3cret", "h1dden", "password", "SIGN-1"] {
            assert!(!String::from_utf8_lossy(&plan.stored).contains(hidden), "{hidden}");
        }
        // an optional secret that was unset stays unset
        let env = |name: &str| Some(if name == "TOKEN" { "s3cret" } else { "others" }.to_owned());
        let back = again(&plan.stored, &env).expect("a plan");
        assert_eq!(back.params, plan.params);
        assert_eq!(back.targets, plan.targets);
        let vars = |plan: &Plan, name: &str| plan.vars[&("test/keep".to_owned(), name.to_owned())].clone();
        assert_eq!(vars(&back, "zone"), Value::str("ZONE-1"), "fixed when the plan was made");
        assert_eq!(vars(&back, "sign"), Value::secret("others".to_owned()), "read again");
        for host in ["b-10", "b-9"] {
            let kept = plan.inventory.host(host).expect("known");
            let back = back.inventory.host(host).expect("kept");
            assert_eq!((&back.address, &back.groups, &back.connect), (&kept.address, &kept.groups, &kept.connect));
            let values = |host: &Host| -> std::collections::BTreeMap<String, Value> {
                let declared = host.vars.iter().filter(|(name, _)| plan.runbook.vars.contains_key(*name));
                declared.map(|(name, var)| (name.to_owned(), Value::as_written(&var.written))).collect()
            };
            assert_eq!(values(back), values(kept));
            assert!(back.vars.get("password").is_none());
        }
        // inventory order, not name order; hosts that the plan does not touch are not stored
        let names: Vec<String> = back.inventory.hosts().map(|host| host.name.to_string()).collect();
        assert_eq!(names, ["b-10", "b-9"]);
        assert_eq!(back.inventory.group("all_of_them").expect("kept").hosts.len(), 2);
        assert_eq!(again(&plan.stored, &|_| None).expect_err("no secret")[0].code, "missing-param");
    }

    #[test]
    fn a_plan_of_another_form_is_refused() {
        let text = String::from_utf8(planned().stored).expect("JSON");
        let older = text.replacen("\"version\": 5", "\"version\": 1", 1);
        assert_ne!(older, text);
        for bytes in [older.as_bytes(), b"{}", b""] {
            assert_eq!(again(bytes, &|_| None).expect_err("refused")[0].code, "stored-plan");
        }
    }
}
