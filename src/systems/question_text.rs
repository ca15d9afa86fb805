//! The output `question`, which runbooks divide into the parts of their confirmation.

use std::fmt;

/// Shown as four paragraphs, of which some may be empty.
///
/// A resumed run asks again if a line is new. So a changed sentence makes the runs of earlier versions ask once more.
#[derive(Default)]
pub struct QuestionText {
    pub act: Vec<String>,
    pub loss: Vec<String>,
    pub to_do: Vec<String>,
    pub details: Vec<String>,
}

impl QuestionText {
    /// Reads the paragraphs back.
    pub fn of(text: &str) -> Self {
        let mut paragraphs = text.split("\n\n").map(|paragraph| vec![paragraph.to_owned()]);
        let [act, loss, to_do, details] = std::array::from_fn(|_| paragraphs.next().unwrap_or_default());
        Self { act, loss, to_do, details }
    }
}

impl fmt::Display for QuestionText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // an empty line in a host's answer must not begin a paragraph
        let paragraph = |sentences: &Vec<String>| {
            let lines = sentences.iter().flat_map(|sentence| sentence.lines()).filter(|line| !line.is_empty());
            lines.collect::<Vec<_>>().join("\n")
        };
        f.write_str(&[&self.act, &self.loss, &self.to_do, &self.details].map(paragraph).join("\n\n"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn empty_lines_begin_no_paragraph() {
        let text = QuestionText { loss: vec!["a: \n\n\nb\n".into(), String::new(), "c".into()], ..Default::default() };
        assert_eq!(text.to_string().split("\n\n").collect::<Vec<_>>(), ["", "a: \nb\nc", "", ""]);
    }
}
