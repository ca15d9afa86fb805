//! Problems of refloat itself, which last until somebody mends them. Pure.

use super::message::{Message, Status, Topic};
use crate::base::clock::Timestamp;
use crate::base::digest::Digest;

/// Something that is wrong now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Warning {
    /// The same for as long as it is the same problem.
    pub id: String,
    pub topic: Topic,
    pub subject: String,
    pub text: String,
}

/// Makes `open` the messages of these warnings. Returns a message for each that is gone or new.
pub(super) fn update(open: &mut Vec<Message>, warnings: &[Warning], scope: &str, at: Timestamp) -> Vec<Message> {
    let key = |warning: &Warning| format!("refloat-{:.24}", Digest::of_parts([scope, &warning.id]).to_string());
    let gone = open.extract_if(.., |told| !warnings.iter().any(|warning| key(warning) == told.key));
    let resolved = |told: Message| {
        let (subject, text) = (format!("Resolved: {}", told.subject), "This is no longer so.".to_owned());
        Message { status: Status::Resolved, subject, text, at, ..told }
    };
    let mut messages: Vec<Message> = gone.map(resolved).collect();
    for warning in warnings {
        let (key, Warning { topic, subject, text, .. }) = (key(warning), warning.clone());
        if open.iter().all(|told| told.key != key) {
            let message = Message::new(key, vec![topic], Status::Firing, subject, text, at);
            open.push(message.clone());
            messages.push(message);
        }
    }
    messages
}
