//! The JSON Schema of drills.

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde_json::{Value, json};

use super::fault::KINDS;
use super::fault_fields::{
    Data, FillDisk, Hosts, Kill, NewAddress, Process, Requests, RunFields, Service, SkewClock, Slow, SlowStart, Times,
    Wait,
};
use super::fields::Fields;
use refloat_inventory::Selector;
use refloat_text::Dur;
use refloat_text::schema::{self, forms};

/// The schema of a drill.
pub fn schema() -> Value {
    schema::whole(schema::fields::<Fields>)
}

forms! {
    /// A fault and its time.
    FaultForm, "fault" => |g| {
        let mut whole = schema::fields::<Times>(g);
        for kind in KINDS {
            let (form, words) = form(kind, g);
            schema::property(&mut whole, kind, schema::described(form, words));
        }
        schema::exactly_one(&mut whole, KINDS.iter().copied(), Vec::new());
        schema::property(&mut whole, "skew_clock", json!(false));
        whole
    };
}

/// The schema and description of a fault.
fn form(kind: &str, g: &mut SchemaGenerator) -> (Schema, &'static str) {
    fn of<T: JsonSchema>(g: &mut SchemaGenerator) -> Schema {
        g.subschema_for::<T>()
    }
    match kind {
        "kill" => (of::<Kill>(g), "Kill a process; its service manager restarts it, unless `keep_down` is set."),
        "stop" => (of::<Service>(g), "Stop a service cleanly."),
        "start" => (of::<Service>(g), "Start a service."),
        "restart" => (of::<Service>(g), "Stop a service, and start it."),
        "reboot" => (of::<Selector>(g), "Shut hosts down cleanly, and start them."),
        "new_address" => (of::<NewAddress>(g), "Move hosts to other addresses; their services are not restarted."),
        "mend_link" => (of::<Selector>(g), "Restore the network links of hosts."),
        "heal" => (json_schema!({ "const": "partitions" }), "End all partitions."),
        "free_disk" => (of::<FillDisk>(g), "Free a disk that was filled."),
        "wipe_data" => (of::<Data>(g), "Delete a file, or all that is in a folder."),
        "damage_data" => (of::<Data>(g), "Overwrite the start of a file, or of all files in a folder."),
        "tear_data" => (of::<Data>(g), "Zero the end of the newest file."),
        "flip_data" => (of::<Data>(g), "Flip a few bits in the newest file."),
        "unmount" => (of::<Data>(g), "Leave an empty mount point in the place of a folder."),
        "mount" => (of::<Data>(g), "Bring back a folder that was unmounted."),
        "read_only" => (of::<Data>(g), "Mount a folder read-only."),
        "writable" => (of::<Data>(g), "End `read_only`."),
        "change_owner" => (of::<Data>(g), "Give a folder and its files to root."),
        "restore_owner" => (of::<Data>(g), "End `change_owner`."),
        "pause" => (of::<Process>(g), "Halt a process."),
        "hang_disk" => (of::<Process>(g), "Let each sync of a process hang."),
        "resume" => (of::<Process>(g), "End `pause` and `hang_disk`."),
        "drop" => (of::<Requests>(g), "Drop the requests of some hosts to others, without an answer."),
        "hide" => (of::<Selector>(g), "Drop the packets of the operator to hosts."),
        "keep_data" => (of::<Hosts>(g), "Copy the data for a later `stale_data`."),
        "wait" => {
            let time = of::<Dur>(g);
            let until = of::<Wait>(g);
            (json_schema!({ "anyOf": [time, until] }), "Wait for a duration, or until a command succeeds.")
        }
        "power_off" => (of::<Selector>(g), "Power hosts off; their disks keep their data."),
        "power_on" => (of::<Selector>(g), "Power hosts on."),
        "cut_link" => (of::<Selector>(g), "Cut the network links of hosts, also for SSH."),
        "slow" => (of::<Slow>(g), "Delay or drop packets to hosts."),
        "slow_start" => (of::<SlowStart>(g), "Stretch each start of a service, until its host boots."),
        "agent" => (of::<Service>(g), "Start a service once, right after its next stop, as Puppet would."),
        "crowd_disk" => (of::<Data>(g), "Fill the disk of a path to 70%."),
        "fill_disk" => (of::<FillDisk>(g), "Fill the disk of a path."),
        "stale_data" => (of::<Hosts>(g), "Restore the data from before `setup`, or from `keep_data`."),
        "skew_clock" => (of::<SkewClock>(g), "Not possible in a lab."),
        "run" => (of::<RunFields>(g), "Run a command as root."),
        _ => {
            let side = of::<Selector>(g);
            let words = "Separate two sets of hosts from each other, but not from the operator.";
            (json_schema!({ "type": "array", "items": side, "minItems": 2, "maxItems": 2 }), words)
        }
    }
}
