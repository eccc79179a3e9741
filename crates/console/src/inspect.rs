//! Looks into the nodes from outside, without a message and without simulated time.

use crate::client::clock_us;
use crate::store::Language;
use faultline_cql::Prepared;
use faultline_engine::NodeId;
use faultline_relational::observer;
use faultline_rows::answer::{Output, SqlError};
use faultline_rows::program::{Session as Settings, Stop};
use faultline_rows::storage::ReadOnly;
use faultline_rows::value::Value;
use faultline_scenario::names::NodeRole;
use faultline_session::Session;
use faultline_workload::holding::Medium;

/// Lists the nodes, apart from the clients.
pub fn nodes(session: &Session) -> Output {
    let run = &session.clusters()[0];
    let (world, directory) = (run.world(), &run.blueprint().directory);
    let is_listed = |node: &NodeId| !matches!(directory.seats[node.index()].post, NodeRole::Client(_));
    let rows = world.node_ids().filter(is_listed).map(|node| {
        let body = world.body(node);
        let role = match world.process(node).as_mysql().filter(|_| !body.is_down()) {
            Some(server) if server.range().is_none() => "spare".to_string(),
            Some(server) => format!(
                "{} of shard {}",
                if server.is_primary() { "primary" } else { "replica" },
                server.shard() + 1
            ),
            None => directory.seats[node.index()].role().replace("mysql", "server").replace('-', " "),
        };
        let states = [
            (body.is_starting(), "starting"),
            (body.is_down(), "down"),
            (body.is_paused(), "paused"),
            (run.is_cut_off(node), "cut off"),
        ];
        let state = states.into_iter().find(|(holds, _)| *holds).map_or("up", |(_, state)| state);
        let zone = &directory.zone_names[usize::from(directory.zones_of[node.index()])];
        [&directory.names[node.index()], &role, zone, state].map(|text| Value::Text(text.into())).into()
    });
    Output {
        columns: Some(["node", "role", "zone", "state"].map(String::from).into()),
        rows: rows.collect(),
        ..Output::default()
    }
}

pub fn find(session: &Session, name: &str) -> Result<NodeId, String> {
    let node = session.clusters()[0].world().find(name);
    node.ok_or_else(|| format!("there is no node `{name}`; `\\nodes` lists them"))
}

/// Runs a query on the committed rows of one node. The outer error says why the node cannot be asked.
pub fn query(
    session: &Session,
    language: Language,
    name: &str,
    text: &str,
) -> Result<Result<Output, SqlError>, String> {
    let world = session.clusters()[0].world();
    let node = find(session, name)?;
    if world.body(node).is_down() {
        return Err(format!("{name} is down; `\\heal` starts it, and `\\wait 10s` lets it recover"));
    }
    let (process, now_us) = (world.process(node), clock_us(session, node));
    match (language, process.as_mysql(), process.as_ring()) {
        (Language::Sql(dialect), Some(server), _) => Ok(observer(text, dialect).and_then(|program| {
            let settings = Settings { now_us, is_read_only: true, ..Settings::default() };
            program.run(&settings, &mut ReadOnly::new(server.store(), 0..=u32::MAX)).map_err(
                |stop| match stop {
                    Stop::Error(error) => *error,
                    Stop::Interrupted => {
                        SqlError { state: "25006", message: "`\\on` can only read".to_string() }
                    }
                },
            )
        })),
        (Language::Cql, _, Some(replica)) => {
            Ok(match faultline_cql::Connection::default().prepare(text, now_us, 0) {
                Prepared::Done(result) => result,
                Prepared::Send(call) => replica.inspect(Medium::Memory, &call, now_us),
            })
        }
        _ => Err(format!("{name} holds no rows; name a server of the database")),
    }
}
