//! Argon2 hashes of passwords.

use argon2::{Algorithm, Argon2, Params, PasswordHash, PasswordHasher as _, PasswordVerifier as _};
use tokio::sync::Semaphore;

use crate::folder::blocking;
use crate::problem::HttpProblem;

/// Each hash takes a core and 19 MiB.
static HASHING: Semaphore = Semaphore::const_new(2);

#[derive(Debug, thiserror::Error)]
pub enum HashError {
    #[error("a password is one line of 8 to 1000 characters")]
    Invalid,
    #[error(transparent)]
    Argon2(#[from] argon2::password_hash::Error),
}

/// A salted hash in the PHC format.
pub fn hash(password: &str) -> Result<String, HashError> {
    if !(8..=1000).contains(&password.chars().count()) || password.contains(char::is_control) {
        return Err(HashError::Invalid);
    }
    let hash: PasswordHash = Argon2::default().hash_password(password.as_bytes())?;
    Ok(hash.to_string())
}

pub(super) fn is_hash(text: &str) -> bool {
    PasswordHash::new(text).is_ok_and(|hash| {
        hash.hash.is_some() && hash.algorithm.as_str().parse::<Algorithm>().is_ok() && Params::try_from(&hash).is_ok()
    })
}

pub(super) async fn verify(password: String, hash: String) -> Result<bool, HttpProblem> {
    let turn = HASHING.acquire().await;
    blocking(move || {
        // held by the thread, which outlives a cancelled request
        let _turn = turn;
        Argon2::default().verify_password(password.as_bytes(), hash.as_str()).is_ok()
    })
    .await
}
