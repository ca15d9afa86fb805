//! Warnings about refloat itself, which last until they are fixed. Pure.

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
///
/// `scope` keeps new keys apart from those of other sites. The controllers of one site know a warning by the end of its key.
pub(super) fn update(open: &mut Vec<Message>, warnings: &[Warning], scope: &str, at: Timestamp) -> Vec<Message> {
    let part = |text: &str| format!("-{:.12}", Digest::of(text).to_string());
    let is_about = |told: &Message, warning: &Warning| told.key.ends_with(&part(&warning.id));
    let gone = open.extract_if(.., |told| !warnings.iter().any(|warning| is_about(told, warning)));
    let resolved = |told: Message| {
        let (subject, text) = (format!("Resolved: {}", told.subject), "This is no longer so.".to_owned());
        Message { status: Status::Resolved, subject, text, at, ..told }
    };
    let mut messages: Vec<Message> = gone.map(resolved).collect();
    for warning in warnings {
        if !open.iter().any(|told| is_about(told, warning)) {
            let Warning { id, topic, subject, text } = warning.clone();
            let key = format!("refloat{}{}", part(scope), part(&id));
            let message = Message::new(key, vec![topic], Status::Firing, subject, text, at);
            open.push(message.clone());
            messages.push(message);
        }
    }
    messages
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn controllers_share_a_warning() {
        let warnings = [Warning { id: "a".into(), topic: Topic::Invalid, subject: "s".into(), text: "t".into() }];
        let (mut open, at) = (Vec::new(), Timestamp(0));
        let firing = update(&mut open, &warnings, "one", at).remove(0);
        assert!(update(&mut open, &warnings, "other", at).is_empty());
        let resolved = update(&mut open, &[], "other", at).remove(0);
        assert_eq!((resolved.status, resolved.key), (Status::Resolved, firing.key));
    }
}
