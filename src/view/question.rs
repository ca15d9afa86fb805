//! A question in parts: the act, the loss, what the person must do, and the details one level down.

/// A part begins where the author begins a line with its label.
pub const QUESTION_LABELS: [&str; 3] = ["Loss:", "To do:", "Details:"];

/// A line break inside a part of an asked question. Only a label begins at the margin, so no value can pose as one.
const BREAK: &str = "\n  ";

/// A question whose author has written each label once, in order. Each part is in pieces: the author's words and a value, in turn.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuestionParts {
    pub act: Vec<String>,
    pub loss: Vec<String>,
    pub to_do: Vec<String>,
    pub details: Vec<String>,
}

impl QuestionParts {
    /// Divides the pieces of a message. `None`: it is to be shown whole.
    pub fn written(pieces: &[String]) -> Option<Self> {
        let mut parts = Vec::new();
        let mut part = Vec::new();
        for pair in pieces.chunks(2) {
            let mut lines = pair[0].split('\n');
            let mut words = lines.next()?.to_owned();
            for line in lines {
                match QUESTION_LABELS.iter().position(|label| line.starts_with(label)) {
                    None if QUESTION_LABELS.iter().any(|label| line.trim_start().starts_with(label)) => return None,
                    None => words.extend(["\n", line]),
                    Some(number) if number == parts.len() => {
                        let after = line[QUESTION_LABELS[number].len()..].trim_start().to_owned();
                        part.push(std::mem::replace(&mut words, after));
                        parts.push(std::mem::take(&mut part));
                    }
                    Some(_) => return None,
                }
            }
            part.push(words);
            part.extend(pair.get(1).cloned());
        }
        let [act, loss, to_do] = parts.try_into().ok()?;
        Some(Self { act, loss, to_do, details: part })
    }

    /// The same for a question as it was asked, which is the reverse of [`pieces`](Self::pieces).
    pub fn asked(pieces: &[impl ToString]) -> Option<Self> {
        let parts = Self::written(&pieces.iter().map(ToString::to_string).collect::<Vec<_>>())?;
        Some(parts.map(|part| part.iter().map(|piece| piece.replace(BREAK, "\n")).collect()))
    }

    /// The same, unless the message says more than its pieces, as that of an earlier release does.
    pub fn of_all(message: &str, pieces: &[impl ToString]) -> Option<Self> {
        if pieces.iter().map(ToString::to_string).collect::<String>() == message { Self::asked(pieces) } else { None }
    }

    #[must_use]
    pub fn map(&self, change: impl Fn(&[String]) -> Vec<String>) -> Self {
        let [act, loss, to_do, details] = [&self.act, &self.loss, &self.to_do, &self.details].map(|part| change(part));
        Self { act, loss, to_do, details }
    }

    /// The whole question in pieces.
    pub fn pieces(&self) -> Vec<String> {
        let Self { act: mut all, loss, to_do, details } =
            self.map(|part| part.iter().map(|piece| piece.replace('\n', BREAK)).collect());
        for (label, part) in QUESTION_LABELS.into_iter().zip([loss, to_do, details]) {
            let gap = if part.concat().is_empty() { "" } else { " " };
            let before = if all.len().is_multiple_of(2) { None } else { all.pop() }.unwrap_or_default();
            let mut part = part.into_iter();
            all.push(format!("{before}\n{label}{gap}{}", part.next().unwrap_or_default()));
            all.extend(part);
        }
        all
    }

    /// The text of all but the details.
    pub fn lead(&self) -> String {
        let parts = [("", &self.act), (QUESTION_LABELS[0], &self.loss), (QUESTION_LABELS[1], &self.to_do)];
        parts.into_iter().filter_map(|(label, part)| labelled(label, part)).collect::<Vec<_>>().join("\n")
    }

    /// The text of the details, if there are any.
    pub fn rest(&self) -> Option<String> {
        labelled(QUESTION_LABELS[2], &self.details)
    }
}

fn labelled(label: &str, part: &[String]) -> Option<String> {
    let text = part.concat().trim().replace('\n', BREAK);
    (!text.is_empty()).then(|| format!("{label} {text}").trim_start().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Values stand between bars.
    fn written(message: &str) -> Option<QuestionParts> {
        QuestionParts::written(&message.split('|').map(str::to_owned).collect::<Vec<_>>())
    }

    #[test]
    fn other_messages_stay_whole() {
        for message in [
            "Drop it?\nDetails: it is gone then.",
            "Drop it?\nLoss: all\nDetails: more",
            "Drop it?\nTo do: wait\nLoss: all\nDetails: more",
            "Drop it?\nLoss: a\nTo do: wait\nDetails: more\nLoss: b",
            "Drop it?\nLoss: a\nTo do: wait\nDetails: more\n  Loss: b",
            "Drop it? Loss: all To do: wait Details: more",
            "Drop it?\nLoss: all\nTo do: wait|\nDetails:| more",
            "Drop it?\nLoss: all\nTo do: wait|\n|Details: more",
        ] {
            assert_eq!(written(message), None, "{message}");
        }
    }

    #[test]
    fn value_cannot_pose_as_a_part() {
        let parts = written("Drop |a|?\nLoss: |b\nTo do: nothing\nDetails: c|\nTo do:\nDetails: |d").expect("parts");
        let asked = QuestionParts::asked(&parts.pieces()).expect("parts");
        assert_eq!(asked, parts);
        assert_eq!(asked.lead(), "Drop a?\nLoss: b\n  To do: nothing\n  Details: c");
        assert_eq!(asked.rest().as_deref(), Some("Details: d"));
    }
}
