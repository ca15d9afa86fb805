//! Consul 1.8.7.
