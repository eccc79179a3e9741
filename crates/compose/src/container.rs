//! What a Compose file says of each service: what it runs, how often, and whom it knows.

use crate::yaml::Node;
use crate::{ImportError, Notes, SERVICES_MAX};
use faultline_scenario::limits::NAME_CHARS_MAX;
use faultline_texts::text;
use std::collections::BTreeMap;

/// The longest chain of `extends`.
const EXTENDS_MAX: usize = 8;
/// Words of a variable's name which say that its value is an address.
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

/// One service of the file.
pub struct Container {
    pub name: String,
    /// In lower case, without tag or digest. It is empty if the image is built and has no name.
    pub image: String,
    /// The folder that it is built from.
    pub build: Option<String>,
    /// Entry point and command, in lower case.
    pub command: String,
    pub replicas: u64,
    pub has_ports: bool,
    /// Whether labels or variables ask a reverse proxy to send it requests.
    pub is_routed: bool,
    pub has_env_file: bool,
    /// Whether others wait until it has ended.
    pub runs_once: bool,
    /// Whether it starts only under a profile, beside others that always start.
    pub is_optional: bool,
    pub references: Vec<Reference>,
}

/// Another service that a service names.
pub struct Reference {
    /// Its place in the file.
    pub to: usize,
    /// In lower case. It is empty for `depends_on`, `links` and commands.
    pub variable: String,
}

/// A service, and those that it extends.
struct Service<'f>(Vec<&'f Node>);

impl<'f> Service<'f> {
    fn get(&self, key: &str) -> &'f Node {
        self.0.iter().map(|node| node.get(key)).find(|value| !value.is_null()).unwrap_or(&Node::Null)
    }

    /// A map, or a list of `name=value`. A service's own value hides one that it inherits.
    fn pairs(&self, key: &str) -> Vec<(&'f str, &'f str)> {
        let of = |node: &'f Node| {
            let listed = node
                .items()
                .iter()
                .filter_map(Node::text)
                .map(|pair| pair.split_once('=').unwrap_or((pair, "")));
            node.entries()
                .iter()
                .map(|(name, value)| (&**name, value.text().unwrap_or_default()))
                .chain(listed)
        };
        let mut seen = std::collections::BTreeSet::new();
        self.0.iter().flat_map(|node| of(node.get(key))).filter(|(name, _)| seen.insert(*name)).collect()
    }

    fn command(&self) -> String {
        let words = ["entrypoint", "command"].into_iter().flat_map(|key| self.get(key).items());
        words.filter_map(Node::text).collect::<Vec<&str>>().join(" ").to_ascii_lowercase()
    }
}

pub fn all(file: &Node, notes: &mut Notes) -> Result<Vec<Container>, ImportError> {
    let listed = services_in(file)?;
    if !file.get("include").is_null() {
        notes.left_out.push(text!("import.includes").to_string());
    }
    let services: Vec<Service> =
        listed.entries().iter().map(|(name, node)| extended(name, node, listed, notes)).collect();
    let names = || listed.entries().iter().map(|(name, _)| &**name);
    let hosts = hosts(names(), &services);
    let has_profile = |service: &Service| !service.get("profiles").items().is_empty();
    let is_awaited = |name: &str| {
        let condition = |service: &Service| {
            service.get("depends_on").get(name).get("condition").text()
                == Some("service_completed_successfully")
        };
        services.iter().any(condition)
    };
    let container = |(place, (name, service)): (usize, (&str, &Service))| {
        let (build, environment) = (service.get("build"), service.pairs("environment"));
        let mut labels = service.pairs("labels");
        labels.extend(Service(vec![service.get("deploy")]).pairs("labels"));
        let routes = |(name, value): &(&str, &str)| {
            *value != "false"
                && ["traefik.", "caddy", "VIRTUAL_HOST"].iter().any(|begin| name.starts_with(begin))
        };
        let replicas =
            [service.get("deploy").get("replicas"), service.get("scale")].into_iter().find_map(Node::text);
        let mut references = references(service, &environment, &hosts);
        references.retain(|reference| reference.to != place);
        Container {
            name: shown(name),
            image: image_name(&with_defaults(service.get("image").text().unwrap_or_default())),
            build: (!build.is_null())
                .then(|| build.text().or(build.get("context").text()).unwrap_or_default().to_string()),
            command: service.command(),
            replicas: replicas.and_then(|replicas| with_defaults(replicas).parse().ok()).unwrap_or(1),
            has_ports: !service.get("ports").items().is_empty(),
            is_routed: labels.iter().chain(&environment).any(routes),
            has_env_file: !service.get("env_file").is_null(),
            runs_once: is_awaited(name),
            is_optional: has_profile(service) && !services.iter().all(has_profile),
            references,
        }
    };
    Ok(names().zip(&services).enumerate().map(container).collect())
}

/// In the first version of the format, services stand at the top of the file.
fn services_in(file: &Node) -> Result<&Node, ImportError> {
    let is_service = |node: &Node| !node.get("image").is_null() || !node.get("build").is_null();
    let is_first_version = file.entries().iter().all(|(_, node)| is_service(node));
    let services = if is_first_version { file } else { file.get("services") };
    match services.entries().len() {
        0 if !file.get("apiVersion").is_null() => Err(ImportError::Kubernetes),
        0 => Err(ImportError::NoServices),
        count if count > SERVICES_MAX => Err(ImportError::TooMany { count }),
        _ => Ok(services),
    }
}

fn extended<'f>(name: &str, node: &'f Node, services: &'f Node, notes: &mut Notes) -> Service<'f> {
    let base = |node: &&'f Node| {
        let extends = node.get("extends");
        if !extends.get("file").is_null() {
            notes.left_out.push(text!("import.extends", service = shown(name)));
            return None;
        }
        Some(services.get(extends.text().or(extends.get("service").text())?))
    };
    Service(std::iter::successors(Some(node), base).take(EXTENDS_MAX).collect())
}

/// Every name by which a service can be reached, in lower case.
fn hosts<'f>(names: impl Iterator<Item = &'f str>, services: &[Service]) -> BTreeMap<String, usize> {
    let mut hosts: BTreeMap<String, usize> = names.map(str::to_ascii_lowercase).zip(0..).collect();
    for (place, service) in services.iter().enumerate() {
        let aliases =
            service.get("networks").entries().iter().flat_map(|(_, network)| network.get("aliases").items());
        for alias in
            aliases.chain([service.get("container_name"), service.get("hostname")]).filter_map(Node::text)
        {
            hosts.entry(alias.to_ascii_lowercase()).or_insert(place);
        }
    }
    hosts
}

fn references(
    service: &Service,
    environment: &[(&str, &str)],
    hosts: &BTreeMap<String, usize>,
) -> Vec<Reference> {
    let mut found: Vec<Reference> = Vec::new();
    let mut add = |host: &str, variable: &str| {
        let to = hosts.get(&host.to_ascii_lowercase());
        found.extend(to.map(|to| Reference { to: *to, variable: variable.to_string() }));
    };
    for (name, _) in [service.pairs("depends_on"), service.pairs("links")].concat() {
        add(name.split(':').next().unwrap_or(name), "");
    }
    for (variable, value) in environment {
        let variable = variable.to_ascii_lowercase();
        let is_address = ADDRESS_WORDS.iter().any(|word| variable.contains(word));
        // These list who may call, and not who is called.
        if !["allowed", "cors", "origin", "no_proxy", "trusted"].iter().any(|word| variable.contains(word)) {
            addresses(&with_defaults(value).to_ascii_lowercase(), is_address)
                .for_each(|host| add(host, &variable));
        }
    }
    addresses(&service.command(), false).for_each(|host| add(host, ""));
    found
}

/// The words of a value that stand where a host does: `//db`, `@db`, `db:5432` or `host=db`. In an address, also a word that stands alone.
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

/// `${NAME:-default}` is its default, and any other variable is empty: the environment of the importer is not that of the system.
fn with_defaults(value: &str) -> String {
    let mut pieces = value.split("${");
    let first = pieces.next().unwrap_or_default().to_string();
    pieces.fold(first, |mut all, piece| {
        let (variable, rest) = piece.split_once('}').unwrap_or((piece, ""));
        let after_name =
            variable.trim_start_matches(|letter: char| letter.is_ascii_alphanumeric() || letter == '_');
        all.push_str(after_name.trim_start_matches(':').strip_prefix('-').unwrap_or_default());
        all + &rest.replace('}', "")
    })
}

fn image_name(image: &str) -> String {
    let image = image.split('@').next().unwrap_or_default();
    let (path, last) = image.rsplit_once('/').unwrap_or(("", image));
    let name = last.split(':').next().unwrap_or_default();
    format!("{path}/{name}").trim_start_matches('/').to_ascii_lowercase()
}

/// A name as a design can hold it.
pub fn shown(name: &str) -> String {
    name.trim().chars().filter(|letter| !letter.is_control()).take(NAME_CHARS_MAX - 16).collect()
}
