//! The structure of a shell script, as far as start scripts need it. Words keep their quotes.

const MAX_DEPTH: usize = 24;

pub(super) type Block = Vec<(Joint, Node)>;

/// The operator between a command and the one before it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Joint {
    Then,
    And,
    Or,
    Pipe,
}

#[derive(Debug)]
pub(super) enum Node {
    /// Words, and the files that get the output.
    Simple(Vec<String>, Vec<String>),
    Group(Block),
    /// Conditions with their branches. `else` has an empty condition.
    If(Vec<(Block, Block)>),
    Case(String, Vec<(Vec<String>, Block)>),
    /// The body, and the variable of `for`.
    Loop(Block, Option<String>),
    Function(String, std::rc::Rc<Block>),
}

/// `None` if the text is no script that this reader understands.
pub(super) fn parse(text: &str) -> Option<Block> {
    let text = text.replace("\r\n", "\n");
    let mut parser = Parser { rest: &text, documents: Vec::new(), depth: 0 };
    parser.block(&[""]).map(|(block, _)| block)
}

/// The length of the quotation, substitution or character with which a text begins.
pub(super) fn piece(text: &str, quoted: bool, depth: usize) -> Option<usize> {
    if depth >= MAX_DEPTH {
        return None;
    }
    let first = text.chars().next()?;
    let (mut at, end) = match first {
        '\\' => return Some(1 + text[1..].chars().next().map_or(0, char::len_utf8)),
        '\'' if !quoted => return Some(text[1..].find('\'')? + 2),
        '"' if !quoted => (1, '"'),
        '`' => return Some(text[1..].find('`')? + 2),
        '(' if depth > 0 && !quoted => (1, ')'),
        '$' if text[1..].starts_with('(') => (2, ')'),
        '$' if text[1..].starts_with('{') => (2, '}'),
        _ => return Some(first.len_utf8()),
    };
    while !text[at..].starts_with(end) {
        at += piece(&text[at..], end == '"', depth + 1)?;
    }
    Some(at + 1)
}

struct Parser<'a> {
    rest: &'a str,
    /// The end words of the here-documents that follow this line.
    documents: Vec<String>,
    depth: usize,
}

const OPERATORS: [&str; 9] = ["&&", "||", ";;", ";", "&", "|", "(", ")", "\n"];
const REDIRECTIONS: [&str; 11] = ["&>>", "&>", "<<<", "<<-", "<<", ">>", ">&", "<&", ">|", ">", "<"];

impl<'a> Parser<'a> {
    /// The next token, which is empty at the end.
    fn peek(&mut self) -> Option<&'a str> {
        while let Some(rest) = self.rest.strip_prefix([' ', '\t']).or_else(|| self.rest.strip_prefix("\\\n")) {
            self.rest = rest;
        }
        if self.rest.starts_with('#') {
            self.rest = &self.rest[self.rest.find('\n').unwrap_or(self.rest.len())..];
        }
        let rest = self.rest;
        let digits = usize::from(rest.starts_with(|c: char| c.is_ascii_digit()));
        if let Some(sign) = REDIRECTIONS.iter().find(|sign| rest[digits..].starts_with(**sign)) {
            return Some(&rest[..digits + sign.len()]);
        }
        if let Some(operator) = OPERATORS.iter().find(|operator| rest.starts_with(**operator)) {
            return Some(operator);
        }
        let mut at = 0;
        while at < rest.len() && !rest[at..].starts_with([' ', '\t', '\n', ';', '&', '|', '(', ')', '<', '>']) {
            // an array of bash is one word
            at += if rest[at..].starts_with("=(") {
                1 + piece(&rest[at + 1..], false, 1)?
            } else {
                piece(&rest[at..], false, 0)?
            };
        }
        Some(&rest[..at])
    }

    fn next(&mut self) -> Option<&'a str> {
        let token = self.peek()?;
        self.rest = &self.rest[token.len()..];
        if token == "\n" {
            for end in std::mem::take(&mut self.documents) {
                let body = self.rest.split_inclusive('\n').take_while(|line| line.trim() != end);
                let after = &self.rest[body.map(str::len).sum()..];
                self.rest = after.split_once('\n').map_or("", |(_, rest)| rest);
            }
        }
        Some(token)
    }

    fn skip(&mut self, tokens: &[&str]) -> Option<()> {
        while tokens.contains(&self.peek()?) {
            self.next()?;
        }
        Some(())
    }

    /// Commands up to one of these tokens, and that token.
    fn block(&mut self, ends: &[&str]) -> Option<(Block, &'a str)> {
        self.depth = Some(self.depth + 1).filter(|depth| *depth < MAX_DEPTH)?;
        let mut block = Block::new();
        let mut joint = Joint::Then;
        loop {
            match self.peek()? {
                token if ends.contains(&token) => break,
                "" | ")" | ";;" => return None,
                ";" | "&" | "\n" => {}
                "&&" => joint = Joint::And,
                "||" => joint = Joint::Or,
                "|" => joint = Joint::Pipe,
                _ => {
                    block.push((std::mem::replace(&mut joint, Joint::Then), self.command()?));
                    continue;
                }
            }
            self.next()?;
        }
        self.depth -= 1;
        Some((block, self.next()?))
    }

    fn command(&mut self) -> Option<Node> {
        let first = self.peek()?;
        if !["{", "(", "if", "case", "for", "while", "until"].contains(&first) {
            return self.simple();
        }
        self.next()?;
        Some(match first {
            "{" => Node::Group(self.block(&["}"])?.0),
            "(" => Node::Group(self.block(&[")"])?.0),
            "if" => self.branches()?,
            "case" => self.cases()?,
            _ => {
                let name = Some(self.peek()?.to_owned());
                let name = if first == "for" { name } else { None };
                self.block(&["do"])?;
                Node::Loop(self.block(&["done"])?.0, name)
            }
        })
    }

    fn branches(&mut self) -> Option<Node> {
        let mut branches = Vec::new();
        let mut word = "if";
        while word != "fi" {
            let condition = if word == "else" { Block::new() } else { self.block(&["then"])?.0 };
            let (body, end) = self.block(&["elif", "else", "fi"])?;
            branches.push((condition, body));
            word = end;
        }
        Some(Node::If(branches))
    }

    fn cases(&mut self) -> Option<Node> {
        let word = self.next()?.to_owned();
        let mut cases = Vec::new();
        self.skip(&["\n", "in"])?;
        loop {
            let mut patterns = Vec::new();
            loop {
                match self.next()? {
                    "" => return None,
                    "esac" => return Some(Node::Case(word, cases)),
                    ")" => break,
                    "\n" | "(" | "|" => {}
                    pattern => patterns.push(pattern.to_owned()),
                }
            }
            let (body, end) = self.block(&[";;", "esac"])?;
            cases.push((patterns, body));
            if end == "esac" {
                return Some(Node::Case(word, cases));
            }
        }
    }

    fn simple(&mut self) -> Option<Node> {
        let mut words = Vec::<String>::new();
        let mut outputs = Vec::new();
        loop {
            let token = self.peek()?;
            let is_function = words.len() == 2 && words[0] == "function";
            if (token == "(" && words.len() == 1) || is_function {
                self.skip(&["(", ")", "\n"])?;
                self.next().filter(|token| *token == "{")?;
                return Some(Node::Function(words.pop()?, self.block(&["}"])?.0.into()));
            }
            if token.is_empty() || OPERATORS.contains(&token) {
                return Some(Node::Simple(words, outputs));
            }
            self.next()?;
            match token.trim_start_matches(['1', '2']) {
                ">" | ">>" | ">|" | "&>" | "&>>" => outputs.push(self.next()?.to_owned()),
                "<<" | "<<-" => {
                    let end = self.next()?.replace(['"', '\'', '\\'], "");
                    self.documents.push(end);
                }
                sign if REDIRECTIONS.contains(&sign.trim_start_matches(|c: char| c.is_ascii_digit())) => {
                    self.next()?;
                }
                _ => words.push(token.to_owned()),
            }
        }
    }
}
