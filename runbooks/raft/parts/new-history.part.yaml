part: raft/new-history
description: Replaces the notes of the history that a restore ends. Include it on the servers whose data it replaces.
needs: { steps: [ cluster, server ], targets: [ restored ] }

steps:
  - id: forget-entry
    title: Delete the note of the last entry
    why: The next outage would take the restored data for a disk that went back in time.
    file: { path: "{{vars.copies_at}}.last-entry.json", state: absent }

  - id: forget-given-up
    title: Delete the note of the servers that were given up
    when: empty(outputs.cluster.forced.note.lost) or host.name not in targets.restored
    file: { path: "{{vars.copies_at}}.given-up.json", state: absent }

  - id: still-given-up
    title: Note the servers that stay given up
    why: They can still come back with their old data, and must then be fenced.
    when: [ not empty(outputs.cluster.forced.note.lost), host.name in targets.restored ]
    file: { path: "{{vars.copies_at}}.given-up.json", json: "{{outputs.cluster.forced.note}}", mode: "0644" }

  - id: belongs
    title: Note that it is a member of the restored cluster
    why: The fence that an earlier run owes it must leave it alone.
    when: [ host.name in targets.restored, outputs.server.has_data == true ]
    file:
      path: "{{outputs.server.data_dir}}/refloat-joined"
      content: "{{run.id}}\n"
      owner: "{{outputs.server.user}}"
