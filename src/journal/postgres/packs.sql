-- Earlier versions can go on beside these tables, so they are no new format.
CREATE TABLE IF NOT EXISTS bases (id text COLLATE "C" PRIMARY KEY, bytes bytea NOT NULL);

CREATE TABLE IF NOT EXISTS packs (
    run text COLLATE "C" PRIMARY KEY,
    base text COLLATE "C" NOT NULL REFERENCES bases,
    events bigint NOT NULL,
    bytes bytea NOT NULL
);
CREATE INDEX IF NOT EXISTS packs_by_base ON packs (base, run);
