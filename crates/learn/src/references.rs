//! Static checks of a lesson's text, which need no run: images, formulas, glossary terms and link targets.

use super::glossary::Glossary;
use super::lesson::Lesson;
use super::markdown::read_line;
use super::markup_lints::excerpt;
use super::review::Reviewer;
use super::text::{Address, Inline, parts};
use super::verification::{Finding, FindingKind};
use faultline_scenario::document::parse_tree;
use faultline_scenario::error::UnknownName;

impl Reviewer<'_> {
    pub(super) fn references(&self, lesson: &Lesson) -> Vec<Finding> {
        let mut findings = Vec::new();
        let mut note = |line: usize, flaw: Option<String>| {
            findings.extend(flaw.map(|flaw| Finding { line, what: FindingKind::Flaw(flaw) }))
        };
        let glossary =
            Glossary::parse(self.glossary.unwrap_or(include_str!("../../../static/glossary.json")));
        lesson.inlines(&mut |part| match part {
            Inline::Image(image) if !(self.has_file)(&image.file) => {
                note(image.line, Some(format!("there is no image `{}` beside the lesson", image.file)));
            }
            Inline::Formula(formula) => {
                let flaw = |why| format!("the formula `{}` cannot be shown: {why}", excerpt(&formula.tex));
                note(formula.line, formula.mathml().err().map(flaw));
            }
            Inline::Term { term, line, .. } => note(*line, unexplained(term, &glossary)),
            Inline::Link { to, line, .. } => note(*line, self.dead_end(to)),
            _ => {}
        });
        for name in &lesson.builds_on {
            note(1, self.dead_end(&Address::Lesson(name.clone())).map(|why| format!("builds_on: {why}")));
        }
        let captions = lesson.figures().map(|live| (live.line, "caption", &live.figure.caption));
        for (line, field, text) in captions.chain([(1, "title", &lesson.title), (1, "about", &lesson.about)])
        {
            let mut has_markup = text.contains("](");
            parts(&read_line(text, line, lesson.notation, &mut Vec::new()), &mut |part| {
                has_markup |= matches!(part, Inline::Formula(_))
            });
            note(line, has_markup.then(|| format!("{field} is plain text, so readers would see its link or formula as it is written; move that into a paragraph")));
        }
        findings
    }

    fn dead_end(&self, to: &Address) -> Option<String> {
        if let Some(name) = to.scenario() {
            return (self.scenarios)(name).err();
        }
        let name = match to {
            Address::Lesson(name) => name,
            Address::Page(page) => page
                .strip_prefix("#/learn/")?
                .split('/')
                .next()
                .filter(|name| !["", "glossary"].contains(name))?,
            Address::Web(_) => return None,
        };
        let index = parse_tree(include_str!("../../../static/lessons/index.json")).ok()?;
        let files = index.as_array()?.iter().filter_map(|entry| entry["file"].as_str());
        let names: Vec<String> = files.map(|file| file.trim_end_matches(".md").to_string()).collect();
        let is_there = names.iter().any(|known| known == name) || (self.has_file)(&format!("{name}.md"));
        (!is_there).then(|| {
            format!(
                "{}; nor is there a file {name}.md beside this one",
                UnknownName::new("lesson", name, names)
            )
        })
    }
}

fn unexplained(term: &str, glossary: &Result<Glossary, String>) -> Option<String> {
    match glossary {
        Err(why) => Some(format!("glossary.json cannot be read: {why}")),
        Ok(glossary) if glossary.find(term).is_some() => None,
        Ok(glossary) => {
            let terms = glossary.entries.iter().map(|entry| entry.term.clone()).collect();
            let entry = UnknownName::new("word", term, terms).nearest.unwrap_or_else(|| "quorum".to_string());
            Some(format!(
                "the glossary has no `{term}`; add it to glossary.json, or name an entry, as in [text](glossary \"{entry}\")"
            ))
        }
    }
}
