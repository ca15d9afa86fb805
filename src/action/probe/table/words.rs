//! The words of a line, and their places on the screen.

use std::ops::Range;

use unicode_width::UnicodeWidthStr;

/// The length of a text, as a program counts it to line up its columns.
pub(super) type Measure = fn(&str) -> usize;

/// Characters, as kubectl counts; places on the screen, as df and psql do; and bytes, as `printf` does.
pub(super) const MEASURES: [Measure; 3] = [|text| text.chars().count(), width, str::len];

pub(super) fn width(text: &str) -> usize {
    UnicodeWidthStr::width(text)
}

#[derive(Clone)]
pub(super) struct Word {
    pub bytes: Range<usize>,
    pub place: Range<usize>,
}

impl Word {
    pub fn is_below(&self, place: &Range<usize>) -> bool {
        self.place.start < place.end && place.start < self.place.end
    }

    /// The number of blanks up to a later word.
    pub fn gap_to(&self, next: &Self) -> usize {
        next.place.start - self.place.end
    }
}

/// A line, with its words.
pub(super) struct Words {
    pub text: String,
    pub all: Vec<Word>,
}

impl Words {
    pub fn of(text: &str, measure: Measure) -> Self {
        let mut all = Vec::new();
        let mut byte = 0;
        let mut place = 0;
        for piece in text.split_inclusive(char::is_whitespace) {
            let word = piece.trim_end();
            let length = measure(word);
            if !word.is_empty() {
                all.push(Word { bytes: byte..byte + word.len(), place: place..place + length });
            }
            byte += piece.len();
            place += length + 1;
        }
        Self { text: text.to_owned(), all }
    }

    /// The text of some of the words, with the blanks between them.
    pub fn text(&self, words: Range<usize>) -> &str {
        &self.text[self.all[words.start].bytes.start..self.all[words.end - 1].bytes.end]
    }

    pub fn place(&self, words: Range<usize>) -> Range<usize> {
        self.all[words.start].place.start..self.all[words.end - 1].place.end
    }

    /// Whether it has a tab, so that places say nothing.
    pub fn has_tab(&self) -> bool {
        self.text.contains('\t')
    }

    /// Puts a word before the others, as if it stood at `place`.
    pub fn prepend(&mut self, word: &str, place: Range<usize>) {
        self.text.insert_str(0, word);
        for Word { bytes, .. } in &mut self.all {
            *bytes = bytes.start + word.len()..bytes.end + word.len();
        }
        self.all.insert(0, Word { bytes: 0..word.len(), place });
    }
}

/// Whether only one blank is between all words.
pub(super) fn is_tight(words: &[Word]) -> bool {
    words.windows(2).all(|pair| pair[0].gap_to(&pair[1]) == 1)
}
