//! Groups of users, shard keys, regions, rate limits and autoscaling.

use super::{Checked, design, part_path};
use crate::design::{Content, Design};
use crate::error::ScenarioError;
use crate::kind::Kind;
use crate::schema::{Scenario, WorkloadSection};

pub(super) fn groups(workload: &WorkloadSection) -> Checked {
    if workload.groups.len() > workload.clients as usize {
        let problem = format!(
            "has {} groups, and there are {} clients; each needs one, so raise `workload.clients`",
            workload.groups.len(),
            workload.clients
        );
        return Err(ScenarioError::wrong("workload.groups", problem));
    }
    for (name, group) in &workload.groups {
        design::name("workload.groups", "a group", "visitors", name)?;
        if let Some(unknown) = group.requests.iter().find(|request| !workload.requests.contains_key(*request))
        {
            let (field, possible) =
                (format!("workload.groups.{name}.requests"), workload.requests.keys().cloned().collect());
            return Err(ScenarioError::unknown(field, "kind of request", unknown, possible));
        }
        if group.reads.is_some() && !workload.requests.is_empty() {
            let problem = "counts for nothing where `workload.requests` says what is done; name the `requests` of the group";
            return Err(ScenarioError::wrong(format!("workload.groups.{name}.reads"), problem));
        }
    }
    Ok(())
}

pub(super) fn shard_key(workload: &WorkloadSection) -> Checked {
    let mut named = workload.shard_key.iter().flat_map(|key| &key.data);
    let Some(unknown) = named.find(|data| !workload.data.contains_key(*data)) else { return Ok(()) };
    let field = "workload.shard_key.data".to_string();
    if workload.data.is_empty() {
        return Err(ScenarioError::wrong(
            field,
            "names a kind of data, and `workload.data` has none; leave it out",
        ));
    }
    Err(ScenarioError::unknown(field, "kind of data", unknown, workload.data.keys().cloned().collect()))
}

pub(super) fn check(index: usize, design: &Design, scenario: &Scenario) -> Checked {
    for (place, frame) in design.regions.iter().enumerate() {
        let (field, keys) = (format!("clusters[{index}].design.regions[{place}]"), || {
            design.parts.iter().map(|part| &part.key)
        });
        if let Some(unknown) = frame.parts.iter().find(|key| !keys().any(|other| other == *key)) {
            return Err(ScenarioError::unknown(
                format!("{field}.parts"),
                "part",
                unknown,
                keys().cloned().collect(),
            ));
        }
        if design.regions[..place].iter().any(|other| other.name == frame.name) {
            return Err(ScenarioError::wrong(
                format!("{field}.name"),
                "is that of another region; name all its parts in one place",
            ));
        }
    }
    for (part, content) in design.parts.iter().map(|part| &part.content).enumerate() {
        let at = |field: &str| format!("{}.{field}", part_path(index, design, part));
        if design.rate_limit(part).is_some_and(|limit| limit.shared) && design.counter_of(part).is_none() {
            let problem = "needs a cache to count its rate limit in: draw a wire from it to a cache";
            return Err(ScenarioError::wrong(part_path(index, design, part), problem));
        }
        match content {
            Content::Users(users)
                if !users.group.is_empty() && !scenario.workload.groups.contains_key(&users.group) =>
            {
                return Err(ScenarioError::unknown(
                    at("group"),
                    "group",
                    &users.group,
                    scenario.workload.groups.keys().cloned().collect(),
                ));
            }
            Content::Service(service) if let Some(scaling) = &service.autoscaling => {
                if scaling.nodes_max < service.nodes {
                    let problem = format!(
                        "is {}; it must be at least `nodes`, which is {}",
                        scaling.nodes_max, service.nodes
                    );
                    return Err(ScenarioError::wrong(at("autoscaling.nodes_max"), problem));
                }
                if let Some(caller) =
                    design.callers_of(part).find(|caller| design.kind_of(*caller) != Kind::LoadBalancer)
                {
                    let problem = format!(
                        "needs a load balancer, which learns of new processes; put one between {} and the service",
                        design.parts[caller].key
                    );
                    return Err(ScenarioError::wrong(at("autoscaling"), problem));
                }
            }
            _ => {}
        }
    }
    Ok(())
}
