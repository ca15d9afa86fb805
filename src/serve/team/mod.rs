//! A team's queries and actions, as methods of [`App`](super::App). Pages and the API call nothing else, so roles are checked
//! and acts recorded in one place.

pub mod acts;
mod alarms;
mod alerts;
mod attention;
mod board;
mod clusters;
mod diagnose;
mod dismiss;
mod follow_up;
mod gates;
mod hosts;
mod incidents;
mod looker;
pub mod notices;
mod output;
mod reminders;
mod runbooks;
mod runs;
mod scope;
mod start;
mod strays;
mod surveyor;
mod watcher;

pub use acts::AuditEntry;
pub use alarms::{Alarm, AlarmKind};
pub use alerts::AlertDetails;
pub use attention::{AwaitedInput, BoardRun};
pub use board::{Board, BoardFinding, BoardRow};
pub use clusters::{NewMute, ServedCluster};
pub use diagnose::{AlertmanagerBody, NewDiagnosis};
pub use follow_up::{FollowUps, NewDuties, NewResume, NewUndo};
pub use gates::{NewAnswer, NewVote, OpenQuestion, PendingApprovals};
pub use hosts::KnownHost;
pub use looker::AlertExaminer;
pub use runbooks::{ParamField, RunbookDetails};
pub use start::{NewCheck, RunSubject, StartRequest};
pub use watcher::ClusterWatcher;
