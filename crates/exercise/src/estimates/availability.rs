//! Availability of a reliability block diagram.
//!
//! Level 1 has stages in series. Level 2 adds parallel machines. Level 3 adds a stage that needs two of three machines.

use crate::diagram::Tone;
use crate::notation::{decimal, joined, number};
use crate::{Diagram, Dice, Exercise, Field, Kind, Level};
use faultline_texts::text;
use serde_json::json;

pub const KIND: Kind = Kind {
    name: "availability",
    lesson: "losing-a-region",
    minutes: 4,
    title: || text!("exercise.availability.title"),
    rule: || text!("exercise.availability.rule"),
    generate,
};

const HOURS_PER_YEAR: f64 = 8760.0;
/// The error allowed in an availability answer, in percentage points. It permits rounding intermediate
/// results to four decimals, and rounding the final result.
const TOLERANCE: f64 = 0.015;

/// A stage of a reliability block diagram: identical machines, of which `needed` must work.
struct Stage {
    permille: u32,
    machines: usize,
    needed: usize,
}

impl Stage {
    fn machine(&self) -> f64 {
        f64::from(self.permille) / 1000.0
    }

    fn percent(&self) -> String {
        number(f64::from(self.permille) / 10.0)
    }

    fn availability(&self) -> f64 {
        let (up, down) = (self.machine(), 1.0 - self.machine());
        match self.needed {
            1 => 1.0 - (0..self.machines).map(|_| down).product::<f64>(),
            _ => up * up * up + 3.0 * up * up * down,
        }
    }

    fn explain(&self, stage: usize) -> Option<String> {
        let (up, down, result) =
            (number(self.machine()), number(1.0 - self.machine()), decimal(self.availability(), 6));
        match (self.machines, self.needed) {
            (1, _) => None,
            (machines, 1) => Some(text!(
                "exercise.availability.parallel",
                stage,
                machines,
                product = joined(vec![down; machines], " × "),
                result
            )),
            _ => Some(text!("exercise.availability.quorum", stage, up, down, result)),
        }
    }
}

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let stages = draw_stages(level, dice);
    let total: f64 = stages.iter().map(Stage::availability).product();
    let hours = (1.0 - total) * HOURS_PER_YEAR;
    let weakest = stages.iter().map(Stage::availability).fold(1.0, f64::min);
    let factors = joined(stages.iter().map(|stage| decimal(stage.availability(), 6)), " × ");
    let mut explanation: Vec<String> =
        stages.iter().zip(1..).filter_map(|(stage, index)| stage.explain(index)).collect();
    explanation.extend([
        text!(
            "exercise.availability.series",
            factors,
            total = number(total * 100.0),
            weakest = number(weakest * 100.0)
        ),
        text!(
            "exercise.availability.find-downtime",
            down = number((1.0 - total) * 100.0),
            hours = decimal(hours, 1)
        ),
    ]);
    let case = stages
        .iter()
        .map(|stage| json!({"permille": stage.permille, "machines": stage.machines, "needed": stage.needed}));
    Exercise {
        question: text!("exercise.availability.question").into(),
        diagram: Some(draw(&stages, false)),
        fields: vec![
            Field::number(
                "availability",
                text!("exercise.availability.availability"),
                total * 100.0,
                TOLERANCE,
                "%",
            ),
            Field::number("downtime", text!("exercise.availability.downtime"), hours, 1.5, "h"),
        ],
        explanation,
        solved: Some(draw(&stages, true)),
        case: json!({"stages": case.collect::<Vec<_>>()}),
        run: None,
    }
}

fn draw_stages(level: Level, dice: &mut Dice) -> Vec<Stage> {
    let mut shapes = level.select([[(1, 1); 3], [(1, 1), (2, 1), (1, 1)], [(1, 1), (2, 1), (3, 2)]]);
    if level == Level::Exam {
        shapes[2].0 = dice.between(1, 3);
    }
    dice.shuffle(&mut shapes);
    // Redundant machines are weak enough that their stage changes the second decimal of the result.
    let stage = |(machines, needed)| {
        let choices: &[u32] = if machines == 1 {
            &[950, 970, 980, 985, 990, 995, 998, 999]
        } else {
            &[800, 850, 900, 920, 950, 960, 980]
        };
        Stage { permille: dice.pick(choices), machines, needed }
    };
    shapes.map(stage).into()
}

fn draw(stages: &[Stage], is_solved: bool) -> Diagram {
    let (mut diagram, middle) = (Diagram::new(340.0, 190.0), 82.0);
    for (index, stage) in stages.iter().enumerate() {
        let x = 58.0 + 112.0 * index as f32;
        diagram.label((x, 12.0), text!("exercise.availability.stage", stage = index + 1), Tone::Plain);
        for machine in 0..stage.machines {
            let y = middle + 36.0 * (machine as f32 - (stage.machines - 1) as f32 / 2.0);
            for side in [-1.0, 1.0] {
                diagram.line((x + side * 46.0, middle), (x + side * 30.0, y), Tone::Plain);
            }
            diagram.cell((x, y), (60.0, 26.0), format!("{}%", stage.percent()), Tone::Series(index as u8));
        }
        for side in [-1.0, 1.0] {
            diagram.line((x + side * 56.0, middle), (x + side * 46.0, middle), Tone::Plain);
        }
        let Stage { machines, needed, .. } = *stage;
        if machines > 1 {
            diagram.label((x, 150.0), text!("exercise.availability.needs", needed, machines), Tone::Plain);
        }
        diagram.text.push(text!(
            "exercise.availability.stage-text",
            stage = index + 1,
            machines,
            percent = stage.percent(),
            needed
        ));
        if is_solved {
            diagram.label((x, 174.0), format!("{}%", number(stage.availability() * 100.0)), Tone::Good);
        }
    }
    diagram
}
