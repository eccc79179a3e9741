//! The bill of one cluster: its cost, a forecast for more load, and the operational effort.
//!
//! The page, the command line and the report's page all show the output of [`tables`], so their words and
//! numbers agree.

use crate::run::Session;
use faultline_cluster::run::ClusterRun;
use faultline_engine::SimTime;
use faultline_engine::fault::Reach;
use faultline_measure::cost::{Cost, CostKinds, RoleCost};
use faultline_measure::effort::{Effort, Incident};
use faultline_measure::forecast::Forecast;
use faultline_measure::growth::Change;
use faultline_measure::load::Hottest;
use faultline_measure::written::{decimals, whole};
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::names::MYSQL;
use faultline_scenario::prices::Provenance;
use faultline_scenario::schema::DatabaseEngine;
use faultline_service::settings::Stored;
use faultline_texts::{separator, text};
use faultline_words::frame::{Bill, BillTable, CostBar, PriceLine};

/// Returns a cluster's bill for the page. `None` if the cluster is not simulated locally.
pub fn bill(session: &Session, cluster: u8) -> Option<Bill> {
    let run = session.clusters().get(usize::from(cluster)).filter(|run| run.is_here())?;
    Some(Bill {
        cluster,
        sentence: sentence(session, run),
        bars: bars(session, session.clusters().iter().map(|run| by_role(session, run)).collect()),
        tables: tables(session, run),
        prices: prices(session, run),
    })
}

/// Summarizes a bill: the monthly cost, the cost at ten times the load, and the first resource to saturate.
fn sentence(session: &Session, run: &ClusterRun) -> String {
    let forecast = run.forecast(session.now());
    let usd = run.summary(session.now()).cost.usd_per_hour * session.prices().hours_per_month;
    let usd = whole(usd.round() as u64);
    let Some(ten) = forecast.at.iter().find(|at| at.factor == 10.0) else {
        return text!("bill.look.now", usd);
    };
    let more = whole(ten.usd_per_month.round() as u64);
    let first = forecast.first.as_ref().and_then(|hottest| Some((hottest, hottest.saturates_at?)));
    let look = match first {
        Some((hottest, _)) if hottest.is_full => {
            text!("bill.look.full", usd, more, node = hottest.node, resource = hottest.resource.words())
        }
        Some((hottest, _)) => {
            text!("bill.look.first", usd, more, node = hottest.node, resource = hottest.resource.words())
        }
        None => text!("bill.look.more", usd, more),
    };
    ten.obstacles.iter().fold(look, |all, obstacle| format!("{all} {obstacle}"))
}

/// Describes the settings to change for more load, and the obstacles that scaling does not remove.
fn advice(forecast: &Forecast) -> String {
    let change = |Change { part, setting, from, to }: &Change| {
        let what = match *setting {
            "hash_shards" => text!("bill.change.shards"),
            "query_proxies" => text!("bill.change.proxies"),
            "hubs" => text!("bill.change.hubs"),
            "brokers" => text!("bill.change.brokers"),
            "partitions" => text!("bill.change.partitions"),
            _ => text!("bill.change.nodes"),
        };
        text!("bill.change", part, to, what, from)
    };
    let ten = &forecast.at[0];
    let steps =
        forecast.sooner.iter().map(|step| (step.factor, &step.changes)).chain([(ten.factor, &ten.changes)]);
    let mut sentences = Vec::new();
    for (factor, changes) in steps.filter(|(_, changes)| !changes.is_empty()) {
        let changes = changes.iter().map(change).collect::<Vec<_>>().join("; ");
        sentences.push(if factor == 1.0 {
            text!("bill.advice.now", changes)
        } else {
            text!("bill.advice", factor, changes)
        });
    }
    if sentences.is_empty() {
        sentences.push(text!("bill.advice.none", factor = ten.factor));
    }
    sentences.extend_from_slice(&ten.obstacles);
    sentences.join(" ")
}

/// Returns the monthly cost in USD of each role that costs anything.
pub fn by_role(session: &Session, run: &ClusterRun) -> Vec<(String, f64)> {
    let hours = session.prices().hours_per_month;
    let split = if run.is_here() { run.split(session.now()) } else { Vec::new() };
    let paid = split.iter().filter(|role| role.usd_per_hour.total() > 0.0);
    paid.map(|role| (role_name(run, role.role), role.usd_per_hour.total() * hours)).collect()
}

/// Turns the `costs` of all clusters into bars on a common scale.
pub fn bars(session: &Session, costs: Vec<Vec<(String, f64)>>) -> Vec<CostBar> {
    let sum = |parts: &[(String, f64)]| parts.iter().map(|(_, usd)| usd).sum::<f64>();
    let dearest = costs.iter().map(|parts| sum(parts)).fold(f64::MIN_POSITIVE, f64::max);
    let bar = |(run, parts): (&ClusterRun, Vec<(String, f64)>)| CostBar {
        name: run.name().to_string(),
        usd: whole(sum(&parts).round() as u64),
        parts: parts.into_iter().map(|(role, usd)| (role, (usd / dearest) as f32)).collect(),
    };
    session.clusters().iter().zip(costs).map(bar).collect()
}

/// Estimates a cluster's operational effort, from its parts and from the incidents of its run.
pub fn effort(session: &Session, run: &ClusterRun) -> Effort {
    let mut incidents = run.incidents();
    for begun in &session.state().begun {
        let Some(fault) = session.script().fault(begun.number) else { continue };
        let comes_back = fault.end.is_some();
        let acts_on = match run.blueprint().directory.resolve(&fault.fault).reach() {
            Reach::Nodes(nodes) => nodes.iter().count() as u32,
            Reach::Groups(_) | Reach::Way { .. } => 0,
        };
        let once = acts_on.min(1);
        let in_each_store = run.blueprint().directory.commands(&fault.fault).len() as u32;
        let service = run.blueprint().counting();
        let stores_views = service.is_some_and(|service| service.processing.stored == Stored::Both);
        // A fault without a scheduled end needs an operator.
        let if_it_lasts = |incident| (!comes_back).then_some((incident, acts_on));
        let work = match fault.fault {
            FaultSpec::Errors { .. } => if_it_lasts(Incident::MachineDown),
            FaultSpec::Crash { disk_lost: true, .. } => Some((Incident::DiskLost, acts_on)),
            FaultSpec::Crash { .. } | FaultSpec::Kill { .. } | FaultSpec::Pause { .. } => {
                if_it_lasts(Incident::MachineDown)
            }
            FaultSpec::SlowMachine { .. } | FaultSpec::SlowDisk { .. } => if_it_lasts(Incident::MachineSlow),
            FaultSpec::ClockSkew { .. } | FaultSpec::ClockDrift { .. } => if_it_lasts(Incident::ClockWrong),
            FaultSpec::Restart { .. } => Some((Incident::Restarted, acts_on)),
            FaultSpec::Split { .. } | FaultSpec::Merge { .. } => Some((Incident::RangeMoved, in_each_store)),
            _ if fault.fault.changes_schema() => Some((Incident::SchemaChanged, in_each_store)),
            FaultSpec::Join { .. } | FaultSpec::Leave { .. } | FaultSpec::Replace { .. } => {
                Some((Incident::RingChanged, once))
            }
            FaultSpec::Promote { .. } => Some((Incident::FailoverByHand, once)),
            FaultSpec::CountingBug { .. } => Some((Incident::BugShipped, once)),
            FaultSpec::Recount {} => stores_views.then_some((Incident::Recounted, once)),
            FaultSpec::AddField { .. } => Some((Incident::FieldAdded, once)),
            FaultSpec::ScaleWorkers { .. } | FaultSpec::Rebalance {} => {
                Some((Incident::WorkersChanged, once))
            }
            // Faults of the network and of users need no operator. Restores, switchovers and rebuilds are
            // counted where they run.
            _ => None,
        };
        if let Some((incident, times)) = work {
            incidents.count(incident, times);
        }
    }
    for rollout in run.rollouts() {
        incidents.count(Incident::Released, 1);
        // A canary is rolled back without an operator.
        incidents
            .count(Incident::RolledBack, (rollout.rollback_began.is_some() && !rollout.has_failed).into());
    }
    Effort::of(&run.parts(), &incidents, &session.scenario().effort)
}

/// Returns the three tables of a cluster's bill: cost, forecast for more load, and operational effort.
pub fn tables(session: &Session, run: &ClusterRun) -> Vec<BillTable> {
    let now = session.now();
    let hours_per_month = session.prices().hours_per_month;
    let mut costs = cost_table(session, run, run.summary(now).cost);
    if let Some(usd) = added_by_faults(run, now) {
        costs.note += &text!("bill.faults", usd = decimals(usd.abs(), 4), is_more = usd > 0.0);
    }
    vec![
        costs,
        forecast_table(run, &run.forecast(now), &run.split(now), hours_per_month),
        effort_table(&effort(session, run)),
    ]
}

/// Returns the cost in USD that faults and spikes have added to the run so far. `None` if it is within the
/// noise of usage-based charges.
pub(super) fn added_by_faults(run: &ClusterRun, now: SimTime) -> Option<f64> {
    const NOISE: f64 = 0.1;
    let (added, calm) =
        (run.usd_added_by_faults(now), run.summary(now).cost.usd_per_hour * now.0 as f64 / 3.6e12);
    (added.abs() > (NOISE * calm).max(0.000_05)).then_some(added)
}

fn cost_table(session: &Session, run: &ClusterRun, cost: Cost) -> BillTable {
    let (hours, split) = (session.prices().hours_per_month, run.split(session.now()));
    let mut sum = CostKinds::default();
    split.iter().for_each(|role| sum.add(&role.usd_per_hour));
    let kinds_of_cost = CostKinds::words();
    // A kind of cost that is zero gets no column.
    let kinds: Vec<usize> = (0..kinds_of_cost.len()).filter(|kind| sum.all()[*kind] > 0.0).collect();
    let line = |role: &str, machines: u32, usd: &CostKinds| {
        let mut cells =
            vec![role.to_string(), if machines > 0 { machines.to_string() } else { String::new() }];
        // The total comes first, because a narrow screen shows only the first columns.
        cells.push(money(usd.total() * hours));
        cells.extend(kinds.iter().map(|kind| money(usd.all()[*kind] * hours)));
        cells
    };
    let mut head = words(&[text!("bill.usd_a_month"), text!("bill.machines"), text!("bill.together")]);
    head.extend(kinds.iter().map(|kind| kinds_of_cost[*kind].to_string()));
    let paid = split.iter().filter(|role| role.usd_per_hour.total() > 0.0);
    let mut rows: Vec<Vec<String>> =
        paid.map(|role| line(&role_words(run, role), role.machines, &role.usd_per_hour)).collect();
    rows.push(line(text!("bill.together"), split.iter().map(|role| role.machines).sum(), &sum));
    let hour = decimals(cost.usd_per_hour, 3);
    let note = match cost.usd_per_million_operations {
        Some(usd) => text!("bill.an_hour.and_million", hour, million = decimals(usd, 3)),
        None => text!("bill.an_hour", hour),
    };
    let (title, date) = (&session.prices().title, &session.prices().date);
    let mut assumes = match session.scenario().price_overrides.len() {
        0 => text!("bill.prices", title, date),
        own => text!("bill.prices.own", title, date, own),
    };
    if let Some(scale) = session.scenario().scale.as_ref().filter(|scale| scale.copies > 1.0) {
        assumes += &text!("bill.copies", copies = scale.copies);
    }
    BillTable { title: text!("bill.cost").to_string(), head, rows, note, assumes }
}

/// Returns a role's label in the cost table, with its billed share of the time if its machines are sometimes
/// off.
fn role_words(run: &ClusterRun, cost: &RoleCost) -> String {
    let role = role_name(run, cost.role);
    match cost.paid_share {
        share if share < 1.0 => text!("bill.part_of_time", role, share = decimals(share * 100.0, 1)),
        _ => role,
    }
}

/// Returns a role's name in the bill. Database servers have the role `mysql` whatever their engine, so they are
/// named by their engines.
fn role_name(run: &ClusterRun, role: &str) -> String {
    let has = |engine| run.blueprint().design.databases().any(|(_, sql)| sql.engine == engine);
    match (role == MYSQL && has(DatabaseEngine::Postgresql), has(DatabaseEngine::Mysql)) {
        (true, true) => "mysql, postgresql",
        (true, false) => "postgresql",
        (false, _) => role,
    }
    .to_string()
}

fn forecast_table(
    run: &ClusterRun,
    forecast: &Forecast,
    split: &[RoleCost],
    hours_per_month: f64,
) -> BillTable {
    let mut head = words(&[text!("bill.machines"), text!("bill.now")]);
    head.extend(forecast.at.iter().map(|at| text!("bill.load", factor = at.factor)));
    head.push(text!("bill.busiest").to_string());
    let mut rows: Vec<Vec<String>> = Vec::new();
    for role in &forecast.roles {
        let mut row = vec![role_name(run, role.role), role.machines.to_string()];
        row.extend(role.machines_at.iter().map(|machines| whole(*machines)));
        row.push(busiest(&role.hottest));
        rows.push(row);
    }
    let mut now = CostKinds::default();
    split.iter().for_each(|role| now.add(&role.usd_per_hour));
    let mut line = |label: &str, first: String, of: &dyn Fn(usize) -> String| {
        let mut row = vec![label.to_string(), first];
        row.extend((0..forecast.at.len()).map(of));
        row.push(String::new());
        rows.push(row);
    };
    line(text!("bill.operations"), decimals(forecast.operations_per_s, 0), &|at| {
        decimals(forecast.at[at].operations_per_s, 0)
    });
    for (kind, words) in CostKinds::words().iter().enumerate() {
        if now.all()[kind] > 0.0 {
            line(
                &text!("bill.usd_a_month.kind", kind = words),
                money(now.all()[kind] * hours_per_month),
                &|at| money(forecast.at[at].usd_per_hour.all()[kind] * hours_per_month),
            );
        }
    }
    line(text!("bill.usd_a_month"), money(now.total() * hours_per_month), &|at| {
        money(forecast.at[at].usd_per_month)
    });
    let first = forecast.first.as_ref().and_then(|hottest| Some((hottest, hottest.saturates_at?)));
    let first = first.map_or(String::new(), |(hottest, at)| {
        let left = if at >= 10.0 { decimals(at, 0) } else { decimals(at, 1) };
        let (node, resource) = (&hottest.node, hottest.resource.words());
        let limit = if hottest.is_full {
            text!("bill.saturated", node, resource)
        } else {
            text!("bill.saturates", node, resource, factor = left)
        };
        format!("{limit} {}", advice(forecast))
    });
    let assumes = forecast.assumptions.to_string();
    BillTable { title: text!("bill.more_load").to_string(), head, rows, note: first, assumes }
}

fn busiest(hottest: &Hottest) -> String {
    format!("{}: {} %, {}", hottest.node, decimals(hottest.share * 100.0, 1), hottest.resource.words())
}

fn effort_table(effort: &Effort) -> BillTable {
    let (processes, kinds) = (effort.processes, effort.parts.len());
    let technologies = format!("{}: {}", effort.technologies.len(), effort.technologies.join(separator()));
    let mut rows = vec![
        vec![text!("bill.parts").to_string(), text!("bill.parts.count", processes, kinds)],
        vec![text!("bill.technologies").to_string(), technologies],
    ];
    for incident in &effort.incidents {
        let (times, count) = (incident.times, incident.steps.len());
        let steps = text!("bill.steps", times, count, steps = incident.steps.join("; "));
        rows.push(vec![incident.words.clone(), steps]);
    }
    let mut row = |label: &str, value: String| rows.push(vec![label.to_string(), value]);
    row(text!("bill.manual_steps"), effort.manual_steps.to_string());
    row(text!("bill.development"), work(effort.development_hours, effort.development_usd));
    let maintenance = work(effort.maintenance_hours_per_month, effort.maintenance_usd_per_month);
    row(text!("bill.maintenance"), maintenance);
    let weights = &effort.weights;
    let assumes = text!(
        "bill.weights",
        usd = weights.usd_per_hour,
        technology = weights.technology_hours,
        part = weights.part_hours,
        technology_monthly = weights.technology_hours_per_month,
        process_monthly = weights.process_hours_per_month,
        vendor = weights.vendor_run_share,
        step = weights.step_hours,
        times = weights.such_runs_per_month,
    );
    let note = String::new();
    BillTable { title: text!("bill.people").to_string(), head: Vec::new(), rows, note, assumes }
}

fn work(hours: f64, usd: f64) -> String {
    format!("{} h, {} USD", decimals(hours, 1), decimals(usd, 0))
}

/// Formats an amount in USD: four decimals below a cent, two below 1,000, and none above.
fn money(usd: f64) -> String {
    match usd {
        _ if usd == 0.0 => "0".to_string(),
        _ if usd < 0.01 => format!("{usd:.4}"),
        _ if usd < 1_000.0 => decimals(usd, 2),
        _ => decimals(usd, 0),
    }
}

/// Formats a price with up to five decimals and no trailing zeros.
fn price_words(usd: f64) -> String {
    let digits = format!("{usd:.5}");
    digits.trim_end_matches('0').trim_end_matches('.').to_string()
}

fn words(words: &[&str]) -> Vec<String> {
    words.iter().map(|word| word.to_string()).collect()
}

/// Returns the price sheet's items for a cluster's machine types, without duplicates.
fn prices(session: &Session, run: &ClusterRun) -> Vec<PriceLine> {
    let blueprint = run.blueprint();
    let sheet = session.prices();
    let own = &session.scenario().price_overrides;
    let mut lines: Vec<PriceLine> = Vec::new();
    let machines = blueprint.directory.seats.iter().filter_map(|slot| blueprint.machine(*slot));
    let mut types: Vec<&str> = Vec::new();
    for machine in machines {
        if types.contains(&machine.machine_type.as_str()) {
            continue;
        }
        types.push(&machine.machine_type);
        for price in sheet.items_of(&machine.machine_type) {
            if lines.iter().all(|line| line.item != price.item) {
                let is_own = own.iter().any(|new| new.item == price.item);
                lines.push(PriceLine {
                    item: price.item.clone(),
                    usd: price_words(price.usd),
                    unit: price.unit.words().to_string(),
                    origin: match price.read_or_recalled {
                        _ if is_own => text!("bill.price.own"),
                        Provenance::Read => text!("bill.price.read"),
                        Provenance::Recalled => text!("bill.price.recalled"),
                        Provenance::Computed => text!("bill.price.computed"),
                    }
                    .to_string(),
                });
            }
        }
    }
    lines
}
