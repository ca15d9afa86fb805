//! The `service` probe: the state of a service, as its manager reports it.

use crate::service::manager::{self, ManagerReport, ServiceFacts};
use crate::service::pod;
use crate::words::{clip, visible};
use refloat_template::{Plain, Text, Value};

use super::answer::{Asking, ProbeError, ProbeResult};
use crate::OutputText;

pub(super) async fn ask(
    name: &Text<Plain>,
    Asking { probe, look, login, scope }: Asking<'_>,
) -> Result<ProbeResult, ProbeError> {
    let name = name.render(scope).and_then(visible).and_then(super::valid::name)?;
    if let Some(pod) = pod::of(look, &name) {
        let status = pod.status().await.map_err(|why| ProbeError::Unasked(format!("service {name}: {why}")))?;
        return Ok(found(&name, pod::state(&status), ServiceFacts::default(), &OutputText::new(&[])));
    }
    let script = manager::script(&name, &login.services, "manager \"$2\" \"$1\"\nstate \"$1\"\nfacts\n");
    let manager = login.service_manager.as_deref().unwrap_or_default();
    let answer = login.script(look, probe.timeout, ("service-state", &script), &[&name, manager]).await?;
    let unasked =
        |said: &[u8]| ProbeError::Unasked(format!("service {name}: {}", clip(&String::from_utf8_lossy(said))));
    if answer.exit != 0 {
        return Err(unasked(&answer.stderr));
    }
    let said = OutputText::new(&answer.stdout);
    let (state, facts) = said.text().split_once('\n').unwrap_or((said.text(), ""));
    let state = manager::parse(state).ok_or_else(|| unasked(&answer.stdout))?;
    let facts = manager::parse_facts(facts);
    Ok(found(&name, state, facts, &said))
}

fn found(name: &str, state: ManagerReport, facts: ServiceFacts, said: &OutputText) -> ProbeResult {
    let text = |text: Option<String>| text.map_or(Value::Null, Value::str);
    ProbeResult {
        success: state.running(),
        seen: format!("{name} is {state}"),
        result: Value::map([
            ("state", Value::str(state.word())),
            ("enabled", state.enabled.map_or(Value::Null, Value::Bool)),
            ("pid", state.pid.map_or(Value::Null, |pid| Value::Int(pid.into()))),
            ("active_state", text(state.active)),
            ("sub_state", text(state.sub)),
            ("type", text(facts.kind)),
            ("user", text(facts.user)),
            (
                "command",
                facts.command.map_or(Value::Null, |words| said.exact(words.into_iter().map(Value::str).collect())),
            ),
        ]),
        lack: None,
        is_private: false,
    }
}
