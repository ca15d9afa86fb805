//! The files of runs as chunks. A session writes in order, so bytes are stored no later than the event that names them.

use std::sync::Arc;

use super::database::Database;
use super::session::StoreSession;
use super::statement::{SqlStatement, bigint, sql, text};
use super::writes::{BlobChunk, SessionWrite};
use crate::error::JournalError;
use crate::files::{Files, OUTPUT};
use crate::locks::OpenFiles;
use crate::store::StoreFuture;
use crate::transcript;
use refloat_base::digest::Digest;
use refloat_base::ids::RunId;
use refloat_base::sync::Mutex;
use refloat_event::BlobRef;

/// The most bytes in a row.
const CHUNK: usize = 256 << 10;
/// The most bytes that one statement reads, so that a large file meets no time limit.
const PAGE: u64 = 8 << 20;

const REMOVE: &str = "DELETE FROM chunks WHERE run = $1 AND file = $2";
const LENGTH: &str = "SELECT stop FROM chunks WHERE run = $1 AND file = $2 ORDER BY start DESC, stop DESC LIMIT 1";
const RANGE: &str = "
    SELECT substr(bytes, (greatest(start, $3) - start + 1)::int, (least(stop, $4) - greatest(start, $3))::int)
    FROM chunks WHERE run = $1 AND file = $2 AND start < $4 AND stop > $3
        AND start >= (SELECT max(start) FROM chunks WHERE run = $1 AND file = $2 AND start <= $3)
    ORDER BY start";

fn about(statement: &'static str, run: &RunId, file: &str) -> SqlStatement {
    sql(statement).bind(run.as_str()).bind(text(file))
}

fn length(database: &Database, run: &RunId, file: &str) -> StoreFuture<Option<u64>> {
    database.query(about(LENGTH, run, file), |rows: Vec<(i64,)>| rows.first().map(|row| row.0.unsigned_abs()))
}

async fn range(database: &Database, run: &RunId, file: &str, mut from: u64, to: u64) -> Result<Vec<u8>, JournalError> {
    let mut bytes = Vec::new();
    while from < to {
        let stop = to.min(from.saturating_add(PAGE));
        let page = about(RANGE, run, file).bind(bigint(from)).bind(bigint(stop));
        let chunks = database.query(page, |rows: Vec<(Vec<u8>,)>| rows).await?;
        from = if chunks.is_empty() { to } else { stop };
        for (chunk,) in chunks {
            bytes.extend(chunk);
        }
    }
    Ok(bytes)
}

impl Files for Database {
    fn blob(&self, run: &RunId, blob: &BlobRef) -> StoreFuture<Option<Vec<u8>>> {
        let database = self.clone();
        let run = run.clone();
        let blob = blob.clone();
        Box::pin(async move {
            let bytes = range(&database, &run, &blob.file, blob.offset, blob.offset.saturating_add(blob.len)).await?;
            Ok((Digest::of(&bytes) == blob.digest).then_some(bytes))
        })
    }

    fn read(&self, run: &RunId, name: &str) -> StoreFuture<Option<Vec<u8>>> {
        let database = self.clone();
        let run = run.clone();
        let name = name.to_owned();
        Box::pin(async move {
            let Some(end) = length(&database, &run, &name).await? else { return Ok(None) };
            // one that is packed meanwhile ends early
            Ok(Some(range(&database, &run, &name, 0, end).await?).filter(|bytes| bytes.len() as u64 == end))
        })
    }

    fn remove(&self, run: &RunId, name: &str) -> StoreFuture<()> {
        self.execute(about(REMOVE, run, name))
    }

    fn clear(&self, run: &RunId) -> StoreFuture<()> {
        self.execute(sql("DELETE FROM chunks WHERE run = $1").bind(run.as_str()))
    }
}

/// No bytes are one empty chunk: the file exists.
fn add(session: &StoreSession, run: &RunId, file: &str, mut start: u64, bytes: &[u8]) {
    for piece in bytes.chunks(CHUNK).chain(bytes.is_empty().then_some(bytes)) {
        session.write(SessionWrite::Chunk(BlobChunk {
            run: run.clone(),
            file: text(file),
            start,
            bytes: piece.to_vec(),
        }));
        start += piece.len() as u64;
    }
}

/// A file that has only grown keeps its beginning, which events may name.
pub async fn store(
    session: Arc<StoreSession>,
    run: RunId,
    file: String,
    bytes: Vec<u8>,
) -> Result<BlobRef, JournalError> {
    let mut kept = session.database.read(&run, &file).await?.unwrap_or_default();
    if !bytes.starts_with(&kept) {
        session.write(SessionWrite::Statement(about(REMOVE, &run, &file)));
        kept.clear();
    }
    add(&session, &run, &file, kept.len() as u64, &bytes[kept.len()..]);
    session.commit().await?;
    Ok(BlobRef { file, offset: 0, len: bytes.len() as u64, digest: Digest::of(&bytes) })
}

pub(crate) async fn open(session: Arc<StoreSession>, run: RunId) -> Result<Arc<dyn OpenFiles>, JournalError> {
    let output = length(&session.database, &run, OUTPUT).await?.unwrap_or(0);
    let heard = length(&session.database, &run, transcript::NAME).await?.unwrap_or(0);
    add(&session, &run, transcript::NAME, heard, &[]);
    Ok(Arc::new(Open { session, run, output: Mutex::new(output), transcript: Mutex::new(heard) }))
}

/// Has the ends of the files. Each is locked until its chunks are queued, so that a kill leaves no gap.
struct Open {
    session: Arc<StoreSession>,
    run: RunId,
    output: Mutex<u64>,
    transcript: Mutex<u64>,
}

impl OpenFiles for Open {
    fn add_output(&self, bytes: &[u8]) -> Result<(BlobRef, u64), JournalError> {
        let len = bytes.len() as u64;
        let digest = Digest::of(bytes);
        let mut end = self.output.lock();
        let offset = *end;
        add(&self.session, &self.run, OUTPUT, offset, bytes);
        *end += len;
        Ok((BlobRef { file: OUTPUT.to_owned(), offset, len, digest }, 0))
    }

    fn transcribe(&self, line: &str) {
        let line = format!("{line}\n");
        let mut end = self.transcript.lock();
        let after = *end + line.len() as u64;
        if after <= transcript::MOST {
            add(&self.session, &self.run, transcript::NAME, *end, line.as_bytes());
            *end = after;
        }
    }
}
