//! Dry runs by the real program: what they say, that they touch nothing, and that they are right.

mod ahead;
mod ended;
mod known;
mod night;
mod ready;
mod shipped;
mod symptom;
mod touch;
mod unattended;
mod verdicts;
