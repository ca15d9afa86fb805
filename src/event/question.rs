//! Questions to people, and their answers.

use super::kind::{EventKind, GateAnswer};
use super::question_key::QuestionKey;
use refloat_base::secret::Redacted;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordedQuestion {
    pub step: String,
    /// None: an earlier version asked it.
    pub key: Option<QuestionKey>,
    pub message: Redacted,
    /// The start of the message in pieces: the author's Markdown and a value, in turn. Empty for plain text.
    pub markdown: Vec<Redacted>,
    /// The author's question without the values of hosts, for channels.
    pub brief: Option<Redacted>,
    /// The answer that continues the run.
    pub expects: Redacted,
    /// The answers to choose from, if it has a closed list.
    pub choices: Vec<Redacted>,
    /// Whether the answer may have several of the choices.
    pub several: bool,
    /// Whether the answer is a secret. Earlier versions did not record it.
    pub sensitive: bool,
    /// The person, their answer and its text. None: it is still open.
    pub answer: Option<(String, GateAnswer, Redacted)>,
}

impl RecordedQuestion {
    /// Whether its answer counts for a question that is due now. One without a key is asked again if its wording has changed.
    pub fn is_same(&self, due: &Self) -> bool {
        self.step == due.step && if self.key.is_some() { self.key == due.key } else { self.message == due.message }
    }

    /// The person and the text of the answer, if it was accepted.
    pub fn accepted(&self) -> Option<(&str, &str)> {
        let (by, answer, text) = self.answer.as_ref()?;
        (*answer == GateAnswer::Accepted).then_some((by.as_str(), text.as_str()))
    }
}

impl From<RecordedQuestion> for EventKind {
    fn from(
        RecordedQuestion { step, key, message, markdown, brief, expects, choices, several, sensitive, .. }: RecordedQuestion,
    ) -> Self {
        Self::Asked { step, message, expects, choices, several, question_key: key, sensitive, markdown, brief }
    }
}
