//! Parses a lab's file. Its texts come out in the current language.

use super::{AREA, LAB_BYTES_MAX, LabFile, Step};
use crate::fields::Fields;
use crate::front_matter;
use crate::markdown::{self, Piece, is_name};
use crate::mistake::{Mistake, Problem};
use crate::notation::Notation;
use crate::score::WEIGHT_MAX;
use crate::text::{self, Inline, Text};
use faultline_lab_model::{FaultKind, Figure, Lab, Load, Workload};
use faultline_texts::content;
use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};
use serde::Deserialize;
use std::collections::BTreeMap;

const STEPS_MAX: usize = 20;
const SCHEDULES_MAX: u32 = 100_000;
const LINK_MS_MAX: u32 = 500;
/// The longest time that a goal can allow, in ms.
const GOAL_MAX: f64 = 10_000.0;
const KINDS: [&str; 3] = ["start", "step", "hint"];

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Front {
    title: String,
    about: String,
    minutes: Option<u32>,
    #[serde(default)]
    lessons: Vec<String>,
    workload: String,
    nodes: Option<u16>,
    link_ms: Option<u32>,
    #[serde(default)]
    store: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct StepFields {
    id: String,
    title: String,
    workload: Option<String>,
    nodes: Option<u16>,
    faults: Option<Vec<String>>,
    schedules: Option<u32>,
    #[serde(default)]
    outage: bool,
    #[serde(default)]
    below: BTreeMap<String, f64>,
    weight: Option<f64>,
}

/// A fenced block of one of the [`KINDS`], or the Markdown between two, which has no kind.
struct Block {
    kind: Option<&'static str>,
    content: String,
    line: usize,
}

/// Returns whether a text with front matter is a lab, and not a lesson.
pub fn is_lab(text: &str) -> bool {
    let is_workload = |line: &str| line.split('=').next().is_some_and(|name| name.trim() == "workload");
    front_matter::split(text).is_some_and(|(front, ..)| front.lines().any(is_workload))
}

/// Returns a lab's English texts, in the pieces in which they are translated.
pub fn texts_of(file: &str) -> Vec<String> {
    let mut all = Vec::new();
    let _ = parse(file, &mut |english| {
        all.push(english.to_string());
        english.to_string()
    });
    all
}

/// Parses Markdown that begins at a line of its file.
pub fn markdown(source: &str, line: usize) -> Result<Vec<Text>, Mistake> {
    let (mut mistakes, mut all) = (Vec::new(), Vec::new());
    let unsupported = |what| Problem::NotShown { what, instead: "put it into a lesson, and link to that" };
    for piece in markdown::read(source, line, Notation::default(), &mut mistakes) {
        match piece {
            Piece::Text(text) => all.push(text),
            Piece::Block { line, .. } => mistakes.push(unsupported("in a lab, this block").at(line)),
        }
    }
    text::lines(&all, &mut |parts| {
        text::parts(parts, &mut |part| {
            if matches!(part, Inline::Term { .. } | Inline::Claim(_) | Inline::Image(_)) {
                mistakes.push(unsupported("in a lab, an image, a claim or a link to the glossary").at(line));
            }
        });
    });
    mistakes.into_iter().find(|mistake| !matches!(mistake.problem, Problem::Flaw(_))).map_or(Ok(all), Err)
}

impl LabFile {
    pub fn parse(text: &str) -> Result<LabFile, Mistake> {
        parse(text, &mut |english| content(AREA, english).to_string())
    }
}

fn parse(text: &str, translate: &mut dyn FnMut(&str) -> String) -> Result<LabFile, Mistake> {
    let wrong = |problem: &str, line: usize| Problem::Fields(problem.to_string()).at(line);
    if text.len() > LAB_BYTES_MAX {
        return Err(wrong(
            &format!("the lab has {} bytes; at most {LAB_BYTES_MAX} are allowed", text.len()),
            1,
        ));
    }
    let text = text.replace("\r\n", "\n");
    let (front, front_line, body, body_line) = front_matter::split(&text).ok_or_else(|| {
        wrong(
            "a lab begins with a line `+++`, then its title, about and workload, then another line `+++`",
            1,
        )
    })?;
    let fields = Fields::parse(front, front_line)?;
    let front: Front = fields.read()?;
    let at = |field: &'static str| fields.line_of(field);
    workload(&front.workload).map_err(|problem| problem.at(at("workload")))?;
    Lab::new("", Workload::Register, front.nodes.unwrap_or(1)).map_err(|why| wrong(&why, at("nodes")))?;
    within("link_ms", front.link_ms, LINK_MS_MAX).map_err(|problem| problem.at(at("link_ms")))?;
    within("minutes", front.minutes, 600).map_err(|problem| problem.at(at("minutes")))?;
    if let Some(name) = front.lessons.iter().find(|name| !is_name(name)) {
        let problem = format!("`{name}` is not the name of a lesson; write its file's name without .md");
        return Err(Problem::field("lessons", problem).at(at("lessons")));
    }
    let mut lab = LabFile {
        title: translate(&front.title),
        about: translate(&front.about),
        minutes: front.minutes.unwrap_or(45),
        lessons: front.lessons.clone(),
        introduction: Vec::new(),
        steps: Vec::new(),
    };
    // The latest starting program, until a step has taken it.
    let mut start: Option<(String, usize)> = None;
    for Block { kind, content, line } in blocks(body, body_line) {
        match (kind, lab.steps.last_mut()) {
            (Some("start"), _) if start.is_some() => {
                return Err(wrong("a step has one starting program", line));
            }
            (Some("start"), _) => start = Some((content, line)),
            (Some("step"), _) => {
                let step = step(&Fields::parse(&content, line)?, &front, &lab.steps, start.take())?;
                lab.steps.push(Step { title: translate(&step.title), ..step });
            }
            (Some(_), None) => return Err(wrong("a hint must follow the step that it helps with", line)),
            (Some(_), Some(step)) => step.hints.push(markdown(&translate(content.trim()), line)?),
            (None, Some(step)) => step.text.extend(markdown(&translate(&content), line)?),
            (None, None) => lab.introduction.extend(markdown(&translate(&content), line)?),
        }
    }
    match start {
        _ if lab.steps.is_empty() => Err(wrong("a lab needs at least one ```step block", body_line)),
        Some((_, line)) => Err(wrong("a starting program stands before the first step that uses it", line)),
        None => Ok(lab),
    }
}

fn blocks(body: &str, first_line: usize) -> Vec<Block> {
    let (mut all, mut events) = (Vec::new(), Parser::new(body).into_offset_iter());
    let (mut done, mut line) = (0, first_line);
    loop {
        let fence = events.find_map(|(event, place)| match event {
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) => {
                Some((KINDS.into_iter().find(|kind| *kind == info.trim())?, place))
            }
            _ => None,
        });
        let before = &body[done..fence.as_ref().map_or(body.len(), |(_, place)| place.start)];
        if !before.trim().is_empty() {
            let blank = before[..before.len() - before.trim_start().len()].matches('\n').count();
            all.push(Block { kind: None, content: before.trim().to_string(), line: line + blank });
        }
        let Some((kind, place)) = fence else { return all };
        let mut content = String::new();
        while let Some((Event::Text(text), _)) = events.next() {
            content.push_str(&text);
        }
        line += before.matches('\n').count();
        all.push(Block { kind: Some(kind), content, line: line + 1 });
        (done, line) = (place.end, line + body[place].matches('\n').count());
    }
}

fn step(
    fields: &Fields,
    front: &Front,
    before: &[Step],
    start: Option<(String, usize)>,
) -> Result<Step, Mistake> {
    let own: StepFields = fields.read()?;
    let at = |field: &'static str| move |problem: Problem| problem.at(fields.line_of(field));
    let wrong = |field: &'static str, problem: &str| at(field)(Problem::field(field, problem));
    if !is_name(&own.id) || before.iter().any(|other| other.id == own.id) {
        return Err(wrong(
            "id",
            "must have only lower-case letters, digits and hyphens, and differ from the other steps'",
        ));
    }
    if before.len() == STEPS_MAX {
        return Err(wrong("id", &format!("a lab has at most {STEPS_MAX} steps; make two labs of it")));
    }
    let (program, source) = match (&start, before.last()) {
        (Some((source, _)), _) => (own.id.clone(), source),
        (None, Some(last)) => (last.program.clone(), &last.check.source),
        (None, None) => {
            return Err(wrong(
                "id",
                "the first step needs a ```start block before it, with the starting program",
            ));
        }
    };
    let workload = workload(own.workload.as_ref().unwrap_or(&front.workload)).map_err(at("workload"))?;
    let nodes = own.nodes.or(front.nodes).unwrap_or(workload.nodes());
    let mut check = Lab::new(source, workload, nodes).map_err(|why| at("nodes")(Problem::Fields(why)))?;
    if let Some(names) = &own.faults {
        let kinds = names.iter().map(|name| named("fault", name, &FaultKind::ALL, FaultKind::name));
        let kinds: Vec<FaultKind> = kinds.collect::<Result<_, _>>().map_err(at("faults"))?;
        check.faults.retain(|kind| kinds.contains(kind));
    }
    within("schedules", own.schedules, SCHEDULES_MAX).map_err(at("schedules"))?;
    if own.outage && nodes == 1 {
        return Err(wrong("outage", "needs at least two nodes"));
    }
    check.schedules = own.schedules.unwrap_or(check.schedules);
    (check.link_ms, check.has_store, check.has_outage) = (front.link_ms, front.store, own.outage);
    let least = check.outage_every() * u32::from(nodes);
    if own.outage && check.schedules < least {
        return Err(wrong(
            "outage",
            &format!("needs at least {least} schedules, so that it strikes every node"),
        ));
    }
    for (name, most) in &own.below {
        let figure = named("figure", name, &Figure::ALL, Figure::name).map_err(at("below"))?;
        if figure.load() == Load::Probed && workload != Workload::Broadcast {
            return Err(wrong("below", &format!("only the workload broadcast has a {name}")));
        }
        if *most <= 0.0 || *most > GOAL_MAX {
            return Err(wrong("below", &format!("{name} must be above 0, and at most {GOAL_MAX}")));
        }
        check.goals.push((figure, *most));
    }
    check.goals.sort_by_key(|(figure, _)| *figure as u8);
    let weight = own.weight.unwrap_or(1.0);
    if !(0.0..=WEIGHT_MAX).contains(&weight) {
        return Err(wrong("weight", &format!("must be from 0 to {WEIGHT_MAX}")));
    }
    Ok(Step { id: own.id, title: own.title, text: Vec::new(), hints: Vec::new(), program, check, weight })
}

fn workload(name: &str) -> Result<Workload, Problem> {
    named("workload", name, &Workload::ALL, Workload::name)
}

fn named<T: Copy>(
    what: &'static str,
    name: &str,
    all: &[T],
    name_of: fn(T) -> &'static str,
) -> Result<T, Problem> {
    let found = all.iter().copied().find(|one| name_of(*one) == name);
    found.ok_or_else(|| {
        Problem::unknown(what, name, all.iter().map(|one| name_of(*one).to_string()).collect())
    })
}

fn within(field: &str, number: Option<u32>, most: u32) -> Result<(), Problem> {
    match number {
        Some(number) if !(1..=most).contains(&number) => {
            Err(Problem::field(field, format!("must be from 1 to {most}")))
        }
        _ => Ok(()),
    }
}
