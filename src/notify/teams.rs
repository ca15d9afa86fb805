//! Posts to Microsoft Teams, through the webhook of a workflow.

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

use super::failure::DeliveryFailure;
use super::message::Message;
use super::source::{ChannelContext, ChannelValue};
use super::web::{post, validate_url};
use refloat_base::diag::Diagnostics;
use refloat_text::Sp;

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub(super) struct Teams {
    /// The URL of the workflow. Keep it secret: it is enough to post.
    url: Sp<ChannelValue>,
}

impl Teams {
    pub(super) fn validate(&self, diags: &Diagnostics) {
        validate_url(&self.url, diags);
    }

    pub(super) fn url(&self) -> &ChannelValue {
        &self.url
    }

    pub(super) async fn send(
        &self,
        message: &Message,
        ca: Option<&str>,
        context: &ChannelContext,
    ) -> Result<(), DeliveryFailure> {
        post(&context.read(&self.url)?, card(message).to_string(), None, ca, context).await
    }
}

/// An Adaptive Card. Text runs are no Markdown, so no text of a user becomes a link or a mention.
fn card(message: &Message) -> Value {
    let mut title = run(&message.headline());
    title["weight"] = json!("Bolder");
    let mut body = vec![json!({ "type": "RichTextBlock", "inlines": [title] })];
    for paragraph in message.body().split("\n\n") {
        let spacings = std::iter::once("Medium").chain(std::iter::repeat("None"));
        let block = |(line, spacing)| json!({ "type": "RichTextBlock", "spacing": spacing, "inlines": runs(line) });
        body.extend(paragraph.lines().filter(|line| !line.is_empty()).zip(spacings).map(block));
    }
    json!({
        "type": "message",
        "attachments": [{
            "contentType": "application/vnd.microsoft.card.adaptive",
            "contentUrl": null,
            "content": {
                "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
                "type": "AdaptiveCard",
                "version": "1.4",
                "fallbackText": message.subject,
                "msteams": { "width": "Full" },
                "body": body,
            },
        }],
    })
}

/// A line. A URL at its end is a link that shows where it leads.
fn runs(line: &str) -> Vec<Value> {
    match line.rsplit_once(' ').filter(|(_, last)| refloat_http::is_url(last)) {
        Some((before, url)) => {
            let action = json!({ "type": "Action.OpenUrl", "url": url });
            vec![run(&format!("{before} ")), json!({ "type": "TextRun", "text": url, "selectAction": action })]
        }
        None => vec![run(line)],
    }
}

fn run(text: &str) -> Value {
    json!({ "type": "TextRun", "text": text })
}
