//! Files and locks in the state folder. The kernel frees a lock when its process ends, and never before.

use std::collections::HashMap;
use std::fs::DirEntry;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::sync::Arc;

use tokio::sync::mpsc::UnboundedSender;

use super::blobs::{self, BlobFile};
use super::error::JournalError;
use super::files::{Files, OUTPUT, PLAN};
use super::folder::{self, FileLock, Folder};
use super::locks::{HeldRun, JournalLock, LockName, Locks, OpenFiles};
use super::requests::RunRequest;
use super::reserve::Reserve;
use super::store::{LocalStore, RowBatch, StoreFuture, blocking, ready};
use super::transcript::Transcript;
use refloat_base::BoxFuture;
use refloat_base::digest::Digest;
use refloat_base::ids::RunId;
use refloat_event::BlobRef;

pub(super) struct Local {
    pub(super) folder: Folder,
    pub(super) store: Arc<dyn LocalStore>,
}

impl Local {
    fn lock_file(&self, name: LockName<'_>) -> PathBuf {
        self.folder.path().join(match name {
            // a lock's name may be anything; its file's name may not
            LockName::Runbook(name) => format!("locks/{}", Digest::of(name)),
            LockName::Notify(key) => format!("notify-{key:.16}.lock"),
            LockName::Survey(id) => format!("survey-{id}.lock"),
            LockName::Alerts(project) => format!("alerts-{project}.lock"),
            LockName::Prune => "prune.lock".to_owned(),
        })
    }
}

impl Files for Local {
    fn blob(&self, run: &RunId, blob: &BlobRef) -> StoreFuture<Option<Vec<u8>>> {
        let folder = self.folder.run(run);
        let blob = blob.clone();
        blocking(move || Ok(blobs::read(&folder, &blob)))
    }

    fn read(&self, run: &RunId, name: &str) -> StoreFuture<Option<Vec<u8>>> {
        let path = self.folder.run(run).join(name);
        ready(match std::fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            read => read.map(Some).map_err(|source| JournalError::file("reading", &path, source)),
        })
    }

    fn remove(&self, run: &RunId, name: &str) -> StoreFuture<()> {
        let path = self.folder.run(run).join(name);
        ready(match std::fs::remove_file(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed.map_err(|source| JournalError::file("removing", &path, source)),
        })
    }

    // the lock goes when it is freed
    fn clear(&self, run: &RunId) -> StoreFuture<()> {
        let folder = self.folder.run(run);
        blocking(move || {
            let remove = |entry: DirEntry| match entry.file_name() {
                name if name == "lock" => Ok(()),
                _ => std::fs::remove_file(entry.path()),
            };
            let cleared = std::fs::read_dir(&folder).and_then(|mut all| all.try_for_each(|entry| remove(entry?)));
            cleared.map_err(|source| JournalError::file("removing", &folder, source))
        })
    }
}

impl Locks for Local {
    fn take(&self, name: LockName<'_>, holder: &str) -> StoreFuture<Option<JournalLock>> {
        ready(
            folder::lock(&self.lock_file(name), holder)
                .map(|lock| lock.map(|lock| JournalLock { _held: Box::new(lock) })),
        )
    }

    fn holder(&self, name: LockName<'_>) -> StoreFuture<Option<String>> {
        ready(Ok(folder::holder(&self.lock_file(name))))
    }

    fn take_run(&self, run: &RunId) -> StoreFuture<Option<Arc<dyn HeldRun>>> {
        let held = |lock| -> Arc<dyn HeldRun> {
            Arc::new(Held {
                run: run.clone(),
                folder: self.folder.run(run),
                store: Arc::clone(&self.store),
                _lock: lock,
            })
        };
        ready(self.folder.lock(run).map(|lock| lock.map(held)))
    }

    fn owners(&self, runs: Vec<RunId>) -> StoreFuture<HashMap<RunId, String>> {
        ready(Ok(runs.into_iter().filter_map(|run| self.folder.owner(&run).map(|owner| (run, owner))).collect()))
    }
}

struct Held {
    run: RunId,
    folder: PathBuf,
    store: Arc<dyn LocalStore>,
    _lock: FileLock,
}

impl Drop for Held {
    /// A packed check has no files, and leaves no folder.
    fn drop(&mut self) {
        if std::fs::read_dir(&self.folder).is_ok_and(|files| files.count() == 1) {
            let _ = std::fs::remove_file(self.folder.join("lock"));
            let _ = std::fs::remove_dir(&self.folder);
        }
    }
}

impl HeldRun for Held {
    fn append(&self, batch: RowBatch) {
        self.store.append(batch);
    }

    fn listen(&self, heard: UnboundedSender<RunRequest>) -> Result<(), JournalError> {
        self.store.listen(&self.run, heard)
    }

    fn store_plan(&self, plan: Vec<u8>) -> StoreFuture<BlobRef> {
        let folder = self.folder.clone();
        blocking(move || {
            let file = BlobFile::open(&folder, PLAN)?;
            let stored = file.append(&plan)?;
            file.sync().map(|()| stored)
        })
    }

    fn store_file(&self, name: String, bytes: Vec<u8>) -> StoreFuture<BlobRef> {
        let folder = self.folder.clone();
        blocking(move || blobs::keep(&folder, &name, &bytes))
    }

    fn open(&self) -> StoreFuture<Arc<dyn OpenFiles>> {
        let folder = self.folder.clone();
        blocking(move || {
            let output = Arc::new(BlobFile::open(&folder, OUTPUT)?);
            let reserve = Arc::new(Reserve::set_aside(&folder)?);
            let open: Arc<dyn OpenFiles> = Arc::new(Open { output, reserve, transcript: Transcript::open(&folder) });
            Ok(open)
        })
    }

    fn confirm(&self) -> StoreFuture<()> {
        ready(Ok(()))
    }

    fn lost(&self) -> BoxFuture<'static, JournalError> {
        Box::pin(std::future::pending())
    }
}

struct Open {
    output: Arc<BlobFile>,
    reserve: Arc<Reserve>,
    transcript: Transcript,
}

impl OpenFiles for Open {
    fn add_output(&self, bytes: &[u8]) -> Result<(BlobRef, u64), JournalError> {
        self.output.append_if_it_fits(bytes)
    }

    fn transcribe(&self, line: &str) {
        self.transcript.add(line);
    }

    fn prepare(&self, batch: &mut RowBatch, relied_on: bool, begins: bool) {
        batch.reserve = (!begins).then(|| Arc::clone(&self.reserve));
        if relied_on {
            let output = Arc::clone(&self.output);
            batch.sync = Some(Box::new(move || output.sync()));
        }
    }
}
