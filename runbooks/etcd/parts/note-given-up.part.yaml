part: etcd/note-given-up
description: Notes on `fresh` which clusters the run gives up, so that a colleague can fence an old member that comes back.
steps:
  - id: given-up
    title: Note the clusters that are given up
    hosts: fresh
    file: { path: "{{outputs.server.data_dir}}/refloat.given-up.json", json: "{{outputs.cluster.plan.note}}", mode: "0644" }
