//! Puts the statements of a console's clients into words: their results, where those came from, and what they cost.

use crate::table::shortened;
use crate::view::{ClientView, ShownStatement, StatementState};
use faultline_cluster::console::{ConsoleClient, Exchange};
use faultline_cluster::run::ClusterRun;
use faultline_cluster::sql_history::RowWrite;
use faultline_measure::written::whole;
use faultline_quantity::Unit;
use faultline_rows::answer::{Origin, Output, SqlError, Work};
use faultline_rows::key::Key;
use faultline_tables::outline::{Operand, Outline, Verb};
use faultline_tables::schema::Store;
use faultline_texts::{separator, text};
use faultline_workload::operation::OperationId;
use std::rc::Rc;

/// The number of a client's latest statements that are shown, and of the rows of each result.
const STATEMENTS_MAX: usize = 30;
const ROWS_MAX: usize = 50;
const VALUE_CHARS_MAX: usize = 200;
/// Most shards that are named.
const SHARDS_NAMED_MAX: u32 = 3;

pub fn client_name(client: usize) -> &'static str {
    if client == 0 { text!("console.first-client") } else { text!("console.second-client") }
}

/// Returns the name of the client that has sent an operation, or else words for the users' requests.
pub fn sender_of(run: &ClusterRun, operation: OperationId) -> String {
    let id = operation.trunk().in_attempt(0);
    let has_sent = |client: &ConsoleClient| client.exchanges.iter().any(|own| own.requests.contains(&id));
    run.console().iter().position(has_sent).map_or(text!("console.a-user"), client_name).to_string()
}

pub fn clients(run: &ClusterRun) -> Vec<ClientView> {
    let view = |client: &ConsoleClient| {
        // Statements that have not begun must not push out the one that they wait for.
        let begun = client.exchanges.iter().take_while(|own| own.began.is_some()).count();
        let latest = client
            .exchanges
            .iter()
            .enumerate()
            .skip(begun.saturating_sub(STATEMENTS_MAX))
            .take(2 * STATEMENTS_MAX);
        ClientView {
            is_in_transaction: client.is_in_transaction(),
            has_failed: client.has_failed_transaction(),
            statements: latest.map(|(number, own)| statement(run, client, number, own)).collect(),
        }
    };
    run.console().iter().map(view).collect()
}

fn statement(run: &ClusterRun, client: &ConsoleClient, number: usize, exchange: &Exchange) -> ShownStatement {
    let mut shown = ShownStatement {
        number,
        text: exchange.text.clone(),
        state: StatementState::Open,
        summary: String::new(),
        details: Vec::new(),
        columns: Vec::new(),
        rows: Vec::new(),
        error_at: None,
    };
    let name = |node| run.world().body(node).name();
    match (&exchange.result, exchange.began) {
        (_, None) => shown.summary = text!("console.not-begun").to_string(),
        (None, _) => match run.blocker_of(client) {
            Some((node, blocker)) => {
                shown.state = StatementState::WaitsForLock;
                shown.summary =
                    text!("console.waits-for-lock", client = sender_of(run, blocker), node = name(node));
            }
            None => shown.summary = text!("console.under-way").to_string(),
        },
        (Some((ended, result)), Some(began)) => {
            match result {
                Ok(output) => {
                    add_output(&mut shown, run, exchange, output);
                    let overwrites = overwrites_unseen_write(run, &client.exchanges[..=number]);
                    shown.summary.extend(overwrites.then(|| format!(" {}", text!("console.lost-update"))));
                }
                Err(error) => {
                    (shown.state, shown.error_at) = (StatementState::Failed, place_of(error, &exchange.text));
                    shown.summary = error.message.clone();
                    shown
                        .details
                        .extend((!error.state.is_empty()).then(|| format!("SQLSTATE {}", error.state)));
                }
            }
            shown.details.extend((*ended > began).then(|| Unit::Ms.written(ended.since(began).as_ms_f64())));
        }
    }
    shown
}

fn add_output(shown: &mut ShownStatement, run: &ClusterRun, exchange: &Exchange, output: &Output) {
    let count = output.rows.len() as u64;
    shown.columns = output.columns.iter().flat_map(|own| own.iter().cloned()).collect();
    shown.rows = output
        .rows
        .iter()
        .take(ROWS_MAX)
        .map(|row| row.iter().map(|own| shortened(own, VALUE_CHARS_MAX)).collect())
        .collect();
    shown.summary = match (&output.columns, output.affected) {
        _ if exchange.is_queued => text!("console.queued").to_string(),
        (Some(_), _) if count == 0 => text!("console.no-rows").to_string(),
        (Some(_), _) if output.rows.len() > ROWS_MAX => {
            text!("console.first-rows", count = whole(count), shown = ROWS_MAX)
        }
        (Some(_), _) => text!("console.rows", count = whole(count)),
        (None, Some(count)) if !is_on_ring(run, exchange) => text!("console.written", count = whole(count)),
        (None, _) => text!("console.ok").to_string(),
    };
    let is_lost = !run.lost_writes_of(exchange).is_empty();
    shown.state = if is_lost || exchange.is_stale { StatementState::Wrong } else { StatementState::Done };
    for (holds, sentence) in [(is_lost, text!("console.lost")), (exchange.is_stale, text!("console.stale"))] {
        shown.summary.extend(holds.then(|| format!(" {sentence}")));
    }
    let Work { rows_examined, .. } = exchange.work;
    shown.details.extend(source(run, exchange, output));
    // Without this, the insert of one row would ask two shards for no visible reason.
    let has_asked_sequence = output.generated_id.is_some() && exchange.work.shards.count_ones() > 1;
    shown.details.extend(has_asked_sequence.then(|| text!("console.sequence").to_string()));
    let is_scaled = exchange
        .table
        .zip(run.database())
        .is_some_and(|(table, own)| own.scale() > 1 && !own.schema().tables[table].has_given_rows);
    let examined = || text!("console.examined", count = whole(rows_examined), is_scaled);
    shown.details.extend((rows_examined > 1).then(examined));
    shown
        .details
        .extend((exchange.copies > 0).then(|| text!("console.copies", count = whole(exchange.copies))));
}

/// Returns whether a statement has committed a constant to a row that another client had changed since this one read it.
/// `own` has the client's statements up to that one.
fn overwrites_unseen_write(run: &ClusterRun, own: &[Rc<Exchange>]) -> bool {
    let (Some(history), Some(last)) = (run.sql_history(), own.last()) else { return false };
    let is_among = |statements: &[Rc<Exchange>], write: &RowWrite| {
        let first = history.typed_request_of(OperationId(write.mark.write));
        first.is_some_and(|id| statements.iter().any(|own| own.requests.contains(&id)))
    };
    let sets_constant = |own: &Rc<Exchange>| {
        let Outline { verb, written, .. } = &own.outline;
        *verb == Verb::Update && written.iter().any(|(_, value)| matches!(value, Operand::Constant(_)))
    };
    let overwrites = |key: &Key| {
        let seen = |(place, own): (usize, &Rc<Exchange>)| {
            let reads = own.result.as_ref()?.1.as_ref().ok()?.reads.as_ref()?;
            Some((place, reads.rows.iter().find(|read| read.key == *key)?.mark.write))
        };
        let (place, seen) = own.iter().enumerate().rev().find_map(seen)?;
        let ended = last.result.as_ref()?.0;
        let writes = history.writes().rev().filter(|write| write.key == *key && write.at <= ended);
        let mut writes = writes.skip_while(|write| !is_among(own, write)).peekable();
        let id = writes.peek()?.mark.write;
        let replaced = writes.find(|write| write.mark.write != id)?;
        Some(
            replaced.mark.write != seen && !is_among(own, replaced) && own[place..].iter().any(sets_constant),
        )
    };
    matches!(&last.written[..], [key] if overwrites(key) == Some(true))
}

fn is_on_ring(run: &ClusterRun, exchange: &Exchange) -> bool {
    exchange
        .table
        .zip(run.database())
        .is_some_and(|(table, own)| own.schema().tables[table].store == Store::Ring)
}

/// Says which nodes have answered.
fn source(run: &ClusterRun, exchange: &Exchange, output: &Output) -> Option<String> {
    let Work { calls, shards, replica_calls, .. } = exchange.work;
    if output.reads.iter().flat_map(|reads| &reads.rows).any(|read| read.origin == Origin::Cache) {
        return Some(text!("console.from-cache").to_string());
    } else if calls == 0 {
        return None;
    }
    let part = run.store(run.database()?.schema().tables[exchange.table?].part);
    if is_on_ring(run, exchange) {
        let coordinator = exchange.asked.filter(|node| part.nodes.contains(node));
        return Some(coordinator.map_or_else(
            || text!("console.from-ring", count = whole(calls.into())),
            |node| text!("console.coordinated", node = run.world().body(node).name()),
        ));
    }
    let all = part.shard_map()?.shards.iter().filter(|own| own.range.is_some()).count() as u32;
    let servers = match replica_calls {
        0 => text!("console.on-primary", count = shards.count_ones()),
        _ if replica_calls == calls => text!("console.on-replica", count = shards.count_ones()),
        _ => text!("console.on-both").to_string(),
    };
    let numbers =
        Vec::from_iter((0..u64::BITS).filter(|bit| shards >> bit & 1 == 1).map(|bit| (bit + 1).to_string()));
    Some(match shards.count_ones() {
        _ if all == 1 => servers,
        // The last bit does not say how many shards it stands for.
        _ if all > u64::BITS && shards.leading_zeros() == 0 => {
            text!("console.from-calls", count = whole(calls.into()), servers)
        }
        count if count == all => text!("console.from-all-shards", count, servers),
        count @ ..=SHARDS_NAMED_MAX => {
            text!("console.from-shards", count, numbers = numbers.join(separator()), servers)
        }
        count => text!("console.from-some-shards", count, all, servers),
    })
}

/// Returns the bytes of a statement that an error is about: those at the position in its message, or else the first
/// occurrence of the name that it refuses.
fn place_of(SqlError { message, .. }: &SqlError, text: &str) -> Option<(usize, usize)> {
    let is_word = |sign: char| sign.is_alphanumeric() || sign == '_';
    if let Some((_, position)) = message.rsplit_once("Line: ") {
        let (line, column) = position.split_once(", Column: ")?;
        let (line, column) = (
            line.parse::<usize>().ok()?.checked_sub(1)?,
            column.trim().parse::<usize>().ok()?.checked_sub(1)?,
        );
        let line_start: usize = text.split_inclusive('\n').take(line).map(str::len).sum();
        let (offset, first) = text[line_start..].char_indices().nth(column)?;
        let rest = &text[line_start + offset..];
        let length = rest.find(|sign| !is_word(sign)).unwrap_or(rest.len()).max(first.len_utf8());
        return Some((line_start + offset, line_start + offset + length));
    }
    let words =
        Vec::from_iter(message.split(|sign| !is_word(sign) && sign != '.').filter(|own| !own.is_empty()));
    let after =
        |noun: &str| words.windows(2).find(|pair| pair[0].eq_ignore_ascii_case(noun)).map(|pair| pair[1]);
    let is_unknown = ["does not exist", "has no column", "Undefined", "Unknown", "no column"]
        .iter()
        .any(|own| message.contains(own));
    let name = ["name", "column", "function", "table"].into_iter().find_map(after).filter(|_| is_unknown)?;
    let (name, lowered) = (name.trim_end_matches('.').to_ascii_lowercase(), text.to_ascii_lowercase());
    let is_whole = |(start, _): &(usize, &str)| {
        !text[..*start].ends_with(is_word) && !text[start + name.len()..].starts_with(is_word)
    };
    lowered.match_indices(&name).find(is_whole).map(|(start, _)| (start, start + name.len()))
}
