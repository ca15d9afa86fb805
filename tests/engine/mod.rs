//! Behaviour common to every run, whichever verb starts it: journals, locks, gates, secrets, watches and notifications.

mod advice;
mod approvers;
mod choices;
mod counts;
mod damaged_journal;
mod empty;
mod encodings;
mod end;
mod full_disk;
mod full_host_disk;
mod lock;
mod loops;
mod nobody;
mod notify;
mod parallel;
mod postgres;
mod progress;
mod restored_journal;
mod reworded;
mod rounds;
mod secrets;
mod sensitive;
mod signals;
pub mod stored;
mod symptom_stays;
mod terminal;
mod watch;
