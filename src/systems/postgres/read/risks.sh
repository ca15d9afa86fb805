# shellcheck shell=sh
# Asks a server that runs for the evidence of its risks. archive_command may hold a password, so it stays on the host.
export PGHOST="$PG_SOCKET" PGPORT="${PG_PORT:?}"
as_owner "$PG_BIN/psql" -XAtqw -F = -v ON_ERROR_STOP=1 -d postgres <<'SQL'
select name, setting from pg_settings where name ~ '^(server_version|wal_level|wal_log_hints|archive_mode|ssl|ssl_(key|ca)_file)$'
  or name in ('max_connections', 'max_worker_processes', 'max_wal_senders', 'max_prepared_transactions', 'max_locks_per_transaction');
select 'archive_discards', current_setting('archive_mode') <> 'off' and coalesce(current_setting('archive_library', true), '') = ''
  and current_setting('archive_command') ~ '^\s*(((/usr)?/bin/)?true|:)(\s+[^;&|]*)?$|^\s*(exit 0|cd \.|cp %p /dev/null)\s*(#.*)?$';
select 'slot', slot_name || ' ' || (case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_lsn() end
  - restart_lsn) from pg_replication_slots where not active and restart_lsn is not null;
select 'hba', current_setting('hba_file') || ', line ' || line_number from pg_hba_file_rules where error is not null limit 1;
SQL
