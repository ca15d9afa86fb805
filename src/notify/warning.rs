//! Warnings about refloat itself, which last until they are fixed. Pure.

use super::message::{Message, MessageScope, MessageStatus, Topic};
use refloat_base::clock::Timestamp;
use refloat_base::digest::Digest;

/// Something that is wrong now.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ActiveWarning {
    /// The same for as long as it is the same problem.
    pub id: String,
    /// The IDs of milder warnings, which stay open as long as this one does.
    pub includes: &'static [&'static str],
    /// Without a topic, every channel gets it.
    pub topic: Option<Topic>,
    pub about: MessageScope,
    pub subject: String,
    pub text: String,
    /// Whether it has yet to last. It is not sent, but one that was sent stays open.
    pub is_pending: bool,
}

/// Makes `open` the messages of these warnings. Returns a message for each that is gone or new.
///
/// `scope` keeps new keys apart from those of other sites. The controllers of one site know a warning by the end of its key.
pub(super) fn update(open: &mut Vec<Message>, warnings: &[ActiveWarning], scope: &str, at: Timestamp) -> Vec<Message> {
    let part = |text: &str| format!("-{:.12}", Digest::of(text).to_string());
    let is_about = |told: &Message, warning: &ActiveWarning| told.key.ends_with(&part(&warning.id));
    let lasts = |told: &Message, warning: &ActiveWarning| {
        is_about(told, warning) || warning.includes.iter().any(|id| told.key.ends_with(&part(id)))
    };
    let gone = open.extract_if(.., |told| !warnings.iter().any(|warning| lasts(told, warning)));
    let resolved = |told: Message| {
        let subject = format!("Resolved: {}", told.subject);
        let text = "This is no longer so.".to_owned();
        Message { status: MessageStatus::Resolved, subject, text, at, ..told }
    };
    let mut messages: Vec<Message> = gone.map(resolved).collect();
    for warning in warnings.iter().filter(|warning| !warning.is_pending) {
        if !open.iter().any(|told| is_about(told, warning)) {
            let ActiveWarning { id, topic, about, subject, text, .. } = warning.clone();
            let key = format!("refloat{}{}", part(scope), part(&id));
            let message =
                Message { about, ..Message::new(key, Vec::from_iter(topic), MessageStatus::Firing, subject, text, at) };
            open.push(message.clone());
            messages.push(message);
        }
    }
    messages
}

#[cfg(test)]
mod tests {
    use super::*;

    fn warning(id: &str, includes: &'static [&'static str]) -> ActiveWarning {
        ActiveWarning { id: id.into(), includes, subject: id.into(), ..ActiveWarning::default() }
    }

    #[test]
    fn worse_warning_resolves_nothing() {
        let mut open = Vec::new();
        let mut told = |now: &[ActiveWarning]| -> Vec<String> {
            update(&mut open, now, "one", Timestamp(0)).into_iter().map(|message| message.subject).collect()
        };
        assert_eq!(told(&[warning("low", &[])]), ["low"]);
        assert_eq!(told(&[warning("critical", &["low"])]), ["critical"]);
        assert_eq!(told(&[]), ["Resolved: low", "Resolved: critical"]);
    }

    #[test]
    fn pending_warning_opens_and_closes_nothing() {
        let mut open = Vec::new();
        let pending = ActiveWarning { is_pending: true, ..warning("a", &[]) };
        let sent =
            [pending.clone(), warning("a", &[]), pending].map(|one| update(&mut open, &[one], "", Timestamp(0)).len());
        assert_eq!(sent, [0, 1, 0]);
    }

    #[test]
    fn controllers_share_a_warning() {
        let warnings = [warning("a", &[])];
        let mut open = Vec::new();
        let at = Timestamp(0);
        let firing = update(&mut open, &warnings, "one", at).remove(0);
        assert!(update(&mut open, &warnings, "other", at).is_empty());
        let resolved = update(&mut open, &[], "other", at).remove(0);
        assert_eq!((resolved.status, resolved.key), (MessageStatus::Resolved, firing.key));
    }
}
