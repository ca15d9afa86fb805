//! The errors of a lab.

use std::path::PathBuf;

/// An error of a lab.
#[derive(Debug, thiserror::Error)]
pub enum LabError {
    /// The specification is invalid.
    #[error("{why}")]
    Spec {
        /// The reason.
        why: String,
    },
    /// This machine lacks something.
    #[error("this machine cannot run a lab; missing: {}", sentence(.0))]
    Missing(Vec<MissingPrerequisite>),
    /// A lab is running in this folder.
    #[error("a lab is already running in {} (process {pid}); remove it with `refloat lab down`", dir.display())]
    AlreadyUp {
        /// The lab's folder.
        dir: PathBuf,
        /// Its outer process.
        pid: u32,
    },
    /// There is no lab in this folder.
    #[error("no lab is running in {}; start one with `refloat lab up`", dir.display())]
    NotUp {
        /// The folder.
        dir: PathBuf,
    },
    /// The folder belongs to something else, so it is neither used nor removed.
    #[error("{} is not empty, and not the folder of a lab", dir.display())]
    NotALab {
        /// The folder.
        dir: PathBuf,
    },
    /// A host that the lab does not have.
    #[error("the lab has no host `{name}`; available: {known}")]
    NoSuchHost {
        /// The name asked for.
        name: String,
        /// The names that there are.
        known: String,
    },
    /// A host without power.
    #[error("{host} is powered off; start it with `refloat lab break power-on {host}`")]
    NoPower {
        /// The host.
        host: String,
    },
    /// A host that has power already.
    #[error("{host} is already powered on")]
    HasPower {
        /// The host.
        host: String,
    },
    /// No process to kill.
    #[error("no process named {process} is running on {host}")]
    NotRunning {
        /// The host.
        host: String,
        /// The name of the process.
        process: String,
    },
    /// No data to wipe or damage.
    #[error("the disks of {host} have no {path}")]
    NoFile {
        /// The host.
        host: String,
        /// The path.
        path: String,
    },
    /// Invalid words for a fault.
    #[error("{why}")]
    Fault {
        /// The reason.
        why: String,
    },
    /// A fault that this kind of lab cannot have.
    #[error("{fault}: not possible in a lab without namespaces, whose hosts share one network and file system")]
    NoFaultsHere {
        /// The fault's name.
        fault: &'static str,
    },
    /// A program failed.
    #[error("{program} failed: {stderr}")]
    Program {
        /// The command.
        program: String,
        /// Its error output.
        stderr: String,
    },
    /// A timeout.
    #[error("timed out after {seconds} s waiting for {what}: {detail}")]
    Late {
        /// The awaited condition.
        what: &'static str,
        /// The timeout in seconds.
        seconds: u64,
        /// Details.
        detail: String,
    },
    /// A file or folder of the lab.
    #[error("{}", path.display())]
    File {
        /// Its path.
        path: PathBuf,
        /// The cause.
        #[source]
        source: std::io::Error,
    },
    /// The lab's record is damaged.
    #[error("{} is corrupt; kill the process in outer.pid and remove the folder", path.display())]
    Record {
        /// Its path.
        path: PathBuf,
        /// The cause.
        #[source]
        source: serde_json::Error,
    },
    /// The thread that causes faults has died.
    #[error(transparent)]
    Thread(#[from] tokio::task::JoinError),
    /// A text or a command of the kit failed.
    #[error("kit {kit}: {why}")]
    Kit {
        /// Its name.
        kit: String,
        /// The failure.
        why: String,
    },
    /// Others could have changed the kit.
    #[error(transparent)]
    Untrusted(#[from] refloat_controller::trust::DistrustReason),
    /// A drill cannot use this running lab.
    #[error("this drill cannot use the lab in {}: {why}", dir.display())]
    Unfit {
        /// The lab's folder.
        dir: PathBuf,
        /// The reason and the remedy.
        why: String,
    },
}

/// A prerequisite that this machine lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MissingPrerequisite {
    /// A program.
    Program {
        /// Its name.
        program: String,
        /// The Debian package that brings it.
        package: String,
    },
    /// A program that no package brings.
    Unpackaged {
        /// Its name.
        program: String,
        /// Advice on installing it.
        help: String,
    },
    /// Namespaces are not allowed.
    Namespaces {
        /// The probe's error output.
        said: String,
    },
    /// systemd hosts and containers need root.
    Root,
    /// systemd hosts need a cgroup hierarchy that systemd knows.
    Cgroups,
    /// ext4 disks need root and loop devices.
    LoopDevices,
    /// Hosts have several users only in a lab of root.
    Users,
}

/// Names the missing prerequisites, and the command that installs them.
fn sentence(missing: &[MissingPrerequisite]) -> String {
    match packages(missing).join(" ") {
        none if none.is_empty() => words(missing),
        packages => format!("{}; to install it: apt-get install {packages}", words(missing)),
    }
}

/// The Debian packages that bring the programs that are missing, each once.
pub fn packages(missing: &[MissingPrerequisite]) -> Vec<String> {
    let mut packages = Vec::new();
    for one in missing {
        if let MissingPrerequisite::Program { package, .. } = one
            && !packages.contains(package)
        {
            packages.push(package.clone());
        }
    }
    packages
}

/// Names the missing prerequisites.
pub fn words(missing: &[MissingPrerequisite]) -> String {
    let word = |one: &MissingPrerequisite| match one {
        MissingPrerequisite::Program { program, .. } => program.clone(),
        MissingPrerequisite::Unpackaged { program, help } => format!("{program} ({help})"),
        MissingPrerequisite::Namespaces { said } => format!(
            "namespaces, which are forbidden ({said}): allow them (kernel.unprivileged_userns_clone=1, \
             user.max_user_namespaces, no seccomp ban), be root, or use --loopback"
        ),
        MissingPrerequisite::Root => "root, for systemd hosts or containers".to_owned(),
        MissingPrerequisite::LoopDevices => "root and loop devices, for ext4 disks".to_owned(),
        MissingPrerequisite::Users => "root, for hosts with several users".to_owned(),
        MissingPrerequisite::Cgroups => "cgroups, for systemd hosts (v2, or v1 with name=systemd)".to_owned(),
    };
    missing.iter().map(word).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_packages_are_one_line_of_apt() {
        let missing = [
            MissingPrerequisite::Program { program: "sshd".into(), package: "openssh-server".into() },
            MissingPrerequisite::Program { program: "sv".into(), package: "runit".into() },
            MissingPrerequisite::Program { program: "svlogd".into(), package: "runit".into() },
        ];
        assert_eq!(sentence(&missing), "sshd, sv, svlogd; to install it: apt-get install openssh-server runit");
    }

    #[test]
    fn forbidden_namespaces_say_what_to_do() {
        let text =
            sentence(&[MissingPrerequisite::Namespaces { said: "unshare failed: Operation not permitted".into() }]);
        assert!(text.contains("Operation not permitted") && text.contains("--loopback"), "{text}");
    }
}
