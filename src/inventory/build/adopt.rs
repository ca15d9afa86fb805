//! Adds the hosts and groups of Ansible's files to those of refloat's own, so that each can name the other's.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use super::{Builder, Draft, GroupDraft};
use crate::ansible::project::AnsibleProject;
use crate::ansible::scope::{AnsibleScope, GroupedHost};
use crate::ansible::var_files::{self, VarFiles};
use crate::ansible::{ALL, AnsibleData, UNGROUPED};
use crate::model::HostName;
use crate::vault::VaultDecryptor;
use refloat_base::span::{SourceId, Sources};
use refloat_text::Sp;

/// The name here of an Ansible host called `controller`: under its own, its steps would run on this machine.
const RENAMED: &str = "controller.host";

impl Builder<'_> {
    /// Comes after refloat's own files, and before the groups are closed.
    pub(crate) fn adopt(&mut self, data: &AnsibleData) {
        let name_here = |name: &str| HostName::from(if name == HostName::CONTROLLER { RENAMED } else { name });
        for (name, host) in &data.hosts {
            let draft =
                self.hosts.entry(name_here(name)).or_insert_with(|| Draft { span: host.span, ..Draft::default() });
            draft.ansible_name = Some(name.clone());
        }
        let mut grouped = HashSet::new();
        for (name, group) in data.groups.iter().filter(|(name, _)| *name != ALL) {
            let new = || GroupDraft { span: group.span, ..GroupDraft::default() };
            let draft = self.groups.entry(name.clone()).or_insert_with(new);
            draft.children.extend(group.children.iter().map(|(name, span)| Sp::new(name.clone(), *span)));
            if name != UNGROUPED {
                draft.members.extend(group.hosts.iter().map(|name| name_here(name)));
                grouped.extend(&group.hosts);
            }
        }
        for (name, host) in data.hosts.iter().filter(|(name, _)| !grouped.contains(name)) {
            let new = || GroupDraft { span: host.span, ..GroupDraft::default() };
            self.groups.entry(UNGROUPED.to_owned()).or_insert_with(new).members.insert(name_here(name));
        }
        let host = data.hosts.get(HostName::CONTROLLER).map(|host| (host.span, format!("this host is `{RENAMED}`")));
        let group = data.groups.get(HostName::CONTROLLER);
        let group = group.map(|group| (group.span, "to select this group, make it the child of another".to_owned()));
        for (span, help) in host.into_iter().chain(group) {
            let message = "in a runbook, `controller` means this machine";
            self.diags.warning("inventory-ignored", span, message).help(help);
        }
    }

    /// Gives each host its layers of vars, once the groups are closed. Returns the files of vars that were read.
    pub(crate) fn import(
        &mut self,
        data: AnsibleData,
        project: AnsibleProject,
        decrypt: VaultDecryptor,
        sources: &mut Sources,
    ) -> Vec<SourceId> {
        let members = self.hosts.iter().map(|(name, draft)| GroupedHost {
            name: draft.ansible_name.as_deref().unwrap_or(name).to_owned(),
            groups: self.groups_of(name).map(str::to_owned).collect(),
        });
        let members: Vec<_> = members.collect();
        let in_use = self.groups.iter().filter(|(_, group)| !group.members.is_empty());
        let groups = in_use.map(|(name, _)| name.as_str()).chain([ALL]);
        let files = project.vars_folders.iter().map(|folder| VarFiles {
            groups: var_files::read(&folder.join("group_vars"), groups.clone(), sources, self.diags),
            hosts: var_files::read(
                &folder.join("host_vars"),
                members.iter().map(|host| host.name.as_str()),
                sources,
                self.diags,
            ),
        });
        let files: Vec<_> = files.collect();
        self.ansible = Some(Arc::new(AnsibleScope::new((data, &files), members, &self.depths(), project, decrypt)));
        files.iter().flat_map(VarFiles::all).map(|file| file.source).collect()
    }

    /// The length of the longest chain of parents of each group.
    fn depths(&self) -> HashMap<&str, usize> {
        let mut groups: Vec<_> = self.groups.iter().collect();
        // a group has more ancestors than any of its parents
        groups.sort_by_key(|(_, group)| group.ancestors.len());
        let mut depths = HashMap::new();
        for (name, group) in groups {
            let depth = group.ancestors.iter().map(|above| depths[above.as_str()] + 1).max().unwrap_or(0);
            depths.insert(name.as_str(), depth);
        }
        depths
    }
}
