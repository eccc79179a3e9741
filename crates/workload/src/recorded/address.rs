//! Splits URLs into host, path and query, and selects the parts that form a key.

use serde::{Deserialize, Serialize};
use std::str::FromStr;

/// Selects the URL parts that form a key: two URLs that agree in these parts are the same key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyParts {
    pub host: bool,
    pub path: bool,
    pub query: bool,
}

impl Default for KeyParts {
    /// Keys by host and path, so that all queries of one resource share a key.
    fn default() -> KeyParts {
        KeyParts { host: true, path: true, query: false }
    }
}

impl FromStr for KeyParts {
    type Err = String;

    fn from_str(text: &str) -> Result<KeyParts, String> {
        let mut parts = KeyParts { host: false, path: false, query: false };
        for part in text.split([',', '+']).map(str::trim) {
            match part {
                "host" => parts.host = true,
                "path" => parts.path = true,
                "query" => parts.query = true,
                _ => return Err(format!("an address has no part `{part}`; name some of host,path,query")),
            }
        }
        Ok(parts)
    }
}

pub(super) struct Address<'a> {
    /// The host of an absolute URL such as `http://example.org/path`; `None` for a bare path.
    pub host: Option<&'a str>,
    pub path: &'a str,
    /// The query string, without the leading `?`.
    pub query: &'a str,
}

pub(super) fn address(target: &str) -> Result<Address<'_>, String> {
    let (host, path) = match target.split_once("://") {
        Some((scheme, rest)) if scheme.bytes().all(|byte| byte.is_ascii_alphabetic()) => {
            let (host, path) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
            (Some(host), if path.is_empty() { "/" } else { path })
        }
        _ => (None, target),
    };
    let (path, query) = path.split_at(path.find(['?', '#']).unwrap_or(path.len()));
    let query = query.split('#').next().unwrap_or_default().trim_start_matches('?');
    match path {
        // A bare `?query` refers to the root path.
        "" if target.starts_with('#') => Err("the path is empty".to_string()),
        "" => Ok(Address { host, path: "/", query }),
        _ => Ok(Address { host, path, query }),
    }
}

/// Strips a default port (80 or 443) from a host name.
pub(super) fn site(host: &str) -> &str {
    host.strip_suffix(":80").or_else(|| host.strip_suffix(":443")).unwrap_or(host)
}
