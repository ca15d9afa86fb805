//! Notifies people of changes: by mail, in a chat, by pager, or through a webhook.
//!
//! ```text
//! checks → findings → alerts, one for each cause ┐
//! the states of a server's clusters              │
//! runs that have ended, and their duties         ├→ messages → an outbox for each channel → the service
//! warnings about refloat itself                  ┘
//! ```
//!
//! While a server runs, the news of a check waits until repetitions confirm it (`waits`).
//!
//! Open alerts and outboxes are documents in the journal. A message is stored before its alert counts as sent, and
//! removed after the service has accepted it: a crash can repeat a message, but cannot lose one.

mod alerts;
mod clusters;
mod failure;
mod findings;
mod mail;
mod message;
mod notifier;
mod outbox;
mod retry;
mod runs;
mod served;
mod settings;
mod source;
mod space;
mod teams;
mod waiting;
mod waits;
mod warning;
mod web;
mod wording;

pub use clusters::{HoldReason, WatchedCluster};
pub use failure::DeliveryFailure;
pub use findings::{CheckRound, RunbookCheck, ServerLinks};
pub use message::{Message, MessageScope, MessageStatus, Topic};
pub use notifier::{Notifier, NotifierHandover};
pub use outbox::{Delivery, Outbox};
pub use retry::{QueuedMessage, patiently};
pub use runs::NotifiedRun;
pub use served::{ReadRequests, ServedInventory, ServerNote};
pub use settings::{NotifySettings, ProjectConfig};
pub use source::{ChannelContext, SettingError, hide_secrets};
pub use source::{ChannelValue, validate_secret};
pub use space::space_warnings;
pub use waits::RepeatableCheck;
pub use warning::ActiveWarning;
pub use web::{WebhookUrlError, check_url, post_signed};
