//! Tells from its words what a command is for: whether it asks something, so that its failure only means "no".

use super::options::{Options, unwrapped};
use super::shell_calls::TESTS;
use super::shell_outline::{Chain, Insert, Member, MemberKind, Pipeline, members};
use super::shell_script::is_among;
use super::word::ShellWord;

/// More programs whose exit code is their answer.
const ASKING: &str = ": egrep expr false fgrep findmnt fuser getopts lsof mountpoint pg_isready ping read true zgrep";

/// Programs that exit with 1 if nothing matches, and with another code after an error.
const SEARCHING: &str = "egrep fgrep grep pgrep pidof zgrep";

/// Programs and verbs that read something. With their output thrown away, they ask whether it exists.
const READING: &str = "-l -q -s -t check curl describe exists get info inspect list ls ping ps query show stat version";

/// Programs that take those words as something else.
const CHANGING: &str = "cd cp git install ln mkdir mv rm rsync scp tar unzip wget";

/// Programs that write what they are given. They fail only if there is nothing to write to.
const PRINTING: &str = ": echo printf seq true yes";

impl Member {
    /// Its program and arguments, behind wrappers such as `timeout`.
    fn call(&self) -> &[ShellWord] {
        if self.kind == MemberKind::Simple { unwrapped(&self.words).0 } else { &[] }
    }

    pub(super) fn program(&self) -> &str {
        self.call().first().map_or("", ShellWord::program)
    }

    /// The name of the function that it defines.
    pub(super) fn defines(&self) -> Option<&str> {
        if self.kind == MemberKind::Function { self.words.first().map(|name| name.text.as_str()) } else { None }
    }

    fn only_assigns(&self) -> bool {
        self.kind == MemberKind::Simple && self.words.iter().all(ShellWord::is_assignment)
    }

    /// Whether it has the exit code of this substitution, as `x=$(…)` has.
    pub(super) fn ends_with_code_of(&self, insert: &Insert) -> bool {
        self.only_assigns() && self.inserts.last().is_some_and(|last| last.range == insert.range)
    }

    pub(super) fn only_prints(&self) -> bool {
        is_among(PRINTING, self.program())
    }

    pub(super) fn searches(&self) -> bool {
        is_among(SEARCHING, self.program())
    }

    /// Whether it prints the number of its matches, which is right even if there are none.
    pub(super) fn counts(&self) -> bool {
        self.searches() && Options::of(&self.call()[1..], "-e -f").has("-c --count")
    }

    fn outputs(&self) -> impl Iterator<Item = &str> {
        self.redirects.iter().filter(|redirect| redirect.is_output).map(|redirect| redirect.target.as_str())
    }

    fn writes_a_file(&self) -> bool {
        self.outputs().any(|target| !is_among("- /dev/null /dev/stderr 1 2", target))
    }

    /// Whether it throws output away, or takes its errors for output.
    pub(super) fn expects_errors(&self) -> bool {
        self.outputs().any(|target| is_among("/dev/null 1", target))
    }

    /// Whether it only compares its words.
    pub(super) fn compares(&self) -> bool {
        matches!(self.kind, MemberKind::Expression | MemberKind::Case) || is_among("[ test", self.program())
    }

    /// Whether an empty word does no harm to it.
    pub(super) fn takes_empty_words(&self) -> bool {
        let prints = self.only_prints() || self.program() == "cat";
        self.compares() || matches!(self.kind, MemberKind::For | MemberKind::While) || prints && !self.writes_a_file()
    }

    /// The command that gives a group or a function its exit code.
    fn innermost(&self) -> &Self {
        let last = self.bodies.last().and_then(|body| body.last());
        match last {
            Some(chain) if matches!(self.kind, MemberKind::Group | MemberKind::Function) => {
                chain.last().last().innermost()
            }
            _ => self,
        }
    }

    /// Whether it jumps, or notes a result. The lines after `try && break` are meant for a failure of `try`.
    pub(super) fn takes_the_answer(&self) -> bool {
        let last = self.innermost();
        is_among("break continue exit return", last.program()) || last.only_assigns() && last.inserts.is_empty()
    }

    /// Whether it is a loop that waits for something, and so expects failures.
    pub(super) fn waits(&self) -> bool {
        matches!(self.kind, MemberKind::While | MemberKind::For)
            && self.inner().iter().any(|inner| inner.program() == "sleep")
    }

    fn asks(&self) -> bool {
        let Some((first, arguments)) = self.call().split_first() else { return self.kind == MemberKind::Expression };
        let program = first.program();
        let has = |words: &str| arguments.iter().take(4).any(|word| is_among(words, &word.text));
        if self.writes_a_file() || is_among(CHANGING, program) && !has("diff rev-parse show-ref") {
            return false;
        }
        match program {
            "command" => has("-V -v"),
            "kill" => has("-0"),
            "nc" => has("-vz -z -zv"),
            "git" => true,
            // `$dry && …`
            _ if program.starts_with('$') && arguments.is_empty() && !first.quoted => true,
            _ if is_among(TESTS, program) || is_among(ASKING, program) => true,
            _ if has("status") || arguments.iter().any(|word| word.text.starts_with("is-")) => true,
            _ => self.outputs().any(|target| target == "/dev/null") && (is_among(READING, program) || has(READING)),
        }
    }
}

/// Knows the commands of one script that ask something.
pub(super) struct Questions<'a> {
    /// Its functions that do.
    functions: Vec<&'a str>,
}

impl<'a> Questions<'a> {
    pub(super) fn of(chains: &'a [Chain]) -> Self {
        let mut questions = Self { functions: Vec::new() };
        for member in members(chains) {
            let returns_an_answer = || member.inner().iter().any(|inner| inner.program() == "return");
            let is_only_a_test = || member.inner().iter().all(|inner| !is_among(CHANGING, inner.program()));
            if member.kind == MemberKind::Function && (questions.has(member) || returns_an_answer()) && is_only_a_test()
            {
                questions.functions.extend(member.defines());
            }
        }
        questions
    }

    pub(super) fn has(&self, member: &Member) -> bool {
        let last = member.innermost();
        last.asks() || self.functions.contains(&last.program())
    }

    pub(super) fn is_condition(&self, pipeline: &Pipeline) -> bool {
        pipeline.is_negated || self.has(pipeline.last())
    }

    /// The functions that do work, and in which a shell ignores `-e` because the script asks for their exit code or a caller's.
    pub(super) fn checked_work(&self, chains: &'a [Chain]) -> Vec<&'a str> {
        let all = members(chains);
        let mut calls: Vec<&Member> =
            all.iter().flat_map(|one| &one.conditions).flat_map(|list| members(list)).collect();
        for chain in chains.iter().chain(all.iter().flat_map(|one| one.bodies.iter().flatten())) {
            // `cleanup || true` is meant to go on after a failure
            if !is_among(": true", chain.last().last().program()) {
                calls.extend(chain.pipelines[..chain.joins.len()].iter().map(Pipeline::last));
            }
        }
        let mut names = Vec::new();
        while let Some(call) = calls.pop() {
            let name = call.program();
            let Some(function) = all.iter().find(|one| one.defines() == Some(name)) else { continue };
            let inner = function.inner();
            if !names.contains(&name) && (!self.has(call) || inner.iter().any(|one| one.writes_a_file())) {
                names.push(name);
                calls.extend(inner);
            }
        }
        names
    }
}
