//! No text makes a parser or a diagnostic panic. `make fuzz` searches for longer.

mod feed;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use refloat::base::diag::Diagnostic;
use refloat::base::span::{Sources, Span};
use refloat::report::diagnostics::render;

/// What our parsers give a meaning to, and characters of every width; `¦` separates them.
const PIECES: &str = " ?? ¦?.¦ if ¦ else ¦ in ¦ == ¦.all(x => ¦.map(x => x¦[-1]¦[0:¦len(¦\
    a¦b: ¦ ¦\n¦\n  ¦- ¦\t¦\r¦\r\n¦é¦語¦😀¦\u{301}¦\u{200d}¦\u{feff}¦\u{a0}¦\0¦\u{1b}¦{¦}¦{{¦}}¦[¦]¦(¦)¦,¦\"¦'¦\\¦`¦|¦>¦<¦<<¦\
    &¦*¦!¦! ¦#¦ #¦$¦${¦$(¦$((¦;¦;;¦=¦:¦.¦..¦/¦@¦%¦~¦?¦1¦-1¦99999999999999999999¦#if ¦#each ¦/if¦else¦eq ¦where ¦get ¦not ¦\
    case a in ¦[[ ¦#!/bin/bash\n¦[web]\n¦[web:vars]\n¦ ansible_host=¦Host ¦Match ¦all:\n  hosts:\n    ¦inventory: a\nhosts: ¦\
    runbook: a/b\nrisk: reversible\nsteps:\n  - hosts: a\n    ¦run: ¦when: ¦require: ¦that: ¦command: ";

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn no_text_panics(pieces in prop::collection::vec(prop::sample::select(PIECES.split('¦').collect::<Vec<_>>()), 0..16)) {
        for parser in feed::PARSERS {
            parser(&pieces.concat());
        }
    }
}

#[test]
fn long_line_is_cut_around_its_labels() {
    for filler in ["a", "語", "\t", "e\u{301}", "\r"] {
        let gap = filler.repeat(70_000);
        let text = format!("{gap}\nfirst{gap}HERE{gap}THERE{gap}\n{gap}last");
        let mut sources = Sources::default();
        let id = sources.add("long.json", text.as_str());
        let at = |word: &str| text.find(word).map(|at| Span::new(id, at..at + word.len())).expect("the word");
        let found = [
            Diagnostic::error("wrong-value", at("HERE"), &gap).and(at("THERE"), &gap).help(&gap),
            Diagnostic::error("wrong-value", Span::new(id, 0..text.len()), "all of it"),
            Diagnostic::error("wrong-value", Span::new(id, text.len()..text.len()), "the end"),
        ];
        let shown = render(&sources, &found, 100, false);
        assert!(shown.len() < 20_000, "{filler:?}: {} bytes", shown.len());
        let column = 6 + gap.chars().count();
        for part in [&format!("long.json:2:{column}]"), "HERE", "THERE", "last", "…"] {
            assert!(shown.contains(part), "{filler:?}: no {part} in {shown}");
        }
    }
}

#[test]
fn caret_stays_under_its_word_in_a_cut_line() {
    let text = format!("{0} wrong {0}\n", "é".repeat(1_000));
    let mut sources = Sources::default();
    let at = Span::new(sources.add("a", text.as_str()), 2_001..2_006);
    let shown = render(&sources, &[Diagnostic::error("wrong-value", at, "no")], 100, false);
    let column = |part: &str| shown.lines().find_map(|line| Some(line.split_once(part)?.0.chars().count()));
    assert_eq!(column("wrong é"), column("─────"), "{shown}");
}
