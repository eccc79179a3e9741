//! Finds the other services that a service names, in `depends_on`, `links` and addresses.

use crate::node::Node;
use std::collections::BTreeMap;
use std::rc::Rc;

/// Words in a variable's name that indicate that its value is an address.
const ADDRESS_WORDS: [&str; 16] = [
    "host",
    "url",
    "uri",
    "addr",
    "server",
    "broker",
    "dsn",
    "endpoint",
    "bootstrap",
    "nodes",
    "connect",
    "seeds",
    "upstream",
    "backend",
    "contact",
    "master",
];

/// Words in a variable's name that indicate that it lists callers rather than call targets.
const CALLER_WORDS: [&str; 5] = ["allowed", "cors", "origin", "no_proxy", "trusted"];

/// How many of a service's variables are kept that should hold an address, but name no host.
const UNSET_MAX: usize = 64;
/// The length to which the name of such a variable is cut.
const NAME_CHARS_MAX: usize = 64;

/// A reference from one Compose service to another.
pub struct Reference {
    /// The index of the referenced service in the file.
    pub to: usize,
    /// Whether only job-broker variables, such as `CELERY_BROKER_URL`, reference the service. `None` if no
    /// variable references it.
    pub is_broker: Option<bool>,
    /// Whether a database address variable references the service.
    pub is_database: bool,
}

impl Reference {
    pub fn to(to: usize) -> Reference {
        Reference { to, is_broker: None, is_database: false }
    }
}

/// Maps every host name that reaches a service, in lower case, to the service's index.
pub struct Hosts(BTreeMap<String, usize>);

impl Hosts {
    pub fn of(services: &[(Rc<str>, Node)]) -> Hosts {
        let mut hosts: BTreeMap<String, usize> =
            services.iter().map(|(name, _)| name.to_ascii_lowercase()).zip(0..).collect();
        for (place, (_, service)) in services.iter().enumerate() {
            let aliases = service
                .get("networks")
                .entries()
                .iter()
                .flat_map(|(_, network)| network.get("aliases").items());
            let names = aliases.chain([service.get("container_name"), service.get("hostname")]);
            for alias in names.filter_map(Node::text).filter(|alias| !alias.is_empty()) {
                hosts.entry(alias.to_ascii_lowercase()).or_insert(place);
            }
        }
        Hosts(hosts)
    }

    fn find(&self, host: &str) -> Option<usize> {
        self.0.get(&host.trim().to_ascii_lowercase()).copied()
    }

    /// Returns whether a service's `depends_on` or `links` name a service that the file does not define.
    pub fn lack_dependency_of(&self, service: &Node) -> bool {
        declared(service).any(|name| self.find(name).is_none())
    }

    /// Returns one reference for each service that the given service mentions, in order of first mention.
    pub fn named_by(&self, service: &Node, command: &str) -> Vec<Reference> {
        let mut found: Vec<Reference> = Vec::new();
        let mut add = |host: &str, variable: Option<(bool, bool)>| {
            let Some(to) = self.find(host) else { return };
            let place = found.iter().position(|reference| reference.to == to).unwrap_or_else(|| {
                found.push(Reference::to(to));
                found.len() - 1
            });
            if let Some((is_broker, is_database)) = variable {
                *found[place].is_broker.get_or_insert(true) &= is_broker;
                found[place].is_database |= is_database;
            }
        };
        declared(service).for_each(|name| add(name, None));
        for (variable, value) in service.get("environment").entries() {
            let variable = variable.to_ascii_lowercase();
            if !has_any(&variable, &CALLER_WORDS) {
                let value = value.text().unwrap_or_default().to_ascii_lowercase();
                let is_broker = has_any(&variable, &["broker", "queue", "celery", "sidekiq", "stream"]);
                let is_database = has_any(&variable, &["db_", "database", "postgres", "pghost", "sql"]);
                addresses(&value, has_any(&variable, &ADDRESS_WORDS))
                    .for_each(|host| add(host, Some((is_broker, is_database))));
            }
        }
        addresses(command, false).for_each(|host| add(host, None));
        found
    }
}

/// Returns the lower-case names of a service's address variables that have no host, because the host comes
/// from the shell or from `.env`.
pub fn unset_addresses(service: &Node) -> Vec<String> {
    let lacks_host =
        |value: &str| value.is_empty() || ["@:", "@/", "//:/"].iter().any(|gap| value.contains(gap));
    let unset =
        service.get("environment").entries().iter().filter(|(_, value)| value.text().is_none_or(lacks_host));
    let names =
        unset.map(|(name, _)| name.chars().take(NAME_CHARS_MAX).collect::<String>().to_ascii_lowercase());
    names
        .filter(|name| has_any(name, &ADDRESS_WORDS) && !has_any(name, &CALLER_WORDS))
        .take(UNSET_MAX)
        .collect()
}

fn has_any(variable: &str, words: &[&str]) -> bool {
    words.iter().any(|word| variable.contains(word))
}

fn declared(service: &Node) -> impl Iterator<Item = &str> {
    let links = service.get("links").items().iter().filter_map(Node::text);
    let awaited = service.get("depends_on").entries().iter().map(|(name, _)| &**name);
    awaited.chain(links.map(|link| link.split(':').next().unwrap_or(link)))
}

/// Returns the words of a value that are in a host's position: `//db`, `@db`, `db:5432` or `host=db`. If
/// `is_address`, a bare word counts too.
fn addresses(value: &str, is_address: bool) -> impl Iterator<Item = &str> {
    let is_of_host = |letter: char| letter.is_ascii_alphanumeric() || "._-".contains(letter);
    let mut at = 0;
    value.split_inclusive(move |letter| !is_of_host(letter)).filter_map(move |piece| {
        let word = piece.trim_end_matches(|letter| !is_of_host(letter));
        let (before, after) = (&value[..at], &value[at + word.len()..]);
        at += piece.len();
        // A user's name and password stand before the `@` of an address.
        let is_user = after.bytes().take(256).find(|byte| b"@/, ;".contains(byte)) == Some(b'@');
        let has_port = after
            .strip_prefix(':')
            .is_some_and(|rest| rest.starts_with(|digit: char| digit.is_ascii_digit()));
        let follows = ["//", "@", "host=", "server=", "source="].iter().any(|sign| before.ends_with(sign));
        let is_alone =
            is_address && (before.is_empty() || before.ends_with([',', ' ', '"'])) && !after.starts_with(':');
        (!is_user && (has_port || follows || is_alone)).then_some(word)
    })
}
