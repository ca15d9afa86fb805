//! Hands a secret to another process through a channel that others can read, now or in a backup.
//!
//! The receiver makes a key pair for one secret and sends its [`SealingKey`]. The sender encrypts with X25519, HKDF-SHA256 and
//! ChaCha20-Poly1305. Both private keys exist only in memory and are used once, so a [`SealedSecret`] cannot be decrypted later.
//!
//! Limit: an address proves no identity. Anyone who can write to the channel can pose as the receiver.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use ring::agreement::{EphemeralPrivateKey, UnparsedPublicKey, X25519, agree_ephemeral};
use ring::hkdf::{HKDF_SHA256, Salt};
use ring::rand::SystemRandom;
use serde::{Deserialize, Serialize};

/// A secret is padded to a multiple of this many bytes, which hides its length.
const BLOCK: usize = 256;

/// This byte never occurs in UTF-8.
const PADDING: u8 = 0xff;

/// A public key in base64.
pub type SealingKey = String;

/// A key or a message is damaged, is meant for another, or the system has no random numbers.
#[derive(Debug, thiserror::Error)]
#[error("the secret could not be handed over; type it again")]
pub struct SealError;

impl From<ring::error::Unspecified> for SealError {
    fn from(_: ring::error::Unspecified) -> Self {
        Self
    }
}

/// An encrypted secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealedSecret {
    pub to: SealingKey,
    from: SealingKey,
    text: String,
}

/// A key pair that seals or opens one secret.
pub struct OneTimeKey {
    private: EphemeralPrivateKey,
    address: SealingKey,
}

impl OneTimeKey {
    pub fn new() -> Result<Self, SealError> {
        let private = EphemeralPrivateKey::generate(&X25519, &SystemRandom::new())?;
        Ok(Self { address: STANDARD.encode(private.compute_public_key()?), private })
    }

    pub fn address(&self) -> &str {
        &self.address
    }

    pub fn seal(self, secret: &str, to: &str) -> Result<SealedSecret, SealError> {
        let from = self.address.clone();
        let mut bytes = secret.as_bytes().to_vec();
        bytes.resize((bytes.len() + 1).next_multiple_of(BLOCK), PADDING);
        self.agree(to, [&from, to])?.seal_in_place_append_tag(nonce(), Aad::empty(), &mut bytes)?;
        Ok(SealedSecret { to: to.to_owned(), from, text: STANDARD.encode(bytes) })
    }

    pub fn open(self, SealedSecret { to, from, text }: &SealedSecret) -> Result<String, SealError> {
        let mut bytes = STANDARD.decode(text).map_err(|_| SealError)?;
        let padded = self.agree(from, [from, to])?.open_in_place(nonce(), Aad::empty(), &mut bytes)?;
        String::from_utf8(padded.iter().copied().take_while(|byte| *byte != PADDING).collect()).map_err(|_| SealError)
    }

    /// The key that both ends have. `ends`: the sender, then the receiver.
    fn agree(self, other: &str, ends: [&str; 2]) -> Result<LessSafeKey, SealError> {
        let other = UnparsedPublicKey::new(&X25519, STANDARD.decode(other).map_err(|_| SealError)?);
        let salt = Salt::new(HKDF_SHA256, b"refloat sealed secret");
        let shared = agree_ephemeral(self.private, &other, |shared| salt.extract(shared))?;
        let ends = ends.map(str::as_bytes);
        let key = UnboundKey::from(shared.expand(&ends, &CHACHA20_POLY1305)?);
        Ok(LessSafeKey::new(key))
    }
}

/// A key encrypts only once, so this never repeats under one key.
fn nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; 12])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key() -> OneTimeKey {
        OneTimeKey::new().expect("a key")
    }

    fn sealed(secret: &str) -> (OneTimeKey, SealedSecret) {
        let receiver = key();
        let sealed = key().seal(secret, receiver.address()).expect("sealed");
        (receiver, sealed)
    }

    #[test]
    fn the_receiver_gets_any_text() {
        for secret in ["", "hunter2", " ÿ\n🔑 ", &"k".repeat(BLOCK)] {
            let (receiver, sealed) = sealed(secret);
            assert_eq!(receiver.open(&sealed).expect("opened"), secret);
        }
        assert_eq!(sealed("1234").1.text.len(), sealed(&"k".repeat(BLOCK - 1)).1.text.len());
    }

    #[test]
    fn another_key_or_text_does_not_open() {
        let (receiver, message) = sealed("hunter2");
        assert!(key().open(&message).is_err());
        assert!(receiver.open(&SealedSecret { text: sealed("hunter2").1.text, ..message }).is_err());
        assert!(key().seal("hunter2", "no key").is_err());
    }
}
