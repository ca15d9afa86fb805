//! The scripts that read and unpack a backup of Consul, Nomad or Vault.

use std::process::Command;

use serde_json::{Value, json};

use crate::support::{Capture as _, TestEnv};

/// The start of each product's state.bin, for `printf`, and the files that its archive has besides.
const SNAPSHOTS: [(&str, &str, &str); 3] = [
    ("Consul", r"\201\251LastIndex\021", ""),
    ("Nomad", r"\200\002\202\243Key", ""),
    ("Vault", r#"\n\020core/seal-config\022~{"type":"transit","secret_shares":1}"#, "SHA256SUMS.sealed"),
];

/// The reading of such a snapshot by the restore of `product`.
fn reading(state: &str, more: &str, product: &str) -> Value {
    let env = TestEnv::new();
    env.write("meta.json", r#"{"Index":7,"Size":9}"#);
    let make = r#"printf "$1" >state.bin; sha256sum meta.json state.bin | tee $2 >SHA256SUMS
        tar -czf snap meta.json state.bin SHA256SUMS $2; exec sh "$3" snap name "$4""#;
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/runbooks/raft/scripts/backup.sh");
    let mut shell = Command::new("sh");
    shell.args(["-ec", make, "sh", state, more, script, product]).current_dir(env.path(""));
    serde_json::from_str(&shell.capture().out).unwrap()
}

#[test]
fn other_product_is_refused() {
    for (of, state, more) in SNAPSHOTS {
        for (product, ..) in SNAPSHOTS {
            let error = &reading(state, more, product)["error"];
            assert_eq!(error.is_null(), of == product, "{of} for {product}: {error}");
        }
    }
}

#[test]
fn seal_is_read() {
    let (product, state, more) = SNAPSHOTS[2];
    assert_eq!(reading(state, more, product)["seal"], json!("transit"));
}

#[test]
fn unpacked_snapshot_has_the_usual_checksum() {
    // the second checksum begins with a zero byte; without xz, the shell works it out
    for (state, crc) in [("123456789", "mV3Ju98ZOfo="), ("268", "AEm/GTwW6t8=")] {
        for xz in ["", "xz() { false; }"] {
            let env = TestEnv::new();
            env.write("meta.json", r#"{"Index":7}"#);
            env.write("state.bin", state);
            let make = r#"sha256sum meta.json state.bin >SHA256SUMS; tar -czf snap meta.json state.bin SHA256SUMS
                eval "$1"; script=$2; set -- "$PWD/snap" "$PWD" "$(id -un)" id {}; . "$script"
                cat raft/snapshots/*/meta.json"#;
            let script = concat!(env!("CARGO_MANIFEST_DIR"), "/runbooks/raft/scripts/unpack.sh");
            let mut shell = Command::new("sh");
            shell.args(["-ec", make, "sh", xz, script]).current_dir(env.path(""));
            let meta: Value = serde_json::from_str(&shell.capture().out).unwrap();
            assert_eq!(json!([meta["CRC"], meta["Index"]]), json!([crc, 8]), "{state:?} {xz}");
        }
    }
}

#[test]
fn datacenter_is_that_of_an_own_node() {
    let node = |datacenter: &str, peer: &str| format!(r"\000\203\252Datacenter\243{datacenter}\244Node\241n{peer}");
    let imported = node("dc2", r"\250PeerName\244west").repeat(3000);
    let own = node("dc1", r"\250PeerName\240");
    let old = node("dc1", "");
    let states = [
        (format!("{imported}{own}"), "dc1"),
        (format!("{own}{imported}"), "dc1"),
        (format!("{old}{}", node("dc3", "")), "dc1"),
        (old, "dc1"),
        (imported, ""),
    ];
    for (state, expected) in states {
        let env = TestEnv::new();
        env.write("state", &state);
        let make =
            r#"echo {} >meta.json; printf "$(cat state)" >state.bin; tar -czf snap meta.json state.bin; sh "$0" snap"#;
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/runbooks/consul/scripts/contents.sh");
        let found: Value = serde_json::from_str(&env.program("sh", &["-ec", make, script]).capture().out).unwrap();
        assert_eq!(found["datacenter"], expected, "{}", &state[..50]);
    }
}
