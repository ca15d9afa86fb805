//! The hints of etcd about its members.

use super::inputs::{EtcdParams, EtcdVars};
use super::{Etcd, config, settings};
use crate::host::{InspectedHost, ask_if};
use crate::members::KnownMember;
use crate::raft::census::HintSources;
use crate::raft::finder::{MemberFinder, ServerAccount};
use crate::settings::{SettingKind, SettingSources};

impl HintSources for Etcd {
    const JOIN_LIST: &'static str = "initial-cluster";

    fn sources(vars: &EtcdVars) -> SettingSources {
        let members = SettingSources { except: &config::NO_MEMBERS, ..config::sources(vars.etcd_service.as_deref()) };
        members.with(SettingKind::Lists, "joins", &config::places("initial_cluster"))
    }

    fn given(vars: &EtcdVars) -> Option<usize> {
        vars.etcd_expected_servers
    }
}

impl MemberFinder for Etcd {
    async fn tell((host, vars): &(InspectedHost<'_>, EtcdVars), _: &EtcdParams) -> Option<ServerAccount> {
        let own = settings::read(host, vars, None).await.own;
        let patient = host.within(300);
        let log = patient.fact(own.log_at());
        let log = ask_if(!own.data_dir.is_empty(), log).await.unwrap_or_default();
        let members = log.members.into_iter().flatten().filter_map(|member| {
            let name = Some(member.name).filter(|name| !name.is_empty());
            Some(KnownMember { id: Some(member.id), name, address: member.urls.into_iter().next()? })
        });
        let address = own.peer_url.split(',').next().unwrap_or_default().to_owned();
        let data = Some(own.data_dir).filter(|folder| !folder.is_empty());
        Some(ServerAccount { id: log.member, address, data, members: members.collect(), ..ServerAccount::default() })
    }
}
