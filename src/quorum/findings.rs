//! Says what is wrong with a cluster: its state, the causes, and a line for each server.

use super::advice::{Causes, QuorumHealth, QuorumRefusal, QuorumWay, ServerGroups, SurveyRow};
use super::history::{Fit, differ, is_misnamed};
use super::host_set::HostSet;
use super::reading::{LogKind, ProcessState, ServerReading, ServerRole, ServingState};
use super::stale::is_stale;
use super::starting::MildWays;
use super::view::{Servers, View, is_leader, names};

/// The obstacles that every product may have. Others are listed only if a server has them.
const OBSTACLES: [&str; 6] =
    ["not_mounted", "file_access", "certificate_expired", "crash", "not_installed", "interrupted"];

impl<'a> View<'a> {
    /// `kept` is the view of the forced quorum: this one, unless that starts from a snapshot.
    pub fn causes(&self, mild: &MildWays<'a>, force: &QuorumWay, kept: &Self) -> Causes {
        let leaders = self.leaders();
        let is_led = !leaders.is_empty();
        let ahead = self.ahead();
        let ahead =
            |holds: &dyn Fn(&ServerReading) -> bool| self.those(|server| ahead.contains(&server) && holds(server));
        let serving = |serves| self.those(|server| self.led.contains(&server) && server.serves == Some(serves));
        let is_hidden = |server: &ServerReading| {
            let counts = (!self.led.contains(&server) || self.best.is_none()) && !self.cluster.stores_elsewhere;
            server.is_reachable() && server.kind() == LogKind::Unknown && server.obstacle.is_none() && counts
        };
        let is_electing = mild.start.hosts.is_empty() && !mild.electors.is_empty();
        let has_room = !self.led.iter().any(|server| server.full);
        let lacks_votes = leaders.len() == 1 && !self.commits() && has_room && mild.start.hosts.is_empty();
        let is_bare = self.lacks_copies();
        // a snapshot beside a damaged log may be newer than any backup
        let has_snapshot =
            |server: &ServerReading| server.log.floor.is_some() || server.is_blind() && server.log.applied > Some(0);
        let with_snapshot = self.those(|server| is_bare && server.kind() == LogKind::Damaged && has_snapshot(server));
        let is_bare = is_bare && with_snapshot.is_empty();
        let against_force = |servers| if force.refused == Some(QuorumRefusal::Obstacle) { servers } else { Vec::new() };
        let found = [
            ("silent", self.those(|server| !server.is_reachable())),
            ("partition", self.cut()),
            ("disk_full", self.those(|server| server.full)),
            (
                "no_answer",
                self.those(|server| server.state == ProcessState::Hung && server.obstacle.is_none() && !server.full),
            ),
            ("unread", self.those(is_hidden)),
            ("newer_data", ahead(&|_| is_led)),
            ("two_histories", kept.those(|server| !is_led && !kept.is_lost(server) && kept.fit(server) == Fit::Forked)),
            ("damaged", [ahead(&|server| !is_led && server.kind() == LogKind::Damaged), with_snapshot].concat()),
            ("rolled_back", against_force(kept.rolled_back())),
            ("unread_note", against_force(kept.with_unread_note())),
            ("no_data", self.those(|server| is_bare && server.is_reachable())),
            (
                "election",
                if is_electing {
                    mild.electors.clone()
                } else {
                    self.those(|server| lacks_votes && self.led.contains(&server))
                },
            ),
            (
                "catching_up",
                self.those(|server| {
                    let lags = !self.is_working(server) && !mild.readdress.hosts.contains(&server.name);
                    leaders.len() == 1 && self.best.is_some() && self.led.contains(&server) && lags
                }),
            ),
            ("diverged", self.diverged()),
            ("requests_hang", serving(ServingState::Hung)),
            ("requests_fail", serving(ServingState::Refused)),
            ("not_asked", self.those(|server| self.led.contains(&server) && server.serves.is_none())),
        ];
        let mut causes: Causes = found.into_iter().map(|(code, servers)| (code.to_owned(), names(&servers))).collect();
        let two_leaders = if leaders.len() > 1 {
            leaders.iter().map(|leader| (*leader).to_owned()).collect()
        } else {
            HostSet::default()
        };
        causes.insert("two_leaders".to_owned(), two_leaders);
        causes.insert("unlisted".to_owned(), kept.strangers().iter().map(|member| member.address.clone()).collect());
        causes.extend(OBSTACLES.map(|code| (code.to_owned(), HostSet::new())));
        let obstacles = self.servers.iter().filter_map(|server| Some((server.obstacle.as_ref()?, &server.name)));
        let concerns =
            self.cluster.concerns.iter().flat_map(|(code, hosts)| hosts.iter().map(move |host| (code, host)));
        for (code, name) in obstacles.chain(concerns) {
            causes.entry(code.clone()).or_default().insert(name.clone());
        }
        causes
    }

    /// The servers that follow the leader, and whose data differs from that of most others.
    fn diverged(&self) -> Servers<'a> {
        let agreeing = |server: &&ServerReading| {
            (self.led.iter().filter(|other| !differ(server, other)).count(), is_leader(server))
        };
        let usual = self.led.iter().copied().filter(|server| !server.marks.is_empty()).max_by_key(agreeing);
        self.those(|server| self.led.contains(&server) && usual.is_some_and(|usual| differ(server, usual)))
    }

    /// Whether a majority serves, and has stored every entry of the leader. A store on a full disk may have room in its file.
    fn stores_so_far(&self) -> bool {
        let Some(last) = self.leader().and_then(ServerReading::position) else { return false };
        let serves = |server: &ServerReading| server.serves == Some(ServingState::Ok);
        // over a one-way link, a voter gets the entries of the leader and cannot pass requests on
        let is_reached =
            |server: &ServerReading| serves(server) || self.leader().is_some_and(|to| serves(to) && server.misses(to));
        let keeps_up = |server: &ServerReading| is_reached(server) && (!server.full || server.position() >= Some(last));
        self.led.iter().filter(|server| self.is_voter(server) && keeps_up(server)).count() >= self.majority()
    }

    pub fn health(&self, causes: &Causes, mild: &MildWays<'_>) -> QuorumHealth {
        if self.cluster.opaque {
            return QuorumHealth::Unknown;
        }
        if self.cluster.alarm.is_some() {
            return QuorumHealth::Outage;
        }
        if let Some(old) = self.stale_leaders().first() {
            let serves_alone = self.those(is_leader).len() == 1 && old.serves == Some(ServingState::Ok);
            return if serves_alone { QuorumHealth::Degraded } else { QuorumHealth::Outage };
        }
        if self.led.is_empty() {
            // those that cannot be asked may have a leader among themselves, unless a voter that would know has none
            let witnesses =
                self.those(|server| server.state == ProcessState::Running && server.is_read() && self.is_voter(server));
            let is_witnessed = |server: &ServerReading| {
                let reaches = |witness: &&ServerReading| witness.ports.open.iter().any(|address| server.is_at(address));
                self.fit(server) <= Fit::Stale && witnesses.iter().any(reaches)
            };
            let is_mute = |server: &ServerReading| {
                server.state == ProcessState::Hung && !server.full && server.serves != Some(ServingState::Refused)
            };
            let unseen = self.those(|server| is_mute(server) && !is_witnessed(server) || self.is_alive(server));
            let is_blind = !self.servers.iter().any(|server| server.is_reachable());
            let may_work = unseen.len() + self.strangers().len() >= self.majority();
            return if is_blind || may_work { QuorumHealth::Unknown } else { QuorumHealth::Outage };
        }
        if !self.commits() || self.fails_clients() {
            return if self.stores_so_far() && mild.start.hosts.is_empty() {
                QuorumHealth::Unknown
            } else {
                QuorumHealth::Outage
            };
        }
        let is_doubt = |code: &str| matches!(code, "silent" | "not_asked");
        let is_whole = self
            .servers
            .iter()
            .all(|server| self.is_working(server) || self.is_alive(server) && self.entry(server).is_some());
        let mut found = causes.iter().filter(|(_, hosts)| !hosts.is_empty()).map(|(code, _)| code).peekable();
        match (self.best, is_whole && self.unlisted().next().is_none(), found.peek().is_none()) {
            (.., is_clear) if self.cluster.stores_elsewhere => {
                let all_serve = self.servers.iter().all(|server| server.serves == Some(ServingState::Ok));
                if is_clear && all_serve { QuorumHealth::Healthy } else { QuorumHealth::Degraded }
            }
            (None, ..) => QuorumHealth::Unknown,
            (_, true, true) if !self.cluster.other_is_down => QuorumHealth::Healthy,
            (_, true, _) if found.all(|code| is_doubt(code)) => QuorumHealth::Unknown,
            _ => QuorumHealth::Degraded,
        }
    }

    pub fn summary(&self, health: QuorumHealth) -> String {
        let product = self.cluster.product.as_deref().unwrap_or("the cluster");
        let has = self.cluster.product.as_ref().map_or("There is".to_owned(), |name| format!("{name} has"));
        let majority = self.majority();
        if !self.servers.iter().any(|server| server.is_reachable()) {
            return "No server can be reached.".to_owned();
        }
        if self.cluster.opaque {
            return "refloat cannot survey this setup.".to_owned();
        }
        if let Some(alarm) = &self.cluster.alarm {
            return alarm.clone();
        }
        if !self.stale_leaders().is_empty() {
            return "The servers belong to two clusters.".to_owned();
        }
        if self.led.is_empty() && health == QuorumHealth::Unknown {
            return format!("Too few servers answer to tell whether {product} works.");
        }
        if self.led.is_empty() {
            let outage = format!("No server knows a leader, so {product} takes no writes.");
            let holders = self.those(|server| server.is_read() && self.is_voter(server)).len();
            return if self.best.is_some() && holders < majority {
                let voters = plural(majority, "voter");
                let their = if holders == 1 { "its" } else { "their" };
                format!("{outage} An election needs {voters}, and {holders} can be reached with {their} data.")
            } else {
                outage
            };
        }
        if self.leaders().len() > 1 {
            return format!("{has} more than one leader.");
        }
        if !self.commits() {
            let lack = if self.led.iter().any(|server| server.full) { "have disk space" } else { "follow it" };
            return format!("{has} a leader, but too few voters {lack}: writes fail, or soon will.");
        }
        if self.fails_clients() {
            let hang = self.led.iter().any(|server| server.serves == Some(ServingState::Hung));
            return format!("{has} a leader, but requests {}.", if hang { "hang" } else { "fail" });
        }
        if self.best.is_none() {
            return format!("{has} a leader.");
        }
        let takes_part = |server: &ServerReading| self.is_working(server) || self.is_alive(server) || is_leader(server);
        let votes = self.those(|server| self.is_voter(server) && takes_part(server)).len()
            + self.strangers().iter().filter(|member| member.voter).count();
        let servers = self.those(|server| server.role == ServerRole::Server || self.is_voter(server)).len()
            + self.unlisted().filter(|member| member.voter).count();
        let spare = if votes > majority { plural(votes - majority, "failure") } else { "no failure".to_owned() };
        format!("{has} a leader, and {votes} of {servers} servers vote. The cluster survives {spare}.")
    }

    pub fn groups(&self, mild: &MildWays<'_>, kept: &Self) -> ServerGroups {
        let those = |holds: &dyn Fn(&ServerReading) -> bool| names(&self.those(holds));
        let with = |kind| those(&|server| server.is_reachable() && server.kind() == kind);
        let outsiders: Servers =
            self.cluster.servers.iter().filter(|server| server.role == ServerRole::Outsider).collect();
        ServerGroups {
            outsiders: names(&outsiders),
            silent: those(&|server| !server.is_reachable()),
            alive: those(&|server| self.is_alive(server)),
            operable: those(&ServerReading::is_able),
            partitioned: names(&self.cut()),
            read: with(LogKind::Read),
            empty: with(LogKind::Empty),
            damaged: with(LogKind::Damaged),
            unknown: with(LogKind::Unknown),
            ahead: names(&self.ahead()),
            stale: those(&|server| is_stale(server, self.cluster)),
            members: those(&|server| kept.entry(server).is_some()),
            voters: those(&|server| kept.is_voter(server)),
            moved: those(&|server| kept.has_moved(server)),
            leaders: those(&is_leader),
            with_leader: names(&self.led),
            working: those(&|server| self.is_working(server)),
            electors: names(&mild.electors),
        }
    }

    pub fn table(&self) -> Vec<SurveyRow> {
        let cut = self.cut();
        let hub = self.hub();
        let diverged = self.diverged();
        let why = |server: &ServerReading| match (&server.why, hub, self.entry(server)) {
            _ if !server.is_reachable() => String::new(),
            (Some(why), ..) => why.clone(),
            _ if server.role == ServerRole::Outsider => "not a server of this cluster".to_owned(),
            _ if is_misnamed(server) => "its log has it under another ID, as after a wrong peers.json".to_owned(),
            _ if is_stale(server, self.cluster) => "the cluster has gone on without it".to_owned(),
            (_, Some(hub), _) if cut.contains(&server) => format!("cut off from {}", hub.name),
            _ if server.kind() == LogKind::Empty => "no data".to_owned(),
            _ if diverged.contains(&server) => "its data differs".to_owned(),
            _ if !self.led.contains(&server) && self.fit(server) == Fit::Forked => "another history".to_owned(),
            (.., Some(entry)) if self.has_moved(server) => format!("moved from {}", entry.address),
            _ if server.serves == Some(ServingState::Hung) => "requests hang".to_owned(),
            _ if server.serves == Some(ServingState::Refused) => "requests fail".to_owned(),
            _ => server.uncompared.clone().unwrap_or_default(),
        };
        let row = |server: &ServerReading| SurveyRow {
            server: server.name.clone(),
            reachable: server.is_reachable(),
            running: server.is_reachable().then(|| server.runs()),
            voter: self.best.map(|_| server.role != ServerRole::Outsider && self.is_voter(server)),
            leader: server.is_reachable().then(|| server.role != ServerRole::Outsider && is_leader(server)),
            index: server.position().map(|position| position.index),
            why: why(server),
        };
        self.cluster.servers.iter().map(row).collect()
    }
}

fn plural(count: usize, word: &str) -> String {
    format!("{count} {word}{}", if count == 1 { "" } else { "s" })
}
