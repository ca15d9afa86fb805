//! Groups the lexer's tokens into chains, pipelines and commands, so that each has a known beginning and end.

use std::ops::Range;

use super::shell_script::is_among;
use super::shell_tokens::{Token, WordToken};
use super::word::ShellWord;
use crate::limits::MAX_DEPTH;

/// Words that end a list of commands.
const CLOSING: &str = "} do done elif else esac fi then";

/// Pipelines that `&&` and `||` join.
#[derive(Debug)]
pub(super) struct Chain {
    pub pipelines: Vec<Pipeline>,
    /// The operator after each pipeline but the last.
    pub joins: Vec<Join>,
    pub in_background: bool,
}

#[derive(Debug)]
pub(super) struct Join {
    pub is_or: bool,
    pub range: Range<usize>,
}

#[derive(Debug)]
pub(super) struct Pipeline {
    pub start: usize,
    pub is_negated: bool,
    /// At least one.
    pub members: Vec<Member>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum MemberKind {
    #[default]
    Simple,
    /// `[[ … ]]` and `(( … ))`, which expand their words only as far as they need them.
    Expression,
    /// `{ … }` and `( … )`.
    Group,
    If,
    /// `while` and `until`.
    While,
    For,
    Case,
    /// A definition. Its first word is the name.
    Function,
}

/// One command, simple or compound.
#[derive(Debug, Default)]
pub(super) struct Member {
    pub kind: MemberKind,
    pub range: Range<usize>,
    /// Its own words, without redirections.
    pub words: Vec<ShellWord>,
    pub redirects: Vec<Redirect>,
    /// The substitutions in both.
    pub inserts: Vec<Insert>,
    /// The lists after `if`, `elif`, `while` and `until`.
    pub conditions: Vec<Vec<Chain>>,
    pub bodies: Vec<Vec<Chain>>,
}

#[derive(Debug)]
pub(super) struct Redirect {
    /// A file, or the number of a stream.
    pub target: String,
    pub is_output: bool,
}

/// A command substitution.
#[derive(Debug)]
pub(super) struct Insert {
    pub range: Range<usize>,
    /// Where its commands begin.
    pub body: usize,
    pub chains: Vec<Chain>,
    /// Whether it could run before its command, and do the same.
    pub can_move: bool,
}

impl Chain {
    pub(super) fn range(&self) -> Range<usize> {
        self.pipelines[0].start..self.last().last().range.end
    }

    pub(super) fn last(&self) -> &Pipeline {
        &self.pipelines[self.pipelines.len() - 1]
    }
}

impl Pipeline {
    pub(super) fn last(&self) -> &Member {
        &self.members[self.members.len() - 1]
    }
}

impl Member {
    /// The commands in its bodies, at any depth.
    pub(super) fn inner(&self) -> Vec<&Self> {
        self.bodies.iter().flat_map(|body| members(body)).collect()
    }

    fn add_inserts(&mut self, token: &WordToken, depth: usize) -> Option<()> {
        // `a=1 b=$(echo $a)` sets `a` first
        let is_later_assignment =
            token.word.is_assignment() && !self.words.is_empty() && self.words.iter().all(ShellWord::is_assignment);
        for substitution in &token.substitutions {
            self.inserts.push(Insert {
                range: substitution.range.clone(),
                body: substitution.body,
                chains: Reader::whole(&substitution.tokens, depth + 1)?,
                can_move: !substitution.may_not_run && !is_later_assignment,
            });
        }
        Some(())
    }
}

/// The commands of a list, and those in their bodies.
pub(super) fn members(chains: &[Chain]) -> Vec<&Member> {
    let own = chains.iter().flat_map(|chain| &chain.pipelines).flat_map(|pipeline| &pipeline.members);
    own.flat_map(|member| std::iter::once(member).chain(member.inner())).collect()
}

/// `None` if the tokens do not follow the grammar of sh or bash.
pub(super) fn outline(tokens: &[Token]) -> Option<Vec<Chain>> {
    Reader::whole(tokens, 0)
}

struct Reader<'a> {
    tokens: &'a [Token],
    at: usize,
    depth: usize,
}

impl<'a> Reader<'a> {
    fn whole(tokens: &'a [Token], depth: usize) -> Option<Vec<Chain>> {
        let mut reader = Self { tokens, at: 0, depth };
        let chains = reader.list()?;
        (reader.at == tokens.len()).then_some(chains)
    }

    fn peek(&self) -> Option<&'a Token> {
        self.tokens.get(self.at)
    }

    /// Whether these signs come next, with nothing between them.
    fn sees(&self, signs: &str) -> bool {
        let Some(first) = self.peek().map(|token| token.range().start) else { return false };
        signs.char_indices().all(|(n, wanted)| {
            matches!(self.tokens.get(self.at + n), Some(Token::Sign(sign, at)) if *sign == wanted && *at == first + n)
        })
    }

    fn take_signs(&mut self, signs: &str) -> bool {
        let is_next = self.sees(signs);
        if is_next {
            self.at += signs.len();
        }
        is_next
    }

    fn take_keyword(&mut self, keyword: &str) -> bool {
        let is_next = self.peek().and_then(Token::keyword) == Some(keyword);
        if is_next {
            self.at += 1;
        }
        is_next
    }

    fn skip_lines(&mut self) {
        while self.take_signs("\n") {}
    }

    fn list(&mut self) -> Option<Vec<Chain>> {
        let mut chains = Vec::new();
        loop {
            self.skip_lines();
            let is_closed = self.peek().is_none_or(|token| token.keyword().is_some_and(|word| is_among(CLOSING, word)));
            if is_closed || self.sees(")") || self.sees(";;") || self.sees(";&") {
                return Some(chains);
            }
            chains.push(self.chain()?);
        }
    }

    /// A list, and the word that must end it.
    fn list_until(&mut self, keyword: &str) -> Option<Vec<Chain>> {
        let chains = self.list()?;
        self.take_keyword(keyword).then_some(chains)
    }

    fn chain(&mut self) -> Option<Chain> {
        let mut pipelines = vec![self.pipeline()?];
        let mut joins = Vec::new();
        while self.sees("&&") || self.sees("||") {
            let at = self.peek()?.range().start;
            joins.push(Join { is_or: self.sees("||"), range: at..at + 2 });
            self.at += 2;
            self.skip_lines();
            pipelines.push(self.pipeline()?);
        }
        let in_background = self.take_signs("&");
        if !self.sees(";;") && !self.sees(";&") {
            self.take_signs(";");
        }
        Some(Chain { pipelines, joins, in_background })
    }

    fn pipeline(&mut self) -> Option<Pipeline> {
        let start = self.peek()?.range().start;
        let is_negated = self.take_keyword("!");
        let mut members = vec![self.member()?];
        while !self.sees("||") && (self.take_signs("|&") || self.take_signs("|")) {
            self.skip_lines();
            members.push(self.member()?);
        }
        Some(Pipeline { start, is_negated, members })
    }

    fn member(&mut self) -> Option<Member> {
        if self.depth >= MAX_DEPTH {
            return None;
        }
        self.depth += 1;
        let first = self.at;
        let mut member = Member::default();
        member.kind = self.compound(&mut member)?;
        self.words(&mut member)?;
        if member.kind == MemberKind::Simple && self.sees("(") {
            member.kind = self.function(&mut member)?;
        }
        self.depth -= 1;
        let tokens = &self.tokens[first..self.at];
        member.range = tokens.first()?.range().start..tokens.last()?.range().end;
        Some(member)
    }

    /// Reads a compound command up to its last keyword, or nothing of a simple one.
    fn compound(&mut self, member: &mut Member) -> Option<MemberKind> {
        if self.sees("((") {
            self.skip_parentheses()?;
            return Some(MemberKind::Expression);
        }
        if self.take_signs("(") {
            member.bodies.push(self.list()?);
            return self.take_signs(")").then_some(MemberKind::Group);
        }
        let keyword = self.peek()?.keyword().unwrap_or_default();
        if !is_among("[[ { case for function if select until while", keyword) {
            return Some(MemberKind::Simple);
        }
        self.at += 1;
        match keyword {
            "[[" => self.test(member),
            "{" => {
                member.bodies.push(self.list_until("}")?);
                Some(MemberKind::Group)
            }
            "case" => self.case(member),
            "for" | "select" => self.for_loop(member),
            "function" => {
                self.word(member)?;
                self.function(member)
            }
            "if" => self.branches(member),
            _ => {
                member.conditions.push(self.list_until("do")?);
                member.bodies.push(self.list_until("done")?);
                Some(MemberKind::While)
            }
        }
    }

    fn word(&mut self, member: &mut Member) -> Option<()> {
        let Token::Word(word) = self.peek()? else { return None };
        self.at += 1;
        member.add_inserts(word, self.depth)?;
        member.words.push(word.word.clone());
        Some(())
    }

    /// The words and redirections of a command. After a compound one, only redirections can follow.
    fn words(&mut self, member: &mut Member) -> Option<()> {
        while let Some(token) = self.peek() {
            let next = self.tokens.get(self.at + 1);
            let leads_redirect =
                matches!(next, Some(Token::Redirect { range, .. }) if range.start == token.range().end);
            match token {
                // `2>file`, and `&>file` of bash
                Token::Word(word) if leads_redirect && word.word.text.parse::<u8>().is_ok() => self.at += 1,
                Token::Sign('&', _) if leads_redirect => self.at += 1,
                Token::Redirect { is_output, .. } => self.redirect(member, *is_output)?,
                Token::Word(_) if member.kind == MemberKind::Simple => self.word(member)?,
                Token::Sign('(', _) if member.words.last().is_some_and(|word| word.text.ends_with('=')) => {
                    self.array(member)?;
                }
                Token::Word(_) | Token::Sign(..) => break,
            }
        }
        Some(())
    }

    fn redirect(&mut self, member: &mut Member, is_output: bool) -> Option<()> {
        self.at += 1;
        match self.peek()? {
            Token::Word(word) => {
                self.at += 1;
                member.redirects.push(Redirect { target: word.word.text.clone(), is_output });
                member.add_inserts(word, self.depth)
            }
            // `<( … )` and `< <( … )` of bash
            Token::Sign('(', _) => self.skip_parentheses(),
            Token::Redirect { .. } => Some(()),
            Token::Sign(..) => None,
        }
    }

    fn array(&mut self, member: &mut Member) -> Option<()> {
        while !self.take_signs(")") {
            if let Token::Word(word) = self.peek()? {
                member.add_inserts(word, self.depth)?;
            }
            self.at += 1;
        }
        Some(())
    }

    fn skip_parentheses(&mut self) -> Option<()> {
        let mut open = 0_usize;
        loop {
            match self.peek()? {
                Token::Sign('(', _) => open += 1,
                Token::Sign(')', _) => open -= 1,
                _ => {}
            }
            self.at += 1;
            if open == 0 {
                return Some(());
            }
        }
    }

    /// The rest of a definition, after its name.
    fn function(&mut self, member: &mut Member) -> Option<MemberKind> {
        if self.take_signs("(") && !self.take_signs(")") || member.words.len() != 1 {
            return None;
        }
        self.skip_lines();
        let body = self.member()?;
        let pipeline = Pipeline { start: body.range.start, is_negated: false, members: vec![body] };
        member.bodies.push(vec![Chain { pipelines: vec![pipeline], joins: Vec::new(), in_background: false }]);
        Some(MemberKind::Function)
    }

    fn test(&mut self, member: &mut Member) -> Option<MemberKind> {
        let mut is_first_operand = true;
        while !self.take_keyword("]]") {
            if self.sees("&&") || self.sees("||") {
                is_first_operand = false;
            }
            let known = member.inserts.len();
            if let Token::Word(word) = self.peek()? {
                member.add_inserts(word, self.depth)?;
            }
            for insert in &mut member.inserts[known..] {
                insert.can_move &= is_first_operand;
            }
            self.at += 1;
        }
        Some(MemberKind::Expression)
    }

    fn branches(&mut self, member: &mut Member) -> Option<MemberKind> {
        loop {
            member.conditions.push(self.list_until("then")?);
            member.bodies.push(self.list()?);
            if !self.take_keyword("elif") {
                break;
            }
        }
        if self.take_keyword("else") {
            member.bodies.push(self.list()?);
        }
        self.take_keyword("fi").then_some(MemberKind::If)
    }

    fn for_loop(&mut self, member: &mut Member) -> Option<MemberKind> {
        if self.sees("((") {
            self.skip_parentheses()?;
        } else {
            self.word(member)?;
            self.skip_lines();
            if self.take_keyword("in") {
                self.words(member)?;
            }
        }
        self.take_signs(";");
        self.skip_lines();
        if !self.take_keyword("do") {
            return None;
        }
        member.bodies.push(self.list_until("done")?);
        Some(MemberKind::For)
    }

    fn case(&mut self, member: &mut Member) -> Option<MemberKind> {
        self.word(member)?;
        self.skip_lines();
        if !self.take_keyword("in") {
            return None;
        }
        loop {
            self.skip_lines();
            if self.take_keyword("esac") {
                return Some(MemberKind::Case);
            }
            self.take_signs("(");
            while matches!(self.peek()?, Token::Word(_) | Token::Sign('|', _)) {
                self.at += 1;
            }
            if !self.take_signs(")") {
                return None;
            }
            member.bodies.push(self.list()?);
            _ = self.take_signs(";;&") || self.take_signs(";;") || self.take_signs(";&");
        }
    }
}
