//! Finds the containers that only pass queries on to a database, and the databases behind them.
//!
//! Besides pools, these are TiDB in front of TiKV, and a load balancer in front of database nodes, as HAProxy is with Patroni.

use crate::Notes;
use crate::container::Container;
use crate::images::{Role, has_word};
use crate::references::Reference;
use crate::roles::program;
use faultline_board::Kind;
use faultline_texts::{separator, text};

/// Assigns [`Role::Proxy`] to containers that only forward queries to a database. A proxy that references no
/// store is linked to the databases that no application references.
pub fn resolve(containers: &mut [Container], roles: &mut [Role], notes: &mut Notes) {
    let places = 0..containers.len();
    let is_database =
        |place: &usize| roles[*place].kind() == Some(Kind::Database) && containers[*place].starts();
    let tikv: Vec<usize> =
        places.clone().filter(is_database).filter(|place| runs(&containers[*place], "tikv")).collect();
    let is_sql_layer = |place: usize| {
        roles[place] == Role::RaftDatabase
            && !tikv.is_empty()
            && !tikv.contains(&place)
            && runs(&containers[place], "tidb")
    };
    let is_named = |place: usize| {
        containers.iter().zip(&*roles).any(|(caller, role)| *role == Role::Application && caller.names(place))
    };
    let unnamed: Vec<usize> = places
        .clone()
        .filter(is_database)
        .filter(|place| !is_named(*place) && !is_sql_layer(*place))
        .collect();
    let mut proxies = Vec::new();
    for place in places.filter(|place| containers[*place].starts()) {
        if is_sql_layer(place) {
            proxies.push((place, &tikv[..]));
        } else if roles[place] == Role::Proxy || balances_databases(containers, roles, place, &unnamed) {
            proxies.push((place, &unnamed[..]));
        }
    }
    for (place, _) in &proxies {
        roles[*place] = Role::Proxy;
    }
    for (place, stores) in proxies {
        let leads_on =
            |reference: &Reference| roles[reference.to].holds_data() || roles[reference.to] == Role::Proxy;
        if !stores.is_empty() && !containers[place].references.iter().any(leads_on) {
            let names: Vec<&str> = stores.iter().map(|store| containers[*store].name.as_str()).collect();
            notes.guessed.push(text!(
                "import.backends",
                service = containers[place].name,
                backends = names.join(separator())
            ));
            containers[place].references.extend(stores.iter().copied().map(Reference::to));
        }
    }
}

fn runs(container: &Container, product: &str) -> bool {
    let image = container.image.rsplit('/').next().unwrap_or_default();
    [image, program(container), &container.name.to_ascii_lowercase()]
        .iter()
        .any(|text| has_word(text, product))
}

/// Returns whether a container is a load balancer that applications use as their database.
fn balances_databases(containers: &[Container], roles: &[Role], place: usize, unnamed: &[usize]) -> bool {
    let named = || containers[place].references.iter().map(|reference| roles[reference.to]);
    if roles[place] != Role::Part(Kind::LoadBalancer) || named().any(|role| role == Role::Application) {
        return false;
    }
    let is_database_address = containers
        .iter()
        .flat_map(|caller| &caller.references)
        .any(|reference| reference.to == place && reference.is_database);
    // Gateways such as Kong name a database too, for their own settings.
    let has_nodes = named().filter(|role| role.kind() == Some(Kind::Database)).count() > 1
        || runs(&containers[place], "haproxy")
            && (named().any(Role::holds_data)
                || unnamed.iter().any(|store| roles[*store] == Role::ClusterDatabase));
    has_nodes || is_database_address && !unnamed.is_empty()
}
