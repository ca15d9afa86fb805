//! The hosts of one workload: their addresses, inventory files and home folders.

use std::fmt::Write as _;
use std::fs;
use std::net::SocketAddr;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use crate::farm::{Farm, MACHINES};
use crate::workload::{CONTENT, FILE, Kind, STEPS, Workload};
use crate::{delay, floor};

/// An sshd, and its user's home.
pub struct Host {
    pub name: String,
    pub address: SocketAddr,
    home: PathBuf,
}

pub struct Fleet<'a> {
    pub farm: &'a Farm,
    pub hosts: Vec<Host>,
}

impl<'a> Fleet<'a> {
    /// Host `n` is on the machine `n % MACHINES`. The first host of a machine is its own sshd.
    pub fn new(farm: &'a Farm, work: &Workload) -> Self {
        let machines = Farm::hosts(work.hosts.min(MACHINES));
        start_guests(farm, &machines, (work.hosts - 1) / MACHINES);
        let keys = fs::read_to_string(farm.known_hosts()).expect("the lab's known_hosts");
        let mut hosts = Vec::new();
        let mut config = String::new();
        let mut known = String::new();
        let mut inventory = format!(
            "inventory: bench\nconnect: {{ ssh_config: {}, user: ops }}\nhosts:\n",
            serde_json::json!(farm.work("ssh_config"))
        );
        for (n, name) in Farm::hosts(work.hosts).into_iter().enumerate() {
            let machine = &machines[n % MACHINES];
            let guest = n / MACHINES;
            let ip = farm.address(machine);
            let port = if guest == 0 { 22 } else { 2200 + guest };
            let direct: SocketAddr = format!("{ip}:{port}").parse().expect("an address");
            let address = work.round_trip.map_or(direct, |round_trip| delay::relay(direct, round_trip));
            let key = keys.lines().find_map(|line| {
                let (names, key) = line.split_once(' ')?;
                names.split(',').any(|name| name == ip).then_some(key)
            });
            let key = key.expect("a host key");
            let ip = address.ip();
            let port = address.port();
            let _ = if port == 22 { writeln!(known, "{ip} {key}") } else { writeln!(known, "[{ip}]:{port} {key}") };
            let _ = writeln!(config, "Host {name}\n  HostName {ip}\n  Port {port}");
            let _ = writeln!(inventory, "  {name}: {{ address: {ip}, port: {port} }}");
            let home = if guest == 0 { "home/ops".to_owned() } else { format!("home/{guest}") };
            hosts.push(Host { name, address, home: farm.disk(machine).join(home) });
        }
        let _ = write!(
            config,
            "Host *\n  User ops\n  IdentityFile \"{}\"\n  IdentitiesOnly yes\n  IdentityAgent none\n  \
             UserKnownHostsFile \"{}\"\n  GlobalKnownHostsFile none\n  StrictHostKeyChecking yes\n  UpdateHostKeys no\n  \
             BatchMode yes\n  KexAlgorithms curve25519-sha256\n",
            farm.key().display(),
            farm.work("known_hosts").display()
        );
        for (name, text) in [("ssh_config", config), ("known_hosts", known), ("inventory.yaml", inventory)] {
            fs::write(farm.work(name), text).expect("a file");
        }
        Self { farm, hosts }
    }

    pub fn names(&self) -> Vec<String> {
        self.hosts.iter().map(|host| host.name.clone()).collect()
    }

    pub fn ssh_config(&self) -> PathBuf {
        self.farm.work("ssh_config")
    }

    pub fn known_hosts(&self) -> PathBuf {
        self.farm.work("known_hosts")
    }

    pub fn inventory(&self) -> PathBuf {
        self.farm.work("inventory.yaml")
    }

    /// Leaves in each home only its key, and what the work is to find there.
    pub fn reset(&self, work: &Workload) {
        for Host { home, .. } in &self.hosts {
            for entry in fs::read_dir(home).expect("a home").flatten().filter(|entry| entry.file_name() != ".ssh") {
                fs::remove_file(entry.path()).or_else(|_| fs::remove_dir_all(entry.path())).expect("removing");
            }
            if work.kind == Kind::FileAgain {
                let file = in_home(home, FILE);
                let owner = fs::metadata(home).expect("a home");
                fs::write(&file, CONTENT).expect("a file");
                fs::set_permissions(&file, fs::Permissions::from_mode(0o640)).expect("a mode");
                std::os::unix::fs::chown(&file, Some(owner.uid()), Some(owner.gid())).expect("an owner");
            }
        }
    }

    /// Panics unless the work was done on every host, exactly.
    pub fn verify(&self, work: &Workload, contender: &str) {
        if work.kind == Kind::Look && contender == "refloat" {
            // a look leaves nothing on the hosts, and never fails
            let said = fs::read_to_string(self.farm.log(contender)).unwrap_or_default();
            let endings: Vec<&str> = said.lines().filter(|line| line.contains("df -h /")).collect();
            let is_whole = !said.contains("left out") && endings.iter().all(|line| line.ends_with("(exit 0)"));
            assert!(is_whole && !endings.is_empty(), "the look has failed on some host: {said}");
        }
        for Host { name, home, .. } in &self.hosts {
            let found = [STEPS, FILE].map(|path| fs::read_to_string(in_home(home, path)).unwrap_or_default());
            let expected = [work.written(), work.file().to_owned()];
            let log = self.farm.log(contender);
            assert_eq!(found, expected, "{contender} did not do {} on {name}; see {}", work.name, log.display());
        }
    }
}

fn in_home(home: &Path, path: &str) -> PathBuf {
    home.join(Path::new(path).file_name().expect("a name"))
}

/// Starts so many further sshds on each machine. Each sees a folder of its own as `/home/ops`.
fn start_guests(farm: &Farm, machines: &[String], guests: usize) {
    if guests == 0 {
        return;
    }
    let script = format!(
        r#"for n in $(seq {guests}); do
            [ ! -d /home/$n ] || continue
            install -d -o ops -g ops /home/$n
            cp -a /home/ops/.ssh /home/$n/
            unshare -m sh -ec "mount --bind /home/$n /home/ops; exec /usr/sbin/sshd -p $((2200 + n)) -o PidFile=none"
        done"#
    );
    let text = format!("sudo -n sh -ec {} && echo started", shlex::try_quote(&script).expect("no NUL"));
    for (machine, said) in machines.iter().zip(floor::ask(&farm.ssh_config(), machines, &text)) {
        assert_eq!(said, "started\n", "no further sshds on {machine}");
    }
}
