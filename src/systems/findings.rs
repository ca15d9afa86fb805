//! The findings of a survey. They only add up.

use std::fmt::Debug;

use super::cause::Cause;
use refloat_quorum::HostSet;

/// The evidence for a cause. The enums that `evidence!` declares implement it.
pub trait Evidence: Debug {
    fn cause(&self) -> Cause;

    fn sentence(&self, hosts: &HostSet) -> String;
}

#[derive(Debug)]
pub struct Finding {
    pub hosts: HostSet,
    pub evidence: Box<dyn Evidence>,
}

#[derive(Debug, Default)]
pub struct Findings {
    found: Vec<Finding>,
    details: Vec<Box<dyn Evidence>>,
    remarks: Vec<String>,
}

impl Findings {
    /// Adds a finding, if there are any such hosts.
    pub fn add(&mut self, hosts: impl AsRef<[String]>, evidence: impl Evidence + 'static) {
        if !hosts.as_ref().is_empty() {
            self.found.push(Finding { hosts: HostSet::of(hosts.as_ref()), evidence: Box::new(evidence) });
        }
    }

    /// Adds details or a way on. They are shown only if their cause is found.
    pub fn add_detail(&mut self, detail: impl Evidence + 'static) {
        self.details.push(Box::new(detail));
    }

    /// Adds a sentence that changes no state.
    pub fn remark(&mut self, sentence: String) {
        self.remarks.push(sentence);
    }

    pub fn remarks(&self) -> &[String] {
        &self.remarks
    }

    /// The hosts of each cause, as the advice takes those that keep a cluster from being healthy.
    pub fn concerns(&self) -> impl Iterator<Item = (String, HostSet)> {
        self.found.iter().map(|finding| finding.evidence.cause()).map(|cause| (cause.into(), self.hosts(cause)))
    }

    pub fn all(&self) -> &[Finding] {
        &self.found
    }

    pub fn of(&self, cause: Cause) -> impl Iterator<Item = &Finding> {
        self.found.iter().filter(move |finding| finding.evidence.cause() == cause)
    }

    pub fn details(&self, cause: Cause) -> impl Iterator<Item = &dyn Evidence> {
        self.details.iter().map(|detail| &**detail).filter(move |detail| detail.cause() == cause)
    }

    /// Whether a sentence that is shown has this text.
    pub fn quotes(&self, text: &str) -> bool {
        let findings = self.found.iter().map(|finding| finding.evidence.sentence(&finding.hosts));
        let details = self.details.iter().filter(|detail| self.has(detail.cause()));
        let details = details.map(|detail| detail.sentence(&self.hosts(detail.cause())));
        findings.chain(details).any(|sentence| sentence.contains(text))
    }

    pub fn has(&self, cause: Cause) -> bool {
        self.of(cause).next().is_some()
    }

    pub fn hosts(&self, cause: Cause) -> HostSet {
        self.of(cause).flat_map(|finding| &finding.hosts).collect()
    }
}
