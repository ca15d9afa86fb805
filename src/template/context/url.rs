//! The URL context: a value is percent-encoded in the path or query, and validated as a host. A scheme can only be inserted as
//! part of a whole URL.

use std::ops::Range;

use super::Escape;
use super::machine::{Machine, Refusal, refused};
use crate::problem::TemplateProblem;

/// Lexer state of a URL.
#[derive(Clone, Debug)]
pub(super) struct Url {
    part: Part,
    /// The text so far, while the scheme is read.
    scheme: String,
    /// The URL is one expression and nothing else.
    alone: bool,
    /// Hexadecimal digits that still belong to the last `%`.
    open: u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Part {
    Scheme,
    /// Right behind a value that is a URL.
    Base,
    /// Right behind `//`.
    Authority,
    /// Inside of the host.
    Host,
    /// Behind a value that is a host, or a host and port.
    AfterHost,
    Port,
    Path,
    Query,
}

impl Url {
    pub(super) fn new(alone: bool) -> Self {
        Self { part: Part::Scheme, scheme: String::new(), alone, open: 0 }
    }

    fn step(&mut self, c: char) -> Result<(), &'static str> {
        self.part = match (self.part, c) {
            (Part::Base | Part::Authority | Part::Host | Part::AfterHost | Part::Port, '/') => Part::Path,
            // a path alone, where the host is known otherwise
            (Part::Scheme, '/') if self.scheme.is_empty() => Part::Path,
            (Part::Scheme, _) => {
                self.scheme.push(c);
                if self.scheme.ends_with("://") { Part::Authority } else { Part::Scheme }
            }
            (_, '?' | '#') => Part::Query,
            (part @ (Part::Path | Part::Query), _) => part,
            (Part::Base, ':') => {
                return Err("write for example `http://{{host.address}}:80`");
            }
            (Part::Base, _) => return Err("continue an inserted URL with `/` or `?`"),
            (Part::Host | Part::AfterHost, ':') => Part::Port,
            (Part::Authority | Part::Host | Part::AfterHost | Part::Port, '@') => Part::Authority,
            (Part::Authority | Part::Host | Part::AfterHost, _) => Part::Host,
            (Part::Port, _) => Part::Port,
        };
        Ok(())
    }
}

impl Machine for Url {
    fn text(&mut self, text: &str, at: usize, problems: &mut Vec<TemplateProblem>) {
        for (i, c) in text.char_indices() {
            self.open = if c == '%' { 2 } else { self.open.saturating_sub(1) };
            if let Err(reason) = self.step(c) {
                let place = at + i..at + i + c.len_utf8();
                problems.push(refused(place, ("unexpected text after the value", reason)));
                self.part = Part::Path;
            }
        }
    }

    fn insert(&mut self, _range: &Range<usize>, helper: Option<&'static str>) -> Result<Escape, Refusal> {
        // Do not encode the result of `url` twice.
        let encoded = matches!(helper, Some("url" | "url_path"));
        if std::mem::take(&mut self.open) > 0 {
            return Err(("a value inside a percent-encoded character", "write only the value: it is encoded for you"));
        }
        match self.part {
            Part::Scheme if self.scheme.is_empty() => {
                self.part = Part::Base;
                Ok(Escape::UrlBase { alone: self.alone })
            }
            Part::Scheme => Err(("a value before `://`", "write `http://` or `https://`")),
            Part::Base => Err(("a value directly after a URL", "put a `/` or `?` between them")),
            Part::Authority => {
                self.part = Part::AfterHost;
                Ok(Escape::UrlHost)
            }
            Part::Host => Ok(Escape::UrlHostPart),
            Part::AfterHost => Err(("a value directly after a host", "put a `.`, `:` or `/` between them")),
            Part::Port => Ok(Escape::UrlPort),
            Part::Path if encoded => Ok(Escape::UrlEncodedPath),
            Part::Query if encoded => Ok(Escape::Plain),
            Part::Path => Ok(Escape::UrlPath),
            Part::Query => Ok(Escape::UrlQuery),
        }
    }

    fn join(&mut self, other: &Self) -> bool {
        self.part == other.part && self.open == other.open && (self.part != Part::Scheme || self.scheme == other.scheme)
    }

    fn place(&self) -> &'static str {
        match self.part {
            Part::Scheme => "before `://`",
            Part::Base => "after a whole URL",
            Part::Authority | Part::Host | Part::AfterHost => "in the host",
            Part::Port => "in the port",
            Part::Path => "in the path",
            Part::Query => "in the query",
        }
    }
}
