//! Prepares a new connection, and creates or upgrades the schema `refloat`.

use sqlx::{Executor as _, PgConnection};

use super::statement::sql;

/// One text per version; a text that was released never changes.
const FORMATS: [&str; 1] = [include_str!("format_1.sql")];

/// Plans are made for the values at hand, so that unused filters cost nothing. A frozen process holds no row for long.
const SETTINGS: &str = "
    SET search_path = refloat;
    SET default_transaction_isolation = 'read committed';
    SET plan_cache_mode = force_custom_plan;
    SET jit = off;
    SET statement_timeout = '60s';
    SET idle_in_transaction_session_timeout = '15s';
    SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') = 'off'";

/// The first setting in libpq's `options` that [`prepare`] would replace.
pub fn replaced_setting(options: &str) -> Option<&'static str> {
    let options = options.to_lowercase().replace('-', "_");
    let mut own = SETTINGS.lines().filter_map(|line| line.trim().strip_prefix("SET ")?.split(' ').next());
    own.find(|name| options.contains(&format!("{name}=")))
}

pub async fn prepare(connection: &mut PgConnection) -> sqlx::Result<()> {
    connection.execute(SETTINGS).await?;
    if version(connection).await? < FORMATS.len() || !has_table(connection, "packs").await? {
        upgrade(connection).await?;
    }
    connection.execute("INSERT INTO starts VALUES (pg_postmaster_start_time()) ON CONFLICT DO NOTHING").await.map(drop)
}

async fn upgrade(connection: &mut PgConnection) -> sqlx::Result<()> {
    if !sql("SELECT WHERE current_setting('server_encoding') IN ('UTF8', 'SQL_ASCII')").run(connection).await? {
        return Err(sqlx::Error::InvalidArgument("create the database with the encoding UTF8".to_owned()));
    }
    // only one of several starting processes does the work; the key spells "refloat"
    connection.execute("BEGIN; SELECT pg_advisory_xact_lock(x'7265666c6f6174'::bigint)").await?;
    let found = version(connection).await?;
    for format in &FORMATS[found..] {
        connection.execute(*format).await?;
        connection.execute("INSERT INTO formats SELECT count(*) + 1 FROM formats").await?;
    }
    if !has_table(connection, "packs").await? {
        connection.execute(include_str!("packs.sql")).await?;
    }
    connection.execute("COMMIT").await.map(drop)
}

async fn has_table(connection: &mut PgConnection, name: &str) -> sqlx::Result<bool> {
    sql("SELECT FROM pg_tables WHERE schemaname = 'refloat' AND tablename = $1::name").bind(name).run(connection).await
}

/// The format of the schema, or 0 if there is none. A newer one is an error.
async fn version(connection: &mut PgConnection) -> sqlx::Result<usize> {
    if !has_table(connection, "formats").await? {
        return Ok(0);
    }
    let found = sql("SELECT FROM refloat.formats").fetch::<()>(connection).await?.len();
    let known = FORMATS.len();
    if found > known {
        return Err(sqlx::Error::InvalidArgument(format!(
            "it was written by a newer refloat (format {found}, this one knows up to {known}); use that version"
        )));
    }
    Ok(found)
}
