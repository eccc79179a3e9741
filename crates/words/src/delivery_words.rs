//! Turns the figures and the news of gateways into sentences.

use crate::answers::milliseconds;
use crate::frame::Severity;
use crate::front_words::part_name;
use crate::story::Topic;
use faultline_cluster::causes::WrongData;
use faultline_cluster::deliveries::{DeliveryFigures, DeliveryNews};
use faultline_cluster::run::ClusterRun;
use faultline_measure::written::whole;
use faultline_texts::text;

pub(crate) fn narrate(
    run: &ClusterRun,
    part: usize,
    news: DeliveryNews,
) -> (Option<Topic>, Severity, String) {
    let (index, part) = (part as u8, part_name(run, part));
    match news {
        DeliveryNews::Disconnected(users) => (
            Some(Topic::Disconnected(index)),
            Severity::Warning,
            text!("said.gateway.disconnected", part, users = whole(users)),
        ),
        DeliveryNews::Reconnected { after } => (
            None,
            Severity::Good,
            text!("said.gateway.reconnected", part, time = milliseconds(after.as_ms_f64())),
        ),
        DeliveryNews::Lost(count) => (
            Some(Topic::MessagesLost(index)),
            Severity::Violation,
            text!("said.gateway.lost", part, count = whole(count)),
        ),
        DeliveryNews::Twice(count) => (
            Some(Topic::MessagesTwice(index)),
            Severity::Violation,
            text!("said.gateway.twice", part, count = whole(count)),
        ),
        DeliveryNews::OutOfOrder(count) => (
            Some(Topic::MessagesReordered(index)),
            Severity::Violation,
            text!("said.gateway.reordered", part, count = whole(count)),
        ),
    }
}

/// One kind of wrong delivery that a run has.
pub(super) struct Wrong {
    /// `None` for deliveries that still wait. Their cause is that of a backlog.
    pub kind: Option<WrongData>,
    pub count: u64,
    pub label: String,
    pub sentence: String,
    pub remedy: &'static str,
}

/// Returns the kinds of wrong delivery in a run's figures, the most severe first.
pub(super) fn all_wrong(figures: Option<DeliveryFigures>) -> impl Iterator<Item = Wrong> {
    let DeliveryFigures { lost, twice, out_of_order, overdue, .. } = figures.unwrap_or_default();
    let counts = [
        (WrongData::MessagesLost, lost),
        (WrongData::MessagesTwice, twice),
        (WrongData::MessagesReordered, out_of_order),
    ];
    let late = (overdue > 0).then(|| Wrong {
        kind: None,
        count: overdue,
        label: text!("delivery.overdue", count = whole(overdue)),
        sentence: text!("delivery.overdue.ending", count = whole(overdue)),
        remedy: text!("delivery.overdue.remedy"),
    });
    let wrong = counts.into_iter().filter(|(_, count)| *count > 0).map(|(kind, number)| {
        let count = whole(number);
        let (label, sentence, remedy) = match kind {
            WrongData::MessagesLost => (
                text!("delivery.lost", count),
                text!("delivery.lost.ending", count),
                text!("delivery.lost.remedy"),
            ),
            WrongData::MessagesTwice => (
                text!("delivery.twice", count),
                text!("delivery.twice.ending", count),
                text!("delivery.twice.remedy"),
            ),
            _ => (
                text!("delivery.reordered", count),
                text!("delivery.reordered.ending", count),
                text!("delivery.reordered.remedy"),
            ),
        };
        Wrong { kind: Some(kind), count: number, label, sentence, remedy }
    });
    wrong.chain(late)
}
