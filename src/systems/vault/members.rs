//! The hints of Vault about its servers.

use super::model::Params;
use super::server::Vars;
use super::{Vault, seal, settings};
use crate::host::{Host, ask_if};
use crate::members::Member;
use crate::raft::census::Hinting;
use crate::raft::finder::{Finder, Told, configuration};
use crate::settings::{SettingKind, Sources};

impl Hinting for Vault {
    const JOIN_LIST: &'static str = "retry_join";

    fn sources(vars: &Vars) -> Sources {
        settings::sources(vars).with(SettingKind::Lists, "joins", &["storage.raft.retry_join.leader_api_addr"])
    }

    fn given(vars: &Vars) -> Option<usize> {
        vars.vault_expected_servers
    }
}

impl Finder for Vault {
    async fn tell(own: &(Host<'_>, Vars), _: &Params) -> Option<Told> {
        let it = settings::read(std::slice::from_ref(own), true).await.all.pop()?;
        // an ID is often the name of the host
        let members = it.raft().into_iter().flat_map(configuration).map(|it| Member { name: it.id.clone(), ..it });
        let (members, sources) = (members.collect(), settings::sources(&own.1));
        let seal = ask_if(it.own.seal == "transit", seal::address(&own.0, &sources, &it.own.settings.launch)).await;
        let uses = seal.flatten().into_iter().collect();
        Some(Told { members, id: it.node_id, address: it.rpc_address, uses, ..Told::default() })
    }
}
