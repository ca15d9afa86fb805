//! Rewrites a script so that `-e` sees the failures that a shell ignores: before `&&`, inside `$(…)`, and in a pipe.
//!
//! | written | runs as |
//! |---|---|
//! | `a && b`, before another line | `if a; then b; else FAIL; fi` |
//! | `rm $(a)` | `x=$(a); if EXPANDED; then rm $x; else FAIL; fi` |
//! | `f() { a; b; }; f \|\| exit` | `f() { a; OK \|\| return; b; }; f \|\| exit` |
//! | `a \| b` | the same with `pipefail`; a subshell around `a` turns its death by SIGPIPE into success |
//!
//! Each form keeps the exit code, so `set +e`, `if` and `||` around it work as before. Only the last starts a process.

use std::fmt::Write as _;
use std::ops::Range;

use super::shell_intent::Questions;
use super::shell_outline::{Chain, Insert, Member, MemberKind, Pipeline, members};
use super::shell_script::ShellScript;

/// The functions that the rewritten text calls. `refloat_say` prints its argument, unless that is empty or `-e` is off.
/// `refloat_relax` turns `-e` off, and keeps in `$refloat_e` how to restore it.
const FUNCTIONS: &str = r#"refloat_say() { case $-:$1 in *e*:?*) printf "refloat: $1\n" "$refloat_code" >&2;; esac; }
refloat_fail() { refloat_code=$?; refloat_say "$1"; return "$refloat_code"; }
refloat_piped() { refloat_code=$?; case $refloat_code in 0|141|269|"${2-}") exit 0;; esac; set "$refloat_e"; refloat_say "$1"; exit "$refloat_code"; }
refloat_relax() { refloat_code=0; case $- in *e*) refloat_e=-e;; *) refloat_e=+e;; esac; set +e; }
refloat_goes_on() { refloat_code=$?; case $- in *e*) return "$refloat_code";; esac; }
refloat_note() { set -- $?; [ "$1" = 0 ] || refloat_code=$1; }
refloat_expanded() { set "$refloat_e"; [ "$refloat_code" != 0 ] && [ "$refloat_e" = -e ] || return 0; refloat_say "$1"; return "$refloat_code"; }
"#;

/// Ends the report of a failure after which the script's exit code means nothing, whatever it is.
const HIDDEN: &str = ", so the script has no result";

/// The same for a failure that has chosen a branch. A change may expect that, but a guard has seen nothing.
const UNANSWERED: &str = ", so a condition has no answer";

/// A script in which `-e` sees every failure that its author has not asked for.
#[derive(Debug)]
pub struct StrictScript {
    /// Lines that define what the text needs.
    pub functions: &'static str,
    pub text: String,
    /// Whether the shell must have that option, and set it.
    pub needs_pipefail: bool,
}

impl StrictScript {
    /// The line of such a script's standard error that says why its exit code is no answer.
    pub fn hidden_failure(stderr: &str) -> Option<&str> {
        reported(stderr, HIDDEN)
    }

    /// The line that says why one of its conditions was false without having been asked.
    pub fn unanswered_condition(stderr: &str) -> Option<&str> {
        reported(stderr, UNANSWERED)
    }
}

fn reported<'a>(stderr: &'a str, ending: &str) -> Option<&'a str> {
    stderr.lines().filter_map(|line| line.strip_prefix("refloat: ")).find(|line| line.ends_with(ending))
}

impl ShellScript {
    /// Whether a comment `# plain sh: REASON` asks for nothing but `sh -e`.
    pub fn is_plain(&self) -> bool {
        let mut comments = self.comments.iter().filter_map(|comment| self.source.get(comment.clone()));
        comments.any(|comment| comment.strip_prefix("# plain sh:").is_some_and(|reason| !reason.trim().is_empty()))
    }

    /// Whether it has a pipe in which more than the last command can fail.
    pub fn needs_pipefail(&self) -> bool {
        let Some(chains) = &self.outline else {
            return self.commands.iter().any(|command| command.next.starts_with('|') && command.next != "||");
        };
        let mut writers = Vec::new();
        collect_writers(chains, &mut writers);
        writers.into_iter().any(|writer| self.may_fail(writer))
    }

    fn may_fail(&self, member: &Member) -> bool {
        if !member.only_prints() || !member.inserts.is_empty() {
            return true;
        }
        let text = self.text_of(&member.range);
        let expands = member.words.iter().any(|word| word.text.contains('$'));
        expands && self.state().needs.iter().any(|unset| text.contains(&unset.name))
    }

    fn text_of(&self, range: &Range<usize>) -> &str {
        self.source.get(range.clone()).unwrap_or_default()
    }

    /// `splits_variables`: whether the shell splits `$x` into words as it does `$(x)`. zsh does not.
    pub fn strict(&self, splits_variables: bool) -> StrictScript {
        let needs_pipefail = self.needs_pipefail();
        let chains = self.outline.as_deref().unwrap_or_default();
        let questions = Questions::of(chains);
        let mut rewriter = Rewriter {
            script: self,
            checked_work: questions.checked_work(chains),
            questions,
            needs_pipefail,
            splits_variables,
            edits: Vec::new(),
        };
        rewriter.list(chains, Place { gives_exit_code: true, ..Place::default() });
        let functions = if rewriter.edits.is_empty() { "" } else { FUNCTIONS };
        StrictScript { functions, text: rewriter.apply(0..self.source.len()), needs_pipefail }
    }
}

/// Adds the commands that write to a pipe, at any depth.
fn collect_writers<'a>(chains: &'a [Chain], all: &mut Vec<&'a Member>) {
    for pipeline in chains.iter().flat_map(|chain| &chain.pipelines) {
        all.extend(&pipeline.members[..pipeline.members.len() - 1]);
        for member in &pipeline.members {
            let inserts = member.inserts.iter().map(|insert| &insert.chains);
            for inner in member.conditions.iter().chain(&member.bodies).chain(inserts) {
                collect_writers(inner, all);
            }
        }
    }
}

/// What the script does with the exit code of a command.
#[derive(Clone, Copy, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each follows another part of the syntax")]
struct Place {
    /// It is that of the script, the function or the substitution.
    gives_exit_code: bool,
    /// It chooses a branch.
    decides: bool,
    /// It stands after `if`, or is a test before `&&`.
    branches: bool,
    /// It is in a function where the shell ignores `-e`, so a failure must return.
    must_return: bool,
    /// The script may expect a failure here, so none is reported.
    may_be_handled: bool,
    /// A loop tries again.
    is_retried: bool,
    /// Only the output counts, and none is an answer too.
    may_find_nothing: bool,
    /// Only the strict rules look at it, so a false condition at the end must not count: `$([ -f x ] && echo -v)`.
    was_ignored: bool,
    in_background: bool,
}

struct Rewriter<'a> {
    script: &'a ShellScript,
    questions: Questions<'a>,
    checked_work: Vec<&'a str>,
    needs_pipefail: bool,
    splits_variables: bool,
    /// Ranges with their new text. Those at one place apply in this order.
    edits: Vec<(Range<usize>, String)>,
}

/// The argument of `refloat_say`, quoted.
fn report(failed: &Member, place: &str, ending: &str) -> String {
    let is_plain =
        |name: &&str| !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
    let name = Some(failed.program()).filter(is_plain).unwrap_or("a command");
    format!("\"{name} failed with exit %s {place}{ending}\"")
}

/// The argument of `refloat_say` that says nothing.
const SILENT: &str = "\"\"";

/// An exit code of a pipe's writer that is no failure, given the commands after it; empty if there is none.
fn harmless_code(writer: &Member, readers: &[Member]) -> &'static str {
    match (writer.program(), readers[0].program()) {
        // these do not die of SIGPIPE when their reader has gone
        ("curl", "grep" | "head") => "23",
        ("xargs", "grep" | "head") => "125",
        // a search that finds nothing has a right count
        _ if writer.searches() && readers.iter().any(|reader| reader.program() == "wc") => "1",
        _ => "",
    }
}

impl Rewriter<'_> {
    fn insert(&mut self, at: usize, text: impl Into<String>) {
        self.edits.push((at..at, text.into()));
    }

    /// A part of the source with the edits so far, which it uses up.
    fn apply(&mut self, part: Range<usize>) -> String {
        self.edits.sort_by_key(|(range, _)| range.start);
        let mut text = String::new();
        let mut at = part.start;
        for (range, new) in self.edits.drain(..) {
            text.push_str(self.script.text_of(&(at..range.start)));
            text.push_str(&new);
            at = range.end;
        }
        text + self.script.text_of(&(at..part.end))
    }

    fn list(&mut self, chains: &[Chain], place: Place) {
        for (n, chain) in chains.iter().enumerate() {
            let mut place = Place { in_background: chain.in_background, ..place };
            place.may_be_handled |= chain.in_background;
            if let Some(next) = chains.get(n + 1) {
                let first = next.pipelines[0].members[0].range.clone();
                let is_asked_next = self.script.text_of(&first).lines().next().is_some_and(|line| line.contains("$?"));
                place.gives_exit_code = is_asked_next;
                place.may_be_handled |= is_asked_next;
                place.decides = false;
                place.branches = false;
                place.was_ignored = false;
            }
            self.chain(chain, place);
            if place.must_return && !place.gives_exit_code && self.fails_by_its_code(chain) {
                self.insert(chain.range().end, "; refloat_goes_on || return");
            }
        }
    }

    /// Whether any exit code but 0 of this chain is a failure. A compound command is judged inside.
    fn fails_by_its_code(&self, chain: &Chain) -> bool {
        let last = chain.last();
        let before = chain.pipelines.iter().zip(&chain.joins);
        let mut before_and = before.filter(|(_, join)| !join.is_or).map(|(pipeline, _)| pipeline);
        let may_be_false = before_and.any(|one| self.questions.is_condition(one) || last.last().takes_the_answer());
        !chain.in_background && !last.is_negated && last.last().kind == MemberKind::Simple && !may_be_false
    }

    /// Whether a failure before the operator at this position would be lost.
    fn loses_failure(&self, chain: &Chain, join: usize, place: Place) -> bool {
        let has_fallback = chain.joins[join..].iter().any(|join| join.is_or);
        let is_seen = place.gives_exit_code || place.in_background || chain.last().last().takes_the_answer();
        !has_fallback && !is_seen && !self.questions.is_condition(&chain.pipelines[join])
    }

    fn chain(&mut self, chain: &Chain, mut place: Place) {
        // in `a || b && c`, `c` depends on both
        let first_tail = chain.joins.iter().rposition(|join| join.is_or).map_or(0, |n| n + 1);
        let has_condition =
            chain.pipelines[first_tail..chain.joins.len()].iter().any(|one| self.questions.is_condition(one));
        let may_end_false = place.was_ignored && has_condition && !place.in_background;
        place.gives_exit_code &= !may_end_false;
        let guarded: Vec<usize> = (0..chain.joins.len()).filter(|n| self.loses_failure(chain, *n, place)).collect();
        for (n, pipeline) in chain.pipelines.iter().enumerate() {
            if n == 0 && guarded.contains(&first_tail) || n > first_tail && guarded.contains(&n) {
                self.insert(pipeline.start, "if ");
            }
            let mut inner = place;
            if n < chain.joins.len() {
                inner.gives_exit_code = true;
                inner.decides = true;
                inner.branches |= !chain.joins[n].is_or;
                inner.must_return = false;
                inner.was_ignored = false;
                inner.may_be_handled |=
                    n < first_tail || self.questions.is_condition(pipeline) || chain.last().last().takes_the_answer();
            }
            self.pipeline(pipeline, inner);
            if guarded.contains(&n) {
                self.insert(pipeline.last().range.end, "; then");
                self.edits.push((chain.joins[n].range.clone(), " ".to_owned()));
            }
        }
        for n in guarded.into_iter().rev() {
            let said = report(chain.pipelines[n].last(), "before && (for a condition, write if)", HIDDEN);
            let said = if place.may_be_handled { SILENT } else { &said };
            self.insert(chain.range().end, format!("; else refloat_fail {said}; fi"));
        }
        if may_end_false {
            self.insert(chain.range().end, "; :");
        }
    }

    fn pipeline(&mut self, pipeline: &Pipeline, mut place: Place) {
        place.decides |= pipeline.is_negated;
        let is_pipe = pipeline.members.len() > 1;
        for (n, member) in pipeline.members.iter().enumerate() {
            let is_wrapped = self.needs_pipefail && n + 1 < pipeline.members.len();
            let asks = self.questions.has(member);
            if is_wrapped {
                self.insert(member.range.start, "( refloat_relax; ( set \"$refloat_e\"; ");
            }
            let is_excused = is_pipe && place.may_find_nothing && asks || place.was_ignored && member.counts();
            if is_excused {
                self.insert(member.range.start, "{ ");
            }
            let gives_exit_code = place.gives_exit_code || is_pipe;
            self.member(member, Place { gives_exit_code, was_ignored: place.was_ignored || is_wrapped, ..place });
            if is_excused {
                self.insert(member.range.end, if member.searches() { " || [ $? = 1 ]; }" } else { " || :; }" });
            }
            if is_wrapped {
                let said = self.ending_in_pipe(pipeline, member, place).map(|end| report(member, "in a pipe", end));
                let said = said.as_deref().unwrap_or(SILENT);
                let code = harmless_code(member, &pipeline.members[n + 1..]);
                self.insert(member.range.end, format!(" ); refloat_piped {said} {code} )"));
            }
        }
    }

    /// How the report of a failed writer ends; `None` if its failure is expected, or an answer.
    fn ending_in_pipe(&self, pipeline: &Pipeline, writer: &Member, place: Place) -> Option<&'static str> {
        let is_condition = self.questions.is_condition(pipeline);
        if self.questions.has(writer) {
            None
        } else if place.may_be_handled {
            (is_condition && place.branches && !place.is_retried && !writer.expects_errors()).then_some(UNANSWERED)
        } else {
            Some(if is_condition { HIDDEN } else { "" })
        }
    }

    fn member(&mut self, member: &Member, place: Place) {
        let moved = self.expand_first(member, place);
        let is_retried = place.is_retried || member.waits();
        for condition in &member.conditions {
            let is_retried = is_retried || member.kind == MemberKind::While;
            let place = Place {
                gives_exit_code: true,
                decides: true,
                branches: true,
                must_return: false,
                may_be_handled: true,
                is_retried,
                was_ignored: false,
                ..place
            };
            self.list(condition, place);
        }
        let inside = match member.kind {
            MemberKind::Function => {
                let must_return = member.defines().is_some_and(|name| self.checked_work.contains(&name));
                Place { gives_exit_code: true, may_be_handled: true, must_return, ..Place::default() }
            }
            MemberKind::While | MemberKind::For => {
                Place { gives_exit_code: false, decides: false, is_retried, ..place }
            }
            _ => place,
        };
        for body in &member.bodies {
            self.list(body, inside);
        }
        if moved {
            // a test that cannot be made must not choose a branch
            let otherwise = if member.compares() && place.decides { "exit" } else { "refloat_fail \"\"" };
            self.insert(member.range.end, format!("; else {otherwise}; fi; }}"));
        }
    }

    /// Whether the shell would ignore a failure of this substitution, and the author would not.
    fn must_move(&self, member: &Member, insert: &Insert, place: Place) -> bool {
        let would_differ = !self.splits_variables
            || place.in_background
            || !member.bodies.is_empty() && !member.words.is_empty() && !member.redirects.is_empty()
            || member.bodies.is_empty() && self.script.text_of(&member.range).contains("$?");
        let Some(last) = insert.chains.last().map(Chain::last) else { return false };
        let asks = |one: &Member| self.questions.has(one) || one.expects_errors();
        let may_fail = place.is_retried || matches!(&last.members[..], [one] if asks(one));
        let is_expected = member.takes_empty_words() && may_fail;
        insert.can_move && !member.ends_with_code_of(insert) && !would_differ && !is_expected
    }

    /// Rewrites the substitutions of a command, and moves those in front of it whose failure would be lost. Returns whether
    /// there are any: the command then stands in an open `if`.
    fn expand_first(&mut self, member: &Member, place: Place) -> bool {
        let mut assignments = String::new();
        let mut replaced = Vec::new();
        for (n, insert) in member.inserts.iter().enumerate() {
            let is_moved = self.must_move(member, insert, place);
            let inside = Place {
                gives_exit_code: true,
                may_be_handled: place.may_be_handled || !is_moved && !member.ends_with_code_of(insert),
                is_retried: place.is_retried,
                may_find_nothing: member.takes_empty_words(),
                was_ignored: is_moved,
                ..Place::default()
            };
            let outer = std::mem::take(&mut self.edits);
            // bash reads `$(<file)` by itself, if nothing else is there
            if is_moved && members(&insert.chains).iter().any(|inner| !inner.words.is_empty()) {
                self.insert(insert.body, "set \"$refloat_e\"; ");
            }
            // bash 5.2 misreads a `;` after a here-document inside `$(…)`
            if !self.script.text_of(&insert.range).contains("<<") {
                self.list(&insert.chains, inside);
            }
            let is_changed = !self.edits.is_empty();
            // `$((` would begin a sum
            self.edits.insert(0, (insert.body..insert.body, " ".to_owned()));
            let text = self.apply(insert.range.clone());
            self.edits = outer;
            if is_moved {
                let _ = write!(assignments, "refloat_{n}={text}; refloat_note; ");
                replaced.push((insert.range.clone(), format!("${{refloat_{n}}}")));
            } else if is_changed {
                replaced.push((insert.range.clone(), text));
            }
        }
        if !assignments.is_empty() {
            let stops = member.compares() && place.decides;
            let said = format!("\"a command failed with exit %s in a substitution{HIDDEN}\"");
            let said = if place.may_be_handled && !stops { SILENT } else { &said };
            self.insert(
                member.range.start,
                format!("{{ refloat_relax; {assignments}if refloat_expanded {said}; then "),
            );
        }
        self.edits.append(&mut replaced);
        !assignments.is_empty()
    }
}
