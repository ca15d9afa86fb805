//! Creates files for the user, and reports write errors.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use super::print;
use refloat_base::exit::Exit;

/// Writes new files: all of them, or none.
pub fn create(files: &[(PathBuf, Vec<u8>)]) -> Result<(), Exit> {
    for (n, (file, content)) in files.iter().enumerate() {
        let put = || {
            fs::create_dir_all(file.parent().unwrap_or(Path::new(".")))?;
            File::create_new(file)
        };
        let written = put().map_err(|error| (n, error)).and_then(|mut new| {
            // this file is ours to remove again
            new.write_all(content).map_err(|error| (n + 1, error))
        });
        if let Err((ours, error)) = written {
            files.iter().take(ours).for_each(|(file, _)| drop(fs::remove_file(file)));
            return Err(not_written(file, &error));
        }
    }
    Ok(())
}

/// Prints why no new file was written.
pub fn not_written(file: &Path, error: &io::Error) -> Exit {
    let file = file.display();
    if error.kind() == io::ErrorKind::AlreadyExists {
        print::error(format!("{file} exists already; nothing was written"));
        return Exit::Refused;
    }
    print::error(format!("{file}: {error}; nothing was written"));
    Exit::Unreachable
}
