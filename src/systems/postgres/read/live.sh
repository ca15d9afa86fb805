# shellcheck shell=sh
# Asks a server that runs. A busy one also waits for its disk, so `stalled` needs 3 s without a flush.
export PGHOST="$PG_SOCKET" PGPORT="${PG_PORT:?}" && began=$(date +%s)
as_owner timeout "${QUERY_SECONDS:-15}" "$PG_BIN/psql" -XAtqw -F = -v ON_ERROR_STOP=1 -d postgres 2>&1 <<'SQL' && exit
select 'recovery', pg_is_in_recovery();
select case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_flush_lsn() end as reached,
  to_char(pg_last_xact_replay_timestamp() at time zone 'UTC', 'YYYY-MM-DD HH24:MI:SS.US "UTC"') as applied \gx
select name, setting from pg_settings where name ~ '^(listen_addresses|max_(conn|worker|wal_send|prepared|locks))';
select case when pg_is_in_recovery() then 'pg_last_wal_receive_lsn' else 'pg_current_wal_flush_lsn' end as flush,
  $$exists (select from pg_stat_activity where lower(wait_event) in ('walwrite', 'walsync')
  or backend_type = 'walreceiver' and wait_event is null
  and (select status from pg_stat_wal_receiver) = 'streaming')$$ as writing \gset
select coalesce(case when :writing then :flush() end, '0/0') as flushed \gset
select case when :'flushed' = '0/0' then false
  when (select :flush() > :'flushed' from pg_sleep(0.1)) then false
  else (select :flush() = :'flushed' from pg_sleep(3)) end as still \gset
with databases as (select datname as name, case when not datallowconn then 'allow_connections false'
    when datconnlimit = 0 and datname <> 'postgres' then 'connection limit 0'
    when exists (select from pg_db_role_setting, unnest(setconfig) as line where setdatabase = pg_database.oid
      and setrole = 0 and line ~* '^default_transaction_read_only=(on|t|y|1)')
    then 'default_transaction_read_only = on' end as setting from pg_database where not datistemplate)
select 'live', jsonb_build_object(
  'up_since', to_char(pg_postmaster_start_time() at time zone 'UTC', 'YYYY-MM-DD HH24:MI:SS'),
  'recovered', exists (select from pg_stat_activity where backend_type = 'checkpointer'
    and backend_start > greatest(pg_postmaster_start_time() + '1 s', now() - interval '1 min')),
  'stalled', :'still' and :writing,
  'crowded', (select count(*) from pg_stat_activity where backend_type = 'client backend') > (
    select sum(setting::int * case name when 'max_connections' then 1 else -1 end) from pg_settings
    where name in ('max_connections', 'superuser_reserved_connections', 'reserved_connections')),
  'ids_left', (select 2147483647 - max(greatest(age(datfrozenxid), mxid_age(datminmxid))) from pg_database),
  'members_left', case when current_setting('server_version_num')::int < 190000 then -- a file has 32 pages
    (select greatest(0, 4294967296 - count(*) * 32 * (current_setting('block_size')::int / 20 * 4))
      from pg_ls_dir('pg_multixact/members')) end,
  'old_holders', array(select 'the slot ' || slot_name from pg_replication_slots
    where greatest(age(xmin), age(catalog_xmin)) > 1e9
    union select 'the prepared transaction ' || gid from pg_prepared_xacts where age(transaction) > 1e9
    union select 'the process ' || pid from pg_stat_activity where age(backend_xid) > 1e9),
  'unarchived', (select left(min(name), -6) from pg_ls_archive_statusdir(), pg_stat_archiver
    where name like '%.ready' and current_setting('archive_mode') <> 'off' and (name = last_failed_wal || '.ready'
    or greatest(modification, last_archived_time) < now() - interval '1 min')),
  'streaming', exists (select from pg_stat_wal_receiver where status = 'streaming'),
  'connecting_seconds', (select floor(extract(epoch from now() - min(backend_start)))::bigint from pg_stat_activity
    where backend_type = 'walreceiver' and backend_start < now()
    and not exists (select from pg_stat_wal_receiver where status <> 'connecting')),
  'holds_back', exists (select from pg_stat_activity where wait_event = 'RecoveryApplyDelay'),
  'paused', case when pg_is_in_recovery() then pg_is_wal_replay_paused() end,
  'blocked', exists (select from pg_stat_activity, pg_settings where backend_type = 'startup'
    and (wait_event like 'RecoveryConflict%' or wait_event_type in ('Lock', 'BufferPin'))
    and name = 'max_standby_streaming_delay' and setting::bigint not between 0 and 30000),
  'lag_seconds', case when pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() > 16 * 2 ^ 20
    then floor(extract(epoch from now() - pg_last_xact_replay_timestamp())) end,
  'lock_queue', (with recursive waiters as ( -- version 14 and later tell when a wait began
      select pid, wait_event, coalesce((to_jsonb(wanted) ->> 'waitstart')::timestamptz, query_start) as since
      from pg_stat_activity join pg_locks as wanted using (pid) where not granted and backend_type = 'client backend'
      and wait_event in ('relation', 'transactionid', 'tuple', 'virtualxid', 'object')),
    queue as (select * from waiters where since < now() - interval '30 s'),
    sample as (select * from waiters order by since limit 100),
    direct as (select pid, wait_event, since, unnest(pg_blocking_pids(pid)) as holder from sample),
    -- one that waits for a row only stands in line; one that waits for a table shuts all later ones out
    behind as (select pid, holder from direct where pid in (select pid from queue)
      union select behind.pid, direct.holder from behind join direct on direct.pid = behind.holder
      where direct.wait_event <> 'relation')
    select jsonb_build_object('sessions', count(*), 'seconds', floor(extract(epoch from now() - min(since))),
      'blocker', (select jsonb_build_object('pid', pid, 'user', usename, 'database', datname, 'idle', state <> 'active',
          'began', extract(epoch from query_start)::text,
          'query', left(regexp_replace(regexp_replace(query, $$'([^']|'')*('|$)$$, $$'?'$$, 'g'), '[^!-~]+', ' ', 'g'), 200))
        from pg_stat_activity join (select holder as pid, count(*) as held from behind group by 1) as counted using (pid)
        where backend_type = 'client backend' and 2 * held > (select count(distinct pid) from behind)
        and (wait_event_type is distinct from 'Lock' or wait_event = 'relation')
        and wait_event is distinct from 'SyncRep' -- a cancel would report its commit as done
        order by held desc, query_start desc limit 1))
    from queue having count(*) >= 5),
  'replayed', case when pg_is_in_recovery() then pg_last_wal_replay_lsn() - '0/0' end,
  'senders', array(select lower(application_name) from pg_stat_replication where state in ('streaming', 'catchup')),
  'downstream', array(select host(client_addr) from pg_stat_replication
    where client_addr is not null and application_name !~ '^(pg_basebackup|pg_receivewal|barman)'
    and pid not in (select active_pid from pg_replication_slots where slot_type = 'logical' and active)),
  'overtaken_by', array(select lower(application_name) from pg_stat_replication
    where case when not pg_is_in_recovery() then replay_lsn > pg_current_wal_insert_lsn() end),
  'commits_wait', exists (select from pg_stat_activity where wait_event = 'SyncRep' and now() - query_start > '5s'),
  'local_commits', current_setting('synchronous_commit') in ('local', 'off'),
  'read_only', current_setting('default_transaction_read_only')::bool,
  'writes_elsewhere', exists (select from databases where setting is null)
    and (select source from pg_settings where name = 'default_transaction_read_only') = 'database',
  'closed_databases', array(select to_jsonb(databases) from databases where setting is not null order by name),
  'slots_in_use', exists (select from pg_replication_slots where slot_type = 'physical' and not temporary),
  'idle_slots', array(select slot_name from pg_replication_slots where not active),
  'idle_logical', array(select slot_name from pg_replication_slots where slot_type = 'logical' and not active),
  'tablespaces', array(select pg_tablespace_location(oid) from pg_tablespace where spcname !~ '^pg_'),
  'repl_user', (select rolname from pg_roles where rolreplication and rolcanlogin order by rolsuper, oid limit 1)
)
SQL
code=$? && echo "exit=$code"
find /proc/[0-9]*/cwd -maxdepth 0 -lname "$PG_DATA" -printf '%h/cmdline\n' 2>/dev/null |
  xargs -r timeout 1 grep -ahosE 'walsender [^ ]+ [^ (]+\(' | sed 's/.* /sender=/; s/($//'
left=$((began + PGCONNECT_TIMEOUT - 1 - $(date +%s)))
[ $code = 124 ] || [ $left -le 0 ] || ! as_owner "$PG_BIN/pg_isready" -q -t $left || echo ready=yes
