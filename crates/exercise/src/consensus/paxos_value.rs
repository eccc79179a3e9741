//! Which value must a Paxos proposer propose?
//!
//! The states come from earlier ballots that are played on the simulator's acceptors. Level 1 has three acceptors, and level 2
//! has five. At level 3 an acceptor may have promised a higher ballot, and then refuses.

use crate::answer::Choice;
use crate::diagram::{Anchor, Tone};
use crate::notation::{SERVERS, list, servers};
use crate::{Diagram, Dice, Exercise, Field, Kind, Level};
use faultline_ring::paxos::Acceptor;
use faultline_ring::row::Row;
use faultline_texts::text;
use faultline_workload::operation::{Cell, Versioned};
use serde_json::{Value, json};

pub const KIND: Kind = Kind {
    name: "paxos-value",
    lesson: "paxos",
    minutes: 3,
    title: || text!("exercise.paxos.title"),
    rule: || text!("exercise.paxos.rule"),
    generate,
};

const VALUES: [&str; 4] = ["W", "X", "Y", "Z"];

/// A common misconception about Paxos that a generated case refutes.
#[derive(Clone, Copy, PartialEq)]
enum Trap {
    /// The mistake of adopting the value of an acceptor that has not answered, although the proposer may
    /// choose its own.
    NeverOwn,
    MostFrequent,
    HighestOfAll,
    /// The mistake of proceeding without a majority of promises.
    IgnoresRefusals,
}

struct Case {
    acceptors: Vec<Acceptor>,
    ballot: u64,
    own: usize,
    /// The acceptors that the prepare request reaches, and those of them that promise.
    reached: Vec<usize>,
    promising: Vec<usize>,
}

/// Returns the ballot and the value that a Paxos acceptor has accepted.
fn accepted(acceptor: &Acceptor) -> Option<(u64, usize)> {
    let Row::Register(Cell { content, .. }) = &acceptor.accepted else { return None };
    (content.version > 0).then_some((content.version, content.value as usize))
}

/// Returns the accepted proposal with the highest ballot among the given acceptors.
fn highest(acceptors: &[Acceptor], among: &[usize]) -> Option<(u64, usize)> {
    among.iter().filter_map(|index| accepted(&acceptors[*index])).max()
}

impl Case {
    fn majority(&self) -> usize {
        self.acceptors.len() / 2 + 1
    }

    fn value(&self) -> Option<usize> {
        (self.promising.len() >= self.majority())
            .then(|| highest(&self.acceptors, &self.promising).map_or(self.own, |(_, value)| value))
    }

    /// Returns how many acceptors report in their Paxos promise that they accepted `value`.
    fn reports(&self, value: usize) -> usize {
        self.promising
            .iter()
            .filter(|index| accepted(&self.acceptors[**index]).is_some_and(|(_, own)| own == value))
            .count()
    }

    /// Returns the acceptor with the highest accepted ballot of all, if its value is not the exercise's
    /// answer.
    fn outsider(&self) -> Option<usize> {
        let index = (0..self.acceptors.len()).max_by_key(|index| accepted(&self.acceptors[*index]))?;
        (accepted(&self.acceptors[index])?.1 != self.value()?).then_some(index)
    }

    fn has(&self, trap: Trap) -> bool {
        let Some(value) = self.value() else { return trap == Trap::IgnoresRefusals };
        let rival = (0..VALUES.len())
            .filter(|other| *other != value)
            .map(|other| self.reports(other))
            .max()
            .unwrap_or(0);
        match trap {
            Trap::NeverOwn => value == self.own && self.outsider().is_some(),
            Trap::MostFrequent => rival > self.reports(value) || self.majority() == 2 && rival == 1,
            Trap::HighestOfAll => value != self.own && self.outsider().is_some(),
            Trap::IgnoresRefusals => false,
        }
    }
}

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let traps =
        [Trap::NeverOwn, Trap::MostFrequent, Trap::MostFrequent, Trap::HighestOfAll, Trap::IgnoresRefusals];
    let trap = dice.pick(&traps[..level.select([4, 4, 5])]);
    let case = dice.search(|dice| {
        Some(play(level, dice))
            .filter(|case| case.has(trap) && (level != Level::Hard || case.promising.len() >= 2))
    });
    let (ballot, own, reached) = (case.ballot, VALUES[case.own], list(servers(&case.reached)));
    let mut options = Choice::named(VALUES);
    let mut fields = Vec::new();
    let task = if level == Level::Hard {
        options.push(Choice::new("none", text!("exercise.paxos.no-value")));
        fields.push(Field::many(
            "promises",
            text!("exercise.paxos.promises"),
            Choice::named(servers(&case.reached)),
            servers(&case.promising),
        ));
        text!("exercise.paxos.ask-promises", reached)
    } else {
        text!("exercise.paxos.ask", reached)
    };
    fields.push(Field::one(
        "value",
        text!("exercise.paxos.value"),
        options,
        case.value().map_or("none", |value| VALUES[value]),
    ));
    let acceptor = |(acceptor, name): (&Acceptor, &str)| {
        let accepted =
            accepted(acceptor).map(|(ballot, value)| json!({"ballot": ballot, "value": VALUES[value]}));
        json!({"name": name, "promised": acceptor.promised, "accepted": accepted})
    };
    let acceptors: Vec<Value> = case.acceptors.iter().zip(SERVERS).map(acceptor).collect();
    let situation = text!("exercise.paxos.situation", ballot, own);
    Exercise {
        question: format!("{situation} {task}"),
        diagram: Some(draw(&case, level, false)),
        fields,
        explanation: explain(&case),
        solved: Some(draw(&case, level, true).without_choices()),
        case: json!({"acceptors": acceptors, "ballot": ballot, "own_value": own, "reached": servers(&case.reached)}),
        run: None,
    }
}

/// Simulates earlier Paxos ballots, whose requests reach only some acceptors, and then the new proposer's
/// first phase.
fn play(level: Level, dice: &mut Dice) -> Case {
    let count = level.select([3, 5, 5]);
    let (majority, rounds) = (count / 2 + 1, dice.between(2, 4));
    let mut ballots: Vec<u64> = dice.subset(rounds + 1, 12).iter().map(|index| *index as u64 + 1).collect();
    let ballot = ballots.remove(if level == Level::Hard { rounds - 1 } else { rounds });
    let (mut acceptors, values) =
        (vec![Acceptor::default(); count], dice.distinct(VALUES.len(), VALUES.len()));
    for (round, earlier) in ballots.into_iter().enumerate() {
        let size = if earlier > ballot { dice.between(1, majority) } else { majority };
        let quorum: Vec<usize> = dice
            .distinct(size, count)
            .into_iter()
            .filter(|index| acceptors[*index].promise(earlier))
            .collect();
        if quorum.len() >= majority {
            let value = highest(&acceptors, &quorum).map_or(values[1 + round % 3], |(_, value)| value);
            let row =
                Row::Register(Cell { content: Versioned::of(value as u64, earlier), ..Cell::default() });
            for index in &quorum[..dice.pick(&[0, 1, 1, 1, majority - 1, majority - 1])] {
                acceptors[*index].accept(earlier, &row);
            }
        }
    }
    let reached = dice.subset(level.select([2, 3, 4]), count);
    let promising =
        reached.iter().copied().filter(|index| acceptors[*index].clone().promise(ballot)).collect();
    Case { acceptors, ballot, own: values[0], reached, promising }
}

fn explain(case: &Case) -> Vec<String> {
    let refusal = |index: &usize| {
        text!(
            "exercise.paxos.refuses",
            name = SERVERS[*index],
            promised = case.acceptors[*index].promised,
            ballot = case.ballot
        )
    };
    let mut steps: Vec<String> =
        case.reached.iter().filter(|index| !case.promising.contains(index)).map(refusal).collect();
    let (names, own) = (list(servers(&case.promising)), VALUES[case.own]);
    let Some(value) = case.value() else {
        steps.push(text!(
            "exercise.paxos.minority",
            names,
            count = case.promising.len(),
            majority = case.majority()
        ));
        return steps;
    };
    steps.push(match highest(&case.acceptors, &case.promising) {
        Some((ballot, _)) => text!("exercise.paxos.adopts", names, ballot, value = VALUES[value], own),
        None => text!("exercise.paxos.free", names, own),
    });
    if let Some(frequent) = (0..VALUES.len()).find(|other| case.reports(*other) > case.reports(value)) {
        steps.push(text!("exercise.paxos.frequent", frequent = VALUES[frequent]));
    }
    steps.extend(case.outsider().map(|index| text!("exercise.paxos.outsider", name = SERVERS[index])));
    steps
}

fn draw(case: &Case, level: Level, is_solved: bool) -> Diagram {
    let mut diagram = Diagram::new(340.0, 50.0 + 36.0 * case.acceptors.len() as f32);
    diagram.heading((95.0, 10.0), text!("exercise.paxos.promised"), Anchor::Middle);
    diagram.heading((240.0, 10.0), text!("exercise.paxos.accepted"), Anchor::Middle);
    let ballot_heading = text!("exercise.paxos.ballot-heading");
    for (x, heading) in
        [(95.0, ballot_heading), (205.0, ballot_heading), (275.0, text!("exercise.paxos.value-heading"))]
    {
        diagram.label((x, 30.0), heading, Tone::Plain);
    }
    let decisive = highest(&case.acceptors, &case.promising).filter(|_| is_solved && case.value().is_some());
    for (index, acceptor) in case.acceptors.iter().enumerate() {
        let (y, name, proposal) = (62.0 + 36.0 * index as f32, SERVERS[index], accepted(acceptor));
        let (is_reached, promises) = (case.reached.contains(&index), case.promising.contains(&index));
        let tone = match (is_reached, is_solved, promises) {
            (false, ..) => Tone::Faint,
            (_, false, _) => Tone::Series(0),
            (.., true) => Tone::Good,
            (.., false) => Tone::Bad,
        };
        let item = diagram.circle((24.0, y), 14.0, name, tone).dashed(!is_reached);
        if is_reached && level == Level::Hard {
            item.choosing("promises", name);
        }
        let or_dash = |ballot: u64| if ballot == 0 { "–".into() } else { ballot.to_string() };
        let tone =
            if promises && proposal.is_some() && proposal == decisive { Tone::Good } else { Tone::Plain };
        let (promised, ballot, value) = (
            or_dash(acceptor.promised),
            or_dash(proposal.map_or(0, |one| one.0)),
            proposal.map_or("–", |one| VALUES[one.1]),
        );
        diagram.cell((95.0, y), (64.0, 28.0), &promised, Tone::Plain);
        diagram.cell((205.0, y), (64.0, 28.0), &ballot, tone);
        diagram.cell((275.0, y), (64.0, 28.0), value, tone);
        diagram.text.push(match proposal {
            Some(_) => text!("exercise.paxos.accepted-text", name, promised, value, ballot),
            None if acceptor.promised == 0 => text!("exercise.paxos.fresh-text", name),
            None => text!("exercise.paxos.promised-text", name, promised),
        });
    }
    diagram
}
