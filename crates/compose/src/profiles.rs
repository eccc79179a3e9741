//! Decides which profiles are active.
//!
//! Compose starts no profile by default. Some projects select one in `.env`, and have no way in for users without it.

use crate::Notes;
use crate::container::Container;
use crate::images::Role;
use faultline_board::Kind;
use faultline_texts::{separator, text};

/// Activates Compose profiles, by clearing the profiles of the containers that are assumed to start.
///
/// If every container has a profile, all start. Otherwise at most one profile is activated. If no application
/// starts, it is the first with an application or load balancer that publishes ports, or else the first with any
/// application. If applications start but users can reach nothing, it is the first with a load balancer that
/// publishes ports.
pub fn activate(containers: &mut [Container], roles: &[Role], notes: &mut Notes) {
    let all = || containers.iter().zip(roles.iter().copied());
    let started = || all().filter(|(container, _)| container.profiles.is_empty());
    let first_profile = |is_wanted: &dyn Fn(&Container, Role) -> bool| {
        all()
            .filter(|(container, role)| is_wanted(container, *role))
            .find_map(|(container, _)| container.profiles.first().cloned())
    };
    let balancer = Role::Part(Kind::LoadBalancer);
    let is_entry = |container: &Container, role: Role| {
        container.has_ports && (role == Role::Application || role == balancer)
    };
    let profile = if started().all(|(_, role)| role != Role::Application) {
        first_profile(&is_entry).or_else(|| first_profile(&|_, role| role == Role::Application))
    } else if !started().any(|(container, role)| is_entry(container, role)) {
        first_profile(&|container, role| container.has_ports && role == balancer)
    } else {
        None
    };
    let starts_all = started().next().is_none();
    let mut names = Vec::new();
    for container in containers {
        if starts_all || profile.as_ref().is_some_and(|profile| container.profiles.contains(profile)) {
            container.profiles.clear();
            names.push(container.name.as_str());
        }
    }
    if !names.is_empty() {
        notes.guessed.push(text!("import.profile", services = names.join(separator())));
    }
}
