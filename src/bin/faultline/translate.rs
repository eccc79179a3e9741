//! `faultline translate`: lists the texts left to translate, and imports translations.

use super::error::CommandError;
use super::{VIOLATED, input, output};
use clap::Args;
use faultline_learn::notation::Notation;
use faultline_learn::translation::{FOLDER, INTERFACE, Source, problem, problem_of_lesson, sources};
use faultline_scenario::document::parse_tree;
use faultline_scenario::typos::parse_json;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// Maximum size of a translation file, in bytes.
const BYTES_MAX: usize = 8 << 20;

#[derive(Args)]
#[command(after_help = "\
Run it in a checkout, or in a folder that `faultline site` wrote. To begin a language:

  faultline translate fr --out todo.json     # then fill in each \"translation\"
  faultline translate fr --take todo.json
  faultline translate fr --take quorums.md   # a translated lesson

What is missing or outdated is shown in English. Exit code 1: something given to --take was not taken.")]
pub struct TranslateOptions {
    /// A language tag, such as de or pt-BR.
    #[arg(value_name = "LANGUAGE")]
    language: String,
    /// The folder of the site or the checkout.
    #[arg(long, value_name = "DIR", default_value = ".")]
    site: PathBuf,
    /// Writes the texts that are left into this file, to be filled in.
    #[arg(long, value_name = "FILE.json")]
    out: Option<PathBuf>,
    /// Imports a file that --out wrote, or a translated lesson that has the name of the English one.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    take: Vec<PathBuf>,
    /// Prints one JSON object in place of text.
    #[arg(long)]
    json: bool,
}

/// A site's source texts, and their translations into one language.
struct Language<'o> {
    tag: &'o str,
    folder: PathBuf,
    sources: Vec<Source>,
    texts: Map<String, Value>,
}

pub fn translate(options: &TranslateOptions) -> Result<ExitCode, CommandError> {
    output::check_out(options.out.as_deref(), options.json)?;
    let mut language = Language::open(&options.language, &options.site)?;
    let mut refused = Vec::new();
    for file in &options.take {
        refused.extend(language.take(file)?.into_iter().map(|why| format!("{}: {why}", file.display())));
    }
    if !options.take.is_empty() {
        language.save()?;
    }
    refused.iter().for_each(|why| eprintln!("not taken: {why}"));
    let left: Vec<&Source> = language.sources.iter().filter(|source| !language.has(source)).collect();
    let to_do = language.to_do(&left);
    if let Some(out) = &options.out {
        // It may hold a translator's work.
        if out.is_file() && !options.take.contains(out) || out.is_file() && !refused.is_empty() {
            return Err(output::refused(out, "it exists; import it with --take first, or name another file"));
        }
        output::write(out, output::json_text(&to_do))?;
    }
    let mut areas: BTreeMap<&str, (usize, usize)> = BTreeMap::new();
    language.sources.iter().for_each(|source| areas.entry(source.area).or_default().0 += 1);
    left.iter().for_each(|source| areas.entry(source.area).or_default().1 += 1);
    let outdated = |source: &Source| if language.former(source).is_some() { " (outdated)" } else { "" };
    let lessons: Vec<String> =
        left.iter().filter_map(|source| Some(format!("{}{}", source.lesson()?, outdated(source)))).collect();
    if options.json {
        let areas: Map<String, Value> = areas
            .iter()
            .map(|(area, (all, left))| (area.to_string(), json!({"texts": all, "left": left})))
            .collect();
        output::print_json(
            &json!({"language": language.tag, "areas": areas, "texts": to_do, "lessons": lessons}),
        )?;
    } else {
        let mut text = format!("{:<14}{:>7}{:>7}\n", language.tag, "texts", "left");
        text.extend(areas.iter().map(|(area, (all, left))| format!("{area:<14}{all:>7}{left:>7}\n")));
        if !lessons.is_empty() {
            text += &format!("\nLessons that are left:\n  {}\n", lessons.join("\n  "));
        }
        if options.out.is_none() && !to_do.is_empty() {
            text += "\n--out FILE.json writes the texts that are left, to be filled in.\n";
        }
        output::print_beside(options.out.as_deref(), &text)?;
    }
    Ok(if refused.is_empty() { ExitCode::SUCCESS } else { ExitCode::from(VIOLATED) })
}

fn object_in(path: &Path) -> Result<Map<String, Value>, CommandError> {
    match parse_json(&input::text_up_to(path, BYTES_MAX)?) {
        Ok(Value::Object(texts)) => Ok(texts),
        Ok(_) => Err(CommandError::Translation(format!(
            "{}: it must be one JSON object, as --out writes it",
            path.display()
        ))),
        Err(error) => Err(CommandError::Translation(format!("{}: {error}", path.display()))),
    }
}

fn bare(key: &str) -> &str {
    key.split('#').next().unwrap_or(key)
}

impl<'o> Language<'o> {
    fn open(tag: &'o str, site: &Path) -> Result<Language<'o>, CommandError> {
        if Notation::of(tag).is_none() || tag == "en" {
            return Err(CommandError::Translation(format!(
                "“{tag}” is not a language to translate into; give a tag such as de or pt-BR"
            )));
        }
        let folder = site.join(FOLDER);
        if !folder.join("en.json").is_file() {
            let advice = "name a checkout, or a folder that `faultline site` wrote, by --site";
            return Err(CommandError::Translation(format!(
                "{} has no {FOLDER}/en.json; {advice}",
                site.display()
            )));
        }
        let own = folder.join(format!("{tag}.json"));
        let texts = if own.exists() { object_in(&own)? } else { Map::new() };
        Ok(Language {
            tag,
            folder,
            sources: sources(&|path| input::text_up_to(&site.join(path), BYTES_MAX).ok()),
            texts,
        })
    }

    fn has(&self, source: &Source) -> bool {
        let text =
            self.texts.get(&source.key).or_else(|| self.texts.get(bare(&source.key))).and_then(Value::as_str);
        text.is_some_and(|text| !text.is_empty() && self.problem(source, text).is_none())
    }

    fn problem(&self, source: &Source, text: &str) -> Option<String> {
        if source.lesson().is_none() {
            return problem(&source.english, text);
        }
        match input::text_up_to(&self.folder.join(text), BYTES_MAX) {
            Ok(lesson) => problem_of_lesson(&source.english, &lesson, self.tag),
            Err(error) => Some(error.to_string()),
        }
    }

    /// Returns the translation of an earlier wording of a text, if any. Texts from data files have no stable
    /// key, so none is found for them.
    fn former(&self, source: &Source) -> Option<&Value> {
        let has_own_key = source.area == INTERFACE || source.lesson().is_some();
        self.texts.iter().find(|(key, _)| has_own_key && bare(key) == bare(&source.key)).map(|(_, text)| text)
    }

    fn to_do(&self, left: &[&Source]) -> Map<String, Value> {
        let entry = |source: &&Source| {
            let mut entry = json!({"english": source.english, "translation": ""});
            self.former(source).into_iter().for_each(|former| entry["outdated"] = former.clone());
            (source.key.clone(), entry)
        };
        left.iter().filter(|source| source.lesson().is_none()).map(entry).collect()
    }

    /// Imports a file of translations or a translated lesson. Returns the reason for each rejected text.
    fn take(&mut self, file: &Path) -> Result<Vec<String>, CommandError> {
        if file.extension().is_some_and(|extension| extension == "md") {
            return self.take_lesson(file).map(Vec::from_iter);
        }
        let mut refused = Vec::new();
        for (key, entry) in object_in(file)? {
            let text = entry["translation"].as_str().or(entry.as_str()).unwrap_or_default();
            match self
                .sources
                .iter()
                .find(|source| source.key == key)
                .map(|source| self.problem(source, text))
            {
                _ if text.trim().is_empty() => {}
                None => refused.push(format!("{key}: the English text has changed or is gone")),
                Some(Some(why)) => refused.push(format!("{key}: {why}")),
                Some(None) => drop(self.texts.insert(key, text.into())),
            }
        }
        Ok(refused)
    }

    fn take_lesson(&mut self, file: &Path) -> Result<Option<String>, CommandError> {
        let (name, text) =
            (file.file_stem().unwrap_or_default().to_string_lossy(), input::text_up_to(file, BYTES_MAX)?);
        let Some(source) = self.sources.iter().find(|source| source.lesson() == Some(&name)) else {
            return Ok(Some(format!(
                "the site lists no lesson {name}; give the file the name of the English one"
            )));
        };
        let problem = problem_of_lesson(&source.english, &text, self.tag);
        if problem.is_none() {
            let path = format!("{}/{name}.md", self.tag);
            output::make_folder(&self.folder.join(self.tag))?;
            output::write(&self.folder.join(&path), text)?;
            self.texts.insert(source.key.clone(), path.into());
        }
        Ok(problem)
    }

    /// Writes the language's file without superseded translations, and adds the language to the index.
    fn save(&mut self) -> Result<(), CommandError> {
        let renewed = self.sources.iter().filter(|source| {
            (source.area == INTERFACE || source.lesson().is_some()) && self.texts.contains_key(&source.key)
        });
        let renewed: BTreeMap<&str, &str> =
            renewed.map(|source| (bare(&source.key), source.key.as_str())).collect();
        self.texts.retain(|key, _| renewed.get(bare(key)).is_none_or(|newest| newest == key));
        output::write(&self.folder.join(format!("{}.json", self.tag)), output::json_text(&self.texts))?;
        let path = self.folder.join("index.json");
        let Ok(Value::Array(mut index)) = parse_tree(&input::text_up_to(&path, BYTES_MAX)?) else {
            return Err(CommandError::Translation(format!(
                "{}: it must be a JSON list of languages",
                path.display()
            )));
        };
        if index.iter().any(|entry| *entry == self.tag || entry["name"] == self.tag) {
            return Ok(());
        }
        index.push(json!({"name": self.tag, "title": self.tag}));
        eprintln!(
            "{} is now listed in {}; write the name of the language into its `title`",
            self.tag,
            path.display()
        );
        output::write(&path, output::json_text(&index))
    }
}
