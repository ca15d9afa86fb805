//! Dry runs through the real binary: their output, their accuracy, and that they change nothing.

mod ahead;
mod choice;
mod ended;
mod excuses;
mod known;
mod night;
mod outage;
mod partial;
mod ready;
mod roles;
mod shipped;
mod symptom;
mod touch;
mod unattended;
mod untested;
mod verdicts;
