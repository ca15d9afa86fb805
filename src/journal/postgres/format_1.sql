-- IF NOT EXISTS would need the right to create schemas even where an administrator has made this one.
DO $$ BEGIN
    IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'refloat') THEN CREATE SCHEMA refloat; END IF;
END $$;

CREATE TABLE refloat.formats (version integer PRIMARY KEY);

-- `json` is text, because the chain is over its exact bytes.
CREATE TABLE events (
    run text COLLATE "C",
    seq bigint,
    json text NOT NULL,
    head text NOT NULL,
    PRIMARY KEY (run, seq)
);
CREATE INDEX events_of_duties ON events (run) WHERE strpos(json, '"event":"duty_opened"') > 0;
CREATE INDEX events_of_resumes ON events (run) WHERE strpos(json, '"event":"run_resumed"') > 0;

-- Each run with the number of its last event. The other columns are the index, and stale while `json` is null.
CREATE TABLE runs (
    run text COLLATE "C" PRIMARY KEY,
    seq bigint NOT NULL,
    runbook text COLLATE "C",
    mode text COLLATE "C",
    drill boolean,
    state text COLLATE "C",
    operator text,
    opened bigint,
    subject text COLLATE "C",
    answer text COLLATE "C",
    searched text,
    json text
);
CREATE INDEX runs_by_runbook ON runs (runbook, mode, run);
CREATE INDEX runs_by_mode ON runs (mode, run);
CREATE INDEX runs_by_state ON runs (state, run);
CREATE INDEX runs_by_answer ON runs (subject, answer, run) WHERE answer IS NOT NULL;
CREATE INDEX stale_runs ON runs (run) WHERE json IS NULL;

-- The files of runs, in pieces.
CREATE TABLE chunks (
    run text COLLATE "C",
    file text COLLATE "C",
    start bigint,
    stop bigint,
    bytes bytea NOT NULL,
    PRIMARY KEY (run, file, start, stop)
);

CREATE TABLE documents (
    kind text COLLATE "C",
    key text COLLATE "C",
    json text NOT NULL,
    PRIMARY KEY (kind, key)
);

CREATE TABLE sessions (
    id text PRIMARY KEY,
    commits bigint NOT NULL DEFAULT 0,
    backend integer NOT NULL DEFAULT pg_backend_pid(),
    heartbeat timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE locks (
    name text PRIMARY KEY,
    token text NOT NULL,
    holder text NOT NULL,
    session text NOT NULL REFERENCES sessions ON DELETE CASCADE
);

-- A request is for the session that held the run when it was made.
CREATE TABLE requests (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    made timestamptz NOT NULL DEFAULT now(),
    run text NOT NULL,
    session text,
    asker text NOT NULL,
    want text NOT NULL,
    answer text
);

-- When the server was first reached after it started. Unlogged, so that a crash or a failover empties it.
CREATE UNLOGGED TABLE starts (started timestamptz PRIMARY KEY, reached timestamptz NOT NULL DEFAULT now());

-- A session lives while it is connected and its heartbeat is fresh. After a restart it has time to connect again.
CREATE FUNCTION lives(session sessions) RETURNS boolean LANGUAGE sql STABLE AS $$
    SELECT CASE
        WHEN session.heartbeat < reached
        THEN now() < reached + interval '15 s' AND now() < session.heartbeat + interval '2 min'
        ELSE now() < session.heartbeat + interval '15 s' AND EXISTS (SELECT FROM pg_stat_get_activity(session.backend))
    END
    FROM refloat.starts WHERE started = pg_postmaster_start_time()
$$;
