//! The shell context (POSIX sh, as bash, dash and busybox read it): a value is quoted in a word and escaped inside quotes. It
//! is rejected where shells differ or would evaluate it again.

use std::ops::Range;

use super::interpreter;
use super::shell_calls::Read;
use super::shell_script::Simple;
use super::shell_state::Expansion;
use super::shell_tokens::{Substitution, Token, WordToken};
use super::shell_words::{Command, Delimiter, Heredoc, Piece};
use super::word::{HOLE, ShellWord, before};
use crate::ast::Node;
use crate::context::Escape;
use crate::in_code::{ValueSource, sources};
use crate::limits::MAX_DEPTH;
use crate::problem::TemplateProblem;

const TOO_DEEP: &str = "nest less deeply";

/// A character of the text, or a value.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Item {
    Char(char),
    Hole(usize),
}

/// A value that is inserted.
struct Hole {
    range: Range<usize>,
    helper: Option<&'static str>,
    sources: Option<Vec<ValueSource>>,
    escape: Option<Escape>,
}

/// Chooses the escape of every insertion of a shell text.
pub(super) fn settle(nodes: &mut [Node], problems: &mut Vec<TemplateProblem>) {
    let mut items = Vec::new();
    let mut places = Vec::new();
    let mut holes = Vec::new();
    let mut blocks = false;
    for node in nodes.iter() {
        match node {
            Node::Text { text, at } => {
                items.extend(text.chars().map(Item::Char));
                places.extend(text.char_indices().map(|(i, _)| at + i));
            }
            Node::Insert { ex, range, .. } => {
                items.push(Item::Hole(holes.len()));
                places.push(range.start);
                holes.push(Hole { range: range.clone(), helper: ex.helper(), sources: sources(ex), escape: None });
            }
            Node::Block(block) => {
                blocks = true;
                problems.push(
                    TemplateProblem::error(
                        "block-in-shell",
                        block.range.clone(),
                        "blocks are not supported in shell commands",
                    )
                    .help("write `{{b if a else c}}`, a step with `when`, or `script` with a file"),
                );
            }
        }
    }
    if blocks {
        return;
    }
    let mut lexer = Lexer { items, places, holes, ..Lexer::default() };
    lexer.commands(Until::End);
    problems.append(&mut lexer.problems);
    let mut settled = lexer.holes.into_iter();
    for node in nodes {
        if let Node::Insert { escape, .. } = node
            && let Some(Hole { escape: Some(chosen), .. }) = settled.next()
            && *escape != Escape::RawShell
        {
            *escape = chosen;
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Until {
    End,
    /// The `)` of `$(`.
    Paren,
}

#[derive(Default)]
pub(super) struct Lexer {
    pub(super) items: Vec<Item>,
    /// Source offset of each item.
    pub(super) places: Vec<usize>,
    pub(super) at: usize,
    pub(super) depth: usize,
    holes: Vec<Hole>,
    problems: Vec<TemplateProblem>,
    /// Here-documents whose text begins with the next line, each with the position of its delimiter among the tokens.
    heredocs: Vec<(Heredoc, usize)>,
    /// Something that shells read in different ways: behind it, no place is sure.
    doubt: Option<(Range<usize>, &'static str)>,
    /// Warnings about valid but discouraged constructs.
    pub(super) habits: Vec<TemplateProblem>,
    /// The commands so far, each when it has ended.
    pub(super) simple: Vec<Simple>,
    /// The same with all their words and operators.
    pub(super) read: Vec<Read>,
    pub(super) comments: Vec<Range<usize>>,
    /// The places that are read outside of quotes, comments and here-documents, in order.
    pub(super) bare: Vec<usize>,
    pub(super) quotes: Vec<Range<usize>>,
    /// Operators and expansions that only bash has: where, and which.
    pub(super) bash: Vec<(Range<usize>, String)>,
    pub(super) expansions: Vec<Expansion>,
    /// The words and operators so far, of the text or of the substitution that is being read.
    pub(super) tokens: Vec<Token>,
    /// The substitutions of the word that is being read.
    substitutions: Vec<Substitution>,
}

impl Lexer {
    fn peek(&self, ahead: usize) -> Option<Item> {
        self.items.get(self.at + ahead).copied()
    }

    fn next_is(&self, ahead: usize, c: char) -> bool {
        self.peek(ahead) == Some(Item::Char(c))
    }

    pub(super) fn place(&self) -> usize {
        if let Some(place) = self.places.get(self.at) {
            return *place;
        }
        let width = if let Some(Item::Char(last)) = self.items.last() { last.len_utf8() } else { 1 };
        self.places.last().map_or(0, |last| last + width)
    }

    /// Whether a quote or a substitution is not closed, or the text nests too deeply to be read.
    pub(super) fn is_lost(&self) -> bool {
        self.problems.iter().any(|problem| problem.code == "shell-syntax")
            || self.doubt.as_ref().is_some_and(|(_, instead)| *instead == TOO_DEEP)
    }

    fn doubt(&mut self, from: usize, instead: &'static str) {
        let end = self.place().max(from + 1);
        self.doubt.get_or_insert((from..end, instead));
    }

    fn unclosed(&mut self, from: usize, what: &str) {
        let range = from..from + 1;
        self.problems.push(TemplateProblem::error("shell-syntax", range, format!("{what} is not closed")));
    }

    /// A value stands here: it gets its escape, or is refused.
    fn hole(&mut self, hole: usize, escape: Escape) {
        if self.holes[hole].helper == Some("raw") {
            return;
        }
        let range = self.holes[hole].range.clone();
        if let Some((place, instead)) = self.doubt.clone() {
            self.problems.push(
                TemplateProblem::error("unsafe-place", range, "shells disagree on how to quote this value")
                    .and(place, "because of this")
                    .help(instead),
            );
            return;
        }
        if self.holes[hole].helper == Some("words") && !matches!(escape, Escape::ShellWords) {
            self.problems.push(
                TemplateProblem::error("words-glued", range, "`words` cannot be joined to other text")
                    .help("put spaces around it, or use `join`"),
            );
            return;
        }
        self.holes[hole].escape = Some(escape);
    }

    fn refuse(&mut self, hole: usize, message: &str, help: &str) {
        if self.holes[hole].helper != Some("raw") {
            self.problems
                .push(TemplateProblem::error("unsafe-place", self.holes[hole].range.clone(), message).help(help));
        }
    }

    // ---- commands

    /// Reads commands; gives back the values that stand in them.
    pub(super) fn commands(&mut self, until: Until) -> Vec<usize> {
        let start = self.place();
        let mut found = Vec::new();
        let mut command = Command::default();
        let mut parens = 0_usize;
        if self.depth >= MAX_DEPTH {
            self.doubt(start, TOO_DEEP);
            self.at = self.items.len();
        }
        self.depth += 1;
        let mut closed = until == Until::End;
        while let Some(item) = self.peek(0) {
            let at = self.place();
            self.bare.push(at);
            self.bash_operator(&command);
            match item {
                Item::Hole(hole) => {
                    self.at += 1;
                    found.push(hole);
                    command.push(Piece::Hole(hole), at);
                }
                Item::Char(c) => match c {
                    ' ' | '\t' => self.end_word(&mut command, Delimiter::Blank),
                    '\n' => {
                        self.end_command(&mut command, Delimiter::End);
                        self.tokens.push(Token::Sign('\n', at));
                        self.at += 1;
                        self.here_documents(&mut found);
                        continue;
                    }
                    '#' if !command.in_word() => {
                        self.comment();
                        continue;
                    }
                    ';' | '&' => self.end_command(&mut command, if c == ';' { Delimiter::End } else { Delimiter::Odd }),
                    '|' => self.end_pipe(&mut command),
                    '(' => {
                        if !command.in_word() && command.at_beginning() && self.next_is(1, '(') {
                            let help = "write `[ … ]` or `$(( … ))` for arithmetic, `( (` for a subshell in a subshell";
                            self.doubt(at, help);
                        }
                        self.end_command(&mut command, Delimiter::Odd);
                        parens += 1;
                    }
                    ')' if parens == 0 && until == Until::Paren => {
                        self.end_command(&mut command, Delimiter::Odd);
                        closed = true;
                        self.at += 1;
                        break;
                    }
                    ')' => {
                        self.end_command(&mut command, Delimiter::Odd);
                        parens = parens.saturating_sub(1);
                    }
                    '<' | '>' => {
                        self.redirection(&mut command);
                        self.tokens.push(Token::Redirect { range: at..self.place(), is_output: c == '>' });
                        continue;
                    }
                    _ => {
                        self.piece(c, &mut command, &mut found);
                        continue;
                    }
                },
            }
            if let Item::Char(sign) = item {
                if !matches!(sign, ' ' | '\t') {
                    self.tokens.push(Token::Sign(sign, at));
                }
                self.at += 1;
            }
            self.watch_words(&command, until, at);
        }
        self.end_command(&mut command, Delimiter::End);
        self.depth -= 1;
        if !closed {
            self.unclosed(start.saturating_sub(1), "`$(`");
        }
        if until == Until::Paren && !self.heredocs.is_empty() {
            self.doubt(start, "end the line of `<<` before `)`");
            self.heredocs.clear();
        }
        found
    }

    /// Words after which shells, or our reading, may lose their way.
    fn watch_words(&mut self, command: &Command, until: Until, at: usize) {
        match command.last_word() {
            Some("case") if until == Until::Paren => self.doubt(at, "move `case` out of `$( )`"),
            Some("=~") => self.doubt(at, "`=~` is not in POSIX sh; write `case`, or `grep -E`"),
            _ => {}
        }
    }

    /// A piece of a word that is not a plain value.
    fn piece(&mut self, c: char, command: &mut Command, found: &mut Vec<usize>) {
        let at = self.place();
        match c {
            '\'' | '"' => {
                self.at += 1;
                let inside = if c == '"' { self.double(at) } else { self.single(at) };
                self.quotes.push(at..self.place());
                command.push(Piece::Quoted(inside.0, inside.1.clone()), at);
                found.extend(inside.1);
            }
            '\\' => {
                self.at += 1;
                match self.peek(0) {
                    Some(Item::Char('\n')) => self.at += 1,
                    Some(Item::Char(escaped)) => {
                        self.at += 1;
                        command.push(Piece::Quoted(escaped.to_string(), Vec::new()), at);
                    }
                    Some(Item::Hole(hole)) => {
                        self.at += 1;
                        self.refuse(
                            hole,
                            "a value directly after a backslash",
                            "remove the backslash: values are quoted",
                        );
                    }
                    None => {}
                }
            }
            '$' | '`' => {
                let inside = if c == '$' { self.dollar(false) } else { self.backticks() };
                command.push(Piece::Expansion(inside.0, inside.1.clone()), at);
                found.extend(inside.1);
            }
            c => {
                self.at += 1;
                command.push(Piece::Char(c), at);
            }
        }
    }

    fn end_word(&mut self, command: &mut Command, delimiter: Delimiter) {
        let text = command.word().to_owned();
        let Some(ended) = command.end_word(delimiter) else { return };
        self.tokens.push(Token::Word(WordToken {
            word: ShellWord { text, holes: Vec::new(), quoted: ended.quoted, at: ended.at },
            end: self.place(),
            substitutions: std::mem::take(&mut self.substitutions),
        }));
        if ended.subscript {
            for hole in &ended.plain_holes {
                self.refuse(*hole, "a value in a subscript, which bash evaluates", "assign it to a variable first");
            }
            return;
        }
        for hole in ended.plain_holes {
            let escape = if self.holes[hole].helper == Some("words") && ended.alone {
                Escape::ShellWords
            } else {
                Escape::ShellWord { bare: ended.bare }
            };
            self.hole(hole, escape);
        }
        self.heredocs.extend(ended.heredoc.map(|heredoc| (heredoc, self.tokens.len() - 1)));
    }

    fn end_command(&mut self, command: &mut Command, delimiter: Delimiter) {
        self.end_word(command, delimiter);
        self.interpreters(command);
        self.note(command);
        command.reset(false);
    }

    fn end_pipe(&mut self, command: &mut Command) {
        self.end_word(command, Delimiter::Odd);
        self.interpreters(command);
        self.note(command);
        // `||` and `|&` come as two: the second finds no words.
        let pipes = !self.next_is(1, '|') && (self.at == 0 || self.items[self.at - 1] != Item::Char('|'));
        command.reset(pipes);
    }

    /// Values inside of what another interpreter will parse.
    fn interpreters(&mut self, command: &Command) {
        let words: Vec<ShellWord> = command.words();
        self.sudo(&words);
        let piped: Vec<usize> = command.piped().iter().flat_map(|word| word.holes.iter().copied()).collect();
        let seen = [&words, command.piped()].concat();
        for (hole, finding) in interpreter::lint(&words, &piped) {
            let Hole { range, helper, sources, .. } = &self.holes[hole];
            if *helper != Some("raw") {
                self.problems.push(finding.problem(range.clone(), before(&seen, hole), sources.clone()));
            }
        }
    }
}

// ---- quotes and expansions

/// The text of a piece, values as [`HOLE`], and the values.
type Inside = (String, Vec<usize>);

impl Lexer {
    /// `'…'`, its opening quote read already: nothing is special.
    fn single(&mut self, start: usize) -> Inside {
        let mut text = String::new();
        let mut found = Vec::new();
        while let Some(item) = self.peek(0) {
            self.at += 1;
            match item {
                Item::Char('\'') => return (text, found),
                Item::Char(c) => text.push(c),
                Item::Hole(hole) => {
                    text.push(HOLE);
                    found.push(hole);
                    self.hole(hole, Escape::ShellSingle);
                }
            }
        }
        self.unclosed(start, "`'`");
        (text, found)
    }

    /// `"…"`, its opening quote read already.
    fn double(&mut self, start: usize) -> Inside {
        let mut text = String::new();
        let mut found = Vec::new();
        // Right behind `$name`: a value would become a part of the name.
        let mut behind_name = false;
        while let Some(item) = self.peek(0) {
            let was_behind_name = std::mem::take(&mut behind_name);
            match item {
                Item::Char('"') => {
                    self.at += 1;
                    return (text, found);
                }
                Item::Char('\\') => {
                    self.at += 1;
                    if let Some(Item::Hole(hole)) = self.peek(0) {
                        self.at += 1;
                        self.refuse(
                            hole,
                            "a value directly after a backslash",
                            "remove the backslash: values are escaped",
                        );
                    } else if let Some(Item::Char(c)) = self.peek(0) {
                        self.at += 1;
                        text.push(c);
                    }
                }
                Item::Char(c @ ('$' | '`')) => {
                    let inside = if c == '$' { self.dollar(true) } else { self.backticks() };
                    behind_name = c == '$' && !inside.0.ends_with(['}', ')']);
                    text.push_str(&inside.0);
                    found.extend(inside.1);
                }
                Item::Char(c) => {
                    self.at += 1;
                    text.push(c);
                }
                Item::Hole(hole) => {
                    self.at += 1;
                    text.push(HOLE);
                    found.push(hole);
                    if was_behind_name {
                        self.refuse(hole, "a value directly after a variable", "write `${name}` with braces");
                    } else {
                        self.hole(hole, Escape::ShellDouble);
                    }
                }
            }
        }
        self.unclosed(start, "`\"`");
        (text, found)
    }

    /// Lexes an expansion that begins with `$`. Returns its text and the values inside.
    fn dollar(&mut self, in_double: bool) -> Inside {
        let start = self.place();
        self.bash_expansion(in_double);
        self.expansion();
        self.at += 1;
        match self.peek(0) {
            Some(Item::Hole(hole)) => {
                self.at += 1;
                self.refuse(hole, "a value directly after `$`", "remove the `$`");
                ("$".to_owned(), vec![hole])
            }
            Some(Item::Char('(')) if self.next_is(1, '(') => self.arithmetic(start),
            Some(Item::Char('(')) => {
                self.at += 1;
                ("$()".to_owned(), self.substitution(start))
            }
            Some(Item::Char('{')) => {
                let before = self.substitutions.len();
                let inside = self.parameter(in_double);
                self.substitutions[before..].iter_mut().for_each(|inner| inner.may_not_run = true);
                inside
            }
            Some(Item::Char('\'')) if !in_double => {
                self.doubt(start, "`$'…'` is not in POSIX sh; write '…' or printf");
                ("$".to_owned(), Vec::new())
            }
            Some(Item::Char('[')) => {
                self.doubt(start, "`$[…]` is not in POSIX sh; write `$(( … ))`");
                ("$".to_owned(), Vec::new())
            }
            Some(Item::Char(c)) if c.is_ascii_alphabetic() || c == '_' => {
                let mut name = "$".to_owned();
                while let Some(Item::Char(c)) = self.peek(0)
                    && (c.is_ascii_alphanumeric() || c == '_')
                {
                    name.push(c);
                    self.at += 1;
                }
                (name, Vec::new())
            }
            Some(Item::Char(c)) if c.is_ascii_digit() || "?$!#*@-".contains(c) => {
                self.at += 1;
                (format!("${c}"), Vec::new())
            }
            _ => ("$".to_owned(), Vec::new()),
        }
    }

    /// `$(…)`, its opening read already. Returns the values inside.
    fn substitution(&mut self, start: usize) -> Vec<usize> {
        let outer_tokens = std::mem::take(&mut self.tokens);
        let outer_substitutions = std::mem::take(&mut self.substitutions);
        let body = self.place();
        let found = self.commands(Until::Paren);
        let tokens = std::mem::replace(&mut self.tokens, outer_tokens);
        self.substitutions = outer_substitutions;
        self.substitutions.push(Substitution { range: start..self.place(), body, tokens, may_not_run: false });
        found
    }

    /// Keeps the commands between two backticks. With a backslash, the shell would run another text than is written.
    fn substitution_in_backticks(&mut self, open: usize, close: usize) {
        let items = self.items[open + 1..close].to_vec();
        if items.iter().any(|item| matches!(item, Item::Hole(_) | Item::Char('\\'))) {
            return;
        }
        let places = self.places[open + 1..close].to_vec();
        let mut inner = Self { items, places, depth: self.depth, ..Self::default() };
        inner.commands(Until::End);
        let range = self.places[open]..self.places[close] + 1;
        self.substitutions.push(Substitution {
            body: range.start + 1,
            range,
            tokens: inner.tokens,
            may_not_run: false,
        });
    }

    /// `${…}`: no values, since shells differ in what quotes mean inside.
    fn parameter(&mut self, in_double: bool) -> Inside {
        let start = self.place();
        self.at += 1;
        let mut found = Vec::new();
        while let Some(item) = self.peek(0) {
            let at = self.place();
            match item {
                Item::Char('}') => {
                    self.at += 1;
                    return ("${}".to_owned(), found);
                }
                Item::Char('\\') => self.at += 2,
                Item::Char('\'') if in_double => {
                    self.doubt(at, "shells read quotes inside \"${…}\" differently; assign the value first");
                    self.at += 1;
                }
                Item::Char(c @ ('\'' | '"')) => {
                    self.at += 1;
                    found.extend(if c == '"' { self.double(at).1 } else { self.single(at).1 });
                }
                Item::Char('$') => found.extend(self.dollar(in_double).1),
                Item::Char('`') => found.extend(self.backticks().1),
                Item::Char(_) => self.at += 1,
                Item::Hole(hole) => {
                    self.at += 1;
                    found.push(hole);
                    self.refuse(hole, "a value inside `${…}`", "assign it first: `x={{value}}`, then `${y:-$x}`");
                }
            }
        }
        self.unclosed(start, "`${`");
        ("${".to_owned(), found)
    }

    /// `$((…))`: no values, since what is computed is evaluated again by some shells.
    fn arithmetic(&mut self, start: usize) -> Inside {
        let mut depth = 0_usize;
        let mut found = Vec::new();
        while let Some(item) = self.peek(0) {
            if item == Item::Char('$') && self.next_is(1, '(') && !self.next_is(2, '(') {
                let inner = self.place();
                self.at += 2;
                for hole in self.substitution(inner) {
                    found.push(hole);
                    self.refuse_in_sum(hole);
                }
                continue;
            }
            self.at += 1;
            match item {
                Item::Char('(') => depth += 1,
                Item::Char(')') => {
                    depth -= 1;
                    if depth == 1 && !self.next_is(0, ')') {
                        self.doubt(start, "write `$( (` with a space for a subshell in a command substitution");
                    }
                    if depth == 0 {
                        return ("$()".to_owned(), found);
                    }
                }
                Item::Char(c) if "'\"`#".contains(c) => {
                    self.doubt(start, "shells read quotes inside `$(( ))` differently");
                }
                Item::Char(_) => {}
                Item::Hole(hole) => {
                    found.push(hole);
                    self.refuse_in_sum(hole);
                }
            }
        }
        self.unclosed(start, "`$((`");
        ("$((".to_owned(), found)
    }

    fn refuse_in_sum(&mut self, hole: usize) {
        self.refuse(hole, "a value inside `$(( ))`", "compute it in the expression: `{{int(x) + 1}}`");
    }

    /// Backticks: no values, since what is inside is read twice.
    fn backticks(&mut self) -> Inside {
        let start = self.place();
        let open = self.at;
        self.at += 1;
        let mut found = Vec::new();
        while let Some(item) = self.peek(0) {
            self.expansion();
            self.at += 1;
            match item {
                Item::Char('`') => {
                    self.substitution_in_backticks(open, self.at - 1);
                    return ("$()".to_owned(), found);
                }
                Item::Char('\\') => {
                    if let Some(Item::Char(_)) = self.peek(0) {
                        self.at += 1;
                    }
                }
                Item::Char(_) => {}
                Item::Hole(hole) => {
                    found.push(hole);
                    self.refuse(hole, "a value inside backticks", "write `$( … )`");
                }
            }
        }
        self.unclosed(start, "a backtick");
        ("`".to_owned(), found)
    }
}

// ---- redirections, here-documents and comments

impl Lexer {
    fn comment(&mut self) {
        let start = self.place();
        while let Some(item) = self.peek(0) {
            match item {
                Item::Char('\n') => break,
                Item::Char(_) => {}
                Item::Hole(hole) => self.hole(hole, Escape::ShellComment),
            }
            self.at += 1;
        }
        self.comments.push(start..self.place());
    }

    fn redirection(&mut self, command: &mut Command) {
        let at = self.place();
        let here = self.next_is(0, '<') && self.next_is(1, '<');
        command.has_input |= self.next_is(0, '<');
        if (self.next_is(0, '<') || self.next_is(0, '>')) && self.next_is(1, '(') {
            self.doubt(at, "`<( )` and `>( )` are not in POSIX sh; write a pipe or a file");
        }
        self.end_word(command, Delimiter::Odd);
        if here && self.next_is(2, '<') {
            self.doubt(at, "`<<<` is not in POSIX sh; write `printf '%s\\n' {{x}} |`");
            self.at += 3;
            command.redirect();
        } else if here {
            self.at += 2;
            let strip_tabs = self.next_is(0, '-');
            self.at += usize::from(strip_tabs);
            command.expect_heredoc(strip_tabs);
        } else {
            self.at += 1;
            // `>>`, `>&`, `>|`, `<>`, `<&` are one operator.
            if matches!(self.peek(0), Some(Item::Char('>' | '&' | '|'))) {
                self.at += 1;
            }
            command.redirect();
        }
    }

    /// The texts of here-documents, up to the line of each delimiter.
    fn here_documents(&mut self, found: &mut Vec<usize>) {
        for (heredoc, token) in std::mem::take(&mut self.heredocs) {
            let help = if heredoc.quoted {
                "a line of the value could end it; use `stdin:`, or write `printf '%s\\n' {{x}}`"
            } else {
                "the shell would expand it; use `stdin:`, or write `printf '%s\\n' {{x}}`"
            };
            let mut continued = false;
            loop {
                let mut line = String::new();
                let first = self.at;
                let from = self.place();
                let mut ended = false;
                while let Some(item) = self.peek(0) {
                    if !heredoc.quoted && !line.ends_with('\\') {
                        self.expansion();
                    }
                    self.at += 1;
                    match item {
                        Item::Char('\n') => {
                            ended = true;
                            break;
                        }
                        Item::Char(c) => line.push(c),
                        Item::Hole(hole) => {
                            line.push(HOLE);
                            found.push(hole);
                            self.refuse(hole, "a value inside a here-document", help);
                        }
                    }
                }
                let stripped = if heredoc.strip_tabs { line.trim_start_matches('\t') } else { &line };
                if stripped == heredoc.delimiter {
                    if continued {
                        self.doubt(from, "the line before the end of the here-document ends in a backslash");
                    }
                    break;
                }
                if !ended {
                    break;
                }
                if !heredoc.quoted && !line.contains(HOLE) {
                    let inside = self.substitutions_in(first..self.at);
                    if let Some(Token::Word(delimiter)) = self.tokens.get_mut(token) {
                        delimiter.substitutions.extend(inside);
                    }
                }
                continued = !heredoc.quoted && line.ends_with('\\');
            }
        }
    }

    /// The substitutions in one line of a here-document; none if one goes on in the next line.
    fn substitutions_in(&self, line: Range<usize>) -> Vec<Substitution> {
        let items = self.items[line.clone()].to_vec();
        let places = self.places[line].to_vec();
        let mut inner = Self { items, places, depth: self.depth, ..Self::default() };
        while let Some(item) = inner.peek(0) {
            match item {
                Item::Char('\\') => inner.at += 2,
                Item::Char('$') => drop(inner.dollar(true)),
                Item::Char('`') => drop(inner.backticks()),
                _ => inner.at += 1,
            }
        }
        if inner.is_lost() { Vec::new() } else { inner.substitutions }
    }
}
