//! One step of a script, written as a list (a request) or as an object with one action.

use super::request::{Label, Request};
use crate::fault::FaultSpec;
use faultline_workload::operation::Number;
use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{Error, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;
use std::fmt;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Step {
    pub action: Action,
    /// A caption to show when the step has finished.
    pub say: String,
    /// Fields that the answer must have: one object, or a list with one for each design.
    pub expect: Option<Value>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub enum Action {
    Send(Request),
    /// Injects a fault, which lasts until it is lifted or `for_ms` has passed.
    Do {
        fault: Box<FaultSpec>,
        for_ms: Option<f64>,
    },
    Lift(Lifted),
    Wait {
        ms: f64,
    },
    /// Interrupts the previous step after this many moments.
    Next(u32),
    Hold(Messages),
    Deliver(Messages),
    Lose(Messages),
    /// Pins a client's later requests to a node. With `None`, the client chooses its node again.
    Ask {
        client: Label,
        node: Option<String>,
    },
    /// The step only shows its caption.
    #[default]
    Nothing,
}

/// The faults that a script's `lift` step ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Value", into = "Value")]
pub enum Lifted {
    /// All active faults, including those of the scenario's own schedule.
    All,
    /// The fault injected by the step with this index.
    Step(usize),
}

/// Selects messages about the rows of a script: those that match all given fields.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Messages {
    /// The sender: a node or a client.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<Label>,
    /// The receiver: a node or a client.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<Label>,
    /// The key of the row that the messages are about.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<Label>,
    /// A value that the messages carry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<Number>,
    /// Selects only the matching message with this index (from 0), among those in flight or held.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nth: Option<u32>,
}

impl fmt::Display for Messages {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.write_str("messages")?;
        for (word, label) in [("from", &self.from), ("to", &self.to), ("about", &self.key)] {
            label.iter().try_for_each(|label| write!(out, " {word} {label}"))?;
        }
        self.value.iter().try_for_each(|value| write!(out, " with {value}"))?;
        self.nth.iter().try_for_each(|nth| write!(out, ", only number {nth}"))
    }
}

impl Action {
    /// Describes the action in the terms of the file format, such as `ada: write price 12` or `hold messages
    /// from ring-1 to ring-3`.
    pub fn describe(&self) -> String {
        match self {
            Action::Send(request) => format!("{}: {}", request.client, request.describe()),
            Action::Do { fault, .. } => fault.describe(),
            Action::Lift(Lifted::All) => "lift all faults".to_string(),
            Action::Lift(Lifted::Step(step)) => format!("lift the fault of step {step}"),
            Action::Wait { ms } => format!("wait {ms} ms"),
            Action::Next(moments) => format!("next step after moment {moments}"),
            Action::Hold(messages) => format!("hold {messages}"),
            Action::Deliver(messages) => format!("deliver {messages}"),
            Action::Lose(messages) => format!("lose {messages}"),
            Action::Ask { client, node } => {
                format!("{client} asks {}", node.as_deref().unwrap_or("any node"))
            }
            Action::Nothing => "say".to_string(),
        }
    }

    /// Returns whether the action counts as a move in a puzzle. Letting time pass, choosing a node and
    /// captions are free.
    pub fn is_move(&self) -> bool {
        !matches!(self, Action::Wait { .. } | Action::Next(_) | Action::Ask { .. } | Action::Nothing)
    }
}

impl Step {
    pub fn of(action: Action) -> Step {
        Step { action, ..Step::default() }
    }

    /// Returns the client that the step names, if any.
    pub fn client(&self) -> Option<&Label> {
        match &self.action {
            Action::Send(Request { client, .. }) | Action::Ask { client, .. } => Some(client),
            _ => None,
        }
    }
}

/// A script step written as an object. It has one action, and may also have `say` and `expect`.
#[derive(Default, Serialize, Deserialize)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema), schemars(rename = "ScriptStepFields"))]
#[serde(deny_unknown_fields, default)]
struct Fields {
    /// Sends a request.
    #[serde(skip_serializing_if = "Option::is_none")]
    send: Option<Request>,
    /// Begins a fault.
    #[serde(rename = "do", skip_serializing_if = "Option::is_none")]
    fault: Option<Box<FaultSpec>>,
    /// With `do`: the fault ends after this time.
    #[serde(skip_serializing_if = "Option::is_none")]
    for_ms: Option<f64>,
    /// Ends the fault of the step with this index, or "all".
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(not(target_arch = "wasm32"), schemars(with = "Option<Label>"))]
    lift: Option<Lifted>,
    /// Lets time pass.
    #[serde(skip_serializing_if = "Option::is_none")]
    wait_ms: Option<f64>,
    /// Interrupts the previous step after this many moments, so that the next step happens in the middle of
    /// it.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<u32>,
    /// Holds back matching messages that are in flight; if there are none, the next one that is sent.
    #[serde(skip_serializing_if = "Option::is_none")]
    hold: Option<Messages>,
    /// Lets held messages arrive.
    #[serde(skip_serializing_if = "Option::is_none")]
    deliver: Option<Messages>,
    /// Drops matching messages that are held or in flight; if there are none, the next one that is sent.
    #[serde(skip_serializing_if = "Option::is_none")]
    lose: Option<Messages>,
    /// With `asks`: the client whose requests go to a given node.
    #[serde(skip_serializing_if = "Option::is_none")]
    client: Option<Label>,
    /// The node that `client` asks from now on, or "any".
    #[serde(skip_serializing_if = "Option::is_none")]
    asks: Option<String>,
    /// A caption to show when the step has finished.
    #[serde(skip_serializing_if = "String::is_empty")]
    say: String,
    /// Fields that the answer must have, such as {"value": 10}; or a list with one such object for each design.
    #[serde(skip_serializing_if = "Option::is_none")]
    expect: Option<Value>,
}

const ANY_NODE: &str = "any";
const ALL_FAULTS: &str = "all";

impl TryFrom<Fields> for Step {
    type Error = &'static str;

    fn try_from(fields: Fields) -> Result<Step, &'static str> {
        let Fields {
            send,
            fault,
            for_ms,
            lift,
            wait_ms,
            next,
            hold,
            deliver,
            lose,
            client,
            asks,
            say,
            expect,
        } = fields;
        if for_ms.is_some() && fault.is_none() {
            return Err("has `for_ms` without `do`; to let time pass, write `wait_ms`");
        }
        if client.is_some() != asks.is_some() {
            return Err(
                "needs both `client` and `asks`, such as {\"client\": \"bob\", \"asks\": \"ring-3\"}",
            );
        }
        let actions = [
            send.map(Action::Send),
            fault.map(|fault| Action::Do { fault, for_ms }),
            lift.map(Action::Lift),
            wait_ms.map(|ms| Action::Wait { ms }),
            next.map(Action::Next),
            hold.map(Action::Hold),
            deliver.map(Action::Deliver),
            lose.map(Action::Lose),
            client.map(|client| Action::Ask { client, node: asks.filter(|node| node != ANY_NODE) }),
        ];
        let mut actions = actions.into_iter().flatten();
        match (actions.next(), actions.next()) {
            (Some(_), Some(_)) => Err("does two things; make a step of each"),
            (None, _) if say.is_empty() => Err(
                "does nothing; it needs one of: send, do, lift, wait_ms, next, hold, deliver, lose, asks, say",
            ),
            (action, _) => Ok(Step { action: action.unwrap_or_default(), say, expect }),
        }
    }
}

impl From<Step> for Fields {
    fn from(Step { action, say, expect }: Step) -> Fields {
        let mut fields = Fields { say, expect, ..Fields::default() };
        match action {
            Action::Send(request) => fields.send = Some(request),
            Action::Do { fault, for_ms } => (fields.fault, fields.for_ms) = (Some(fault), for_ms),
            Action::Lift(lifted) => fields.lift = Some(lifted),
            Action::Wait { ms } => fields.wait_ms = Some(ms),
            Action::Next(moments) => fields.next = Some(moments),
            Action::Hold(messages) => fields.hold = Some(messages),
            Action::Deliver(messages) => fields.deliver = Some(messages),
            Action::Lose(messages) => fields.lose = Some(messages),
            Action::Ask { client, node } => {
                (fields.client, fields.asks) =
                    (Some(client), Some(node.unwrap_or_else(|| ANY_NODE.to_string())));
            }
            Action::Nothing => {}
        }
        fields
    }
}

impl Serialize for Step {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.action {
            Action::Send(request) if self.say.is_empty() && self.expect.is_none() => {
                request.serialize(serializer)
            }
            _ => Fields::from(self.clone()).serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for Step {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Step, D::Error> {
        deserializer.deserialize_any(ListOrObject)
    }
}

struct ListOrObject;

impl<'de> Visitor<'de> for ListOrObject {
    type Value = Step;

    fn expecting(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.write_str(
            "a request such as [\"ada\", \"read\", \"price\"] or an object such as {\"wait_ms\": 100}",
        )
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<Step, A::Error> {
        Request::deserialize(SeqAccessDeserializer::new(list)).map(|request| Step::of(Action::Send(request)))
    }

    fn visit_map<A: MapAccess<'de>>(self, object: A) -> Result<Step, A::Error> {
        Fields::deserialize(MapAccessDeserializer::new(object))?.try_into().map_err(A::Error::custom)
    }
}

impl TryFrom<Value> for Lifted {
    type Error = &'static str;

    fn try_from(value: Value) -> Result<Lifted, &'static str> {
        let step = crate::document::read::<u32>(&value).ok().map(|index| Lifted::Step(index as usize));
        step.or((value == ALL_FAULTS).then_some(Lifted::All))
            .ok_or("must be \"all\", or the index of a step with `do`, counted from 0")
    }
}

impl From<Lifted> for Value {
    fn from(lifted: Lifted) -> Value {
        match lifted {
            Lifted::All => ALL_FAULTS.into(),
            Lifted::Step(index) => index.into(),
        }
    }
}

#[cfg(not(target_arch = "wasm32"))]
impl schemars::JsonSchema for Step {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "ScriptStep".into()
    }

    fn json_schema(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
        let forms = [generator.subschema_for::<Request>(), generator.subschema_for::<Fields>()];
        schemars::json_schema!({"description": "A request, or an object that does one thing.", "anyOf": forms})
    }
}
