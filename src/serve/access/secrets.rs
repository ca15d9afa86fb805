//! Generates, derives and compares secrets.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::hmac;
use ring::rand::{SecureRandom as _, SystemRandom};

use refloat_base::digest::Digest;

/// 256 random bits, as letters and digits.
///
/// # Panics
/// If the kernel gives no random numbers.
pub fn random() -> String {
    let mut bytes = [0; 32];
    SystemRandom::new().fill(&mut bytes).expect("the kernel gives random numbers");
    Digest::of(bytes).to_string()
}

/// A value for one purpose, which does not give the secret away.
pub(super) fn derive(secret: &str, purpose: &str) -> String {
    URL_SAFE_NO_PAD.encode(hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes()), purpose.as_bytes()))
}

/// The CSRF token that goes with a cookie.
pub(super) fn csrf(cookie: &str) -> String {
    derive(cookie, "csrf")
}

/// Compares hashes, so that the time taken says nothing about a secret.
pub(super) fn same(one: &str, other: &str) -> bool {
    Digest::of(one) == Digest::of(other)
}
