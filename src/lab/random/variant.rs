//! Prints an outage as the variant of an ordinary drill.

use serde_json::json;

use crate::Fault;
use refloat_text::Sp;

use super::effects::Effects;
use super::file::RandomSettings;
use super::outage::GeneratedOutage;
use super::record::{Entry, OutageRecord, Work};
use super::texts::Texts;

/// An entry for the `variants` of the drill of the first runbook that was run. It has the faults of the record, and a
/// write wherever one was accepted between them.
pub fn variant(random: &RandomSettings, outage: &GeneratedOutage, record: &OutageRecord) -> String {
    let world = &random.labs[&outage.lab];
    let texts = Texts::foreseen(world);
    // a command that reads values stays as written, and the drill fills them in
    let script = |host: &str, command: &Sp<String>| {
        world.variables() + &texts.command(command, host, &[]).unwrap_or_else(|_| command.value.clone())
    };
    let effects = Effects { random, world, script: &|host, command| Ok(script(host, command)) };
    let setup = random.commands.setup.iter().flat_map(|setup| world.hosts.iter().map(move |host| (host, setup)));
    let mut faults: Vec<String> = setup.map(|(host, setup)| Fault::run(host, &script(host, setup)).yaml()).collect();
    faults.extend(world.hosts.iter().filter_map(|host| Some(outage.condition?.begin(world, host.clone()).yaml())));
    let mut run = None;
    let mut is_called = false;
    for entry in &record.entries {
        match &entry.what {
            Entry::Hit { hit, after } => {
                let after = after.as_ref().map(|step| format!(", after: {}", json!(step))).unwrap_or_default();
                let wait = (!is_called).then_some(Fault::Wait { time: world.settle });
                let all = effects.of(hit).into_iter().flatten().flatten().chain(wait);
                faults.extend(all.map(|fault| fault.yaml() + &after));
            }
            Entry::Looked(look) if !is_called => faults.extend(look.accepted.first().map(|(host, value)| {
                Fault::run(host, &format!("export VALUE={value}\n{}", script(host, &random.commands.write))).yaml()
            })),
            Entry::Diagnosed(..) => is_called = true,
            Entry::Healed => break,
            Entry::Ran(Work::Recovery(followed), ended) => {
                run = Some((followed, ended));
                break;
            }
            _ => {}
        }
    }
    let mut lines = vec![format!("- name: {}", json!(outage.to_string()))];
    lines.extend(outage.has_second_act().then(|| "  # without the second act, which only `--outage` plays".to_owned()));
    if let Some((followed, ended)) = run {
        lines.push(format!("  # for the drill of {}", json!(followed.runbook)));
        lines.push(format!("  params: {}", json!(followed.params)));
        let mut answers = json!(ended.answers);
        for (id, given) in world.answers.iter().filter(|(id, _)| ended.asked.contains_key(*id)) {
            let written: Vec<&str> = given.0.iter().map(|text| text.source().as_str()).collect();
            answers[id] = if let [one] = written[..] { json!(one) } else { json!(written) };
        }
        lines.push(format!("  answers: {answers}"));
    }
    lines.push(format!("  lab: {}", world.written));
    lines.push(format!("  setup: []\n  faults:{}", if faults.is_empty() { " []" } else { "" }));
    lines.extend(faults.iter().map(|fault| format!("    - {{ {fault} }}")));
    lines.push("  expect: { outcome: ok }\n  verify: []\n".to_owned());
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use crate::drill::Drill;
    use refloat_base::diag::Diagnostics;
    use refloat_base::span::Sources;

    use super::super::record::{Diagnosis, Ended, Look, Recommendation, Span, Timed};
    use super::*;

    #[test]
    fn variant_is_valid_drill() {
        let random = RandomSettings::example();
        let outage = random.outage("three: wipe_data h-1; @1 partition h-2").unwrap();
        let followed = Recommendation { params: [("lost".to_owned(), "h-1".to_owned())].into(), ..Default::default() };
        let entries = vec![
            Entry::Hit { hit: outage.before[0].clone(), after: None },
            Entry::Looked(Look { accepted: [("h-2".to_owned(), 7)].into(), ..Look::default() }),
            Entry::Diagnosed(Diagnosis::default(), Ended::default()),
            Entry::Hit { hit: outage.during.clone().unwrap().1, after: Some("stop".to_owned()) },
            Entry::Ran(Work::Recovery(followed), Ended::default()),
        ];
        let entries = entries.into_iter().map(|what| Timed { span: Span::default(), what }).collect();
        let record = OutageRecord { hosts: random.labs["three"].hosts.clone(), entries, ..OutageRecord::default() };
        let head = "drill: a\nrunbook: b\nlab: { kit: bare, hosts: { a: } }\nfaults: []\nvariants:\n";
        let mut sources = Sources::default();
        let diags = Diagnostics::new();
        let source = sources.add("drill", format!("{head}{}", variant(&random, &outage, &record)));
        let drill = Drill::parse(source, refloat_text::built_in::ROOT.as_ref(), &mut sources, &diags);
        assert!(!diags.has_errors(), "{:?}", diags.sorted());
        let case = drill.unwrap().cases.remove(1);
        let kinds: Vec<&str> = case
            .written
            .faults
            .iter()
            .filter_map(|fault| fault.entries().iter().map(|(key, _)| key.as_str()).find(|key| *key != "after"))
            .collect();
        assert!(variant(&random, &outage, &record).contains("put h-2"));
        assert_eq!(kinds, ["kill", "wipe_data", "start", "wait", "run", "partition"]);
        assert_eq!((case.written.params.len(), case.lab.unwrap().hosts.len()), (1, 3));
    }
}
