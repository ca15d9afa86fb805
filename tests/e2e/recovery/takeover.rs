//! One person's recovery dies with her laptop. A colleague with another login and journal goes on to full strength.

use std::process::Command;

use refloat::lab::{Kit, LabSpec};
use serde_json::Value;

use super::handover::Person;
use crate::support::controller::fault;
use crate::support::lab::{TestLab, consul, machine, namespaces};
use crate::support::terminal::Terminal;
use crate::support::{tier, until};

/// The typed word, an unseal key or a yes.
fn answer(prompt: &str, keys: &mut impl Iterator<Item = String>) -> String {
    match prompt.split_once("Type ").and_then(|(_, rest)| rest.split(' ').next()) {
        Some(word) => word.to_owned(),
        None if prompt.ends_with(": ") => keys.next().unwrap_or_default(),
        None => "y".to_owned(),
    }
}

fn sitting(lab: &TestLab, who: &Person<'_>) -> Command {
    let mut command = who.env.typed(&[], &["diagnose", "-i", &who.inventory]);
    command.envs(lab.env().expect("variables"));
    command
}

/// Agrees to everything until `ends`, or to the end of the sitting. Returns the questions.
fn agree(lab: &TestLab, terminal: &mut Terminal, ends: impl Fn(&str) -> bool) -> Vec<String> {
    let mut keys = lab.secrets();
    let mut asked = Vec::new();
    while let Some(prompt) = terminal.prompt_unless(&ends) {
        assert!(asked.len() < 40 && !prompt.contains("Look again"), "it does not get on");
        terminal.types(&answer(&prompt, &mut keys));
        asked.push(prompt);
    }
    asked
}

/// Kills the first person's sitting as her screen shows `stage`, brings the lost hosts back, and lets the colleague finish.
fn hand_over(kit: &str, lost: &[usize], stage: &str) -> Vec<String> {
    let lab = TestLab::up(LabSpec::built_in(kit, 3));
    let hosts: Vec<&str> = lab.hosts().iter().map(|host| host.name.as_str()).collect();
    let [ana, ben] = Person::two(&lab, &hosts).map(|it| Person { env: it.env.patient(), ..it });
    let found = |who: &Person<'_>| who.json("diagnose");
    until("a healthy cluster", || found(&ana)["state"] == "healthy");
    for host in lost {
        fault(&lab, &format!("power-off {}", hosts[*host]));
    }
    until("an outage", || found(&ana)["recommended"].as_array().is_some_and(|all| !all.is_empty()));

    let mut first = Terminal::start(&mut sitting(&lab, &ana));
    agree(&lab, &mut first, |screen| screen.contains(stage));
    ana.env.kill_all();
    let (code, screen) = first.end();
    assert!(code != Some(0) && screen.contains(stage), "{screen}");

    let mut second = Terminal::start(&mut sitting(&lab, &ben));
    let mut asked = agree(&lab, &mut second, |screen| screen.contains("Wait for "));
    for host in lost {
        fault(&lab, &format!("power-on {}", hosts[*host]));
    }
    asked.extend(agree(&lab, &mut second, |_| false));
    let (code, screen) = second.end();
    let last = found(&ben);
    let rows = last["hosts"].as_array().map(Vec::len);
    assert_eq!(
        (code, &last["state"], rows, &last["open_runs"]),
        (Some(0), &"healthy".into(), Some(3), &Value::Null),
        "{screen}"
    );
    asked
}

fn takes_over(asked: &[String]) -> bool {
    asked.iter().any(|it| it.contains("Take over from"))
}

fn consul_from(stage: &str) -> Vec<String> {
    if consul() { hand_over("consul", &[1, 2], stage) } else { Vec::new() }
}

fn other_from(kit: &str, lost: &[usize], stage: &str) {
    let missing = Kit::built_in(kit).missing(&machine());
    if namespaces() && tier(kit, if missing.is_empty() { Ok(()) } else { Err(format!("{missing:?}")) }) {
        assert!(takes_over(&hand_over(kit, lost, stage)));
    }
}

#[test]
#[ignore = "needs a lab"]
fn consul_from_the_question() {
    assert!(!takes_over(&consul_from("Type dc1")), "she has locked nothing");
}

#[test]
#[ignore = "needs a lab"]
fn consul_from_the_fence() {
    consul_from("▸ fence ");
}

#[test]
#[ignore = "needs a lab"]
fn consul_from_the_restart() {
    consul_from("▸ recover/backup");
}

#[test]
#[ignore = "needs a lab"]
fn consul_from_the_start() {
    consul_from("▸ recover/start");
}

#[test]
#[ignore = "needs a lab"]
fn consul_from_the_proof() {
    consul_from("✓ recover/start");
}

#[test]
#[ignore = "needs a lab"]
fn etcd_from_the_start() {
    other_from("etcd", &[1, 2], "✓ start ");
}

#[test]
#[ignore = "needs a lab"]
fn nomad_from_the_start() {
    other_from("nomad", &[1, 2], "✓ recover/start");
}

#[test]
#[ignore = "needs a lab"]
fn vault_from_the_keys() {
    other_from("vault", &[1, 2], "Unseal key 2");
}

#[test]
#[ignore = "needs a lab"]
fn postgres_from_the_promotion() {
    other_from("postgres", &[0], "✓ promote");
}
