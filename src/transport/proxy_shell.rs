//! Makes refloat's rules for logins hold on jump hosts too.
//!
//! ssh reaches a jump host by starting another ssh, and passes none of its `-o` options on. But it starts that one through
//! `$SHELL`, for a `ProxyJump` as for a `ProxyCommand`. So ssh gets a `SHELL` that adds the options (`assets/proxy-shell.sh`).
//! A host without a proxy never runs it.
//!
//! A file for `-F` that includes the user's would miss each `ProxyCommand`, and ssh refuses to include some files that it
//! accepts for `-F`.

use std::fs::File;
use std::io::{self, Write as _};
use std::os::fd::AsRawFd as _;

use rustix::fs::{MemfdFlags, memfd_create};

use super::quote::word;

const SCRIPT: &str = include_str!("assets/proxy-shell.sh");

/// The options for every login, also to a jump host.
pub(super) const LOGIN_RULES: [&str; 4] =
    ["BatchMode=yes", "StrictHostKeyChecking=yes", "ForwardX11=no", "ForwardAgent=no"];

/// The script, as a file in memory: the folder of the control sockets may be mounted `noexec`.
#[derive(Debug)]
pub(super) struct ProxyShell(File);

impl ProxyShell {
    /// `shell` is the one that runs the commands in the end.
    pub(super) fn create(shell: &str) -> io::Result<Self> {
        let create = |flags| memfd_create("refloat-proxy-shell", MemfdFlags::CLOEXEC | flags);
        // Linux before 6.3 does not know the flag, and needs none
        let mut file = File::from(create(MemfdFlags::EXEC).or_else(|_| create(MemfdFlags::empty()))?);
        // a quieter level would hide why a jump host is refused
        let options = format!("-o {} -o LogLevel=INFO", LOGIN_RULES.join(" -o "));
        write!(file, "#!/bin/sh\nshell={} options={}\n{SCRIPT}", word(shell), word(&options))?;
        Ok(Self(file))
    }

    /// The value for `SHELL`, for as long as this exists.
    pub(super) fn path(&self) -> String {
        format!("/proc/{}/fd/{}", std::process::id(), self.0.as_raw_fd())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use refloat_base::process;

    #[test]
    fn only_a_proxy_that_is_ssh_gets_the_options() {
        let shell = ProxyShell::create("/bin/echo").expect("a script");
        let rules =
            "-o BatchMode=yes -o StrictHostKeyChecking=yes -o ForwardX11=no -o ForwardAgent=no -o LogLevel=INFO";
        for (given, run) in [
            ("exec ssh -l ops -W '[db]:22' jump", format!("exec ssh {rules} -l ops -W '[db]:22' jump")),
            ("exec /usr/bin/ssh -W db:22 -q jump", format!("exec /usr/bin/ssh {rules} -W db:22 jump")),
            ("exec ssh -q -W db:22 jump", format!("exec ssh {rules} -W db:22 jump")),
            ("exec ssh jump nc -q 0 db 22", format!("exec ssh {rules} jump nc -q 0 db 22")),
            ("exec nc -q 0 db 22", "exec nc -q 0 db 22".to_owned()),
            ("ssh -O check jump", "ssh -O check jump".to_owned()),
        ] {
            let output = process::blocking(shell.path()).args(["-c", given]).output().expect("it runs");
            assert_eq!(String::from_utf8_lossy(&output.stdout).trim_end(), format!("-c {run}"));
        }
    }
}
