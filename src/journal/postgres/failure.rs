//! Time limits for the database, and the classification and wording of its errors.

use std::io;
use std::time::Duration;

use tokio::time::timeout;

/// Limits the time of work. After an error its connection must be dropped.
pub async fn within<T>(limit: Duration, work: impl Future<Output = sqlx::Result<T>>) -> sqlx::Result<T> {
    timeout(limit, work).await.unwrap_or_else(|_| Err(no_answer(limit)))
}

pub fn no_answer(limit: Duration) -> sqlx::Error {
    io::Error::new(io::ErrorKind::TimedOut, format!("no answer within {} s", limit.as_secs())).into()
}

pub fn is_silence(error: &sqlx::Error) -> bool {
    matches!(error, sqlx::Error::Io(error) if error.kind() == io::ErrorKind::TimedOut)
}

/// Whether the database has answered with one of these codes, or a code of these classes.
pub fn has_code(error: &sqlx::Error, codes: &[&str]) -> bool {
    let code = error.as_database_error().and_then(sqlx::error::DatabaseError::code);
    code.is_some_and(|code| codes.iter().any(|one| code.starts_with(one)))
}

/// Whether another try may succeed.
pub fn may_pass(error: &sqlx::Error) -> bool {
    /// Connection, standby, idle too long, deadlock, too many clients, lock timeout, shutdown or start.
    const CODES: [&str; 7] = ["08", "25006", "25P03", "40", "53300", "55P03", "57"];
    has_code(error, &CODES) || matches!(error, sqlx::Error::Io(_) | sqlx::Error::Protocol(_))
}

pub fn reason(error: &sqlx::Error) -> String {
    /// A prepared statement exists already, or is missing.
    const POOLED: [&str; 2] = ["42P05", "26000"];
    match error {
        sqlx::Error::Database(said) if has_code(error, &POOLED) => {
            format!("{}; a pooler such as PgBouncer must have `pool_mode = session`", said.message())
        }
        sqlx::Error::Database(error) => error.message().to_owned(),
        sqlx::Error::Io(error) if matches!(error.kind(), io::ErrorKind::UnexpectedEof | io::ErrorKind::BrokenPipe) => {
            "the connection was closed".to_owned()
        }
        sqlx::Error::Io(error) => error.to_string(),
        sqlx::Error::Tls(error) => error.to_string(),
        other => other.to_string(),
    }
}

/// Combines the labelled errors of several tries. The result is transient if any of them is.
pub fn together(mut tries: Vec<(String, sqlx::Error)>) -> sqlx::Error {
    if tries.len() == 1 {
        return tries.remove(0).1;
    }
    let words: Vec<String> = tries.iter().map(|(label, error)| format!("{label}: {}", reason(error))).collect();
    let words = words.join("; ");
    let any = |holds: fn(&sqlx::Error) -> bool| tries.iter().any(|(_, error)| holds(error));
    match (any(is_silence), any(may_pass)) {
        (true, _) => io::Error::new(io::ErrorKind::TimedOut, words).into(),
        (false, true) => io::Error::other(words).into(),
        (false, false) => sqlx::Error::InvalidArgument(words),
    }
}
