//! The words that may leave for a channel, since people have written them: in a runbook, a param or the inventory.
//!
//! Values carry no origin in a run. So a value counts as a host's text unless each of its words is known to be open.

use std::collections::HashSet;

/// Stands for a host's text.
pub const LEFT_OUT: &str = "…";

/// The words with which refloat writes lists, truth and health.
const OWN: &[&str] = &["and", "or", "none", "true", "false", "healthy", "degraded", "outage", "unknown"];

/// The most digits of a count or a percentage. A longer number may be a PIN.
const DIGITS: usize = 3;

/// A set of open words.
#[derive(Clone, Debug, Default)]
pub struct OpenWords(HashSet<String>);

impl OpenWords {
    /// Adds the words of a text that came from no host.
    pub fn add(&mut self, text: &str) {
        self.0.extend(words(text).map(str::to_owned));
    }

    /// Whether a text has only open words, counts and punctuation.
    pub fn covers(&self, text: &str) -> bool {
        let is_open = |word: &str| self.0.contains(word) || OWN.contains(&word) || is_count(word);
        let is_only_signs = |part: &str| words(part).next().is_none() && part.chars().count() > DIGITS;
        words(text).all(is_open) && !text.split_whitespace().any(is_only_signs)
    }

    /// Joins a rendered template, whose `parts` are the author's words and a value in turn, without the hosts' values.
    pub fn join(&self, parts: &[String]) -> String {
        let shown = |(number, part): (usize, &String)| match part {
            _ if number.is_multiple_of(2) => part.clone(),
            // only the author's words begin at the margin, so no value can pose as a label
            _ if self.covers(part) => part.replace('\n', "\n  "),
            _ => LEFT_OUT.to_owned(),
        };
        parts.iter().enumerate().map(shown).collect()
    }

    /// A sentence whose parts are no longer known, without the words that are not open.
    pub fn reduce(&self, sentence: &str) -> String {
        let all = sentence.split_whitespace().map(|word| if self.covers(word) { word } else { LEFT_OUT });
        let mut kept: Vec<&str> = all.collect();
        kept.dedup_by(|next, first| *next == LEFT_OUT && *first == LEFT_OUT);
        kept.join(" ")
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    let all = text.split(|c: char| !c.is_alphanumeric() && !"-_.".contains(c));
    all.map(|word| word.trim_matches(['-', '_', '.'])).filter(|word| !word.is_empty())
}

fn is_count(word: &str) -> bool {
    word.splitn(2, '.').all(|digits| digits.len() <= DIGITS && digits.bytes().all(|byte| byte.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn open() -> OpenWords {
        let mut words = OpenWords::default();
        words.add("web-1 web-2 /srv/shop The queue {{name}} is stuck.");
        words
    }

    #[test]
    fn value_leaves_only_if_all_its_words_are_open() {
        for (value, shown) in [
            ("web-1, web-2", "web-1, web-2"),
            ("/srv/shop", "/srv/shop"),
            ("97.5%", "97.5%"),
            ("web-1 Marten-12", "…"),
            ("483920", "…"),
            ("10.0.0.1", "…"),
            ("!@#$%", "…"),
        ] {
            assert_eq!(open().join(&["Own: ".to_owned(), value.to_owned()]), format!("Own: {shown}"));
        }
    }

    #[test]
    fn sentence_keeps_the_words_of_its_author() {
        assert_eq!(open().reduce("The queue of Marten-12 is stuck."), "The queue … is stuck.");
    }
}
