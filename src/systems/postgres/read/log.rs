//! The meaning of a server's messages, in each language of `lc_messages`.

use crate::postgres::model::PostgresStartFailure;
use crate::text::mentions;

/// The words that decide something, each with its translations in PostgreSQL 15.
const LEVELS: [(&str, &str); 3] = [
    ("FATAL", "FATALE|ფატალური|치명적오류|ВАЖНО|FATALT|ФАТАЛЬНО|致命错误"),
    ("PANIC", "PANIK|PANICO|პანიკა|손상|ПАНИКА|ПАНІКА|比致命错误还过分的错误"),
    ("LOG", "ჟურნალი|로그|СООБЩЕНИЕ|LOGG|ЗАПИСУВАННЯ|日志"),
];
const CROWDED: &str = "too many clients|zu viele Verbindungen|demasiados clientes|trop de clients|troppi client|\
    クライアント数が多すぎ|ბევრი კლიენტია|최대 동시 접속자|слишком много клиентов|för många klienter|забагато клієнтів|太多的客户";
const COLLECTOR: &str = "logging collector|Logsammelprozess|recolector de registro|récupération des traces|\
    raccolta dei log|ログ収集プロセス|ჟურნალის შემგროვებლის|로그 수집|сбора протоколов|logginsamlingsprocess|\
    збирача протоколів|日志收集进程";

/// No new copy mends an error with these words.
const OF_SETUP: &str = "configuration file|.conf|key file|certificate|socket|lock file|memory|parameter|\
    could not access file|could not load library|Permission denied|permissions|Read-only file system|\
    Input/output error|No space left|signal 9|from archive";

fn has_any(text: &str, words: &str) -> bool {
    words.split('|').any(|words| text.contains(words))
}

/// The message of a line that has this level.
fn message<'a>(line: &'a str, level: &str) -> Option<&'a str> {
    let words = LEVELS.iter().filter(|row| row.0 == level).flat_map(|row| row.1.split('|'));
    words.chain([level]).find_map(|word| Some(line.rsplit_once(&format!("{word}: "))?.1.trim()))
}

/// Whether an error has a level that the fact `last_exit` does not know.
pub fn is_translated(lines: &[String]) -> bool {
    LEVELS
        .iter()
        .flat_map(|row| row.1.split('|'))
        .any(|word| lines.iter().any(|line| line.contains(&format!("{word}: "))))
}

pub fn is_crowded(refusal: &str) -> bool {
    has_any(refusal, CROWDED)
}

/// Whether a start has gone on in the log of the collector. One that fails early logs nothing there.
pub fn goes_on(lines: &[String]) -> bool {
    let last = || lines.iter().rev().take(4);
    last().any(|line| has_any(line, COLLECTOR)) && last().all(|line| message(line, "FATAL").is_none())
}

/// Whether each start or stop brings this error.
pub fn is_routine(error: &str) -> bool {
    error.starts_with("the database system") || error.starts_with("terminating")
}

pub fn last_error(lines: &[String]) -> Option<&str> {
    let fork = |line| message(line, "LOG").filter(|said| said.contains("forked off"));
    let mut all = lines.iter().filter_map(|line| message(line, "PANIC").or(message(line, "FATAL")).or(fork(line)));
    all.rfind(|said| !is_routine(said))
}

/// Sorts a failed start by its reason and its last lines. A translated one is mostly unclear.
pub fn failure(reason: &str, lines: &[String]) -> PostgresStartFailure {
    let ended = lines.iter().rev().take(6).find(|line| line.contains("startup process (PID"));
    let said = [reason, last_error(lines).unwrap_or_default(), ended.map_or("", String::as_str)].concat();
    if has_any(&said, OF_SETUP) {
        PostgresStartFailure::Setup
    } else if ended.is_some() || mentions(reason, &["database files are incompatible", "not a valid data directory"]) {
        PostgresStartFailure::Data
    } else {
        PostgresStartFailure::Unclear
    }
}
