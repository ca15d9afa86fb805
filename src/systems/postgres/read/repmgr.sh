# shellcheck shell=sh
# Prints repmgr's records of the servers, from the first of 20 databases that has them. It prints no password.
export PGHOST="$PG_SOCKET" PGPORT="${PG_PORT:?}"
query() { as_owner timeout "${QUERY_SECONDS:-15}" "$PG_BIN/psql" -XAtqw -v ON_ERROR_STOP=1 -c "$1"; }
PGDATABASE=postgres query "select datname from pg_database where datallowconn and not datistemplate
  order by datname !~ 'repmgr', oid limit 20" |
  while IFS= read -r PGDATABASE; do
    export PGDATABASE
    query "select 'record=' || jsonb_build_object('id', node_id, 'name', node_name, 'kind', type, 'active', active,
      'upstream', upstream_node_id, 'host', substring(conninfo from '\mhost *= *''?([^ '']+)'), 'config', config_file,
      'database', current_database())::text from repmgr.nodes order by node_id" </dev/null 2>/dev/null && break
  done
exit 0
