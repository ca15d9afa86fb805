//! Answers the questions of an `inspect` to the controller. Few inspections have any, so it connects only when asked.

use serde_json::Value as Json;

use crate::hosts;
use crate::run::Run;
use refloat_action::StepLogin;
use refloat_action::inspect::LinkAsker;
use refloat_base::BoxFuture;
use refloat_base::span::Span;
use refloat_inspect::host::{Asker, HostAnswer, HostQuestion, NoAnswer, RequestOptions};
use refloat_inventory::HostName;

pub(super) struct OwnMachine<'a> {
    pub run: &'a Run,
    pub span: Span,
}

impl Asker for OwnMachine<'_> {
    fn ask<'a>(
        &'a self,
        question: &'a HostQuestion<'a>,
        manner: &'a RequestOptions,
    ) -> BoxFuture<'a, HostAnswer<Json>> {
        Box::pin(async move {
            let name = HostName::controller();
            let address = hosts::address(&name, self.run.plan.inventory.host(&name));
            let link = self.run.hosts.transport.connect(&address).await;
            let link = link.map_err(|why| NoAnswer::Unknown(why.to_string()))?;
            LinkAsker::new(link, StepLogin::default(), self.span, None).ask(question, manner).await
        })
    }
}
