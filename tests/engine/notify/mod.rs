//! Notifications: their triggers, and each channel against a server on loopback.

mod causes;
mod channels;
mod settings;
mod team;
