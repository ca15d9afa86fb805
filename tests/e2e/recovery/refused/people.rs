//! Refusals for invalid input and missing confirmations.

use std::fs;

use super::Outage;
use crate::support::controller::Controller;

/// Wrong words: no run is even made.
pub(super) fn mistakes(outage: &Outage<'_>) {
    let env = &outage.env;
    let subject = outage.subject();
    let before = outage.state();
    let runs = |env: &Controller<'_>| env.refloat(&["runs", "--output", "json"]).out;
    let made = runs(env);
    let wrong = |name, args: &[&str], code, text: &str| {
        let said = env.refloat(&[&["run"], args].concat());
        assert_eq!(said.code, Some(code), "{name}: {said:?}");
        assert!(said.err.contains(text), "{name}: {said:?}");
        outage.met(name);
        said
    };
    let plan = ["--confirm", "dc1@0123456789"];
    let text = "--confirm is for plan 0123456789, but this is plan";
    wrong("confirmed for another plan", &[&subject[..], &plan].concat(), 4, text);
    wrong("confirmed for no plan", &[&subject[..], &["--confirm", "dc1"]].concat(), 2, "");
    let stranger = [&outage.runbook, "-i", &outage.inventory, "-p", "lost=consul-9", "-p", outage.key];
    wrong("an unknown host", &stranger, 3, "consul-9");
    wrong("an unknown param", &[&subject[..], &["-p", "datacentre=dc1"]].concat(), 3, "datacentre");
    let text = fs::read_to_string(&outage.runbook).expect("the runbook");
    let text = text.replace("still:", "stil:").replace("on_failure:", "stil:");
    crate::support::copy_runbooks(&env.path("wrong"));
    let file = env.write("wrong/runbooks/consul/quorum-loss.yaml", &text);
    let said = wrong("a mistake in the runbook", &[&[&*file], &subject[1..]].concat(), 3, "`stil`");
    assert_eq!(said.err.matches("`stil`").count(), 3, "all mistakes: {said:?}");
    assert_eq!((runs(env), outage.state()), (made, before), "a run was made");
}

pub(super) fn confirmations(outage: &Outage<'_>) {
    let env = &outage.env;
    let subject = outage.subject();
    let before = outage.state();
    let ran = env.run(&subject);
    let give = format!("answer with --confirm 'dc1@{}'", &env.plan(&subject)[..8]);
    outage.unchanged("nobody confirms", &ran, &before, "agree", &give);
    let yes = env.run(&[&subject[..], &["--yes"]].concat());
    outage.unchanged("--yes is no answer", &yes, &before, "agree", "no terminal to ask at");
    let wrong = env.run(&[&subject[..], &["--confirm", &outage.confirm("dc2")]].concat());
    outage.unchanged("confirmed with another word", &wrong, &before, "agree", "expected `dc1`, got `dc2`");
    let answered = wrong.events("answered").next().expect("an answer");
    assert_eq!((&answered["answer"], &answered["text"]), (&"refused".into(), &"dc2".into()));

    // while it asks, it holds the lock
    let confirm = outage.confirm("dc1");
    let second = || {
        let said = env.refloat(&[&["run"], &subject[..], &["--confirm", &confirm]].concat());
        assert_eq!(said.code, Some(4), "{said:?}");
        assert!(said.err.contains("`consul-consul-1` is locked by run"), "{said:?}");
        outage.met("another run holds the lock");
    };
    let said = env.at_a_terminal(&[&["run"][..], &subject].concat(), second, "no\n");
    let typed = env.ran(said);
    outage.unchanged("typed another word", &typed, &before, "agree", "expected `dc1`, got `no`");
}
